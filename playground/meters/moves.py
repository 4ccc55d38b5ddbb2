"""Finds the moves between successive holdings, and the times of under-replication. Times are microseconds."""

from collections import Counter, deque
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from playground.health import HandOver, Held, Holders, Holding, Move, Placed, Shares, UnderReplication, gains

MAX_PERIODS = 100


class UnderReplicationTracker:
    """Tracks the periods in which a service is under-replicated.

    A count reads all data, so a routine `look` examines a few items, and counts only when a period starts or ends.
    """

    def __init__(self, source: Holders) -> None:
        self._source = source
        self._ended: deque[UnderReplication] = deque(maxlen=MAX_PERIODS)
        self.longest_ended = 0
        self._open: UnderReplication | None = None
        self._items: list[str] = []
        self._missed_since: dict[str, int] = {}
        """By node whose copies lacked at the last count."""

    def look(self, now: int) -> None:
        if (suspects := self._source.suspects(self._items)) is None:
            return
        found = next(self._source.lacking(suspects), None)
        if (found is None) != (self._open is None):
            self.count(now)
        elif found is not None:
            del self._items[: self._items.index(found[0])]

    def count(self, now: int) -> None:
        lacking = list(self._source.lacking())
        self._items = list(dict.fromkeys(item for item, _ in lacking))
        self._missed_since = {node: self._missed_since.get(node, now) for _, node in lacking}
        if lacking and (self._open is None or len(self._items) > self._open.count):
            self._open = self._period(lacking, now)
        elif self._open is not None and not lacking:
            self._ended.append(replace(self._open, until=now, is_open=False))
            self.longest_ended = max(self.longest_ended, now - self._open.since)
            self._open = None

    def all(self, now: int) -> tuple[UnderReplication, ...]:
        """In order, with the one that goes on."""
        if self._open is None:
            return tuple(self._ended)
        lacking = list(self._source.lacking())
        last = self._period(lacking, now) if lacking else replace(self._open, until=now, is_open=False)
        return *self._ended, last

    def _period(self, lacking: Sequence[tuple[str, str]], now: int) -> UnderReplication:
        since = self._open.since if self._open else now
        return UnderReplication(
            kind=self._source.data,
            since=since,
            until=now,
            count=len({item for item, _ in lacking}),
            nodes=tuple(sorted({node for _, node in lacking if node}, key=lambda name: (len(name), name))),
            widened_at=max(self._missed_since.get(node, since) for _, node in lacking),
            is_open=True,
            replaced_after=self._source.replaced_after,
            copies=self._source.too_few_copies(),
            shrunk_at=self._missed_since.get("", 0),
        )


class MoveFinder:
    """Follows one kind of holding. `take` returns its successor, so that a mere reading changes nothing."""

    def __init__(
        self, holding: Holding, last_holders: Placed, before: Shares, since: int | None, added: Collection[str] = ()
    ) -> None:
        self.holding = holding
        self._last_holders = last_holders
        """An item without a holder keeps its last one here. It has not moved if that one gets it back."""
        self._before = before
        """The shares without what the move under way has brought."""
        self._since = since
        """When that move began."""
        self._added = added
        """The partitions that were added while a group was reading, and have had no reader yet."""

    @classmethod
    def starting_with(cls, holding: Holding, at: int) -> MoveFinder:
        return cls(holding, holding.holders, holding.shares, None if holding.coming is None else at)

    def take(self, now: Holding, at: int, source: Holders) -> tuple[MoveFinder, Move | None]:
        """The finder from now on, and the move that has ended with this holding, if one has."""
        earlier = self
        if self._since is None and (refilled := source.with_new_items(self.holding, now)) is not self.holding:
            earlier = MoveFinder.starting_with(refilled, at)
        move = earlier._difference(now, now.holders, at, source)
        is_moving = now.coming is not None
        has_ended = bool(move.gained or move.hand_overs) or (not is_moving and bool(move.joined or move.left))
        last_holders = {item: nodes or earlier._last_holders.get(item, ()) for item, nodes in now.holders.items()}
        before = earlier._before if is_moving and not has_ended else now.shares
        is_another = has_ended and now.layout != self.holding.layout
        since = (at if is_another else move.since) if is_moving else None
        added = [item for item in (*earlier._added, *earlier._newly_added(now)) if now.holders.get(item) == ()]
        return MoveFinder(now, last_holders, before, since, added), move if has_ended else None

    def _newly_added(self, now: Holding) -> list[str]:
        """A group that starts also finds new partitions, but only with those that one of its members gets."""
        if now.shares.kind is not Held.PARTITIONS:
            return []
        new = [item for item in now.holders if item not in self.holding.holders]
        return [] if any(now.holders[item] for item in new) else new

    def under_way(self, at: int, source: Holders) -> Move | None:
        """The move that has not ended."""
        if self.holding.coming is None:
            return None
        move = self._difference(self.holding, self.holding.coming, at, source)
        return replace(move, is_open=True, leaving=self.holding.leaving)

    def _difference(self, now: Holding, holders: Placed, at: int, source: Holders) -> Move:
        gained = gains(self._last_holders, holders)
        since = at if self._since is None else self._since
        gained_by_node = Counter(node for _, node in gained)
        total = sum(len(nodes) or 1 for item, nodes in holders.items() if item in self._last_holders)
        pending = sum(pair in now.absent for pair in gained)
        hand_overs = () if now.shares.kind is Held.COPIES else tuple(self._hand_overs(holders))
        by_modulo = source.by_modulo(self.holding, now) if gained else None
        return Move(
            since=since,
            until=at,
            before=self._before,
            after=now.shares,
            gained=dict(gained_by_node),
            total=total,
            pending=pending,
            hand_overs=hand_overs,
            by_modulo=by_modulo,
            changes=source.changes(self.holding, now, gained),
        )

    def _hand_overs(self, holders: Placed) -> Iterator[HandOver]:
        for item, nodes in holders.items():
            previous = self.holding.holders.get(item, ())
            last = self._last_holders.get(item, ())
            if nodes == previous or not (last or item in self._added):
                continue
            takers = [node for node in nodes if node not in previous]
            givers = [node for node in last if node not in nodes or not previous]
            for place in range(max(len(takers), len(givers))):
                old = "".join(givers[place : place + 1])
                new = "".join(takers[place : place + 1])
                yield HandOver(item, old, new, self.holding.belongings.get(item))

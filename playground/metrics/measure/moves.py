"""Finds the moves between successive holdings, and adds moves up."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence

from msgspec.structs import replace

from playground.health.holdings import HandOver, Held, Holders, Holding, MemberChange, Move, Placed, Shares, gains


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


def expired_sessions(moves: Iterable[Move]) -> list[HandOver]:
    """A session passes to no other client, and one that its client closes is no move."""
    return [handover for move in moves if move.kind is Held.SESSIONS for handover in move.hand_overs]


def by_holding(moves: Iterable[Move]) -> list[list[Move]]:
    """The moves of each kind and group, in the order of `Held`."""
    found: dict[tuple[Held, str], list[Move]] = {}
    for move in moves:
        found.setdefault(move.after.name, []).append(move)
    return sorted(found.values(), key=lambda own: list(Held).index(own[0].kind))


def added_up(moves: Sequence[Move]) -> Move:
    """Successive moves of one holding as one. A join and a leave do not cancel."""
    gained: Counter[str] = Counter()
    for move in moves:
        gained.update(move.gained)
    rivals = [move.by_modulo for move in moves if move.gained]
    by_modulo = sum(filter(None, rivals)) if rivals and None not in rivals else None
    hand_overs = tuple(hand_over for move in moves for hand_over in move.hand_overs)
    return Move(
        since=moves[0].since,
        until=moves[-1].until,
        before=moves[0].before,
        after=moves[-1].after,
        gained=dict(gained),
        total=max(move.total for move in moves),
        pending=moves[-1].pending,
        hand_overs=hand_overs,
        by_modulo=by_modulo,
        is_open=moves[-1].is_open,
        leaving=moves[-1].leaving,
    )


def part_of(move: Move, changes: Sequence[MemberChange]) -> Move:
    """Return the part of a ring's move that some of its `changes` have caused, as a move of its own."""
    others = {*move.joined, *move.left} - {change.node for change in changes}
    if not others and len(changes) == len(move.changes):
        return move
    gained: Counter[str] = Counter()
    for change in changes:
        gained.update(change.gained)

    # Other nodes must neither join nor leave in this part.
    gone = others.intersection(move.left)
    before = {node: count for node, count in move.before.counts.items() if node not in gone}
    before |= {node: 0 for node in move.joined if node in others}
    after = {node: count for node, count in move.after.counts.items() if node not in gone}
    return replace(
        move,
        since=changes[0].since,
        before=replace(move.before, counts=before),
        after=replace(move.after, counts=after),
        gained=dict(gained),
        pending=sum(change.pending for change in changes),
        by_modulo=None,  # It is known only for the whole move.
        leaving=tuple(node for node in move.leaving if node not in gone),
        changes=tuple(changes),
    )


def net_hand_overs(move: Move) -> list[HandOver]:
    """For items with one holder: each that was touched, from its first holder to its last."""
    first = {handover.item: handover.old for handover in reversed(move.hand_overs)}
    last = {handover.item: handover.new for handover in move.hand_overs}
    return [HandOver(item, first[item], last[item]) for item in sorted(last, key=lambda item: (len(item), item))]

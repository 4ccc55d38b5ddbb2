"""Measures who holds what in one service, what moves, and how the work is spread. Times are microseconds."""

from collections import Counter, deque
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from msgspec.structs import replace

from algorithms.machine import Received
from nodes.observation import Injected, Observation, Turn, Watch
from playground.cluster import Session
from playground.health import Held, Holders, Holding, Move, Shares
from playground.meters.meter import ServiceMeter
from playground.meters.moves import MoveFinder, UnderReplicationTracker
from playground.meters.outages.server_watch import LOOK
from playground.record import Request, ServiceFigures, joined

MOST_MOVES = 300
"""So many of the latest moves are kept for each holding. The figures count all."""


class BalanceMeter:
    """Observes a session once it is attached. Give `take_request` each request that ends in the service's `meter`.

    What it records depends on the observations alone, and reading it changes nothing. What a service hands out while
    it starts is no move. `removed` returns the nodes that commands have removed.
    """

    def __init__(
        self, session: Session, service: str, meter: ServiceMeter, removed: Callable[[], Collection[str]]
    ) -> None:
        self._world = session.world
        self._service = service
        self._meter = meter
        self._removed = removed
        self._source = session.system(service).inspection.holders(session, service)
        self._finders: dict[tuple[Held, str], MoveFinder] = {}
        self._moves: dict[tuple[Held, str], deque[Move]] = {}
        self._moved_share = 0.0
        self._rebalances: list[range] = []
        """The times in which finished moves transferred data, with overlapping ones merged."""
        self._under_replication = UnderReplicationTracker(self._source)
        self._work: Counter[str] = Counter()
        self._requests = 0
        self._has_begun = False
        self._disturbed_at: int | None = None
        """The instant of a fault whose effect has not been seen yet."""
        self._next_look = 0
        self._held: dict[str, Any] | None = None

    # ------------------------------------------------------------ observing

    def attach(self) -> None:
        """Subscribe to the session."""
        if type(self._source) is not Holders:
            self._world.add_observer(Watch(self._observe, self._service, after_faults=self._after_faults))

    def _observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            if type(seen) is Injected and not self._has_begun:  # The fault has not struck yet.
                self._begin(seen.at)
            if self._has_begun and self._disturbed_at is None:
                self._disturbed_at = seen.at
            return
        if workers := self._source.workers_in(seen):
            self._count_work(workers)
        is_news = self._source.notices(seen)
        if not self._has_begun:
            if self._meter.has_started:
                self._begin(seen.at)
            return
        if self._disturbed_at is not None:
            self._after_faults()
        if is_news:
            self._read(seen.at)
            self._under_replication.count(seen.at)
        elif seen.at >= self._next_look:
            self._next_look = seen.at - seen.at % LOOK + LOOK
            self._under_replication.look(seen.at)

    def _begin(self, at: int) -> None:
        self._has_begun = True
        self._read(at)

    def _after_faults(self) -> None:
        if (at := self._disturbed_at) is None:
            return
        self._disturbed_at = None
        if self._source.changes_with_faults:
            self._read(at)
        self._under_replication.count(at)

    def _read(self, at: int) -> None:
        for finder, move in list(self._next_finders(at)):
            name = finder.holding.shares.name
            self._finders[name] = finder
            if move is not None:
                self._moves.setdefault(name, deque(maxlen=MOST_MOVES)).append(self._among_members(move))
                self._moved_share += move.share if move.kind.is_data else 0
                self._rebalances = _with_transfers(self._rebalances, [move])

    def _next_finders(self, at: int) -> Iterator[tuple[MoveFinder, Move | None]]:
        holdings = {holding.shares.name: holding for holding in self._source.holdings()}
        for (kind, group), finder in self._finders.items():
            if group and (kind, group) not in holdings:  # Its last member has gone.
                holdings[kind, group] = Holding.of(kind, (), dict.fromkeys(finder.holding.holders, ()), group=group)
        for name, holding in holdings.items():
            if name in self._finders and holding.shares.kind is not Held.JOBS:  # Jobs only add up.
                yield self._finders[name].take(holding, at, self._source)
            else:
                yield MoveFinder.starting_with(holding, at), None

    def take_request(self, request: Request, seen: Observation) -> None:
        """Count the servers behind a request that has ended with this observation."""
        if request.is_served and type(seen) is Turn and type(seen.event) is Received:
            self._count_work(self._source.workers_behind(seen.event.source, request.is_read))

    def _count_work(self, workers: Collection[str]) -> None:
        self._requests += bool(workers)
        for name in workers:
            self._work[name] += 1

    def hold(self) -> None:
        """Let the figures end here. Otherwise they would describe the healed cluster."""
        self._held = self.fields()
        self._world.remove_observer(self._observe)

    # ------------------------------------------------------------ reading

    def holdings(self) -> list[Holding]:
        """Who holds what now."""
        present = (finder.holding for finder, _ in self._next_finders(self._world.now))
        return [holding._replace(shares=self._of_members(holding.shares)) for holding in present]

    def added_to(self, figures: ServiceFigures) -> ServiceFigures:
        """The service's figures, with those of its balance."""
        return replace(figures, **self.fields())

    def fields(self) -> dict[str, Any]:
        """Its fields of `ServiceFigures`."""
        if self._held is not None:
            return self._held
        now = self._world.now
        present = list(self._next_finders(now))
        holdings = tuple(self._of_members(finder.holding.shares) for finder, _ in present)
        found = (
            candidate
            for finder, move in present
            for candidate in (move, finder.under_way(now, self._source))
            if candidate
        )
        latest = list(map(self._among_members, found))
        moves = sorted((*(move for own in self._moves.values() for move in own), *latest), key=lambda move: move.until)
        moved_share = self._moved_share + sum(move.share for move in latest if move.kind.is_data)
        periods = self._under_replication.all(now)
        longest = max([self._under_replication.longest_ended, *(period.length for period in periods)])
        has_data = any(shares.kind.is_data and shares.total for shares in holdings) or bool(periods)
        spread = next((shares for shares in holdings if shares.kind.has_imbalance), None)
        busiest = max(sorted(self._work), key=self._work.__getitem__, default="")
        busiest_share = 100 * self._work[busiest] / self._requests if busiest else None
        imbalance = spread.imbalance if spread else None
        return {
            "holdings": holdings,
            "moves": tuple(moves),
            "shortages": periods,
            "rebalance_time": sum(map(len, _with_transfers(self._rebalances, latest))) if has_data else None,
            "moved_share": moved_share if has_data else None,
            "imbalance": imbalance,
            "under_replicated_for": longest if has_data else None,
            "busiest": busiest,
            "busiest_share": busiest_share,
        }

    def _among_members(self, move: Move) -> Move:
        return replace(move, before=self._of_members(move.before), after=self._of_members(move.after))

    def _of_members(self, shares: Shares) -> Shares:
        """A removed node that has given everything away must not lower the mean."""
        if all(shares.counts.values()) or shares.kind not in (Held.REPLICAS, Held.LEADERS):
            return shares
        removed = self._removed()
        counts = {name: count for name, count in shares.counts.items() if count or name not in removed}
        return replace(shares, counts=counts)


def _with_transfers(times: list[range], moves: Iterable[Move]) -> list[range]:
    """Add the times in which the moves transferred data. Kafka moves several partitions concurrently."""
    added = [range(move.since, move.until) for move in moves if move.transfer_time]
    return joined([*times, *added], pause=1) if added else times

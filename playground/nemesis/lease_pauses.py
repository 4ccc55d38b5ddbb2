"""Pauses a lock holder until its lease has expired and another program has taken over.

A lock without fencing fails only if the pause falls between the holder's read (or its check that it still holds the
lock) and its write. Random faults rarely hit that window. So this schedule follows the holder through its critical
section, and pauses it several times in one run, each time at a different point.
"""

import re
from collections import Counter
from collections.abc import Callable, Generator, Iterable, Sequence
from typing import NamedTuple, Protocol, cast

from algorithms.units import MS, SECOND
from playground.model import Line, OnNodes
from playground.nemesis.choices import Choices
from playground.nemesis.fault_kinds import named
from playground.nemesis.injector import Injector, Lines, Outcome

LONGEST_LEASE = 180 * SECOND
"""Waiting for a longer lease to expire would use up the time of a whole test."""
MOST_PAUSES = 4
TIME_BUDGET = 45 * SECOND
"""No further pause starts once the expired leases add up to this."""
HOLDER_WAIT = 30 * SECOND
"""How long to wait for a program to acquire a lock. The dry run lasts as long."""
POINT_WAIT = 5 * SECOND
"""How long to wait for a holder to reach a point that has not been tried."""
TAKEOVER_MARGIN = 60 * SECOND
"""How long after the expiry a rival may take to notice it. It may be sleeping, or retrying a blocking request."""
READS = re.compile("get|exists|ttl|member|range|len", re.IGNORECASE)
"""Matches the names of the common read requests of Redis and ZooKeeper."""
HANDSHAKES = ("AUTH", "CLIENT", "HELLO", "SCRIPT", "SELECT", "ApiVersions")
"""A holder may connect to a server inside its first critical section. A pause there would be wasted."""
LEAST_WORK = 8 * MS
"""A holder that sends nothing for this long is working, and not just waiting for a TCP connection."""
POLL = 1 * MS
SLOW_POLL = 50 * MS
IDS = re.compile(rb"[0-9a-f-]{8,}|[^A-Za-z]")
"""The parts of a request that differ from one pass through a critical section to the next."""


class LeaseTable(Protocol):
    """The leases of one gateway. `playground.serve.leases.Leases` documents the fields."""

    requested: dict[str, int]
    held: dict[str, int]
    acquired_at: int


class ClientGateway(Protocol):
    """The part of `playground.serve.gateway.Gateway` that shows what its clients are doing."""

    leases: LeaseTable
    last_request: tuple[str, object]
    last_request_at: int
    has_pending: bool


class Lease(NamedTuple):
    """A lease and the node that holds it. Times are in microseconds."""

    acquired_at: int
    node: str
    name: str
    duration: int


class Point(NamedTuple):
    """A position in a critical section: the holder's last request, and whether the reply is still pending."""

    request: str
    key: bytes
    is_pending: bool


def contended_leases(tables: Iterable[LeaseTable]) -> list[str]:
    """Return the names of the leases that the clients of several gateways have requested."""
    counts = Counter[str]()
    expiring = set[str]()
    for table in tables:
        counts.update(table.requested.keys())
        expiring.update(name for name, duration in table.requested.items() if duration)
    return [name for name, count in counts.items() if count > 1 and name in expiring]


class LeasePauses:
    """The pauses of one run. `running` returns the nodes whose programs have not exited."""

    def __init__(self, injector: Injector, random: Choices, running: Callable[[], Sequence[str]]) -> None:
        self._injector = injector
        self._random = random
        self._running = running
        self._tried: set[Point] = set()
        self._budget = TIME_BUDGET
        self._pending_at: dict[str, int] = {}
        """When each holder was last seen to wait for a reply."""

    def lines(self, is_targeted: bool) -> Outcome:
        """Inject the pauses, and return whether there were any.

        A run that `is_targeted` tries the most likely points first: while the holder sleeps or computes, and
        at each of its writes. Other runs choose points at random, so that they reach any part of a long section.
        """
        injector = self._injector
        yield from injector.wait(injector.chaos.start - injector.now)
        if is_targeted:
            yield from self._pause_at(lambda point: not (point.is_pending and READS.search(point.request)))
        yield from self._pause_at(lambda point: self._random.between(0, 2) == 0)
        return bool(self._tried)

    def _pause_at(self, accepts: Callable[[Point], bool]) -> Lines:
        while len(self._tried) < MOST_PAUSES and self._budget > 0:
            lease = yield from self._wait_for_a_point(accepts)
            if lease is None:
                return
            self._budget -= lease.duration
            yield from self._pause(lease)

    def _wait_for_a_point(self, accepts: Callable[[Point], bool]) -> Generator[Line, None, Lease | None]:
        """Wait until a holder reaches an untried point that `accepts` selects, and return its lease."""
        injector = self._injector
        yield from injector.wait_until(lambda: self._leases() or not self._running(), HOLDER_WAIT, POLL)
        end = injector.now + POINT_WAIT
        previous: dict[str, Point | None] = {}
        while injector.now < end:
            holders = {lease.node: lease for lease in self._leases()}
            points = {node: self._point_of(node) for node in holders}
            for node, point in points.items():
                if point is None or point == previous.get(node) or point in self._tried:
                    continue
                if accepts(point) and node in self._running():
                    self._tried.add(point)
                    return holders[node]
            previous = points
            yield from injector.wait(POLL)
        return None

    def _pause(self, lease: Lease) -> Lines:
        injector = self._injector
        paused_at = injector.now
        has_request = any(gateway.has_pending for gateway in self._gateways(lease.node))
        if has_request:
            # A program reacts to a reply in zero virtual time, so no pause fits between a check and the next write.
            # Delaying that write in flight has the same effect.
            yield from injector.hold(lease.node, (lease.node,), injector.spec.nodes)
        yield from injector.start(lease.node, OnNodes("pause", named([lease.node])))
        yield from injector.wait(lease.duration)
        if not (yield from self._let_a_rival_work(lease, paused_at)):
            self._budget = 0
        elif has_request and all(other.node == lease.node for other in self._leases()):
            # After a single turn of the rival, the delayed write may store the same value, and do no visible damage.
            yield from self._let_a_rival_work(lease, injector.now)
        yield from injector.end([lease.node])
        yield from injector.wait(self._random.milliseconds(500, 1_500))  # The old holder acts on its stale state.

    def _let_a_rival_work(self, lease: Lease, since: int) -> Outcome:
        """Wait until a rival has acquired a lease after `since` and has had time to use it. Return whether one has."""
        injector = self._injector
        is_taken = yield from injector.wait_until(lambda: self._is_taken(lease, since), TAKEOVER_MARGIN, SLOW_POLL)
        yield from injector.wait(self._random.milliseconds(200, 2_000))
        return is_taken

    def _is_taken(self, lease: Lease, since: int) -> bool:
        """Return whether a rival has acquired a lease after `since`, or no rival is left."""
        rivals = [node for node in self._running() if node != lease.node]
        for node in rivals:
            if any(gateway.leases.acquired_at > since for gateway in self._gateways(node)):
                return True
        return not rivals

    def _gateways(self, node: str) -> list[ClientGateway]:
        machines = self._injector.session.world.node(node).machines.values()
        return [cast(ClientGateway, machine) for machine in machines if hasattr(machine, "leases")]

    def _leases(self) -> list[Lease]:
        """Return the current holder of each lease, oldest first.

        Contended leases take precedence, because a key with an expiry may also be a marker that nobody competes for.
        """
        tables: list[tuple[str, LeaseTable]] = []
        for node in self._injector.spec.clients:
            tables += [(node, gateway.leases) for gateway in self._gateways(node)]
        held: list[Lease] = []
        for node, table in tables:
            held += [Lease(at, node, name, table.requested[name]) for name, at in table.held.items()]
        latest = {lease.name: lease for lease in sorted(held) if lease.duration <= LONGEST_LEASE}
        names = contended_leases(table for _, table in tables) or list(latest)
        return sorted(latest[name] for name in names if name in latest)

    def _point_of(self, node: str) -> Point | None:
        """Return where the node's program is, or None if a pause there would test nothing."""
        gateway = max(self._gateways(node), key=lambda candidate: candidate.last_request_at)
        kind, content = gateway.last_request
        now = self._injector.now
        if gateway.has_pending:
            self._pending_at[node] = now
        elif now - self._pending_at.setdefault(node, now) < LEAST_WORK:
            return None
        if kind in HANDSHAKES:
            return None
        key = IDS.sub(b"", content) if isinstance(content, bytes) else b""
        return Point(kind, key, gateway.has_pending)

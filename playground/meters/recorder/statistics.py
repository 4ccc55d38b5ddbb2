"""Counts what happened in a whole run, with its settle phase: messages, faults and the operations of its histories.

What the clients of each service got is measured in `playground.record`. Counting changes nothing.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Any

from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Watch
from playground.checks import Operation
from playground.cluster import Session
from playground.meters.recorder.base import Recorder
from playground.record import LeaderTerm, ServiceFigures, Stats


class Statistics:
    """Give its `watches` to a world before it starts."""

    def __init__(self) -> None:
        self.lost: dict[str, int] = {}
        """The number of lost packets by reason."""
        self._faults = self._crashes = self._boots = 0
        self._crashed_nodes: dict[str, None] = {}

    def watches(self) -> tuple[Watch, ...]:
        """What is to be observed: whatever is no turn."""
        return (Watch(self.count, nodes=()),)

    def count(self, observation: Observation) -> None:
        """Count an observation other than a turn."""
        match observation:
            case Lost():
                self.lost[observation.reason] = self.lost.get(observation.reason, 0) + 1
            case Injected():
                self._faults += 1
            case Crashed():
                self._crashes += 1
                self._crashed_nodes[observation.node] = None
            case Booted():
                self._boots += 1

    def stats(self, recorder: Recorder[Any], operations: OperationTotals) -> Stats:
        """Compute the statistics of the whole run, with the longest outage and the longest wait of any service."""
        world = recorder.session.world
        meters = [service.meter for service in recorder.services.values()]
        outage_lengths: list[int] = []
        for meter in meters:
            outages = meter.outages.all(world.now)
            # An outage that starts with the probes of the settle phase would only measure the servers' boot time.
            outage_lengths += [outage.length for outage in outages if outage.since < recorder.until]

        leaders = leaders_of(recorder.session)
        return Stats(
            leaders=len(leaders),
            highest_term=leaders[-1].term if leaders else 0,
            messages_sent=world.messages,
            messages_lost=sum(self.lost.values()),
            faults=self._faults,
            crashes=self._crashes,
            boots=self._boots,
            operations_ok=operations.ends["ok"] + operations.ends["refused"],
            operations_refused=operations.ends["fail"],
            operations_unknown=operations.ends["info"],
            operations_under_way=operations.invoked - operations.ends.total(),
            longest_gap=operations.longest_gap,
            longest_outage=max(outage_lengths, default=0),
            longest_wait=max((meter.longest_plain_wait(world.now) for meter in meters), default=0),
            crashed_nodes=tuple(self._crashed_nodes),
        )


def leaders_of(session: Session) -> tuple[LeaderTerm, ...]:
    """List the leaders of the first service whose servers have roles."""
    services = [service.name for service in session.spec.services if session.system(service.name).inspection.roles]
    if not services:
        return ()
    timeline = session.timelines[services[0]]
    if not timeline.kind.lists_leaders:
        return ()
    return tuple(LeaderTerm(leader.since, leader.term, leader.node) for leader in timeline.elected)


class OperationTotals:
    """The counts of a run's operations. Add an invocation before its completion, and completions in time order."""

    def __init__(self) -> None:
        self.invoked = 0
        self.ends: Counter[str] = Counter()
        """The number of completed operations, by outcome."""
        self._first_invoked_at = 0
        self._last_invoked_at = 0
        self._first_success_at: int | None = None
        self._last_success_at = 0
        self._longest_between_successes = 0

    @classmethod
    def of(cls, operations: Sequence[Operation]) -> OperationTotals:
        """Count the operations of a whole history."""
        totals = cls()
        for operation in operations:
            totals.add_invocation(operation)
        completed = (operation for operation in operations if operation.ended is not None)
        for operation in sorted(completed, key=lambda operation: operation.ended_at or 0):
            totals.add_completion(operation)
        return totals

    def add_invocation(self, operation: Operation) -> None:
        at = operation.invoked_at or 0
        if not self.invoked or at < self._first_invoked_at:
            self._first_invoked_at = at
        if not self.invoked or at > self._last_invoked_at:
            self._last_invoked_at = at
        self.invoked += 1

    def add_completion(self, operation: Operation) -> None:
        self.ends[operation.outcome] += 1
        at = operation.ended_at
        if operation.outcome not in ("ok", "refused") or not at:
            return
        if self._first_success_at is None:
            self._first_success_at = at
        else:
            self._longest_between_successes = max(self._longest_between_successes, at - self._last_success_at)
        self._last_success_at = at

    @property
    def longest_gap(self) -> int:
        """The longest time without a successful request, from the first invocation to the last, microseconds."""
        if self._first_success_at is None:
            return self._last_invoked_at - self._first_invoked_at
        before = self._first_success_at - self._first_invoked_at
        after = self._last_invoked_at - self._last_success_at
        return max(before, self._longest_between_successes, after)


def unserved(figures: Iterable[ServiceFigures], operations: Iterable[Operation], until: int) -> int:
    """How many requests were made in vain up to the instant `until`; 0 if anything succeeded, even a poll."""
    services = list(figures)
    has_polled = any(operation.outcome == "ok" and (operation.ended_at or 0) <= until for operation in operations)
    return (
        0
        if has_polled or any(service.served for service in services)
        else sum(service.requests for service in services)
    )


def latencies(operations: tuple[Operation, ...], since: int = -1) -> list[int]:
    """How long the operations took that succeeded after the instant `since`, in ascending order, microseconds."""
    return sorted(
        operation.ended_at - (operation.invoked_at or 0)
        for operation in operations
        if operation.outcome in ("ok", "refused") and operation.ended_at is not None and operation.ended_at > since
    )

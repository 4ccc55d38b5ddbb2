"""Counts what happened in a whole run, with its settle phase: messages, faults and the operations of its histories.

What the clients of each service got is measured in `playground.record`. Counting changes nothing.
"""

from collections.abc import Iterable
from itertools import pairwise

from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Watch
from playground.checks import Operation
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
        return (Watch(self._count, nodes=()),)

    def _count(self, observation: Observation) -> None:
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

    def stats(
        self,
        messages: int,
        operations: tuple[Operation, ...],
        outage: int = 0,
        leaders: tuple[LeaderTerm, ...] = (),
        wait: int = 0,
    ) -> Stats:
        under_way = sum(operation.ended is None for operation in operations)
        ends = [operation.outcome for operation in operations]
        return Stats(
            len(leaders),
            leaders[-1].term if leaders else 0,
            messages,
            sum(self.lost.values()),
            self._faults,
            self._crashes,
            self._boots,
            ends.count("ok") + ends.count("refused"),
            ends.count("fail"),
            ends.count("info") - under_way,
            under_way,
            longest_gap(operations),
            outage,
            wait,
            tuple(self._crashed_nodes),
        )


def longest_gap(operations: tuple[Operation, ...]) -> int:
    """The longest time without a successful request, from the first invocation to the last, microseconds."""
    if not operations:
        return 0
    answered = sorted(
        operation.ended_at for operation in operations if operation.outcome in ("ok", "refused") and operation.ended_at
    )
    invoked = [operation.invoked_at or 0 for operation in operations]
    return max(later - earlier for earlier, later in pairwise((min(invoked), *answered, max(invoked))))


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

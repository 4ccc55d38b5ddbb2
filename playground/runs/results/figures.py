"""The figures of each service in a run, for the report's table, for conditions and for tests.

What clients got is measured up to the final healing, so the requests of the settle phase do not flatter a service that
was down. Lost writes, stale reads and recovery include that phase, because much of them shows only there.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from msgspec import field

from algorithms.machine import Record
from nodes.observation import Observation, Turn
from playground.checks.histories.history import Operation
from playground.checks.stale_reads import READS, WRITES, stale_reads
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.runs.checked_service import CheckedService
from playground.runs.results.fault_spans import FaultSpan
from playground.runs.statistics import Attempt, outages_among, percentile
from playground.session.plugin.system import Checker
from playground.session.session import Session
from playground.session.workload import WorkloadSpec
from playground.status.outages import SILENCE


class ServiceFigures(Record, frozen=True):
    """How one service did. Times are microseconds. A figure is None if nobody asked, or if nothing can tell it."""

    requests: int
    served: int
    availability: float | None
    """The share of the requests that were served, in percent."""
    longest_outage: int | None
    latency_p50: int | None
    latency_p99: int | None
    lost_writes: int | None = None
    stale_reads: int | None = None
    recovery: dict[str, int] = field(default_factory=dict)
    """The work that the service did since the first command, by kind, such as `elections` or `hints`."""


class Experience(NamedTuple):
    """What the clients of one service got, request by request. A request that takes `patience` (us) is slow."""

    attempts: Sequence[Attempt]
    outages: Sequence[range]
    patience: int
    was_tested: bool
    """Whether clients asked at all, and under the faults if there were any."""

    @classmethod
    def of(
        cls, attempts: Sequence[Attempt], patience: int, spans: Sequence[FaultSpan], workload: WorkloadSpec | None
    ) -> Experience:
        """A short fault may fall between two requests of a workload, so that does not make the service idle."""
        lasting = [span for span in spans if span.until - span.since > (SILENCE if workload else 0)]
        met = any(attempt.began < span.until and attempt.ended > span.since for span in lasting for attempt in attempts)
        return cls(
            attempts,
            outages_among(attempts, patience, workload),
            patience,
            met if lasting else bool(attempts),
        )

    def is_troubled(self, attempt: Attempt) -> bool:
        return not attempt.is_served or (attempt.took >= self.patience and not attempt.may_block)

    def figures(self) -> ServiceFigures:
        """The figures that need no checker."""
        took = sorted(attempt.took for attempt in self.attempts if attempt.is_served)
        return ServiceFigures(
            requests=len(self.attempts),
            served=len(took),
            availability=100 * len(took) / len(self.attempts) if self.attempts else None,
            longest_outage=max(map(len, self.outages), default=0) if self.was_tested else None,
            latency_p50=percentile(took, 50) if took else None,
            latency_p99=percentile(took, 99) if took else None,
        )


class Overview(Record, frozen=True):
    """The services of a run side by side, by name, up to the final healing at `until` (us)."""

    until: int
    faults: tuple[FaultSpan, ...]
    experiences: dict[str, Experience]
    figures: dict[str, ServiceFigures]
    unloaded: dict[str, str]
    """The services without a workload, each with the `prerequisite` of one."""

    @property
    def harmed(self) -> list[str]:
        return [name for name, figures in self.figures.items() if figures.lost_writes or figures.stale_reads]

    @property
    def idle(self) -> list[str]:
        return [name for name, experience in self.experiences.items() if not experience.was_tested]


class RecoveryWork:
    """Counts what a service does to recover. What happens before the first command is its start, and is left out."""

    def __init__(self, session: Session, service: str) -> None:
        self._commands, self._timeline = session.interventions, session.timelines[service]
        self._inspection = session.system(service).inspection
        self._counts = Counter(dict.fromkeys(self._inspection.recovery, 0))
        if self._counts:
            session.watch(service, self._observe, only_servers=True)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn and self._commands:
            for kind in self._inspection.recovery_in(seen):
                self._counts[kind] += 1

    def counts(self) -> dict[str, int]:
        timeline, found = self._timeline, {}
        if timeline.kind.has_leaders:
            found["elections"] = len(timeline.elected[1:])
        if timeline.kind.has_shards:
            found["leader-changes"] = sum(seat.changes for seat in timeline.shards.values())
        return found | dict(self._counts)


def harm_of(service: CheckedService, checks: Sequence[CheckResult], until: int) -> tuple[int | None, int | None]:
    """The lost writes and the stale reads of a service. A zero needs requests, or reads, from before `until` (us)."""
    history = service.history.operations
    asked = [operation for operation in history if (operation.invoked_at or 0) < until]
    has_read = any(operation.f in READS and operation.outcome == "ok" for operation in asked)
    lost, stale = (
        service.kind.checking.lost_writes(service.checkers, checks),
        _count_stale(history, service.checkers, checks),
    )
    return lost if lost or asked else None, stale if stale or has_read else None


def _count_stale(
    history: Sequence[Operation], checkers: Sequence[Checker], checks: Sequence[CheckResult]
) -> int | None:
    """The stale reads of one service. A checker with the attribute `stale_reads` knows better than the history."""
    for checker in checkers:
        if hasattr(checker, "stale_reads"):
            return int(checker.stale_reads)
    if not any(operation.f in WRITES for operation in history):
        return None
    # The history reveals only those on keys with plain writes, so finding none proves nothing by itself.
    is_in_doubt = any(check.name == LINEARIZABLE and not check.holds for check in checks)
    return len(stale_reads(history)) or (None if is_in_doubt else 0)

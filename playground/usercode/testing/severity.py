"""Ranks failures. A crash or a stall is easy to find, and would otherwise hide lost or contradictory data.

| failure | the search |
| --- | --- |
| lost or contradictory data, two leaders, a broken rule or `assert`, an endless loop | ends |
| a crash or a stall in the schedule search | uses its remaining steps, unless a server dies in most runs |
| a stall, or the death of a thread or task, in a full simulation | goes on, if anything worse is checked |
| the death of a process in a cluster of plain programs | does the same |
| the death of any other process in a full simulation | ends, because that explains the missing data |
| a thread that dies of a lost connection | goes on, and prefers any other failure |
"""

from collections.abc import Sequence
from enum import IntEnum

from playground.checks import CheckResult
from playground.config import is_hosted
from playground.experiments import CONSEQUENCES, is_minor
from playground.io import OVER_LIMIT
from playground.record import LIVENESS, RunRecord
from playground.usercode.hosts.program import NO_CRASH
from playground.usercode.testing.failed_run import FailedRun

STALLS = (LIVENESS, "progress", "eventually")


class Severity(IntEnum):
    MINOR = 1
    """It may be harmless, as a thread that dies of a lost connection."""
    OUTAGE = 2
    """A crash or a stall."""
    FINAL = 3
    """It ends the search."""


def is_outage(check: CheckResult) -> bool:
    """A failed `assert` is the user's own check of data. An endless loop would take seconds in every further run."""
    is_final = any(finding.exception in (AssertionError.__name__, *OVER_LIMIT) for finding in check.findings[:1])
    return check.name.rpartition(":")[2] in (NO_CRASH, *STALLS) and not is_final


def distinct_causes(causes: Sequence[str]) -> list[str]:
    """A run's most telling cause, and those that it cannot explain. What never happens may well follow from a crash."""
    consequences = (*CONSEQUENCES, *STALLS, "at-least-once", "durable-output")
    return [*causes[:1], *(cause for cause in causes[1:] if cause.partition(":")[0] not in consequences)]


def has_crash(result: RunRecord) -> bool:
    return any(
        check.name.endswith(NO_CRASH) and check.holds is False and not is_minor(check) for check in result.checks
    )


def severity_of(failure: FailedRun, are_peers: bool) -> Severity:
    """The death of a whole process explains the data that it leaves behind. Only a cluster of peers must bear that."""
    if is_minor(failure.check):
        return Severity.MINOR
    is_stalled = any(check.name == LIVENESS and check.holds is False for check in failure.result.checks)
    has_died = is_stalled if is_hosted(failure.run.spec) else bool(failure.background.crashes)
    explains_more = failure.check.name.endswith(NO_CRASH) and has_died and not are_peers
    return Severity.OUTAGE if is_outage(failure.check) and not explains_more else Severity.FINAL

"""Tells failures apart by their cause, so that one known bug does not hide the others.

A cause is a short text without times, nodes or values: the check, and for a check of many things, which of them.
"""

from collections.abc import Iterable

from playground.checks import CheckResult
from playground.checks.log_anomalies import consequences_of
from playground.io import BadInput
from playground.model.catalogue import PROGRAM
from playground.record import LIVENESS, STEPS

CONSEQUENCES = (LIVENESS, STEPS)
"""These checks often fail only because another one has."""

OF_CONSENSUS = ("one-leader", "one-vote", "same-commits", "commits-stay", "complete-leader")


def particulars(check: CheckResult) -> str:
    """What tells two failures of one check apart; empty if nothing does."""
    return check.findings[0].which if check.findings else ""


def is_minor(check: CheckResult) -> bool:
    return bool(check.findings) and check.findings[0].is_minor


def cause_of(check: CheckResult) -> str:
    """As in `no-crash: KeyError in worker.py, line 12`."""
    return ": ".join(filter(None, (check.name, particulars(check))))


def failed_checks(checks: Iterable[CheckResult]) -> list[CheckResult]:
    """The most telling first: a crash explains a lost record, and either explains why the cluster has not settled.

    A Raft often crashes because it has broken one of its guarantees, so of those two the earlier one comes first.
    """

    def rank(check: CheckResult) -> tuple[bool, bool, bool, int]:
        is_of_programs = check.service == PROGRAM
        is_root = check.name.endswith("no-crash") or (is_of_programs and check.name.endswith(OF_CONSENSUS))
        at = check.findings[0].at if is_root and is_of_programs and check.findings else None
        return is_minor(check), not is_root, not is_of_programs, at or 0

    return sorted((check for check in checks if check.verdict != "pass"), key=rank)


def refuse_empty(known: Iterable[str]) -> None:
    """Raise BadInput for a text that every cause contains."""
    if not all(pattern.strip() for pattern in known):
        raise BadInput('--known expects text from the cause of a failure, such as "KeyError" or "at-most-once"')


def new_causes(causes: Iterable[str], known: Iterable[str]) -> list[str]:
    """The causes that contain none of the `known` texts. If one does, what usually follows from it is left out too."""
    causes = list(causes)
    texts = [pattern.casefold() for pattern in known]
    new = [cause for cause in causes if not any(text in cause.casefold() for text in texts)]
    if new == causes:
        return new
    following = consequences_of(cause for cause in causes if cause not in new)
    return [cause for cause in new if cause.partition(":")[0] not in CONSEQUENCES and cause not in following]

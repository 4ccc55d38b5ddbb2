"""The events that led to the first violation of a run, for its report."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from playground.checks.verdict import CheckResult, Finding
from playground.session.events.explanation import evidence, explanation
from playground.session.events.happening import Happening
from playground.session.events.lines import event, text_lines
from playground.session.events.run_log import RunLog
from playground.session.recording import Recording
from playground.session.session import Session, play_again


def first_violation(checks: Sequence[CheckResult]) -> tuple[CheckResult, Finding] | None:
    """The first finding of the checks that fail; if none does, of those that fail on purpose.

    A finding with a moment of its own comes before one that only begins somewhere, and that before one without a time.
    """
    found = [(check, finding) for check in checks for finding in check.violations]
    failed = [each for each in found if each[0].verdict == "fail"]
    return min(failed or found, key=_order, default=None)


def _order(found: tuple[CheckResult, Finding]) -> tuple[bool, bool, int]:
    finding = found[1]
    return finding.at is None, finding.lasting, finding.at or 0


def what_led(recording: Recording, checks: Sequence[CheckResult], given: str = "") -> list[str]:
    """The events before the first violation, with a heading. Repeats the run up to there.

    Where the violation only begins at its time, half of the events are those that follow it.
    """
    first = first_violation(checks)
    if first is None:
        return []
    check, finding = first
    log = replayed(recording, recording.until if finding.lasting or finding.at is None else finding.at, given)
    events = explanation(log.lines, finding, check.service)
    at = "the end" if finding.at is None else f"{finding.at / 1e6:.3f} s"
    side = "around" if finding.lasting and finding.at is not None else "before"
    heading = f"what happened {side} {at}, when the check `{check.name}` failed (--events prints all events):"
    return [heading, *text_lines(events, len(recording.spec.services), rules=False)]


def replayed(recording: Recording, until: int, given: str = "") -> RunLog:
    """The event log of a run that nobody has logged, up to the instant `until`."""
    log = RunLog(recording.spec.services)
    session = Session(recording.spec, recording.seed, (log,), given)
    log.commands, log.world = session.interventions, session.world
    play_again(session, recording, until)
    return log


def with_evidence(checks: Sequence[CheckResult], log: RunLog, clients: Sequence[str]) -> tuple[CheckResult, ...]:
    """The checks, where the first finding of each has the events that it rests on, if the check gave no evidence."""
    return tuple(_proved(each, tuple(log.lines), clients) for each in checks)


def _proved(check: CheckResult, lines: Sequence[Happening], clients: Sequence[str]) -> CheckResult:
    if not check.findings or check.findings[0].evidence:
        return check
    first, *others = check.findings
    events = tuple(map(event, evidence(lines, first, check.service, clients)))
    found = msgspec.structs.replace(first, evidence=events)
    return msgspec.structs.replace(check, findings=(found, *others))

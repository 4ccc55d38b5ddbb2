"""The events that led to the first violation of a run, for its report."""

from collections.abc import Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from playground.checks import CheckResult, Finding
from playground.cluster import Recording, Session, play_again
from playground.cluster.event_log import LAST, RunLog, event, events_before, evidence, text_lines
from playground.language import FIGURES
from playground.model import BY_QUESTION, Call, Expect, ExpectFor, LogLine, Topic, WaitUntil, Word
from playground.record import STEPS, RunRecord, experience_of_topic
from playground.runner import Run
from playground.scripts.conditions import calls_in
from playground.scripts.steps import which_step

FEW = 6
"""How many events a report shows above the services' figures."""
HARM = {"lost-writes": ("lost-write", "acknowledged-writes"), "stale-reads": ("fresh-reads", "linearizable")}
"""By question: the checks that describe what it counts."""


def first_violation(checks: Sequence[CheckResult]) -> tuple[CheckResult, Finding] | None:
    """The first finding of the checks that fail; if none does, of those that fail on purpose.

    A finding with a moment of its own comes before one that only begins somewhere, and that before one without a time.
    """
    found = [(check, finding) for check in checks for finding in check.violations]
    failed = [violation for violation in found if violation[0].verdict == "fail"]
    return min(failed or found, key=_order, default=None)


def _order(found: tuple[CheckResult, Finding]) -> tuple[bool, bool, int]:
    finding = found[1]
    return finding.at is None, finding.lasting, finding.at or 0


def what_led(recording: Recording, checks: Sequence[CheckResult], given: str = "", limit: int = LAST) -> list[str]:
    """The events before the first violation, with a heading. Repeats the run up to there.

    Where the violation only begins at its time, half of the events are those that follow it.
    """
    first = first_violation(checks)
    if first is None:
        return []
    check, finding = first
    occasion = f"when the check `{check.name}` failed"
    if finding.weakness and finding.leads:  # Its cause may lie far from the moment at which a client was harmed.
        origin = finding.leads[-1]
        finding = Finding(origin.text, origin.at, (origin.node,), lasting=True)
        occasion = f"when the `{check.name}` failure originated"
    log = replayed(recording, recording.until if finding.lasting or finding.at is None else finding.at, given)
    events = events_before(log.lines, finding, check.service, limit)
    if not events:
        return []
    at = "the end" if finding.at is None else f"{finding.at / 1e6:.3f} s"
    side = "around" if finding.lasting and finding.at is not None else "before"
    heading = f"what happened {side} {at}, {occasion} (--events prints all events):"
    return [heading, *text_lines(events, len(recording.spec.services), rules=False)]


class OutageOrWait(NamedTuple):
    """The time that is behind a figure: an `outage` or a `wait` (us)."""

    service: str
    what: str
    since: int
    until: int


def story_of(running: Run, result: RunRecord) -> list[str]:
    """What explains a failed run. The events before an `expect` do not explain a figure, whose cause lies earlier."""
    if any(claim.is_invalid for claim in result.failed_steps):
        result = _without_invalid_steps(result)
        if not any(check.verdict == "fail" for check in result.checks):
            return []
    calls = unmet_calls(running, result)
    if calls and all(call.function in (*FIGURES, "latency") for call in calls):
        return [line for call in calls for line in _first_harm(call, running, result)]
    return what_led(running.recording, result.checks, result.given, FEW if result.overview else LAST)


def _without_invalid_steps(result: RunRecord) -> RunRecord:
    """Remove the findings about invalid steps, which their error messages explain and no events do."""
    invalid = {which_step(claim.line) for claim in result.failed_steps if claim.is_invalid}
    checks = []
    for check in result.checks:
        if check.name != STEPS:
            checks.append(check)
        elif findings := tuple(finding for finding in check.findings if finding.which not in invalid):
            checks.append(replace(check, findings=findings))
    return replace(result, checks=tuple(checks))


def unmet_calls(running: Run, result: RunRecord) -> list[Call]:
    """The questions of the condition that has failed the run; none if something else has."""
    first = first_violation(result.checks)
    unmet = first[1].which if first and first[0].name == STEPS else ""
    for line in running.scenario.lines:
        if unmet == which_step(line.number) and isinstance(line.step, Expect | ExpectFor | WaitUntil):
            return list(calls_in(line.step.condition))
    return []


def trouble_behind(call: Call, running: Run) -> OutageOrWait | None:
    """The longest outage or wait that a question about the figures has counted; None if there is none."""
    if call.function not in BY_QUESTION:
        return None
    topic = BY_QUESTION[call.function].topic
    words = [argument.text for argument in call.arguments if isinstance(argument, Word)]
    found: list[OutageOrWait] = []
    experiences = running.experiences()
    if BY_QUESTION[call.function].takes_topic and words and (of_topic := experience_of_topic(experiences, words[0])):
        service, experience = of_topic
        experiences = {service: experience}
        words = [service]
    for name, experience in experiences.items():
        figures = experience.figures
        if topic is Topic.LAG:
            groups = (own for group, own in figures.groups.items() if words in ([], [name], [group]))
            waits = (group.longest for group in groups if group.longest)
            found += (OutageOrWait(name, "time with unread records", wait.since, wait.until) for wait in waits)
        elif words[:1] not in ([], [name]):
            continue
        elif topic is Topic.OUTAGES:
            outage = figures.client_outages.get(words[1]) if words[1:] else figures.outage
            found += [OutageOrWait(name, "outage", outage.since, outage.until)] if outage else []
        elif topic is Topic.LOAD:
            found += (OutageOrWait(name, "overload", overload.since, overload.until) for overload in figures.overloads)
        elif topic is Topic.REQUESTS:
            slow = (request for request in experience.requests if request.is_troubled(experience.slow_threshold))
            found += (OutageOrWait(name, "wait", request.began, request.ended) for request in slow)
    return max(found, key=lambda trouble: trouble.until - trouble.since, default=None)


def _first_harm(call: Call, running: Run, result: RunRecord) -> list[str]:
    """The first lost write or stale read that the question has counted; empty if there is none."""
    services = [name for name in running.histories if call.arguments[:1] in ((), (Word(name),))]
    for check in result.checks:
        if check.service in services and check.findings and check.name.endswith(HARM.get(call.function, ())):
            return [f"  the first, in {check.service}: {check.findings[0].in_words}"]
    return []


def replayed(recording: Recording, until: int, given: str = "") -> RunLog:
    """The event log of a run that nobody has logged, up to the instant `until`."""
    log = RunLog(recording.spec.services)
    session = Session(recording.spec, recording.seed, (log,), given)
    log.follow(session)
    play_again(session, recording, until)
    return log


def with_evidence(checks: Sequence[CheckResult], log: RunLog, clients: Sequence[str]) -> tuple[CheckResult, ...]:
    """The checks, where the first finding of each has the events that it rests on, if the check gave no evidence."""
    return tuple(_proved(check, tuple(log.lines), clients) for check in checks)


def _proved(check: CheckResult, lines: Sequence[LogLine], clients: Sequence[str]) -> CheckResult:
    if not check.findings or check.findings[0].evidence:
        return check
    first, *others = check.findings
    events = tuple(map(event, evidence(lines, first, check.service, clients)))
    found = msgspec.structs.replace(first, evidence=events)
    return msgspec.structs.replace(check, findings=(found, *others))

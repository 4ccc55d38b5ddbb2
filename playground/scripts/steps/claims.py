"""Records the result of each step, and words those that have failed."""

from operator import attrgetter

from msgspec.structs import replace

from playground.checks import Finding
from playground.io import write_duration
from playground.language import write_step
from playground.model import (
    BY_QUESTION,
    RECOVERY,
    Both,
    Call,
    Claim,
    Condition,
    Either,
    Expect,
    ExpectFor,
    Let,
    Line,
    StepAction,
    Unit,
    ValueComparison,
    Wait,
    WaitUntil,
    asks,
    introduced,
    is_several,
)
from playground.scripts.conditions import calls_in, causes_behind, explain_impossible
from playground.scripts.steps.request_outcomes import StepRequest, complaint
from playground.scripts.steps.requested_changes import change_complaint
from playground.scripts.steps.state import LONGEST_WAIT, ScriptState

MOST_NAMED = 1_000
"""How many failed steps a report names. The limit is only for generated scenarios."""

OF_THE_NEWEST = ("answer", "reason")
"""Questions about the outcome of the newest request."""
SHARES = tuple(name for name, figure in BY_QUESTION.items() if figure.unit is Unit.PERCENT)
GROWING = (*(name for name, figure in BY_QUESTION.items() if not figure.can_fall), RECOVERY.name)
"""The figures that never fall."""


def claim(script: ScriptState, line: Line, held: bool, detail: str, is_invalid: bool = False) -> None:
    """Record the result of a step. A condition whose outcome could never change fails, even if it has held."""
    step = line.step
    calls: tuple[Call, ...] = ()
    if isinstance(step, Expect | ExpectFor | WaitUntil):
        if not held:
            calls = tuple(calls_in(step.condition))
        if held and script.asked and asks(step.condition, OF_THE_NEWEST):
            # The script has looked at this request's outcome, so a refusal is no surprise to it.
            script.asked[-1] = replace(script.asked[-1], is_expected=True)
        if mistake := why_impossible(script, step.condition):
            held = False
            is_invalid = True
            detail = mistake
        elif (
            not held and isinstance(step, Expect) and _has_just_acted(script) and _may_come_true(script, step.condition)
        ):
            waiting_step = write_step(WaitUntil(step.condition, LONGEST_WAIT))
            detail += f"; no time has passed since the last command, so try: {waiting_step}"
        if held:
            script.note_reading(line, step.condition)
    if isinstance(step, Expect) and script.session.spec.script_rules:
        detail += _about_the_loop(script, line, held)
    at = script.now - script.start
    causes = causes_behind(calls, script.inquiry)
    text = write_step(step)
    script.claims.append(
        Claim(
            line=line.number,
            text=text,
            at=at,
            held=held,
            detail=detail,
            causes=causes,
            calls=calls,
            is_invalid=is_invalid,
            is_expectation=isinstance(step, Expect | ExpectFor),
        )
    )


def why_impossible(script: ScriptState, condition: Condition) -> str:
    """Why no state can change the outcome; empty if one can. Ask when the step ends, since it may add nodes."""
    # A later `let` does not count, because its name is an ordinary word until then.
    later = (name for line in script.left if not isinstance(line.step, Let) for name in introduced(line.step))
    return explain_impossible(condition, script.session, (*script.names, *later))


def _may_come_true(script: ScriptState, condition: Condition) -> bool:
    """Whether waiting can help a condition that is false. A figure sums up the run, so waiting undoes no harm."""
    match condition:
        case Both(parts):
            return all(script.holds(part) or _may_come_true(script, part) for part in parts)
        case Either(parts):
            return any(_may_come_true(script, part) for part in parts)
        case ValueComparison(operator, Call(function) as figure, limit) if function in GROWING:
            return operator in (">", ">=", "!=") or script.holds(ValueComparison("<", figure, limit))
    return not asks(condition, (*SHARES, *GROWING))


def _has_just_acted(script: ScriptState) -> bool:
    session = script.session
    return session.spec.script_rules and any(command.at == script.now for command in session.interventions[-1:])


def _about_the_loop(script: ScriptState, line: Line, held: bool) -> str:
    """What to add to an expectation that comes before a loop above it has done anything."""
    loop = script.latest_loop
    if loop.start != script.now or loop.stop <= script.now:
        return ""
    wait = write_step(Wait(loop.stop - script.now))
    if not held:
        return f'; the loop above has not started, so put "{wait}" before this line'
    text = "this was checked before the loop above it had started"
    script.step_warnings.note(line.number, "early", text, "check it after the loop, precede it with", wait)
    return ""


def with_requests(script: ScriptState) -> list[Claim]:
    """All claims so far by time, and one for each request whose outcome its step either forbids or requires."""
    script.session.answers.copy_outcomes_from(script.session.world)
    claims = list(script.claims)
    for request in script.asked:
        wrong, ended_at = _check_request(script, request)
        if wrong and not request.refused:
            wrong = with_remedy(wrong, request.remedy)
        if wrong or request.refused:
            text = f"{request.text} refused" if request.refused else request.text
            at = ended_at - script.start
            claims.append(Claim(line=request.line, text=text, at=at, held=not wrong, detail=wrong or "refused"))
    return sorted(claims, key=attrgetter("at"))


def expectations(claims: list[Claim]) -> tuple[Claim, ...]:
    """Return one result for each `expect` line that was reached: its first failure, or else its last success."""
    by_line: dict[int, Claim] = {}
    for result in claims:
        has_failed = result.line in by_line and not by_line[result.line].held
        if result.is_expectation and not has_failed:
            by_line[result.line] = result
    return tuple(by_line.values())


def _check_request(script: ScriptState, request: StepRequest) -> tuple[str, int]:
    """Return what is wrong with the outcome of a request, or an empty text, and the true time at which it ended."""
    session = script.session
    ended_at = session.world.answered_at.get(request.request_id, script.now)
    if request.request_id not in script.changes or script.has_random_faults:
        return complaint(request, session.answers), ended_at
    setback = script.changes.setback(session, request.request_id)
    return change_complaint(request, setback), setback.at if setback else ended_at


def should_say_refused(script: ScriptState, request: StepRequest) -> bool:
    """Return whether the request's step passes with `refused`, and either has that word or depends on it."""
    script.session.answers.copy_outcomes_from(script.session.world)  # The request may have ended after the last step.
    wrong_with, _ = _check_request(script, replace(request, refused=True))
    wrong_without, _ = _check_request(script, replace(request, refused=False, is_expected=False))
    return not wrong_with and (request.refused or bool(wrong_without))


def refusal_remedy(line: Line, action: StepAction) -> str:
    """Explain where the word `refused` makes a step accept the rejection of one of its commands."""
    if is_several(action.command):  # With a count, the word would require the rejection of every request.
        change = 'give this request its own line, and end the line in "refused"'
    elif action is getattr(line.step, "actions", (action,))[-1]:
        change = 'end the line in "refused"'
    else:
        change = 'put "refused" after this command'
    return f"To accept this outcome, {change}"


def with_remedy(reason: str, remedy: str) -> str:
    """Append the remedy to the reason of a failure, as a sentence of its own."""
    separator = " " if reason.endswith((".", "?")) else ". "
    return f"{reason}{separator}{remedy}" if remedy else reason


def failed_steps(wrong: list[Claim], where: str) -> tuple[str, tuple[Finding, ...]]:
    """A sentence that names the failed steps of the file `where` with their times, and a finding for each."""
    clauses = []
    findings = []
    for claim in wrong[:MOST_NAMED]:
        text = f"line {claim.line}: {claim.text} ({claim.detail})"
        clauses.append(f"{text}, at {write_duration(claim.at)}")
        findings.append(
            Finding(f"{where}, {text}", claim.at, cause=" ".join(claim.causes), which=which_step(claim.line))
        )
    if len(wrong) > MOST_NAMED:
        clauses.append(f"and {len(wrong) - MOST_NAMED} more")
    return f"{where}, {'; '.join(clauses)}", tuple(findings)


def which_step(line: int) -> str:
    """The `which` of a finding about the step in this line."""
    return f"line {line}"

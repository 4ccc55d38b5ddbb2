"""The work of `playground why`, `blame` and `trace`."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from functools import partial

import msgspec

from algorithms.machine import counted
from playground.causes.blame import Case, Odds, causes, fails, jump, odds
from playground.causes.diagram import Diagram, as_perfetto, as_shiviz, as_svg
from playground.causes.graph import Graph, Point
from playground.causes.why import Explanation, of_violation, why
from playground.chaos.museum import with_bug
from playground.checks.verdict import CheckResult
from playground.errors import BadInput, NothingFails
from playground.failure import one_door
from playground.language import read_duration, write_duration
from playground.recording import Recording
from playground.runs.processes import spread
from playground.runs.run import STEPS, Run, check_names, played_by_itself
from playground.scenario import Expectations, Scenario
from playground.travel.sharing import moment_of, played

VIOLATION = "violation"
FORMATS = {"svg": as_svg, "shiviz": as_shiviz, "perfetto": as_perfetto}
MOST_EVENTS = 8
"""Of an interval that is blamed."""


def judged(run: Recording | Scenario) -> Run:
    """The run at its end. A scenario's expectations are left out, so a check that is meant to fail does."""
    if isinstance(run, Scenario):
        return played(msgspec.structs.replace(run, expect=Expectations(run.expect.settle)))
    with one_door(run.spec, run.seed) as door:
        door.recording = lambda: run
        running = played_by_itself(run.spec, run.seed)
        deque(running.follow(run.interventions, run.until), maxlen=0)
    return running


def violation(running: Run, name: str = "") -> CheckResult:
    """The failed check of this name, or the one that failed first. Raises BadInput if there is none."""
    failed = [each for each in running.result().checks if each.verdict == "fail" and each.name != STEPS]
    if not failed:
        raise NothingFails("no check fails in this run; unmet steps do not count")
    wanted = [each for each in failed if name in ("", each.name)]
    if not wanted:
        raise BadInput(f'"{name}" does not fail in this run; these do: {", ".join(each.name for each in failed)}')
    return min(wanted, key=lambda each: each.violations[0].at or running.session.world.now)


def fatal_moment(run: Recording | Scenario, name: str = "") -> tuple[Recording, CheckResult]:
    """The run up to its `violation`, and that; the whole run if the violation has no single moment."""
    running = judged(run)
    check, whole = violation(running, name), running.recording
    first = check.violations[0]
    return whole if first.at is None or first.lasting else whole.up_to(first.at), check


# ---------------------------------------------------------------- why and trace


def explain(run: Recording | Scenario, subject: str, at: str | None) -> Explanation:
    """`subject` is one that `why` takes, the name of a check, or `VIOLATION`. Raises BadInput."""
    if subject == VIOLATION or subject in check_names(run.spec):
        running = judged(run if at is None else moment_of(run, at))
        return of_violation(Graph.of(running.recording), violation(running, "" if subject == VIOLATION else subject))
    return why(moment_of(run, at), subject)


def as_json(explanation: Explanation, notice: str = "") -> str:
    """Times are microseconds, and messages are given by their numbers. `notice` says that it is not the saved run."""
    reasons = [
        {"at": point.at, "node": point.node, "service": point.service, "text": text, "source": source, "aside": aside}
        | {"messages": [each.number for each in flights]}
        for point, text, source, aside, flights in explanation.reasons
    ]
    return msgspec.json.encode(
        {"why": explanation.heading, "reasons": reasons} | ({"diverges": notice} if notice else {})
    ).decode()


def traced(run: Recording | Scenario, form: str, since: str, until: str | None, only: str, notice: str = "") -> str:
    """The diagram in one of the `FORMATS`, with a `notice` in it. Raises BadInput."""
    first, recording = read_duration(since), moment_of(run, until)
    if not recording.until:
        cause = "the run ends at 0s" if until is None else f"--until is {until}"
        raise BadInput(f"there is nothing to draw, because {cause}")
    if not 0 <= first < recording.until:
        raise BadInput(f"--since must be between 0s and {write_duration(recording.until)}, not {since}")
    diagram = Diagram(Graph.of(recording), first, recording.until, only, notice)
    if only and not diagram.flights and not any(each.turn for each in diagram.points):
        raise BadInput(f'nothing in this stretch fits "{only}"; --only takes services, nodes, messages and keys')
    return FORMATS[form](diagram)


# ---------------------------------------------------------------- blame


def blamed(run: Recording | Scenario, name: str, plant: str | None, futures: int, jobs: int) -> Iterator[str]:
    """The lines of the report, each as soon as it is known. Raises BadInput."""
    with with_bug(plant):
        running = judged(run)
        check = violation(running, name)
        points = Graph.of(running.recording).points
    story, finding = running.story if isinstance(run, Scenario) else run, check.violations[0]
    end = story.until if finding.at is None or finding.lasting else min(finding.at, story.until)
    points = [each for each in points if each.at <= end and (not check.service or each.service in ("", check.service))]
    case, play = Case(story, running.scenario.expect.settle, check.name, plant), partial(spread, fails, jobs=jobs)
    yield f"{check.name}: {finding}"
    for other_faults, title in enumerate(("other dice and the same commands", "other dice and other faults")):
        yield f"\nFutures with {title}:\n       from s    turn   failed   95% interval"
        found = odds(case, [each.at for each in points], bool(other_faults), futures // 2, play)
        for each in found:
            interval = " to ".join(f"{bound:4.0%}" for bound in each.interval)
            row = f"{each.at / 1e6:13.6f} {each.turns:7,}  {each.failed:2} of {each.futures}  {interval}"
            yield f"{row}  {'#' * each.failed}".rstrip()
        yield from _conclusion(found, points)
    yield f"\nThe same run without each of its {counted(len(story.interventions), 'command')} in turn:"
    needed = causes(case, play)
    yield from (f"{each.at / 1e6:13.6f}  {each.text}" for each in needed)
    yield "Each of these is a cause: without it the check holds." if needed else "No single command is a cause."


def _conclusion(found: list[Odds], points: list[Point]) -> Iterator[str]:
    rise = jump(found)
    if rise is None:
        is_likely = found[0].share >= 0.5
        yield "It was likely from the start." if is_likely else "No jump stands out: it is too rare for so few futures."
        return
    before, after = rise
    if not any(each.failed for each in found[:-1]):
        yield "No future from an earlier moment failed: before its last turns, it is too rare to measure."
    yield f"It jumps from {before.share:.0%} to {after.share:.0%} within {counted(after.turns - before.turns, 'turn')}:"
    within = points[before.turns : after.turns]
    telling = [each for each in within if each.turn is None or each.deeds] or within
    telling = sorted(telling, key=lambda each: each.turn is not None)[:MOST_EVENTS]
    yield from (f"{each.at / 1e6:13.6f}  {each}" for each in within if each in telling)

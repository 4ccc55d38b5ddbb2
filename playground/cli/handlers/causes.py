"""The work of `playground why`, `blame` and `trace`."""

import math
from collections.abc import Iterable, Iterator, Sequence
from functools import partial

import msgspec

from algorithms.machine import counted
from playground.cli.handlers.opening import OpenRun
from playground.cluster import Recording
from playground.debugger import VIOLATION, checked, expectations_of, violation, without_allowances
from playground.debugger.saved_runs import CheckedReplay
from playground.debugger.sequence import (
    SequenceDiagram,
    Stretch,
    arranged,
    as_mermaid,
    as_text,
    before_settling,
    everything,
    first_fault,
    reaction_in,
    services_in,
)
from playground.debugger.sharing import moment_of
from playground.debugger.time_travel import Keyframes
from playground.debugger.why import (
    Diagram,
    Explanation,
    Graph,
    Point,
    Reason,
    Samples,
    as_perfetto,
    as_shiviz,
    as_svg,
    explain_subject,
    is_about_state,
    of_violation,
)
from playground.experiments.blame import (
    Case,
    FailureRate,
    Group,
    HarmTable,
    ended,
    fails,
    fault_list,
    groups_of,
    jump,
    odds,
    still_fails,
    without_each,
    without_each_command,
)
from playground.experiments.sweeps import SweepProgress
from playground.io import BadInput, NothingFails, read_duration, showing_progress, spread, write_duration
from playground.model import Spec
from playground.record import RunRecord
from playground.runner import Run, check_names, is_simulated, recording_of
from playground.scripts.files import Expectations, Scenario
from playground.system_api import with_bug
from playground.text import plain_lines, width_of_tables

FORMATS = {"svg": as_svg, "shiviz": as_shiviz, "perfetto": as_perfetto}
SEQUENCE_FORMATS = {"text": as_text, "mermaid": as_mermaid}
FUTURES = ("different random choices and the same commands", "different random choices and different faults")
MOST_EVENTS = 8
"""The most events of an interval that is blamed."""


# ---------------------------------------------------------------- why and trace


def is_check(subject: str, spec: Spec) -> bool:
    """Return whether a subject of `why` stands for a failed check."""
    return subject == VIOLATION or subject in check_names(spec)


def expectations_to_explain(subject: str, found: OpenRun) -> Expectations | None:
    """Return the expectations with which `explain` checks the run; None if the subject needs no checks."""
    return without_allowances(found.expect) if is_check(subject, found.run.spec) else None


def explain(
    run: Recording | Scenario,
    subject: str,
    at: str | None,
    expect: Expectations | None = None,
    replay: CheckedReplay | None = None,
) -> Explanation:
    """`subject` is one that `why` takes, the name of a check, or `VIOLATION`. Raises BadInput.

    Pass the `replay` of a run that has been checked with `expectations_to_explain` already.
    """
    if not is_check(subject, run.spec):
        return _explain_subject(run, subject, at)

    expect = expect or expectations_of(run)
    running = replay.running if replay else checked(run if at is None else moment_of(run, at), expect)
    check = violation(running, "" if subject == VIOLATION else subject, expect)
    with showing_progress("Tracing the causes", running.session.world.now):
        return of_violation(Graph.of(running.recording), check)


def _explain_subject(run: Recording | Scenario, subject: str, at: str | None) -> Explanation:
    """Explain anything but a check. If possible, the run that records a scenario samples the subject too."""
    samples = None
    if isinstance(run, Scenario) and at is None and is_about_state(subject):
        samples = Samples(subject)
        recording = recording_of(run, look=samples.take)
    else:
        recording = moment_of(run, at)
    with showing_progress("Tracing the causes", recording.until):
        return explain_subject(recording, subject, samples=samples)


def as_json(explanation: Explanation, notice: str = "") -> str:
    """Times are microseconds, and messages are given by their numbers. `notice` says that it is not the saved run."""
    reasons = [
        _place(reason)
        | {"text": reason.text, "source": reason.source, "aside": reason.aside}
        | {"messages": [flight.number for flight in reason.flights]}
        for reason in explanation.reasons
    ]
    story = [_place(reason) | {"at": reason.at, "text": reason.said} for reason in explanation.story]
    answer = {"why": explanation.heading, "summary": story, "reasons": reasons}
    return msgspec.json.encode(answer | ({"diverges": notice} if notice else {})).decode()


def _place(reason: Reason) -> dict[str, object]:
    return {"at": reason.point.at, "node": reason.point.node, "service": reason.point.service}


def traced(
    run: Recording | Scenario,
    form: str,
    since: str | None,
    until: str | None,
    only: str,
    notice: str = "",
    unfolds: bool = False,
) -> str:
    """The diagram in one of the `FORMATS` or `SEQUENCE_FORMATS`, with a `notice` in it. Raises BadInput.

    Without `since`, a sequence diagram that is neither unfolded nor searched has only the reaction to the faults.
    """
    first = read_duration("0s" if since is None else since)
    recording = moment_of(run, until)
    if not recording.until:
        cause = "the run ends at 0s" if until is None else f"--until is {until}"
        raise BadInput(f"nothing to draw because {cause}")
    if not 0 <= first < recording.until:
        raise BadInput(f"--since must be between 0s and {write_duration(recording.until)}, not {since}")
    no_match = BadInput(
        f'nothing in this time range matches "{only}"; --only accepts services, nodes, messages and keys'
    )
    if form in SEQUENCE_FORMATS:
        services, words = services_in(only, recording.spec)
        is_whole = since is not None or unfolds or words
        diagrams = [] if is_whole else _reactions(recording, services, has_end=until is not None)
        diagrams = diagrams or list(_sequence_diagrams(recording, first, only, unfolds))
        if not diagrams:
            raise no_match
        return SEQUENCE_FORMATS[form](diagrams, notice)
    diagram = Diagram(Graph.of(recording), first, recording.until, only, notice)
    if only and not diagram.flights and not any(point.turn for point in diagram.points):
        raise no_match
    return FORMATS[form](diagram)


def _reactions(recording: Recording, services: list[str], has_end: bool) -> list[SequenceDiagram]:
    """From the first fault until each service has reacted to the last action; none if the run has no fault."""
    recording = recording if has_end else before_settling(recording)
    since = first_fault(recording)
    if since is None:
        return []
    until = recording.until if has_end else None
    return [arranged(*reaction_in(recording, Keyframes(), service, since, until)) for service in services]


def _sequence_diagrams(recording: Recording, since: int, only: str, unfolds: bool) -> Iterator[SequenceDiagram]:
    """One for each service in which something fits `only`. As on the screen, a filter unfolds all that fits."""
    services, words = services_in(only, recording.spec)
    for service in services:
        if words or unfolds:
            graph = Graph(recording, service=service).complete()
            stretch = Stretch(graph, since, recording.until, f"{service} {words}")
            choice = everything(stretch)
        else:
            stretch, choice = reaction_in(recording, Keyframes(), service, since, recording.until)
        if not words or choice.flights or any(mark.point.turn for mark in choice.marks):
            yield arranged(stretch, choice)


# ---------------------------------------------------------------- blame


def blamed(
    run: Recording | Scenario, name: str, plant: str | None, futures: int, jobs: int, expect: Expectations | None = None
) -> Iterator[str]:
    """The lines of the report, each as soon as it is known. Raises BadInput."""
    expect = expect or expectations_of(run)
    with with_bug(plant):
        running = checked(run, expect)
        try:
            check = violation(running, name, expect)
        except NothingFails as nothing:
            if name or not is_simulated(run.spec):
                raise
            running = running if isinstance(run, Scenario) else ended(running)
            if not groups_of(running):
                message = f"{nothing}. The run has no faults to remove either."
                if nothing.allowed:
                    message += f" To analyze an allowed failure, add --check {nothing.allowed[0]}."
                raise NothingFails(message) from None
            yield from _blamed_for_harm(running, jobs)
            return
        points = Graph.of(running.recording).points
    recording = running.recording_before_settling if isinstance(run, Scenario) else run
    finding = check.violations[0]
    end = recording.until if finding.at is None or finding.lasting else min(finding.at, recording.until)
    points = [
        point for point in points if point.at <= end and (not check.service or point.service in ("", check.service))
    ]
    case = Case(recording, running.scenario.expect.settle, check.name, plant)
    play = partial(spread, fails, jobs=jobs)
    yield finding.as_failure_of(check.name)
    for other_faults, title in enumerate(FUTURES):
        yield f"\nFailure rate when the run continues with {title}:"
        yield "     from (s)   event    failed  95% interval"
        found = odds(case, [point.at for point in points], bool(other_faults), futures // 2, play)
        for estimate in found:
            interval = " to ".join(f"{bound:4.0%}" for bound in estimate.interval)
            row = (
                f"{estimate.at / 1e6:13.6f} {estimate.turns:7,}  {estimate.failed:2} of {estimate.futures}  {interval}"
            )
            yield f"{row}  {'#' * estimate.failed}".rstrip()
        yield from _conclusion(found, points)
    yield f"\nRerunning without one command at a time ({counted(len(recording.interventions), 'command')} in total):"
    yield from _needed_commands(case, jobs)


def _needed_commands(case: Case, jobs: int) -> Iterator[str]:
    """List the commands without which the check passes, and those for which a rerun cannot tell."""
    outcomes = spread(still_fails, without_each_command(case), jobs)
    lines: dict[bool | None, list[str]] = {True: [], False: [], None: []}
    for command, outcome in zip(case.run.interventions, outcomes, strict=True):
        lines[outcome].append(f"{command.at / 1e6:13.6f}  {command.text}")
    needed = lines[False]
    inconclusive = lines[None]
    if needed:
        yield from needed
        yield "Removing any one of these commands makes the check pass."
    elif not inconclusive:
        yield "Removing a single command never makes the check pass."
    if inconclusive:
        yield "No conclusion for these commands, because a later command could not be executed without them:"
        yield from inconclusive


def _blamed_for_harm(run: Run, jobs: int) -> Iterator[str]:
    groups = groups_of(run)
    width = width_of_tables()
    without = "each fault" if groups[1:] else "its fault"
    yield f"Rerunning seed {run.seed} without {without} to measure the impact."
    yield from _indented(plain_lines(fault_list(groups, run.recording_before_settling.until, width), width))
    actual = run.with_overview(run.result())
    others = _reruns(run, groups, jobs)
    table = HarmTable(groups, actual, others)
    if table.has_unexplained_harm:
        table = HarmTable(groups, actual, others + _reruns(run, [run.fault_spans()], jobs))
    yield ""
    yield from _indented(plain_lines(table.blocks(), width))


def _reruns(run: Run, groups: Sequence[Group], jobs: int) -> list[RunRecord]:
    progress = SweepProgress(len(groups), math.inf, "runs")
    total = counted(len(groups), "run")
    try:
        columns = without_each(run, groups).run(jobs, lambda done: progress.show_words(f"{done} of {total}"))
    finally:
        progress.hide()
    return [record for column in columns for record in column.runs]


def _indented(lines: Iterable[str]) -> Iterator[str]:
    return (f"  {line}".rstrip() for line in lines)


def _conclusion(found: list[FailureRate], points: list[Point]) -> Iterator[str]:
    rise = jump(found)
    if rise is None:
        if found[0].share >= 0.5:
            yield f"No single event is decisive: {found[0].share:.0%} of the reruns from the start already fail."
        else:
            yield "The failure is too rare to locate with this number of reruns; increase --futures."
        return
    before, after = rise
    if not any(estimate.failed for estimate in found[:-1]):
        yield "No rerun from an earlier point failed, so the decisive event may be earlier than those below."
    events = counted(after.turns - before.turns, "event")
    yield f"The failure rate jumps from {before.share:.0%} to {after.share:.0%} within {events}:"
    within = points[before.turns : after.turns]
    telling = [point for point in within if point.turn is None or point.actions] or within
    telling = sorted(telling, key=lambda point: point.turn is not None)[:MOST_EVENTS]
    yield from (f"{point.at / 1e6:13.6f}  {point}" for point in within if point in telling)

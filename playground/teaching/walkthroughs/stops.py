"""Decides where a walkthrough stops: at the script's captions or, if it has none, before each action."""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from msgspec.structs import replace

from playground.cluster import GivenCommand
from playground.io import brief, visible
from playground.language import parse
from playground.model import Changes, Command, Every, HealAll, Named, OnNodes, RollingRestart, SetLoad
from playground.narration import Naming, caption, command_clause, sentence, step_captions
from playground.runner import Run
from playground.scripts.files import Comment
from playground.teaching.lessons import Flaw
from playground.text import lasting

MOST_GENERATED = 50
"""The most stops that are generated. Loops and random faults can give thousands of commands."""
MOST_SENTENCES = 6
"""The most actions that one generated caption lists."""


class Position(NamedTuple):
    """A point in a run: an instant (us), and the number of commands before it."""

    at: int
    commands: int


class Stop(NamedTuple):
    """A position with its caption."""

    position: Position
    comment: Comment
    """Its line is 0 if the caption is generated."""

    @classmethod
    def generated(cls, position: Position, text: str) -> Stop:
        """Create a stop whose caption is not in the script."""
        return cls(position, Comment(0, text))

    @property
    def text(self) -> str:
        return self.comment.text


def end_of(run: Run) -> Position:
    """Return the position at which the steps of a finished run ended."""
    recording = run.recording_before_settling
    return Position(recording.until, len(recording.interventions))


def start_of(run: Run, step: int) -> Position:
    """Return the position at which the step with this index started."""
    start = run.script.starts[step]
    return Position(start.at, start.commands)


# ---------------------------------------------------------------- the script's own captions


def stops_at(comments: Sequence[Comment], run: Run) -> list[Stop]:
    """Place each caption at the start of the step below it, or at the end of the run if there is none."""
    steps = [(line.number, index) for index, line in enumerate(run.scenario.lines) if line.number]
    stops = []
    for comment in comments:
        below = bisect_left(steps, (comment.line, 0))
        position = start_of(run, steps[below][1]) if below < len(steps) else end_of(run)
        stops.append(Stop(position, comment))
    return stops


def early_captions(stops: Sequence[Stop], run: Run) -> Iterator[Flaw]:
    """Warn about each caption that follows a fault or a repair before the cluster has had any time to react."""
    changes = [given for given in run.given_commands() if _is_change(given)]
    places = [given.place for given in changes]
    shown_changes = 0
    for stop in stops:
        changes_before = bisect_left(places, stop.position.commands)
        new_changes = changes[shown_changes:changes_before]
        shown_changes = changes_before
        if new_changes and new_changes[-1].recorded.at == stop.position.at:
            recorded = new_changes[-1].recorded
            command = visible(recorded.typed or recorded.text)
            problem = f'no time passes between "{command}" and this caption, so the cluster has not reacted yet'
            yield Flaw(stop.comment.line, f'{problem}; add a step such as "wait 1s" above it', [])


# ---------------------------------------------------------------- generated captions


def generated_stops(run: Run) -> list[Stop]:
    """Return a stop before each action, whose caption states that action but not its outcome."""
    actions = sorted([*_background_steps(run), *_commands(run)], key=lambda action: action.position)
    stops = []
    for _, group in groupby(actions, key=lambda action: action.position.at):
        simultaneous = list(group)
        sentences = list(dict.fromkeys(action.text for action in simultaneous))
        if omitted := sentences[MOST_SENTENCES:]:
            sentences[MOST_SENTENCES:] = [f"Then do {len(omitted):,} more."]
        stops.append(Stop.generated(simultaneous[0].position, visible(" ".join(sentences))))

    if len(stops) > MOST_GENERATED:
        first, *others = stops[MOST_GENERATED - 1 :]
        text = f"{first.text} Then run to the end without the remaining stops ({len(others):,})."
        stops[MOST_GENERATED - 1 :] = [Stop.generated(first.position, text)]
    return stops


def _services(run: Run) -> list[str]:
    return [service.name for service in run.scenario.spec.services]


def _background_steps(run: Run) -> Iterator[Stop]:
    """Yield the steps that issue their commands later: loops, triggers and rolling restarts."""
    for index, line in enumerate(run.scenario.lines):
        if isinstance(line.step, Every | Changes | RollingRestart):
            (described,) = step_captions([line.step], _services(run))
            yield Stop.generated(start_of(run, index), described.text)


def _commands(run: Run) -> Iterator[Stop]:
    """Yield each fault, repair and end of a `for`, and each request that is not part of a loop."""
    services = _services(run)
    request_ids = run.session.answers.ids_by_place()
    in_sequence = {request.request_id for request in run.script.asked}

    for given in run.given_commands():
        position = Position(given.recorded.at, given.place)
        if _is_change(given):
            yield Stop.generated(position, _describe_change(given, services))
        elif request_ids.get(given.place) in in_sequence:
            yield Stop.generated(position, caption(given.command, Naming(services)))

        if given.taken_back is not None:
            end = Position(*given.taken_back)
            repair = parse(run.session.interventions[end.commands].text)
            yield Stop.generated(end, _describe_end(given, repair))


def _describe_end(fault: GivenCommand, repair: Command) -> str:
    """State the end of a `for`. `repair` is the first of the commands that undo the fault."""
    recorded = fault.recorded
    clause = f"end the fault `{brief(recorded.typed or recorded.text)}`"
    if isinstance(repair, OnNodes | HealAll | SetLoad):  # The repair of links would list every pair.
        clause = command_clause(repair, Naming())
    return f"After {lasting(recorded.lasts)}, {clause}."


def _is_change(given: GivenCommand) -> bool:
    """Return whether a command is a fault, a repair or a change of members, as opposed to a client's request."""
    return given.is_fault or not given.recorded.is_request


def _describe_change(given: GivenCommand, services: Sequence[str]) -> str:
    """State a change as the script wrote it, but with the node that it chose: `Kill n3 (the leader) for 2 s.`"""
    recorded = given.recorded
    naming = Naming(services)
    command = given.command
    if recorded.typed and not recorded.names:  # A name from `let` means nothing to the reader.
        command = parse(recorded.typed)

    if isinstance(command, OnNodes) and isinstance(given.command, OnNodes) and command.nodes != given.command.nodes:
        nodes = f"{naming.group(given.command.nodes)} ({naming.group(command.nodes)})"
        command = replace(command, nodes=(Named(nodes),))
    duration = f" for {lasting(recorded.lasts)}" if recorded.lasts else ""
    return sentence(command_clause(command, naming) + duration, command)

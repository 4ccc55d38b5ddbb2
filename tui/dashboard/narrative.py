"""The sentences of "what happened": the monitor's, and one for each command that caused no fault."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import deque
from collections.abc import Iterator, Sequence
from functools import lru_cache, partial
from heapq import merge
from itertools import groupby, islice, takewhile
from operator import attrgetter

from msgspec.structs import replace

from nodes.faults import Fault
from playground.cluster import Intervention
from playground.health import Line, LineKind
from playground.io import BadInput
from playground.language import faults_of, parse
from playground.model import Ask, Command, SetLoad, is_socket_line, names_in, nodes_of, verb_of
from playground.narration import action_lines
from tui.dashboard.joint_requests import joint_request
from tui.live.live import LiveRun

RECENT = 40
"""Commands. Earlier ones are in the event log."""
SEARCHED = 2_000
"""The bytes of real clients are recorded as commands too. Those of people are looked for among this many."""


def lines_of(run: LiveRun, services: tuple[str, ...]) -> Iterator[Line]:
    """The sentences about these services and about what was done to the cluster, the latest first."""
    told = (line for line in reversed(run.monitor.story) if not line.service or line.service in services)
    given = (
        intervention
        for intervention in reversed(run.session.interventions[-SEARCHED:])
        if not is_socket_line(intervention.text)
    )
    by_time = attrgetter("at")
    for _, group in groupby(merge(told, islice(given, RECENT), key=by_time, reverse=True), by_time):
        instant = list(group)[::-1]
        commands = [event for event in instant if isinstance(event, Intervention)]
        yield from reversed(_in_order(run, commands, [event for event in instant if isinstance(event, Line)]))


def is_action(line: Line) -> bool:
    """Whether the line tells of a fault, a repair or another change that the services react to."""
    return not line.service and line.kind is not LineKind.REQUEST


def given_at(run: LiveRun, at: int) -> int:
    """When the action was given that took effect at this instant. A busy client takes a request up a little later."""
    recent = takewhile(lambda line: line.at >= at, reversed(run.monitor.story))
    if any(line.at == at and not line.service for line in recent):
        return at
    commands = reversed(run.session.interventions[-SEARCHED:])
    return next((command.at for command in commands if command.at <= at and not is_socket_line(command.text)), at)


def action_at(run: LiveRun, at: int) -> Line | None:
    """The line for the action of this instant, or for the first of several; None if the story has dropped it."""
    recent = takewhile(lambda line: line.at >= at, lines_of(run, ()))
    lines = [line for line in recent if line.at == at]
    if len(lines) > 1:  # Keys that were pressed while time stood have a line each, and may fit into one.
        commands = [
            intervention
            for intervention in run.session.interventions[-RECENT:]
            if intervention.at == at and not intervention.is_request
        ]
        if commands and not any(line.kind is LineKind.MACHINE_ADDED for line in lines):
            lines = _fault_lines(run, commands)[:1] or lines
    return max(reversed(lines), key=is_action, default=None)


def _in_order(run: LiveRun, commands: Sequence[Intervention], told: Sequence[Line]) -> list[Line]:
    """The monitor's lines of one instant, and between them those of the other commands, as they were given."""
    lines: list[Line] = []
    left = deque(told)
    has_actions = any(map(is_action, told))
    for command, summary in _summarized(run, commands):
        if any(_tells_of(line, command) for line in left):
            while not _tells_of(left[0], command):
                lines.append(left.popleft())
            while left and (left[0].service or _tells_of(left[0], command)):
                lines.append(left.popleft())
        elif not has_actions or (command.is_request and not any(_tells_of(line, command) for line in told)):
            line = _line(run, command)
            lines.append(replace(line, text=summary) if summary else line)
    return [*lines, *left]


def _summarized(run: LiveRun, commands: Sequence[Intervention]) -> Iterator[tuple[Intervention, str]]:
    """Yield the commands of one instant. Of a joint request, yield only the first, with a sentence for all of them."""
    place = 0
    while place < len(commands):
        requests = takewhile(attrgetter("is_request"), commands[place:])
        asks = [ask for request in requests if isinstance(ask := _parsed(request.text), Ask)]
        joint = joint_request(run, asks) if len(asks) > 1 else None
        yield commands[place], joint.text if joint else ""
        place += joint.size if joint else 1


def _tells_of(line: Line, given: Intervention) -> bool:
    """Whether a line of the monitor stands for a command. That of a new node stands for all that welcome it."""
    if line.service:
        return False
    match _parsed(given.text):
        case Ask(request):
            return line.kind is LineKind.MACHINE_ADDED and line.nodes[0] in names_in(nodes_of(request))
        case SetLoad():
            return not line.faults and not line.nodes
        case _:
            return not set(line.faults).isdisjoint(_faults_in(given.text))


def _line(run: LiveRun, given: Intervention) -> Line:
    """The line for a request, or for another command that has changed nothing."""
    from playground.narration import Naming, caption, command_clause

    command = _parsed(given.text)
    naming = Naming(tuple(run.monitor.services))
    line = partial(Line, given.at, "", actor=_giver_of(run, given))
    if isinstance(command, SetLoad):
        return line(f"Set the load to {command.factor:g} times the usual rate.")
    if not isinstance(command, Ask):
        return line(f"Asked to {command_clause(command, naming)}.", kind=LineKind.REQUEST)
    nodes = (command.client,) if command.client else ()
    match _typed_verb(given):
        case "add consumer":
            return line(f"Added consumer {command.client}.", nodes)
        case "remove consumer":
            return line(f"Asked consumer {command.client} to leave its group.", nodes)
        case _:
            titled = replace(command, service=command.service and run.monitor.title(command.service))
            return line(caption(titled, naming), nodes, kind=LineKind.REQUEST)


def _typed_verb(given: Intervention) -> str:
    """The verb of a request before it was resolved: `add consumer` is recorded as `consume`."""
    try:
        typed = _parsed(given.typed or given.text)
    except BadInput:  # It can be read only with the names of its cluster.
        return ""
    return verb_of(typed.request) if isinstance(typed, Ask) else ""


@lru_cache(maxsize=2 * RECENT)
def _parsed(text: str) -> Command:
    return parse(text)


def actor_of(run: LiveRun, line: Line) -> str:
    """Who did what a line without a service tells of: its own actor, "you", a scenario's "step", or "chaos"."""
    if line.actor:
        return line.actor
    own, others = _commands_at(run, line.at)
    # The user may act in the very instant at which a scenario has stopped. A line that joins both is the user's.
    unexplained = set(line.faults).difference(*(_faults_in(other_command.text) for other_command in others))
    if own and (unexplained or not line.faults):
        return "you"
    causes = [
        other_command for other_command in others if not set(line.faults).isdisjoint(_faults_in(other_command.text))
    ]
    return _source_of(run, causes or others)


def _giver_of(run: LiveRun, command: Intervention) -> str:
    own, _ = _commands_at(run, command.at)
    return "you" if any(intervention is command for intervention in own) else _source_of(run, [command])


def _commands_at(run: LiveRun, at: int) -> tuple[list[Intervention], list[Intervention]]:
    """The commands of one instant: those that were given on this screen, and the others."""
    done = run.session.interventions
    typed = run.branches.current.typed
    by_time = attrgetter("at")
    places = range(bisect_left(done, at, key=by_time), bisect_right(done, at, key=by_time))
    return [done[place] for place in places if place in typed], [done[place] for place in places if place not in typed]


def _source_of(run: LiveRun, commands: Sequence[Intervention]) -> str:
    """Who gave commands that did not come from this screen."""
    scenario = run.branches.scenario
    if scenario is not None and scenario.chaos is not None:
        return "step" if any((command.typed or command.text) in run.branches.steps for command in commands) else "chaos"
    if scenario is not None or run.actor == "step":
        return "step"
    return run.actor if run.actor and any(not command.is_request for command in commands) else "you"


@lru_cache(maxsize=2 * RECENT)
def _faults_in(text: str) -> tuple[Fault, ...]:
    """The faults of a recorded command."""
    if is_socket_line(text):
        return ()
    command = _parsed(text)
    return () if isinstance(command, Ask) else tuple(faults_of(command))


def _fault_lines(run: LiveRun, commands: Sequence[Intervention]) -> list[Line]:
    """The lines for commands of one instant that are no requests."""
    servers = [name for name in run.session.world.names if name not in run.session.spec.clients]
    faults = [fault for command in commands for fault in _faults_in(command.text)]
    return action_lines(commands[0].at, faults, servers)

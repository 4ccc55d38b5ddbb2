"""The sentences of "what happened": the monitor's, and one for each command that caused no fault."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from functools import lru_cache, partial
from heapq import merge
from itertools import islice, takewhile
from operator import attrgetter

from nodes.faults import Fault
from playground.runs.narration.story.actions import action_lines
from playground.session.language import Ask, parse
from playground.session.language.faults import faults_of
from playground.session.language.sockets import is_socket_line
from playground.session.recording import Intervention
from playground.status.values import Line, LineKind
from tui.live.live import LiveRun

RECENT = 40
"""Commands. Earlier ones are in the event log."""
SEARCHED = 2_000
"""The bytes of real clients are recorded as commands too. Those of people are looked for among this many."""


def lines_of(run: LiveRun, services: tuple[str, ...]) -> Iterator[Line]:
    """The sentences about these services and about what was done to the cluster, the latest first."""
    told = ((line, 0) for line in reversed(run.monitor.story) if not line.service or line.service in services)
    return (line for line, _ in merge(told, _commands(run), key=lambda each: (each[0].at, each[1]), reverse=True))


def is_action(line: Line) -> bool:
    """Whether the line tells of a fault, a repair or another change that the services react to."""
    return not line.service and line.kind is not LineKind.REQUEST


def given_at(run: LiveRun, at: int) -> int:
    """When the action was given that took effect at this instant. A busy client takes a request up a little later."""
    recent = takewhile(lambda line: line.at >= at, reversed(run.monitor.story))
    if any(line.at == at and not line.service for line in recent):
        return at
    commands = reversed(run.session.interventions[-SEARCHED:])
    return next((each.at for each in commands if each.at <= at and not is_socket_line(each.text)), at)


def action_at(run: LiveRun, at: int) -> Line | None:
    """The line for the action of this instant, or for the first of several; None if the story has dropped it."""
    recent = takewhile(lambda line: line.at >= at, lines_of(run, ()))
    lines = [line for line in recent if line.at == at]
    if len(lines) > 1:  # Keys that were pressed while time stood have a line each, and may fit into one.
        commands = [each for each in run.session.interventions[-RECENT:] if each.at == at and not each.is_request]
        if commands and not any(line.kind is LineKind.MACHINE_ADDED for line in lines):
            lines = _fault_lines(run, commands)[:1] or lines
    return max(reversed(lines), key=is_action, default=None)


def _commands(run: LiveRun) -> Iterator[tuple[Line, int]]:
    """Each with -1 if it precedes the faults of its instant, and else with 1. A new machine has its own line."""
    done = run.session.interventions
    told = {line.at for line in run.monitor.story if not line.service} if done else set()
    added = [line for line in run.monitor.story if line.kind is LineKind.MACHINE_ADDED] if told else []
    typed = list(islice((each for each in reversed(done[-SEARCHED:]) if not is_socket_line(each.text)), RECENT))
    for place, command in enumerate(typed):
        is_welcome = any(each.at == command.at and each.nodes[0] in command.text.split() for each in added)
        if command.at not in told or (command.is_request and not is_welcome):
            faults = [at for at, each in enumerate(typed) if each.at == command.at and not each.is_request]
            is_cause = command.at in told and all(each.at != command.at for each in added)  # As of a shutdown.
            is_later = max(faults) >= place if faults else not is_cause
            yield _line(run, command), 1 if is_later else -1


def _line(run: LiveRun, done: Intervention) -> Line:
    """As it was typed, unless it has a scenario's names for machines, which the screen does not show."""
    typed = done.text if done.names else done.typed or done.text
    client = _client_of(done.text)
    line = partial(Line, done.at, "", nodes=(client,) if client else (), actor=_giver_of(run, done))
    match typed.split(": ")[-1].split():
        case ["add", "consumer", *_]:
            return line(f"Added the consumer {client}.")
        case ["remove", "consumer", *_]:
            return line(f"Told the consumer {client} to leave its group.")
        case ["load", factor]:
            return line(f"Set the load to {factor} times the usual rate.")
        case _:
            return line(f"Ran `{typed}`.", kind=LineKind.REQUEST)


@lru_cache(maxsize=2 * RECENT)
def _client_of(text: str) -> str:
    command = parse(text)
    return (command.client or "") if isinstance(command, Ask) else ""


def actor_of(run: LiveRun, line: Line) -> str:
    """Who did what a line without a service tells of: its own actor, "you", a scenario's "step", or "chaos"."""
    if line.actor:
        return line.actor
    own, others = _commands_at(run, line.at)
    # The user may act in the very instant at which a scenario has stopped. A line that joins both is the user's.
    unexplained = set(line.faults).difference(*(_faults_in(each.text) for each in others))
    if own and (unexplained or not line.faults):
        return "you"
    causes = [each for each in others if not set(line.faults).isdisjoint(_faults_in(each.text))]
    return _source_of(run, causes or others)


def _giver_of(run: LiveRun, command: Intervention) -> str:
    own, _ = _commands_at(run, command.at)
    return "you" if any(each is command for each in own) else _source_of(run, [command])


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
        return "step" if any((each.typed or each.text) in run.branches.steps for each in commands) else "chaos"
    if scenario is not None or run.actor == "step":
        return "step"
    return run.actor if run.actor and any(not each.is_request for each in commands) else "you"


@lru_cache(maxsize=2 * RECENT)
def _faults_in(text: str) -> tuple[Fault, ...]:
    """The faults of a recorded command."""
    if is_socket_line(text):
        return ()
    command = parse(text)
    return () if isinstance(command, Ask) else tuple(faults_of(command))


def _fault_lines(run: LiveRun, commands: Sequence[Intervention]) -> list[Line]:
    """The lines for commands of one instant that are no requests."""
    servers = [name for name in run.session.world.names if name not in run.session.spec.clients]
    faults = [fault for command in commands for fault in _faults_in(command.text)]
    return action_lines(commands[0].at, faults, servers)

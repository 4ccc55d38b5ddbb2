"""The sentences of "what happened": the monitor's, and one for each command that caused no fault."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from heapq import merge
from itertools import islice
from operator import attrgetter

from playground.runs.story.actions import action_lines
from playground.runs.story.monitor import ADDED
from playground.session.language import parse
from playground.session.language.faults import faults_of
from playground.session.language.sockets import is_socket_line
from playground.session.recording import Intervention
from playground.status.values import Line
from tui.live.live import LiveRun

RAN = "Ran `"

RECENT = 40
"""Commands. Earlier ones are in the event log."""
SEARCHED = 2_000
"""The bytes of real clients are recorded as commands too. Those of people are looked for among this many."""


def lines_of(run: LiveRun, services: tuple[str, ...]) -> Iterator[Line]:
    """The sentences about these services and about what was done to the cluster, the latest first."""
    told = ((line, 0) for line in reversed(run.monitor.story) if not line.service or line.service in services)
    return (line for line, _ in merge(told, _commands(run), key=lambda each: (each[0].at, each[1]), reverse=True))


def is_request(line: Line) -> bool:
    """Whether the line only tells of a client's request. Unlike a fault, that is not what other lines react to."""
    return not line.service and line.text.startswith(RAN)


def _commands(run: LiveRun) -> Iterator[tuple[Line, int]]:
    """Each with -1 if it precedes the faults of its instant, and else with 1. A new machine has its own line."""
    done = run.session.interventions
    told = {line.at for line in run.monitor.story if not line.service} if done else set()
    added = [line for line in run.monitor.story if line.text.startswith(ADDED)] if told else []
    typed = list(islice((each for each in reversed(done[-SEARCHED:]) if not is_socket_line(each.text)), RECENT))
    for place, command in enumerate(typed):
        is_welcome = any(each.at == command.at and each.nodes[0] in command.text.split() for each in added)
        if command.at not in told or (command.is_request and not is_welcome):
            client = command.text.rpartition(" on ")[2]
            nodes = (client,) if client in run.session.spec.clients else ()
            faults = [at for at, each in enumerate(typed) if each.at == command.at and not each.is_request]
            is_cause = command.at in told and all(each.at != command.at for each in added)  # As of a shutdown.
            is_later = max(faults) >= place if faults else not is_cause
            yield Line(command.at, "", _sentence(command), nodes), 1 if is_later else -1


def _sentence(done: Intervention) -> str:
    """As it was typed, unless it has a scenario's names for machines, which the screen does not show."""
    command, client = done.text if done.names else done.typed or done.text, done.text.rpartition(" on ")[2]
    match command.split(": ")[-1].split():
        case ["add", "consumer", *_]:
            return f"Added the consumer {client}."
        case ["remove", "consumer", *_]:
            return f"Told the consumer {client} to leave its group."
        case ["load", factor]:
            return f"Set the load to {factor} times the usual rate."
        case _:
            return f"{RAN}{command}`."


def actor_of(run: LiveRun, line: Line) -> str:
    """Who did what a line without a service tells of: its own actor, "you", a scenario's "step", or "chaos"."""
    if line.actor:
        return line.actor
    done, by_time = run.session.interventions, attrgetter("at")
    places = range(bisect_left(done, line.at, key=by_time), bisect_right(done, line.at, key=by_time))
    others = [done[place] for place in places if place not in run.branches.current.typed]
    if len(others) < len(places) and not any(line.text in _sentences(run, each) for each in others):
        return "you"
    if (scenario := run.branches.scenario) is not None and scenario.chaos is not None:
        causes = [each for each in others if line.text in _sentences(run, each)] or others
        return "step" if any((each.typed or each.text) in run.branches.steps for each in causes) else "chaos"
    if scenario is not None or run.actor == "step":
        return "step"
    return run.actor if run.actor and any(not each.is_request for each in others) else "you"


def _sentences(run: LiveRun, done: Intervention) -> list[str]:
    """What the story says of a command. The user may act in the very instant at which a scenario has stopped."""
    if done.is_request or is_socket_line(done.text):
        return [_sentence(done)]
    servers = [name for name in run.session.world.names if name not in run.session.spec.clients]
    return [each.text for each in action_lines(done.at, faults_of(parse(done.text)), servers)]

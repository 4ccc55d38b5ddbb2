"""What a replay is about: the last action, and the services that have reacted to it."""

from __future__ import annotations

from collections.abc import Sequence

from playground.session.language import Ask, parse
from playground.session.language.sockets import is_socket_line
from playground.session.recording import Intervention
from tui.live.live import LiveRun

PROMPTLY = 300_000
"""An episode that begins so soon after a request to its service is taken for the reaction to it (us)."""


def last_change(run: LiveRun, since: int) -> int | None:
    """The instant of the last request after `since` that gave its service something to work out, as a removal does."""
    for command in reversed(run.session.interventions):
        if command.at <= since:
            break
        if service := _addressee(command):
            episodes = run.session.timelines[service].episodes
            if any(command.at <= began <= command.at + PROMPTLY for began, _ in episodes):
                return command.at
    return None


def reacting(run: LiveRun, services: Sequence[str], at: int) -> list[str]:
    """The services that have reacted to the action of this instant, in the order of their first outcomes."""
    asked = [_addressee(each) for each in run.session.interventions if each.at == at]
    if asked and all(asked):
        # What the other services have done since then is left over from an earlier action.
        return [name for name in services if name in asked]
    lines = [line for line in run.monitor.story if line.at >= at]
    concluded = [line.service for line in lines if line.is_outcome]
    told = [line.service for line in lines]
    busy = [name for name in services if run.monitor.status(name).episode]
    return [name for name in dict.fromkeys((*concluded, *told, *busy)) if name in services]


def _addressee(command: Intervention) -> str:
    """The service that a request was sent to; empty for another command."""
    if not command.is_request or is_socket_line(command.text):
        return ""
    ask = parse(command.text)
    return (ask.service or "") if isinstance(ask, Ask) else ""

"""What a replay is about: the services that have reacted to an action."""

from __future__ import annotations

from collections.abc import Sequence

from playground.cluster import Intervention
from playground.language import parse
from playground.model import Ask, is_socket_line
from tui.live.live import LiveRun


def reacting(run: LiveRun, services: Sequence[str], at: int) -> list[str]:
    """The services that have reacted to the action of this instant, in the order of their first outcomes."""
    asked = [_addressee(intervention) for intervention in run.session.interventions if intervention.at == at]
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

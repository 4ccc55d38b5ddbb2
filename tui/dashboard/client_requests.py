"""Builds and sends the client panel's requests. They are ordinary commands, so they are recorded like typed ones."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from playground.cluster import Session
from playground.system_api import Acks
from tui.capture.sent_requests import reach_of
from tui.dashboard.client_rows import next_value
from tui.input.actions import consumers, idle_clients
from tui.live.live import LiveRun
from tui.live.responses import Responses


def application_clients(session: Session) -> list[str]:
    """Return the clients that the panel can use: those that are not consumers or gateways, or else the consumers."""
    spec = session.spec
    usable = [name for name in spec.clients if name not in (*spec.gateways, *idle_clients(session))]
    consuming = {consumer.name for consumer in consumers(session)}
    return [name for name in usable if name not in consuming] or usable


def readers(session: Session, current: str) -> list[str]:
    """Return the current client and one other, from another side of a partition if there is one."""
    clients = application_clients(session)
    sides = {name: reach_of(session.world, name, session.spec.clients).servers for name in clients}
    others = [name for name in clients if name != current and session.world.node(name).up]
    others.sort(key=lambda name: sides[name] == sides[current])
    return [name for name in clients if name in (current, *others[:1])]


def write_commands(responses: Responses, services: Sequence[str], acks: Acks, value: str = "") -> dict[str, str]:
    """Return the command that writes `value` or the next one, for each of the services that can store one now."""
    value = value or next_value(responses.all_rows())
    services = responses.able_to_store(services)
    commands = {service: responses.columns[service].write_command(value, acks) for service in services}
    return {service: command for service, command in commands.items() if command}


def send(run: LiveRun, commands: Mapping[str, str], clients: Sequence[str], is_shown: bool = True) -> None:
    """Send each service's command from each client at one instant. See `UserRequests.assign_to_panel`."""
    with run.one_action():
        for client in clients:
            for service, command in commands.items():
                done = run.do(f"{service}: {command} on {client}", "key")
                if done.request_id is not None:
                    run.requests.assign_to_panel(done.request_id, is_shown)

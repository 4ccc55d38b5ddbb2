"""The dashboard's keys that change the cluster, as lines of the command language.

Each function only reads the session. The screen carries the lines out in order, so they are recorded like typed ones.
A key that has no meaning now raises CannotNow.
"""

from __future__ import annotations

from contextlib import suppress

from msgspec import Struct

from nodes.random_streams import RandomStream
from playground.cluster import Session, free_name, welcomes
from playground.io import BadInput
from playground.language import parse, resolve_command, write_command
from playground.model import Ask, SetLoad, busy_clients, load_of, verb_of
from playground.system_api import Consumer, system_of
from tui.input.key_commands import CannotNow

LOADS = (0.3, 1.0, 3.0, 6.0)
"""The factors on the workloads' rates that the keys step through."""


class NewMachine(Struct, frozen=True):
    """The lines that add a machine."""

    name: str
    commands: tuple[str, ...]
    remark: str
    """What the commands do besides adding the machine. The story cannot know who has asked for that."""


def add_machine(session: Session) -> NewMachine:
    """Add a machine with the next free name, and give it a share of every service that can hand one over."""
    name = free_name(session)
    ordered = welcomes(session, name)
    if not ordered or not ordered[0].creates_node:
        raise CannotNow("No service in this cluster supports adding nodes.")
    commands = tuple(line for plan in ordered for line in plan.commands)
    _possible(session, commands[0])
    remark = " ".join(plan.sentence for plan in ordered[1:] if plan.commands)
    return NewMachine(name, commands, remark)


def consumers(session: Session) -> tuple[Consumer, ...]:
    """The consumers of all services, those that are down included. This is cheap enough for every frame."""
    services = session.spec.services
    return tuple(
        consumer
        for service in services
        for consumer in system_of(service.kind).inspection.consumers(session.world, service)
    )


def idle_clients(session: Session) -> tuple[str, ...]:
    """The client machines that only wait to become consumers. The screen leaves them out until they do."""
    spec = session.spec
    busy = {client for client, _ in busy_clients(spec)}
    spares = (
        {client_spec.client for service in spec.services for client_spec in service.special} - busy if busy else set()
    )
    consuming = {consumer.name for consumer in consumers(session)} if spares else set()
    return tuple(name for name in spec.clients if name in spares and name not in consuming)


def takes_consumers(session: Session) -> bool:
    """Whether any service has consumers, or a machine that waits to become one."""
    return bool(consumers(session) or idle_clients(session))


def add_consumer(session: Session) -> str:
    """Let a free client machine join the consumer group. A producer is chosen only if no other client is free."""
    line = _possible(session, "add consumer")
    usual = resolve_command(parse(line), session.world, session.spec, RandomStream(session.seed, "key"))
    assert isinstance(usual, Ask), "A consumer is added by a request."
    producers = _producers(session)
    if usual.client not in producers:
        return line

    for client in session.spec.clients:
        if client not in producers and session.world.node(client).up:
            with suppress(CannotNow):
                return _possible(session, f"{line} {client}")
    return line


def _producers(session: Session) -> set[str | None]:
    """Return the clients that run a workload, or that a command has told to produce."""
    requests = session.answers.requests.values()
    senders = {ask.client for ask in requests if verb_of(ask.request) == "produce"}
    return senders | {client for client, _ in busy_clients(session.spec)}


def remove_consumer(session: Session, name: str = "") -> str:
    """Let this consumer, or else the last one, leave its group cleanly."""
    service = next((f"{consumer.service}: " for consumer in consumers(session) if consumer.name == name), "")
    return _possible(session, f"{service}remove consumer {name}".rstrip())


def change_load(session: Session, up: bool) -> str:
    """Raise or lower the load to the next of `LOADS`."""
    if not busy_clients(session.spec):
        raise CannotNow("This cluster has no background workload, so there is no load to change.")
    now = load_of(session.world, session.spec)
    further = [load for load in LOADS if load > now] if up else [load for load in reversed(LOADS) if load < now]
    if not further:
        raise CannotNow(f'The load is at its {"highest" if up else "lowest"} step. Use "load FACTOR" for other values.')
    return write_command(SetLoad(further[0]))


def _possible(session: Session, line: str) -> str:
    """The line as it is: when keys are pressed while time stands still, only the session sees the earlier ones."""
    try:
        resolve_command(parse(line), session.world, session.spec, RandomStream(session.seed, "key"))
    except BadInput as error:
        raise CannotNow(f"This is not possible now: {error}.") from None
    return line

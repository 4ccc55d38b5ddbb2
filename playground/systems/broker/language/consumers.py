"""Which clients are consumers, and which of them `add consumer` and `remove consumer` mean."""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.broker.client import subscription
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Consume, StopConsuming
from algorithms.machine import counted
from nodes.world import World
from playground.checks import queued_commands
from playground.health import Timeline
from playground.io import CLIENTS, BadInput
from playground.system_api import Consumer
from playground.systems.broker import lookup

if TYPE_CHECKING:
    from playground.model import ServiceSpec

USUAL_GROUP = "readers"
"""The group of the first consumer, if no setting names one."""
SPARE = 5
"""How many more clients are advised if none is free."""


def consumers(world: World, service: ServiceSpec) -> tuple[Consumer, ...]:
    """The consumers in the order of the world's nodes. A client without a `group_id` is one only while it is up."""
    found = []
    for name in world.names:
        client = lookup.client_of(world, name, service.name)
        if client is not None and client.consumer.state_word:
            is_joining = client.consumer.state_word in ("joining", "syncing")
            found.append(Consumer(name, service.name, client.consumer.group, True, is_joining))
        elif client is not None and client.subscription.wanted is not None:
            found.append(Consumer(name, service.name, client.subscription.wanted.group, True, is_joining=True))
        elif client is None and (wanted := _wanted_after_restart(world, name, service)) is not None:
            found.append(Consumer(name, service.name, wanted.group, False))
    return tuple(found)


def _wanted_after_restart(world: World, name: str, service: ServiceSpec) -> Consume | None:
    if not settings_of(service, name).group_id or world.machine(name, service.name) is not None:
        return None
    saved = world.node(name).disk.saved(service.name).cell(subscription.CELL)
    return saved if isinstance(saved, Consume) else None


def settings_of(service: ServiceSpec, client: str) -> BrokerClientSettings:
    """The settings of this client; with an empty name, the usual ones."""
    settings = service.client_settings(client)
    assert isinstance(settings, BrokerClientSettings), f"A broker's client has no {settings}."
    return settings


def _about_to_consume(world: World, service: ServiceSpec) -> dict[str, bool]:
    """By client with a command that it has not executed yet: whether the last such command makes it a consumer."""
    questions = queued_commands(world, service.name)
    changes = (question for question in questions if isinstance(question.command, Consume | StopConsuming))
    stopping = {
        name: False for name, client in lookup.clients(world, service.name).items() if client.consumer.is_stopping
    }
    return stopping | {question.node: isinstance(question.command, Consume) for question in changes}


def next_consumer(world: World, service: ServiceSpec, named: str | None) -> str:
    """The client that becomes a consumer. If there are machines for that purpose (`group_id`), it is one of those,
    or one that comes after them.

    Raises BadInput if none is free.
    """
    taken = {consumer.name: consumer for consumer in consumers(world, service)}
    coming = _about_to_consume(world, service)
    if named in taken and coming.get(named, True):
        restart = "" if taken[named].up else f'; it is down, so use "restart {named}" to start it'
        raise BadInput(f"{named} is already a consumer{restart}")
    if named is not None:
        return named
    check_free(world, service, 1)
    return _free_clients(world, service)[0]


def _free_clients(world: World, service: ServiceSpec) -> list[str]:
    """The running clients that can become consumers, in the order in which they do."""
    taken = {consumer.name for consumer in consumers(world, service)}
    coming = _about_to_consume(world, service)
    names = Timeline.of(world, service.name).servers.clients
    own = [name for name in names if settings_of(service, name).group_id]
    further = names[names.index(own[-1]) + 1 :] if own else names
    running = lookup.clients(world, service.name)
    return [name for name in (*own, *further) if name in running and not coming.get(name, name in taken)]


def check_free(world: World, service: ServiceSpec, count: int) -> None:
    """Raise BadInput unless `count` more clients can become consumers."""
    free = len(_free_clients(world, service))
    if free >= count:
        return
    fact = "no client node is free for another consumer"
    if free:
        fact = f"there are only enough client nodes for {counted(free, 'more consumer')}, not {count}"
    present = len(Timeline.of(world, service.name).servers.clients)
    advised = present + max(SPARE, count)
    advice = f"; for more, set clients={advised}" if advised in CLIENTS else ""
    raise BadInput(fact + advice)


def group_for(world: World, service: ServiceSpec, client: str) -> str:
    """The group that a new consumer joins: the one in its settings, or else that of the other consumers."""
    others = (consumer.group for consumer in consumers(world, service) if consumer.group)
    return settings_of(service, client).group_id or next(others, USUAL_GROUP)


def client_settings(service: ServiceSpec) -> list[BrokerClientSettings]:
    """The usual settings of the clients, and those of each client that has its own."""
    return [settings_of(service, name) for name in ("", *(client.client for client in service.special))]


def subscribed_topics(service: ServiceSpec, group: str) -> tuple[str, ...]:
    """The topics that the settings give to members of the group."""
    everyone = client_settings(service)
    return next((settings.subscribe for settings in everyone if settings.group_id == group and settings.subscribe), ())


def _running_consumers(world: World, service: ServiceSpec) -> list[str]:
    """The consumers that are up, once the clients have taken the commands that wait for them."""
    known = {consumer.name for consumer in consumers(world, service)}
    coming = _about_to_consume(world, service)
    return [name for name in lookup.clients(world, service.name) if coming.get(name, name in known)]


def check_running(world: World, service: ServiceSpec, count: int) -> None:
    """Raise BadInput unless `count` consumers can leave."""
    running = len(_running_consumers(world, service))
    if not running:
        raise BadInput("no consumer is running")
    if running < count:
        raise BadInput(f"cannot remove {count} consumers: only {running} running")


def leaving_consumer(world: World, service: ServiceSpec, named: str | None) -> str:
    """The named consumer, or else the last one that is up. Raises BadInput if it cannot leave."""
    known = {consumer.name: consumer for consumer in consumers(world, service)}
    coming = _about_to_consume(world, service)
    if named is None:
        check_running(world, service, 1)
        return _running_consumers(world, service)[-1]
    if coming.get(named):
        return named
    if named not in known:
        raise BadInput(f"{named} is not a consumer" + (f"; the consumers are {', '.join(known)}" if known else ""))
    if not known[named].up:
        raise BadInput(f"{named} is down, so it cannot leave the group until its session times out")
    return named

"""The load of a cluster: a factor on the rates of all workloads, which the command `load` sets.

It is kept on the clients' disks, so that it also reaches a client that is down, and outlasts a restart.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.machine import Save
from nodes.remnants import shorten_timer
from playground.session.workload import LOAD, NEXT, Load, Workload

if TYPE_CHECKING:
    from nodes.world import World
    from playground.session.spec import Spec


def busy_clients(spec: Spec) -> list[tuple[str, str]]:
    """Each client machine that runs a workload, as its node and its service."""
    works = ((each.name, spec.work(each.name)) for each in spec.services)
    return [
        (client, service)
        for service, work in works
        if work is not None
        for client in work.clients or spec.clients
        if client not in spec.gateways
    ]


def set_load(world: World, spec: Spec, factor: float) -> None:
    """Scale every workload. A pause that has begun keeps its length, unless a low load has stretched it by much."""
    before = load_of(world, spec)
    was_stretched = world.ends_remnants and before < min(factor, 1)
    for client, service in busy_clients(spec):
        world.node(client).disk.durable.do(service, Save(LOAD, Load(factor)))
        if isinstance(machine := world.machine(client, service), Workload):
            machine.load = factor
            if was_stretched and world.now >= machine.spec.start:
                _shorten_pauses(world, client, service, before / factor)


def _shorten_pauses(world: World, client: str, service: str, factor: float) -> None:
    node = world.node(client)
    for owner, name in list(node.timers):
        if owner == service and name.startswith(NEXT):
            shorten_timer(world, node, service, name, factor)


def load_of(world: World, spec: Spec) -> float:
    """The present factor; 1 until a command changes it."""
    cells = (world.node(client).disk.durable.cells.get((service, LOAD)) for client, service in busy_clients(spec))
    return next((each.factor for each in cells if isinstance(each, Load)), 1.0)

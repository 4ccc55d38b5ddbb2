"""For checks of a client machine, which may run by itself or inside a workload."""

from __future__ import annotations

from algorithms.machine import Asked, Invoke
from nodes.observation import Turn
from nodes.world import World


def client_of(world: World, node: str, service: str) -> object:
    """The node's machine, without the workload that may be around it."""
    machine = world.nodes[node].machines.get(service)
    return getattr(machine, "client", machine)


def call_in(turn: Turn) -> Asked | Invoke | None:
    """The request that begins in this turn, whether a step or the workload makes it."""
    if type(turn.event) is Asked:
        return turn.event
    first = turn.effects[0] if turn.effects else None
    return first if type(first) is Invoke else None

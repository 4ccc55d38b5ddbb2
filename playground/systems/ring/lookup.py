"""Looks up a ring's machines: its table, and the location of its data.

If servers have different tables, the newest counts. The data of servers that are down is ignored, because no client can
read it.
"""

from __future__ import annotations

from algorithms import kv
from algorithms.ring.machine import RingMachine
from algorithms.ring.state import State
from algorithms.ring.table import Ring
from algorithms.ring.versions import Version, Versions, join, live_values
from nodes.world import World
from playground.checks import calls
from playground.systems.ring.checks.reading import told


def servers(world: World, service: str) -> dict[str, State]:
    """The state of each running ring server, in the order of the world's nodes."""
    machines = ((name, world.machine(name, service)) for name in world.names)
    return {name: machine.state for name, machine in machines if isinstance(machine, RingMachine)}


def ring_services(world: World) -> tuple[str, ...]:
    """The ring services with a running server."""
    return calls.services_with(world, RingMachine)


def newest(world: World, service: str) -> State | None:
    """The server with the newest table, or the first of several; None if none is up."""
    states = servers(world, service).values()
    return max(states, key=lambda state: (state.ring.epoch, state.ring.proposer), default=None)


def table(world: World, service: str) -> Ring | None:
    """The newest table of all running servers."""
    state = newest(world, service)
    return state.ring if state else None


def holders(world: World, service: str, key: str) -> dict[str, Versions]:
    """The versions of the key on each running server, including tombstones, without servers that have none."""
    held = ((name, state.storage.get(key)) for name, state in servers(world, service).items())
    return {name: versions for name, versions in held if versions.siblings}


def known_versions(world: World, service: str, key: str) -> Versions:
    """The union of all copies."""
    together = Versions()
    for name, versions in holders(world, service, key).items():
        wins = servers(world, service)[name].settings.conflicts == "last_write_wins"
        together = join(together, versions, wins)
    return together


def alive(versions: Versions) -> tuple[Version, ...]:
    """The siblings that are not tombstones."""
    return tuple(each for each in versions.siblings if not each.deleted)


def value(world: World, service: str, key: str, node: str | None) -> kv.Value:
    """The value; several siblings are joined."""
    if node is None:
        versions = known_versions(world, service, key)
    else:
        state = servers(world, service).get(node)
        versions = state.storage.get(key) if state else Versions()
    return told(live_values(versions))

"""Looks up a ring's machines: its table, and the location of its data.

If servers have different tables, the newest counts. Only `store_of` looks at the data of a server that is down, because
no client can read it.
"""

from collections.abc import Collection, Mapping
from functools import reduce
from typing import NamedTuple

from algorithms import kv
from algorithms.ring.machine import RingMachine
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from algorithms.ring.storage import PREFIX
from algorithms.ring.table import Ring
from algorithms.ring.versions import NOTHING, Version, Versions, is_deleted, join, live_values
from nodes.world import World
from playground.checks import services_with
from playground.systems.ring.checks.translator import told


def servers(world: World, service: str) -> dict[str, State]:
    """The state of each running ring server, in the order of the world's nodes."""
    nodes = world.nodes.items()
    return {name: it.state for name, node in nodes if isinstance(it := node.machines.get(service), RingMachine)}


def ring_services(world: World) -> tuple[str, ...]:
    """The ring services with a running server."""
    return services_with(world, RingMachine)


def newest(world: World, service: str) -> State | None:
    """The server with the newest table, or the first of several; None if none is up."""
    states = servers(world, service).values()
    return max(states, key=lambda state: (state.ring.epoch, state.ring.proposer), default=None)


def table(world: World, service: str) -> Ring | None:
    """The newest table of all running servers."""
    state = newest(world, service)
    return state.ring if state else None


class Store(NamedTuple):
    """The keys of one node, and those of them that are tombstones."""

    keys: Mapping[str, Versions]
    tombstones: Collection[str]

    @property
    def copies(self) -> Collection[str]:
        """The keys of which it has a value."""
        return {key: None for key in self.keys if key not in self.tombstones} if self.tombstones else self.keys


def store_of(world: World, service: str, node: str) -> Store:
    """What the node has on its disk. Its memory is quicker to read, but has more if the disk is full."""
    if isinstance(machine := world.machine(node, service), RingMachine) and not world.node(node).disk.full:
        return Store(machine.state.storage.keys, machine.state.tombstones.since)
    cells = (cell for cell in world.node(node).disk.saved(service).cells if cell.name.startswith(PREFIX))
    keys = {cell.name.removeprefix(PREFIX): cell.value for cell in cells if isinstance(cell.value, Versions)}
    return Store(keys, {key: None for key, versions in keys.items() if is_deleted(versions)})


def deleted_keys(stores: Collection[Store], last_write_wins: bool) -> set[str]:
    """The keys whose every value some tombstone has replaced, even if a node has not learnt that yet."""

    def together(key: str) -> Versions:
        return reduce(lambda a, b: join(a, b, last_write_wins), (store.keys.get(key, NOTHING) for store in stores))

    return {key for key in {key for store in stores for key in store.tombstones} if is_deleted(together(key))}


def live_keys(stores: Collection[Store], settings: RingSettings) -> dict[str, None]:
    """The keys that some store has, and that are not deleted."""
    deleted = deleted_keys(stores, settings.conflicts == "last_write_wins")
    return {key: None for store in stores for key in store.keys if key not in deleted}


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
    return tuple(version for version in versions.siblings if not version.deleted)


def value(world: World, service: str, key: str, node: str | None) -> kv.Value:
    """The value; several siblings are joined."""
    if node is None:
        versions = known_versions(world, service, key)
    else:
        state = servers(world, service).get(node)
        versions = state.storage.get(key) if state else Versions()
    return told(live_values(versions))

"""Refuses requests to a ring that make no sense, before anything is sent.

Only requests that every server would refuse are refused here; a request that some server may accept is sent.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms import kv
from algorithms.machine import Record
from algorithms.placement.ring import Member
from algorithms.ring import commands
from algorithms.ring.commands import FILES, Quorum, file_name
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring
from algorithms.ring.versions import Manifest, Versions
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.io import BadInput, nearest
from playground.model import Ask, PlaceSelector, name_of, names_in, verb_of
from playground.systems.ring.fair_share import weight_for
from playground.systems.ring.language.spool import spool_of
from playground.systems.ring.language.verbs import AddNode, Delete, GetFile, PutFile, RemoveNode, RepairNodes, SetWeight
from playground.systems.ring.lookup import alive, newest, table

if TYPE_CHECKING:
    from playground.model import ServiceSpec
    from playground.system_api import Running

VERBS = ("put", "get", "delete", "add node", "remove node", "weight", "repair", "file put", "file get")

WHY = {
    "cas": "without a leader no server can compare and set in one step",
    "append": "it replaces whole values",
    "transfer": "it has no leader",
    "members": 'its members join and leave one by one, with "add node" and "remove node"',
}


def refusal(ask: Ask, service: str) -> str:
    """Why `service` cannot do this at all; empty if it can."""
    verb = verb_of(ask.request)
    if verb in VERBS:
        return ""
    why = f": {WHY[verb]}" if verb in WHY else ""
    return f'{service} has no command "{verb}"{why}; valid commands: {", ".join(VERBS)}'


# ---------------------------------------------------------------- what makes no sense now


def resolve(ask: Ask, service: ServiceSpec, world: World) -> Ask:
    """Fill in a new node's weight. Raise BadInput for what is impossible with the present members and files."""
    ring = table(world, service.name)
    if ring is None:
        return ask
    match ask.request:
        case AddNode(node) if node in _names(ring.goal):
            raise BadInput(f"{node} is already a member of {service.name}")
        case AddNode(node, None) if (weight := weight_for(world, service.name, node)) != 1:
            return replace(ask, request=AddNode(node, weight))
        case RemoveNode(who, force=True) if name_of(who) in ring.names and name_of(who) not in _names(ring.goal):
            pass  # Its ordinary removal has begun, and may be blocked.
        case RemoveNode(who) if name_of(who) not in _names(ring.evicted):
            _leaves(name_of(who), ring)
        case SetWeight(who):
            _member(name_of(who), ring)
        case RepairNodes(nodes):
            _can_repair(names_in(nodes), ring, world)
        case GetFile(name):
            _file(name, service.name, world)
        case kv.Get():
            _reach(ask.reach.n, "R", ask.reach.r, _settings(service).r, service, ring)
        case kv.Put() | Delete():
            _reach(ask.reach.n, "W", ask.reach.w, _settings(service).w, service, ring)
    return ask


def _names(members: tuple[Member, ...]) -> tuple[str, ...]:
    return tuple(member.name for member in members)


def _member(node: str, ring: Ring) -> None:
    if node not in _names(ring.goal):
        raise BadInput(f"{node} is not a member of the ring; members are {', '.join(_names(ring.goal))}")


def _can_repair(nodes: tuple[str, ...], ring: Ring, world: World) -> None:
    """`all` may include nodes that have left the ring."""
    if not any(node in ring.names for node in nodes):
        _member(nodes[0], ring)
    if down := next((node for node in nodes if node in ring.names and not world.node(node).up), None):
        raise BadInput(f'{down} is down, so it cannot compare its replicas; "restart {down}" starts it')


def _leaves(node: str, ring: Ring) -> None:
    _member(node, ring)
    if len(ring.goal) == 1:
        raise BadInput(f"{node} is the last member of the ring and cannot leave it")


def _settings(service: ServiceSpec) -> RingSettings:
    assert isinstance(service.settings, RingSettings), f"A ring is set by RingSettings, not by {service.settings}."
    return service.settings


def _reach(asked_n: int, what: str, asked: int, usual: int, service: ServiceSpec, ring: Ring) -> None:
    """`what` is R or W. Only values in the request are checked; the servers check their own settings."""
    n = asked_n or _settings(service).n
    count = asked or usual
    if asked_n > len(ring.members):
        raise BadInput(f"N = {n} is more than the ring's {len(ring.members)} members")
    if count > n and (asked or asked_n):
        flag = "" if asked else f"; add --{what.lower()} {n}, because the store's own {what} is {usual}"
        raise BadInput(f"{what} = {count} is more than N = {n}{flag}")


def _file(name: str, service: str, world: World) -> None:
    names = files(world, service)
    if name not in names:
        hint = nearest(name, names) or (
            f"; stored files: {', '.join(names)}" if names else "; no file has been stored yet"
        )
        raise BadInput(f'unknown file "{name}"{hint}')


def files(world: World, service: str) -> tuple[str, ...]:
    """The files whose manifest is on any disk, including disks of nodes that are down."""
    prefix = f"key/{FILES}"
    cells = (cell for node in world.nodes.values() for cell in node.disk.saved(service).cells)
    found = (
        file_name(cell.name.removeprefix("key/"))
        for cell in cells
        if cell.name.startswith(prefix) and _is_file(cell.value)
    )
    return tuple(sorted(dict.fromkeys(found)))


def _is_file(value: Record) -> bool:
    return isinstance(value, Versions) and any(isinstance(version.value, Manifest) for version in alive(value))


# ---------------------------------------------------------------- requests


def request(ask: Ask, session: Running) -> Record:
    """The command for the client's machine."""
    quorum = Quorum(ask.reach.n, ask.reach.r, ask.reach.w)
    match ask.request:
        case kv.Put(key, value):
            return commands.Write(key, value, quorum)
        case kv.Get(key):
            return commands.Read(key, quorum)
        case Delete(key):
            return commands.Delete(key, quorum)
        case AddNode(node, weight):
            return commands.AddNode(node, weight or 1.0)
        case RemoveNode(who, force):
            return commands.RemoveNode(name_of(who), force)
        case SetWeight(who, weight):
            return commands.SetWeight(name_of(who), weight)
        case RepairNodes(nodes):
            return commands.RepairNodes(names_in(nodes))
        case PutFile(_, name, sha256):
            return commands.PutFile(name, spool_of(session).manifest(sha256))
        case GetFile(name):
            return commands.GetFile(name)
        case _:
            raise AssertionError(f"{ask} has not been resolved for a ring.")


# ---------------------------------------------------------------- places of keys


def place(placed: PlaceSelector, service: str, world: World, rng: RandomStream, taken: Sequence[str]) -> str:
    """The node that the selector names now. Raises BadInput if there is none."""
    state = newest(world, service)
    if state is None:
        raise BadInput(f"no server of {service} is up, so the nodes of {placed.key} are unknown")
    replicas = state.preference_list(placed.key)
    if placed.place == "outsider":
        others = [member for member in state.ring.names if member not in replicas]
        return _outsider(placed.key, others, taken, rng)
    if placed.number > len(replicas):
        raise BadInput(f"{placed.key} has {len(replicas)} replicas, not {placed.number}")
    return replicas[placed.number - 1]


def _outsider(key: str, others: list[str], taken: Sequence[str], rng: RandomStream) -> str:
    free = [candidate for candidate in others if candidate not in taken]
    if not free:
        raise BadInput(f"every {'other ' if others else ''}member of the ring is a replica of {key}")
    return free[int(rng.random() * len(free))]

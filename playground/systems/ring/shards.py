"""The ranges of a ring as its shards: which one a request needs, and which ones lack their quorum."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from itertools import islice
from typing import TYPE_CHECKING

from algorithms.machine import Record
from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import HashRing, Member
from algorithms.ring.client import RingClient
from algorithms.ring.commands import Delete, Read, Write
from algorithms.ring.settings import RingSettings
from algorithms.ring.state import State
from algorithms.ring.table import Ring, placement
from nodes.world import World
from playground.health import (
    CLOSED,
    NO_SPACE,
    TAKEN_FOR_DEAD,
    WHOLE,
    Cause,
    Missing,
    Reason,
    Route,
    Servers,
    missing_among,
)
from playground.systems.ring.lookup import table

if TYPE_CHECKING:
    from playground.model import ServiceSpec

MOST_ROUTES = 16
"""The most pending requests of a client whose routes are read at one time. An overload has thousands."""


@lru_cache(maxsize=4)
def range_names(ring: HashRing) -> tuple[str, ...]:
    """A range is named after the token at its end, as in `40%`, so it keeps its name when the members change."""
    return tuple(f"{100 * bound / TOP:.10g}%" for bound in ring.bounds)


@lru_cache(maxsize=1_024)  # The meters locate the key of every request, and again in each sample while it is pending.
def _locate(members: tuple[Member, ...], settings: RingSettings, key: str) -> tuple[str, tuple[str, ...]]:
    """Return the name of a key's range, and its replicas."""
    placed = placement(members, settings)
    number = placed.range_of(placed.position(key))
    return range_names(placed)[number], tuple(placed.preference_list_at(number, settings.n))


def range_of(world: World, service: ServiceSpec, command: Record) -> tuple[str, ...]:
    """The range of the command's key; none while no server is up to say what the ranges are."""
    ring = table(world, service.name)
    settings = service.settings
    if ring is None or not ring.members or not isinstance(command, Read | Write | Delete):
        return ()
    assert isinstance(settings, RingSettings), f"A ring is set by RingSettings, not by {settings}."
    name, _ = _locate(ring.members, settings, command.key)
    return (name,)


def pending_routes(world: World, service: ServiceSpec, client: str) -> list[Route]:
    """Return the range, coordinator and replicas of a client's oldest pending reads and writes."""
    machine = world.nodes[client].machines[service.name]
    unwrapped = getattr(machine, "client", machine)  # A workload wraps its client.
    pending = list(islice(unwrapped.pending_requests, MOST_ROUTES)) if isinstance(unwrapped, RingClient) else []
    ring = table(world, service.name) if pending else None
    if ring is None or not ring.members:
        return []
    settings = service.settings
    assert isinstance(settings, RingSettings), f"A ring is set by RingSettings, not by {settings}."

    routes = []
    for request in pending:
        command = request.command
        if request.server and isinstance(command, Read | Write | Delete):
            name, replicas = _locate(ring.members, settings, command.key)
            needed = (command.quorum.r or settings.r) if request.is_read else (command.quorum.w or settings.w)
            routes.append(Route(name, request.server, replicas, needed, request.request_id))
    return routes


def down_ranges(
    servers: Servers, ring: Ring, sides: Sequence[Sequence[str]], settings: RingSettings, is_read: bool
) -> dict[str, Cause]:
    """The ranges whose reads or writes find their quorum on none of the `sides`, each with its cause."""
    needed = settings.r if is_read else settings.w
    full = [] if is_read else servers.full(ring.everyone)
    able = [[name for name in side if name not in full] for side in sides]
    largest = max(able, key=len)
    if len(largest) < needed:
        missing = _outside(servers, ring.names, largest, full)
        return {WHOLE: Cause(Reason.TOO_FEW_NODES, missing, present=len(largest), needed=needed)}
    if (settings.sloppy_quorum and settings.hinted_handoff) or len(largest) == len(ring.everyone):
        return {}
    placed = placement(ring.members, settings)
    groups = [{*side} for side in able]
    absent = {absence.node: absence for absence in _outside(servers, ring.names, largest, full)}
    found = {}
    for number, name in enumerate(range_names(placed)):
        replicas = placed.preference_list_at(number, settings.n)
        if all(len(group.intersection(replicas)) < needed for group in groups):
            missing = tuple(absent[replica] for replica in sorted(replicas) if replica in absent)
            found[name] = Cause(Reason.NO_QUORUM, missing, total=settings.n, needed=needed)
    return found


def unreached_ranges(
    servers: Servers, ring: Ring, sides: Sequence[Sequence[str]], settings: RingSettings, client: str, is_read: bool
) -> dict[str, Cause]:
    """The ranges that have their quorum only on sides which the client does not reach, if its own can serve at all."""
    own = [side for side in sides if servers.reached(client, side)]
    if not own or len(own) == len(sides):
        return {}
    down = down_ranges(servers, ring, sides, settings, is_read)
    lacking = down_ranges(servers, ring, own, settings, is_read)
    return {name: cause for name, cause in lacking.items() if name != WHOLE and name not in down}


def _outside(servers: Servers, members: Iterable[str], side: Sequence[str], full: Sequence[str]) -> tuple[Missing, ...]:
    """Why the other members are of no use to this side."""
    found: list[Missing] = []
    for name in (name for name in members if name not in side):
        if name in full:
            found.append(Missing(name, NO_SPACE))
        elif servers.reached(name, side):
            found.append(Missing(name, TAKEN_FOR_DEAD))
        else:
            found += missing_among(servers, [name], side)
    return tuple(found)


def down_for_coordinators(
    servers: Servers, ring: Ring, states: Mapping[str, State], settings: RingSettings, is_read: bool
) -> dict[str, Cause]:
    """The `down_ranges` of Cassandra, whose nodes open late to clients, and ask no replica that they take for dead."""
    running = list(filter(servers.runs, ring.everyone))
    coordinators = [name for name in running if states[name].serves_clients]
    if not coordinators:
        stopped = missing_among(servers, (name for name in ring.everyone if name not in running))
        return {WHOLE: Cause(Reason.NO_COORDINATOR, (*stopped, *(Missing(name, CLOSED) for name in running)))}
    usable = [
        [other for other in servers.reached(name, running) if other not in states[name].membership.dead]
        for name in coordinators
    ]
    return down_ranges(servers, ring, usable, settings, is_read)

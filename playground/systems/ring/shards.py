"""The ranges of a ring as its shards: which one a request needs, and which ones lack their quorum."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import TYPE_CHECKING

from algorithms.machine import Record, counted
from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import HashRing
from algorithms.ring.commands import Delete, Read, Write
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring, placement
from nodes.world import World
from playground.status.faults import absences, so
from playground.status.servers import Servers
from playground.status.state import WHOLE
from playground.systems.ring.lookup import table

if TYPE_CHECKING:
    from playground.session.spec import ServiceSpec


@lru_cache(maxsize=4)
def range_names(ring: HashRing) -> tuple[str, ...]:
    """A range is named after the token at its end, as in `40%`, so it keeps its name when the members change."""
    return tuple(f"{100 * bound / TOP:.10g}%" for bound in ring.bounds)


def range_of(world: World, service: ServiceSpec, command: Record) -> tuple[str, ...]:
    """The range of the command's key; none while no server is up to say what the ranges are."""
    ring, settings = table(world, service.name), service.settings
    if ring is None or not ring.members or not isinstance(command, Read | Write | Delete):
        return ()
    assert isinstance(settings, RingSettings), f"A ring is set by RingSettings, not by {settings}."
    placed = placement(ring.members, settings)
    return (range_names(placed)[placed.range_of(placed.position(command.key))],)


def down_ranges(
    servers: Servers, ring: Ring, sides: Sequence[Sequence[str]], settings: RingSettings, is_read: bool
) -> dict[str, str]:
    """The ranges whose reads or writes find their quorum on none of the `sides`, each with the reason."""
    request, needed = ("a read", settings.r) if is_read else ("a write", settings.w)
    full = [] if is_read else servers.full(ring.everyone)
    able = [{*side} - {*full} for side in sides]
    if max(map(len, able)) < needed:
        return {WHOLE: so(_lack(servers, ring.names, full), f"{request} lacks the {counted(needed, 'node')} it needs")}
    if (settings.sloppy_quorum and settings.hinted_handoff) or able == [{*ring.everyone}]:
        return {}
    placed = placement(ring.members, settings)
    owners = ({*placed.preference_list_at(number, settings.n)} for number in range(len(placed.bounds)))
    short = [
        name
        for name, replicas in zip(range_names(placed), owners, strict=True)
        if all(len(side & replicas) < needed for side in able)
    ]
    why = f"{request} cannot get {needed} of its key's {counted(settings.n, 'replica')}"
    return dict.fromkeys(short, so(_lack(servers, ring.names, full), why)) if short else {}


def _lack(servers: Servers, members: Sequence[str], full: Sequence[str]) -> list[str]:
    faults = absences(servers, servers.missing(members))
    if full:
        faults.append(servers.full_disks(full))
    return faults or [f"the ring has {counted(len(members), 'node')}"]

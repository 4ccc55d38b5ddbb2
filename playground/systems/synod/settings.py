"""Refuses settings of single-decree Paxos that contradict each other. Errors state the place and the reason."""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.machine import Record
from algorithms.synod.settings import SynodSettings
from nodes.world import World
from playground.io import NODES, TIME_OR_NONE, BadInput, Range, Ranges, nearest
from playground.systems.synod.lookup import views

if TYPE_CHECKING:
    from playground.io import Table

RANGES: Ranges = {
    **dict.fromkeys(("phase_1_quorum", "phase_2_quorum"), Range(0, NODES.most)),
    **dict.fromkeys(("backoff_shortest", "backoff_longest", "learn_interval"), TIME_OR_NONE),
}


def check(table: Table, settings: Record, nodes: tuple[str, ...]) -> None:
    """Raise BadInput if such a service is impossible on these nodes."""
    if not isinstance(settings, SynodSettings):
        return
    for key in ("phase_1_quorum", "phase_2_quorum"):
        if getattr(settings, key) > len(nodes):
            raise table.wrong(key, f'"{key}" cannot exceed the number of acceptors ({len(nodes)})')
    if settings.backoff_longest < settings.backoff_shortest:
        raise table.wrong("backoff_longest", "the minimum backoff exceeds the maximum")
    _check_quorums(table, settings, len(nodes))


def _check_quorums(table: Table, settings: SynodSettings, acceptors: int) -> None:
    """Check that every phase-1 quorum intersects every phase-2 quorum."""
    first = settings.quorums(acceptors).phase_1
    second = settings.quorums(acceptors).phase_2
    if first + second <= acceptors and not settings.allow_broken_quorums:
        key = "phase_2_quorum" if "phase_2_quorum" in table.values else "phase_1_quorum"
        raise table.wrong(
            key,
            f"quorums of {first} and {second} may not overlap among {acceptors} acceptors, so two values could be "
            f"chosen; their sum must be above {acceptors} (set allow_broken_quorums to override)",
        )


def must_be_a_server(name: str, service: str, world: World) -> None:
    """Raise BadInput if the service has no server on this node. A server that is down is accepted; it will not
    answer."""
    servers = [server for server in world.names if server in views(world, service) or not world.node(server).up]
    if name not in servers:
        raise BadInput(f"{name} does not run {service} (valid servers: {', '.join(servers)}){nearest(name, servers)}")

"""A member of etcd that has lost its data exits at each start, until it is removed from the cluster.

Without a log, etcd asks its peers for the members before it founds a cluster. It gives up if they know that it has run
before (`isMemberBootstrapped`), and starts if none of them answers.
"""

from __future__ import annotations

from functools import partial

from nodes.world import World
from playground.systems.raft.checks.removals import is_being_removed
from playground.systems.replicated.lookup import log_views

BOOTSTRAPPED = 'its disk was wiped, so etcd exits with "member has already been bootstrapped"'


def guard_start(world: World, service: str, node: str) -> None:
    """Check the next starts of a member whose disk was just wiped. If no log is left, a new cluster begins instead."""
    if any(each.disk.saved(service).journal("log") is not None for each in world.nodes.values()):
        world.start_checks[node, service] = partial(_why_no_start, service=service, node=node)
        return
    for name in world.names:
        world.start_checks.pop((name, service), None)


def _why_no_start(world: World, service: str, node: str) -> str:
    carries = world.network.carries
    answers = [
        view
        for peer, view in log_views(world, service).items()
        if view.last_index and not world.node(peer).paused and carries(node, peer) and carries(peer, node)
    ]
    newest = max(answers, key=lambda view: (view.last_term, view.last_index), default=None)
    is_known = newest is not None and node in newest.voters
    return BOOTSTRAPPED if is_known and not is_being_removed(world, service, node) else ""

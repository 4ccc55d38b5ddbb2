"""A member of etcd that has lost its data exits at each start, until it is removed from the cluster.

Without a log, etcd asks its peers for the members before it founds a cluster. It gives up if they know that it has run
before (`isMemberBootstrapped`), and starts if none of them answers.
"""

from dataclasses import dataclass

from algorithms.raft.state import State
from nodes.world import World
from playground.systems.raft.checks.removals import is_being_removed
from playground.systems.replicated import log_states, log_views

BOOTSTRAPPED = 'its disk was wiped, so etcd exits with "member has already been bootstrapped"'


def guard_start(world: World, service: str, node: str) -> None:
    """Check the next starts of a member whose disk was just wiped. If no log is left, a new cluster begins instead."""
    journals = (host.disk.saved(service).journal("log") for host in world.nodes.values())
    logs = [journal for journal in journals if journal is not None]
    if logs:
        wiped_at = max(log.first + len(log.records) - 1 for log in logs)
        world.start_checks[node, service] = _StartCheck(service, node, wiped_at)
        return
    for name in world.names:
        world.start_checks.pop((name, service), None)


@dataclass(frozen=True)
class _StartCheck:
    """The start check of a member whose disk was wiped when the log ended at the index `wiped_at`."""

    service: str
    node: str
    wiped_at: int

    def __call__(self, world: World) -> str:
        return _why_no_start(world, self.service, self.node)


def was_removed_since_wipe(world: World, service: str, node: str) -> bool:
    """Return whether a wiped member has been removed since the wipe, so that it can start as a new member."""
    check = world.start_checks.get((node, service))
    if not isinstance(check, _StartCheck):
        return False
    return _was_outside(world, service, node, check.wiped_at)


def _why_no_start(world: World, service: str, node: str) -> str:
    if was_removed_since_wipe(world, service, node):
        return ""
    carries = world.network.carries
    answers = [
        view
        for peer, view in log_views(world, service).items()
        if view.last_index and not world.node(peer).paused and carries(node, peer) and carries(peer, node)
    ]
    newest = max(answers, key=lambda view: (view.last_term, view.last_index), default=None)
    is_known = newest is not None and node in newest.voters
    return BOOTSTRAPPED if is_known and not is_being_removed(world, service, node) else ""


def _was_outside(world: World, service: str, node: str, index: int) -> bool:
    """Whether the node has been no voter at some time since this log index. If it is one now, it is a new member."""
    logs = (state.log for state in log_states(world, service).values() if isinstance(state, State))
    newest = max(logs, key=lambda log: (log.last_term, log.last_index), default=None)
    return newest is not None and any(node not in config.voters for config in newest.configurations_since(index))

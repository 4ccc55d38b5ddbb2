"""Checks the answers of a run of the search against the model of its workload. Both functions raise `Broken`."""

from algorithms.maelstrom.protocol import CONVERGENT
from algorithms.units import MS, SECOND
from playground.checks import Finding
from playground.usercode.hosts.maelstrom.consistency import CONSISTENCY, violation
from playground.usercode.hosts.maelstrom.relays import MOMENT
from playground.usercode.hosts.maelstrom.search.clients import READ, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.endings import Broken, Endless


def check_history(cluster: Cluster) -> None:
    """Check the answers so far. Where reads may be stale, nothing can be said before the end."""
    workload = cluster.plan.settings.workload
    # A release that a client sends without waiting for its `acquire` may overtake it, and then proves nothing.
    if workload in CONVERGENT or (workload == "lock" and cluster.clients.has_given_up):
        return
    if finding := _violation(cluster):
        raise Broken(CONSISTENCY, finding)


def finish(cluster: Cluster) -> None:
    """Check the whole run. Where reads may be stale, the faults end first, and the servers get time to converge."""
    if cluster.plan.settings.workload not in CONVERGENT:
        check_history(cluster)
        return
    cluster.heal()
    # A crash from here on leaves no mark, so the steps up to it count as chosen, and are shrunk like any others.
    place = len(cluster.steps)
    began = cluster.now
    try:
        finding = _converge(cluster)
    except Endless:
        cluster.mark_calm(place, began)
        raise
    if finding:
        cluster.mark_calm(place, began)
        raise Broken(CONSISTENCY, finding)


def _violation(cluster: Cluster) -> Finding | None:
    clients = cluster.clients
    return violation(cluster.plan.settings, clients.history.operations) if clients.succeeded else None


def _converge(cluster: Cluster) -> Finding | None:
    """Read from all members after ever longer pauses. Returns what is wrong in the end."""
    cluster.calm_down()
    end = cluster.now + cluster.plan.settle
    pause = 250 * MS
    while True:
        cluster.run_calmly(min(end, cluster.now + pause))
        for name in cluster.shared.members:
            if not cluster.ask(name, Request(READ, 0, 0)):
                return None
        _await_reads(cluster)
        finding = _violation(cluster)
        if finding is None or cluster.now >= end:
            return finding
        pause *= 2


def _await_reads(cluster: Cluster) -> None:
    """A server may sleep before it answers, and a read without an answer would prove nothing."""
    readers = {step.client for step in cluster.steps[-len(cluster.shared.members) :]}
    end = cluster.now + SECOND
    cluster.run_calmly(cluster.now + MOMENT)
    while (first := cluster.next_timer()) and first[0] <= end:
        if not any(caller.call for name, caller in cluster.clients.callers.items() if name in readers):
            return
        cluster.run_calmly(first[0])

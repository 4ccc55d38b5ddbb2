"""Counts what the runs of a search contained, as the evidence of a pass."""

from collections import Counter
from collections.abc import Sequence

from msgspec import Struct, field

from algorithms.maelstrom.protocol import OWN
from playground.checks import Evidence, Remark, Seen, heard, leaders
from playground.record import LIVENESS
from playground.usercode.hosts.maelstrom.checks import SAME_STORE
from playground.usercode.hosts.maelstrom.evidence import of_elections, of_servers, of_type
from playground.usercode.hosts.maelstrom.rules.declared import requests_of
from playground.usercode.hosts.maelstrom.search.clients import CAS
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.plan import Plan, Tolerance
from playground.usercode.hosts.maelstrom.search.steps import ASK, RESTART, STALL

BOOT = 1
"""The steps that it takes to set up a server, besides its first turn."""


class Tally(Struct):
    """The sums over some runs. `effort` counts turns and boots, so that a search ends even if no run has a step."""

    effort: int = 0
    counts: dict[str, int] = field(default_factory=dict)
    made: dict[str, int] = field(default_factory=dict)
    succeeded: dict[str, int] = field(default_factory=dict)
    """Both count requests by type."""
    evidence: Evidence = Evidence()
    """What the user's rules have seen, and the remarks."""
    shrinking: int = 0
    """The turns that went into shrinking, which are no part of the `effort`."""
    cpu_seconds: float = 0.0

    def count(self, cluster: Cluster) -> None:
        """Add a run."""
        counts = Counter(step.kind for step in cluster.steps)
        clients = cluster.clients
        counts.update(runs=1, steps=len(cluster.steps), succeeded=clients.succeeded.total())
        counts.update(leaders=len(cluster.agreement.leaders), stores=cluster.agreement.comparisons)
        counts.update(elected=int(bool(cluster.agreement.leaders)), termless=int(cluster.agreement.lacks_terms))
        deliveries = Counter(packet.deliveries for packet in cluster.links.packets() if not packet.is_reliable)
        counts.update(lost=deliveries[0], copied=deliveries[2], overtaken=cluster.links.overtaken)
        counts.update(
            recoveries=len(cluster.recoveries), sent=deliveries.total(), abandoned=int(bool(cluster.broken_off))
        )
        effort = cluster.turns + BOOT * len(cluster.names)
        evidence = of_servers([host.lives for host in cluster.hosts.values()])
        if cluster.broken_off:
            remark = Remark("broken-off", f"a run was aborted because {cluster.broken_off}")
            evidence = evidence.plus(Evidence(remarks=(remark,)))
        self.add(Tally(effort, counts, clients.made, clients.succeeded, evidence))

    def add(self, other: Tally) -> None:
        self.effort += other.effort
        self.shrinking += other.shrinking
        self.cpu_seconds += other.cpu_seconds
        self.evidence = self.evidence.plus(other.evidence)
        for sums, more in ((self.counts, other.counts), (self.made, other.made), (self.succeeded, other.succeeded)):
            for name, count in more.items():
                sums[name] = sums.get(name, 0) + count


def evidence_of(plan: Plan, tally: Tally, doubts: Sequence[Remark]) -> Evidence:
    """What a search has seen. A pass needs a success of each type of request, even of one that it never got to make."""
    counts = Counter(tally.counts)
    workload = plan.settings.workload
    types = [kind for kind in requests_of(plan.settings) if kind != CAS or plan.has_cas or workload == OWN]
    seen = [of_type(kind, tally.succeeded.get(kind, 0), tally.made.get(kind, 0)) for kind in types]
    if counts["leaders"] or workload == "election":
        seen.append(leaders(counts["leaders"]))
    if workload == "election":
        seen += of_elections(counts["elected"], bool(counts["termless"])).seen
    if counts["stores"]:
        seen.append(Seen(SAME_STORE, "comparisons of stores", counts["stores"]))
    if counts["recoveries"]:
        seen.append(Seen(LIVENESS, "checks of progress", counts["recoveries"]))
    if counts["sent"]:
        seen.append(heard(counts["sent"] - counts["lost"], counts["sent"]))
    return Evidence(
        faults=_faults(plan.tolerance, counts),
        requests=counts[ASK],
        succeeded=counts["succeeded"],
        wants_work=bool(types),
        seen=tuple(seen),
        runs=counts["runs"],
        broken_off=counts["abandoned"],
        steps=tally.effort,
        doubts=tuple(doubts),
    ).plus(tally.evidence)


def _faults(allows: Tolerance, counts: Counter[str]) -> tuple[tuple[str, int], ...]:
    kinds = (
        (allows.loses, "lost message", "lost"),
        (allows.reorders, "reordered message", "overtaken"),
        (allows.copies, "copied message", "copied"),
        (allows.restarts, "restart", RESTART),
        (allows.loses_power, "stalled disk", STALL),
    )
    return tuple((name, counts[key]) for is_allowed, name, key in kinds if is_allowed)

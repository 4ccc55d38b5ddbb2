"""Counts what the runs of a search contained, so that a pass can say what it covers."""

from __future__ import annotations

from collections import Counter

from msgspec import Struct, field

from playground.systems.maelstrom.search.cluster import Cluster
from playground.systems.maelstrom.settings import SERVICES_NODE

BOOT = 1
"""The steps that it takes to set up a server, besides its first turn."""


class Tally(Struct):
    """`effort` counts turns and boots, so that a search ends even if its runs have no steps."""

    effort: int = 0
    counts: dict[str, int] = field(default_factory=dict)
    cpu_seconds: float = 0.0

    def count(self, cluster: Cluster) -> None:
        """Add a run."""
        counts = Counter(each.kind for each in cluster.steps)
        counts.update(runs=1, steps=len(cluster.steps), succeeded=cluster.clients.successes)
        counts.update(leaders=len(cluster.agreement.leaders), stores=cluster.agreement.comparisons)
        links = (packets for link, packets in cluster.links.items() if SERVICES_NODE not in link)
        deliveries = Counter(each.deliveries for packets in links for each in packets)
        counts.update(lost=deliveries[0], copied=deliveries[2], overtaken=cluster.overtaken)
        counts.update(abandoned=int(cluster.is_abandoned))
        self.add(Tally(cluster.turns + BOOT * len(cluster.names), counts))

    def add(self, other: Tally) -> None:
        self.effort += other.effort
        self.cpu_seconds += other.cpu_seconds
        for name, count in other.counts.items():
            self.counts[name] = self.counts.get(name, 0) + count

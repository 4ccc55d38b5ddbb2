"""Counts what the runs of a search contained, so that a pass can say what it has tried and what each check has seen."""

from __future__ import annotations

import textwrap
from collections import Counter
from collections.abc import Iterator, Mapping

from msgspec import Struct, field

from algorithms.machine import counted
from playground.io.wording import listed
from playground.systems.maelstrom.checks import NOTHING_SEEN, ONE_LEADER, SAME_STORE
from playground.systems.maelstrom.consistency import CONSISTENCY
from playground.systems.maelstrom.search.cluster import ASK, FIRE, RESTART, STALL, Cluster
from playground.systems.maelstrom.search.plan import Plan
from playground.systems.maelstrom.search.story import WIDTH
from playground.systems.maelstrom.server import NO_CRASH, PROTOCOL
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


def is_empty(plan: Plan, counts: Mapping[str, int]) -> bool:
    """Whether the check that the workload exists for saw nothing."""
    return not counts.get("leaders" if plan.settings.workload == "election" else "succeeded")


def coverage(plan: Plan, counts: Mapping[str, int]) -> Iterator[str]:
    """Lines of 100 columns at most."""
    for line in _sentences(plan, Counter(counts)):
        yield from textwrap.wrap(line, WIDTH, initial_indent="  ", subsequent_indent="    ")


def _sentences(plan: Plan, counts: Counter[str]) -> Iterator[str]:
    allows, sizes = plan.tolerance, " or ".join(str(len(each)) for each in plan.clusters)
    logs = ", some with max_log from 1 to 3" if len(plan.inits) > 1 else ""
    yield f"{counted(counts['runs'], 'run')} on {sizes} servers{logs}"
    faults = (
        (allows.loses, "lost message", "lost"),
        (allows.reorders, "reordered message", "overtaken"),
        (allows.copies, "copied message", "copied"),
        (allows.restarts, "restart", RESTART),
        (allows.loses_power, "stalled disk", STALL),
    )
    tried = [counted(counts[key], noun) for is_allowed, noun, key in faults if is_allowed]
    yield f"tried: {listed([counted(counts[FIRE], 'timeout'), *tried])}"
    left_out = [f"{noun}s" for is_allowed, noun, _ in faults if not is_allowed]
    yield f"not tried: {listed([*left_out, *['late timers'] * (not allows.pauses), 'wrong clocks', 'long runs'])}"
    if counts["abandoned"]:
        yield f"{counted(counts['abandoned'], 'run')} had to be broken off, because the servers never came to rest"
    if counts["steps"]:
        yield f"✓ {NO_CRASH}, {PROTOCOL}: {counted(counts['steps'], 'step')}"
    answered = f"{counts['succeeded']:,} of {counted(counts[ASK], 'request')} succeeded"
    for check, count, seen, unseen in (
        (ONE_LEADER, counts["leaders"], f"{counted(counts['leaders'], 'term')} had a leader", NOTHING_SEEN[ONE_LEADER]),
        (SAME_STORE, counts["stores"], f"{counted(counts['stores'], 'comparison')}", NOTHING_SEEN[SAME_STORE]),
        (CONSISTENCY, counts["succeeded"], answered, f"saw nothing: {answered}"),
    ):
        if check != CONSISTENCY or plan.settings.workload != "election":
            yield f"✓ {check}: {seen}" if count else f"- {check}: {unseen}"

"""The order of the built-in course, and the lessons and scenarios that a newcomer is offered first."""

from typing import NamedTuple

LESSON = True
SCENARIO = False


class FirstStep(NamedTuple):
    """A lesson and a scenario may have the same name. `line` says what one learns, and fits a narrow list."""

    is_lesson: bool
    name: str
    line: str


FIRST_HOUR = {
    "first-look": "A first look around a cluster",
    "modulo-and-ring": "Hash ring: which machine stores a key?",
    "file-on-three-nodes": "Hash ring: copies that outlive a machine",
    "raft-election": "Raft: how servers elect a leader",
    "raft-log-replication": "Raft: when a write is safe",
    "paxos-for-one-value": "Paxos: choosing one value for ever",
    "partitions-and-order": "Kafka: records, partitions and their order",
    "groups-and-rebalancing": "Kafka: how consumers share the work",
    "keeper-tree": "ZooKeeper: a small tree that coordinates others",
    "zab": "ZooKeeper: how its servers keep one order",
}
"""The lessons that teach the five systems and need no others, in their order, each with its line in the library."""

SECOND_HOUR = {
    "retries": "Retries: asking again without paying twice",
    "quorums-and-hints": "Quorums: how many copies a write and a read need",
    "clocks-lie": "Clocks: why the last write may lose",
    "causality": "Causality: what happened before what?",
    "one-copy": "Linearizability: many copies that act as one",
    "raft-log-after-a-crash": "Raft: which writes survive a crash",
    "losing-data-on-purpose": "Kafka: when an acknowledged record is lost",
    "lock-and-fencing-token": "Fencing: when a lock has two holders",
    "two-phase-commit": "Two-phase commit: all or nothing",
    "one-cut-five-reactions": "CAP: refuse, or risk a wrong answer",
}
"""The same for the lessons on what goes wrong. Each needs only the first hour."""

SHORT_PATH = FIRST_HOUR | SECOND_HOUR

DEEPER = (
    "nodes-and-components",
    "slow-or-dead",
    "scaling-out",
    "hot-keys",
    "retry-storm",
    "virtual-nodes",
    "repair",
    "raft-figure-8",
    "prevote-and-checkquorum",
    "members-and-snapshots",
    "paxos-adoption",
    "multi-paxos",
    "leader-epochs",
    "transactions",
    "consumer-protocol",
)

HUNTS = (
    "hunt-vanishing-write",
    "hunt-two-answers",
    "hunt-old-news",
    "hunt-wrong-winner",
    "hunt-second-value",
    "hunt-stutter",
    "hunt-missing-copy",
    "hunt-double-order",
    "hunt-short-log",
    "hunt-silent-watch",
    "hunt-second-failover",
)

SECTIONS = {"first-hour": tuple(FIRST_HOUR), "second-hour": tuple(SECOND_HOUR), "deeper": DEEPER, "puzzles": HUNTS}
"""The lessons under each heading of a list, by the id of its words."""

WHOLE_COURSE = tuple(name for names in SECTIONS.values() for name in names)
"""The listed lessons, in the order in which they are taken. The `order` in their files only numbers them."""

MERGED = {
    "silence": "retries",
    "sloppy-quorums": "quorums-and-hints",
    "two-writers": "clocks-lie",
    "why-a-majority": "raft-log-replication",
    "split-votes": "raft-election",
    "who-waits": "nodes-and-components",
    "rivals-of-the-ring": "virtual-nodes",
    "tombstones": "repair",
    "paxos-forgetting": "paxos-adoption",
    "dueling-proposers": "multi-paxos",
}
"""The lessons that are no longer listed or offered, each with the one that has taken over from it.

Their files stay, so that they still open, progress counts, and no lesson changes its number.
"""

BEFORE_THE_LABS = "your-own-server"

UNLISTED = frozenset((*MERGED, BEFORE_THE_LABS))
"""The lessons that open only by name or number, because another lesson or the labs cover them."""

FIRST_STEPS = {
    ("The first hour", "how five systems work"): tuple(
        FirstStep(LESSON, name, line) for name, line in FIRST_HOUR.items()
    ),
    ("The second hour", "what goes wrong, and what it costs to prevent"): tuple(
        FirstStep(LESSON, name, line) for name, line in SECOND_HOUR.items()
    ),
    ("The basics", "machines and messages"): (
        FirstStep(LESSON, "nodes-and-components", "Nodes, components, and who waits for whom"),
        FirstStep(LESSON, "slow-or-dead", "Nobody can tell a slow machine from a dead one"),
        FirstStep(LESSON, "scaling-out", "More machines behind a load balancer"),
    ),
    ("Spreading data", "a hash ring, like Cassandra"): (
        FirstStep(SCENARIO, "ring-node-joins", "A node joins, and most keys stay where they are"),
        FirstStep(SCENARIO, "ring-node-leaves", "A node leaves, and only its keys move"),
        FirstStep(SCENARIO, "two-designs-ring-and-buckets", "With hash mod n, a join moves most keys"),
        FirstStep(SCENARIO, "ring-node-dies", "A node dies, and another keeps its write"),
    ),
    ("Agreeing", "Raft and Paxos"): (
        FirstStep(SCENARIO, "primary-backup-lost-write", "A simple failover loses a write"),
        FirstStep(SCENARIO, "raft-leader-crash", "The leader dies, and another takes over"),
        FirstStep(SCENARIO, "raft-minority-leader", "A leader that is cut off commits nothing"),
    ),
    ("A shared log", "a broker, like Kafka"): (
        FirstStep(SCENARIO, "broker-rebalance-eager", "A consumer joins, and its group rebalances"),
        FirstStep(SCENARIO, "two-designs-acks-all-and-acks-1", "acks=1 loses records that acks=all keeps"),
    ),
    ("Putting it together", "all systems side by side"): (
        FirstStep(SCENARIO, "one-cut-five-reactions", "One partition, and what each system gives up"),
    ),
}
"""What the library opens on, by a heading and its subtitle."""

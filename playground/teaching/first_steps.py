"""The lessons and scenarios that the library opens on, in the order in which one would learn them."""

from __future__ import annotations

from typing import NamedTuple

LESSON, SCENARIO = True, False


class FirstStep(NamedTuple):
    """A lesson and a scenario may have the same name. `line` says what one learns, and fits a narrow list."""

    is_lesson: bool
    name: str
    line: str


FIRST_STEPS = {
    ("The basics", "machines and messages"): (
        FirstStep(LESSON, "first-look", "Five servers, and how to talk to them"),
        FirstStep(LESSON, "silence", "No answer does not mean that it failed"),
        FirstStep(LESSON, "slow-or-dead", "Nobody can tell a slow machine from a dead one"),
    ),
    ("Spreading data", "a hash ring, like Cassandra"): (
        FirstStep(LESSON, "modulo-and-ring", "Which machine stores a key?"),
        FirstStep(SCENARIO, "ring-node-joins", "A node joins, and most keys stay where they are"),
        FirstStep(SCENARIO, "ring-node-leaves", "A node leaves, and only its keys move"),
        FirstStep(SCENARIO, "two-designs-ring-and-buckets", "With hash mod n, a join moves most keys"),
        FirstStep(LESSON, "quorums-and-hints", "How many copies a write and a read need"),
        FirstStep(SCENARIO, "ring-node-dies", "A node dies, and another keeps its write"),
    ),
    ("Agreeing", "Raft and Paxos"): (
        FirstStep(SCENARIO, "primary-backup-lost-write", "A simple fail-over loses a write"),
        FirstStep(LESSON, "why-a-majority", "Why a decision needs a majority"),
        FirstStep(LESSON, "raft-election", "How Raft elects a leader"),
        FirstStep(SCENARIO, "raft-leader-crash", "The leader dies, and another takes over"),
        FirstStep(SCENARIO, "raft-minority-leader", "A leader that is cut off commits nothing"),
        FirstStep(LESSON, "paxos-for-one-value", "How Paxos chooses one value for ever"),
    ),
    ("A shared log", "a broker, like Kafka"): (
        FirstStep(LESSON, "partitions-and-order", "Records, partitions and their order"),
        FirstStep(SCENARIO, "broker-rebalance-eager", "A consumer joins, and its group rebalances"),
        FirstStep(SCENARIO, "two-designs-acks-all-and-acks-1", "acks=1 loses records that acks=all keeps"),
    ),
    ("Putting it together", "ZooKeeper, and all side by side"): (
        FirstStep(LESSON, "keeper-tree", "A small tree of data that coordinates others"),
        FirstStep(SCENARIO, "one-cut-five-reactions", "One partition, and what each system gives up"),
    ),
}
"""By a heading and its subtitle."""

"""Each invariant of replication, logs and the controller catches a planted bug, and holds without it."""

from __future__ import annotations

import pytest
from helpers.broker.checked_brokers import CheckedBrokers

from algorithms.broker import rules
from playground.system_api.planted_bugs.mutation import Mutation, planted

pytestmark = pytest.mark.slow

Steps = tuple[str | int, ...]


def produce(key: str, value: str, client: str = "c1", topic: str = "orders") -> Steps:
    return f"produce {topic} {key} {value} --partition 0 on {client}", 30


def elect(*order: str) -> Steps:
    return f"reassign orders/0 {' '.join(order)} on c3", 150, "elect orders/0 on c3", 150


WRITE: Steps = (*produce("a", "1"), 70)
STALL: Steps = (*WRITE, "hold * -> * of FetchResponse")
BOUNCE: Steps = (*WRITE, "restart n3", 700)
TABLE: Steps = ("topic create table --partitions 1 --cleanup compact --segment-bytes 64", 100)
SMALL: Steps = ("topic create small --partitions 1 --segment-bytes 64 --retention-bytes 200", 100)

BUGS: dict[str, tuple[str, str, str, Steps, str]] = {
    "a member of the ISR lacks committed records": (
        "replication.leader:advance_high_watermark", "following.log_end_offset < slowest", "False",
        (*STALL, *produce("a", "2"), 1_600), "lemmas: may be elected and lacks",
    ),
    "a follower never truncates enough": (
        "replication.follower:_truncate_to_leader", "min(end.end_offset, own.end_offset) if", "end.end_offset if",
        (*STALL, *produce("a", "2"), *produce("a", "3"), *elect("n2", "n1", "n3"), *elect("n1", "n2", "n3"),
         "release * -> * of FetchResponse", 300),
        "lemmas: which its leader lacks",
    ),
    "a deletion is confirmed early": (
        "replication.leader:delete_records", "follower.log_start_offset >= offset", "True",
        (*STALL, "delete records orders/0 1", 50), "lemmas: has older records",
    ),
    "a log changes its topic": (
        "replication.roles:_assign", "        _drop(state, partition)\n        replica = None",
        "        replica.topic_id = topic_id",
        (*WRITE, "kill n3", "topic delete orders", 500, "topic create orders --partitions 2", 200, "restart n3", 900),
        "lemmas: log of a deleted topic",
    ),
    "a gap in the sequences": (
        "log.producers:Producers.verdict", "== known.last_sequence + 1", "> known.last_sequence",
        (*WRITE, "cut c1 -> n1", *produce("a", "2"), "heal", *produce("a", "3")), "lemmas: though 1 comes next",
    ),
    "an append is denied": (
        "client.producer:Producer._take", " or answer.base_offset >= 0", "",
        (*STALL, *produce("a", "2"), *elect("n2", "n1", "n3")), "lemmas: was not written",
    ),
    "an acknowledgement before the commit": (
        "replication.produce:_append", "if request.acks == ALL else None", "if False else None",
        WRITE, "lemmas: is committed, but it is not",
    ),
    "a consumer reads too far": (
        "replication.fetch:_batches", "None if request.replica else stable", "None",
        (*STALL, *produce("a", "2"), "consume orders/0 on c2", 200), "lemmas: that are not committed",
    ),
    "only a reader of committed transactions is held back": (
        "replication.fetch:_batches", "None if request.replica else stable",
        "stable if request.read_committed else None",
        (*STALL, *produce("a", "2"), "consume orders/0 on c4", 200), "lemmas: read with read_uncommitted",
    ),
    "a new controller starts no sessions": (
        "controller.active:_activate", "state.lifecycle.inherited_sessions(state)", "()",
        ("kill n3", "restart n1 n2", 900), "lemmas: has no session for n3",
    ),
    "a silent broker is not fenced": (
        "controller.active:decide", "active.queue or _silent(state) or", "active.queue or",
        ("kill n3", 2_500), "lemmas: does not fence n3",
    ),
    "an answer before the decision is committed": (
        "controller.active:_propose", "    active.answers = answers",
        "    for each in answers:\n        state.send(*each)",
        (), "lemmas: that registration is not committed",
    ),
    "a controller is active too early": (
        "controller.active:look_at_leadership", " and raft.last_applied >= raft.leading.term_start", "",
        ("restart n1 n2 n3", 700), "lemmas: has not applied entry",
    ),
    "an outdated change of the ISR": (
        "controller.partitions:_alter", "record.partition_epoch != asked.partition_epoch", "False",
        ("hold * -> * of AlterPartitionRequest", *BOUNCE, "reassign orders/0 n1 n3 n2", "reassign orders/1 n2 n1 n3",
         300, "release * -> * of AlterPartitionRequest", 100),
        "lemmas: is based on outdated metadata",
    ),
    "a heartbeat of an earlier life": (
        "controller.brokers:why_stale", "known.broker_epoch == broker_epoch", "True",
        ("hold * -> * of BrokerHeartbeatRequest", 250, "restart n2", 300, "release * -> * of BrokerHeartbeatRequest",
         50),
        "lemmas: n2 sent before it restarted",
    ),
    "a restarted broker stays in sync": (
        "controller.brokers:register", "    broker_is_down(draft, broker, may_lack=not request.is_clean)\n", "",
        BOUNCE, "lemmas: that broker is fenced",
    ),
    "a new leader in the old epoch": (
        "controller.draft:Draft.change", "(1 if moved or returns else 0)", "0",
        elect("n2", "n1", "n3"), "lemmas: without a new leader epoch",
    ),
    "the mark of a clean shutdown stays": (
        "storage:take_clean_mark", "    if found:", "    if False:",
        ("shut down n3", 400, "restart n1 n2 n3", 700), "lemmas: marker of its clean shutdown",
    ),
    "a timer is not set again": (
        "storage:checkpoint_is_due", 'state.timer("checkpoint", ', "abs(",
        (300,), 'lemmas: timer "checkpoint"',
    ),
    "a follower keeps its old leader": (
        "replication.follower:unfollow", "del fetcher.partitions[partition]", "pass",
        (*elect("n2", "n1", "n3"), 6_000), "lemmas: leader to fetch orders/0 from",
    ),
    "a snapshot lacks a counter": (
        "image:Image.restore", "self.next_topic_id = contents.next_topic_id", "pass",
        (6_000,), "lemmas: next topic id in a snapshot",
    ),
    "a producer's batches are forgotten": (
        "log.producers:Producers._count", "if batch.base_sequence >= 0:", "if not known.batches.clear():",
        (*WRITE, *produce("a", "2"), 6_000), "lemmas: remembered for deduplication",
    ),
    "compaction drops a producer's last batch": (
        "log.cleaner:_landmarks", "*newest.values(), ", "",
        (*TABLE, *produce("a", "1", "c1", "table"), 100, *produce("a", "2", "c2", "table"), 100,
         *produce("b", "3", "c2", "table"), 400),
        "committed-stays: the last batch of producer",
    ),
    "compaction passes an open transaction": (
        "storage:_compact", "replica.advance_stable_offset()", "replica.high_watermark",
        (*TABLE, *produce("a", "1", "c1", "table"), 100, "transaction begin on c4", 1_500,
         *produce("a", "2", "c4", "table"), 200, *produce("b", "3", "c1", "table"), 400),
        "committed-stays: as the last record of key a",
    ),
    "retention deletes too much": (
        "log.cleaner:retention_start", "size - segment.size >= retention_bytes", "size >= retention_bytes",
        (*SMALL, *(each for value in "1234" for each in produce("a", value, "c1", "small")), 400),
        "committed-stays: within the limits of age and size",
    ),
}  # fmt: skip
"""Target, old and new text, the steps, and the check with a part of its finding."""


@pytest.mark.parametrize("name", BUGS)
def test_an_invariant_fails_only_with_its_bug(name: str) -> None:
    target, old, new, steps, expected = BUGS[name]
    check, _, words = expected.partition(": ")
    with planted(Mutation(name, "", "", "", rules.LEAD, f"algorithms.broker.{target}", old, new, ())):
        faulty = CheckedBrokers()
        faulty.do(*steps)
    assert words in faulty.failed().get(check, "")
    correct = CheckedBrokers()
    correct.do(*steps)
    assert correct.failed() == {}

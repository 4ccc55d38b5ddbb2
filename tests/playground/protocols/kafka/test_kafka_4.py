"""What the versions of Kafka 4 mean: topic ids, leader epochs, static members, stable offsets and new epochs."""

from __future__ import annotations

from pathlib import Path
from uuid import UUID

import pytest
from helpers.broker.kafka_talk import (
    NOON,
    Brokers,
    Transactional,
    batch,
    committing,
    joining,
    producing,
    records_in,
    request,
)
from helpers.dialing import settled

from algorithms.broker.transactions import coordinator
from playground.cluster.recording import load
from playground.cluster.session import replay
from playground.systems.broker import lookup

pytestmark = pytest.mark.slow

RECORDING = Path(__file__).with_name("served-by-0be8155.json")
"""confluent-kafka and aiokafka create topics, use transactions, read in a group and outlast a dead leader."""


def test_the_recorded_requests_of_real_clients_are_served_again() -> None:
    stored = load(RECORDING.read_bytes(), RECORDING.name)
    session = replay(stored)
    assert (session.world.now, lookup.topics(session.world, "broker")) == (stored.until, ("t",))


# ---------------------------------------------------------------- topic ids and leader epochs


def fetch_by_id(talk, topic_id: UUID, **fields):
    partitions = [{"partition_max_bytes": 1000, **fields}]
    return talk.ask("Fetch", 17, topics=[{"topic_id": topic_id, "partitions": partitions}])


def test_the_id_of_a_deleted_topic_never_reads_its_successor() -> None:
    brokers = Brokers(nodes=1)
    talk, ids = brokers.dial(), []
    for value in (b"old", b"new"):
        ids.append(talk.ask("Metadata", topics=[{"name": "t"}]).topics[0].topic_id)
        talk.produce(batch(value))
        (topic,) = fetch_by_id(talk, ids[-1]).responses
        assert (topic.topic_id, [each.value for each in records_in(topic.partitions[0].records)]) == (ids[-1], [value])
        assert talk.ask("Metadata", topics=[{"topic_id": ids[-1]}]).topics[0].name == "t"
        assert talk.ask("DeleteTopics", 6, topics=[{"name": None, "topic_id": ids[-1]}]).responses[0].name == "t"
        brokers.do("topic create t", 0.3)
    for each in (*ids, UUID(int=7)):
        assert fetch_by_id(talk, each).responses[0].partitions[0].error_code.name == "unknown_topic_id"
        assert talk.ask("Metadata", topics=[{"topic_id": each}]).topics[0].error_code.name == "unknown_topic_id"


def test_a_broker_that_does_not_lead_names_the_leader_and_its_address() -> None:
    talk = Brokers().dial("n2")
    topic_id = talk.ask("Metadata", topics=[{"name": "t"}]).topics[0].topic_id
    produced, fetched = talk.ask("Produce", **producing(batch(b"v"))), fetch_by_id(talk, topic_id)
    leaders = produced.responses[0].partition_responses[0], fetched.responses[0].partitions[0]
    assert [(each.current_leader.leader_id, each.current_leader.leader_epoch) for each in leaders] == [(1, 0)] * 2
    assert [(it.node_id, it.port) for each in (produced, fetched) for it in each.node_endpoints] == [(1, 9092)] * 2


def listed(talk, timestamp: int, version: int = 10, **fields) -> tuple[str, int, int]:
    topics = [{"name": "t", "partitions": [{"timestamp": timestamp, **fields}]}]
    (found,) = talk.ask("ListOffsets", version, topics=topics).topics[0].partitions
    return found.error_code.name, found.offset, found.leader_epoch


def test_a_consumer_learns_where_the_log_was_truncated_and_that_its_epoch_is_old() -> None:
    brokers = Brokers()
    brokers.dial().produce(batch(b"kept"))
    brokers.do("partition n1 app | n2 n3 c1")
    brokers.dial().produce(batch(b"lost"), acks=1)
    brokers.do("kill n1")
    brokers.do("heal", 3)
    talk = brokers.dial()
    talk.produce(batch(b"a", b"b"))

    def end_of(epoch: int, current: int) -> tuple[str, int, int]:
        topics = [{"topic": "t", "partitions": [{"leader_epoch": epoch, "current_leader_epoch": current}]}]
        (found,) = talk.ask("OffsetForLeaderEpoch", topics=topics).topics[0].partitions
        return found.error_code.name, found.leader_epoch, found.end_offset

    assert talk.ask("Metadata", topics=[{"name": "t"}]).topics[0].partitions[0].leader_epoch == 1
    assert [end_of(0, 1), end_of(1, -1), end_of(2, 1)] == [("none", 0, 1), ("none", 1, 3), ("none", -1, -1)]
    assert [end_of(0, 0)[0], end_of(0, 2)[0]] == ["fenced_leader_epoch", "unknown_leader_epoch"]
    assert [listed(talk, -2), listed(talk, -1)] == [("none", 0, 0), ("none", 3, 1)]
    assert listed(talk, -1, current_leader_epoch=0)[0] == "fenced_leader_epoch"
    topic_id = talk.ask("Metadata", topics=[{"name": "t"}]).topics[0].topic_id
    (found,) = fetch_by_id(talk, topic_id, fetch_offset=2, last_fetched_epoch=0).responses[0].partitions
    assert (found.diverging_epoch.epoch, found.diverging_epoch.end_offset) == (0, 1)


def test_offsets_are_listed_by_the_largest_timestamp_and_only_where_they_can_be_read() -> None:
    brokers = Brokers()
    talk = brokers.dial()
    talk.produce(batch(b"a", b"b", b"newest"))
    talk.produce(batch(b"c"))
    assert [listed(talk, each)[1] for each in (-3, -4, -5)] == [2, 0, -1]
    assert listed(talk, -3, version=6)[0] == "unsupported_version"
    brokers.do("cut n1 -> n2")
    talk.produce(batch(*[b"not committed"] * 5), acks=1)
    assert listed(talk, NOON + 4) == ("none", -1, -1)


def test_a_new_leader_names_no_end_until_its_high_watermark_has_caught_up() -> None:
    brokers = Brokers()
    brokers.dial().produce(batch(b"v"))
    brokers.do("cut n3 -> n2 of FetchRequest")
    brokers.do("kill n1", 1.8)
    talk = brokers.dial()
    assert [listed(talk, -1, each)[0] for each in (4, 5)] == ["leader_not_available", "offset_not_available"]
    brokers.do("heal", 3)
    assert listed(talk, -1) == ("none", 1, 1)


# ---------------------------------------------------------------- groups


def test_a_new_member_is_told_its_id_first_and_stays_one_member_on_another_connection() -> None:
    brokers = Brokers(nodes=1)
    talk = brokers.coordinator()
    told = talk.ask("JoinGroup", 9, **joining())
    assert (told.error_code.name, told.protocol_name) == ("member_id_required", None)
    talk.send(request("JoinGroup", 9, **joining(member_id=told.member_id)))
    brokers.wait(0.1)
    talk.close()
    joined = brokers.dial().ask("JoinGroup", 9, **joining(member_id=told.member_id))
    assert ([each.member_id for each in joined.members], joined.protocol_type) == ([told.member_id], "consumer")


def test_the_older_of_two_static_members_is_fenced_and_an_administrator_can_remove_the_newer() -> None:
    brokers = Brokers(nodes=1)
    older, newer = brokers.coordinator(), brokers.dial()
    member = {"group_id": "g", "group_instance_id": "pod", "generation_id": 1}
    member["member_id"] = older.ask("JoinGroup", 9, **joining(group_instance_id="pod")).member_id
    older.ask("SyncGroup", **member)
    assert newer.ask("JoinGroup", 9, **joining(group_instance_id="pod")).skip_assignment
    commit = older.ask("OffsetCommit", **member | committing(0), generation_id_or_member_epoch=1)
    answers = older.ask("Heartbeat", **member), commit.topics[0].partitions[0]
    assert [each.error_code.name for each in answers] == ["fenced_instance_id"] * 2
    left = older.ask("LeaveGroup", group_id="g", members=[{"group_instance_id": each} for each in ("other", "pod")])
    assert [each.error_code.name for each in left.members] == ["unknown_member_id", "none"]
    assert lookup.groups(brokers.world, "broker")["g"].members == {}


def test_a_loading_coordinator_answers_a_heartbeat_without_an_error() -> None:
    brokers = Brokers()
    talk = brokers.coordinator()
    member = {"group_id": "g", "generation_id": 1, "member_id": talk.ask("JoinGroup", **joining()).member_id}
    talk.ask("SyncGroup", **member)
    brokers.do("cut n1 -> n3 of FetchRequest")
    brokers.do("kill n2", 1.8)
    talk = brokers.dial("n3")
    errors = [talk.ask(api, **member).error_code.name for api in ("OffsetFetch", "Heartbeat", "SyncGroup")]
    assert errors == ["coordinator_load_in_progress", "none", "rebalance_in_progress"]


def test_the_first_group_finds_a_coordinator_while_a_broker_is_down() -> None:
    brokers = Brokers()
    brokers.do("kill n1", 2)
    assert brokers.coordinator().ask("JoinGroup", **joining()).generation_id == 1
    (record,) = lookup.newest_image(brokers.world, "broker").of_topic("__consumer_offsets")
    assert (record.replicas[-1], sorted(record.in_sync_replicas)) == ("n1", ["n2", "n3"])
    assert settled(brokers.run) == {}


# ---------------------------------------------------------------- transactions


@pytest.mark.parametrize("topics", [None, [{"name": "t", "partition_indexes": (0, 1)}]], ids=["all", "named"])
def test_only_an_offset_that_a_transaction_may_still_change_is_unstable(topics) -> None:
    brokers = Brokers("--partitions 2", nodes=1)
    talk, producer = brokers.coordinator(), Transactional(brokers)

    def fetched(require_stable: bool) -> dict[int, tuple[str, int, int]]:
        asked = [{"group_id": "g", "topics": topics}]
        (group,) = talk.ask("OffsetFetch", 9, groups=asked, require_stable=require_stable).groups
        assert group.error_code.name == "none"
        found = group.topics[0].partitions
        return {
            it.partition_index: (it.error_code.name, it.committed_offset, it.committed_leader_epoch) for it in found
        }

    partitions = [{"partition_index": each, "committed_offset": 1, "committed_leader_epoch": 0} for each in (0, 1)]
    talk.ask("OffsetCommit", group_id="g", topics=[{"name": "t", "partitions": partitions}])
    talk.ask("AddOffsetsToTxn", **producer.who, group_id="g")
    talk.ask("TxnOffsetCommit", **producer.who, **committing(5))
    assert fetched(False) == {0: ("none", 1, 0), 1: ("none", 1, 0)}
    assert fetched(True) == {0: ("unstable_offset_commit", -1, -1), 1: ("none", 1, 0)}
    producer.end(True)
    brokers.wait(0.1)
    assert fetched(True) == {0: ("none", 5, -1), 1: ("none", 1, 0)}


def test_a_producer_gets_its_next_epoch_once_however_often_it_asks_unless_it_is_fenced() -> None:
    brokers = Brokers(nodes=1)
    producer = Transactional(brokers)

    def bump(version: int = 5) -> tuple[str, int]:
        found = producer.coordinator.ask("InitProducerId", version, **producer.who, transaction_timeout=60_000)
        return found.error_code.name, found.producer_epoch

    assert [bump(), bump()] == [("none", 1)] * 2
    Transactional(brokers)
    assert [bump(3), bump(4)] == [("invalid_producer_epoch", -1), ("producer_fenced", -1)]


@pytest.mark.parametrize(("timeout", "complaints"), [(60_000, []), (1, ["lemmas", "liveness"])])
def test_a_transaction_that_a_program_leaves_open_fails_only_a_coordinator_that_overlooks_its_timeout(
    timeout: int, complaints: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(coordinator, "_abort_if_late", lambda state, transaction: None)
    brokers = Brokers(nodes=1)
    producer = Transactional(brokers, timeout)
    producer.begin()
    producer.produce(b"open")
    brokers.dial().produce(batch(b"behind it"))
    brokers.wait(0.3)
    assert list(settled(brokers.run)) == complaints


def test_a_duplicate_is_blamed_on_the_send_that_was_retried_and_not_on_an_equal_one() -> None:
    brokers = Brokers()
    brokers.dial().produce(batch(b"tick"))
    talk = brokers.dial()
    talk.send(request("Produce", **producing(batch(b"tick"))))
    talk.close()
    brokers.wait(0.1)
    brokers.dial().produce(batch(b"tick"))
    assert settled(brokers.run) == {
        "duplicate": "tick (send 2) is stored twice: at offset 1 of t/0 and at offset 2 of t/0"
    }

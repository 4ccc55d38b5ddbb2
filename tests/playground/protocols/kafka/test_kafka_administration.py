"""The requests of administrators: settings, partitions, records, groups, leaders and reassignments."""

from __future__ import annotations

import pytest
from helpers.broker.kafka_talk import ALL_OF_T, Brokers, T, batch, committing, joining
from helpers.dialing import settled

from playground.systems.broker import lookup

TOPIC_T = {"resource_type": 2, "resource_name": "t"}
SET, DELETE, APPEND, SUBTRACT = range(4)


def own_settings(talk) -> dict[str, str]:
    (result,) = talk.ask("DescribeConfigs", resources=[{**TOPIC_T, "configuration_keys": None}]).results
    return {each.name: each.value for each in result.configs if each.config_source == 1}


def alter(talk, *changes: tuple[int, str, str | None], api: str = "IncrementalAlterConfigs", **fields) -> str:
    configs = [{"config_operation": operation, "name": name, "value": value} for operation, name, value in changes]
    return talk.ask(api, resources=[{**TOPIC_T, "configs": configs}], **fields).responses[0].error_code.name


def test_settings_are_described_as_they_were_set_and_return_to_their_defaults() -> None:
    brokers = Brokers()
    talk = brokers.dial("n3")
    changes = (SET, "retention.ms", "-1"), (SET, "compression.type", "lz4"), (APPEND, "cleanup.policy", "compact")
    assert (alter(talk, *changes, validate_only=True), own_settings(talk)) == ("none", {})
    assert alter(talk, *changes, (SET, "max.message.bytes", "100")) == "none"
    expected = {"retention.ms": "-1", "compression.type": "lz4", "cleanup.policy": "delete,compact"}
    assert own_settings(talk) == expected | {"max.message.bytes": "100"}
    assert brokers.dial().produce(batch(bytes(100)))[0] == "message_too_large"
    alter(talk, (DELETE, "max.message.bytes", None), (DELETE, "compression.type", None))
    alter(talk, (SUBTRACT, "cleanup.policy", "delete"))
    assert own_settings(talk) == {"retention.ms": "-1", "cleanup.policy": "compact"}
    alter(talk, (SET, "segment.ms", "60000"), api="AlterConfigs")
    assert own_settings(talk) == {"segment.ms": "60000"}
    wrong = (
        (SET, "colour", "red"),
        (SET, "compression.type", "rar"),
        (APPEND, "segment.ms", "1"),
        (SET, "flush.ms", "x"),
    )
    assert {alter(talk, each) for each in (*wrong, (SET, "min.insync.replicas", "0"))} == {"invalid_config"}


def test_a_broker_describes_its_settings_in_the_names_and_units_of_kafka() -> None:
    wanted = {"num.partitions": "1", "log.retention.ms": "604800000", "group.min.session.timeout.ms": "600"}
    resources = [{"resource_type": 4, "resource_name": each, "configuration_keys": tuple(wanted)} for each in "19"]
    known, unknown = Brokers(nodes=1).dial().ask("DescribeConfigs", resources=resources).results
    assert ({each.name: each.value for each in known.configs}, unknown.error_code.name) == (wanted, "invalid_request")


def test_a_new_topic_is_described_in_the_reply() -> None:
    talk = Brokers().dial()
    topic = {"name": "u", "num_partitions": 2, "replication_factor": -1}
    (found,) = talk.ask("CreateTopics", topics=[{**topic, "configs": [{"name": "flush.ms", "value": "5"}]}]).topics
    assert found.topic_id == talk.ask("Metadata", topics=[topic]).topics[0].topic_id is not None
    assert (found.num_partitions, found.replication_factor) == (2, 3)
    assert [(each.name, each.value) for each in found.configs if each.config_source == 1] == [("flush.ms", "5")]


def test_a_topic_gains_partitions_which_are_described_in_pages() -> None:
    brokers = Brokers()
    talk = brokers.coordinator()

    def grow(count: int, *assignments: tuple[int, ...], name: str = "t", **fields) -> str:
        topic = {"name": name, "count": count, "assignments": [{"broker_ids": each} for each in assignments] or None}
        return talk.ask("CreatePartitions", topics=[topic], **fields).results[0].error_code.name

    assert [grow(9, validate_only=True), grow(2, (3, 2, 1)), grow(3)] == ["none"] * 3
    assert {grow(3), grow(2), grow(0), grow(201)} == {"invalid_partitions"}
    assert {grow(4, (1, 2)), grow(4, (1, 2, 7)), grow(5, (1, 2, 3))} == {"invalid_replica_assignment"}
    assert grow(9, name="__consumer_offsets") == "invalid_topic_exception"
    first = talk.ask("DescribeTopicPartitions", response_partition_limit=3)
    cursor = {"topic_name": first.next_cursor.topic_name, "partition_index": first.next_cursor.partition_index}
    last = talk.ask("DescribeTopicPartitions", response_partition_limit=3, cursor=cursor)
    pages = [
        [(it.name, each.partition_index) for it in page.topics for each in it.partitions] for page in (first, last)
    ]
    assert (pages, last.next_cursor) == ([[("__consumer_offsets", 0), ("t", 0), ("t", 1)], [("t", 2)]], None)
    assert first.topics[1].partitions[1].replica_nodes == (3, 2, 1)


def test_records_are_deleted_on_every_replica_before_the_reply() -> None:
    brokers = Brokers()
    talk = brokers.dial()
    talk.produce(batch(b"a", b"b", b"c"))

    def delete(offset: int) -> tuple[str, int]:
        topics = [{"name": "t", "partitions": [{"offset": offset}]}]
        (found,) = talk.ask("DeleteRecords", topics=topics, timeout=5000).topics[0].partitions
        return found.error_code.name, found.low_watermark

    assert [delete(2), delete(1), delete(4), delete(-1)] == [
        ("none", 2),
        ("none", 2),
        ("offset_out_of_range", -1),
        ("none", 3),
    ]
    assert {each.replicas[T].log.start_offset for each in lookup.brokers(brokers.world, "broker").values()} == {3}
    assert settled(brokers.run) == {}


@pytest.mark.parametrize("offset", [3, -1])
def test_a_new_leader_deletes_records_that_its_high_watermark_has_not_reached_yet(offset: int) -> None:
    brokers = Brokers()
    brokers.do("slow n1 -> n2 50ms")
    assert brokers.dial().produce(batch(b"a", b"b", b"c")) == ("none", 0)
    for fault in ("cut n1 -> n2", "kill n1", "slow n3 -> n2 300ms of FetchRequest"):
        brokers.do(fault)
    while not (replica := lookup.brokers(brokers.world, "broker")["n2"].replicas[T]).leading:
        brokers.wait(0.01)
    assert replica.high_watermark == 0
    topics = [{"name": "t", "partitions": [{"offset": offset}]}]
    (found,) = brokers.dial("n2").ask("DeleteRecords", topics=topics, timeout=5000).topics[0].partitions
    assert (found.error_code.name, found.low_watermark) == ("none", 3)


def test_a_group_is_deleted_only_without_members_and_stays_deleted_under_the_next_coordinator() -> None:
    brokers = Brokers()
    talk = brokers.coordinator()
    talk.ask("OffsetCommit", **committing(1))
    member = {"group_id": "g", "generation_id": 1, "member_id": talk.ask("JoinGroup", **joining()).member_id}
    talk.ask("SyncGroup", **member, assignments=[{**member, "assignment": ALL_OF_T}])

    def delete() -> str:
        return talk.ask("DeleteGroups", groups_names=("g",)).results[0].error_code.name

    def states(*wanted: str) -> list[str]:
        return [each.group_state for each in talk.ask("ListGroups", states_filter=wanted).groups]

    refused = talk.ask("OffsetDelete", **committing(1)).topics[0].partitions[0].error_code.name
    assert (delete(), refused) == ("non_empty_group", "group_subscribed_to_topic")
    assert (states(), states("STABLE"), states("Empty")) == (["Stable"], ["Stable"], [])
    talk.ask("LeaveGroup", 1, **member)
    assert delete() == "none"
    brokers.do("kill n2", 3)
    talk = brokers.coordinator()
    assert (delete(), states()) == ("group_id_not_found", [])
    assert talk.ask("OffsetFetch", group_id="g", topics=None).topics == ()


def test_a_simulated_consumer_may_begin_anew_where_its_offsets_were_deleted() -> None:
    brokers = Brokers(nodes=1)
    brokers.dial().produce(batch(b"a"))
    talk = brokers.coordinator()
    talk.ask("OffsetCommit", **committing(9))
    assert talk.ask("OffsetDelete", **committing(0)).topics[0].partitions[0].error_code.name == "none"
    brokers.do("group g add c1 t", 2)
    assert (lookup.groups(brokers.world, "broker")["g"].offsets[T].offset, settled(brokers.run)) == (1, {})


def test_a_move_is_listed_while_it_lasts_and_the_preferred_leader_can_be_elected_afterwards() -> None:
    brokers = Brokers("--replicas 1")
    brokers.do("kill n3", 2)
    talk = brokers.dial()

    def move(*replicas: int) -> str:
        topics = [{"name": "t", "partitions": [{"replicas": replicas}]}]
        return talk.ask("AlterPartitionReassignments", topics=topics).responses[0].partitions[0].error_code.name

    def elect(partitions) -> list[str]:
        results = talk.ask("ElectLeaders", topic_partitions=partitions).replica_election_results
        return [each.error_code.name for topic in results for each in topic.partition_result]

    assert [each.broker_id for each in talk.ask("DescribeCluster").brokers] == [1, 2]
    assert [it.is_fenced for it in talk.ask("DescribeCluster", include_fenced_brokers=True).brokers] == [0, 0, 1]
    assert (move(7), move(), move(3, 1)) == ("invalid_replica_assignment",) * 2 + ("none",)
    (moving,) = talk.ask("ListPartitionReassignments", topics=None).topics[0].partitions
    assert (moving.replicas, moving.adding_replicas, elect(None)) == ((3, 1), (3,), ["preferred_leader_not_available"])
    brokers.do("restart n3", 3)
    assert talk.ask("ListPartitionReassignments", topics=None).topics == ()
    named = [{"topic": "t", "partitions": (0,)}]
    assert (elect(None), elect(None), elect(named)) == (["none"], [], ["election_not_needed"])


def test_a_request_that_was_passed_on_to_a_dead_controller_reaches_the_next() -> None:
    brokers = Brokers()
    (controller,) = lookup.controllers(brokers.world, "broker")
    talk = brokers.dial("n2" if controller == "n1" else "n1")
    brokers.do(f"kill {controller}")
    assert talk.ask("DeleteTopics", topic_names=("t",)).responses[0].error_code.name == "none"


# ---------------------------------------------------------------- what kafka-reassign-partitions sends


def alter_broker(talk, broker: str, name: str, value: str | None) -> str:
    configs = [{"name": name, "value": value, "config_operation": DELETE if value is None else SET}]
    resource = {"resource_type": 4, "resource_name": broker, "configs": configs}
    return talk.ask("IncrementalAlterConfigs", resources=[resource]).responses[0].error_code.name


def move(talk, replicas: tuple[int, ...], **fields) -> str:
    topics = [{"name": "t", "partitions": [{"replicas": replicas}]}]
    return talk.ask("AlterPartitionReassignments", topics=topics, **fields).responses[0].partitions[0].error_code.name


def test_a_broker_lists_its_replicas_in_its_one_log_directory() -> None:
    brokers = Brokers("--replicas 1")
    talk, data = brokers.dial(), batch(b"a", b"b")
    talk.produce(data)
    (found,) = talk.ask("DescribeLogDirs", topics=None).results
    assert [(it.name, it.partitions[0].partition_size) for it in found.topics] == [("t", len(data))]
    assert brokers.dial("n2").ask("DescribeLogDirs", topics=None).results[0].topics == ()
    for path, error in ((found.log_dir, "none"), ("/elsewhere", "log_dir_not_found")):
        moved = talk.ask("AlterReplicaLogDirs", dirs=[{"path": path, "topics": [{"name": "t", "partitions": (0,)}]}])
        assert moved.results[0].partitions[0].error_code.name == error


@pytest.mark.parametrize(("throttled", "is_moving"), [("0:2", True), ("*", True), ("0:3", False)])
def test_a_throttle_slows_the_replicas_that_the_topic_names(throttled: str, is_moving: bool) -> None:
    brokers = Brokers("--replicas 1")
    talk = brokers.dial()
    for _ in range(5):
        talk.produce(batch(bytes(5_000)))
    assert alter_broker(talk, "2", "follower.replication.throttled.rate", "1000") == "none"
    assert alter(talk, (SET, "follower.replication.throttled.replicas", throttled)) == "none"
    assert move(talk, (2,)) == "none"
    brokers.wait(1)
    assert bool(talk.ask("ListPartitionReassignments", topics=None).topics) is is_moving


def test_a_move_can_be_forbidden_to_change_the_number_of_replicas() -> None:
    talk = Brokers("--replicas 1").dial()
    assert move(talk, (1, 2), allow_replication_factor_change=False) == "invalid_replication_factor"
    assert move(talk, (2,), allow_replication_factor_change=False) == "none"


def test_a_broker_refuses_a_setting_that_would_not_have_its_effect() -> None:
    talk, name = Brokers().dial(), "num.io.threads"
    resources = [{"resource_type": 4, "resource_name": "1", "configuration_keys": (name,)}]
    assert alter_broker(talk, "", "min.insync.replicas", "2") == "invalid_request"
    for broker, value, expected in (("", "5", ("5", 3)), ("1", "6", ("6", 2)), ("1", None, ("5", 3))):
        assert alter_broker(talk, broker, name, value) == "none"
        (found,) = talk.ask("DescribeConfigs", resources=resources).results[0].configs
        assert (found.value, found.config_source) == expected

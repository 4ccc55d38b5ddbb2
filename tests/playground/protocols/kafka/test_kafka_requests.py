"""What the gateway and the brokers make of single requests, and what the checks make of that."""

from __future__ import annotations

import struct

import pytest
from helpers.broker.kafka_talk import (
    ALL_OF_T,
    APIS,
    NOON,
    TO_T,
    Brokers,
    T,
    Transactional,
    batch,
    committing,
    fetching,
    joining,
    producing,
    records_in,
    request,
    response,
)
from helpers.dialing import settled
from kio.schema.errors import ErrorCode
from msgspec.structs import replace

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.replication import fetch
from playground.serve.gateway import framed
from playground.system_api.planted_bugs.mutation import Mutation, planted
from playground.systems.broker import lookup
from playground.systems.broker.checks import groups, stalled_readers
from playground.systems.broker.checks.planted_bugs import COLLECTION

pytestmark = pytest.mark.slow

ONCE = {"producer": (900, 0), "sequence": 0}


def test_every_error_has_a_code_in_kafka() -> None:
    assert [each for each in Error if each.name.lower() not in ErrorCode.__members__] == []


def test_every_version_that_is_offered_is_answered() -> None:
    brokers = Brokers()
    talk = brokers.dial()
    offered = {each.api_key: (each.min_version, each.max_version) for each in talk.ask("ApiVersions").api_keys}
    bodies = {"Produce": producing(batch(b"v")), "Fetch": fetching(), "OffsetCommit": committing(0)}
    for name, api in APIS.items():
        oldest, newest = offered[api.key]
        for version in range(oldest, newest + 1):
            (brokers.dial() if api.refusal else talk).ask(name, version, **bodies.get(name, {}))
    assert talk.values() == [b"v"] * 9


def test_an_unknown_version_of_api_versions_gets_version_0_and_any_other_ends_the_connection() -> None:
    talk = Brokers().dial()
    talk.send(framed(struct.pack(">hhi", 18, 99, 7)))
    found = response("ApiVersions", 0, talk.read())
    assert (found.error_code, len(found.api_keys)) == (35, len(APIS))
    talk.send(request("Produce", 12))
    assert (talk.read(), talk.hung_up.why) == (b"", "Produce is served in versions 3 to 11, not 12")


# ---------------------------------------------------------------- records


@pytest.mark.parametrize("codec", range(5), ids=["plain", "gzip", "snappy", "lz4", "zstd"])
def test_a_batch_comes_back_byte_for_byte_with_its_offset_and_leader_epoch(codec: int) -> None:
    brokers, sent = Brokers(), batch(b"x" * 100_000, b"\xff\x1b[2J", None, b"", codec=codec)
    assert [brokers.dial().produce(sent) for _ in range(2)] == [("none", 0), ("none", 4)]
    brokers.do("kill n1", 2)
    assert brokers.dial().fetch(5).records == (4).to_bytes(8) + sent[8:12] + bytes(4) + sent[16:]
    assert settled(brokers.run) == {}


def test_real_and_simulated_clients_read_each_other() -> None:
    brokers = Brokers()
    brokers.do("produce t a simulated", 0.5)
    brokers.dial().produce(batch("réal".encode(), b"\0bin"))
    assert brokers.dial().values() == [b"simulated", "réal".encode(), b"\0bin"]
    asked = brokers.session.do("consume t/0").request_id
    brokers.wait(0.5)
    assert [each.value[:5] for each in brokers.session.outcome(asked).records] == ["simul", "réal", ".bin#"]


def test_compaction_keeps_the_offsets_times_and_headers_of_what_is_left() -> None:
    brokers = Brokers("--cleanup compact --segment-bytes 64")
    talk = brokers.dial()
    assert talk.produce(batch(b"v", key=None)) == ("invalid_record", -1)
    talk.produce(batch((b"a", b"old" * 99), (b"b", b"kept"), (b"a", b"new"), codec=1))
    talk.produce(batch(b"last"))
    brokers.wait(2)
    found = [
        (each.offset, each.timestamp - NOON, each.value, each.headers) for each in records_in(talk.fetch().records)
    ]
    assert found == [(*each, [("h", b"1")]) for each in [(1, 1, b"kept"), (2, 2, b"new"), (3, 0, b"last")]]
    assert settled(brokers.run) == {}


def test_records_are_found_by_their_real_date_and_grow_old_from_their_arrival() -> None:
    brokers = Brokers(retention_time=1_000_000, segment_bytes=64)
    talk = brokers.dial()

    def listed(timestamp: int) -> tuple[int, int]:
        (topic,) = talk.ask("ListOffsets", topics=[{"name": "t", "partitions": [{"timestamp": timestamp}]}]).topics
        return topic.partitions[0].offset, topic.partitions[0].timestamp

    talk.produce(batch(b"a", b"b"))
    talk.produce(batch(b"c"))
    assert [listed(each) for each in (-2, -1, NOON + 1, NOON + 2)] == [(0, -1), (3, -1), (1, NOON + 1), (-1, -1)]
    brokers.wait(3)
    assert (listed(-2), talk.fetch().error_code.name) == ((3, -1), "offset_out_of_range")


def test_a_fetch_waits_for_its_minimum_and_stops_at_its_maximum() -> None:
    brokers = Brokers()
    writer, reader = brokers.dial(), brokers.dial()
    writer.produce(batch(b"a"))
    reader.send(request("Fetch", **fetching(min_bytes=100, max_wait=9000)))
    assert reader.read(1_000_000) == b""
    writer.produce(batch(b"b"))
    assert reader.read(50_000) != b""
    assert reader.values(limit=1) == [b"a"]


def test_records_with_acks_0_get_no_reply_and_at_the_wrong_broker_end_the_connection() -> None:
    brokers = Brokers()
    right, wrong = brokers.dial(), brokers.dial("n2")
    for talk in (right, wrong):
        talk.send(request("Produce", **producing(batch(b"v"), acks=0)))
        assert talk.read(100_000) == b""
    assert (right.values(), wrong.hung_up.why, settled(brokers.run)) == ([b"v"], "", {})


# ---------------------------------------------------------------- faults


def lose_a_response(brokers: Brokers, sent: bytes):
    talk = brokers.dial()
    brokers.do("cut n1 -> app")
    talk.send(request("Produce", **producing(sent)))
    brokers.wait(0.1)
    brokers.do("heal")
    return talk


def test_the_gateway_repeats_an_idempotent_batch_and_so_may_its_client() -> None:
    brokers, sent = Brokers(), batch(b"v", **ONCE)
    talk = lose_a_response(brokers, sent)
    assert talk.read() != b""
    assert (talk.produce(sent), talk.values(), settled(brokers.run)) == (("none", 0), [b"v"], {})


def test_a_leader_that_ignores_sequences_is_caught() -> None:
    with planted(next(each for each in COLLECTION.mutations if each.name == "sequence-not-compared")):
        brokers = Brokers()
        lose_a_response(brokers, batch(b"v", **ONCE)).read()
        assert list(settled(brokers.run)) == ["duplicate", "lemmas"]


def test_without_idempotence_a_lost_response_ends_the_connection_and_the_retry_is_a_duplicate() -> None:
    brokers = Brokers()
    talk = lose_a_response(brokers, batch(b"v"))
    assert (talk.read(40_000_000), talk.hung_up.why) == (b"", "")
    assert brokers.dial().produce(batch(b"v", b"newer")) == ("none", 1)
    assert (list(settled(brokers.run)), brokers.session.ledgers["broker"].count_duplicates("t")) == (["duplicate"], 1)


def test_a_record_that_only_the_dead_leader_had_is_reported_as_lost() -> None:
    brokers = Brokers()
    brokers.do("partition n1 app | n2 n3 c1")
    assert brokers.dial().produce(batch(b"precious"), acks=1) == ("none", 0)
    brokers.do("kill n1", 3)
    assert "precious was acknowledged at offset 0 of t/0" in settled(brokers.run)["lost-write"]


def test_a_world_with_requests_under_way_can_be_copied() -> None:
    brokers = Brokers()
    brokers.dial().send(request("Produce", **producing(batch(b"v"))))
    brokers.wait(0.001)
    copy = brokers.session.fork()
    copy.run_until(copy.world.now + 100_000)
    assert [each.machine("app", "broker").view().produced_records for each in (brokers.world, copy.world)] == [0, 1]


# ---------------------------------------------------------------- topics


def test_any_broker_takes_new_topics_and_each_gets_its_own_verdict() -> None:
    brokers = Brokers()
    talk = brokers.dial("n2" if lookup.controllers(brokers.world, "broker") == ("n1",) else "n1")
    cases = {
        "none": {"assignments": [{"broker_ids": (3, 1)}], "configs": [{"name": "retention.ms", "value": "5"}]},
        "topic_already_exists": {"name": "t"},
        "invalid_topic_exception": {"name": "a b"},
        "invalid_partitions": {"num_partitions": 1 << 30},
        "invalid_replication_factor": {"replication_factor": 4},
        "invalid_replica_assignment": {"assignments": [{"broker_ids": (1, 1)}]},
        "invalid_config": {"configs": [{"name": "colour", "value": "red"}]},
    }
    topics = [{"name": name, "num_partitions": -1, "replication_factor": -1, **each} for name, each in cases.items()]
    for validate_only in (True, False):
        found = talk.ask("CreateTopics", topics=topics, validate_only=validate_only).topics
        assert [each.error_code.name for each in found] == list(cases)
    listed = talk.ask("Metadata", topics=None).topics
    assert {each.name: each.partitions[0].replica_nodes for each in listed} == {"t": (1, 2, 3), "none": (3, 1)}
    assert lookup.newest_image(brokers.world, "broker").topics["none"].config.retention_time == 5_000


def test_a_topic_is_created_by_asking_for_it_only_if_the_client_allows_that() -> None:
    brokers = Brokers(auto_create_topics_enable=True)
    for name, allowed in (("yes", True), ("no", False)):
        brokers.dial().ask("Metadata", topics=[{"name": name}], allow_auto_topic_creation=allowed)
    brokers.wait(0.3)
    assert lookup.topics(brokers.world, "broker") == ("t", "yes")


# ---------------------------------------------------------------- groups


def committed(talk) -> list[tuple[int, str]]:
    topics = talk.ask("OffsetFetch", group_id="g", topics=None).topics
    return [(each.committed_offset, each.metadata) for topic in topics for each in topic.partitions]


def test_what_members_say_to_each_other_passes_unchanged_and_outlives_the_coordinator() -> None:
    brokers = Brokers()
    talk = brokers.coordinator()
    joined = talk.ask("JoinGroup", **joining("my group"))
    member = {"group_id": "my group", "generation_id": 1, "member_id": joined.member_id}
    assert [each.metadata for each in joined.members] == [TO_T]
    assert talk.ask("SyncGroup", **member, assignments=[{**member, "assignment": ALL_OF_T}]).assignment == ALL_OF_T
    other = talk.ask("JoinGroup", **joining("my group", protocol_type="connect"))
    assert other.error_code.name == "inconsistent_group_protocol"
    brokers.do("kill n2", 2)
    talk = brokers.coordinator()
    group, unknown = talk.ask("DescribeGroups", groups=("my group", "other")).groups
    assert (group.group_state, unknown.group_state) == ("Stable", "Dead")
    assert [(it.client_id, it.member_metadata, it.member_assignment) for it in group.members] == [
        ("test", TO_T, ALL_OF_T)
    ]
    assert [(each.group_id, each.protocol_type) for each in talk.ask("ListGroups").groups] == [("my group", "consumer")]


def test_a_simulated_leader_assigns_partitions_to_a_real_member() -> None:
    brokers = Brokers("--partitions 2")
    brokers.do("group g add c1 t", 2)
    talk = brokers.coordinator()
    joined = talk.ask("JoinGroup", **joining())
    found = talk.ask("SyncGroup", group_id="g", generation_id=joined.generation_id, member_id=joined.member_id)
    assert found.assignment == b"\0\0" + b"\0\0\0\1\0\1t\0\0\0\1\0\0\0\1" + b"\xff" * 4


@pytest.mark.parametrize(("assignment", "check"), [(ALL_OF_T, groups.ONE_OWNER), (b"", groups.NO_ORPHANS)])
def test_a_real_leader_that_assigns_a_partition_to_all_or_to_none_is_caught(
    assignment: bytes, check: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(groups, "REAL_METADATA_AGE", 0)
    brokers = Brokers(nodes=1)
    talk = brokers.coordinator()
    brokers.do("group g add c1 t")
    joined = talk.ask("JoinGroup", **joining(session_timeout=1_000))
    member = {"group_id": "g", "generation_id": 1, "member_id": joined.member_id}
    parts = [{"member_id": each.member_id, "assignment": assignment} for each in joined.members]
    talk.ask("SyncGroup", **member, assignments=parts)
    for _ in range(4):
        brokers.wait(0.5)
        talk.ask("Heartbeat", **member)
    assert list(settled(brokers.run)) == [check]


@pytest.mark.parametrize(("withheld", "check"), [(0, None), (1, "unseen"), (2, "no-stalled-reader")])
def test_a_broker_that_withholds_batches_from_a_real_consumer_is_caught(
    withheld: int, check: str | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    def planted(*arguments, batches=fetch._batches):
        found = batches(*arguments)
        return replace(found, batches=found.batches[withheld:])

    monkeypatch.setattr(fetch, "_batches", planted)
    monkeypatch.setattr(stalled_readers, "REAL_CONSUMER_TIMEOUT", 1_000_000)
    brokers = Brokers(nodes=1)
    talk = brokers.dial()
    assert [talk.produce(batch(each))[1] for each in (b"a", b"b")] == [0, 1]
    for _ in range(8):
        talk.ask("Fetch", **fetching())
        brokers.wait(1)
    assert list(settled(brokers.run)) == ([check] if check else [])


def test_offsets_keep_their_metadata_may_be_set_back_and_go_with_their_topic() -> None:
    brokers = Brokers()
    talk = brokers.coordinator()
    for value in (b"first", b"second"):
        assert (brokers.dial().produce(batch(value)), brokers.dial().values()) == (("none", 0), [value])
        asked = committing(1), committing(0, "a\nnote"), committing(1, "x" * 5000), committing(1, topic="nowhere")
        errors = [talk.ask("OffsetCommit", **each).topics[0].partitions[0].error_code.name for each in asked]
        assert errors == ["none", "none", "offset_metadata_too_large", "unknown_topic_or_partition"]
        assert committed(talk) == [(0, "a\nnote")]
        talk.ask("DeleteTopics", topic_names=("t",))
        brokers.do("topic create t", 0.3)
        assert committed(talk) == []
    assert settled(brokers.run) == {}


# ---------------------------------------------------------------- transactions


@pytest.mark.parametrize("version", [1, 2])
def test_a_producer_keeps_its_epoch_and_cannot_write_outside_a_transaction(version: int) -> None:
    brokers = Brokers(transaction_version=version)
    producer = Transactional(brokers)
    for commits in (True, False, True):
        assert producer.produce(b"stray") == "transaction_abortable"
        producer.begin()
        assert (producer.produce(b"same"), producer.produce(None), producer.end(commits)) == ("none",) * 3
    brokers.wait(0.1)
    found = producer.leader.fetch(isolation_level=1)
    assert (found.last_stable_offset, [each.first_offset for each in found.aborted_transactions]) == (9, [3])
    assert settled(brokers.run) == {}


def test_a_late_copy_of_a_marker_does_not_end_the_next_transaction() -> None:
    brokers = Brokers("--replicas 1", transaction_topic_replication_factor=1)
    producer = Transactional(brokers)
    brokers.do("slow n2 -> n1 250ms")
    producer.begin()
    producer.produce(b"first")
    producer.end(True)
    producer.begin()
    producer.produce(b"second")
    brokers.wait(1)
    assert [each.control for each in lookup.leading_replica(brokers.world, "broker", T).log.batches] == [
        "",
        "COMMIT",
        "",
    ]


def test_a_fenced_producer_hears_so_in_the_words_of_its_version() -> None:
    brokers = Brokers()
    zombie = Transactional(brokers)
    zombie.begin()
    zombie.produce(b"early")
    Transactional(brokers)
    found = zombie.produce(b"late"), zombie.end(True, 1), zombie.end(True, 2)
    assert (found, settled(brokers.run)) == (("invalid_producer_epoch",) * 2 + ("producer_fenced",), {})


def test_a_broker_that_does_not_name_aborted_transactions_is_caught() -> None:
    silent = Mutation(
        name="aborted-not-named",
        forgets="A fetch does not list the aborted transactions.",
        breaks="Consumers of committed records read aborted ones.",
        source="KIP-98",
        rule=rules.DECIDE,
        target="algorithms.broker.replication.fetch:_batches",
        old="if request.read_committed and batches:",
        new="if False:",
        checks=("aborted-read",),
    )
    with planted(silent):
        brokers = Brokers()
        producer = Transactional(brokers)
        producer.begin()
        producer.produce(b"v")
        producer.end(False)
        brokers.wait(0.1)
        producer.leader.fetch(isolation_level=1)
        assert tuple(settled(brokers.run)) == silent.checks

"""Hostile bytes end their own connection at worst: no machine crashes, and other clients carry on."""

from __future__ import annotations

import dataclasses
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import product
from uuid import UUID

import google_crc32c
import pytest
from helpers.broker.kafka_talk import (
    ALL_OF_T,
    APIS,
    TO_T,
    Brokers,
    batch,
    committing,
    element_of,
    fetching,
    joining,
    producing,
    records_in,
    request,
    response,
    structure_of,
)
from helpers.tiers import cases
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis import strategies as st
from kio.index import load_request_schema

from playground.protocols.kafka.batches import BadBatch, BatchReader, summary, write_batch
from playground.protocols.kafka.call import uuid_of
from playground.protocols.kafka.groups import SWAPPED
from playground.serve.gateway import framed


def conversation() -> tuple[bytes, ...]:
    return (
        request("ApiVersions", client_software_name="test"),
        request("Metadata", topics=[{"name": "t"}]),
        request("Produce", **producing(batch(b"v"))),
        request("Fetch", **fetching()),
        request("JoinGroup", **joining()),
        request("OffsetCommit", **committing(1)),
        request("TxnOffsetCommit", **committing(1)),
        request(
            "CreateTopics", topics=[{"name": "u", "num_partitions": 1, "replication_factor": 1}], validate_only=True
        ),
        request("Fetch", 17, topics=[{"topic_id": uuid_of(1), "partitions": [{}]}], replica_state={"replica_id": 1}),
        request("SyncGroup", group_id="g", assignments=[{"assignment": ALL_OF_T}]),
        request("DescribeTopicPartitions", topics=[{"name": "t"}], cursor={"topic_name": "t"}),
        request("DescribeConfigs", resources=[{"resource_type": 2, "resource_name": "t"}]),
    )


@contextmanager
def beside_a_bystander() -> Iterator[Brokers]:
    """One broker, so that every request reaches its leader or coordinator."""
    brokers = Brokers(nodes=1, group_initial_rebalance_delay=0)
    brokers.do("topic create bystander", 0.1)
    brokers.coordinator(1)
    bystander = brokers.coordinator()
    yield brokers
    brokers.wait(2)
    assert bystander.produce(batch(b"v"), topic="bystander") == ("none", 0)
    assert bystander.values(topic="bystander") == [b"v"]
    assert [each.name for each in brokers.run.result().checks if each.verdict == "fail"] == []


@pytest.mark.parametrize("first", cases(slow=[0], long=[1]))
def test_requests_that_are_cut_or_changed_anywhere_harm_nobody(first: int) -> None:
    with beside_a_bystander() as brokers:
        talk = brokers.dial("n1")
        for frame in (each[4:] for each in conversation()):
            for at in range(first, len(frame), 2):
                for bad in (frame[:at], *(frame[:at] + byte + frame[at + 1 :] for byte in (b"\x7f", b"\xff"))):
                    talk.send(framed(bad))
                    if not talk.read(10_000):
                        talk.close()
                        talk = brokers.dial("n1")


@pytest.mark.parametrize(
    ("sent", "why"),
    [
        (b"GET / HTTP/1.1\r\n", "a frame of 1,195,725,856 bytes, and the limit is 8,388,608"),
        (framed(b""), "a request of 0 bytes is too short for its header"),
        (framed(struct.pack(">hhi", 17, 1, 7)), "Kafka's API 17 is not served"),
        (request("Metadata", 1)[:-4] + b"\x7f\xff\xff\xff", "a request lists more than 10,000 things"),
        (request("Heartbeat", group_id="\x1b[2J"), "group_id must be at most 4,096 printable characters"),
        (request("DeleteTopics", 3, topic_names=None), "topic_names of DeleteTopicsRequest is null"),
    ],
    ids=["http", "empty", "sasl", "huge array", "escape", "null"],
)
def test_a_connection_that_breaks_the_protocol_is_closed_with_the_reason(sent: bytes, why: str) -> None:
    talk = Brokers(nodes=1).dial()
    talk.send(sent)
    assert (talk.read(), talk.hung_up.why) == (b"", why)


@pytest.mark.slow
@pytest.mark.parametrize("assignor", ["range", "round_robin", "sticky", "cooperative_sticky"])
@pytest.mark.parametrize("leads", [False, True])
def test_a_simulated_consumer_outlasts_a_member_that_invents_partitions(assignor: str, leads: bool) -> None:
    brokers = Brokers("--partitions 2", nodes=1, client={"partition_assignment_strategy": assignor})
    invented = struct.pack(">ih1siiiihii", 2, 1, b"t", 3, -1, 0, 99, 0, 1, 5)
    subscription = struct.pack(">hih1shi", 1, 2, 1, b"t", 0, -1) + invented
    talk, join = (
        brokers.coordinator(),
        joining("g", SWAPPED.get(assignor, assignor), subscription, session_timeout=1000),
    )
    brokers.do("group g add c1 t", 0 if leads else 0.1)
    joined = talk.ask("JoinGroup", **join)
    parts = [{"member_id": it.member_id, "assignment": bytes(2) + invented + bytes(4)} for it in joined.members]
    talk.ask("SyncGroup", group_id="g", generation_id=1, member_id=joined.member_id, assignments=parts)
    brokers.do("produce t k v", 5)
    assert (len(parts), brokers.world.machine("c1", "broker").view().consumed_records > 0) == (2 * leads, True)


def values_of(field) -> st.SearchStrategy:
    kind = field.metadata.get("kafka_type")
    if kind is None:
        one = bodies_of(element_of(field) or structure_of(field))
    elif kind == "uuid":
        one = st.sampled_from([None, uuid_of(1), uuid_of(1), uuid_of(99), UUID(int=1), UUID(int=(1 << 128) - 1)])
    elif kind == "string":
        one = st.sampled_from(["t", "t", "t", "", "a b", "__consumer_offsets", "retention.ms", "consumer", "é" * 4000])
    elif kind in ("bytes", "records"):
        one = st.sampled_from([batch(b"v"), TO_T, ALL_OF_T]) | st.binary(max_size=20)
    elif kind == "bool":
        one = st.booleans()
    else:
        edge = 1 << (int(kind.removeprefix("int")) - 1 if kind.startswith("int") else 31)
        one = st.sampled_from([0, 0, 0, 1, -1, -2, min(1000, edge - 1), edge - 1, -edge])
    return st.lists(one, max_size=2) if element_of(field) else one


def bodies_of(schema) -> st.SearchStrategy:
    return st.fixed_dictionaries({each.name: values_of(each) for each in dataclasses.fields(schema)})


@st.deferred
def absurd_requests() -> st.SearchStrategy:
    """Deferred, because loading the schemas takes a second."""
    return st.one_of(
        st.tuples(st.just(name), st.just(version), bodies_of(load_request_schema(api.key, version)))
        for name, api in APIS.items()
        for version in api.versions
    )


@pytest.mark.slow
@settings(
    max_examples=8, phases=[Phase.generate], deadline=None, derandomize=True, suppress_health_check=list(HealthCheck)
)
@given(st.lists(absurd_requests, min_size=25, max_size=25), st.binary(max_size=40))
def test_well_formed_nonsense_gets_well_formed_replies(requests, noise: bytes) -> None:
    with beside_a_bystander() as brokers:
        brokers.dial("n1").send(noise)
        for api, version, body in requests:
            talk = brokers.dial("n1")
            talk.send(request(api, version, **body))
            if data := talk.read(150_000):
                response(api, version, data)
            talk.close()


def test_a_commit_with_any_negative_generation_is_no_zombies_and_may_go_to_minus_one() -> None:
    with beside_a_bystander() as brokers:
        brokers.do("topic create t", 0.1)
        answer = brokers.coordinator().ask("OffsetCommit", 2, generation_id_or_member_epoch=-2, **committing(-1))
        assert answer.topics[0].partitions[0].error_code.name == "none"


@pytest.mark.parametrize("codec", range(5))
def test_a_changed_batch_with_a_good_crc_is_refused_or_can_be_consumed(codec: int) -> None:
    good = batch(b"a" * 90, None, codec=codec)
    for at, byte in product(range(len(good)), b"\x00\x01\x7f\xff"):
        data = bytearray(good)
        data[at] = byte
        data[17:21] = google_crc32c.value(bytes(data[21:])).to_bytes(4)
        with suppress(BadBatch):
            read = BatchReader().read(bytes(data), 0)
            assert [summary(it.value) for it in records_in(write_batch(read))] == [it.value for it in read.records]


@pytest.mark.slow
def test_batches_that_are_damaged_or_too_large_are_refused_one_by_one() -> None:
    talk, good = Brokers(nodes=1, max_message_bytes=5000).dial(), batch(b"v")
    cases = good[:-1] + b"?", good + good, batch(bytes(70 << 20), codec=4), batch(bytes(3000), bytes(3000)), good
    errors = [talk.produce(each)[0] for each in cases]
    assert errors == ["corrupt_message", "invalid_record", "invalid_record", "message_too_large", "none"]


@pytest.mark.slow
@given(st.binary(), st.binary())
def test_different_bytes_are_different_printable_texts(one: bytes, other: bytes) -> None:
    assert summary(one).isprintable()
    assert (summary(one) == summary(other)) == (one == other)

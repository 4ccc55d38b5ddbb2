"""Kafka's protocol request by request, in virtual time. Libraries make and read the bytes, not the adapter."""

from __future__ import annotations

import dataclasses
from datetime import timedelta
from io import BytesIO
from typing import get_args, get_origin

from aiokafka.record.default_records import DefaultRecordBatchBuilder
from aiokafka.record.memory_records import MemoryRecords
from kio.index import load_request_schema, load_response_schema
from kio.serial import entity_reader, entity_writer
from msgspec.structs import replace

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.topics import TopicPartition
from helpers.dialing import Dial, cluster_of, warmed_up
from playground.protocols.kafka.adapter import CALLS
from playground.serve.gateway import framed
from playground.systems.broker import lookup

APIS = {each.__name__: each for each in CALLS.values()}
USUAL_VERSIONS = {
    "Fetch": 12,
    "FindCoordinator": 3,
    "OffsetFetch": 7,
    "DeleteTopics": 5,
    "JoinGroup": 3,
    "SyncGroup": 4,
}
"""Later versions take ids, lists, more names or a second request. Other requests have their newest by default."""
NOON = 1_700_000_000_123
T = TopicPartition("t", 0)
TO_T = b"\0\0" + b"\0\0\0\1\0\1t" + b"\0\0\0\3own"
"""A subscription to `t`, with the member's own data."""
ALL_OF_T = b"\0\0" + b"\0\0\0\1\0\1t\0\0\0\1\0\0\0\0" + b"\0\0\0\4mine"
"""An assignment of `t/0`."""


def batch(*values, key=b"k", producer=(-1, -1), sequence=-1, transactional=False, codec=0) -> bytes:
    """Each of `values` is bytes, None, or a pair of key and value."""
    builder = DefaultRecordBatchBuilder(2, codec, transactional, *producer, sequence, 1 << 28)
    for offset, each in enumerate(values):
        builder.append(offset, NOON + offset, *(each if isinstance(each, tuple) else (key, each)), [("h", b"1")])
    return bytes(builder.build())


def records_in(data: bytes) -> list:
    found, batches = [], MemoryRecords(data)
    while (each := batches.next_batch()) is not None:
        assert each.validate_crc()
        found += [] if each.is_control_batch else each
    return found


def element_of(field):
    """The type of an array's elements; None if the field is no array."""
    return next((get_args(each)[0] for each in (field.type, *get_args(field.type)) if get_origin(each) is tuple), None)


def structure_of(field):
    """The type of a field that holds one structure."""
    return next(each for each in (field.type, *get_args(field.type)) if dataclasses.is_dataclass(each))


def _built(schema, values):
    """Fields that this version lacks are dropped, and those that are not given are zero or empty."""
    fields = {}
    for field in dataclasses.fields(schema):
        kind = field.metadata.get("kafka_type")
        blank = () if element_of(field) else {"string": "", "bytes": b"", "records": None, "uuid": None}.get(kind, 0)
        value = values.get(field.name, blank if field.default is dataclasses.MISSING else field.default)
        if kind is None and isinstance(value, dict):
            value = _built(structure_of(field), value)
        elif kind is None and element_of(field) and value is not None:
            value = tuple(_built(element_of(field), each) for each in value)
        is_time = kind in ("timedelta_i32", "timedelta_i64") and isinstance(value, int)
        fields[field.name] = timedelta(milliseconds=value) if is_time else value
    return schema(**fields)


def _version(api: str, version: int | None) -> int:
    return USUAL_VERSIONS.get(api, APIS[api].versions[1]) if version is None else version


def request(api: str, version: int | None = None, /, **fields) -> bytes:
    key, version = APIS[api].key, _version(api, version)
    schema, buffer = load_request_schema(key, version), BytesIO()
    header = {"request_api_key": key, "request_api_version": version, "correlation_id": 7, "client_id": "test"}
    for kind, values in ((schema.__header_schema__, header), (schema, fields)):
        entity_writer(kind)(buffer, _built(kind, values))
    return framed(buffer.getvalue())


def response(api: str, version: int | None, data: bytes):
    schema = load_response_schema(APIS[api].key, _version(api, version))
    header, size = entity_reader(schema.__header_schema__)(data, 4)
    body, rest = entity_reader(schema)(data, 4 + size)
    assert (header.correlation_id, size + rest) == (7, len(data) - 4)
    return body


def producing(data: bytes, acks=-1, topic="t") -> dict:
    return {"acks": acks, "timeout": 5000, "topic_data": [{"name": topic, "partition_data": [{"records": data}]}]}


def fetching(offset=0, limit=1 << 20, topic="t", **fields) -> dict:
    partitions = [{"fetch_offset": offset, "partition_max_bytes": limit}]
    return {"topics": [{"topic": topic, "partitions": partitions}], **fields}


def joining(group="g", assignor="range", data=TO_T, **fields) -> dict:
    protocols = [{"name": assignor, "metadata": data}]
    return {"group_id": group, "session_timeout": 10_000, "protocol_type": "consumer", "protocols": protocols, **fields}


def committing(offset: int, metadata="", topic="t") -> dict:
    partitions = [{"committed_offset": offset, "committed_metadata": metadata}]
    return {"group_id": "g", "topics": [{"name": topic, "partitions": partitions}]}


class Talk(Dial):
    """One connection."""

    def ask(self, api: str, version: int | None = None, /, **fields):
        self.send(request(api, version, **fields))
        return response(api, version, self.read(20_000_000))

    def produce(self, data: bytes, acks=-1, topic="t") -> tuple[str, int]:
        (answer,) = self.ask("Produce", **producing(data, acks, topic)).responses[0].partition_responses
        return answer.error_code.name, answer.base_offset

    def fetch(self, offset=0, **fields):
        return self.ask("Fetch", **fetching(offset, **fields)).responses[0].partitions[0]

    def values(self, offset=0, **fields) -> list[bytes]:
        return [each.value for each in records_in(self.fetch(offset, **fields).records)]


class Brokers:
    """Three brokers with the topic `t`, whose one partition `n1` leads."""

    def __init__(self, options: str = "", client: dict | None = None, **settings) -> None:
        settings |= {"offsets_topic_num_partitions": 1, "transaction_topic_num_partitions": 1}
        spec = cluster_of("broker", **settings)
        service = replace(spec.services[0], client=BrokerClientSettings(**client or {}))
        self.run = warmed_up(replace(spec, services=(service,)))
        self.session, self.world = self.run.session, self.run.session.world
        self.do(f"topic create t {options}", 0.3)

    def wait(self, seconds: float) -> None:
        self.run.play_to(self.world.now + int(seconds * 1_000_000))

    def do(self, command: str, seconds: float = 0) -> None:
        self.session.do(command)
        self.wait(seconds)

    def dial(self, server: str = "") -> Talk:
        """Connect to a server, or to the leader of `t/0`."""
        return Talk(self.session, "broker", server or lookup.record_of(self.world, "broker", T).leader)

    def coordinator(self, key_type: int = 0) -> Talk:
        """Connect to the coordinator of all groups, or with 1 to that of all transactions."""
        talk = self.dial()
        talk.ask("FindCoordinator", key_type=key_type)
        self.wait(0.3)
        return self.dial(f"n{talk.ask('FindCoordinator', key_type=key_type).node_id}")


class Transactional:
    """A producer with the transactional id `x`."""

    def __init__(self, brokers: Brokers, timeout: int = 60_000) -> None:
        self.coordinator, self.leader, self.sequence = brokers.coordinator(1), brokers.dial(), 0
        found = self._ask("InitProducerId", transactional_id="x", transaction_timeout=timeout)
        self.ids = found.producer_id, found.producer_epoch
        self.who = {"transactional_id": "x", "producer_id": found.producer_id, "producer_epoch": found.producer_epoch}

    def _ask(self, *api, **fields):
        answers = (self.coordinator.ask(*api, **fields) for _ in range(1000))
        return next(each for each in answers if "concurrent_transactions" not in repr(each))

    def begin(self) -> None:
        fields = {**self.who, "topics": [{"name": "t", "partitions": (0,)}]}
        self._ask("AddPartitionsToTxn", **{f"v3_and_below_{name}": each for name, each in fields.items()})

    def produce(self, value: bytes) -> str:
        error, _ = self.leader.produce(batch(value, producer=self.ids, sequence=self.sequence, transactional=True))
        self.sequence += error == "none"
        return error

    def end(self, committed: bool, version: int = 2) -> str:
        return self._ask("EndTxn", version, **self.who, committed=committed).error_code.name

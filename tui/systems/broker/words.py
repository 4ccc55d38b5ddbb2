"""The brokers' messages, results and offsets in words. Partitions are written as in commands: `orders/0`."""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.broker import messages as kafka
from algorithms.broker.commands import OffsetsCommitted, Polled, Produced, ProducedEach, Transacted
from algorithms.broker.errors import Error
from algorithms.broker.messages import MetadataQuorum, Request, Response
from algorithms.broker.messages.consumer_group import JOINING, partitions_of
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Record, counted
from playground.systems.broker import format_record, record_count
from tui.systems.broker.messages import KINDS, broker_kind, refusal
from tui.systems.display import Label
from tui.systems.raft.messages import raft_words

MAX_NAMES = 2
"""How many partitions are named; the rest is counted."""

MAX_RECORDS = 3

PLAIN_NAMES = {"AlterPartition": "ISR change", "AlterPartitionReassignments": "reassignment"}
"""For the requests whose names in Kafka do not say what they do."""


def places(partitions: Iterable[TopicPartition]) -> str:
    """`orders/0 orders/1 and 3 more`."""
    names = [write_partition(partition) for partition in partitions]
    more = f" and {len(names) - MAX_NAMES} more" if len(names) > MAX_NAMES else ""
    return " ".join(names[:MAX_NAMES]) + more


# ---------------------------------------------------------------- messages


def broker_words(message: Record) -> str:
    match message:
        case MetadataQuorum(inner):
            return f"metadata {raft_words(inner)}"
        case Response() if refusal(message) is not Error.NONE:
            return f"{_name(message)}: {refusal(message).name}"
        case Request() | Response():
            return _data_words(message) or _session_words(message) or _heartbeat_words(message) or _name(message)
        case _:
            return ""


def brief_words(message: Record) -> str:
    """As `broker_words`, for a label in a graph, which has no room for the names of partitions and groups."""
    match message:
        case MetadataQuorum(inner):
            return raft_words(inner)
        case Response() if refusal(message) is not Error.NONE:
            return broker_words(message)
        case kafka.ProduceRequest(batches=batches):
            return record_count(entry.batch for entry in batches)
        case kafka.FetchResponse(partitions=partitions) if any(partition.batches for partition in partitions):
            return record_count(batch for partition in partitions for batch in partition.batches)
        case kafka.OffsetCommitRequest(offsets=offsets):
            return f"commits {counted(len(offsets), 'offset')}"
        case kafka.WriteTxnMarkersRequest(committed=committed):
            return f"{'commit' if committed else 'abort'} marker"
        case kafka.BrokerHeartbeatRequest() | kafka.HeartbeatRequest():
            return "heartbeat"
        case _:
            return broker_words(message)


def _name(message: Record) -> str:
    """The name of a request or response: `join group` for JoinGroupResponse."""
    name = type(message).__name__.removesuffix("Request").removesuffix("Response")
    return PLAIN_NAMES.get(name) or "".join(f" {char.lower()}" if char.isupper() else char for char in name).strip()


def _data_words(message: Record) -> str:
    match message:
        case kafka.ProduceRequest(acks=acks, batches=batches):
            where = places(entry.partition for entry in batches)
            return f"{record_count(entry.batch for entry in batches)} to {where}, acks {'all' if acks < 0 else acks}"
        case kafka.ProduceResponse(partitions=partitions):
            return "at " + " ".join(
                f"{write_partition(response.partition)}:{response.base_offset}" for response in partitions[:MAX_NAMES]
            )
        case kafka.FetchRequest(replica=replica, partitions=partitions):
            reads = [f"{write_partition(fetch.partition)}:{fetch.fetch_offset}" for fetch in partitions]
            what = f"{reads[0]}" if len(reads) == 1 else counted(len(reads), "partition")
            return f"{'replica fetch' if replica else 'fetch'} {what}"
        case kafka.FetchResponse(partitions=partitions):
            full = [response for response in partitions if response.batches]
            where = places(response.partition for response in full)
            return (
                f"{record_count(batch for response in full for batch in response.batches)} of {where}"
                if full
                else "nothing new"
            )
        case kafka.OffsetForLeaderEpochRequest(partitions=partitions):
            return f"where does epoch {partitions[0].leader_epoch} end?" if partitions else ""
        case kafka.AlterPartitionRequest(partitions=[first, *_]):
            return f"{_name(message)} {write_partition(first.partition)} {','.join(first.in_sync_replicas)}"
        case _:
            return ""


def _session_words(message: Record) -> str:
    """Messages about groups, transactions and topics."""
    match message:
        case kafka.JoinGroupRequest(group=group):
            return f"joins {group}"
        case kafka.SyncGroupResponse(partitions=partitions):
            return f"gets {places(partitions)}" if partitions else "gets nothing"
        case kafka.OffsetCommitRequest(group=group, offsets=offsets):
            return f"commits {counted(len(offsets), 'offset')} of {group}"
        case kafka.AddPartitionsToTxnRequest(transactional_id=name, partitions=partitions):
            return f"{name} adds {places(partitions)}"
        case kafka.EndTxnRequest(transactional_id=name, committed=committed):
            return f"{'commit' if committed else 'abort'} {name}"
        case kafka.WriteTxnMarkersRequest(committed=committed, partitions=partitions):
            return f"{'commit' if committed else 'abort'} marker to {places(partitions)}"
        case kafka.FindCoordinatorRequest(key=key):
            return f"who coordinates {key}?"
        case kafka.DeleteRecordsRequest(partition=partition, offset=offset):
            return f"delete {partition} before {offset}"
        case kafka.CreateTopicsRequest(topic=topic) | kafka.DeleteTopicsRequest(topic=topic):
            return f"{'create' if isinstance(message, kafka.CreateTopicsRequest) else 'delete'} {topic}"
        case kafka.BrokerHeartbeatRequest(broker=broker):
            return f"heartbeat from {broker}"
        case kafka.HeartbeatRequest(group=group):
            return f"heartbeat for {group}"
        case _:
            return ""


def _heartbeat_words(message: Record) -> str:
    """The one request of the consumer protocol has several uses."""
    match message:
        case kafka.ConsumerGroupHeartbeatRequest(group=group, member_epoch=epoch) if epoch <= JOINING:
            return f"{'joins' if epoch == JOINING else 'leaves'} {group}"
        case kafka.ConsumerGroupHeartbeatRequest(group=group, owned=owned):
            return f"heartbeat for {group}" if owned is None else f"owns {counted(len(owned), 'partition')}"
        case kafka.ConsumerGroupHeartbeatResponse(assignment=assignment) if assignment is not None:
            return f"may read {places(partitions_of(assignment)) if assignment else 'nothing'}"
        case kafka.ConsumerGroupHeartbeatResponse():
            return "heartbeat"
        case _:
            return ""


MESSAGES = {message_type: Label(broker_kind, broker_words) for message_type in KINDS}
# A consumer's fetch is routine too, but it shows how records are read.
MESSAGES[kafka.FetchRequest] = Label(broker_kind, broker_words, quiet=lambda fetch: bool(fetch.replica))


# ---------------------------------------------------------------- outcomes


def outcome_words(outcome: Record) -> str:
    """The result of a request; empty if all systems have such results."""
    match outcome:
        case Produced():
            return _produced(outcome)
        case ProducedEach(ends):
            places = [result for result in ends if isinstance(result, Produced)]
            return f"{len(places)} of {counted(len(ends), 'record')} written"
        case Transacted(produced, polled):
            what = ", ".join(map(_produced, produced[:MAX_RECORDS])) or "nothing written"
            return f"committed: {what}" + (f", of {counted(len(polled), 'record')} read" if polled else "")
        case Polled(records=()):
            return "no records"
        case Polled(records=records):
            more = f" and {len(records) - MAX_RECORDS} more" if len(records) > MAX_RECORDS else ""
            return f"{counted(len(records), 'record')}: " + ", ".join(map(format_record, records[:MAX_RECORDS])) + more
        case OffsetsCommitted(_, offsets):
            where = " ".join(f"{write_partition(position.partition)}:{position.offset}" for position in offsets)
            return f"committed {where}" if offsets else "nothing to commit"
        case _:
            return ""


def _produced(produced: Produced) -> str:
    at = f"at offset {produced.offset}" if produced.offset >= 0 else "offset unknown (acks 0)"
    return f"{write_partition(produced.partition)} {at}"

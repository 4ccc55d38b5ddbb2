"""What producers, consumers and followers say to a partition's leader, and its answers."""

from collections.abc import Iterable

from algorithms.broker import messages as kafka
from algorithms.broker.messages.data import EARLIEST, LATEST
from algorithms.broker.records import RecordBatch
from algorithms.machine import counted
from playground.system_api import Saying, Sayings
from playground.systems.broker.narration.messages.exchange import places, request, response
from playground.systems.broker.narration.record_copies import format_partition


def record_count(batches: Iterable[RecordBatch]) -> str:
    """`3 records`."""
    return counted(sum(len(batch.records) for batch in batches), "record")


def _produce(asked: kafka.ProduceRequest) -> str:
    where = places(batch.partition for batch in asked.batches)
    return f"Write {record_count(entry.batch for entry in asked.batches)} to {where}."


def _produced(answer: kafka.ProduceResponse) -> str:
    match answer.partitions:
        case [one]:
            return f"Written to {format_partition(one.partition)} at offset {one.base_offset}."
        case many:
            return f"Written to {places(entry.partition for entry in many)}."


def _fetch(asked: kafka.FetchRequest) -> str:
    verb = "copy" if asked.replica else "read"
    match asked.partitions:
        case [one]:
            return f"Let me {verb} {format_partition(one.partition)} from offset {one.fetch_offset}."
        case many:
            return f"Let me {verb} {places(entry.partition for entry in many)}."


def _fetched(answer: kafka.FetchResponse) -> str:
    for part in answer.partitions:
        if part.diverging:
            return f"We differ: drop {format_partition(part.partition)} from offset {part.diverging.end_offset}."
        if part.preferred_read_replica:
            return f"Read {format_partition(part.partition)} from {part.preferred_read_replica}."
    if full := [partition for partition in answer.partitions if partition.batches]:
        where = places(entry.partition for entry in full)
        return f"Take {record_count(batch for partition in full for batch in partition.batches)} of {where}."
    return "I have no new records for you."


def _is_empty(answer: kafka.FetchResponse) -> bool:
    return not any(
        partition.batches or partition.diverging or partition.preferred_read_replica for partition in answer.partitions
    )


def _epoch_end(message: kafka.OffsetForLeaderEpochRequest | kafka.OffsetForLeaderEpochResponse) -> str:
    where = places(entry.partition for entry in message.partitions)
    match message:
        case kafka.OffsetForLeaderEpochRequest(partitions=[asked]):
            return f"Where does epoch {asked.leader_epoch} of {where} end?"
        case kafka.OffsetForLeaderEpochRequest():
            return f"Where do my epochs of {where} end?"
        case kafka.OffsetForLeaderEpochResponse(partitions=[end]) if end.end_offset < 0:
            return f"I know no such epoch of {where}."
        case kafka.OffsetForLeaderEpochResponse(partitions=[end]):
            return f"Epoch {end.leader_epoch} of {where} ends at {end.end_offset}."
        case _:
            return f"Here are the ends for {where}."


def _list_offsets(asked: kafka.ListOffsetsRequest) -> str:
    times = {partition.timestamp for partition in asked.partitions}
    where = places(entry.partition for entry in asked.partitions)
    if times in ({EARLIEST}, {LATEST}):
        return f"Where is the {'end' if LATEST in times else 'start'} of {where}?"
    return f"Look up offsets in {where}."


def _offsets_listed(answer: kafka.ListOffsetsResponse) -> str:
    where = places(entry.partition for entry in answer.partitions)
    match answer.partitions:
        case [one]:
            return f"At offset {one.offset} of {where}." if one.offset >= 0 else f"{where} has no such record."
        case _:
            return f"Here are offsets of {where}."


DATA: Sayings = {
    kafka.ProduceRequest: request(_produce, asks=lambda it: it.acks != 0),
    kafka.ProduceResponse: response(_produced),
    kafka.FetchRequest: request(_fetch, routine=True),
    kafka.FetchResponse: response(_fetched, routine=_is_empty),
    kafka.TransferDone: Saying("I have finished moving those records."),
    kafka.OffsetForLeaderEpochRequest: request(_epoch_end),
    kafka.OffsetForLeaderEpochResponse: response(_epoch_end),
    kafka.ListOffsetsRequest: request(_list_offsets),
    kafka.ListOffsetsResponse: response(_offsets_listed),
    kafka.DeleteRecordsRequest: request(
        lambda it: f"Delete {format_partition(it.partition)} before offset {it.offset}."
    ),
}

"""What a leader does with the timestamps of a real producer's records (KIP-32, KIP-937).

A topic either keeps the producer's timestamps and refuses those that are too far from the present, or replaces
them by the time of the append. The present is the real date, which the request brings from its gateway.
"""

from __future__ import annotations

from typing import Any

from msgspec.structs import asdict, astuple

from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.messages.data import PartitionProduceResponse, StampedProduceResponse
from algorithms.broker.records import ExternalBatch, KeyValue, RecordBatch, StampedBatch
from algorithms.broker.state import State
from algorithms.broker.topics import unused_settings
from algorithms.units import MS

TYPE = "message.timestamp.type"
AFTER = "message.timestamp.after.max.ms"
BEFORE = "message.timestamp.before.max.ms"
DEFAULTS = {TYPE: "CreateTime", AFTER: "3600000", BEFORE: str((1 << 63) - 1)}
NO_TIMESTAMP = -MS


def _settings(state: State, topic: str) -> dict[str, str]:
    record = state.image.topics.get(topic)
    own = unused_settings(record.config) if record is not None else None
    return DEFAULTS | own if own else DEFAULTS


def has_invalid_timestamp(state: State, topic: str, batch: ExternalBatch, date: int) -> bool:
    """Whether a record lies too far in the future or in the past."""
    settings = _settings(state, topic)
    if not date or settings[TYPE] != "CreateTime":
        return False
    earliest = date - int(settings[BEFORE]) * MS
    latest = date + int(settings[AFTER]) * MS
    return any(
        not earliest <= record.timestamp <= latest and record.timestamp != NO_TIMESTAMP for record in batch.records
    )


def stamped(state: State, topic: str, batch: RecordBatch, date: int) -> RecordBatch:
    """The batch as the topic stores it."""
    if not date or _settings(state, topic)[TYPE] == "CreateTime":
        return batch
    records = tuple(KeyValue(record.key, record.value, date) for record in batch.records)
    fields: dict[str, Any] = asdict(batch) | {"records": records}
    return StampedBatch(**fields, log_append_time=date)


def with_stamp(answer: PartitionProduceResponse, log: PartitionLog) -> PartitionProduceResponse:
    """The answer with the time of the append, if its batch was stamped."""
    place = log.place_of(answer.base_offset)
    if place < len(log.batches) and type(batch := log.batches[place]) is StampedBatch:
        return StampedProduceResponse(*astuple(answer), log_append_time=batch.log_append_time)
    return answer

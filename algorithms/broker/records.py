"""Records and batches (Kafka's message format v2, KIP-98).

A batch is appended, replicated and truncated as a whole; only compaction removes single records. Offsets begin
at 0. A producer sends a batch with base offset 0 and leader epoch -1, and the leader fills in both.
"""

from __future__ import annotations

from typing import Literal

import msgspec

from algorithms.machine import Record

Value = str | Record | None
"""A record's value: text from applications, a `Record` in the internal topics, None in a tombstone."""

NO_PRODUCER = -1
BATCH_OVERHEAD = 61
"""Bytes of a batch without its records, as in Kafka."""
RECORD_OVERHEAD = 7
"""Bytes of a record without key and value, approximately."""


class KeyValue(Record, frozen=True):
    """One record. `timestamp` is the producer's clock (us)."""

    key: str | None
    value: Value
    timestamp: int = 0


class RecordBatch(Record, frozen=True):
    """Records `base_offset` to `last_offset`. `offset_deltas` is empty unless compaction has removed some.

    `producer_id`, `producer_epoch` and `base_sequence` are -1 without idempotence. `control` marks the batch as a
    transaction marker: its one record has no meaning, and `coordinator_epoch` is that of the coordinator that wrote it.
    """

    records: tuple[KeyValue, ...]
    base_offset: int = 0
    partition_leader_epoch: int = -1
    producer_id: int = NO_PRODUCER
    producer_epoch: int = -1
    base_sequence: int = -1
    is_transactional: bool = False
    control: Literal["", "COMMIT", "ABORT"] = ""
    coordinator_epoch: int = -1
    offset_deltas: tuple[int, ...] = ()
    last_offset_delta: int = -1
    """-1: the number of records minus one."""
    delete_horizon: int | None = None
    """When its tombstones may be removed, by the clock of the node that first compacted it (us). None: no node has."""

    @property
    def last_offset(self) -> int:
        """The offset of the last record, even if compaction has removed it."""
        delta = self.last_offset_delta
        return self.base_offset + (delta if delta >= 0 else len(self.records) - 1)

    @property
    def next_offset(self) -> int:
        """The offset after the batch."""
        delta = self.last_offset_delta
        return self.base_offset + (delta + 1 if delta >= 0 else len(self.records))

    @property
    def last_sequence(self) -> int:
        """The sequence number of its last record; -1 without idempotence."""
        return self.base_sequence + self.last_offset - self.base_offset if self.base_sequence >= 0 else -1

    @property
    def max_timestamp(self) -> int | None:
        """The timestamp of the newest record; None if compaction has removed all of them."""
        newest = None
        for record in self.records:
            if newest is None or record.timestamp > newest:
                newest = record.timestamp
        return newest

    def placed(self, base_offset: int, leader_epoch: int) -> RecordBatch:
        """The same batch as the leader of `leader_epoch` appends it."""
        return msgspec.structs.replace(self, base_offset=base_offset, partition_leader_epoch=leader_epoch)

    def offsets(self) -> tuple[int, ...] | range:
        """The offset of each record."""
        if self.offset_deltas:
            return tuple(self.base_offset + delta for delta in self.offset_deltas)
        return range(self.base_offset, self.base_offset + len(self.records))


class ExternalBatch(RecordBatch, frozen=True, kw_only=True):
    """A batch of a real producer. Real consumers get `data`, its own bytes; `records` stand for them as text.

    `count` is the number of records in `data`, of which compaction may have left fewer.
    """

    data: bytes
    count: int
    received_at: int

    @property
    def max_timestamp(self) -> int | None:
        """When it entered the simulation (us). Its records have the real date, by which they would never grow old."""
        return self.received_at if self.records else None


class StampedBatch(ExternalBatch, frozen=True, kw_only=True):
    """Its leader has replaced the producer's timestamps by `log_append_time` (Unix us; KIP-32)."""

    log_append_time: int


def size_of(record: KeyValue) -> int:
    """Bytes of a record, approximately."""
    value = record.value
    return RECORD_OVERHEAD + len(record.key or "") + (len(value) if isinstance(value, str) else 32 if value else 0)


def batch_size(batch: RecordBatch) -> int:
    """Bytes of a batch, approximately: the same on every node."""
    if isinstance(batch, ExternalBatch):
        return BATCH_OVERHEAD + (len(batch.data) - BATCH_OVERHEAD) * len(batch.records) // batch.count
    size = BATCH_OVERHEAD
    for record in batch.records:
        size += size_of(record)
    return size

"""Retention and compaction (Kafka, "Log Compaction").

Compaction keeps the last record of every key, so a compacted log is a table: a reader that starts at its beginning ends
with the current value of each key. A tombstone, a record without a value, deletes its key. It stays until every reader
had time to see it, counted from its first cleaning and not from when it was written (KIP-534).

Compaction keeps the offsets of records, and touches nothing above the first offset that may still change.
Transaction markers stay, and so do the last batch of each producer and the first after a change of the leader epoch, if
need be empty. Aborted records replace nothing.
"""

from __future__ import annotations

from itertools import pairwise
from typing import NamedTuple

import msgspec

from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.records import RecordBatch

KEEP_NOTHING = -1
"""Kafka's `retention.bytes=0`, because 0 is no limit here."""


def retention_start(log: PartitionLog, now: int, retention_time: int, retention_bytes: int, upto: int) -> int:
    """The new log start offset, after the whole segments that are too old or exceed the size; at most `upto`, the high
    watermark.

    Times are in us; 0 switches a bound off. As in Kafka, the active segment can go too. A segment that compaction has
    emptied has no age, and goes with the next one.
    """
    start = log.start_offset
    size = log.size
    ends = [segment.base_offset for segment in log.segments[1:]] + [log.end_offset]
    for segment, end in zip(log.segments, ends, strict=True):
        newest = segment.max_timestamp
        old = retention_time and newest is not None and newest < now - retention_time
        large = retention_bytes and size - segment.size >= retention_bytes
        if end > upto or not (old or large or newest is None):
            break
        start = end if old or large else start
        size = size - segment.size
    return start


def first_recent_offset(log: PartitionLog, since: int) -> int:
    """Where the first segment begins that has a record newer than `since`; the log's end if there is none."""
    recent = (segment for segment in log.segments if (segment.max_timestamp or since) > since)
    return next((segment.base_offset for segment in recent), log.end_offset)


class Compacted(NamedTuple):
    """The result of a compaction."""

    batches: list[RecordBatch]
    purged_offset: int
    """The offset after the last tombstone that was removed; 0: none was."""


def compacted(
    log: PartitionLog, upto: int, now: int, delete_retention: int, replicated: int | None = None
) -> Compacted | None:
    """Remove the records that a later one with the same key replaces, below `upto` and the active segment; None:
    nothing changes.

    Tombstones above the offset `replicated` stay however old they are: some replica does not have them yet.
    """
    end = min(upto, log.segments[-1].base_offset)
    if not log.batches or log.batches[0].next_offset > end:
        return None
    aborted = _aborted(log)
    landmarks = _landmarks(log)
    last = _last_of_keys(log, end, aborted)
    kept: list[RecordBatch] = []
    purged_offset = 0
    for batch in log.batches:
        cleaned: RecordBatch | None = batch
        if batch.next_offset <= end:
            known = {} if batch.base_offset in aborted else last
            may_purge = batch.delete_horizon is not None and now >= batch.delete_horizon
            purged = may_purge and (replicated is None or batch.next_offset <= replicated)
            cleaned = _clean(batch, known, purged, now + delete_retention, batch.base_offset in landmarks)
            if purged and _has_tombstones(batch) and not _has_tombstones(cleaned):
                purged_offset = batch.next_offset
        if cleaned is not None:
            kept.append(cleaned)
    if _loses_an_epoch(log, kept):
        kept[:0] = filter(None, [_clean(log.batches[0], {}, True, 0, True)])
    changed = len(kept) < len(log.batches) or any(a is not b for a, b in zip(kept, log.batches, strict=True))
    return Compacted(kept, purged_offset) if changed else None


def _loses_an_epoch(log: PartitionLog, kept: list[RecordBatch]) -> bool:
    """Whether the first batch is not kept, though it is all that is left of its epoch or ends the one before.

    Followers learn the epochs only from batches, and so does a restart whose checkpoint is older than they are.
    """
    offset = log.batches[0].base_offset
    epoch = log.batches[0].partition_leader_epoch
    if not kept or kept[0].base_offset == offset:
        return False
    return kept[0].partition_leader_epoch != epoch or 0 <= log.epochs.epoch_at(offset - 1) < epoch


def _has_tombstones(batch: RecordBatch | None) -> bool:
    return batch is not None and not batch.control and any(record.value is None for record in batch.records)


def _aborted(log: PartitionLog) -> dict[int, None]:
    """The base offsets of the batches that belong to aborted transactions."""
    since: dict[int, list[int]] = {}
    aborted: dict[int, None] = {}
    for batch in log.batches:
        if batch.control:
            ended = since.pop(batch.producer_id, [])
            aborted |= dict.fromkeys(ended if batch.control == "ABORT" else ())
        elif batch.is_transactional:
            since.setdefault(batch.producer_id, []).append(batch.base_offset)
    return aborted


def _landmarks(log: PartitionLog) -> set[int]:
    """The base offsets of the batches that stay even if they are empty.

    A producer's last one keeps its sequence. An epoch's first one tells where the epoch before it ends: without it a
    follower would drop committed records there, or keep some that were never committed.
    """
    newest = {batch.producer_id: batch.base_offset for batch in log.batches if batch.producer_id >= 0}
    starts = (b.base_offset for a, b in pairwise(log.batches) if a.partition_leader_epoch != b.partition_leader_epoch)
    return {*newest.values(), *starts}


def _last_of_keys(log: PartitionLog, end: int, aborted: dict[int, None]) -> dict[str, int]:
    last: dict[str, int] = {}
    for batch in log.batches:
        if batch.next_offset <= end and not batch.control and batch.base_offset not in aborted:
            for offset, record in zip(batch.offsets(), batch.records, strict=True):
                if record.key is not None:
                    last[record.key] = offset
    return last


def _clean(
    batch: RecordBatch, last: dict[str, int], purge: bool, horizon: int, is_landmark: bool
) -> RecordBatch | None:
    """The batch without the records that were replaced and, with `purge`, without tombstones. Itself: nothing has
    changed; None: nothing of it has to stay. Tombstones that are cleaned for the first time may be removed from
    `horizon` on."""
    if batch.control:
        return batch
    kept = tuple(
        (offset, record)
        for offset, record in zip(batch.offsets(), batch.records, strict=True)
        if record.key is not None and last.get(record.key) == offset and not (purge and record.value is None)
    )
    begins = batch.delete_horizon is None and any(record.value is None for _, record in kept)
    if len(kept) == len(batch.records) and not begins:
        return batch
    if not kept and not is_landmark:
        return None
    return msgspec.structs.replace(
        batch,
        records=tuple(record for _, record in kept),
        offset_deltas=tuple(offset - batch.base_offset for offset, _ in kept),
        last_offset_delta=batch.last_offset - batch.base_offset,
        delete_horizon=horizon if begins else batch.delete_horizon,
    )

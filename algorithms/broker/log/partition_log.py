"""A partition's log: a sequence of batches, the oldest of which may have been deleted.

Offsets grow, and without compaction there is no gap. The journal on disk holds one batch a record, numbered
from 1, and everything else here can be rebuilt from it. A log performs nothing itself: each change returns the effect
that makes it durable.
"""

from __future__ import annotations

from bisect import bisect_right
from typing import NamedTuple

from algorithms.broker.log.epochs import EpochCache, EpochStart
from algorithms.broker.messages.data import EpochEnd
from algorithms.broker.records import RecordBatch, batch_size
from algorithms.machine import Append, Trim


class Segment:
    """A piece of the log, so that its oldest part can be dropped (Kafka's log.segment.bytes).

    Only the last one, the active segment, is written to; retention drops whole segments. Times are those of the records
    (us), None without records.
    """

    __slots__ = ("base_offset", "batches", "first_timestamp", "max_timestamp", "size")

    def __init__(self, base_offset: int) -> None:
        self.base_offset = base_offset
        self.batches = 0
        self.size = 0
        self.first_timestamp: int | None = None
        self.max_timestamp: int | None = None

    def take(self, batch: RecordBatch, size: int) -> None:
        """Count in a batch of `size` bytes."""
        self.batches += 1
        self.size += size
        newest = batch.max_timestamp
        if newest is not None:
            self.max_timestamp = newest if self.max_timestamp is None else max(self.max_timestamp, newest)
            self.first_timestamp = newest if self.first_timestamp is None else self.first_timestamp


class Roll(NamedTuple):
    """When a new segment starts. 0 switches a bound off."""

    segment_bytes: int
    segment_time: int

    def is_due(self, segment: Segment, batch: RecordBatch, size: int) -> bool:
        """Whether `batch`, of `size` bytes, starts a new segment."""
        if not segment.batches:
            return False
        full = self.segment_bytes and segment.size + size > self.segment_bytes
        first = segment.first_timestamp
        newest = batch.max_timestamp
        if not self.segment_time or first is None or newest is None:
            return bool(full)
        return bool(full) or newest - first > self.segment_time


class PartitionLog:
    """One log. `start_offset` is the first that can be read, `end_offset` (LEO) the next to be written."""

    __slots__ = (
        "_bases",
        "batches",
        "end_offset",
        "epochs",
        "first",
        "journal",
        "purged_offset",
        "roll",
        "segments",
        "size",
        "start_offset",
    )

    def __init__(self, journal: str, roll: Roll) -> None:
        self.journal = journal
        self.roll = roll
        self.begin_at(0, 1)

    def begin_at(self, offset: int, number: int) -> None:
        """Become empty and begin at `offset`. The next batch has the journal number `number`."""
        self.batches: list[RecordBatch] = []
        self._bases: list[int] = []
        self.first = number
        self.start_offset = self.end_offset = offset
        self.size = 0
        self.segments = [Segment(offset)]
        self.epochs = EpochCache()
        self.purged_offset = 0
        """The offset after the last tombstone that compaction has removed. A replica whose log ends before it may still
        have keys that were deleted."""

    def restore(
        self, first: int, batches: tuple[RecordBatch, ...], epochs: tuple[EpochStart, ...], start: int, purged: int = 0
    ) -> None:
        """Become the log that was on disk. After a compaction, its first batch may begin well after `start`."""
        self.begin_at(batches[0].base_offset if batches else start, first)
        self.epochs = EpochCache(epochs)
        for batch in batches:
            self._take(batch)
        self.start_offset = min(start, self.end_offset)
        self.epochs.truncate_from_end(max(self.end_offset, 1))
        self.purged_offset = purged

    # ------------------------------------------------------------ changing it

    def append(self, batch: RecordBatch, sync: bool) -> Append:
        """Append a batch that has its offsets."""
        assert batch.base_offset >= self.end_offset, f"{self.journal}: {batch.base_offset} lies before the log's end"
        self._take(batch)
        return Append(self.journal, self.first + len(self.batches) - 1, (batch,), sync)

    def _take(self, batch: RecordBatch) -> None:
        size = batch_size(batch)
        self._file(batch, size)
        self.batches.append(batch)
        self._bases.append(batch.base_offset)
        self.size += size
        self.epochs.assign(batch.partition_leader_epoch, batch.base_offset)
        self.end_offset = batch.next_offset

    def _file(self, batch: RecordBatch, size: int) -> None:
        """Count the batch into the active segment, or start a new one."""
        if self.roll.is_due(self.segments[-1], batch, size):
            self.segments.append(Segment(batch.base_offset))
        self.segments[-1].take(batch, size)

    def start_segment(self) -> None:
        """Close the active segment, unless it is empty."""
        if self.segments[-1].batches:
            self.segments.append(Segment(self.end_offset))

    def divide(self, roll: Roll) -> None:
        """Divide the log into segments by new settings: the topic was altered, or the broker has booted and only now
        knows them."""
        if roll != self.roll:
            self.roll = roll
            self.segments = [Segment(self.segments[0].base_offset)]
            for batch in self.batches:
                self._file(batch, batch_size(batch))

    def truncate(self, offset: int) -> Append | None:
        """Cut the log off at `offset`, or before the batch that contains it; None if it already ends there."""
        if offset >= self.end_offset:
            return None
        kept = max(0, bisect_right(self._bases, offset) - 1)
        if kept < len(self.batches) and self.batches[kept].next_offset <= offset:
            kept += 1
        end = self.batches[kept].base_offset if kept < len(self.batches) else self.end_offset
        self._rebuild(self.batches[:kept], min(offset, max(end, self.start_offset)))
        return Append(self.journal, self.first + kept, (), False)

    def _rebuild(self, batches: list[RecordBatch], end_offset: int, active: int = -1) -> None:
        """Hold only `batches`. A segment begins at `active`, whatever the size of the one before."""
        start = self.start_offset
        first = self.first
        epochs = self.epochs
        purged = self.purged_offset
        self.begin_at(batches[0].base_offset if batches else min(start, end_offset), first)
        self.epochs = epochs
        for batch in batches:
            if self.segments[-1].base_offset < active <= batch.base_offset:
                self.segments.append(Segment(batch.base_offset))
            self._take(batch)
        self.end_offset = end_offset
        self.start_offset = min(start, end_offset)
        self.purged_offset = min(purged, end_offset)
        self.epochs.truncate_from_end(end_offset)

    def restart_at(self, offset: int) -> Trim:
        """Drop everything and continue at `offset`, where the leader's log begins."""
        number = self.first + len(self.batches)
        self.begin_at(offset, number)
        return Trim(self.journal, number, False)

    def advance_start(self, offset: int) -> Trim | None:
        """Make `offset` the first that can be read, and drop whole segments before it."""
        self.start_offset = max(self.start_offset, min(offset, self.end_offset))
        dropped = 0
        while len(self.segments) > 1 and self.segments[1].base_offset <= self.start_offset:
            dropped += self.segments.pop(0).batches
        if not dropped:
            return None
        self.size -= sum(batch_size(batch) for batch in self.batches[:dropped])
        del self.batches[:dropped], self._bases[:dropped]
        self.first += dropped
        self.epochs.truncate_from_start(self.start_offset)
        return Trim(self.journal, self.first, False)

    def replace(self, batches: list[RecordBatch]) -> Append:
        """Replace the batches by what compaction has left of them. Start, end and active segment stay, so that the
        older segments can be cleaned again."""
        start = self.start_offset
        end = self.end_offset
        self._rebuild(batches, end, self.segments[-1].base_offset)
        self.start_offset = start
        return Append(self.journal, self.first, tuple(batches), False)

    # ------------------------------------------------------------ reading it

    def has_purged(self, offset: int, purged_offset: int) -> bool:
        """Whether a replica has missed tombstones that were removed here, so that keys deleted here would live on
        there. Its log ends at `offset`, and its own tombstones were removed up to `purged_offset`."""
        return self.start_offset < offset < self.purged_offset and purged_offset < self.purged_offset

    def place_of(self, offset: int) -> int:
        """The index in `batches` of the one that contains `offset`, or of the first after it."""
        place = bisect_right(self._bases, offset) - 1
        return place if place >= 0 and self.batches[place].last_offset >= offset else place + 1

    def diverging(self, epoch: int, offset: int) -> EpochEnd | None:
        """Where another log, whose last record before `offset` belongs to `epoch`, parts from this one (KIP-595). None:
        it does not, or its epoch is not given (-1)."""
        if epoch < 0 or (epoch == self.epochs.latest and offset <= self.end_offset):
            return None
        own = self.epochs.end_of(epoch, self.end_offset)
        if own is None and offset <= self.start_offset:
            return None
        if own is None:
            return EpochEnd(-1, self.start_offset)
        return own if own.epoch != epoch or own.end_offset < offset else None

    def read(self, offset: int, max_bytes: int, upto: int | None = None) -> tuple[RecordBatch, ...]:
        """Batches from the one that contains `offset`, up to the offset `upto` and to `max_bytes`, but at least one."""
        end = self.end_offset if upto is None else upto
        found: list[RecordBatch] = []
        size = 0
        for place in range(self.place_of(offset), len(self.batches)):
            batch = self.batches[place]
            size += batch_size(batch)
            if batch.next_offset > end or (found and size > max_bytes):
                break
            found.append(batch)
        return tuple(found)

    def offset_of_time(self, timestamp: int) -> tuple[int, int] | None:
        """Offset and time of the first record that is not older than `timestamp`; None if there is none (KIP-79)."""
        for batch in self.batches:
            for offset, record in zip(batch.offsets(), batch.records, strict=True):
                if record.timestamp >= timestamp and offset >= self.start_offset:
                    return offset, record.timestamp
        return None

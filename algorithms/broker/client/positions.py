"""A consumer's position in each of its partitions.

`position` is the next offset to fetch, `consumed` the next to deliver to the application, and `processed` the
next that the application has not finished. Only `processed` is committed.
"""

from __future__ import annotations

from algorithms.broker.commands import Consumed
from algorithms.broker.log.epochs import EpochCache, EpochStart
from algorithms.broker.messages.data import NO_EPOCH, AbortedTransaction, EpochEnd
from algorithms.broker.messages.group import CommittedOffset
from algorithms.broker.records import RecordBatch
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition

UNKNOWN = -1


class Position:
    """One partition. Offsets are -1 while they are not known."""

    __slots__ = (
        "buffer",
        "committed",
        "consumed",
        "epochs",
        "high_watermark",
        "is_fresh",
        "is_in_transaction",
        "is_resetting",
        "is_revoked",
        "partition",
        "position",
        "preferred",
        "processed",
        "served_at",
        "topic_id",
        "wait_until",
    )

    def __init__(self, partition: TopicPartition, topic_id: int = NO_TOPIC_ID) -> None:
        self.partition = partition
        self.topic_id = topic_id
        self.position = UNKNOWN
        self.consumed = UNKNOWN
        self.processed = UNKNOWN
        self.committed = UNKNOWN
        self.high_watermark = UNKNOWN
        self.is_fresh = True
        """Whether nothing has been delivered since the partition was assigned or its position was reset."""
        self.is_in_transaction = False
        """Whether an open transaction has polled records here."""
        self.is_resetting = False
        """Whether the first position is being looked up."""
        self.is_revoked = False
        """Whether the partition is about to be given up, so that nothing more of it is delivered (KIP-848)."""
        self.buffer: list[tuple[Consumed, int]] = []
        """Fetched records, each with the position after it."""
        self.epochs = EpochCache()
        """The leader epochs of what was fetched. They show a broker whether its log still has it (KIP-320)."""
        self.preferred = ""
        """The replica to fetch from instead of the leader (KIP-392)."""
        self.served_at = -1
        """When records were last fetched (local us)."""
        self.wait_until = 0
        """The partition is not fetched before this local time."""

    def begin_at(self, offset: int, epoch: int = NO_EPOCH) -> None:
        """Continue at `offset`. `epoch` is the leader epoch of the record before it, if known."""
        self.position = self.consumed = self.processed = offset
        self.epochs = EpochCache((EpochStart(epoch, offset - 1),) if epoch >= 0 else ())
        self.buffer = []
        self.is_fresh = True
        self.is_resetting = False

    def is_at(self, topic_id: int, offset: int) -> bool:
        """Whether the answer to a fetch from there still applies."""
        return (self.topic_id, self.position) == (topic_id, offset)

    def truncated(self, end: EpochEnd) -> None:
        """Go back to where the records read so far and the leader's log agree (KIP-320).

        The leader has `end.epoch` only up to `end.end_offset`, and none of the later epochs that were read.
        """
        own = self.epochs.end_of(end.epoch, self.position)
        known = self.epochs.entries
        first = known[0].start_offset if known else self.position
        offset = min(end.end_offset, own.end_offset if own is not None else first)
        self.epochs.truncate_from_end(offset)
        self.position = offset
        self.buffer = [(record, min(following, offset)) for record, following in self.buffer if record.offset < offset]
        self.is_fresh |= self.consumed > offset
        self.consumed = min(self.consumed, offset)
        self.processed = min(self.processed, offset)

    def store(self, offset: int) -> None:
        """The application has finished the delivered records before `offset`."""
        self.processed = max(self.processed, min(offset, self.consumed))

    def to_commit(self, offset: int) -> CommittedOffset:
        """The commit for when everything before `offset` is finished."""
        return CommittedOffset(self.partition, offset, self.epochs.epoch_at(offset - 1), self.topic_id)

    def take(
        self, batches: tuple[RecordBatch, ...], aborted: tuple[AbortedTransaction, ...], read_committed: bool
    ) -> None:
        """Buffer fetched records, except control records, those before the position and, with read_committed, those of
        aborted transactions (KIP-98)."""
        waiting = list(aborted)
        dead: dict[int, None] = {}
        for batch in batches:
            while waiting and waiting[0].first_offset <= batch.last_offset:
                dead[waiting.pop(0).producer_id] = None
            if batch.control:
                dead.pop(batch.producer_id, None)
            elif not (read_committed and batch.is_transactional and batch.producer_id in dead):
                self._buffer(batch)
            self.epochs.assign(batch.partition_leader_epoch, batch.base_offset)
            if batch.next_offset > self.position:
                self.position = batch.next_offset
                self._skip_to(batch.next_offset)

    def _buffer(self, batch: RecordBatch) -> None:
        for offset, record in zip(batch.offsets(), batch.records, strict=True):
            if offset >= self.position:
                value = record.value if isinstance(record.value, str) else None
                self.buffer.append((Consumed(self.partition, offset, record.key, value, self.topic_id), offset + 1))

    def _skip_to(self, offset: int) -> None:
        """Offsets without a record to deliver count as consumed together with the record before them."""
        if self.buffer:
            self.buffer[-1] = (self.buffer[-1][0], offset)
        elif self.consumed == self.processed:
            self.consumed = self.processed = offset
        else:
            self.consumed = offset

    def take_records(self, limit: int) -> list[Consumed]:
        """Take up to `limit` records for the application."""
        if self.is_revoked:
            return []
        given = self.buffer[:limit]
        self.buffer = self.buffer[limit:]
        if given:
            self.consumed = given[-1][1]
        return [record for record, _ in given]

"""What a partition remembers of producers: sequences and open transactions (KIP-98, KIP-360, KIP-890).

All of it can be rebuilt from the log, so replicas with the same log agree on it. Producer id, epoch and first
sequence identify a batch, which is appended once.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from itertools import takewhile
from typing import NamedTuple

from algorithms.broker.errors import Error
from algorithms.broker.messages.data import AbortedTransaction
from algorithms.broker.records import ExternalBatch, RecordBatch

REMEMBERED = 5
"""Batches remembered of each producer, to recognise duplicates: as many as may be in flight."""
SEQUENCES = 1 << 31
"""Sequence numbers begin again at 0 when they reach this."""


class Remembered:
    """One producer in this partition."""

    __slots__ = ("batches", "coordinator_epoch", "epoch", "last_marker", "last_timestamp")

    def __init__(self, epoch: int) -> None:
        self.epoch = epoch
        self.batches: deque[tuple[int, int, int]] = deque(maxlen=REMEMBERED)
        """First sequence, last sequence and base offset of the last batches."""
        self.coordinator_epoch = -1
        self.last_marker = -1
        self.last_timestamp = 0
        """When it last wrote here (local us)."""

    def begin_epoch(self, epoch: int) -> None:
        """Begin a newer epoch, whose sequences start at 0."""
        self.epoch = epoch
        self.batches.clear()

    @property
    def last_sequence(self) -> int:
        """The last sequence of the last batch; -1 if none is remembered."""
        return self.batches[-1][1] if self.batches else -1


class OpenTransaction(NamedTuple):
    """A transaction that has no marker in this partition yet."""

    start_offset: int
    producer_id: int
    producer_epoch: int
    coordinator_epoch: int
    """The epoch of the coordinator that last wrote a marker for this producer here; -1: none has."""


class Decided:
    """A transaction that has its marker. It is remembered until the marker is committed, and if aborted for readers."""

    __slots__ = ("first_offset", "marker_offset", "producer_id")

    def __init__(self, producer_id: int, first_offset: int, marker_offset: int) -> None:
        self.producer_id = producer_id
        self.first_offset = first_offset
        self.marker_offset = marker_offset


class Producers:
    """All producers of one partition."""

    def __init__(self) -> None:
        self._known: dict[int, Remembered] = {}
        self._open: dict[int, int] = {}
        """The first offset of each open transaction, by producer id."""
        self._decided: list[Decided] = []
        self._aborted: list[Decided] = []
        self._highest_expired = -1

    @property
    def count(self) -> int:
        """The number of producers remembered."""
        return len(self._known)

    @property
    def open_count(self) -> int:
        """The number of open transactions."""
        return len(self._open)

    @property
    def newest_offset(self) -> int:
        """The base offset of the newest batch that is remembered; -1 if none is."""
        return max((producer.batches[-1][2] for producer in self._known.values() if producer.batches), default=-1)

    def is_open(self, producer_id: int) -> bool:
        """Whether the producer has an open transaction here."""
        return producer_id in self._open

    def open_transactions(self) -> tuple[OpenTransaction, ...]:
        """The open transactions, in the order of their first offsets."""
        found = []
        for producer_id, offset in self._open.items():
            known = self._known[producer_id]
            found.append(OpenTransaction(offset, producer_id, known.epoch, known.coordinator_epoch))
        return tuple(sorted(found))

    def epoch_of(self, producer_id: int) -> int:
        """The newest epoch of the producer that has written here; -1 if none has."""
        known = self._known.get(producer_id)
        return known.epoch if known is not None else -1

    def may_have_expired(self, producer_id: int) -> bool:
        """Whether an unknown producer may be one that was forgotten because it was silent."""
        return producer_id <= self._highest_expired

    def last_marker(self, producer_id: int) -> int:
        """The sequence of the producer's last marker here; -1 if there is none, or it has no sequence."""
        known = self._known.get(producer_id)
        return known.last_marker if known is not None else -1

    # ------------------------------------------------------------ before an append

    def verdict(self, batch: RecordBatch, log_start_offset: int = 0) -> Error | int | None:
        """Check a batch before it is appended. None: append it. A number: the log already has it, at this base offset.
        An error: refuse it.

        A producer without remembered batches has to begin with sequence 0. Otherwise a second batch could arrive
        before the first, which would then count as a duplicate, though it was never written. A producer whose batches
        were deleted and forgotten is refused too, and begins a new epoch (KIP-360).
        """
        known = self._known.get(batch.producer_id)
        if known is None:
            return _first_verdict(batch, log_start_offset)
        if batch.producer_epoch < known.epoch:
            return Error.INVALID_PRODUCER_EPOCH
        if batch.producer_epoch > known.epoch:
            return None if batch.base_sequence == 0 else Error.OUT_OF_ORDER_SEQUENCE_NUMBER
        for first, last, base in known.batches:
            if (first, last) == (batch.base_sequence, batch.last_sequence):
                return base
        if not known.batches:
            return _first_verdict(batch, log_start_offset)
        if batch.base_sequence <= known.last_sequence:
            return Error.DUPLICATE_SEQUENCE_NUMBER
        return None if batch.base_sequence == known.last_sequence + 1 else Error.OUT_OF_ORDER_SEQUENCE_NUMBER

    def lenient_verdict(self, batch: RecordBatch) -> Error | int | None:
        """As `verdict`, by Kafka's rules (ProducerAppendInfo): an unknown producer may begin with any sequence.

        If its second batch arrives first, the first can never be written. librdkafka concludes from the success of the
        second that it was, and reports it as delivered (KAFKA-14359).
        """
        known = self._known.get(batch.producer_id)
        if known is None:
            return None
        found = self.verdict(batch)
        if found is Error.DUPLICATE_SEQUENCE_NUMBER:
            follows = batch.base_sequence == (known.last_sequence + 1) % SEQUENCES
            found = None if follows else Error.OUT_OF_ORDER_SEQUENCE_NUMBER
        if found is None and not batch.is_transactional and batch.producer_id in self._open:
            return Error.INVALID_TXN_STATE
        return found

    def marker_verdict(self, producer_id: int, producer_epoch: int, coordinator_epoch: int) -> Error:
        """Whether a coordinator may write a marker: neither a newer coordinator nor a newer epoch of the producer has
        written here."""
        known = self._known.get(producer_id)
        if known is None:
            return Error.NONE
        if producer_epoch < known.epoch:
            return Error.INVALID_PRODUCER_EPOCH
        return Error.TRANSACTION_COORDINATOR_FENCED if coordinator_epoch < known.coordinator_epoch else Error.NONE

    # ------------------------------------------------------------ after an append

    def take(self, batch: RecordBatch, now: int) -> None:
        """Record a batch that was appended."""
        if batch.producer_id < 0:
            return
        known = self._known.get(batch.producer_id)
        if known is None:
            known = self._known[batch.producer_id] = Remembered(batch.producer_epoch)
        elif batch.producer_epoch > known.epoch:
            known.begin_epoch(batch.producer_epoch)
        known.last_timestamp = now
        if batch.control:
            self._end(known, batch)
        else:
            self._count(known, batch)

    def _count(self, known: Remembered, batch: RecordBatch) -> None:
        if batch.base_sequence >= 0:
            known.batches.append((batch.base_sequence, batch.last_sequence, batch.base_offset))
        if batch.is_transactional:
            self._open.setdefault(batch.producer_id, batch.base_offset)

    def _end(self, known: Remembered, batch: RecordBatch) -> None:
        """Record a marker, which ends the producer's open transaction."""
        known.coordinator_epoch = max(known.coordinator_epoch, batch.coordinator_epoch)
        known.last_marker = max(known.last_marker, batch.base_sequence)
        first_offset = self._open.pop(batch.producer_id, None)
        if first_offset is None:
            return
        decided = Decided(batch.producer_id, first_offset, batch.base_offset)
        self._decided.append(decided)
        if batch.control == "ABORT":
            self._aborted.append(decided)

    def rebuild(self, batches: Iterable[RecordBatch], now: int) -> None:
        """Rebuild everything from the batches of the log."""
        self._known = {}
        self._open = {}
        self._decided = []
        self._aborted = []
        for batch in batches:
            self.take(batch, now)

    def expire(self, now: int, after: int) -> list[int]:
        """Forget the producers that have no open transaction and have written nothing for longer than `after` (us).
        Returns their ids."""
        old = [
            producer_id
            for producer_id, producer in self._known.items()
            if producer_id not in self._open and now - producer.last_timestamp > after
        ]
        for producer_id in old:
            del self._known[producer_id]
            self._highest_expired = max(self._highest_expired, producer_id)
        return old

    # ------------------------------------------------------------ what readers need

    def first_unstable_offset(self, high_watermark: int) -> int | None:
        """The first offset of a transaction that is open, or whose marker is not committed yet; None if there is
        none."""
        if not self._decided and not self._open:
            return None
        uncommitted = takewhile(
            lambda transaction: transaction.marker_offset >= high_watermark, reversed(self._decided)
        )
        return min((*self._open.values(), *(transaction.first_offset for transaction in uncommitted)), default=None)

    def forget_stable(self, high_watermark: int) -> None:
        """Forget the transactions whose markers are committed. They stay stable if the high watermark falls again."""
        if self._decided:
            self._decided = [
                transaction for transaction in self._decided if transaction.marker_offset >= high_watermark
            ]

    def aborted_between(self, first: int, end: int) -> tuple[AbortedTransaction, ...]:
        """Aborted transactions that have records in [first, end), by their first offset."""
        found = [
            transaction
            for transaction in self._aborted
            if transaction.first_offset < end and transaction.marker_offset >= first
        ]
        found.sort(key=_by_first_offset)
        return tuple(AbortedTransaction(transaction.producer_id, transaction.first_offset) for transaction in found)


def _first_verdict(batch: RecordBatch, log_start_offset: int) -> Error | None:
    """After a deletion, a real producer may begin anywhere, as in Kafka. Not every library can begin a new epoch."""
    if batch.base_sequence == 0 or (log_start_offset > 0 and type(batch) is ExternalBatch):
        return None
    return Error.OUT_OF_ORDER_SEQUENCE_NUMBER


def _by_first_offset(transaction: Decided) -> int:
    return transaction.first_offset

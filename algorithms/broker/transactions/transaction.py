"""A transactional id as its coordinator sees it, in memory and in the log (KIP-98, KIP-890).

A change counts once it is committed in the coordinator's log. While one is being written, no other begins for
the same transactional id.
"""

from __future__ import annotations

from algorithms.broker.messages import EndTxnRequest, InitProducerIdRequest
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Microseconds, Record

EMPTY = "Empty"
ONGOING = "Ongoing"
PREPARE_COMMIT = "PrepareCommit"
PREPARE_ABORT = "PrepareAbort"
COMPLETE_COMMIT = "CompleteCommit"
COMPLETE_ABORT = "CompleteAbort"
LAST_EPOCH = 32_766
"""The largest producer epoch that a producer receives; after it comes a new producer id."""


class TransactionState(Record, frozen=True):
    """What the log holds of a transactional id."""

    transactional_id: str
    producer_id: int
    producer_epoch: int
    state: str
    timeout: Microseconds
    partitions: tuple[TopicPartition, ...] = ()
    last_producer_epoch: int = -1
    """The epoch before the producer's latest request, and the id it belonged to. They identify a repeated EndTxn
    (KIP-890) or InitProducerId (KIP-360) whose first answer was lost. -1: no earlier epoch is accepted."""
    last_producer_id: int = -1
    next_producer_id: int = -1
    """While a transaction ends in the last epoch: the id with which its producer continues, from epoch 0 (KIP-890)."""

    @property
    def given(self) -> tuple[int, int]:
        """The producer id and epoch that the producer is to use."""
        return (self.next_producer_id, 0) if self.next_producer_id >= 0 else (self.producer_id, self.producer_epoch)

    def is_open_in(self, partition: TopicPartition) -> bool:
        """Whether the partition is part of a transaction that has not completed."""
        return self.state in (ONGOING, PREPARE_COMMIT, PREPARE_ABORT) and partition in self.partitions

    @property
    def last(self) -> tuple[int, int]:
        """The producer id and epoch before."""
        return self.last_producer_id, self.last_producer_epoch


class SequencedState(TransactionState, frozen=True, kw_only=True):
    """The state of a producer that keeps its epoch, though the brokers have transaction version 2.

    The markers of its last decision carry `sequence`, so that a late copy of one cannot end the next transaction. Kafka
    has no such number; its coordinators do not repeat a request that is still under way.
    """

    sequence: int


def marker_sequence(now: TransactionState) -> int:
    """The sequence of the last decision's markers; -1 if they have none."""
    return now.sequence if isinstance(now, SequencedState) else -1


class Transaction:
    """One transactional id."""

    __slots__ = ("asked_at", "began", "is_pending", "marker_requests", "markers_due", "now")

    def __init__(self, now: TransactionState, began: int) -> None:
        self.now = now
        """What is committed."""
        self.is_pending = False
        """Whether a change is being written."""
        self.began = began
        """When the transaction under way began (local us)."""
        self.markers_due: dict[TopicPartition, None] = {}
        """Partitions that have no marker yet."""
        self.marker_requests: dict[int, None] = {}
        """Correlation ids of the requests for markers."""
        self.asked_at = 0
        """When markers were last requested (local us)."""

    @property
    def is_decided(self) -> bool:
        """Whether only markers are missing."""
        return self.now.state in (PREPARE_COMMIT, PREPARE_ABORT)


class Coordinated:
    """One partition of `__transaction_state` that this broker leads."""

    def __init__(self, epoch: int) -> None:
        self.epoch = epoch
        """The coordinator epoch: the partition's leader epoch."""
        self.transactions: dict[str, Transaction] = {}
        self.is_loading = True
        """Whether records that were read at the election may still be lost, because they are not committed yet."""


class Transactions:
    """Every transactional id that this broker coordinates, and its block of producer ids (KIP-730)."""

    def __init__(self) -> None:
        self.coordinated: dict[TopicPartition, Coordinated] = {}
        self.next_producer_id = 0
        self.end_of_block = 0
        """The first producer id after the block."""
        self.waiting_for_ids: list[tuple[str, InitProducerIdRequest | EndTxnRequest]] = []
        self.markers_out: dict[int, str] = {}
        """The transactional id of each unanswered request for markers, by correlation id."""
        self.is_checking = False
        """Whether the timer `transaction check` is set."""
        self.is_retrying = False
        """Whether the timer `transaction markers` is set."""


# ---------------------------------------------------------------- changes that are being written


class Asker(Record, frozen=True):
    """The sender of a request that is answered later."""

    source: str
    client_id: str
    correlation_id: int


class Changed(Record, frozen=True):
    """A change that is being written. `asker`, if there is one, is answered when it is committed; `request` names what
    it requested: `init`, `partitions`, `offsets` or `end`."""

    after: TransactionState
    request: str = ""
    asker: Asker | None = None


class Loaded(Record, frozen=True):
    """Everything that the partition held when this broker was elected is committed."""

    partition: TopicPartition
    coordinator_epoch: int

"""What a broker keeps of the partitions it holds: a replica of each, and beside it what a leader or a follower needs.

A leader's high watermark is the smallest log end offset among the in-sync replicas, a follower's is the one
its leader last sent, as far as its own log reaches. Within one leader epoch it never goes back.
"""

from __future__ import annotations

from typing import NamedTuple

from algorithms.broker.changes import Changes, Tracked
from algorithms.broker.errors import Error
from algorithms.broker.fetch_window import FetchWindow
from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.log.producers import Producers
from algorithms.broker.messages import FetchRequest, ProduceRequest, WriteTxnMarkersRequest
from algorithms.broker.messages.data import PartitionProduceResponse
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Record

NEVER = -(1 << 62)
"""A local time before all others."""

# ---------------------------------------------------------------- what waits for the high watermark


class ProduceWritten(Record, frozen=True):
    """One partition of a produce request with acks=all. `request` is its number among those that wait."""

    request: int
    partition: TopicPartition
    base_offset: int


class MarkersWritten(Record, frozen=True):
    """One partition of a WriteTxnMarkersRequest. `request` is its number among those that wait."""

    request: int
    partition: TopicPartition


class GroupWritten(Record, frozen=True):
    """The group coordinator wrote `what`, a record of its own."""

    group: str
    what: Record


class TransactionWritten(Record, frozen=True):
    """The transaction coordinator wrote `what`, a record of its own."""

    transactional_id: str
    what: Record


Completion = ProduceWritten | MarkersWritten | GroupWritten | TransactionWritten
"""What to complete when records are committed. A value, not a callback, so that a broker can be pickled at any time."""


class Delayed(Record, frozen=True):
    """`then` waits until the high watermark reaches `offset`, or until `deadline` (local us; -1: without limit)."""

    offset: int
    deadline: int
    then: Completion


Attempt = tuple[str, int, TopicPartition, int | None]
"""One sending of a batch: the client id, the correlation id, the partition and the batch's timestamp."""


class WaitingProduce:
    """A produce request with partitions that are not answered yet."""

    __slots__ = ("answered", "request", "source")

    def __init__(self, source: str, request: ProduceRequest) -> None:
        self.source = source
        self.request = request
        self.answered: dict[TopicPartition, PartitionProduceResponse] = {}


class WaitingMarkers:
    """A request for transaction markers, some of which are not committed yet."""

    __slots__ = ("errors", "request", "source")

    def __init__(self, source: str, request: WriteTxnMarkersRequest) -> None:
        self.source = source
        self.request = request
        self.errors: dict[TopicPartition, Error] = {}


# ---------------------------------------------------------------- a leader's part


class Following:
    """What a leader knows of one follower. Times are the leader's clock (us)."""

    __slots__ = (
        "broker_epoch",
        "has_caught_up",
        "last_caught_up",
        "last_fetch",
        "last_fetch_end_offset",
        "log_end_offset",
        "log_start_offset",
        "sent_high_watermark",
    )

    def __init__(self, last_caught_up: int) -> None:
        self.log_start_offset = self.log_end_offset = -1
        """-1: it has not fetched in this leader epoch yet."""
        self.last_caught_up = last_caught_up
        self.has_caught_up = False
        """Whether a fetch has shown that. Until then, `last_caught_up` is only a time of grace."""
        self.last_fetch = NEVER
        self.last_fetch_end_offset = 0
        """The leader's own end at the follower's last fetch."""
        self.broker_epoch = -1
        self.sent_high_watermark = -1

    def fetched(self, offset: int, log_end_offset: int, now: int) -> int:
        """Record a fetch at `offset`, which shows that the follower has everything before it.

        Returns when, as far as this fetch shows, the follower last had all of the leader's log: now, at its previous
        fetch, or `NEVER`. Under constant load a healthy follower is never exactly at the end, so reaching the end that
        the leader had one fetch ago counts as well (KIP-16).
        """
        caught_up = NEVER
        if offset >= log_end_offset:
            caught_up = now
        elif offset >= self.last_fetch_end_offset:
            caught_up = self.last_fetch
        self.last_caught_up = max(self.last_caught_up, caught_up)
        self.has_caught_up |= caught_up != NEVER
        self.log_end_offset = offset
        self.last_fetch = now
        self.last_fetch_end_offset = log_end_offset
        return caught_up


class Verification(NamedTuple):
    """A question to a transaction coordinator, and the answer that the producer gets for now."""

    correlation_id: int
    error: Error


class LeaderState(Tracked):
    """What only a leader has; it ends with the leader epoch."""

    __slots__ = (
        "changes",
        "delayed",
        "epoch_start_offset",
        "followers",
        "in_sync_replicas",
        "lowest_sequences",
        "partition",
        "partition_epoch",
        "proposed",
        "verifications",
    )

    def __init__(self, replica: Replica) -> None:
        super().__init__(replica.partition, replica.changes)
        self.epoch_start_offset = replica.log.end_offset
        self.in_sync_replicas: tuple[str, ...] = ()
        """As committed by the controller."""
        self.partition_epoch = -1
        self.proposed: tuple[str, ...] | None = None
        """The in-sync replicas requested from the controller, until the metadata have a later partition epoch."""
        self.followers: dict[str, Following] = {}
        self.delayed: list[Delayed] = []
        self.verifications: dict[tuple[int, int], Verification] = {}
        """By producer id and epoch."""
        self.lowest_sequences: dict[tuple[int, int], int] = {}
        """By id and epoch of a real, transactional producer that has written nothing here: its earliest attempt."""

    def adopt(self, record: PartitionRecord, name: str, now: int) -> None:
        """Take over what the controller has committed. A new replica starts as if it had caught up now.

        A snapshot, or a change of the topic's settings, brings the same record again. That decides no proposal.
        """
        if record.partition_epoch != self.partition_epoch:
            self.proposed = None
        self.in_sync_replicas = record.in_sync_replicas
        self.partition_epoch = record.partition_epoch
        known = self.followers
        self.followers = {
            replica: known.get(replica) or Following(now) for replica in record.replicas if replica != name
        }

    def maximal_isr(self) -> tuple[str, ...]:
        """Every replica that is in sync, or would be if the proposed change were accepted (KIP-497).

        Until the metadata say it, the leader cannot know which of the two sets counts. Waiting for one replica too
        many costs time; waiting for one too few could commit a record that the next leader lacks.
        """
        if not self.proposed:
            return self.in_sync_replicas
        return (*self.in_sync_replicas, *(replica for replica in self.proposed if replica not in self.in_sync_replicas))


# ---------------------------------------------------------------- a follower's part


class SentFetch(Record, frozen=True):
    """A fetch that is not answered yet, and when it was sent (local us)."""

    request: FetchRequest
    at: int


class Fetcher:
    """What a follower fetches from one leader."""

    __slots__ = (
        "asking",
        "behind",
        "is_caught_up",
        "is_stale",
        "outstanding",
        "partitions",
        "sent",
        "timeout",
        "waiting_until",
        "window",
    )

    def __init__(self, max_bytes: int, timeout: int) -> None:
        self.window = FetchWindow(max_bytes, timeout)
        self.timeout = timeout
        self.sent: dict[int, SentFetch] = {}
        """By correlation id, including those that have timed out: a late answer still counts."""
        self.partitions: dict[TopicPartition, None] = {}
        """In the order in which they are requested; one that returned records moves to the end."""
        self.asking: dict[TopicPartition, None] = {}
        """The partitions that first need to know where their epoch ends (OffsetForLeaderEpoch)."""
        self.waiting_until: dict[TopicPartition, int] = {}
        """The partitions that back off until this local time."""
        self.behind: dict[TopicPartition, None] = {}
        """The partitions that are catching up. They are tracked only with `catch_up_records`."""
        self.is_caught_up: dict[TopicPartition, bool] = {}
        """Whether the latest records that were fetched reached the leader's high watermark."""
        self.outstanding = 0
        """The correlation id of the request under way; 0: none."""
        self.is_stale = False
        """Whether the partitions have changed, so that the long poll under way is replaced by a new request."""


# ---------------------------------------------------------------- both


class Replica(Tracked):
    """One replica. `leading` is None on a follower."""

    __slots__ = (
        "changes",
        "checkpointed",
        "high_watermark",
        "leader",
        "leader_epoch",
        "leading",
        "log",
        "parked",
        "partition",
        "producers",
        "serial",
        "topic_id",
        "unflushed",
    )

    def __init__(self, partition: TopicPartition, log: PartitionLog, topic_id: int, changes: Changes) -> None:
        super().__init__(partition, changes)
        self.serial = changes.count
        """Orders a broker's replicas by their creation."""
        self.topic_id = topic_id
        self.log = log
        self.producers = Producers()
        self.high_watermark = 0
        self.leader = ""
        self.leader_epoch = -1
        self.leading: LeaderState | None = None
        self.parked: dict[tuple[str, int], None] = {}
        """Fetches that wait for something new in this partition."""
        self.unflushed = 0
        """Records written since the last sync that this broker requested."""
        self.checkpointed: tuple[int, int, int, int] = (-1, -1, -1, -1)
        """High watermark, log start offset, latest epoch and purged offset in the checkpoint on disk."""

    @property
    def last_stable_offset(self) -> int:
        """The first offset of an undecided transaction, or the high watermark if there is none (KIP-98)."""
        unstable = self.producers.first_unstable_offset(self.high_watermark)
        return self.high_watermark if unstable is None else min(unstable, self.high_watermark)

    def advance_stable_offset(self) -> int:
        """Forget the transactions that have become stable, and return the `last_stable_offset`.

        Only the broker may call this. A follower's high watermark can fall, so it matters when they are forgotten.
        """
        self.producers.forget_stable(self.high_watermark)
        return self.last_stable_offset

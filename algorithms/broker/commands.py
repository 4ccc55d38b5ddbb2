"""The commands of a broker client, and how each request ends.

A request that may have been carried out ends as `Unknown`. The reason of a `Failed` begins with Kafka's name
of the error. What is read ends as a value of its own.
"""

from __future__ import annotations

from algorithms.broker.topics import NO_TOPIC_ID, TopicConfig, TopicPartition
from algorithms.machine import Failed, Record, Unknown

# ---------------------------------------------------------------- producer


class ProduceRecord(Record, frozen=True):
    """Produce one record. Ends as `Produced`.

    Without a `partition`, murmur2 of the key chooses one, or the sticky partitioner if there is no key (KIP-480).
    `acks` is `0`, `1` or `all`; empty: the client's setting.
    """

    topic: str
    key: str | None
    value: str | None
    partition: int | None = None
    acks: str = ""


class Produced(Record, frozen=True):
    """The result of producing a record: its partition, its offset (-1 with acks=0, which gets no response), and the ID
    of the topic that it was written to.
    """

    partition: TopicPartition
    offset: int
    topic_id: int = NO_TOPIC_ID

    @property
    def is_unconfirmed(self) -> bool:
        """Whether no broker has acknowledged the record, as with acks=0."""
        return self.offset < 0


class ProduceRecords(Record, frozen=True):
    """Produce several records as one request. It ends as `ProducedEach` when every record has ended."""

    records: tuple[ProduceRecord, ...]


class ProducedEach(Record, frozen=True):
    """How each record ended, in the order of the request."""

    ends: tuple[Produced | Failed | Unknown, ...]


class BeginTransaction(Record, frozen=True):
    """Begin a transaction: everything produced from now on belongs to it. Ends as `Ok`."""


class CommitTransaction(Record, frozen=True):
    """Commit the transaction, with the consumer's positions if it is in a group. Ends as `Ok`."""


class AbortTransaction(Record, frozen=True):
    """Abort the transaction. Ends as `Ok`."""


class Transact(Record, frozen=True):
    """A whole transaction: take records from the consumer if `poll` is set, produce `records`, then commit both or
    abort.

    Ends as `Transacted`, as `Failed` if it does not count, or as `Unknown` if the coordinator did not answer.
    """

    records: tuple[ProduceRecord, ...]
    poll: bool = False
    abort: bool = False


class Transacted(Record, frozen=True):
    """A committed transaction: where its records are, in order, and what it polled."""

    produced: tuple[Produced, ...]
    polled: tuple[Consumed, ...] = ()


# ---------------------------------------------------------------- consumer


class Consume(Record, frozen=True):
    """Subscribe to `topics` as a member of `group`, or without a group read all their partitions.

    Ends as `Ok` with the generation when the client has its first assignment. The client then polls by itself until
    `StopConsuming`; each poll that returns records is a `Poll` of its own in the history.
    """

    topics: tuple[str, ...]
    group: str = ""


class ConsumeWithoutAutoStore(Consume, frozen=True):
    """Its commits cover only what `StoreOffset` has marked, as with librdkafka's `enable.auto.offset.store=false`."""


class StoreOffset(Record, frozen=True):
    """Mark the polled records before `offset` as finished, so that the next commit covers them. Ends as `Ok`."""

    partition: TopicPartition
    offset: int


class ReadPartition(Record, frozen=True):
    """Read `partition` once without a group, from `offset` on (-1: from its beginning). Ends as `Polled`."""

    partition: TopicPartition
    offset: int = -1


class StopConsuming(Record, frozen=True):
    """Leave the group, or stop reading. Ends as `Ok`."""


class PollAlone(Record, frozen=True):
    """Let the consumer poll by itself again after the last transaction that polls. Ends as `Ok`."""


class Poll(Record, frozen=True):
    """The consumer's own operation: deliver records to the application. Ends as `Polled`."""

    group: str


class Consumed(Record, frozen=True):
    """One record as a consumer received it."""

    partition: TopicPartition
    offset: int
    key: str | None
    value: str | None
    topic_id: int = NO_TOPIC_ID


class Polled(Record, frozen=True):
    """The records of a poll, in the order of their offsets within each partition.

    `generation` is the group's (0 without one), `assignment` the consumer's partitions. `fresh` lists those that were
    assigned, or whose position was reset, since the last poll: reading may start anywhere there.
    """

    records: tuple[Consumed, ...]
    generation: int = 0
    assignment: tuple[TopicPartition, ...] = ()
    fresh: tuple[TopicPartition, ...] = ()


class CommitOffsets(Record, frozen=True):
    """Commit the consumer's positions now, not only at the next interval. Ends as `OffsetsCommitted`."""

    group: str


class OffsetsCommitted(Record, frozen=True):
    """The offsets that the group has committed: the next one to read in each partition."""

    generation: int
    offsets: tuple[PartitionOffset, ...]


class PartitionOffset(Record, frozen=True):
    """An offset in a partition."""

    partition: TopicPartition
    offset: int
    topic_id: int = NO_TOPIC_ID


# ---------------------------------------------------------------- what a gateway reports of real clients


class ExternalProduce(ProduceRecords, frozen=True):
    """A batch that came over the connection `process`. `transaction` is its number at the gateway, 0 for none."""

    process: str
    transaction: int
    retries: tuple[int, ...]
    """The indices of the records that were sent before, in a batch that ended as `Unknown`."""


class ExternalPoll(Poll, frozen=True):
    """A fetch over the connection `process`."""

    process: str
    read_committed: bool


class ExternalEnd(Record, frozen=True):
    """The coordinator has confirmed that a transaction is committed, or aborted. Ends as `Ok`."""

    transaction: int
    committed: bool


# ---------------------------------------------------------------- administration (all end as `Ok`)


class CreateTopic(Record, frozen=True):
    """Create a topic. 0 partitions or replicas: the cluster's default."""

    topic: str
    partitions: int = 0
    replicas: int = 0
    config: TopicConfig = TopicConfig()


class DeleteTopic(Record, frozen=True):
    """Delete a topic and its records."""

    topic: str


class AlterTopic(Record, frozen=True):
    """Change the settings that are not None in `config`. `partitions`, if not 0, is the new number of partitions."""

    topic: str
    config: TopicConfig = TopicConfig()
    partitions: int = 0


class Reassign(Record, frozen=True):
    """Move the partition to `replicas`, the first of which is its preferred leader; none: cancel the move under way
    (KIP-455).

    `throttle` is each broker's replication quota in bytes per second (KIP-73); 0: no limit.
    """

    partition: TopicPartition
    replicas: tuple[str, ...]
    throttle: int = 0


class ReassignWhenReady(Reassign, frozen=True):
    """A `Reassign` that is repeated for `wait` (us) while one of the replicas has not registered as a broker yet."""

    wait: int = 0


class ElectLeader(Record, frozen=True):
    """Elect the preferred leader (KIP-183), or with `unclean` any replica that is up (KIP-460)."""

    partition: TopicPartition
    unclean: bool = False


class AbortHangingTransaction(Record, frozen=True):
    """Abort the open transaction that begins at `start_offset` of `partition` (-1: the first one) without its
    coordinator (KIP-664). If it is still under way, only its part in this partition is aborted."""

    partition: TopicPartition
    start_offset: int = -1


class Seek(Record, frozen=True):
    """Let the consumer continue at `offset` in one of its partitions. `auto_offset_reset` applies if there is none."""

    partition: TopicPartition
    offset: int


class DeleteRecords(Record, frozen=True):
    """Delete the records before `offset` (KIP-107). Ends as `Ok` when no in-sync replica has them any more."""

    partition: TopicPartition
    offset: int


class ShutDown(Record, frozen=True):
    """Controlled shutdown: `broker` hands over its leaderships and stops. Ends as `Ok` when it has."""

    broker: str


BrokerCommand = (
    ProduceRecord
    | ProduceRecords
    | BeginTransaction
    | CommitTransaction
    | AbortTransaction
    | Transact
    | Consume
    | ConsumeWithoutAutoStore
    | ReadPartition
    | StopConsuming
    | PollAlone
    | Poll
    | CommitOffsets
    | CreateTopic
    | DeleteTopic
    | AlterTopic
    | Reassign
    | ElectLeader
    | AbortHangingTransaction
    | Seek
    | StoreOffset
    | DeleteRecords
    | ShutDown
)

"""Messages for producer ids and transactions (KIP-98, KIP-360, KIP-447, KIP-890).

Producer id and epoch identify a transaction. A producer that names an older epoch than the coordinator or a
partition has seen is fenced.
"""

from __future__ import annotations

from algorithms.broker.messages.group import CommittedOffset, PartitionError
from algorithms.broker.messages.header import Request, Response
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Record


class InitProducerIdRequest(Request, frozen=True):
    """Request a producer id and epoch. Without a `transactional_id` they are for idempotence only.

    `producer_id` and `producer_epoch` are those that the producer had before (KIP-360), else -1.
    """

    transactional_id: str
    transaction_timeout: int
    producer_id: int = -1
    producer_epoch: int = -1


class InitProducerIdResponse(Response, frozen=True):
    """The producer's id and epoch from now on."""

    producer_id: int = -1
    producer_epoch: int = -1


class AddPartitionsToTxnRequest(Request, frozen=True):
    """Add partitions to the transaction, before they are written to."""

    transactional_id: str
    producer_id: int
    producer_epoch: int
    partitions: tuple[TopicPartition, ...]


class AddPartitionsToTxnResponse(Response, frozen=True):
    """The partitions are part of the transaction."""


class AddOffsetsToTxnRequest(Request, frozen=True):
    """Add the offsets of `group` to the transaction, before they are committed."""

    transactional_id: str
    producer_id: int
    producer_epoch: int
    group: str


class AddOffsetsToTxnResponse(Response, frozen=True):
    """The group's partition of the offsets topic is part of the transaction."""


class TxnOffsetCommitRequest(Request, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """Sent to the group's coordinator: offsets that count if the transaction commits. KIP-447 added the member's
    fields."""

    transactional_id: str
    group: str
    producer_id: int
    producer_epoch: int
    generation: int
    member_id: str
    instance_id: str
    offsets: tuple[CommittedOffset, ...]
    reports_missing: bool = False
    """As for `OffsetCommitRequest`. Besides, the response lists the partitions that do not exist."""


class TxnOffsetCommitResponse(Response, frozen=True):
    """`error` applies to all partitions but those in `partitions`."""

    partitions: tuple[PartitionError, ...] = ()


class EndTxnRequest(Request, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """Commit or abort the transaction. `keeps_epoch`: the producer is from before KIP-890, and would not learn of a new
    epoch."""

    transactional_id: str
    producer_id: int
    producer_epoch: int
    committed: bool
    keeps_epoch: bool = False


class EndTxnResponse(Response, frozen=True):
    """The transaction is decided. With transaction version 2 the producer continues with the epoch given here
    (KIP-890)."""

    producer_id: int = -1
    producer_epoch: int = -1


class DescribeProducersRequest(Request, frozen=True):
    """Sent to a partition's leader: list the open transactions (KIP-664)."""

    partition: TopicPartition


class ProducerState(Record, frozen=True):
    """A transaction that is open in a partition and begins at `start_offset`. The marker that ends it has
    `marker_epoch`."""

    producer_id: int
    producer_epoch: int
    start_offset: int
    coordinator_epoch: int
    marker_epoch: int


class DescribeProducersResponse(Response, frozen=True):
    """In the order of their first offsets."""

    producers: tuple[ProducerState, ...] = ()


class WriteTxnMarkersRequest(Request, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """Sent by a coordinator to a partition's leader: write the markers that end this producer's transaction."""

    coordinator: str
    coordinator_epoch: int
    producer_id: int
    producer_epoch: int
    committed: bool
    partitions: tuple[TopicPartition, ...]
    sequence: int = -1
    """Numbers the transactions of a producer that keeps its epoch, from 0."""


class WriteTxnMarkersResponse(Response, frozen=True):
    """The result for each partition's marker."""

    partitions: tuple[PartitionError, ...] = ()

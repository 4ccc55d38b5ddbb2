"""Brokers and their clients as onlookers see them: frozen records, made only when they are requested."""

from __future__ import annotations

from typing import TYPE_CHECKING

from algorithms.broker.topics import TopicPartition
from algorithms.machine import Record

if TYPE_CHECKING:  # Clients use the records below and need not load a broker's state for them.
    from algorithms.broker.groups.group import Group
    from algorithms.broker.image import RegisteredBroker
    from algorithms.broker.metadata import PartitionRecord
    from algorithms.broker.replica import Replica
    from algorithms.broker.state import State
    from algorithms.broker.transactions.transaction import TransactionState

# ---------------------------------------------------------------- brokers


class BrokerStanding(Record, frozen=True):
    """A broker as the metadata describe it."""

    name: str
    broker_epoch: int
    is_fenced: bool
    is_shutting_down: bool
    rack: str


class PartitionStanding(Record, frozen=True):
    """A partition as the metadata describe it. `leader` is empty while none can lead; `adding` and `removing` are the
    replicas that a reassignment adds and removes."""

    partition: TopicPartition
    replicas: tuple[str, ...]
    in_sync_replicas: tuple[str, ...]
    eligible_leader_replicas: tuple[str, ...]
    leader: str
    leader_epoch: int
    partition_epoch: int
    adding: tuple[str, ...] = ()
    removing: tuple[str, ...] = ()


class ReplicaView(Record, frozen=True):
    """One replica on this broker. `role` is `leader` or `follower`. Offsets are Kafka's; end offsets are exclusive."""

    partition: TopicPartition
    role: str
    leader_epoch: int
    log_start_offset: int
    last_stable_offset: int
    high_watermark: int
    log_end_offset: int
    size: int
    """Bytes."""
    segments: int
    in_sync_replicas: tuple[str, ...] = ()
    """As the leader counts them, including a change it has requested from the controller; empty on a follower."""
    producers: int = 0
    """Producers that the partition remembers."""
    open_transactions: int = 0


class MemberView(Record, frozen=True):
    """A member of a consumer group. `client` is its node (`c1`)."""

    member_id: str
    client: str
    instance_id: str
    partitions: tuple[TopicPartition, ...]


class GroupOffset(Record, frozen=True):
    """The offset that a group has committed for a partition: the next one to read."""

    partition: TopicPartition
    offset: int


class GroupView(Record, frozen=True):
    """A consumer group as its coordinator sees it. `state`: Empty, PreparingRebalance,
    CompletingRebalance, Stable."""

    group: str
    state: str
    generation: int
    protocol: str
    leader: str
    members: tuple[MemberView, ...]
    offsets: tuple[GroupOffset, ...]


class TransactionView(Record, frozen=True):
    """A transactional id as its coordinator sees it. `state`: Empty, Ongoing, PrepareCommit, PrepareAbort,
    CompleteCommit, CompleteAbort."""

    transactional_id: str
    producer_id: int
    producer_epoch: int
    state: str
    partitions: tuple[TopicPartition, ...]


class BrokerView(Record, frozen=True):
    """One broker at one moment. `metadata_role` is its Raft role in the metadata quorum, or `learner` if it does not
    vote; the leader there is the active controller."""

    name: str
    metadata_role: str
    controller: str
    controller_epoch: int
    metadata_offset: int
    broker_epoch: int
    is_fenced: bool
    is_shut_down: bool
    brokers: tuple[BrokerStanding, ...]
    partitions: tuple[PartitionStanding, ...]
    replicas: tuple[ReplicaView, ...]
    groups: tuple[GroupView, ...]
    """The groups that this broker coordinates."""
    transactions: tuple[TransactionView, ...]
    """The transactions that this broker coordinates."""
    is_broker: bool = True
    """False for a separate controller."""


def view_of(state: State) -> BrokerView:
    """Describe the broker as it is at this moment."""
    voters = state.raft.configuration.voters
    metadata_role = state.raft.role if state.name in voters else "learner"

    brokers = tuple(_broker(broker) for broker in state.image.brokers.values())
    partitions = tuple(_partition(record) for record in state.image.partitions.values())
    replicas = tuple(_replica(replica) for replica in state.replicas.values())

    groups: list[GroupView] = []
    for groups_of_partition in state.groups.coordinated.values():
        groups += [_group(group) for group in groups_of_partition.values()]

    transactions: list[TransactionView] = []
    for coordinated in state.transactions.coordinated.values():
        transactions += [_transaction(transaction.now) for transaction in coordinated.transactions.values()]

    return BrokerView(
        name=state.name,
        metadata_role=metadata_role,
        controller=state.controller,
        controller_epoch=state.raft.current_term,
        metadata_offset=state.image.offset,
        broker_epoch=state.broker_epoch,
        is_fenced=state.is_fenced,
        is_shut_down=state.is_shut_down,
        brokers=brokers,
        partitions=partitions,
        replicas=replicas,
        groups=tuple(groups),
        transactions=tuple(transactions),
        is_broker=state.is_broker,
    )


def _broker(broker: RegisteredBroker) -> BrokerStanding:
    return BrokerStanding(broker.name, broker.broker_epoch, broker.is_fenced, broker.is_shutting_down, broker.rack)


def _partition(record: PartitionRecord) -> PartitionStanding:
    return PartitionStanding(
        record.partition,
        record.replicas,
        record.in_sync_replicas,
        record.eligible_leader_replicas,
        record.leader,
        record.leader_epoch,
        record.partition_epoch,
        record.adding,
        record.removing,
    )


def _replica(replica: Replica) -> ReplicaView:
    log = replica.log
    leading = replica.leading
    return ReplicaView(
        replica.partition,
        "leader" if leading is not None else "follower",
        replica.leader_epoch,
        log.start_offset,
        replica.last_stable_offset,
        replica.high_watermark,
        log.end_offset,
        log.size,
        len(log.segments),
        leading.maximal_isr() if leading is not None else (),
        replica.producers.count,
        replica.producers.open_count,
    )


def _group(group: Group) -> GroupView:
    members = tuple(
        MemberView(member.member_id, member.client, member.instance_id, member.assignment)
        for member in group.members.values()
    )
    offsets = tuple(GroupOffset(entry.partition, entry.offset) for entry in group.offsets.values())
    return GroupView(group.name, group.state, group.generation, group.protocol, group.leader, members, offsets)


def _transaction(now: TransactionState) -> TransactionView:
    return TransactionView(now.transactional_id, now.producer_id, now.producer_epoch, now.state, now.partitions)


# ---------------------------------------------------------------- clients


class ConsumedPartition(Record, frozen=True):
    """How far a consumer has read a partition: the next offset it will read, the one it last committed (-1: none), and
    the partition's end as a broker last reported it (-1: never)."""

    partition: TopicPartition
    position: int
    committed: int
    high_watermark: int


class BrokerClientView(Record, frozen=True):
    """A client at one moment. `done`, `failed` and `unknown` count requests by how they ended."""

    name: str
    client_id: str
    producer_id: int
    producer_epoch: int
    transaction: str
    """Empty without a transactional.id; else `ready`, `ongoing`, `committing`, `aborting`, `fenced`."""
    buffered: int
    """Records in batches that have not been sent."""
    in_flight: int
    """Produce requests without an answer."""
    group: str
    member_id: str
    generation: int
    consumer_state: str
    """Empty if it does not consume; else `joining`, `syncing`, `stable`, or without a group `assigned`."""
    consumed: tuple[ConsumedPartition, ...]
    produced_records: int
    consumed_records: int
    done: int
    failed: int
    unknown: int

"""Looks up the brokers' machines: metadata, leaders, groups and transactions.

Everything here is read-only. Brokers may have different metadata; the newest image of a running broker counts.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple, TypeVar

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.groups.group import Group, Member
from algorithms.broker.image import Image
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import MetadataQuorum
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.broker.storage import LOG, Checkpoint
from algorithms.broker.topics import INTERNAL, TRANSACTIONS_TOPIC, TopicPartition
from algorithms.broker.transactions.transaction import Transaction
from algorithms.broker.view import BrokerClientView
from algorithms.machine import Record
from nodes.world import World
from playground.checks import calls

T = TypeVar("T")

Log = tuple[TopicPartition, int]
"""A partition and its topic's id, because a later topic may have the same name."""


def brokers(world: World, service: str) -> dict[str, State]:
    """The state of each broker and separate controller that is up, in the order of the world's nodes."""
    nodes = world.nodes.items()
    return {name: it.state for name, node in nodes if isinstance(it := node.machines.get(service), BrokerMachine)}


def clients(world: World, service: str) -> dict[str, BrokerClient]:
    """Each client machine that is up."""
    return {name: it for name in world.nodes if isinstance(it := calls.client_of(world, name, service), BrokerClient)}


def client_views(world: World, service: str) -> dict[str, BrokerClientView]:
    """The view of each client that is up, and of each gateway of real clients."""
    machines = {name: client_of(world, name, service) or world.machine(name, service) for name in world.names}
    views = (
        (name, machine.view())
        for name, machine in machines.items()
        if machine and not isinstance(machine, BrokerMachine)
    )
    return {name: view for name, view in views if isinstance(view, BrokerClientView)}


def client_of(world: World, name: str, service: str) -> BrokerClient | None:
    """The running client on this node, with or without a workload; None if there is none."""
    client = calls.client_of(world, name, service)
    return client if isinstance(client, BrokerClient) else None


def broker_services(world: World) -> tuple[str, ...]:
    """The services that have at least one running broker."""
    return calls.services_with(world, BrokerMachine)


def newest_image(world: World, service: str) -> Image | None:
    """The image with the highest offset; None if no broker is up."""
    states = brokers(world, service).values()
    return max((state.image for state in states), key=lambda image: image.offset, default=None)


def record_of(world: World, service: str, partition: TopicPartition) -> PartitionRecord | None:
    """The partition's record in the newest metadata; None if there is none."""
    image = newest_image(world, service)
    return image.partitions.get(partition) if image is not None else None


def changed_partitions(before: Image, after: Image) -> list[tuple[PartitionRecord, PartitionRecord]]:
    """The old and the new record of each partition that is in both images, and differs."""
    pairs = ((before.partitions.get(partition), record) for partition, record in after.partitions.items())
    return [(old, new) for old, new in pairs if old is not None and old != new]


def has_restarted(state: State, image: Image) -> bool:
    """Whether these metadata know only an earlier incarnation of the broker."""
    return state.incarnation != image.brokers[state.name].incarnation


def leading_replica(
    world: World, service: str, partition: TopicPartition, image: Image | None = None
) -> Replica | None:
    """The replica of the leader that the newest metadata name; None if that broker is down or does not lead.

    A caller that asks about many partitions passes the `newest_image`.
    """
    record = record_of(world, service, partition) if image is None else image.partitions.get(partition)
    if record is None or record.leader not in world.nodes:
        return None
    machine = world.nodes[record.leader].machines.get(service)
    return machine.state.leading(partition) if isinstance(machine, BrokerMachine) else None


def leading_replicas(world: World, service: str, topic: str) -> dict[TopicPartition, Replica] | None:
    """The leader's replica of each partition; None if the topic does not exist or a partition has no running leader."""
    image = newest_image(world, service)
    if image is None or topic not in image.topics:
        return None
    found: dict[TopicPartition, Replica] = {}
    for record in image.of_topic(topic):
        replica = leading_replica(world, service, record.partition, image)
        if replica is None:
            return None
        found[record.partition] = replica
    return found


def saved_batches(world: World, service: str, name: str, partition: TopicPartition) -> list[RecordBatch]:
    """The partition's log as the node would find it on its disk."""
    journals = world.node(name).disk.saved(service).journals if name in world.nodes else ()
    records = next((journal.records for journal in journals if journal.name == f"{LOG}{partition}"), ())
    return [record for record in records if isinstance(record, RecordBatch)]


def saved_start(world: World, service: str, name: str, partition: TopicPartition) -> int:
    """Where that log starts."""
    saved = (cell.value for cell in world.node(name).disk.saved(service).cells) if name in world.nodes else ()
    return next((it.log_start_offset for it in saved if isinstance(it, Checkpoint) and it.partition == partition), 0)


def has_diverging_follower(world: World, service: str) -> bool:
    """Whether a running follower knows its leader's epoch, and still has to truncate its log."""
    states = brokers(world, service)
    for replica in (
        candidate for state in states.values() if not state.is_shut_down for candidate in state.replicas.values()
    ):
        leader = states[replica.leader].leading(replica.partition) if replica.leader in states else None
        if leader is None or (leader.topic_id, leader.leader_epoch) != (replica.topic_id, replica.leader_epoch):
            continue
        if leader.log.diverging(replica.log.epochs.latest, replica.log.end_offset) is not None:
            return True
    return False


def cleanup_policies(world: World, service: str) -> dict[str, str]:
    """By topic, according to the broker with the newest metadata; may be empty just after all brokers restart."""
    state = max(brokers(world, service).values(), key=lambda broker: broker.image.offset, default=None)
    if state is None:
        return {}
    return {topic: str(state.topic_setting(topic, "cleanup_policy")) for topic in state.image.topics}


def controllers(world: World, service: str) -> tuple[str, ...]:
    """Brokers that consider themselves the active controller, newest epoch first."""
    active = {name: state.active.epoch for name, state in brokers(world, service).items() if state.active.epoch}
    return tuple(sorted(active, key=lambda name: -active[name]))


def separate_controllers(world: World, service: str) -> tuple[str, ...]:
    """The controllers that are no brokers, also those that are down, as long as any server is up."""
    state = next(iter(brokers(world, service).values()), None)
    return state.settings.voters(state.nodes) if state is not None and state.settings.separate_controllers else ()


def _at_newest_coordinators(
    world: World, service: str, coordinated: Callable[[State], Mapping[TopicPartition, Mapping[str, T]]]
) -> dict[str, tuple[T, str]]:
    """By name: a group or a transaction, and its coordinator.

    A deposed coordinator may not know that it is, so of several the one with the newest leader epoch counts.
    """
    found: dict[str, tuple[T, str]] = {}
    epochs: dict[str, int] = {}
    for broker, state in brokers(world, service).items():
        for partition, by_name in coordinated(state).items():
            if (replica := state.leading(partition)) is None:
                continue
            for name, item in by_name.items():
                if replica.leader_epoch > epochs.get(name, -1):
                    found[name] = (item, broker)
                    epochs[name] = replica.leader_epoch
    return found


def _coordinated_groups(world: World, service: str) -> dict[str, tuple[Group, str]]:
    return _at_newest_coordinators(world, service, lambda state: state.groups.coordinated)


def group_and_coordinator(world: World, service: str, name: str) -> tuple[Group, str] | None:
    """The group's state at its newest coordinator, and that coordinator."""
    return _coordinated_groups(world, service).get(name)


def groups(world: World, service: str) -> dict[str, Group]:
    """Every group by name, in the state that its newest coordinator has."""
    found = _coordinated_groups(world, service)
    return {name: found[name][0] for name in sorted(found)}


def client_in_step(world: World, service: str, group: Group, member: Member) -> BrokerClient | None:
    """The simulated client that is this member of the consumer protocol, if it runs and knows its member epoch."""
    client = client_of(world, member.client, service)
    if client is None or member.consumer is None:
        return None
    known = client.consumer.group, client.consumer.member_id, client.consumer.generation
    return client if known == (group.name, member.member_id, member.consumer.epoch) else None


def transactions(world: World, service: str) -> dict[str, tuple[Transaction, str]]:
    """For every transactional id: the transaction at its newest coordinator, and that coordinator."""

    def coordinated(state: State) -> dict[TopicPartition, dict[str, Transaction]]:
        return {partition: shard.transactions for partition, shard in state.transactions.coordinated.items()}

    return _at_newest_coordinators(world, service, coordinated)


class HangingTransaction(NamedTuple):
    """An open transaction that no coordinator will end. It blocks consumers of committed records at `offset`."""

    partition: TopicPartition
    offset: int
    leader: str
    producer_id: int
    producer_epoch: int
    transactional_id: str
    """Empty if no coordinator knows the producer."""
    state: str
    """The state of the transactional id at its coordinator."""

    def __str__(self) -> str:
        who = f"producer {self.producer_id}, epoch {self.producer_epoch}"
        return f"{self.partition}@{self.offset}: the transaction of {who} is open, and no coordinator will end it"


def hanging(world: World, service: str) -> tuple[HangingTransaction, ...]:
    """Hanging transactions (KIP-664); none while a coordinator is unavailable."""
    image = newest_image(world, service)
    if image is None:
        return ()
    if TRANSACTIONS_TOPIC in image.topics and leading_replicas(world, service, TRANSACTIONS_TOPIC) is None:
        return ()
    known = {transaction.now.producer_id: transaction.now for transaction, _ in transactions(world, service).values()}
    found: list[HangingTransaction] = []
    for record in image.partitions.values():
        replica = leading_replica(world, service, record.partition)
        for transaction in replica.producers.open_transactions() if replica is not None else ():
            now = known.get(transaction.producer_id)
            if now is None or not now.is_open_in(record.partition):
                who = (now.transactional_id, now.state) if now is not None else ("", "")
                ids = transaction.producer_id, transaction.producer_epoch
                found.append(HangingTransaction(record.partition, transaction.start_offset, record.leader, *ids, *who))
    return tuple(found)


def topics(world: World, service: str) -> tuple[str, ...]:
    """All topics except internal ones."""
    image = newest_image(world, service)
    return tuple(topic for topic in image.topics if topic not in INTERNAL) if image is not None else ()


def carried(message: Record) -> Record:
    return message.message if isinstance(message, MetadataQuorum) else message

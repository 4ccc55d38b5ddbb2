"""Read-only queries on the machines of a broker service: metadata, leaders, consumer groups and transactions.

Checks, faults, reports and the dashboard use these functions to inspect the simulated world without sending messages.

An *image* is one broker's copy of the cluster metadata. Brokers can have different images, and the newest one on a
broker that is up is taken as the truth. A *coordinator* is the broker that manages a group or a transactional id. A
*gateway* is the node through which real Kafka clients connect to the simulation. A *separate controller* manages the
metadata and stores no partitions.

Most queries take the simulator (`world`) and the service's name. A node is *up* if it has a machine of the service,
even if it is paused or partitioned. A node that is down has no state in memory, but the `saved_*` functions can read
its disk. The states, images and replicas in the results are not copies, so callers must not modify them.
"""

from collections.abc import Callable, Mapping
from typing import NamedTuple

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
from algorithms.broker.topics import INTERNAL, TRANSACTIONS_TOPIC, TopicPartition, write_partition
from algorithms.broker.transactions.transaction import Transaction
from algorithms.broker.view import BrokerClientView
from algorithms.machine import Record
from nodes.world import World
from playground import checks

Log = tuple[TopicPartition, int]
"""A partition and its topic's id, because a later topic may have the same name."""


# ---------------------------------------------------------------- machines


def brokers(world: World, service: str) -> dict[str, State]:
    """Return the state of each broker and separate controller that is up, in the order of the world's nodes."""
    states = {}
    for name, node in world.nodes.items():
        machine = node.machines.get(service)
        if isinstance(machine, BrokerMachine):
            states[name] = machine.state
    return states


def clients(world: World, service: str) -> dict[str, BrokerClient]:
    """Return each client machine that is up, by node."""
    machines = {}
    for name in world.nodes:
        client = checks.client_of(world, name, service)
        if isinstance(client, BrokerClient):
            machines[name] = client
    return machines


def client_views(world: World, service: str) -> dict[str, BrokerClientView]:
    """Return the view of each client and each gateway that is up, by node."""
    views = {name: client_view(world, service, name) for name in world.names}
    return {name: view for name, view in views.items() if view is not None}


def client_view(world: World, service: str, name: str) -> BrokerClientView | None:
    """Return the view of the client or gateway on this node; None if neither is up there."""
    machine = client_of(world, name, service) or world.machine(name, service)
    if not machine or isinstance(machine, BrokerMachine):
        return None
    view = machine.view()
    return view if isinstance(view, BrokerClientView) else None


def client_of(world: World, name: str, service: str) -> BrokerClient | None:
    """Return the client on this node, unwrapped from any workload that drives it; None if no client is up there."""
    client = checks.client_of(world, name, service)
    return client if isinstance(client, BrokerClient) else None


def broker_services(world: World) -> tuple[str, ...]:
    """Return the names of the services that have at least one broker that is up."""
    return checks.services_with(world, BrokerMachine)


# ---------------------------------------------------------------- metadata and replicas


def newest_image(world: World, service: str) -> Image | None:
    """Return the metadata image with the highest offset; None if no broker is up."""
    states = brokers(world, service).values()
    return max((state.image for state in states), key=lambda image: image.offset, default=None)


def record_of(world: World, service: str, partition: TopicPartition) -> PartitionRecord | None:
    """Return the partition's record in the newest metadata; None if there is none."""
    image = newest_image(world, service)
    return image.partitions.get(partition) if image is not None else None


def changed_partitions(before: Image, after: Image) -> list[tuple[PartitionRecord, PartitionRecord]]:
    """Return the old and the new record of each partition that is in both images and has changed."""
    changes = []
    for partition, new in after.partitions.items():
        old = before.partitions.get(partition)
        if old is not None and old != new:
            changes.append((old, new))
    return changes


def has_restarted(state: State, image: Image) -> bool:
    """Return whether the broker has restarted since its registration in `image`, which must have one."""
    return state.incarnation != image.brokers[state.name].incarnation


def leading_replica(
    world: World, service: str, partition: TopicPartition, image: Image | None = None
) -> Replica | None:
    """Return the replica on the partition's leader; None if that broker is down or is not acting as leader.

    The leader is taken from `image`, by default the `newest_image`. Pass it to save time when querying many partitions.
    """
    record = record_of(world, service, partition) if image is None else image.partitions.get(partition)
    if record is None or record.leader not in world.nodes:
        return None
    machine = world.nodes[record.leader].machines.get(service)
    return machine.state.leading(partition) if isinstance(machine, BrokerMachine) else None


def leading_replicas(world: World, service: str, topic: str) -> dict[TopicPartition, Replica] | None:
    """Return the leader's replica of each partition; None if the topic is unknown or a partition has no leader up."""
    image = newest_image(world, service)
    if image is None or topic not in image.topics:
        return None
    replicas: dict[TopicPartition, Replica] = {}
    for record in image.of_topic(topic):
        replica = leading_replica(world, service, record.partition, image)
        if replica is None:
            return None
        replicas[record.partition] = replica
    return replicas


def saved_batches(world: World, service: str, name: str, partition: TopicPartition) -> list[RecordBatch]:
    """Return the partition's log as saved on the disk of the node `name`; empty if there is none."""
    if name not in world.nodes:
        return []
    for journal in world.node(name).disk.saved(service).journals:
        if journal.name == f"{LOG}{partition}":
            return [record for record in journal.records if isinstance(record, RecordBatch)]
    return []


def saved_start(world: World, service: str, name: str, partition: TopicPartition) -> int:
    """Return the partition's log start offset as saved on the disk of the node `name`; 0 if there is none."""
    if name not in world.nodes:
        return 0
    for cell in world.node(name).disk.saved(service).cells:
        if isinstance(cell.value, Checkpoint) and cell.value.partition == partition:
            return cell.value.log_start_offset
    return 0


def has_diverging_follower(world: World, service: str) -> bool:
    """Return whether some follower is in its leader's epoch, but still has to truncate its log to match it."""
    states = brokers(world, service)
    for state in states.values():
        if state.is_shut_down:
            continue
        for replica in state.replicas.values():
            if replica.leader not in states:
                continue
            leader = states[replica.leader].leading(replica.partition)
            if leader is not None and _diverges_from(leader, replica):
                return True
    return False


def _diverges_from(leader: Replica, follower: Replica) -> bool:
    """Return whether the follower's log diverges from the leader's; False if their topic ids or epochs differ."""
    if (leader.topic_id, leader.leader_epoch) != (follower.topic_id, follower.leader_epoch):
        return False
    return leader.log.diverging(follower.log.epochs.latest, follower.log.end_offset) is not None


def cleanup_policies(world: World, service: str) -> dict[str, str]:
    """Return each topic's cleanup policy in the newest metadata. This may be empty just after all brokers restart."""
    state = max(brokers(world, service).values(), key=lambda broker: broker.image.offset, default=None)
    if state is None:
        return {}
    return {topic: str(state.topic_setting(topic, "cleanup_policy")) for topic in state.image.topics}


# ---------------------------------------------------------------- controllers


def controllers(world: World, service: str) -> tuple[str, ...]:
    """Return the nodes that consider themselves the active controller, newest epoch first."""
    # `active.epoch` is 0 on a node that is not the active controller.
    epochs = {name: state.active.epoch for name, state in brokers(world, service).items() if state.active.epoch}
    return tuple(sorted(epochs, key=lambda name: -epochs[name]))


def separate_controllers(world: World, service: str) -> tuple[str, ...]:
    """Return the controllers that are not also brokers, including those that are down; empty if no server is up."""
    state = next(iter(brokers(world, service).values()), None)  # Only the configuration is read.
    if state is None or not state.settings.separate_controllers:
        return ()
    return state.settings.voters(state.nodes)


# ---------------------------------------------------------------- groups and transactions


def _at_newest_coordinators[T](
    world: World, service: str, coordinated: Callable[[State], Mapping[TopicPartition, Mapping[str, T]]]
) -> dict[str, tuple[T, str]]:
    """Return each group or transaction with its coordinator, by name.

    `coordinated` returns what one broker manages, by internal partition. A deposed coordinator may not know that it was
    replaced, so among several the one with the newest leader epoch counts.
    """
    newest: dict[str, tuple[T, str]] = {}
    epochs: dict[str, int] = {}
    for broker, state in brokers(world, service).items():
        for partition, by_name in coordinated(state).items():
            if (replica := state.leading(partition)) is None:
                continue
            for name, item in by_name.items():
                if replica.leader_epoch > epochs.get(name, -1):
                    newest[name] = (item, broker)
                    epochs[name] = replica.leader_epoch
    return newest


def _coordinated_groups(world: World, service: str) -> dict[str, tuple[Group, str]]:
    return _at_newest_coordinators(world, service, lambda state: state.groups.coordinated)


def group_and_coordinator(world: World, service: str, name: str) -> tuple[Group, str] | None:
    """Return the group's state at its newest coordinator, and that broker's name; None if it has no coordinator."""
    return _coordinated_groups(world, service).get(name)


def groups(world: World, service: str) -> dict[str, Group]:
    """Return the state of every group at its newest coordinator, sorted by name."""
    coordinated = _coordinated_groups(world, service)
    return {name: group for name, (group, _) in sorted(coordinated.items())}


def client_in_step(world: World, service: str, group: Group, member: Member) -> BrokerClient | None:
    """Return the simulated client behind a member of the consumer protocol (KIP-848).

    The result is None unless the client is up, and agrees with the coordinator on its group, member id and epoch.
    """
    client = client_of(world, member.client, service)
    if client is None or member.consumer is None:
        return None
    identity = client.consumer.group, client.consumer.member_id, client.consumer.generation
    return client if identity == (group.name, member.member_id, member.consumer.epoch) else None


def transactions(world: World, service: str) -> dict[str, tuple[Transaction, str]]:
    """Return each transactional id's transaction at its newest coordinator, with that broker's name."""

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
    """The state of the transactional id at its coordinator; empty if no coordinator knows the producer."""

    def __str__(self) -> str:
        who = f"producer {self.producer_id}, epoch {self.producer_epoch}"
        where = write_partition(self.partition)
        return f"{where}@{self.offset}: the transaction of {who} is open, and no coordinator will end it"


def hanging_transactions(world: World, service: str) -> tuple[HangingTransaction, ...]:
    """Return the transactions that are open in a partition's log, but not at their coordinator (KIP-664).

    The result is empty while a coordinator is unavailable, because its transactions would all seem to be hanging.
    """
    image = newest_image(world, service)
    if image is None:
        return ()
    if TRANSACTIONS_TOPIC in image.topics and leading_replicas(world, service, TRANSACTIONS_TOPIC) is None:
        return ()

    coordinated = transactions(world, service).values()
    # `Transaction.now` is the state that the coordinator has committed to its log.
    by_producer = {transaction.now.producer_id: transaction.now for transaction, _ in coordinated}
    stuck = []
    for record in image.partitions.values():
        replica = leading_replica(world, service, record.partition, image)
        if replica is None:
            continue
        for transaction in replica.producers.open_transactions():
            at_coordinator = by_producer.get(transaction.producer_id)
            if at_coordinator is None:
                transactional_id = state = ""
            elif at_coordinator.is_open_in(record.partition):
                continue
            else:
                transactional_id = at_coordinator.transactional_id
                state = at_coordinator.state
            stuck.append(
                HangingTransaction(
                    partition=record.partition,
                    offset=transaction.start_offset,
                    leader=record.leader,
                    producer_id=transaction.producer_id,
                    producer_epoch=transaction.producer_epoch,
                    transactional_id=transactional_id,
                    state=state,
                )
            )
    return tuple(stuck)


# ---------------------------------------------------------------- topics and messages


def topics(world: World, service: str) -> tuple[str, ...]:
    """Return the names of all topics except the internal ones; empty if no broker is up."""
    image = newest_image(world, service)
    if image is None:
        return ()
    return tuple(topic for topic in image.topics if topic not in INTERNAL)


def payload_of(message: Record) -> Record:
    """Return a message's payload: the Raft message inside a `MetadataQuorum` envelope, or else the message itself."""
    return message.message if isinstance(message, MetadataQuorum) else message

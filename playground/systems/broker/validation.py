"""Refuses requests to brokers that make no sense, before anything is sent.

A request that only a broker can validate is sent, and answered with Kafka's own error. An unknown topic is no reason to
refuse, because it may just be in the process of being created.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING

from algorithms.broker import commands
from algorithms.broker.discovery import TRANSACTION, partition_of
from algorithms.broker.topics import INTERNAL, TopicConfig, TopicPartition, write_partition
from algorithms.machine import Record
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.checks import queued_commands
from playground.io import BadInput
from playground.language import no_such, write_command
from playground.model import Ask, PlaceSelector, Reach, Who, name_of, verb_of
from playground.systems.broker import lookup
from playground.systems.broker.language import consumers
from playground.systems.broker.language.verbs import (
    AddConsumer,
    AddPartitions,
    LeaveGroup,
    Reassign,
    RemoveConsumer,
    read_partition,
)
from playground.systems.broker.settings import PARTITIONS
from playground.systems.servers import ShutDown

if TYPE_CHECKING:
    from playground.model import ServiceSpec
    from playground.system_api import Running

VERBS = (
    "topic create",
    "topic alter",
    "topic delete",
    "add partitions",
    "produce",
    "consume",
    "consume stop",
    "store offset",
    "seek",
    "delete records",
    "group commit",
    "group remove",
    "add consumer",
    "remove consumer",
    "reassign",
    "elect",
    "shut down",
    "transaction begin",
    "transaction commit",
    "transaction abort",
)
PLACES = ("partition-leader", "partition-follower", "controller", "coordinator", "transaction-coordinator")


def refusal(ask: Ask, service: str) -> str:
    """Why `service` cannot do this at all; empty if it can."""
    verb = verb_of(ask.request)
    if verb not in VERBS:
        return f'{service} has no command "{verb}"; valid commands: {", ".join(VERBS)}'
    if ask.reach != Reach():
        return f"{service} has no --n, --r and --w; use --acks and --min-isr"
    return ""


def resolve(ask: Ask, service: ServiceSpec, world: World) -> Ask:
    """Add the group's topics to a member that names none. Raises BadInput if the request is impossible now."""
    name = service.name
    match ask.request:
        case LeaveGroup(group):
            _must_be_in(group, ask.client or "", name, world)
            return Ask(commands.StopConsuming(), ask.client, ask.service, ask.reach)
        case AddConsumer():
            client = consumers.next_consumer(world, service, ask.client)
            group = consumers.group_for(world, service, client)
            topics = consumers.subscribed_topics(service, group) or _topics_of(group, name, world)
            return Ask(commands.Consume(topics, group), client, ask.service, ask.reach)
        case RemoveConsumer():
            client = consumers.leaving_consumer(world, service, ask.client)
            return Ask(commands.StopConsuming(), client, ask.service, ask.reach)
        case AddPartitions():
            return Ask(_with_more_partitions(ask.request, name, world), ask.client, ask.service, ask.reach)
        case commands.Consume((), group):
            return Ask(commands.Consume(_topics_of(group, name, world), group), ask.client, ask.service, ask.reach)
        case Reassign(_, replicas, _, 0) if any(
            name_of(replica) not in lookup.brokers(world, name) for replica in replicas
        ):
            _must_be_brokers(replicas, name, world)
        case ShutDown(who) if name_of(who) in lookup.separate_controllers(world, name):
            raise BadInput(f"{name_of(who)} is a controller without a broker; use: shut down {name_of(who)} --whole")
        case ShutDown(who):
            _must_be_brokers((who,), name, world)
        case commands.AbortHangingTransaction(partition):
            _must_hang(partition, name, world)
    return ask


def _with_more_partitions(request: AddPartitions, service: str, world: World) -> commands.AlterTopic:
    """Kafka takes the new total, so this needs the topic's size, with the requests that are still under way."""
    sizes = _topic_sizes(service, world)
    if not sizes:
        raise BadInput("there are no topics yet")
    topic = request.topic or next(iter(sizes))
    if topic not in sizes:
        raise BadInput(no_such("topic", topic, tuple(sizes), tuple(sizes)))
    if not request.topic and len(sizes) > 1:
        example = write_command(Ask(AddPartitions(request.count, topic)))
        raise BadInput(f'there are {len(sizes)} topics; name one, as in "{example}"')
    total = sizes[topic] + request.count
    if total not in PARTITIONS:
        raise BadInput(f"{topic} would have {total} partitions; the limit is {PARTITIONS.most}")
    return commands.AlterTopic(topic, TopicConfig(), total)


def _topic_sizes(service: str, world: World) -> dict[str, int]:
    image = lookup.newest_image(world, service)
    partitions = image.partitions if image is not None else ()
    sizes = Counter(partition.topic for partition in partitions if partition.topic not in INTERNAL)
    asked = [question.command for question in queued_commands(world, service)]
    for client in lookup.clients(world, service).values():
        asked += client.administration.commands
    for command in asked:
        if isinstance(command, commands.AlterTopic) and command.topic in sizes:
            sizes[command.topic] = max(sizes[command.topic], command.partitions)
    return sizes


def _must_hang(partition: TopicPartition, service: str, world: World) -> None:
    """Neither the partition's leader nor the client can know whether a coordinator still has the transaction."""
    replica = lookup.leading_replica(world, service, partition)
    hanging = any(transaction.partition == partition for transaction in lookup.hanging_transactions(world, service))
    if replica is not None and replica.producers.open_count and not hanging:
        where = write_partition(partition)
        raise BadInput(f"the transaction in {where} is in progress; its coordinator or its timeout will end it")


def _must_be_in(group: str, client: str, service: str, world: World) -> None:
    """A client that is down does not receive the request, so nothing is refused."""
    machine = lookup.client_of(world, client, service)
    if machine is not None and machine.consumer.group != group:
        there = f"; it is in {machine.consumer.group}" if machine.consumer.group else ""
        raise BadInput(f"{client} is not a member of group {group}{there}")


def _topics_of(group: str, service: str, world: World) -> tuple[str, ...]:
    found = lookup.group_and_coordinator(world, service, group)
    members = found[0].members.values() if found is not None else ()
    topics = dict.fromkeys(
        topic for member in members for protocol in member.protocols for topic in protocol.subscription.topics
    )
    if topics:
        return tuple(topics)
    known = lookup.topics(world, service)
    if len(known) == 1:
        return known
    hint = f": group {group} add CLIENT {known[0]}" if known else "; there are no topics yet"
    raise BadInput(f"group {group} reads no topics yet; name them{hint}")


def _must_be_brokers(who: Sequence[Who], service: str, world: World) -> None:
    image = lookup.newest_image(world, service)
    known = tuple(image.brokers) if image is not None else ()
    for selector in who:
        name = name_of(selector)
        if name not in known:
            raise BadInput(f'"{name}" is not a broker; valid brokers: {", ".join(known)}')


def request(ask: Ask, session: Running) -> Record:
    """The command for the client's machine."""
    match ask.request:
        case Reassign(partition, replicas, throttle, wait) if wait:
            return commands.ReassignWhenReady(
                partition, tuple(name_of(replica) for replica in replicas), throttle, wait
            )
        case Reassign(partition, replicas, throttle):
            return commands.Reassign(partition, tuple(name_of(replica) for replica in replicas), throttle)
        case ShutDown(who):
            return commands.ShutDown(name_of(who))
        case command:
            assert isinstance(command, commands.BrokerCommand), f"{ask} has not been resolved for brokers."
            return command


# ---------------------------------------------------------------- places


def partition_named(name: str) -> TopicPartition:
    """The partition with this name. Raises BadInput if it is not a partition's name."""
    found = read_partition(name)
    if found.partition < 0:
        raise BadInput(f'"{name}" is not a partition; write its topic and number, like orders/0')
    return found


def place(placed: PlaceSelector, service: str, world: World, rng: RandomStream, taken: Sequence[str]) -> str:
    """The broker that the selector names now. Raises BadInput if there is none."""
    key = placed.key
    match placed.place:
        case "controller":
            return _found(
                next(iter(lookup.controllers(world, service)), ""), "there is no active controller at the moment"
            )
        case "coordinator":
            found = lookup.group_and_coordinator(world, service, key)
            return _found(found[1] if found is not None else "", f'the group "{key}" has no coordinator at the moment')
        case "transaction-coordinator":
            return _found(
                _transaction_coordinator(key, service, world),
                f'the transactional id "{key}" has no coordinator at the moment',
            )
        case "partition-leader":
            record = lookup.record_of(world, service, partition_named(key))
            return _found(record.leader if record is not None else "", f"{key} has no leader at the moment")
        case _:
            return _follower(key, service, world, rng, taken)


def _found(name: str, sentence: str) -> str:
    if not name:
        raise BadInput(sentence)
    return name


def _transaction_coordinator(key: str, service: str, world: World) -> str:
    state = next(iter(lookup.brokers(world, service).values()), None)
    partition = partition_of(state, TRANSACTION, key) if state is not None else None
    record = lookup.record_of(world, service, partition) if partition is not None else None
    return record.leader if record is not None else ""


def _follower(key: str, service: str, world: World, rng: RandomStream, taken: Sequence[str]) -> str:
    """A random in-sync follower, or any other replica if there is none."""
    record = lookup.record_of(world, service, partition_named(key))
    replicas = (
        [replica for replica in record.replicas if replica != record.leader and replica not in taken] if record else []
    )
    in_sync = [replica for replica in replicas if record is not None and replica in record.in_sync_replicas]
    among = in_sync or replicas
    if not among:
        raise BadInput(f"{key} has no other follower at the moment")
    return among[int(rng.random() * len(among))]

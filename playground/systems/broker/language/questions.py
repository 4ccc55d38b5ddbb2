"""Answers the questions about brokers in conditions.

Questions are read-only. Except for `lag`, they see running nodes only; an answer is None if it is unknown. A question
that names no service refers to the first broker service.
"""

from collections.abc import Callable
from functools import partial

from algorithms.broker.groups.group import Group
from algorithms.broker.messages.consumer_group import ConsumerMember
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition
from algorithms.broker.view import BrokerClientView
from algorithms.units import MS
from playground.io import read_duration
from playground.scripts.conditions import Answer, Inquiry, Nodes, Value
from playground.systems.broker import lookup
from playground.systems.broker.narration.ledger import BrokerLedger
from playground.systems.broker.state.service import BrokerState
from playground.systems.broker.validation import partition_named


def _service(inquiry: Inquiry) -> str:
    """The first service with a running broker; empty if there is none."""
    return inquiry.first_of(lookup.broker_services(inquiry.world))


# ---------------------------------------------------------------- brokers and clients


def _topics(inquiry: Inquiry, service: str) -> int:
    return len(lookup.topics(inquiry.world, inquiry.service(service)))


def _controller(inquiry: Inquiry, service: str) -> Nodes:
    return Nodes(tuple(leader.node for leader in inquiry.session.state(inquiry.service(service)).leaders), True)


def _fenced(inquiry: Inquiry, node: str) -> bool | None:
    image = lookup.newest_image(inquiry.world, _service(inquiry))
    known = image.brokers.get(inquiry.node(node)) if image is not None else None
    return known.is_fenced if known is not None else None


def _of_client(read: Callable[[BrokerClientView], int], inquiry: Inquiry, node: str) -> int | None:
    client = lookup.client_view(inquiry.world, _service(inquiry), inquiry.node(node))
    return read(client) if client is not None else None


# ---------------------------------------------------------------- topics


def _records(inquiry: Inquiry, topic: str) -> int | None:
    replicas = lookup.leading_replicas(inquiry.world, _service(inquiry), topic)
    return sum(map(_held, replicas.values())) if replicas is not None else None


def _readable(replica: Replica) -> list[RecordBatch]:
    """The batches below the high watermark, without control batches."""
    below = replica.log.batches[: replica.log.place_of(replica.high_watermark)]
    return [batch for batch in below if not batch.control]


def _held(replica: Replica) -> int:
    return sum([len(batch.records) for batch in _readable(replica)])


def _key_records(inquiry: Inquiry, name: str, key: str) -> int | None:
    """Count the records with this key in a topic, or in one partition."""

    def count(replica: Replica) -> int:
        return sum(record.key == key for batch in _readable(replica) for record in batch.records)

    if "/" in name:
        return _of_replica(count, inquiry, name)
    replicas = lookup.leading_replicas(inquiry.world, _service(inquiry), name)
    return sum(map(count, replicas.values())) if replicas is not None else None


def _of_ledger(read: Callable[[BrokerLedger, str], int | None], inquiry: Inquiry, name: str) -> int | None:
    """Read the session's ledger about this topic or group."""
    ledger = inquiry.session.ledgers.get(_service(inquiry))
    return read(ledger, name) if isinstance(ledger, BrokerLedger) else None


def _lost(ledger: BrokerLedger, topic: str) -> int | None:
    lost = ledger.lost(topic)
    return len(lost) if lost is not None else None


def _stopped(ledger: BrokerLedger, group: str) -> int | None:
    """The time in milliseconds."""
    stopped = ledger.stopped(group)
    return stopped // 1_000 if stopped is not None else None


def _unread_times(inquiry: Inquiry, group: str, start: int = 0) -> dict[TopicPartition, int]:
    ledger = inquiry.session.ledgers.get(_service(inquiry))
    return ledger.unread(group, start) if isinstance(ledger, BrokerLedger) else {}


def _unread(inquiry: Inquiry, group: str, partition: str = "") -> int | None:
    """The time of one partition, or the sum of all, in milliseconds."""
    times = _unread_times(inquiry, group)
    if partition:
        wanted = partition_named(partition)
        return times[wanted] // MS if wanted in times else None
    return sum(times.values()) // MS if times else None


def _unread_each(inquiry: Inquiry, group: str, last: str = "") -> str | None:
    start = inquiry.world.now - _microseconds(last) if last else 0
    times = _unread_times(inquiry, group, start).values()
    return f"{' '.join(str(duration // MS) for duration in times)} ms" if times else None


def _microseconds(time: str) -> int:
    """A condition passes a time on as a number of milliseconds."""
    return read_duration(f"{time}ms" if time[-1].isdigit() else time)


# ---------------------------------------------------------------- partitions


def _of_record(read: Callable[[PartitionRecord], Value], inquiry: Inquiry, partition: str) -> Value:
    record = lookup.record_of(inquiry.world, _service(inquiry), partition_named(partition))
    return read(record) if record is not None else None


def _of_replica(read: Callable[[Replica], int], inquiry: Inquiry, name: str, node: str = "") -> int | None:
    """Read the leader's replica, or the one on `node`."""
    service = _service(inquiry)
    partition = partition_named(name)
    if node:
        state = lookup.brokers(inquiry.world, service).get(inquiry.node(node))
        replica = state.replicas.get(partition) if state is not None else None
    else:
        replica = lookup.leading_replica(inquiry.world, service, partition)
    return read(replica) if replica is not None else None


# ---------------------------------------------------------------- groups


def _of_group(read: Callable[[Group], Value], inquiry: Inquiry, name: str) -> Value:
    """Read the group's state at its coordinator."""
    found = lookup.group_and_coordinator(inquiry.world, _service(inquiry), name)
    return read(found[0]) if found is not None else None


def _lag(inquiry: Inquiry, name: str, partition: str = "") -> int | None:
    """That of one partition, or the sum of all."""
    states = (inquiry.session.state(service) for service in inquiry.services())
    state = next((state for state in states if isinstance(state, BrokerState)), None)
    if state is None or (lags := state.committed_lags(name)) is None:
        return None
    return lags.get(partition_named(partition)) if partition else sum(lags.values())


def _owned(inquiry: Inquiry, name: str, client: str) -> Value:
    """The number of partitions assigned to this client; None if it is not a member."""
    inquiry.node(client)

    def owned(group: Group) -> int | None:
        members = [member for member in group.members.values() if member.client == client]
        return sum(len(member.assignment) for member in members) if members else None

    return _of_group(owned, inquiry, name)


def _partition_owner(inquiry: Inquiry, name: str, partition: str) -> Value:
    wanted = partition_named(partition)

    def owner(group: Group) -> str | None:
        return next((member.client for member in group.members.values() if wanted in member.assignment), None)

    return _of_group(owner, inquiry, name)


def _member_state(inquiry: Inquiry, name: str, client: str) -> Value:
    inquiry.node(client)

    def state(group: Group) -> str | None:
        member = next((member for member in group.members.values() if member.client == client), None)
        if member is None:
            return None
        if member.consumer is not None:
            is_there = group.consumer is not None and member.consumer.has_reached(group.consumer.epoch)
            return "revoking" if member.consumer.revoking else "stable" if is_there else "waiting"
        return "joining" if member.joining is not None else "syncing" if member.syncing is not None else "stable"

    return _of_group(state, inquiry, name)


def _of_member(read: Callable[[ConsumerMember], int], inquiry: Inquiry, name: str, client: str) -> Value:
    """Read a member of the consumer protocol; None if the client is none."""
    inquiry.node(client)

    def found(group: Group) -> int | None:
        members = group.consumer.members if group.consumer is not None else ()
        return next((read(member) for member in reversed(members) if member.client == client), None)

    return _of_group(found, inquiry, name)


def _coordinator(inquiry: Inquiry, name: str) -> str | None:
    found = lookup.group_and_coordinator(inquiry.world, _service(inquiry), name)
    return found[1] if found is not None else None


def _committed(inquiry: Inquiry, name: str, partition: str) -> Value:
    def offset(group: Group) -> int | None:
        committed = group.offsets.get(partition_named(partition))
        return committed.offset if committed is not None else None

    return _of_group(offset, inquiry, name)


ANSWERS: dict[str, Answer] = {
    "topics": _topics,
    "controller": _controller,
    "fenced": _fenced,
    "consumed": partial(_of_client, lambda client: client.consumed_records),
    "produced": partial(_of_client, lambda client: client.produced_records),
    "producer-epoch": partial(_of_client, lambda client: client.producer_epoch),
    "records": _records,
    "key-records": _key_records,
    "lost": partial(_of_ledger, _lost),
    "doubled": partial(_of_ledger, BrokerLedger.count_duplicates),
    "stopped": partial(_of_ledger, _stopped),
    "unread": _unread,
    "unread-each": _unread_each,
    "partition-leader": partial(_of_record, lambda record: Nodes((record.leader,) if record.leader else (), True)),
    "leader-epoch": partial(_of_record, lambda record: record.leader_epoch),
    "isr": partial(_of_record, lambda record: Nodes(record.in_sync_replicas)),
    "elr": partial(_of_record, lambda record: Nodes(record.eligible_leader_replicas)),
    "assigned": partial(_of_record, lambda record: Nodes(record.replicas)),
    "high-watermark": partial(_of_replica, lambda replica: replica.high_watermark),
    "log-end": partial(_of_replica, lambda replica: replica.log.end_offset),
    "log-start": partial(_of_replica, lambda replica: replica.log.start_offset),
    "last-stable-offset": partial(_of_replica, lambda replica: replica.last_stable_offset),
    "open-transactions": partial(_of_replica, lambda replica: replica.producers.open_count),
    "generation": partial(_of_group, lambda group: group.generation),
    "group-state": partial(_of_group, lambda group: group.state),
    "group-size": partial(_of_group, lambda group: len(group.members)),
    "lag": _lag,
    "pending-offsets": partial(_of_group, lambda group: sum(map(len, group.pending.values()))),
    "owned": _owned,
    "partition-owner": _partition_owner,
    "member-state": _member_state,
    "member-epoch": partial(_of_member, lambda member: member.epoch),
    "target": partial(_of_member, lambda member: len(member.target)),
    "coordinator": _coordinator,
    "committed": _committed,
}

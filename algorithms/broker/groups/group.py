"""A consumer group as its coordinator sees it, in memory and in the log.

A generation is a set of members with one assignment, and ends when the next one begins. A group of the
consumer protocol (KIP-848) has the same offsets and sessions; its `generation` is its group epoch.
"""

from __future__ import annotations

from typing import NamedTuple

from algorithms.broker.messages.consumer_group import ConsumerGroup, ConsumerMember, partitions_of
from algorithms.broker.messages.external import CONSUMER, DescribedMember, ExternalSubscription, protocol_type
from algorithms.broker.messages.group import CommittedOffset, GroupProtocol, JoinedMember, Subscription
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Microseconds, Record

EMPTY = "Empty"
PREPARING = "PreparingRebalance"
COMPLETING = "CompletingRebalance"
STABLE = "Stable"
ASSIGNING = "Assigning"
"""With the consumer protocol: the target assignment is out of date."""
RECONCILING = "Reconciling"
"""With the consumer protocol: a member has not reached the target assignment."""
REBALANCING = (PREPARING, COMPLETING, ASSIGNING, RECONCILING)
NEVER = 1 << 62
"""A local time after all others."""


class Requester(NamedTuple):
    """The sender of a request that is answered later."""

    source: str
    client_id: str
    correlation_id: int

    @property
    def header(self) -> tuple[str, int]:
        """The fields that the response repeats."""
        return self.client_id, self.correlation_id


class Member:
    """One member. `client` is its node; timeouts are in us; its session ends at `deadline` (local us)."""

    __slots__ = (
        "assignment",
        "assignment_data",
        "client",
        "consumer",
        "deadline",
        "heard",
        "instance_id",
        "is_recorded",
        "joining",
        "member_id",
        "protocols",
        "rebalance_timeout",
        "revoke_by",
        "session_timeout",
        "syncing",
    )

    def __init__(self, member_id: str, instance_id: str, client: str, timeouts: tuple[int, int]) -> None:
        self.member_id = member_id
        self.instance_id = instance_id
        self.client = client
        self.session_timeout, self.rebalance_timeout = timeouts
        self.protocols: tuple[GroupProtocol, ...] = ()
        self.assignment: tuple[TopicPartition, ...] = ()
        self.assignment_data: bytes | None = None
        """The assignment as an external leader has encoded it."""
        self.joining: Requester | None = None
        self.syncing: Requester | None = None
        self.deadline = NEVER
        self.is_recorded = True
        """Whether the log has this member id; not at once for a static member that came back under a new one."""
        self.consumer: ConsumerMember | None = None
        """With the consumer protocol: its epoch and its target. The next two belong to that protocol as well."""
        self.revoke_by = NEVER
        """When it must have given up the partitions that it was asked to, or have joined again (local us)."""
        self.heard = ("", 0)
        """Client id and correlation id of its last heartbeat."""

    def begin_session(self, now: int) -> None:
        """Restart the session timeout: the member was heard from, or has just been answered."""
        self.deadline = now + self.session_timeout

    @property
    def is_waiting(self) -> bool:
        """Whether it waits for the coordinator, so that its silence means nothing."""
        return self.joining is not None or self.syncing is not None

    @property
    def client_id(self) -> str:
        """The client id with which it joined. A classic member's id is made from that."""
        if self.consumer is not None:
            return self.consumer.client_id
        return self.member_id.removeprefix(f"{self.instance_id}-") if self.instance_id else self.member_id

    @property
    def classic_assignors(self) -> tuple[str, ...]:
        """The assignors that it supports; none if it uses the consumer protocol."""
        return (
            self.consumer.protocols
            if self.consumer is not None
            else tuple(protocol.name for protocol in self.protocols)
        )

    def subscription(self, protocol: str) -> Subscription:
        """What it subscribes to with this assignor."""
        return next(candidate.subscription for candidate in self.protocols if candidate.name == protocol)


class PendingOffset(NamedTuple):
    """An offset committed in a transaction that is not decided yet; `at` is its position in the offsets log."""

    committed: CommittedOffset
    at: int


def elected(preferences: list[list[str]]) -> str:
    """Of the assignors that all members support, the one that most of them prefer; ties go by name."""
    common = sorted({name for names in preferences for name in names if all(name in other for other in preferences)})
    favourites = [next((name for name in names if name in common), "") for names in preferences]
    return max(common, key=favourites.count, default="")


class Group:
    def __init__(self, name: str) -> None:
        self.name = name
        self.state = EMPTY
        self.generation = 0
        self.protocol = ""
        self.leader = ""
        self.members: dict[str, Member] = {}
        self.offsets: dict[TopicPartition, CommittedOffset] = {}
        self.written_at: dict[TopicPartition, int] = {}
        """The position of each committed offset in the offsets log."""
        self.written_by: dict[TopicPartition, tuple[str, int]] = {}
        """Client id and correlation id of each partition's last commit in the offsets log, decided or not."""
        self.pending: dict[int, dict[TopicPartition, PendingOffset]] = {}
        """By producer id: the offsets that count if its transaction commits."""
        self.join_opens = 0
        """Until then (local us) an empty group waits for more members."""
        self.deadline = NEVER
        """When the join or sync phase ends without the members that are still missing (local us)."""
        self.idle_since: int | None = None
        """When it was first found without members since its last request (local us)."""
        self.is_writing = False
        """Whether an assignment is being written."""
        self.deleted_in = 0
        """The generation in which an administrator last deleted it."""
        self.consumer: ConsumerGroup | None = None
        """Its last record, if it uses the consumer protocol."""
        self.written_up_to = 0
        """The offset after that record, if this coordinator has written it."""
        self.next_target_at = 0
        """The earliest time for its next target assignment (local us). A new coordinator does not wait."""

    @property
    def exists(self) -> bool:
        """Whether it has been used, and not only asked about."""
        return bool(self.generation > self.deleted_in or self.members or self.offsets)

    @property
    def protocol_type(self) -> str:
        """What its members use it for; empty if it has only ever stored offsets."""
        types = (
            protocol_type(protocol.subscription) for member in self.members.values() for protocol in member.protocols
        )
        return next(types, CONSUMER if self.generation > self.deleted_in else "")

    def described(self, member: Member) -> DescribedMember:
        """A member as an administrator sees it."""
        who = member.member_id, member.instance_id, member.client
        if self.state != STABLE:
            return DescribedMember(*who)
        return DescribedMember(*who, member.subscription(self.protocol), member.assignment, member.assignment_data)

    def commit(self, committed: CommittedOffset, at: int) -> None:
        """Take over a committed offset, unless a later one in the offsets log already counts.

        A transaction may end long after its offsets were written, and the group may have committed newer ones in the
        meantime (KAFKA-5247).
        """
        partition = committed.partition
        if at >= self.written_at.get(partition, at):
            self.offsets[partition] = committed
            self.written_at[partition] = at

    def forget(self, partition: TopicPartition) -> None:
        """Drop every offset committed for the partition."""
        self.offsets.pop(partition, None)
        self.written_at.pop(partition, None)
        self.written_by.pop(partition, None)
        for pending in self.pending.values():
            pending.pop(partition, None)

    def static_member(self, instance_id: str) -> Member | None:
        """The member that has this instance id now."""
        if not instance_id:
            return None
        return next((member for member in self.members.values() if member.instance_id == instance_id), None)

    def begin_sessions(self, now: int) -> None:
        """Restart every member's timeouts."""
        for member in self.members.values():
            member.begin_session(now)
            if member.revoke_by != NEVER:
                member.revoke_by = now + member.rebalance_timeout

    def joined(self) -> tuple[JoinedMember, ...]:
        """The members as the group's leader receives them, to assign partitions."""
        return tuple(
            JoinedMember(member.member_id, member.instance_id, member.subscription(self.protocol))
            for member in self.members.values()
        )

    def assigned(self) -> tuple[TopicPartition, ...]:
        """Every partition that has an owner."""
        return tuple(partition for member in self.members.values() for partition in member.assignment)

    def vote(self) -> str:
        """The assignor for the next generation; empty if there is none."""
        return elected([[protocol.name for protocol in member.protocols] for member in self.members.values()])

    def next_deadline(self) -> int:
        """The earliest end of a phase, a session or a revocation."""
        sessions = (min(member.deadline, member.revoke_by) for member in self.members.values() if not member.is_waiting)
        return min((self.deadline, *sessions))


class Groups:
    """Every group that this broker coordinates."""

    def __init__(self) -> None:
        self.coordinated: dict[TopicPartition, dict[str, Group]] = {}
        """By partition of the offsets topic, then by name."""
        self.read_up_to: dict[TopicPartition, int] = {}
        """The end of each partition when this broker was elected, as long as its last records may still be lost."""
        self.timer_at = NEVER
        """When the timer `group check` runs out (local us)."""


# ---------------------------------------------------------------- records in the offsets log


class OffsetStored(Record, frozen=True):
    """A committed offset."""

    group: str
    committed: CommittedOffset
    written_by: tuple[str, int] = ("", 0)
    """Client id and correlation id of the request, by which the next coordinator recognises an earlier one."""


class MemberStored(Record, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """A member."""

    member_id: str
    instance_id: str
    client: str
    session_timeout: Microseconds
    rebalance_timeout: Microseconds
    protocols: tuple[GroupProtocol, ...]
    assignment: tuple[TopicPartition, ...]
    assignment_data: bytes | None = None


class GroupStored(Record, frozen=True):
    """A group with the assignment of its generation."""

    group: str
    generation: int
    protocol: str
    leader: str
    members: tuple[MemberStored, ...]


class GroupDeleted(GroupStored, frozen=True):
    """Stands where Kafka writes a tombstone. A new group of this name counts its generations on from here, so that a
    name and a generation never mean two assignments."""


def stored(group: Group) -> GroupStored:
    """The group as a value."""
    members = tuple(
        MemberStored(
            member.member_id,
            member.instance_id,
            member.client,
            member.session_timeout,
            member.rebalance_timeout,
            member.protocols,
            member.assignment,
            member.assignment_data,
        )
        for member in group.members.values()
    )
    return GroupStored(group.name, group.generation, group.protocol, group.leader, members)


def restore(group: Group, found: GroupStored, now: int) -> None:
    """Become the group that was stored, with new sessions."""
    group.generation = found.generation
    group.protocol = found.protocol
    group.leader = found.leader
    if isinstance(found, GroupDeleted):
        group.deleted_in = found.generation
    group.members = {}
    group.consumer = None
    for record in found.members:
        member = Member(
            record.member_id, record.instance_id, record.client, (record.session_timeout, record.rebalance_timeout)
        )
        member.protocols = record.protocols
        member.assignment = record.assignment
        member.assignment_data = record.assignment_data
        member.begin_session(now)
        group.members[record.member_id] = member
    group.state = STABLE if group.members else EMPTY


def adopt(group: Group, found: ConsumerGroup, now: int, session_timeout: int) -> None:
    """Become this group of the consumer protocol. Members that it already had keep their deadlines."""
    before = group.members if group.consumer is not None else {}
    group.deadline = NEVER
    group.is_writing = False
    group.consumer = found
    group.generation = found.epoch
    group.protocol = found.assignor
    group.leader = ""
    group.members = {}
    group.state = _state_of(found)
    for consumer in found.members:
        timeouts = consumer.session_timeout or session_timeout, consumer.rebalance_timeout
        member = before.get(consumer.member_id) or Member(
            consumer.member_id, consumer.instance_id, consumer.client, timeouts
        )
        if member.consumer is None:
            member.begin_session(now)
        if member.consumer is None or member.consumer.revoking != consumer.revoking:
            member.revoke_by = now + consumer.rebalance_timeout if consumer.revoking else NEVER
        if member.consumer is None or member.consumer.written_by != consumer.written_by:
            member.heard = consumer.written_by
        member.consumer = consumer
        (member.session_timeout, member.rebalance_timeout) = timeouts
        member.protocols = (GroupProtocol(found.assignor, _subscription_of(consumer)),)
        member.assignment = partitions_of(consumer.held)
        group.members[consumer.member_id] = member


def _state_of(group: ConsumerGroup) -> str:
    if not group.members:
        return EMPTY
    if group.assignment_epoch < group.epoch:
        return ASSIGNING
    return STABLE if all(member.has_reached(group.epoch) for member in group.members) else RECONCILING


def _subscription_of(member: ConsumerMember) -> Subscription:
    if member.is_external:
        return ExternalSubscription(member.topics, protocol_type=CONSUMER, data=b"")
    return Subscription(member.topics)

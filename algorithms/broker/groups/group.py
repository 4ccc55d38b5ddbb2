"""A consumer group as its coordinator sees it, in memory and in the log.

The law: a generation is a set of members with one assignment, and ends when the next one begins.
"""

from __future__ import annotations

from typing import NamedTuple

from algorithms.broker.messages.external import CONSUMER, DescribedMember, protocol_type
from algorithms.broker.messages.group import CommittedOffset, GroupProtocol, JoinedMember, Subscription
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Microseconds, Record

EMPTY = "Empty"
PREPARING = "PreparingRebalance"
COMPLETING = "CompletingRebalance"
STABLE = "Stable"
NEVER = 1 << 62
"""A local time after all others."""


class Asker(NamedTuple):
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
        "deadline",
        "instance_id",
        "is_recorded",
        "joining",
        "member_id",
        "protocols",
        "rebalance_timeout",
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
        self.joining: Asker | None = None
        self.syncing: Asker | None = None
        self.deadline = NEVER
        self.is_recorded = True
        """Whether the log has this member id; not at once for a static member that came back under a new one."""

    def begin_session(self, now: int) -> None:
        """Restart the session timeout: the member was heard from, or has just been answered."""
        self.deadline = now + self.session_timeout

    @property
    def is_waiting(self) -> bool:
        """Whether it waits for the coordinator, so that its silence means nothing."""
        return self.joining is not None or self.syncing is not None

    def subscription(self, protocol: str) -> Subscription:
        """What it subscribes to with this assignor."""
        return next(each.subscription for each in self.protocols if each.name == protocol)


class PendingOffset(NamedTuple):
    """An offset committed in a transaction that is not decided yet; `at` is its position in the offsets log."""

    committed: CommittedOffset
    at: int


class Group:
    """One group."""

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

    @property
    def exists(self) -> bool:
        """Whether it has been used, and not only asked about."""
        return bool(self.generation > self.deleted_in or self.members or self.offsets)

    @property
    def protocol_type(self) -> str:
        """What its members use it for; empty if it has only ever stored offsets."""
        types = (protocol_type(each.subscription) for member in self.members.values() for each in member.protocols)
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
            self.offsets[partition], self.written_at[partition] = committed, at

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
        return next((each for each in self.members.values() if each.instance_id == instance_id), None)

    def begin_sessions(self, now: int) -> None:
        """Restart every member's session timeout."""
        for member in self.members.values():
            member.begin_session(now)

    def joined(self) -> tuple[JoinedMember, ...]:
        """The members as the group's leader receives them, to assign partitions."""
        return tuple(
            JoinedMember(each.member_id, each.instance_id, each.subscription(self.protocol))
            for each in self.members.values()
        )

    def assigned(self) -> tuple[TopicPartition, ...]:
        """Every partition that has an owner."""
        return tuple(partition for member in self.members.values() for partition in member.assignment)

    def vote(self) -> str:
        """Of the assignors that all members support, the one most of them prefer; ties go by name. Empty: there is
        none."""
        common = [
            name
            for name in dict.fromkeys(each.name for member in self.members.values() for each in member.protocols)
            if all(any(each.name == name for each in member.protocols) for member in self.members.values())
        ]
        votes = dict.fromkeys(sorted(common), 0)
        for member in self.members.values():
            favourite = next((each.name for each in member.protocols if each.name in votes), "")
            if favourite:
                votes[favourite] += 1
        return max(votes, key=lambda name: votes[name]) if votes else ""

    def next_deadline(self) -> int:
        """The earliest end of a phase or a session."""
        sessions = (each.deadline for each in self.members.values() if not each.is_waiting)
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
            each.member_id,
            each.instance_id,
            each.client,
            each.session_timeout,
            each.rebalance_timeout,
            each.protocols,
            each.assignment,
            each.assignment_data,
        )
        for each in group.members.values()
    )
    return GroupStored(group.name, group.generation, group.protocol, group.leader, members)


def restore(group: Group, found: GroupStored, now: int) -> None:
    """Become the group that was stored, with new sessions."""
    group.generation, group.protocol, group.leader = found.generation, found.protocol, found.leader
    if isinstance(found, GroupDeleted):
        group.deleted_in = found.generation
    group.members = {}
    for each in found.members:
        member = Member(each.member_id, each.instance_id, each.client, (each.session_timeout, each.rebalance_timeout))
        member.protocols, member.assignment = each.protocols, each.assignment
        member.assignment_data = each.assignment_data
        member.begin_session(now)
        group.members[each.member_id] = member
    group.state = STABLE if group.members else EMPTY

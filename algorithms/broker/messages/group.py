"""Messages of consumer groups (the classic protocol: KIP-62, KIP-345, KIP-394, KIP-429).

A member names its group, generation and member id. The coordinator refuses requests from other generations.
"""

from __future__ import annotations

from algorithms.broker.errors import Error
from algorithms.broker.messages.header import Request, Response
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.machine import Record

UNKNOWN_MEMBER = ""
"""A member that has no id yet."""
NO_GENERATION = -1
"""The generation in commits of a consumer that assigns its partitions itself."""


class FindCoordinatorRequest(Request, frozen=True):
    """Find the coordinator of the group (`GROUP`) or transactional id (`TRANSACTION`) called `key`."""

    key: str
    key_type: str


class FindCoordinatorResponse(Response, frozen=True):
    """`hint` is the coordinator."""


class Subscription(Record, frozen=True):
    """The topics that a member subscribes to and, for the sticky assignors, its last assignment and generation
    (KIP-429)."""

    topics: tuple[str, ...]
    owned_partitions: tuple[TopicPartition, ...] = ()
    generation: int = NO_GENERATION
    rack: str = ""


class GroupProtocol(Record, frozen=True):
    """An assignor that the member supports: `range`, `round_robin`, `sticky` or `cooperative_sticky`."""

    name: str
    subscription: Subscription


class JoinGroupRequest(Request, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """`member_id` is `UNKNOWN_MEMBER` at first; the response brings the one that the coordinator assigns. `instance_id`
    is empty for dynamic members. `protocols` are in the member's order of preference."""

    group: str
    member_id: str
    instance_id: str
    session_timeout: int
    rebalance_timeout: int
    protocols: tuple[GroupProtocol, ...]
    only_validate: bool = False
    """A new member that would be admitted gets MEMBER_ID_REQUIRED instead, and then joins again (KIP-394)."""


class JoinedMember(Record, frozen=True):
    """A member as the group's leader receives it."""

    member_id: str
    instance_id: str
    subscription: Subscription


class JoinGroupResponse(Response, frozen=True):
    """`members` is filled in only for the leader, which assigns the partitions. With `skip_assignment` it must not: it
    is a static member that came back, and the assignment still holds (KIP-814).

    `assigned` then lists the partitions that have an owner. Kafka has no such field: its leader takes every partition
    it finds for assigned, so one that was added while it was away stays without a reader.
    """

    generation: int = NO_GENERATION
    protocol: str = ""
    leader: str = ""
    member_id: str = UNKNOWN_MEMBER
    members: tuple[JoinedMember, ...] = ()
    skip_assignment: bool = False
    assigned: tuple[TopicPartition, ...] = ()


class MemberAssignment(Record, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """The partitions of one member, sorted. `data` is the assignment as an external leader has encoded it."""

    member_id: str
    partitions: tuple[TopicPartition, ...]
    data: bytes | None = None


class SyncGroupRequest(Request, frozen=True):
    """Each member requests its assignment; the leader's request contains all of them."""

    group: str
    generation: int
    member_id: str
    instance_id: str
    assignments: tuple[MemberAssignment, ...] = ()


class SyncGroupResponse(Response, frozen=True):
    """The member's own partitions."""

    protocol: str = ""
    partitions: tuple[TopicPartition, ...] = ()


class HeartbeatRequest(Request, frozen=True):
    """The member is still there."""

    group: str
    generation: int
    member_id: str
    instance_id: str


class HeartbeatResponse(Response, frozen=True):
    """The error REBALANCE_IN_PROGRESS asks the member to join again."""


class LeaveGroupRequest(Request, frozen=True):
    """Sent by a dynamic member that stops. A static one sends nothing (KIP-345)."""

    group: str
    member_id: str
    instance_id: str


class LeaveGroupResponse(Response, frozen=True):
    """The member was removed."""


class CommittedOffset(Record, frozen=True):
    """`offset` is the next one to read, in the topic with this id. `leader_epoch` is that of the record before it
    (KIP-320), -1 if unknown."""

    partition: TopicPartition
    offset: int
    leader_epoch: int = -1
    topic_id: int = NO_TOPIC_ID


class OffsetCommitRequest(Request, frozen=True, omit_defaults=True, repr_omit_defaults=True):
    """Commit a member's offsets."""

    group: str
    generation: int
    member_id: str
    instance_id: str
    offsets: tuple[CommittedOffset, ...]
    reports_missing: bool = False
    """A member of a group that does not exist gets GROUP_ID_NOT_FOUND, and not UNKNOWN_MEMBER_ID."""
    is_before_version_9: bool = False
    """A member of the consumer protocol may not use such a version, which cannot tell it that its epoch is stale."""


class PartitionError(Record, frozen=True):
    """The result for one partition."""

    partition: TopicPartition
    error: Error


class OffsetCommitResponse(Response, frozen=True):
    """`error` applies to all partitions but those in `partitions`."""

    partitions: tuple[PartitionError, ...] = ()


class OffsetFetchRequest(Request, frozen=True):
    """Read the group's committed offsets; with `require_stable`, not while a transaction may still change them
    (KIP-447)."""

    group: str
    partitions: tuple[TopicPartition, ...]
    require_stable: bool = False
    member_id: str = UNKNOWN_MEMBER
    member_epoch: int = NO_GENERATION
    """Only a member of the consumer protocol names itself (KIP-848)."""


class OffsetFetchResponse(Response, frozen=True):
    """Only partitions with a committed offset."""

    offsets: tuple[CommittedOffset, ...] = ()

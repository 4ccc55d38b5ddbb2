"""Messages and values of Kafka 4's consumer protocol, in which the coordinator assigns the partitions (KIP-848).

Three epochs only grow. The group epoch counts changes of the members and their topics. The assignment epoch is
the group epoch for which the target assignment was computed. A member epoch is the assignment epoch up to which that
member has given up what it had to.
"""

from __future__ import annotations

from collections.abc import Iterable

from algorithms.broker.errors import Error
from algorithms.broker.messages.external import DescribeGroupsResponse
from algorithms.broker.messages.header import Request, Response
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Microseconds, Record

# These stand in place of a member epoch.
JOINING = 0
LEAVING = -1
AWAY = -2
"""A static member leaves, and means to come back."""

Owned = tuple[tuple[int, int], ...]
"""Partitions as a member reports them: by topic id and number."""


class AssignedPartition(Record, frozen=True, order=True):
    """A partition of the topic with this id. One of a later topic with the same name has to be assigned anew."""

    partition: TopicPartition
    topic_id: int

    @property
    def key(self) -> tuple[int, int]:
        """The partition as an element of `Owned`."""
        return self.topic_id, self.partition.partition


Assignment = tuple[AssignedPartition, ...]
"""Sorted."""


def partitions_of(assignment: Assignment) -> tuple[TopicPartition, ...]:
    """The same partitions without their topic ids."""
    return tuple(entry.partition for entry in assignment)


class ConsumerGroupHeartbeatRequest(Request, frozen=True):
    """Joins, stays in or leaves a group. A field is None if it has not changed since the member's last heartbeat."""

    group: str
    member_id: str
    member_epoch: int
    instance_id: str = ""
    rebalance_timeout: Microseconds | None = None
    """How long the member may take to give up partitions."""
    topics: tuple[str, ...] | None = None
    owned: Owned | None = None
    assignor: str | None = None
    rack: str | None = None
    is_external: bool = False
    """Whether a gateway sends it for a real program."""

    @property
    def is_full(self) -> bool:
        """Whether it has every required field, as when the member joins, or after an error or a timeout."""
        return None not in (self.rebalance_timeout, self.topics, self.owned)

    @property
    def is_routine(self) -> bool:
        """Whether it only keeps the session alive."""
        return self.member_epoch > JOINING and self.owned is None and self.topics is None


class ConsumerGroupHeartbeatResponse(Response, frozen=True):
    """`assignment` is what the member may read now. It is None if it has not changed and the request was not full."""

    member_id: str = ""
    member_epoch: int = 0
    heartbeat_interval: Microseconds = 0
    assignment: Assignment | None = None

    @property
    def is_routine(self) -> bool:
        """Whether it has no news for the member."""
        return self.error is Error.NONE and self.assignment is None


class ConsumerMember(Record, frozen=True):
    """A member on the node `client`. `client_id` is that of the request with which it joined."""

    member_id: str
    instance_id: str
    client: str
    client_id: str
    is_external: bool = False
    rebalance_timeout: Microseconds = 0
    topics: tuple[str, ...] = ()
    assignor: str = ""
    """The one that it prefers, if any."""
    rack: str = ""
    protocols: tuple[str, ...] = ()
    """The assignors of a member that still uses the classic protocol. Only such a one has its own session timeout."""
    session_timeout: Microseconds = 0
    epoch: int = JOINING
    previous_epoch: int = JOINING
    target: Assignment = ()
    assigned: Assignment = ()
    """What it has been told to read."""
    revoking: Assignment = ()
    """What it has been told to give up, and may still be reading."""
    written_by: tuple[str, int] = ("", 0)
    """Client id and correlation id of the last request that changed it."""

    @property
    def held(self) -> Assignment:
        """The partitions that no other member may get."""
        return tuple(sorted((*self.assigned, *self.revoking)))

    def has_reached(self, assignment_epoch: int) -> bool:
        """Whether it has exactly its part of this target assignment."""
        return self.epoch == assignment_epoch and self.assigned == self.target and not self.revoking

    def assignment_epochs(self) -> dict[TopicPartition, int]:
        """The member epoch since which it is known to hold each of its partitions."""
        return dict.fromkeys(partitions_of(self.held), max(self.epoch, JOINING))

    def has_held(self, partitions: Iterable[TopicPartition], since: int) -> bool:
        """Whether `since` is its epoch, or an earlier one in which it got, or already had, all these partitions."""
        if since >= self.epoch:
            return since == self.epoch
        epochs = self.assignment_epochs()
        return all(partition in epochs and epochs[partition] <= since for partition in partitions)


class MemberWithEpochs(ConsumerMember, frozen=True):
    """A member whose record says when it got each partition (KIP-1251)."""

    assigned_in: tuple[int, ...] = ()
    """A member epoch for each partition in `held`."""

    def assignment_epochs(self) -> dict[TopicPartition, int]:
        return dict(zip(partitions_of(self.held), self.assigned_in, strict=True))


class SubscribedTopic(Record, frozen=True):
    """A topic as the coordinator saw it when it last raised the group epoch."""

    topic: str
    topic_id: int
    partitions: int


class ConsumerGroup(Record, frozen=True):
    """A group as its coordinator stores it. Kafka spreads the same facts over several records of one batch."""

    group: str
    epoch: int
    assignment_epoch: int
    assignor: str
    topics: tuple[SubscribedTopic, ...] = ()
    members: tuple[ConsumerMember, ...] = ()


class ConsumerGroupDescription(DescribeGroupsResponse, frozen=True, kw_only=True):
    """The answer to `DescribeGroupsRequest` for a group of this protocol."""

    found: ConsumerGroup

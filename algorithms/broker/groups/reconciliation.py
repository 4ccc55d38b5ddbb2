"""From a group's members to their target assignment, and from there to what each may read now (KIP-848).

These are functions on values. They follow TargetAssignmentBuilder and CurrentAssignmentBuilder of Kafka's coordinator.

Revocation comes before assignment. A member gets a partition only after its last owner has said that it no
longer owns it, or has been removed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable
from typing import Any

from msgspec.structs import asdict, replace

from algorithms.broker.groups.assignors import TopicCount, assign
from algorithms.broker.messages.consumer_group import (
    AssignedPartition,
    Assignment,
    ConsumerGroup,
    ConsumerMember,
    MemberWithEpochs,
    Owned,
    partitions_of,
)
from algorithms.broker.messages.group import JoinedMember, Subscription
from algorithms.broker.topics import TopicPartition

UNIFORM = "uniform"
ASSIGNORS = {UNIFORM: "sticky", "range": "range"}
"""The coordinator's assignors, each with the classic one that has the same goal. `uniform` balances the members and
moves as few partitions as it can, but may break a tie in another way than Kafka's."""


def with_target(group: ConsumerGroup) -> ConsumerGroup:
    """The group with a target assignment for its epoch, by the assignor that most members prefer."""
    votes = Counter(member.assignor for member in group.members if member.assignor)
    assignor = max(ASSIGNORS, key=lambda name: votes[name])
    ids = {entry.topic: entry.topic_id for entry in group.topics}
    joined = tuple(
        JoinedMember(member.member_id, member.instance_id, Subscription(member.topics, partitions_of(member.target)))
        for member in group.members
    )
    counts = tuple(TopicCount(entry.topic, entry.partitions) for entry in group.topics)
    targets = {
        part.member_id: tuple(AssignedPartition(partition, ids[partition.topic]) for partition in part.partitions)
        for part in assign(ASSIGNORS[assignor], joined, counts)
    }
    members = tuple(replace(member, target=targets[member.member_id]) for member in group.members)
    return replace(group, assignment_epoch=group.epoch, assignor=assignor, members=members)


def reconciled(group: ConsumerGroup, member: ConsumerMember, owned: Owned | None) -> ConsumerMember:
    """The member, one step closer to its target. `owned` is what its heartbeat reports, if anything."""
    if member.has_reached(group.assignment_epoch) or _may_own_any(owned, member.revoking):
        return member
    kept = tuple(partition for partition in member.assigned if partition in member.target)
    lost = tuple(partition for partition in member.assigned if partition not in member.target)
    if _may_own_any(owned, lost):
        # A finished revocation ends the epoch even if another follows, so that a late commit for it is refused.
        # That is Kafka 4.0's rule. Since KAFKA-19974 the member stays in its epoch.
        epoch = member.epoch + 1 if member.revoking else member.epoch
        return replace(member, epoch=epoch, previous_epoch=member.epoch, assigned=kept, revoking=lost)
    taken = _held_by(other for other in group.members if other.member_id != member.member_id)
    assigned = tuple(entry for entry in member.target if entry in kept or entry.partition not in taken)
    return replace(member, epoch=group.assignment_epoch, previous_epoch=member.epoch, assigned=assigned, revoking=())


def with_assignment_epochs(before: ConsumerMember, member: ConsumerMember) -> MemberWithEpochs:
    """The member after a step from `before`. A partition keeps its epoch until the member has given it up."""
    known = before.assignment_epochs()
    epochs = tuple(
        known[entry.partition] if entry in before.assigned or entry in member.revoking else member.epoch
        for entry in member.held
    )
    fields: dict[str, Any] = asdict(member) | {"assigned_in": epochs}
    return MemberWithEpochs(**fields)


def _may_own_any(owned: Owned | None, partitions: Assignment) -> bool:
    """A member that reports nothing still owns what it had."""
    return any(owned is None or partition.key in owned for partition in partitions)


def _held_by(members: Iterable[ConsumerMember]) -> Collection[TopicPartition]:
    return {entry.partition: None for member in members for entry in member.held}

"""From a group's members to their target assignment, and from there to what each may read now (KIP-848).

These are functions on values. They follow TargetAssignmentBuilder and CurrentAssignmentBuilder of Kafka's coordinator.

Revocation comes before assignment. A member gets a partition only after its last owner has said that it no
longer owns it, or has been removed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable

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
    votes = Counter(each.assignor for each in group.members if each.assignor)
    assignor = max(ASSIGNORS, key=lambda name: votes[name])
    ids = {each.topic: each.topic_id for each in group.topics}
    joined = tuple(
        JoinedMember(each.member_id, each.instance_id, Subscription(each.topics, partitions_of(each.target)))
        for each in group.members
    )
    counts = tuple(TopicCount(each.topic, each.partitions) for each in group.topics)
    targets = {
        part.member_id: tuple(AssignedPartition(each, ids[each.topic]) for each in part.partitions)
        for part in assign(ASSIGNORS[assignor], joined, counts)
    }
    members = tuple(replace(each, target=targets[each.member_id]) for each in group.members)
    return replace(group, assignment_epoch=group.epoch, assignor=assignor, members=members)


def reconciled(group: ConsumerGroup, member: ConsumerMember, owned: Owned | None) -> ConsumerMember:
    """The member, one step closer to its target. `owned` is what its heartbeat reports, if anything."""
    if member.has_reached(group.assignment_epoch) or _may_own_any(owned, member.revoking):
        return member
    kept = tuple(each for each in member.assigned if each in member.target)
    lost = tuple(each for each in member.assigned if each not in member.target)
    if _may_own_any(owned, lost):
        # A finished revocation ends the epoch even if another follows, so that a late commit for it is refused.
        # That is Kafka 4.0's rule. Since KAFKA-19974 the member stays in its epoch.
        epoch = member.epoch + 1 if member.revoking else member.epoch
        return replace(member, epoch=epoch, previous_epoch=member.epoch, assigned=kept, revoking=lost)
    taken = _held_by(each for each in group.members if each.member_id != member.member_id)
    assigned = tuple(each for each in member.target if each in kept or each.partition not in taken)
    return replace(member, epoch=group.assignment_epoch, previous_epoch=member.epoch, assigned=assigned, revoking=())


def with_assignment_epochs(before: ConsumerMember, member: ConsumerMember) -> MemberWithEpochs:
    """The member after a step from `before`. A partition keeps its epoch until the member has given it up."""
    known = before.assignment_epochs()
    epochs = tuple(
        known[each.partition] if each in before.assigned or each in member.revoking else member.epoch
        for each in member.held
    )
    return MemberWithEpochs(**asdict(member) | {"assigned_in": epochs})


def _may_own_any(owned: Owned | None, partitions: Assignment) -> bool:
    """A member that reports nothing still owns what it had."""
    return any(owned is None or each.key in owned for each in partitions)


def _held_by(members: Iterable[ConsumerMember]) -> Collection[TopicPartition]:
    return {each.partition: None for member in members for each in member.held}

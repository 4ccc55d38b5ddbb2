"""The changes that one event makes to a group of the consumer protocol (KIP-848).

The changes take effect together, when their record is appended, or not at all. The coordinator then takes that record
over exactly as its successor would.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import STABLE, Group, Member, adopt
from algorithms.broker.groups.membership import dismiss
from algorithms.broker.groups.reconciliation import UNIFORM, reconciled, with_assignment_epochs, with_target
from algorithms.broker.image import Image
from algorithms.broker.messages import Request
from algorithms.broker.messages.consumer_group import (
    AWAY,
    JOINING,
    AssignedPartition,
    Assignment,
    ConsumerGroup,
    ConsumerMember,
    MemberWithEpochs,
    Owned,
    SubscribedTopic,
)
from algorithms.broker.messages.external import ExternalSubscription
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.replication.leader import append_as_leader
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Note, Rule


class GroupDraft:
    """A group while it is being changed. A classic one is converted: its generation becomes all three epochs."""

    def __init__(self, state: State, group: Group) -> None:
        self._state = state
        self._group = group
        self._name = group.name
        self._notes: list[Note] = []
        self._has_new_target = False
        self._now = group.consumer or _converted(state.image, group)
        if group.consumer is None and group.members:
            self._explain(
                rules.CONVERT, group=self._name, clients=tuple(member.client for member in group.members.values())
            )

    def member(self, member_id: str) -> ConsumerMember | None:
        """The member as the draft has it."""
        return next((member for member in self._now.members if member.member_id == member_id), None)

    def _explain(self, rule: Rule, **values: object) -> None:
        """Note a decision, if the draft is written."""
        self._notes.append(rule.note(**values))

    def _put(self, member: ConsumerMember, instead_of: str = "") -> None:
        """Replace the member with this id, or the one with the id `instead_of`."""
        old = instead_of or member.member_id
        members = tuple(member if other.member_id == old else other for other in self._now.members)
        self._now = replace(self._now, members=members)

    def write(self, replica: Replica) -> bool:
        """Append the group's record if it has changed. False: too few replicas are in sync, and nothing changes."""
        state = self._state
        group = self._group
        if self._now == group.consumer:
            return True
        if not state.enough_in_sync(replica):
            return False
        state.effects += self._notes
        for member in group.members.values():
            dismiss(state, member, Error.REBALANCE_IN_PROGRESS)  # A classic rebalance may have been under way.
        was_stable = group.state == STABLE and group.generation == self._now.epoch
        adopt(group, self._now, state.now, state.settings.group_consumer_session_timeout)
        if self._has_new_target:
            group.next_target_at = state.now + state.settings.group_consumer_assignment_interval
        if group.state == STABLE and not was_stable:
            state.explain(rules.RECONCILED, group=group.name, epoch=group.generation)
        group.written_up_to = replica.log.end_offset + 1
        append_as_leader(state, replica, RecordBatch((KeyValue(f"group {group.name}", self._now, state.clock),)))
        return True

    # ------------------------------------------------------------ members come and go

    def admit(self, member: ConsumerMember) -> ConsumerMember:
        """Add a member. A static one that comes back takes over its partitions, and the group epoch stays."""
        last = next((other for other in self._now.members if "" != other.instance_id == member.instance_id), None)
        if last is None:
            self._now = replace(self._now, members=(*self._now.members, member))
            self._raise_epoch()
            self._explain(rules.GROUP_EPOCH, group=self._name, client=member.client, epoch=self._now.epoch)
            return member
        member = replace(member, topics=last.topics, assignor=last.assignor, target=last.target, assigned=last.assigned)
        self._put(member, instead_of=last.member_id)
        self._explain(rules.STATIC_BACK, group=self._name, client=member.client, instance=member.instance_id)
        return member

    def suspend(self, member: ConsumerMember, request: Request) -> None:
        """A static member that means to come back keeps its partitions until its session expires."""
        member = replace(member, epoch=AWAY, revoking=(), written_by=(request.client_id, request.correlation_id))
        if isinstance(member, MemberWithEpochs):  # It will come back in epoch 0, and has its partitions from then on.
            member = replace(member, assigned_in=(JOINING,) * len(member.assigned))
        self._put(member)
        self._explain(rules.STATIC_AWAY, group=self._name, client=member.client)

    def remove(self, member: ConsumerMember, rule: Rule) -> None:
        """Free the member's partitions. The next heartbeat of another member computes a new target."""
        others = tuple(other for other in self._now.members if other.member_id != member.member_id)
        self._now = replace(self._now, members=others, epoch=self._now.epoch + 1)
        self._explain(rule, group=self._name, client=member.client, epoch=self._now.epoch)
        if not others:
            self._now = with_target(replace(self._now, topics=()))

    # ------------------------------------------------------------ the three epochs

    def step(self, member: ConsumerMember, owned: Owned | None, request: Request) -> ConsumerMember:
        """Take the three steps for a request, after which `member` has these settings and reports `owned`."""
        self._subscribe(replace(member, topics=tuple(sorted(dict.fromkeys(member.topics)))))
        if (topics := subscribed_topics(self._state.image, self._now.members)) != self._now.topics:
            self._now = replace(self._now, topics=topics)
            if self._raise_epoch():
                self._explain(rules.EPOCH_AFTER_TOPICS, group=self._name, epoch=self._now.epoch)
        if self._now.assignment_epoch < self._now.epoch and self._state.now >= self._group.next_target_at:
            self._now = with_target(self._now)
            self._has_new_target = True
            self._explain(rules.TARGET, group=self._name, epoch=self._now.epoch, protocol=self._now.assignor)
        return self._reconcile(member.member_id, owned, request)

    def _subscribe(self, member: ConsumerMember) -> None:
        before = self.member(member.member_id)
        self._put(member)
        has_changed = before is None or (member.topics, member.assignor) != (before.topics, before.assignor)
        if has_changed and self._raise_epoch():
            self._explain(rules.EPOCH_AFTER_SUBSCRIBING, group=self._name, client=member.client, epoch=self._now.epoch)

    def _raise_epoch(self) -> bool:
        """One request raises it once, however much it changes. Returns whether this call has done so."""
        is_first = self._now.epoch == self._group.generation
        self._now = replace(self._now, epoch=self._group.generation + 1)
        return is_first

    def _reconcile(self, member_id: str, owned: Owned | None, request: Request) -> ConsumerMember:
        before = self.member(member_id)
        known = self._group.members.get(member_id)
        assert before is not None, f"{member_id} was not admitted to {self._name}"
        member = with_assignment_epochs(before, reconciled(self._now, before, owned))
        if freed := _without(before.held, member.held):
            self._explain(rules.RELEASE, group=self._name, client=member.client, partitions=freed)
        if revoked := _without(member.revoking, before.revoking):
            self._explain(rules.REVOKE_FIRST, group=self._name, client=member.client, partitions=revoked)
        if gained := _without(member.assigned, before.assigned):
            self._explain(
                rules.ASSIGN_FREE, group=self._name, client=member.client, partitions=gained, epoch=member.epoch
            )
        if known is None or member != known.consumer:
            member = replace(member, written_by=(request.client_id, request.correlation_id))
            self._put(member)
        return member


def _without(these: Assignment, those: Assignment) -> tuple[TopicPartition, ...]:
    others = dict.fromkeys(those)
    return tuple(entry.partition for entry in these if entry not in others)


def subscribed_topics(image: Image, members: Iterable[ConsumerMember]) -> tuple[SubscribedTopic, ...]:
    """The members' topics, as far as they exist."""
    names = sorted(dict.fromkeys(topic for member in members for topic in member.topics if topic in image.topics))
    return tuple(SubscribedTopic(name, image.topic_id(name), len(image.of_topic(name))) for name in names)


def _converted(image: Image, group: Group) -> ConsumerGroup:
    members = tuple(_classic_member(image, group, member) for member in group.members.values())
    epoch = group.generation
    return ConsumerGroup(group.name, epoch, epoch, UNIFORM, subscribed_topics(image, members), members)


def _classic_member(image: Image, group: Group, member: Member) -> ConsumerMember:
    """Between the two rounds of a cooperative rebalance, a member may still read what is assigned to nobody."""

    def with_ids(partitions: Iterable[TopicPartition]) -> Assignment:
        return tuple(sorted(AssignedPartition(partition, image.topic_id(partition.topic)) for partition in partitions))

    subscription = member.protocols[0].subscription
    assigned = dict.fromkeys(group.assigned())
    return ConsumerMember(
        member.member_id,
        member.instance_id,
        member.client,
        member.client_id,
        is_external=isinstance(subscription, ExternalSubscription),
        rebalance_timeout=member.rebalance_timeout,
        session_timeout=member.session_timeout,
        protocols=tuple(protocol.name for protocol in member.protocols),
        topics=tuple(sorted(subscription.topics)),
        epoch=group.generation,
        previous_epoch=group.generation,
        target=with_ids(member.assignment),
        assigned=with_ids(member.assignment),
        revoking=with_ids(partition for partition in subscription.owned_partitions if partition not in assigned),
    )

"""Classic members in a group of the consumer protocol, so that a group can be upgraded one member at a time (KIP-848).

The first member of the new protocol converts the group; see `GroupDraft`. For the classic ones, JoinGroup then takes
the place of a heartbeat that reports partitions, SyncGroup fetches the assignment, and the member epoch passes for the
generation. None of them leads. The group stays converted until it is empty, as with Kafka's
group.consumer.migration.policy=upgrade.

A classic member is asked to join again only if the coordinator has something new for it.
"""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.broker.errors import Error
from algorithms.broker.groups.draft import GroupDraft, subscribed_topics
from algorithms.broker.groups.group import NEVER, Group, Member
from algorithms.broker.groups.heartbeats import answer, is_repeated
from algorithms.broker.groups.membership import member_id_for, why_not_admitted
from algorithms.broker.groups.reconciliation import reconciled
from algorithms.broker.messages import (
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.messages.consumer_group import ConsumerGroup, ConsumerMember, partitions_of
from algorithms.broker.messages.external import ExternalSubscription
from algorithms.broker.replica import Replica
from algorithms.broker.state import State


def join(state: State, replica: Replica, group: Group, source: str, request: JoinGroupRequest) -> None:
    """Move the member one step towards its target. It need not wait for any other."""
    header = (request.client_id, request.correlation_id)
    member_id = request.member_id or member_id_for(request)
    known = group.members.get(member_id)
    error = why_not_admitted(state, group, request)
    if known is not None and is_repeated(known, request):
        if known.heard != header:
            return
    elif error is Error.NONE:
        draft = GroupDraft(state, group)
        _take_step(draft, source, member_id, request)
        error = Error.NONE if draft.write(replica) else Error.COORDINATOR_NOT_AVAILABLE
    if error is not Error.NONE:
        state.send(source, JoinGroupResponse(*header, error))
        return
    member = group.members[member_id]
    assert member.consumer is not None, f"{member_id} has joined {group.name} without a member epoch"
    member.heard = header
    member.begin_session(state.now)
    if not member.consumer.revoking:
        member.revoke_by = NEVER
    answer(
        state,
        replica,
        group,
        source,
        JoinGroupResponse(
            *header, generation=member.consumer.epoch, protocol=request.protocols[0].name, member_id=member_id
        ),
    )


def _take_step(draft: GroupDraft, source: str, member_id: str, request: JoinGroupRequest) -> None:
    subscription = request.protocols[0].subscription
    who = member_id, request.instance_id, source, request.client_id, isinstance(subscription, ExternalSubscription)
    before = draft.member(member_id) or draft.admit(ConsumerMember(*who))
    changed = replace(
        before,
        topics=subscription.topics,
        rebalance_timeout=request.rebalance_timeout,
        session_timeout=request.session_timeout,
        protocols=tuple(protocol.name for protocol in request.protocols),
    )
    owned = tuple(entry.key for entry in before.held if entry.partition in subscription.owned_partitions)
    draft.step(changed, owned, request)


def sync(state: State, replica: Replica, group: Group, source: str, request: SyncGroupRequest) -> None:
    """Answer with what the member may read, unless there is a newer target already."""
    header = request.client_id, request.correlation_id
    error, member = _hear(state, group, request)
    if member is None or group.consumer is None:
        state.send(source, SyncGroupResponse(*header, error))
    elif member.epoch < group.consumer.assignment_epoch and not member.revoking:
        state.send(source, SyncGroupResponse(*header, _call_to_join(state, group.members[member.member_id])))
    else:
        response = SyncGroupResponse(*header, protocol=member.protocols[0], partitions=partitions_of(member.assigned))
        answer(state, replica, group, source, response)


def heartbeat(state: State, group: Group, source: str, request: HeartbeatRequest) -> None:
    """Restart the member's session, and ask it to join again if that would move it."""
    error, member = _hear(state, group, request)
    if member is not None and group.consumer is not None and _has_news(state, group.consumer, member):
        error = _call_to_join(state, group.members[member.member_id])
    state.send(source, HeartbeatResponse(request.client_id, request.correlation_id, error))


def _has_news(state: State, group: ConsumerGroup, member: ConsumerMember) -> bool:
    if member.epoch < group.epoch or member.revoking or group.topics != subscribed_topics(state.image, group.members):
        return True
    return reconciled(group, member, None).assigned != member.assigned


def _call_to_join(state: State, member: Member) -> Error:
    member.revoke_by = min(member.revoke_by, state.now + member.rebalance_timeout)
    return Error.REBALANCE_IN_PROGRESS


def _hear(
    state: State, group: Group, request: SyncGroupRequest | HeartbeatRequest
) -> tuple[Error, ConsumerMember | None]:
    """The sender if it is a classic member in its current epoch, whose session then restarts; or else the error."""
    static = group.static_member(request.instance_id)
    member = group.members.get(request.member_id)
    if static is not None and static is not member:
        return Error.FENCED_INSTANCE_ID, None
    if member is None or member.consumer is None or not member.consumer.protocols:
        return Error.UNKNOWN_MEMBER_ID, None
    if request.generation != member.consumer.epoch:
        return Error.ILLEGAL_GENERATION, None
    if not is_repeated(member, request):
        member.heard = request.client_id, request.correlation_id
    member.begin_session(state.now)
    return Error.NONE, member.consumer

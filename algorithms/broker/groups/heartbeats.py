"""The coordinator's side of the consumer protocol: one request joins, keeps and leaves a group (KIP-848).

There is no moment at which all members wait for each other. Each heartbeat takes three steps: it raises the group epoch
if the members or their topics have changed, computes the target assignment for that epoch, and moves its own member
towards the target.

A group changes only by a record in the coordinator's log, and a heartbeat is answered when everything that it
has seen is committed there.
"""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.groups.draft import GroupDraft
from algorithms.broker.groups.group import Group, Member
from algorithms.broker.groups.reconciliation import ASSIGNORS
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    LeaveGroupRequest,
    LeaveGroupResponse,
    Request,
    Response,
)
from algorithms.broker.messages.consumer_group import AWAY, JOINING, LEAVING, ConsumerMember
from algorithms.broker.messages.external import CONSUMER
from algorithms.broker.replica import GroupWritten, Replica
from algorithms.broker.replication.leader import delay
from algorithms.broker.state import State
from algorithms.machine import Record

Heartbeat = ConsumerGroupHeartbeatRequest
SETTINGS = ("rebalance_timeout", "topics", "assignor", "rack")
"""The fields that a heartbeat passes on to its member, unless it leaves them out."""
Refusal = tuple[Error, str]
"""An error, and its sentence if that is not the general one."""


class AnswerHeld(Record, frozen=True):
    """`source` gets the `response` when the group's last record is committed."""

    source: str
    response: Response


def heartbeat(state: State, replica: Replica, group: Group, source: str, request: Heartbeat) -> None:
    """Handle a ConsumerGroupHeartbeat."""
    header = (request.client_id, request.correlation_id)
    known = group.members.get(request.member_id)
    if known is not None and is_repeated(known, request):
        _repeat(state, replica, group, known, source, request)
        return
    if refusal := _malformed(request) or _wrong_protocol(group, request) or _fencing(group, request):
        if refusal[0] is Error.FENCED_MEMBER_EPOCH:
            state.explain(rules.FENCE_MEMBER, group=group.name, client=source, epoch=request.member_epoch)
        state.send(source, ConsumerGroupHeartbeatResponse(*header, *refusal))
        return
    draft = GroupDraft(state, group)
    response = _leave(draft, request) if request.member_epoch < JOINING else _stay(state, draft, source, request)
    if not draft.write(replica):
        state.send(source, ConsumerGroupHeartbeatResponse(*header, Error.COORDINATOR_NOT_AVAILABLE))
        return
    if (member := group.members.get(request.member_id)) is not None:
        _hear(state, member, request)
    answer(state, replica, group, source, response)


def _hear(state: State, member: Member, request: Heartbeat) -> None:
    """A static member that leaves gets no new session: it must be back before the one of its last heartbeat ends."""
    member.heard = request.client_id, request.correlation_id
    if request.member_epoch != AWAY:
        member.begin_session(state.now)


def is_repeated(member: Member, request: Request) -> bool:
    """Whether the request is a second copy of the member's last one, or was overtaken by that.

    In Kafka, TCP delivers each request once and in order; here a link may not. An overtaken request could report that
    the member does not own a partition that it has received since.
    """
    return member.heard[0] == request.client_id and member.heard[1] >= request.correlation_id


def _repeat(state: State, replica: Replica, group: Group, member: Member, source: str, request: Heartbeat) -> None:
    """Answer a second copy of the last heartbeat, and drop an earlier one."""
    if member.consumer is not None and member.heard[1] == request.correlation_id:
        _hear(state, member, request)
        answer(state, replica, group, source, _response(state, request, member.consumer, is_full=True))


def answer(state: State, replica: Replica, group: Group, source: str, response: Response) -> None:
    """Send the response now, or when the group's last record is committed."""
    if group.written_up_to > replica.high_watermark:
        then = GroupWritten(group.name, AnswerHeld(source, response))
        delay(state, replica, group.written_up_to, state.commit_deadline, then)
    else:
        state.send(source, response)


def written(state: State, what: AnswerHeld, error: Error) -> None:
    """The group's record is committed, or `error` says why that is unknown."""
    response = what.response
    if error is not Error.NONE:
        response = type(response)(response.client_id, response.correlation_id, error)
    state.send(what.source, response)


# ---------------------------------------------------------------- refusals


def _malformed(request: Heartbeat) -> Refusal | None:
    if not request.member_id:
        return Error.INVALID_REQUEST, "a heartbeat needs a member id"
    if request.member_epoch < AWAY:
        return Error.INVALID_REQUEST, f"there is no member epoch {request.member_epoch}"
    if request.member_epoch == AWAY and not request.instance_id:
        return Error.INVALID_REQUEST, "only a static member can leave with the member epoch -2"
    if request.member_epoch == JOINING and (not request.is_full or request.owned):
        return Error.INVALID_REQUEST, "a member joins with its topics, its rebalance timeout and no partitions"
    if request.assignor is not None and request.assignor not in ASSIGNORS:
        return Error.UNSUPPORTED_ASSIGNOR, f"the assignors are {' and '.join(ASSIGNORS)}, not {request.assignor}"
    return None


def _wrong_protocol(group: Group, request: Heartbeat) -> Refusal | None:
    """A member that joins converts a classic group, if that is one of consumers."""
    if group.consumer is not None:
        return None
    if group.members and group.protocol_type != CONSUMER:
        return Error.GROUP_ID_NOT_FOUND, f"the group is of the type {group.protocol_type}, and has no consumers"
    return None if request.member_epoch == JOINING else (Error.GROUP_ID_NOT_FOUND, "")


def _fencing(group: Group, request: Heartbeat) -> Refusal | None:
    """A static member that is present keeps its instance id against a newcomer, unless it is a classic one."""
    static = group.static_member(request.instance_id)
    known = group.members.get(request.member_id)
    if static is not None and static is not known:
        if request.member_epoch != JOINING:
            return Error.FENCED_INSTANCE_ID, ""
        if static.consumer is not None and static.consumer.epoch != AWAY and not static.classic_assignors:
            return Error.UNRELEASED_INSTANCE_ID, ""
    if request.instance_id and static is None and request.member_epoch != JOINING:
        return Error.UNKNOWN_MEMBER_ID, ""
    if known is None:
        return None if request.member_epoch == JOINING else (Error.UNKNOWN_MEMBER_ID, "")
    if known.consumer is None or known.classic_assignors or request.instance_id not in ("", known.instance_id):
        return Error.INVALID_REQUEST, "the member id belongs to a member with another protocol or instance id"
    if request.member_epoch in (LEAVING, AWAY) or _is_in_step(known.consumer, request):
        return None
    return Error.FENCED_MEMBER_EPOCH, ""


def _is_in_step(member: ConsumerMember, request: Heartbeat) -> bool:
    """A fenced member starts again from epoch 0 (KAFKA-19233). One that has missed the last response may name its
    previous epoch, if it owns nothing but what it should."""
    if request.member_epoch in (member.epoch, JOINING):
        return True
    if request.member_epoch != member.previous_epoch or member.epoch == AWAY or request.owned is None:
        return False
    assigned = [partition.key for partition in member.assigned]
    return all(partition in assigned for partition in request.owned)


# ---------------------------------------------------------------- joining, staying and leaving


def _stay(state: State, draft: GroupDraft, source: str, request: Heartbeat) -> ConsumerGroupHeartbeatResponse:
    who = request.member_id, request.instance_id, source, request.client_id, request.is_external
    before = draft.member(request.member_id) or draft.admit(ConsumerMember(*who))
    given = {name: value for name in SETTINGS if (value := getattr(request, name)) is not None}
    member = draft.step(replace(before, **given), request.owned, request)
    return _response(state, request, member, request.is_full or member.assigned != before.assigned)


def _response(
    state: State, request: Heartbeat, member: ConsumerMember, is_full: bool
) -> ConsumerGroupHeartbeatResponse:
    return ConsumerGroupHeartbeatResponse(
        request.client_id,
        request.correlation_id,
        member_id=member.member_id,
        member_epoch=member.epoch,
        heartbeat_interval=state.settings.group_consumer_heartbeat_interval,
        assignment=member.assigned if is_full and member.epoch != AWAY else None,
    )


def _leave(draft: GroupDraft, request: Heartbeat) -> ConsumerGroupHeartbeatResponse:
    member = draft.member(request.member_id)
    assert member is not None, f"{request.member_id} leaves, but was not refused as unknown"
    header = request.client_id, request.correlation_id
    if request.member_epoch == AWAY:
        draft.suspend(member, request)
    else:
        draft.remove(member, rules.EPOCH_AFTER_LEAVE)
    return ConsumerGroupHeartbeatResponse(*header, member_id=member.member_id, member_epoch=request.member_epoch)


def remove(state: State, replica: Replica, group: Group, source: str, request: LeaveGroupRequest) -> None:
    """A classic member leaves, or an administrator removes a member. A static one may be named by its instance id."""
    found = group.static_member(request.instance_id) if request.instance_id else group.members.get(request.member_id)
    if found is None or found.consumer is None:
        error = Error.UNKNOWN_MEMBER_ID
    elif request.member_id not in ("", found.member_id):
        error = Error.FENCED_INSTANCE_ID
    else:
        draft = GroupDraft(state, group)
        is_own = request.member_id and found.classic_assignors
        draft.remove(found.consumer, rules.EPOCH_AFTER_LEAVE if is_own else rules.EPOCH_AFTER_REMOVAL)
        error = Error.NONE if draft.write(replica) else Error.COORDINATOR_NOT_AVAILABLE
    answer(state, replica, group, source, LeaveGroupResponse(request.client_id, request.correlation_id, error))


def check_deadlines(state: State, replica: Replica, group: Group) -> None:
    """Remove the members that are silent, and those that do not give up their partitions in time."""
    draft = GroupDraft(state, group)
    late = [member for member in group.members.values() if min(member.deadline, member.revoke_by) <= state.now]
    for member in late:
        assert member.consumer is not None, f"{member.member_id} is a classic member of {group.name}"
        draft.remove(member.consumer, rules.MEMBER_SESSION if member.deadline <= state.now else rules.NOT_REVOKED)
    if not draft.write(replica):
        again = state.now + state.settings.group_consumer_heartbeat_interval
        for member in late:
            member.deadline = max(member.deadline, again)
            member.revoke_by = max(member.revoke_by, again)

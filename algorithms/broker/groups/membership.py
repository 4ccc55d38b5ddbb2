"""Membership of a consumer group: join, sync, heartbeat, leave, and the rebalance (KIP-62, KIP-134, KIP-345, KIP-814).

A rebalance has two phases. In the first every member sends JoinGroup, and the coordinator answers when all have, or
when time is up; that begins a new generation. In the second the member chosen as leader computes the assignment and
brings it with SyncGroup, and every member receives its part. The brokers need not know the assignors, so applications
can bring their own.

Members receive an assignment once it is committed in the coordinator's log. A member that does not join in
time, or is silent for its session timeout, is removed; a static member only by its session.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import (
    COMPLETING,
    EMPTY,
    NEVER,
    PREPARING,
    STABLE,
    Group,
    Member,
    Requester,
    elected,
    stored,
)
from algorithms.broker.messages import (
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    LeaveGroupRequest,
    LeaveGroupResponse,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.messages.external import ExternalSyncGroupResponse, protocol_type
from algorithms.broker.messages.group import UNKNOWN_MEMBER, MemberAssignment
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import GroupWritten
from algorithms.broker.replication.leader import append_as_leader
from algorithms.broker.state import State
from algorithms.machine import Record, Words


class AssignmentWritten(Record, frozen=True):
    """A generation's assignment is being written."""

    generation: int


class MemberWritten(Record, frozen=True):
    """The new member id of a static member is being written."""

    member_id: str


def why_not_a_member(state: State, group: Group, member_id: str, instance_id: str, generation: int) -> Error:
    """The error for a request that does not come from a member of the current generation."""
    static = group.static_member(instance_id)
    if static is not None and static.member_id != member_id:
        return Error.FENCED_INSTANCE_ID
    if member_id not in group.members or (instance_id and static is None):
        return Error.UNKNOWN_MEMBER_ID
    return Error.NONE if generation == group.generation else Error.ILLEGAL_GENERATION


# ---------------------------------------------------------------- joining


def join(state: State, group: Group, source: str, request: JoinGroupRequest) -> None:
    """Admit the member and rebalance, unless its join changes nothing."""
    asker = Requester(source, request.client_id, request.correlation_id)
    error = why_not_admitted(state, group, request)
    if error is not Error.NONE:
        state.send(source, JoinGroupResponse(asker.client_id, asker.correlation_id, error))
        return
    known = list(group.members)
    group.consumer = None
    member = group.members.get(request.member_id) or _admit(state, group, source, request)
    stays = _may_stay(group, member, request, is_new=member.member_id not in known)
    member.protocols = request.protocols
    member.session_timeout = request.session_timeout
    member.rebalance_timeout = request.rebalance_timeout
    member.begin_session(state.now)
    if stays:
        _stay(state, group, member, asker)
        return
    member.joining = asker
    if group.state != PREPARING:
        _rebalance(state, group, rules.MEMBER_JOINS.words(client=member.client))
    _complete_if_all_joined(state, group)


def why_not_admitted(state: State, group: Group, request: JoinGroupRequest) -> Error:
    """The error for a JoinGroup that changes nothing."""
    settings = state.settings
    if not settings.group_min_session_timeout <= request.session_timeout <= settings.group_max_session_timeout:
        return Error.INVALID_SESSION_TIMEOUT
    if request.member_id != UNKNOWN_MEMBER:
        error = why_not_a_member(state, group, request.member_id, request.instance_id, group.generation)
        if error is not Error.NONE:
            return error
    names = [protocol.name for protocol in request.protocols]
    others = [member for member in group.members.values() if member.member_id != request.member_id]
    if others and any(protocol_type(protocol.subscription) != group.protocol_type for protocol in request.protocols):
        return Error.INCONSISTENT_GROUP_PROTOCOL
    classic = [member.classic_assignors for member in others if member.classic_assignors]
    if not any(name and all(name in assignors for assignors in classic) for name in names):
        return Error.INCONSISTENT_GROUP_PROTOCOL
    return Error.MEMBER_ID_REQUIRED if request.only_validate else Error.NONE


def member_id_for(request: JoinGroupRequest) -> str:
    """A member id is made from the client's id, which is new in each life, so a repeated join adds no member."""
    return f"{request.instance_id}-{request.client_id}" if request.instance_id else request.client_id


def _admit(state: State, group: Group, source: str, request: JoinGroupRequest) -> Member:
    """A new member, or a static one that restarted: it keeps its partitions under a new member id (KIP-345).

    The old member id is fenced, in case the earlier process still runs.
    """
    instance = request.instance_id
    member_id = member_id_for(request)
    timeouts = request.session_timeout, request.rebalance_timeout
    before = group.static_member(instance)
    if before is None:
        known = group.members.get(member_id)
        member = group.members[member_id] = known or Member(member_id, instance, source, timeouts)
        return member
    if before.member_id != member_id:
        state.explain(rules.STATIC_RETURN, group=group.name, instance=instance, member_id=member_id)
        group.members = {
            (member_id if name == before.member_id else name): other for name, other in group.members.items()
        }
        group.leader = member_id if group.leader == before.member_id else group.leader
        dismiss(state, before, Error.FENCED_INSTANCE_ID)
        before.member_id = member_id
        before.client = source
        before.is_recorded = False
    return before


def dismiss(state: State, member: Member, error: Error) -> None:
    """Answer what the member still waits for with this error."""
    if member.joining is not None:
        source = member.joining.source
        header = member.joining.header
        state.send(source, JoinGroupResponse(*header, error))
    if member.syncing is not None:
        source = member.syncing.source
        header = member.syncing.header
        state.send(source, SyncGroupResponse(*header, error))
    member.joining = member.syncing = None


def _may_stay(group: Group, member: Member, request: JoinGroupRequest, is_new: bool) -> bool:
    """Whether the join changes nothing: it is a second copy, or a static member that came back with the same assignor.

    A member that comes back while the leader assigns cannot stay: the assignment would name its old member id. Nor can
    one that says it owns other partitions than before: what it has given up needs a new owner (KIP-429).
    """
    if group.state == COMPLETING:
        return not is_new and member.protocols == request.protocols
    if group.state != STABLE:
        return False
    if request.member_id == UNKNOWN_MEMBER:
        is_back = bool(member.instance_id and member.protocols)
        return is_back and _keeps_the_assignor(group, member, request) and not _owes_a_rebalance(group, member)
    return member.member_id != group.leader and member.protocols == request.protocols


def _keeps_the_assignor(group: Group, member: Member, request: JoinGroupRequest) -> bool:
    """Kafka asks no more (GroupMetadataManager.updateStaticMemberThenRebalanceOrCompleteJoin), so a member that is
    deployed with another topic does not read it until something else starts a rebalance."""
    offers = (request.protocols if other is member else other.protocols for other in group.members.values())
    return elected([[protocol.name for protocol in offer] for offer in offers]) == group.protocol


def _owes_a_rebalance(group: Group, member: Member) -> bool:
    """Whether a partition has no owner until this member has given it up and joined again (KIP-429).

    The member no longer knows that after a restart. Only the group's leader notices it by itself (KIP-814).
    """
    assigned = group.assigned()
    claimed = member.subscription(group.protocol).owned_partitions
    return member.member_id != group.leader and any(partition not in assigned for partition in claimed)


def _stay(state: State, group: Group, member: Member, asker: Requester) -> None:
    """Answer with the current generation. A new member id is written first: without it, the next coordinator would take
    the member for the one that was fenced."""
    if member.is_recorded or group.state != STABLE:
        _answer_join(state, group, member, asker, skip=True)
    else:
        member.joining = asker
        _write(state, group, MemberWritten(member.member_id))


def _member_written(state: State, group: Group, member_id: str, error: Error) -> None:
    """The new member id is on record, or `error` says why that is unknown. A rebalance since then includes the
    member."""
    member = group.members.get(member_id)
    if member is None:
        return
    member.is_recorded |= error is Error.NONE
    if group.state != STABLE or member.joining is None:
        return
    asker = member.joining
    member.joining = None
    member.begin_session(state.now)
    if error is Error.NONE:
        _answer_join(state, group, member, asker, skip=True)
    else:
        state.send(asker.source, JoinGroupResponse(*asker.header, error))


# ---------------------------------------------------------------- the rebalance


def _rebalance(state: State, group: Group, why: Words) -> None:
    """Start the join phase. An empty group waits a little, so that members started together share one generation."""
    for member in group.members.values():
        if member.syncing is not None:
            source = member.syncing.source
            header = member.syncing.header
            state.send(source, SyncGroupResponse(*header, Error.REBALANCE_IN_PROGRESS))
            member.syncing = None
            member.begin_session(state.now)
    longest = max((member.rebalance_timeout for member in group.members.values()), default=0)
    delay = state.settings.group_initial_rebalance_delay if group.state == EMPTY else 0
    group.join_opens = state.now + delay
    group.deadline = state.now + max(longest, delay)
    group.state = PREPARING
    state.explain(rules.REBALANCE, group=group.name, reason=why)


def _complete_if_all_joined(state: State, group: Group) -> None:
    if group.state == PREPARING and all(member.joining is not None for member in group.members.values()):
        if state.now >= group.join_opens:
            _complete_join(state, group)
        else:
            group.deadline = group.join_opens


def _complete_join(state: State, group: Group) -> None:
    """Begin a new generation with the members that have joined, and remove the others.

    A static member that is missing stays: it may be restarting, and its session timeout decides (KIP-345).
    """
    missing = [member for member in group.members.values() if member.joining is None and not member.instance_id]
    for member in missing:
        del group.members[member.member_id]
        state.explain(rules.NOT_JOINED, group=group.name, client=member.client)
    if group.members and all(member.joining is None for member in group.members.values()):
        group.deadline = state.now + max(member.rebalance_timeout for member in group.members.values())
        state.explain(rules.STATIC_WAIT, group=group.name)
        return
    group.generation += 1
    group.is_writing = False
    if not group.members:
        group.leader = group.protocol = ""
        group.state = EMPTY
        group.deadline = NEVER
        state.explain(rules.EMPTY_GROUP, group=group.name)
        _write(state, group, AssignmentWritten(group.generation))
        return
    group.protocol = group.vote()
    if group.leader not in group.members or group.members[group.leader].joining is None:
        group.leader = next(name for name, member in group.members.items() if member.joining is not None)
    group.state = COMPLETING
    group.deadline = state.now + max(member.rebalance_timeout for member in group.members.values())
    clients = tuple(member.client for member in group.members.values())
    state.explain(
        rules.GENERATION, group=group.name, generation=group.generation, clients=clients, protocol=group.protocol
    )
    for member in group.members.values():
        if member.joining is not None:
            asker = member.joining
            member.joining = None
            member.begin_session(state.now)
            _answer_join(state, group, member, asker)


def _answer_join(state: State, group: Group, member: Member, asker: Requester, skip: bool = False) -> None:
    """Send the generation. The leader also receives the members; with `skip` it must not assign anew (KIP-814)."""
    leads = member.member_id == group.leader
    keeps_assignment = skip and leads and group.state == STABLE
    response = JoinGroupResponse(
        asker.client_id,
        asker.correlation_id,
        generation=group.generation,
        protocol=group.protocol,
        leader=group.leader,
        member_id=member.member_id,
        members=group.joined() if leads else (),
        skip_assignment=keeps_assignment,
        assigned=group.assigned() if keeps_assignment else (),
    )
    state.send(asker.source, response)


# ---------------------------------------------------------------- the assignment


def sync(state: State, group: Group, source: str, request: SyncGroupRequest) -> None:
    """Answer with the member's partitions, at once or when the leader's assignment is committed."""
    header = request.client_id, request.correlation_id
    error = why_not_a_member(state, group, request.member_id, request.instance_id, request.generation)
    if error is Error.NONE and group.state in (PREPARING, EMPTY):
        error = Error.REBALANCE_IN_PROGRESS
    if error is not Error.NONE:
        state.send(source, SyncGroupResponse(*header, error))
        return
    member = group.members[request.member_id]
    member.begin_session(state.now)
    if group.state == STABLE:
        state.send(source, _assignment(group, member, header))
        return
    member.syncing = Requester(source, *header)
    if member.member_id == group.leader and not group.is_writing:
        given = {assignment.member_id: assignment for assignment in request.assignments}
        for group_member in group.members.values():
            part = given.get(group_member.member_id) or MemberAssignment(group_member.member_id, ())
            group_member.assignment = part.partitions
            group_member.assignment_data = part.data
        group.is_writing = True
        _write(state, group, AssignmentWritten(group.generation))


def _assignment(group: Group, member: Member, header: tuple[str, int]) -> SyncGroupResponse:
    partitions = member.assignment
    data = member.assignment_data
    if data is None:
        return SyncGroupResponse(*header, protocol=group.protocol, partitions=partitions)
    return ExternalSyncGroupResponse(*header, protocol=group.protocol, partitions=partitions, data=data)


def _assignment_written(state: State, group: Group, generation: int, error: Error) -> None:
    """The assignment of this generation is on record, or `error` says why that is unknown."""
    if group.state != COMPLETING or group.generation != generation:
        return
    group.is_writing = False
    for member in group.members.values():
        if member.syncing is not None:
            source = member.syncing.source
            header = member.syncing.header
            member.syncing = None
            member.begin_session(state.now)
            answer = _assignment(group, member, header) if error is Error.NONE else SyncGroupResponse(*header, error)
            state.send(source, answer)
    if error is Error.NONE:
        group.state = STABLE
        group.deadline = NEVER
        for member in group.members.values():
            member.is_recorded = True
        count = sum(len(member.assignment) for member in group.members.values())
        state.explain(
            rules.STABLE_GROUP, group=group.name, generation=group.generation, count=count, protocol=group.protocol
        )


# ---------------------------------------------------------------- the log


def _write(state: State, group: Group, what: AssignmentWritten | MemberWritten) -> None:
    """Write the group to the coordinator's log; `written` follows when the record is committed."""
    partition = partition_of(state, GROUP, group.name)
    replica = state.leading(partition) if partition is not None else None
    if replica is None or not state.enough_in_sync(replica):
        written(state, group, what, Error.COORDINATOR_NOT_AVAILABLE)
        return
    batch = RecordBatch((KeyValue(f"group {group.name}", stored(group), state.clock),))
    append_as_leader(state, replica, batch, GroupWritten(group.name, what))


def written(state: State, group: Group, what: Record, error: Error) -> None:
    """The group is on record, or `error` says why that is unknown: answer the members that wait for it."""
    match what:
        case AssignmentWritten(generation):
            _assignment_written(state, group, generation, error)
        case MemberWritten(member_id):
            _member_written(state, group, member_id, error)
        case _:
            raise AssertionError(f"the group coordinator did not write {what}")


# ---------------------------------------------------------------- staying and leaving


def heartbeat(state: State, group: Group, source: str, request: HeartbeatRequest) -> None:
    """Restart the member's session. During a rebalance the answer asks it to join again."""
    error = why_not_a_member(state, group, request.member_id, request.instance_id, request.generation)
    if error is Error.NONE:
        group.members[request.member_id].begin_session(state.now)
        if group.state == PREPARING:
            error = Error.REBALANCE_IN_PROGRESS
    state.send(source, HeartbeatResponse(request.client_id, request.correlation_id, error))


def leave(state: State, group: Group, source: str, request: LeaveGroupRequest) -> None:
    """Remove a member at its own request. An administrator may name a static one by its instance id alone (KIP-345)."""
    static = group.static_member(request.instance_id)
    member_id = request.member_id or (static.member_id if static else UNKNOWN_MEMBER)
    error = why_not_a_member(state, group, member_id, request.instance_id, group.generation)
    state.send(source, LeaveGroupResponse(request.client_id, request.correlation_id, error))
    if error is Error.NONE:
        member = group.members[member_id]
        _remove(state, group, member, rules.MEMBER_LEAVES.words(client=member.client))


def _remove(state: State, group: Group, member: Member, why: Words) -> None:
    """Remove the member and rebalance, so that others take over its partitions."""
    del group.members[member.member_id]
    if group.state in (STABLE, COMPLETING):
        _rebalance(state, group, why)
    if group.state == PREPARING:
        if group.members:
            _complete_if_all_joined(state, group)
        else:
            _complete_join(state, group)


def check_deadlines(state: State, group: Group) -> None:
    """Remove members whose sessions have expired, and end a phase that has lasted too long."""
    for member in tuple(group.members.values()):
        if member.member_id in group.members and not member.is_waiting and member.deadline <= state.now:
            _remove(state, group, member, rules.MEMBER_EXPIRED.words(client=member.client))
    if group.deadline <= state.now:
        if group.state == PREPARING:
            _complete_join(state, group)
        elif group.state == COMPLETING:
            # Removing the first one starts a rebalance, which clears `syncing` on all: so list them before.
            late = [member for member in group.members.values() if member.syncing is None]
            for member in late:
                _remove(state, group, member, rules.MEMBER_NOT_SYNCED.words(client=member.client))

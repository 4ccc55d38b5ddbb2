"""The group coordinator: the leader of a group's partition of `__consumer_offsets`.

Everything a coordinator knows is in its log. Its successor reads that, and continues with the same generation.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import assert_never

from algorithms.broker import rules
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.groups import deletion, heartbeats, membership, migration, offsets
from algorithms.broker.groups.group import NEVER, Group, GroupStored, OffsetStored, PendingOffset, adopt, restore
from algorithms.broker.messages import (
    ConsumerGroupDescription,
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    DeleteGroupsRequest,
    DescribeGroupsRequest,
    DescribeGroupsResponse,
    GroupDeletionResponse,
    GroupRequest,
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    LeaveGroupRequest,
    LeaveGroupResponse,
    ListGroupsRequest,
    ListGroupsResponse,
    OffsetCommitRequest,
    OffsetCommitResponse,
    OffsetDeleteRequest,
    OffsetFetchRequest,
    OffsetFetchResponse,
    SyncGroupRequest,
    SyncGroupResponse,
    TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
)
from algorithms.broker.messages.consumer_group import ConsumerGroup
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import GroupWritten, Replica
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition

ClassicRequest = HeartbeatRequest | JoinGroupRequest | SyncGroupRequest | LeaveGroupRequest

# ---------------------------------------------------------------- elections


def elected(state: State, partition: TopicPartition, leader_epoch: int) -> None:
    """This broker leads the partition now: rebuild its groups from the log."""
    replica = state.replicas[partition]
    state.groups.coordinated[partition] = groups = stored_in(state, replica.log.batches)
    if replica.high_watermark < replica.log.end_offset:
        state.groups.read_up_to[partition] = replica.log.end_offset
    if groups:
        state.explain(rules.COORDINATE, groups=tuple(groups), partition=partition, leader_epoch=leader_epoch)
    _set_timer(state)


def stored_in(state: State, batches: Iterable[RecordBatch]) -> dict[str, Group]:
    """The groups that this log holds. It changes nothing in the broker."""
    groups: dict[str, Group] = {}
    for batch in batches:
        if batch.control:
            for group in groups.values():
                offsets.end_transaction(group, batch.producer_id, batch.control == "COMMIT")
        else:
            for record in batch.records:
                _replay(state, groups, batch, record)
    return groups


def _replay(state: State, groups: dict[str, Group], batch: RecordBatch, record: KeyValue) -> None:
    match record.value:
        case OffsetStored(name, committed, written_by):
            group = groups.setdefault(name, Group(name))
            if state.image.is_deleted(committed.partition.topic, committed.topic_id):
                return
            group.written_by[committed.partition] = written_by
            if batch.is_transactional:
                pending = group.pending.setdefault(batch.producer_id, {})
                pending[committed.partition] = PendingOffset(committed, batch.base_offset)
            else:
                group.commit(committed, batch.base_offset)
        case GroupStored(name):
            restore(groups.setdefault(name, Group(name)), record.value, state.now)
        case ConsumerGroup(name):
            session_timeout = state.settings.group_consumer_session_timeout
            adopt(groups.setdefault(name, Group(name)), record.value, state.now, session_timeout)
        case None:
            offsets.replay_tombstone(groups.values(), record.key)
        case _:
            pass


def resigned(state: State, partition: TopicPartition) -> None:
    """Another broker coordinates these groups now: send the members that wait here to it."""
    state.groups.read_up_to.pop(partition, None)
    for group in state.groups.coordinated.pop(partition, {}).values():
        for member in group.members.values():
            membership.dismiss(state, member, Error.NOT_COORDINATOR)


def expire_offsets(state: State) -> None:
    """Timer `retention`: look for groups that have been empty for too long."""
    for partition, groups in state.groups.coordinated.items():
        replica = state.leading(partition)
        if replica is not None:
            for group in groups.values():
                offsets.expire(state, replica, group)


def topics_deleted(state: State) -> None:
    """Topics were deleted, and may already have been created again."""
    for partition, groups in state.groups.coordinated.items():
        replica = state.leading(partition)
        if replica is not None:
            offsets.forget_deleted_topics(state, replica, groups.values())


# ---------------------------------------------------------------- requests


def group_request(state: State, source: str, request: GroupRequest) -> None:
    """Handle the request if this broker coordinates the group, which its first request creates."""
    partition = partition_of(state, GROUP, request.group)
    replica = state.leading(partition) if partition is not None else None
    groups = state.groups.coordinated.get(partition) if partition is not None else None
    if not _is_group_name(request.group):
        _refuse(state, source, request, Error.INVALID_GROUP_ID)
    elif partition is None or replica is None or groups is None:
        _refuse(state, source, request, Error.NOT_COORDINATOR)
    elif _is_loading(state, partition, replica):
        _refuse(state, source, request, Error.COORDINATOR_LOAD_IN_PROGRESS)
    else:
        group = groups.get(request.group)
        if group is None:
            group = groups[request.group] = Group(request.group)
        group.idle_since = None
        _handle(state, replica, group, source, request)
        _set_timer(state)


def _is_loading(state: State, partition: TopicPartition, replica: Replica | None) -> bool:
    """Whether records that this coordinator has read may still be lost, because they are not committed yet.

    It answers nobody until then, so the members' sessions begin afterwards.
    """
    end = state.groups.read_up_to.get(partition)
    if end is None:
        return False
    for group in state.groups.coordinated[partition].values():
        group.begin_sessions(state.now)
    if replica is None or replica.high_watermark < end:
        return True
    del state.groups.read_up_to[partition]
    return False


def _is_group_name(name: str) -> bool:
    return bool(name) and " " not in name


def _handle(state: State, replica: Replica, group: Group, source: str, request: GroupRequest) -> None:
    match request:
        case HeartbeatRequest() | JoinGroupRequest() | SyncGroupRequest() | LeaveGroupRequest():
            _handle_classic(state, replica, group, source, request)
        case ConsumerGroupHeartbeatRequest():
            heartbeats.heartbeat(state, replica, group, source, request)
        case OffsetCommitRequest():
            offsets.commit(state, replica, group, source, request)
        case OffsetFetchRequest():
            offsets.fetch_offsets(state, group, source, request)
        case TxnOffsetCommitRequest():
            offsets.commit_in_transaction(state, replica, group, source, request)
        case DeleteGroupsRequest():
            deletion.delete_group(state, replica, group, source, request)
        case OffsetDeleteRequest():
            deletion.delete_offsets(state, replica, group, source, request)
        case _:
            assert_never(request)


def _handle_classic(state: State, replica: Replica, group: Group, source: str, request: ClassicRequest) -> None:
    """A classic member that joins an empty group of the consumer protocol makes it a classic one again."""
    is_converted = group.consumer is not None and bool(group.members)
    match request:
        case HeartbeatRequest() if is_converted:
            migration.heartbeat(state, group, source, request)
        case HeartbeatRequest():
            membership.heartbeat(state, group, source, request)
        case JoinGroupRequest() if is_converted:
            migration.join(state, replica, group, source, request)
        case JoinGroupRequest():
            membership.join(state, group, source, request)
        case SyncGroupRequest() if is_converted:
            migration.sync(state, replica, group, source, request)
        case SyncGroupRequest():
            membership.sync(state, group, source, request)
        case LeaveGroupRequest() if is_converted:
            heartbeats.remove(state, replica, group, source, request)
        case LeaveGroupRequest():
            membership.leave(state, group, source, request)
        case _:
            assert_never(request)


def _refuse(state: State, source: str, request: GroupRequest, error: Error) -> None:
    header = request.client_id, request.correlation_id, error
    match request:
        case HeartbeatRequest():
            state.send(source, HeartbeatResponse(*header))
        case ConsumerGroupHeartbeatRequest():
            state.send(source, ConsumerGroupHeartbeatResponse(*header))
        case OffsetCommitRequest():
            state.send(source, OffsetCommitResponse(*header))
        case JoinGroupRequest():
            state.send(source, JoinGroupResponse(*header))
        case SyncGroupRequest():
            state.send(source, SyncGroupResponse(*header))
        case LeaveGroupRequest():
            state.send(source, LeaveGroupResponse(*header))
        case OffsetFetchRequest():
            state.send(source, OffsetFetchResponse(*header))
        case TxnOffsetCommitRequest():
            state.send(source, TxnOffsetCommitResponse(*header))
        case DeleteGroupsRequest() | OffsetDeleteRequest():
            state.send(source, GroupDeletionResponse(*header))
        case _:
            assert_never(request)


def describe_group(state: State, source: str, request: DescribeGroupsRequest) -> None:
    """Answer with the group's state and members. This neither creates the group nor keeps its offsets from expiring."""
    header = (request.client_id, request.correlation_id)
    partition = partition_of(state, GROUP, request.group)
    groups = state.groups.coordinated.get(partition) if partition is not None else None
    if groups is None:
        state.send(source, DescribeGroupsResponse(*header, Error.NOT_COORDINATOR))
    elif (group := groups.get(request.group)) is None or not group.exists:
        state.send(source, DescribeGroupsResponse(*header, state="Dead"))
    elif group.consumer is not None:
        state.send(source, ConsumerGroupDescription(*header, state=group.state, found=group.consumer))
    else:
        members = tuple(map(group.described, group.members.values()))
        response = DescribeGroupsResponse(
            *header, state=group.state, protocol_type=group.protocol_type, protocol=group.protocol, members=members
        )
        state.send(source, response)


def list_groups(state: State, source: str, request: ListGroupsRequest) -> None:
    """Answer with the groups that this broker coordinates."""
    groups = (group for groups_by_name in state.groups.coordinated.values() for group in groups_by_name.values())
    listed = tuple((group.name, group.protocol_type) for group in groups if group.exists)
    state.send(source, ListGroupsResponse(request.client_id, request.correlation_id, groups=listed))


# ---------------------------------------------------------------- what the log confirms


def group_written(state: State, then: GroupWritten, error: Error) -> None:
    """A record of the coordinator is committed, or `error` says why that is unknown.

    One that was committed while fewer than min.insync.replicas were in sync is committed all the same. A timeout
    becomes an error after which clients look for the coordinator and try again (CoordinatorOperationExceptionHelper).
    """
    partition = partition_of(state, GROUP, then.group)
    group = state.groups.coordinated.get(partition, {}).get(then.group) if partition is not None else None
    if error is Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND:
        error = Error.NONE
    elif error is not Error.NONE:
        error = Error.COORDINATOR_NOT_AVAILABLE if error is Error.REQUEST_TIMED_OUT else Error.NOT_COORDINATOR
    if isinstance(then.what, offsets.OffsetsWritten):
        if error is Error.COORDINATOR_NOT_AVAILABLE and partition is not None and (replica := state.leading(partition)):
            offsets.keep_waiting(state, replica, then.group, then.what)
        offsets.offsets_written(state, group, then.what, error)
    elif isinstance(then.what, deletion.DeletionWritten):
        deletion.deletion_written(state, then.what, error)
    elif isinstance(then.what, heartbeats.AnswerHeld):
        heartbeats.written(state, then.what, error)
    elif group is not None:
        membership.written(state, group, then.what, error)
        _set_timer(state)


def transaction_ended(
    state: State, partition: TopicPartition, producer_id: int, producer_epoch: int, committed: bool
) -> None:
    """A transaction marker was written to the partition: the offsets that the transaction committed count, or are
    dropped."""
    for group in state.groups.coordinated.get(partition, {}).values():
        if producer_id in group.pending:
            rule = rules.DECIDED_OFFSETS if committed else rules.ABORTED_OFFSETS
            state.explain(rule, group=group.name, producer_id=producer_id, epoch=producer_epoch)
            offsets.end_transaction(group, producer_id, committed)


# ---------------------------------------------------------------- time


def on_timer(state: State, timer: str) -> None:
    """Timer `group check`: a session or a phase may be over."""
    assert timer == "group check", f"the group coordinator has no timer {timer}"
    state.groups.timer_at = NEVER
    for partition, groups in tuple(state.groups.coordinated.items()):
        replica = state.leading(partition)
        if _is_loading(state, partition, replica):
            continue
        for group in [group for group in groups.values() if group.next_deadline() <= state.now]:
            if group.consumer is None:
                membership.check_deadlines(state, group)
            elif replica is not None:
                heartbeats.check_deadlines(state, replica, group)
    _set_timer(state)


def _set_timer(state: State) -> None:
    """Set the one timer to the earliest deadline. If that is put off, the timer runs out in vain, which is cheaper than
    setting it again with each heartbeat."""
    deadlines = (group.next_deadline() for groups in state.groups.coordinated.values() for group in groups.values())
    first = min(deadlines, default=NEVER)
    if first < state.groups.timer_at:
        state.groups.timer_at = first
        state.timer("group check", max(1, first - state.now))

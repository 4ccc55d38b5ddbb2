"""The leader's side of replication: appending, the high watermark and the in-sync replicas (KIP-16, KIP-497, KIP-966).

A record is committed once every in-sync replica (ISR) has it, not once a majority has. So one slow follower would hold
up every write; the leader therefore removes a follower from the ISR when it lags for too long, and adds it again when
it has caught up. Only the controller makes such a change, because it elects the next leader from the ISR: each of its
members must have every committed record.

The high watermark is the first offset that is not committed, and no client learns of a record's success before
the high watermark has passed it.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AlterPartitionRequest,
    AlterPartitionResponse,
    DeleteRecordsRequest,
    FetchRequest,
)
from algorithms.broker.messages.administration import PartitionAlteration
from algorithms.broker.messages.data import FetchPartition
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import Completion, Delayed, GroupWritten, LeaderState, Replica
from algorithms.broker.state import State
from algorithms.broker.storage import begin_at, write

# ---------------------------------------------------------------- appending


def append_as_leader(
    state: State, replica: Replica, batch: RecordBatch, then: Completion | None = None, deadline: int = -1
) -> int:
    """Append `batch` and return its base offset.

    `then` completes when the high watermark has passed the batch; with REQUEST_TIMED_OUT at the local time `deadline`
    (us; -1: none), or with NOT_LEADER_OR_FOLLOWER when this broker stops leading.
    """
    leading = replica.leading
    assert leading is not None, f"{state.name} appends to {replica.partition}, which it does not lead"
    placed = batch.placed(replica.log.end_offset, replica.leader_epoch)
    write(state, replica, placed)
    if then is not None:
        delay(state, replica, placed.next_offset, deadline, then)
    advance_high_watermark(state, replica)
    return placed.base_offset


def delay(state: State, replica: Replica, offset: int, deadline: int, then: Completion) -> None:
    """Complete `then` when the high watermark, now below `offset`, reaches it."""
    assert replica.leading is not None, f"{state.name} does not lead {replica.partition}"
    replica.leading.delayed += [Delayed(offset, deadline, then)]  # Unlike `append`, this is a tracked change.
    # Producers' timeouts are alike, but a coordinator's is far shorter, and must not wait for theirs.
    if deadline >= 0 and (state.expires_at is None or (isinstance(then, GroupWritten) and deadline < state.expires_at)):
        state.expires_at = deadline
        state.timer("expire", max(1, deadline - state.now))


def advance_high_watermark(state: State, replica: Replica) -> None:
    """Move the high watermark up to the end of the slowest in-sync replica; it never goes back.

    In Kafka it stands still while fewer than min.insync.replicas are in sync (Partition.maybeIncrementLeaderHW). A
    replica that leaves the ISR then still has everything that is committed, on which eligible leader replicas rely
    (KIP-966).
    """
    leading = replica.leading
    slowest = replica.log.end_offset
    if leading is None or slowest <= replica.high_watermark:
        return
    is_strict = state.settings.strict_min_isr or state.settings.eligible_leader_replicas_enable
    if is_strict and not state.enough_in_sync(replica):
        return
    for name in (*leading.maximal_isr(), *_rejoining(state, leading)):
        following = leading.followers.get(name)
        if following is not None and following.log_end_offset < slowest:
            slowest = following.log_end_offset
    if slowest > replica.high_watermark:
        replica.high_watermark = slowest
        state.touched[replica.partition] = None
        _complete_delayed(state, replica, leading)


def _rejoining(state: State, leading: LeaderState) -> list[str]:
    """The followers outside the ISR that have caught up lately, and may join it (shouldWaitForReplicaToJoinIsr).

    Kafka waits for them, so that the high watermark cannot run away from a follower. The price: a broker that is
    unfenced after a cut holds up all writes until its fetches get through again, or `replica_lag_time_max` is over.
    """
    if not state.awaits_rejoining or len(leading.in_sync_replicas) > len(leading.followers):
        return []
    lately = state.now - state.settings.replica_lag_time_max
    return [
        name
        for name, following in leading.followers.items()
        if name not in leading.in_sync_replicas
        and following.has_caught_up
        and following.last_caught_up >= lately
        and state.image.is_active(name)
        and following.broker_epoch in (-1, state.image.brokers[name].broker_epoch)
    ]


def _complete_delayed(state: State, replica: Replica, leading: LeaderState) -> None:
    due = [operation for operation in leading.delayed if operation.offset <= replica.high_watermark]
    if not due:
        return
    leading.delayed = [operation for operation in leading.delayed if operation.offset > replica.high_watermark]
    error = Error.NONE if state.enough_in_sync(replica) else Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND
    for operation in due:
        state.complete(operation.then, error)


def fail_delayed(state: State, leading: LeaderState) -> None:
    """This broker stops leading. The records may still be committed: the next leader decides."""
    delayed = leading.delayed
    leading.delayed = []
    for operation in delayed:
        state.complete(operation.then, Error.NOT_LEADER_OR_FOLLOWER)


def expire_delayed(state: State) -> None:
    """Timer `expire`: complete what has reached its deadline, and set the timer for the next one."""
    waiting: list[int] = []
    for replica in state.replicas.values():
        leading = replica.leading
        if leading is not None and leading.delayed:
            _expire(state, leading)
            waiting += [operation.deadline for operation in leading.delayed if operation.deadline >= 0]
    state.expires_at = min(waiting, default=None)
    if waiting:
        state.timer("expire", max(1, min(waiting) - state.now))


def _expire(state: State, leading: LeaderState) -> None:
    late = [operation for operation in leading.delayed if 0 <= operation.deadline <= state.now]
    if late:
        leading.delayed = [operation for operation in leading.delayed if not 0 <= operation.deadline <= state.now]
        for operation in late:
            state.complete(operation.then, Error.REQUEST_TIMED_OUT)


# ---------------------------------------------------------------- the in-sync replicas


def follower_fetched(state: State, request: FetchRequest, asked: FetchPartition) -> None:
    """Record how far a follower has got. It may advance the high watermark, or bring the follower back into the ISR."""
    replica = state.leading(asked.partition)
    if replica is None or replica.leading is None or asked.current_leader_epoch != replica.leader_epoch:
        return
    if asked.topic_id != replica.topic_id:
        return  # It fetches a deleted topic of the same name.
    leading = replica.leading
    following = leading.followers.get(request.replica)
    known = state.image.brokers.get(request.replica)
    is_returning = state.lifecycle.follows_unregistered and request.broker_epoch < 0
    is_trusted = is_returning and request.replica in leading.in_sync_replicas
    if following is None or known is None or (known.broker_epoch > request.broker_epoch and not is_trusted):
        return  # It holds no replica, or sent this in an earlier life, whose log may have been longer (KIP-903).
    diverging = replica.log.diverging(asked.last_fetched_epoch, asked.fetch_offset)
    if asked.fetch_offset > replica.log.end_offset or diverging is not None:
        return  # It has to truncate first.
    following.broker_epoch = request.broker_epoch
    following.log_start_offset = asked.log_start_offset
    caught_up = following.fetched(asked.fetch_offset, replica.log.end_offset, state.now)
    if request.replica in leading.maximal_isr():
        advance_high_watermark(state, replica)
    elif _may_join(state, replica, leading, request.replica, caught_up):
        state.explain(rules.EXPAND_ISR, follower=request.replica, partition=replica.partition)
        _propose(state, [(replica, (*leading.in_sync_replicas, request.replica))], request.broker_epoch)
    if state.awaits_rejoining and request.replica not in leading.in_sync_replicas:
        advance_high_watermark(state, replica)


def _may_join(state: State, replica: Replica, leading: LeaderState, name: str, caught_up: int) -> bool:
    """Whether a follower has every committed record, every record from before this leader epoch (KAFKA-7128), and no
    lag.

    Reaching the high watermark is not enough: it stands still below min.insync.replicas (KIP-966), and a follower
    slower than the producers would reach it, join, lag and leave again and again (KAFKA-19996).
    """
    end = leading.followers[name].log_end_offset
    enough = end >= replica.high_watermark and end >= leading.epoch_start_offset
    lags = state.now - caught_up > state.settings.replica_lag_time_max
    return leading.proposed is None and enough and not lags and state.image.is_active(name)


def shrink_in_sync_replicas(state: State) -> None:
    """Timer `isr`: remove every follower that has not caught up for `replica_lag_time_max`."""
    proposals: list[tuple[Replica, tuple[str, ...]]] = []
    for replica in state.replicas.values():
        leading = replica.leading
        if leading is None or leading.proposed is not None:
            continue
        kept = tuple(name for name in leading.in_sync_replicas if not _lags(state, replica, leading, name))
        if kept != leading.in_sync_replicas:
            gone = tuple(name for name in leading.in_sync_replicas if name not in kept)
            state.explain(rules.SHRINK_ISR, followers=gone, partition=replica.partition)
            proposals.append((replica, kept))
    if proposals:
        _propose(state, proposals)
    state.timer("isr", state.settings.replica_lag_time_max // 2)


def _lags(state: State, replica: Replica, leading: LeaderState, name: str) -> bool:
    following = leading.followers.get(name)
    if following is None or following.log_end_offset == replica.log.end_offset:
        return False
    return state.now - following.last_caught_up > state.settings.replica_lag_time_max


def _propose(state: State, proposals: list[tuple[Replica, tuple[str, ...]]], joining_epoch: int = -1) -> None:
    """Request new in-sync replicas from the controller, one change of a partition at a time (KIP-497)."""
    alterations = []
    for replica, in_sync_replicas in proposals:
        leading = replica.leading
        assert leading is not None, f"{state.name} does not lead {replica.partition}"
        assert leading.proposed is None, f"two changes of {replica.partition} at once"
        leading.proposed = in_sync_replicas
        epochs = replica.leader_epoch, leading.partition_epoch
        alterations.append(
            PartitionAlteration(replica.partition, *epochs, in_sync_replicas, replica.topic_id, joining_epoch)
        )
    state.ask_controller(AlterPartitionRequest("", 0, state.name, state.broker_epoch, tuple(alterations)))


def partition_altered(state: State, request: AlterPartitionRequest, response: AlterPartitionResponse) -> bool:
    """The controller has answered. Returns whether the request has ended; if not, it is repeated.

    A refusal ends no proposal, because it is about one copy of the request. Another copy may have been accepted, or may
    still be, and the controller would then elect a replica for which the leader no longer waits. Only a later partition
    epoch in the metadata ends it. A controller that was deposed may refuse without one, so the leader asks until then.
    """
    has_ended = True
    for asked, answer in zip(request.partitions, response.partitions, strict=True):
        replica = state.leading(asked.partition)
        if replica is None or replica.leading is None or answer.error is Error.NONE:
            continue
        state.explain(rules.REFUSED_ISR, partition=asked.partition, error=answer.error)
        if (asked.topic_id, asked.partition_epoch) == (replica.topic_id, replica.leading.partition_epoch):
            has_ended = False
    return has_ended


def preferred_replica(state: State, replica: Replica, rack: str, offset: int) -> str:
    """An in-sync replica in the consumer's rack that has `offset`; empty: the consumer reads from the leader
    (KIP-392)."""
    leading = replica.leading
    if state.settings.replica_selector != "rack_aware" or not rack or leading is None:
        return ""
    own = state.image.brokers.get(state.name)
    if own is not None and own.rack == rack:
        return ""
    near = (
        name
        for name in leading.in_sync_replicas
        if name in leading.followers
        and leading.followers[name].sent_high_watermark >= offset
        and state.image.is_active(name)
        and state.image.brokers[name].rack == rack
    )
    return next(near, "")


# ---------------------------------------------------------------- deleting records


def delete_records(state: State, source: str, request: DeleteRecordsRequest) -> None:
    """Move the start of the log up to an offset that is committed (KIP-107).

    It has succeeded only when every in-sync follower has done the same, or the records would come back with the next
    leader. Until then the answer is REQUEST_TIMED_OUT, and the client asks again.
    """
    partition = request.partition
    offset = request.offset
    replica = state.leading(request.partition)
    if replica is None or replica.leading is None:
        error = state.why_not_leading(partition)
    elif state.topic_setting(partition.topic, "cleanup_policy") == "compact":
        error = Error.POLICY_VIOLATION
    elif offset > replica.high_watermark:
        error = Error.OFFSET_OUT_OF_RANGE
    else:
        if offset > replica.log.start_offset:
            state.explain(rules.DELETE_RECORDS, partition=partition, offset=offset)
            begin_at(state, replica, offset)
            state.touched[partition] = None
        in_sync = (
            follower for name, follower in replica.leading.followers.items() if name in replica.leading.maximal_isr()
        )
        error = (
            Error.NONE if all(follower.log_start_offset >= offset for follower in in_sync) else Error.REQUEST_TIMED_OUT
        )
    state.send(source, AdministrationResponse(request.client_id, request.correlation_id, error))

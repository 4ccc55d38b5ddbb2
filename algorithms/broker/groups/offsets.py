"""Committed offsets (KIP-98 for those in transactions, KIP-211, KIP-447).

A group's offsets are records in its coordinator's partition of `__consumer_offsets`, so the next coordinator finds
them.

An offset counts once its record is committed there, one in a transaction once that transaction's marker is.
Only a member of the current generation may commit. Otherwise a consumer that was removed from the group and does not
know it yet could set the group back to where it stopped reading.
"""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import COMPLETING, EMPTY, Group, OffsetStored, PendingOffset, Requester
from algorithms.broker.groups.membership import why_not_a_member
from algorithms.broker.messages import (
    OffsetCommitRequest,
    OffsetCommitResponse,
    OffsetFetchRequest,
    OffsetFetchResponse,
    TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
)
from algorithms.broker.messages.external import ExternalOffset
from algorithms.broker.messages.group import NO_GENERATION, CommittedOffset, PartitionError
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import GroupWritten, Replica
from algorithms.broker.replication.leader import append_as_leader, delay
from algorithms.broker.state import State
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.machine import Record


class OffsetsWritten(Record, frozen=True):
    """Offsets that are being written, and the request that is answered when they are committed."""

    source: str
    """Empty if the request has timed out, and has had its answer."""
    client_id: str
    correlation_id: int
    offsets: tuple[CommittedOffset, ...]
    at: int
    """The position of these offsets in the offsets log."""
    refused: tuple[PartitionError, ...] = ()
    in_transaction: bool = False


def commit(state: State, replica: Replica, group: Group, source: str, request: OffsetCommitRequest) -> None:
    """Write a member's offsets, or refuse them."""
    asker = Requester(source, request.client_id, request.correlation_id)
    error = _why_not(state, group, request)
    if error is Error.NONE and not state.enough_in_sync(replica):
        error = Error.COORDINATOR_NOT_AVAILABLE
    if error is Error.NONE and _is_overtaken(group, request):
        error = Error.REQUEST_TIMED_OUT
    if error is not Error.NONE:
        rule = rules.REFUSE_COMMIT if group.consumer is None else rules.STALE_COMMIT
        state.explain(rule, group=group.name, client=source, generation=request.generation, error=error)
        state.send(source, OffsetCommitResponse(*asker.header, error))
        return
    if (member := group.members.get(request.member_id)) is not None and member.consumer is None:
        member.begin_session(state.now)
    offsets = _acceptable(state, request.offsets)
    refused = _missing(state, request.offsets)
    if offsets:
        then = GroupWritten(group.name, OffsetsWritten(*asker, offsets, replica.log.end_offset, refused))
        append_as_leader(state, replica, RecordBatch(_store(state, group, asker, offsets)), then, state.commit_deadline)
    else:
        state.send(source, OffsetCommitResponse(*asker.header, partitions=refused))


def _is_overtaken(group: Group, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> bool:
    """Whether the log has a later commit of this client for one of the partitions.

    In Kafka, TCP keeps their order; here a link may not. The order is kept by partition and not by member, because that
    is what compaction leaves for the next coordinator, and some commits have no member.
    """
    last = (group.written_by.get(offset.partition, ("", 0)) for offset in request.offsets)
    return any(client_id == request.client_id and number > request.correlation_id for client_id, number in last)


def _topic_exists(state: State, committed: CommittedOffset) -> bool:
    """Whether the topic that the member has read still exists, as far as this broker knows."""
    if isinstance(committed, ExternalOffset):
        return committed.partition in state.image.partitions
    return committed.topic_id in (NO_TOPIC_ID, state.image.topic_id(committed.partition.topic))


def _acceptable(state: State, offsets: tuple[CommittedOffset, ...]) -> tuple[CommittedOffset, ...]:
    """The offsets whose topics exist. An external client's offset gets the id of its topic, so that it is deleted with
    it."""
    return tuple(
        msgspec.structs.replace(offset, topic_id=state.image.topic_id(offset.partition.topic))
        if isinstance(offset, ExternalOffset)
        else offset
        for offset in offsets
        if _topic_exists(state, offset)
    )


def _missing(state: State, offsets: tuple[CommittedOffset, ...]) -> tuple[PartitionError, ...]:
    return tuple(PartitionError(it.partition, Error.UNKNOWN_TOPIC_ID) for it in offsets if not _topic_exists(state, it))


def _store(state: State, group: Group, asker: Requester, offsets: tuple[CommittedOffset, ...]) -> tuple[KeyValue, ...]:
    """Remember which request writes these offsets, and return their records for the log."""
    group.written_by.update({offset.partition: asker.header for offset in offsets})
    return tuple(
        KeyValue(_key(group, offset.partition), OffsetStored(group.name, offset, asker.header), state.clock)
        for offset in offsets
    )


def _key(group: Group, partition: TopicPartition) -> str:
    return f"offset {group.name} {partition}"


def _why_not(state: State, group: Group, request: OffsetCommitRequest | TxnOffsetCommitRequest) -> Error:
    """As validateOffsetCommit of Kafka's ClassicGroup and ConsumerGroup."""
    if request.generation < 0:
        if group.state == EMPTY:
            return Error.NONE
        if not (request.member_id or request.instance_id):
            # A producer from before KIP-447 cannot name a member.
            return Error.NONE if isinstance(request, TxnOffsetCommitRequest) else Error.UNKNOWN_MEMBER_ID
    if request.reports_missing and not group.exists and not any(group.pending.values()):
        return Error.GROUP_ID_NOT_FOUND
    if not state.settings.fence_old_generations:
        return Error.NONE
    if group.consumer is not None:
        return _why_not_in_consumer_group(state, group, request)
    error = why_not_a_member(state, group, request.member_id, request.instance_id, request.generation)
    if error is Error.NONE and group.state == COMPLETING:
        if isinstance(request, TxnOffsetCommitRequest) and any(type(it) is ExternalOffset for it in request.offsets):
            # Kafka never sends this error to a producer, and its clients take it for fatal.
            return Error.NONE
        return Error.REBALANCE_IN_PROGRESS
    return error


def _why_not_in_consumer_group(
    state: State, group: Group, request: OffsetCommitRequest | TxnOffsetCommitRequest
) -> Error:
    """A commit may cross the heartbeat that raises its member's epoch. It is no zombie's if the member has had its
    partitions all the while (KIP-1251)."""
    member = group.members[request.member_id].consumer if request.member_id in group.members else None
    if member is None:
        return Error.UNKNOWN_MEMBER_ID
    if isinstance(request, OffsetCommitRequest) and request.is_before_version_9 and not member.protocols:
        return Error.UNSUPPORTED_VERSION
    partitions = (offset.partition for offset in _acceptable(state, request.offsets))
    if member.has_held(partitions, since=request.generation):
        return Error.NONE
    error = _why_not_in_epoch(group, request.member_id, request.generation)
    # A producer knows nothing of member epochs.
    is_of_producer = error is Error.STALE_MEMBER_EPOCH and isinstance(request, TxnOffsetCommitRequest)
    return Error.ILLEGAL_GENERATION if is_of_producer else error


def _why_not_in_epoch(group: Group, member_id: str, epoch: int) -> Error:
    """A member stays in its epoch until it has given up its partitions, so it can still commit for them (KIP-848)."""
    member = group.members.get(member_id)
    if member is None or member.consumer is None:
        return Error.UNKNOWN_MEMBER_ID
    if epoch == member.consumer.epoch:
        return Error.NONE
    return Error.ILLEGAL_GENERATION if member.consumer.protocols else Error.STALE_MEMBER_EPOCH


def commit_in_transaction(
    state: State, replica: Replica, group: Group, source: str, request: TxnOffsetCommitRequest
) -> None:
    """Write offsets that count if the producer's transaction commits.

    This is how a program that reads, processes and writes handles each record exactly once: its output and its new
    position are part of one transaction (KIP-98).
    """
    asker = Requester(source, request.client_id, request.correlation_id)
    error = _why_not(state, group, request)
    if error is Error.NONE and replica.producers.epoch_of(request.producer_id) > request.producer_epoch:
        error = Error.INVALID_PRODUCER_EPOCH
    if error is Error.NONE and not state.enough_in_sync(replica):
        error = Error.COORDINATOR_NOT_AVAILABLE
    if error is Error.NONE and any(offset.topic_id >= state.image.next_topic_id for offset in request.offsets):
        error = Error.UNKNOWN_TOPIC_OR_PARTITION  # A new topic, not yet in this broker's metadata: the client retries.
    if error is Error.NONE and _is_overtaken(group, request):
        error = Error.REQUEST_TIMED_OUT
    offsets = _acceptable(state, request.offsets)
    refused = _missing(state, request.offsets) if request.reports_missing else ()
    if error is not Error.NONE or not offsets:
        state.send(source, TxnOffsetCommitResponse(*asker.header, error, partitions=refused))
        return
    at = replica.log.end_offset
    group.pending.setdefault(request.producer_id, {}).update({e.partition: PendingOffset(e, at) for e in offsets})
    batch = RecordBatch(
        _store(state, group, asker, offsets),
        producer_id=request.producer_id,
        producer_epoch=request.producer_epoch,
        is_transactional=True,
    )
    then = GroupWritten(group.name, OffsetsWritten(*asker, offsets, at, refused, in_transaction=True))
    append_as_leader(state, replica, batch, then, state.commit_deadline)


def keep_waiting(state: State, replica: Replica, group: str, what: OffsetsWritten) -> None:
    """The request has timed out, but its offsets are in the log, and count if they are committed after all."""
    then = GroupWritten(group, msgspec.structs.replace(what, source=""))
    delay(state, replica, what.at + len(what.offsets), -1, then)


def offsets_written(state: State, group: Group | None, what: OffsetsWritten, error: Error) -> None:
    """The offsets are committed, or `error` says why that is unknown."""
    if group is None:
        error = Error.NOT_COORDINATOR
    elif error is Error.NONE and not what.in_transaction:
        for offset in what.offsets:
            if not state.image.is_deleted(offset.partition.topic, offset.topic_id):
                group.commit(offset, what.at)
    if not what.source:
        return
    header = what.client_id, what.correlation_id, error
    if what.in_transaction:
        state.send(what.source, TxnOffsetCommitResponse(*header, partitions=what.refused))
    else:
        state.send(what.source, OffsetCommitResponse(*header, partitions=what.refused))


def end_transaction(group: Group, producer_id: int, committed: bool) -> None:
    """The producer's transaction is decided: take over its offsets, or drop them."""
    pending = group.pending.pop(producer_id, {})
    for offset in pending.values() if committed else ():
        group.commit(*offset)


def forget_deleted_topics(state: State, replica: Replica, groups: Iterable[Group]) -> None:
    """Drop what was committed for deleted topics: in a new topic of the same name those offsets mean nothing.

    Tombstones remove them from the log. A coordinator that still reads older records recognises them by topic id.
    """
    for group in groups:
        known = (
            *group.offsets.values(),
            *(offset.committed for of in group.pending.values() for offset in of.values()),
        )
        gone = [offset.partition for offset in known if state.image.is_deleted(offset.partition.topic, offset.topic_id)]
        if gone:
            state.explain(rules.DELETED_OFFSETS, group=group.name, topic=gone[0].topic)
            _delete(state, replica, group, tuple(dict.fromkeys(gone)))


def expire(state: State, replica: Replica, group: Group) -> None:
    """Drop the offsets of a group that has been empty for `offsets_retention`.

    Counting from the last commit would be simpler, but then an active group loses its place in a quiet topic (KIP-211).
    """
    if group.state != EMPTY or any(group.pending.values()) or not group.offsets:
        group.idle_since = None
    elif group.idle_since is None:
        group.idle_since = state.now
    elif state.now - group.idle_since >= state.settings.offsets_retention:
        state.explain(rules.EXPIRED_OFFSETS, group=group.name)
        _delete(state, replica, group, tuple(group.offsets))


def _delete(state: State, replica: Replica, group: Group, partitions: tuple[TopicPartition, ...]) -> None:
    append_as_leader(state, replica, RecordBatch(drop(state, group, partitions)))


def drop(state: State, group: Group, partitions: tuple[TopicPartition, ...]) -> tuple[KeyValue, ...]:
    """Forget the group's offsets for these partitions, and return their tombstones for the log."""
    for partition in partitions:
        group.forget(partition)
    return tuple(KeyValue(_key(group, partition), None, state.clock) for partition in partitions)


def replay_tombstone(groups: Iterable[Group], key: str | None) -> None:
    """A new coordinator reads that an offset was dropped."""
    for group in groups:
        for partition in [partition for partition in group.offsets if _key(group, partition) == key]:
            group.forget(partition)


def fetch_offsets(state: State, group: Group, source: str, request: OffsetFetchRequest) -> None:
    """Answer with the committed offsets; with `require_stable`, not while a transaction may still change them
    (KIP-447)."""
    header = request.client_id, request.correlation_id
    is_of_member = group.consumer is not None and request.member_epoch != NO_GENERATION
    if is_of_member and (error := _why_not_in_epoch(group, request.member_id, request.member_epoch)) is not Error.NONE:
        state.send(source, OffsetFetchResponse(*header, error))
        return
    wanted = request.partitions or tuple(group.offsets)
    unstable = any(partition in pending for pending in group.pending.values() for partition in wanted)
    if request.require_stable and unstable:
        state.send(source, OffsetFetchResponse(*header, Error.UNSTABLE_OFFSET_COMMIT))
        return
    found = tuple(group.offsets[partition] for partition in wanted if partition in group.offsets)
    state.send(source, OffsetFetchResponse(*header, offsets=found))

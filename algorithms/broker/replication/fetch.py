"""Fetch, ListOffsets and OffsetForLeaderEpoch requests (KIP-101, KIP-279, KIP-320, KIP-392, KIP-595).

A consumer sees nothing above the high watermark, and with read_committed nothing above the last stable offset.
A follower's fetch reports how far its log reaches. A fetch that finds nothing new waits (a long poll).
"""

from __future__ import annotations

import msgspec

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    FetchRequest,
    FetchResponse,
    ListOffsetsRequest,
    ListOffsetsResponse,
    OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse,
)
from algorithms.broker.messages.data import (
    EARLIEST,
    LATEST,
    AbortedTransaction,
    EpochAsked,
    EpochEnd,
    EpochEndOffset,
    FetchedPartition,
    FetchPartition,
    OffsetAsked,
    OffsetListed,
)
from algorithms.broker.messages.external import (
    MAX_TIMESTAMP,
    ExternalFetchedPartition,
    ExternalFetchPartition,
    ExternalOffsetAsked,
)
from algorithms.broker.records import batch_size
from algorithms.broker.replica import Replica
from algorithms.broker.replication import catch_up, throttling
from algorithms.broker.replication.leader import follower_fetched, preferred_replica
from algorithms.broker.state import Parked, State
from algorithms.broker.topics import NO_TOPIC_ID


def fetch(state: State, source: str, request: FetchRequest) -> None:
    """Answer at once if there is anything new, else park the request."""
    if request.replica:
        for partition in request.partitions:
            follower_fetched(state, request, partition)
    found = _news(state, request)
    if found or request.max_wait <= 0:
        _respond(state, source, request, found)
    else:
        _park(state, source, request)


def _respond(state: State, source: str, request: FetchRequest, found: tuple[FetchedPartition, ...]) -> None:
    state.send(source, FetchResponse(request.client_id, request.correlation_id, partitions=found))
    if not request.replica:
        return
    throttling.record_traffic(state, found, throttling.Side.LEADER)
    if state.settings.catch_up_records:
        catch_up.await_transfer(state, found)


# ---------------------------------------------------------------- long polls


def _park(state: State, source: str, request: FetchRequest) -> None:
    key = request.client_id, request.correlation_id
    state.parked[key] = Parked(source, request)
    for entry in request.partitions:
        state.replicas[entry.partition].parked[key] = None
    state.timer(f"fetch {key[0]} {key[1]}", request.max_wait)


def _unpark(state: State, key: tuple[str, int]) -> None:
    parked = state.parked.pop(key)
    for entry in parked.request.partitions:
        replica = state.replicas.get(entry.partition)
        if replica is not None:
            replica.parked.pop(key, None)


def long_poll_ended(state: State, key: tuple[str, int]) -> None:
    """Timer `fetch CLIENT NUMBER`: answer with the watermarks, though there are no new records."""
    parked = state.parked.get(key)
    if parked is not None:
        _unpark(state, key)
        found = _read_all(state, parked.request)
        answered = tuple(result for result in found if result.error is not Error.NONE or result.high_watermark >= 0)
        _respond(state, parked.source, parked.request, answered)


def answer_parked(state: State) -> None:
    """At the end of a turn: answer the parked fetches that have something new in a partition that changed."""
    while state.touched:
        touched = state.touched
        state.touched = {}
        keys: dict[tuple[str, int], None] = {}
        for partition in touched:
            if replica := state.replicas.get(partition):
                keys |= replica.parked
        for key in keys:
            parked = state.parked.get(key)
            found = _news(state, parked.request) if parked is not None else ()
            if parked is not None and found:
                _unpark(state, key)
                state.cancel(f"fetch {key[0]} {key[1]}")
                _respond(state, parked.source, parked.request, found)


def release_parked(state: State, replica: Replica) -> None:
    """The partition has a new leader, or is gone: answer every fetch that waits for it."""
    for key in tuple(replica.parked):
        parked = state.parked.get(key)
        if parked is not None:
            _unpark(state, key)
            state.cancel(f"fetch {key[0]} {key[1]}")
            _respond(state, parked.source, parked.request, _news(state, parked.request))


# ---------------------------------------------------------------- reading


def _news(state: State, request: FetchRequest) -> tuple[FetchedPartition, ...]:
    """What is new for this reader; empty if the fetch should wait."""
    news = []
    full = []
    is_urgent = False
    for result in _read_all(state, request):
        if result.error is not Error.NONE or result.diverging or result.preferred_read_replica:
            is_urgent = True
            news.append(result)
        elif result.high_watermark >= 0:
            news.append(result)
        if result.batches:
            full.append(result)
    return tuple(news) if is_urgent or (full and _is_enough(request, full)) or _owes_watermark(state, request) else ()


def _is_enough(request: FetchRequest, full: list[FetchedPartition]) -> bool:
    """Whether there are `min_bytes` to read."""
    return request.min_bytes <= 1 or request.min_bytes <= sum(
        batch_size(it) for result in full for it in result.batches
    )


def _owes_watermark(state: State, request: FetchRequest) -> bool:
    """Whether a follower has to learn a new high watermark at once, because consumers read from it (KAFKA-9731)."""
    if not request.replica or state.settings.replica_selector == "leader":
        return False
    for entry in request.partitions:
        replica = state.leading(entry.partition)
        if replica is not None and replica.leading is not None:
            following = replica.leading.followers.get(request.replica)
            if following is not None and following.sent_high_watermark < replica.high_watermark:
                return True
    return False


def _read_all(state: State, request: FetchRequest) -> list[FetchedPartition]:
    """Read each partition in turn, up to `max_bytes` in all but at least one batch (KIP-74)."""
    found: list[FetchedPartition] = []
    room = request.max_bytes
    for asked in request.partitions:
        if found and found[-1].batches:
            room -= sum(map(batch_size, found[-1].batches))
        result = _read(state, request, asked, room)
        if request.replica:
            result = throttling.within_quota(state, request.replica, result, found)
        found.append(result)
    return found


def _read(state: State, request: FetchRequest, asked: FetchPartition, room: int) -> FetchedPartition:
    partition = asked.partition
    replica = state.replicas.get(partition)
    error = _why_not(state, replica, request, asked)
    if error is not Error.NONE or replica is None:
        known = state.image.partitions.get(partition)
        leader, epoch = (known.leader, known.leader_epoch) if known else ("", -1)
        return FetchedPartition(partition, error, leader=leader, leader_epoch=epoch)
    elsewhere = "" if request.replica else preferred_replica(state, replica, request.rack, asked.fetch_offset)
    if elsewhere:
        return FetchedPartition(partition, preferred_read_replica=elsewhere)
    diverging = replica.log.diverging(asked.last_fetched_epoch, asked.fetch_offset)
    if diverging is not None and replica.leading is not None:  # A follower's log may only be behind.
        return FetchedPartition(partition, diverging=diverging)
    late = bool(request.replica) and replica.log.has_purged(asked.fetch_offset, asked.purged_offset)
    if late or not replica.log.start_offset <= asked.fetch_offset <= replica.log.end_offset:
        return _out_of_range(replica, asked)
    if type(asked) is ExternalFetchPartition:
        found = _batches(replica, request, asked, min(room, asked.max_bytes))
        found = msgspec.structs.replace(found, last_stable_offset=replica.advance_stable_offset())
        return ExternalFetchedPartition(*msgspec.structs.astuple(found), topic_id=replica.topic_id)
    found = _batches(replica, request, asked, room)
    if request.replica and state.settings.catch_up_records:
        is_catching_up = asked.fetch_offset < replica.high_watermark and catch_up.is_paced(partition)
        if is_catching_up:
            return msgspec.structs.replace(found, batches=catch_up.next_batches(state, found.batches))
    return found


def _why_not(state: State, replica: Replica | None, request: FetchRequest, asked: FetchPartition) -> Error:
    if replica is None:
        return state.why_not_leading(asked.partition)
    if asked.topic_id not in (NO_TOPIC_ID, replica.topic_id):
        return Error.INCONSISTENT_TOPIC_ID
    if asked.current_leader_epoch >= 0 and asked.current_leader_epoch != replica.leader_epoch:
        return _wrong_epoch(replica, asked.current_leader_epoch)
    if replica.leading is None and (request.replica or state.settings.replica_selector == "leader"):
        return Error.NOT_LEADER_OR_FOLLOWER
    if request.replica and replica.leading is not None and request.replica not in replica.leading.followers:
        return Error.UNKNOWN_LEADER_EPOCH
    return Error.NONE


def _wrong_epoch(replica: Replica, epoch: int) -> Error:
    """Which of the two has outdated metadata: the sender of the request, or this broker (KIP-320)."""
    return Error.FENCED_LEADER_EPOCH if epoch < replica.leader_epoch else Error.UNKNOWN_LEADER_EPOCH


def _out_of_range(replica: Replica, asked: FetchPartition) -> FetchedPartition:
    log = replica.log
    beyond = EpochEnd(log.epochs.latest, log.end_offset) if asked.fetch_offset > log.end_offset else None
    return FetchedPartition(
        asked.partition,
        Error.OFFSET_OUT_OF_RANGE,
        high_watermark=replica.high_watermark,
        last_stable_offset=replica.advance_stable_offset(),
        log_start_offset=log.start_offset,
        diverging=beyond,
        purged_offset=log.purged_offset,
    )


def _batches(replica: Replica, request: FetchRequest, asked: FetchPartition, room: int) -> FetchedPartition:
    log = replica.log
    offset = asked.fetch_offset
    stable = replica.advance_stable_offset() if request.read_committed else replica.high_watermark
    upto = None if request.replica else stable
    end = log.end_offset if upto is None else upto
    batches = log.read(offset, room, upto) if offset < end and room > 0 else ()
    aborted: tuple[AbortedTransaction, ...] = ()
    if request.read_committed and batches:
        aborted = replica.producers.aborted_between(offset, batches[-1].next_offset)
    if request.replica and replica.leading is not None:
        replica.leading.followers[request.replica].sent_high_watermark = replica.high_watermark
    return FetchedPartition(
        asked.partition, Error.NONE, replica.high_watermark, stable, log.start_offset, batches, aborted,
        purged_offset=log.purged_offset,
    )  # fmt: skip


# ---------------------------------------------------------------- offsets


def list_offsets(state: State, source: str, request: ListOffsetsRequest) -> None:
    """The first offset, the last, or that of the first record at or after a time (KIP-79)."""
    listed = tuple(_list(state, request, query) for query in request.partitions)
    state.send(source, ListOffsetsResponse(request.client_id, request.correlation_id, partitions=listed))


def _list(state: State, request: ListOffsetsRequest, asked: OffsetAsked) -> OffsetListed:
    replica = state.leading(asked.partition)
    if replica is None:
        return OffsetListed(asked.partition, state.why_not_leading(asked.partition))
    if isinstance(asked, ExternalOffsetAsked):
        return _list_readable(replica, asked, request.read_committed)
    epoch = replica.leader_epoch
    if asked.timestamp == EARLIEST:
        return OffsetListed(asked.partition, Error.NONE, replica.log.start_offset, EARLIEST, epoch)
    if asked.timestamp == LATEST:
        end = replica.advance_stable_offset() if request.read_committed else replica.high_watermark
        return OffsetListed(asked.partition, Error.NONE, end, LATEST, epoch)
    offset, time = replica.log.offset_of_time(asked.timestamp) or (-1, -1)
    return OffsetListed(asked.partition, Error.NONE, offset, time, epoch)


def _list_readable(replica: Replica, asked: ExternalOffsetAsked, read_committed: bool) -> OffsetListed:
    """A new leader's high watermark may be behind the one that its predecessor has told clients. Until it has caught
    up, the leader names no offset that depends on it, so that the end of a partition never goes back (KIP-207)."""
    partition = asked.partition
    log = replica.log
    if 0 <= asked.current_leader_epoch != replica.leader_epoch:
        return OffsetListed(partition, _wrong_epoch(replica, asked.current_leader_epoch))
    if asked.timestamp == EARLIEST:
        return OffsetListed(partition, offset=log.start_offset, leader_epoch=log.epochs.epoch_at(log.start_offset))
    end = replica.advance_stable_offset() if read_committed else replica.high_watermark
    if asked.timestamp != LATEST:
        found = log.offset_of_time(_max_timestamp(replica) if asked.timestamp == MAX_TIMESTAMP else asked.timestamp)
        if found is not None and found[0] < end:
            return OffsetListed(partition, Error.NONE, *found, log.epochs.epoch_at(found[0]))
    if log.epochs.epoch_at(replica.high_watermark) < log.epochs.latest:
        return OffsetListed(partition, Error.OFFSET_NOT_AVAILABLE)
    if asked.timestamp == LATEST:
        return OffsetListed(partition, offset=end, leader_epoch=replica.leader_epoch)
    return OffsetListed(partition)


def _max_timestamp(replica: Replica) -> int:
    log = replica.log
    records = (
        it for batch in log.batches if not batch.control for it in zip(batch.offsets(), batch.records, strict=True)
    )
    return max((record.timestamp for offset, record in records if offset >= log.start_offset), default=0)


def offset_for_leader_epoch(state: State, source: str, request: OffsetForLeaderEpochRequest) -> None:
    """Tell a follower before it truncates, or a consumer before it reads on, where an epoch ends in this log."""
    epoch_end = _epoch_end if request.replica else _epoch_end_for_consumer
    ends = tuple(epoch_end(state, query) for query in request.partitions)
    state.send(source, OffsetForLeaderEpochResponse(request.client_id, request.correlation_id, partitions=ends))


def _epoch_end(state: State, asked: EpochAsked) -> EpochEndOffset:
    replica = state.leading(asked.partition)
    if replica is None:
        return EpochEndOffset(asked.partition, state.why_not_leading(asked.partition))
    if asked.topic_id != replica.topic_id:
        return EpochEndOffset(asked.partition, Error.INCONSISTENT_TOPIC_ID)
    if asked.current_leader_epoch != replica.leader_epoch:
        return EpochEndOffset(asked.partition, _wrong_epoch(replica, asked.current_leader_epoch))
    log = replica.log
    if state.settings.truncation == "kip_101":
        end_offset = log.epochs.end_before_279(asked.leader_epoch, log.end_offset)
        return EpochEndOffset(asked.partition, Error.NONE, asked.leader_epoch, end_offset)
    end = log.epochs.end_of(asked.leader_epoch, log.end_offset)
    return EpochEndOffset(asked.partition, Error.NONE, *((end.epoch, end.end_offset) if end else (-1, -1)))


def _epoch_end_for_consumer(state: State, asked: EpochAsked) -> EpochEndOffset:
    """A consumer whose position is beyond the answer has read records that were truncated since (KIP-320)."""
    partition = asked.partition
    replica = state.leading(asked.partition)
    if replica is None:
        return EpochEndOffset(partition, state.why_not_leading(partition))
    if 0 <= asked.current_leader_epoch != replica.leader_epoch:
        return EpochEndOffset(partition, _wrong_epoch(replica, asked.current_leader_epoch))
    if not 0 <= asked.leader_epoch <= replica.leader_epoch:
        return EpochEndOffset(partition)
    log = replica.log
    end = log.epochs.end_of(asked.leader_epoch, log.end_offset) or EpochEnd(asked.leader_epoch, log.start_offset)
    return EpochEndOffset(partition, Error.NONE, end.epoch, end.end_offset)

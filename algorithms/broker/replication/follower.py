"""The follower's side of replication: fetch, truncate, append (KIP-101, KIP-279, KIP-595).

A follower that returns may have records that its new leader never had. How far do the two logs agree? Until Kafka 0.11
a follower cut its log off at its own high watermark. That is one fetch older than the leader's, so committed records
could go, and if that follower was elected next they were lost. Now each batch carries the epoch of the leader that
wrote it. A leader writes an epoch's records in one order, so two logs agree up to the end of the last epoch that both
have: the follower names its latest epoch, the leader says where that ends in its own log, and the follower truncates
there (KIP-101).

A follower's log becomes a prefix of its leader's before it grows, and its high watermark is never above its
own end. One fetch is under way to each leader.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.fetch_window import next_fetch_timeout
from algorithms.broker.messages import (
    FetchRequest,
    FetchResponse,
    OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse,
)
from algorithms.broker.messages.data import NO_EPOCH, EpochAsked, EpochEnd, FetchedPartition, FetchPartition
from algorithms.broker.replica import Fetcher, Replica, SentFetch
from algorithms.broker.replication import catch_up, throttling
from algorithms.broker.state import State
from algorithms.broker.storage import begin_at, checkpoint, truncate, write
from algorithms.broker.topics import TopicPartition


def follow(state: State, replica: Replica, leader: str) -> None:
    """Fetch the partition from `leader`, and no longer from an earlier leader."""
    unfollow(state, replica.partition)
    settings = state.settings
    fetcher = state.fetchers.get(leader)
    if fetcher is None:
        fetcher = Fetcher(settings.replica_fetch_max_bytes, settings.replica_fetch_timeout)
        state.fetchers[leader] = fetcher
    fetcher.partitions[replica.partition] = None
    if settings.truncation == "kip_101" and replica.log.epochs.latest >= 0:
        fetcher.asking[replica.partition] = None
    fetcher.is_stale = True


def unfollow(state: State, partition: TopicPartition) -> None:
    """Stop fetching the partition."""
    for fetcher in state.fetchers.values():
        if partition in fetcher.partitions:
            del fetcher.partitions[partition]
            fetcher.asking.pop(partition, None)
            fetcher.behind.pop(partition, None)
            fetcher.is_caught_up.pop(partition, None)
            fetcher.waiting_until.pop(partition, None)


# ---------------------------------------------------------------- requests


def replace_stale_fetches(state: State) -> None:
    """At the end of each turn: send a new request where the partitions to fetch have changed."""
    for leader, fetcher in state.fetchers.items():
        if fetcher.is_stale:
            fetcher.is_stale = False
            if state.replaces_fetches:
                fetcher.outstanding = 0
            ask(state, leader)


def ask(state: State, leader: str) -> None:
    """Send the next request to `leader`, unless one is under way: questions about epochs first, then a fetch."""
    fetcher = state.fetchers.get(leader)
    if fetcher is None or fetcher.outstanding or not fetcher.partitions:
        return
    ready = [partition for partition in fetcher.partitions if fetcher.waiting_until.get(partition, 0) <= state.now]
    if not ready:
        state.timer(f"fetcher {leader}", max(1, min(fetcher.waiting_until.values()) - state.now))
        return
    if state.pending_transfers:  # `catch_up.transfer_done` resumes this fetcher.
        ready = [partition for partition in ready if partition not in fetcher.behind]
    if state.quotas:
        ready = [partition for partition in ready if not throttling.should_follower_throttle(state, fetcher, partition)]
    if not ready:
        state.timer(f"fetcher {leader}", max(1, state.settings.replica_fetch_backoff))
        return
    number = fetcher.outstanding = state.correlation()
    state.timer(f"fetcher {leader}", state.fetch_timeout(fetcher))
    questions = (
        tuple(_question(state, partition) for partition in ready if partition in fetcher.asking)
        if fetcher.asking
        else ()
    )
    if questions:
        state.send(leader, OffsetForLeaderEpochRequest(state.client_id, number, state.name, questions))
    else:
        request = _fetch(state, number, ready, fetcher.window.max_bytes)
        fetcher.sent[number] = SentFetch(request, state.now)
        state.send(leader, request)


def _question(state: State, partition: TopicPartition) -> EpochAsked:
    replica = state.replicas[partition]
    return EpochAsked(partition, replica.leader_epoch, replica.log.epochs.latest, replica.topic_id)


def _fetch(state: State, number: int, ready: list[TopicPartition], max_bytes: int) -> FetchRequest:
    settings = state.settings
    by_epoch = settings.truncation == "leader_epoch"
    partitions = tuple([_position(state.replicas[partition], by_epoch) for partition in ready])
    return FetchRequest(
        state.client_id,
        number,
        replica=state.name,
        broker_epoch=state.broker_epoch,
        max_wait=settings.replica_fetch_wait_max,
        min_bytes=1,
        max_bytes=max_bytes,
        read_committed=False,
        rack="",
        partitions=partitions,
    )


def _position(replica: Replica, by_epoch: bool) -> FetchPartition:
    log = replica.log
    last = log.epochs.latest if by_epoch else NO_EPOCH
    epoch = replica.leader_epoch
    start = log.start_offset
    return FetchPartition(replica.partition, log.end_offset, epoch, last, start, replica.topic_id, log.purged_offset)


def fetch_timed_out(state: State, leader: str) -> None:
    """Timer `fetcher LEADER`: the leader did not answer, or a partition has backed off for long enough."""
    fetcher = state.fetchers.get(leader)
    if fetcher is not None:
        if fetcher.outstanding:
            fetcher.outstanding = 0
            fetcher.window.unanswered()
        ask(state, leader)


# ---------------------------------------------------------------- answers


def fetched(state: State, source: str, response: FetchResponse) -> None:
    """Append what the leader sent, and ask for more. An answer that comes after its timeout counts as well."""
    fetcher = state.fetchers.get(source)
    if fetcher is None or response.client_id != state.client_id:
        return  # It answers an earlier life.
    number = response.correlation_id
    if number not in fetcher.sent:
        return  # A later one has been answered, or this is a second copy.
    sent = fetcher.sent.pop(number)
    if fetcher.sent:
        fetcher.sent = {request_id: later for request_id, later in fetcher.sent.items() if request_id > number}
    fetcher.window.answered(state.now - sent.at, response.size)
    fetcher.timeout = next_fetch_timeout(state.settings.replica_fetch_timeout, fetcher.timeout, state.now - sent.at)
    if fetcher.outstanding == number:
        fetcher.outstanding = 0
    if state.settings.catch_up_records:
        catch_up.await_transfer(state, response.partitions)
    throttling.record_traffic(state, response.partitions, throttling.Side.FOLLOWER)
    asked = {fetch.partition: fetch for fetch in sent.request.partitions}
    for result in response.partitions:
        replica = state.replicas.get(result.partition)
        if (
            replica is not None
            and result.partition in fetcher.partitions
            and _is_where(replica, asked[result.partition])
        ):
            _take(state, fetcher, replica, result)
    ask(state, source)


def _is_where(replica: Replica, asked: FetchPartition) -> bool:
    """Whether the log still ends where the fetch began, in the same leader epoch."""
    there = asked.topic_id, asked.current_leader_epoch, asked.fetch_offset
    return there == (replica.topic_id, replica.leader_epoch, replica.log.end_offset)


def _take(state: State, fetcher: Fetcher, replica: Replica, found: FetchedPartition) -> None:
    if found.diverging is not None:
        _truncate_to_leader(state, replica, found.diverging)
    elif found.error is Error.OFFSET_OUT_OF_RANGE:
        _restart(state, replica, found)
    elif found.error is not Error.NONE:
        fetcher.waiting_until[replica.partition] = state.now + state.settings.replica_fetch_backoff
    else:
        _append(state, fetcher, replica, found)


def _append(state: State, fetcher: Fetcher, replica: Replica, found: FetchedPartition) -> None:
    log = replica.log
    if not log.batches:
        log.purged_offset = found.purged_offset  # A copy from the beginning lacks the tombstones its original lacks.
        if found.batches and found.batches[0].base_offset < log.end_offset:
            log.end_offset = found.batches[0].base_offset  # The start offset hides the records that were deleted.
    for batch in found.batches:
        if batch.base_offset >= log.end_offset:
            write(state, replica, batch)
    high_watermark = min(found.high_watermark, log.end_offset)
    if high_watermark != replica.high_watermark:
        replica.high_watermark = high_watermark
        state.touched[replica.partition] = None
    begin_at(state, replica, min(found.log_start_offset, replica.high_watermark))
    if found.batches:
        fetcher.partitions[replica.partition] = fetcher.partitions.pop(replica.partition)
    if state.settings.catch_up_records and catch_up.is_behind(log.end_offset, found):
        fetcher.behind[replica.partition] = None
    else:
        fetcher.behind.pop(replica.partition, None)
    if found.batches or replica.partition not in fetcher.is_caught_up:
        fetcher.is_caught_up[replica.partition] = log.end_offset >= found.high_watermark


def _restart(state: State, replica: Replica, found: FetchedPartition) -> None:
    """Drop the log and copy the leader's from its beginning: what follows this one's end is no longer there."""
    why = rules.LOG_BEGINS_LATER.words(offset=found.log_start_offset)
    if found.purged_offset > replica.log.end_offset:
        why = rules.TOMBSTONES_MISSED.words(offset=found.purged_offset)
    state.explain(rules.RESTART_LOG, partition=replica.partition, offset=found.log_start_offset, reason=why)
    state.effects.append(replica.log.restart_at(found.log_start_offset))
    replica.producers.rebuild((), state.now)
    replica.high_watermark = found.log_start_offset
    checkpoint(state, replica)


# ---------------------------------------------------------------- truncation


def _truncate_to_leader(state: State, replica: Replica, end: EpochEnd) -> None:
    """Truncate to where the logs part: the leader's `end.epoch`, the latest that both may have, ends at
    `end.end_offset`.

    KIP-101 alone cut at the leader's end. After several quick elections the follower may have less of that epoch than
    the leader, followed by records of an epoch the leader does not know; so the smaller of the two ends counts
    (KIP-279).
    """
    log = replica.log
    own = log.epochs.end_of(end.epoch, log.end_offset)
    offset = min(end.end_offset, own.end_offset) if own is not None else min(end.end_offset, log.start_offset)
    rule = rules.NO_COMMON_EPOCH if end.epoch == NO_EPOCH else rules.TRUNCATE_TO_LEADER
    why = rule.words(epoch=end.epoch, offset=end.end_offset)
    truncate(state, replica, offset, why)


def epoch_ends(state: State, source: str, response: OffsetForLeaderEpochResponse) -> None:
    """The setting `kip_101`: truncate where the leader says that this log's latest epoch ends, then fetch."""
    fetcher = state.fetchers.get(source)
    if fetcher is None or fetcher.outstanding != response.correlation_id or response.client_id != state.client_id:
        return
    fetcher.outstanding = 0
    for result in response.partitions:
        replica = state.replicas.get(result.partition)
        if replica is None or result.partition not in fetcher.asking:
            continue
        if result.error is not Error.NONE:
            fetcher.waiting_until[result.partition] = state.now + state.settings.replica_fetch_backoff
        else:
            del fetcher.asking[result.partition]
            why = rules.TRUNCATE_TO_ANSWER.words(epoch=result.leader_epoch, offset=result.end_offset)
            truncate(state, replica, max(result.end_offset, 0), why)
    ask(state, source)

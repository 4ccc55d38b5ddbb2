"""Paces the replicas that are catching up to the speed at which brokers with a capacity can move their records.

A replica is catching up while it fetches below the high watermark, after a restart or in a reassignment. A broker that
has sent or stored such records sends itself a `TransferDone`, which arrives when that work is finished. Until then it
neither serves nor requests more of them. The other partitions of the same fetch are unaffected, as with Kafka's
replication quotas, which skip only the replicas outside the ISR (KIP-73).
"""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.messages import TransferDone
from algorithms.broker.messages.data import FetchedPartition
from algorithms.broker.records import RecordBatch
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Send


def is_paced(partition: TopicPartition) -> bool:
    """Return whether the partition's records count as work. Those of internal topics do not."""
    return not partition.topic.startswith("__")


def count_records(partitions: Sequence[FetchedPartition]) -> tuple[int, int]:
    """Count the fetched records that are new, and those that are below the high watermark."""
    new = 0
    old = 0
    for fetched in partitions:
        if not is_paced(fetched.partition):
            continue
        for batch in fetched.batches:
            if batch.base_offset < fetched.high_watermark:
                old += len(batch.records)
            else:
                new += len(batch.records)
    return new, old


def is_behind(end_offset: int, fetched: FetchedPartition) -> bool:
    """Return whether a follower must finish its transfers before it fetches this partition again.

    Its next fetch can put it into the ISR, so it must have stored its last old records too.
    """
    if end_offset < fetched.high_watermark:
        return True
    _, old = count_records([fetched])
    return old > 0


def next_batches(state: State, batches: tuple[RecordBatch, ...]) -> tuple[RecordBatch, ...]:
    """Return the batches that a leader may now send to a replica that is catching up."""
    if state.pending_transfers:
        return ()
    count = 0
    for place, batch in enumerate(batches):
        if count >= state.settings.catch_up_records:
            return batches[:place]
        count += len(batch.records)
    return batches


def await_transfer(state: State, partitions: Sequence[FetchedPartition]) -> None:
    """Pause catching up if these partitions, which were just sent or received, contain old records."""
    _, old = count_records(partitions)
    if old:
        state.pending_transfers += 1
        state.effects.append(Send(state.name, TransferDone(), at_once=True))


def transfer_done(state: State, source: str, message: TransferDone) -> None:
    """Resume catching up, as a leader and as a follower, once all transfers are done."""
    state.pending_transfers -= 1
    if state.pending_transfers:
        return
    for partition, replica in state.replicas.items():
        if replica.parked:
            state.touched[partition] = None
    for fetcher in state.fetchers.values():
        if fetcher.behind:
            fetcher.is_stale = True

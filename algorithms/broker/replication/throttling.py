"""Replication quotas, which throttle the partitions that are being reassigned (KIP-73).

Each broker has one quota for what it sends as a leader, and one for what it fetches as a follower. All throttled
partitions share them. The traffic of in-sync replicas counts too, but only a replica that is out of sync is skipped.
So a reassignment makes no progress if its partitions' normal replication uses up the quota.

No timer ends a pause. As in Kafka, the next fetch or the end of a long poll checks the quota again.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.broker.messages.data import FetchedPartition
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.quota import Quota
from algorithms.broker.records import RecordBatch, batch_size
from algorithms.broker.replica import Fetcher
from algorithms.broker.replication.catch_up import is_paced
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition

RESPONSES_PER_SECOND = 5
"""A response has at most this part of a second's quota. Kafka's limit of 1 MiB would move our small logs in one."""
UNTHROTTLED = 10**12
"""A throttle of this many bytes per second lifts both limits. It stands for Kafka's default, the largest number."""


class Side(Enum):
    """The role in which a broker is throttled."""

    LEADER = "leader"
    FOLLOWER = "follower"


class Limit(NamedTuple):
    """The rate of a throttle: bytes per second for `reassign --throttle`, and records for `transfer_throttle`."""

    side: Side
    rate: int
    counts_records: bool

    def amount(self, batches: Sequence[RecordBatch]) -> int:
        """Return the size of the batches in this limit's unit."""
        if self.counts_records:
            return sum(len(batch.records) for batch in batches)
        return sum(map(batch_size, batches))

    @property
    def quota_name(self) -> str:
        """The key in `State.quotas`."""
        unit = "records" if self.counts_records else "bytes"
        return f"{self.side.value} {unit}"


def rates_of(record: PartitionRecord, settings: BrokerSettings) -> tuple[int, int]:
    """Return the bytes and the records per second to which quotas limit the partition; 0 means no limit."""
    if not record.adding or record.throttle >= UNTHROTTLED:
        return 0, 0
    record_rate = settings.reassignment_records if is_paced(record.partition) else 0
    return record.throttle, record_rate


def _limits(state: State, partition: TopicPartition, side: Side) -> list[Limit]:
    """List the limits on this broker's replica of the partition.

    kafka-reassign-partitions.sh throttles the existing replicas as leaders, and the new ones as followers.
    """
    record = state.image.partitions.get(partition)
    if record is None or not record.adding:
        return []
    is_new = state.name in record.adding
    if is_new != (side is Side.FOLLOWER):
        return []

    byte_rate, record_rate = rates_of(record, state.settings)
    limits = (Limit(side, byte_rate, counts_records=False), Limit(side, record_rate, counts_records=True))
    return [limit for limit in limits if limit.rate]


def _is_exceeded(state: State, limit: Limit) -> bool:
    quota = state.quotas.get(limit.quota_name)
    return quota is not None and quota.is_exceeded(limit.rate, state.now)


def record_traffic(state: State, fetched: Sequence[FetchedPartition], side: Side) -> None:
    """Count the batches that this broker has sent to a follower, or received from a leader."""
    for result in fetched:
        if not result.batches:
            continue
        for limit in _limits(state, result.partition, side):
            quota = state.quotas.setdefault(limit.quota_name, Quota())
            quota.record(limit.amount(result.batches), state.now)


def should_follower_throttle(state: State, fetcher: Fetcher, partition: TopicPartition) -> bool:
    """Return whether the next fetch omits the partition. A follower counts as in sync at the high watermark."""
    if fetcher.is_caught_up.get(partition, False):
        return False
    return any(_is_exceeded(state, limit) for limit in _limits(state, partition, Side.FOLLOWER))


def within_quota(
    state: State, follower: str, result: FetchedPartition, earlier: Sequence[FetchedPartition]
) -> FetchedPartition:
    """Drop the batches that the leader's quota does not allow for a follower outside the ISR (`shouldLeaderThrottle`).

    `earlier` are the partitions that the same response has already.
    """
    if not result.batches or not (limits := _limits_for(state, follower, result.partition)):
        return result
    batches = result.batches
    for limit in limits:
        if _is_exceeded(state, limit):
            return replace(result, batches=())
        sharing = [other for other in earlier if limit in _limits_for(state, follower, other.partition)]
        used = sum(limit.amount(other.batches) for other in sharing)
        batches = _fitting(batches, limit, used)
    return replace(result, batches=batches)


def _limits_for(state: State, follower: str, partition: TopicPartition) -> list[Limit]:
    """List the limits on what this leader sends to the follower. Throttling an in-sync one would delay producers."""
    replica = state.replicas.get(partition)
    if replica is None or replica.leading is None or follower in replica.leading.in_sync_replicas:
        return []
    return _limits(state, partition, Side.LEADER)


def _fitting(batches: tuple[RecordBatch, ...], limit: Limit, used: int) -> tuple[RecordBatch, ...]:
    """Return the first batches that fill a response in which `used` is taken. An empty response gets at least one."""
    for place, batch in enumerate(batches):
        if used * RESPONSES_PER_SECOND >= limit.rate:
            return batches[:place]
        used += limit.amount((batch,))
    return batches

"""Reads the load of brokers, including the records that producers hold back because of them. Times are microseconds.

A producer holds records back for three reasons. If the partition's replicas are busy, the records are load that those
cannot handle, and count immediately. During an outage they are a backlog, which the brokers have to work off later.
On a slow link they are neither. In the last two cases, a record counts as load only when it arrives.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Iterator
from dataclasses import dataclass

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.messages.data import PartitionMetadata, ProduceRequest
from algorithms.broker.topics import TopicPartition
from algorithms.units import SECOND
from nodes.work import PASSING_ON
from nodes.world import World
from playground.checks import client_of
from playground.health import Gauge, Gauges

RECENT_READINGS = 8
BUSY = 0.75
"""A broker with at least this utilization over the `RECENT_READINGS` may be what holds its producers back."""
STALL = 2 * SECOND
"""If a producer's unsent records have not become fewer for this long, their partition is unavailable."""

_Queue = tuple[str, int, TopicPartition]
"""A producer's node and incarnation, and one of its partitions."""


@dataclass
class _Unsent:
    """The records of one `_Queue` that no broker has seen."""

    moved_at: int
    """When there last were none, or fewer than before, or the brokers were busy."""
    total: int = 0
    counted: int = 0
    """The number of records that count as load."""
    backlog: int = 0
    """The number of records that an outage has held back."""

    def update(self, total: int, are_brokers_busy: bool, now: int) -> int:
        """Take the present total, and return the change in `counted`. Counted records are the first to leave."""
        change = total - self.total
        previously_counted = self.counted
        self.total = total
        if are_brokers_busy or change < 0:
            self.counted = max(0, self.counted + change)

        if are_brokers_busy or change < 0 or not total:
            self.moved_at = now
        uncounted = total - self.counted
        is_stalled = now - self.moved_at >= STALL
        self.backlog = uncounted if is_stalled else min(self.backlog, uncounted)
        return self.counted - previously_counted


class BrokerGauges(Gauges):
    """The gauges of the brokers' queues, with the producers' unsent records added."""

    def __init__(self, world: World, service: str) -> None:
        super().__init__(world, service)
        self._unsent: dict[_Queue, _Unsent] = {}
        self._copies: defaultdict[str, float] = defaultdict(float)
        self._passing_on: defaultdict[str, float] = defaultdict(float)
        """By broker: the time that the counted records would take."""
        self._recent: deque[tuple[int, dict[str, Gauge]]] = deque(maxlen=RECENT_READINGS)
        """The latest readings of the brokers' own queues, with their times."""

    def read(self) -> dict[str, Gauge]:
        now = self.world.now
        gauges = super().read()
        self._recent.append((now, dict(gauges)))
        busy = self._busy_brokers()
        waiting: Counter[str] = Counter()
        backlog: Counter[str] = Counter()
        for queue, known, total, buffered in self._held_back():
            replicas = known.in_sync_replicas
            are_busy = not busy.isdisjoint(replicas) and all(gauges[name].runs for name in replicas)
            unsent = self._unsent.setdefault(queue, _Unsent(now))
            further = unsent.update(total, are_busy, now)
            for name in replicas:
                self._copies[name] += further * gauges[name].copy_time
                if are_busy and name in busy:
                    waiting[name] += buffered
                    backlog[name] += unsent.backlog
            # The leader passes a record to each follower, and to one consumer.
            self._passing_on[known.leader] += further * len(replicas) * PASSING_ON * gauges[known.leader].copy_time

        for name, gauge in gauges.items():
            gauges[name] = gauge._replace(
                copies=gauge.copies + self._copies[name],
                passing_on=gauge.passing_on + self._passing_on[name],
                wait=gauge.wait + waiting[name] * gauge.copy_time,
                held_back=backlog[name] * gauge.copy_time,
            )
        return gauges

    def _busy_brokers(self) -> set[str]:
        """Return the brokers that have recently had little idle time."""
        since, earlier = self._recent[0]
        now, latest = self._recent[-1]
        busy = set()
        for name, gauge in latest.items():
            before = earlier.get(name, Gauge())
            work = before.wait + gauge.asked - before.asked
            if gauge.runs and work > BUSY * (now - since):
                busy.add(name)
        return busy

    def _held_back(self) -> Iterator[tuple[_Queue, PartitionMetadata, int, int]]:
        """Yield each producer's partitions, with the records that no broker has seen, and those in its buffer."""
        in_sockets = self._in_sockets()
        for name, node in self.world.nodes.items():
            client = client_of(self.world, name, self.service)
            if not isinstance(client, BrokerClient):
                continue
            accumulator = client.producer.accumulator
            for partition, never_sent in accumulator.never_sent.items():
                known = client.session.known(partition)
                if known is not None and known.leader:
                    batches = accumulator.queues.get(partition, ())
                    buffered = sum(len(batch.records) for batch in batches)
                    yield (name, node.life, partition), known, never_sent + in_sockets[name, partition], buffered

    def _in_sockets(self) -> Counter[tuple[str, TopicPartition]]:
        """Count the records in TCP's buffers, by producer. A broker reads one request of a connection at a time."""
        counts: Counter[tuple[str, TopicPartition]] = Counter()
        for packet in self.world.transport.waiting() if self.world.transport else ():
            if packet.service == self.service and type(packet.message) is ProduceRequest:
                for part in packet.message.batches:
                    counts[packet.source, part.partition] += len(part.batch.records)
        return counts

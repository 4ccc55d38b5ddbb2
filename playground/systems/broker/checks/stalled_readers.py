"""Checks that consumers make progress.

A consumer that can reach the leader of its partition must get a new record within `metadata_max_age` and one request
timeout. By then it has learned who the leader is. A real consumer must get one within a minute of fetching in vain.
"""

from collections.abc import Iterator
from typing import NamedTuple

from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.units import SECOND
from nodes.world import World
from playground.checks import Findings
from playground.systems.broker.checks.real_consumers import RealConsumers
from playground.systems.broker.lookup import clients, leading_replica, newest_image

STALLED = "no-stalled-reader"
NAMES = (STALLED,)
GUARANTEES = {STALLED: "no consumer stopped reading while there were records to read"}
LOST = 0.5
"""A link that loses more than this share of its packets counts as broken."""
THIN = 1_024
"""So does one that carries fewer bytes a second, or queues fewer: a consumer does not ask for less in a fetch."""
FETCHES = ("FetchRequest", "FetchResponse")
REAL_CONSUMER_TIMEOUT = 60 * SECOND
"""Kafka's default.api.timeout.ms. The settings of a real consumer are not known."""


class _Place(NamedTuple):
    """The offset at which a consumer on the client node `node` waits in one partition. `timeout` is in us."""

    consumer: str
    node: str
    partition: TopicPartition
    offset: int
    read_committed: bool
    timeout: int


class Readers:
    """Checks the consumers of one service."""

    def __init__(self, world: World, service: str, findings: Findings, real: RealConsumers) -> None:
        self._real = real
        self._world = world
        self._service = service
        self._findings = findings
        self._waiting: dict[tuple[str, TopicPartition], tuple[int, int]] = {}
        """By consumer and partition with unread records: its offset, and the time it got there (true us)."""

    def look(self) -> None:
        """Compare the position of every consumer with its previous one."""
        before = self._waiting
        self._waiting = {}
        now = self._world.now
        image = newest_image(self._world, self._service)
        for place in self._places():
            replica = leading_replica(self._world, self._service, place.partition, image)
            if replica is None or not 0 <= place.offset < _end(place, replica) or self._is_apart(place.node, replica):
                continue
            offset, since = before.get((place.consumer, place.partition), (place.offset, now))
            since = since if offset == place.offset else now
            if now - since > place.timeout:
                self._found(place, replica, now - since)
                since = now
            self._waiting[place.consumer, place.partition] = place.offset, since

    def _places(self) -> Iterator[_Place]:
        for client, machine in clients(self._world, self._service).items():
            settings = machine.session.settings
            committed = settings.isolation_level == "read_committed"
            timeout = settings.metadata_max_age + settings.default_api_timeout
            for entry in () if machine.consumer.is_busy else machine.consumer.consumed_view():
                yield _Place(client, client, entry.partition, entry.position, committed, timeout)
        for node, request, _, _ in self._real.waiting(self._world.now):
            name = request.client_id
            committed = request.read_committed
            for asked in request.partitions:
                yield _Place(name, node, asked.partition, asked.fetch_offset, committed, REAL_CONSUMER_TIMEOUT)

    def _is_apart(self, client: str, replica: Replica) -> bool:
        """Whether a pause, or a broken or thin link, keeps the client from fetching from the partition's leader."""
        link = self._world.network.link
        ways = [link(client, replica.leader), link(replica.leader, client)]
        ways += [own for way in ways for kind, own in way.kinds.items() if kind in FETCHES]
        is_paused = self._world.node(client).paused or self._world.node(replica.leader).paused
        is_thin = any(way.limit and min(way.limit, way.queue) < THIN for way in ways)
        return is_paused or is_thin or any(way.undelivered_probability > LOST for way in ways)

    def _found(self, place: _Place, replica: Replica, waited: int) -> None:
        leader = replica.leader
        where = write_partition(replica.partition)
        sentence = f"{place.consumer} has been at offset {place.offset} of {where} for {waited // SECOND} s"
        cause = f"{leader} leads {where}, is reachable and has records up to {replica.high_watermark}"
        self._findings.add(STALLED, sentence, (place.node, leader), cause)


def _end(place: _Place, replica: Replica) -> int:
    """The offset up to which this consumer may read."""
    return replica.last_stable_offset if place.read_committed else replica.high_watermark

"""Checks that consumers make progress.

A consumer that can reach the leader of its partition must get a new record within `metadata_max_age` and the time
that its requests may take. By then it has learned who the leader is. A real consumer must get one within a minute of
fetching in vain.

That time does not run while a consumer fetches from another broker, and can reach one with outdated metadata. Kafka's
client prefers a broker to which it is connected, so every refresh can go to an isolated former leader.
"""

from collections.abc import Iterator
from typing import NamedTuple

from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.units import SECOND
from nodes.world import World
from playground.checks import Findings
from playground.systems.broker.checks.real_consumers import RealConsumers
from playground.systems.broker.lookup import brokers, clients, leading_replica, newest_image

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
    """The offset at which a consumer on the client node `node` waits in one partition. `timeout` is in us.

    `source` is the broker that it fetches from, or empty if it knows none.
    """

    consumer: str
    node: str
    partition: TopicPartition
    source: str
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
            if replica is None or not 0 <= place.offset < _end(place, replica):
                continue
            if self._is_apart(place.node, replica.leader) or self._may_be_misled(place, replica):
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
            # A fetch and then a request for metadata can each time out at an unresponsive broker.
            timeout = settings.metadata_max_age + max(settings.default_api_timeout, 2 * settings.request_timeout)
            for entry in () if machine.consumer.is_busy else machine.consumer.consumed_view():
                source = machine.session.leader(entry.partition)
                yield _Place(client, client, entry.partition, source, entry.position, committed, timeout)
        for node, broker, request, _, _ in self._real.waiting(self._world.now):
            name = request.client_id
            committed = request.read_committed
            for asked in request.partitions:
                yield _Place(name, node, asked.partition, broker, asked.fetch_offset, committed, REAL_CONSUMER_TIMEOUT)

    def _may_be_misled(self, place: _Place, replica: Replica) -> bool:
        """Whether the consumer does not fetch from the leader, and can reach a broker that does not know the leader."""
        if place.source == replica.leader:
            return False
        for name, state in brokers(self._world, self._service).items():
            known = state.image.partitions.get(place.partition)
            is_outdated = known is None or known.leader_epoch < replica.leader_epoch
            if is_outdated and state.is_listening and not self._is_apart(place.node, name):
                return True
        return False

    def _is_apart(self, client: str, broker: str) -> bool:
        """Whether a pause, or a broken or thin link, keeps the client from fetching from the broker."""
        link = self._world.network.link
        ways = [link(client, broker), link(broker, client)]
        ways += [own for way in ways for kind, own in way.kinds.items() if kind in FETCHES]
        is_paused = self._world.node(client).paused or self._world.node(broker).paused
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

"""Fault sequences: a few faults and requests in a fixed order, which lead replication into its rare states.

Independent faults hardly ever replace a move that is under way, or create a topic again while a broker is away. A
workload with `drills` lets these sequences accompany the brokers' own faults. Their records have unique values, so the
usual checks cover them. They delete only in a topic of their own. What must wait for the right moment is in `races`.
"""

from __future__ import annotations

from itertools import accumulate
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import CreateTopic, DeleteRecords, DeleteTopic, ElectLeader, ProduceRecord
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import TopicConfig, TopicPartition
from algorithms.machine import Record
from algorithms.units import MS
from playground.model import Ask, Command, Named, OnLinks, OnNodes, StepAction, StepActions
from playground.systems.broker import lookup
from playground.systems.broker.faults.kinds import BrokerFaults, brokers_in
from playground.systems.broker.language.verbs import Reassign
from playground.systems.broker.workload import BrokerWorkload

if TYPE_CHECKING:
    from nodes.world import World
    from playground.cluster import Session
    from playground.system_api import FaultDraws

Names = tuple[str, ...]

SEQUENCE_KINDS = "kill", "bounce", "cut", "reorder", "reassign", "elect", "leave-group"
"""The kinds of faults that sequences and races use. To hold messages back is a form of `reorder`."""

RECREATED, TRIMMED, COMPACTED = (
    TopicPartition(f"drill-{suffix}", 0) for suffix in ("recreated", "trimmed", "compacted")
)
MOVED = TopicPartition("drill-moved", 0)
SAFE = TopicConfig(min_insync_replicas=2, flush_messages=1, cleanup_policy="delete", segment_bytes=128)
TABLE = TopicConfig(
    min_insync_replicas=2, flush_messages=1, cleanup_policy="compact", segment_bytes=64, delete_retention_time=1
)


class FaultSequence:
    """Writes the commands of one sequence. It concerns the partition `record`, or a topic of its own."""

    def __init__(self, session: Session, service: str, draws: FaultDraws, record: PartitionRecord, clients: Names):
        self._world = session.world
        self._service = service
        self._draws = draws
        self._record = record
        self._clients = clients
        self._brokers = brokers_in(session.spec, service, draws)
        self._name = f"drill{self._world.now}.{draws.between(0, 999_999)}"
        self._delay = 0
        self.actions: list[StepAction] = []

    def lose_a_batch(self) -> None:
        """A producer's batch is lost, and its next ones arrive. Often it is the producer's first in the partition."""
        draws = self._draws
        partition = self._record.partition
        running = lookup.clients(self._world, self._service)
        client = min(self._clients, key=lambda client: running[client].producer.produced)
        self._produce(TopicPartition(partition.topic, 0 if partition.partition else 1), 1, client)
        self._wait(60, 120)
        self._links("cut", (client,), draws.servers, "ProduceRequest")
        self._produce(partition, 1, client)
        self._wait(25, 30)
        self._links("heal", (client,), draws.servers, "ProduceRequest")
        self._produce(partition, draws.between(1, 4), client)

    def change_a_move(self) -> None:
        """A slow move of the partition is cancelled, or replaced by another."""
        draws = self._draws
        record = self._record
        first, second = (tuple(map(Named, draws.shuffled(self._brokers)[: _factor(record)])) for _ in range(2))
        self._ask(Reassign(record.partition, first, 2_000))
        self._produce(record.partition, 2)
        self._wait(10, 200)
        self._ask(Reassign(record.partition, draws.any((second, ()))))

    def move_to_a_laggard(self) -> None:
        """A move takes a replica away while one of those that stay is out of sync."""
        servers = self._draws.servers
        laggard = self._leave(MOVED, SAFE)
        self._links("hold", servers, servers, "AlterPartitionRequest")
        self._do(OnNodes("restart", (Named(laggard),)))
        self._wait(300, 500)
        partner = self._draws.any([broker for broker in self._brokers if broker != laggard])
        self._ask(Reassign(MOVED, (Named(laggard), Named(partner))))
        self._produce(MOVED, 2)
        self._wait(50, 150)
        self._links("release", servers, servers, "AlterPartitionRequest")
        self._wait(50, 150)
        self._ask(Reassign(MOVED, tuple(map(Named, self._brokers))))

    def create_again(self) -> None:
        """A topic is deleted and created again while one of its brokers is down."""
        away = self._leave(RECREATED, SAFE)
        self._ask(DeleteTopic(RECREATED.topic))
        self._wait(80, 150)
        self._ask(CreateTopic(RECREATED.topic, 1, len(self._brokers), SAFE))
        self._wait(50, 100)
        self._produce(RECREATED, 4)
        self._come_back(RECREATED, away)

    def delete_records(self) -> None:
        """Records are deleted while a replica is down, and retention often passes the end of its log."""
        known = lookup.leading_replica(self._world, self._service, TRIMMED)
        away = self._leave(TRIMMED, replace(SAFE, retention_bytes=200))
        self._produce(TRIMMED, 6)
        self._wait(900, 1_300)
        self._ask(DeleteRecords(TRIMMED, (known.high_watermark if known else 0) + self._draws.between(0, 8)))
        self._come_back(TRIMMED, away)

    def delete_a_key(self) -> None:
        """Compaction removes a tombstone that a replica has missed."""
        away = self._leave(COMPACTED, TABLE)
        self._ask(ProduceRecord(COMPACTED.topic, self._name, None, 0, "all"), self._clients[0])
        self._produce(COMPACTED, 3, self._clients[0], key="filler")
        self._wait(1_200, 2_000)
        self._come_back(COMPACTED, away)

    # ------------------------------------------------------------ parts

    def _leave(self, partition: TopicPartition, config: TopicConfig) -> str:
        """Fill a topic that is on every broker, and kill one of its followers. Returns that one."""
        known = lookup.record_of(self._world, self._service, partition)
        if known is None:
            self._ask(CreateTopic(partition.topic, 1, len(self._brokers), config))
            self._wait(50, 100)
        self._produce(partition, 2, self._clients[0])
        self._wait(100, 200)
        needed = (*lookup.controllers(self._world, self._service), known.leader if known else "")
        away = self._draws.any([broker for broker in self._brokers if broker not in needed] or self._brokers)
        self._do(OnNodes("kill", (Named(away),)))
        return away

    def _come_back(self, partition: TopicPartition, away: str) -> None:
        """Clients see the log of that broker only if it leads."""
        self._wait(50, 300)
        self._do(OnNodes("restart", (Named(away),)))
        self._wait(500, 900)
        self._elect(partition, away, self._brokers)

    def _elect(self, partition: TopicPartition, leader: str, replicas: Names) -> None:
        self._ask(Reassign(partition, tuple(map(Named, sorted(replicas, key=lambda replica: replica != leader)))))
        for _ in range(2):  # The first request may overtake the move.
            self._wait(30, 60)
            self._ask(ElectLeader(partition))

    def _produce(self, partition: TopicPartition, batches: int, client: str = "", key: str = "") -> None:
        client = client or self._draws.any(self._clients)
        for _ in range(batches):
            value = f"{self._name}.{len(self.actions)}"
            self._ask(ProduceRecord(partition.topic, key or self._name, value, partition.partition, "all"), client)
            self._wait(2, 8)

    def _links(self, fault: str, sources: Names, targets: Names, message: str) -> None:
        self._do(OnLinks(fault, tuple(map(Named, sources)), tuple(map(Named, targets)), False, (), message))

    def _ask(self, request: Record, client: str = "") -> None:
        self._do(Ask(request, client or self._clients[-1], self._service))

    def _do(self, command: Command) -> None:
        self.actions.append(StepAction(command, self._delay))
        self._delay = 0

    def _wait(self, least: int, most: int) -> None:
        """Both are milliseconds."""
        self._delay += self._draws.between(least, most) * MS


SEQUENCES = (
    *[
        FaultSequence.lose_a_batch,
        FaultSequence.create_again,
        FaultSequence.change_a_move,
        FaultSequence.move_to_a_laggard,
    ]
    * 2,
    FaultSequence.delete_records,
    FaultSequence.delete_a_key,
)


class FaultsWithSequences:
    """The brokers' own `faults`, with sequences as often as the workload asks for them."""

    def __init__(self, faults: BrokerFaults) -> None:
        self.faults = faults
        self.kinds = faults.kinds
        self._schedule: FaultDraws | None = None
        self._busy_until = 0
        """Before this true time (us), another sequence would end the faults of the one under way."""
        self._end = 0
        """When the time for faults is over (us). A schedule's own `end` is later that of each of its bursts."""

    def begin(self, draws: FaultDraws, /) -> None:
        self._schedule = draws
        self._end = getattr(draws, "end", 0)
        self.faults.begin(draws)

    def actions(self, kind: str, lasts: int, draws: FaultDraws, /) -> StepActions:
        """A sequence replaces a fault that names its victim `it`, and runs alongside any other."""
        usual = self.faults.actions(kind, lasts, draws)
        sequence = self._sequence()
        if not sequence:
            return usual
        return sequence if kind.startswith("kill-") else together(sequence, usual)

    def _sequence(self) -> StepActions:
        """Without `drills`, nothing is drawn.

        Only a schedule that watches the cluster has a session. Real programs would not expect a sequence's records.
        """
        draws = self._schedule
        service = self.faults.service
        session: Session | None = getattr(draws, "session", None)
        if draws is None or session is None or session.spec.gateways or len(self.faults.brokers(draws)) < 3:
            return ()
        work = session.spec.work(service)
        if not isinstance(work, BrokerWorkload) or not work.drills or not draws.sometimes(work.drills / 100):
            return ()
        if session.world.now < self._busy_until or not lookup.controllers(session.world, service):
            return ()
        partition = TopicPartition(self.faults.topic, draws.between(0, self.faults.partitions - 1))
        record = lookup.record_of(session.world, service, partition)
        clients = plain_producers(session.world, service)
        if record is None or not record.leader or not clients:
            return ()
        sequence = FaultSequence(session, service, draws, record, draws.shuffled(clients))
        draws.any(SEQUENCES)(sequence)
        lasts = sum(action.delay for action in sequence.actions)
        if session.world.now + lasts > self._end:
            return ()
        self._busy_until = session.world.now + min(lasts, 800 * MS)
        return tuple(sequence.actions)


def together(one: StepActions, other: StepActions) -> StepActions:
    """Two sequences that begin at the same time, as one. Neither may use the name `it`."""
    timed = (zip(accumulate(action.delay for action in actions), actions, strict=True) for actions in (one, other))
    ordered = sorted((pair for schedule in timed for pair in schedule), key=lambda pair: pair[0])
    earlier = (0, *(at for at, _ in ordered))
    return tuple(replace(action, delay=at - last) for (at, action), last in zip(ordered, earlier, strict=False))


def plain_producers(world: World, service: str) -> Names:
    """The running clients whose records are stored once, and belong to no transaction."""
    running = lookup.clients(world, service).items()
    return tuple(name for name, client in running if _is_plain(client.session.settings))


def _is_plain(settings: BrokerClientSettings) -> bool:
    return settings.enable_idempotence and settings.max_in_flight <= 5 and not settings.transactional_id


def _factor(record: PartitionRecord) -> int:
    return len(record.replicas) - len(record.removing)

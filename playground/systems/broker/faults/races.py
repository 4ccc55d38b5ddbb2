"""The brokers' own races, for the profile `rounds`.

Unlike a fixed fault sequence, a race watches the cluster, and takes each step at the moment for which it has waited. If
that moment does not come, it gives up. Consumers read every record anyway, so no race ends with reads.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from functools import partial
from itertools import product
from typing import TYPE_CHECKING

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import CommitOffsets, Consume, ElectLeader, ProduceRecord, StopConsuming
from algorithms.broker.messages import (
    AlterPartitionRequest,
    AlterPartitionResponse,
    EndTxnRequest,
    WriteTxnMarkersRequest,
)
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.replica import Replica
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.state import CONTROLLER_TIMEOUT
from algorithms.broker.topics import TopicPartition
from algorithms.broker.transactions.markers import RETRY
from algorithms.machine import Received, Record, Send
from algorithms.units import MS
from nodes.observation import Turn
from nodes.world import World
from playground.model import Ask, Line, Named, OnLinks
from playground.nemesis import (
    ECHO,
    GLANCE,
    ROUND_TRIP,
    STEP_TIMEOUT,
    Awaited,
    Lines,
    Outcome,
    Race,
    Stage,
    general_races,
)
from playground.systems.broker import lookup
from playground.systems.broker.faults.sequences import plain_producers
from playground.systems.broker.language.verbs import Reassign
from playground.systems.broker.workload import BrokerWorkload

if TYPE_CHECKING:
    from playground.model import ServiceSpec

LOOK = 4 * MS
"""The time between two looks at the cluster."""
DEPARTURE = 2 * GLANCE
"""A message leaves only when the writes before it are synced, which usually takes less than this."""


def races(stage: Stage, service: ServiceSpec) -> list[Race]:
    """They get most of the time, because the general races aim at the metadata quorum, which is Raft's code."""
    return [partial(_one_after_another, stage, service)] * 48 if stage.injector.permits("hold") else []


def _one_after_another(stage: Stage, service: ServiceSpec) -> Lines:
    """Stage all that the workload permits, or else a general race. Only the running session knows the workload.

    A run of brokers is expensive and has few turns for races, so one race at a time would leave most of them untried.
    """
    injector = stage.injector
    picker = stage.picker
    left = permitted_races(stage, service)
    if not left and (general := general_races(stage)):
        yield from picker.any(general)()
    while left and (yield from injector.wait_until_recovered(STEP_TIMEOUT)):
        yield from left.pop(picker.between(0, len(left) - 1))()
        yield from injector.end_all_but([ECHO])
        yield from injector.wait(ROUND_TRIP)


def permitted_races(stage: Stage, service: ServiceSpec) -> list[Race]:
    """Only a workload with `drills` permits extra records. The injector does not check the brokers' own faults."""
    spec = stage.picker.session.spec
    found = list[Race]()
    work = spec.work(service.name)
    settings = service.settings
    assert isinstance(settings, BrokerSettings), f"Brokers have BrokerSettings, not {settings}."
    if not isinstance(work, BrokerWorkload) or spec.gateways:
        return []
    own = BrokerRaces(stage, service.name, work)
    if (work.transactors or work.transact) and settings.transaction_version == 2:  # Version 1 promises nothing here.
        found += [own.deliver_a_marker_late]
    if work.drills and stage.injector.permits_kinds("reassign", "elect"):
        found += [own.elect_a_joiner, own.move_the_leadership]
    if work.drills and stage.injector.permits_kinds("leave-group"):
        found += [own.deliver_a_commit_late]
    return found


class BrokerRaces:
    """The races of one service. They concern the topic of its workload."""

    def __init__(self, stage: Stage, service: str, work: BrokerWorkload) -> None:
        self._injector = stage.injector
        self._picker = stage.picker
        self._steps = stage.steps
        self._service = service
        self._work = work

    # ------------------------------------------------------------ replication

    def move_the_leadership(self) -> Lines:
        """The leadership moves several times while no follower can fetch, so each log gets a tail of its own."""
        injector = self._injector
        picker = self._picker
        if (record := (yield from self._healthy_partition())) is None:
            return
        partition = record.partition
        first = record.leader
        second, *others = picker.shuffled(tuple(replica for replica in record.in_sync_replicas if replica != first))
        third = picker.any(others or [first])
        yield from self._prefer(partition, second)
        yield from self._commit_a_record(partition)  # Followers learn of that only with their next fetch.
        for replica, message in product(record.replicas, ("FetchResponse", "AlterPartitionRequest")):
            yield from injector.hold(message, (replica,), picker.present(), message)
        # A leader that returns has a longer tail of an old epoch than its successor had (KIP-279).
        hops = *[(third, second)] * 3, (first,), (first, second), (third, first, third), (third, first)
        for leader in (second, *picker.any(hops)):
            if not (yield from self._append_a_record(partition)) or not (yield from self._elect(partition, leader)):
                return

    def elect_a_joiner(self) -> Lines:
        """A follower restarts, and stops fetching when its leader asks to have it back in the ISR (KIP-497).

        The controller agrees, but the leader gets neither the answer nor the metadata. It asks again, and that copy is
        refused. All the while it takes records. Then the follower is elected.
        """
        injector = self._injector
        picker = self._picker
        if (record := (yield from self._healthy_partition())) is None:
            return
        partition = record.partition
        controllers = lookup.controllers(self._world, self._service)
        # What the controller sends to itself crosses no link, so it gets neither part.
        order = sorted(
            picker.shuffled(record.replicas), key=lambda replica: (replica in controllers, replica != record.leader)
        )
        leader, joiner = order[:2]
        if not (yield from self._elect(partition, leader)) or not (yield from self._prefer(partition, joiner)):
            return
        others = tuple(node for node in picker.present() if node != leader)
        yield from injector.hold("request", (leader,), others, "AlterPartitionRequest")
        if not (yield from self._outlive_a_restart(partition, leader, joiner)):
            return
        yield from self._produce(partition)  # This ends the follower's long poll.
        if not (yield from self._sends(lambda it: isinstance(it, AlterPartitionRequest) and _is_about(it, partition))):
            return
        yield from injector.wait(CONTROLLER_TIMEOUT * 2 // 3)  # Without metadata the leader would soon be fenced.
        yield from injector.hold("records", (leader,), (joiner,), "FetchResponse")
        yield from injector.hold("metadata", others, (leader,), "MetadataQuorum")
        yield from injector.cut("answer", others, (leader,), message="AlterPartitionResponse")
        yield from injector.end(("request",))
        yield from self._produce(partition)
        yield from self._sends(lambda it: isinstance(it, AlterPartitionResponse) and _is_about(it, partition))
        yield from injector.wait(DEPARTURE)
        yield from injector.end(("answer",))
        yield from self._steps.wait_for(injector, lambda it: _gets_an_answer(it, partition), CONTROLLER_TIMEOUT)
        yield from self._commit_a_record(partition, 2 * ROUND_TRIP)
        yield from injector.end(("metadata",))
        yield from self._elect(partition, joiner)

    def _outlive_a_restart(self, partition: TopicPartition, leader: str, follower: str) -> Outcome:
        """Messages from or to the follower's last life arrive after it has registered again. Then it is unfenced."""
        injector = self._injector
        servers = self._picker.present()
        life = self._broker_epoch(leader, follower)
        message = self._picker.any(("FetchRequest",) * 4 + ("FetchResponse", "BrokerHeartbeatRequest"))
        sources, targets = ((leader,), (follower,)) if message == "FetchResponse" else ((follower,), servers)
        yield from injector.hold("last life", sources, targets, message)
        yield from self._append_a_record(partition)
        yield from injector.wait(ROUND_TRIP)
        if message == "BrokerHeartbeatRequest":
            yield from self._steps.wait_for(injector, lambda it: message in self._steps.sent(it), 5 * ROUND_TRIP)
        yield from injector.restart((follower,))
        has_registered = yield from self._until(lambda: self._broker_epoch(leader, follower) > life)
        yield from injector.end(("last life",))
        return has_registered and (yield from self._until(lambda: self._is_active(leader, follower)))

    # ------------------------------------------------------------ coordinators

    def deliver_a_marker_late(self) -> Lines:
        """The first request for a transaction's markers is overtaken by its retry, and arrives in the next transaction.

        It does harm only if the two end differently. Where aborts are rare, the race mostly waits for one.
        """
        injector = self._injector
        picker = self._picker
        servers = self._picker.present()
        ends = (False,) if 0 < self._work.aborted < 50 and picker.sometimes(0.7) else (False, True)
        turn = yield from self._sends(lambda it: isinstance(it, EndTxnRequest) and it.committed in ends)
        if turn is None:
            return
        brokers = tuple(map(Named, servers))
        message = WriteTxnMarkersRequest.__name__
        late = picker.between(4 * RETRY, 6 * RETRY)
        yield from injector.do(OnLinks("slow", brokers, brokers, False, (late,), message))
        yield from self._sends(lambda it: isinstance(it, WriteTxnMarkersRequest), 3 * ROUND_TRIP)
        yield from injector.wait(self._timeout(DEPARTURE))
        yield from injector.do(OnLinks("heal", brokers, brokers, False, (), message))
        if turn.node in picker.cut_clients:
            yield from injector.hold("end", (turn.node,), servers, "EndTxnRequest")
        yield from injector.wait(late + GLANCE)

    def deliver_a_commit_late(self) -> Lines:
        """A member leaves, and its last commit arrives after its successor has read further and committed."""
        injector = self._injector
        picker = self._picker
        if len(self._members()) < 2 or not (yield from self._until(lambda: bool(self._uncommitted()))):
            return
        member, partition, offset = picker.any(self._uncommitted())
        machine = self._members()[member]
        group = machine.consumer.group
        topics = machine.consumer.topics

        def successors() -> list[str]:
            return [it for it, where, at in self._uncommitted(group) if where == partition and at > offset]

        yield from injector.hold("commit", (member,), picker.present(), "OffsetCommitRequest")
        yield from self._ask(StopConsuming(), member)
        yield from self._produce(partition)
        if (yield from self._until(lambda: bool(successors()) or self._committed(group, partition) > offset)):
            for successor in successors():
                yield from self._ask(CommitOffsets(group), successor)
            yield from self._until(lambda: self._committed(group, partition) > offset, 3 * ROUND_TRIP)
        for consumer in self._members():  # Their next commit would cover the damage.
            yield from injector.hold("next commit", (consumer,), picker.present(), "OffsetCommitRequest")
        yield from injector.wait(self._timeout(DEPARTURE))
        yield from injector.end(("commit",))
        yield from self._ask(Consume(topics, group), member)
        yield from injector.wait(ROUND_TRIP)

    # ------------------------------------------------------------ requests

    def _ask(self, request: Record, client: str = "") -> Lines:
        """Without a `client`, one that can send at once is preferred: it waits for nothing, and has a producer id."""
        running = lookup.clients(self._world, self._service)
        among = (client,) if client else self._picker.shuffled(plain_producers(self._world, self._service))
        idle = [producer for producer in among if producer in running and not running[producer].producer.has_unfinished]
        for sender in ([candidate for candidate in idle if running[candidate].producer.produced] or idle or among)[:1]:
            yield from self._injector.do(Ask(request, sender, self._service))

    def _produce(self, partition: TopicPartition) -> Lines:
        """The record's key and value are unique, so compaction keeps it and the checks can tell it from all others."""
        name = f"race{self._world.now}.{self._picker.between(0, 999_999)}"
        return self._ask(ProduceRecord(partition.topic, name, name, partition.partition, "all"))

    def _append_a_record(self, partition: TopicPartition) -> Outcome:
        return self._write(partition, lambda it: it.log.end_offset, STEP_TIMEOUT // 2)

    def _commit_a_record(self, partition: TopicPartition, within: int = STEP_TIMEOUT // 2) -> Outcome:
        return self._write(partition, lambda it: it.high_watermark, within)

    def _write(self, partition: TopicPartition, reached: Callable[[Replica], int], within: int) -> Outcome:
        """Produce a record, and wait until the leader has `reached` an offset beyond the present end of its log."""
        if (replica := self._leader(partition)) is None:
            return False
        end = replica.log.end_offset
        yield from self._produce(partition)
        return (
            yield from self._until(lambda: (now := self._leader(partition)) is not None and reached(now) > end, within)
        )

    def _prefer(self, partition: TopicPartition, broker: str) -> Outcome:
        """Make a replica the preferred leader. The partition keeps its replicas, so no move begins or is replaced."""
        record = self._record(partition)
        if record is None or broker not in record.replicas or record.adding or record.removing:
            return False
        replicas = tuple(sorted(record.replicas, key=lambda replica: replica != broker))
        if replicas != record.replicas:
            yield from self._ask(Reassign(partition, tuple(map(Named, replicas))))
        return (yield from self._until(lambda: (self._record(partition) or record).replicas == replicas))

    def _elect(self, partition: TopicPartition, broker: str) -> Outcome:
        """Returns when the broker knows that it leads."""

        def leads() -> bool:
            replica = self._leader(partition)
            return replica is not None and replica.leader == broker

        if not leads() and (yield from self._prefer(partition, broker)):
            yield from self._ask(ElectLeader(partition))
            yield from self._until(leads, STEP_TIMEOUT // 2)
        return leads()

    # ------------------------------------------------------------ waiting

    def _timeout(self, within: int) -> int:
        """A wait ends just before the time for faults does, so that a race can still undo its requests."""
        return min(within, self._injector.until - 1 - self._injector.now)

    def _until(self, is_so: Callable[[], bool], within: int = STEP_TIMEOUT) -> Outcome:
        return self._injector.wait_until(is_so, self._timeout(within), LOOK)

    def _sends(self, is_awaited: Callable[[Record], bool], within: int = STEP_TIMEOUT) -> Awaited:
        """Wait for the turn that sends such a message."""

        def sends(turn: Turn) -> bool:
            messages = (effect.message for effect in turn.effects if type(effect) is Send)
            return turn.service == self._service and any(map(is_awaited, messages))

        return self._steps.wait_for(self._injector, sends, self._timeout(within))

    def _healthy_partition(self) -> Generator[Line, None, PartitionRecord | None]:
        """One that has followers, all of them in sync."""

        def healthy() -> list[PartitionRecord]:
            image = lookup.newest_image(self._world, self._service)
            records = image.of_topic(self._work.topic) if image is not None else ()
            return [
                record
                for record in records
                if record.leader and len(record.in_sync_replicas) == len(record.replicas) > 1
            ]

        return self._picker.any(healthy()) if (yield from self._until(lambda: bool(healthy()))) else None

    # ------------------------------------------------------------ looking

    @property
    def _world(self) -> World:
        """Going back in time makes a new one, so a race keeps no part of it across a wait."""
        return self._picker.session.world

    def _record(self, partition: TopicPartition) -> PartitionRecord | None:
        return lookup.record_of(self._world, self._service, partition)

    def _leader(self, partition: TopicPartition) -> Replica | None:
        return lookup.leading_replica(self._world, self._service, partition)

    def _broker_epoch(self, observer: str, broker: str) -> int:
        """By the metadata of the `observer`; -1 if that is down."""
        state = lookup.brokers(self._world, self._service).get(observer)
        known = state.image.brokers.get(broker) if state is not None else None
        return known.broker_epoch if known is not None else -1

    def _is_active(self, observer: str, broker: str) -> bool:
        state = lookup.brokers(self._world, self._service).get(observer)
        return state is not None and state.image.is_active(broker)

    def _members(self) -> dict[str, BrokerClient]:
        """The stable members that commit by themselves. A static one would keep its partitions when it stops."""
        return {
            name: client
            for name, client in lookup.clients(self._world, self._service).items()
            if name in self._picker.cut_clients and client.consumer.state_word == "stable"
            if client.session.settings.enable_auto_commit and not client.session.settings.transactional_id
            if not client.consumer.instance_id
        }

    def _uncommitted(self, group: str = "") -> list[tuple[str, TopicPartition, int]]:
        """Member, partition and offset of each commit that is due in this group, or in any."""
        return [
            (name, entry.partition, entry.offset)
            for name, machine in self._members().items()
            for entry in machine.consumer.positions_to_commit()
            if entry.partition.topic == self._work.topic and group in ("", machine.consumer.group)
        ]

    def _committed(self, group: str, partition: TopicPartition) -> int:
        found = lookup.group_and_coordinator(self._world, self._service, group)
        return found[0].offsets[partition].offset if found is not None and partition in found[0].offsets else -1


def _is_about(message: AlterPartitionRequest | AlterPartitionResponse, partition: TopicPartition) -> bool:
    return any(entry.partition == partition for entry in message.partitions)


def _gets_an_answer(turn: Turn, partition: TopicPartition) -> bool:
    """Whether the partition's leader hears from the controller about its ISR."""
    message = turn.event.message if type(turn.event) is Received else None
    return isinstance(message, AlterPartitionResponse) and _is_about(message, partition)

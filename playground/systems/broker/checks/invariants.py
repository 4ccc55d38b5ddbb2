"""The rules that keep every in-sync replica fit to lead, and that fence what comes from an earlier time."""

from collections.abc import Iterable, Mapping

from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.errors import Error
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import (
    AllocateProducerIdsRequest,
    AlterPartitionRequest,
    BrokerHeartbeatRequest,
    BrokerRegistrationRequest,
    DeleteRecordsRequest,
    ElectLeadersRequest,
    FetchRequest,
    FetchResponse,
    OffsetCommitRequest,
    ProduceRequest,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.administration import PartitionAlteration
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import LeaderState, Replica
from algorithms.broker.state import State
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Append
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Derived, ProtocolInvariants, sent
from playground.systems.broker.changed_replicas import ChangedReplicas, SelectedReplicas
from playground.systems.broker.checks import general
from playground.systems.broker.checks.appends import Appends
from playground.systems.broker.checks.complete_replicas import CompleteReplicas
from playground.systems.broker.checks.metadata_changes import Broken, Decisions
from playground.systems.broker.checks.timers import NeededTimers

LOOK = 250_000
"""The minimum virtual time between two checks of the topic ids (us)."""


class BrokerInvariants(ProtocolInvariants[State]):
    """The invariants of the controller, of the in-sync replicas, of producers, of generations and of markers."""

    machine = BrokerMachine
    claims = general.CLAIMS
    acknowledges_unsynced = True

    def __init__(self, world: World, service: str) -> None:
        self._proposals: dict[str, dict[TopicPartition, list[PartitionAlteration]]] = {}
        """By leader: the ISRs that it has requested after a fetch, while it knows of no later partition epoch."""
        self._changed_while_proposing = ChangedReplicas()
        self._changed_since_fetch = ChangedReplicas()
        self._unsettled = SelectedReplicas(_is_unsettled)
        self._timers: dict[str, NeededTimers] = {}
        self._complete = CompleteReplicas(lambda name: self.states.get(name), self.broken)
        self._decisions = Decisions(self.broken, self._complete.changed)
        self._markers: dict[tuple[TopicPartition, int], tuple[int, int]] = {}
        """By partition and producer id: the producer epoch and the offset of the last marker that a leader wrote."""
        self._next_look = 0
        self._appends = Appends(world, service, self.broken)
        super().__init__(world, service)
        self.receiving[FetchResponse] = self._complete.answered
        self.receiving[ProduceRequest] = self._appends.produced
        self.receiving[DeleteRecordsRequest] = self._complete.asked_to_delete
        self.receiving[ElectLeadersRequest] = self._decisions.asked_to_elect
        self.receiving[BrokerRegistrationRequest] = self._decisions.asked_to_register
        for kind in (AlterPartitionRequest, BrokerHeartbeatRequest, AllocateProducerIdsRequest):
            self.receiving[kind] = self._decisions.asked_by_a_broker
        self.receiving[FetchRequest] = self._fetched
        self.receiving[OffsetCommitRequest] = self._commits
        self.receiving[WriteTxnMarkersRequest] = self._marks
        self.receiving[WriteTxnMarkersResponse] = self._marked

    def observe(self, seen: Observation) -> None:
        if type(seen) is Turn and seen.node in self._appends.awaited:
            self._appends.client_turn(seen.node)
        ProtocolInvariants.observe(self, seen)

    def booted(self, name: str, state: State) -> None:
        self._proposals.pop(name, None)
        self._timers[name] = NeededTimers()
        self._decisions.booted(name)
        self._complete.look(state)

    def turn(self, turn: Turn, state: State) -> None:
        if state.active.epoch:
            self._decisions.turn(turn, state)
        if self._proposals.get(turn.node):
            self._must_wait_for_proposed(turn, state)

    def _must_wait_for_proposed(self, turn: Turn, state: State) -> None:
        """A copy of a request may be accepted until the partition epoch changes, whatever was answered to another."""
        proposals = self._proposals[turn.node]
        for partition in self._changed_while_proposing.take_partitions(state):
            if partition in proposals:
                self._keep_pending(state, partition, proposals.pop(partition))

    def _keep_pending(self, state: State, partition: TopicPartition, proposals: list[PartitionAlteration]) -> None:
        """Check a partition's proposals, and keep those that the controller may still accept."""
        replica = state.leading(partition)
        for asked in proposals:
            leading = replica.leading if replica is not None and replica.topic_id == asked.topic_id else None
            if leading is None or leading.partition_epoch != asked.partition_epoch:
                continue
            awaited = leading.maximal_isr()
            if dropped := [broker for broker in asked.in_sync_replicas if broker not in awaited]:
                why = f"the controller may have added it to the ISR of {write_partition(partition)}"
                self.broken(state.name, f"stops waiting for {dropped[0]}, though {why}", "KIP-497")
            else:
                self._proposals.setdefault(state.name, {}).setdefault(partition, []).append(asked)

    def look(self, world: World) -> None:
        if world.now < self._next_look:
            return
        self._next_look = world.now + LOOK
        for state in self.states.values():
            self._complete.look(state)
            self._timers[state.name].recheck(state)

    def timers(self, state: State) -> Iterable[str]:
        return self._timers[state.name].unchecked(state)

    def timer_stopped(self, node: str, name: str) -> None:
        self._timers[node].stopped(name)

    def persistent(self, state: State) -> Mapping[str, object]:
        return general.persistent(state)

    def derived(self, state: State) -> Iterable[Derived]:
        return general.derived(state)

    def _fetched(self, turn: Turn, state: State, request: FetchRequest) -> None:
        if request.read_committed and not request.replica and (wrong := general.served_to_any_reader(state, request)):
            self.broken(turn.node, f"would send {wrong}, if a consumer read with read_uncommitted", "KIP-98")
        known = state.image.brokers.get(request.replica)
        if known is None:
            return
        for replica in self._changed_since_fetch.take(state):
            if replica.leading is not None:
                self._complete.led(state, replica, self._decisions.newest)
        if unsettled := self._unsettled.of(state):
            self._check_unsettled(turn, state, unsettled)
        if request.broker_epoch < known.broker_epoch:
            self._must_ignore_old_fetch(state, request)

    def _check_unsettled(self, turn: Turn, state: State, replicas: Iterable[Replica]) -> None:
        requested: dict[TopicPartition, list[PartitionAlteration]] = {}
        for alter_request in sent(turn, AlterPartitionRequest):
            for asked in alter_request.partitions:
                requested.setdefault(asked.partition, []).append(asked)

        for replica in replicas:
            leading = replica.leading
            assert leading is not None, "Only a leader is unsettled."
            if leading.proposed is not None:
                self._keep_pending(state, replica.partition, requested.get(replica.partition, []))
                self._joining(turn.node, replica, leading)
            if replica.high_watermark < leading.epoch_start_offset:
                self._inherits(turn.node, state, replica)

    def _must_ignore_old_fetch(self, state: State, request: FetchRequest) -> None:
        # Kafka lets a follower that is in sync fetch without an epoch while it waits to be registered.
        is_returning = state.lifecycle.follows_unregistered and request.broker_epoch < 0
        for replica in state.replicas.values():
            leading = replica.leading
            if leading is None or (is_returning and request.replica in leading.in_sync_replicas):
                continue
            following = leading.followers.get(request.replica)
            if following and (following.last_fetch, following.broker_epoch) == (state.now, request.broker_epoch):
                self.broken(state.name, f"accepts a fetch that {request.replica} sent before it restarted", "KIP-903")

    def _inherits(self, name: str, state: State, replica: Replica) -> None:
        """A decision of the last coordinator that is not committed yet may still be lost."""
        coordinated = state.transactions.coordinated.get(replica.partition)
        if coordinated is not None and coordinated.epoch == replica.leader_epoch and not coordinated.is_loading:
            where = write_partition(replica.partition)
            what = f"coordinates transactions on the basis of records in {where} that are not committed"
            self.broken(name, what, "KIP-98")

    def _marked(self, turn: Turn, state: State, response: WriteTxnMarkersResponse) -> None:
        """A marker that was refused stays due, unless an earlier request has written it."""
        refused = [entry.partition for entry in response.partitions if entry.error is not Error.NONE]
        serving = (shard for shard in state.transactions.coordinated.values() if refused and not shard.is_loading)
        for transaction in (
            candidate for of in serving for candidate in of.transactions.values() if candidate.is_decided
        ):
            now = transaction.now
            dropped = [
                partition
                for partition in refused
                if partition in now.partitions and partition not in transaction.markers_due
            ]
            for partition in dropped:
                if partition in state.image.partitions and self._lacks(partition, now.producer_id, now.producer_epoch):
                    where = write_partition(partition)
                    what = f"stops trying to write the transaction marker of {now.transactional_id} to {where}"
                    self.broken(turn.node, what, "KIP-98")

    def _lacks(self, partition: TopicPartition, producer_id: int, epoch: int) -> bool:
        """Whether the partition has replicas, and none of them has seen this epoch of the producer.

        Replicas may forget a marker that they have deleted.
        """
        copies = [state.replicas[partition] for state in self.states.values() if partition in state.replicas]
        marked, offset = self._markers.get((partition, producer_id), (-1, 0))
        if marked >= epoch and any(offset < replica.log.start_offset for replica in copies):
            return False
        return max((replica.producers.epoch_of(producer_id) for replica in copies), default=epoch) < epoch

    def _joining(self, name: str, replica: Replica, leading: LeaderState) -> None:
        """The controller may elect a replica from the moment at which the leader proposes it."""
        needed = max(replica.high_watermark, leading.epoch_start_offset)
        for other in leading.proposed or ():
            theirs = self.states[other].replicas.get(replica.partition) if other in self.states else None
            if other not in leading.in_sync_replicas and theirs and theirs.leader_epoch == replica.leader_epoch:
                # Both, because a late fetch lowers what the leader knows, and a power loss what the follower has.
                end = max(leading.followers[other].log_end_offset, theirs.log.end_offset)
                if end < needed and not self._has_restarted_since(name, replica, other):
                    what = f"asks to add {other} to the ISR of {write_partition(replica.partition)}"
                    self.broken(name, f"{what}, though {other} has only {end} of {needed} records", "KIP-497")

    def _has_restarted_since(self, leader: str, replica: Replica, joiner: str) -> bool:
        """The controller refuses the proposal of an earlier incarnation, whose log may have been longer (KIP-903)."""
        asked = self._proposals.get(leader, {}).get(replica.partition, ())
        return any(0 <= proposal.joining_epoch < self.states[joiner].broker_epoch for proposal in asked)

    def _commits(self, turn: Turn, state: State, request: OffsetCommitRequest) -> None:
        partition = partition_of(state, GROUP, request.group)
        group = state.groups.coordinated.get(partition, {}).get(request.group) if partition else None
        is_old = group is not None and group.consumer is None and 0 <= request.generation < group.generation
        if is_old and state.settings.fence_old_generations and any(type(effect) is Append for effect in turn.effects):
            what = f"accepts an offset commit from the outdated generation {request.generation} of {request.group}"
            self.broken(turn.node, what, "KAFKA-1740")

    def _marks(self, turn: Turn, state: State, request: WriteTxnMarkersRequest) -> None:
        must_write_new_markers(turn, state, request, self.broken)
        for replica in filter(None, map(state.leading, request.partitions)):
            for last in replica.log.batches[-1:]:
                if last.control and last.producer_id == request.producer_id:
                    self._markers[replica.partition, last.producer_id] = last.producer_epoch, last.base_offset


def _is_unsettled(replica: Replica) -> bool:
    """Return whether a leader has proposed an ISR, or has not yet committed the records that it has inherited."""
    leading = replica.leading
    return leading is not None and (leading.proposed is not None or replica.high_watermark < leading.epoch_start_offset)


def must_write_new_markers(turn: Turn, state: State, request: WriteTxnMarkersRequest, broken: Broken) -> None:
    """With transaction version 2, no marker is in a log twice."""
    written = [effect.journal for effect in turn.effects if type(effect) is Append]
    for partition in request.partitions if state.settings.transaction_version == 2 else ():
        replica = state.leading(partition)
        if replica is not None and replica.log.journal in written:
            markers = (batch for batch in reversed(replica.log.batches) if batch.control)
            own = (_identity(marker) for marker in markers if marker.producer_id == request.producer_id)
            if next(own, ()) == next(own, None):
                where = write_partition(partition)
                what = f"ends a transaction of producer {request.producer_id} in {where} with an old marker"
                broken(turn.node, what, "KIP-890")


def _identity(marker: RecordBatch) -> tuple[int, ...]:
    return marker.producer_epoch, marker.base_sequence

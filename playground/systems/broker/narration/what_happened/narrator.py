"""The story of the brokers: fail-overs, replicas that catch up, and reassignments."""

from __future__ import annotations

from typing import Any, ClassVar

from algorithms.broker import rules
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    MetadataQuorum,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Record
from algorithms.raft import rules as raft
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse, RequestVote, RequestVoteResponse
from nodes.agenda import Arrival
from nodes.observation import Turn
from playground.status.response import Response
from playground.status.story import Narrator, cites
from playground.status.values import Health, LineKind
from playground.status.words import lasting, listed, they
from playground.systems.broker.narration.tile_line import broker_response
from playground.systems.broker.narration.what_happened.groups import CUES, GroupNarrator
from playground.systems.broker.state.service import BrokerState

GATHERING = 15_000
"""Reassignments that begin within this time share a line (us)."""


class BrokerNarrator(Narrator):
    cues = (rules.ACTIVATE, rules.FENCE, rules.ELECT_UNCLEAN, raft.COMMIT, raft.PRE_VOTE, *CUES)
    episodes: ClassVar = {
        **dict.fromkeys((JoinGroupRequest, JoinGroupResponse, SyncGroupRequest, SyncGroupResponse), "rebalance"),
        **dict.fromkeys((RequestVote, RequestVoteResponse), "election"),
    }
    details = (MetadataQuorum,)

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._groups = GroupNarrator(self)
        self._machines = self.servers.names
        self._epoch = max((leadership.term for leadership in self.timeline.elected), default=0)
        """That of the latest controller."""
        self._gone: list[str] = []
        self._is_frozen = False
        """Whether it has been told that no controller can be elected."""
        self._fenced: dict[str, bool] = {}
        self._fencing = False
        """Whether a controller has decided to fence a broker, and has not committed that yet."""
        self._leaders: dict[TopicPartition, str] = {}
        self._deleted: set[str] = set()
        self._lagging: list[tuple[str, TopicPartition]] = []
        """The replicas that were last out of sync, until it has been told that none is."""
        self._fallen: list[str] = []
        """The brokers of which the last word is that they have fallen behind."""
        self._moved: dict[TopicPartition, PartitionRecord] = {}
        """The partitions of the present reassignment, as they last were while they moved."""
        self._untold: dict[TopicPartition, int] = {}
        """Since when each of them has moved, until that is told."""

    def episode_of(self, packet: Arrival, payload: Record) -> str:
        """A decision of the controller travels in the same messages as its heartbeats."""
        if self._fencing and type(packet.message) is MetadataQuorum:
            return "fail-over" if isinstance(payload, AppendEntries | AppendEntriesResponse) else ""
        if isinstance(payload, ConsumerGroupHeartbeatRequest | ConsumerGroupHeartbeatResponse):
            return "" if payload.is_routine else "rebalance"
        return super().episode_of(packet, payload)

    def response(self, state: BrokerState, before: object) -> Response:
        return broker_response(state, self.status(state))

    def is_ready(self, state: BrokerState) -> bool:
        return self._groups.is_ready(state)

    def narrate(self, state: BrokerState, turn: Turn | None) -> None:
        by = (turn.node,) if turn is not None else tuple(filter(None, [state.leader]))
        self._tell_losses(state)
        self._tell_controller(state)
        if turn is not None:
            self._tell_decision(state, turn)
        self._tell_brokers(state, by)
        self._tell_topics(state, by)
        self._tell_leaders(state, by)
        self._tell_replicas(state, by)
        self._tell_reassignment(state, by)
        self._groups.narrate(state, turn)

    def _tell_losses(self, state: BrokerState) -> None:
        new = [name for name in state.unfenced if name not in self._gone]
        stuck = (
            [record for record in state.blocked() if {*new} & {record.leader, *state.awaited(record)}] if new else []
        )
        if stuck and any(map(state.reaches_majority, state.states)):
            text = f"{state.servers.absence(new)}, but still listed as in sync, which blocks {state.listed(stuck)}."
            self.say(text, new, Health.DEGRADED)
        self._gone = state.gone

    def _tell_controller(self, state: BrokerState) -> None:
        epoch = state.states[state.leader].active.epoch if state.leader else 0
        elected = f"The brokers elect {state.leader} as their controller."
        frozen = "The brokers can no longer elect a controller, so leaders cannot fail over."
        if self.settings.separate_controllers:
            elected = f"{state.leader} is elected as the active controller."
            frozen = "No controller has a majority, so no leader can be replaced."
        if 0 < self._epoch < epoch:
            self.say(elected, (state.leader,), kind=LineKind.ELECTED)
            self.last_outcome = self.world.now  # Clients that still wait are about to be served.
        is_frozen = not state.leader and not any(map(state.reaches_majority, state.states))
        if is_frozen and not self._is_frozen:
            self.say(frozen, (), Health.DOWN)
        self._epoch = max(self._epoch, epoch)
        self._is_frozen = is_frozen
        self._fencing = self._fencing and bool(state.leader and state.states[state.leader].active.deciding)

    def _tell_decision(self, state: BrokerState, turn: Turn) -> None:
        if cites(turn, rules.FENCE) and turn.node == state.leader:
            controller = state.states[turn.node]
            timeout = self.settings.broker_session_timeout
            silent = [
                name
                for name, broker in sorted(state.image.brokers.items())
                if broker.is_active and controller.now - controller.active.contact.get(name, controller.now) > timeout
            ]
            if silent:
                why = f"no heartbeat for over {lasting(timeout)}{state.servers.by_clock(turn.node)}"
                names = [name for name in silent if name != turn.node]
                if turn.node in silent:
                    names.append("its own broker")
                text = f"The controller {turn.node} declares {listed(names, 5)} dead (fenced): {why}."
                self.say(text, (turn.node, *silent), Health.DEGRADED, kind=LineKind.DECLARED_DEAD, subjects=silent)
            self._fencing = True
        if cites(turn, rules.ELECT_UNCLEAN) and turn.node == state.leader:
            text = "The controller elects a replica that is not in sync. Any records missing from it are lost."
            self.say(text, (turn.node,), Health.DOWN)

    def _tell_brokers(self, state: BrokerState, by: tuple[str, ...]) -> None:
        for name, broker in state.image.brokers.items():
            if name not in self._machines:
                self._machines.append(name)
                self.say(f"{name} is now a broker. Existing partitions move to it only by reassignment.", (*by, name))
            elif self._fenced.get(name) and not broker.is_fenced:
                self.say(f"The controller marks {name} as alive again (unfenced).", (*by, name))
        self._fenced |= {
            name: broker.is_fenced
            for name, broker in state.image.brokers.items()
            if name in self._fenced or broker.is_active
        }

    def _tell_topics(self, state: BrokerState, by: tuple[str, ...]) -> None:
        """A client that asks for a deleted topic may create it at once, and the deletion would seem to have failed."""
        deleted = {*self._deleted, *(key.topic for key in self._leaders if state.image.offset)} - {*state.image.topics}
        for topic in sorted(deleted ^ self._deleted):
            self.say(f"The topic {topic} is {'deleted' if topic in deleted else 'recreated'}.", by)
        self._deleted = deleted
        if state.partitions and not self._leaders:
            self.last_outcome = self.world.now  # Clients that have waited for a topic are about to be served.

    def _tell_leaders(self, state: BrokerState, by: tuple[str, ...]) -> None:
        changed = [
            record for record in state.partitions if self._leaders.get(record.partition, record.leader) != record.leader
        ]
        # The controller may pick a broker of whose death it does not know yet.
        if led := [
            record for record in changed if record.leader and record.leader not in (*state.gone, *state.restarting)
        ]:
            is_return = all(
                it.leader == it.replicas[0] and self._leaders[it.partition] in it.in_sync_replicas for it in led
            )
            switch = ": preferred leader election" if is_return else ""
            text = f"The controller picks {_leaderships(state, led)}{switch}."
            leaders = [record.leader for record in led]
            self.say(text, (*by, *leaders), is_outcome=True, kind=LineKind.PARTITION_LEADER, subjects=leaders)
        if unaware := [record.partition for record in changed if record.partition in state.zombies]:
            self.say(state.zombie_sentence(unaware), by, Health.DEGRADED, is_outcome=True)
        if lost := [record for record in changed if not record.leader and record.partition not in unaware]:
            self.say(f"No in-sync replica can lead {state.listed(lost)} now.", by, Health.DOWN, is_outcome=True)
        if state.image.offset:
            self._leaders = {record.partition: record.leader for record in state.partitions}

    def _tell_replicas(self, state: BrokerState, by: tuple[str, ...]) -> None:
        lagging = [
            (name, record.partition) for record in state.under_replicated() for name in state.out_of_sync([record])
        ]
        placed = {(name, record.partition) for record in state.partitions for name in record.replicas}
        self._lagging = [
            replica for replica in self._lagging if replica in placed
        ]  # A deleted replica has not caught up.
        new = [(name, key) for name, key in lagging if (name, key) not in self._lagging and state.image.is_active(name)]
        for name in sorted(dict(new)):
            keys = [key for broker, key in new if broker == name]
            clock = max(state.servers.by_clock(state.image.partitions[key].leader, "the leader's") for key in keys)
            text = f"{name} has fallen behind on {state.names(keys)}{clock} and is out of sync (not in the ISR)."
            self.say(text, (*by, name), Health.DEGRADED)
        if lagging and (back := [name for name in self._fallen if name in dict(self._lagging).keys() - dict(lagging)]):
            self.say(f"{they(back, 'is', 'are')} back in sync.", (*by, *back))
        self._fallen = [name for name in sorted(dict(lagging)) if name in (*self._fallen, *dict(new))]
        if lagging:
            self._lagging = lagging
        elif self._lagging and state.partitions and not state.blocked():
            which = "All replicas but the new ones" if state.moving() else "All replicas"
            self.say(f"{which} are listed as in sync again.", (*by, *dict(self._lagging)), is_outcome=True)
            self._lagging = []

    def _tell_reassignment(self, state: BrokerState, by: tuple[str, ...]) -> None:
        moving = state.moving()
        now = self.world.now
        self._untold |= {record.partition: now for record in moving if record.partition not in self._moved}
        self._moved |= {record.partition: record for record in moving}
        moved = list(self._moved.values())
        if self._untold and (not moving or now - min(self._untold.values()) >= GATHERING):
            new = [self._moved[key] for key in self._untold]
            self._untold = {}
            takers = _takers(new)
            what = state.listed([record for record in new if record.adding] or new)
            task = f"copy {what} to {listed(takers)}" if takers else f"remove replicas from {what}"
            text = f"A reassignment is requested to {task}."
            self.say(text, (*by, *takers), Health.DEGRADED, kind=LineKind.REBALANCING, subjects=takers)
        if moved and not moving:
            replicas = {record.partition: set(record.replicas) for record in state.partitions}
            done = [
                record for record in moved if replicas.get(record.partition) == {*record.replicas} - {*record.removing}
            ]
            if cancelled := [record for record in moved if record not in done]:
                self.say(f"The reassignment of {state.listed(cancelled)} is cancelled.", by, is_outcome=True)
            if done:
                text = f"The reassignment is complete{_result(state, done)}."
                self.say(text, by, is_outcome=True, kind=LineKind.REBALANCED, subjects=_takers(done))
            self._moved = {}


def _takers(records: list[PartitionRecord]) -> list[str]:
    return sorted({name: None for record in records for name in record.adding})


def _result(state: BrokerState, done: list[PartitionRecord]) -> str:
    """Where one partition is now. A line has no room for all replicas of several."""
    if len(done) == 1:
        return f": {state.listed(done)} is now on {listed(state.image.partitions[done[0].partition].replicas, 5)}"
    grown = [record for record in done if record.adding]
    return f": {they(_takers(grown), 'has', 'have')} gained replicas of {state.listed(grown)}" if grown else ""


def _leaderships(state: BrokerState, records: list[PartitionRecord]) -> str:
    """`n1 to lead p2, and n4 to lead p4 and p5`. They lead only when they have heard of it."""
    leaders = sorted({record.leader: None for record in records})
    if len(leaders) > 3:
        return f"{len(leaders)} brokers to lead {len(records)} partitions"
    parts = [
        f"{name} to lead {state.listed([record for record in records if record.leader == name])}" for name in leaders
    ]
    return ", and ".join(filter(None, (", ".join(parts[:-1]), parts[-1])))

"""The health of the brokers, and which of their partitions are down."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Any

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.machine import BrokerMachine
from algorithms.machine import Record, counted
from playground.status.causes import Cause
from playground.status.state import WHOLE, Past
from playground.status.unavailability import Unavailability
from playground.status.values import Health, Status
from playground.status.words import listed, they
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.lookup import client_of
from playground.systems.broker.state.causes import down_partitions
from playground.systems.broker.state.hold_ups import held_up_partitions
from playground.systems.broker.state.partitions import PartitionState
from playground.systems.broker.state.shards import partitions_of
from playground.systems.broker.state.unavailability import AllPartitions


class BrokerState(PartitionState):
    """The service is degraded while a partition lacks its leader or a replica, or a group does not read it."""

    # ------------------------------------------------------------ shards, and why they are down

    @classmethod
    def shards_of(cls, timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
        return partitions_of(timeline, client, request_id, command)

    @property
    def shards(self) -> Collection[str]:
        return [write_partition(record.partition) for record in self.partitions]

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        return down_partitions(self, is_read)

    @classmethod
    def held_up(cls, timeline: Past, contacts: Mapping[str, str], down: Collection[str]) -> Mapping[str, Cause]:
        return held_up_partitions(timeline, contacts, down)

    @classmethod
    def inputs(cls, machine: Any) -> object:
        """Leaders and in-sync replicas change with the metadata. Commits are down only for a group that has members."""
        if isinstance(machine, BrokerMachine):
            state = machine.state
            return state.active.epoch, state.image.offset, state.incarnation, state.is_shut_down
        client = getattr(machine, "client", machine)  # A workload wraps its client.
        if isinstance(client, BrokerClient):
            return client.consumer.group, bool(client.consumer.state_word)
        return None

    @property
    def contacts(self) -> Mapping[str, str]:
        return {write_partition(record.partition): record.leader for record in self.partitions if record.leader}

    def unavailabilities(self) -> list[Unavailability]:
        return AllPartitions(self.timeline).unavailabilities()

    def servers_of(self, shard: str) -> list[str]:
        """A write waits for the leader, and with acks=all for each in-sync replica."""
        records = (record for record in self.partitions if shard in (WHOLE, write_partition(record.partition)))
        needs_all = self.timeline.spec.client.acks == "all"
        needed = {name for record in records for name in (record.in_sync_replicas if needs_all else (record.leader,))}
        return [name for name in self.servers.names if name in needed] or self.servers.names

    @property
    def client_timeout(self) -> str:
        return "client.request_timeout"

    @classmethod
    def tries_of(cls, client: Any) -> Iterable[int]:
        if not isinstance(client, BrokerClient):
            return ()
        return [batch.tries for batch in client.producer.accumulator.unfinished if not batch.is_done]

    # ------------------------------------------------------------ health

    @property
    def status(self) -> Status:
        if not any(map(self.servers.runs, self.states)):
            if full := list(filter(self.servers.is_out_of_space, self.states)):
                return Status(Health.DOWN, "no broker can write", f"{self.servers.absence(full)}.")
            return Status(Health.DOWN, "no brokers running", "No broker is running.")
        if not self.image.active_brokers() and not self.partitions and any(map(self.reaches_majority, self.states)):
            verb = "waiting for" if self.settings.separate_controllers else "electing"
            return Status(
                Health.DOWN, "starting", f"The brokers are {verb} a controller and will register with it.", "start"
            )
        if self.diverged:
            sentence = f"{they(self.diverged, 'has', 'have', 3)} metadata that the controller {self.leader} has lost."
            return Status(Health.DEGRADED, "metadata differ", sentence)
        return (
            self._fail_over()
            or self._unavailable()
            or self._stranded_producer()
            or self._rebalance()
            or self._reassignment()
            or self.hindered_consumers()
            or self._at_risk()
            or self._missing_controller()
            or next(filter(None, (group.backlog() for group in self.groups.values())), None)
            or Status(Health.OK, "healthy", self._calm())
        )

    @property
    def _stuck_headline(self) -> str:
        """It counts all partitions that are stuck, and names their trouble if they share it."""
        why = "blocked" if self.blocked() else "below minimum"
        if self.leader and not self.unfenced and len(self.leaderless()) == len(self.stuck):
            why = "leaderless"
        running = list(filter(self.servers.runs, self.servers.names))
        if self.blocked() and len(self.stuck) < len(self.partitions) and self.servers.are_hindered(running):
            return "some writes blocked"  # A slow link or disk may hold up more than those that can be counted.
        return f"{len(self.stuck)} of {len(self.partitions)} {why}"

    @property
    def _health(self) -> Health:
        """Of a service in trouble. Unless producers wait for all replicas, any leader goes on acknowledging."""
        refusing = self.stuck if self.timeline.spec.client.acks == "all" else self.leaderless()
        return Health.DOWN if 0 < len(refusing) == len(self.partitions) else Health.DEGRADED

    def _fail_over(self) -> Status | None:
        if self.leader and not self.unfenced and not self.is_controller_unheard:
            return None
        health = self._health
        headline = self._stuck_headline if self.stuck else "no controller"
        if self.is_controller_unheard:
            return Status(health, headline, f"The controller {self.leader} cannot reach any broker.")
        if self.leader:
            headline = headline if self.stuck else self.servers.short_absence(self.gone)
            hears = self.timeline.servers.hears
            silent = [name for name in self.unfenced if not (self.servers.runs(name) and hears(self.leader, name))]
            if not silent:
                return Status(health, headline, f"The controller {self.servers.gap(self.leader, *self.unfenced)}.")
            own = self.states[self.leader]
            timeout = self.settings.broker_session_timeout
            heard, name = min((own.active.contact.get(name, own.now), name) for name in silent)
            sentence, due = self.servers.wait("Controller", self.leader, name, heard + timeout, timeout)
            return Status(health, headline, sentence, "fail-over", due=due)
        eligible = [name for name in self.states if self.reaches_majority(name)]
        if not eligible:
            return Status(health, headline, f"No controller has a majority of the voters ({listed(self.voters)}).")
        due, _ = self.servers.first_timer("metadata election", eligible)
        return Status(health, headline, "The brokers have no working controller.", "fail-over", due=due)

    def _unavailable(self) -> Status | None:
        if lost := self.leaderless():
            sentence = f"No in-sync replica can lead {self.listed(lost)} now."
            episode = ""
            if self.restarting:
                who = they(self.restarting, "has", "have", 2)
                sentence = f"{who} restarted and must register before leading."
                episode = "fail-over"
            elif back := sorted({name for record in lost for name in record.in_sync_replicas} - {*self.gone}):
                sentence = f"The controller has not unfenced {listed(back, 3)} yet."
            return Status(self._health, self._stuck_headline, sentence, episode)
        if blocked := self.blocked():
            leader = blocked[0].leader
            awaited = self.awaited(blocked[0])
            alike = [record for record in blocked if (record.leader, self.awaited(record)) == (leader, awaited)]
            sentence = f"{self.servers.gap(leader, *awaited)}, which blocks {self.listed(alike)}."
            return Status(self._health, self._stuck_headline, sentence, "repair")
        if short := self.too_few():
            sentence = f"Writes (acks=all) to {self.listed(short)} need more in-sync replicas."
            if any(group.cannot_rebalance for group in self.groups.values()):
                sentence = "Writes (acks=all) and the rebalance need more in-sync replicas."
            episode = "repair" if any(name not in self.gone for name in self.outside_isr(short)) else ""
            return Status(self._health, self._stuck_headline, sentence, episode)
        if self.zombies:
            return Status(Health.DEGRADED, "a leader is fenced", self.zombie_sentence([*self.zombies]))
        return None

    def _stranded_producer(self) -> Status | None:
        """What other clients and partitions get done must not hide that these writes go nowhere."""
        for name in filter(self.servers.runs, self.servers.clients):
            if (client := client_of(self.world, name, self.service)) is None:
                continue
            if client.producer.has_unfinished and not self.partitions:
                return Status(Health.DEGRADED, "no topic", f"{name} is trying to write, but no topic exists.")
            for key in dict.fromkeys(batch.partition for batch in client.producer.accumulator.unfinished):
                record = self.image.partitions.get(key)
                if record is not None and record.leader and not self.servers.talk(name, record.leader):
                    sentence = f"{self.servers.gap(name, record.leader)}, the leader of {self.names([key])}."
                    return Status(Health.DEGRADED, "a producer is waiting", sentence)
        return None

    def _lacks_coordinator(self, group: str) -> bool:
        key = partition_of(self.states[self.leader], GROUP, group)
        return key is not None and key in self.image.partitions and not self.image.partitions[key].leader

    def _rebalance(self) -> Status | None:
        if found := next(filter(None, (group.rebalance() for group in self.groups.values())), None):
            return found
        for client, (word, name) in self.consumers.items():
            if not self.servers.runs(client):
                continue
            if (group := self.groups.get(name)) and not self.servers.talk(client, group.coordinator):
                sentence = f'{self.servers.gap(client, group.coordinator)}, the coordinator of "{name}".'
                return Status(Health.DEGRADED, "a consumer is waiting", sentence)
            if not group and self._lacks_coordinator(name):
                sentence = f'The group "{name}" has no coordinator: its log has no leader.'
                return Status(Health.DEGRADED, "no coordinator", sentence)
            if word == "syncing" and group and client in group.members:
                sentence = f'The members of "{name}" are receiving their partitions.'
                return Status(Health.DEGRADED, "group is rebalancing", sentence, "rebalance")
            if word != "stable":
                return Status(
                    Health.DEGRADED, "a consumer is waiting", f'{client} is waiting to join "{name}".', "rebalance"
                )
        return None

    def _reassignment(self) -> Status | None:
        if not (moving := self.moving()):
            return None
        pairs = [(record, name) for record in moving for name in record.adding]
        keepers = {name: None for record in moving for name in record.replicas if name not in record.removing}
        cut = [
            self.servers.gap(name, record.leader)
            for record, name in pairs
            if not self.servers.talk(record.leader, name)
        ]
        if (absent := [name for name in self.gone if name in keepers]) or cut:
            sentence = f"The reassignment is blocked: {self.servers.absence(absent) if absent else cut[0]}."
            return Status(Health.DEGRADED, "reassignment is stuck", sentence)
        sentence = f"Moving {self.listed(moving)} needs more in-sync replicas."
        progress = None
        if taker := min((name for record, name in pairs if name not in record.in_sync_replicas), default=""):
            own = {record.partition: record.leader for record, name in pairs if name == taker}
            copied = sum(max(0, self.end_of(key, taker) - self.start_of(key, own[key])) for key in own)
            records = sum(max(0, self.end_of(*pair) - self.start_of(*pair)) for pair in own.items())
            sentence = f"{taker} is not listed as in sync yet."
            if copied < records:
                sentence = f"{taker} is copying {self.names(own)}: {copied} of {counted(records, 'record')}."
            progress = min(1.0, copied / records) if records else None
        headline = f"moving {counted(len(moving), 'partition')}"
        return Status(Health.DEGRADED, headline, sentence, "reassignment", progress=progress)

    def hindered_consumers(self) -> Status | None:
        """None unless a group is behind because a member cannot fetch from a leader."""
        causes = (
            group.why_blocked(self.shard_leaders, self.names) for group in self.groups.values() if group.is_behind
        )
        return next((Status(Health.DEGRADED, "consumers lagging", cause) for cause in causes if cause), None)

    def _at_risk(self) -> Status | None:
        if thin := self.under_replicated():
            headline = f"{len(thin)} under-replicated"
            pairs = [
                (record.leader, name) for record in thin for name in self.out_of_sync([record]) if name not in self.gone
            ]
            if pairs and not any(self.servers.talk(*pair) for pair in pairs):
                return Status(Health.DEGRADED, headline, f"{self.servers.gap(*pairs[0])}, which is not in sync.")
            if back := sorted({name for leader, name in pairs if self.servers.talk(leader, name)}):
                sentence = f"{they(back, 'is', 'are', 3)} out of sync for at least one partition."
                return Status(Health.DEGRADED, headline, sentence, "repair")
            absence = self.servers.absence(self.out_of_sync(thin))
            return Status(Health.DEGRADED, headline, f"Enough replicas are in sync, but {absence}.")
        if self.gone:
            return Status(Health.DEGRADED, self.servers.short_absence(self.gone), f"{self.servers.absence(self.gone)}.")
        return None

    def _missing_controller(self) -> Status | None:
        if absent := self.absent_controllers:
            sentence = f"The controllers have a majority, but {self.servers.absence(absent)}."
            return Status(Health.DEGRADED, self.servers.short_absence(absent), sentence)
        if new := [name for name, state in self.states.items() if not state.is_broker and not state.controller]:
            sentence = f"{they(new, 'has', 'have', 3)} not heard from the active controller yet."
            return Status(Health.DEGRADED, "controller is joining", sentence, "repair")
        return None

    def _calm(self) -> str:
        if not self.partitions:
            return "The brokers are up, and there is no topic."
        return "All replicas are listed as in sync."

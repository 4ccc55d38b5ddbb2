"""Reports the health of a broker service (modelled on Kafka), and which of its partitions are unavailable.

`BrokerState` is the brokers' `ServiceState`, which the dashboard, the metrics and reports query. Its base class
`PartitionState` derives the facts from the brokers' metadata and logs, and this module turns them into one `Status`.

The service's `leader` is the active controller, and its *shards* are the partitions. A broker is *gone* if it is really
down or unreachable. The controller *fences* it (marks it as failed) only when its session expires, so the metadata lag
behind a fault, and the status must consider both.

A `Status` has a health, a short headline and a sentence. Its `episode` names the recovery in progress, if any, and
`due` is when the timer expires that the recovery waits for. The code relies on these inherited members:

- `states`: the state of each broker or controller that is up. `image`: the newest metadata.
- `partitions`: the metadata records of all partitions except internal ones.
- `servers`: who really `runs` and can `talk`, with clauses about missing nodes (`absence`) and cut links (`gap`).
- `unfenced`: the brokers that are `gone`, but still active in the metadata.
- `blocked()`: the partitions that are `leaderless()`, or whose leader cannot reach an in-sync replica (`awaited()`).
- `too_few()`: the partitions with fewer in-sync replicas than `min_insync_replicas`.
- `stuck`: the partitions of both kinds, in which no write with acks=all can commit.
- `unwritable`: the stuck partitions that block their producers, given the `acks` of each topic.
- `zombies`: the partitions without a leader in the metadata, in which a fenced broker still commits.
- `diverged`: the brokers that have committed metadata which the controller has lost.
- `is_controller_unheard`: whether a separate controller has its quorum, but reaches no broker.
- `names()` and `self.listed()` format partitions, while the functions `listed` and `they` format node names.
"""

from collections.abc import Collection, Iterable, Mapping
from functools import cached_property
from typing import Any

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import AlterTopic
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import write_partition
from algorithms.machine import Record, counted
from playground.health import WHOLE, Bottleneck, Cause, Caveat, ChangeStatus, Health, Past, Status, Unavailability
from playground.systems.broker.lookup import client_of
from playground.systems.broker.state.causes import down_partitions
from playground.systems.broker.state.change_status import status_of
from playground.systems.broker.state.hold_ups import awaited_fetches, held_up_partitions
from playground.systems.broker.state.partitions import PartitionState
from playground.systems.broker.state.shards import partitions_of
from playground.systems.broker.state.unavailability import AllPartitions
from playground.text import listed, they


class BrokerState(PartitionState):
    """The state of a broker service at one moment.

    The service is degraded while a partition is missing its leader or a replica, or a consumer group is not reading it.
    """

    @classmethod
    def caveat_of(cls, request: Record) -> Caveat | None:
        """A key's partition is its hash modulo the number of partitions."""
        if not isinstance(request, AlterTopic) or not request.partitions:
            return None
        order = "a consumer can receive a key's new records before its older ones"
        return Caveat("key-order", f"Adding partitions moves keys to other partitions, so {order}")

    def change_status(self, request: Record) -> ChangeStatus | None:
        """Return how far an administrative request has come, according to the newest metadata."""
        return status_of(self, request)

    # ------------------------------------------------------------ shards, and why they are down

    @classmethod
    def shards_of(cls, timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
        """Return the names of the partitions needed by a request that the client has just started."""
        return partitions_of(timeline, client, request_id, command)

    @classmethod
    def topic_in(cls, command: Record) -> str:
        """Return the topic of a single record, or of the first of several."""
        first = next(iter(getattr(command, "records", ())), command)
        return getattr(first, "topic", "")

    @classmethod
    def topic_of(cls, shard: str) -> str:
        """Return the topic of a partition such as `orders/3`."""
        return shard.rpartition("/")[0]

    @property
    def shards(self) -> Collection[str]:
        """The names of all partitions, except those of internal topics."""
        return [write_partition(record.partition) for record in self.partitions]

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        """Return the cause for each partition that cannot serve reads (or writes)."""
        return down_partitions(self, is_read)

    @classmethod
    def held_up(cls, timeline: Past, contacts: Mapping[str, str], down: Collection[str]) -> Mapping[str, Cause]:
        """Return the partitions that are not `down`, but whose writes wait for a cause visible only in the clients."""
        return held_up_partitions(timeline, contacts, down)

    @classmethod
    def inputs(cls, machine: Any) -> object:
        """Return the cache key for `why_down` and `unavailabilities`.

        Leaders and in-sync replicas change with a broker's metadata. A client's group is in the key because commits
        count as unavailable only for a group that has members.
        """
        if isinstance(machine, BrokerMachine):
            state = machine.state
            controller_epoch = state.active.epoch  # 0 unless this node is the active controller.
            return controller_epoch, state.image.offset, state.incarnation, state.is_shut_down, len(state.stalled)
        client = getattr(machine, "client", machine)  # A workload wraps its client.
        if isinstance(client, BrokerClient):
            return client.consumer.group, bool(client.consumer.state_word)
        return None

    @property
    def contacts(self) -> Mapping[str, str]:
        """The leader of each partition that has one, by the partition's name."""
        return {write_partition(record.partition): record.leader for record in self.partitions if record.leader}

    def unavailabilities(self) -> list[Unavailability]:
        """Return the work that the brokers cannot do for any client."""
        return AllPartitions(self.timeline).unavailabilities()

    def servers_of(self, shard: str) -> list[str]:
        """Return the brokers that a write waits for: the leader, and with acks=all every in-sync replica.

        The shard `WHOLE` stands for any partition. If no such broker is known, the result has all servers.
        """
        positions = self._server_positions
        needed = positions.keys() & self._needed_brokers.get(shard, ())
        return sorted(needed, key=positions.__getitem__) or list(positions)

    @cached_property
    def _server_positions(self) -> dict[str, int]:
        return {name: position for position, name in enumerate(self.servers.names)}

    @cached_property
    def _needed_brokers(self) -> dict[str, Collection[str]]:
        """The brokers that a write waits for according to the metadata, by shard and for `WHOLE`."""
        needed: dict[str, Collection[str]] = {}
        for record in self.partitions:
            shard = write_partition(record.partition)
            needed[shard] = record.in_sync_replicas if self.waits_for_replicas(record) else (record.leader,)
        needed[WHOLE] = {name for names in needed.values() for name in names}
        return needed

    @classmethod
    def protocol_bottlenecks(cls, timeline: Past) -> Iterable[Bottleneck]:
        """Return the in-sync followers whose fetches a leader is waiting for."""
        return awaited_fetches(timeline)

    @property
    def spare_replicas(self) -> int:
        """Zero, because a write waits for all the `servers_of` its partition."""
        return 0

    @property
    def client_timeout(self) -> str:
        """The name of the setting for how long a client waits for an unresponsive broker."""
        return "client.request_timeout"

    @classmethod
    def tries_of(cls, client: Any) -> Iterable[int]:
        """Return the number of attempts for each batch that the client's producer has not finished."""
        if not isinstance(client, BrokerClient):
            return ()
        return [batch.tries for batch in client.producer.accumulator.unfinished if not batch.is_done]

    # ------------------------------------------------------------ health

    @property
    def status(self) -> Status:
        """The health of the service. Of several problems, only the first one below is reported."""
        if not any(map(self.servers.runs, self.states)):
            if full := list(filter(self.servers.is_out_of_space, self.states)):
                return Status(Health.DOWN, "no broker can write", f"{self.servers.absence(full)}.")
            return Status(Health.DOWN, "no brokers running", "No broker is running.")

        has_no_metadata = not self.image.active_brokers() and not self.partitions
        if has_no_metadata and any(map(self.reaches_majority, self.states)):
            verb = "waiting for" if self.settings.separate_controllers else "electing"
            sentence = f"The brokers are {verb} a controller and will register with it."
            return Status(Health.DOWN, "starting", sentence, episode="start")
        if self.diverged:
            sentence = (
                f"{they(self.diverged, 'has', 'have', most=3)} metadata that the controller {self.leader} has lost."
            )
            return Status(Health.DEGRADED, "metadata differ", sentence)

        # Each of these returns None if its problem is absent. `_failover_status` must come first, because
        # `_rebalance_status` requires a working controller.
        return (
            self._failover_status()
            or self._unavailability_status()
            or self._producer_status()
            or self._rebalance_status()
            or self._reassignment_status()
            or self.hindered_consumers()
            or self._under_replication_status()
            or self._controller_quorum_status()
            or self._consumer_lag_status()
            or Status(Health.OK, "healthy", self._healthy_sentence())
        )

    @property
    def health(self) -> Health:
        """The health of the `status`, without the search for the first problem while a replica is plainly missing."""
        is_replica_missing = self.gone or self.under_replicated()
        if is_replica_missing and any(map(self._can_commit, self.partitions)):
            return Health.DEGRADED
        return self.status.health

    def _can_commit(self, record: PartitionRecord) -> bool:
        """Return whether the partition has a working leader, which reaches enough in-sync replicas for acks=all."""
        if not self.servers.runs(record.leader) or record.leader in self.restarting:
            return False
        return len(record.in_sync_replicas) >= self.needed(record) and not self.awaited(record)

    @property
    def _stuck_headline(self) -> str:
        """A headline that counts the stuck partitions and names their problem, such as `2 of 6 leaderless`."""
        problem = "blocked" if self.blocked() else "below minimum"
        if self.leader and not self.unfenced and len(self.leaderless()) == len(self.stuck):
            problem = "leaderless"
        running = list(filter(self.servers.runs, self.servers.names))
        if self.blocked() and len(self.stuck) < len(self.partitions) and self.servers.are_hindered(running):
            return "some writes blocked"  # A slow link or disk may block more partitions than are counted.
        return f"{len(self.stuck)} of {len(self.partitions)} {problem}"

    @property
    def _incident_health(self) -> Health:
        """The health during an incident: down if no partition takes writes, and otherwise degraded."""
        if self.unwritable and len(self.unwritable) == len(self.partitions):
            return Health.DOWN
        return Health.DEGRADED

    def _failover_status(self) -> Status | None:
        """Return the status while the controller is missing or isolated, or has not yet fenced a failed broker."""
        if self.leader and not self.unfenced and not self.is_controller_unheard:
            return None
        health = self._incident_health
        headline = self._stuck_headline if self.stuck else "no controller"
        if self.is_controller_unheard:
            return Status(health, headline, f"The controller {self.leader} cannot reach any broker.")
        if self.leader:
            if not self.stuck:
                headline = self.servers.short_absence(self.gone)
            return self._fencing_status(health, headline)

        eligible = [name for name in self.states if self.reaches_majority(name)]
        if not eligible:
            return Status(health, headline, f"No controller has a majority of the voters ({listed(self.voters)}).")
        due, _ = self.servers.first_timer("metadata election", eligible)
        return Status(health, headline, "The brokers have no working controller.", episode="fail-over", due=due)

    def _fencing_status(self, health: Health, headline: str) -> Status:
        """Return the status while a working controller has not yet fenced a broker that is gone."""
        # Unlike `self.servers`, the timeline's view counts a controller with a full disk as running. It still works,
        # because it commits on the disks of the others.
        hears = self.timeline.servers.hears
        silent = [name for name in self.unfenced if not (self.servers.runs(name) and hears(self.leader, name))]
        if not silent:  # Their heartbeats still arrive, so there is no session expiry to count down to.
            return Status(health, headline, f"The controller {self.servers.gap(self.leader, *self.unfenced)}.")

        # Report the session that expires first.
        controller = self.states[self.leader]
        timeout = self.settings.broker_session_timeout
        last_contact, broker = min((controller.active.contact.get(name, controller.now), name) for name in silent)
        sentence, due = self.servers.describe_session_timer(
            role="Controller", name=self.leader, awaited=broker, deadline=last_contact + timeout, timeout=timeout
        )
        return Status(health, headline, sentence, episode="fail-over", due=due)

    def _unavailability_status(self) -> Status | None:
        """Return the status while partitions are stuck, or a fenced broker still acts as a leader."""
        if leaderless := self.leaderless():
            return self._leaderless_status(leaderless)

        if blocked := self.blocked():
            leader = blocked[0].leader
            awaited = self.awaited(blocked[0])
            same_cause = [record for record in blocked if record.leader == leader and self.awaited(record) == awaited]
            sentence = f"{self.servers.gap(leader, *awaited)}, which blocks {self.listed(same_cause)}."
            return Status(self._incident_health, self._stuck_headline, sentence, episode="repair")

        if below_minimum := self.too_few():
            sentence = f"Writes (acks=all) to {self.listed(below_minimum)} need more in-sync replicas."
            if any(group.cannot_rebalance for group in self.groups.values()):
                sentence = "Writes (acks=all) and the rebalance need more in-sync replicas."
            episode = "repair" if self.recovering(below_minimum) else ""
            return Status(self._incident_health, self._stuck_headline, sentence, episode)

        if self.zombies:
            return Status(Health.DEGRADED, "a leader is fenced", self.zombie_sentence([*self.zombies]))
        return None

    def _leaderless_status(self, leaderless: list[PartitionRecord]) -> Status:
        """Return a status that explains why these partitions have no leader."""
        if self.restarting:
            sentence = f"{they(self.restarting, 'has', 'have', most=2)} restarted and must register before leading."
            return Status(self._incident_health, self._stuck_headline, sentence, episode="fail-over")

        in_sync: set[str] = set()
        for record in leaderless:
            in_sync.update(record.in_sync_replicas)
        if returned := sorted(in_sync.difference(self.gone)):
            sentence = f"The controller has not unfenced {listed(returned, most=3)} yet."
        else:
            sentence = f"No in-sync replica can lead {self.listed(leaderless)} now."
        return Status(self._incident_health, self._stuck_headline, sentence)

    def _producer_status(self) -> Status | None:
        """Return the status while a producer has records that it cannot deliver.

        This is checked per client, so that the successes of other clients and partitions do not hide it.
        """
        for name in filter(self.servers.runs, self.servers.clients):
            client = client_of(self.world, name, self.service)
            if client is None:
                continue
            if client.producer.has_unfinished and not self.partitions:
                return Status(Health.DEGRADED, "no topic", f"{name} is trying to write, but no topic exists.")
            for partition in dict.fromkeys(batch.partition for batch in client.producer.accumulator.unfinished):
                record = self.image.partitions.get(partition)
                if record is not None and record.leader and not self.servers.talk(name, record.leader):
                    sentence = f"{self.servers.gap(name, record.leader)}, the leader of {self.names([partition])}."
                    return Status(Health.DEGRADED, "a producer is waiting", sentence)
        return None

    def _lacks_coordinator(self, group: str) -> bool:
        """Return whether the internal partition that stores this group exists and has no leader.

        This requires a working controller. `status` ensures that by trying `_failover_status` first.
        """
        home = partition_of(self.states[self.leader], GROUP, group)
        return home is not None and home in self.image.partitions and not self.image.partitions[home].leader

    def _rebalance_status(self) -> Status | None:
        """Return the status while a group is rebalancing, or a running consumer is not a stable member."""
        for group in self.groups.values():
            if status := group.rebalance():
                return status
        for client, (phase, group_name) in self.consumers.items():
            if self.servers.runs(client) and (status := self._consumer_status(client, phase, group_name)):
                return status
        return None

    def _consumer_status(self, client: str, phase: str, group_name: str) -> Status | None:
        """Return what keeps one consumer from reading in its group. `phase` is "joining", "syncing" or "stable"."""
        group = self.groups.get(group_name)
        if group and not self.servers.talk(client, group.coordinator):
            sentence = f'{self.servers.gap(client, group.coordinator)}, the coordinator of "{group_name}".'
            return Status(Health.DEGRADED, "a consumer is waiting", sentence)
        if not group and self._lacks_coordinator(group_name):
            sentence = f'The group "{group_name}" has no coordinator: its log has no leader.'
            return Status(Health.DEGRADED, "no coordinator", sentence)
        if phase == "syncing" and group and client in group.members:
            sentence = f'The members of "{group_name}" are receiving their partitions.'
            return Status(Health.DEGRADED, "group is rebalancing", sentence, episode="rebalance")
        if phase != "stable":
            sentence = f'{client} is waiting to join "{group_name}".'
            return Status(Health.DEGRADED, "a consumer is waiting", sentence, episode="rebalance")
        return None

    def _reassignment_status(self) -> Status | None:
        """Return the status while partitions are being reassigned."""
        moving = self.moving()
        if not moving:
            return None
        if obstacle := self._reassignment_obstacle(moving):
            return Status(Health.DEGRADED, "reassignment is stuck", f"The reassignment is blocked: {obstacle}.")

        catching_up: list[str] = []
        for record in moving:
            catching_up += [name for name in record.adding if name not in record.in_sync_replicas]
        if catching_up:
            sentence, progress = self._copy_progress(min(catching_up), moving)
        else:
            sentence = f"Moving {self.listed(moving)} needs more in-sync replicas."
            progress = None
        headline = f"moving {counted(len(moving), 'partition')}"
        return Status(Health.DEGRADED, headline, sentence, episode="reassignment", progress=progress)

    def move_blockers(self, record: PartitionRecord) -> list[str]:
        """Return the target replicas of a move that are missing, or that are new and unreachable from the leader."""
        targets = [name for name in record.replicas if name not in record.removing]
        unreached = [name for name in record.adding if not self.servers.talk(record.leader, name)]
        return [name for name in targets if name in self.gone or name in unreached]

    def _reassignment_obstacle(self, moving: list[PartitionRecord]) -> str:
        """Return a clause about a missing broker or a cut link that blocks these moves; empty if there is none."""
        targets: set[str] = set()
        for record in moving:
            targets.update(name for name in record.replicas if name not in record.removing)
        absent = [name for name in self.gone if name in targets]
        if absent:
            return self.servers.absence(absent)

        for record in moving:
            for name in record.adding:
                if not self.servers.talk(record.leader, name):
                    return self.servers.gap(name, record.leader)
        return ""

    def _copy_progress(self, broker: str, moving: list[PartitionRecord]) -> tuple[str, float | None]:
        """Return a sentence about a broker's new replicas, and the fraction copied (None if they have no records)."""
        leaders = {record.partition: record.leader for record in moving if broker in record.adding}
        copied = total = 0
        for partition, leader in leaders.items():
            start = self.start_of(partition, leader)
            copied += max(0, self.end_of(partition, broker) - start)
            total += max(0, self.end_of(partition, leader) - start)

        if copied < total:
            sentence = f"{broker} is copying {self.names(leaders)}: {copied} of {counted(total, 'record')}."
        else:
            sentence = f"{broker} is not listed as in sync yet."
        fraction = min(1.0, copied / total) if total else None
        return sentence, fraction

    def hindered_consumers(self) -> Status | None:
        """Return the status while a group lags because a member cannot fetch from a leader; otherwise None."""
        for group in self.groups.values():
            if not group.is_behind:
                continue
            if cause := group.why_blocked(self.shard_leaders, self.names):
                return Status(Health.DEGRADED, "consumers lagging", cause)
        return None

    def _under_replication_status(self) -> Status | None:
        """Return the status while a replica is out of sync or a broker is gone, although writes can commit."""
        partitions = self.under_replicated()
        if not partitions:
            if not self.gone:
                return None
            return Status(Health.DEGRADED, self.servers.short_absence(self.gone), f"{self.servers.absence(self.gone)}.")

        headline = f"{len(partitions)} under-replicated"
        links: list[tuple[str, str]] = []  # From a leader to an out-of-sync follower that tries to fetch.
        stalled: set[str] = set()
        for record in partitions:
            recovering = self.recovering([record])
            links += [(record.leader, name) for name in self.out_of_sync([record]) if name in recovering]
            stalled.update(self.stalled(record))

        catching_up = sorted({follower for leader, follower in links if self.servers.talk(leader, follower)})
        if catching_up:
            sentence = f"{they(catching_up, 'is', 'are', most=3)} out of sync for at least one partition."
            return Status(Health.DEGRADED, headline, sentence, episode="repair")
        if links:
            leader, follower = links[0]
            return Status(Health.DEGRADED, headline, f"{self.servers.gap(leader, follower)}, which is not in sync.")
        if stalled:
            sentence = f"{they(sorted(stalled), 'has', 'have', most=3)} been out of sync from the start."
            return Status(Health.DEGRADED, headline, sentence)
        absence = self.servers.absence(self.out_of_sync(partitions))
        return Status(Health.DEGRADED, headline, f"Enough replicas are in sync, but {absence}.")

    def _controller_quorum_status(self) -> Status | None:
        """Return the status while a separate controller is unreachable, or does not know the active one yet."""
        if absent := self.absent_controllers:
            sentence = f"The controllers have a majority, but {self.servers.absence(absent)}."
            return Status(Health.DEGRADED, self.servers.short_absence(absent), sentence)
        newcomers = [name for name, state in self.states.items() if not state.is_broker and not state.controller]
        if newcomers:
            sentence = f"{they(newcomers, 'has', 'have', most=3)} not heard from the active controller yet."
            return Status(Health.DEGRADED, "controller is joining", sentence, episode="repair")
        return None

    def _consumer_lag_status(self) -> Status | None:
        """Return the status of the first group that has a backlog."""
        for group in self.groups.values():
            if status := group.backlog():
                return status
        return None

    def _healthy_sentence(self) -> str:
        if not self.partitions:
            return "The brokers are up, and there is no topic."
        return "All replicas are listed as in sync."

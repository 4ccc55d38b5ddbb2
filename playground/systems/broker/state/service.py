"""The brokers and their partitions at one moment, and the health that follows from them."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cached_property
from typing import Any

from algorithms.broker.client.outcomes import ABORTED
from algorithms.broker.discovery import GROUP, partition_of
from algorithms.broker.groups.coordinator import stored_in
from algorithms.broker.groups.group import Group
from algorithms.broker.image import Image
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.records import RecordBatch
from algorithms.broker.state import State
from algorithms.broker.topics import INTERNAL, OFFSETS_TOPIC, TopicPartition
from algorithms.machine import Record, counted
from playground.status.state import WHOLE, Heading, Leader, Member, Past, ServiceState
from playground.status.values import Health, Status
from playground.status.words import listed, they
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.lookup import (
    brokers,
    client_of,
    controllers,
    group_and_coordinator,
    has_restarted,
    saved_batches,
    saved_start,
)
from playground.systems.broker.state.brokers import Brokers
from playground.systems.broker.state.causes import down_partitions
from playground.systems.broker.state.groups import GroupState
from playground.systems.broker.state.settling import unrest
from playground.systems.broker.state.shards import partitions_of

LONGEST_LIST = 25
"""Characters. A sentence has no room for more names of partitions."""


class BrokerState(ServiceState):
    """The service's leader is the active controller, and its shards are the partitions of the users' topics.

    The metadata lag behind a fault, so the state also says which brokers are really `gone`. The service is degraded
    while a partition lacks its leader or a replica, or a group does not read it.
    """

    title, term_noun = "the broker", "epoch"
    has_leaders = has_shards = True
    shard_noun = "partition"
    blocking, background = ("poll",), ("poll", "commit")
    refusals = (ABORTED,)
    servers: Brokers

    def __init__(self, timeline: Past) -> None:
        super().__init__(timeline)
        self.servers = Brokers(self.world, self.service, timeline.servers.clients)

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        return Heading("Broker", "Kafka")

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        return Member(leads=bool(machine.state.active.epoch)) if isinstance(machine, BrokerMachine) else None

    @classmethod
    def mark(cls, machine: BrokerMachine) -> object:
        """The active controller is the first to know new metadata."""
        state = machine.state
        return state.active.epoch and (state.active.epoch, state.image.offset)

    @cached_property
    def leaders(self) -> tuple[Leader, ...]:
        """The same brokers as selectors and faults mean, which have a world and no timeline."""
        return tuple(map(self.as_leader, controllers(self.world, self.service)))

    def as_leader(self, name: str) -> Leader:
        epoch = self.states[name].active.epoch
        return Leader(name, epoch, f"epoch {epoch}", self.reaches_majority(name))

    @cached_property
    def states(self) -> dict[str, State]:
        return brokers(self.world, self.service)

    @cached_property
    def image(self) -> Image:
        """The newest metadata. Brokers that have restarted have them only on their disks until a controller leads."""
        images = [state.image for name, state in self.states.items() if name not in self.diverged]
        if not self.leader and self.timeline.memory is not None:
            images.append(self.timeline.memory)
        return max(images, key=lambda image: image.offset, default=None) or Image()

    @cached_property
    def diverged(self) -> list[str]:
        """The brokers that have committed metadata which the controller lacks, as after a majority's disks are lost."""
        if not self.leader:
            return []
        own, epoch = self.states[self.leader].image, self.states[self.leader].active.epoch
        images = ((name, each.image) for name, each in self.states.items() if each.raft.current_term <= epoch)
        return [name for name, it in images if it.offset >= own.offset and it.brokers != own.brokers]

    @property
    def memory(self) -> Image:
        return self.image

    @cached_property
    def partitions(self) -> list[PartitionRecord]:
        """The partitions of the users' topics."""
        return [each for key, each in self.image.partitions.items() if key.topic not in INTERNAL]

    @cached_property
    def gone(self) -> list[str]:
        """The brokers that have shut down, or that the controller cannot talk to.

        If no controller can be elected, no side is the cluster.
        """
        servers, names = self.servers, [name for name in self.world.nodes if name in self.image.brokers]
        if self.leader:
            served = self._served_by(self.leader, names)
            return [name for name in names if name not in served or servers.is_shut_down(name)]
        if any(map(self.reaches_majority, self.states)):
            return servers.missing(names)
        return [name for name in names if not servers.runs(name)]

    @property
    def unfenced(self) -> list[str]:
        """The brokers that are gone, and that the metadata still count on."""
        return [name for name in self.gone if self.image.is_active(name)]

    def blocked_moves(self) -> tuple[str, ...]:
        """A reassignment ends when all the replicas that it adds are in sync (KIP-455)."""
        waiting: dict[tuple[str, ...], list[str]] = {}
        for record in self.partitions:
            lagging = (name for name in record.adding if name not in record.in_sync_replicas)
            if awaited := tuple(name for name in lagging if name in self.gone):
                waiting.setdefault(awaited, []).append(write_partition(record.partition))
        return tuple(
            f"the reassignment of {listed(partitions)} waits for {self.servers.awaited(awaited)}; "
            f"{self.servers.way_back(awaited)}, or: reassign {partitions[0]} cancel"
            for awaited, partitions in waiting.items()
        )

    @property
    def shard_leaders(self) -> dict[TopicPartition, str]:
        gone = self.gone if self.leader else self.servers.missing(list(self.image.brokers))
        return {each.partition: "" if each.leader in gone else each.leader for each in self.partitions}

    @property
    def voters(self) -> tuple[str, ...]:
        """The nodes that elect the controller."""
        return next((state.raft.configuration.voters for state in self.states.values()), ())

    @cached_property
    def ends(self) -> dict[TopicPartition, tuple[int, int]]:
        """Each partition's first offset, and the highest high watermark that lies within the leader's log."""
        last = self.timeline.progress_before(0)  # Records stay unread although the brokers that knew of them are down.
        found = {}
        for each in self.partitions:
            key, is_led = each.partition, self.acts_as_leader(each)
            up = {name: state.replicas[key] for name, state in self.states.items() if key in state.replicas}
            up = {name: it for name, it in up.items() if not self.image.is_deleted(key.topic, it.topic_id)}
            start = max(self.start_of(key, name) for name in ([each.leader] if is_led else up or each.replicas[:1]))
            end = max([0 if is_led else last.get(key, 0), *(it.high_watermark for it in up.values())])
            found[key] = start, min(end, self.end_of(key, each.leader)) if is_led else end
        return found

    @property
    def progress(self) -> dict[TopicPartition, int]:
        return {key: end for key, (_, end) in self.ends.items()}

    @cached_property
    def groups(self) -> dict[str, GroupState]:
        """Each group that has or had members, at the coordinator that the metadata name."""
        return {
            group.name: GroupState(self.timeline, self.servers, group, state, key, self.ends)
            for name, state in self.states.items()
            for key, groups in state.groups.coordinated.items()
            if groups and key in self.image.partitions and self.image.partitions[key].leader == name
            for group in groups.values()
            if group.members or group.generation
        }

    def uncoordinated(self) -> dict[str, Group]:
        """The groups that have no coordinator, as the next one will read them from their log."""
        found: dict[str, Group] = {}
        for record in self.image.of_topic(OFFSETS_TOPIC):
            if self.states and not self.acts_as_leader(record):
                logs = (self.batches(record.partition, name) for name in record.in_sync_replicas)
                log = max(filter(None, logs), key=lambda each: each[-1].next_offset, default=())
                found |= stored_in(next(iter(self.states.values())), log)
        return {name: group for name, group in found.items() if group.generation}

    def committed_lags(self, name: str) -> dict[TopicPartition, int] | None:
        """By partition: the readable records beyond a group's committed offset. None if there is no such group.

        It covers the partitions that members own or that have a committed offset. Where a coordinator or a leader is
        missing, the logs on the disks answer in its place.
        """
        found = group_and_coordinator(self.world, self.service, name)
        if (group := found[0] if found else self.uncoordinated().get(name)) is None:
            return None
        assigned = (partition for member in group.members.values() for partition in member.assignment)
        lags = {}
        for key in dict.fromkeys((*assigned, *group.offsets)):
            if key in self.image.partitions:
                start, end = self._readable(self.image.partitions[key])
                lags[key] = max(0, end - (group.offsets[key].offset if key in group.offsets else start))
        return lags

    def _readable(self, record: PartitionRecord) -> tuple[int, int]:
        """The first offset, and the end of what the leader hands out, or else of what the `keeper_of` has."""
        key = record.partition
        if self.acts_as_leader(record):
            replica = self.states[record.leader].replicas[key]
            return replica.log.start_offset, replica.last_stable_offset
        keeper = self.keeper_of(record)
        batches, start = self.batches(key, keeper), self.start_of(key, keeper)
        return start, batches[-1].next_offset if batches else start

    def keeper_of(self, record: PartitionRecord) -> str:
        """The broker whose log stands for the partition: its leader, or else the in-sync one with the longest log."""
        if self.acts_as_leader(record):
            return record.leader

        def end(name: str) -> int:
            return next((batch.next_offset for batch in self.batches(record.partition, name)[-1:]), 0)

        return max(record.in_sync_replicas or record.eligible_leader_replicas or record.replicas, key=end)

    @cached_property
    def consumers(self) -> dict[str, tuple[str, str]]:
        """The state and the group of each client that wants to read in a group."""
        clients = {name: client_of(self.world, name, self.service) for name in self.servers.clients}
        consumers = {name: each.consumer for name, each in clients.items() if each is not None and each.consumer.group}
        return {name: (each.state_word, each.group) for name, each in consumers.items() if each.state_word}

    @property
    def behind(self) -> tuple[str, ...]:
        return tuple(name for name, group in self.groups.items() if group.is_behind)

    @property
    def unsettled(self) -> str:
        return unrest(self.world, self.service)

    def reaches_majority(self, name: str) -> bool:
        """Whether this broker votes on the metadata, and can talk to a majority of those that do."""
        voters = self.states[name].raft.configuration.voters
        reached = (
            self._served_by(name, voters) if self.states[name].active.epoch else self.servers.reached(name, voters)
        )
        return name in voters and 2 * len(reached) > len(voters)

    def _served_by(self, controller: str, names: Iterable[str]) -> list[str]:
        """A controller goes on with a full disk, since it commits on the disks of the others."""
        return list(filter(self.servers.runs, self.timeline.servers.reached(controller, names)))

    def acts_as_leader(self, record: PartitionRecord) -> bool:
        """Whether the broker that the metadata name has taken up the leadership."""
        replica = self.states[record.leader].replicas.get(record.partition) if record.leader in self.states else None
        return replica is not None and replica.leading is not None

    @cached_property
    def restarting(self) -> list[str]:
        """The brokers that the metadata still name as leaders, but that have restarted and lead nothing."""
        named = sorted({each.leader: None for each in self.partitions if each.leader in self.states})
        return [name for name in named if has_restarted(self.states[name], self.image)]

    @cached_property
    def zombies(self) -> dict[TopicPartition, str]:
        """By partition without a leader in the metadata: a fenced one that still commits, with its own followers."""
        return {
            each.partition: name
            for each in self.partitions
            for name in (() if each.leader else each.replicas)
            if name in self.states and (own := self.states[name].leading(each.partition)) and own.leading
            if len(in_sync := own.leading.in_sync_replicas) >= self.needed(each)
            and len(self.servers.reached(name, in_sync)) == len(in_sync)
        }

    def zombie_sentence(self, keys: Sequence[TopicPartition]) -> str:
        """It names the first of these `zombies`."""
        name = self.zombies[keys[0]]
        led = self.names(key for key in keys if self.zombies[key] == name)
        return f"{name} is fenced, but still acts as the leader of {led}."

    def leaderless(self) -> list[PartitionRecord]:
        """The partitions that have no leader, or one that does not run or has restarted."""
        found = (each for each in self.partitions if each.partition not in self.zombies)
        return [each for each in found if not self.servers.runs(each.leader) or each.leader in self.restarting]

    def awaited(self, record: PartitionRecord) -> list[str]:
        """The in-sync replicas that the partition's leader cannot talk to. A new record needs them to commit."""
        return [name for name in record.in_sync_replicas if not self.servers.talk(record.leader, name)]

    def blocked(self) -> list[PartitionRecord]:
        """The partitions that are leaderless, or wait for a replica that is out of reach."""
        leaderless = {each.partition for each in self.leaderless()}
        return [
            each for each in self.partitions if each.partition in leaderless or (each.leader and self.awaited(each))
        ]

    def under_replicated(self) -> list[PartitionRecord]:
        """The partitions that lack an in-sync replica, apart from those that a reassignment adds."""
        return [it for it in self.partitions if len(it.in_sync_replicas) < len(it.replicas) and self.out_of_sync([it])]

    def out_of_sync(self, partitions: Iterable[PartitionRecord]) -> list[str]:
        """The brokers whose replicas of these partitions are not in sync."""
        return sorted({name for it in partitions for name in {*it.replicas} - {*it.in_sync_replicas, *it.adding}})

    def too_few(self) -> list[PartitionRecord]:
        """The partitions that refuse writes with acks=all, because too few of their replicas are in sync."""
        thin = (each for each in self.under_replicated() if each.partition not in self.zombies)
        return [each for each in thin if len(each.in_sync_replicas) < self.needed(each)]

    def needed(self, record: PartitionRecord) -> int:
        """The in-sync replicas without which the partition refuses writes with acks=all."""
        image = self.states[record.leader].image if self.acts_as_leader(record) else self.image
        own = topic.config.min_insync_replicas if (topic := image.topics.get(record.partition.topic)) else None
        return min(len(record.replicas), int(own or self.settings.min_insync_replicas))

    @property
    def has_stuck_shards(self) -> bool:
        return bool(self._stuck) or not self.partitions

    @property
    def is_starved(self) -> bool:
        """Whether no new record becomes readable. Too few in-sync replicas stop only writes with acks=all."""
        return len(self._stuck if self.timeline.spec.client.acks == "all" else self.blocked()) == len(self.partitions)

    def moving(self) -> list[PartitionRecord]:
        """The partitions that are being reassigned."""
        return [each for each in self.partitions if each.adding or each.removing]

    def end_of(self, partition: TopicPartition, broker: str) -> int:
        """The end of this broker's log of the partition; 0 if it has none."""
        replica = self.states[broker].replicas.get(partition) if broker in self.states else None
        return replica.log.end_offset if replica is not None else 0

    def start_of(self, partition: TopicPartition, broker: str) -> int:
        """The first offset that this broker has not deleted. Its `batches` may begin earlier."""
        if broker in self.states and partition in self.states[broker].replicas:
            return self.states[broker].replicas[partition].log.start_offset
        return saved_start(self.world, self.service, broker, partition)

    def records_of(self, partition: TopicPartition, broker: str) -> int:
        """How many records deletion and compaction have left in this broker's log."""
        start, batches = self.start_of(partition, broker), self.batches(partition, broker)
        return sum(len(each.records) - bisect_left(each.offsets(), start) for each in batches)

    def batches(self, partition: TopicPartition, broker: str) -> Sequence[RecordBatch]:
        """This broker's log of the partition: from its memory, or from its disk if it is down."""
        if broker in self.states and partition in self.states[broker].replicas:
            return self.states[broker].replicas[partition].log.batches
        return saved_batches(self.world, self.service, broker, partition)

    def names(self, partitions: Iterable[TopicPartition]) -> str:
        """`p2 and p4` while there is one topic, else `orders/2 and orders/4`; `7 partitions` if that gets long."""
        is_alone = sum(topic not in INTERNAL for topic in self.image.topics) == 1
        names = [f"p{each.partition}" if is_alone else f"{each.topic}/{each.partition}" for each in sorted(partitions)]
        text = listed(names, len(names))
        return text if len(text) <= LONGEST_LIST or len(names) == 1 else f"{len(names)} partitions"

    def listed(self, records: Sequence[PartitionRecord]) -> str:
        """The `names` of these partitions."""
        return self.names(each.partition for each in records)

    # ------------------------------------------------------------ shards, and why they are down

    @classmethod
    def shards_of(cls, timeline: Past, client: str, request_id: int, command: Record) -> tuple[str, ...]:
        return partitions_of(timeline, client, request_id, command)

    @property
    def shards(self) -> Collection[str]:
        return [write_partition(each.partition) for each in self.partitions]

    def down_shards(self, is_read: bool) -> Mapping[str, str]:
        return down_partitions(self, is_read)

    def servers_of(self, shard: str) -> list[str]:
        """A write waits for the leader, and with acks=all for each in-sync replica."""
        records = (each for each in self.partitions if shard in (WHOLE, write_partition(each.partition)))
        needs_all = self.timeline.spec.client.acks == "all"
        needed = {name for each in records for name in (each.in_sync_replicas if needs_all else (each.leader,))}
        return [name for name in self.servers.names if name in needed] or self.servers.names

    @property
    def client_timeout(self) -> str:
        return "client.request_timeout"

    @cached_property
    def can_fail_over(self) -> bool:
        """Whether a controller works, or can be elected."""
        return bool(self.leader) or any(map(self.reaches_majority, self.states))

    # ------------------------------------------------------------ health

    @property
    def status(self) -> Status:
        if not any(map(self.servers.runs, self.states)):
            if full := list(filter(self.servers.is_out_of_space, self.states)):
                return Status(Health.DOWN, "no broker can write", f"{self.servers.absence(full)}.")
            return Status(Health.DOWN, "no broker runs", "No broker is running.")
        if not self.image.active_brokers() and not self.partitions and any(map(self.reaches_majority, self.states)):
            return Status(Health.DOWN, "starting", "The brokers elect a controller and register with it.", "start")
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
            or next(filter(None, (each.backlog() for each in self.groups.values())), None)
            or Status(Health.OK, "healthy", self._calm())
        )

    @cached_property
    def _stuck(self) -> set[TopicPartition]:
        """The partitions in which no write with acks=all can commit."""
        return {each.partition for each in (*self.blocked(), *self.too_few())}

    @property
    def _stuck_headline(self) -> str:
        """It counts all partitions that are stuck, and names their trouble if they share it."""
        why = "held up" if self.blocked() else "below minimum"
        if self.leader and not self.unfenced and len(self.leaderless()) == len(self._stuck):
            why = "leaderless"
        running = list(filter(self.servers.runs, self.servers.names))
        if why == "held up" and len(self._stuck) < len(self.partitions) and self.servers.are_hindered(running):
            return "some writes held up"  # A slow link or disk may hold up more than those that can be counted.
        return f"{len(self._stuck)} of {len(self.partitions)} {why}"

    @property
    def _health(self) -> Health:
        """Of a service in trouble. Unless producers wait for all replicas, any leader goes on acknowledging."""
        refusing = self._stuck if self.timeline.spec.client.acks == "all" else self.leaderless()
        return Health.DOWN if 0 < len(refusing) == len(self.partitions) else Health.DEGRADED

    def _fail_over(self) -> Status | None:
        if self.leader and not self.unfenced:
            return None
        health = self._health
        headline = self._stuck_headline if self._stuck else "no controller"
        if self.leader:
            headline = headline if self._stuck else self.servers.short_absence(self.gone)
            hears = self.timeline.servers.hears
            silent = [name for name in self.unfenced if not (self.servers.runs(name) and hears(self.leader, name))]
            if not silent:
                return Status(health, headline, f"The controller {self.servers.gap(self.leader, *self.unfenced)}.")
            own, timeout = self.states[self.leader], self.settings.broker_session_timeout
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
            sentence, episode = f"No in-sync replica can lead {self.listed(lost)} now.", ""
            if self.restarting:
                who = they(self.restarting, "has", "have", 2)
                sentence, episode = f"{who} restarted, and must register before leading.", "fail-over"
            elif back := sorted({name for each in lost for name in each.in_sync_replicas} - {*self.gone}):
                sentence = f"The controller has not taken {listed(back, 3)} back yet."
            return Status(self._health, self._stuck_headline, sentence, episode)
        if blocked := self.blocked():
            leader, awaited = blocked[0].leader, self.awaited(blocked[0])
            alike = [each for each in blocked if (each.leader, self.awaited(each)) == (leader, awaited)]
            sentence = f"{self.servers.gap(leader, *awaited)}, which holds up {self.listed(alike)}."
            return Status(self._health, self._stuck_headline, sentence, "repair")
        if short := self.too_few():
            sentence = f"A safe write to {self.listed(short)} needs more in-sync replicas."
            if any(each.cannot_rebalance for each in self.groups.values()):
                sentence = "Safe writes and the rebalance need more in-sync replicas."
            episode = "repair" if any(name not in self.gone for name in self.out_of_sync(short)) else ""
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
                return Status(Health.DEGRADED, "no topic", f"{name} wants to write, but no topic exists.")
            for key in dict.fromkeys(each.partition for each in client.producer.accumulator.unfinished):
                record = self.image.partitions.get(key)
                if record is not None and record.leader and not self.servers.talk(name, record.leader):
                    sentence = f"{self.servers.gap(name, record.leader)}, the leader of {self.names([key])}."
                    return Status(Health.DEGRADED, "a producer waits", sentence)
        return None

    def _lacks_coordinator(self, group: str) -> bool:
        key = partition_of(self.states[self.leader], GROUP, group)
        return key is not None and key in self.image.partitions and not self.image.partitions[key].leader

    def _rebalance(self) -> Status | None:
        if found := next(filter(None, (each.rebalance() for each in self.groups.values())), None):
            return found
        for client, (word, name) in self.consumers.items():
            if not self.servers.runs(client):
                continue
            if (group := self.groups.get(name)) and not self.servers.talk(client, group.coordinator):
                sentence = f'{self.servers.gap(client, group.coordinator)}, the coordinator of "{name}".'
                return Status(Health.DEGRADED, "a consumer waits", sentence)
            if not group and self._lacks_coordinator(name):
                sentence = f'The group "{name}" has no coordinator: its own log has no leader.'
                return Status(Health.DEGRADED, "no coordinator", sentence)
            if word == "syncing" and group and client in group.members:
                sentence = f'The members of "{name}" receive their partitions.'
                return Status(Health.DEGRADED, "group rebalances", sentence, "rebalance")
            if word != "stable":
                return Status(Health.DEGRADED, "a consumer waits", f'{client} waits to join "{name}".', "rebalance")
        return None

    def _reassignment(self) -> Status | None:
        if not (moving := self.moving()):
            return None
        pairs = [(each, name) for each in moving for name in each.adding]
        keepers = {name: None for each in moving for name in each.replicas if name not in each.removing}
        cut = [self.servers.gap(name, each.leader) for each, name in pairs if not self.servers.talk(each.leader, name)]
        if (absent := [name for name in self.gone if name in keepers]) or cut:
            sentence = f"The reassignment waits, as {self.servers.absence(absent) if absent else cut[0]}."
            return Status(Health.DEGRADED, "reassignment is stuck", sentence)
        sentence, progress = f"Moving {self.listed(moving)} needs more in-sync replicas.", None
        if taker := min((name for each, name in pairs if name not in each.in_sync_replicas), default=""):
            own = {each.partition: each.leader for each, name in pairs if name == taker}
            copied = sum(max(0, self.end_of(key, taker) - self.start_of(key, own[key])) for key in own)
            records = sum(max(0, self.end_of(*each) - self.start_of(*each)) for each in own.items())
            sentence = f"{taker} does not count as in sync yet."
            if copied < records:
                sentence = f"{taker} copies {self.names(own)}: {copied} of {counted(records, 'record')}."
            progress = min(1.0, copied / records) if records else None
        headline = f"moving {counted(len(moving), 'partition')}"
        return Status(Health.DEGRADED, headline, sentence, "reassignment", progress=progress)

    def hindered_consumers(self) -> Status | None:
        """None unless a group is behind because a member cannot fetch from a leader."""
        causes = (each.hindrance(self.shard_leaders, self.names) for each in self.groups.values() if each.is_behind)
        return next((Status(Health.DEGRADED, "consumers lag", cause) for cause in causes if cause), None)

    def _at_risk(self) -> Status | None:
        if thin := self.under_replicated():
            headline = f"{len(thin)} under-replicated"
            pairs = [(each.leader, name) for each in thin for name in self.out_of_sync([each]) if name not in self.gone]
            if pairs and not any(self.servers.talk(*each) for each in pairs):
                return Status(Health.DEGRADED, headline, f"{self.servers.gap(*pairs[0])}, which is not in sync.")
            if back := sorted({name for leader, name in pairs if self.servers.talk(leader, name)}):
                sentence = f"{they(back, 'is', 'are', 3)} out of sync in some partition."
                return Status(Health.DEGRADED, headline, sentence, "repair")
            absence = self.servers.absence(self.out_of_sync(thin))
            return Status(Health.DEGRADED, headline, f"Enough replicas are in sync, but {absence}.")
        if self.gone:
            return Status(Health.DEGRADED, self.servers.short_absence(self.gone), f"{self.servers.absence(self.gone)}.")
        return None

    def _calm(self) -> str:
        if not self.partitions:
            return "The brokers are up, and there is no topic."
        return "All replicas count as in sync."

"""Builds the brokers' section of a run's report, and records the history that the section needs.

A session attaches a `BrokerLedger` to the simulation. The ledger observes the clients' *turns* (a turn is one machine's
handling of one event), and records which records were acknowledged and how long rebalances interrupted consumption.
`section_of` combines that with the brokers' current state into `BrokerFacts`, and formats them as text.

A record is acknowledged when its client receives `Produced`, or when its transaction commits. The leaders' logs
determine whether it still exists, so that is unknown while a partition has no running leader. Times are simulated
microseconds, unaffected by the nodes' clock errors.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from algorithms.broker import rules
from algorithms.broker.client.consumer import Consumer
from algorithms.broker.commands import (
    ExternalProduce,
    Produced,
    ProduceRecord,
    ProduceRecords,
    Transact,
)
from algorithms.broker.groups.group import Group
from algorithms.broker.records import RecordBatch, batch_size
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.machine import Answer, Asked, Invoke, Note, Record, counted
from algorithms.units import MS, SECOND
from nodes.observation import Crashed, Injected, Observation, Turn
from nodes.world import World
from playground.io.amounts import write_bytes, write_duration
from playground.io.packed_list import PackedList
from playground.session.plugin.system import Section
from playground.status.timeline import Timeline
from playground.systems.broker import lookup
from playground.systems.broker.checks.lost_records import acknowledged_by
from playground.systems.broker.language.verbs import write_partition
from playground.systems.broker.lookup import cleanup_policies, client_of, leading_replicas, newest_image
from playground.systems.broker.state.service import BrokerState

Place = tuple[str, TopicPartition]
"""A group's name and a partition."""


class UnreadTimes:
    """Measures how long each partition had no active consumer in a group.

    An active consumer is a simulated member that is up and not paused, owns the partition, and has a position in it.
    A partition is measured from when it first had one, whether or not records were waiting.
    """

    def __init__(self) -> None:
        self._reading: dict[str, tuple[str, list[TopicPartition]]] = {}
        """By client: its group and the partitions that it reads."""
        self._consumer_counts: dict[Place, int] = {}
        self._gap_starts: dict[Place, int] = {}
        """When each partition that has no active consumer lost its last one."""
        self._gaps: dict[Place, list[tuple[int, int]]] = {}
        """The start and the end of each earlier period without an active consumer."""

    def look(self, client: str, consumer: Consumer | None, now: int) -> None:
        """Record which partitions a client is reading now. `consumer` is None if the client is down or paused."""
        reading = (consumer.group, consumer.reading()) if consumer is not None and consumer.group else ("", [])
        previous = self._reading.get(client, ("", []))
        if reading == previous:
            return
        self._reading[client] = reading

        # Add before removing, so that a partition that the client keeps has no gap.
        group, partitions = reading
        for partition in partitions:
            place = group, partition
            self._consumer_counts[place] = self._consumer_counts.get(place, 0) + 1
            gaps = self._gaps.setdefault(place, [])
            if place in self._gap_starts:
                gaps.append((self._gap_starts.pop(place), now))

        previous_group, previous_partitions = previous
        for partition in previous_partitions:
            place = previous_group, partition
            self._consumer_counts[place] -= 1
            if not self._consumer_counts[place]:
                self._gap_starts[place] = now

    def of(self, group: str, start: int, now: int) -> dict[TopicPartition, int]:
        """Return the time without a consumer since `start`, for each partition that the group has ever read, sorted."""
        partitions = sorted(partition for name, partition in self._gaps if name == group)
        return {partition: self._total_gap((group, partition), start, now) for partition in partitions}

    def _total_gap(self, place: Place, start: int, now: int) -> int:
        open_gap = self._gap_starts.get(place, now), now
        gaps = (*self._gaps[place], open_gap)
        return sum(end - max(begin, start) for begin, end in gaps if end > start)


class AcknowledgedRecord(NamedTuple):
    """A record that was acknowledged to `client` at the time `at`. `offset` is -1 if the client did not learn it."""

    partition: TopicPartition
    offset: int
    key: str | None
    value: str | None
    acks: str
    at: int
    client: str
    topic_id: int = NO_TOPIC_ID


class BrokerLedger:
    """The history of one broker service: acknowledged records, and interruptions of its consumer groups.

    Register `observe` as an observer of the world.
    """

    def __init__(self, world: World, service: str, clients: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._clients = dict.fromkeys(clients)
        self._pending_commands: dict[tuple[str, int], Record] = {}
        """By client and request id: each produce or transaction command that has no result yet."""
        self._sent: PackedList[tuple[str, str, int]] = PackedList()
        """A (topic, value, 1) for each produced record. An entry with -1 cancels one that was only a retry."""
        self.acknowledged: PackedList[AcknowledgedRecord] = PackedList()
        self._idle_since: dict[str, int] = {}
        """By client that has lost all its partitions in a rebalance: when it lost them."""
        self._group_of: dict[str, str] = {}
        """The group of each client that has had partitions since it joined."""
        self._idle_time: dict[str, int] = {}
        """By group: the total time that members were without partitions (us)."""
        self._unread = UnreadTimes()
        self._fault_at: int | None = None
        """When the last fault was announced. The fault takes effect only after that."""

    def observe(self, observation: Observation) -> None:
        """Record a client's turn. After a fault, update the clients' state at the next observation."""
        if self._fault_at is not None:
            self._forget_crashed(self._fault_at)
            self._fault_at = None
        if type(observation) is Turn:
            if observation.service == self._service and observation.node in self._clients:
                self._record_turn(observation)
        elif isinstance(observation, Injected | Crashed):
            self._fault_at = observation.at

    def _forget_crashed(self, at: int) -> None:
        """Update the clients after a fault: a crashed one waits for no partitions, and its requests never end."""
        for client in self._clients:
            machine = client_of(self._world, client, self._service)
            consumer = None
            if machine is not None and not self._world.node(client).paused:
                consumer = machine.consumer
            self._unread.look(client, consumer, at)

            if self._world.machine(client, self._service) is None:
                self._forget_member(client, at)
                self._pending_commands = {
                    (node, request_id): command
                    for (node, request_id), command in self._pending_commands.items()
                    if node != client
                }

    def _record_turn(self, turn: Turn) -> None:
        if type(turn.event) is Asked:
            self._record_request(turn.node, turn.event.request_id, turn.event.command)
        for effect in turn.effects:
            if type(effect) is Invoke:
                self._record_request(turn.node, effect.request_id, effect.command)
            elif type(effect) is Answer:
                self._record_result(turn, effect.request_id, effect.result)
        self._track_idle_time(turn)

    def _record_request(self, client: str, request_id: int, command: Record) -> None:
        """Count the records that a command produces, and keep the command until its result arrives."""
        if isinstance(command, ProduceRecord | ProduceRecords | Transact):
            self._pending_commands[client, request_id] = command
            records = (command,) if isinstance(command, ProduceRecord) else command.records
            for record in records:
                self._sent.append((record.topic, record.value or "", 1))
        if isinstance(command, ExternalProduce):
            for index in command.retries:
                retry = command.records[index]
                self._sent.append((retry.topic, retry.value or "", -1))

    def _record_result(self, turn: Turn, request_id: int, result: Record) -> None:
        command = self._pending_commands.pop((turn.node, request_id), None)
        if command is None:
            return
        for record, produced in acknowledged_by(command, result):
            self._acknowledge(turn, record, produced)

    def _acknowledge(self, turn: Turn, command: ProduceRecord, produced: Produced) -> None:
        """Add a record to `acknowledged`, unless it was sent with acks=0, which no broker acknowledges."""
        machine = client_of(self._world, turn.node, self._service)
        default_acks = machine.session.settings.acks if machine is not None else "all"
        acks = command.acks or default_acks
        if acks == "0":
            return
        record = AcknowledgedRecord(
            partition=produced.partition,
            offset=produced.offset,
            key=command.key,
            value=command.value,
            acks=acks,
            at=turn.at,
            client=turn.node,
            topic_id=produced.topic_id,
        )
        self.acknowledged.append(record)

    # ------------------------------------------------------------ time without partitions

    def _track_idle_time(self, turn: Turn) -> None:
        """Start or end a client's idle period, in which a rebalance has taken all the partitions that it had."""
        machine = client_of(self._world, turn.node, self._service)
        if machine is None or not (turn.node in self._group_of or machine.consumer.group):
            return
        consumer = machine.consumer
        client = turn.node
        self._unread.look(client, consumer, turn.at)

        group = consumer.group
        has_partitions = consumer.partition_count > 0
        if self._group_of.get(client, group) != group:  # The client has left its group.
            self._forget_member(client, turn.at)
        if group and has_partitions:
            self._group_of[client] = group
            self._idle_time.setdefault(group, 0)
        if has_partitions or consumer.state_word == "stable":
            self._end_idle_period(client, turn.at)
        elif client in self._group_of:
            self._idle_since.setdefault(client, turn.at)

    def _forget_member(self, client: str, at: int) -> None:
        self._end_idle_period(client, at)
        self._group_of.pop(client, None)

    def _end_idle_period(self, client: str, at: int) -> None:
        since = self._idle_since.pop(client, None)
        if since is not None:
            group = self._group_of[client]
            self._idle_time[group] += at - since

    def stopped(self, group: str) -> int | None:
        """Return the total time so far that rebalances left the group's members without partitions (us).

        The result is None if no member has ever had a partition.
        """
        if group not in self._idle_time:
            return None
        ongoing = sum(
            self._world.now - since for client, since in self._idle_since.items() if self._group_of[client] == group
        )
        return self._idle_time[group] + ongoing

    def unread(self, group: str, start: int = 0) -> dict[TopicPartition, int]:
        """Return how long each partition has had no active consumer in the group since `start` (us)."""
        return self._unread.of(group, start, self._world.now)

    # ------------------------------------------------------------ lost and duplicated records

    def _count_stored_values(self, topic: str) -> Counter[str] | None:
        """Count each value in the logs of the topic's leaders; None while a partition has no running leader."""
        replicas = leading_replicas(self._world, self._service, topic)
        if replicas is None:
            return None
        counts: Counter[str] = Counter()
        for replica in replicas.values():
            for batch in replica.log.batches:
                if batch.control:
                    continue
                for record in batch.records:
                    if isinstance(record.value, str):
                        counts[record.value] += 1
        return counts

    def lost(self, topic: str) -> tuple[AcknowledgedRecord, ...] | None:
        """Return the acknowledged records that are missing from the topic and were not deleted on purpose.

        The result is None while a partition has no running leader.
        """
        unmatched = self._count_stored_values(topic)
        if unmatched is None:
            return None
        lost = []
        for record in self._records_to_retain(topic):
            value = record.value or ""
            if unmatched[value]:
                unmatched[value] -= 1
            else:
                lost.append(record)
        return tuple(lost)

    def _records_to_retain(self, topic: str) -> Iterator[AcknowledgedRecord]:
        """Yield the topic's acknowledged records that must still exist.

        This excludes tombstones, records of a deleted topic with the same name, records below the start of a log, and
        in a compacted topic records that a later one has replaced.
        """
        replicas = leading_replicas(self._world, self._service, topic) or {}
        starts = {partition: replica.log.start_offset for partition, replica in replicas.items()}
        image = newest_image(self._world, self._service)
        topic_id = image.topic_id(topic) if image is not None else NO_TOPIC_ID

        is_compacted = "compact" in cleanup_policies(self._world, self._service).get(topic, "")
        last_index = {}
        if is_compacted:
            last_index = {(record.partition, record.key): index for index, record in enumerate(self.acknowledged)}

        for index, record in enumerate(self.acknowledged):
            if record.partition.topic != topic or record.value is None:
                continue
            is_in_deleted_topic = record.topic_id not in (NO_TOPIC_ID, topic_id)
            is_below_start = 0 <= record.offset < starts.get(record.partition, 0)
            is_replaced = is_compacted and last_index[record.partition, record.key] != index
            if not (is_in_deleted_topic or is_below_start or is_replaced):
                yield record

    def count_duplicates(self, topic: str) -> int | None:
        """Count the duplicates in the topic: the records stored in excess of those sent. None if that is unknown."""
        stored = self._count_stored_values(topic)
        if stored is None:
            return None
        sent = self.times_sent()
        return sum(max(0, count - sent[topic, value]) for value, count in stored.items())

    def times_sent(self) -> Counter[tuple[str, str]]:
        """Count the records that applications have produced, by topic and value, excluding retries."""
        sent: Counter[tuple[str, str]] = Counter()
        for topic, value, count in self._sent:
            sent[topic, value] += count
        return sent


RECOVERY = {
    rules.STABLE_GROUP.id: "rebalances",
    rules.TARGET.id: "rebalances",
    rules.FINISH_REASSIGNMENT.id: "reassignments",
}
"""The kind of recovery work that each of these algorithm rules completes, by the rule's id."""


def recovery_in(turn: Turn) -> list[str]:
    """Return "rebalances" for each new group assignment in this turn, and "reassignments" for each finished move."""
    return [RECOVERY[effect.rule] for effect in turn.effects if type(effect) is Note and effect.rule in RECOVERY]


MOST = 6
"""The maximum number of topics, and of groups, that get a line."""
FEW = 2
"""The number of topics in a report without -v."""
FEW_GROUPS = 3
"""The number of groups in a report without -v: enough to compare the three kinds of rebalance."""


class TopicFacts(Record, frozen=True):
    """The statistics of one topic in a report.

    `records` and `bytes` measure the leaders' logs, or an in-sync replica's log while a partition has no acting leader.
    """

    topic: str
    partitions: int
    replicas: int
    offline: int
    under_replicated: int
    highest_leader_epoch: int
    records: int
    bytes: int
    acknowledged: int
    """The number of records that were acknowledged to clients."""
    leader_changes: int
    offline_time: int
    """The total time that its partitions had no working leader (us)."""


class GroupFacts(Record, frozen=True):
    """The statistics of one consumer group in a report."""

    group: str
    state: str
    generation: int
    members: int
    lag: int
    stopped_time: int
    """The total time that members were without partitions because the group rebalanced (us)."""
    protocol: str = "classic"
    """With `consumer` (KIP-848), `generation` is the group epoch."""
    unread_times: tuple[tuple[str, int], ...] = ()
    """Each partition, and for how long no simulated member read it (us)."""


class BrokerFacts(Record, frozen=True):
    """The statistics of one broker service in a report, with those of its topics and groups."""

    controller: str
    controller_epoch: int
    brokers: int
    fenced: int
    consumed: int
    """The number of records that running clients have read."""
    topics: tuple[TopicFacts, ...]
    groups: tuple[GroupFacts, ...]
    leading: tuple[int, ...]
    """The number of partitions that each running broker leads, in the order of the nodes."""


def section_of(world: World, service: str, ledger: BrokerLedger) -> Section | None:
    """Build the service's section of a report; None if no broker is up."""
    image = lookup.newest_image(world, service)
    if image is None:
        return None
    state = BrokerState(Timeline.of(world, service))
    controller = ""
    controller_epoch = 0
    if state.leaders:
        controller = state.leaders[0].node
        controller_epoch = state.leaders[0].term

    consumed = sum(view.consumed_records for view in lookup.client_views(world, service).values())
    topics = [_topic_facts(state, topic, ledger) for topic in lookup.topics(world, service)]
    groups = [_group_facts(state, group, ledger) for group in lookup.groups(world, service).values() if group.exists]
    partitions_led = []
    for broker in lookup.brokers(world, service).values():
        if broker.is_broker:
            partitions_led.append(sum(replica.leading is not None for replica in broker.replicas.values()))

    facts = BrokerFacts(
        controller=controller,
        controller_epoch=controller_epoch,
        brokers=len(image.brokers),
        fenced=sum(registration.is_fenced for registration in image.brokers.values()),
        consumed=consumed,
        topics=tuple(topics),
        groups=tuple(groups),
        leading=tuple(partitions_led),
    )
    brief = (*map(_format_topic_briefly, topics[:FEW]), *map(_format_group, groups[:FEW_GROUPS]))
    return Section(service, _format_section(facts, world.now), facts, brief)


def _group_facts(state: BrokerState, group: Group, ledger: BrokerLedger) -> GroupFacts:
    lags = state.committed_lags(group.name) or {}
    unread_times = tuple((write_partition(partition), time) for partition, time in ledger.unread(group.name).items())
    return GroupFacts(
        group=group.name,
        state=group.state,
        generation=group.generation,
        members=len(group.members),
        lag=sum(lags.values()),
        stopped_time=ledger.stopped(group.name) or 0,
        protocol="classic" if group.consumer is None else "consumer",
        unread_times=unread_times,
    )


def _topic_facts(state: BrokerState, topic: str, ledger: BrokerLedger) -> TopicFacts:
    world = state.world
    image = lookup.newest_image(world, state.service)
    assert image is not None, "the topic comes from an image"
    partitions = image.of_topic(topic)
    replicas = max(len(record.replicas) for record in partitions)
    offline = sum(not record.leader for record in partitions)
    under_replicated = sum(len(record.in_sync_replicas) < len(record.replicas) for record in partitions)
    highest_epoch = max(record.leader_epoch for record in partitions)

    batches: list[RecordBatch] = []
    for record in partitions:
        batches += state.batches(record.partition, state.keeper_of(record))
    stored = sum(len(batch.records) for batch in batches if not batch.control)
    acknowledged = sum(write.partition.topic == topic for write in ledger.acknowledged)

    timeline = Timeline.of(world, state.service)
    leaderships = [seat for partition, seat in timeline.shards.items() if partition.topic == topic]
    leader_changes = sum(seat.changes for seat in leaderships)
    offline_time = sum(seat.time_vacant(world.now) for seat in leaderships)

    return TopicFacts(
        topic=topic,
        partitions=len(partitions),
        replicas=replicas,
        offline=offline,
        under_replicated=under_replicated,
        highest_leader_epoch=highest_epoch,
        records=stored,
        bytes=sum(map(batch_size, batches)),
        acknowledged=acknowledged,
        leader_changes=leader_changes,
        offline_time=offline_time,
    )


def _format_section(facts: BrokerFacts, now: int) -> tuple[str, ...]:
    """Format the full section: a summary, followed by one line per topic and per group."""
    controller = "no controller"
    if facts.controller:
        controller = f"controller {facts.controller} (epoch {facts.controller_epoch})"
    summary = (
        f"{facts.brokers} brokers ({facts.fenced} fenced) and {controller} after all faults were cleared; "
        f"{facts.consumed:,} records consumed"
    )
    topics = [_format_topic(topic, now) for topic in facts.topics[:MOST]]
    groups = [_format_group(group) for group in facts.groups[:MOST]]
    return (summary, *topics, *groups)


def _format_topic_briefly(topic: TopicFacts) -> str:
    offline = f", {topic.offline:,} offline" if topic.offline else ""
    changes = counted(topic.leader_changes, "leader change") if topic.leader_changes else "no leader changes"
    verb = "was" if topic.acknowledged == 1 else "were"
    return (
        f"{counted(topic.acknowledged, 'record')} {verb} acknowledged, and "
        f'the topic "{topic.topic}" holds {counted(topic.records, "record")} at the end '
        f"({counted(topic.partitions, 'partition')}{offline}, {changes})"
    )


def _format_topic(topic: TopicFacts, now: int) -> str:
    rate = topic.acknowledged * SECOND / max(1, now)
    return (
        f"{topic.topic}: {counted(topic.partitions, 'partition')}, replication factor {topic.replicas}; "
        f"{counted(topic.leader_changes, 'leader change')}, "
        f"highest leader epoch {topic.highest_leader_epoch}, "
        f"leaderless for {_format_whole_ms(topic.offline_time)} (summed over partitions); "
        f"{counted(topic.records, 'record')}, {write_bytes(topic.bytes)}; {topic.acknowledged:,} acknowledged, "
        f"{rate:,.1f} per second"
    )


def _format_group(group: GroupFacts) -> str:
    lag = f"a lag of {counted(group.lag, 'uncommitted record')}"
    noun = "generation" if group.protocol == "classic" else "epoch"
    clauses = [
        f'the consumer group "{group.group}" ends in {noun} {group.generation} ({group.state}), with '
        f"{counted(group.members, 'member')} and {lag}"
    ]

    # Zero times are omitted. Only simulated members are timed, so a zero would be misleading for real ones.
    if group.stopped_time >= MS:
        clauses.append(f"rebalances left members without partitions for {_format_whole_ms(group.stopped_time)}")
    partition, longest_gap = max(group.unread_times, key=lambda pair: pair[1], default=("", 0))
    if longest_gap >= MS:
        clauses.append(f"{partition} had the longest gap in consumption, at {_format_whole_ms(longest_gap)}")
    return "; ".join(clauses)


def _format_whole_ms(microseconds: int) -> str:
    """Format a duration, rounded down to whole milliseconds."""
    return write_duration(microseconds // MS * MS)

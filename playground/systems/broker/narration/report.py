"""The brokers' section of a report, and what a session records for it: acknowledged records and rebalances.

A record is acknowledged when its client gets `Produced`, or when its transaction is committed. The leaders' logs say
whether it still exists; while a partition has no running leader, the answer is unknown.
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
from algorithms.broker.records import batch_size
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.machine import Answer, Asked, Invoke, Note, Record, counted
from algorithms.units import MS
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
"""A group and a partition."""


class UnreadTimes:
    """For how long each partition had no reader in a group, in true time (us).

    A partition counts from the moment that it first had one. A reader is a simulated member that runs, is not paused,
    has the partition and knows where to continue in it. Whether records were waiting makes no difference.
    """

    def __init__(self) -> None:
        self._reading: dict[str, tuple[str, list[TopicPartition]]] = {}
        """By client: its group and the partitions that it reads."""
        self._readers: dict[Place, int] = {}
        self._since: dict[Place, int] = {}
        """When each partition that has no reader now lost its last one."""
        self._gaps: dict[Place, list[tuple[int, int]]] = {}
        """The beginning and the end of each earlier time without a reader."""

    def look(self, client: str, consumer: Consumer | None, now: int) -> None:
        """Take what a client reads now; None if it is down or paused."""
        reading = (consumer.group, consumer.reading()) if consumer is not None and consumer.group else ("", [])
        before = self._reading.get(client, ("", []))
        if reading == before:
            return
        self._reading[client] = reading
        for place in ((reading[0], partition) for partition in reading[1]):
            self._readers[place] = self._readers.get(place, 0) + 1
            gaps = self._gaps.setdefault(place, [])
            if place in self._since:
                gaps.append((self._since.pop(place), now))
        for place in ((before[0], partition) for partition in before[1]):
            self._readers[place] -= 1
            if not self._readers[place]:
                self._since[place] = now

    def of(self, group: str, start: int, now: int) -> dict[TopicPartition, int]:
        """The time from `start` on, for each partition that the group has ever read, in order."""
        return {place[1]: self._time(place, start, now) for place in sorted(self._gaps) if place[0] == group}

    def _time(self, place: Place, start: int, now: int) -> int:
        gaps = (*self._gaps[place], (self._since.get(place, now), now))
        return sum(end - max(begin, start) for begin, end in gaps if end > start)


class AcknowledgedRecord(NamedTuple):
    """An acknowledged record; `at` is true time (us). The offset is -1 if the client did not learn it."""

    partition: TopicPartition
    offset: int
    key: str | None
    value: str | None
    acks: str
    at: int
    client: str
    topic_id: int = NO_TOPIC_ID


class BrokerLedger:
    """The ledger of one service. Its `observe` must be an observer of the world."""

    def __init__(self, world: World, service: str, clients: tuple[str, ...]) -> None:
        self._world = world
        self._service = service
        self._clients = dict.fromkeys(clients)
        self._asked: dict[tuple[str, int], Record] = {}
        self._sent: PackedList[tuple[str, str, int]] = PackedList()
        """Topic, value and 1 for each record that was produced; -1 takes back one that was only a retry."""
        self.acknowledged: PackedList[AcknowledgedRecord] = PackedList()
        self._without: dict[str, int] = {}
        """Clients that have lost all partitions of their group, with the time since then (true us)."""
        self._had: dict[str, str] = {}
        """The group of each client that has had partitions since it joined."""
        self._stopped: dict[str, int] = {}
        """By group: the total time that members were without partitions (us)."""
        self._unread = UnreadTimes()
        self._fault_at: int | None = None
        """When the last fault was announced (true us). It takes effect only after that."""

    def observe(self, observation: Observation) -> None:
        if self._fault_at is not None:
            self._forget_crashed(self._fault_at)
            self._fault_at = None
        if type(observation) is Turn:
            if observation.service == self._service and observation.node in self._clients:
                self._turn(observation)
        elif isinstance(observation, Injected | Crashed):
            self._fault_at = observation.at

    def _forget_crashed(self, at: int) -> None:
        """A client that is down does not wait for partitions, and its open requests will never end."""
        for client in self._clients:
            machine = client_of(self._world, client, self._service)
            is_running = machine is not None and not self._world.node(client).paused
            self._unread.look(client, machine.consumer if machine and is_running else None, at)
            if self._world.machine(client, self._service) is None:
                self._leave(client, at)
                self._asked = {key: command for key, command in self._asked.items() if key[0] != client}

    def _turn(self, turn: Turn) -> None:
        if type(turn.event) is Asked:
            self._begin(turn.node, turn.event.request_id, turn.event.command)
        for effect in turn.effects:
            if type(effect) is Invoke:
                self._begin(turn.node, effect.request_id, effect.command)
            elif type(effect) is Answer:
                self._end(turn, effect.request_id, effect.result)
        self._watch_group(turn)

    def _begin(self, client: str, request_id: int, command: Record) -> None:
        if isinstance(command, ProduceRecord | ProduceRecords | Transact):
            self._asked[client, request_id] = command
            for record in (command,) if isinstance(command, ProduceRecord) else command.records:
                self._sent.append((record.topic, record.value or "", 1))
        if isinstance(command, ExternalProduce):
            for record in (command.records[index] for index in command.retries):
                self._sent.append((record.topic, record.value or "", -1))

    def _end(self, turn: Turn, request_id: int, result: Record) -> None:
        if (command := self._asked.pop((turn.node, request_id), None)) is None:
            return
        for record, place in acknowledged_by(command, result):
            self._acknowledge(turn, record, place)

    def _acknowledge(self, turn: Turn, command: ProduceRecord, place: Produced) -> None:
        machine = client_of(self._world, turn.node, self._service)
        usual = machine.session.settings.acks if machine is not None else "all"
        acks = command.acks or usual
        if acks != "0":
            self.acknowledged.append(
                AcknowledgedRecord(
                    place.partition,
                    place.offset,
                    command.key,
                    command.value,
                    acks,
                    turn.at,
                    turn.node,
                    place.topic_id,
                )
            )

    # ------------------------------------------------------------ time without partitions

    def _watch_group(self, turn: Turn) -> None:
        """A member that had partitions and has none while its group rebalances is stopped."""
        machine = client_of(self._world, turn.node, self._service)
        if machine is None or not (turn.node in self._had or machine.consumer.group):
            return
        consumer = machine.consumer
        client = turn.node
        self._unread.look(client, consumer, turn.at)
        group = consumer.group
        has_partitions = consumer.partition_count > 0
        if self._had.get(client, group) != group:
            self._leave(client, turn.at)
        if group and has_partitions:
            self._had[client] = group
            self._stopped.setdefault(group, 0)
        if has_partitions or consumer.state_word == "stable":
            self._resume(client, turn.at)
        elif client in self._had:
            self._without.setdefault(client, turn.at)

    def _leave(self, client: str, at: int) -> None:
        self._resume(client, at)
        self._had.pop(client, None)

    def _resume(self, client: str, at: int) -> None:
        since = self._without.pop(client, None)
        if since is not None:
            group = self._had[client]
            self._stopped[group] += at - since

    def stopped(self, group: str) -> int | None:
        """The total time that members of the group were without partitions, up to now (us).

        None if no member has ever had any.
        """
        if group not in self._stopped:
            return None
        running = sum(self._world.now - since for client, since in self._without.items() if self._had[client] == group)
        return self._stopped[group] + running

    def unread(self, group: str, start: int = 0) -> dict[TopicPartition, int]:
        """For how long each partition had no reader in the group, from `start` up to now (us)."""
        return self._unread.of(group, start, self._world.now)

    # ------------------------------------------------------------ lost and doubled records

    def _held(self, topic: str) -> dict[str, int] | None:
        """How many times the topic's leaders hold each value; None while a partition has no running leader."""
        replicas = leading_replicas(self._world, self._service, topic)
        if replicas is None:
            return None
        found: dict[str, int] = {}
        batches = (batch for replica in replicas.values() for batch in replica.log.batches if not batch.control)
        for message in (record for batch in batches for record in batch.records):
            if isinstance(message.value, str):
                found[message.value] = found.get(message.value, 0) + 1
        return found

    def lost(self, topic: str) -> tuple[AcknowledgedRecord, ...] | None:
        """Acknowledged records that the topic's leaders lack and that were not deleted on purpose."""
        held = self._held(topic)
        lost = []
        if held is None:
            return None
        for record in self._due(topic):
            if held.get(record.value or "", 0):
                held[record.value or ""] -= 1
            else:
                lost.append(record)
        return tuple(lost)

    def _due(self, topic: str) -> Iterator[AcknowledgedRecord]:
        """Acknowledged records that must still exist.

        Records of a deleted topic with the same name, records below the start of a log, and in a compacted topic
        records that a later one replaced may be gone.
        """
        replicas = leading_replicas(self._world, self._service, topic) or {}
        starts = {partition: replica.log.start_offset for partition, replica in replicas.items()}
        image = newest_image(self._world, self._service)
        topic_id = image.topic_id(topic) if image is not None else NO_TOPIC_ID
        compacted = "compact" in cleanup_policies(self._world, self._service).get(topic, "")
        records = enumerate(self.acknowledged if compacted else ())
        last = {(record.partition, record.key): number for number, record in records}
        for number, record in enumerate(self.acknowledged):
            deleted = record.topic_id not in (NO_TOPIC_ID, topic_id)
            dropped = deleted or 0 <= record.offset < starts.get(record.partition, 0)
            replaced = record.value is None or (compacted and last[record.partition, record.key] != number)
            if record.partition.topic == topic and not dropped and not replaced:
                yield record

    def doubled(self, topic: str) -> int | None:
        """The number of copies that the topic's leaders hold in excess of the records sent; None if unknown."""
        held = self._held(topic)
        if held is None:
            return None
        sent = self.times_sent()
        return sum(max(0, count - sent[topic, value]) for value, count in held.items())

    def times_sent(self) -> Counter[tuple[str, str]]:
        """By topic and value: how many such records the applications have produced, without retries."""
        sent: Counter[tuple[str, str]] = Counter()
        for topic, value, count in self._sent:
            sent[topic, value] += count
        return sent


RECOVERY = {
    rules.STABLE_GROUP.id: "rebalances",
    rules.TARGET.id: "rebalances",
    rules.FINISH_REASSIGNMENT.id: "reassignments",
}


def recovery_in(turn: Turn) -> list[str]:
    """The new assignments of consumer groups, under either protocol, and the completed moves of partitions."""
    return [RECOVERY[effect.rule] for effect in turn.effects if type(effect) is Note and effect.rule in RECOVERY]


MOST = 6
"""The maximum number of topics, and of groups, that get a line."""
FEW = 2
"""Topics in a report without -v."""
FEW_GROUPS = 3
"""Groups in such a report: enough for the three kinds of rebalance side by side."""


class TopicFacts(Record, frozen=True):
    """One topic. `records` and `bytes` count its leaders' logs, or an in-sync replica's during a hand-over."""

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
    """One group."""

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
    """The brokers of one service."""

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
    """The section of `service`; None if no broker is up."""
    image = lookup.newest_image(world, service)
    if image is None:
        return None
    states = {name: state for name, state in lookup.brokers(world, service).items() if state.is_broker}
    now = BrokerState(Timeline.of(world, service))
    active = now.leaders
    controller = active[0].node if active else ""
    epoch = active[0].term if active else 0
    fenced = sum(broker.is_fenced for broker in image.brokers.values())
    consumed = sum(client.consumed_records for client in lookup.client_views(world, service).values())
    topics = tuple(_topic(now, topic, ledger) for topic in lookup.topics(world, service))
    groups = tuple(_group(now, group, ledger) for group in lookup.groups(world, service).values() if group.exists)
    leading = []
    for state in states.values():
        leading.append(sum(replica.leading is not None for replica in state.replicas.values()))
    facts = BrokerFacts(controller, epoch, len(image.brokers), fenced, consumed, topics, groups, tuple(leading))
    brief = (*map(_topic_in_brief, facts.topics[:FEW]), *map(_of_group, facts.groups[:FEW_GROUPS]))
    return Section(service, _lines(facts, world.now), facts, brief)


def _group(state: BrokerState, group: Group, ledger: BrokerLedger) -> GroupFacts:
    lag = sum((state.committed_lags(group.name) or {}).values())
    stopped = ledger.stopped(group.name) or 0
    protocol = "classic" if group.consumer is None else "consumer"
    unread = tuple((write_partition(key), time) for key, time in ledger.unread(group.name).items())
    return GroupFacts(group.name, group.state, group.generation, len(group.members), lag, stopped, protocol, unread)


def _topic(state: BrokerState, topic: str, ledger: BrokerLedger) -> TopicFacts:
    world = state.world
    service = state.service
    image = lookup.newest_image(world, service)
    assert image is not None, "the topic comes from an image"
    records = image.of_topic(topic)
    batches = [batch for record in records for batch in state.batches(record.partition, state.keeper_of(record))]
    seats = [shard for key, shard in Timeline.of(world, service).shards.items() if key.topic == topic]
    replicas = max(len(record.replicas) for record in records)
    offline = sum(not record.leader for record in records)
    under_replicated = sum(len(record.in_sync_replicas) < len(record.replicas) for record in records)
    highest_epoch = max(record.leader_epoch for record in records)
    stored = sum(len(batch.records) for batch in batches if not batch.control)
    size = sum(map(batch_size, batches))
    acknowledged = sum(write.partition.topic == topic for write in ledger.acknowledged)
    leader_changes = sum(seat.changes for seat in seats)
    offline_time = sum(seat.time_vacant(world.now) for seat in seats)
    return TopicFacts(
        topic,
        len(records),
        replicas,
        offline,
        under_replicated,
        highest_epoch,
        stored,
        size,
        acknowledged,
        leader_changes,
        offline_time,
    )


def _lines(facts: BrokerFacts, now: int) -> tuple[str, ...]:
    who = f"controller {facts.controller} (epoch {facts.controller_epoch})" if facts.controller else "no controller"
    return (
        f"{facts.brokers} brokers ({facts.fenced} fenced) and {who} after all faults were cleared; "
        f"{facts.consumed:,} records consumed",
        *(_of_topic(topic, now) for topic in facts.topics[:MOST]),
        *(_of_group(group) for group in facts.groups[:MOST]),
    )


def _topic_in_brief(topic: TopicFacts) -> str:
    offline = f", {topic.offline:,} offline" if topic.offline else ""
    changes = counted(topic.leader_changes, "leader change") if topic.leader_changes else "no leader changes"
    return (
        f"{counted(topic.acknowledged, 'record')} {'was' if topic.acknowledged == 1 else 'were'} acknowledged, and "
        f'the topic "{topic.topic}" holds {counted(topic.records, "record")} at the end '
        f"({counted(topic.partitions, 'partition')}{offline}, {changes})"
    )


def _of_topic(topic: TopicFacts, now: int) -> str:
    rate = topic.acknowledged * 1_000_000 / max(1, now)
    return (
        f"{topic.topic}: {counted(topic.partitions, 'partition')}, replication factor {topic.replicas}; "
        f"{counted(topic.leader_changes, 'leader change')}, "
        f"highest leader epoch {topic.highest_leader_epoch}, "
        f"leaderless for {write_duration(topic.offline_time // 1000 * 1000)} (summed over partitions); "
        f"{counted(topic.records, 'record')}, {write_bytes(topic.bytes)}; {topic.acknowledged:,} acknowledged, "
        f"{rate:,.1f} per second"
    )


def _of_group(group: GroupFacts) -> str:
    lag = f"a lag of {counted(group.lag, 'uncommitted record')}"
    count = "generation" if group.protocol == "classic" else "epoch"
    clauses = [
        f'the consumer group "{group.group}" ends in {count} {group.generation} ({group.state}), with '
        f"{counted(group.members, 'member')} and {lag}"
    ]
    # Only simulated members are timed, so a zero would say nothing of real ones.
    if group.stopped_time >= MS:
        clauses.append(
            f"rebalances left members without partitions for {write_duration(group.stopped_time // MS * MS)}"
        )
    partition, longest = max(group.unread_times, key=lambda pair: pair[1], default=("", 0))
    if longest >= MS:
        clauses.append(f"{partition} had the longest gap in consumption, at {write_duration(longest // MS * MS)}")
    return "; ".join(clauses)

"""Records what producers got acknowledged and how long consumers had no partitions, for a whole session.

A record is acknowledged when its client gets `Produced`, or when its transaction is committed. The leaders' logs say
whether it still exists; while a partition has no running leader, the answer is unknown.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from algorithms.broker.commands import (
    ExternalProduce,
    Produced,
    ProducedEach,
    ProduceRecord,
    ProduceRecords,
    Transact,
    Transacted,
)
from algorithms.broker.topics import NO_TOPIC_ID, TopicPartition
from algorithms.machine import Answer, Asked, Invoke, Record
from nodes.observation import Crashed, Injected, Observation, Turn
from nodes.world import World
from playground.io.packed_list import PackedList
from playground.systems.broker.offline import BrokerOffline
from playground.systems.broker.overview import cleanup_policies, client_of, leading_replicas, newest_image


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
        self._world, self._service = world, service
        self._clients = dict.fromkeys(clients)
        self.offline = BrokerOffline(world, service, clients)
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

    def observe(self, observation: Observation) -> None:
        """Take one observation."""
        if observation.__class__ is Turn:
            if observation.service == self._service:
                if observation.node in self._clients:
                    self._turn(observation)
                else:
                    self.offline.look(observation.node, observation.at)
        elif isinstance(observation, Injected | Crashed):
            self.offline.disturb(observation.at)
            self._forget_crashed(observation.at)

    def _forget_crashed(self, at: int) -> None:
        """A client that is down does not wait for partitions, and its open requests will never end."""
        for client in self._clients:
            if self._world.machine(client, self._service) is None:
                self._leave(client, at)
                self._asked = {key: each for key, each in self._asked.items() if key[0] != client}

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
            for each in (command,) if isinstance(command, ProduceRecord) else command.records:
                self._sent.append((each.topic, each.value or "", 1))
        if isinstance(command, ExternalProduce):
            for each in (command.records[index] for index in command.retries):
                self._sent.append((each.topic, each.value or "", -1))

    def _end(self, turn: Turn, request_id: int, result: Record) -> None:
        if (command := self._asked.pop((turn.node, request_id), None)) is None:
            return
        match command, result:
            case ProduceRecord(), Produced():
                self._acknowledge(turn, command, result)
            case ProduceRecords(), ProducedEach():
                for record, end in zip(command.records, result.ends, strict=True):
                    if isinstance(end, Produced):
                        self._acknowledge(turn, record, end)
            case Transact(), Transacted():
                for record, place in zip(command.records, result.produced, strict=True):
                    self._acknowledge(turn, record, place)
            case _:
                pass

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
        if machine is None:
            return
        consumer, client = machine.consumer, turn.node
        if self._had.get(client, consumer.group) != consumer.group:
            self._leave(client, turn.at)
        if consumer.group and consumer.partition_count:
            self._had[client] = consumer.group
            self._stopped.setdefault(consumer.group, 0)
        if consumer.partition_count or consumer.state_word == "stable":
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

    # ------------------------------------------------------------ lost and doubled records

    def _held(self, topic: str) -> dict[str, int] | None:
        """How many times the topic's leaders hold each value; None while a partition has no running leader."""
        replicas = leading_replicas(self._world, self._service, topic)
        if replicas is None:
            return None
        found: dict[str, int] = {}
        batches = (batch for replica in replicas.values() for batch in replica.log.batches if not batch.control)
        for each in (record for batch in batches for record in batch.records):
            if isinstance(each.value, str):
                found[each.value] = found.get(each.value, 0) + 1
        return found

    def lost(self, topic: str) -> tuple[AcknowledgedRecord, ...] | None:
        """Acknowledged records that the topic's leaders lack and that were not deleted on purpose."""
        held, lost = self._held(topic), []
        if held is None:
            return None
        for each in self._due(topic):
            if held.get(each.value or "", 0):
                held[each.value or ""] -= 1
            else:
                lost.append(each)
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
        last = {(each.partition, each.key): number for number, each in records}
        for number, each in enumerate(self.acknowledged):
            deleted = each.topic_id not in (NO_TOPIC_ID, topic_id)
            dropped = deleted or 0 <= each.offset < starts.get(each.partition, 0)
            replaced = each.value is None or (compacted and last[each.partition, each.key] != number)
            if each.partition.topic == topic and not dropped and not replaced:
                yield each

    def doubled(self, topic: str) -> int | None:
        """The number of copies that the topic's leaders hold in excess of the records sent; None if unknown."""
        held = self._held(topic)
        if held is None:
            return None
        excess = Counter(held)
        for sent_to, value, count in self._sent:
            if sent_to == topic and value in excess:
                excess[value] -= count
        return sum(max(0, count) for count in excess.values())

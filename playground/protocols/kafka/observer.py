"""Counts the duplicates, rebalances, and skipped or repeated records of each real Kafka client.

A gateway sees what a client fetches, not what its program does with it. So a record counts as read once it is fetched.
"""

from collections import Counter, defaultdict
from collections.abc import Mapping

from algorithms.broker.commands import ExternalProduce, Polled
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    FetchRequest,
    FetchResponse,
    JoinGroupResponse,
    ProduceRequest,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.messages.consumer_group import JOINING, LEAVING, Assignment
from algorithms.broker.records import KeyValue
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Invoke, Received, Record, Send
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.systems.broker import leading_replica

Reader = tuple[str, str, TopicPartition]
"""A group, or else a client that has none, and a partition."""
EXPULSIONS = (Error.UNKNOWN_MEMBER_ID, Error.FENCED_MEMBER_EPOCH)
"""A member that hears one of these has lost all its partitions."""


def _client_of(connection: str) -> str:
    """A gateway calls a connection by its client's id and its number."""
    return connection.rpartition("-")[0]


class KafkaObserver:
    """Observes the gateways of one service."""

    def __init__(self, service: str) -> None:
        self._service = service
        self._counts: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self._syncing: dict[str, str] = {}
        """By connection: the group whose assignment it waits for."""
        self._beating: dict[str, ConsumerGroupHeartbeatRequest] = {}
        """By connection: the heartbeat of the consumer protocol that is under way."""
        self._assigned: dict[tuple[str, str], Assignment] = {}
        """By group and member id: the last assignment that such a member was sent."""
        self._groups: defaultdict[tuple[str, TopicPartition], set[str]] = defaultdict(set)
        """By client: the groups in which it has owned a partition."""
        self._fetches: dict[str, FetchRequest] = {}
        """By connection: the fetch that is under way."""
        self._reached: dict[Reader, int] = {}
        """The offset up to which a partition has been fetched."""
        self._retried: defaultdict[TopicPartition, dict[KeyValue, str]] = defaultdict(dict)
        """The records without a sequence that were sent again, with their clients."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        if type(seen.event) is Received and seen.effects and seen.event.source != seen.node:
            self._passed_on(seen.event.message, seen)
        retries: tuple[int, ...] = ()
        for effect in seen.effects:
            if type(effect) is Invoke and type(effect.command) is ExternalProduce:
                retries += effect.command.retries
            elif type(effect) is Send:
                self._sent(effect.message, bool(retries), seen)

    def _sent(self, request: Record, has_retries: bool, turn: Turn) -> None:
        if isinstance(request, FetchRequest):
            self._fetches[request.client_id] = request
        elif isinstance(request, SyncGroupRequest):
            self._syncing[request.client_id] = request.group
        elif isinstance(request, ConsumerGroupHeartbeatRequest):
            self._beating[request.client_id] = request
        elif has_retries and isinstance(request, ProduceRequest):
            self._note_retries(request, turn)

    def _note_retries(self, request: ProduceRequest, turn: Turn) -> None:
        commands = (effect.command for effect in turn.effects if type(effect) is Invoke)
        batches = {(batch.partition.topic, batch.partition.partition): batch for batch in request.batches}
        for command in commands:
            if isinstance(command, ExternalProduce) and command.retries:
                sent = batches.get((command.records[0].topic, command.records[0].partition or 0))
                if sent is not None and len(sent.batch.records) == len(command.records):
                    again = (sent.batch.records[index] for index in command.retries)
                    self._retried[sent.partition].update(dict.fromkeys(again, _client_of(request.client_id)))

    def _passed_on(self, response: Record, turn: Turn) -> None:
        if isinstance(response, JoinGroupResponse) and response.error is Error.NONE:
            self._counts[_client_of(response.client_id)]["rebalances"] += 1
        elif isinstance(response, SyncGroupResponse) and (group := self._syncing.pop(response.client_id, None)):
            for partition in response.partitions:
                self._groups[_client_of(response.client_id), partition].add(group)
        elif isinstance(response, ConsumerGroupHeartbeatResponse):
            if (heartbeat := self._beating.pop(response.client_id, None)) is not None:
                self._reconciled(heartbeat, response)
        elif isinstance(response, FetchResponse) and (request := self._fetches.pop(response.client_id, None)):
            results = (effect.result for effect in turn.effects if type(effect) is Answer)
            self._fetched(request, response, next((result for result in results if isinstance(result, Polled)), None))

    def _reconciled(self, request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse) -> None:
        """Each change of a member's assignment counts as one rebalance, as it does in Kafka's client."""
        client = _client_of(request.client_id)
        member = (request.group, request.member_id)
        counts = self._counts[client]
        if response.error in EXPULSIONS and request.member_epoch > JOINING:
            counts["expulsions"] += 1
        if response.error in EXPULSIONS or request.member_epoch <= LEAVING:
            self._assigned.pop(member, None)
        elif response.assignment is not None and response.assignment != (before := self._assigned.get(member, ())):
            now = self._assigned[member] = response.assignment
            counts["rebalances"] += 1
            counts["assigned"] += sum(each not in before for each in now)
            counts["revoked"] += sum(each not in now for each in before)
            for each in now:
                self._groups[client, each.partition].add(request.group)

    def _fetched(self, request: FetchRequest, response: FetchResponse, polled: Polled | None) -> None:
        client = _client_of(request.client_id)
        counts = self._counts[client]
        asked = {fetch.partition: fetch.fetch_offset for fetch in request.partitions}
        readers = {each: reader for each in asked if (reader := self._reader(client, each))}
        for record in polled.records if polled else ():
            if reader := readers.get(record.partition):
                counts["read_twice"] += record.offset < self._reached.get(reader, 0)
        for each in response.partitions:
            if each.error is Error.NONE and (reader := readers.get(each.partition)):
                start = asked[each.partition]
                reached = self._reached.get(reader, start)
                counts["skipped"] += max(0, start - reached)
                self._reached[reader] = max(reached, each.batches[-1].next_offset if each.batches else start)

    def _reader(self, client: str, partition: TopicPartition) -> Reader | None:
        """A fetch does not name its group. So it is not known who reads if one client id serves several groups."""
        groups = self._groups.get((client, partition), ())
        if len(groups) > 1:
            return None
        return (min(groups), "", partition) if groups else ("", client, partition)

    def counts(self, world: World) -> Mapping[str, Counter[str]]:
        """Duplicates are counted in the logs of the leaders, because a first attempt may not have been stored."""
        found = defaultdict(Counter, {client: each.copy() for client, each in self._counts.items()})
        for partition, clients in self._retried.items():
            replica = leading_replica(world, self._service, partition)
            records = (record for batch in replica.log.batches for record in batch.records) if replica else ()
            for record, copies in Counter(record for record in records if record in clients).items():
                found[clients[record]]["duplicates"] += copies - 1
        return found

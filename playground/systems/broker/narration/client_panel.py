"""The broker's column in the dashboard's client panel."""

from collections.abc import Iterator, Mapping
from math import inf

from algorithms.broker import replica as broker_replica
from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Polled, ProduceRecord, ReadPartition
from algorithms.broker.errors import Error
from algorithms.broker.topics import INTERNAL, TopicPartition, write_partition
from algorithms.machine import Failed, Record
from nodes.world import World
from playground.language import quote, write_key
from playground.model import Ask, ServiceSpec
from playground.system_api import Acks, Operation, PanelColumn, Placement, Replica
from playground.systems.broker import lookup
from playground.systems.broker.topic_settings import TopicSettings

_GUARANTEES = {
    "acks=0": "the producer did not wait for any broker",
    "acks=1": "only the partition's leader had to store it",
    "acks=all": "all in-sync replicas stored it",
}
_ONLY_COMMITTED = "consumers see only committed records"


class BrokerColumn(PanelColumn):
    """The key's values are records in one partition of the first topic.

    A log has no read by key. A read therefore fetches from the offset of the key's latest committed record, as an
    application would that keeps an index. In a network partition, it is the latest record on the reader's side.
    """

    has_acks = True

    def __init__(self, world: World, spec: ServiceSpec) -> None:
        super().__init__(world, spec)
        self._known_partition: TopicPartition | None = None
        self._searched: tuple[tuple[int, int], TopicPartition] | None = None
        """The world's turns and the topic's size at the last search for the key's latest record, and its result."""

    def write_command(self, value: str, acks: Acks) -> str:
        partition = self._partition()
        if partition is None:
            return ""
        return f"produce {quote(partition.topic)} {write_key(self.key)} {write_key(value)} --acks {acks}"

    def read_command(self) -> str:
        return self._read_command(self._logs())

    def read_command_for(self, client: str) -> str:
        blocked = self.world.network.blocked
        logs = self._logs()
        reachable = {name: log for name, log in logs.items() if not (blocked(client, name) or blocked(name, client))}
        return self._read_command(reachable or logs)

    def _read_command(self, logs: Mapping[str, broker_replica.Replica]) -> str:
        """Return the command that reads the key's latest committed record in these logs, which are by broker."""
        partition = self._partition()
        if partition is None:
            return ""
        # A leader's log decides, even if it has been replaced unawares. Without one, the most recent follower's does.
        states = lookup.brokers(self.world, self.spec.name)
        leading = [log for name, log in logs.items() if states[name].leading(partition) is not None]
        newest = max(leading or logs.values(), key=lambda log: (log.leader_epoch, log.high_watermark), default=None)
        offset = 0
        if newest is not None:
            committed = (offset for offset, _ in _records(newest, self.key) if offset < newest.high_watermark)
            offset = next(committed, max(newest.log.start_offset, newest.high_watermark - 1))
        return f"consume {write_partition(partition)} --offset {offset}"

    def operation(self, ask: Ask) -> Operation | None:
        match ask.request:
            case ProduceRecord(key=key, value=str(value), acks=acks) if key == self.key:
                acks = acks or self._client_settings(ask.client or "").acks
                return Operation(value, f"acks={acks}")
            case ReadPartition(partition) if partition == self._partition():
                return Operation()
            case _:
                return None

    def values_read(self, outcome: Record) -> tuple[str, ...] | None:
        if isinstance(outcome, Failed) and outcome.reason.startswith(Error.OFFSET_OUT_OF_RANGE.name):
            return ()  # Another broker has responded than the one whose log gave the offset.
        if not isinstance(outcome, Polled):
            return None
        values = [record.value for record in outcome.records if record.key == self.key and record.value is not None]
        return tuple(values[-1:])

    def replicas(self) -> list[Replica]:
        replicas = []
        for name, replica in self._logs().items():
            for offset, value in _records(replica, self.key):
                if offset < replica.high_watermark:
                    replicas.append(Replica(name, value))
                    break
                replicas.append(Replica(name, value, "uncommitted"))
        return replicas

    def placement(self) -> Placement | None:
        partition = self._partition()
        image = lookup.newest_image(self.world, self.spec.name)
        if partition is None or image is None or partition not in image.partitions:
            return None
        record = image.partitions[partition]
        name = write_partition(partition)
        has_one_topic = sum(topic not in INTERNAL for topic in image.topics) == 1
        return Placement(
            replicas=tuple(broker for broker in record.replicas if broker not in record.adding),
            incoming=tuple(record.adding),
            outgoing=tuple(record.removing),
            partition=name,
            label=f"p{partition.partition}" if has_one_topic else name,
            leader=record.leader,
        )

    def timeout(self, client: str) -> int:
        return self._client_settings(client).delivery_timeout

    def why_acknowledged(self, operation: Operation) -> str:
        return _GUARANTEES[operation.setting]

    def why_empty(self) -> str:
        return f"{_ONLY_COMMITTED}, and the responding broker had none for this key at the requested offset"

    def why_behind(self) -> str:
        return f"{_ONLY_COMMITTED}, and the responding broker had no newer one at the requested offset"

    def _client_settings(self, client: str) -> BrokerClientSettings:
        settings = self.spec.client_settings(client)
        assert isinstance(settings, BrokerClientSettings), "A broker's clients are set by BrokerClientSettings."
        return settings

    def _partition(self) -> TopicPartition | None:
        """Return the key's partition, or None if there is no topic. While all brokers are down, it stays the same."""
        image = lookup.newest_image(self.world, self.spec.name)
        topic = next((name for name in image.topics if name not in INTERNAL), "") if image is not None else ""
        if image is not None and topic and (count := len(image.of_topic(topic))):
            self._known_partition = self._partition_among(topic, count)
        return self._known_partition

    def _partition_among(self, topic: str, count: int) -> TopicPartition:
        """Return the partition with the key's latest record, or else the one that the key's hash chooses.

        They differ after partitions were added: records never move, and a producer may still use the old count.
        """
        counts = range(count, min(count, TopicSettings(self.spec).partitions(topic)) - 1, -1)
        numbers = dict.fromkeys(partition_of_key(self.key, size) for size in counts)
        candidates = [TopicPartition(topic, number) for number in numbers]
        if len(candidates) == 1:
            return candidates[0]

        moment = self.world.turns, count
        if self._searched is None or self._searched[0] != moment:  # The search reads whole logs.
            self._searched = moment, max(candidates, key=self._latest_timestamp)
        return self._searched[1]

    def _latest_timestamp(self, partition: TopicPartition) -> float:
        """Return the time of the key's latest record in the partition's longest running log; -inf if it has none."""
        states = lookup.brokers(self.world, self.spec.name).values()
        logs = [state.replicas[partition].log for state in states if partition in state.replicas]
        longest = max(logs, key=lambda log: log.end_offset, default=None)
        for batch in reversed(longest.batches) if longest is not None else ():
            for record in reversed(batch.records):
                if record.key == self.key:
                    return record.timestamp
        return -inf

    def _logs(self) -> dict[str, broker_replica.Replica]:
        """Return the replica of the key's partition on each running broker that has one."""
        partition = self._partition()
        if partition is None:
            return {}
        states = lookup.brokers(self.world, self.spec.name)
        return {name: state.replicas[partition] for name, state in states.items() if partition in state.replicas}


def _records(replica: broker_replica.Replica, key: str) -> Iterator[tuple[int, str]]:
    """Yield the offset and the value of each of the key's records, newest first."""
    for batch in reversed(replica.log.batches):
        records = list(zip(batch.offsets(), batch.records, strict=False))
        for offset, record in reversed(records):
            if record.key == key and isinstance(record.value, str):
                yield offset, record.value


COLUMN = BrokerColumn

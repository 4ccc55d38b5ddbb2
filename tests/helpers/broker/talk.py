"""A broker under test: registered and unfenced. The test applies the controller's decisions."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.machine import BrokerMachine, settle
from algorithms.broker.messages import FetchRequest, FetchResponse, ProduceRequest, ProduceResponse
from algorithms.broker.messages.data import FetchedPartition, FetchPartition, PartitionBatch, PartitionProduceResponse
from algorithms.broker.metadata import (
    BrokerRegistrationChangeRecord,
    MetadataRecord,
    PartitionRecord,
    RegisterBrokerRecord,
    TopicRecord,
)
from algorithms.broker.records import ExternalBatch, KeyValue, RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicConfig, TopicPartition
from algorithms.machine import Effect, Received, Record, Send, SetTimer, Started, TimerFired

NODES = ("n1", "n2", "n3")
ORDERS = TopicPartition("orders", 0)
MS = 1_000
SECOND = 1_000_000


def batch(*values: str, epoch: int = -1, base: int = 0, **fields: object) -> RecordBatch:
    """A batch of records whose keys are their values."""
    records = tuple(KeyValue(value, value) for value in values)
    return RecordBatch(records, base, epoch, **fields)  # type: ignore[arg-type]


class Talk:
    """One broker, n1 by default, whose metadata the test changes directly."""

    def __init__(self, settings: BrokerSettings | None = None, name: str = "n1") -> None:
        self.machine = BrokerMachine(name, NODES, settings or BrokerSettings())
        self.state = self.machine.state
        self.now = 0
        self.offset = 0
        self.machine.handle(Started(), 0)
        for number, node in enumerate(NODES, 1):
            self.decide(RegisterBrokerRecord(node, 1, ""))
            self.decide(BrokerRegistrationChangeRecord(node, number, False, False))
        self.state.broker_epoch = self.state.image.brokers[name].broker_epoch
        self.state.was_unfenced = True

    def decide(self, *records: MetadataRecord) -> list[Effect]:
        """Apply these metadata records together."""
        self.offset += 1
        self.state.effects = []
        self.state.now = self.now
        for record in records:
            self.state.image.apply(record, self.offset)
        settle(self.state)
        return self.state.effects

    def topic(self, config: TopicConfig | None = None, name: str = "orders", topic_id: int = 0) -> None:
        """Create a topic."""
        self.decide(TopicRecord(name, config or TopicConfig(), topic_id=topic_id))

    def partition(
        self,
        leader: str = "n1",
        epoch: int = 0,
        isr: tuple[str, ...] = NODES,
        partition_epoch: int | None = None,
        replicas: tuple[str, ...] = NODES,
    ) -> list[Effect]:
        """Change the leader, ISR and replicas of `orders-0`."""
        number = epoch if partition_epoch is None else partition_epoch
        return self.decide(PartitionRecord(ORDERS, replicas, isr, leader, epoch, number))

    @property
    def replica(self) -> Replica:
        """The broker's replica of `orders-0`."""
        return self.state.replicas[ORDERS]

    def at(self, now: int) -> Talk:
        """Set the time (local us)."""
        self.now = now
        return self

    def hear(self, source: str, message: Record) -> list[Effect]:
        """Receive a message."""
        return self.machine.handle(Received(source, message), self.now)

    def fire(self, timer: str) -> list[Effect]:
        """Fire a timer."""
        return self.machine.handle(TimerFired(timer), self.now)

    # ------------------------------------------------------------ usual requests

    def produce(self, *values: str, acks: int = -1, number: int = 1, **fields: object) -> list[Effect]:
        """c1 produces a batch."""
        return self.send_batch(batch(*values, **fields), acks, number)

    def send_batch(self, records: RecordBatch, acks: int = -1, number: int = 1, date: int = 0) -> list[Effect]:
        """c1 produces this batch."""
        return self.hear(
            "c1", ProduceRequest("c1.1", number, acks, SECOND, "", (PartitionBatch(ORDERS, records),), date)
        )

    def follower_fetches(
        self, follower: str, offset: int, epoch: int = 0, last: int = -1, number: int = 1
    ) -> list[Effect]:
        """A follower fetches from `offset`."""
        asked = (FetchPartition(ORDERS, offset, epoch, last),)
        known = self.state.image.brokers[follower].broker_epoch
        return self.hear(
            follower, FetchRequest(f"{follower}.1", number, follower, known, 500, 1, 1 << 20, False, "", asked)
        )

    def consumer_fetches(self, offset: int, read_committed: bool = False, number: int = 1) -> list[Effect]:
        """c1 fetches from `offset` without waiting for new records."""
        asked = (FetchPartition(ORDERS, offset),)
        return self.hear("c1", FetchRequest("c1.1", number, "", -1, 0, 1, 1 << 20, read_committed, "", asked))

    def leader_answers(self, leader: str, found: FetchedPartition) -> list[Effect]:
        """The leader answers the broker's open fetch."""
        number = self.state.fetchers[leader].outstanding
        return self.hear(leader, FetchResponse(self.state.client_id, number, partitions=(found,)))


def sent(effects: Sequence[Effect], target: str) -> list[Record]:
    """The messages to `target`."""
    return [each.message for each in effects if isinstance(each, Send) and each.target == target]


def produced(effects: Sequence[Effect]) -> list[PartitionProduceResponse]:
    """The results of c1's produce requests."""
    return [part for each in sent(effects, "c1") if isinstance(each, ProduceResponse) for part in each.partitions]


def fetched(effects: Sequence[Effect], target: str = "c1") -> list[FetchedPartition]:
    """The results of the fetches of `target`."""
    return [part for each in sent(effects, target) if isinstance(each, FetchResponse) for part in each.partitions]


def values(found: FetchedPartition) -> list[str]:
    """The values of the fetched records."""
    return [str(record.value) for each in found.batches for record in each.records]


def real_batch(*keys: str | None, timestamp: int = 0, size: int = 100, **fields: object) -> ExternalBatch:
    """A real producer's batch of `size` bytes."""
    records = tuple(KeyValue(key, "v", timestamp) for key in keys)
    return ExternalBatch(records, data=bytes(size), count=len(keys), received_at=0, **fields)  # type: ignore[arg-type]


def leading(
    config: TopicConfig | None = None, isr: tuple[str, ...] = ("n1",), epoch: int = 0, **settings: object
) -> Talk:
    """n1 as the leader of `orders-0`, by default alone in its ISR."""
    talk = Talk(BrokerSettings(**settings))  # type: ignore[arg-type]
    talk.topic(config)
    talk.partition(isr=isr, epoch=epoch)
    return talk


def timers(effects: Sequence[Effect]) -> dict[str, int]:
    """The timers that are set, with their waits."""
    return {each.name: each.shortest for each in effects if isinstance(each, SetTimer)}

"""The workload of brokers' clients: they produce single records, batches or transactions.

Every value is produced once; the suffix `/2` marks the second record of a transaction or a batch. Consumers are not
part of the workload: after `consume` they poll on their own.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any, Literal, NamedTuple

from msgspec.structs import replace

from algorithms.broker.commands import (
    AbortTransaction,
    BeginTransaction,
    CommitTransaction,
    PollAlone,
    ProduceRecord,
    ProduceRecords,
    Transact,
)
from algorithms.broker.declared_topics import DeclaredTopic, read_topics
from algorithms.machine import Ok, Record
from playground.io import PERCENT, TRAFFIC, Range, Table
from playground.model import Operations, WorkloadSpec
from playground.system_api import SimulationCost, Workloads

SLOWEST_RATE = 0.01
"""One record per second, divided among the most clients that a cluster can have."""


class Producer(NamedTuple):
    """A client that produces to one topic, at its own rate in records per second."""

    topic: str
    rate: float

    def entry(self, client: str) -> str:
        """Format its string in `BrokerWorkload.producers`."""
        return f"{client} {self.topic} {self.rate:g}"


def read_producers(entries: Iterable[str]) -> dict[str, Producer]:
    """Parse `BrokerWorkload.producers` into the producers by client. Raises ValueError for a malformed entry."""
    return {client: Producer(topic, float(rate)) for client, topic, rate in map(str.split, entries)}


class BrokerWorkload(WorkloadSpec, frozen=True):
    """What producers do."""

    MIX = ("produce", "transact")
    RANGES = {
        "records": Range(0, 1_000), "round_robin": Range(0, 200), "batch": Range(1, 1_000), "aborted": PERCENT,
        "drills": PERCENT, "stepwise": PERCENT,
    }  # fmt: skip
    CLIENT_FIELDS = ("transactors",)

    keys: int = 20
    produce: int = 1
    transact: int = 0
    """The shares of operations on topics: single records, and transactions."""
    topic: str = "orders"
    acks: Literal["", "0", "1", "all"] = ""
    """The acks setting for single records; empty uses the client's setting."""
    transactors: tuple[str, ...] = ()
    """Clients that only perform transactions, whatever the mix of the others."""
    batch: int = 1
    """The number of records produced together, as one operation."""
    records: int = 2
    """The number of records in a transaction."""
    aborted: int = 0
    """The percentage of transactions that are aborted."""
    poll: bool = False
    """A transaction also polls its client's topics, and commits those offsets along with its records."""
    round_robin: int = 0
    """Single records go to this many partitions in turn, whatever their keys; with 0, the key chooses the partition."""
    drills: int = 0
    """The percentage of the brokers' own random faults that bring a short sequence of faults and requests."""
    stepwise: int = 0
    """The percentage of transactions that stay open for several operations: begin, one for each record, and the end."""
    further_topics: tuple[str, ...] = ()
    """Operations go to `topic` and to these in turn."""
    producers: tuple[str, ...] = ()
    """The clients with a topic and a rate of their own, as in "app3 clicks 30". A script sets them with
    `topic.NAME.traffic`."""

    def own_rates(self) -> Mapping[str, float]:
        return {client: producer.rate for client, producer in read_producers(self.producers).items()}

    def of(self, client: str) -> BrokerWorkload:
        if producer := read_producers(self.producers).get(client):
            return replace(self, kind="open", topic=producer.topic, further_topics=())
        return replace(self, produce=0, transact=1) if client in self.transactors else self


class BrokerOperations(Operations):
    """Creates the requests. A transaction's number decides whether it is aborted, without a random choice."""

    def __init__(self, workload: BrokerWorkload, own_partitions: Mapping[str, int] | None = None) -> None:
        """`own_partitions` replaces `round_robin` for the topics that have their own number of partitions."""
        self._own_partitions = own_partitions or {}
        self._topics = (workload.topic, *getattr(workload, "further_topics", ()))  # A flat workload lacks them.
        self._topic = workload.topic
        self._operations = 0
        self._batch = workload.batch
        self._records = max(1, workload.records)
        self._aborted = workload.aborted
        self._poll = workload.poll
        self._acks = workload.acks
        self._round_robin = workload.round_robin
        self._transactions = 0
        self._singles: Counter[str] = Counter()
        self._stepwise = getattr(workload, "stepwise", 0)  # A flat workload lacks it.
        self._left: int | None = None
        """The records that the open stepwise transaction still has to produce; None if there is none."""
        self._waits = False
        """Whether the beginning or the end of a stepwise transaction is under way."""

    def operation(self, f: str, key: str, value: str) -> Record:
        self._topic = self._topics[self._operations % len(self._topics)]
        self._operations += 1
        match f:
            case "produce" if self._batch > 1:
                return ProduceRecords(self._several(key, value, self._batch))
            case "produce":
                return ProduceRecord(self._topic, key, value, self._next_partition(), self._acks)
            case "transact" if self._left is not None or self._waits:
                return self._next_step(key, value)
            case "transact":
                return self._transaction(key, value)
            case _:
                raise AssertionError(f"brokers have no operation {f}")

    def learn(self, command: Record, result: Record) -> None:
        if isinstance(command, BeginTransaction | CommitTransaction | AbortTransaction):
            is_open = isinstance(command, BeginTransaction) and isinstance(result, Ok)
            self._waits = False
            self._left = self._records if is_open else None

    def last(self) -> Record | None:
        """The end of an open stepwise transaction, during which the consumer has polled by itself already. Otherwise
        a last poll if transactions poll: when they end, unread records may be left."""
        if self._left is not None and not self._waits:
            return CommitTransaction()
        return PollAlone() if self._poll else None

    def _next_partition(self) -> int | None:
        """Each topic has its own turn, or two topics would each get only every second partition."""
        earlier = self._singles[self._topic]
        self._singles[self._topic] += 1
        if not self._round_robin:
            return None
        return earlier % self._own_partitions.get(self._topic, self._round_robin)

    def _transaction(self, key: str, value: str) -> Record:
        self._transactions += 1
        if _is_among(self._transactions, self._stepwise):
            self._waits = True
            return BeginTransaction()
        abort = _is_among(self._transactions, self._aborted)
        return Transact(self._several(key, value, self._records), self._poll, abort)

    def _next_step(self, key: str, value: str) -> Record:
        """An open loop does not wait for the beginning or the end, and the client refuses its records meanwhile."""
        if self._left == 0 and not self._waits:
            self._waits = True
            stepwise = self._transactions * self._stepwise // 100
            return AbortTransaction() if _is_among(stepwise, self._aborted) else CommitTransaction()
        if self._left:
            self._left -= 1
        return ProduceRecord(self._topic, key, value)

    def _several(self, key: str, value: str, count: int) -> tuple[ProduceRecord, ...]:
        """`count` records, each with its own key and value."""
        return tuple(
            ProduceRecord(self._topic, f"{key}.{part}" if part else key, f"{value}/{part + 1}", None, self._acks)
            for part in range(count)
        )


def _is_among(number: int, percent: int) -> bool:
    """Whether this number, counted from 1, is among so many percent of all, which are spread evenly."""
    return number * percent // 100 > (number - 1) * percent // 100


class BrokerWorkloads(Workloads):
    prerequisite = "auto_create_topics_enable = true"
    default = BrokerWorkload()
    operations = staticmethod(BrokerOperations)

    def operations_for(self, workload: BrokerWorkload, settings: Any) -> Callable[[], Operations]:
        declared = read_topics(settings.topic_settings).values()
        own_partitions = {topic.name: topic.partitions for topic in declared if topic.partitions}
        if not own_partitions:
            return super().operations_for(workload, settings)
        return partial(BrokerOperations, workload, own_partitions)

    def cost(self, workload: BrokerWorkload | None, settings: Any, servers: int) -> SimulationCost:
        """Charge for the partitions too, because each fetch names all those that it covers."""
        declared = read_topics(settings.topic_settings)
        topics = [declared.get(name, DeclaredTopic(name)) for name in settings.initial_topics]
        partitions = sum(topic.partitions or settings.num_partitions for topic in topics)
        records = workload.batch if workload else 1
        value_size = workload.value_size if workload else 0
        return SimulationCost(
            idle_seconds=0.003 * servers + 0.000_8 * partitions,
            request_seconds=0.001_2 + 0.000_005 * partitions + 0.000_2 * records,
            request_bytes=1_500 + records * (1_500 + settings.default_replication_factor * value_size),
        )

    def why_ineffective(self, workload: BrokerWorkload, name: str) -> str:
        if name in ("keys", "skew") and workload.round_robin:
            return f"round_robin={workload.round_robin} fills the partitions in turn; with 0, a key decides its own"
        return ""

    def validate(self, table: Table, workload: BrokerWorkload, settings: Record, nodes: tuple[str, ...]) -> None:
        super().validate(table, workload, settings, nodes)
        if not all((workload.topic, *workload.further_topics)):
            raise table.wrong("topic", "a workload needs a topic to produce to")
        if not _are_valid_producers(workload):
            rule = f"a client of the workload, a topic, and a rate of at most {TRAFFIC.most:,} per second"
            raise table.wrong("producers", f'each of the "producers" must name {rule}, as in "app3 clicks 30"')


def _are_valid_producers(workload: BrokerWorkload) -> bool:
    try:
        rates = workload.own_rates()
    except ValueError:
        return False
    is_in_range = all(rate == 0 or SLOWEST_RATE <= rate <= TRAFFIC.most for rate in rates.values())
    return is_in_range and set(rates) <= set(workload.clients)

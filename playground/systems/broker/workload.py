"""The workload of brokers' clients: they produce single records, batches or transactions.

Every value is produced once; the suffix `/2` marks the second record of a transaction or a batch. Consumers are not
part of the workload: after `consume` they poll on their own.
"""

from __future__ import annotations

from collections import Counter
from typing import Literal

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
from algorithms.machine import Ok, Record
from playground.io.ranges import PERCENT, Range
from playground.io.tables import Table
from playground.session.plugin.system import Workloads
from playground.session.workload import Operations, WorkloadSpec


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

    def of(self, client: str) -> BrokerWorkload:
        return replace(self, produce=0, transact=1) if client in self.transactors else self


class BrokerOperations(Operations):
    """Creates the requests. A transaction's number decides whether it is aborted, without a random choice."""

    def __init__(self, workload: BrokerWorkload) -> None:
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
        return earlier % self._round_robin if self._round_robin else None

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

    def why_ineffective(self, workload: BrokerWorkload, name: str) -> str:
        if name in ("keys", "skew") and workload.round_robin:
            return f"round_robin={workload.round_robin} fills the partitions in turn; with 0, a key decides its own"
        return ""

    def validate(self, table: Table, workload: BrokerWorkload, settings: Record, nodes: tuple[str, ...]) -> None:
        super().validate(table, workload, settings, nodes)
        if not all((workload.topic, *workload.further_topics)):
            raise table.wrong("topic", "a workload needs a topic to produce to")

"""The workload of brokers' clients: they produce single records, batches or transactions.

Every value is produced once; the suffix `/2` marks the second record of a transaction or a batch. Consumers are not
part of the workload: after `consume` they poll on their own.
"""

from __future__ import annotations

from algorithms.broker.commands import PollAlone, ProduceRecord, ProduceRecords, Transact
from algorithms.machine import Record
from playground.session.workload import Operations, WorkloadSpec


class BrokerOperations(Operations):
    """Creates the requests. A transaction's number decides whether it is aborted, so that no dice are needed."""

    def __init__(self, workload: WorkloadSpec) -> None:
        self._topic, self._batch, self._records = workload.topic, workload.batch, max(1, workload.records)
        self._aborted, self._poll, self._acks = workload.aborted, workload.poll, workload.acks
        self._round_robin = workload.round_robin
        self._transactions = self._singles = 0

    def operation(self, f: str, key: str, value: str) -> Record:
        match f:
            case "produce" if self._batch > 1:
                return ProduceRecords(self._several(key, value, self._batch))
            case "produce":
                return ProduceRecord(self._topic, key, value, self._next_partition(), self._acks)
            case "transact":
                return self._transaction(key, value)
            case _:
                raise AssertionError(f"brokers have no operation {f}")

    def last(self) -> Record | None:
        """A last poll if transactions poll: when they end, unread records may be left."""
        return PollAlone() if self._poll else None

    def _next_partition(self) -> int | None:
        self._singles += 1
        return (self._singles - 1) % self._round_robin if self._round_robin else None

    def _transaction(self, key: str, value: str) -> Transact:
        self._transactions += 1
        abort = self._transactions * self._aborted // 100 > (self._transactions - 1) * self._aborted // 100
        return Transact(self._several(key, value, self._records), self._poll, abort)

    def _several(self, key: str, value: str, count: int) -> tuple[ProduceRecord, ...]:
        """`count` records, each with its own key and value."""
        return tuple(
            ProduceRecord(self._topic, f"{key}.{part}" if part else key, f"{value}/{part + 1}", None, self._acks)
            for part in range(count)
        )

"""Reads the logs at the end of a run, and finds out which records may be missing from them.

It reads the leaders in the newest metadata up to their high watermarks. Records may be missing if they were deleted on
purpose: by retention, with their topic, or by compaction.
"""

from collections.abc import Container, Iterator

from algorithms.broker.client.positions import Position
from algorithms.broker.image import Image
from algorithms.broker.log.producers import OpenTransaction
from algorithms.broker.messages.data import AbortedTransaction
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.replica import Replica
from algorithms.broker.topics import TopicPartition
from nodes.world import World
from playground.checks import Excuse
from playground.checks.log_anomalies import FOREVER, LogFacts, Operation, Send, topic_of
from playground.systems.broker.checks.client_history import Collector
from playground.systems.broker.checks.lost_decisions import lost_decision, lost_epoch, transactions_in
from playground.systems.broker.checks.replication import Replication
from playground.systems.broker.checks.retained import Log, log_of
from playground.systems.broker.lookup import (
    HangingTransaction,
    brokers,
    cleanup_policies,
    client_of,
    hanging_transactions,
    has_restarted,
    leading_replica,
    newest_image,
    topics,
)


class LastReader:
    """Reads the logs of one service."""

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], collector: Collector, replication: Replication
    ) -> None:
        self._world = world
        self._service = service
        self._clients = clients
        self._collector = collector
        self._replication = replication
        self._unavailable: list[str] = []
        """Partitions whose possible leaders are all down. Whether their records are lost remains to be seen."""
        self._replicas = self._find_replicas()
        """The leader's replica of each partition, internal topics excluded, by the partition's name in the history."""

    def _find_replicas(self) -> dict[str, Replica | None]:
        image = newest_image(self._world, self._service)
        found = {}
        if image is not None:
            for topic in topics(self._world, self._service):
                for record in image.of_topic(topic):
                    name = self._collector.name((record.partition, image.topic_id(topic)))
                    replica = leading_replica(self._world, self._service, record.partition, image)
                    found[name] = replica or self._successor(name, record, image)
        return found

    def _successor(self, name: str, record: PartitionRecord, image: Image) -> Replica | None:
        """For a partition without a leader, as in the middle of a run: a running replica that could be the next one.

        A broker that has restarted leaves the in-sync replicas as it registers, so it counts only if all have.
        """
        running = brokers(self._world, self._service)
        eligible = (*record.in_sync_replicas, *record.eligible_leader_replicas) or (record.last_known_leader,)
        states = [running[broker] for broker in eligible if broker in running]
        registered = [state for state in states if not has_restarted(state, image)]
        states = registered if registered or len(states) < len(eligible) else states
        if not states:
            self._unavailable.append(name)
        return states[0].replicas.get(record.partition) if states else None

    def _end(self, replica: Replica) -> int:
        """Where the committed records end. A new leader's own high watermark may not be there yet."""
        return max(replica.high_watermark, self._replication.committed.get((replica.partition, replica.topic_id), 0))

    def with_uncommitted(self, history: list[Operation]) -> list[Operation]:
        """The history, with an unknown outcome for each record that its leader holds above the high watermark.

        With acks=1 a record is acknowledged before it is committed. Until then it is not lost, and nobody can read it.
        """
        uncommitted = {
            (name, offset, value)
            for name, replica in self._replicas.items()
            if replica is not None
            for offset, value in _log(replica, self._end(replica), FOREVER, {})
        }
        return [
            operation._replace(outcome="info")
            if isinstance(operation, Send)
            and operation.outcome == "ok"
            and (operation.partition, operation.offset, operation.value) in uncommitted
            else operation
            for operation in history
        ]

    def logs(self, history: list[Operation]) -> dict[str, list[tuple[int, str]]]:
        """The records in the leaders' logs without aborted ones."""
        sent = {
            operation.value: None for operation in history if isinstance(operation, Send) and operation.outcome == "ok"
        }
        return {
            name: _log(replica, self._replication.start_of(replica), self._end(replica), sent) if replica else []
            for name, replica in self._replicas.items()
        }

    def known(self, reached: dict[Log, int], never_written: Container[object] = ()) -> LogFacts:
        """Which records may be missing, and why others are. `reached` says how far real consumers have read."""
        compacted = []
        policies = cleanup_policies(self._world, self._service)
        starts = dict.fromkeys(self._collector.logs, FOREVER)  # Unless its topic is still there.
        for name, replica in self._replicas.items():
            starts[name] = self._replication.start_of(replica) if replica is not None else 0
            log = self._collector.logs[name]
            if "compact" in policies[log[0].topic] or self._replication.was_compacted(log):
                compacted.append(name)
        starts.update(dict.fromkeys(self._unavailable, FOREVER))
        who = self._replication.producers()
        facts = LogFacts(self._all_read(reached), starts, tuple(compacted), self._why_lost, who, self._undecided())
        losses = self._replication.power_losses
        logs = self._collector.logs
        return facts._replace(
            never_written=never_written,
            first_copy=self._first_copy,
            excuse_for_loss=self._excuse_for_loss,
            excuse_for_reuse=lambda name, offset: losses.of_offset(logs.get(name), offset),
            excuses_for_outcomes=self._excuses_for_outcomes(),
            excuses_for_blocking=self._excuses_for_blocking(),
            aborted=set(self._aborted()),
        )

    def _aborted(self) -> Iterator[tuple[str, int, str]]:
        """The partition, offset and value of each stored record whose transaction has an abort marker."""
        for name, replica in self._replicas.items():
            if replica is None:
                continue
            for transaction in transactions_in(replica.log.batches):
                if transaction.marker is None or transaction.marker.control != "ABORT":
                    continue
                for batch in transaction.batches:
                    for offset, record in zip(batch.offsets(), batch.records, strict=True):
                        if isinstance(record.value, str):
                            yield name, offset, record.value

    def _excuse_for_loss(self, name: str, offset: int, value: str) -> Excuse | None:
        losses = self._replication.power_losses
        replica = self._replicas.get(name)
        if excuse := losses.of_record(self._collector.logs.get(name), offset, value):
            return excuse
        for batch in replica.log.batches if replica is not None and losses.batches else ():
            if (
                offset in batch.offsets()
                and not batch.control
                and all(record.value != value for record in batch.records)
            ):
                return lost_epoch(losses, batch)
        return None

    def _excuses_for_outcomes(self) -> dict[object, Excuse]:
        losses = self._replication.power_losses
        found: dict[object, Excuse] = {}
        for replica in filter(None, self._replicas.values()) if losses.batches else ():
            for transaction in transactions_in(replica.log.batches):
                for batch in transaction.batches:
                    if excuse := lost_decision(losses, log_of(replica), transaction, batch):
                        found.update((record.value, excuse) for record in batch.records)
        return found

    def _excuses_for_blocking(self) -> dict[str, tuple[int, Excuse]]:
        names = {replica.partition: name for name, replica in self._replicas.items() if replica is not None}
        found: dict[str, tuple[int, Excuse]] = {}
        for transaction in sorted(
            hanging_transactions(self._world, self._service), key=lambda candidate: candidate.offset
        ):
            if transaction.partition in names and (excuse := self.excuse_for_hanging(transaction)):
                found.setdefault(names[transaction.partition], (transaction.offset, excuse))
        return found

    def excuse_for_hanging(self, stuck: HangingTransaction) -> Excuse | None:
        """The power loss that has left this transaction open, if one has."""
        replica = leading_replica(self._world, self._service, stuck.partition)
        assert replica is not None, "A transaction hangs in the log of a leader."
        for transaction in transactions_in(replica.log.batches):
            first = transaction.batches[0]
            if transaction.marker is None and first.producer_id == stuck.producer_id:
                return lost_decision(self._replication.power_losses, log_of(replica), transaction, first)
        return None

    def _first_copy(self, name: str, offset: int) -> int:
        log = self._collector.logs.get(name)
        return self._replication.first_copy(log, offset) if log is not None else offset

    def _undecided(self) -> dict[object, None]:
        """The values in open transactions that a coordinator will end."""
        stuck = [transaction.partition for transaction in hanging_transactions(self._world, self._service)]
        replicas = [
            replica for replica in self._replicas.values() if replica is not None and replica.partition not in stuck
        ]
        opened = (
            (replica, transaction) for replica in replicas for transaction in replica.producers.open_transactions()
        )
        return dict.fromkeys(value for replica, transaction in opened for value in _values(replica, transaction))

    def _why_lost(self, send: Send) -> str:
        log = self._collector.logs.get(send.partition)
        return self._replication.why_lost(log, send.offset, send.at or 0) if log is not None else ""

    def _all_read(self, reached: dict[Log, int]) -> dict[str, str]:
        """Partitions that a client has read from the beginning as far as it can.

        A hanging transaction keeps it from reading to the end; then the value describes the transaction.
        """
        machines = [client_of(self._world, client, self._service) for client in self._clients]
        early = [client for client in machines if client and client.session.settings.auto_offset_reset == "earliest"]
        positions: dict[TopicPartition, int] = {}
        for where in (where for client in early for where in client.consumer.consumed_view()):
            if where.partition not in self._collector.sought:
                positions[where.partition] = max(where.position, positions.get(where.partition, -1))
        stuck = {
            transaction.partition: str(transaction) for transaction in hanging_transactions(self._world, self._service)
        }
        found: dict[str, str] = {}
        for name, replica in self._replicas.items():
            if replica is None:
                continue
            position = max(positions.get(replica.partition, -1), reached.get((replica.partition, replica.topic_id), -1))
            if position >= replica.high_watermark:
                found[name] = ""
            elif position >= replica.last_stable_offset and replica.partition in stuck:
                found[name] = stuck[replica.partition]
        return found


def with_cleaned(history: list[Operation], logs: dict[str, list[tuple[int, str]]], known: LogFacts) -> list[Operation]:
    """A transaction with an unknown outcome names only the topics of its records. One of these records that is in no
    log may have been cleaned away, so it is placed in a partition of its topic that has been cleaned, if there is one.
    """
    cleaned = {topic_of(name): name for name in logs if known.starts.get(name) or name in known.compacted}
    if not cleaned:
        return history
    stored = {value for log in logs.values() for _, value in log}
    return [
        operation._replace(partition=cleaned.get(operation.partition, operation.partition))
        if isinstance(operation, Send)
        and operation.transaction
        and operation.outcome == "info"
        and operation.value not in stored
        else operation
        for operation in history
    ]


def _values(replica: Replica, transaction: OpenTransaction) -> list[object]:
    batches = replica.log.batches[replica.log.place_of(transaction.start_offset) :]
    return [
        record.value for batch in batches if batch.producer_id == transaction.producer_id for record in batch.records
    ]


def _log(replica: Replica, start: int, end: int, acknowledged: dict[str, None]) -> list[tuple[int, str]]:
    """Offsets and values from the offset `start` up to `end`.

    Records of a transaction that has no marker yet count if a client saw the transaction succeed.
    """
    batches = [batch for batch in replica.log.batches if batch.next_offset <= end]
    undecided = [
        AbortedTransaction(transaction.producer_id, transaction.start_offset)
        for transaction in replica.producers.open_transactions()
        if not any(value in acknowledged for value in _values(replica, transaction))
    ]
    aborted = (*replica.producers.aborted_between(start, end), *undecided)
    reader = Position(replica.partition)
    reader.begin_at(start)
    reader.take(tuple(batches), tuple(sorted(aborted, key=lambda transaction: transaction.first_offset)), True)
    return [(record.offset, record.value or "") for record in reader.take_records(FOREVER)]

"""What real clients produce and consume, as the operations that the checkers examine.

A gateway sees requests and not the application's calls, so it has to recognise retries. An idempotent producer's batch
is known by its sequence: it is one operation however often it is sent, and stays open while it is in doubt. Other
producers may put a record into a new batch. It counts as a retry if one with its key, value and timestamp is in doubt.
"""

from collections import OrderedDict
from collections.abc import Hashable
from dataclasses import dataclass, field
from typing import Any

from algorithms.broker.client.positions import Position
from algorithms.broker.commands import (
    Consumed,
    ExternalEnd,
    ExternalPoll,
    ExternalProduce,
    Polled,
    Produced,
    ProducedEach,
    ProduceRecord,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import FetchRequest, FetchResponse
from algorithms.broker.messages.data import PartitionBatch, PartitionProduceResponse
from algorithms.broker.messages.external import ExternalFetchedPartition
from algorithms.broker.records import KeyValue
from algorithms.broker.topics import INTERNAL, TopicPartition
from algorithms.machine import Answer, Effect, Failed, Invoke, Ok, Record, Unknown
from playground.systems.broker import FirstBatches

REMEMBERED = 10_000
"""How many batches and records can be recognised when they come again, and how many transactions can be open."""

Producer = tuple[int, int]
"""Id and epoch."""


@dataclass(slots=True)
class Sending:
    """The operation of one batch. `attempts` counts those that may have written it."""

    request_id: int
    sent: PartitionBatch
    attempts: int = 0
    has_ended: bool = False


@dataclass(slots=True)
class OpenTransaction:
    """A transaction with the partitions and groups that its coordinator has added to it."""

    number: int
    parts: dict[TopicPartition | str, None] = field(default_factory=dict)


class Operations:
    """The operations of all connections of one gateway, which performs the `effects`."""

    def __init__(self) -> None:
        self.effects: list[Effect] = []
        self.produced = self.consumed = self.done = self.failed = self.unknown = 0
        self.fetched_topics: set[str] = set()
        self.first_batches = FirstBatches()
        self._last_number = 0
        self._batches: OrderedDict[Hashable, Sending] = OrderedDict()
        self._in_doubt: OrderedDict[tuple[TopicPartition, KeyValue], int] = OrderedDict()
        """How many such records without a sequence may have been written."""
        self._transactions: OrderedDict[Producer, OpenTransaction] = OrderedDict()

    def _next_number(self) -> int:
        self._last_number += 1
        return self._last_number

    def _invoke(self, command: Record) -> int:
        request_id = self._next_number()
        self.effects.append(Invoke(request_id, command))
        return request_id

    def _answer(self, request_id: int, result: Record) -> None:
        if type(result) is Failed:
            self.failed += 1
        elif type(result) is Unknown:
            self.unknown += 1
        else:
            self.done += 1
        self.effects.append(Answer(request_id, result))

    # ------------------------------------------------------------ producing

    def attempt(self, process: str, sent: PartitionBatch, acks: int) -> Sending:
        """A batch leaves for its broker, for the first time or again."""
        batch = sent.batch
        identity = _identity(sent)
        sending = self._batches.get(identity)
        if sending is None:
            producer = (batch.producer_id, batch.producer_epoch)
            retries = self._take_retries(sent)
            transaction = self._transactions[producer].number if batch.is_transactional else 0
            request_id = self._invoke(ExternalProduce(_records(sent, acks), process, transaction, retries))
            sending = Sending(request_id, sent, attempts=int(bool(retries)))
        if batch.producer_id >= 0:
            self._batches[identity] = sending
            _bound(self._batches)
        sending.attempts += 1
        return sending

    def _take_retries(self, sent: PartitionBatch) -> tuple[int, ...]:
        retries = []
        for index, record in enumerate(sent.batch.records if self._in_doubt else ()):
            if self._in_doubt.get((sent.partition, record)):
                self._in_doubt[sent.partition, record] -= 1
                retries.append(index)
        return tuple(retries)

    def doubt(self, sending: Sending, why: str) -> None:
        """An attempt has ended without telling the producer whether its records stay."""
        if sending.sent.batch.producer_id >= 0:
            return
        self._answer(sending.request_id, Unknown(why))
        for key in ((sending.sent.partition, record) for record in sending.sent.batch.records):
            self._in_doubt[key] = self._in_doubt.get(key, 0) + 1
            _bound(self._in_doubt)

    def answered(self, sending: Sending, answer: PartitionProduceResponse) -> None:
        """An attempt has ended. An error that comes with an offset leaves open whether the records stay."""
        if sending.has_ended:
            return
        base = answer.base_offset
        count = len(sending.sent.batch.records)
        if answer.error is Error.NONE:
            offsets = range(base, base + count) if base >= 0 else (-1,) * count
            ends = tuple(Produced(answer.partition, offset, answer.topic_id) for offset in offsets)
            self._answer(sending.request_id, ProducedEach(ends))
            self.produced += count
            sending.has_ended = True
        elif base < 0 and sending.attempts == 1:
            self._answer(sending.request_id, Failed(answer.error.words()))
            self._batches.pop(_identity(sending.sent), None)
        else:
            self.doubt(sending, answer.error.words())

    # ------------------------------------------------------------ transactions

    def added(self, producer: Producer, parts: tuple[TopicPartition | str, ...]) -> None:
        """The coordinator has added partitions, or a group, to the producer's transaction."""
        if producer not in self._transactions:
            self._transactions[producer] = OpenTransaction(self._next_number())
            _bound(self._transactions)
        self._transactions[producer].parts.update(dict.fromkeys(parts))

    def is_added(self, producer: Producer, part: TopicPartition | str) -> bool:
        """Whether the producer may write to the partition, or commit for the group.

        Otherwise no marker would ever follow, and readers of committed records would be stuck. A Kafka broker asks the
        coordinator (KIP-890); a gateway has seen what the coordinator answered.
        """
        return producer in self._transactions and part in self._transactions[producer].parts

    def ended(self, producer: Producer, committed: bool) -> None:
        """The coordinator has decided the producer's transaction."""
        transaction = self._transactions.pop(producer, None)
        if transaction is not None:
            self._answer(self._invoke(ExternalEnd(transaction.number, committed)), Ok())

    # ------------------------------------------------------------ consuming

    def fetched(self, process: str, request: FetchRequest, response: FetchResponse) -> None:
        """Report the records that a consumer finds in a response. It may have moved its positions before any fetch."""
        offsets = {fetch.partition: fetch.fetch_offset for fetch in request.partitions}
        self.fetched_topics.update(partition.topic for partition in offsets)
        records: list[Consumed] = []
        for each in response.partitions:
            if each.batches and isinstance(each, ExternalFetchedPartition) and each.partition.topic not in INTERNAL:
                position = Position(each.partition, each.topic_id)
                position.begin_at(offsets[each.partition])
                position.take(each.batches, each.aborted, request.read_committed)
                records += position.take_records(len(position.buffer))
        if records:
            self.consumed += len(records)
            request_id = self._invoke(ExternalPoll("", process, request.read_committed))
            self._answer(request_id, Polled(tuple(records), fresh=tuple(offsets)))


def _identity(sent: PartitionBatch) -> Hashable:
    batch = sent.batch
    return sent.partition, batch.producer_id, batch.producer_epoch, batch.base_sequence, len(batch.records)


def _records(sent: PartitionBatch, acks: int) -> tuple[ProduceRecord, ...]:
    topic = sent.partition.topic
    number = sent.partition.partition
    word = "all" if acks < 0 else str(acks)
    return tuple(
        ProduceRecord(topic, record.key, record.value if isinstance(record.value, str) else None, number, word)
        for record in sent.batch.records
    )


def _bound(memory: OrderedDict[Any, Any]) -> None:
    if len(memory) > REMEMBERED:
        memory.popitem(last=False)

"""A transaction coordinator under test: n1 leads the only partition of the transactions topic, and `orders-0`."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddPartitionsToTxnRequest,
    AllocateProducerIdsRequest,
    AllocateProducerIdsResponse,
    DeleteRecordsRequest,
    EndTxnRequest,
    EndTxnResponse,
    FetchRequest,
    InitProducerIdRequest,
    InitProducerIdResponse,
    ProduceRequest,
    Request,
    Response,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.data import FetchPartition, PartitionBatch
from algorithms.broker.messages.group import PartitionError
from algorithms.broker.metadata import PartitionRecord, TopicRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import OFFSETS_TOPIC, TRANSACTIONS_TOPIC, TopicConfig, TopicPartition
from algorithms.broker.transactions.transaction import Transaction
from algorithms.machine import Effect, Send
from helpers.broker.talk import NODES, ORDERS, Talk, batch, sent

STATE = TopicPartition(TRANSACTIONS_TOPIC, 0)
OFFSETS = TopicPartition(OFFSETS_TOPIC, 0)
PAYMENTS = TopicPartition("payments", 0)
APP = "app"
TIMEOUT = 6_000_000


class Coordinator(Talk):
    """The coordinator n1, with a block of producer ids that starts at 1000. n2 leads `payments-0`.

    `isr` is the ISR of the transactions topic.
    """

    def __init__(self, version: int = 2, isr: tuple[str, ...] = ("n1",), min_isr: int = 1) -> None:
        super().__init__(BrokerSettings(transaction_version=version))  # type: ignore[arg-type]
        self.isr = isr
        self.number = 0
        for name in ("orders", "payments", OFFSETS_TOPIC):
            self.decide(TopicRecord(name, TopicConfig()))
        self.decide(TopicRecord(TRANSACTIONS_TOPIC, TopicConfig(min_insync_replicas=min_isr)))
        self.set_leader(ORDERS, "n1")
        self.set_leader(PAYMENTS, "n2")
        self.set_leader(OFFSETS, "n1")
        self.set_leader(STATE, "n1", isr=isr)
        self.state.transactions.next_producer_id, self.state.transactions.end_of_block = 1_000, 2_000

    def set_leader(
        self,
        partition: TopicPartition,
        leader: str,
        epoch: int = 0,
        isr: tuple[str, ...] = (),
        partition_epoch: int = 0,
    ) -> list[Effect]:
        """Change the leader of a partition. The ISR is the leader alone by default."""
        in_sync = isr or (leader,)
        return self.decide(PartitionRecord(partition, NODES, in_sync, leader, epoch, partition_epoch or epoch))

    @property
    def transaction(self) -> Transaction:
        """The state of `app` on n1."""
        return self.state.transactions.coordinated[STATE].transactions[APP]

    @property
    def status(self) -> tuple[int, int, str]:
        """The producer id, epoch and state of `app`."""
        now = self.transaction.now
        return now.producer_id, now.producer_epoch, now.state

    def replicate(self, follower: str = "n2", epoch: int = 0) -> list[Effect]:
        """A follower fetches from the end of the transactions topic, which shows that it has everything."""
        end = self.state.replicas[STATE].log.end_offset
        asked = (FetchPartition(STATE, end, epoch),)
        known = self.state.image.brokers[follower].broker_epoch
        self.number += 1
        request = FetchRequest(f"{follower}.1", self.number, follower, known, 500, 1, 1 << 20, False, "", asked)
        return self.hear(follower, request)

    # ------------------------------------------------------------ requests

    def ask(self, request: Request, source: str = "c1") -> list[Effect]:
        """A client sends a request."""
        return self.hear(source, request)

    def init(self, producer_id: int = -1, epoch: int = -1, source: str = "c1", timeout: int = TIMEOUT) -> list[Effect]:
        """A client asks for its producer id and epoch."""
        self.number += 1
        return self.ask(InitProducerIdRequest(f"{source}.1", self.number, APP, timeout, producer_id, epoch), source)

    def add(self, *partitions: TopicPartition, epoch: int = 0, producer_id: int = 1_000) -> list[Effect]:
        """A client adds partitions to its transaction."""
        self.number += 1
        return self.ask(AddPartitionsToTxnRequest("c1.1", self.number, APP, producer_id, epoch, partitions))

    def add_offsets(self, group: str = "g", epoch: int = 0) -> list[Effect]:
        """A client adds the group's offsets to its transaction."""
        self.number += 1
        return self.ask(AddOffsetsToTxnRequest("c1.1", self.number, APP, 1_000, epoch, group))

    def end(self, committed: bool = True, epoch: int = 0, producer_id: int = 1_000) -> list[Effect]:
        """A client commits or aborts its transaction."""
        self.number += 1
        return self.ask(EndTxnRequest("c1.1", self.number, APP, producer_id, epoch, committed))

    def mark(self, asked: WriteTxnMarkersRequest, error: Error = Error.NONE, source: str = "n2") -> list[Effect]:
        """A leader answers a request for markers with this error."""
        results = tuple(PartitionError(each, error) for each in asked.partitions)
        return self.hear(source, WriteTxnMarkersResponse(asked.client_id, asked.correlation_id, partitions=results))

    def begun(self, *partitions: TopicPartition, epoch: int = 0) -> Coordinator:
        """Start a transaction with these partitions, `payments-0` by default."""
        if APP not in self.state.transactions.coordinated[STATE].transactions:
            self.init()
        self.add(*(partitions or (PAYMENTS,)), epoch=epoch)
        return self

    def with_deleted_records(self) -> Coordinator:
        """`orders-0` begins at offset 1, so its leader may have forgotten producers."""
        self.produce("deleted")
        self.ask(DeleteRecordsRequest("c1.1", 0, ORDERS, 1))
        return self

    def produce_in_transaction(self, producer_id: int = 1_000, sequence: int = 0) -> list[Effect]:
        """A client writes a record of its transaction to `orders-0`."""
        self.number += 1
        records = batch("a", producer_id=producer_id, producer_epoch=0, base_sequence=sequence, is_transactional=True)
        return self.ask(ProduceRequest("c1.1", self.number, -1, TIMEOUT, APP, (PartitionBatch(ORDERS, records),)))

    def allocate(self, first: int) -> list[Effect]:
        """The controller allocates a block of ten producer ids."""
        number = next(n for n, each in self.state.asked.items() if isinstance(each, AllocateProducerIdsRequest))
        return self.hear("n2", AllocateProducerIdsResponse(self.state.client_id, number, first=first, count=10))


def answers(effects: Sequence[Effect], target: str = "c1") -> list[Response]:
    """The responses that a client gets."""
    return [each for each in sent(effects, target) if isinstance(each, Response)]


def errors(effects: Sequence[Effect], target: str = "c1") -> list[Error]:
    """The errors in the responses to a client."""
    return [each.error for each in answers(effects, target)]


def given_ids(effects: Sequence[Effect], target: str = "c1") -> list[tuple[int, int]]:
    """The producer ids and epochs that a client gets."""
    found = answers(effects, target)
    return [
        (each.producer_id, each.producer_epoch)
        for each in found
        if isinstance(each, InitProducerIdResponse | EndTxnResponse)
    ]


def markers(effects: Sequence[Effect]) -> list[WriteTxnMarkersRequest]:
    """The requests for markers that are sent to leaders."""
    return [
        each.message for each in effects if isinstance(each, Send) and isinstance(each.message, WriteTxnMarkersRequest)
    ]

"""A broker client under test: one event in, its effects out. It collects the requests to brokers."""

from __future__ import annotations

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import ProduceRecord
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddOffsetsToTxnResponse,
    AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse,
    AdministrationResponse,
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    DeleteTopicsRequest,
    DescribeProducersRequest,
    DescribeProducersResponse,
    EndTxnRequest,
    EndTxnResponse,
    FetchRequest,
    FetchResponse,
    FindCoordinatorRequest,
    FindCoordinatorResponse,
    HeartbeatRequest,
    HeartbeatResponse,
    InitProducerIdRequest,
    InitProducerIdResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    ListOffsetsRequest,
    ListOffsetsResponse,
    MetadataRequest,
    MetadataResponse,
    OffsetCommitRequest,
    OffsetCommitResponse,
    OffsetFetchRequest,
    OffsetFetchResponse,
    ProduceRequest,
    ProduceResponse,
    Request,
    Response,
    SyncGroupRequest,
    SyncGroupResponse,
    TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.consumer_group import AssignedPartition
from algorithms.broker.messages.data import (
    FetchedPartition,
    OffsetListed,
    PartitionMetadata,
    PartitionProduceResponse,
    TopicMetadata,
)
from algorithms.broker.messages.group import CommittedOffset
from algorithms.broker.messages.transaction import ProducerState
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Answer, Asked, Effect, Event, Received, Record, Send, SetTimer, Started, TimerFired

SERVERS = ("n1", "n2", "n3")


def partition(number: int, topic: str = "orders") -> TopicPartition:
    return TopicPartition(topic, number)


def record(key: str | None = None, value: str = "v", number: int | None = 0, acks: str = "") -> ProduceRecord:
    return ProduceRecord("orders", key, value, number, acks)


_FIRST = partition(0)
_TOPIC = TopicMetadata("orders", Error.NONE, (PartitionMetadata(_FIRST, Error.NONE, "n1", 1, SERVERS, SERVERS),))
_FETCHED = FetchedPartition(_FIRST, Error.NONE, 4, 4, 0, (RecordBatch((KeyValue("k", "v"),), 3, 1),))
_PRODUCER = {"producer_id": 7, "producer_epoch": 0}
_MEMBER = {"member_id": "m", "member_epoch": 5, "heartbeat_interval": 500_000}

USUAL: dict[type[Request], tuple[type[Response], dict[str, object]]] = {
    MetadataRequest: (MetadataResponse, {"brokers": SERVERS, "controller": "n1", "topics": (_TOPIC,)}),
    FindCoordinatorRequest: (FindCoordinatorResponse, {"hint": "n2"}),
    InitProducerIdRequest: (InitProducerIdResponse, _PRODUCER),
    ProduceRequest: (ProduceResponse, {"partitions": (PartitionProduceResponse(_FIRST, Error.NONE, 0),)}),
    JoinGroupRequest: (JoinGroupResponse, {"generation": 5, "protocol": "range", "leader": "x", "member_id": "m"}),
    SyncGroupRequest: (SyncGroupResponse, {"partitions": (_FIRST,)}),
    HeartbeatRequest: (HeartbeatResponse, {"error": Error.REBALANCE_IN_PROGRESS}),
    ConsumerGroupHeartbeatRequest: (
        ConsumerGroupHeartbeatResponse,
        {**_MEMBER, "assignment": (AssignedPartition(_FIRST, 0),)},
    ),
    OffsetFetchRequest: (OffsetFetchResponse, {"offsets": (CommittedOffset(_FIRST, 3),)}),
    ListOffsetsRequest: (ListOffsetsResponse, {"partitions": (OffsetListed(_FIRST, offset=3),)}),
    FetchRequest: (FetchResponse, {"partitions": (_FETCHED,)}),
    OffsetCommitRequest: (OffsetCommitResponse, {}),
    AddPartitionsToTxnRequest: (AddPartitionsToTxnResponse, {}),
    AddOffsetsToTxnRequest: (AddOffsetsToTxnResponse, {}),
    TxnOffsetCommitRequest: (TxnOffsetCommitResponse, {}),
    EndTxnRequest: (EndTxnResponse, {**_PRODUCER, "producer_epoch": 1}),
    DeleteTopicsRequest: (AdministrationResponse, {}),
    DescribeProducersRequest: (DescribeProducersResponse, {"producers": (ProducerState(7, 0, 3, 0, 1),)}),
    WriteTxnMarkersRequest: (WriteTxnMarkersResponse, {}),
}
"""The answers of a cluster where n1 leads the only partition of `orders`. It has one record, at offset 3, where the
group stands. The group is in generation 5, and a classic heartbeat hears of the next rebalance."""


class Talk:
    """A client after its first boot, with the requests that it has sent."""

    def __init__(self, **settings: object) -> None:
        self.machine = BrokerClient("c1", SERVERS, BrokerClientSettings(**settings))  # type: ignore[arg-type]
        self.now = 0
        self.requests: list[tuple[str, Request]] = []
        self.answers: dict[int, Record] = {}
        self.timers: dict[str, int] = {}
        """The time at which each timer fires."""
        self.turn(Started())

    def turn(self, event: Event, wait: int = 0) -> list[Effect]:
        self.now += wait
        effects = self.machine.handle(event, self.now)
        for each in effects:
            match each:
                case Send(target, message) if isinstance(message, Request):
                    self.requests.append((target, message))
                case Answer(request_id, result):
                    assert request_id not in self.answers, "a request ends once"
                    self.answers[request_id] = result
                case SetTimer(name, wait_for):
                    self.timers[name] = self.now + wait_for
        return effects

    def ask(self, request_id: int, command: Record, wait: int = 0) -> list[Effect]:
        return self.turn(Asked(request_id, command), wait)

    def fire(self, timer: str) -> list[Effect]:
        """Advance to the timer's time, and fire it."""
        self.now = max(self.now, self.timers.pop(timer))
        return self.turn(TimerFired(timer))

    def answer(self, request: Request, response: type[Response], source: str = "n1", **fields: object) -> list[Effect]:
        """A broker sends the response to this request."""
        self.timers.pop(f"request {request.correlation_id}", None)
        answer = response(request.client_id, request.correlation_id, **fields)  # type: ignore[arg-type]
        return self.turn(Received(source, answer))

    def silence(self, request: Request) -> list[Effect]:
        """No broker answers this request, so it times out."""
        return self.fire(f"request {request.correlation_id}")

    def take[Kind: Request](self, kind: type[Kind]) -> Kind:
        """Remove and return the oldest request of this kind."""
        return self.take_from(kind)[1]

    def take_from[Kind: Request](self, kind: type[Kind]) -> tuple[str, Kind]:
        """The same, with the broker that the request went to."""
        for place, (target, request) in enumerate(self.requests):
            if isinstance(request, kind):
                del self.requests[place]
                return target, request
        raise AssertionError(f"no {kind.__name__} among {self.requests}")

    def has(self, kind: type[Request]) -> bool:
        """Whether there is such a request."""
        return any(isinstance(request, kind) for _, request in self.requests)

    # ------------------------------------------------------------ usual responses

    def serve(self, request: Request) -> list[Effect]:
        """A broker gives the answer that `USUAL` has for this request."""
        response, fields = USUAL[type(request)]
        return self.answer(request, response, **fields)

    def until[Kind: Request](self, kind: type[Kind]) -> Kind:
        """Serve other requests, except long polls, and let time pass, until there is one of this kind. Take that."""
        for _ in range(50):
            if self.has(kind):
                return self.take(kind)
            others = [each for _, each in self.requests if type(each) in USUAL and type(each) is not FetchRequest]
            if others:
                self.serve(self.take(type(others[0])))
            else:
                pauses = [name for name in self.timers if not name.startswith("request")]
                self.fire(min(pauses, key=self.timers.__getitem__))
        raise AssertionError(f"the client sends no {kind.__name__}")

    def metadata(
        self, leaders: tuple[str, ...] = ("n1", "n2", "n3"), topic: str = "orders", topic_id: int = 0
    ) -> list[Effect]:
        """A broker returns the leaders of the topic's partitions. Without leaders the topic does not exist."""
        partitions = tuple(
            PartitionMetadata(partition(number, topic), Error.NONE, leader, 1, SERVERS, SERVERS)
            for number, leader in enumerate(leaders)
        )
        error = Error.NONE if leaders else Error.UNKNOWN_TOPIC_OR_PARTITION
        found = TopicMetadata(topic, error, partitions, topic_id)
        return self.answer(
            self.take(MetadataRequest), MetadataResponse, brokers=SERVERS, controller="n1", topics=(found,)
        )

    def identity(self, producer_id: int = 7, epoch: int = 0) -> list[Effect]:
        """A broker returns the producer's id and epoch."""
        request = self.take(InitProducerIdRequest)
        return self.answer(request, InitProducerIdResponse, producer_id=producer_id, producer_epoch=epoch)

    def coordinator(self, name: str = "n2") -> list[Effect]:
        """A broker returns the coordinator."""
        return self.answer(self.take(FindCoordinatorRequest), FindCoordinatorResponse, hint=name)

    def produced(
        self, request: ProduceRequest, error: Error = Error.NONE, offset: int = 0, number: int = 0
    ) -> list[Effect]:
        """The leader answers a produce request for one partition."""
        offset = offset if error is Error.NONE else -1
        answer = PartitionProduceResponse(partition(number), error, offset)
        return self.answer(request, ProduceResponse, partitions=(answer,))


def ready(**settings: object) -> Talk:
    """A client that knows the topic `orders` and its producer id, and has written a first record at offset 0."""
    talk = Talk(**settings)
    talk.ask(1, record(value="first"))
    talk.metadata()
    if talk.has(InitProducerIdRequest):
        talk.identity()
    talk.produced(talk.take(ProduceRequest))
    assert 1 in talk.answers, "the first record was written"
    return talk


def sequences(request: ProduceRequest) -> list[tuple[int, int, int]]:
    """The producer id, epoch and first sequence of each batch."""
    batches = [each.batch for each in request.batches]
    return [(batch.producer_id, batch.producer_epoch, batch.base_sequence) for batch in batches]


def values(request: ProduceRequest) -> list[object]:
    """The values of all records."""
    return [each.value for batch in request.batches for each in batch.batch.records]

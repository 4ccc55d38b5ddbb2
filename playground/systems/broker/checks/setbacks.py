"""The setbacks that are tried out on a spare copy of a client: a request of it times out, or is refused.

Some requests are so rare, or are answered so soon, that a random fault hardly ever hits one. The first few of each type
are therefore given each of their bad endings on trial. The run does not change.
"""

from collections import Counter
from collections.abc import Iterator

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.client.without_tcp import ClientWithoutTcp
from algorithms.broker.commands import CommitOffsets
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddOffsetsToTxnResponse,
    AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse,
    ConnectionReset,
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    EndTxnRequest,
    EndTxnResponse,
    FetchRequest,
    FetchResponse,
    HeartbeatRequest,
    HeartbeatResponse,
    InitProducerIdRequest,
    InitProducerIdResponse,
    JoinGroupRequest,
    JoinGroupResponse,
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
)
from algorithms.broker.messages.data import PartitionProduceResponse
from algorithms.machine import Asked, Received, Send, TimerFired

UNUSED_REQUEST_ID = 10**12
BUSY_POLLS = 3
EXPULSIONS = 2
OF_GROUPS = (Error.NOT_COORDINATOR, Error.REBALANCE_IN_PROGRESS, Error.UNKNOWN_MEMBER_ID)
OF_TRANSACTIONS = (Error.NOT_COORDINATOR, Error.PRODUCER_FENCED)
REFUSALS: dict[type, tuple[type[Response], tuple[Error, ...]]] = {
    FetchRequest: (FetchResponse, ()),
    JoinGroupRequest: (JoinGroupResponse, (Error.NOT_COORDINATOR,)),
    HeartbeatRequest: (HeartbeatResponse, OF_GROUPS),
    ConsumerGroupHeartbeatRequest: (ConsumerGroupHeartbeatResponse, (Error.NOT_COORDINATOR, Error.FENCED_MEMBER_EPOCH)),
    SyncGroupRequest: (SyncGroupResponse, OF_GROUPS),
    OffsetCommitRequest: (OffsetCommitResponse, OF_GROUPS),
    OffsetFetchRequest: (OffsetFetchResponse, (Error.UNSTABLE_OFFSET_COMMIT, Error.NOT_COORDINATOR)),
    InitProducerIdRequest: (InitProducerIdResponse, ()),
    AddPartitionsToTxnRequest: (AddPartitionsToTxnResponse, OF_TRANSACTIONS),
    AddOffsetsToTxnRequest: (AddOffsetsToTxnResponse, OF_TRANSACTIONS),
    TxnOffsetCommitRequest: (TxnOffsetCommitResponse, OF_GROUPS),
    EndTxnRequest: (EndTxnResponse, OF_TRANSACTIONS),
}
"""By type of request: that of its response, and the errors that are tried after the timeout."""


class Setbacks:
    """Hands out each setback once."""

    def __init__(self) -> None:
        self._tried = Counter[type]()
        self._busy_polls = 0
        self._expulsions = 0

    def of(self, send: Send, machine: BrokerClient) -> tuple[Received | TimerFired, str] | None:
        """The next bad ending for a request of this type, and words for it; None if all have been tried."""
        request = send.message
        kind = type(send.message)
        if type(request) is MetadataRequest and not self._tried[kind]:
            self._tried[kind] = 1
            stale = MetadataResponse(f"{request.client_id} earlier", request.correlation_id)
            return Received(send.target, stale), "a response to its previous incarnation arrives"
        if kind not in REFUSALS or (tried := self._tried[kind]) > len(REFUSALS[kind][1]):
            return None
        assert isinstance(request, Request), f"{request} is no request."
        self._tried[kind] += 1
        if not tried and isinstance(machine, ClientWithoutTcp):
            return Received(send.target, ConnectionReset(request.client_id, 0)), f"its {kind.__name__} meets a reset"
        if not tried:
            return TimerFired(f"request {request.correlation_id}"), f"its {kind.__name__} times out"
        response, errors = REFUSALS[kind]
        refusal = response(request.client_id, request.correlation_id, errors[tried - 1])
        return Received(send.target, refusal), f"its {kind.__name__} is rejected with {refusal.error.name}"

    def while_busy(self) -> tuple[Asked, str] | None:
        """A setback for a consumer whose application has just begun to process a poll.

        An auto-commit would wait for the end of the batch, so only a command makes it commit now.
        """
        self._busy_polls += 1
        if self._busy_polls > BUSY_POLLS:
            return None
        return Asked(UNUSED_REQUEST_ID, CommitOffsets("")), "it is asked to commit now"

    def takes_expulsion(self) -> bool:
        """Whether `expulsion` is still to be tried."""
        self._expulsions += 1
        return self._expulsions <= EXPULSIONS


def expulsion(machine: BrokerClient) -> Iterator[Received | TimerFired]:
    """A member is removed from its group, and then the records of its open transaction are acknowledged.

    The machine must handle each event before the next one is taken.
    """
    yield TimerFired("consumer heartbeat")
    pending = tuple(machine.session._pending.values())
    for heartbeat in [request for request in pending if request.purpose == "heartbeat"][-1:]:
        header = (heartbeat.request.client_id, heartbeat.request.correlation_id)
        (response, _) = REFUSALS[type(heartbeat.request)]
        yield Received(heartbeat.target, response(*header, Error.UNKNOWN_MEMBER_ID))
    for in_flight in pending:
        if isinstance(request := in_flight.request, ProduceRequest):
            answers = tuple(PartitionProduceResponse(it.partition, Error.NONE, 0) for it in request.batches)
            yield Received(
                in_flight.target, ProduceResponse(request.client_id, request.correlation_id, partitions=answers)
            )

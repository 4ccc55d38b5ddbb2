"""Administration: requests to the active controller (KIP-4, KIP-455, KIP-460), and to a partition's leader,
which deletes records (KIP-107) and ends transactions that hang (KIP-664).

A request is repeated until `default_api_timeout`. If an attempt went unanswered it may have been carried out,
so a later failure ends as `Unknown`.
"""

from __future__ import annotations

from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.commands import (
    AbortHangingTransaction,
    AlterTopic,
    CreateTopic,
    DeleteRecords,
    DeleteTopic,
    ElectLeader,
    Reassign,
    ReassignWhenReady,
    ShutDown,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AlterPartitionReassignmentsRequest,
    AlterTopicRequest,
    CreateTopicsRequest,
    DeleteRecordsRequest,
    DeleteTopicsRequest,
    DescribeProducersRequest,
    DescribeProducersResponse,
    ElectLeadersRequest,
    Request,
    Response,
    ShutDownRequest,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.transaction import ProducerState
from algorithms.machine import Failed, Ok, Record, Unknown

CONTROLLER_TIMEOUT = 600_000
"""How long a controller may take before the next attempt (us)."""
SUCCESS = (Error.NONE, Error.ELECTION_NOT_NEEDED)
"""Results that leave the cluster as it was requested to be. Kafka's own tool treats them as success, too."""


class Operation:
    """One request and its attempts."""

    __slots__ = ("command", "deadline", "hanging", "request_id", "silent")

    def __init__(self, request_id: int, command: Record, deadline: int) -> None:
        self.request_id = request_id
        self.command = command
        self.deadline = deadline
        self.silent = False
        """Whether an attempt went unanswered or timed out, so that it may have been carried out."""
        self.hanging: ProducerState | None = None
        """The transaction to end, once the partition's leader has named it."""


class Administration:
    """Every administrative request of this client that has not ended."""

    def __init__(self, session: Session, outcomes: Outcomes) -> None:
        self._session = session
        self._outcomes = outcomes
        self._operations: dict[int, Operation] = {}
        self._hint = ""

    @property
    def commands(self) -> list[Record]:
        return [operation.command for operation in self._operations.values()]

    def begin(self, request_id: int, command: Record) -> None:
        timeout = command.wait if isinstance(command, ReassignWhenReady) else self._session.settings.default_api_timeout
        self._operations[request_id] = Operation(request_id, command, self._session.now + timeout)
        self._try(request_id)

    def _try(self, request_id: int) -> None:
        operation = self._operations[request_id]
        session = self._session
        if isinstance(operation.command, AbortHangingTransaction | DeleteRecords):
            self._ask_leader(operation, operation.command)
            return
        if self._follows_another(operation):
            self._later(operation, Error.INVALID_REPLICA_ASSIGNMENT)
            return
        if isinstance(operation.command, ShutDown):
            target = operation.command.broker
            timeout = session.settings.default_api_timeout
        else:
            target = self._hint or session.controller or session.any_broker()
            timeout = CONTROLLER_TIMEOUT
        session.ask(target, request_for(operation.command), "administration", str(request_id), timeout)

    def _follows_another(self, operation: Operation) -> bool:
        """Whether an earlier reassignment of the same partition still waits. Its retry would undo this one."""
        own = operation.command
        earlier = (other.command for other in self._operations.values() if other.request_id < operation.request_id)
        return isinstance(own, ReassignWhenReady) and any(
            isinstance(command, ReassignWhenReady) and command.partition == own.partition for command in earlier
        )

    def _ask_leader(self, operation: Operation, command: AbortHangingTransaction | DeleteRecords) -> None:
        """To end a transaction takes two requests: the first asks which ones are open."""
        self._session.want(command.partition.topic)
        leader = self._session.leader(command.partition)
        if isinstance(command, DeleteRecords):
            request: Request = DeleteRecordsRequest("", 0, command.partition, command.offset)
        else:
            request = abortion(command, operation.hanging)
        if leader:
            self._session.ask(leader, request, "administration", str(operation.request_id), CONTROLLER_TIMEOUT)
        else:
            self._session.refresh_soon()
            self._later(operation, Error.LEADER_NOT_AVAILABLE)

    def _take_producers(self, operation: Operation, producers: tuple[ProducerState, ...]) -> None:
        command = operation.command
        assert isinstance(command, AbortHangingTransaction), f"{command} needs to know no producers"
        found = (producer for producer in producers if command.start_offset in (-1, producer.start_offset))
        operation.hanging = next(found, None)
        if operation.hanging is None:
            what = f"{command.partition} has no open transaction"
            where = f" that begins at offset {command.start_offset}" if command.start_offset >= 0 else ""
            self._end(operation, Failed(Error.INVALID_TXN_STATE.words(what + where)))
        else:
            self._try(operation.request_id)

    def take(self, pending: Pending, response: Response) -> None:
        """A broker has answered."""
        operation = self._operations.get(int(pending.purpose))
        if operation is None:
            return
        error = response.error
        if isinstance(response, WriteTxnMarkersResponse):
            error = next((result.error for result in response.partitions), error)
        if isinstance(operation.command, AbortHangingTransaction | DeleteRecords) and error.is_retriable:
            operation.silent |= error is Error.REQUEST_TIMED_OUT
            self._session.refresh()
            self._later(operation, error)
        elif error is Error.NONE and isinstance(response, DescribeProducersResponse):
            self._take_producers(operation, response.producers)
        elif error in SUCCESS:
            self._end(operation, Ok())
        elif error is Error.INVALID_REPLICA_ASSIGNMENT and isinstance(operation.command, ReassignWhenReady):
            self._later(operation, error)
        elif response.error is Error.NOT_CONTROLLER:
            self._hint = response.hint or self._session.any_broker(but=pending.target)
            self._later(operation, response.error)
        else:
            words = error.words(response.message)
            self._end(operation, Unknown(words) if operation.silent else Failed(words))

    def unanswered(self, pending: Pending) -> None:
        """No answer came: the request may have been carried out."""
        operation = self._operations.get(int(pending.purpose))
        if operation is not None:
            operation.silent = True
            self._hint = self._session.any_broker(but=pending.target)
            self._session.refresh()
            self._later(operation, Error.REQUEST_TIMED_OUT)

    def _later(self, operation: Operation, error: Error) -> None:
        session = self._session
        if session.now >= operation.deadline:
            words = error.words("no broker answered in time" if error is Error.REQUEST_TIMED_OUT else "")
            self._end(operation, Unknown(words) if operation.silent else Failed(words))
        else:
            session.timer(f"administration {operation.request_id}", session.settings.retry_backoff)

    def on_timer(self, timer: str) -> None:
        """Timer `administration N`: the next attempt."""
        request_id = int(timer.partition(" ")[2])
        if request_id in self._operations:
            self._try(request_id)

    def _end(self, operation: Operation, outcome: Record) -> None:
        del self._operations[operation.request_id]
        self._session.refresh()
        self._outcomes.answer(operation.request_id, operation.command, outcome)


def abortion(command: AbortHangingTransaction, found: ProducerState | None) -> Request:
    """The next request towards ending a hanging transaction; `found` is the leader's description of it."""
    if found is None:
        return DescribeProducersRequest("", 0, command.partition)
    who = found.coordinator_epoch, found.producer_id, found.marker_epoch
    return WriteTxnMarkersRequest("", 0, "", *who, False, (command.partition,))


def request_for(command: Record) -> Request:
    """The request that carries out `command`."""
    match command:
        case CreateTopic(topic, partitions, replicas, config):
            return CreateTopicsRequest("", 0, topic, partitions, replicas, config)
        case DeleteTopic(topic):
            return DeleteTopicsRequest("", 0, topic)
        case AlterTopic(topic, config, partitions):
            return AlterTopicRequest("", 0, topic, config, partitions)
        case Reassign(partition, replicas, throttle):
            return AlterPartitionReassignmentsRequest("", 0, partition, replicas, throttle)
        case ElectLeader(partition, unclean):
            return ElectLeadersRequest("", 0, partition, unclean)
        case ShutDown():
            return ShutDownRequest("", 0)
        case _:
            raise AssertionError(f"no controller is asked for {command}")

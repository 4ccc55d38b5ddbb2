"""Administration: which broker a request goes to, and how it ends (KIP-4)."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition, ready

from algorithms.broker.client.administration import request_for
from algorithms.broker.client.outcomes import words
from algorithms.broker.commands import (
    AbortHangingTransaction,
    AlterTopic,
    Consume,
    CreateTopic,
    DeleteTopic,
    ElectLeader,
    ProduceRecord,
    ReadPartition,
    Reassign,
    ReassignWhenReady,
    ShutDown,
    Transact,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AlterPartitionReassignmentsRequest,
    CreateTopicsRequest,
    DescribeProducersRequest,
    DescribeProducersResponse,
    Request,
    ShutDownRequest,
    WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
)
from algorithms.broker.messages.group import PartitionError
from algorithms.broker.messages.transaction import ProducerState
from algorithms.machine import Failed, Ok, Record, Unknown

CREATE = CreateTopic("orders", 6, 3)
ORDERS = partition(0)


def test_it_follows_the_hint_to_the_active_controller() -> None:
    talk = Talk()
    talk.ask(1, CREATE)
    talk.answer(talk.take(CreateTopicsRequest), AdministrationResponse, error=Error.NOT_CONTROLLER, hint="n3")
    talk.fire("administration 1")
    target, request = talk.take_from(CreateTopicsRequest)
    assert (target, request.topic, request.partitions, request.replication_factor) == ("n3", "orders", 6, 3)
    talk.answer(request, AdministrationResponse)
    assert talk.answers[1] == Ok()


def test_it_asks_the_controller_that_the_metadata_name() -> None:
    talk = ready()
    talk.ask(2, CREATE)
    assert talk.take_from(CreateTopicsRequest)[0] == "n1"


def test_after_a_silent_controller_it_asks_another_broker() -> None:
    talk = ready()
    talk.ask(2, CREATE)
    talk.silence(talk.take(CreateTopicsRequest))
    talk.fire("administration 2")
    assert talk.take_from(CreateTopicsRequest)[0] != "n1"


def test_an_error_is_final() -> None:
    talk = Talk()
    talk.ask(1, CREATE)
    talk.answer(talk.take(CreateTopicsRequest), AdministrationResponse, error=Error.TOPIC_ALREADY_EXISTS)
    assert talk.answers[1] == Failed(Error.TOPIC_ALREADY_EXISTS.words())


def test_an_error_after_an_unanswered_attempt_may_be_due_to_that_attempt() -> None:
    talk = Talk()
    talk.ask(1, CREATE)
    talk.silence(talk.take(CreateTopicsRequest))
    talk.fire("administration 1")
    talk.answer(talk.take(CreateTopicsRequest), AdministrationResponse, error=Error.TOPIC_ALREADY_EXISTS)
    assert talk.answers[1] == Unknown(Error.TOPIC_ALREADY_EXISTS.words())


def test_without_any_answer_it_ends_as_unknown() -> None:
    talk = Talk()
    talk.ask(1, CREATE)
    while 1 not in talk.answers:
        talk.silence(talk.take(CreateTopicsRequest))
        if "administration 1" in talk.timers:
            talk.fire("administration 1")
    assert isinstance(talk.answers[1], Unknown)
    assert 6_000_000 <= talk.now <= 7_000_000


def test_a_shutdown_request_goes_to_the_broker_itself() -> None:
    talk = Talk()
    talk.ask(1, ShutDown("n2"))
    target, request = talk.take_from(ShutDownRequest)
    assert target == "n2"
    talk.answer(request, AdministrationResponse, "n2")
    assert talk.answers[1] == Ok()


@pytest.mark.parametrize(
    "command",
    [
        CREATE,
        DeleteTopic("t"),
        AlterTopic("t"),
        Reassign(partition(0), ("n1",)),
        ElectLeader(partition(0)),
        ShutDown("n1"),
    ],
)
def test_every_command_has_its_request(command: Record) -> None:
    assert isinstance(request_for(command), Request)


@pytest.mark.parametrize(
    ("command", "text"),
    [
        (ProduceRecord("orders", "k", "v", None, "all"), "produce orders k v --acks all"),
        (ProduceRecord("orders", None, "v", 2), "produce orders v --partition 2"),
        (Consume(("orders",), "g"), "consume orders --group g"),
        (ReadPartition(partition(0), 5), "consume orders/0 --offset 5"),
        (CREATE, "topic create orders --partitions 6 --replicas 3"),
        (Reassign(partition(0), ("n1", "n4")), "reassign orders/0 n1 n4"),
        (Reassign(partition(0), ()), "reassign orders/0 cancel"),
        (ElectLeader(partition(0), True), "elect orders/0 --unclean"),
        (Transact((), abort=True), "aborted transaction of 0 records"),
    ],
)
def test_a_command_is_described_as_it_would_be_typed(command: Record, text: str) -> None:
    assert words(command) == text


def hanging(*offsets: int) -> tuple[ProducerState, ...]:
    """Transactions that are open in `orders-0`."""
    return tuple(ProducerState(1_000 + offset, 3, offset, 5, 4) for offset in offsets)


def asks_to_abort(offset: int, *known: int) -> Talk:
    """A client wants to abort a hanging transaction, and the leader has reported the open ones."""
    talk = ready()
    talk.ask(2, AbortHangingTransaction(ORDERS, offset))
    target, request = talk.take_from(DescribeProducersRequest)
    assert (target, request.partition) == ("n1", ORDERS)
    talk.answer(request, DescribeProducersResponse, producers=hanging(*known))
    return talk


@pytest.mark.parametrize(("offset", "producer"), [(-1, 1_007), (9, 1_009)])
def test_a_hanging_transaction_is_ended_by_a_marker_of_its_producer(offset: int, producer: int) -> None:
    talk = asks_to_abort(offset, 7, 9)
    request = talk.take(WriteTxnMarkersRequest)
    assert (request.producer_id, request.producer_epoch, request.coordinator_epoch) == (producer, 4, 5)
    assert (request.committed, request.partitions) == (False, (ORDERS,))
    talk.answer(request, WriteTxnMarkersResponse, partitions=(PartitionError(ORDERS, Error.NONE),))
    assert talk.answers[2] == Ok()


def test_without_a_hanging_transaction_no_marker_is_sent() -> None:
    answer = asks_to_abort(8, 7).answers[2]
    assert isinstance(answer, Failed)
    assert answer.reason == "INVALID_TXN_STATE: orders-0 has no open transaction that begins at offset 8"


def test_another_leader_is_asked_when_the_first_one_has_been_deposed() -> None:
    talk = asks_to_abort(-1, 7)
    moved = (PartitionError(ORDERS, Error.NOT_LEADER_OR_FOLLOWER),)
    talk.answer(talk.take(WriteTxnMarkersRequest), WriteTxnMarkersResponse, partitions=moved)
    talk.metadata(("n3",))
    talk.fire("administration 2")
    assert talk.take_from(WriteTxnMarkersRequest)[0] == "n3"


WHEN_READY = ReassignWhenReady(ORDERS, ("n4",), wait=1_000_000)


@pytest.mark.parametrize(
    ("command", "error", "is_repeated"),
    [
        (WHEN_READY, Error.INVALID_REPLICA_ASSIGNMENT, True),
        (WHEN_READY, Error.UNKNOWN_TOPIC_OR_PARTITION, False),
        (Reassign(ORDERS, ("n4",)), Error.INVALID_REPLICA_ASSIGNMENT, False),
    ],
)
def test_only_a_reassignment_that_waits_for_a_new_broker_is_repeated(command, error, is_repeated):
    talk = Talk()
    talk.ask(1, command)
    talk.answer(talk.take(AlterPartitionReassignmentsRequest), AdministrationResponse, error=error)
    assert (1 not in talk.answers) is is_repeated


def test_such_a_reassignment_fails_when_its_time_is_up() -> None:
    talk = Talk()
    talk.ask(1, WHEN_READY)
    talk.now = WHEN_READY.wait
    talk.answer(
        talk.take(AlterPartitionReassignmentsRequest), AdministrationResponse, error=Error.INVALID_REPLICA_ASSIGNMENT
    )
    assert isinstance(talk.answers[1], Failed)


@pytest.mark.parametrize(
    ("first", "second", "count"),
    [
        (WHEN_READY, WHEN_READY, 1),
        (WHEN_READY, ReassignWhenReady(partition(1), ("n4",), wait=1), 2),
        (WHEN_READY, Reassign(ORDERS, ("n4",)), 2),
        (Reassign(ORDERS, ("n4",)), WHEN_READY, 2),
    ],
)
def test_it_waits_for_an_earlier_one_of_its_partition_whose_retry_would_undo_it(first, second, count):
    talk = Talk()
    talk.ask(1, first)
    talk.ask(2, second)
    assert sum(isinstance(each, AlterPartitionReassignmentsRequest) for _, each in talk.requests) == count


def test_a_leaders_final_refusal_to_describe_its_producers_is_the_reason_of_the_failure() -> None:
    talk = Talk()
    talk.ask(1, AbortHangingTransaction(ORDERS))
    talk.answer(talk.until(DescribeProducersRequest), DescribeProducersResponse, error=Error.INVALID_REQUEST)
    assert talk.answers[1] == Failed(Error.INVALID_REQUEST.words())

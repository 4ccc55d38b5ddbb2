"""Transactions, the producer's side (KIP-98, KIP-447, KIP-890)."""

from __future__ import annotations

from helpers.broker.client_talk import Talk, partition, record, sequences, values

from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.commands import (
    AbortTransaction,
    BeginTransaction,
    CommitTransaction,
    Produced,
    ProduceRecords,
    Transact,
    Transacted,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse,
    EndTxnRequest,
    EndTxnResponse,
    InitProducerIdRequest,
    InitProducerIdResponse,
    ProduceRequest,
)
from algorithms.machine import Failed, Ok, Record, Unknown

PRODUCER = (7, 3)


def unidentified(**settings: object) -> Talk:
    """A client with a transactional.id that knows the topic and its coordinator, but has no producer id yet."""
    return Talk(transactional_id="app", **settings)


def begun(**settings: object) -> Talk:
    """A client that has begun a transaction with BeginTransaction."""
    talk = unidentified(**settings)
    talk.ask(1, BeginTransaction())
    talk.coordinator("n2")
    talk.identity(*PRODUCER)
    assert talk.answers[1] == Ok()
    return talk


def written(talk: Talk, request_id: int = 2) -> None:
    """A client that has also written a first record in its transaction."""
    talk.ask(request_id, record())
    if not talk.machine.session.partitions("orders"):
        talk.metadata()
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    talk.produced(talk.take(ProduceRequest))
    assert talk.answers[request_id] == Produced(partition(0), 0)


def whole(talk: Talk, *values_of: str, abort: bool = False) -> Talk:
    """Start a Transact command and let it get as far as sending its records."""
    talk.ask(1, Transact(tuple(record(value=each) for each in values_of), abort=abort))
    talk.coordinator("n2")
    talk.identity(*PRODUCER)
    talk.metadata()
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    return talk


def ended(talk: Talk, error: Error = Error.NONE, epoch: int = 4) -> EndTxnRequest:
    """The coordinator answers the EndTxn."""
    request = talk.take(EndTxnRequest)
    talk.answer(request, EndTxnResponse, error=error, producer_id=7, producer_epoch=epoch)
    return request


# ---------------------------------------------------------------- step by step


def test_it_asks_its_coordinator_for_an_epoch_for_its_own_id() -> None:
    talk = unidentified()
    talk.ask(1, BeginTransaction())
    talk.coordinator("n2")
    target, request = talk.take_from(InitProducerIdRequest)
    assert (target, request.transactional_id, request.transaction_timeout) == ("n2", "app-c1", 6_000_000)


def test_a_shared_transactional_id_is_used_unchanged() -> None:
    talk = unidentified(share_transactional_id=True)
    talk.ask(1, BeginTransaction())
    talk.coordinator("n2")
    assert talk.take(InitProducerIdRequest).transactional_id == "app"


def test_a_record_is_sent_only_once_its_partition_is_part_of_the_transaction() -> None:
    talk = begun()
    talk.ask(2, record())
    talk.metadata()
    assert not talk.has(ProduceRequest)
    target, request = talk.take_from(AddPartitionsToTxnRequest)
    assert (target, request.producer_id, request.producer_epoch, request.partitions) == ("n2", 7, 3, (partition(0),))
    talk.answer(request, AddPartitionsToTxnResponse)
    sent = talk.take(ProduceRequest)
    assert (sent.transactional_id, sequences(sent), sent.batches[0].batch.is_transactional) == (
        "app-c1",
        [(7, 3, 0)],
        True,
    )


def test_a_partition_of_a_deleted_topic_is_not_part_of_the_transaction() -> None:
    talk = begun()
    talk.ask(2, record(key=next(key for key in "abcdefgh" if partition_of_key(key, 3) == 2), number=None))
    talk.metadata(topic_id=1)
    request = talk.take(AddPartitionsToTxnRequest)
    assert request.partitions == (partition(2),)
    talk.answer(request, AddPartitionsToTxnResponse, error=Error.UNKNOWN_TOPIC_OR_PARTITION)
    talk.metadata(leaders=("n1",), topic_id=2)
    talk.fire("transactions again")
    assert talk.take(AddPartitionsToTxnRequest).partitions == (partition(0),)


def test_a_commit_waits_for_every_record() -> None:
    talk = begun()
    talk.ask(2, record())
    talk.metadata()
    talk.ask(3, CommitTransaction())
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    assert not talk.has(EndTxnRequest)
    talk.produced(talk.take(ProduceRequest))
    assert ended(talk).committed
    assert talk.answers[3] == Ok()


def test_a_commit_waits_for_a_record_whose_topic_is_not_known_yet() -> None:
    talk = begun()
    talk.ask(2, record())
    talk.ask(3, CommitTransaction())
    assert 3 not in talk.answers
    talk.metadata()
    assert talk.has(AddPartitionsToTxnRequest)


def test_after_the_end_it_uses_the_epoch_that_the_coordinator_returns() -> None:
    talk = begun()
    written(talk)
    talk.ask(3, CommitTransaction())
    ended(talk, epoch=4)
    talk.ask(4, BeginTransaction())
    assert talk.answers[4] == Ok()
    talk.ask(5, record())
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    assert sequences(talk.take(ProduceRequest)) == [(7, 4, 0)]


def test_if_the_epoch_stays_the_sequences_continue() -> None:
    talk = begun()
    written(talk)
    talk.ask(3, CommitTransaction())
    ended(talk, epoch=3)
    talk.ask(4, BeginTransaction())
    talk.ask(5, record())
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    assert sequences(talk.take(ProduceRequest)) == [(7, 3, 1)]


def test_an_abort_drops_records_that_were_not_sent() -> None:
    talk = begun()
    written(talk)
    talk.ask(3, record(number=1))
    talk.ask(4, AbortTransaction())
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    assert talk.answers[3] == Failed(Error.TRANSACTION_ABORTABLE.words())
    assert not talk.has(ProduceRequest)
    assert not ended(talk).committed
    assert talk.answers[4] == Ok()


def test_an_empty_transaction_needs_no_coordinator_to_end() -> None:
    talk = begun()
    talk.ask(2, CommitTransaction())
    assert talk.answers[2] == Ok()
    assert not talk.has(EndTxnRequest)


def test_a_record_that_was_not_written_fails_the_transaction() -> None:
    talk = begun()
    written(talk)
    talk.ask(3, record())
    talk.produced(talk.take(ProduceRequest), Error.MESSAGE_TOO_LARGE)
    talk.ask(4, CommitTransaction())
    assert not ended(talk).committed
    assert talk.answers[4] == Failed("MESSAGE_TOO_LARGE: the transaction was aborted")


def test_if_the_epoch_stays_a_broken_sequence_needs_a_new_one() -> None:
    talk = begun()
    written(talk)
    talk.ask(3, record())
    talk.produced(talk.take(ProduceRequest), Error.MESSAGE_TOO_LARGE)
    talk.ask(4, AbortTransaction())
    ended(talk, epoch=3)
    talk.ask(5, BeginTransaction())
    assert talk.has(InitProducerIdRequest)


def test_it_does_not_produce_outside_of_a_transaction() -> None:
    talk = unidentified()
    talk.ask(1, record())
    talk.ask(2, CommitTransaction())
    assert [str(talk.answers[number])[:31] for number in (1, 2)] == ["Failed(reason='INVALID_TXN_STAT"] * 2
    talk = begun()
    talk.ask(2, BeginTransaction())
    assert talk.answers[2] == Failed("INVALID_TXN_STATE: a transaction is already under way")


def test_without_a_transactional_id_there_are_no_transactions() -> None:
    talk = Talk()
    talk.ask(1, BeginTransaction())
    assert "this client has no transactional.id" in str(talk.answers[1])


# ---------------------------------------------------------------- in one command


def test_a_whole_transaction_returns_the_offsets_of_its_records() -> None:
    talk = whole(unidentified(), "a", "b")
    request = talk.take(ProduceRequest)
    assert values(request) == ["a", "b"]
    talk.produced(request, offset=5)
    assert ended(talk).committed
    assert talk.answers[1] == Transacted((Produced(partition(0), 5), Produced(partition(0), 6)))


def test_a_whole_transaction_with_abort_certainly_fails() -> None:
    talk = whole(unidentified(), "a", abort=True)
    talk.produced(talk.take(ProduceRequest))
    assert not ended(talk).committed
    assert talk.answers[1] == Failed("TRANSACTION_ABORTABLE: the transaction was aborted")


def test_whole_transactions_wait_for_each_other() -> None:
    talk = whole(unidentified(), "a")
    talk.ask(2, Transact((record(value="b"),)))
    talk.produced(talk.take(ProduceRequest))
    assert not talk.has(AddPartitionsToTxnRequest)
    ended(talk)
    assert talk.has(AddPartitionsToTxnRequest)


def test_whole_transactions_without_records_all_end_at_once() -> None:
    talk = unidentified()
    talk.ask(1, Transact(()))
    talk.ask(2, Transact(()))
    talk.coordinator("n2")
    talk.identity()
    assert talk.answers == {1: Transacted(()), 2: Transacted(())}


def test_a_record_that_is_never_acknowledged_aborts_the_transaction() -> None:
    talk = whole(unidentified(delivery_timeout=500_000), "a")
    talk.take(ProduceRequest)
    talk.fire("producer due")
    assert not ended(talk).committed
    assert talk.answers[1] == Failed("REQUEST_TIMED_OUT: the transaction was aborted")


def test_a_commit_that_is_sent_twice_and_confirmed_once_succeeds() -> None:
    talk = whole(unidentified(), "a")
    talk.produced(talk.take(ProduceRequest))
    talk.silence(talk.take(EndTxnRequest))
    talk.fire("transactions again")
    talk.coordinator("n3")
    ended(talk)
    assert isinstance(talk.answers[1], Transacted)


def unanswered_commit(error: Error) -> Record:
    """The outcome of a transaction whose first commit request had no answer and whose second one got this error."""
    talk = whole(unidentified(), "a")
    talk.produced(talk.take(ProduceRequest))
    talk.silence(talk.take(EndTxnRequest))
    talk.fire("transactions again")
    talk.coordinator("n3")
    ended(talk, error)
    return talk.answers[1]


def test_an_unanswered_commit_is_unknown_whatever_the_next_answer_is() -> None:
    assert isinstance(unanswered_commit(Error.PRODUCER_FENCED), Unknown)
    assert isinstance(unanswered_commit(Error.INVALID_TXN_STATE), Unknown)


def test_a_commit_is_unknown_if_its_coordinator_was_deposed() -> None:
    talk = whole(unidentified(), "a")
    talk.produced(talk.take(ProduceRequest))
    ended(talk, Error.NOT_COORDINATOR)
    talk.fire("transactions again")
    talk.coordinator("n3")
    ended(talk, Error.PRODUCER_FENCED)
    assert isinstance(talk.answers[1], Unknown)


def test_a_commit_that_was_refused_for_now_is_unknown_because_a_duplicate_may_be_decided() -> None:
    for error in (Error.CONCURRENT_TRANSACTIONS, Error.COORDINATOR_LOAD_IN_PROGRESS):
        talk = whole(unidentified(), "a")
        talk.produced(talk.take(ProduceRequest))
        ended(talk, error)
        talk.now += talk.machine.session.settings.default_api_timeout
        talk.fire("transactions again")
        assert isinstance(talk.answers[1], Unknown)


def test_a_commit_is_retried_while_another_transaction_is_being_completed() -> None:
    talk = whole(unidentified(), "a")
    talk.produced(talk.take(ProduceRequest))
    ended(talk, Error.CONCURRENT_TRANSACTIONS)
    talk.fire("transactions again")
    ended(talk)
    assert isinstance(talk.answers[1], Transacted)


def test_a_coordinator_that_is_never_found_fails_the_transaction() -> None:
    talk = unidentified()
    talk.ask(1, Transact((record(),)))
    while 1 not in talk.answers:
        talk.fire(min(talk.timers, key=lambda name: talk.timers[name]))
        assert talk.now < 10_000_000
    assert isinstance(talk.answers[1], Failed)


# ---------------------------------------------------------------- fencing


def test_a_fenced_client_with_its_own_id_gets_a_new_epoch_for_the_next_transaction() -> None:
    talk = whole(unidentified(), "a")
    talk.produced(talk.take(ProduceRequest), Error.INVALID_PRODUCER_EPOCH)
    assert talk.answers[1] == Failed(Error.PRODUCER_FENCED.words())
    talk.ask(2, Transact((record(value="b"),)))
    talk.identity(7, 9)
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    assert sequences(talk.take(ProduceRequest)) == [(7, 9, 0)]


def test_a_fenced_client_with_a_shared_id_stays_fenced() -> None:
    talk = whole(unidentified(share_transactional_id=True), "a")
    talk.ask(2, Transact((record(value="b"),)))
    talk.produced(talk.take(ProduceRequest))
    ended(talk, Error.PRODUCER_FENCED)
    talk.ask(3, BeginTransaction())
    fenced = Failed(Error.PRODUCER_FENCED.words())
    assert talk.answers == {1: fenced, 2: fenced, 3: fenced}
    assert talk.machine.view().transaction == "fenced"


def test_records_in_flight_when_it_is_fenced_may_be_written_but_do_not_count() -> None:
    talk = begun()
    written(talk)
    talk.ask(3, record())
    talk.ask(4, record(number=1))
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse, error=Error.PRODUCER_FENCED)
    assert isinstance(talk.answers[3], Unknown)
    assert isinstance(talk.answers[4], Failed)


def test_without_a_producer_id_waiting_commands_fail() -> None:
    talk = unidentified()
    talk.ask(1, BeginTransaction())
    talk.coordinator("n2")
    request = talk.take(InitProducerIdRequest)
    talk.answer(request, InitProducerIdResponse, error=Error.INVALID_TRANSACTION_TIMEOUT)
    assert talk.answers[1] == Failed(Error.INVALID_TRANSACTION_TIMEOUT.words())
    assert not talk.has(InitProducerIdRequest)


def test_no_record_joins_a_whole_transaction_from_outside() -> None:
    talk = whole(unidentified(), "a")
    talk.ask(2, record())
    assert isinstance(talk.answers[2], Failed)


def test_a_transaction_that_cannot_begin_fails_at_its_deadline() -> None:
    talk = unidentified(default_api_timeout=100)
    talk.ask(1, BeginTransaction())
    talk.now = 100
    talk.coordinator("")
    assert isinstance(talk.answers[1], Failed)
    assert not talk.machine.transactions.is_busy


def test_a_transaction_that_can_only_be_aborted_adds_no_partition_and_keeps_its_first_reason() -> None:
    talk = begun(max_request_size=20)
    written(talk)
    talk.ask(3, record(value="x" * 50))
    talk.ask(4, record(number=9))
    talk.ask(5, record(number=1))
    assert not talk.has(AddPartitionsToTxnRequest)
    talk.ask(6, CommitTransaction())
    assert not ended(talk).committed
    assert talk.answers[6].reason.startswith("MESSAGE_TOO_LARGE")


def test_a_record_of_a_transaction_that_a_former_leader_refused_has_failed() -> None:
    """A copy that was written does not count, because the transaction is aborted."""
    talk = begun(retries=0)
    written(talk)
    talk.ask(3, record())
    talk.produced(talk.take(ProduceRequest), Error.NOT_LEADER_OR_FOLLOWER)
    assert isinstance(talk.answers[3], Failed)


def test_a_whole_transaction_whose_abort_was_not_answered_has_still_failed() -> None:
    talk = whole(unidentified(), "a", abort=True)
    talk.produced(talk.take(ProduceRequest))
    talk.silence(talk.take(EndTxnRequest))
    talk.answer(talk.until(EndTxnRequest), EndTxnResponse, error=Error.PRODUCER_FENCED)
    assert isinstance(talk.answers[1], Failed)


def test_the_first_of_two_failures_in_one_turn_is_the_reason_of_the_abort() -> None:
    talk = begun(max_request_size=20)
    written(talk)
    talk.ask(3, ProduceRecords((record(value="x" * 50), record(number=9))))
    talk.ask(4, CommitTransaction())
    ended(talk)
    assert talk.answers[4].reason.startswith("MESSAGE_TOO_LARGE")

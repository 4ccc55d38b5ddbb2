"""A leader that may have forgotten a producer lets it open a transaction only with its coordinator's consent
(KIP-890)."""

import pytest
from helpers.broker.talk import ORDERS, produced, real_batch, sent
from helpers.broker.transaction_talk import APP, STATE, Coordinator

from algorithms.broker.errors import Error
from algorithms.broker.messages import AddPartitionsToTxnResponse, WriteTxnMarkersRequest
from algorithms.broker.metadata import RemoveTopicRecord

NOT_YET = [Error.COORDINATOR_NOT_AVAILABLE]


def errors(effects):
    return [each.error for each in produced(effects)]


def answer(talk, error):
    """The batch is turned away for now, and the coordinator answers the leader's question."""
    (asked,) = sent(talk.produce_in_transaction(), "n1")
    talk.hear("n1", AddPartitionsToTxnResponse(asked.client_id, asked.correlation_id, error))


def test_the_leader_asks_the_coordinator_again_with_each_retry():
    talk = Coordinator().with_deleted_records()
    effects = talk.produce_in_transaction()
    (asked,) = sent(effects, "n1")
    assert errors(effects) == NOT_YET
    assert (asked.transactional_id, asked.producer_id, asked.producer_epoch) == (APP, 1_000, 0)
    assert asked.partitions == (ORDERS,)
    assert sent(talk.produce_in_transaction(), "n1") == [asked]


@pytest.mark.parametrize(
    ("said", "error", "questions"),
    [
        (Error.NONE, Error.NONE, 0),
        (Error.PRODUCER_FENCED, Error.INVALID_TXN_STATE, 0),
        (Error.CONCURRENT_TRANSACTIONS, Error.COORDINATOR_NOT_AVAILABLE, 1),
    ],
)
def test_the_next_retry_follows_the_coordinators_answer_if_that_is_final(said, error, questions):
    talk = Coordinator().with_deleted_records()
    answer(talk, said)
    effects = talk.produce_in_transaction()
    assert (errors(effects), len(sent(effects, "n1"))) == ([error], questions)


def test_a_consent_is_for_one_producer():
    talk = Coordinator().with_deleted_records()
    talk.produce_in_transaction(producer_id=1_001)
    answer(talk, Error.NONE)
    assert errors(talk.produce_in_transaction(producer_id=1_001)) == NOT_YET


def test_nobody_is_asked_while_there_is_no_coordinator():
    talk = Coordinator().with_deleted_records()
    talk.set_leader(STATE, "", epoch=1)
    effects = talk.produce_in_transaction()
    assert (errors(effects), len(effects)) == (NOT_YET, 1)


def test_a_log_that_has_forgotten_nothing_needs_no_consent():
    assert errors(Coordinator().produce_in_transaction()) == [Error.NONE]


def test_a_producer_that_the_leader_remembers_needs_no_consent():
    talk = Coordinator()
    talk.produce_in_transaction()
    assert errors(talk.with_deleted_records().produce_in_transaction(sequence=1)) == [Error.NONE]


def test_nobody_is_asked_outside_of_a_transaction_or_where_the_question_could_begin_one():
    first = {"producer_id": 7, "producer_epoch": 0, "base_sequence": 0}
    assert errors(Coordinator().with_deleted_records().produce("a", **first)) == [Error.NONE]
    assert errors(Coordinator(version=1).with_deleted_records().produce_in_transaction()) == [Error.NONE]
    real = real_batch("k", is_transactional=True, **first)
    assert errors(Coordinator().with_deleted_records().send_batch(real)) == [Error.NONE]


def abort_and_forget(talk):
    talk.hear("n2", WriteTxnMarkersRequest("n2.1", 1, "n2", 0, 1_000, 1, False, (ORDERS,)))
    talk.at(talk.state.settings.producer_id_expiration + 1).fire("retention")


def test_a_producer_that_has_expired_needs_a_consent_and_a_younger_one_does_not():
    talk = Coordinator()
    abort_and_forget(talk)
    assert errors(talk.produce_in_transaction()) == NOT_YET
    assert errors(talk.produce_in_transaction(producer_id=1_001)) == [Error.NONE]


def test_a_consent_expires_with_its_producer():
    talk = Coordinator().with_deleted_records()
    answer(talk, Error.NONE)
    abort_and_forget(talk)
    assert errors(talk.produce_in_transaction()) == NOT_YET


def test_nobody_is_asked_before_the_topic_of_the_coordinators_is_known():
    talk = Coordinator().with_deleted_records()
    talk.decide(RemoveTopicRecord(STATE.topic))
    assert errors(talk.produce_in_transaction()) == NOT_YET

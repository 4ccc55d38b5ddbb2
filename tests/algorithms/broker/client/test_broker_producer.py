"""The producer: how a record ends, and the producer id, epoch and sequence of its batches (KIP-98, KIP-360)."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition, ready, record, sequences, values

from algorithms.broker.client.sender import Identity
from algorithms.broker.commands import Produced, ProducedEach, ProduceRecords, Transact
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    InitProducerIdRequest,
    InitProducerIdResponse,
    MetadataRequest,
    ProduceRequest,
    ProduceResponse,
)
from algorithms.broker.messages.data import PartitionProduceResponse
from algorithms.broker.records import BATCH_OVERHEAD, KeyValue, RecordBatch, batch_size, size_of
from algorithms.machine import Failed, Unknown

# ---------------------------------------------------------------- the usual way


def test_a_record_waits_for_metadata_and_a_producer_id_and_ends_with_its_offset() -> None:
    talk = Talk()
    talk.ask(1, record("k", "v"))
    assert not talk.has(ProduceRequest)
    talk.metadata()
    assert not talk.has(ProduceRequest)
    talk.identity(producer_id=7)
    target, request = talk.take_from(ProduceRequest)
    assert (target, request.acks, sequences(request), values(request)) == ("n1", -1, [(7, 0, 0)], ["v"])
    talk.produced(request, offset=12)
    assert talk.answers[1] == Produced(partition(0), 12)


def test_sequences_count_the_records_of_each_partition() -> None:
    talk = ready()
    talk.ask(2, record(value="a"))
    talk.ask(3, record(value="b", number=1))
    talk.ask(4, record(value="c"))
    assert [sequences(talk.take(ProduceRequest)) for _ in range(3)] == [[(7, 0, 1)], [(7, 0, 0)], [(7, 0, 2)]]


def test_batches_for_one_leader_leave_in_one_request() -> None:
    talk = Talk(enable_idempotence=False)
    talk.ask(1, record(value="a"))
    talk.ask(2, record(value="b", number=1))
    talk.metadata(leaders=("n1", "n1"))
    assert values(talk.take(ProduceRequest)) == ["a", "b"]


def test_with_linger_a_batch_waits_for_more_records() -> None:
    talk = Talk(linger=5_000, enable_idempotence=False)
    talk.ask(1, record(value="a"))
    talk.metadata()
    talk.ask(2, record(value="b"), wait=1_000)
    assert not talk.has(ProduceRequest)
    talk.fire("producer due")
    assert (talk.now, values(talk.take(ProduceRequest))) == (5_000, ["a", "b"])


def test_a_full_batch_does_not_wait() -> None:
    talk = Talk(linger=5_000, batch_size=100, enable_idempotence=False)
    talk.ask(1, record(value="a" * 30))
    talk.metadata()
    talk.ask(2, record(value="b" * 30))
    assert values(talk.take(ProduceRequest)) == ["a" * 30]
    assert not talk.has(ProduceRequest)


def test_a_batch_may_be_filled_to_its_last_byte() -> None:
    size = batch_size(RecordBatch((KeyValue(None, "a"), KeyValue(None, "b"))))
    talk = Talk(linger=5_000, batch_size=size, enable_idempotence=False)
    talk.ask(1, record(value="a"))
    talk.metadata()
    talk.ask(2, record(value="b"))
    assert values(talk.take(ProduceRequest)) == ["a", "b"]


def test_with_acks_0_a_record_ends_without_an_offset() -> None:
    talk = Talk(acks="0")
    talk.ask(1, record())
    talk.metadata()
    request = talk.take(ProduceRequest)
    assert (request.acks, sequences(request)) == (0, [(-1, -1, -1)])
    assert talk.answers[1] == Produced(partition(0), -1)


def test_a_record_that_is_too_large_for_a_request_fails_at_once() -> None:
    talk = Talk(max_request_size=100)
    talk.ask(1, record(value="v" * 100))
    assert str(talk.answers[1]).startswith("Failed(reason='MESSAGE_TOO_LARGE: the record has 107 bytes")


def test_a_topic_that_stays_unknown_does_not_exist() -> None:
    talk = Talk()
    talk.ask(1, record())
    talk.metadata(leaders=())
    assert 1 not in talk.answers
    while 1 not in talk.answers:
        talk.fire("session refresh")
        talk.metadata(leaders=())
    assert talk.answers[1] == Failed("UNKNOWN_TOPIC_OR_PARTITION: there is no topic orders")
    assert talk.now <= 1_100_000


def test_a_record_that_no_broker_answers_for_fails_in_the_end() -> None:
    talk = Talk()
    talk.ask(1, record())
    talk.fire("producer due")
    assert talk.now == 6_000_000
    assert talk.answers[1] == Failed("REQUEST_TIMED_OUT: no broker has sent metadata of the topic orders")


# ---------------------------------------------------------------- retries


def test_a_rejected_batch_is_sent_to_the_new_leader_with_the_same_sequence() -> None:
    talk = ready()
    talk.ask(2, record())
    talk.produced(talk.take(ProduceRequest), Error.NOT_LEADER_OR_FOLLOWER)
    talk.metadata(leaders=("n3",))
    assert not talk.has(ProduceRequest), "the backoff is not over"
    talk.fire("producer due")
    target, request = talk.take_from(ProduceRequest)
    assert (target, sequences(request)) == ("n3", [(7, 0, 1)])
    talk.produced(request, offset=1)
    assert talk.answers[2] == Produced(partition(0), 1)


def test_a_duplicate_batch_counts_as_written() -> None:
    talk = ready()
    talk.ask(2, record())
    talk.silence(talk.take(ProduceRequest))
    talk.fire("producer due")
    talk.produced(talk.take(ProduceRequest), Error.DUPLICATE_SEQUENCE_NUMBER)
    assert talk.answers[2] == Produced(partition(0), -1)


def test_a_record_that_was_rejected_every_time_has_failed() -> None:
    talk = ready(delivery_timeout=60_000)
    talk.ask(2, record())
    talk.produced(talk.take(ProduceRequest), Error.NOT_ENOUGH_REPLICAS)
    talk.fire("producer due")
    talk.produced(talk.take(ProduceRequest), Error.NOT_ENOUGH_REPLICAS)
    talk.fire("producer due")
    assert isinstance(talk.answers[2], Failed)
    assert "NOT_ENOUGH_REPLICAS" in talk.answers[2].reason


def test_a_record_that_a_former_leader_refused_is_unknown_because_a_duplicate_may_be_written() -> None:
    for error in (Error.NOT_LEADER_OR_FOLLOWER, Error.UNKNOWN_TOPIC_OR_PARTITION):
        talk = ready(retries=0)
        talk.ask(2, record())
        talk.produced(talk.take(ProduceRequest), error)
        assert isinstance(talk.answers[2], Unknown)


def test_a_batch_that_a_former_leader_refused_keeps_its_sequence_in_a_new_epoch() -> None:
    talk = ready()
    talk.ask(2, record())
    talk.ask(3, record(number=1))
    talk.produced(talk.take(ProduceRequest), Error.NOT_LEADER_OR_FOLLOWER)
    talk.produced(talk.take(ProduceRequest), Error.MESSAGE_TOO_LARGE, number=1)
    talk.fire("producer due")
    assert talk.machine.producer.identity.epoch == 1
    assert sequences(talk.take(ProduceRequest)) == [(7, 0, 1)]


def test_a_record_with_an_unanswered_attempt_is_unknown() -> None:
    talk = ready(retries=1)
    talk.ask(2, record())
    talk.silence(talk.take(ProduceRequest))
    talk.fire("producer due")
    talk.produced(talk.take(ProduceRequest), Error.NOT_ENOUGH_REPLICAS)
    assert isinstance(talk.answers[2], Unknown)
    account = talk.machine.hindsight.outcome(2, talk.answers[2], has_duplicates=False)
    assert isinstance(account, Unknown)
    assert account.reason.startswith("REQUEST_TIMED_OUT")


def test_a_record_written_before_replicas_left_the_isr_is_unknown() -> None:
    talk = ready(retries=0)
    talk.ask(2, record())
    talk.produced(talk.take(ProduceRequest), Error.NOT_ENOUGH_REPLICAS_AFTER_APPEND)
    assert isinstance(talk.answers[2], Unknown)


def test_a_record_in_flight_at_its_delivery_timeout_is_unknown_and_a_late_response_changes_nothing() -> None:
    talk = ready(delivery_timeout=500_000)
    talk.ask(2, record())
    talk.fire("producer due")
    assert isinstance(talk.answers[2], Unknown)
    talk.produced(talk.take(ProduceRequest), offset=1)
    assert talk.machine.view().produced_records == 1


# ---------------------------------------------------------------- order


def test_at_most_max_in_flight_requests_go_to_one_broker() -> None:
    talk = ready(max_in_flight=2)
    for number in range(2, 6):
        talk.ask(number, record(value=f"v{number}"))
    first, _ = talk.take(ProduceRequest), talk.take(ProduceRequest)
    assert not talk.has(ProduceRequest)
    talk.produced(first)
    assert values(talk.take(ProduceRequest)) == ["v4", "v5"]


def test_a_retried_batch_goes_alone_and_before_later_ones() -> None:
    talk = ready()
    for number in (2, 3, 4):
        talk.ask(number, record(value=f"v{number}"))
    first, second, third = (talk.take(ProduceRequest) for _ in range(3))
    talk.produced(first, Error.NOT_ENOUGH_REPLICAS)
    talk.produced(second, Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
    talk.produced(third, Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
    order = []
    for offset in (1, 2, 3):
        if not talk.has(ProduceRequest):
            talk.fire("producer due")
        request = talk.take(ProduceRequest)
        assert not talk.has(ProduceRequest)
        order.append((values(request), sequences(request)))
        talk.produced(request, offset=offset)
    assert order == [(["v2"], [(7, 0, 1)]), (["v3"], [(7, 0, 2)]), (["v4"], [(7, 0, 3)])]
    assert [talk.answers[number] for number in (2, 3, 4)] == [Produced(partition(0), each) for each in (1, 2, 3)]


def test_a_batch_that_overtook_another_keeps_its_sequence_until_it_is_refused_alone() -> None:
    talk = ready()
    for number in (2, 3):
        talk.ask(number, record(value=f"v{number}"))
    first, request = talk.take(ProduceRequest), talk.take(ProduceRequest)
    talk.produced(first, offset=1)
    retries = []
    for _ in range(2):
        talk.produced(request, Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
        talk.fire("producer due")
        retries += sequences(request := talk.take(ProduceRequest))
    assert retries == [(7, 0, 2), (7, 1, 0)]


def test_without_idempotence_one_request_in_flight_keeps_the_order() -> None:
    talk = ready(enable_idempotence=False, max_in_flight=1)
    talk.ask(2, record(value="a"))
    talk.ask(3, record(value="b"))
    talk.produced(talk.take(ProduceRequest), Error.NOT_LEADER_OR_FOLLOWER)
    assert not talk.has(ProduceRequest), "b waits behind a"
    talk.fire("producer due")
    assert values(talk.take(ProduceRequest)) == ["a"]


def test_without_idempotence_several_requests_in_flight_may_change_the_order() -> None:
    talk = ready(enable_idempotence=False)
    talk.ask(2, record(value="a"))
    talk.ask(3, record(value="b"))
    first, second = talk.take(ProduceRequest), talk.take(ProduceRequest)
    talk.produced(first, Error.NOT_ENOUGH_REPLICAS)
    talk.produced(second, offset=1)
    talk.fire("producer due")
    talk.produced(talk.take(ProduceRequest), offset=2)
    assert (talk.answers[2], talk.answers[3]) == (Produced(partition(0), 2), Produced(partition(0), 1))


def test_more_than_five_in_flight_have_no_idempotence() -> None:
    talk = Talk(max_in_flight=6)
    talk.ask(1, record())
    talk.metadata()
    assert not talk.has(InitProducerIdRequest)
    assert sequences(talk.take(ProduceRequest)) == [(-1, -1, -1)]


# ---------------------------------------------------------------- epochs and sequences


def test_a_broken_sequence_starts_a_new_epoch_for_batches_that_were_certainly_not_written() -> None:
    talk = ready()
    talk.ask(2, record(value="a"))
    talk.produced(talk.take(ProduceRequest), Error.UNKNOWN_PRODUCER_ID)
    talk.fire("producer due")
    request = talk.take(ProduceRequest)
    assert (values(request), sequences(request)) == (["a"], [(7, 1, 0)])
    assert not talk.has(InitProducerIdRequest)


def test_a_batch_that_may_have_been_written_keeps_its_epoch_and_sequence() -> None:
    talk = ready()
    talk.ask(2, record(value="a"))
    talk.silence(talk.take(ProduceRequest))
    talk.fire("producer due")
    talk.produced(talk.take(ProduceRequest), Error.UNKNOWN_PRODUCER_ID)
    assert isinstance(talk.answers[2], Unknown)
    talk.ask(3, record(value="b"))
    assert sequences(talk.take(ProduceRequest)) == [(7, 1, 0)]


def test_batches_after_one_that_timed_out_get_new_sequences_in_order() -> None:
    talk = ready(delivery_timeout=900_000)
    talk.ask(2, record(value="v2"))
    talk.ask(3, record(value="v3"), wait=600_000)
    talk.ask(4, record(value="v4"))
    _, second, third = (talk.take(ProduceRequest) for _ in range(3))
    talk.fire("producer due")
    assert isinstance(talk.answers[2], Unknown)
    talk.produced(third, Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
    talk.produced(second, Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
    sent = []
    while len(talk.answers) < 4:
        if not talk.has(ProduceRequest):
            talk.fire("producer due")
        request = talk.take(ProduceRequest)
        sent.append((values(request), sequences(request)))
        talk.produced(request)
    assert sent == [(["v3"], [(7, 1, 0)]), (["v4"], [(7, 1, 1)])]


def test_metadata_are_requested_again_even_if_other_events_keep_arriving() -> None:
    talk = Talk()
    talk.ask(1, record())
    talk.metadata(leaders=())
    due = talk.timers["session refresh"]
    talk.ask(2, record(), wait=30_000)
    assert talk.timers["session refresh"] == due
    talk.fire("session refresh")
    assert talk.has(MetadataRequest)


# ---------------------------------------------------------------- several records at once


def test_records_of_one_command_leave_together_and_end_together() -> None:
    talk = ready(max_request_size=100)
    talk.ask(2, ProduceRecords((record(value="a"), record(value="x" * 100), record(value="b"))))
    request = talk.take(ProduceRequest)
    assert values(request) == ["a", "b"]
    assert 2 not in talk.answers
    talk.produced(request, offset=5)
    outcome = talk.answers[2]
    assert isinstance(outcome, ProducedEach)
    assert [outcome.ends[0], outcome.ends[2]] == [Produced(partition(0), 5), Produced(partition(0), 6)]
    assert isinstance(outcome.ends[1], Failed)


def test_no_records_end_at_once() -> None:
    talk = ready()
    talk.ask(2, ProduceRecords(()))
    assert talk.answers[2] == ProducedEach(())


def sent_now(talk):
    """The values of each produce request that was not taken yet."""
    return [values(each) for _, each in talk.requests if isinstance(each, ProduceRequest)]


def test_records_with_different_acks_do_not_share_a_batch() -> None:
    talk = ready()
    talk.ask(2, ProduceRecords((record(value="a"), record(value="b", acks="1"))))
    assert sent_now(talk) == [["a"], ["b"]]


def test_a_record_and_a_request_may_be_as_large_as_the_limit() -> None:
    size = size_of(KeyValue(None, "first"))
    assert isinstance(ready(max_request_size=size).answers[1], Produced)

    talk = Talk(max_request_size=2 * (BATCH_OVERHEAD + size), acks="1")
    talk.ask(1, ProduceRecords((record(value="first"), record(value="other", number=1))))
    talk.metadata(("n1", "n1"))
    assert sent_now(talk) == [["first", "other"]]


def test_producer_id_0_is_an_id() -> None:
    talk = Talk()
    talk.ask(1, record())
    talk.metadata()
    talk.identity(producer_id=0)
    assert sequences(talk.take(ProduceRequest)) == [(0, 0, 0)]


def test_a_refused_request_for_a_producer_id_is_repeated_after_a_backoff() -> None:
    talk = Talk()
    talk.ask(1, record())
    talk.answer(talk.until(InitProducerIdRequest), InitProducerIdResponse, error=Error.COORDINATOR_NOT_AVAILABLE)
    assert not talk.has(InitProducerIdRequest)
    talk.fire("producer identity")
    assert talk.has(InitProducerIdRequest)


def test_after_the_last_epoch_a_producer_needs_a_new_id() -> None:
    identity = Identity()
    identity.become(7, 32_767)
    identity.raise_epoch()
    assert not identity.is_known


def test_a_late_refusal_does_not_end_a_record_whose_retry_is_under_way() -> None:
    talk = ready()
    talk.ask(2, record())
    first = talk.take(ProduceRequest)
    talk.silence(first)
    talk.fire("producer due")
    talk.produced(first, Error.MESSAGE_TOO_LARGE)
    assert 2 not in talk.answers


@pytest.mark.parametrize(("is_idempotent", "sent"), [(True, []), (False, [["b"]])])
def test_with_idempotence_no_batch_follows_a_retry_before_that_is_answered(is_idempotent, sent):
    talk = ready(enable_idempotence=is_idempotent)
    talk.ask(2, record(value="a"))
    talk.produced(talk.take(ProduceRequest), Error.NOT_ENOUGH_REPLICAS)
    talk.until(ProduceRequest)
    talk.ask(3, record(value="b"))
    assert sent_now(talk) == sent


def test_a_retry_waits_for_the_batches_that_are_in_flight_behind_it() -> None:
    talk = ready()
    for number in (2, 3):
        talk.ask(number, record())
    first, _ = talk.take(ProduceRequest), talk.take(ProduceRequest)
    talk.produced(first, Error.NOT_ENOUGH_REPLICAS)
    talk.fire("producer due")
    assert sent_now(talk) == []


def in_two_partitions():
    """Batches of the partitions 0 and 1 are in flight in epoch 0. Giving up the second has begun epoch 1."""
    talk = ready()
    talk.ask(2, record())
    talk.ask(3, record(number=1))
    request = talk.take(ProduceRequest)
    talk.produced(talk.take(ProduceRequest), Error.MESSAGE_TOO_LARGE, number=1)
    return talk, request


def test_no_batch_of_a_new_epoch_follows_one_of_the_old_epoch_before_that_is_answered() -> None:
    talk, request = in_two_partitions()
    talk.ask(4, record())
    assert sent_now(talk) == []
    talk.produced(request)
    assert sequences(talk.take(ProduceRequest)) == [(7, 1, 0)]


def test_giving_up_a_batch_of_an_old_epoch_does_not_begin_another() -> None:
    talk, request = in_two_partitions()
    talk.produced(request, Error.MESSAGE_TOO_LARGE)
    assert talk.machine.producer.identity.epoch == 1


def test_a_gap_in_one_partition_does_not_wait_for_a_batch_of_another() -> None:
    talk = ready()
    talk.ask(2, record(number=1))
    talk.take(ProduceRequest)
    talk.ask(3, record())
    talk.produced(talk.take(ProduceRequest), Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
    assert talk.machine.producer.identity.epoch == 1


@pytest.mark.parametrize(("error", "epoch"), [(Error.OUT_OF_ORDER_SEQUENCE_NUMBER, 0), (Error.UNKNOWN_PRODUCER_ID, 1)])
def test_only_a_gap_is_closed_by_the_batch_before(error, epoch):
    talk = ready()
    for number in (2, 3):
        talk.ask(number, record())
    _, second = talk.take(ProduceRequest), talk.take(ProduceRequest)
    talk.produced(second, error)
    assert talk.machine.producer.identity.epoch == epoch


def test_a_record_that_a_deposed_leader_has_written_at_offset_0_keeps_its_sequence() -> None:
    talk = ready()
    talk.ask(2, record())
    written = PartitionProduceResponse(partition(0), Error.NOT_LEADER_OR_FOLLOWER, base_offset=0)
    talk.answer(talk.take(ProduceRequest), ProduceResponse, partitions=(written,))
    talk.produced(talk.until(ProduceRequest), Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
    assert isinstance(talk.answers[2], Unknown)


@pytest.mark.parametrize(("topic", "has_failed"), [("orders", True), ("other", False)])
def test_a_record_fails_after_a_request_timeout_only_if_its_topic_is_said_not_to_exist(topic, has_failed):
    talk = Talk(request_timeout=100)
    talk.ask(1, record())
    talk.now = 100
    talk.metadata(leaders=(), topic=topic)
    assert (1 in talk.answers) is has_failed


def test_a_batch_that_is_out_of_order_in_a_transaction_waits_for_the_batch_before() -> None:
    talk = Talk(transactional_id="app", batch_size=1)
    talk.ask(1, Transact((record(value="a"), record(value="b"))))
    first = talk.until(ProduceRequest)
    talk.produced(talk.take(ProduceRequest), Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
    talk.produced(first)
    assert sequences(talk.until(ProduceRequest)) == [(7, 0, 1)]

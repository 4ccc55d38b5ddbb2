"""Where a consumer continues after a truncation, or when its topic was replaced (KIP-320, KAFKA-12257)."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition
from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.broker.client.positions import Position
from algorithms.broker.commands import CommitOffsets, Consume, Polled, ReadPartition, StopConsuming
from algorithms.broker.errors import Error
from algorithms.broker.log.partition_log import PartitionLog, Roll
from algorithms.broker.messages import FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse
from algorithms.broker.messages.data import (
    EARLIEST,
    LATEST,
    AbortedTransaction,
    EpochEnd,
    FetchedPartition,
    FetchPartition,
    OffsetListed,
)
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.machine import Answer, Failed, Ok

ORDERS = partition(0)


def batch(base: int, epoch: int, *values: str) -> RecordBatch:
    return RecordBatch(tuple(KeyValue("k", value) for value in values or (f"{epoch}:{base}",)), base, epoch)


def log_of(epochs: list[int]) -> PartitionLog:
    """A log with one record for each of these epochs."""
    log = PartitionLog("log orders-0", Roll(0, 0))
    for offset, epoch in enumerate(epochs):
        log.append(batch(offset, epoch), False)
    return log


def read(log: PartitionLog) -> Position:
    """The position of a consumer that has read the whole log."""
    position = Position(ORDERS)
    position.begin_at(0)
    position.take(tuple(log.batches), (), False)
    position.take_records(1_000)
    position.processed = position.consumed
    return position


def follow(position: Position, log: PartitionLog) -> int:
    """Fetch from this leader until it reports no more truncation. Returns how often it did."""
    times = 0
    while (end := log.diverging(position.epochs.latest, position.position)) is not None:
        position.truncated(end)
        times += 1
        assert times <= 50, "it never comes to an end"
    return times


@few_examples
@given(
    st.lists(st.integers(0, 3), max_size=8).map(sorted),
    st.lists(st.sampled_from([0, 2, 4, 6]), max_size=6).map(sorted),
    st.lists(st.sampled_from([1, 3, 5, 7]), max_size=6).map(sorted),
)
def test_a_consumer_goes_back_to_the_last_common_record(common: list[int], ours: list[int], theirs: list[int]) -> None:
    """An epoch has only one leader, so an epoch and an offset identify a record."""
    newest = max(common, default=0)
    position = read(log_of(common + [epoch + newest + 1 for epoch in ours]))
    log = log_of(common + [epoch + newest + 1 for epoch in theirs])
    follow(position, log)
    assert position.position == len(common)


def test_fetched_records_that_were_truncated_are_dropped() -> None:
    position = Position(ORDERS)
    position.begin_at(0)
    position.take((batch(0, 0, "a", "b"), batch(2, 1, "x", "y")), (), False)
    position.take_records(1)
    position.truncated(EpochEnd(0, 2))
    assert [record.value for record in position.take_records(10)] == ["b"]
    assert (position.position, position.consumed, position.epochs.latest) == (2, 2, 0)


def test_a_committed_offset_has_the_epoch_of_the_record_before_it() -> None:
    position = read(log_of([0, 0, 3, 3]))
    assert [position.to_commit(offset).leader_epoch for offset in range(5)] == [-1, 0, 0, 3, 3]


# ---------------------------------------------------------------- the consumer


def reader(topic_id: int = 4) -> Talk:
    """c1 reads `orders-0` without a group, and has read one record of epoch 1."""
    talk = Talk()
    talk.ask(1, Consume(("orders",)))
    talk.metadata(("n1",), topic_id=topic_id)
    begins(talk)
    found = FetchedPartition(ORDERS, Error.NONE, 1, 1, 0, (batch(0, 1, "old"),))
    assert polled(talk, found) == ["old"]
    return talk


def begins(talk: Talk) -> None:
    listed = OffsetListed(ORDERS, Error.NONE, 0)
    talk.answer(talk.take(ListOffsetsRequest), ListOffsetsResponse, partitions=(listed,))


def polled(talk: Talk, found: FetchedPartition) -> list[str | None]:
    """The records that the application gets after this response of the leader."""
    effects = talk.answer(talk.take(FetchRequest), FetchResponse, partitions=(found,))
    results = [each.result for each in effects if isinstance(each, Answer)]
    return [record.value for each in results if isinstance(each, Polled) for record in each.records]


def test_a_fetch_names_the_epoch_of_the_last_record_and_the_topic() -> None:
    assert reader().take(FetchRequest).partitions == (FetchPartition(ORDERS, 1, 1, 1, topic_id=4),)


def test_after_a_truncation_a_consumer_reads_the_records_that_replaced_the_old_ones() -> None:
    talk = reader()
    assert polled(talk, FetchedPartition(ORDERS, diverging=EpochEnd(0, 0))) == []
    found = FetchedPartition(ORDERS, Error.NONE, 2, 2, 0, (batch(0, 2, "new"), batch(1, 2, "next")))
    assert polled(talk, found) == ["new", "next"]


def test_a_consumer_does_not_follow_the_truncation_of_a_leader_older_than_its_records() -> None:
    talk = reader()
    assert polled(talk, FetchedPartition(ORDERS, Error.NONE, 2, 2, 0, (batch(1, 3, "newer"),))) == ["newer"]
    assert polled(talk, FetchedPartition(ORDERS, diverging=EpochEnd(1, 1))) == []
    (consumed,) = talk.machine.consumer.consumed_view()
    assert consumed.position == 2


def test_without_a_reset_policy_a_consumer_stops_at_a_truncation() -> None:
    talk = reader()
    talk.machine.session.settings = type(talk.machine.session.settings)(auto_offset_reset="none")
    polled(talk, FetchedPartition(ORDERS, diverging=EpochEnd(0, 0)))
    assert talk.machine.consumer.state_word == ""


def test_a_topic_that_was_created_again_is_read_from_its_beginning() -> None:
    talk = reader()
    talk.fire("session age")
    talk.metadata(("n1",), topic_id=5)
    begins(talk)
    while (asked := talk.take(FetchRequest)).partitions[0].topic_id == 4:
        talk.answer(asked, FetchResponse, partitions=(FetchedPartition(ORDERS, Error.INCONSISTENT_TOPIC_ID),))
    assert asked.partitions == (FetchPartition(ORDERS, 0, 1, -1, topic_id=5),)


def test_a_consumer_whose_topic_was_deleted_waits_for_a_new_one() -> None:
    talk = reader()
    talk.fire("session age")
    talk.metadata(())
    for _ in range(3):
        talk.fire("session refresh")
        talk.metadata(())
    talk.fire("session refresh")
    talk.metadata(("n1",), topic_id=5)
    begins(talk)
    assert talk.machine.consumer.state_word == "assigned"


def test_metadata_of_the_old_topic_are_ignored() -> None:
    talk = reader(topic_id=5)
    talk.fire("session age")
    talk.metadata(("n3",), topic_id=4)
    assert talk.machine.session.leader(ORDERS) == "n1"


def test_without_an_offset_a_consumer_begins_where_the_reset_policy_says() -> None:
    for policy, where in (("earliest", EARLIEST), ("latest", LATEST)):
        talk = Talk(auto_offset_reset=policy)
        talk.ask(1, Consume(("orders",)))
        talk.metadata(("n1",))
        assert [each.timestamp for each in talk.take(ListOffsetsRequest).partitions] == [where]


def test_a_consumer_that_was_stopped_asks_for_nothing_more() -> None:
    assert reader().ask(2, StopConsuming()) == [Answer(2, Ok())]


def test_nothing_is_fetched_while_a_whole_poll_is_buffered() -> None:
    talk = Talk(max_poll_records=1)
    talk.ask(1, Consume(("orders",)))
    talk.metadata(("n1",))
    begins(talk)
    assert polled(talk, FetchedPartition(ORDERS, Error.NONE, 2, 2, 0, (batch(0, 1, "a", "b"),))) == ["a"]
    assert not talk.has(FetchRequest)


def test_a_single_read_of_committed_records_skips_aborted_ones() -> None:
    talk = Talk(isolation_level="read_committed")
    talk.ask(1, ReadPartition(ORDERS, 0))
    talk.metadata(("n1",))
    aborted = RecordBatch((KeyValue("k", "aborted"),), 0, 1, producer_id=7, is_transactional=True)
    found = FetchedPartition(ORDERS, Error.NONE, 2, 2, 0, (aborted, batch(1, 1, "kept")), (AbortedTransaction(7, 0),))
    assert polled(talk, found) == ["kept"]


def of_producer(offset, producer_id, is_transactional=True, control=""):
    return RecordBatch((KeyValue("k", "v"),), offset, 0, producer_id, 0, 0, is_transactional, control)


@pytest.mark.parametrize(("read_committed", "offsets"), [(True, [0, 3, 4, 6]), (False, [0, 2, 3, 4, 6])])
def test_only_the_records_between_the_beginning_of_an_aborted_transaction_and_its_marker_are_skipped(
    read_committed, offsets
):
    batches = (
        of_producer(0, 7),
        of_producer(1, 7, control="COMMIT"),
        of_producer(2, 7),
        of_producer(3, 8),
        of_producer(4, 7, is_transactional=False),
        of_producer(5, 7, control="ABORT"),
        of_producer(6, 7),
    )
    position = Position(ORDERS)
    position.begin_at(0)
    position.take(batches, (AbortedTransaction(7, 2),), read_committed)
    assert [each.offset for each in position.take_records(9)] == offsets


@pytest.mark.parametrize(("processed", "expected"), [(1, 2), (0, 0)])
def test_a_marker_counts_as_finished_only_if_the_record_before_it_is(processed, expected):
    position = read(log_of([0]))
    position.processed = processed
    position.take((of_producer(1, 7, control="COMMIT"),), (), True)
    assert (position.consumed, position.processed) == (2, expected)


def test_a_position_keeps_the_very_first_epoch_of_its_committed_offset() -> None:
    position = Position(ORDERS)
    position.begin_at(5, epoch=0)
    assert position.to_commit(5).leader_epoch == 0


@pytest.mark.parametrize(("end", "is_fresh"), [(1, True), (2, False)])
def test_reading_may_start_anywhere_after_a_truncation_only_if_delivered_records_are_gone(end, is_fresh):
    position = read(log_of([0, 0]))
    position.is_fresh = False
    position.truncated(EpochEnd(0, end))
    assert position.is_fresh is is_fresh


def test_nothing_is_delivered_of_a_partition_that_is_being_given_up() -> None:
    position = read(log_of([]))
    position.take((batch(0, 0),), (), False)
    position.is_revoked = True
    assert position.take_records(9) == []


def alone(**settings):
    talk = Talk(**settings)
    talk.ask(1, Consume(("orders",)))
    return talk


@pytest.mark.parametrize("command", [Consume(("orders",)), ReadPartition(ORDERS)])
@pytest.mark.parametrize(("level", "read_committed"), [("read_committed", True), ("read_uncommitted", False)])
def test_a_fetch_names_the_isolation_level(command, level, read_committed):
    talk = Talk(isolation_level=level)
    talk.ask(1, command)
    assert talk.until(FetchRequest).read_committed is read_committed


@pytest.mark.parametrize(("policy", "state"), [("latest", "assigned"), ("none", "")])
def test_a_position_that_is_out_of_range_follows_the_reset_policy(policy, state):
    talk = alone(auto_offset_reset=policy)
    found = FetchedPartition(ORDERS, Error.OFFSET_OUT_OF_RANGE)
    talk.answer(talk.until(FetchRequest), FetchResponse, partitions=(found,))
    assert (talk.machine.consumer.state_word, talk.has(ListOffsetsRequest)) == (state, bool(state))


def test_another_error_moves_no_position_and_the_partition_is_fetched_again_after_a_backoff() -> None:
    talk = alone()
    found = FetchedPartition(ORDERS, Error.NOT_LEADER_OR_FOLLOWER)
    talk.answer(talk.until(FetchRequest), FetchResponse, partitions=(found,))
    assert not talk.has(ListOffsetsRequest)
    assert not talk.has(FetchRequest)
    talk.fire("consumer fetch")
    assert talk.take(FetchRequest).partitions[0].fetch_offset == 3


@pytest.mark.parametrize("kind", [ListOffsetsRequest, FetchRequest])
def test_an_answer_that_comes_after_the_consumer_was_stopped_delivers_nothing(kind):
    talk = alone()
    request = talk.until(kind)
    talk.ask(2, StopConsuming())
    talk.serve(request)
    assert (talk.machine.view().consumed, talk.machine.consumer.consumed_records) == ((), 0)


def test_a_partition_without_a_leader_is_not_fetched() -> None:
    talk = alone()
    request = talk.until(FetchRequest)
    talk.fire("session age")
    talk.metadata(leaders=("",))
    talk.serve(request)
    assert not talk.has(FetchRequest)


def test_a_topic_fails_the_command_only_once_it_has_been_said_not_to_exist_for_two_request_timeouts() -> None:
    talk = alone(request_timeout=100)
    talk.metadata(leaders=())
    talk.ask(2, CommitOffsets("g"), wait=199)
    assert 1 not in talk.answers
    talk.ask(3, CommitOffsets("g"), wait=1)
    assert isinstance(talk.answers[1], Failed)

    talk = alone(request_timeout=100)
    talk.ask(2, CommitOffsets("g"), wait=200)
    assert 1 not in talk.answers

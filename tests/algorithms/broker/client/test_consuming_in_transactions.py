"""Transactions that also consume: their offsets are committed with them or not at all (KIP-98, KIP-447)."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition, record

from algorithms.broker.commands import (
    BeginTransaction,
    CommitOffsets,
    Consume,
    Consumed,
    OffsetsCommitted,
    PollAlone,
    Polled,
    Seek,
    StopConsuming,
    Transact,
    Transacted,
)
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AddOffsetsToTxnRequest,
    AddOffsetsToTxnResponse,
    AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse,
    EndTxnRequest,
    EndTxnResponse,
    FetchRequest,
    FetchResponse,
    FindCoordinatorRequest,
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    ListOffsetsRequest,
    ListOffsetsResponse,
    OffsetCommitRequest,
    OffsetFetchRequest,
    OffsetFetchResponse,
    ProduceRequest,
    SyncGroupRequest,
    SyncGroupResponse,
    TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
)
from algorithms.broker.messages.data import FetchedPartition, OffsetListed
from algorithms.broker.messages.group import CommittedOffset
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.machine import Failed, Ok, TimerFired, Unknown

POLLED = Consumed(partition(0), 3, None, "in")
POLLED_NEXT = Consumed(partition(0), 4, None, "in")


def member() -> Talk:
    """A member of `g` in generation 5, which owns `orders-0` from offset 3 on and has fetched nothing yet."""
    talk = Talk(transactional_id="app")
    talk.ask(1, Transact((), poll=True))
    talk.coordinator("n2")
    talk.identity(7, 3)
    talk.ask(2, Consume(("orders",), "g"))
    talk.metadata(leaders=("n1",))
    talk.coordinator("n3")
    joined = {"generation": 5, "protocol": "range", "leader": "other", "member_id": "m"}
    talk.answer(talk.take(JoinGroupRequest), JoinGroupResponse, **joined)
    talk.answer(talk.take(SyncGroupRequest), SyncGroupResponse, protocol="range", partitions=(partition(0),))
    committed(talk, 3)
    assert talk.answers[2] == Ok(5)
    return talk


def committed(talk: Talk, offset: int) -> None:
    """The group's coordinator returns the committed offset."""
    talk.answer(talk.take(OffsetFetchRequest), OffsetFetchResponse, offsets=(CommittedOffset(partition(0), offset),))


def fetched(talk: Talk, offset: int = 3) -> None:
    """The record at this offset arrives."""
    batch = RecordBatch((KeyValue(None, "in"),), base_offset=offset)
    end = offset + 1
    found = FetchedPartition(partition(0), high_watermark=end, last_stable_offset=end, batches=(batch,))
    request = talk.take(FetchRequest)
    assert request.partitions[0].fetch_offset == offset
    talk.answer(request, FetchResponse, partitions=(found,))


def consuming() -> Talk:
    """A transaction has polled one record and written another, and asks to commit both."""
    talk = member()
    fetched(talk)
    talk.ask(3, Transact((record(value="out"),), poll=True))
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    talk.produced(talk.take(ProduceRequest), offset=9)
    talk.answer(talk.take(AddOffsetsToTxnRequest), AddOffsetsToTxnResponse)
    return talk


def test_the_consumer_does_not_poll_on_its_own_while_transactions_poll() -> None:
    talk = member()
    fetched(talk)
    assert sorted(talk.answers) == [1, 2]


def test_the_groups_coordinator_gets_the_offsets_and_the_member() -> None:
    target, request = consuming().take_from(TxnOffsetCommitRequest)
    assert (target, request.generation, request.member_id) == ("n3", 5, "m")
    assert (request.producer_id, request.producer_epoch) == (7, 3)
    assert request.offsets == (CommittedOffset(partition(0), 4),)


def test_it_ends_with_what_it_has_polled() -> None:
    talk = consuming()
    assert not talk.has(EndTxnRequest)
    talk.answer(talk.take(TxnOffsetCommitRequest), TxnOffsetCommitResponse)
    talk.answer(talk.take(EndTxnRequest), EndTxnResponse, producer_id=7, producer_epoch=4)
    outcome = talk.answers[3]
    assert isinstance(outcome, Transacted)
    assert outcome.polled == (POLLED,)
    talk.ask(4, Transact((), poll=True))
    assert talk.answers[4] == Transacted(())


def test_a_position_that_was_set_back_during_the_transaction_moves_on_with_its_commit() -> None:
    talk = consuming()
    (position,) = talk.machine.consumer._fetcher.positions.values()
    position.begin_at(POLLED.offset)  # As after a static member has joined again, in the same generation.
    talk.answer(talk.take(TxnOffsetCommitRequest), TxnOffsetCommitResponse)
    talk.answer(talk.take(EndTxnRequest), EndTxnResponse, producer_id=7, producer_epoch=4)
    assert (position.position, position.consumed, position.committed) == (POLLED.offset + 1,) * 3


def joined_again() -> tuple[Talk, OffsetFetchRequest]:
    """The member has joined again in the same generation, as a static one does, while its offsets are under way."""
    talk = consuming()
    talk.fire("consumer heartbeat")
    talk.answer(talk.take(HeartbeatRequest), HeartbeatResponse, error=Error.ILLEGAL_GENERATION)
    joined = {"generation": 5, "protocol": "range", "leader": "other", "member_id": "m"}
    talk.answer(talk.take(JoinGroupRequest), JoinGroupResponse, **joined)
    talk.answer(talk.take(SyncGroupRequest), SyncGroupResponse, protocol="range", partitions=(partition(0),))
    return talk, talk.take(OffsetFetchRequest)


def next_offset(talk: Talk) -> int:
    return talk.machine.view().consumed[0].position


def commit(talk: Talk) -> None:
    talk.answer(talk.take(TxnOffsetCommitRequest), TxnOffsetCommitResponse)
    talk.answer(talk.take(EndTxnRequest), EndTxnResponse, producer_id=7, producer_epoch=4)


def test_offsets_that_were_requested_before_the_commit_are_requested_again() -> None:
    talk, early = joined_again()
    commit(talk)
    talk.answer(early, OffsetFetchResponse, offsets=(CommittedOffset(partition(0), 3),))
    assert next_offset(talk) == -1
    committed(talk, 4)
    assert next_offset(talk) == 4


def test_the_commit_ends_a_search_for_the_first_offset() -> None:
    talk, early = joined_again()
    talk.answer(early, OffsetFetchResponse)
    commit(talk)
    talk.answer(talk.take(ListOffsetsRequest), ListOffsetsResponse, partitions=(OffsetListed(partition(0), offset=0),))
    assert next_offset(talk) == -1
    committed(talk, 4)
    assert next_offset(talk) == 4


def test_offsets_from_before_a_commit_with_an_unknown_outcome_are_requested_again() -> None:
    talk, early = joined_again()
    talk.answer(early, OffsetFetchResponse, offsets=(CommittedOffset(partition(0), 3),))
    talk.answer(talk.take(TxnOffsetCommitRequest), TxnOffsetCommitResponse)
    talk.now += talk.machine.session.settings.default_api_timeout
    talk.silence(talk.take(EndTxnRequest))
    talk.fire("transactions again")
    assert isinstance(talk.answers[3], Unknown)
    assert next_offset(talk) == -1
    committed(talk, 4)
    assert next_offset(talk) == 4


def test_a_rebalance_aborts_the_transaction_and_its_records_are_polled_again() -> None:
    talk = consuming()
    talk.answer(talk.take(TxnOffsetCommitRequest), TxnOffsetCommitResponse, error=Error.ILLEGAL_GENERATION)
    request = talk.take(EndTxnRequest)
    assert not request.committed
    talk.answer(request, EndTxnResponse, producer_id=7, producer_epoch=4)
    assert talk.answers[3] == Failed("ILLEGAL_GENERATION: the transaction was aborted")


def test_the_records_of_an_aborted_transaction_are_polled_again() -> None:
    talk = member()
    fetched(talk)
    talk.ask(3, Transact((record(value="out"),), poll=True, abort=True))
    talk.answer(talk.take(AddPartitionsToTxnRequest), AddPartitionsToTxnResponse)
    talk.produced(talk.take(ProduceRequest), offset=9)
    assert not talk.has(AddOffsetsToTxnRequest)
    talk.answer(talk.take(EndTxnRequest), EndTxnResponse, producer_id=7, producer_epoch=4)
    committed(talk, 3)
    talk.answer(talk.take(FetchRequest), FetchResponse)
    fetched(talk)
    talk.ask(4, Transact((), poll=True))
    assert talk.has(AddOffsetsToTxnRequest)


def test_after_the_last_transaction_the_consumer_polls_and_commits_on_its_own_again() -> None:
    talk = consuming()
    talk.ask(4, PollAlone())
    talk.answer(talk.take(TxnOffsetCommitRequest), TxnOffsetCommitResponse)
    fetched(talk, 4)
    assert sorted(talk.answers) == [1, 2, 4]
    talk.answer(talk.take(EndTxnRequest), EndTxnResponse, producer_id=7, producer_epoch=4)
    assert [each.records for each in talk.answers.values() if isinstance(each, Polled)] == [(POLLED_NEXT,)]
    talk.fire("consumer commit")
    assert talk.take(OffsetCommitRequest).offsets[0].offset == 5


def test_the_end_of_an_earlier_poll_does_not_finish_what_an_open_transaction_has_polled() -> None:
    talk = consuming()
    talk.turn(TimerFired("consumer busy"))
    talk.ask(4, CommitOffsets("g"))
    assert talk.answers[4] == OffsetsCommitted(5, ())


def test_a_refused_begin_does_not_let_the_consumer_poll_past_an_open_transaction() -> None:
    talk = consuming()
    talk.ask(4, BeginTransaction())
    fetched(talk, 4)
    assert isinstance(talk.answers[4], Failed)
    assert not any(isinstance(each, Polled) for each in talk.answers.values())


@pytest.mark.parametrize(
    ("error", "kind"),
    [
        (Error.REBALANCE_IN_PROGRESS, EndTxnRequest),
        (Error.COORDINATOR_LOAD_IN_PROGRESS, TxnOffsetCommitRequest),
        (Error.NOT_COORDINATOR, FindCoordinatorRequest),
    ],
)
def test_offsets_are_sent_again_after_an_error_that_passes_but_not_after_a_rebalance(error, kind):
    talk = consuming()
    talk.answer(talk.take(TxnOffsetCommitRequest), TxnOffsetCommitResponse, error=error)
    talk.turn(TimerFired("transactions again"))
    assert isinstance(talk.requests[-1][1], kind)


def test_the_consumer_commits_nothing_on_its_own_while_transactions_poll() -> None:
    talk = member()
    talk.ask(3, Seek(partition(0), 9))
    talk.fire("consumer commit")
    assert not talk.has(OffsetCommitRequest)


def test_a_transaction_that_does_not_poll_leaves_the_consumer_alone() -> None:
    talk = Talk(transactional_id="app")
    talk.ask(1, Transact((record(),)))
    talk.ask(2, Consume(("orders",), "g"))
    talk.serve(talk.until(FetchRequest))
    assert talk.machine.consumer.consumed_records == 1


def test_an_abort_does_not_take_back_what_the_consumer_has_polled_on_its_own() -> None:
    talk = Talk(transactional_id="app")
    talk.ask(1, Consume(("orders",), "g"))
    talk.serve(talk.until(FetchRequest))
    talk.ask(2, Transact((record(),), abort=True))
    talk.serve(talk.until(EndTxnRequest))
    assert [each.position for each in talk.machine.view().consumed] == [4]


def test_a_consumer_without_a_group_has_no_offsets_for_a_transaction() -> None:
    talk = Talk(transactional_id="app")
    talk.ask(1, Consume(("orders",)))
    talk.serve(talk.until(FetchRequest))
    assert talk.machine.consumer.positions_to_commit() == ()


def test_a_commit_that_is_refused_for_good_takes_the_consumer_back() -> None:
    talk = consuming()
    talk.answer(talk.until(EndTxnRequest), EndTxnResponse, error=Error.INVALID_TXN_STATE)
    assert isinstance(talk.answers[3], Failed)
    assert talk.has(OffsetFetchRequest)


def test_a_commit_in_doubt_concerns_no_partition_that_the_consumer_has_lost() -> None:
    talk = consuming()
    end = talk.until(EndTxnRequest)
    talk.ask(4, StopConsuming())
    talk.silence(end)
    talk.answer(talk.until(EndTxnRequest), EndTxnResponse, error=Error.INVALID_TXN_STATE)
    assert isinstance(talk.answers[3], Unknown)

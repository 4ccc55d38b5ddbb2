"""A member's side of KIP-848."""

from __future__ import annotations

import pytest
from helpers.broker.client_talk import Talk, partition

from algorithms.broker.commands import Consume, StopConsuming
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    FetchRequest,
    FetchResponse,
    OffsetCommitRequest,
    OffsetCommitResponse,
    OffsetFetchRequest,
    OffsetFetchResponse,
)
from algorithms.broker.messages.consumer_group import AssignedPartition
from algorithms.broker.messages.data import FetchedPartition
from algorithms.broker.messages.group import CommittedOffset
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.machine import Failed, TimerFired

Heartbeat = ConsumerGroupHeartbeatRequest


def answer(talk: Talk, epoch: int = 1, numbers=None, error: Error = Error.NONE) -> Heartbeat:
    request = talk.take(Heartbeat)
    assignment = None if numbers is None else tuple(AssignedPartition(partition(each), 0) for each in numbers)
    fields = {"member_epoch": epoch, "heartbeat_interval": 500_000, "assignment": assignment}
    talk.answer(request, ConsumerGroupHeartbeatResponse, error=error, **fields)
    return request


def joining(**settings) -> Talk:
    talk = Talk(group_protocol="consumer", **settings)
    talk.ask(1, Consume(("orders",), "g"))
    talk.metadata(("n1", "n1"))
    talk.coordinator()
    return talk


def next_poll(talk: Talk) -> None:
    """Let a poll that has found no records time out."""
    talk.fire("consumer poll-timeout")


def reading(records: int = 1, **settings) -> Talk:
    """A member with the partitions 0 and 1, which has polled a record of the second. Its next heartbeat is out."""
    talk = joining(**settings)
    answer(talk, 1, (0, 1))
    next_poll(talk)
    assert answer(talk).owned == ((0, 0), (0, 1))
    offsets = tuple(CommittedOffset(partition(each), 0) for each in (0, 1))
    talk.answer(talk.take(OffsetFetchRequest), OffsetFetchResponse, offsets=offsets)
    found = FetchedPartition(
        partition(1), high_watermark=records, batches=(RecordBatch((KeyValue("k", "v"),) * records),)
    )
    talk.answer(talk.take(FetchRequest), FetchResponse, partitions=(found,))
    talk.fire("consumer heartbeat")
    return talk


def saturated(**settings) -> Talk:
    """Like `reading`, but in its second batch of many, so that its next poll can start a reconciliation."""
    talk = reading(records=9, max_poll_records=1, process_time=700_000, **settings)
    talk.fire("consumer busy")
    return talk


def test_a_member_joins_with_its_own_id_and_later_sends_only_what_has_changed() -> None:
    first, later = joining().take(Heartbeat), reading().take(Heartbeat)
    assert (first.member_id, first.member_epoch, first.is_full) == (first.client_id, 0, True)
    assert (later.member_epoch, later.topics, later.owned) == (1, None, None)


def test_a_partition_is_reported_gone_only_after_the_application_is_done_and_its_offset_is_committed() -> None:
    talk = reading(process_time=700_000)
    answer(talk, 1, (0,))
    assert not talk.has(OffsetCommitRequest)
    talk.fire("consumer busy")
    assert talk.machine.consumer.reading() == [partition(0)]
    commit = talk.take(OffsetCommitRequest)
    assert ([each.offset for each in commit.offsets], commit.generation, talk.has(Heartbeat)) == ([1], 1, False)
    next_poll(talk)
    assert not talk.has(Heartbeat)
    talk.answer(commit, OffsetCommitResponse)
    next_poll(talk)
    assert talk.take(Heartbeat).owned == ((0, 0),)


def test_a_poll_that_has_no_fetch_to_send_does_not_wait_for_its_timeout() -> None:
    """On Kafka 4.3.2, a new member has its partitions 40 ms after its start, although it polls for 100 ms."""
    talk = joining(retry_backoff=100_000)
    answer(talk, 1, (0, 1))
    assert talk.timers["consumer poll-timeout"] - talk.now == 1_000


def test_a_poll_that_sends_a_fetch_waits_for_its_records() -> None:
    talk = saturated(retry_backoff=100_000)
    answer(talk, 1, (0,))
    assert not talk.has(FetchRequest)
    talk.fire("consumer busy")
    assert (talk.has(FetchRequest), talk.timers["consumer poll-timeout"] - talk.now) == (True, 100_000)


def test_only_every_second_poll_of_a_saturated_member_starts_a_reconciliation() -> None:
    talk = saturated()
    talk.fire("consumer busy")
    answer(talk, 1, (1,))
    talk.fire("consumer busy")
    assert talk.machine.consumer.reading() == [partition(0), partition(1)]
    talk.fire("consumer busy")
    assert talk.machine.consumer.reading() == [partition(1)]


def test_a_saturated_member_commits_in_one_poll_runs_its_listener_in_the_next_and_acknowledges_in_the_third() -> None:
    talk = saturated(revoke_time=100_000)
    consumer = talk.machine.consumer
    answer(talk, 1, (1,))
    assert consumer.reading() == [partition(0), partition(1)]

    talk.fire("consumer busy")
    talk.serve(talk.take(OffsetCommitRequest))
    assert (consumer.reading(), consumer.consumed_records, consumer.is_revoking) == ([partition(1)], 3, False)

    talk.fire("consumer busy")
    assert consumer.is_revoking
    talk.fire("consumer rejoin")
    assert (consumer.consumed_records, talk.has(Heartbeat)) == (4, False)

    talk.fire("consumer busy")
    assert talk.take(Heartbeat).owned == ((0, 1),)


@pytest.mark.parametrize(("enable_auto_commit", "polls"), [(True, 2), (False, 1)])
def test_a_saturated_member_needs_a_poll_to_adopt_a_partition_and_another_to_commit_first(
    enable_auto_commit: bool, polls: int
) -> None:
    talk = saturated(enable_auto_commit=enable_auto_commit)
    answer(talk, 2, (0, 1, 2))
    for _ in range(polls):
        assert talk.machine.consumer.partition_count == 2
        talk.fire("consumer busy")
        if talk.has(OffsetCommitRequest):
            talk.serve(talk.take(OffsetCommitRequest))
    assert talk.machine.consumer.partition_count == 3


def test_a_partition_that_is_withdrawn_before_the_next_poll_is_released_in_the_background() -> None:
    talk = reading(process_time=9_000_000)
    answer(talk, 2, (0, 1, 2))
    talk.fire("consumer heartbeat")
    answer(talk, 2, (0, 1))
    assert talk.take(Heartbeat).owned == ((0, 0), (0, 1))


def test_a_full_heartbeat_claims_a_partition_that_the_member_is_about_to_adopt() -> None:
    talk = reading(process_time=9_000_000)
    answer(talk, 2, (0, 1, 2))
    talk.fire("consumer heartbeat")
    answer(talk, error=Error.NOT_COORDINATOR)
    talk.fire("consumer heartbeat")
    talk.coordinator()
    assert talk.take(Heartbeat).owned == ((0, 0), (0, 1), (0, 2))


def test_buffered_records_do_not_wait_for_the_next_heartbeat() -> None:
    talk = reading(records=9, max_poll_records=1)
    before = talk.machine.consumer.consumed_records
    talk.fire("consumer poll")
    assert (talk.machine.consumer.consumed_records - before, talk.timers["consumer poll"] - talk.now) == (1, 1_000)


def test_the_heartbeat_after_an_unanswered_one_is_full() -> None:
    talk = reading()
    talk.silence(talk.take(Heartbeat))
    talk.fire("consumer heartbeat")
    talk.coordinator()
    request = talk.take(Heartbeat)
    assert (request.is_full, request.member_epoch, request.owned) == (True, 1, ((0, 0), (0, 1)))


@pytest.mark.parametrize("error", [Error.FENCED_MEMBER_EPOCH, Error.UNKNOWN_MEMBER_ID])
def test_a_fenced_member_drops_its_partitions_without_a_commit_and_joins_again(error: Error) -> None:
    talk = reading()
    answer(talk, error=error)
    request = talk.take(Heartbeat)
    assert (request.member_epoch, request.owned, talk.has(OffsetCommitRequest)) == (0, (), False)


def test_a_member_whose_instance_id_is_taken_stops() -> None:
    talk = joining(static_membership=True)
    answer(talk, error=Error.UNRELEASED_INSTANCE_ID)
    assert talk.answers[1] == Failed(Error.UNRELEASED_INSTANCE_ID.words())


@pytest.mark.parametrize(("is_static", "epoch"), [(False, -1), (True, -2)])
def test_a_member_leaves_with_a_last_heartbeat(is_static: bool, epoch: int) -> None:
    talk = reading(static_membership=is_static)
    answer(talk)
    talk.ask(2, StopConsuming())
    assert talk.take(Heartbeat).member_epoch == epoch


def test_one_heartbeat_is_under_way_at_a_time() -> None:
    talk = reading()
    talk.take(Heartbeat)
    talk.turn(TimerFired("consumer heartbeat"))
    assert not talk.has(Heartbeat)


def test_without_automatic_commits_a_partition_is_given_up_without_a_commit() -> None:
    talk = reading(enable_auto_commit=False)
    answer(talk, 1, (0,))
    next_poll(talk)
    next_poll(talk)
    assert (talk.take(Heartbeat).owned, talk.has(OffsetCommitRequest)) == (((0, 0),), False)


def test_a_member_that_has_delivered_everything_or_is_busy_needs_no_further_turn() -> None:
    assert "consumer poll" not in reading().timers
    assert "consumer poll" not in reading(records=2, max_poll_records=1, process_time=9_000_000).timers


def test_a_group_that_is_of_another_kind_fails_the_command() -> None:
    talk = joining()
    answer(talk, error=Error.GROUP_ID_NOT_FOUND)
    assert isinstance(talk.answers[1], Failed)

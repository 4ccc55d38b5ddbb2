"""When a consumer polls and commits, and what it does when its coordinator refuses or is silent (KIP-62, KIP-429)."""

import pytest
from helpers.broker.client_talk import Talk, partition

from algorithms.broker.commands import CommitOffsets, Consume, OffsetsCommitted, PartitionOffset, Seek, StopConsuming
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    FetchRequest,
    FindCoordinatorRequest,
    HeartbeatRequest,
    HeartbeatResponse,
    JoinGroupRequest,
    JoinGroupResponse,
    LeaveGroupRequest,
    ListOffsetsRequest,
    OffsetCommitRequest,
    OffsetCommitResponse,
    OffsetFetchRequest,
    OffsetFetchResponse,
    SyncGroupRequest,
    SyncGroupResponse,
)
from algorithms.broker.messages.group import CommittedOffset, PartitionError
from algorithms.machine import Failed, SetTimer, TimerFired, Unknown

ORDERS = partition(0)
SECOND = 1_000_000
COOPERATIVE = {"partition_assignment_strategy": "cooperative_sticky"}


def consuming(group="g", **settings):
    talk = Talk(**settings)
    talk.ask(1, Consume(("orders",), group))
    return talk


def polled(group="g", **settings):
    """A consumer, in generation 5 if it has a group, that has polled the record at offset 3."""
    talk = consuming(group, **settings)
    talk.serve(talk.until(FetchRequest))
    return talk


def commits(talk):
    """The offsets of the commits that were sent."""
    requests = [each for _, each in talk.requests if isinstance(each, OffsetCommitRequest)]
    return [each.offset for request in requests for each in request.offsets]


def heartbeat(talk, error=Error.REBALANCE_IN_PROGRESS):
    talk.fire("consumer heartbeat")
    talk.answer(talk.take(HeartbeatRequest), HeartbeatResponse, error=error)


def join(talk, generation, leader="other"):
    talk.answer(talk.until(JoinGroupRequest), JoinGroupResponse, generation=generation, leader=leader, member_id="m")


# ---------------------------------------------------------------- commits


def test_at_each_interval_a_member_commits_what_is_new_unless_a_commit_is_under_way():
    talk = polled()
    talk.fire("consumer commit")
    talk.fire("consumer commit")
    assert commits(talk) == [4]
    talk.serve(talk.take(OffsetCommitRequest))
    talk.fire("consumer commit")
    assert commits(talk) == []


@pytest.mark.parametrize(("group", "is_enabled"), [("g", False), ("", True)])
def test_without_a_group_or_the_setting_nothing_is_committed_automatically(group, is_enabled):
    talk = polled(group, enable_auto_commit=is_enabled)
    assert "consumer commit" not in talk.timers
    talk.ask(2, StopConsuming())
    assert commits(talk) == []


def test_no_automatic_commit_is_made_during_a_rebalance():
    talk = polled(**COOPERATIVE)
    heartbeat(talk)
    talk.answer(talk.take(OffsetCommitRequest), OffsetCommitResponse, error=Error.REBALANCE_IN_PROGRESS)
    assert talk.has(JoinGroupRequest)
    talk.fire("consumer commit")
    assert commits(talk) == []


def test_a_record_is_committed_only_when_the_application_has_finished_it():
    talk = polled(process_time=SECOND)
    talk.fire("consumer commit")
    assert commits(talk) == []
    talk.fire("consumer busy")
    assert not talk.machine.consumer.is_busy
    talk.fire("consumer commit")
    assert commits(talk) == [4]


@pytest.mark.parametrize("is_static", [False, True])
def test_a_member_that_stops_commits_and_leaves_unless_it_is_static(is_static):
    talk = polled(static_membership=is_static)
    talk.ask(2, StopConsuming())
    assert (commits(talk), talk.has(LeaveGroupRequest)) == ([4], not is_static)


def test_a_consumer_that_has_no_member_id_yet_has_no_group_to_leave():
    talk = consuming()
    talk.until(JoinGroupRequest)
    talk.ask(2, StopConsuming())
    assert not talk.has(LeaveGroupRequest)
    assert isinstance(talk.answers[1], Failed)


@pytest.mark.parametrize(
    ("fields", "outcome"),
    [
        ({}, OffsetsCommitted(5, (PartitionOffset(ORDERS, 4),))),
        ({"partitions": (PartitionError(ORDERS, Error.UNKNOWN_TOPIC_ID),)}, OffsetsCommitted(5, ())),
        ({"error": Error.ILLEGAL_GENERATION}, Failed(Error.ILLEGAL_GENERATION.words())),
    ],
)
def test_a_commit_ends_with_what_the_coordinator_has_taken(fields, outcome):
    talk = polled()
    talk.ask(2, CommitOffsets("g"))
    talk.answer(talk.take(OffsetCommitRequest), OffsetCommitResponse, **fields)
    assert talk.answers[2] == outcome


def test_an_unanswered_commit_is_unknown_and_the_next_one_fails_until_the_coordinator_is_found():
    talk = polled()
    talk.ask(2, CommitOffsets("g"))
    talk.silence(talk.take(OffsetCommitRequest))
    talk.ask(3, CommitOffsets("g"))
    assert [type(talk.answers[each]) for each in (2, 3)] == [Unknown, Failed]


@pytest.mark.parametrize(("generation", "committed", "position"), [(5, 3, 4), (6, 3, 3), (5, 7, 7)])
def test_a_member_that_returns_in_the_same_generation_does_not_undo_its_commit_in_doubt(
    generation, committed, position
):
    talk = polled(static_membership=True)
    talk.ask(2, Consume(("orders",), "g"))
    talk.silence(talk.take(OffsetCommitRequest))
    join(talk, generation)
    talk.answer(talk.until(OffsetFetchRequest), OffsetFetchResponse, offsets=(CommittedOffset(ORDERS, committed),))
    assert [each.position for each in talk.machine.view().consumed] == [position]


# ---------------------------------------------------------------- rebalances


def test_without_automatic_commits_an_eager_member_joins_again_at_once():
    talk = polled(enable_auto_commit=False)
    heartbeat(talk)
    assert (commits(talk), talk.has(JoinGroupRequest), talk.machine.consumer.partition_count) == ([], True, 0)


def test_an_eager_member_tries_its_last_commit_only_once():
    talk = polled()
    heartbeat(talk)
    talk.answer(talk.take(OffsetCommitRequest), OffsetCommitResponse, error=Error.REBALANCE_IN_PROGRESS)
    assert (commits(talk), talk.has(JoinGroupRequest)) == ([], True)


def test_an_eager_member_joins_only_when_its_application_has_let_go():
    talk = polled(enable_auto_commit=False, revoke_time=SECOND)
    heartbeat(talk)
    assert not talk.has(JoinGroupRequest)
    talk.fire("consumer rejoin")
    assert talk.has(JoinGroupRequest)


@pytest.mark.parametrize(
    ("strategy", "claimed"), [("range", ()), ("sticky", (ORDERS,)), ("cooperative_sticky", (ORDERS,))]
)
def test_a_member_names_its_last_assignment_to_a_sticky_assignor(strategy, claimed):
    talk = polled(enable_auto_commit=False, partition_assignment_strategy=strategy)
    heartbeat(talk)
    subscription = talk.take(JoinGroupRequest).protocols[0].subscription
    assert (subscription.owned_partitions, subscription.generation) == (claimed, 5)


@pytest.mark.parametrize("keeps", [True, False])
def test_a_cooperative_member_commits_before_it_joins_and_joins_again_if_it_loses_a_partition(keeps):
    talk = polled(**COOPERATIVE)
    heartbeat(talk)
    assert (commits(talk), talk.has(JoinGroupRequest)) == ([4], False)
    join(talk, 6)
    talk.answer(talk.take(SyncGroupRequest), SyncGroupResponse, partitions=(ORDERS,) * keeps)
    assert [each.position for each in talk.machine.view().consumed] == [4] * keeps
    assert (commits(talk), talk.has(JoinGroupRequest)) == ([], not keeps)


@pytest.mark.parametrize(("generation", "leader", "count"), [(6, "other", 1), (7, "other", 0), (7, "", 1)])
def test_a_cooperative_member_that_has_missed_a_generation_has_lost_its_partitions(generation, leader, count):
    talk = polled(**COOPERATIVE)
    heartbeat(talk)
    join(talk, generation, leader)
    assert talk.machine.consumer.partition_count == count


@pytest.mark.parametrize("error", [Error.UNKNOWN_MEMBER_ID, Error.ILLEGAL_GENERATION])
def test_a_member_that_was_removed_drops_its_partitions_without_a_commit_and_joins_anew(error):
    talk = polled()
    heartbeat(talk, error)
    assert (commits(talk), talk.machine.consumer.partition_count) == ([], 0)
    assert talk.take(JoinGroupRequest).member_id == ""


def test_a_refused_commit_makes_a_member_join_again_under_its_own_id():
    talk = polled(**COOPERATIVE)
    talk.fire("consumer commit")
    for _ in ("periodic", "before the join"):
        talk.answer(talk.take(OffsetCommitRequest), OffsetCommitResponse, error=Error.ILLEGAL_GENERATION)
    assert talk.take(JoinGroupRequest).member_id == "m"


def test_a_static_member_that_was_replaced_stops_without_a_commit():
    talk = polled(static_membership=True)
    heartbeat(talk, Error.FENCED_INSTANCE_ID)
    assert (commits(talk), talk.machine.consumer.state_word) == ([], "")
    assert talk.turn(TimerFired("consumer heartbeat")) == []


def test_a_join_that_is_refused_for_good_fails_the_command():
    talk = consuming()
    talk.answer(talk.until(JoinGroupRequest), JoinGroupResponse, error=Error.INVALID_SESSION_TIMEOUT)
    assert talk.answers[1] == Failed(Error.INVALID_SESSION_TIMEOUT.words())


def test_a_member_looks_for_a_coordinator_that_has_moved_and_keeps_its_partitions():
    talk = polled()
    heartbeat(talk, Error.NOT_COORDINATOR)
    talk.fire("consumer heartbeat")
    assert (talk.has(FindCoordinatorRequest), talk.machine.consumer.partition_count) == (True, 1)


def test_offsets_that_are_not_stable_yet_are_requested_again_after_a_backoff():
    talk = consuming()
    talk.answer(talk.until(OffsetFetchRequest), OffsetFetchResponse, error=Error.UNSTABLE_OFFSET_COMMIT)
    assert not talk.has(OffsetFetchRequest)
    talk.fire("consumer again")
    assert talk.has(OffsetFetchRequest)


@pytest.mark.parametrize(("policy", "state"), [("earliest", "stable"), ("none", "")])
def test_without_a_committed_offset_a_member_follows_its_reset_policy(policy, state):
    talk = consuming(auto_offset_reset=policy)
    talk.answer(talk.until(OffsetFetchRequest), OffsetFetchResponse)
    assert (talk.machine.consumer.state_word, talk.has(ListOffsetsRequest)) == (state, bool(state))


def test_an_offset_of_an_earlier_topic_of_that_name_is_no_committed_offset():
    talk = consuming()
    talk.answer(talk.until(OffsetFetchRequest), OffsetFetchResponse, offsets=(CommittedOffset(ORDERS, 3, topic_id=9),))
    assert talk.has(ListOffsetsRequest)


def test_a_committed_offset_does_not_undo_a_seek():
    talk = consuming()
    request = talk.until(OffsetFetchRequest)
    talk.ask(2, Seek(ORDERS, 7))
    talk.serve(request)
    assert [each.position for each in talk.machine.view().consumed] == [7]


def test_a_partition_of_another_member_cannot_be_sought():
    talk = polled()
    talk.ask(2, Seek(partition(1), 7))
    assert isinstance(talk.answers[2], Failed)


# ---------------------------------------------------------------- slow applications


@pytest.mark.parametrize(
    ("group", "time", "is_watched"), [("g", SECOND, False), ("g", SECOND + 1, True), ("", 2 * SECOND, False)]
)
def test_only_a_member_whose_poll_takes_longer_than_max_poll_interval_has_to_leave(group, time, is_watched):
    assert ("consumer poll-limit" in polled(group, process_time=time, max_poll_interval=SECOND).timers) is is_watched


def test_such_a_member_leaves_and_drops_its_partitions_without_a_commit():
    talk = polled(process_time=2 * SECOND, max_poll_interval=SECOND)
    talk.fire("consumer poll-limit")
    assert (talk.has(LeaveGroupRequest), commits(talk), talk.machine.consumer.partition_count) == (True, [], 0)


def test_the_limit_of_a_poll_that_has_ended_does_nothing():
    talk = polled()
    assert talk.turn(TimerFired("consumer poll-limit")) == []


def test_a_member_that_is_told_to_stop_during_a_batch_remains_subject_to_the_limit():
    talk = polled(process_time=2 * SECOND, max_poll_interval=SECOND)
    talk.ask(2, StopConsuming())
    assert not talk.has(LeaveGroupRequest)
    talk.fire("consumer poll-limit")
    assert (talk.has(LeaveGroupRequest), commits(talk)) == (True, [])


def test_a_refused_last_commit_does_not_make_a_consumer_that_has_stopped_look_for_its_coordinator():
    talk = polled()
    talk.ask(2, StopConsuming())
    effects = talk.answer(talk.take(OffsetCommitRequest), OffsetCommitResponse, error=Error.NOT_COORDINATOR)
    assert not any(isinstance(each, SetTimer) for each in effects)


def test_an_eager_member_whose_last_commit_cannot_be_sent_does_not_wait_for_it():
    talk = polled()
    talk.ask(2, CommitOffsets("g"))
    heartbeat(talk)
    talk.silence(talk.take(OffsetCommitRequest))
    assert talk.machine.consumer.partition_count == 0


def test_a_member_does_not_join_again_while_it_is_joining():
    talk = polled(**COOPERATIVE)
    talk.fire("consumer heartbeat")
    late = talk.take(HeartbeatRequest)
    heartbeat(talk)
    talk.until(JoinGroupRequest)
    talk.serve(late)
    assert not talk.has(JoinGroupRequest)


def test_no_offsets_are_requested_during_a_rebalance():
    talk = consuming(**COOPERATIVE)
    request = talk.until(OffsetFetchRequest)
    heartbeat(talk)
    talk.silence(request)
    talk.fire("consumer heartbeat")
    assert talk.machine.consumer.state_word == "joining"
    assert not talk.has(FindCoordinatorRequest)


def test_a_partition_counts_as_being_read_once_its_position_is_known():
    talk = consuming()
    request = talk.until(OffsetFetchRequest)
    assert talk.machine.consumer.reading() == []
    talk.serve(request)
    assert talk.machine.consumer.reading() == [ORDERS]

"""Committed offsets: who may commit, and when it counts (KIP-62, KIP-98, KIP-447)."""

from __future__ import annotations

import pytest
from helpers.broker.group_talk import OTHER, GroupTalk, at_offset, errors, found, responses
from helpers.broker.talk import ORDERS

from algorithms.broker.errors import Error
from algorithms.broker.messages import OffsetCommitRequest, OffsetCommitResponse
from algorithms.broker.messages.group import CommittedOffset, PartitionError
from algorithms.broker.metadata import PartitionRecord, RemoveTopicRecord, TopicRecord
from algorithms.broker.settings import BrokerSettings

# ---------------------------------------------------------------- commits of members


def test_a_committed_offset_can_be_fetched() -> None:
    talk = GroupTalk().with_one()
    assert errors(talk.commit("c1", 1, at_offset(7), at_offset(3, OTHER))) == [Error.NONE]
    assert found(talk.fetch()) == [{"orders-0": 7, "orders-1": 3}]
    assert found(talk.fetch(ORDERS)) == [{"orders-0": 7}]


def test_a_commit_that_a_later_one_has_overtaken_does_not_set_the_group_back() -> None:
    talk = GroupTalk().with_one()
    for correlation_id, offset in (51, 24), (50, 22):
        answer = talk.hear("c1", OffsetCommitRequest("c1.1", correlation_id, "g", 1, "c1.1", "", (at_offset(offset),)))
    assert errors(answer) == [Error.REQUEST_TIMED_OUT]
    assert found(talk.fetch()) == [{"orders-0": 24}]


@pytest.mark.parametrize("has_member", [True, False])
@pytest.mark.parametrize("reads_again", [True, False])
def test_a_late_copy_of_a_commit_is_refused_by_any_coordinator(has_member: bool, reads_again: bool) -> None:
    talk, who = (GroupTalk().with_one(), (1, "c1.1")) if has_member else (GroupTalk(), (-1, ""))
    early = OffsetCommitRequest("c1.1", 50, "g", *who, "", (at_offset(22),))
    talk.hear("c1", early)
    talk.hear("c1", OffsetCommitRequest("c1.1", 51, "g", *who, "", (at_offset(24),)))
    if reads_again:
        talk.reelected()
    assert errors(talk.hear("c1", early)) == [Error.REQUEST_TIMED_OUT]
    assert found(talk.fetch()) == [{"orders-0": 24}]


@pytest.mark.parametrize("reads_again", [True, False])
def test_an_overtaken_commit_in_a_transaction_does_not_set_the_group_back(reads_again: bool) -> None:
    talk = GroupTalk().with_one()
    talk.number = 50
    talk.commit_in_transaction("c1", 1, at_offset(24))
    if reads_again:
        talk.reelected()
    talk.number = 49
    assert errors(talk.commit_in_transaction("c1", 1, at_offset(22))) == [Error.REQUEST_TIMED_OUT]
    talk.marker(committed=True)
    assert found(talk.fetch()) == [{"orders-0": 24}]


def test_a_partition_without_a_committed_offset_is_left_out() -> None:
    assert found(GroupTalk().fetch(ORDERS)) == [{}]


def test_a_commit_counts_only_once_it_is_committed_in_the_log() -> None:
    talk = GroupTalk(isr=("n1", "n2"))
    assert errors(talk.commit("c1", -1, at_offset(7))) == []
    assert found(talk.fetch()) == [{}]
    assert errors(talk.replicate()) == [Error.NONE]
    assert found(talk.fetch()) == [{"orders-0": 7}]


def test_without_enough_replicas_nothing_is_written() -> None:
    talk = GroupTalk(min_isr=2)
    assert errors(talk.commit("c1", -1, at_offset(7))) == [Error.COORDINATOR_NOT_AVAILABLE]
    assert found(talk.fetch()) == [{}]


@pytest.mark.parametrize("generation", [0, 2])
def test_a_commit_of_another_generation_is_rejected(generation: int) -> None:
    talk = GroupTalk().with_one()
    assert errors(talk.commit("c1", generation, at_offset(7))) == [Error.ILLEGAL_GENERATION]
    assert found(talk.fetch()) == [{}]


def test_without_fencing_of_generations_a_zombie_moves_the_offset_back() -> None:
    talk = GroupTalk(BrokerSettings(fence_old_generations=False)).with_one()
    talk.commit("c1", 1, at_offset(7))
    assert errors(talk.commit("c2", 0, at_offset(2)), "c2") == [Error.NONE]
    assert found(talk.fetch()) == [{"orders-0": 2}]


def test_a_client_that_is_not_a_member_may_not_commit() -> None:
    assert errors(GroupTalk().with_one().commit("c2", 1, at_offset(7)), "c2") == [Error.UNKNOWN_MEMBER_ID]


def test_before_it_joins_again_a_member_may_still_commit() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    assert errors(talk.commit("c1", 1, at_offset(7))) == [Error.NONE]


def test_between_join_and_sync_a_member_may_not_commit() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    talk.join("c1", "c1.1")
    assert errors(talk.commit("c1", 2, at_offset(7))) == [Error.REBALANCE_IN_PROGRESS]


def test_a_client_without_a_membership_may_commit_only_to_a_group_without_members() -> None:
    assert errors(GroupTalk().commit("c1", -1, at_offset(7))) == [Error.NONE]
    assert errors(GroupTalk().with_one().commit("c1", -1, at_offset(7))) == [Error.UNKNOWN_MEMBER_ID]


def test_offsets_outlive_the_members() -> None:
    talk = GroupTalk().with_one()
    talk.commit("c1", 1, at_offset(7))
    talk.leave("c1")
    assert found(talk.fetch()) == [{"orders-0": 7}]


# ---------------------------------------------------------------- in transactions


def test_an_offset_in_a_transaction_counts_once_its_marker_is_written() -> None:
    talk = GroupTalk().with_one()
    assert errors(talk.commit_in_transaction("c1", 1, at_offset(7))) == [Error.NONE]
    assert found(talk.fetch(ORDERS)) == [{}]
    talk.marker(committed=True)
    assert found(talk.fetch()) == [{"orders-0": 7}]


def test_an_aborted_transactions_offset_never_counts() -> None:
    talk = GroupTalk().with_one()
    talk.commit("c1", 1, at_offset(2))
    talk.commit_in_transaction("c1", 1, at_offset(7))
    talk.marker(committed=False)
    assert found(talk.fetch()) == [{"orders-0": 2}]


def test_of_several_commits_in_a_transaction_the_last_counts() -> None:
    talk = GroupTalk().with_one()
    talk.commit_in_transaction("c1", 1, at_offset(7))
    talk.commit_in_transaction("c1", 1, at_offset(9))
    talk.marker(committed=True)
    assert found(talk.fetch()) == [{"orders-0": 9}]


def test_a_fetch_of_stable_offsets_waits_for_open_transactions() -> None:
    talk = GroupTalk().with_one()
    talk.commit_in_transaction("c1", 1, at_offset(7))
    assert errors(talk.fetch(ORDERS, stable=True), "c9") == [Error.UNSTABLE_OFFSET_COMMIT]
    assert found(talk.fetch(OTHER, stable=True)) == [{}]
    assert found(talk.fetch(ORDERS)) == [{}]
    talk.marker(committed=True)
    assert found(talk.fetch(ORDERS, stable=True)) == [{"orders-0": 7}]


def test_a_member_of_another_generation_may_not_commit_in_a_transaction() -> None:
    """KIP-447: the group fences the zombie, whatever its producer id and epoch are."""
    talk = GroupTalk().with_one()
    assert errors(talk.commit_in_transaction("c1", 0, at_offset(7))) == [Error.ILLEGAL_GENERATION]
    assert errors(talk.commit_in_transaction("c2", 1, at_offset(7)), "c2") == [Error.UNKNOWN_MEMBER_ID]


def test_a_late_commit_of_an_ended_transaction_is_rejected() -> None:
    talk = GroupTalk().with_one()
    talk.commit_in_transaction("c1", 1, at_offset(7))
    talk.marker(committed=True)
    assert errors(talk.commit_in_transaction("c1", 1, at_offset(9))) == [Error.INVALID_PRODUCER_EPOCH]


@pytest.mark.parametrize("reads_again", [False, True])
def test_of_two_commits_the_later_one_in_the_log_counts_whichever_ends_last(reads_again: bool) -> None:
    """KAFKA-5247: the marker arrives after another member has committed."""
    talk = GroupTalk().with_one()
    talk.commit_in_transaction("c1", 1, at_offset(3))
    talk.commit("c1", 1, at_offset(6))
    talk.marker(committed=True)
    if reads_again:
        talk.reelected()
    assert found(talk.fetch()) == [{"orders-0": 6}]


@pytest.mark.parametrize("reads_again", [False, True])
def test_a_transactions_offset_counts_over_an_older_commit(reads_again: bool) -> None:
    talk = GroupTalk().with_one()
    talk.commit("c1", 1, at_offset(3))
    talk.commit_in_transaction("c1", 1, at_offset(6))
    talk.marker(committed=True)
    if reads_again:
        talk.reelected()
    assert found(talk.fetch()) == [{"orders-0": 6}]


# ---------------------------------------------------------------- topics that are deleted


def of_topic(topic_id: int, offset: int) -> CommittedOffset:
    """An offset in the topic `orders` with this id."""
    return CommittedOffset(ORDERS, offset, topic_id=topic_id)


def made_again(talk: GroupTalk, topic_id: int) -> None:
    """`orders` is deleted and created again."""
    talk.decide(RemoveTopicRecord("orders"))
    talk.decide(TopicRecord("orders", topic_id=topic_id))
    talk.decide(PartitionRecord(ORDERS, ("n3",), ("n3",), "n3"))


def with_a_commit() -> GroupTalk:
    """The group has committed 7 in the topic with id 4, and an open transaction would commit 9."""
    talk = GroupTalk().with_one()
    made_again(talk, 4)
    talk.commit("c1", 1, of_topic(4, 7))
    talk.commit_in_transaction("c1", 1, of_topic(4, 9))
    assert found(talk.fetch()) == [{"orders-0": 7}]
    return talk


@pytest.mark.parametrize("reads_again", [False, True])
def test_offsets_are_deleted_with_their_topic(reads_again: bool) -> None:
    talk = with_a_commit()
    made_again(talk, 5)
    talk.marker(committed=True)
    if reads_again:
        talk.reelected()
    assert found(talk.fetch()) == [{}]


def test_a_coordinator_elected_after_the_deletion_ignores_them_too() -> None:
    talk = with_a_commit()
    talk.set_leader("n2", 1, ("n1", "n2"))
    made_again(talk, 5)
    talk.set_leader("n1", 2)
    talk.commit("c1", 1, of_topic(5, 1))
    assert found(talk.fetch()) == [{"orders-0": 1}]


def test_a_late_commit_does_not_count_for_the_new_topic() -> None:
    talk = with_a_commit()
    made_again(talk, 5)
    response = responses(talk.commit("c1", 1, of_topic(4, 8), at_offset(2, OTHER)), "c1")[0]
    assert isinstance(response, OffsetCommitResponse)
    assert response.partitions == (PartitionError(ORDERS, Error.UNKNOWN_TOPIC_ID),)
    assert errors(talk.commit_in_transaction("c1", 1, of_topic(4, 8))) == [Error.NONE]
    talk.marker(committed=True)
    assert found(talk.fetch()) == [{"orders-1": 2}]


def test_a_commit_is_retried_if_the_coordinator_does_not_know_the_topic_yet() -> None:
    talk = with_a_commit()
    response = responses(talk.commit("c1", 1, of_topic(5, 1)), "c1")[0]
    assert isinstance(response, OffsetCommitResponse)
    assert response.partitions == (PartitionError(ORDERS, Error.UNKNOWN_TOPIC_ID),)
    assert errors(talk.commit_in_transaction("c1", 1, of_topic(5, 1))) == [Error.UNKNOWN_TOPIC_OR_PARTITION]

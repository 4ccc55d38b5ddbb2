"""Which commits a coordinator accepts, and how long it waits for their replicas (KIP-447, KIP-1251)."""

import pytest
from helpers.broker.consumer_protocol_talk import ID, Coordinator, t
from helpers.broker.group_talk import OFFSETS, OTHER, GroupTalk, at_offset, errors, found, responses
from helpers.broker.talk import ORDERS, SECOND, timers

from algorithms.broker.errors import Error
from algorithms.broker.messages import OffsetCommitRequest, TxnOffsetCommitRequest
from algorithms.broker.messages.external import ExternalOffset
from algorithms.broker.messages.group import CommittedOffset, PartitionError
from algorithms.broker.metadata import PartitionRecord, RemoveTopicRecord, TopicRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.machine import Send

REAL = ExternalOffset(t(0)[0], 3, metadata="mine")


def commit(talk, generation, member="c1.1", instance="", offsets=(), **fields):
    request = OffsetCommitRequest("c1.1", 99, "g", generation, member, instance, offsets, **fields)
    (response,) = responses(talk.hear("c1", request), "c1")
    return response


def commit_in_transaction(talk, generation, offsets, member="c1.1", **fields):
    request = TxnOffsetCommitRequest("c1.1", 99, "app", "g", 1_000, 0, generation, member, "", offsets, **fields)
    (response,) = responses(talk.hear("c1", request), "c1")
    return response


def of(*numbers):
    return tuple(CommittedOffset(each, 3, topic_id=ID) for each in t(*numbers))


@pytest.mark.parametrize(
    ("generation", "member", "error"),
    [(-1, "c1.1", Error.ILLEGAL_GENERATION), (-2, "", Error.UNKNOWN_MEMBER_ID), (0, "c1.1", Error.ILLEGAL_GENERATION)],
)
def test_a_commit_without_a_generation_is_checked_if_it_names_a_member(generation, member, error):
    assert commit(GroupTalk().with_one(), generation, member).error is error


@pytest.mark.parametrize(("generation", "error"), [(-2, Error.NONE), (0, Error.UNKNOWN_MEMBER_ID)])
def test_any_negative_generation_commits_to_an_empty_group(generation, error):
    assert commit(GroupTalk(), generation).error is error


def test_a_dynamic_member_cannot_name_an_instance():
    assert commit(GroupTalk().with_one(), 1, instance="i1").error is Error.UNKNOWN_MEMBER_ID


def test_only_a_client_that_understands_it_is_told_that_its_group_does_not_exist():
    assert commit(GroupTalk(), 1, reports_missing=True).error is Error.GROUP_ID_NOT_FOUND
    assert commit(GroupTalk(), 1).error is Error.UNKNOWN_MEMBER_ID
    assert commit(GroupTalk().with_one(), 1, reports_missing=True).error is Error.NONE


def test_a_group_with_an_open_transaction_exists():
    talk = GroupTalk()
    talk.commit_in_transaction("c2", -1, at_offset(1))
    assert commit(talk, 1, reports_missing=True).error is Error.UNKNOWN_MEMBER_ID


def test_a_real_clients_offset_gets_the_id_of_its_topic_and_needs_a_partition_that_exists():
    talk = Coordinator()
    missing = ExternalOffset(t(9)[0], 3, metadata="")
    assert commit(talk, -1, offsets=(REAL, missing)).partitions == (
        PartitionError(missing.partition, Error.UNKNOWN_TOPIC_ID),
    )
    assert list(talk.group.offsets.values()) == [ExternalOffset(REAL.partition, 3, topic_id=ID, metadata="mine")]


def test_between_join_and_sync_only_a_real_producer_may_commit():
    talk = Coordinator().with_one()
    talk.join("c1", "c1.1")
    assert commit(talk, 2, offsets=(REAL,)).error is Error.REBALANCE_IN_PROGRESS
    assert commit_in_transaction(talk, 2, of(0)).error is Error.REBALANCE_IN_PROGRESS
    assert commit_in_transaction(talk, 1, (REAL,)).error is Error.ILLEGAL_GENERATION
    assert commit_in_transaction(talk, 2, (REAL,)).error is Error.NONE


def test_a_fenced_commit_in_a_transaction_keeps_its_error_whatever_else_is_wrong():
    talk = GroupTalk(isr=("n1", "n2"), min_isr=2).with_one()
    talk.replicate()
    talk.number = 200
    talk.commit_in_transaction("c1", 1, at_offset(5), epoch=3)
    talk.decide(PartitionRecord(OFFSETS, ("n1", "n2"), ("n1",), "n1", 0, 1))
    offsets = (at_offset(3), CommittedOffset(OTHER, 3, topic_id=9))
    assert commit_in_transaction(talk, 0, offsets).error is Error.ILLEGAL_GENERATION
    assert commit(talk, 0, offsets=offsets).error is Error.ILLEGAL_GENERATION


def test_a_commit_in_a_transaction_needs_enough_replicas():
    assert commit_in_transaction(GroupTalk(min_isr=2), -1, (at_offset(3),)).error is Error.COORDINATOR_NOT_AVAILABLE


def test_a_second_copy_of_the_last_commit_and_an_earlier_number_of_another_client_are_not_overtaken():
    talk = GroupTalk()
    assert [commit(talk, -1, offsets=(at_offset(3),)).error for _ in range(2)] == [Error.NONE] * 2
    assert errors(talk.commit("c2", -1, at_offset(4)), "c2") == [Error.NONE]


# ---------------------------------------------------------------- the consumer protocol


@pytest.mark.parametrize(
    ("member", "epoch", "partitions", "error"),
    [
        ("c1.1", 1, (0, 1), Error.NONE),
        ("c1.1", 1, (0, 2), Error.STALE_MEMBER_EPOCH),
        ("c1.1", 0, (0,), Error.STALE_MEMBER_EPOCH),
        ("c1.1", 3, (0,), Error.STALE_MEMBER_EPOCH),
        ("c2.1", 1, (2,), Error.STALE_MEMBER_EPOCH),
        ("c2.1", 2, (0,), Error.NONE),
        ("c3.1", 2, (0,), Error.UNKNOWN_MEMBER_ID),
    ],
)
def test_an_earlier_epoch_commits_for_partitions_that_the_member_has_had_since(member, epoch, partitions, error):
    assert commit(Coordinator().halved(), epoch, member, offsets=of(*partitions)).error is error


def test_a_partition_that_is_being_given_up_keeps_the_epoch_in_which_it_was_assigned():
    talk = Coordinator().halved()
    talk.says("c1", 2, topics=("other",))
    assert commit(talk, 1, offsets=of(0)).error is Error.NONE


def test_a_producer_hears_of_a_stale_member_epoch_as_an_illegal_generation():
    talk = Coordinator().halved()
    assert commit_in_transaction(talk, 1, of(2)).error is Error.ILLEGAL_GENERATION
    assert commit_in_transaction(talk, 2, of(0)).error is Error.NONE


def test_only_a_classic_member_commits_with_a_version_that_knows_no_member_epoch():
    talk = Coordinator().with_one()
    talk.says("c2", 0)
    assert commit(talk, 1, "c1.1", is_before_version_9=True).error is Error.NONE
    assert commit(talk, 2, "c2.1", is_before_version_9=True).error is Error.UNSUPPORTED_VERSION


def test_a_commit_does_not_renew_the_session_of_a_member_of_the_consumer_protocol():
    talk = Coordinator().halved()
    deadline = talk.group.members["c1.1"].deadline
    commit(talk.at(SECOND), 2, offsets=of(0))
    assert talk.group.members["c1.1"].deadline == deadline


# ---------------------------------------------------------------- waiting for replicas


def impatient():
    return GroupTalk(BrokerSettings(offsets_commit_timeout=500), isr=("n1", "n2"))


def test_a_commit_that_has_timed_out_still_counts_once_it_is_committed_and_is_not_answered_again():
    talk = impatient()
    talk.commit("c1", -1, at_offset(3))
    assert errors(talk.at(500).fire("expire")) == [Error.COORDINATOR_NOT_AVAILABLE]
    assert found(talk.fetch()) == [{}]
    assert not any(isinstance(each, Send) for each in talk.replicate())
    assert found(talk.fetch()) == [{"orders-0": 3}]


def test_a_commit_does_not_wait_for_the_longer_timeout_of_an_earlier_write():
    talk = impatient()
    talk.partition()
    talk.produce("a")
    assert timers(talk.commit("c1", -1, at_offset(3))) == {"expire": 500}
    assert timers(talk.commit("c1", -1, at_offset(4))) == {}


def test_a_commit_times_out_if_the_isr_shrinks_below_the_minimum_while_it_waits():
    talk = GroupTalk(isr=("n1", "n2"), min_isr=2)
    timeout = talk.state.settings.offsets_commit_timeout
    assert timers(talk.commit("c1", -1, at_offset(3))) == {"expire": timeout}
    assert errors(talk.decide(PartitionRecord(OFFSETS, ("n1", "n2"), ("n1",), "n1", 0, 1))) == []
    assert errors(talk.at(timeout).fire("expire")) == [Error.COORDINATOR_NOT_AVAILABLE]


def test_without_a_strict_minimum_such_a_commit_counts():
    talk = GroupTalk(BrokerSettings(strict_min_isr=False), isr=("n1", "n2"), min_isr=2)
    talk.commit("c1", -1, at_offset(3))
    assert errors(talk.decide(PartitionRecord(OFFSETS, ("n1", "n2"), ("n1",), "n1", 0, 1))) == [Error.NONE]


def test_a_commit_does_not_count_if_its_topic_is_deleted_while_it_waits():
    talk = GroupTalk(isr=("n1", "n2"))
    talk.decide(TopicRecord("orders", topic_id=4))
    talk.commit("c1", -1, CommittedOffset(ORDERS, 3, topic_id=4))
    talk.decide(RemoveTopicRecord("orders"))
    talk.replicate()
    assert found(talk.fetch()) == [{}]


def test_a_producer_that_names_no_member_may_still_commit():
    assert commit_in_transaction(GroupTalk().with_one(), -1, (at_offset(3),), member="").error is Error.NONE


def test_a_coordinator_that_has_missed_a_deletion_loads_no_offset_of_the_deleted_topic():
    talk = Coordinator()
    commit(talk, -1, offsets=of(0))
    talk.set_leader("n2", 1)
    talk.decide(RemoveTopicRecord("t"))
    talk.set_leader("n1", 2)
    assert found(talk.fetch()) == [{}]

"""Classic members in a group that a member of the consumer protocol has converted (KIP-848)."""

import pytest
from helpers.broker.consumer_protocol_talk import ID, Coordinator, t
from helpers.broker.group_talk import OFFSETS, REBALANCE, errors, generations, responses, shares
from helpers.broker.talk import SECOND

from algorithms.broker.errors import Error
from algorithms.broker.messages import JoinGroupRequest, LeaveGroupRequest, OffsetCommitRequest
from algorithms.broker.messages.group import CommittedOffset, GroupProtocol, Subscription
from algorithms.broker.metadata import PartitionRecord

LONG = 60 * SECOND


def joining(number, *owned, member="c1.1", instance="", client_id="c1.1"):
    protocols = (GroupProtocol("range", Subscription(("t",), t(*owned))),)
    return JoinGroupRequest(client_id, number, "g", member, instance, LONG, REBALANCE, protocols)


def converted(instance=""):
    """The classic c1 has joined c2, in epoch 2. It is to have the partitions 2 and 3, which c2 still has."""
    talk = Coordinator()
    talk.says("c2", 0)
    assert generations(talk.hear("c1", joining(1, member="", instance=instance)), "c1") == [(2, 0)]
    return talk


def halved():
    """The classic c1 has the partitions 2 and 3 in epoch 2."""
    talk = converted()
    talk.says("c2", 1)
    talk.says("c2", 1, owns=(0, 1))
    talk.hear("c1", joining(2))
    assert shares(talk.sync("c1", 2), "c1") == [t(2, 3)]
    return talk


def test_a_classic_member_is_asked_to_join_again_only_when_its_partitions_are_free():
    talk = converted()
    talk.says("c2", 1)
    assert errors(talk.beat("c1", 2)) == [Error.NONE]
    talk.says("c2", 1, owns=(0, 1))
    assert errors(talk.beat("c1", 2)) == [Error.REBALANCE_IN_PROGRESS]


@pytest.mark.parametrize(
    "news", [lambda talk: talk.says("c3", 0), lambda talk: talk.grow([4])], ids=["member", "topic"]
)
def test_a_classic_member_is_asked_to_join_again_when_the_group_has_changed(news):
    talk = halved()
    assert errors(talk.beat("c1", 2)) == [Error.NONE]
    news(talk)
    assert errors(talk.beat("c1", 2)) == [Error.REBALANCE_IN_PROGRESS]


def test_a_classic_member_gets_no_assignment_that_is_out_of_date_unless_it_is_to_give_something_up():
    talk = halved()
    talk.says("c3", 0)
    talk.says("c4", 0)
    assert errors(talk.sync("c1", 2)) == [Error.REBALANCE_IN_PROGRESS]
    talk.hear("c1", joining(90, 2, 3))
    assert shares(talk.sync("c1", 2), "c1") == [t(2)]


@pytest.mark.parametrize("joins", [True, False])
def test_a_classic_member_that_does_not_join_again_in_time_is_removed(joins):
    talk = halved()
    talk.grow([4, 5])
    talk.beat("c1", 2)
    if joins:
        talk.hear("c1", joining(90, 2, 3))
    talk.let_time_pass(REBALANCE)
    assert ("c1.1" in talk.group.members) is joins


@pytest.mark.parametrize("send", [Coordinator.beat, Coordinator.sync])
def test_only_a_classic_member_in_its_own_epoch_and_with_its_own_instance_id_is_heard(send):
    talk = converted(instance="i1")
    assert errors(send(talk, "c1", 2, "i1")) == [Error.NONE]
    assert errors(send(talk, "c1", 1, "i1")) == [Error.ILLEGAL_GENERATION]
    assert errors(send(talk, "c3", 2, "i1"), "c3") == [Error.FENCED_INSTANCE_ID]
    assert errors(send(talk, "c3", 2), "c3") == [Error.UNKNOWN_MEMBER_ID]
    assert errors(send(talk, "c2", 1), "c2") == [Error.UNKNOWN_MEMBER_ID]


def test_a_classic_member_cannot_commit_in_an_epoch_before_it_got_the_partition():
    talk = halved()
    offsets = (CommittedOffset(t(2)[0], 3, topic_id=ID),)
    requests = [OffsetCommitRequest("c1.1", 90, "g", epoch, "c1.1", "", offsets) for epoch in (1, 2)]
    answers = [errors(talk.hear("c1", request)) for request in requests]
    assert answers == [[Error.ILLEGAL_GENERATION], [Error.NONE]]


def test_an_overtaken_join_frees_nothing_and_a_repeated_one_gets_its_answer_again():
    talk = halved()
    talk.says("c3", 0)
    talk.says("c4", 0)
    assert [generations(talk.hear("c1", joining(91, 2, 3)), "c1") for _ in range(2)] == [[(2, 0)]] * 2
    talk.beat("c1", 2)  # It has a lower number, and must not make the coordinator forget the join.
    assert responses(talk.hear("c1", joining(90)), "c1") == []
    assert talk.group.members["c1.1"].assignment == t(2, 3)


def test_a_join_that_is_refused_or_cannot_be_written_adds_no_member():
    talk = Coordinator(isr=("n1", "n2"), min_isr=2)
    talk.hear("c2", talk.request("c2", 0))
    assert errors(talk.hear("c1", joining(1))) == [Error.UNKNOWN_MEMBER_ID]
    talk.decide(PartitionRecord(OFFSETS, ("n1", "n2"), ("n1",), "n1", 0, 1))
    assert errors(talk.hear("c1", joining(2, member=""))) == [Error.COORDINATOR_NOT_AVAILABLE]
    assert list(talk.group.members) == ["c2.1"]


@pytest.mark.parametrize(
    ("member", "instance", "error"),
    [
        ("i1-c1.1", "", Error.NONE),
        ("", "i1", Error.NONE),
        ("c2.1", "i1", Error.FENCED_INSTANCE_ID),
        ("c9.1", "", Error.UNKNOWN_MEMBER_ID),
    ],
)
def test_a_member_leaves_by_its_member_id_or_its_instance_id(member, instance, error):
    talk = converted(instance="i1")
    assert errors(talk.hear("c1", LeaveGroupRequest("c1.1", 90, "g", member, instance))) == [error]
    assert ("i1-c1.1" in talk.group.members) is (error is not Error.NONE)


def test_a_static_classic_member_is_upgraded_without_leaving_first():
    talk = converted(instance="i1")
    assert talk.says("c1", 0, life=2, instance_id="i1") == (2, [])
    assert list(talk.group.members) == ["c2.1", "c1.2"]


def test_the_id_of_a_classic_member_is_not_used_with_the_consumer_protocol():
    assert converted().says("c1", 2) is Error.INVALID_REQUEST


@pytest.mark.parametrize(
    "send",
    [lambda talk: talk.beat("c1", 2), lambda talk: talk.hear("c1", joining(90, 2, 3))],
    ids=["heartbeat", "join"],
)
def test_a_request_of_a_classic_member_renews_its_session_and_overtakes_earlier_joins(send):
    talk = halved()
    talk.number = 89
    send(talk.at(SECOND))
    assert talk.group.members["c1.1"].deadline == SECOND + LONG
    assert responses(talk.hear("c1", joining(89)), "c1") == []


def test_heartbeats_do_not_lengthen_the_time_to_join_again():
    talk = halved()
    talk.grow([4, 5])
    for now in (0, SECOND):
        talk.at(now).beat("c1", 2)
    assert talk.group.members["c1.1"].revoke_by == REBALANCE

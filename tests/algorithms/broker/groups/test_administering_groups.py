"""An administrator lists, describes and deletes groups and their offsets (KIP-229, KIP-496); and offsets expire
(KIP-211)."""

import pytest
from helpers.broker.consumer_protocol_talk import Coordinator
from helpers.broker.group_talk import OFFSETS, ORDERS_ONLY, OTHER, GroupTalk, at_offset, errors, found, responses
from helpers.broker.talk import ORDERS, SECOND

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    DeleteGroupsRequest,
    DescribeGroupsRequest,
    LeaveGroupRequest,
    ListGroupsRequest,
    OffsetDeleteRequest,
)
from algorithms.broker.messages.external import DescribedMember, ExternalSubscription
from algorithms.broker.messages.group import GroupProtocol, PartitionError
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition

DESCRIBE = DescribeGroupsRequest("c9.1", 1, "g")
LIST = ListGroupsRequest("c9.1", 1)
DELETE = DeleteGroupsRequest("c9.1", 1, "g")
UNREAD = TopicPartition("unread", 0)
CONNECT = (GroupProtocol("default", ExternalSubscription((), protocol_type="connect", data=b"")),)


def answer(talk, request):
    (response,) = responses(talk.hear("c9", request), "c9")
    return response


def deletion_of(*partitions):
    return OffsetDeleteRequest("c9.1", 1, "g", partitions)


def with_offsets(talk):
    """The group has no members, and offsets for `orders-0` and `unread-0`."""
    talk.decide(*(PartitionRecord(each, ("n3",), ("n3",), "n3") for each in (ORDERS, UNREAD)))
    talk.commit("c1", -1, at_offset(3), at_offset(4, UNREAD))
    return talk


def test_a_stable_group_is_described_with_subscriptions_and_assignments():
    described = answer(GroupTalk().with_two(), DESCRIBE)
    assert (described.state, described.protocol_type, described.protocol) == ("Stable", "consumer", "range")
    assert described.members[1] == DescribedMember("c2.1", "", "c2", ORDERS_ONLY, (OTHER,))


def test_during_a_rebalance_members_are_described_without_assignments():
    talk = GroupTalk().with_one()
    talk.join("c2")
    assert answer(talk, DESCRIBE).members[0] == DescribedMember("c1.1", "", "c1")


def test_a_group_of_the_consumer_protocol_is_described_by_its_record():
    talk = Coordinator().halved()
    assert answer(talk, DESCRIBE).found == talk.group.consumer


def test_only_its_coordinator_describes_a_group():
    talk = GroupTalk().with_one()
    talk.set_leader("n2", 1)
    assert answer(talk, DESCRIBE).error is Error.NOT_COORDINATOR


def test_a_group_that_was_only_asked_about_does_not_exist():
    talk = GroupTalk()
    assert answer(talk, DESCRIBE).state == "Dead"
    talk.fetch()
    assert (answer(talk, DESCRIBE).state, answer(talk, LIST).groups) == ("Dead", ())
    assert answer(talk, DELETE).error is Error.GROUP_ID_NOT_FOUND
    assert answer(talk, deletion_of(ORDERS)).error is Error.GROUP_ID_NOT_FOUND


def test_a_group_is_listed_with_what_it_was_used_for():
    assert answer(with_offsets(GroupTalk()), LIST).groups == (("g", ""),)
    talk = GroupTalk().with_one()
    talk.leave("c1")
    assert answer(talk, LIST).groups == (("g", "consumer"),)


def test_a_group_with_members_is_not_deleted():
    talk = with_offsets(GroupTalk()).with_one()
    assert answer(talk, DELETE).error is Error.NON_EMPTY_GROUP
    assert found(talk.fetch(ORDERS)) == [{"orders-0": 3}]


def test_a_deleted_group_is_gone_with_its_offsets_for_the_next_coordinator_too_and_its_generations_go_on():
    talk = with_offsets(GroupTalk()).with_one()
    talk.leave("c1")
    assert answer(talk, DELETE).error is Error.NONE
    assert (answer(talk, LIST).groups, found(talk.fetch())) == ((), [{}])
    talk.reelected()
    assert (answer(talk, LIST).groups, found(talk.fetch())) == ((), [{}])
    assert talk.group.generation == 2


@pytest.mark.parametrize("deletion", [DELETE, deletion_of(ORDERS)])
def test_a_deletion_is_confirmed_only_once_it_is_committed(deletion):
    for end, error in ((GroupTalk.replicate, Error.NONE), (lambda it: it.set_leader("n2", 1), Error.NOT_COORDINATOR)):
        talk = with_offsets(GroupTalk(isr=("n1", "n2")))
        talk.replicate()
        assert errors(talk.hear("c9", deletion), "c9") == []
        assert errors(end(talk), "c9") == [error]


def test_nothing_is_deleted_without_enough_replicas():
    talk = with_offsets(GroupTalk(isr=("n1", "n2"), min_isr=2))
    talk.replicate()
    talk.set_leader("n1", 1)
    assert answer(talk, DELETE).error is Error.COORDINATOR_NOT_AVAILABLE


def test_offsets_are_deleted_only_for_known_partitions_that_no_member_subscribes_to():
    talk = with_offsets(GroupTalk()).with_one()
    unknown = TopicPartition("unread", 9)
    assert answer(talk, deletion_of(ORDERS, UNREAD, unknown)).partitions == (
        PartitionError(ORDERS, Error.GROUP_SUBSCRIBED_TO_TOPIC),
        PartitionError(unknown, Error.UNKNOWN_TOPIC_OR_PARTITION),
    )
    assert found(talk.reelected().fetch()) == [{"orders-0": 3}]


def test_a_deletion_that_is_refused_for_every_partition_writes_nothing():
    talk = with_offsets(GroupTalk()).with_one()
    log = talk.state.replicas[OFFSETS].log
    batches = len(log.batches)
    assert answer(talk, deletion_of(ORDERS)).error is Error.NONE
    assert len(log.batches) == batches


def test_the_offsets_of_a_group_whose_members_are_no_consumers_are_not_deleted():
    talk = with_offsets(GroupTalk())
    talk.join("c1", protocols=CONNECT)
    assert answer(talk, deletion_of(ORDERS)).error is Error.NON_EMPTY_GROUP


def test_a_group_has_members_of_one_protocol_type():
    talk = Coordinator()
    talk.join("c1", protocols=CONNECT)
    assert errors(talk.join("c2", protocols=(GroupProtocol("default", ORDERS_ONLY),)), "c2") == [
        Error.INCONSISTENT_GROUP_PROTOCOL
    ]
    assert talk.says("c3", 0) is Error.GROUP_ID_NOT_FOUND


# ---------------------------------------------------------------- expiry


def has_offsets_at(talk, now):
    talk.at(now).fire("retention")
    return bool(talk.group.offsets)


def expiring():
    return with_offsets(GroupTalk(BrokerSettings(offsets_retention=10 * SECOND)))


def test_offsets_expire_when_their_group_has_been_found_empty_for_the_retention_time():
    talk = expiring()
    assert [has_offsets_at(talk, each) for each in (SECOND, 11 * SECOND - 1, 11 * SECOND)] == [True, True, False]
    assert found(talk.reelected().fetch()) == [{}]


def test_any_request_starts_the_retention_time_again():
    talk = expiring()
    has_offsets_at(talk, 0)
    talk.fetch()
    assert has_offsets_at(talk, 10 * SECOND)


@pytest.mark.parametrize("use", [GroupTalk.with_one, lambda it: it.commit_in_transaction("c1", -1, at_offset(5))])
def test_offsets_do_not_expire_while_their_group_has_a_member_or_an_open_transaction(use):
    talk = expiring()
    use(talk)
    assert all(has_offsets_at(talk, each * SECOND) for each in (1, 99))


def test_an_administrator_removes_a_static_member_by_its_instance_id():
    talk = GroupTalk()
    talk.join("c1", instance="i1")
    assert answer(talk, LIST).groups == (("g", "consumer"),)
    assert answer(talk, LeaveGroupRequest("c9.1", 1, "g", "", "i1")).error is Error.NONE
    assert talk.group.members == {}


@pytest.mark.parametrize("asked", [DELETE, deletion_of(ORDERS), ConsumerGroupHeartbeatRequest("c9.1", 1, "g", "m", 1)])
def test_a_broker_that_is_not_the_coordinator_says_so(asked):
    talk = GroupTalk()
    talk.set_leader("n2", 1)
    assert answer(talk, asked).error is Error.NOT_COORDINATOR


def test_the_offsets_of_a_topic_that_a_member_of_the_consumer_protocol_reads_are_not_deleted():
    talk = Coordinator().halved()
    (refused,) = answer(talk, deletion_of(TopicPartition("t", 0))).partitions
    assert refused.error is Error.GROUP_SUBSCRIBED_TO_TOPIC

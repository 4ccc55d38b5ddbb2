"""What any broker tells clients about brokers, topics and logs, and which topics it has created for them."""

import pytest
from helpers.broker.group_talk import GroupTalk
from helpers.broker.talk import NODES, ORDERS, Talk, leading, sent

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    CreateTopicsRequest,
    DescribeClusterRequest,
    DescribeLogDirsRequest,
    DescribeSettingsRequest,
    FindCoordinatorRequest,
    MetadataRequest,
)
from algorithms.broker.messages.data import PartitionMetadata, TopicMetadata
from algorithms.broker.messages.external import StoredReplica
from algorithms.broker.metadata import BrokerRegistrationChangeRecord, PartitionRecord
from algorithms.broker.records import BATCH_OVERHEAD, RECORD_OVERHEAD
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import OFFSETS_TOPIC, TRANSACTIONS_TOPIC, is_topic_name


def answer(talk, kind, *fields):
    (response,) = sent(talk.hear("c1", kind("c1.1", 1, *fields)), "c1")
    return response


def requested(talk):
    return [each for each in talk.state.asked.values() if isinstance(each, CreateTopicsRequest)]


def test_metadata_name_the_leader_its_epoch_the_replicas_and_those_in_sync():
    talk = Talk()
    talk.topic(topic_id=4)
    talk.partition(leader="n2", epoch=3, isr=("n2",), partition_epoch=8)
    known = PartitionMetadata(ORDERS, Error.NONE, "n2", 3, replicas=NODES, in_sync_replicas=("n2",))
    assert answer(talk, MetadataRequest, ("orders",)).topics == (TopicMetadata("orders", Error.NONE, (known,), 4),)


def test_a_partition_without_a_leader_and_an_unknown_topic_have_errors():
    talk = leading()
    talk.partition(leader="", epoch=1)
    orders, other = answer(talk, MetadataRequest, ("orders", "other")).topics
    assert orders.partitions[0].error is Error.LEADER_NOT_AVAILABLE
    assert other == TopicMetadata("other", Error.UNKNOWN_TOPIC_OR_PARTITION)
    assert requested(talk) == []


def test_fenced_brokers_and_internal_topics_are_shown_only_to_administrators():
    talk = leading()
    talk.topic(name=OFFSETS_TOPIC)
    talk.decide(BrokerRegistrationChangeRecord("n2", 3, is_fenced=True, is_shutting_down=False))
    metadata = answer(talk, MetadataRequest)
    assert (metadata.brokers, [each.topic for each in metadata.topics]) == (("n1", "n3"), ["orders"])
    cluster = answer(talk, DescribeClusterRequest)
    assert [each.name for each in cluster.registered] == list(NODES)
    assert [each.topic for each in cluster.topics] == ["orders", OFFSETS_TOPIC]


@pytest.mark.parametrize("kind", [MetadataRequest, DescribeClusterRequest])
def test_a_broker_whose_metadata_are_those_of_its_last_life_describes_nothing(kind):
    talk = leading()
    talk.state.broker_epoch = 9
    response = answer(talk, kind)
    assert (response.error, response.topics) == (Error.BROKER_NOT_AVAILABLE, ())


@pytest.mark.parametrize(("move", "count"), [({}, 0), ({"adding": ("n3",)}, 1), ({"removing": ("n3",)}, 1)])
def test_an_administrator_sees_the_partitions_that_move(move, count):
    talk = leading()
    talk.decide(PartitionRecord(ORDERS, NODES, ("n1",), "n1", 0, 1, **move))
    assert len(answer(talk, DescribeClusterRequest).moving) == count


def test_the_settings_of_the_consumer_protocol_are_told_only_on_request():
    assert "group_consumer_session_timeout" not in dict(answer(Talk(), DescribeClusterRequest).settings)
    assert "group_consumer_session_timeout" in dict(answer(Talk(), DescribeSettingsRequest).settings)


def test_a_broker_tells_the_size_of_each_log():
    talk = leading()
    talk.produce("abc")
    size = BATCH_OVERHEAD + RECORD_OVERHEAD + len("abc") * 2
    assert answer(talk, DescribeLogDirsRequest).replicas == (StoredReplica(ORDERS, size),)


def test_a_missing_topic_is_requested_once_unless_its_name_is_illegal():
    talk = leading(auto_create_topics_enable=True)
    for _ in range(2):
        answer(talk, MetadataRequest, ("orders", "new", "not legal"))
    assert [each.topic for each in requested(talk)] == ["new"]


def test_an_initial_topic_is_requested_only_after_it_was_created_and_deleted():
    talk = Talk(BrokerSettings(auto_create_topics_enable=True, initial_topics=("first",)))
    answer(talk, MetadataRequest, ("first", "new"))
    assert [each.topic for each in requested(talk)] == ["new"]
    talk.topic(topic_id=1)
    answer(talk, MetadataRequest, ("first",))
    assert [each.topic for each in requested(talk)] == ["new", "first"]


def test_each_internal_topic_is_requested_with_its_own_settings_and_no_more_replicas_than_brokers():
    settings = BrokerSettings(
        offsets_topic_num_partitions=4,
        offsets_topic_replication_factor=2,
        transaction_topic_num_partitions=7,
        transaction_topic_replication_factor=5,
    )
    talk = Talk(settings)
    for key_type in ("GROUP", "TRANSACTION"):
        answer(talk, FindCoordinatorRequest, "key", key_type)
    asked = [(each.topic, each.partitions, each.replication_factor) for each in requested(talk)]
    assert asked == [(OFFSETS_TOPIC, 4, 2), (TRANSACTIONS_TOPIC, 7, 3)]


def test_a_broker_whose_metadata_are_those_of_its_last_life_requests_no_internal_topic():
    talk = Talk()
    talk.state.broker_epoch = 9
    assert answer(talk, FindCoordinatorRequest, "g", "GROUP").error is Error.COORDINATOR_NOT_AVAILABLE
    assert requested(talk) == []


def test_topic_names_follow_kafkas_rule():
    assert all(map(is_topic_name, ["a", "A.b_c-1", "...", "a" * 249]))
    assert not any(map(is_topic_name, ["", ".", "..", "a b", "a/b", "grüße", "a" * 250]))


def test_an_internal_topic_that_exists_is_not_requested():
    talk = GroupTalk()
    assert answer(talk, FindCoordinatorRequest, "g", "GROUP").hint == "n1"
    assert requested(talk) == []

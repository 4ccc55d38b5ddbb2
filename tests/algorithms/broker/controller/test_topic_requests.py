"""The limits on topics, and what only real clients may ask: chosen replicas, dry runs, and resets (KIP-4, KIP-195)."""

import pytest
from helpers.broker.controller_talk import NODES, cluster, draft, orders

from algorithms.broker.controller import brokers, topics
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AlterTopicRequest,
    CreateTopicsRequest,
    ExternalAlterTopicRequest,
    ExternalCreateTopicsRequest,
)
from algorithms.broker.topics import OFFSETS_TOPIC, ExternalTopicConfig, TopicConfig

UNPLACEABLE = Error.INVALID_REPLICA_ASSIGNMENT


def without(*fenced):
    """`orders` has one partition on n1, n2 and n3."""
    plan = draft(cluster(orders()))
    for name in fenced:
        brokers.fence(plan, name)
    plan.records.clear()
    return plan


def create(plan, topic="new", partitions=1, factor=1, **fields):
    return topics.create(plan, CreateTopicsRequest("c1.1", 1, topic, partitions, factor, **fields)).error


def create_on(plan, *assignments, validate_only=False):
    fields = {"assignments": assignments, "validate_only": validate_only}
    return topics.create(plan, ExternalCreateTopicsRequest("c1.1", 1, "new", len(assignments), 2, **fields)).error


def alter(plan, topic="orders", config=None, **fields):
    return topics.alter(plan, ExternalAlterTopicRequest("c1.1", 1, topic, config or TopicConfig(), **fields)).error


def placed(plan, topic):
    return [(each.replicas, each.in_sync_replicas, each.leader) for each in plan.image.of_topic(topic)]


def test_names_that_differ_only_in_dots_and_underscores_collide():
    plan = without()
    assert [create(plan, each) for each in ("a.b", "a_b")] == [Error.NONE, Error.INVALID_TOPIC_EXCEPTION]


def test_a_topic_without_numbers_of_its_own_has_the_clusters():
    plan = draft(cluster(), num_partitions=2, default_replication_factor=9)
    create(plan, partitions=0, factor=0)
    assert [len(each.replicas) for each in plan.image.of_topic("new")] == [5, 5]


@pytest.mark.parametrize(
    ("name", "least"),
    [("min_insync_replicas", 1), ("segment_bytes", 64), ("max_message_bytes", 1), ("retention_time", 0)],
)
def test_each_setting_has_a_least_value(name, least):
    assert create(without(), config=TopicConfig(**{name: least})) is Error.NONE
    assert create(without(), config=TopicConfig(**{name: least - 1})) is Error.INVALID_CONFIG
    assert alter(without(), config=TopicConfig(**{name: least - 1})) is Error.INVALID_CONFIG


def test_only_internal_topics_exceed_the_clusters_limit_on_partitions(monkeypatch):
    monkeypatch.setattr(topics, "MOST_PARTITIONS", 3)
    assert [create(without(), partitions=each) for each in (2, 3)] == [Error.NONE, Error.INVALID_PARTITIONS]
    assert [alter(without(), partitions=each) for each in (3, 4)] == [Error.NONE, Error.INVALID_PARTITIONS]
    assert create(without(), OFFSETS_TOPIC, partitions=3, internal=True) is Error.NONE


def test_a_broker_that_is_down_gets_a_replica_only_if_too_few_are_up_and_is_not_in_sync():
    plan = without("n1", "n2", "n3")
    create(plan, factor=3)
    ((replicas, in_sync, _),) = placed(plan, "new")
    assert (len(replicas), sorted(in_sync)) == (3, ["n4", "n5"])


@pytest.mark.parametrize(("is_starting", "internal"), [(True, True), (True, False), (False, True)])
def test_only_an_internal_topic_waits_for_brokers_that_are_starting(is_starting, internal):
    plan = without("n1")
    plan.is_starting = is_starting
    expected = Error.INVALID_REPLICATION_FACTOR if is_starting and internal else Error.NONE
    assert create(plan, factor=5, internal=internal) is expected


def test_without_a_broker_that_is_up_no_partition_is_added_but_settings_change():
    plan = without(*NODES)
    assert create(plan) is Error.INVALID_REPLICATION_FACTOR
    for partitions, error in ((2, Error.INVALID_REPLICATION_FACTOR), (1, Error.NONE)):
        assert topics.alter(plan, AlterTopicRequest("c1.1", 1, "orders", TopicConfig(), partitions)).error is error


def test_a_real_client_chooses_the_replicas_and_the_first_that_is_up_leads():
    plan = without("n5")
    create_on(plan, ("n5", "n2"), ("n4", "n1"))
    assert placed(plan, "new") == [(("n5", "n2"), ("n2",), "n2"), (("n4", "n1"), ("n4", "n1"), "n4")]
    alter(plan, "new", partitions=3, assignments=(("n3", "n1"),))
    assert placed(plan, "new")[2] == (("n3", "n1"), ("n3", "n1"), "n3")


@pytest.mark.parametrize("replicas", [("n1",), ("n1", "n1"), ("n1", "n9"), ("n4", "n5"), ("n1", "n2", "n9")])
def test_chosen_replicas_are_as_many_different_brokers_as_the_factor_and_one_is_up(replicas):
    plan = without("n4", "n5")
    assert create_on(plan, replicas) is UNPLACEABLE
    create_on(plan, ("n1", "n2"))
    assert alter(plan, "new", partitions=2, assignments=(replicas,)) is UNPLACEABLE


def test_replicas_are_chosen_for_all_new_partitions_or_for_none():
    assert alter(without(), partitions=3, assignments=(("n1", "n2", "n3"),)) is UNPLACEABLE


def test_a_dry_run_changes_nothing():
    plan = without()
    assert create_on(plan, ("n1", "n2"), validate_only=True) is Error.NONE
    assert alter(plan, partitions=2, validate_only=True) is Error.NONE
    assert plan.records == []


def test_a_real_client_cannot_ask_for_as_many_partitions_as_there_are():
    assert alter(without(), partitions=1) is Error.INVALID_PARTITIONS


def test_a_real_client_cannot_alter_an_internal_topic():
    plan = without()
    create(plan, OFFSETS_TOPIC, internal=True)
    assert alter(plan, OFFSETS_TOPIC) is Error.INVALID_TOPIC_EXCEPTION


def test_settings_are_reset_before_the_new_ones_are_set():
    plan = without()
    alter(plan, config=ExternalTopicConfig(retention_bytes=5, segment_time=6, unused=(("a", "1"), ("b", "2"))))
    alter(plan, config=TopicConfig(segment_time=7), reset=("retention_bytes", "segment_time", "a"))
    assert plan.image.topics["orders"].config == ExternalTopicConfig(segment_time=7, unused=(("b", "2"),))


def test_an_unknown_cleanup_policy_is_refused():
    assert create(without(), config=TopicConfig(cleanup_policy="shred")) is Error.INVALID_CONFIG


def test_the_partitions_of_one_leader_have_different_followers():
    """KIP-36: when it fails, its load goes to all other brokers."""
    plan = draft(cluster())
    create(plan, partitions=20, factor=2)
    assert [replicas[1:] for replicas, _, leader in placed(plan, "new") if leader == "n1"] == [
        (each,) for each in NODES[1:]
    ]

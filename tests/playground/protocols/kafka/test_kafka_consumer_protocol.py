"""KIP-848 on the wire: by hand, and with confluent-kafka."""

from __future__ import annotations

from contextlib import ExitStack, closing
from uuid import UUID

import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient
from helpers.broker.kafka_libraries import PATIENCE, Confluent
from helpers.broker.kafka_talk import Brokers, committing
from helpers.dialing import cluster_of, complaints, replayed_digest

from playground.serve.background import serving
from playground.systems.broker import lookup

JOINS = {"group_id": "g", "rebalance_timeout": 60_000, "subscribed_topic_names": ("t",), "topic_partitions": []}


@pytest.fixture
def talk():
    return Brokers("--partitions 2", nodes=1).coordinator()


def beat(talk, version: int = 1, **fields):
    return talk.ask("ConsumerGroupHeartbeat", version, **{"group_id": "g", "member_id": "m"} | fields)


def test_a_member_gets_its_partitions_by_topic_id_and_only_when_they_change(talk) -> None:
    first, topic = beat(talk, **JOINS), talk.ask("Metadata", topics=[{"name": "t"}]).topics[0]
    assert [(each.topic_id, each.partitions) for each in first.assignment.topic_partitions] == [
        (topic.topic_id, (0, 1))
    ]
    later = beat(talk, member_epoch=1, topic_partitions=[{"topic_id": UUID(int=2**127), "partitions": (0,)}])
    assert (later.member_epoch, later.assignment, later.heartbeat_interval.total_seconds()) == (1, None, 0.5)


def test_only_version_0_lets_the_coordinator_name_a_member(talk) -> None:
    assert beat(talk, 1, member_id="", **JOINS).error_code.name == "invalid_request"
    assert beat(talk, 0, member_id="", **JOINS).member_id.startswith("test-")


def test_a_pattern_is_refused_with_a_sentence_for_both_sides(talk) -> None:
    found = beat(talk, subscribed_topic_regex="t.*", **JOINS)
    assert (found.error_code.name, found.error_message) == ("invalid_request", talk.hung_up.why)


def test_commits_and_fetches_of_version_9_name_the_member_epoch(talk) -> None:
    beat(talk, **JOINS)
    who = {**committing(1), "group_id": "g", "member_id": "m"}
    commits = (talk.ask("OffsetCommit", 9, **who | {"generation_id_or_member_epoch": each}) for each in (0, 1))
    assert [each.topics[0].partitions[0].error_code.name for each in commits] == ["stale_member_epoch", "none"]
    asked = ([{"group_id": "g", "member_id": "m", "member_epoch": each, "topics": None}] for each in (0, 1))
    fetches = (talk.ask("OffsetFetch", 9, groups=each) for each in asked)
    assert [each.groups[0].error_code.name for each in fetches] == ["stale_member_epoch", "none"]


def test_administrators_see_the_type_the_epochs_and_both_assignments(talk) -> None:
    beat(talk, **JOINS), beat(talk, member_id="n", **JOINS)
    group, missing = talk.ask("ConsumerGroupDescribe", group_ids=("g", "other")).groups
    assert (group.group_state, group.group_epoch, missing.error_code.name) == ("Reconciling", 2, "group_id_not_found")
    assert missing.error_message == "the group other does not exist"
    first = group.members[0]
    numbers = [each.topic_partitions[0].partitions for each in (first.assignment, first.target_assignment)]
    assert (first.client_id, first.member_epoch, numbers) == ("test", 1, [(0, 1), (0,)])
    listed = [talk.ask("ListGroups", 5, types_filter=(each,)).groups for each in ("Consumer", "classic")]
    assert [[(it.group_type, it.group_state) for it in each] for each in listed] == [[("consumer", "Reconciling")], []]
    assert talk.ask("DescribeGroups", 6, groups=("g",)).groups[0].error_code.name == "group_id_not_found"


def test_the_settings_of_a_group_are_those_that_its_members_get(talk) -> None:
    (found,) = talk.ask("DescribeConfigs", resources=[{"resource_type": 32, "resource_name": "g"}]).results
    expected = {"consumer.heartbeat.interval.ms": "500", "consumer.session.timeout.ms": "4500"}
    assert {each.name: each.value for each in found.configs} == expected


@pytest.mark.slow
def test_confluent_kafka_reads_every_record_through_a_join_a_lost_member_and_a_fail_over() -> None:
    sent, seen = [], set()
    spec = cluster_of("broker", offsets_topic_num_partitions=1)
    with serving(spec) as served, ExitStack() as stack:
        served.do("topic create t --partitions 4")
        served.until(lambda it: lookup.topics(it.world, "broker") and not it.state("broker").unsettled)
        cluster = {"bootstrap.servers": served.hosts("broker")}

        def member(name: str, **more):
            settings = {"group.id": "g", "group.protocol": "consumer", "auto.offset.reset": "earliest"} | more
            consumer = stack.enter_context(closing(confluent_kafka.Consumer(cluster | settings | {"client.id": name})))
            consumer.subscribe(["t"])
            return consumer

        def read(word: str, *members) -> None:
            sent.extend(f"{word}-{number}".encode() for number in range(20))
            Confluent().produce(served.hosts("broker"), sent[-20:], idempotent=True)
            for _ in range(PATIENCE * 10):
                seen.update(it.value() for each in members for it in each.consume(20, 0.05) if not it.error())
                if seen == set(sent) and {len(each.assignment()) for each in members} == {4 // len(members)}:
                    return
            pytest.fail(f"After `{word}`, {len(set(sent) - seen)} records are unread.")

        first = member("first")
        read("alone", first)
        # A static member that is gone keeps its partitions until its session expires, like one that has crashed.
        second = member("second", **{"group.instance.id": "b"})
        read("joined", first, second)
        admin = AdminClient(cluster)
        described = admin.describe_consumer_groups(["g"])["g"].result(PATIENCE)
        assert (described.type.name, len(described.members)) == ("CONSUMER", 2)
        second.close()
        read("lost", first)
        served.do("kill coordinator(g)")
        read("failed over", first, member("third"))
        stack.close()
        result = served.finish()
    assert (complaints(result), replayed_digest(served.run)) == ({}, result.digest)
    (told,) = [each for each in result.clients if each.client == "first"]
    assert (told.assigned >= 6, told.revoked >= 4) == (True, True)

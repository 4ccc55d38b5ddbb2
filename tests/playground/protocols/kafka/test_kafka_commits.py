"""Commits, static members and retention behave as in Kafka. Each test names its place in Kafka's source."""

from __future__ import annotations

import random

import pytest
from helpers.broker.kafka_talk import Brokers, Transactional, batch, committing, joining, producing, request, response
from helpers.dialing import replayed_digest, settled

from algorithms.units import MS, SECOND
from playground.systems.broker.settings import REAL_TIMINGS

pytestmark = pytest.mark.slow

JOINS = {"rebalance_timeout": 60_000, "subscribed_topic_names": ("t",), "topic_partitions": []}


def beat(talk, member: str, epoch: int = 0, **fields):
    fields = (JOINS if epoch == 0 else {}) | fields
    return talk.ask("ConsumerGroupHeartbeat", 1, group_id="g", member_id=member, member_epoch=epoch, **fields)


def commit(talk, member: str, epoch: int, *numbers: int, version: int = 9, offset: int = 0) -> str:
    topics = [{"name": "t", "partitions": [{"partition_index": it, "committed_offset": offset} for it in numbers]}]
    who = {"member_id": member, "generation_id_or_member_epoch": epoch}
    (topic,) = talk.ask("OffsetCommit", version, group_id="g", topics=topics, **who).topics
    (error,) = {each.error_code.name for each in topic.partitions}
    return error


def owning(talk, *numbers: int) -> dict:
    topic_id = talk.ask("Metadata", topics=[{"name": "t"}]).topics[0].topic_id
    return {"topic_partitions": [{"topic_id": topic_id, "partitions": numbers}]}


def offset_at(talk, timestamp: int) -> int:
    asked = [{"name": "t", "partitions": [{"timestamp": timestamp}]}]
    return talk.ask("ListOffsets", 4, replica_id=-1, topics=asked).topics[0].partitions[0].offset


def test_retention_empties_a_quiet_topic_and_its_offsets_go_on() -> None:
    """UnifiedLog.deleteSegments rolls a new segment if all are to be deleted."""
    brokers = Brokers(retention_time=SECOND, log_retention_check_interval=200 * MS)
    talk = brokers.dial()
    talk.produce(batch(b"a", b"b"))
    brokers.wait(0.7)
    assert offset_at(talk, -2) == 0
    brokers.wait(0.7)
    assert (offset_at(talk, -2), offset_at(talk, -1)) == (2, 2)
    brokers.do("restart n1 n2 n3", 2.5)
    talk = brokers.dial()
    assert (talk.produce(batch(b"c")), talk.values(2)) == (("none", 2), [b"c"])
    assert settled(brokers.run) == {}


def test_an_earlier_epoch_commits_only_what_the_member_has_had_since() -> None:
    """KIP-1251, ConsumerGroup.createAssignmentEpochValidator: assignment epoch <= the client's <= the member's."""
    brokers = Brokers("--partitions 2")
    talk = brokers.coordinator()
    beat(talk, "m"), beat(talk, "n"), beat(talk, "m", 1)
    assert beat(talk, "m", 1, **owning(talk, 0)).member_epoch == 2
    assert commit(talk, "m", 1, 0) == "none"
    assert {commit(talk, "m", *each) for each in ((1, 1), (1, 0, 1), (0, 0), (3, 0))} == {"stale_member_epoch"}
    beat(talk, "n", -1)
    assert beat(talk, "m", 2).member_epoch == 3  # It has partition 1 again, and another member may have read it.
    brokers.do("kill coordinator(g)", 2)
    talk = brokers.coordinator()
    assert [commit(talk, "m", *each) for each in ((1, 0), (2, 1), (3, 1))] == ["none", "stale_member_epoch", "none"]
    fetch = talk.ask("OffsetFetch", 9, groups=[{"group_id": "g", "member_id": "m", "member_epoch": 2, "topics": None}])
    assert fetch.groups[0].error_code.name == "stale_member_epoch"
    assert (settled(brokers.run), replayed_digest(brokers.run)) == ({}, brokers.run.digest)


def test_a_commit_that_forgets_the_assignment_epochs_is_noticed(monkeypatch) -> None:
    monkeypatch.setattr("algorithms.broker.messages.consumer_group.ConsumerMember.has_held", lambda *_, **__: True)
    brokers = Brokers("--partitions 2", nodes=1)
    talk = brokers.coordinator()
    beat(talk, "m"), beat(talk, "n"), beat(talk, "m", 1), beat(talk, "m", 1, **owning(talk, 0))
    beat(talk, "n", -1), beat(talk, "m", 2)
    assert commit(talk, "m", 1, 1) == "none"
    assert "which is in member epoch 1 instead of 3" in settled(brokers.run)["lemmas"]


@pytest.mark.parametrize("seed", range(3))
def test_a_static_member_that_joins_again_takes_the_place_of_the_old_one(seed: int) -> None:
    """GroupMetadataManager.getOrMaybeSubscribeStaticConsumerGroupMember and ClassicGroup.replaceStaticMember."""
    brokers, chance = Brokers("--partitions 2", nodes=1), random.Random(seed)
    admin, members, joined = brokers.coordinator(), [], set()
    for step in range(25):
        instance = chance.choice("ab")
        member = chance.choice([each.member_id for each in members if instance in names(each)] + [f"new {step}"])
        if step < 8 * seed or chance.random() < 0.3:
            who = {"group_instance_id": instance, "member_id": "" if member.startswith("new") else member}
            brokers.dial().send(request("JoinGroup", 5, **joining(rebalance_timeout=100, **who)))
        else:
            beat(admin, member, chance.choice((0, 0, -2)), instance_id=instance)
        brokers.wait(0.02)
        (group,) = admin.ask("ConsumerGroupDescribe", group_ids=("g",)).groups
        members = group.members or admin.ask("DescribeGroups", 5, groups=("g",)).groups[0].members
        instances = [name for each in members for name in names(each)]
        assert len(members) == len(set(instances))
        joined.update(each.member_id for each in members)
    assert len(joined) > 2


def names(member) -> list[str]:
    return [getattr(member, each) for each in ("instance_id", "group_instance_id") if hasattr(member, each)]


def test_a_member_cannot_become_static_and_then_join_a_second_time() -> None:
    """ClassicGroup.validateMember refuses an instance id that the group does not know."""
    talk = Brokers(nodes=1).coordinator()
    member = talk.ask("JoinGroup", **joining()).member_id
    again = talk.ask("JoinGroup", 5, **joining(member_id=member, group_instance_id="a"))
    assert again.error_code.name == "unknown_member_id"


def test_a_commit_that_is_not_replicated_times_out_and_still_counts_later() -> None:
    """GroupCoordinatorService.commitOffsets waits for offsets.commit.timeout.ms, 5 s, and
    CoordinatorOperationExceptionHelper turns the timeout into COORDINATOR_NOT_AVAILABLE."""
    assert REAL_TIMINGS.settings["offsets_commit_timeout"] == 5 * SECOND
    brokers = Brokers(broker_session_timeout=2 * SECOND)
    talk = brokers.coordinator()
    brokers.dial().produce(batch(*[b"a"] * 7))
    coordinator = talk.ask("FindCoordinator").node_id
    follower = next(f"n{each}" for each in (3, 2) if each != coordinator)
    brokers.do(f"pause {follower}")
    (producer := brokers.dial()).send(request("Produce", **producing(batch(b"b"))))  # Its timeout is a later one.
    brokers.wait(0.05)
    began = brokers.world.now
    assert commit(talk, "", -1, 0, offset=7) == "coordinator_not_available"
    assert 500 * MS < brokers.world.now - began < 520 * MS

    def committed() -> list[int]:
        found = talk.ask("OffsetFetch", group_id="g", topics=None).topics
        return [each.committed_offset for topic in found for each in topic.partitions]

    assert committed() == []
    brokers.do(f"resume {follower}", 0.2)
    assert (committed(), response("Produce", None, producer.read()).responses[0].name) == ([7], "t")
    assert settled(brokers.run) == {}


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_transactional_commit_without_a_generation_is_checked_if_it_names_a_member(protocol: str) -> None:
    """ClassicGroup.validateOffsetCommit and ConsumerGroup.validateOffsetCommit."""
    brokers = Brokers(nodes=1)
    talk, producer = brokers.coordinator(), Transactional(brokers)
    talk.ask("AddOffsetsToTxn", **producer.who, group_id="g")

    def send(member: str = "", instance: str | None = None) -> str:
        who = {"generation_id_or_member_epoch": -1, "member_id": member, "group_instance_id": instance}
        return (
            talk.ask("TxnOffsetCommit", **producer.who, **committing(0), **who).topics[0].partitions[0].error_code.name
        )

    assert send("anybody") == "none"  # The group is empty.
    if protocol == "classic":
        member = talk.ask("JoinGroup", 5, **joining(group_instance_id="a")).member_id
    else:
        member = beat(talk, "m", instance_id="a").member_id
    fenced = "fenced_instance_id" if protocol == "classic" else "unknown_member_id"
    refusals = ["illegal_generation", "unknown_member_id", fenced, "unknown_member_id"]
    answers = [send(), send(member), send("other"), send("other", "a"), send("", "b")]
    assert answers == ["none", *refusals]


def test_only_a_classic_member_commits_below_version_9() -> None:
    """ConsumerGroup.validateOffsetCommit looks for the member, then at the version, and then at the epoch."""
    brokers = Brokers(nodes=1)
    talk = brokers.coordinator()
    beat(talk, "m")
    answers = [commit(talk, *each, 0, version=8) for each in (("m", 1), ("m", 7), ("other", 1))]
    assert answers == ["unsupported_version", "unsupported_version", "unknown_member_id"]
    classic = brokers.dial().ask("JoinGroup", **joining())
    assert commit(talk, classic.member_id, classic.generation_id, 0, version=8) == "none"

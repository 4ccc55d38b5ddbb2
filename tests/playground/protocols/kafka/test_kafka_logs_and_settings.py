"""Logs, and the settings that clients alter, behave as in Kafka. Each test names its place in Kafka's source."""

from __future__ import annotations

import pickle
import random

import pytest
from helpers.broker.kafka_talk import ALL_OF_T, Brokers, Talk, batch, joining, request
from helpers.dialing import replayed_digest, settled
from helpers.tiers import cases

from algorithms.broker.quorum import MetadataMachine
from algorithms.machine import Append
from algorithms.units import MS
from playground.protocols.kafka.broker_settings import DYNAMIC, FOLLOWER_RATE
from playground.protocols.kafka.topic_settings import AS_TEXT, SETTINGS
from playground.protocols.kafka.without_effect import WITHOUT_EFFECT
from playground.serve.gateway import framed

pytestmark = pytest.mark.slow

TOPIC, BROKER = 2, 4
OFTEN = {"log_retention_check_interval": 200 * MS}


def gateway_of(brokers: Brokers):
    return brokers.world.machine(brokers.session.spec.gateways[0], "broker")


def alter(talk: Talk, settings: dict, kind: int = TOPIC, name: str = "t") -> str:
    configs = [{"name": key, "value": text, "config_operation": int(text is None)} for key, text in settings.items()]
    resources = [{"resource_type": kind, "resource_name": name, "configs": configs}]
    return talk.ask("IncrementalAlterConfigs", resources=resources).responses[0].error_code.name


def settings_of(talk: Talk, kind: int, name: str) -> dict[str, str]:
    resources = [{"resource_type": kind, "resource_name": name, "configuration_keys": None}]
    (found,) = talk.ask("DescribeConfigs", resources=resources).results
    return {setting.name: setting.value for setting in found.configs}


def offset_at(talk: Talk, timestamp: int) -> int:
    asked = [{"name": "t", "partitions": [{"timestamp": timestamp}]}]
    return talk.ask("ListOffsets", 4, replica_id=-1, topics=asked).topics[0].partitions[0].offset


def test_a_record_stays_unread_while_too_few_replicas_are_in_sync() -> None:
    """Partition.maybeIncrementLeaderHW returns at once if the partition is under its minimum."""
    brokers = Brokers("--min-isr 3")
    brokers.do("kill n3", 2)
    talk = brokers.dial()
    assert (talk.produce(batch(b"a"), acks=1), brokers.wait(0.2), talk.values()) == (("none", 0), None, [])
    brokers.do("restart n3", 2)
    assert (talk.values(), settled(brokers.run)) == ([b"a"], {})


@pytest.mark.parametrize("setting", [{"retention.ms": "500"}, {"segment.ms": "100"}])
def test_a_closed_segment_is_synced(setting: dict) -> None:
    """UnifiedLog.roll schedules a flush, so a power loss does not give its offsets out again."""
    brokers = Brokers(nodes=1, **OFTEN)
    talk, disk = brokers.dial(), brokers.world.node("n1").disk
    alter(talk, setting)
    talk.produce(batch(b"a"))
    brokers.wait(1)
    talk.produce(batch(b"b"))
    unsynced = [write.records[0].base_offset for _, write in disk.unsynced() if isinstance(write, Append)]
    assert 0 not in unsynced


def test_a_topic_that_may_hold_no_bytes_is_emptied() -> None:
    """UnifiedLog.deleteRetentionSizeBreachedSegments: only a negative size means no limit."""
    brokers = Brokers(nodes=1, **OFTEN)
    talk = brokers.dial()
    alter(talk, {"retention.bytes": "1"}), talk.produce(batch(b"a", b"b")), brokers.wait(0.5)
    assert offset_at(talk, -2) == 0
    alter(talk, {"retention.bytes": "0"}), brokers.wait(0.5)
    assert (offset_at(talk, -2), settled(brokers.run)) == (2, {})


def test_a_segment_that_compaction_has_emptied_does_not_stop_retention() -> None:
    brokers = Brokers(nodes=1, **OFTEN)
    talk, times = brokers.dial(), {"retention.ms": "2000", "segment.ms": "100", "delete.retention.ms": "100"}
    alter(talk, {"cleanup.policy": "compact,delete", **times})
    talk.produce(batch(b"v", None, producer=(7, 0), sequence=0))
    brokers.wait(0.3)
    talk.produce(batch(b"v", key=b"j"))
    brokers.wait(3)
    assert (offset_at(talk, -2), settled(brokers.run)) == (3, {})


def test_compaction_waits_for_the_least_lag_and_the_longest_one_closes_a_segment() -> None:
    """LogConfig.maxSegmentMs is the shorter one of segment.ms and max.compaction.lag.ms."""
    brokers = Brokers(nodes=1, **OFTEN)
    talk = brokers.dial()
    alter(talk, {"cleanup.policy": "compact", "min.compaction.lag.ms": "1500", "max.compaction.lag.ms": "1500"})
    talk.produce(batch(b"a")), brokers.wait(1.2), talk.produce(batch(b"b"))
    brokers.wait(0.4), talk.produce(batch(b"c")), brokers.wait(0.6)
    assert talk.values() == [b"a", b"b", b"c"]
    brokers.wait(1)
    assert (talk.values(), settled(brokers.run)) == ([b"b", b"c"], {})


@pytest.mark.parametrize(("assignor", "state"), [("range", "Stable"), ("other", "CompletingRebalance")])
def test_a_static_member_that_returns_rebalances_only_for_another_assignor(assignor, state):
    """GroupMetadataManager.updateStaticMemberThenRebalanceOrCompleteJoin does not look at the topics."""
    brokers = Brokers(nodes=1)
    talk, who = brokers.coordinator(), {"group_instance_id": "one", "rebalance_timeout": 5_000}
    protocols = [{"name": name, "metadata": joining()["protocols"][0]["metadata"]} for name in ("range", "other")]
    first = talk.ask("JoinGroup", 5, **joining(**who) | {"protocols": protocols})
    member = {"member_id": first.member_id, "group_instance_id": "one"}
    assignments = [{"member_id": first.member_id, "assignment": ALL_OF_T}]
    talk.ask("SyncGroup", group_id="g", generation_id=first.generation_id, assignments=assignments, **member)
    to_both = b"\0\0" + b"\0\0\0\2\0\1t\0\1u" + b"\0\0\0\0"
    again = [{"name": name, "metadata": to_both} for name in dict.fromkeys((assignor, "range", "other"))]
    brokers.dial().ask("JoinGroup", 5, **joining(**who) | {"protocols": again})
    assert talk.ask("DescribeGroups", 5, groups=("g",)).groups[0].group_state == state


def test_an_altered_setting_of_a_broker_outlives_the_client() -> None:
    brokers = Brokers(nodes=1)
    assert alter(brokers.dial(), {FOLLOWER_RATE: "1000"}, BROKER, "1") == "none"
    brokers.do(f"restart {brokers.session.spec.gateways[0]} n1", 1)
    assert settings_of(brokers.dial(), BROKER, "1").get(FOLLOWER_RATE) == "1000"


# ---------------------------------------------------------------- what is not served, or has no effect

DONE = {
    "follower.replication.throttled.replicas", FOLLOWER_RATE, "max.compaction.lag.ms", "min.compaction.lag.ms",
    "message.timestamp.type", "message.timestamp.before.max.ms", "message.timestamp.after.max.ms",
}  # fmt: skip


def test_each_setting_is_done_or_refused_or_listed() -> None:
    listed = [name for names in WITHOUT_EFFECT for name in names]
    assert sorted([*listed, *DONE, "remote.storage.enable"]) == sorted([*AS_TEXT, *DYNAMIC])


def test_the_gateway_names_what_was_used_without_effect_and_what_it_lacks() -> None:
    brokers = Brokers(nodes=1)
    talk, gateway = brokers.dial(), gateway_of(brokers)
    alter(talk, {"retention.ms": "5000", "segment.jitter.ms": "5", "preallocate": "false"})
    alter(talk, {"num.io.threads": "2"}, BROKER, "1")
    (remark,) = gateway.remarks()
    assert remark.fact.endswith(": segment.jitter.ms, num.io.threads")
    assert not gateway.unserved
    assert alter(talk, {"min.insync.replicas": "2"}, BROKER, "") == "invalid_request"
    talk.send(framed(b"\0\x13\0\1" + request("CreateTopics", 2)[8:]))
    assert (talk.read(), talk.hung_up.why) == (b"", "CreateTopics is served in versions 2 to 7, not 1")
    assert [*gateway.unserved] == [
        ("a change of a broker's min.insync.replicas", False),
        ("CreateTopics version 1", False),
    ]
    assert gateway.instead["CreateTopics version 1"] == "use a newer client, for versions 2 to 7"


# ---------------------------------------------------------------- snapshots

VALUES = {
    "cleanup.policy": ("", "compact", "delete,compact"), "unclean.leader.election.enable": ("true",),
    "retention.ms": ("-1", "0", "86400000"), "retention.bytes": ("-5", "0", "4096"), "min.insync.replicas": ("1", "2"),
    "segment.bytes": ("2000000",), "message.timestamp.type": ("LogAppendTime",), "max.message.bytes": ("0", "9999"),
}  # fmt: skip


def any_settings(chance: random.Random) -> dict[str, str]:
    names = chance.sample(sorted([*SETTINGS, *AS_TEXT]), chance.randrange(6))
    return {name: chance.choice(VALUES.get(name, (AS_TEXT.get(name, "5000"),))) for name in names}


@pytest.mark.parametrize("seed", cases(slow=[0], long=[1, 2, 3]))
def test_what_clients_have_set_survives_a_snapshot_a_restart_a_keyframe_and_a_replay(seed: int) -> None:
    brokers, chance = Brokers(metadata_snapshot_after=3), random.Random(seed)
    talk, topics = brokers.dial(), ["t"]
    for step in range(12):
        if step % 3 == 0:
            configs = [{"name": name, "value": text} for name, text in any_settings(chance).items()]
            topics.append(f"u{step}")
            topic = {"name": topics[-1], "num_partitions": 1, "replication_factor": 2, "configs": configs}
            assert talk.ask("CreateTopics", topics=[topic]).topics[0].error_code.name == "none"
        elif step % 3 == 1:
            assert alter(talk, any_settings(chance), name=chance.choice(topics)) == "none"
        else:
            changes = {chance.choice(sorted(DYNAMIC)): chance.choice(("7", "9", None))}
            assert alter(talk, changes, BROKER, chance.choice(("", "1"))) == "none"

    def everything() -> list[dict[str, str]]:
        reader = brokers.dial("n1")
        return [settings_of(reader, BROKER, "1"), *(settings_of(reader, TOPIC, topic) for topic in topics)]

    before = everything()
    brokers.do("restart n1 n2 n3", 2.5)
    assert everything() == before
    images = [
        world.machine("n1", "broker").state.image
        for world in (brokers.world, pickle.loads(pickle.dumps(brokers.world)))
    ]
    assert MetadataMachine(images[0]).contents() == MetadataMachine(images[1]).contents()
    assert (settled(brokers.run), replayed_digest(brokers.run)) == ({}, brokers.run.digest)

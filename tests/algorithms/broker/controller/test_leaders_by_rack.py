"""Racks lead in turn, as in Kafka. The real figures come from 200 draws of its StripedReplicaPlacer, in version 4.1."""

from collections import Counter
from itertools import islice
from random import Random
from statistics import mean

import pytest
from helpers.broker.controller_talk import NODES, cluster, draft

from algorithms.broker.controller import topics
from algorithms.broker.controller.placement import placements
from algorithms.broker.messages import AlterTopicRequest, CreateTopicsRequest
from algorithms.broker.metadata import BrokerRegistrationChangeRecord
from algorithms.broker.topics import TopicConfig

THREE_RACKS = tuple("abcab")
"""n3 is alone in its rack."""


def seeded(seed, racks=THREE_RACKS):
    plan = draft(cluster(racks=racks))
    plan.placement_seed = str(seed)
    return plan


def placed(plan, count=60, factor=3):
    return list(islice(placements(plan, factor), count))


def test_a_lone_broker_leads_a_third_and_that_varies_as_in_kafka():
    """Of 60 partitions, Kafka's leads about 20: from 14 to 24."""
    draws = [Counter(replicas[0] for replicas in placed(seeded(seed))) for seed in range(100)]
    lone = [leaders["n3"] for leaders in draws]
    assert 14 <= min(lone) < 19 < 21 < max(lone) <= 24
    assert [mean(leaders[name] for leaders in draws) for name in NODES] == pytest.approx([10, 10, 20, 10, 10], abs=0.7)


@pytest.mark.parametrize(
    ("racks", "factor", "real"),
    [("abcab", 3, [30, 30, 60, 30, 30]), ("ababa", 3, [30, 45, 30, 45, 30]), ("abcab", 1, [10, 10, 19, 10, 10])],
)
def test_brokers_hold_as_many_replicas_as_in_kafka(racks, factor, real):
    seeds = range(40)
    held = Counter(name for seed in seeds for each in placed(seeded(seed, tuple(racks)), 60, factor) for name in each)
    assert [held[name] / len(seeds) for name in NODES] == pytest.approx(real, abs=2)


def test_later_topics_and_partitions_follow_the_same_rule():
    plan = seeded(1)
    for number in range(90):
        topics.create(plan, CreateTopicsRequest("c1", 1, f"topic{number}", 1, 3))
    firsts = [record.leader for record in plan.image.partitions.values()]
    for count in range(2, 92):
        topics.alter(plan, AlterTopicRequest("c1", 1, "topic0", TopicConfig(), count))
    added = [record.leader for record in plan.image.of_topic("topic0")[1:]]
    # If the brokers took turns, n3 would lead 36 of the 180.
    assert [*firsts, *added].count("n3") == pytest.approx(60, abs=15)
    assert set(firsts) == set(added) == set(NODES)


def test_without_racks_the_seed_changes_nothing():
    assert placed(seeded(1, ("",) * 5)) == placed(draft(cluster()))


@pytest.mark.parametrize("seed", range(30))
def test_an_active_broker_leads_and_the_replicas_are_in_as_many_racks_as_possible(seed):
    chance = Random(seed)
    racks = dict(zip(NODES, ("a", "b", *chance.choices("abcd", k=3)), strict=True))
    plan = seeded(seed, tuple(racks.values()))
    fenced = chance.sample(NODES, chance.randint(0, 4))
    for name in fenced:
        plan.put(BrokerRegistrationChangeRecord(name, plan.image.brokers[name].broker_epoch, True, False))
    factor = chance.randint(1, 5)
    for replicas in placed(plan, 20, factor):
        assert replicas[0] not in fenced
        assert len(set(replicas)) == factor
        assert len({racks[name] for name in replicas}) == min(factor, len(set(racks.values())))


def test_a_broker_that_shuts_down_gets_nothing():
    plan = seeded(1)
    plan.put(BrokerRegistrationChangeRecord("n3", plan.image.brokers["n3"].broker_epoch, False, True))
    assert not any("n3" in replicas for replicas in placed(plan))

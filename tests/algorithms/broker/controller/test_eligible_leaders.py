"""Eligible leader replicas, which may lead when no replica is in sync (KIP-966)."""

from __future__ import annotations

import pytest
from helpers.broker.controller_talk import ORDERS, alteration, cluster, draft, orders, state_of

from algorithms.broker.controller import brokers, elections, partitions, topics
from algorithms.broker.messages import AlterTopicRequest, BrokerHeartbeatRequest, BrokerRegistrationRequest
from algorithms.broker.metadata import BrokerRegistrationChangeRecord
from algorithms.broker.topics import TopicConfig

ELR = {"eligible_leader_replicas_enable": True, "min_insync_replicas": 2}


def test_a_replica_that_leaves_an_isr_below_the_minimum_is_eligible() -> None:
    plan = draft(cluster(orders(isr=("n1", "n2"))), **ELR)
    brokers.fence(plan, "n2")
    record = plan.image.partitions[ORDERS]
    assert (record.in_sync_replicas, record.eligible_leader_replicas) == (("n1",), ("n2",))


def test_a_replica_that_leaves_a_sufficient_isr_is_not_eligible() -> None:
    plan = draft(cluster(orders()), **ELR)
    brokers.fence(plan, "n3")
    assert plan.image.partitions[ORDERS].eligible_leader_replicas == ()


def test_the_last_one_down_leaves_the_isr_too_and_an_eligible_replica_leads() -> None:
    plan = draft(cluster(orders(isr=("n1", "n2"))), **ELR)
    brokers.fence(plan, "n2")
    brokers.fence(plan, "n1")
    assert state_of(plan)[:2] == ("", ())
    brokers.heartbeat(plan, BrokerHeartbeatRequest("n2.1", 1, "n2", 2, 100))
    assert state_of(plan)[:2] == ("n2", ("n2",))


def test_a_replica_that_may_have_lost_its_end_is_not_eligible_any_more() -> None:
    plan = draft(cluster(orders(isr=("n1", "n2"))), **ELR)
    brokers.fence(plan, "n2")
    brokers.fence(plan, "n1")
    brokers.register(plan, BrokerRegistrationRequest("n1.2", 1, "n1", 2, ""))
    assert plan.image.partitions[ORDERS].eligible_leader_replicas == ("n2",)


def test_after_a_clean_shutdown_a_replica_is_still_eligible() -> None:
    plan = draft(cluster(orders(isr=("n1", "n2"))), **ELR)
    brokers.fence(plan, "n2")
    brokers.fence(plan, "n1")
    brokers.register(plan, BrokerRegistrationRequest("n1.2", 1, "n1", 2, "", is_clean=True))
    assert plan.image.partitions[ORDERS].eligible_leader_replicas == ("n2", "n1")


def test_when_no_replica_is_eligible_the_last_known_leader_leads() -> None:
    plan = draft(cluster(orders(isr=("n1",))), **ELR)
    brokers.register(plan, BrokerRegistrationRequest("n1.2", 1, "n1", 2, ""))
    assert plan.image.partitions[ORDERS].last_known_leader == "n1"
    brokers.heartbeat(plan, BrokerHeartbeatRequest("n1.2", 2, "n1", 100, 100))
    assert state_of(plan)[:2] == ("n1", ("n1",))


def test_no_replica_is_eligible_when_enough_are_in_sync_again() -> None:
    plan = draft(cluster(orders(isr=("n1",), eligible_leader_replicas=("n2",))), **ELR)
    partitions.alter_partition(plan, alteration("n1", ("n1", "n3")))
    assert plan.image.partitions[ORDERS].eligible_leader_replicas == ()


def leaderless(**fields):
    """`orders-0` without a leader, and with n1 fenced."""
    plan = draft(cluster(orders(leader="", **fields)), eligible_leader_replicas_enable=True, min_insync_replicas=2)
    plan.put(BrokerRegistrationChangeRecord("n1", 1, True, False))
    return plan


@pytest.mark.parametrize("better", [{"isr": ("n1",)}, {"isr": (), "eligible_leader_replicas": ("n1",)}])
def test_the_last_known_leader_waits_for_a_replica_that_has_every_committed_record(better):
    plan = leaderless(last_known_leader="n2", **better)
    elections.broker_is_up(plan)
    assert state_of(plan)[0] == ""


def test_a_last_known_leader_that_is_down_does_not_lead_and_stays_the_last_known() -> None:
    plan = leaderless(isr=(), last_known_leader="n1")
    after = elections.without(plan, plan.image.partitions[ORDERS], "n2", may_lack=True)
    assert (after.leader, after.last_known_leader) == ("", "n1")


@pytest.mark.parametrize("isr", [("n1",), ("n1", "n2", "n3")])
def test_there_is_no_last_known_leader_while_a_replica_is_in_sync_or_eligible(isr):
    plan = draft(cluster(orders(isr=isr)), eligible_leader_replicas_enable=True)
    brokers.fence(plan, "n1")
    assert plan.image.partitions[ORDERS].last_known_leader == ""


@pytest.mark.parametrize(
    ("leader", "config", "eligible"),
    [
        ("n1", TopicConfig(min_insync_replicas=1), ()),
        ("n1", TopicConfig(retention_bytes=1), ("n2",)),
        ("", TopicConfig(min_insync_replicas=1), ("n2",)),
    ],
)
def test_another_minimum_ends_the_eligibility_where_a_leader_can_commit(leader, config, eligible):
    plan = draft(cluster(orders(("n1",), leader, eligible_leader_replicas=("n2",))), min_insync_replicas=2)
    topics.alter(plan, AlterTopicRequest("c1.1", 1, "orders", config))
    assert plan.image.partitions[ORDERS].eligible_leader_replicas == eligible


def test_an_eligible_replica_that_leads_leaves_the_others_eligible() -> None:
    plan = leaderless(isr=(), eligible_leader_replicas=("n1", "n2"))
    elections.broker_is_up(plan)
    assert state_of(plan)[:2] == ("n2", ("n2",))
    assert plan.image.partitions[ORDERS].eligible_leader_replicas == ("n1",)

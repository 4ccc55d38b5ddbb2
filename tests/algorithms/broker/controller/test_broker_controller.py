"""The controller's decisions: leaders, ISRs, topics, reassignments (KIP-455, KIP-497, KIP-841, KIP-966)."""

from __future__ import annotations

import pytest
from helpers.broker.controller_talk import NODES, ORDERS, alteration, cluster, draft, orders, state_of
from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.broker.controller import active, brokers, elections, partitions, topics
from algorithms.broker.controller.active import carry_out
from algorithms.broker.controller.draft import Draft
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AlterBrokerRequest,
    AlterPartitionReassignmentsRequest,
    AlterPartitionRequest,
    AlterTopicRequest,
    BrokerHeartbeatRequest,
    BrokerRegistrationRequest,
    CreateTopicsRequest,
    DeleteTopicsRequest,
    ElectLeadersRequest,
)
from algorithms.broker.messages.administration import PartitionAlteration
from algorithms.broker.metadata import BrokerRegistrationChangeRecord
from algorithms.broker.topics import TopicConfig

# ---------------------------------------------------------------- brokers that leave and return


def test_a_fenced_leader_is_replaced_by_the_next_in_sync_replica_and_leaves_the_isr() -> None:
    plan = draft(cluster(orders()))
    brokers.fence(plan, "n1")
    assert state_of(plan) == ("n2", ("n2", "n3"), 6, 8)


def test_a_fenced_follower_leaves_the_isr_and_the_leader_stays() -> None:
    plan = draft(cluster(orders()))
    brokers.fence(plan, "n3")
    assert state_of(plan) == ("n1", ("n1", "n2"), 5, 8)


def test_the_last_in_sync_replica_stays_in_sync_and_the_partition_is_offline() -> None:
    plan = draft(cluster(orders(isr=("n1",))))
    brokers.fence(plan, "n1")
    assert state_of(plan) == ("", ("n1",), 6, 8)


def test_with_unclean_elections_a_replica_that_lacks_records_leads() -> None:
    plan = draft(cluster(orders(isr=("n1",))), unclean_leader_election_enable=True)
    brokers.fence(plan, "n1")
    assert state_of(plan) == ("n2", ("n2",), 6, 8)


def test_the_last_in_sync_replica_leads_again_when_it_is_back() -> None:
    plan = draft(cluster(orders(isr=("n1",))))
    brokers.fence(plan, "n1")
    brokers.heartbeat(plan, BrokerHeartbeatRequest("n1.1", 1, "n1", 1, 100))
    assert state_of(plan)[:2] == ("n1", ("n1",))


def test_a_restarted_broker_is_fenced_and_leads_nothing() -> None:
    plan = draft(cluster(orders()))
    response = brokers.register(plan, BrokerRegistrationRequest("n1.2", 1, "n1", 2, ""))
    assert response.broker_epoch == 100
    assert plan.image.brokers["n1"].is_fenced
    assert state_of(plan)[:2] == ("n2", ("n2", "n3"))


def test_a_duplicate_registration_changes_nothing() -> None:
    plan = draft(cluster(orders()))
    brokers.register(plan, BrokerRegistrationRequest("n1.1", 1, "n1", 1, ""))
    assert plan.records == []


def test_a_broker_is_unfenced_only_when_it_has_caught_up_with_its_own_registration() -> None:
    plan = draft(cluster())
    brokers.fence(plan, "n1")
    late = brokers.heartbeat(plan, BrokerHeartbeatRequest("n1.1", 1, "n1", 1, 0))
    in_time = brokers.heartbeat(plan, BrokerHeartbeatRequest("n1.1", 2, "n1", 1, 1))
    assert (late.is_fenced, in_time.is_fenced) == (True, False)


def test_a_request_from_before_a_restart_is_rejected() -> None:
    plan = draft(cluster(orders()))
    answer = brokers.heartbeat(plan, BrokerHeartbeatRequest("n1.0", 1, "n1", 0, 50))
    assert answer.error is Error.STALE_BROKER_EPOCH


def test_a_heartbeat_of_a_broker_that_never_registered_is_rejected() -> None:
    answer = brokers.heartbeat(draft(cluster()), BrokerHeartbeatRequest("n9.1", 1, "n9", 1, 50))
    assert answer.error is Error.BROKER_ID_NOT_REGISTERED


def test_a_broker_may_shut_down_once_it_leads_nothing() -> None:
    plan = draft(cluster(orders()))
    request = BrokerHeartbeatRequest("n1.1", 1, "n1", 1, 50, want_shut_down=True)
    assert brokers.heartbeat(plan, request).should_shut_down
    assert state_of(plan)[:2] == ("n2", ("n2", "n3"))
    assert not plan.image.is_active("n1")


def test_producer_ids_are_given_out_in_blocks_that_never_overlap() -> None:
    from algorithms.broker.messages import AllocateProducerIdsRequest

    plan = draft(cluster())
    blocks = [brokers.allocate(plan, AllocateProducerIdsRequest(f"{n}.1", 1, n, e)) for n, e in (("n1", 1), ("n2", 2))]
    assert [(each.first, each.count) for each in blocks] == [(0, 1_000), (1_000, 1_000)]


# ---------------------------------------------------------------- requests of leaders


def test_a_leader_may_shrink_and_grow_its_isr() -> None:
    plan = draft(cluster(orders()))
    partitions.alter_partition(plan, alteration("n1", ("n1", "n3")))
    assert state_of(plan) == ("n1", ("n1", "n3"), 5, 8)


@pytest.mark.parametrize(
    ("change", "error"),
    [
        (alteration("n1", ("n1",), epoch=4), Error.FENCED_LEADER_EPOCH),
        (alteration("n2", ("n2",)), Error.NEW_LEADER_ELECTED),
        (alteration("n1", ("n1",), partition_epoch=6), Error.INVALID_UPDATE_VERSION),
        (alteration("n1", ("n1", "n4")), Error.INVALID_REQUEST),
        (alteration("n1", ("n2", "n3")), Error.INVALID_REQUEST),
        (alteration("n1", ("n1",), broker_epoch=0), Error.STALE_BROKER_EPOCH),
    ],
)
def test_a_request_with_old_epochs_or_unknown_brokers_is_rejected(change: AlterPartitionRequest, error: Error) -> None:
    plan = draft(cluster(orders()))
    assert [each.error for each in partitions.alter_partition(plan, change).partitions] == [error]
    assert plan.records == []


def test_a_fenced_broker_cannot_be_in_sync() -> None:
    plan = draft(cluster(orders(isr=("n1", "n2"))))
    brokers.fence(plan, "n3")
    response = partitions.alter_partition(plan, alteration("n1", ("n1", "n2", "n3")))
    assert [each.error for each in response.partitions] == [Error.INELIGIBLE_REPLICA]


def test_no_late_copy_of_a_request_is_accepted_after_its_replica_was_found_ineligible() -> None:
    plan, request = draft(cluster(orders(isr=("n1", "n2")))), alteration("n1", ("n1", "n2", "n3"))
    brokers.fence(plan, "n3")
    partitions.alter_partition(plan, request)
    plan.put(BrokerRegistrationChangeRecord("n3", 3, False, False))
    partitions.alter_partition(plan, request)
    assert state_of(plan) == ("n1", ("n1", "n2"), 5, 8)


@pytest.mark.parametrize(("life", "error"), [(3, Error.NONE), (2, Error.INELIGIBLE_REPLICA)])
def test_a_replica_joins_only_in_the_life_in_which_it_has_caught_up(life: int, error: Error) -> None:
    """KIP-903: it may have lost records while the request was under way."""
    asked = PartitionAlteration(orders().partition, 5, 7, ("n1", "n2", "n3"), joining_epoch=life)
    plan = draft(cluster(orders(isr=("n1", "n2"))))
    response = partitions.alter_partition(plan, AlterPartitionRequest("n1.1", 1, "n1", 1, (asked,)))
    assert [each.error for each in response.partitions] == [error]


# ---------------------------------------------------------------- topics


def create(
    plan: Draft, name: str = "orders", count: int = 1, factor: int = 3, **fields: object
) -> AdministrationResponse:
    """The controller's answer to the creation of a topic."""
    response = carry_out(plan, CreateTopicsRequest("c1.1", 1, name, count, factor, **fields))  # type: ignore[arg-type]
    assert isinstance(response, AdministrationResponse)
    return response


def test_leaders_are_spread_evenly() -> None:
    plan = draft(cluster())
    create(plan, count=10)
    leaders = [each.leader for each in plan.image.of_topic("orders")]
    assert sorted(leaders) == sorted([*NODES, *NODES])


def test_replicas_of_a_partition_are_on_as_many_racks_as_there_are() -> None:
    plan = draft(cluster(racks=("a", "a", "b", "b", "c")))
    create(plan, count=10)
    for each in plan.image.of_topic("orders"):
        assert {plan.image.brokers[name].rack for name in each.replicas} == {"a", "b", "c"}


def test_four_replicas_in_two_racks_are_two_and_two() -> None:
    plan = draft(cluster(racks=("a", "b", "a", "b", "a")))
    create(plan, count=10, factor=4)
    for each in plan.image.of_topic("orders"):
        assert sorted(plan.image.brokers[name].rack for name in each.replicas) == ["a", "a", "b", "b"]


def test_a_rack_whose_brokers_are_fenced_gets_its_replica_all_the_same() -> None:
    plan = draft(cluster(racks=("a", "a", "b", "b", "c")))
    brokers.fence(plan, "n5")
    create(plan, count=4)
    for each in plan.image.of_topic("orders"):
        assert "n5" in each.replicas
        assert "n5" not in each.in_sync_replicas


@few_examples
@given(st.integers(1, 30), st.integers(1, 5))
def test_every_partition_has_its_replicas_on_different_brokers(count: int, factor: int) -> None:
    plan = draft(cluster())
    create(plan, count=count, factor=factor)
    for each in plan.image.of_topic("orders"):
        assert len(dict.fromkeys(each.replicas)) == factor
        assert (each.leader, each.in_sync_replicas) == (each.replicas[0], each.replicas)


@pytest.mark.parametrize(
    ("name", "count", "factor", "error"),
    [
        ("orders", 1, 6, Error.INVALID_REPLICATION_FACTOR),
        ("no good", 1, 3, Error.INVALID_TOPIC_EXCEPTION),
        ("..", 1, 3, Error.INVALID_TOPIC_EXCEPTION),
        ("__consumer_offsets", 1, 3, Error.INVALID_TOPIC_EXCEPTION),
        ("orders", -1, 3, Error.INVALID_PARTITIONS),
    ],
)
def test_an_impossible_topic_fails_with_kafkas_error(name: str, count: int, factor: int, error: Error) -> None:
    plan = draft(cluster())
    assert create(plan, name, count, factor).error is error
    assert plan.records == []


def test_a_topic_is_created_once() -> None:
    plan = draft(cluster())
    create(plan)
    assert create(plan).error is Error.TOPIC_ALREADY_EXISTS


def test_the_error_for_an_impossible_setting_names_it() -> None:
    response = create(draft(cluster()), config=TopicConfig(min_insync_replicas=0))
    assert (response.error, response.message) == (Error.INVALID_CONFIG, "min.insync.replicas cannot be 0")


def test_a_deleted_topic_is_gone_with_its_partitions() -> None:
    plan = draft(cluster(orders()))
    carry_out(plan, DeleteTopicsRequest("c1.1", 1, "orders"))
    assert (plan.image.topics, plan.image.partitions) == ({}, {})


def test_a_topic_can_have_more_partitions_but_not_fewer() -> None:
    plan = draft(cluster(orders()))
    topics.alter(plan, AlterTopicRequest("c1.1", 1, "orders", TopicConfig(), 4))
    assert len(plan.image.of_topic("orders")) == 4
    fewer = topics.alter(plan, AlterTopicRequest("c1.1", 2, "orders", TopicConfig(), 2))
    assert fewer.error is Error.INVALID_PARTITIONS


def test_asking_for_as_many_partitions_as_there_are_changes_nothing() -> None:
    plan = draft(cluster(orders()))
    assert topics.alter(plan, AlterTopicRequest("c1.1", 1, "orders", TopicConfig(), 1)).error is Error.NONE
    assert plan.records == []


def test_an_unknown_topic_is_neither_altered_nor_deleted() -> None:
    plan = draft(cluster())
    for request in (AlterTopicRequest("c1.1", 1, "orders", TopicConfig()), DeleteTopicsRequest("c1.1", 2, "orders")):
        assert carry_out(plan, request).error is Error.UNKNOWN_TOPIC_OR_PARTITION
    assert plan.records == []


def test_an_internal_topic_is_not_deleted() -> None:
    plan = draft(cluster())
    create(plan, "__consumer_offsets", internal=True)
    assert carry_out(plan, DeleteTopicsRequest("c1.1", 2, "__consumer_offsets")).error is Error.INVALID_TOPIC_EXCEPTION
    assert "__consumer_offsets" in plan.image.topics


def test_settings_that_an_alteration_does_not_name_stay() -> None:
    plan = draft(cluster())
    create(plan, config=TopicConfig(min_insync_replicas=2))
    topics.alter(plan, AlterTopicRequest("c1.1", 2, "orders", TopicConfig(retention_bytes=9)))
    assert plan.image.topics["orders"].config == TopicConfig(min_insync_replicas=2, retention_bytes=9)


# ---------------------------------------------------------------- moving partitions, and elections on demand


def reassign(plan: Draft, *replicas: str) -> AdministrationResponse:
    """Move `orders-0` to these brokers."""
    return partitions.reassign(plan, AlterPartitionReassignmentsRequest("c1.1", 1, ORDERS, replicas))


def test_new_replicas_are_added_before_any_old_one_is_removed() -> None:
    plan = draft(cluster(orders()))
    reassign(plan, "n1", "n4", "n5")
    record = plan.image.partitions[ORDERS]
    assert record.replicas == ("n1", "n4", "n5", "n2", "n3")
    assert (record.adding, record.removing) == (("n4", "n5"), ("n2", "n3"))
    assert record.in_sync_replicas == ("n1", "n2", "n3")


def test_the_old_replicas_are_removed_when_all_new_ones_are_in_sync() -> None:
    plan = draft(cluster(orders()))
    reassign(plan, "n4", "n5")
    partitions.alter_partition(plan, alteration("n1", NODES, partition_epoch=8))
    record = plan.image.partitions[ORDERS]
    assert (record.replicas, record.in_sync_replicas, record.adding, record.removing) == (
        ("n4", "n5"),
        ("n4", "n5"),
        (),
        (),
    )
    assert record.leader == "n4"


@pytest.mark.parametrize(
    ("added", "from_a_snapshot", "leader_epoch"), [("n3", False, 6), ("n4", False, 5), ("n3", True, 6)]
)
def test_a_replica_that_returns_gets_a_new_leader_epoch(added: str, from_a_snapshot: bool, leader_epoch: int) -> None:
    """A fetch for its deleted log would otherwise bring it into the ISR."""
    plan = draft(cluster(orders()))
    reassign(plan, "n1", "n2")
    assert state_of(plan)[:3] == ("n1", ("n1", "n2"), 5)
    if from_a_snapshot:
        plan.image.restore(plan.image.contents())
    reassign(plan, "n1", "n2", added)
    assert state_of(plan)[:3] == ("n1", ("n1", "n2"), leader_epoch)


def test_cancelling_a_reassignment_restores_the_old_replicas() -> None:
    plan = draft(cluster(orders()))
    reassign(plan, "n4", "n5", "n1")
    assert reassign(plan).error is Error.NONE
    record = plan.image.partitions[ORDERS]
    assert sorted(record.replicas) == ["n1", "n2", "n3"]
    assert (record.adding, record.removing, record.leader) == ((), (), "n1")


def test_a_replica_added_by_an_earlier_reassignment_stays_until_the_next_one_is_done() -> None:
    """It may be the only one in sync. Random faults found that it stayed in the ISR without being a replica."""
    plan = draft(cluster(orders()))
    reassign(plan, "n4", "n5", "n3")
    partitions.alter_partition(plan, alteration("n1", ("n1", "n4"), partition_epoch=8))
    reassign(plan, "n1", "n2", "n3")
    record = plan.image.partitions[ORDERS]
    assert set(record.in_sync_replicas) <= set(record.replicas)
    assert (record.adding, record.removing) == ((), ("n4", "n5"))


def test_a_reassignment_is_not_cancelled_if_no_old_replica_is_in_sync() -> None:
    plan = draft(cluster(orders(isr=("n1",))))
    reassign(plan, "n4", "n5", "n3")
    partitions.alter_partition(plan, alteration("n1", ("n1", "n4"), partition_epoch=8))
    brokers.fence(plan, "n1")
    assert reassign(plan).error is Error.INVALID_REPLICA_ASSIGNMENT


def test_cancelling_needs_a_reassignment_in_progress() -> None:
    assert reassign(draft(cluster(orders()))).error is Error.NO_REASSIGNMENT_IN_PROGRESS


def test_replicas_must_be_distinct_known_brokers() -> None:
    plan = draft(cluster(orders()))
    assert reassign(plan, "n1", "n9").error is Error.INVALID_REPLICA_ASSIGNMENT
    assert reassign(plan, "n1", "n1").error is Error.INVALID_REPLICA_ASSIGNMENT


def test_the_preferred_replica_is_the_first_one() -> None:
    plan = draft(cluster(orders(leader="n2")))
    partitions.elect_leader(plan, ElectLeadersRequest("c1.1", 1, ORDERS))
    assert state_of(plan)[0] == "n1"
    again = partitions.elect_leader(plan, ElectLeadersRequest("c1.1", 2, ORDERS))
    assert again.error is Error.ELECTION_NOT_NEEDED


def test_a_preferred_replica_that_is_not_in_sync_does_not_lead() -> None:
    plan = draft(cluster(orders(isr=("n2",), leader="n2")))
    answer = partitions.elect_leader(plan, ElectLeadersRequest("c1.1", 1, ORDERS))
    assert answer.error is Error.PREFERRED_LEADER_NOT_AVAILABLE


def test_an_unclean_election_must_be_requested() -> None:
    plan = draft(cluster(orders(isr=("n1",))))
    brokers.fence(plan, "n1")
    partitions.elect_leader(plan, ElectLeadersRequest("c1.1", 1, ORDERS, unclean=True))
    assert state_of(plan)[:2] == ("n2", ("n2",))


def test_an_unclean_election_fails_if_every_replica_is_fenced() -> None:
    plan = draft(cluster(orders()))
    for name in ("n1", "n2", "n3"):
        brokers.fence(plan, name)
    answer = partitions.elect_leader(plan, ElectLeadersRequest("c1.1", 1, ORDERS, unclean=True))
    assert answer.error is Error.ELIGIBLE_LEADERS_NOT_AVAILABLE


def test_a_broker_that_shuts_down_while_it_is_fenced_stays_fenced_and_is_not_unfenced_later() -> None:
    plan = draft(cluster(orders()))
    brokers.fence(plan, "n1")
    answer = brokers.heartbeat(plan, BrokerHeartbeatRequest("n1.1", 1, "n1", 1, 99, want_shut_down=True))
    assert (answer.is_fenced, answer.should_shut_down) == (True, True)


def test_a_broker_that_is_the_last_in_sync_gives_up_its_partition_and_may_shut_down() -> None:
    plan = draft(cluster(orders(isr=("n1",))))
    answer = brokers.heartbeat(plan, BrokerHeartbeatRequest("n1.1", 1, "n1", 1, 99, want_shut_down=True))
    assert (answer.is_fenced, answer.should_shut_down) == (False, True)
    assert state_of(plan)[:2] == ("", ("n1",))


@pytest.mark.parametrize(
    ("is_shutting_down", "wants_to", "leader"), [(True, True, "n1"), (True, False, "n2"), (False, True, "n2")]
)
def test_no_broker_is_told_to_stop_while_it_leads_or_before_its_wish_is_on_record(is_shutting_down, wants_to, leader):
    image = cluster(orders(leader=leader))
    image.apply(BrokerRegistrationChangeRecord("n1", 1, False, is_shutting_down), 11)
    assert not brokers.status(image, BrokerHeartbeatRequest("n1.1", 1, "n1", 1, 99, wants_to)).should_shut_down


def test_a_brokers_settings_are_merged_and_none_removes_one() -> None:
    plan = draft(cluster())
    for changes in ((("a", "1"), ("b", "2")), (("a", None), ("c", "3"))):
        active.carry_out(plan, AlterBrokerRequest("c1.1", 1, "1", changes))
    assert plan.image.broker_configs["1"].settings == (("b", "2"), ("c", "3"))


@pytest.mark.parametrize(("isr", "is_fenced"), [(("n2", "n3"), False), (("n1", "n2"), True)])
def test_a_partition_returns_only_to_a_preferred_leader_that_is_up_and_in_sync(isr, is_fenced):
    plan = draft(cluster(orders(isr=isr, leader="n2")))
    plan.put(BrokerRegistrationChangeRecord("n1", 1, is_fenced, False))
    elections.give_back_to_preferred(plan)
    assert state_of(plan) == ("n2", isr, 5, 7)


def test_a_leader_that_is_not_the_preferred_one_stays_when_a_follower_fails() -> None:
    plan = draft(cluster(orders(leader="n2")))
    brokers.fence(plan, "n3")
    assert state_of(plan) == ("n2", ("n1", "n2"), 5, 8)


def test_a_request_for_the_isr_that_a_partition_has_changes_nothing() -> None:
    plan = draft(cluster(orders()))
    partitions.alter_partition(plan, alteration("n1", ("n3", "n2", "n1")))
    assert (plan.records, plan.notes) == ([], [])


@pytest.mark.parametrize(
    "asked", [ElectLeadersRequest("c1.1", 1, ORDERS), AlterPartitionReassignmentsRequest("c1.1", 1, ORDERS, ("n1",))]
)
def test_an_unknown_partition_is_neither_moved_nor_given_a_leader(asked):
    assert active.carry_out(draft(cluster()), asked).error is Error.UNKNOWN_TOPIC_OR_PARTITION


def test_the_isr_of_an_unknown_partition_is_not_altered() -> None:
    (answer,) = partitions.alter_partition(draft(cluster()), alteration("n1", ("n1",))).partitions
    assert answer.error is Error.UNKNOWN_TOPIC_OR_PARTITION


@pytest.mark.parametrize("unclean", [False, True])
def test_no_election_is_needed_where_the_preferred_replica_leads(unclean):
    answer = partitions.elect_leader(draft(cluster(orders())), ElectLeadersRequest("c1.1", 1, ORDERS, unclean))
    assert answer.error is Error.ELECTION_NOT_NEEDED


@pytest.mark.parametrize("move", [{"adding": ("n3",)}, {"removing": ("n3",)}])
def test_a_reassignment_that_only_adds_or_only_removes_can_be_cancelled(move):
    assert reassign(draft(cluster(orders(isr=("n1",), **move)))).error is Error.NONE


@pytest.mark.parametrize(("offset", "is_caught_up"), [(2, False), (3, True)])
def test_a_broker_has_caught_up_with_the_record_of_its_registration(offset, is_caught_up):
    assert brokers.status(cluster(), BrokerHeartbeatRequest("n3.1", 1, "n3", 3, offset)).is_caught_up is is_caught_up


def test_without_the_setting_no_replica_is_eligible() -> None:
    plan = draft(cluster(orders()), min_insync_replicas=3)
    partitions.alter_partition(plan, alteration("n1", ("n1",)))
    assert plan.image.partitions[ORDERS].eligible_leader_replicas == ()


def test_a_broker_without_a_part_in_a_partition_changes_nothing_there_when_it_restarts() -> None:
    plan = draft(cluster(orders(isr=(), leader="")), eligible_leader_replicas_enable=True)
    elections.broker_is_down(plan, "n5", may_lack=True)
    assert plan.records == []


def test_a_reassignment_that_only_removes_replicas_is_done_at_once() -> None:
    plan = draft(cluster(orders()))
    reassign(plan, "n1", "n2")
    assert plan.image.partitions[ORDERS].replicas == ("n1", "n2")


def test_a_fenced_preferred_replica_is_not_elected_though_it_is_in_sync() -> None:
    plan = draft(cluster(orders(isr=("n1",))))
    brokers.fence(plan, "n1")
    assert (
        partitions.elect_leader(plan, ElectLeadersRequest("c1.1", 1, ORDERS)).error
        is Error.PREFERRED_LEADER_NOT_AVAILABLE
    )

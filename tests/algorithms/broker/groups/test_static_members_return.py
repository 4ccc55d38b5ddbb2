"""Static members that return after a restart, and what the coordinator assumes about them (KIP-345, KIP-429)."""

from __future__ import annotations

import pytest
from helpers.broker.group_talk import OTHER, SESSION, GroupTalk, errors, generations, responses, shares
from helpers.broker.talk import ORDERS

from algorithms.broker.errors import Error
from algorithms.broker.messages import JoinGroupResponse, LeaveGroupRequest, SyncGroupRequest
from algorithms.broker.messages.group import GroupProtocol, MemberAssignment, Subscription
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.machine import Effect

DELAY = BrokerSettings().group_initial_rebalance_delay


def owning(*partitions: TopicPartition, generation: int = -1) -> tuple[GroupProtocol, ...]:
    """The protocols of a cooperative member that owns these partitions."""
    return (GroupProtocol("cooperative_sticky", Subscription(("orders",), partitions, generation)),)


def assign(talk: GroupTalk, generation: int, *given: tuple[str, tuple[TopicPartition, ...]]) -> list[Effect]:
    """The leader, c1 as i1, sends the assignment by member id."""
    shared = tuple(MemberAssignment(*each) for each in given)
    return talk.hear("c1", SyncGroupRequest("c1.1", 99, "g", generation, "i1-c1.1", "i1", shared))


def two_static(protocols: tuple[GroupProtocol, ...] | None = None, isr: tuple[str, ...] = ("n1",)) -> GroupTalk:
    """A stable generation 1: c1 as i1 leads and owns `orders-0`, c2 as i2 owns `orders-1`."""
    talk = joined(protocols, isr)
    assign(talk, 1, ("i1-c1.1", (ORDERS,)), ("i2-c2.1", (OTHER,)))
    if len(isr) > 1:
        talk.replicate()
    talk.sync("c2", 1, "i2")
    assert talk.status == ("Stable", 1, ["i1-c1.1", "i2-c2.1"])
    return talk


def joined(protocols: tuple[GroupProtocol, ...] | None = None, isr: tuple[str, ...] = ("n1",)) -> GroupTalk:
    """The same two before they have an assignment."""
    talk = GroupTalk(isr=isr)
    for client, instance in (("c1", "i1"), ("c2", "i2")):
        if protocols is None:
            talk.join(client, instance=instance)
        else:
            talk.join(client, instance=instance, protocols=protocols)
    talk.let_time_pass(DELAY)
    return talk


# ---------------------------------------------------------------- in a stable group


def test_a_static_member_that_returns_keeps_its_partitions_without_a_rebalance() -> None:
    talk = two_static()
    assert generations(talk.join("c2", instance="i2", life=2), "c2") == [(1, 0)]
    assert shares(talk.sync("c2", 1, "i2", life=2), "c2") == [(OTHER,)]
    assert talk.status == ("Stable", 1, ["i1-c1.1", "i2-c2.2"])


def test_its_old_member_id_is_fenced() -> None:
    talk = two_static()
    talk.join("c2", instance="i2", life=2)
    assert errors(talk.beat("c2", 1, "i2"), "c2") == [Error.FENCED_INSTANCE_ID]
    assert errors(talk.sync("c2", 1, "i2"), "c2") == [Error.FENCED_INSTANCE_ID]
    leaving = talk.hear("c2", LeaveGroupRequest("c2.1", 77, "g", "i2-c2.1", "i2"))
    assert errors(leaving, "c2") == [Error.FENCED_INSTANCE_ID]


def test_a_static_leader_that_returns_does_not_assign_again() -> None:
    """KIP-814."""
    [response] = responses(two_static().join("c1", instance="i1", life=2), "c1")
    assert isinstance(response, JoinGroupResponse)
    assert (response.leader, response.skip_assignment, len(response.members)) == ("i1-c1.2", True, 2)


def test_it_gets_the_assigned_partitions_so_that_it_can_find_new_ones() -> None:
    """KAFKA-13435."""
    [response] = responses(two_static().join("c1", instance="i1", life=2), "c1")
    assert isinstance(response, JoinGroupResponse)
    assert response.assigned == (ORDERS, OTHER)


def test_its_session_restarts() -> None:
    talk = two_static()
    talk.at(talk.now + SESSION - 1).beat("c1", 1, "i1")
    talk.join("c2", instance="i2", life=2)
    talk.let_time_pass(2)
    assert talk.status == ("Stable", 1, ["i1-c1.1", "i2-c2.2"])


def test_the_next_coordinator_knows_the_new_member_id() -> None:
    """Otherwise it would fence the running member instead of the old one."""
    talk = two_static()
    talk.join("c2", instance="i2", life=2)
    talk.reelected()
    assert errors(talk.beat("c2", 1, "i2", life=2), "c2") == [Error.NONE]
    assert errors(talk.beat("c2", 1, "i2"), "c2") == [Error.FENCED_INSTANCE_ID]
    assert shares(talk.sync("c2", 1, "i2", life=2), "c2") == [(OTHER,)]


def test_the_returning_member_gets_no_answer_before_its_id_is_committed() -> None:
    talk = two_static(isr=("n1", "n2"))
    assert responses(talk.join("c2", instance="i2", life=2), "c2") == []
    assert generations(talk.replicate(), "c2") == [(1, 0)]


def test_a_returning_member_tries_again_if_its_id_cannot_be_written() -> None:
    talk = two_static(isr=("n1", "n2"))
    talk.join("c2", instance="i2", life=2)
    assert errors(talk.set_leader("n2", 1, ("n2",)), "c2") == [Error.NOT_COORDINATOR]


def test_a_returning_member_with_another_subscription_keeps_its_old_partitions() -> None:
    """Kafka compares only the assignor."""
    talk = two_static()
    wants = (GroupProtocol("range", Subscription(("orders", "payments"))),)
    assert generations(talk.join("c2", instance="i2", protocols=wants, life=2), "c2") == [(1, 0)]
    assert shares(talk.sync("c2", 1, "i2", life=2), "c2") == [(OTHER,)]


# ---------------------------------------------------------------- while something is under way


def test_a_return_while_the_leader_assigns_starts_another_rebalance() -> None:
    """The leader knows only the old member id, whose partitions no client would read."""
    talk = joined()
    assert responses(talk.join("c2", instance="i2", life=2), "c2") == []
    assert talk.group.state == "PreparingRebalance"
    assert errors(assign(talk, 1, ("i1-c1.1", (ORDERS,)), ("i2-c2.1", (OTHER,)))) == [Error.REBALANCE_IN_PROGRESS]
    assert generations(talk.join("c1", "i1-c1.1", "i1"), "c2") == [(2, 0)]


def test_a_repeated_join_while_the_leader_assigns_changes_nothing() -> None:
    talk = joined()
    assert generations(talk.join("c2", instance="i2"), "c2") == [(1, 0)]
    assert talk.group.state == "CompletingRebalance"


def test_a_static_follower_that_has_revoked_a_partition_starts_a_rebalance() -> None:
    """KIP-429: it joins again so that the partition is assigned to another member."""
    talk = two_static(owning())
    talk.join("c2", "i2-c2.1", "i2", owning(OTHER, generation=1))
    assert talk.group.state == "PreparingRebalance"


def test_late_static_members_stay_until_their_sessions_expire() -> None:
    """The dynamic member that started the rebalance has left. The rebalance waits for the two static ones."""
    talk = two_static()
    talk.join("c3")
    talk.leave("c3")
    for _ in range(12):
        talk.at(talk.now + SESSION - 1).beat("c1", 1, "i1")
        talk.beat("c2", 1, "i2")
        talk.fire("group check")
    assert talk.status == ("PreparingRebalance", 1, ["i1-c1.1", "i2-c2.1"])
    talk.join("c1", "i1-c1.1", "i1")
    assert generations(talk.join("c2", "i2-c2.1", "i2"), "c1") == [(2, 2)]


@pytest.mark.parametrize(("client", "instance", "state"), [("c2", "i2", "PreparingRebalance"), ("c1", "i1", "Stable")])
def test_a_follower_that_restarts_before_it_has_given_up_a_partition_starts_the_rebalance_that_it_owes(
    client, instance, state
):
    """KIP-429: the partition has no owner until then. A leader notices that by itself."""
    talk = two_static(owning(TopicPartition("orders", 2), generation=0))
    talk.join(client, instance=instance, protocols=owning(), life=2)
    assert talk.group.state == state


@pytest.mark.parametrize(("assignor", "state"), [("range", "Stable"), ("sticky", "CompletingRebalance")])
def test_only_another_assignor_makes_a_returning_member_start_a_rebalance(assignor, state):
    talk = GroupTalk()
    both = tuple(GroupProtocol(each, Subscription(("orders",))) for each in ("range", "sticky"))
    talk.join("c1", instance="i1", protocols=both)
    talk.let_time_pass(DELAY)
    assign(talk, 1)
    talk.join("c1", instance="i1", protocols=(GroupProtocol(assignor, Subscription(("other",))), *both), life=2)
    assert talk.group.state == state


@pytest.mark.parametrize("instance", ["", "i3"])
def test_a_new_member_still_starts_a_rebalance(instance):
    talk = GroupTalk().with_one()
    talk.join("c3", instance=instance)
    assert talk.group.state == "PreparingRebalance"


def test_only_a_returning_leader_of_a_stable_group_is_told_to_skip_the_assignment() -> None:
    (to_follower,) = responses(two_static().join("c2", instance="i2", life=2), "c2")
    (while_assigning,) = responses(joined().join("c1", "i1-c1.1", "i1"), "c1")
    assert (to_follower.skip_assignment, while_assigning.skip_assignment) == (False, False)


def test_a_rebalance_that_begins_while_a_new_member_id_is_written_includes_that_member() -> None:
    talk = two_static(isr=("n1", "n2"))
    talk.join("c2", instance="i2", life=2)
    talk.join("c3")
    assert responses(talk.replicate(), "c2") == []
    assert generations(talk.join("c1", "i1-c1.1", "i1"), "c2") == [(2, 0)]


def test_a_member_id_that_is_replaced_while_it_is_written_is_not_answered() -> None:
    talk = two_static(isr=("n1", "n2"))
    for life in (2, 3):
        talk.join("c2", instance="i2", life=life)
    assert [each.member_id for each in responses(talk.replicate(), "c2")] == ["i2-c2.3"]


def test_a_static_member_is_known_by_its_instance_id() -> None:
    talk = GroupTalk()
    talk.join("c1", instance="i1")
    talk.let_time_pass(DELAY)
    assert errors(talk.beat("c1", 1, "i1")) == [Error.NONE]

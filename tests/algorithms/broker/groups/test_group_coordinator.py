"""The group coordinator: join, sync, heartbeat, leave, and the resulting generations (KIP-62, KIP-134)."""

from __future__ import annotations

import pytest
from helpers.broker.group_talk import (
    OFFSETS,
    ORDERS_ONLY,
    OTHER,
    REBALANCE,
    SESSION,
    GroupTalk,
    errors,
    generations,
    responses,
    shares,
)
from helpers.broker.talk import ORDERS, timers

from algorithms.broker.errors import Error
from algorithms.broker.groups.group import NEVER
from algorithms.broker.messages import HeartbeatRequest, JoinGroupResponse, SyncGroupRequest, SyncGroupResponse
from algorithms.broker.messages.external import ExternalSyncGroupResponse
from algorithms.broker.messages.group import GroupProtocol, JoinedMember, MemberAssignment, Subscription
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.settings import BrokerSettings

DELAY = BrokerSettings().group_initial_rebalance_delay

# ---------------------------------------------------------------- joining


def test_an_empty_group_waits_for_more_members_before_its_first_rebalance() -> None:
    talk = GroupTalk()
    assert responses(talk.join("c1"), "c1") == []
    assert generations(talk.let_time_pass(DELAY - 1), "c1") == []
    assert generations(talk.let_time_pass(1), "c1") == [(1, 1)]


def test_members_that_start_together_share_a_generation_and_the_leader_gets_their_list() -> None:
    talk = GroupTalk()
    talk.join("c1")
    talk.join("c2")
    effects = talk.let_time_pass(DELAY)
    first, second = JoinedMember("c1.1", "", ORDERS_ONLY), JoinedMember("c2.1", "", ORDERS_ONLY)
    assert responses(effects, "c1") == [
        JoinGroupResponse(
            "c1.1", 1, generation=1, protocol="range", leader="c1.1", member_id="c1.1", members=(first, second)
        )
    ]
    assert responses(effects, "c2") == [
        JoinGroupResponse("c2.1", 2, generation=1, protocol="range", leader="c1.1", member_id="c2.1")
    ]


def test_a_repeated_join_does_not_create_a_second_member() -> None:
    talk = GroupTalk()
    talk.join("c1")
    talk.join("c1")
    talk.let_time_pass(DELAY)
    assert talk.status == ("CompletingRebalance", 1, ["c1.1"])


def knows(*names: str) -> tuple[GroupProtocol, ...]:
    """Assignors in the order of preference."""
    return tuple(GroupProtocol(name, ORDERS_ONLY) for name in names)


@pytest.mark.parametrize(
    ("known", "chosen"),
    [
        ((("sticky", "range"), ("sticky", "range"), ("range",)), "range"),
        ((("range", "sticky"), ("sticky", "range"), ("sticky", "range")), "sticky"),
        ((("round_robin", "sticky", "range"), ("range", "sticky"), ("sticky", "range")), "sticky"),
        ((("sticky", "range"), ("range", "sticky")), "range"),
    ],
)
def test_the_assignor_is_one_that_all_support_and_most_prefer(known: tuple[tuple[str, ...], ...], chosen: str) -> None:
    talk = GroupTalk()
    for number, names in enumerate(known, 1):
        talk.join(f"c{number}", protocols=knows(*names))
    talk.let_time_pass(DELAY)
    assert talk.group.protocol == chosen


def test_a_member_without_a_common_assignor_is_rejected() -> None:
    talk = GroupTalk().with_one()
    assert errors(talk.join("c2", protocols=knows("sticky")), "c2") == [Error.INCONSISTENT_GROUP_PROTOCOL]
    assert talk.status == ("Stable", 1, ["c1.1"])


@pytest.mark.parametrize(
    "session", [BrokerSettings().group_min_session_timeout - 1, BrokerSettings().group_max_session_timeout + 1]
)
def test_a_session_timeout_outside_of_the_bounds_is_rejected(session: int) -> None:
    assert errors(GroupTalk().join("c1", session=session)) == [Error.INVALID_SESSION_TIMEOUT]


def test_an_unknown_member_id_is_rejected() -> None:
    assert errors(GroupTalk().join("c1", "c1.1")) == [Error.UNKNOWN_MEMBER_ID]


# ---------------------------------------------------------------- a rebalance


def test_a_new_member_waits_until_the_others_have_joined_again() -> None:
    talk = GroupTalk().with_one()
    assert responses(talk.join("c2"), "c2") == []
    assert talk.status == ("PreparingRebalance", 1, ["c1.1", "c2.1"])
    effects = talk.join("c1", "c1.1")
    assert generations(effects, "c1") == [(2, 2)]
    assert generations(effects, "c2") == [(2, 0)]


def test_members_learn_of_a_rebalance_from_their_heartbeats() -> None:
    talk = GroupTalk().with_one()
    assert errors(talk.beat("c1")) == [Error.NONE]
    talk.join("c2")
    assert errors(talk.beat("c1")) == [Error.REBALANCE_IN_PROGRESS]


def test_a_member_that_does_not_join_again_in_time_is_removed() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    for _ in range(REBALANCE // SESSION - 1):
        talk.let_time_pass(SESSION - 1)
        talk.beat("c1")
    assert talk.status == ("PreparingRebalance", 1, ["c1.1", "c2.1"])
    talk.let_time_pass(SESSION - 1)
    talk.beat("c1")
    assert generations(talk.let_time_pass(REBALANCE // SESSION), "c2") == [(2, 1)]
    assert talk.status == ("CompletingRebalance", 2, ["c2.1"])
    assert errors(talk.beat("c1")) == [Error.UNKNOWN_MEMBER_ID]


def test_a_changed_subscription_starts_a_rebalance() -> None:
    talk = GroupTalk().with_two()
    talk.join("c2", "c2.1", protocols=knows("range", "sticky"))
    assert talk.group.state == "PreparingRebalance"


def test_a_follower_that_joins_again_without_changes_gets_the_same_generation() -> None:
    talk = GroupTalk().with_two()
    assert generations(talk.join("c2", "c2.1"), "c2") == [(1, 0)]
    assert talk.group.state == "Stable"


def test_the_leader_starts_a_rebalance_by_joining_again() -> None:
    """It does so when the topic has new partitions."""
    talk = GroupTalk().with_two()
    talk.join("c1", "c1.1")
    assert talk.group.state == "PreparingRebalance"


# ---------------------------------------------------------------- syncing


def test_all_members_wait_for_the_leaders_assignment() -> None:
    talk = GroupTalk()
    talk.join("c1")
    talk.join("c2")
    talk.let_time_pass(DELAY)
    assert responses(talk.sync("c2", 1), "c2") == []
    effects = talk.sync("c1", 1, c1=(ORDERS,), c2=(OTHER,))
    assert (shares(effects, "c1"), shares(effects, "c2")) == ([(ORDERS,)], [(OTHER,)])
    assert talk.status == ("Stable", 1, ["c1.1", "c2.1"])


def test_a_late_sync_is_answered_at_once() -> None:
    assert shares(GroupTalk().with_two().sync("c2", 1), "c2") == [(OTHER,)]


def test_no_sync_is_answered_before_the_assignment_is_committed() -> None:
    talk = GroupTalk(isr=("n1", "n2"))
    talk.join("c1")
    talk.let_time_pass(DELAY)
    assert responses(talk.sync("c1", 1, c1=(ORDERS,)), "c1") == []
    assert talk.group.state == "CompletingRebalance"
    assert shares(talk.replicate(), "c1") == [(ORDERS,)]
    assert talk.group.state == "Stable"


def test_without_enough_replicas_the_assignment_cannot_be_written() -> None:
    talk = GroupTalk(min_isr=2)
    talk.join("c1")
    talk.let_time_pass(DELAY)
    assert errors(talk.sync("c1", 1, c1=(ORDERS,))) == [Error.COORDINATOR_NOT_AVAILABLE]


def test_a_sync_during_a_rebalance_is_rejected() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    assert errors(talk.sync("c1", 1)) == [Error.REBALANCE_IN_PROGRESS]


def test_a_new_member_makes_those_that_wait_for_their_assignment_join_again() -> None:
    talk = GroupTalk()
    talk.join("c1")
    talk.join("c2")
    talk.let_time_pass(DELAY)
    talk.sync("c2", 1)
    assert errors(talk.join("c3"), "c2") == [Error.REBALANCE_IN_PROGRESS]


def test_a_member_that_does_not_sync_in_time_is_removed_and_the_others_stay() -> None:
    """The leader crashed after the join. The members that waited for it join again with their ids."""
    talk = GroupTalk()
    for client in ("c1", "c2", "c3"):
        talk.join(client, session=10 * REBALANCE)
    talk.let_time_pass(DELAY)
    talk.sync("c2", 1)
    talk.sync("c3", 1)
    effects = talk.let_time_pass(REBALANCE)
    assert (errors(effects, "c2"), errors(effects, "c3")) == ([Error.REBALANCE_IN_PROGRESS],) * 2
    assert talk.status == ("PreparingRebalance", 1, ["c2.1", "c3.1"])


# ---------------------------------------------------------------- generations


@pytest.mark.parametrize("generation", [0, 2])
def test_another_generation_is_rejected(generation: int) -> None:
    talk = GroupTalk().with_one()
    assert errors(talk.beat("c1", generation)) == [Error.ILLEGAL_GENERATION]
    assert errors(talk.sync("c1", generation)) == [Error.ILLEGAL_GENERATION]


def test_a_request_of_a_client_that_is_not_a_member_is_rejected() -> None:
    talk = GroupTalk().with_one()
    responses_to_c2 = [talk.beat("c2"), talk.sync("c2", 1), talk.leave("c2")]
    assert [errors(each, "c2") for each in responses_to_c2] == [[Error.UNKNOWN_MEMBER_ID]] * 3


@pytest.mark.parametrize("name", ["", "two words"])
def test_a_group_needs_a_name_without_spaces(name: str) -> None:
    assert errors(GroupTalk().hear("c1", HeartbeatRequest("c1.1", 1, name, 1, "c1.1", ""))) == [Error.INVALID_GROUP_ID]


# ---------------------------------------------------------------- leaving, and falling silent


def test_the_partitions_of_a_member_that_leaves_go_to_the_others() -> None:
    talk = GroupTalk().with_two()
    assert errors(talk.leave("c2"), "c2") == [Error.NONE]
    assert talk.status == ("PreparingRebalance", 1, ["c1.1"])
    assert generations(talk.join("c1", "c1.1"), "c1") == [(2, 1)]


def test_a_rebalance_continues_when_the_missing_member_leaves() -> None:
    talk = GroupTalk().with_two()
    talk.join("c1", "c1.1")
    assert generations(talk.leave("c2"), "c1") == [(2, 1)]


def test_a_group_is_empty_after_its_last_member_has_left() -> None:
    talk = GroupTalk().with_one()
    talk.leave("c1")
    assert talk.status == ("Empty", 2, [])


def test_a_leader_that_leaves_is_replaced_by_the_next_member() -> None:
    talk = GroupTalk().with_two()
    talk.leave("c1")
    talk.join("c2", "c2.1")
    assert talk.group.leader == "c2.1"


def test_a_member_that_is_silent_for_its_session_timeout_is_removed() -> None:
    talk = GroupTalk().with_two()
    talk.at(talk.now + SESSION - 1).beat("c1")
    talk.fire("group check")
    assert talk.status == ("Stable", 1, ["c1.1", "c2.1"])
    talk.let_time_pass(1)
    assert talk.status == ("PreparingRebalance", 1, ["c1.1"])


def test_a_member_that_waits_for_the_coordinator_is_not_silent() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    for _ in range(3):
        talk.at(talk.now + SESSION - 1).beat("c1")
        talk.fire("group check")
    assert list(talk.group.members) == ["c1.1", "c2.1"]


def test_all_silent_members_are_removed_at_once() -> None:
    talk = GroupTalk().with_two()
    talk.let_time_pass(SESSION)
    assert talk.status == ("Empty", 2, [])


def test_a_member_that_changes_its_subscription_while_the_leader_assigns_starts_another_rebalance() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    talk.join("c1", "c1.1")
    talk.join("c2", "c2.1", protocols=(GroupProtocol("range", Subscription(("other",))),))
    assert talk.status[:2] == ("PreparingRebalance", 2)


def test_a_stranger_that_syncs_during_a_rebalance_learns_that_it_is_no_member() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    assert errors(talk.sync("c9", 1), "c9") == [Error.UNKNOWN_MEMBER_ID]


def test_an_assignor_needs_a_name() -> None:
    nameless = (GroupProtocol("", Subscription(("orders",))),)
    assert errors(GroupTalk().join("c1", protocols=nameless)) == [Error.INCONSISTENT_GROUP_PROTOCOL]


@pytest.mark.parametrize(("data", "kind"), [(None, SyncGroupResponse), (b"bytes", ExternalSyncGroupResponse)])
def test_the_bytes_of_an_external_leaders_assignment_are_passed_on(data, kind):
    talk = GroupTalk().with_one()
    talk.join("c1", "c1.1")
    request = SyncGroupRequest("c1.1", 90, "g", 2, "c1.1", "", (MemberAssignment("c1.1", (), data),))
    (response,) = responses(talk.hear("c1", request), "c1")
    assert (type(response), getattr(response, "data", None)) == (kind, data)


def test_a_second_assignment_does_not_replace_the_one_that_is_being_written() -> None:
    talk = GroupTalk(isr=("n1", "n2")).with_one()
    talk.sync("c1", 1, c1=(OTHER,))
    assert shares(talk.replicate(), "c1") == [(ORDERS,)]


def test_the_coordinator_sets_its_timer_for_the_earliest_deadline_and_only_when_that_comes_sooner() -> None:
    talk = GroupTalk()
    assert timers(talk.join("c1")) == {"group check": talk.state.settings.group_initial_rebalance_delay}
    assert timers(talk.join("c2")) == {}
    talk = GroupTalk().with_one()
    talk.set_leader("n2", 1)
    talk.state.groups.timer_at = NEVER
    assert timers(talk.set_leader("n1", 2))["group check"] == SESSION


def test_a_member_changes_its_session_timeout_by_joining_again() -> None:
    talk = GroupTalk().with_two()
    talk.join("c2", "c2.1", session=3 * SESSION)
    talk.let_time_pass(2 * SESSION)
    assert "c2.1" in talk.group.members


def test_a_member_that_has_waited_long_for_its_generation_or_asks_for_its_assignment_has_a_whole_session() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    talk.at(talk.now + SESSION - 1).join("c1", "c1.1")
    assert talk.group.members["c2.1"].deadline == talk.now + SESSION
    talk.sync("c1", 2)
    talk.at(talk.now + 5).sync("c2", 2)
    assert talk.group.members["c2.1"].deadline == talk.now + SESSION


def test_an_assignment_that_could_not_be_written_is_written_when_the_leader_brings_it_again() -> None:
    talk = GroupTalk(min_isr=2).with_one()
    talk.decide(PartitionRecord(OFFSETS, ("n1", "n2"), ("n1", "n2"), "n1", 0, 1))
    talk.sync("c1", 1, c1=(ORDERS,))
    assert shares(talk.replicate(), "c1") == [(ORDERS,)]


def test_a_member_that_waits_for_its_assignment_is_told_when_its_coordinator_is_deposed() -> None:
    talk = GroupTalk().with_one()
    talk.join("c2")
    talk.join("c1", "c1.1")
    talk.sync("c2", 2)
    assert errors(talk.set_leader("n2", 1), "c2") == [Error.NOT_COORDINATOR]

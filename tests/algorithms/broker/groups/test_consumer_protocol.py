"""The coordinator's side of KIP-848: epochs, revocation before assignment, fencing, static members and fail-over."""

from __future__ import annotations

import pytest
from helpers.broker.consumer_protocol_talk import ID, JOINS, REBALANCE, SESSION, Coordinator, t, told
from helpers.broker.group_talk import OFFSETS, at_offset, errors, responses, shares
from helpers.broker.talk import SECOND, timers
from helpers.raft.server_talk import cites

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import NEVER
from algorithms.broker.messages import (
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse,
    DeleteGroupsRequest,
    LeaveGroupRequest,
    OffsetFetchRequest,
)
from algorithms.broker.messages.group import GroupProtocol, Subscription
from algorithms.broker.metadata import PartitionRecord, TopicRecord
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicConfig

# ---------------------------------------------------------------- reconciliation


def test_a_partition_gets_its_new_owner_only_after_the_old_one_has_reported_it_gone() -> None:
    talk = Coordinator().revoking()
    assert (talk.says("c1", 1), talk.says("c1", 1, owns=(0, 1, 2)), talk.says("c2", 2)) == (
        (1, None),
        (1, None),
        (2, None),
    )
    assert talk.group.state == "Reconciling"
    assert (talk.says("c1", 1, owns=(0, 1)), talk.says("c2", 2)) == ((2, None), (2, [2, 3]))
    assert talk.group.state == "Stable"


def test_a_silent_member_holds_up_only_its_own_partitions() -> None:
    talk = Coordinator().halved()
    talk.grow((4, 5))
    talk.says("c1", 2), talk.says("c2", 2)
    assert talk.says("c3", 0) == (4, [])
    epoch, kept = talk.says("c2", 3)
    talk.says("c2", epoch, owns=kept)
    assert (len(kept), len(talk.says("c3", 4)[1])) == (2, 1)


def test_a_member_that_joins_within_the_assignment_interval_waits_for_a_later_heartbeat() -> None:
    talk = Coordinator(settings=BrokerSettings(group_consumer_assignment_interval=SECOND))
    assert talk.says("c1", 0) == (1, [0, 1, 2, 3])
    talk.let_time_pass(SECOND - 1)
    assert (talk.says("c2", 0), talk.says("c1", 1), talk.group.state) == ((1, []), (1, None), "Assigning")
    talk.let_time_pass(1)
    assert (talk.says("c1", 1), talk.group.state) == ((1, [0, 1]), "Reconciling")


def test_a_second_revocation_ends_the_epoch_of_the_first() -> None:
    talk = Coordinator().revoking()
    talk.says("c3", 0), talk.says("c4", 0)
    assert talk.says("c1", 1, owns=(0, 1)) == (2, [0])
    assert errors(talk.commit("c1", 1, at_offset(5))) == [Error.STALE_MEMBER_EPOCH]


def test_a_routine_heartbeat_writes_nothing_and_only_a_full_one_gets_the_assignment_again() -> None:
    talk = Coordinator().halved()
    end = talk.state.replicas[OFFSETS].log.end_offset
    assert (talk.says("c1", 2), talk.says("c1", 2, (0, 1), **JOINS)) == ((2, None), (2, [0, 1]))
    assert talk.state.replicas[OFFSETS].log.end_offset == end


def test_the_target_after_a_departure_is_computed_at_the_next_heartbeat() -> None:
    talk = Coordinator().halved()
    assert (talk.says("c2", -1), talk.group.state) == ((-1, None), "Assigning")
    assert (talk.says("c1", 2), talk.group.state) == ((3, [0, 1, 2, 3]), "Stable")
    talk.says("c1", -1)
    assert talk.status == ("Empty", 4, [])


def test_a_new_subscription_raises_the_epoch_and_takes_the_old_topic_away() -> None:
    talk = Coordinator().halved()
    assert (talk.says("c1", 2, topics=("other",)), talk.group.generation) == ((2, []), 3)


def test_a_topic_that_was_created_again_is_revoked_before_it_is_assigned() -> None:
    talk = Coordinator().halved()
    talk.decide(TopicRecord("t", TopicConfig(), topic_id=ID + 1))
    assert talk.says("c1", 2) == (2, [])
    (response,) = responses(talk.hear("c1", talk.request("c1", 2, owns=())), "c1")
    assert [each.key for each in response.assignment] == [(ID + 1, 0), (ID + 1, 1)]


@pytest.mark.parametrize(("assignor", "target"), [(None, [2, 3]), ("uniform", [2, 3]), ("range", [0, 1])])
def test_uniform_leaves_the_first_member_its_first_partitions_and_range_goes_by_name(assignor, target) -> None:
    talk = Coordinator()
    talk.says("c2", 0), talk.says("c1", 0, assignor=assignor)
    assert [each.partition.partition for each in talk.group.members["c1.1"].consumer.target] == target


@pytest.mark.parametrize(
    ("epoch", "fields", "error"),
    [
        (0, {"topics": None}, Error.INVALID_REQUEST),
        (0, {"owns": (1,)}, Error.INVALID_REQUEST),
        (0, {"assignor": "sticky"}, Error.UNSUPPORTED_ASSIGNOR),
        (-2, {}, Error.INVALID_REQUEST),
        (-3, {}, Error.INVALID_REQUEST),
        (1, {}, Error.GROUP_ID_NOT_FOUND),
    ],
)
def test_a_heartbeat_that_makes_no_sense_creates_no_group(epoch, fields, error) -> None:
    talk = Coordinator()
    assert (talk.says("c1", epoch, **fields), talk.group.exists) == (error, False)


# ---------------------------------------------------------------- timeouts and fencing


def test_a_member_that_is_silent_for_the_session_timeout_is_removed() -> None:
    talk = Coordinator().halved()
    talk.at(SESSION - 1).says("c1", 2)
    talk.let_time_pass(1)
    assert (talk.says("c1", 2), talk.says("c2", 2)) == ((3, [0, 1, 2, 3]), Error.UNKNOWN_MEMBER_ID)


def test_heartbeats_do_not_save_a_member_that_keeps_what_it_must_give_up() -> None:
    talk = Coordinator().revoking()
    talk.at(REBALANCE - 1).says("c1", 1)
    talk.let_time_pass(1)
    assert talk.status == ("Assigning", 3, ["c2.1"])


def test_the_previous_epoch_passes_only_with_partitions_that_are_still_the_members() -> None:
    talk = Coordinator().halved()
    assert [talk.says("c1", *each) for each in ((1,), (1, (0, 2)), (3,))] == [Error.FENCED_MEMBER_EPOCH] * 3
    assert talk.says("c1", 1, owns=(0,)) == (2, None)


def test_a_fenced_member_joins_again_with_epoch_0_and_changes_nothing() -> None:
    assert Coordinator().halved().says("c1", 0) == (2, [0, 1])


def test_offsets_are_committed_and_fetched_only_in_the_members_own_epoch() -> None:
    talk = Coordinator().revoking()
    assert errors(talk.commit("c1", 1, at_offset(5))) == [Error.NONE]
    talk.says("c1", 1, owns=(0, 1))
    assert errors(talk.commit("c1", 1, at_offset(6))) == [Error.STALE_MEMBER_EPOCH]
    assert errors(talk.commit_in_transaction("c1", 1, at_offset(6))) == [Error.ILLEGAL_GENERATION]
    assert errors(talk.commit("c3", 2, at_offset(6)), "c3") == [Error.UNKNOWN_MEMBER_ID]
    fetches = (OffsetFetchRequest("c1.1", 99, "g", (), False, "c1.1", epoch) for epoch in (1, 2, -1))
    assert [errors(talk.hear("c1", each))[0] for each in fetches] == [Error.STALE_MEMBER_EPOCH, Error.NONE, Error.NONE]


def test_an_overtaken_heartbeat_frees_nothing_and_a_repeated_one_gets_its_answer_again() -> None:
    talk = Coordinator()
    late = talk.request("c1", 1, owns=())
    talk.says("c1", 0), talk.says("c2", 0)
    last = talk.request("c1", 1)
    assert [told(talk.hear("c1", last), "c1") for _ in range(2)] == [(1, [0, 1])] * 2
    assert (responses(talk.hear("c1", late), "c1"), talk.says("c2", 2)) == ([], (2, None))


# ---------------------------------------------------------------- static members and administrators


def test_a_static_member_that_said_it_would_come_back_gets_its_partitions_without_a_new_epoch() -> None:
    talk = Coordinator().halved(instance_id="a")
    assert talk.says("c1", 0, life=2, instance_id="a") == Error.UNRELEASED_INSTANCE_ID
    assert (talk.says("c1", -2, instance_id="a"), talk.says("c2", 2)) == ((-2, None), (2, None))
    assert talk.says("c1", 0, life=2, instance_id="a") == (2, [0, 1])
    assert talk.says("c1", 2, instance_id="a") == Error.FENCED_INSTANCE_ID


def test_a_static_member_that_leaves_keeps_its_partitions_for_the_session_of_its_last_heartbeat() -> None:
    talk = Coordinator().halved(instance_id="a")
    talk.at(SESSION - 1).says("c1", -2, instance_id="a")
    assert talk.says("c2", 2) == (2, None)
    talk.let_time_pass(1)
    assert talk.says("c2", 2) == (3, [0, 1, 2, 3])


@pytest.mark.parametrize("epoch", [2, -1, -2])
def test_an_instance_id_that_no_member_has_is_an_unknown_member(epoch: int) -> None:
    assert Coordinator().halved().says("c1", epoch, instance_id="a") == Error.UNKNOWN_MEMBER_ID


def test_an_administrator_removes_a_static_member_and_deletes_the_empty_group() -> None:
    talk = Coordinator()
    talk.says("c1", 0, instance_id="a")
    delete, remove = DeleteGroupsRequest("c9.1", 1, "g"), LeaveGroupRequest("c9.1", 2, "g", "", "a")
    found = [errors(talk.hear("c9", each), "c9") for each in (delete, remove, delete)]
    assert found == [[Error.NON_EMPTY_GROUP], [Error.NONE], [Error.NONE]]
    assert not talk.reelected().group.exists


# ---------------------------------------------------------------- the log


def test_no_answer_leaves_before_the_groups_last_record_is_committed() -> None:
    talk = Coordinator(isr=("n1", "n2"))
    assert [responses(talk.hear("c1", talk.request("c1", epoch)), "c1") for epoch in (0, 1)] == [[], []]
    assert errors(talk.replicate()) == [Error.NONE, Error.NONE]


def test_a_coordinator_that_cannot_write_changes_nothing() -> None:
    talk = Coordinator(min_isr=2)
    assert (talk.says("c1", 0), talk.status) == (Error.COORDINATOR_NOT_AVAILABLE, ("Empty", 0, []))


def test_the_next_coordinator_continues_a_revocation_and_its_timeout() -> None:
    talk = Coordinator().revoking()
    before = talk.group.consumer
    assert (talk.reelected().group.consumer, talk.says("c2", 2)) == (before, (2, None))
    talk.let_time_pass(REBALANCE)
    assert talk.says("c2", 2) == (3, [0, 1, 2, 3])


# ---------------------------------------------------------------- classic members


def classic(*owned: int) -> tuple[GroupProtocol, ...]:
    return (GroupProtocol("cooperative_sticky", Subscription(("t",), t(*owned))),)


def upgraded() -> Coordinator:
    """The classic c1 has all partitions, and c2 has just joined with the consumer protocol."""
    talk = Coordinator()
    talk.join("c1", protocols=classic())
    talk.let_time_pass(300_000)
    talk.sync("c1", 1, c1=t(0, 1, 2, 3))
    assert talk.says("c2", 0) == (2, [])
    return talk


def test_a_classic_member_of_a_converted_group_gives_up_partitions_by_joining_again() -> None:
    talk = upgraded()
    assert errors(talk.beat("c1", 1)) == [Error.REBALANCE_IN_PROGRESS]
    (joined,) = responses(talk.join("c1", "c1.1", protocols=classic(0, 1, 2, 3)), "c1")
    assert (joined.generation, joined.leader, shares(talk.sync("c1", 1), "c1")) == (1, "", [t(0, 1)])
    assert talk.says("c2", 2) == (2, None)
    talk.join("c1", "c1.1", protocols=classic(0, 1))
    assert (talk.says("c2", 2), errors(talk.beat("c1", 2))) == ((2, [2, 3]), [Error.NONE])
    assert errors(talk.commit("c1", 1, at_offset(5))) == [Error.ILLEGAL_GENERATION]


def test_a_classic_member_keeps_its_own_session_timeout() -> None:
    talk = upgraded()
    talk.let_time_pass(SECOND)
    assert talk.says("c2", 2) == (3, [0, 1, 2, 3])


def test_a_conversion_answers_the_members_that_wait_in_a_classic_rebalance() -> None:
    talk = Coordinator()
    talk.join("c1", protocols=classic())
    assert errors(talk.hear("c2", talk.request("c2", 0))) == [Error.REBALANCE_IN_PROGRESS]


def test_a_classic_member_makes_an_empty_group_classic_again_and_finds_its_offsets() -> None:
    talk = Coordinator()
    talk.says("c2", 0), talk.commit("c2", 1, at_offset(5)), talk.says("c2", -1)
    assert (talk.with_one().status[1:], talk.group.consumer, len(talk.group.offsets)) == ((3, ["c1.1"]), None, 1)


def test_a_group_is_said_to_be_reconciled_once_for_each_epoch_when_all_members_have_their_targets() -> None:
    talk = Coordinator()
    heartbeats = [
        (talk.request("c1", 0), True),
        (talk.request("c1", 1, rack="east"), False),
        (talk.request("c1", 1, topics=("t", "missing")), True),
        (talk.request("c2", 0), False),
        (talk.request("c1", 2), False),
        (talk.request("c1", 2, owns=(0, 1)), False),
        (talk.request("c2", 3), True),
    ]
    for request, is_reconciled in heartbeats:
        assert cites(talk.hear(request.client_id[:2], request), rules.RECONCILED) is is_reconciled


def test_only_a_classic_group_with_members_is_said_to_be_converted() -> None:
    for talk, is_converted in (
        (Coordinator(), False),
        (Coordinator().halved(), False),
        (Coordinator().with_one(), True),
    ):
        assert cites(talk.hear("c3", talk.request("c3", 0)), rules.CONVERT) is is_converted


def test_the_next_coordinator_knows_which_heartbeat_was_the_last_to_change_a_member() -> None:
    talk = Coordinator()
    talk.says("c1", 0)
    late = talk.request("c1", 1, topics=("old",))
    talk.says("c1", 1, rack="east")
    assert responses(talk.reelected().hear("c1", late), "c1") == []


def test_a_member_that_has_restarted_under_the_same_id_numbers_its_heartbeats_anew() -> None:
    talk = Coordinator()
    talk.number = 50
    talk.says("c1", 0)
    restarted = ConsumerGroupHeartbeatRequest("c1.2", 1, "g", "c1.1", 0, **JOINS)
    assert told(talk.hear("c1", restarted), "c1") == (1, [0, 1, 2, 3])


def test_a_heartbeat_needs_a_member_id() -> None:
    assert (
        told(Coordinator().hear("c1", ConsumerGroupHeartbeatRequest("c1.1", 1, "g", "", 0, **JOINS)), "c1")
        is Error.INVALID_REQUEST
    )


def test_a_static_member_that_repeats_its_leave_gets_no_assignment() -> None:
    talk = Coordinator()
    talk.says("c1", 0, instance_id="i1")
    leave = talk.request("c1", -2, instance_id="i1")
    assert [told(talk.hear("c1", leave), "c1") for _ in range(2)] == [(-2, None)] * 2


def test_a_stranger_that_names_a_member_epoch_gets_no_offsets_unless_the_group_is_a_classic_one() -> None:
    request = OffsetFetchRequest("c9.1", 1, "g", (), False, "c9.1", 2)
    assert errors(Coordinator().halved().hear("c9", request), "c9") == [Error.UNKNOWN_MEMBER_ID]
    assert errors(Coordinator().with_one().hear("c9", request), "c9") == [Error.NONE]


def test_the_time_to_give_up_partitions_begins_again_when_a_new_coordinator_has_loaded_the_group() -> None:
    group = Coordinator().revoking().group
    group.begin_sessions(now=7)
    assert [each.revoke_by for each in group.members.values()] == [7 + REBALANCE, NEVER]


@pytest.mark.parametrize(
    ("epoch", "fields", "is_routine"),
    [(1, {}, True), (0, {}, False), (1, {"owned": ()}, False), (1, {"topics": ()}, False)],
)
def test_a_heartbeat_is_routine_if_it_only_keeps_the_session_alive(epoch, fields, is_routine):
    assert ConsumerGroupHeartbeatRequest("c1.1", 1, "g", "m", epoch, **fields).is_routine is is_routine


@pytest.mark.parametrize(
    ("fields", "is_routine"), [({}, True), ({"assignment": ()}, False), ({"error": Error.FENCED_MEMBER_EPOCH}, False)]
)
def test_its_answer_is_routine_if_it_has_no_news(fields, is_routine):
    assert ConsumerGroupHeartbeatResponse("c1.1", 1, **fields).is_routine is is_routine


def test_a_heartbeat_that_a_routine_one_has_overtaken_changes_nothing() -> None:
    talk = Coordinator()
    talk.says("c1", 0)
    late = talk.request("c1", 1, topics=("old",))
    talk.says("c1", 1)
    assert responses(talk.hear("c1", late), "c1") == []


def test_an_epoch_before_the_previous_one_is_fenced_whatever_the_member_owns() -> None:
    talk = Coordinator().halved()
    talk.says("c1", 2, topics=("t", "missing"), owns=(0, 1))
    assert talk.says("c1", 1, owns=(0, 1)) is Error.FENCED_MEMBER_EPOCH


def test_a_static_member_that_has_left_comes_back_only_by_joining() -> None:
    talk = Coordinator()
    talk.says("c1", 0, instance_id="i1")
    talk.says("c2", 0)
    talk.says("c1", 1)
    talk.says("c1", -2, instance_id="i1")
    assert talk.says("c1", 1, owns=(), instance_id="i1") is Error.FENCED_MEMBER_EPOCH


def test_a_silent_member_whose_removal_cannot_be_written_is_tried_again_after_a_heartbeat_interval() -> None:
    talk = Coordinator(isr=("n1", "n2"), min_isr=2)
    talk.hear("c1", talk.request("c1", 0))
    talk.decide(PartitionRecord(OFFSETS, ("n1", "n2"), ("n1",), "n1", 0, 1))
    assert timers(talk.let_time_pass(SESSION)) == {"group check": talk.state.settings.group_consumer_heartbeat_interval}
    assert list(talk.group.members) == ["c1.1"]

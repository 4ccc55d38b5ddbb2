"""Changes of members: which are refused, the tables that they lead to, and the end of a move."""

from __future__ import annotations

import pytest
from helpers.ring.change_talk import (
    FIVE,
    FOUR,
    JOINING,
    LEAVING,
    SIX,
    SMALL,
    STEADY,
    asked,
    members,
    promise_for,
    proposed,
    server,
    statuses,
)
from helpers.ring.quorum_talk import dead, to
from helpers.ring.server_talk import NODES, cancelled, erased, explained, fired, saves, sent, timers, told, told_by_all
from helpers.ring.values import clock, written
from msgspec.structs import replace

from algorithms.machine import Cell, Erase, Save, Saved, Started
from algorithms.placement.ring import Member
from algorithms.ring import rules
from algorithms.ring.commands import AddNode, RemoveNode, SetWeight
from algorithms.ring.epochs import CHANGE_TIMEOUT
from algorithms.ring.hints import Hint
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import Accepted, Prepare, RangesHeld, RingIs, RingResponse
from algorithms.ring.table import Ring

TWO = members(1, 2)
THREE = members(1, 2, 3)
HEAVIER = (Member("n1", 2.0), *FIVE[1:])

# ---------------------------------------------------------------- requests


@pytest.mark.parametrize(
    ("ring", "change", "reason"),
    [
        (Ring(2, TWO), RemoveNode("n2"), "removing n2 would leave 1 nodes, and a request needs 2"),
        (Ring(2, THREE, TWO), RemoveNode("n2"), "removing n2 would leave 1 nodes, and a request needs 2"),
        (
            Ring(2, members(1), THREE),
            RemoveNode("n1", force=True),
            "n1 is the only node that owns ranges and cannot be removed by force",
        ),
        (STEADY, SetWeight("n9", 2), "n9 is not in the ring"),
        (LEAVING, SetWeight("n5", 2), "n5 is not in the ring"),
        (STEADY, SetWeight("n2", 0), "the weight of n2 must be above 0, not 0"),
        (STEADY, AddNode("n6", -1), "the weight of n6 must be above 0, not -1"),
    ],
)
def test_an_impossible_change_is_refused_at_once(ring, change, reason):
    effects = asked(server(ring), change)
    [(client, answer)] = sent(effects, RingResponse)
    assert (client, answer.status, answer.reason, answer.members) == ("c1", "refused", reason, ring.everyone)
    assert sent(effects, Prepare) == []


@pytest.mark.parametrize(("r", "w"), [(3, 1), (1, 3)])
def test_a_removal_must_leave_enough_nodes_for_reads_and_for_writes(r, w):
    settings = replace(SMALL, r=r, w=w)
    [(_, answer)] = sent(asked(server(Ring(2, THREE), settings=settings), RemoveNode("n3")), RingResponse)
    assert (answer.status, answer.reason) == ("refused", "removing n3 would leave 2 nodes, and a request needs 3")
    assert sent(asked(server(Ring(2, FOUR), settings=settings), RemoveNode("n3")), Prepare)


@pytest.mark.parametrize(
    ("ring", "change"),
    [
        (JOINING, AddNode("n6")),
        (LEAVING, RemoveNode("n5")),
        (STEADY, RemoveNode("n9")),
        (STEADY, RemoveNode("n9", force=True)),
        (replace(STEADY, evicted=members(8)), RemoveNode("n9")),
        (STEADY, SetWeight("n2", 1.0)),
    ],
)
def test_a_change_that_the_table_has_or_will_have_needs_no_epoch(ring, change):
    effects = asked(server(ring), change)
    assert statuses(effects) == {1: "ok"}
    assert sent(effects, Prepare) == []


@pytest.mark.parametrize(
    ("ring", "change", "table"),
    [
        (STEADY, AddNode("n0", 0.5), Ring(3, FIVE, (Member("n0", 0.5), *FIVE))),
        (STEADY, RemoveNode("n5"), Ring(3, FIVE, FOUR)),
        (STEADY, SetWeight("n1", 2.0), Ring(3, FIVE, HEAVIER)),
        (JOINING, RemoveNode("n5"), Ring(3, FIVE, members(1, 2, 3, 4, 6))),
        (LEAVING, AddNode("n5"), Ring(3, FIVE)),
        (STEADY, RemoveNode("n5", force=True), Ring(3, FOUR, departed=("n5",), expelled=("n5",))),
        (LEAVING, RemoveNode("n5", force=True), Ring(3, FOUR, departed=("n5",), expelled=("n5",))),
        (JOINING, RemoveNode("n6", force=True), Ring(3, FIVE, expelled=("n6",))),
        (
            JOINING,
            RemoveNode("n5", force=True),
            Ring(3, FOUR, members(1, 2, 3, 4, 6), departed=("n5",), expelled=("n5",)),
        ),
        (Ring(2, TWO, evicted=members(3)), RemoveNode("n3"), Ring(3, TWO)),
        (
            Ring(2, FOUR, departed=("n5", "n8"), evicted=members(7), expelled=("n5", "n8")),
            AddNode("n5"),
            Ring(3, FOUR, FIVE, departed=("n5", "n8"), evicted=members(7), expelled=("n8",)),
        ),
    ],
)
def test_the_table_that_a_change_leads_to(ring, change, table):
    machine = server(ring)
    assert proposed(machine, asked(machine, change)) == replace(table, proposer="n1", changes=clock(("c1.1", 1)))


@pytest.mark.parametrize("change", [AddNode("n6", 2.0), SetWeight("n5", 2.0)])
def test_a_changed_member_is_in_its_zone(change):
    machine = server(STEADY, settings=replace(SMALL, zones=(f"{change.node}=west",)))
    assert Member(change.node, 2.0, "west") in proposed(machine, asked(machine, change)).coming


def test_changes_are_proposed_one_at_a_time_in_the_order_of_their_requests():
    machine = server(STEADY)
    asked(machine, AddNode("n6"), 1)
    assert asked(machine, AddNode("n7"), 2) == []
    first = proposed(machine, fired(machine, "proposal"))
    assert (first.coming, first.changes) == (SIX, clock(("c1.1", 1)))
    effects = told(machine, "n2", RingIs(first))
    assert statuses(effects) == {1: "ok"}
    second = proposed(machine, effects)
    assert (second.coming, second.changes) == ((*SIX, Member("n7")), clock(("c1.1", 1), ("c1.1", 2)))


def test_a_change_that_the_new_table_makes_impossible_is_refused():
    machine = server(STEADY)
    asked(machine, SetWeight("n5", 2.0))
    effects = told(machine, "n2", RingIs(replace(LEAVING, epoch=3)))
    assert statuses(effects) == {1: "refused"}
    assert sent(effects, Prepare) == []
    assert "proposal" in cancelled(effects)


def test_each_change_is_given_up_when_its_own_time_is_over():
    machine = server(STEADY)
    asked(machine, AddNode("n6"), 1)
    asked(machine, AddNode("n7"), 2, now=1)
    effects = fired(machine, "proposal", CHANGE_TIMEOUT)
    assert statuses(effects) == {1: "uncertain"}
    assert proposed(machine, effects).coming == (*FIVE, Member("n7"))
    assert statuses(fired(machine, "proposal", CHANGE_TIMEOUT + 1)) == {2: "uncertain"}
    assert sent(asked(machine, AddNode("n8"), 3, CHANGE_TIMEOUT + 1), Prepare)


# ---------------------------------------------------------------- a new epoch


def test_a_node_that_the_new_table_drops_is_sent_it_too():
    machine = server(JOINING)
    effects = asked(machine, RemoveNode("n6"))
    proposed(machine, effects)
    ballot = promise_for(effects).ballot
    assert to(told_by_all(machine, NODES, Accepted(3, ballot, True, ballot)), RingIs) == ["n2", "n3", "n4", "n5", "n6"]


@pytest.mark.parametrize(
    ("before", "after", "rule", "values"),
    [
        (STEADY, Ring(3, FIVE, SIX), rules.EPOCH_OF_CHANGE, {"change": "n6 joins", "changed": ("n6",)}),
        (
            STEADY,
            Ring(3, FIVE, HEAVIER[:4]),
            rules.EPOCH_OF_CHANGE,
            {"change": "n5 leaves, n1 gets weight 2", "changed": ("n1", "n5")},
        ),
        (
            STEADY,
            Ring(3, FIVE, (*FOUR, Member("n5", zone="west"))),
            rules.EPOCH_OF_NEW_SHARES,
            {"change": "", "changed": ()},
        ),
        (LEAVING, Ring(3, FOUR), rules.EPOCH, {"members": NODES[:4]}),
        (STEADY, Ring(3, FIVE), rules.EPOCH, {"members": NODES}),
        (LEAVING, Ring(3, FIVE), rules.EPOCH_REVERTED, {"members": NODES}),
        (replace(STEADY, expelled=("n8",)), Ring(3, FOUR, expelled=("n8", "n5")), rules.EXPELLED, {"members": ("n5",)}),
    ],
)
def test_a_new_epoch_is_noted_with_what_it_changes(before, after, rule, values):
    assert explained(told(server(before), "n2", RingIs(after)), rule) == [{"epoch": 3, **values}]


DATA = (Cell("key/x", written("x")), Cell("hint/n2/y", Hint("n2", "y", written("y"))))


def test_an_expelled_node_erases_its_keys_and_hints_before_it_saves_the_table():
    ring = Ring(3, FOUR, expelled=("n5",))
    effects = told(server(STEADY, *DATA, name="n5"), "n2", RingIs(ring))
    writes = [each for each in effects if isinstance(each, Save | Erase)]
    assert writes == [Erase("key/x", False), Erase("hint/n2/y", False), Save("ring", ring)]
    assert explained(effects, rules.DATA_DISCARDED) == [{"count": 1}]


@pytest.mark.parametrize(("before", "name"), [(STEADY, "n1"), (Ring(2, FOUR, expelled=("n5",)), "n5")])
def test_only_the_expelled_node_erases_and_only_once(before, name):
    assert erased(told(server(before, *DATA, name=name), "n2", RingIs(Ring(3, FOUR, expelled=("n5",))))) == []


# ---------------------------------------------------------------- the end of a move


def test_the_end_of_a_move_makes_the_coming_members_the_members_and_keeps_the_history():
    history = {"changes": clock(("c1.1", 1)), "evicted": members(5), "expelled": ("n8",)}
    machine = server(Ring(2, FIVE, members(1, 2, 3, 4, 6), "n2", ("n6", "n8"), **history))
    told_by_all(machine, (*NODES[:4], "n6"), RangesHeld(2))
    table = proposed(machine, fired(machine, "settle"))
    assert table == Ring(3, members(1, 2, 3, 4, 6), (), "n1", ("n5", "n8"), **history)


def test_the_wait_before_the_end_of_a_move_is_random_and_begins_once():
    machine = server(JOINING)
    assert timers(told(machine, "n6", RangesHeld(2))) == {"settle": (0, SMALL.exchange_timeout)}
    assert told(machine, "n6", RangesHeld(2)) == []


def test_without_a_move_nothing_is_settled():
    machine = server(STEADY)
    assert told(machine, "n6", RangesHeld(2)) == []
    assert fired(machine, "settle") == []
    assert not machine.state.transition.held


def test_a_new_epoch_calls_off_the_end_of_the_last_move():
    machine = server(JOINING)
    told(machine, "n6", RangesHeld(2))
    assert sent(told(machine, "n2", RingIs(replace(JOINING, epoch=3))), Prepare) == []
    assert fired(machine, "settle") == []


def test_the_end_of_a_move_waits_for_a_proposal_under_way_and_then_comes_before_other_changes():
    machine = server(JOINING)
    asked(machine, AddNode("n7"))
    told(machine, "n6", RangesHeld(2))
    assert fired(machine, "settle") == []
    assert proposed(machine, fired(machine, "proposal")) == Ring(3, SIX, (), "n1")


NOBODY_GAINS = Ring(3, THREE, TWO, "n1")


@pytest.mark.parametrize(
    ("name", "proposer", "down", "settles"),
    [("n3", "n1", (), True), ("n4", "n1", (), False), ("n4", "n4", (), True), ("n4", "n1", ("n2",), True)],
)
def test_a_move_without_gainers_is_ended_by_the_first_three_live_members_and_the_proposer(
    name, proposer, down, settles
):
    machine = server(STEADY, name=name, settings=replace(SMALL, n=5))
    dead(machine, *down)
    effects = told(machine, "n1", RingIs(Ring(3, FIVE, FOUR, proposer)))
    assert ("settle" in timers(effects)) == settles


def test_a_move_without_gainers_is_ended_after_a_restart_too():
    effects = RingMachine("n1", NODES, SMALL).handle(Started(Saved((Cell("ring", NOBODY_GAINS),))), 0)
    assert "settle" in timers(effects)
    assert list(saves(effects)) == ["life"]


def test_a_member_that_gets_the_reports_ends_the_move_even_if_it_expected_others_to():
    assert "settle" in timers(told(server(JOINING, name="n5"), "n6", RangesHeld(2)))

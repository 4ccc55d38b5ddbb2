"""A node that leaves passes on its counted hints, and the members wait for that."""

from __future__ import annotations

import pytest
from helpers.ring.change_talk import FOUR, LEAVING, SMALL, STEADY, asked, proposed, server
from helpers.ring.quorum_talk import dead, number, to
from helpers.ring.server_talk import NODES, erased, explained, fired, sent, timers, told, told_by_all
from helpers.ring.values import written
from msgspec.structs import replace

from algorithms.machine import Cell, Send
from algorithms.ring import rules
from algorithms.ring.commands import AddNode
from algorithms.ring.handoff import BATCH
from algorithms.ring.hints import Hint
from algorithms.ring.messages import HintsKept, Prepare, RangesHeld, RingIs, Store, Stored
from algorithms.ring.table import Ring
from algorithms.ring.versions import join

VALUE = written("x")
MORE = written("y", "c2.1")
INTERVAL = SMALL.hint_interval
HEIRS = ("n1", "n3", "n4")


def keeper(*keys, ring=LEAVING, counted=True, settings=SMALL, down=("n2",)):
    """n5, with hints for n2."""
    hints = (Cell(f"hint/n2/{key}", Hint("n2", key, VALUE, counted)) for key in keys)
    machine = server(ring, *hints, name="n5", settings=settings)
    dead(machine, *down)
    return machine


def passed_on(effects):
    return [(heir, store) for heir, store in sent(effects, Store) if store.hint_for]


def test_a_counted_hint_goes_to_w_members_that_stay_and_all_members_are_told_to_wait():
    effects = fired(keeper("x", settings=replace(SMALL, w=3)), "hints")
    assert sorted(sent(effects, Store)) == [(heir, Store(2, number(effects), "x", VALUE, "n2")) for heir in HEIRS]
    assert [Send(each, HintsKept(2), at_once=True) in effects for each in NODES] == [True] * 5


@pytest.mark.parametrize(("ring", "counted"), [(STEADY, True), (LEAVING, False)])
def test_a_node_that_stays_or_a_hint_that_never_counted_needs_no_heirs(ring, counted):
    assert sent(fired(keeper("x", ring=ring, counted=counted), "hints"), Store | HintsKept) == []


def test_a_node_that_has_left_passes_on_its_hints_and_holds_up_nothing():
    effects = fired(keeper("x", ring=Ring(3, FOUR)), "hints")
    assert len(passed_on(effects)) == 2
    assert sent(effects, HintsKept) == []


def test_hints_are_passed_on_as_soon_as_the_move_begins_or_they_arrive():
    assert len(passed_on(told(keeper("x", ring=STEADY), "n1", RingIs(replace(LEAVING, epoch=3))))) == 2
    assert len(passed_on(told(keeper(), "n1", Store(2, 5, "x", VALUE, "n2")))) == 2


def test_neither_the_target_nor_a_dead_member_is_an_heir_and_fewer_than_w_may_have_to_do():
    machine = keeper("x", down=("n1", "n3"))
    [(heir, store)] = passed_on(fired(machine, "hints"))
    assert heir == "n4"
    assert erased(told(machine, "n4", Stored(store.operation, "x"))) == ["hint/n2/x"]


def test_without_a_live_heir_the_hint_stays():
    effects = fired(keeper("x", down=NODES[:4]), "hints")
    assert (passed_on(effects), erased(effects)) == ([], [])


def test_a_member_that_does_not_own_the_key_is_the_first_heir():
    homes = keeper().state.homes
    key = next(key for key in map(str, range(100)) if "n4" not in homes(key))
    assert to(fired(keeper(key), "hints"), Store) == ["n4", "n1"]


def test_a_hint_is_dropped_when_w_different_members_have_it():
    machine = keeper("x")
    answer = Stored(number(fired(machine, "hints")), "x")
    assert told_by_all(machine, ("n1", "n1"), answer) == []
    assert told_by_all(machine, HEIRS, replace(answer, key="y")) == []
    effects = told(machine, "n3", answer)
    assert erased(effects) == ["hint/n2/x"]
    assert explained(effects, rules.HINTS_PASSED_ON) == [{"count": 1, "owner": "n2"}]
    assert sent(fired(machine, "hints", INTERVAL), Store | HintsKept) == []


def test_after_each_interval_the_missing_copies_are_asked_of_the_next_members():
    machine = keeper("x")
    effects = fired(machine, "hints")
    told(machine, "n1", Stored(number(effects), "x"))
    assert sent(fired(machine, "hints", INTERVAL - 1), Store) == []
    second = sent(fired(machine, "hints", INTERVAL), Store)
    assert sent(fired(machine, "hints", 2 * INTERVAL - 1), Store) == []
    third = sent(fired(machine, "hints", 2 * INTERVAL), Store)
    assert sorted(heir for heir, _ in second + third) == ["n3", "n4"]
    assert {store.operation for _, store in second + third} == {number(effects)}


def test_a_hint_that_has_grown_is_not_dropped_but_passed_on_again():
    machine = keeper("x", "y")
    operation = number(fired(machine, "hints"))
    assert passed_on(told(machine, "n1", Store(2, 5, "x", MORE, "n2"))) == []
    assert told_by_all(machine, HEIRS, Stored(operation, "x")) == []
    effects = told_by_all(machine, HEIRS, Stored(operation, "y"))
    assert erased(effects) == ["hint/n2/y"]
    assert {(store.key, store.versions) for _, store in passed_on(effects)} == {("x", join(VALUE, MORE))}


def test_when_all_hints_under_way_have_changed_the_next_ones_go_at_once():
    machine = keeper("x")
    old = number(fired(machine, "hints"))
    assert number(told(machine, "n1", Store(2, 5, "x", MORE, "n2"))) != old


def test_hints_are_passed_on_batch_by_batch():
    keys = [f"k{each}" for each in range(BATCH + 1)]
    machine = keeper(*keys)
    stores = sent(fired(machine, "hints"), Store)
    assert {store.key for _, store in stores} == set(keys[:BATCH])
    effects = [each for heir, store in stores for each in told(machine, heir, Stored(store.operation, store.key))]
    assert [store.key for _, store in sent(effects, Store)] == keys[BATCH:] * 2


# ---------------------------------------------------------------- the members


def held_up():
    """n1, which knows that all gainers hold their ranges, and that n5 keeps hints."""
    machine = server(LEAVING)
    told_by_all(machine, NODES[:4], RangesHeld(2))
    assert timers(told(machine, "n5", HintsKept(2))) == {"settle": (3 * INTERVAL,) * 2}
    return machine


def test_the_end_of_the_move_waits_for_three_intervals_after_the_last_word_of_the_leaving_node():
    machine = held_up()
    effects = fired(machine, "settle", 3 * INTERVAL - 1)
    assert (sent(effects, Prepare), timers(effects)) == ([], {"settle": (1, 1)})
    assert proposed(machine, fired(machine, "settle", 3 * INTERVAL)).members == FOUR


def test_other_changes_do_not_wait_for_the_leaving_node():
    machine = held_up()
    assert "n6" in proposed(machine, asked(machine, AddNode("n6"))).everyone


def test_kept_hints_set_no_timer_while_ranges_still_move():
    machine = server(LEAVING)
    assert told(machine, "n5", HintsKept(2)) == []
    assert fired(machine, "settle") == []

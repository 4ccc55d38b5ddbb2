"""Hinted handoff (Dynamo 4.6)."""

from __future__ import annotations

import pytest
from helpers.ring.quorum_talk import alive, dead, leaving, without
from helpers.ring.server_talk import booted, erased, fired, notes, saves, sent, timers, told
from helpers.ring.values import written

from algorithms.machine import Cell, Effect, Erase, Save, Saved, TimerFired
from algorithms.ring import handoff
from algorithms.ring.handoff import BATCH
from algorithms.ring.hints import Hint, Hints
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import RingIs, Store, Stored
from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import Versions, join

OURS, THEIRS = written("ours", "c1.1"), written("theirs", "c2.1")
SECOND = 1_000_000


def keeper(*keys: str, counted: bool = True, settings: RingSettings = RingSettings()) -> RingMachine:  # noqa: B008
    """n1 with hints for n2, which seems to be dead."""
    cells = tuple(Cell(f"hint/n2/{key}", Hint("n2", key, OURS, counted)) for key in keys)
    machine = booted("n1", saved=Saved(cells), settings=settings)
    dead(machine, "n2")
    return machine


def delivery(effects: list[Effect]) -> Store:
    ((target, store),) = sent(effects, Store)
    assert target == "n2"
    return store


def counts(machine: RingMachine) -> dict[str, int]:
    return {each.target: each.count for each in machine.view().hints}


# ---------------------------------------------------------------- delivery


def test_nothing_is_sent_to_a_target_that_seems_dead() -> None:
    machine = keeper("x")
    effects = fired(machine, "hints")
    assert sent(effects, Store) == []
    assert timers(effects) == {"hints": (500_000, 500_000)}


def test_a_hint_is_sent_when_its_target_returns_and_erased_when_that_has_it() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    store = delivery(fired(machine, "hints"))
    assert (store.key, store.versions, store.hint_for) == ("x", OURS, "")
    assert counts(machine) == {"n2": 1}
    effects = told(machine, "n2", Stored(store.operation, "x"))
    assert erased(effects) == ["hint/n2/x"]
    assert notes(effects) == ["has delivered all its hints to n2"]
    assert counts(machine) == {}


def test_hints_survive_a_restart() -> None:
    assert counts(keeper("x", "y")) == {"n2": 2}


def test_only_its_target_can_confirm_a_hint() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    store = delivery(fired(machine, "hints"))
    assert told(machine, "n3", Stored(store.operation, "x")) == []
    assert told(machine, "n2", Stored(store.operation, "y")) == []
    assert told(machine, "n2", Stored(-1, "x")) == []
    assert counts(machine) == {"n2": 1}


@pytest.mark.parametrize("versions", [OURS, THEIRS])
def test_several_writes_of_a_key_make_one_hint_that_counts_if_one_of_them_did(versions: Versions) -> None:
    machine = keeper("x", counted=False)
    effects = told(machine, "n4", Store(1, 5, "x", versions, "n2"), 9)
    assert saves(effects) == {"hint/n2/x": Hint("n2", "x", join(OURS, versions), counted=True)}
    assert counts(machine) == {"n2": 1}


def test_a_hint_that_has_grown_since_it_was_sent_is_sent_again() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    store = delivery(fired(machine, "hints"))
    told(machine, "n4", Store(1, 5, "x", THEIRS, "n2"))
    effects = told(machine, "n2", Stored(store.operation, "x"))
    assert erased(effects) == []
    again = delivery(effects)
    assert again.versions == join(OURS, THEIRS)
    assert erased(told(machine, "n2", Stored(again.operation, "x"))) == ["hint/n2/x"]


def test_a_duplicate_confirmation_does_not_confirm_a_grown_hint() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    store = delivery(fired(machine, "hints"))
    told(machine, "n4", Store(1, 5, "x", THEIRS, "n2"))
    told(machine, "n2", Stored(store.operation, "x"))
    assert told(machine, "n2", Stored(store.operation, "x")) == []
    assert counts(machine) == {"n2": 1}


def test_a_late_confirmation_does_not_confirm_a_grown_hint() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    early = delivery(fired(machine, "hints"))
    told(machine, "n4", Store(1, 5, "x", THEIRS, "n2"))
    again = delivery(fired(machine, "hints", 60 * SECOND))
    assert (again.operation, again.versions) == (early.operation, OURS)
    effects = told(machine, "n2", Stored(early.operation, "x"))
    assert erased(effects) == []
    assert delivery(effects).versions == join(OURS, THEIRS)


def test_unconfirmed_hints_are_sent_again_after_growing_waits() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    at, times = 0, []
    while at < 40 * SECOND:
        if sent(fired(machine, "hints", at), Store):
            times.append(at // SECOND)
        at += SECOND // 2
    assert times == [0, 1, 3, 7, 11, 15, 19, 23, 27, 31, 35, 39]


def test_an_answer_to_any_copy_confirms_a_hint() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    first = delivery(fired(machine, "hints"))
    fired(machine, "hints", 60 * SECOND)
    assert erased(told(machine, "n2", Stored(first.operation, "x"))) == ["hint/n2/x"]


def test_a_clock_that_is_set_back_does_not_stop_deliveries() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    fired(machine, "hints", 3600 * SECOND)
    fired(machine, "hints", 0)
    assert delivery(fired(machine, "hints", SECOND)).key == "x"


def test_a_target_gets_the_next_hints_when_it_has_confirmed_the_last() -> None:
    keys = [f"k{number:02d}" for number in range(BATCH + 2)]
    machine = keeper(*keys)
    alive(machine, "n2")
    stores = [store for _, store in sent(fired(machine, "hints"), Store)]
    assert [store.key for store in stores] == keys[:BATCH]
    assert sent(fired(machine, "hints"), Store) == []
    for store in stores[:-1]:
        assert sent(told(machine, "n2", Stored(store.operation, store.key)), Store) == []
    rest = told(machine, "n2", Stored(stores[-1].operation, stores[-1].key))
    assert [store.key for _, store in sent(rest, Store)] == keys[BATCH:]


def test_a_delivery_names_the_present_epoch() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    fired(machine, "hints")
    told(machine, "n3", RingIs(leaving("n5")))
    assert delivery(fired(machine, "hints", 60 * SECOND)).epoch == 2


# ---------------------------------------------------------------- hints that cannot be delivered


SHORT = RingSettings(hint_lifetime=SECOND)


def test_a_hint_that_counted_towards_w_never_expires() -> None:
    """It is a replica of an acknowledged write, perhaps the last one."""
    machine = keeper("x", settings=SHORT)
    assert erased(fired(machine, "hints", 1000 * SECOND)) == []
    assert counts(machine) == {"n2": 1}


def test_a_hint_that_never_counted_expires_with_a_note() -> None:
    machine = keeper("x", "y", counted=False, settings=SHORT)
    assert erased(fired(machine, "hints", SECOND)) == []
    effects = fired(machine, "hints", SECOND + 1)
    assert erased(effects) == ["hint/n2/x", "hint/n2/y"]
    assert notes(effects) == ["drops 2 hints for n2: too old by its clock"]


def test_a_clock_that_is_set_forward_makes_no_hint_older() -> None:
    machine = keeper("x", counted=False)
    assert erased(machine.handle(TimerFired("hints"), 14_400 * SECOND)) == []


def test_a_dropped_hint_is_not_sent_again() -> None:
    machine = keeper("x", counted=False, settings=SHORT)
    alive(machine, "n2")
    fired(machine, "hints")
    assert sent(fired(machine, "hints", 60 * SECOND), Store) == []
    told(machine, "n4", Store(1, 5, "x", THEIRS, "n2"), 60 * SECOND)
    assert delivery(fired(machine, "hints", 60 * SECOND)).versions == THEIRS


def test_hints_for_a_node_that_has_left_become_strays() -> None:
    machine = keeper("x")
    told(machine, "n3", RingIs(without("n2")))
    effects = fired(machine, "hints")
    writes = [each for each in effects if isinstance(each, Save | Erase)]
    assert writes == [Save("key/x", OURS), Erase("hint/n2/x", False)]
    assert counts(machine) == {}


def test_a_node_that_is_leaving_still_gets_its_hints() -> None:
    machine = keeper("x")
    told(machine, "n3", RingIs(leaving("n2")))
    alive(machine, "n2")
    assert delivery(fired(machine, "hints")).key == "x"


def test_a_node_that_is_joining_gets_its_hints() -> None:
    machine = booted("n1")
    told(machine, "n4", Store(1, 5, "x", OURS, "n2"))
    assert delivery(fired(machine, "hints")).versions == OURS


# ---------------------------------------------------------------- keeping


def test_a_hint_that_is_known_is_not_saved_again() -> None:
    assert saves(told(keeper("x"), "n4", Store(1, 5, "x", OURS, "n2"))) == {}


@pytest.mark.parametrize("counted", [False, True])
def test_a_write_that_does_not_count_leaves_a_hint_as_counted_as_it_was(counted: bool) -> None:
    state = keeper("x", counted=counted).state
    handoff.keep(state, "n2", "x", THEIRS, counted=False)
    assert state.hints.get("n2", "x") == Hint("n2", "x", join(OURS, THEIRS), counted)


def test_a_hint_is_as_old_as_its_first_write() -> None:
    hints = Hints()
    assert hints.age(50) == 0
    for key, at in (("x", 10), ("y", 20), ("x", 30)):
        hints.put(Hint("n2", key, OURS, counted=False), at)
    assert hints.age(50) == 40
    assert [each.key for each in hints.expired("n2", before=20)] == ["x"]


def test_only_the_cells_of_hints_are_loaded_as_hints() -> None:
    assert counts(booted(saved=Saved((Cell("other", Hint("n2", "x", OURS)), Cell("hint/n2/x", OURS))))) == {}


def test_the_confirmation_of_a_key_that_is_not_in_the_parcel_drops_nothing() -> None:
    machine = keeper("x")
    alive(machine, "n2")
    store = delivery(fired(machine, "hints"))
    told(machine, "n4", Store(1, 5, "y", THEIRS, "n2"))
    assert told(machine, "n2", Stored(store.operation, "y")) == []


def test_a_hint_that_has_expired_leaves_no_empty_parcel_that_would_hold_up_the_next() -> None:
    machine = keeper("x", counted=False, settings=SHORT)
    alive(machine, "n2")
    fired(machine, "hints", 2 * SECOND)
    assert machine.state.hints.parcels == {}

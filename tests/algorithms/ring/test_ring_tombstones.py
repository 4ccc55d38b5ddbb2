"""Tombstones stay for the grace time, and until no older copy is left (Cassandra, gc_grace_seconds)."""

from __future__ import annotations

import pytest
from helpers.ring.postman import EVERYWHERE, LoggedPurpose, Postman, two
from helpers.ring.quorum_talk import HOMES, KEY, OTHER, to, without
from helpers.ring.server_talk import NODES, booted, fired, live_until, notes, sent, timers, told
from helpers.ring.values import deleted, disk, written

from algorithms.machine import Cell, Effect, Erase, Save, Saved, TimerFired
from algorithms.ring.hints import Hint
from algorithms.ring.machine import RingMachine
from algorithms.ring.messages import FetchKeys, MayForget, RingIs, StillKept, Store
from algorithms.ring.settings import RingSettings
from algorithms.ring.storage import Tombstones
from algorithms.ring.tombstones import MAX_KEYS
from algorithms.ring.versions import Versions, join

SECOND = 1_000_000
GRACE = 80 * SECOND
LOOK = GRACE // 8
SETTINGS = RingSettings(virtual_nodes=8, tombstone_grace=GRACE)
OLD = written("x")
GONE = deleted(OLD)
OVER = GRACE + 1


def compared(post: Postman, now: int) -> None:
    """Let n1 and n2 compare all their keys."""
    purpose = LoggedPurpose()
    live_until(post.machines["n1"], now)
    post.begin("n1", "n2", EVERYWHERE, purpose)
    post.deliver_all(now)
    assert purpose.said == ["done"]


def looks(post: Postman, name: str, now: int) -> None:
    """Run two rounds: one asks about old tombstones, the next one drops them."""
    for at in (now, now + LOOK):
        post.fire(name, "tombstones", at)
        post.deliver_all(at)


def forgets(held: Versions, now: int) -> bool:
    """Whether n1, in a ring with n2, has dropped the tombstone by then."""
    post = two({"k": held}, {}, SETTINGS)
    looks(post, "n1", now)
    return not post.held("n1")


# ---------------------------------------------------------------- the grace time


def test_a_tombstone_is_dropped_after_its_grace_time() -> None:
    assert forgets(GONE, OVER)


@pytest.mark.parametrize("now", [0, SECOND, GRACE])
def test_a_tombstone_is_kept_until_then(now: int) -> None:
    assert not forgets(GONE, now)


def test_a_value_is_never_dropped_however_old() -> None:
    assert not forgets(OLD, 10_000 * SECOND)


def test_a_tombstone_stays_as_long_as_a_sibling_with_a_value() -> None:
    """It is all that keeps the deleted sibling from coming back."""
    both = join(GONE, written("y", "c2.1"))
    assert len(both.siblings) == 2
    assert not forgets(both, 10_000 * SECOND)


def test_a_second_delete_restarts_the_grace_time() -> None:
    post = two({"k": GONE}, {}, SETTINGS)
    again = deleted(written("y", "c2.1"), "c2.1", 2)
    told(post.machines["n1"], "n2", Store(1, 5, "k", again), 50 * SECOND)
    looks(post, "n1", OVER)
    assert post.held("n1") == {"k": join(GONE, again)}
    looks(post, "n1", OVER + 50 * SECOND)
    assert post.held("n1") == {}


def test_a_clock_that_is_set_forward_makes_no_tombstone_older() -> None:
    machine = booted("n1", ("n1", "n2"), disk({"k": GONE}), SETTINGS)
    assert sent(machine.handle(TimerFired("tombstones"), 1_000_000 * SECOND), MayForget) == []


def test_the_clock_of_the_deleting_client_does_not_matter() -> None:
    assert forgets(deleted(OLD, at=10_000 * SECOND), OVER)


def test_a_write_after_the_delete_survives_the_tombstone() -> None:
    post = two({"k": GONE}, {}, SETTINGS)
    post.fire("n1", "tombstones", OVER)
    post.deliver_all(OVER)
    told(post.machines["n1"], "n2", Store(1, 5, "k", written("new", "c2.1")), OVER)
    post.fire("n1", "tombstones", OVER + LOOK)
    assert [each.value for each in post.held("n1")["k"].siblings] == [None, "new"]


@pytest.mark.parametrize(
    ("grace", "interval"),
    [(1, 200_000), (2 * SECOND, 250_000), (GRACE, 10 * SECOND), (864_000 * SECOND, 60 * SECOND)],
)
def test_there_are_eight_rounds_in_a_grace_time_within_limits(grace: int, interval: int) -> None:
    machine = booted(settings=RingSettings(tombstone_grace=grace))
    assert timers(fired(machine, "tombstones", SECOND))["tombstones"] == (interval, interval)


# ---------------------------------------------------------------- older copies


def home(*answers: str, machine: RingMachine | None = None) -> RingMachine:
    """A home of the old tombstone `x` has asked, and these nodes have answered that they keep nothing."""
    machine = machine or booted(HOMES[0], saved=disk({KEY: GONE}), settings=RingSettings(tombstone_grace=GRACE))
    asked = sent(fired(machine, "tombstones", OVER), MayForget)
    assert {message.keys for _, message in asked} == {(KEY,)}
    for node in answers:
        told(machine, node, StillKept(asked[0][1].look, (), False), OVER)
    return machine


def erased(effects: list[Effect]) -> bool:
    return Erase(f"key/{KEY}", False) in effects


ELSEWHERE = tuple(node for node in NODES if node not in HOMES)


def test_all_nodes_except_homes_must_have_answered() -> None:
    """A silent node may keep a hint. A home is not down for longer than the grace time."""
    assert not erased(fired(home(*ELSEWHERE[:1]), "tombstones", OVER + LOOK))
    assert not erased(fired(home(*HOMES[1:]), "tombstones", OVER + LOOK))
    effects = fired(home(*ELSEWHERE), "tombstones", OVER + LOOK)
    assert erased(effects)
    assert notes(effects) == ["purges 1 tombstone: the grace period is over"]


def test_a_hint_for_the_key_keeps_the_tombstone() -> None:
    machine = home(ELSEWHERE[0])
    told(machine, ELSEWHERE[1], StillKept(machine.state.tombstones.round, (KEY,), False))
    assert not erased(fired(machine, "tombstones", OVER + LOOK))


def test_a_former_member_is_waited_for_until_it_is_empty() -> None:
    machine = home(*ELSEWHERE)
    told(machine, "n2", RingIs(without(OTHER)))
    left = machine.state.ring
    assert left.departed == (OTHER,)
    fired(machine, "tombstones", OVER + LOOK)
    others = [node for node in ELSEWHERE if node != OTHER]
    for node in others:
        told(machine, node, StillKept(machine.state.tombstones.round, (), False))
    effects = fired(machine, "tombstones", OVER + 2 * LOOK)
    assert not erased(effects)
    assert OTHER in [target for target, _ in sent(effects, MayForget)]
    for node in (*others, OTHER):
        told(machine, node, StillKept(machine.state.tombstones.round, (), True))
    assert erased(fired(machine, "tombstones", OVER + 3 * LOOK))
    assert list(machine.state.tombstones.drained) == [OTHER]


@pytest.mark.parametrize(
    ("name", "cells", "keeps"),
    [
        (OTHER, (), False),
        (OTHER, (Cell(f"hint/{HOMES[1]}/{KEY}", Hint(HOMES[1], KEY, OLD)),), True),
        (OTHER, (Cell(f"key/{KEY}", GONE),), True),
        (HOMES[1], (Cell(f"key/{KEY}", GONE),), False),
        (HOMES[1], (Cell(f"key/{KEY}", OLD),), True),
    ],
    ids=["nothing", "a hint", "a stray", "a home that knows", "a home that does not"],
)
def test_a_node_answers_which_tombstones_it_needs(name: str, cells: tuple[Cell, ...], keeps: bool) -> None:
    machine = booted(name, saved=Saved(cells))
    answer = StillKept(7, (KEY,) if keeps else (), not cells)
    assert sent(told(machine, "n9", MayForget(1, 7, (KEY,))), StillKept) == [("n9", answer)]


# ---------------------------------------------------------------- replicas that were down


def test_a_replica_that_was_down_for_less_learns_of_the_delete() -> None:
    post = two({"k": GONE}, {"k": OLD}, SETTINGS)
    looks(post, "n1", GRACE - LOOK)
    compared(post, GRACE)
    assert post.held("n1") == post.held("n2") == {"k": GONE}


def test_a_replica_that_was_down_for_longer_brings_the_key_back() -> None:
    """This is what happens if the grace time is too short: no node knows any more that the key was deleted."""
    post = two({"k": GONE}, {"k": OLD}, SETTINGS)
    sleeper = post.machines.pop("n2")
    looks(post, "n1", OVER)
    post.fire("n1", "tombstones", 3 * GRACE)
    post.machines["n2"] = sleeper
    compared(post, 3 * GRACE)
    assert post.held("n1") == post.held("n2") == {"k": OLD}


def test_an_old_tombstone_still_replaces_older_versions() -> None:
    post = two({"k": OLD}, {"k": GONE}, SETTINGS)
    compared(post, OVER)
    assert post.held("n1") == post.held("n2") == {"k": GONE}


def test_a_delete_is_on_disk_before_it_is_acknowledged() -> None:
    effects = told(booted("n1", ("n1", "n2"), settings=SETTINGS), "n2", Store(1, 5, "k", GONE), OVER)
    assert Save("key/k", GONE, True) in effects


# ---------------------------------------------------------------- rounds at different times


@pytest.mark.parametrize("reminder", [GONE, OLD])
def test_a_dropped_tombstone_is_not_taken_back(reminder: Versions) -> None:
    post = two({"k": GONE}, {}, SETTINGS)
    looks(post, "n1", OVER)
    for message in (Store(1, 5, "k", reminder), FetchKeys(1, 0, 1, (), ("k",), (reminder,))):
        effects = told(post.machines["n1"], "n2", message, OVER + LOOK)
        assert [type(each).__name__ for each in effects] == ["Send"]
    assert post.held("n1") == {}


def test_replicas_with_rounds_at_different_times_all_drop_the_tombstone() -> None:
    """Each has a round every 10 s, one 5 s after the other, and they compare in between."""
    post = two({"k": GONE}, {"k": GONE}, SETTINGS)
    for second in range(120):
        now = second * SECOND
        if second % 10 == 0:
            post.fire("n1", "tombstones", now)
        if second % 10 == 5:
            post.fire("n2", "tombstones", now)
        compared(post, now)
    assert post.held("n1") == post.held("n2") == {}


# ---------------------------------------------------------------- questions and answers


def test_only_a_home_asks_and_it_asks_all_other_nodes() -> None:
    for name, asked in ((OTHER, []), (HOMES[0], [each for each in NODES if each != HOMES[0]])):
        machine = booted(name, saved=disk({KEY: GONE}), settings=RingSettings(tombstone_grace=0))
        assert to(fired(machine, "tombstones", 1), MayForget) == asked


@pytest.mark.parametrize(
    "change",
    [Store(1, 5, KEY, deleted(GONE, counter=3)), Store(1, 5, KEY, written("y", "c2.1")), Store(1, 5, KEY, OLD, OTHER)],
    ids=["another delete", "a write", "a hint"],
)
def test_a_tombstone_stays_if_something_came_for_its_key_since_the_question(change: Store) -> None:
    machine = home(*ELSEWHERE)
    told(machine, "n1", change, OVER)
    assert not erased(fired(machine, "tombstones", OVER + LOOK))


def test_a_home_that_answers_may_object_too() -> None:
    machine = home(*ELSEWHERE)
    told(machine, HOMES[1], StillKept(machine.state.tombstones.round, (KEY,), False))
    assert not erased(fired(machine, "tombstones", OVER + LOOK))


def test_a_former_member_is_asked_until_it_is_empty_and_again_in_each_epoch() -> None:
    machine = home()
    told(machine, "n2", RingIs(without(OTHER)), OVER)
    for is_empty in (False, True):
        told(machine, OTHER, StillKept(machine.state.tombstones.round, (), is_empty), OVER)
        assert (OTHER in to(fired(machine, "tombstones", OVER), MayForget)) != is_empty
    told(machine, "n2", RingIs(without(OTHER, epoch=4)), OVER)
    assert OTHER in to(fired(machine, "tombstones", OVER), MayForget)


@pytest.mark.parametrize("cells", [(), (Cell("key/y", OLD),), (Cell("hint/n2/y", Hint("n2", "y", OLD)),)])
def test_a_node_is_empty_only_without_keys_and_hints(cells: tuple[Cell, ...]) -> None:
    effects = told(booted(saved=Saved(cells)), "n2", MayForget(1, 8, (KEY,)))
    assert sent(effects, StillKept) == [("n2", StillKept(8, (), holds_nothing=not cells))]


def test_tombstones_that_cannot_go_make_room_in_the_next_question() -> None:
    keys = [f"k{number}" for number in range(MAX_KEYS + 1)]
    machine = booted(
        nodes=("n1", "n2"), saved=disk(dict.fromkeys(keys, GONE)), settings=RingSettings(tombstone_grace=0)
    )
    [(_, first)] = sent(fired(machine, "tombstones", 1), MayForget)
    assert first.keys == tuple(keys[:-1])
    told(machine, "n2", StillKept(first.look, first.keys, False), 1)
    [(_, second)] = sent(fired(machine, "tombstones", 1), MayForget)
    assert second.keys[0] == keys[-1]


def test_a_forgotten_key_refuses_only_what_was_deleted_and_only_until_its_time_is_over() -> None:
    tombstones = Tombstones()
    tombstones.forget(KEY, GONE, until=10)
    tombstones.expire(9)
    assert tombstones.forgotten() == {KEY: GONE.clock}
    assert tombstones.has_forgotten(KEY, OLD)
    assert not tombstones.has_forgotten(KEY, join(OLD, written("y", "c2.1")))
    assert not tombstones.has_forgotten("other", OLD)
    tombstones.expire(10)
    assert not tombstones.has_forgotten(KEY, OLD)


def test_a_key_that_was_written_again_takes_a_forgotten_delete_into_its_clock() -> None:
    state = booted().state
    state.tombstones.forget(KEY, GONE, until=10)
    assert not state.join(KEY, GONE)
    assert state.join(KEY, written("y", "c2.1"))
    assert state.join(KEY, GONE)

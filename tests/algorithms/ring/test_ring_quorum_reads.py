"""Reads with quorums, and read repair (Dynamo 4.5, 5)."""

from __future__ import annotations

import pytest
from helpers.ring.quorum_talk import (
    BLOCKING,
    COORDINATOR,
    FIRST,
    HOMES,
    KEY,
    NEW,
    OTHER,
    SECOND,
    STRICT,
    THIRD,
    coordinator,
    dead,
    has_it,
    holds,
    leaving,
    number,
    read,
    response,
    silence,
    to,
    without,
)
from helpers.ring.server_talk import explained, notes, saves, sent, timers, told
from helpers.ring.values import deleted, written

from algorithms.machine import CancelTimer, Effect, Send
from algorithms.ring import rules
from algorithms.ring.commands import Quorum
from algorithms.ring.messages import Fetch, Fetched, RingIs, RingResponse, Store
from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import NOTHING, join

OLD = written("old")
OURS, THEIRS = written("ours", "c1.1"), written("theirs", "c2.1")
BOTH = join(OURS, THEIRS)


def is_told(effects: list[Effect]) -> bool:
    return bool(sent(effects, RingResponse))


# ---------------------------------------------------------------- quorums: 4.5


def test_a_read_asks_all_owners_whatever_r_is() -> None:
    effects = read(coordinator(), Quorum(r=1))
    assert sent(effects, Fetch) == [(home, Fetch(1, number(effects), KEY, 3)) for home in HOMES]


def test_a_fetch_does_not_wait_for_the_coordinators_disk() -> None:
    assert all(each.at_once for each in read(coordinator()) if isinstance(each, Send))


def test_a_client_has_its_answer_when_r_replicas_have_answered_and_not_before() -> None:
    machine = coordinator()
    operation = number(read(machine))
    assert not is_told(holds(machine, THIRD, operation, OLD))
    said = response(holds(machine, FIRST, operation, OLD))
    assert (said.status, said.versions) == ("ok", OLD)


def test_the_newest_version_is_the_answer() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert response(holds(machine, SECOND, operation, NEW)).versions == NEW


def test_an_answer_without_versions_counts() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, NOTHING)
    assert response(holds(machine, SECOND, operation, NOTHING)).versions == NOTHING


def test_concurrent_versions_are_returned_together() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OURS)
    effects = holds(machine, SECOND, operation, THEIRS)
    assert response(effects).versions == BOTH
    assert (
        notes(effects)[0]
        == f"completes a read of x with responses from {FIRST} and {SECOND}, and finds 2 conflicting versions"
    )


def test_with_last_write_wins_only_the_latest_version_is_returned() -> None:
    machine = coordinator(RingSettings(conflicts="last_write_wins"))
    operation = number(read(machine))
    holds(machine, FIRST, operation, written("late", "c1.1", at=9))
    said = response(holds(machine, SECOND, operation, written("early", "c2.1", at=8)))
    assert [each.value for each in said.versions.siblings] == ["late"]


def test_a_tombstone_is_returned_because_the_next_write_must_replace_it() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert response(holds(machine, SECOND, operation, deleted(OLD))).versions == deleted(OLD)


def test_one_replicas_answer_counts_once() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert not is_told(holds(machine, FIRST, operation, OLD))


@pytest.mark.parametrize(
    ("quorum", "reason"),
    [
        (Quorum(n=6), "N is 6, but the ring has only 5 nodes"),
        (Quorum(r=4), "R is 4, but N is only 3"),
        (Quorum(r=-1), "R must be at least 1, not -1"),
    ],
)
def test_an_impossible_quorum_is_refused_with_a_reason(quorum: Quorum, reason: str) -> None:
    effects = read(coordinator(), quorum)
    assert (response(effects).status, response(effects).reason) == ("refused", reason)
    assert sent(effects, Fetch) == []


# ---------------------------------------------------------------- no quorum


def test_a_read_without_a_quorum_in_time_has_failed() -> None:
    machine = coordinator(STRICT)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert timers(silence(machine, operation)) == {f"op {operation}": (400_000, 400_000)}
    said = response(silence(machine, operation, 500_000))
    assert (said.status, said.versions) == ("refused", NOTHING)
    assert said.reason == "ReadTimeoutException: 1 of 2 replicas answered"


def test_a_strict_read_with_too_few_live_owners_is_refused() -> None:
    machine = coordinator(STRICT)
    dead(machine, FIRST, SECOND)
    effects = read(machine)
    assert response(effects).reason == "UnavailableException: 2 replicas required, 1 alive"
    assert sent(effects, Fetch) == []


def test_a_strict_read_asks_dead_owners_when_the_others_are_silent() -> None:
    machine = coordinator(STRICT)
    dead(machine, SECOND)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert to(silence(machine, operation), Fetch) == [SECOND]
    assert response(holds(machine, SECOND, operation, OLD)).status == "ok"


# ---------------------------------------------------------------- sloppy quorums: 4.6


def test_a_sloppy_read_asks_the_first_n_live_nodes() -> None:
    machine = coordinator()
    dead(machine, FIRST)
    effects = read(machine)
    assert sorted(to(effects, Fetch)) == sorted((SECOND, THIRD, COORDINATOR))
    holds(machine, COORDINATOR, number(effects), NEW)
    assert response(holds(machine, THIRD, number(effects), OLD)).versions == NEW


def test_a_strict_read_asks_only_owners() -> None:
    machine = coordinator(STRICT)
    dead(machine, FIRST)
    assert to(read(machine), Fetch) == [SECOND, THIRD]


def test_a_stand_in_is_asked_for_each_missing_answer() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert to(silence(machine, operation), Fetch) == [COORDINATOR]
    assert response(holds(machine, COORDINATOR, operation, NEW)).versions == NEW


def test_after_the_answer_no_stand_in_is_asked() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    holds(machine, SECOND, operation, OLD)
    assert sent(silence(machine, operation), Fetch) == []


def test_an_owner_and_its_stand_in_count_once_in_a_read() -> None:
    machine = coordinator()
    operation = number(read(machine, Quorum(r=3)))
    holds(machine, FIRST, operation, OLD)
    assert to(silence(machine, operation), Fetch) == [COORDINATOR, OTHER]
    holds(machine, COORDINATOR, operation, OLD)
    assert not is_told(holds(machine, SECOND, operation, OLD))
    assert is_told(holds(machine, THIRD, operation, OLD))


# ---------------------------------------------------------------- read repair: 5


def test_a_replica_with_older_versions_is_repaired_at_once() -> None:
    """The third owner may be down, and the next read may ask just these two."""
    machine = coordinator()
    operation = number(read(machine))
    assert sent(holds(machine, FIRST, operation, OLD), Store) == []
    effects = holds(machine, SECOND, operation, NEW)
    assert is_told(effects)
    assert [(target, store.versions) for target, store in sent(effects, Store)] == [(FIRST, NEW)]
    assert notes(effects)[1:] == [f"starts a read repair of x on {FIRST}"]
    assert sent(holds(machine, THIRD, operation, NEW), Store) == []
    assert machine.view().read_repairs == 1


def test_a_late_answer_with_newer_versions_repairs_the_earlier_replicas() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    holds(machine, SECOND, operation, OLD)
    effects = holds(machine, THIRD, operation, NEW)
    assert [(target, store.versions) for target, store in sent(effects, Store)] == [(FIRST, NEW), (SECOND, NEW)]


def test_repair_brings_siblings_to_both_replicas() -> None:
    machine = coordinator(RingSettings(n=2, r=2, w=1))
    operation = number(read(machine))
    holds(machine, FIRST, operation, OURS)
    effects = holds(machine, SECOND, operation, THEIRS)
    assert [(target, store.versions) for target, store in sent(effects, Store)] == [(FIRST, BOTH), (SECOND, BOTH)]


def test_a_late_replica_is_repaired_after_the_client_has_its_answer() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, NEW)
    holds(machine, SECOND, operation, NEW)
    effects = holds(machine, THIRD, operation, NOTHING)
    assert to(effects, Store) == [THIRD]
    assert CancelTimer(f"op {operation}") in effects


def test_a_read_without_a_quorum_repairs_the_replicas_that_answered() -> None:
    machine = coordinator(STRICT)
    operation = number(read(machine, Quorum(r=3)))
    holds(machine, FIRST, operation, NEW)
    holds(machine, SECOND, operation, OLD)
    silence(machine, operation)
    assert to(silence(machine, operation, 500_000), Store) == [SECOND]
    assert not machine.state.operations


def test_equal_replicas_are_not_repaired() -> None:
    machine = coordinator()
    operation = number(read(machine))
    for home in HOMES:
        effects = holds(machine, home, operation, NEW)
        assert (sent(effects, Store), saves(effects)) == ([], {})


def test_the_answer_does_not_wait_for_a_repair() -> None:
    machine = coordinator()
    operation = number(read(machine))
    for home, versions in zip(HOMES, (OLD, NEW, NEW), strict=True):
        holds(machine, home, operation, versions)
    assert operation not in machine.state.operations
    assert has_it(machine, FIRST, operation) == []


def test_a_blocking_repair_is_on_disk_before_the_answer() -> None:
    machine = coordinator(BLOCKING)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    effects = holds(machine, SECOND, operation, NEW)
    assert (is_told(effects), to(effects, Store)) == (False, [FIRST])
    assert response(has_it(machine, FIRST, operation)).versions == NEW


def test_another_owner_with_the_same_versions_completes_a_blocking_repair() -> None:
    machine = coordinator(BLOCKING)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    holds(machine, SECOND, operation, NEW)
    assert response(holds(machine, THIRD, operation, NEW)).versions == NEW


@pytest.mark.parametrize("was_confirmed", [False, True], ids=["late", "duplicated"])
def test_the_acknowledgement_of_an_earlier_repair_does_not_confirm_a_later_one(was_confirmed: bool) -> None:
    machine = coordinator(BLOCKING)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OURS)
    holds(machine, SECOND, operation, THEIRS)
    if was_confirmed:
        has_it(machine, SECOND, operation)
    third = written("third", "c3.1")
    everything = join(BOTH, third)
    assert to(holds(machine, THIRD, operation, third), Store) == [FIRST, SECOND, THIRD]
    has_it(machine, THIRD, operation)
    effects = has_it(machine, SECOND, operation)
    assert (is_told(effects), to(effects, Fetch)) == (False, [SECOND])
    assert not is_told(holds(machine, SECOND, operation, BOTH))
    assert to(has_it(machine, SECOND, operation), Fetch) == [SECOND]
    assert response(holds(machine, SECOND, operation, everything)).versions == everything


def test_a_blocking_repair_without_confirmation_fails_the_read() -> None:
    machine = coordinator(BLOCKING)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    holds(machine, SECOND, operation, NEW)
    silence(machine, operation)
    said = response(silence(machine, operation, 500_000))
    assert (said.status, said.reason) == (
        "refused",
        "ReadTimeoutException: too few replicas acknowledged the read repair",
    )


def test_a_stand_in_is_not_repaired() -> None:
    machine = coordinator()
    dead(machine, FIRST)
    operation = number(read(machine))
    holds(machine, SECOND, operation, NEW)
    holds(machine, THIRD, operation, NEW)
    assert sent(holds(machine, COORDINATOR, operation, OLD), Store) == []


@pytest.mark.parametrize("is_on", [False, True])
def test_read_repair_can_be_switched_off(is_on: bool) -> None:
    machine = coordinator(RingSettings(read_repair=is_on))
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert to(holds(machine, SECOND, operation, NEW), Store) == [FIRST] * is_on


# ---------------------------------------------------------------- while ranges move, and epochs


@pytest.mark.parametrize("settings", [STRICT, RingSettings()])
def test_while_ranges_move_a_read_needs_the_next_owners_too(settings: RingSettings) -> None:
    """They may own the key already, and a write may have been acknowledged by them alone."""
    machine = coordinator(settings, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    effects = read(machine, Quorum(r=1))
    assert to(effects, Fetch) == [*HOMES, COORDINATOR]
    assert not is_told(holds(machine, FIRST, number(effects), OLD))
    assert response(holds(machine, COORDINATOR, number(effects), NOTHING)).versions == OLD


def test_one_answer_can_count_for_both_sets_of_owners() -> None:
    machine = coordinator(STRICT, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(read(machine, Quorum(r=1)))
    assert is_told(holds(machine, SECOND, operation, OLD))


def test_a_strict_read_fails_if_too_few_next_owners_answer() -> None:
    machine = coordinator(STRICT, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(read(machine, Quorum(r=1)))
    holds(machine, FIRST, operation, OLD)
    silence(machine, operation)
    reason = response(silence(machine, operation, 500_000)).reason
    assert reason == "ReadTimeoutException: too few of the key's next owners answered"


def test_a_sloppy_read_waits_for_the_next_owners_only_for_a_while() -> None:
    machine = coordinator(name=OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(read(machine, Quorum(r=1)))
    holds(machine, FIRST, operation, OLD)
    assert response(silence(machine, operation)).versions == OLD


def test_a_sloppy_read_does_not_wait_for_next_owners_that_seem_dead() -> None:
    machine = coordinator(name=OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    dead(machine, SECOND, THIRD, COORDINATOR)
    assert is_told(holds(machine, FIRST, number(read(machine, Quorum(r=1))), OLD))


def test_a_new_epoch_restarts_a_read_and_earlier_answers_do_not_count() -> None:
    machine = coordinator()
    old = number(read(machine))
    holds(machine, FIRST, old, OLD)
    effects = told(machine, "n1", RingIs(without(FIRST)))
    new = number(effects)
    assert to(effects, Fetch) == list(machine.state.preference_list(KEY))
    assert not is_told(holds(machine, SECOND, old, OLD))
    assert not is_told(holds(machine, SECOND, new, OLD))
    assert is_told(holds(machine, THIRD, new, OLD))


def test_an_answered_read_ends_with_its_epoch() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    holds(machine, SECOND, operation, OLD)
    assert sent(told(machine, "n1", RingIs(without(FIRST))), Fetch) == []
    assert not machine.state.operations


def test_while_ranges_move_a_blocking_read_needs_r_copies_among_the_next_owners_too() -> None:
    machine = coordinator(BLOCKING, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(read(machine))
    holds(machine, FIRST, operation, NEW)
    holds(machine, SECOND, operation, NEW)
    effects = holds(machine, COORDINATOR, operation, NOTHING)
    assert (is_told(effects), to(effects, Store)) == (False, [COORDINATOR])
    assert response(has_it(machine, COORDINATOR, operation)).versions == NEW


def test_a_next_owner_is_not_repaired_unless_the_read_blocks() -> None:
    machine = coordinator(name=OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(read(machine))
    holds(machine, COORDINATOR, operation, NOTHING)
    holds(machine, FIRST, operation, NEW)
    assert to(holds(machine, SECOND, operation, NEW), Store) == []


def test_a_sloppy_read_still_asks_the_next_owners_if_just_r_of_them_are_alive() -> None:
    machine = coordinator(name=OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    dead(machine, THIRD)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    assert not is_told(holds(machine, SECOND, operation, OLD))
    assert is_told(holds(machine, COORDINATOR, operation, OLD))


def test_a_strict_read_in_a_new_epoch_needs_next_owners_even_if_they_seem_dead() -> None:
    machine = coordinator(STRICT, OTHER)
    read(machine)
    dead(machine, THIRD, COORDINATOR)
    operation = number(told(machine, "n1", RingIs(leaving(FIRST))))
    holds(machine, FIRST, operation, OLD)
    assert not is_told(holds(machine, SECOND, operation, OLD))


@pytest.mark.parametrize(("quorum", "narrowest"), [(Quorum(r=1), 3), (Quorum(r=3), 1), (Quorum(n=2, r=2), 1)])
def test_a_fetch_names_the_smallest_w_whose_writes_it_must_find(quorum: Quorum, narrowest: int) -> None:
    assert {each.narrowest for _, each in sent(read(coordinator(), quorum), Fetch)} == {narrowest}


def test_a_read_is_noted_with_its_replicas_and_as_having_siblings_only_if_it_has_two() -> None:
    for other, rule, count in ((OLD, rules.READ, 1), (written("other", "c9.1"), rules.READ_SIBLINGS, 2)):
        machine = coordinator()
        operation = number(read(machine))
        holds(machine, THIRD, operation, OLD)
        effects = holds(machine, FIRST, operation, other)
        assert explained(effects, rule) == [{"key": KEY, "owners": (THIRD, FIRST), "count": count}]


def test_a_read_ends_with_the_last_answer_and_is_answered_once() -> None:
    machine = coordinator()
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    holds(machine, SECOND, operation, OLD)
    assert machine.view().coordinating == 1
    assert not is_told(holds(machine, THIRD, operation, OLD))
    assert machine.view().coordinating == 0


def test_a_blocking_read_goes_on_when_all_have_answered_but_none_is_repaired_yet() -> None:
    machine = coordinator(BLOCKING)
    operation = number(read(machine))
    for home, versions in zip(HOMES, (NEW, NOTHING, NOTHING), strict=True):
        holds(machine, home, operation, versions)
    assert has_it(machine, FIRST, operation) == []
    assert response(has_it(machine, THIRD, operation)).versions == NEW
    assert machine.view().read_repairs == 2


def test_a_blocking_read_repairs_even_if_read_repair_is_off() -> None:
    machine = coordinator(RingSettings(read_repair=False, blocking_read_repair=True))
    operation = number(read(machine))
    holds(machine, FIRST, operation, NEW)
    assert to(holds(machine, SECOND, operation, NOTHING), Store) == [SECOND]


def test_a_replica_that_was_repaired_only_once_is_believed_although_another_was_repaired_twice() -> None:
    machine = coordinator(BLOCKING)
    operation = number(read(machine))
    holds(machine, FIRST, operation, OLD)
    holds(machine, SECOND, operation, NOTHING)
    holds(machine, THIRD, operation, NEW)
    assert response(has_it(machine, FIRST, operation)).versions == join(OLD, NEW)


def test_a_dead_node_does_not_stand_in_for_a_read_and_nobody_is_asked_twice() -> None:
    machine = coordinator(name=OTHER)
    dead(machine, FIRST, COORDINATOR)
    assert to(read(machine), Fetch) == [OTHER, SECOND, THIRD]
    machine = coordinator(name=OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    assert to(silence(machine, number(read(machine))), Fetch) == [OTHER]


def test_a_sloppy_read_has_stand_ins_even_without_hinted_handoff() -> None:
    machine = coordinator(RingSettings(hinted_handoff=False))
    dead(machine, FIRST, SECOND)
    assert to(read(machine), Fetch) == [COORDINATOR, OTHER, THIRD]


@pytest.mark.parametrize(
    ("settings", "name", "stores"), [(BLOCKING, FIRST, True), (BLOCKING, OTHER, False), (STRICT, FIRST, False)]
)
def test_a_home_stores_a_hinted_write_before_a_blocking_read_counts_it(
    settings: RingSettings, name: str, stores: bool
) -> None:
    machine = coordinator(settings, name)
    told(machine, "n1", Store(1, 5, KEY, NEW, SECOND))
    effects = told(machine, "n1", Fetch(1, 6, KEY, 2))
    assert saves(effects) == ({f"key/{KEY}": NEW} if stores else {})
    assert effects[-1].message == Fetched(6, KEY, NEW)


def test_a_duplicate_read_is_not_carried_out_twice() -> None:
    machine = coordinator()
    assert sent(read(machine), Fetch)
    assert read(machine) == []


def test_once_the_client_has_its_answer_a_replica_that_was_repaired_twice_is_not_read_again() -> None:
    machine = coordinator()
    operation = number(read(machine, Quorum(n=5)))
    for home, versions in zip(HOMES, (NOTHING, OLD, NEW), strict=True):
        holds(machine, home, operation, versions)
    assert has_it(machine, FIRST, operation) == has_it(machine, FIRST, operation) == []


def test_the_second_acknowledgement_of_a_repair_changes_nothing() -> None:
    machine = coordinator(BLOCKING)
    operation = number(read(machine, Quorum(r=3)))
    for home, versions in zip(HOMES, (NEW, NOTHING, NOTHING), strict=True):
        holds(machine, home, operation, versions)
    assert has_it(machine, SECOND, operation) == has_it(machine, SECOND, operation) == []
    assert is_told(has_it(machine, THIRD, operation))

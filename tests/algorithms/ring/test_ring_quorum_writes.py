"""Writes with quorums, and hints for silent owners (Dynamo 4.5, 4.6)."""

from __future__ import annotations

import pytest
from helpers.ring.quorum_talk import (
    AS_SET,
    CONTEXT,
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
    leaving,
    number,
    read,
    response,
    silence,
    to,
    write,
)
from helpers.ring.server_talk import booted, explained, notes, saves, sent, timers, told

from algorithms.machine import CancelTimer, Effect, Received, Send
from algorithms.ring import rules
from algorithms.ring.commands import Quorum
from algorithms.ring.hints import Hint
from algorithms.ring.messages import Fetch, ReadRequest, RingIs, RingResponse, Store, Stored
from algorithms.ring.settings import RingSettings
from algorithms.ring.table import Ring
from algorithms.ring.versions import Versions


def is_told(effects: list[Effect]) -> bool:
    return bool(sent(effects, RingResponse))


# ---------------------------------------------------------------- quorums: 4.5


def test_a_write_goes_to_every_node_of_the_preference_list() -> None:
    machine = coordinator()
    effects = write(machine)
    operation = number(effects)
    assert sent(effects, Store) == [(home, Store(1, operation, KEY, NEW)) for home in HOMES]
    assert timers(effects) == {f"op {operation}": (100_000, 100_000)}


def test_a_write_is_acknowledged_when_w_replicas_have_it_and_not_before() -> None:
    machine = coordinator()
    operation = number(write(machine))
    assert not is_told(has_it(machine, THIRD, operation))
    told_now = response(has_it(machine, FIRST, operation))
    assert (told_now.status, told_now.versions) == ("ok", Versions(NEW.clock))


def test_the_answer_to_a_write_has_its_clock() -> None:
    assert NEW.clock != CONTEXT
    machine = coordinator()
    operation = number(write(machine, Quorum(w=1)))
    assert response(has_it(machine, FIRST, operation)).versions.clock == NEW.clock


def test_a_write_is_acknowledged_and_noted_once() -> None:
    machine = coordinator()
    operation = number(write(machine))
    has_it(machine, FIRST, operation)
    assert notes(has_it(machine, SECOND, operation)) == [
        f"completes a write of x, acknowledged by {FIRST} and {SECOND}"
    ]
    last = has_it(machine, THIRD, operation)
    assert not is_told(last)
    assert notes(last) == []


def test_a_write_ends_when_all_replicas_have_it() -> None:
    machine = coordinator()
    operation = number(write(machine))
    for home in HOMES[:2]:
        has_it(machine, home, operation)
    assert machine.state.operations
    assert CancelTimer(f"op {operation}") in has_it(machine, THIRD, operation)
    assert not machine.state.operations


def test_duplicate_acknowledgements_count_once() -> None:
    machine = coordinator()
    operation = number(write(machine))
    assert not is_told(has_it(machine, FIRST, operation))
    assert not is_told(has_it(machine, FIRST, operation))


def test_an_acknowledgement_from_an_unrelated_node_does_not_count() -> None:
    machine = coordinator()
    operation = number(write(machine))
    has_it(machine, FIRST, operation)
    assert not is_told(has_it(machine, OTHER, operation))


def test_a_coordinator_that_is_a_replica_waits_for_its_own_disk() -> None:
    machine = coordinator(name=FIRST)
    effects = write(machine)
    store = dict(sent(effects, Store))[FIRST]
    kept = told(machine, FIRST, store)
    assert list(saves(kept)) == ["key/x"]
    assert sent(kept, Stored) == [(FIRST, Stored(store.operation, KEY))]
    assert not any(isinstance(each, Send) and each.at_once for each in kept)


def test_w_of_one_request_counts_for_that_request() -> None:
    machine = coordinator()
    operation = number(write(machine, Quorum(w=3)))
    has_it(machine, FIRST, operation)
    assert not is_told(has_it(machine, SECOND, operation))
    assert response(has_it(machine, THIRD, operation)).status == "ok"


def test_n_of_one_request_is_how_many_nodes_are_asked() -> None:
    assert to(write(coordinator(), Quorum(n=1, w=1)), Store) == [FIRST]
    assert len(to(write(coordinator(), Quorum(n=5)), Store)) == 5


@pytest.mark.parametrize(
    ("quorum", "reason"),
    [
        (Quorum(n=6), "N is 6, but the ring has only 5 nodes"),
        (Quorum(w=4), "W is 4, but N is only 3"),
        (Quorum(n=1), "W is 2, but N is only 1"),
        (Quorum(n=-1), "N must be at least 1, not -1"),
        (Quorum(w=-1), "W must be at least 1, not -1"),
    ],
)
def test_an_impossible_quorum_is_refused_with_a_reason(quorum: Quorum, reason: str) -> None:
    effects = write(coordinator(), quorum)
    assert (response(effects).status, response(effects).reason) == ("refused", reason)
    assert sent(effects, Store) == []


# ---------------------------------------------------------------- no quorum


def test_a_write_without_a_quorum_in_time_is_uncertain() -> None:
    machine = coordinator(RingSettings(hinted_handoff=False))
    operation = number(write(machine))
    has_it(machine, FIRST, operation)
    assert timers(silence(machine, operation)) == {f"op {operation}": (400_000, 400_000)}
    said = response(silence(machine, operation, 500_000))
    assert said.status == "uncertain"
    assert said.reason == "WriteTimeoutException: 1 of 2 replicas acknowledged"


def test_a_clock_that_is_set_back_does_not_make_a_client_wait() -> None:
    machine = coordinator(STRICT)
    operation = number(write(machine, now=10_000_000))
    assert timers(silence(machine, operation, 2_000_000)) == {f"op {operation}": (500_000, 500_000)}
    assert response(silence(machine, operation, 2_500_000)).status == "uncertain"


def test_a_clock_that_is_set_forward_does_not_end_an_operation() -> None:
    machine = coordinator(STRICT)
    operation = number(write(machine))
    machine.handle(Received("n2", Stored(-1, KEY)), 14_400_000_000)  # a word about nothing, four hours later
    assert not is_told(silence(machine, operation, 14_400_100_000))


def test_an_uncertain_write_leaves_hints_for_the_silent_owners() -> None:
    machine = coordinator(STRICT)
    operation = number(write(machine))
    has_it(machine, FIRST, operation)
    kept = {**saves(silence(machine, operation)), **saves(silence(machine, operation, 500_000))}
    assert list(kept) == [f"hint/{SECOND}/x", f"hint/{THIRD}/x"]


def test_a_strict_write_with_too_few_live_owners_is_refused_before_anything_is_sent() -> None:
    machine = coordinator(STRICT)
    dead(machine, FIRST, THIRD)
    effects = write(machine)
    assert response(effects).status == "refused"
    assert response(effects).reason == "UnavailableException: 2 replicas required, 1 alive"
    assert sent(effects, Store) == []
    assert saves(effects) == {}
    assert not machine.state.operations


def test_a_sloppy_write_with_too_few_live_nodes_is_refused() -> None:
    machine = coordinator()
    dead(machine, *HOMES, OTHER)
    assert response(write(machine)).reason == "UnavailableException: 2 replicas required, 1 alive"


def test_without_hinted_handoff_there_are_no_stand_ins() -> None:
    machine = coordinator(RingSettings(hinted_handoff=False))
    dead(machine, FIRST, THIRD)
    assert response(write(machine)).status == "refused"


# ---------------------------------------------------------------- sloppy quorums and hints: 4.6


def test_the_next_node_on_the_ring_stands_in_for_a_dead_owner() -> None:
    machine = coordinator()
    dead(machine, SECOND)
    effects = write(machine)
    assert to(effects, Store) == [FIRST, COORDINATOR, THIRD]
    assert dict(sent(effects, Store))[COORDINATOR].hint_for == SECOND
    assert notes(effects) == [
        f"stands in for the owner {SECOND}, which is unresponsive, and stores the write of x as a hint"
    ]


def test_a_stand_ins_acknowledgement_counts_for_its_owner() -> None:
    machine = coordinator()
    dead(machine, SECOND, THIRD)
    effects = write(machine)
    assert {target: store.hint_for for target, store in sent(effects, Store)} == {
        FIRST: "",
        COORDINATOR: SECOND,
        OTHER: THIRD,
    }
    has_it(machine, COORDINATOR, number(effects))
    assert response(has_it(machine, OTHER, number(effects))).status == "ok"


def test_an_owner_and_its_stand_in_count_once_in_a_write() -> None:
    machine = coordinator()
    operation = number(write(machine, Quorum(w=2)))
    (stand_in, _) = to(silence(machine, operation), Store)[:2]
    home = machine.state.operations[operation].stand_ins[stand_in]
    assert not is_told(has_it(machine, stand_in, operation))
    assert not is_told(has_it(machine, home, operation))


def test_a_silent_owner_gets_a_stand_in_after_a_while() -> None:
    machine = coordinator()
    operation = number(write(machine, Quorum(w=3)))
    has_it(machine, FIRST, operation)
    has_it(machine, SECOND, operation)
    effects = silence(machine, operation)
    assert sent(effects, Store) == [(COORDINATOR, Store(1, operation, KEY, NEW, THIRD))]
    assert response(has_it(machine, COORDINATOR, operation)).status == "ok"


def test_an_acknowledged_write_leaves_a_hint_for_a_silent_owner() -> None:
    machine = coordinator()
    operation = number(write(machine, now=5))
    has_it(machine, FIRST, operation)
    has_it(machine, SECOND, operation)
    effects = silence(machine, operation, 100_005)
    assert saves(effects) == {f"hint/{THIRD}/x": Hint(THIRD, KEY, NEW, counted=False)}
    assert notes(effects) == [f"stores the write of x as a hint, because the owner {THIRD} is unresponsive"]
    assert not machine.state.operations


def test_the_coordinator_keeps_no_hint_if_a_stand_in_has_one() -> None:
    machine = coordinator()
    dead(machine, SECOND)
    operation = number(write(machine, Quorum(w=1)))
    has_it(machine, COORDINATOR, operation)
    assert saves(silence(machine, operation)).keys() == {f"hint/{FIRST}/x", f"hint/{THIRD}/x"}


def test_no_hint_is_kept_for_a_silent_owner_whose_stand_in_has_the_write() -> None:
    machine = coordinator()
    operation = number(write(machine, Quorum(w=3)))
    has_it(machine, FIRST, operation)
    has_it(machine, SECOND, operation)
    silence(machine, operation)
    has_it(machine, COORDINATOR, operation)
    assert saves(silence(machine, operation, 500_000)) == {}


def test_a_coordinator_whose_own_disk_is_slow_keeps_no_hint_for_itself() -> None:
    machine = coordinator(STRICT, FIRST)
    operation = number(write(machine))
    has_it(machine, SECOND, operation)
    has_it(machine, THIRD, operation)
    assert saves(silence(machine, operation)) == {}


def test_a_strict_write_has_no_stand_ins_and_the_coordinators_hint_does_not_count() -> None:
    machine = coordinator(STRICT)
    dead(machine, SECOND)
    effects = write(machine)
    assert to(effects, Store) == [FIRST, THIRD]
    assert list(saves(effects)) == [f"hint/{SECOND}/x"]
    assert not is_told(has_it(machine, FIRST, number(effects)))
    assert response(has_it(machine, THIRD, number(effects))).status == "ok"


def test_without_a_possible_stand_in_the_coordinator_keeps_a_hint_that_does_not_count() -> None:
    machine = coordinator()
    dead(machine, OTHER, SECOND)
    effects = write(machine, Quorum(n=4, w=3))
    assert list(saves(effects)) == [f"hint/{SECOND}/x"]
    has_it(machine, FIRST, number(effects))
    assert not is_told(has_it(machine, THIRD, number(effects)))
    assert response(has_it(machine, COORDINATOR, number(effects))).status == "ok"


def test_without_hinted_handoff_no_hints_are_kept() -> None:
    machine = coordinator(RingSettings(hinted_handoff=False))
    dead(machine, SECOND)
    effects = write(machine)
    assert to(effects, Store) == [FIRST, THIRD]
    assert saves(effects) == {}
    has_it(machine, FIRST, number(effects))
    has_it(machine, THIRD, number(effects))
    assert saves(silence(machine, number(effects))) == {}


# ---------------------------------------------------------------- quorums at their edges


@pytest.mark.parametrize(
    ("quorum", "reason"),
    [
        (Quorum(n=1, w=1), ""),
        (Quorum(n=2, w=2), ""),
        (AS_SET, ""),
        (Quorum(w=3), "W is 3, but the ring has only 2 nodes"),
        (Quorum(w=4), "W is 4, but N is only 2"),
        (Quorum(n=2, w=3), "W is 3, but N is only 2"),
        (Quorum(n=3), "N is 3, but the ring has only 2 nodes"),
        (Quorum(n=-1), "N must be at least 1, not -1"),
        (Quorum(n=1, w=-2), "W must be at least 1, not -2"),
    ],
)
def test_a_ring_of_two_blames_its_size_only_where_a_larger_one_would_do(quorum: Quorum, reason: str) -> None:
    effects = write(booted(nodes=("n1", "n2")), quorum)
    assert [each.reason for _, each in sent(effects, RingResponse)] == [reason] * bool(reason)
    assert bool(sent(effects, Store)) != bool(reason)


def test_reads_go_by_r_and_writes_by_w() -> None:
    machine = coordinator(RingSettings(r=1, w=3, sloppy_quorum=False))
    dead(machine, FIRST)
    assert response(write(machine)).reason == "UnavailableException: 3 replicas required, 2 alive"
    assert to(read(machine), Fetch) == [SECOND, THIRD]


def test_all_next_owners_are_enough_if_they_are_fewer_than_w() -> None:
    machine = booted(nodes=("n1", "n2", "n3"), settings=STRICT)
    ring = machine.state.ring
    told(machine, "n2", RingIs(Ring(2, ring.members, ring.members[:2])))
    operation = number(write(machine, Quorum(w=3)))
    has_it(machine, "n1", operation)
    has_it(machine, "n2", operation)
    assert response(has_it(machine, "n3", operation)).status == "ok"


def test_the_same_request_from_another_node_or_the_next_request_is_no_duplicate() -> None:
    machine = coordinator()
    read(machine)
    assert sent(told(machine, "c2", ReadRequest("c1.1", 9, KEY, AS_SET)), Fetch)
    assert sent(told(machine, "c1", ReadRequest("c1.1", 10, KEY, AS_SET)), Fetch)


def test_a_dead_node_stands_in_for_nobody_and_the_note_tells_who_stands_in_for_whom() -> None:
    for name, rule in ((SECOND, rules.STAND_IN), (OTHER, rules.STANDS_IN_ITSELF)):
        machine = coordinator(name=name)
        dead(machine, FIRST, COORDINATOR)
        assert explained(write(machine), rule) == [{"owner": FIRST, "stand_in": OTHER, "key": KEY}]


def test_a_next_owner_stands_in_for_nobody() -> None:
    machine = coordinator(name=SECOND)
    told(machine, "n1", RingIs(leaving(FIRST)))
    dead(machine, FIRST)
    assert [(node, each.hint_for) for node, each in sent(write(machine), Store) if each.hint_for] == [(OTHER, FIRST)]


def test_a_silent_stand_in_gets_no_stand_in_but_its_owner_gets_a_hint() -> None:
    machine = coordinator(name=SECOND)
    dead(machine, FIRST)
    operation = number(write(machine))
    has_it(machine, SECOND, operation)
    assert [each.hint_for for _, each in sent(silence(machine, operation), Store)] == [THIRD]
    hints = explained(silence(machine, operation, 500_000), rules.HINT_AFTER_STAND_IN)
    assert [(each["key"], each["owner"]) for each in hints] == [(KEY, FIRST), (KEY, THIRD)]
    assert len({each["stand_in"] for each in hints} - {FIRST, THIRD}) == 2

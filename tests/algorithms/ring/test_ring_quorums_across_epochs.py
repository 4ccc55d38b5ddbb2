"""Writes while ranges move, and when a new epoch begins."""

from __future__ import annotations

from helpers.ring.quorum_talk import (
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
    response,
    silence,
    to,
    without,
    write,
)
from helpers.ring.server_talk import fired, sent, told

from algorithms.machine import CancelTimer, Effect
from algorithms.ring.commands import Quorum
from algorithms.ring.messages import RingIs, RingResponse, Store


def is_told(effects: list[Effect]) -> bool:
    return bool(sent(effects, RingResponse))


def test_while_ranges_move_a_write_goes_to_the_next_owners_too() -> None:
    machine = coordinator(STRICT, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    assert to(write(machine), Store) == [*HOMES, COORDINATOR]


def test_while_ranges_move_w_of_the_old_owners_are_not_enough() -> None:
    machine = coordinator(STRICT, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(write(machine))
    has_it(machine, FIRST, operation)
    assert not is_told(has_it(machine, SECOND, operation))
    assert response(has_it(machine, COORDINATOR, operation)).status == "ok"


def test_one_acknowledgement_can_count_for_both_sets_of_owners() -> None:
    machine = coordinator(STRICT, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(write(machine))
    has_it(machine, SECOND, operation)
    assert response(has_it(machine, THIRD, operation)).status == "ok"


def test_a_strict_write_with_too_few_live_next_owners_is_refused() -> None:
    machine = coordinator(STRICT, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    dead(machine, COORDINATOR, THIRD)
    effects = write(machine)
    assert response(effects).reason == "UnavailableException: 2 replicas required, 1 alive"
    assert sent(effects, Store) == []


def test_the_reason_says_when_only_next_owners_were_silent() -> None:
    machine = coordinator(STRICT, OTHER)
    told(machine, "n1", RingIs(leaving(FIRST)))
    operation = number(write(machine))
    has_it(machine, FIRST, operation)
    has_it(machine, SECOND, operation)
    silence(machine, operation)
    reason = response(silence(machine, operation, 500_000)).reason
    assert reason == "WriteTimeoutException: too few of the key's next owners acknowledged"


def test_a_new_epoch_restarts_a_write_with_the_same_dot() -> None:
    machine = coordinator()
    old = number(write(machine))
    effects = told(machine, "n1", RingIs(without(FIRST)))
    stores = sent(effects, Store)
    assert CancelTimer(f"op {old}") in effects
    assert [target for target, _ in stores] == list(machine.state.preference_list(KEY))
    assert all(store == Store(3, number(effects), KEY, NEW) for _, store in stores)
    assert number(effects) != old


def test_acknowledgements_from_an_earlier_epoch_do_not_count() -> None:
    machine = coordinator()
    old = number(write(machine))
    has_it(machine, SECOND, old)
    new = number(told(machine, "n1", RingIs(without(FIRST))))
    assert not is_told(has_it(machine, SECOND, old))
    assert not is_told(has_it(machine, THIRD, old))
    assert not is_told(has_it(machine, SECOND, new))
    assert response(has_it(machine, THIRD, new)).status == "ok"


def test_a_started_write_is_never_refused_in_a_later_epoch() -> None:
    machine = coordinator(STRICT)
    write(machine)
    dead(machine, SECOND, THIRD)
    effects = told(machine, "n1", RingIs(without(FIRST)))
    assert sent(effects, RingResponse) == []
    (operation,) = machine.state.operations
    silence(machine, operation)
    assert response(silence(machine, operation, 500_000)).status == "uncertain"


def test_an_acknowledged_write_goes_only_to_the_homes_that_have_not_confirmed_it() -> None:
    machine = coordinator()
    operation = number(write(machine))
    has_it(machine, FIRST, operation)
    has_it(machine, SECOND, operation)
    effects = told(machine, "n1", RingIs(without(FIRST)))
    homes = machine.state.homes(machine.state.operations[operation].key)
    assert {target for target, _ in sent(effects, Store)} == set(homes) - {FIRST, SECOND}
    assert not sent(effects, RingResponse)


def test_the_timer_of_an_ended_operation_does_nothing() -> None:
    assert fired(coordinator(), "op 3") == []


def test_a_duplicate_request_gets_no_answer_of_its_own() -> None:
    machine = coordinator()
    assert sent(write(machine), Store)
    assert write(machine) == []


def test_a_write_without_a_quorum_is_answered_even_if_all_who_were_asked_have_acknowledged() -> None:
    machine = coordinator(STRICT)
    write(machine)
    dead(machine, FIRST, SECOND)
    operation = number(told(machine, "n1", RingIs(leaving(FIRST))))
    has_it(machine, THIRD, operation)
    has_it(machine, COORDINATOR, operation)
    silence(machine, operation)
    assert response(silence(machine, operation, 500_000)).status == "uncertain"


def test_the_n_of_one_request_holds_for_the_next_owners_too() -> None:
    machine = coordinator()
    told(machine, "n1", RingIs(leaving(FIRST)))
    assert [node for node, _ in sent(write(machine, Quorum(n=1, w=1)), Store)] == [FIRST, SECOND]

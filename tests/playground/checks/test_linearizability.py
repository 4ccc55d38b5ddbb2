"""Compares the checker with the definition, which is tried exhaustively on small histories."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise, product
from random import Random

import msgspec
import pytest
from helpers.tiers import cases

from playground.checks.counterexample import refuted
from playground.checks.histories.history import Operation, Value
from playground.checks.linearizability import check_linearizable
from playground.checks.model import DEAD, Needs, State
from playground.checks.search import Search, never
from playground.checks.steps import Problem, Step

# ---------------------------------------------------------------- the definition, by brute force


def outcome_in(operation: Operation, state: Value) -> tuple[bool, Value]:
    """Whether the operation can have its outcome in `state`, and the resulting state."""
    match operation.f:
        case "get":
            return operation.outcome == "info" or same(operation.result, state), state
        case "put":
            return True, operation.argument
        case "append":
            return True, ("" if state is None else str(state)) + operation.argument
        case _ if operation.outcome == "refused":
            return not same(operation.argument[0], state), state
        case _:
            return same(operation.argument[0], state), operation.argument[1]


def same(one: Value, other: Value) -> bool:
    return one == other and isinstance(one, bool) == isinstance(other, bool)


def explained(operations: list[Operation], state: Value = None) -> bool:
    """Whether some order explains the operations on one key, by trying all orders."""
    left = [each for each in operations if each.outcome != "fail"]
    if all(each.outcome == "info" for each in left):
        return True
    for each in left:
        if any(other.outcome != "info" and other.ended < each.began for other in left):
            continue
        possible, behind = outcome_in(each, state)
        if possible and explained([other for other in left if other is not each], behind):
            return True
    return False


def every_key_is_explained(operations: list[Operation]) -> bool:
    keys = sorted({each.key for each in operations})
    return all(explained([each for each in operations if each.key == key]) for key in keys)


# ---------------------------------------------------------------- small histories of every kind

NUMBERS = (None, 0, 1, 2)
TEXTS = (None, "", "a", "b", "ab", "ba", "aa")
LETTERS = ("a", "b", "")
OUTCOMES = ("ok", "ok", "ok", "info", "info", "fail")
OUTCOMES_OF_CAS = ("ok", "ok", "refused", "fail", "info")

Kind = tuple[tuple[str, ...], tuple[Value, ...]]
"""The functions and the values of a history."""
REGISTERS = ("get", "get", "put"), NUMBERS
SWAPS = ("get", "put", "cas", "cas"), NUMBERS
APPENDS = ("get", "get", "append"), TEXTS
EVERYTHING = ("get", "put", "cas", "append"), TEXTS
KINDS = REGISTERS, SWAPS, APPENDS, EVERYTHING


def any_history(rng: Random, fs: tuple[str, ...], values: tuple[Value, ...]) -> list[Operation]:
    """Operations with random overlaps, outcomes and results; many are not linearizable, or only just."""
    count = rng.randint(1, 7)
    positions = rng.sample(range(1, 2 * count + 1), 2 * count)
    operations = []
    for process in range(count):
        began, ended = sorted(positions[2 * process : 2 * process + 2])
        f = rng.choice(fs)
        value = rng.choice(values)
        arguments = {"get": None, "put": value, "cas": (rng.choice(values), value), "append": rng.choice(LETTERS)}
        outcome = rng.choice(OUTCOMES_OF_CAS if f == "cas" else OUTCOMES)
        result = value if f == "get" and outcome == "ok" else None
        end = None if outcome == "info" else ended
        operations.append(Operation(process, f, "x", arguments[f], outcome, result, began, end))
    return sorted(operations, key=lambda each: each.began)


def histories(count: int, kinds: tuple[Kind, ...] = KINDS) -> Iterator[list[Operation]]:
    """Hypothesis would take several times as long to draw a history as the checker takes to decide it."""
    rng = Random(count)
    return (any_history(rng, *rng.choice(kinds)) for _ in range(count))


def put(value: Value, began: int, ended: int | None, outcome: str = "ok", f: str = "put") -> Operation:
    return Operation(began, f, "x", value, outcome, None, began, ended if outcome != "info" else None)


def cas(old: Value, new: Value, began: int, ended: int | None, outcome: str = "ok") -> Operation:
    return Operation(began, "cas", "x", (old, new), outcome, None, began, ended if outcome != "info" else None)


def get(value: Value, began: int, ended: int) -> Operation:
    return Operation(began, "get", "x", None, "ok", value, began, ended)


@pytest.mark.slow
def test_the_verdict_is_that_of_trying_every_order() -> None:
    for operations in histories(1_000):
        assert check_linearizable(operations).holds == explained(operations), operations


@pytest.mark.slow
def test_each_key_is_checked_for_itself() -> None:
    for one, other in pairwise(histories(150)):
        behind = 2 * len(one)
        moved = [
            msgspec.structs.replace(
                each, key="y", began=each.began + behind, ended=each.ended + behind if each.ended else None
            )
            for each in other
        ]
        assert check_linearizable(one + moved).holds == (explained(one) and explained(other))


@pytest.mark.slow
def test_a_witness_proves_that_the_whole_history_is_illegal() -> None:
    for operations in histories(400):
        witness = check_linearizable(operations).witness
        if witness is None:
            continue
        assert not explained(list(witness.operations))
        assert witness.minimal
        shorter = [cut(each, witness.ends - 1) for each in operations if each.began < witness.ends]
        assert explained(shorter), "the prefix before the witness's end is legal"


def cut(operation: Operation, position: int) -> Operation:
    if operation.ended is None or operation.ended <= position or operation.outcome == "fail":
        return operation
    if operation.outcome == "refused":
        return msgspec.structs.replace(operation, outcome="fail")
    return msgspec.structs.replace(operation, outcome="info", ended=None)


@pytest.mark.slow
def test_what_really_happened_is_linearizable(simulate) -> None:
    for seed, fs in product(range(5), ["get put", "get put cas", "get append", "get put cas append"]):
        for values in (3, None):
            history = simulate(seed, 150, keys=2, concurrency=6, fs=fs, unknown=0.1, values=values)
            assert check_linearizable(history).holds is True


# ---------------------------------------------------------------- the tale of each rule


def test_a_read_of_an_overwritten_value_is_stale() -> None:
    history = [put(1, 1, 2), put(2, 3, 4), get(1, 5, 6)]
    result = check_linearizable(history)
    assert result.holds is False
    assert result.witness is not None
    assert result.witness.operations == tuple(history)
    assert result.witness.possible == ("2",)


def test_reads_during_a_write_may_see_either_value_but_not_go_back() -> None:
    write = put(1, 1, 10)
    assert check_linearizable([write, get(None, 2, 3), get(1, 4, 5)]).holds is True
    assert check_linearizable([write, get(1, 2, 3), get(None, 4, 5)]).holds is False


def test_an_unknown_write_may_take_effect_long_after_it_was_given_up() -> None:
    late = put(7, 1, None, "info")
    assert check_linearizable([late, put(1, 2, 3), get(1, 4, 5), get(7, 6, 7), get(7, 8, 9)]).holds is True
    assert check_linearizable([late, put(1, 2, 3), get(7, 4, 5), get(1, 6, 7)]).holds is False


def test_an_unknown_write_takes_effect_only_once() -> None:
    late = put(7, 1, None, "info")
    history = [late, get(7, 2, 3), put(1, 4, 5), get(7, 6, 7)]
    assert check_linearizable(history).holds is False


def test_a_failed_write_is_never_seen() -> None:
    assert check_linearizable([put(7, 1, 2, "fail"), get(7, 3, 4)]).holds is False


def test_two_compare_and_sets_cannot_both_find_the_same_value() -> None:
    witness = check_linearizable([put(0, 1, 2), get(0, 3, 4), cas(0, 1, 5, 8), cas(0, 1, 6, 7), get(1, 9, 10)]).witness
    assert witness is not None
    assert [each.f for each in witness.operations] == ["put", "cas", "cas"]


def test_a_refused_compare_and_set_must_have_found_another_value() -> None:
    assert check_linearizable([put(0, 1, 2), cas(0, 1, 3, 4, "refused")]).holds is False
    assert check_linearizable([put(0, 1, 6), cas(None, 1, 3, 4, "refused")]).holds is True


def test_an_unread_unknown_write_can_explain_a_refusal() -> None:
    history = [put(5, 1, None, "info"), put(0, 2, 3), cas(0, 1, 4, 5, "refused")]
    assert check_linearizable(history).holds is True
    assert check_linearizable([*history, get(0, 6, 7)]).holds is False


def test_an_unread_unknown_write_behind_an_append_can_explain_a_refusal() -> None:
    first, late = put("a", 1, 2), put("q", 3, None, "info")
    more, refused = put("b", 4, 5, f="append"), cas("ab", "z", 6, 7, "refused")
    assert check_linearizable([first, late, more, refused]).holds is True
    assert check_linearizable([first, more, refused]).holds is False


def test_appends_appear_once_and_in_one_order() -> None:
    one, two = put("a", 1, 4, f="append"), put("b", 2, 3, f="append")
    assert check_linearizable([one, two, get("ba", 5, 6), get("ba", 7, 8)]).holds is True
    assert check_linearizable([one, two, get("ba", 5, 6), get("ab", 7, 8)]).holds is False
    assert check_linearizable([one, two, get("aba", 5, 6)]).holds is False


@pytest.mark.parametrize(
    ("written", "read", "equal"), [(True, 1, False), (1, 1.0, True), ("1", 1, False), (0, None, False)]
)
def test_values_are_equal_as_in_json(written: Value, read: Value, equal: bool) -> None:
    assert check_linearizable([put(written, 1, 2), get(read, 3, 4)]).holds is equal


def test_a_read_of_what_nobody_wrote_is_its_own_witness() -> None:
    witness = check_linearizable([put(1, 1, 2), get(1, 3, 4), get(9, 5, 6)]).witness
    assert witness is not None
    assert witness.operations == (get(9, 5, 6),)


def test_a_write_stays_in_the_witness_as_long_as_its_reader_does(simulate) -> None:
    history = simulate(3, 600, concurrency=4)
    stale = next(each for each in history[400:] if each.f == "get" and each.outcome == "ok")
    overwritten = next(each.result for each in history[100:] if each.f == "get" and each.result is not None)
    spoiled = [msgspec.structs.replace(each, result=overwritten) if each == stale else each for each in history]
    witness = check_linearizable(spoiled).witness
    assert witness is not None
    assert not explained(list(witness.operations))
    assert len(witness.operations) == 3
    assert {each.argument for each in witness.operations} > {overwritten}
    assert witness.last.began == stale.began


def test_the_earliest_violation_of_all_keys_is_reported() -> None:
    late = [msgspec.structs.replace(get(9, 10, 11), key="a")]
    early = [msgspec.structs.replace(get(9, 2, 3), key="b")]
    result = check_linearizable([*late, *early])
    assert result.wrong == ("a", "b")
    assert result.witness is not None
    assert result.witness.key == "b"


# ---------------------------------------------------------------- size and time


@pytest.mark.slow
def test_many_unknown_writes_do_not_make_it_slow() -> None:
    writes = [put(number, number, None, "info") for number in range(1, 2_001)]
    reads = [get(number % 2_000 + 1, 2 * number + 4_000, 2 * number + 4_001) for number in range(700, 1_900)]
    assert check_linearizable([*writes, *reads]).holds is True
    again = get(reads[3].result, 9_000, 9_001)
    assert check_linearizable([*writes, *reads, again]).holds is False


@pytest.mark.parametrize("count", cases(slow=[60], long=[200]))
def test_many_equal_unknown_operations_do_not_make_it_slow(count: int) -> None:
    unknown = [put(number % 3, number, None, "info") for number in range(1, count + 1)]
    reads = [get(number * 2 % 3, 2 * number + 1_000, 2 * number + 1_001) for number in range(count + 4)]
    assert check_linearizable([*unknown, *reads]).holds is False


@pytest.mark.slow
def test_a_long_history_needs_no_deep_stack(simulate) -> None:
    history = simulate(1, 20_000, concurrency=10, fs="get put cas", values=5)
    assert check_linearizable(history).holds is True


@pytest.mark.slow
def test_looking_ahead_changes_no_verdict() -> None:
    for operations in histories(300, (REGISTERS, SWAPS)):
        search = Search(Problem(operations), never, easy=0)
        assert search.run(1_000_000) == explained(operations)
        if not search.legal:
            assert not explained(
                [cut(each, search.end_of_prefix) for each in operations if each.began < search.end_of_prefix]
            )


def test_an_outage_after_which_many_writes_are_open_at_once_is_checked_quickly() -> None:
    """Sixty writes wait for a leader; trying each subset of them would never end."""
    writes = [put(number, number, 1_000 + number) for number in range(1, 61)]
    refusals = [cas(number % 60 + 1, 0, 100 + number, 2_000 + number, "refused") for number in range(30)]
    reads = [get(7, 3_000, 3_001), get(7, 3_002, 3_003)]
    search = Search(Problem([*writes, *refusals, *reads]), never)
    assert search.run(10_000) is True
    stale = Search(Problem([*writes, *refusals, *reads, get(8, 3_004, 3_005)]), never)
    assert stale.run(10_000) is False


@pytest.mark.parametrize("count", cases(slow=[12], long=[29]))
def test_chains_of_cas_that_nobody_has_seen_do_not_hide_an_order(count: int) -> None:
    """The search explains the refusal by a chain, and would try every use of the others before it thinks again."""
    chains = [put(10 * each, 10 * each, None, "info") for each in range(1, count + 1)]
    chains += [cas(at, at + 1, at + 1, None, "info") for each in chains for at in range(each.began, each.began + 4)]
    rest = [
        put("a", 500, 501),
        cas("a", "c", 502, None, "info"),
        cas("a", "d", 503, 504, "refused"),
        get("c", 505, 506),
    ]
    history = sorted([*chains, *rest], key=lambda each: each.began)
    assert Search(Problem(history), never).run(1_000) is None
    assert check_linearizable(history, steps=50_000).holds


def test_the_number_of_steps_decides_and_not_the_clock(simulate) -> None:
    history = simulate(1, 2_000, fs="get put cas", unknown=0.1)
    verdicts = [check_linearizable(history, steps=steps).holds for steps in (10, 100, 100_000)]
    assert verdicts == [None, None, True]


def test_who_asks_only_for_the_verdict_gets_it_at_the_first_wrong_key(simulate) -> None:
    wrong = [msgspec.structs.replace(get(9, 1, 2), key=key) for key in "abc"]
    result = check_linearizable([*wrong, *simulate(1, 5_000)], explain=False)
    assert (result.holds, result.wrong, result.witness) == (False, ("a",), None)
    assert "k0" in result.undecided


def test_without_time_the_verdict_is_unknown(simulate) -> None:
    result = check_linearizable(simulate(1, 100), expired=lambda: True)
    assert result.holds is None
    assert result.undecided == ("k0",)


def test_a_violation_found_in_time_counts_though_other_keys_are_undecided(simulate) -> None:
    looks = iter([False] * 3 + [True] * 1_000_000)
    wrong = [msgspec.structs.replace(get(9, 1, 2), key="a")]
    result = check_linearizable([*wrong, *simulate(1, 5_000, values=50)], expired=lambda: next(looks))
    assert result.holds is False
    assert result.undecided == ("k0",)


def test_unique_writes_are_decided_without_a_step_of_the_search(simulate) -> None:
    assert check_linearizable(simulate(1, 3_000, concurrency=300, unknown=0.3), steps=1).holds


@pytest.mark.slow
def test_a_violation_after_a_past_with_too_many_orders_is_found(simulate) -> None:
    history = simulate(1, 800, concurrency=20, fs="get put cas", unknown=0.05, values=5)
    wrong = msgspec.structs.replace(get(9, 1_601, 1_602), key="k0")
    assert check_linearizable([*history, wrong], steps=50_000).witness.operations == (wrong,)


@pytest.mark.slow
@pytest.mark.parametrize("fs", ["get put cas", "get put append cas"])
def test_no_part_of_a_legal_history_refutes_it(simulate, fs: str) -> None:
    for seed in range(8):
        history = simulate(seed, 20, concurrency=3, fs=fs, unknown=0.1, values=3)
        assert not any(refuted(history, each.ended, 300, never, None) for each in history if each.ended)


def test_a_witness_leaves_out_the_past_of_a_register_with_few_values(simulate) -> None:
    history = [msgspec.structs.replace(each, key="x") for each in simulate(1, 300, fs="get put cas", values=3)]
    witness = check_linearizable([*history, put(1, 601, 602), get(2, 603, 604)]).witness
    assert (witness.operations, witness.since) == ((put(1, 601, 602), get(2, 603, 604)), 601)


# ---------------------------------------------------------------- the tests above, tested


def always(self: Step, state: State) -> bool:
    return True


def none_of_them(self: Search, *_: object) -> list[object]:
    return []


def all_dead(self: Needs, state: object) -> State:
    return DEAD


def all_matter(self: Problem, operation: Operation) -> bool:
    return operation.f != "get"


def none_matters(self: Problem, operation: Operation) -> bool:
    return False


def visited_before(self: Search, configuration: tuple[int, int, int, State]) -> bool:
    new = configuration[0] not in self._seen
    self._seen[configuration[0]] = []
    return new


BUGS = [
    (Step, "agrees", always),
    (Search, "_unknown_ways", none_of_them),
    (Search, "_is_new", visited_before),
    (Needs, "seen", all_dead),
    (Problem, "_matters", none_matters),
]


@pytest.mark.parametrize(("where", "name", "bug"), BUGS)
def test_a_bug_planted_in_the_search_is_found(
    where: type, name: str, bug: object, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(where, name, bug)
    with pytest.raises(Found):
        look_for_a_wrong_verdict()


@pytest.mark.slow
def test_pruning_of_unknown_operations_only_saves_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Problem, "_matters", all_matter)
    look_for_a_wrong_verdict()


class Found(Exception):
    """A history on which the checker is wrong."""


def look_for_a_wrong_verdict() -> None:
    for operations in histories(1_000):
        if Search(Problem(operations), never).run(1_000_000) != explained(operations):
            raise Found(operations)

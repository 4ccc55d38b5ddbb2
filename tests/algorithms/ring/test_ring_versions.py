"""Versions join like a CRDT: in any order, any number of times (Dynamo 4.4; Almeida and others 2018)."""

from __future__ import annotations

from functools import reduce
from itertools import product

import pytest
from helpers.few_examples import few_examples
from helpers.ring.values import (
    EVERY_DOT,
    at_random,
    clock,
    deleted,
    replica_state,
    some_writes,
    version,
    written,
)
from hypothesis import given
from hypothesis import strategies as st

from algorithms.ring.versions import (
    NOTHING,
    Chunk,
    Dot,
    Manifest,
    Value,
    Version,
    Versions,
    covers,
    delta,
    join,
    live_values,
    size_of,
)

STATES = at_random(lambda rng: [replica_state(rng) for _ in range(4)])
WRITES = at_random(some_writes)
LATEST = at_random(lambda rng: [reduce(joined_late, some_writes(rng), NOTHING) for _ in range(4)])
"""Possible states of a key with last-write-wins."""


def joined_late(one: Versions, other: Versions) -> Versions:
    return join(one, other, last_write_wins=True)


# ---------------------------------------------------------------- the laws


@pytest.mark.parametrize(("joined", "drawn"), [(join, STATES), (joined_late, LATEST)], ids=["siblings", "latest"])
@few_examples
@given(data=st.data())
def test_a_join_is_commutative_associative_and_idempotent(joined, drawn, data) -> None:
    states = [*data.draw(drawn), NOTHING]
    for one, other in product(states, repeat=2):
        both = joined(one, other)
        assert both == joined(other, one)
        assert joined(both, other) == joined(both, one) == both
        for third in states[:2]:
            assert joined(both, third) == joined(one, joined(other, third))
    assert [joined(each, NOTHING) for each in states] == [joined(each, each) for each in states] == states


# ---------------------------------------------------------------- meaning


@few_examples
@given(WRITES)
def test_a_version_is_replaced_exactly_by_writes_that_had_seen_it(writes: list[Versions]) -> None:
    known = [join(NOTHING, each).clock for each in writes]
    every = {each.siblings[0].dot: each.siblings[0] for each in writes}
    left = [
        each
        for dot, each in every.items()
        if not any(covers(clock, dot) for clock, of in zip(known, writes, strict=True) if of.siblings[0].dot != dot)
    ]
    found = reduce(join, writes, NOTHING)
    assert list(found.siblings) == sorted(left, key=lambda each: (each.dot.actor, each.dot.counter))


@few_examples
@given(STATES)
def test_the_clock_of_a_join_is_the_union_and_has_each_sibling(states: list[Versions]) -> None:
    for one, other in product(states, repeat=2):
        both = join(one, other)
        for dot in EVERY_DOT:
            assert covers(both.clock, dot) == (covers(one.clock, dot) or covers(other.clock, dot))
        assert all(covers(both.clock, each.dot) for each in both.siblings)


@few_examples
@given(STATES)
def test_a_sibling_stays_unless_the_other_side_knows_that_it_was_replaced(states: list[Versions]) -> None:
    for one, other in product(states, repeat=2):
        both = join(one, other)
        for each in one.siblings:
            assert (each in both.siblings) == (each in other.siblings or not covers(other.clock, each.dot))


def test_concurrent_writes_are_siblings_4_4() -> None:
    one, other = written("x", "c1.1"), written("y", "c2.1")
    assert live_values(join(one, other)) == ("x", "y")


def test_a_write_replaces_what_its_context_covers_4_4() -> None:
    siblings = join(written("x", "c1.1"), written("y", "c2.1"))
    merged = delta(siblings.clock, Version(Dot("c1.1", 2), "z", 0))
    assert join(siblings, merged) == merged
    assert live_values(merged) == ("z",)


def test_a_write_that_arrives_before_the_one_it_replaces_still_replaces_it() -> None:
    old = written("x")
    new = delta(old.clock, Version(Dot("c1.1", 2), "y", 0))
    assert join(join(NOTHING, new), old) == new


def test_a_write_does_not_replace_an_earlier_one_that_it_had_not_seen() -> None:
    """The actor had not seen its own first write. A clock with one counter for each actor would drop that."""
    first, second = written("x", "c1.1", 1), written("y", "c1.1", 2)
    assert live_values(join(first, second)) == ("x", "y")


def test_a_delete_replaces_only_what_it_had_seen() -> None:
    old = written("x", "c1.1")
    both = join(join(old, deleted(old)), written("y", "c2.1"))
    assert live_values(both) == ("y",)
    assert [each.deleted for each in both.siblings] == [True, False]


def test_last_write_wins_goes_by_the_writers_clock_whatever_it_had_seen() -> None:
    """A write by a client with a slow clock is lost, even if the client had read the value that it replaces."""
    fast = written("x", "c1.1", at=1_000)
    slow = delta(fast.clock, Version(Dot("c2.1", 1), "y", 10))
    assert live_values(joined_late(fast, slow)) == ("x",)
    assert joined_late(fast, slow).clock == slow.clock


def test_equal_times_are_decided_by_dot() -> None:
    assert live_values(joined_late(written("x", "c1.1"), written("y", "c2.1"))) == ("y",)


def test_equal_values_are_returned_once() -> None:
    assert live_values(join(written("x", "c1.1"), written("x", "c2.1"))) == ("x",)


def test_true_and_1_are_two_values_as_in_json() -> None:
    both = join(join(written(1, "c1.1"), written(True, "c2.1")), written(1.0, "c3.1"))
    assert [(type(value), value) for value in live_values(both)] == [(int, 1), (bool, True)]


def test_a_delta_is_its_context_and_its_dot() -> None:
    assert delta(clock(("a", 1)), version(Dot("b", 2))) == Versions(clock(("a", 1), ("b", 2)), (version(Dot("b", 2)),))


@pytest.mark.parametrize(
    ("value", "size"),
    [
        ("grüße", 7),
        (7, 8),
        (None, 8),
        (Chunk("00" * 32, 65_536), 65_536),
        (Manifest(3, "00" * 32, (Chunk("00" * 32, 3),)), 160),
    ],
)
def test_the_bytes_of_a_value(value: Value, size: int) -> None:
    assert size_of(value) == size

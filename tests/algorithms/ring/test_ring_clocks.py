"""Vector clocks as exact sets of dots, compared with Python's sets (causal contexts, Almeida and others 2018)."""

from __future__ import annotations

from functools import reduce
from itertools import pairwise

from helpers.few_examples import few_examples
from helpers.ring.values import EVERY_DOT, at_random, clock, some_dots
from hypothesis import given

from algorithms.ring.versions import Dot, Interval, VectorClock, add, covers, union

LISTS = at_random(lambda rng: [some_dots(rng, 12) for _ in range(4)])
"""Four lists of dots, each in a random order."""


def of(dots: list[Dot]) -> VectorClock:
    return reduce(add, dots, VectorClock())


@few_examples
@given(LISTS)
def test_a_clock_covers_exactly_its_dots_in_whatever_order_they_were_added(lists: list[list[Dot]]) -> None:
    for dots in lists:
        made = of(dots)
        assert made == of(sorted(dots))
        assert {dot for dot in EVERY_DOT if covers(made, dot)} == set(dots)


@few_examples
@given(LISTS)
def test_a_union_has_the_dots_of_both_clocks_in_sorted_intervals_that_do_not_touch(lists: list[list[Dot]]) -> None:
    for one, other in pairwise(lists):
        both = union(of(one), of(other))
        assert both == of(one + other)
        assert all(each.first <= each.last for each in both.intervals)
        for before, after in pairwise(both.intervals):
            assert (before.actor, before.last + 1) < (after.actor, after.first)


def test_a_gap_stays_a_gap() -> None:
    holed = clock(("a", 1), ("a", 3))
    assert holed.intervals == (Interval("a", 1, 1), Interval("a", 3, 3))
    assert not covers(holed, Dot("a", 2))


def test_neighbours_become_one_interval() -> None:
    assert add(clock(("a", 1), ("a", 3)), Dot("a", 2)).intervals == (Interval("a", 1, 3),)


def test_an_interval_within_another_changes_nothing() -> None:
    wide, narrow = VectorClock((Interval("a", 1, 9),)), VectorClock((Interval("a", 3, 4),))
    assert union(wide, narrow) == union(narrow, wide) == wide


def test_two_lives_of_one_client_are_two_actors() -> None:
    assert not covers(clock(("c1.1", 1)), Dot("c1.2", 1))

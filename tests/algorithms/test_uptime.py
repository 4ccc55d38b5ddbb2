"""The time since a machine's first turn."""

from __future__ import annotations

from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.lives import Uptime


def test_it_starts_at_zero_whatever_the_clock_shows() -> None:
    for clock in (-864_000_000_000, 0, 5):
        uptime = Uptime()
        assert [uptime.read(clock), uptime.read(clock + 3)] == [0, 3]


def test_a_clock_that_is_set_back_stops_it_only_once() -> None:
    uptime = Uptime()
    assert [uptime.read(clock) for clock in (100, 150, -9_000, -8_990)] == [0, 50, 50, 60]


@few_examples
@given(st.lists(st.integers()))
def test_it_never_goes_back(clocks: list[int]) -> None:
    uptime = Uptime()
    read = [uptime.read(clock) for clock in clocks]
    assert read == sorted(read)


def test_a_step_forward_counts_at_most_as_the_longest_interval() -> None:
    uptime = Uptime(longest=500)
    assert [uptime.read(clock) for clock in (0, 500, 14_400_000, 14_400_100, 7)] == [0, 500, 1000, 1100, 1100]

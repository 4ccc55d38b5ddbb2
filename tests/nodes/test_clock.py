"""A node's own time."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from nodes.clock import Clock


def test_a_new_clock_shows_true_time() -> None:
    assert Clock().read(12_345) == 12_345


def test_a_mended_clock_runs_at_the_true_rate_and_keeps_its_offset() -> None:
    clock = Clock()
    clock.drift(0, 500_000)
    clock.drift(1_000, 0)
    assert clock.read(3_000) == 3_500


def test_a_skewed_clock_is_off_by_its_offset() -> None:
    clock = Clock()
    clock.skew(1_000, -300)
    assert (clock.read(5_000), clock.wall_offset, clock.offset(5_000)) == (5_000, -300, -300)
    clock.skew(1_000, -300, monotonic=True)
    assert (clock.read(1_000), clock.read(5_000), clock.offset(5_000)) == (700, 4_700, -300)


def test_a_fast_clock_gains_time_and_its_timers_are_early() -> None:
    clock = Clock()
    clock.drift(0, 1_000)
    assert clock.read(1_000_000) == 1_001_000
    assert clock.duration(1_001_000) == 1_000_000


@given(st.lists(st.tuples(st.integers(0, 10_000), st.integers(-100_000, 100_000)), min_size=1))
def test_drift_never_makes_a_clock_jump(changes: list[tuple[int, int]]) -> None:
    clock, now = Clock(), 0
    for wait, ppm in changes:
        now += wait
        before = clock.read(now)
        clock.drift(now, ppm)
        assert clock.read(now) == before


def test_a_drift_that_would_stop_the_clock_raises_an_error() -> None:
    with pytest.raises(AssertionError, match="would stand still"):
        Clock().drift(0, -1_000_000)

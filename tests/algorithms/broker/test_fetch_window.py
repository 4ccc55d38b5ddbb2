"""The size and the timeout of a fetch adapt to the capacity of the link."""

from __future__ import annotations

from helpers.few_examples import few_examples
from hypothesis import given
from hypothesis import strategies as st

from algorithms.broker.fetch_window import FIRST, STEP, FetchWindow, next_fetch_timeout

MOST = 1 << 20
TIMEOUT = 1_000_000


def filled(window: FetchWindow, took: int = 0) -> int:
    """Take a response that filled the window. Returns the next window."""
    window.answered(took, window.max_bytes)
    return window.max_bytes


def test_a_window_doubles_while_responses_fill_it_quickly() -> None:
    window = FetchWindow(MOST, TIMEOUT)
    assert [filled(window) for _ in range(7)] == [FIRST << power for power in (1, 2, 3, 4, 5, 6, 6)]


def test_small_or_slow_responses_do_not_widen_it() -> None:
    window = FetchWindow(MOST, TIMEOUT)
    window.answered(0, 100)
    assert filled(window, took=TIMEOUT) == FIRST


def test_after_a_timeout_it_approaches_the_old_size_step_by_step() -> None:
    window = FetchWindow(MOST, TIMEOUT)
    window.unanswered()
    assert [window.max_bytes, filled(window), filled(window)] == [FIRST // 4, FIRST // 2, FIRST // 2 + STEP]


def test_a_maximum_below_the_initial_window_is_respected() -> None:
    window = FetchWindow(64, TIMEOUT)
    window.unanswered()
    assert [window.max_bytes, filled(window)] == [64, 64]


@few_examples
@given(bandwidth=st.integers(STEP, 10 * MOST))
def test_the_window_converges_to_responses_within_the_timeout_and_a_busy_link(bandwidth: int) -> None:
    """On a link with this bandwidth (bytes a second) and without losses."""
    window, rounds = FetchWindow(MOST, TIMEOUT), []
    for _ in range(1_500):
        took = window.max_bytes * 1_000_000 // bandwidth
        if took > TIMEOUT:
            window.unanswered()
        window.answered(took, window.max_bytes)
        rounds.append(took)
    assert max(rounds[-100:]) <= TIMEOUT
    assert window.max_bytes == MOST or rounds[-1] >= TIMEOUT // 4


def test_the_timeout_grows_with_the_response_time_and_shrinks_by_half() -> None:
    slow = next_fetch_timeout(TIMEOUT, TIMEOUT, 3 * TIMEOUT)
    assert slow == 6 * TIMEOUT
    assert next_fetch_timeout(TIMEOUT, slow, 1) == 3 * TIMEOUT
    assert next_fetch_timeout(TIMEOUT, 3 * TIMEOUT // 2, 1) == TIMEOUT


def test_a_response_that_half_fills_the_window_in_half_the_timeout_still_widens_it() -> None:
    window = FetchWindow(MOST, TIMEOUT)
    window.answered(TIMEOUT // 2, FIRST // 2)
    assert window.max_bytes == 2 * FIRST

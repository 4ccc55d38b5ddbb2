"""The congestion window learns how much a link carries, and leaves room for heartbeats (RFC 5681, RFC 6817)."""

from __future__ import annotations

import pytest

from algorithms.replicated.window import LEAST, Window

WAIT, MS = 50_000, 1_000


def filled(bytes_per_second: int, latency: int = 5 * MS, rounds: int = 200) -> Window:
    """A window that was kept full over such a link."""
    window, now, free_at, number = Window(WAIT, 1 << 20), 0, 0, 0
    arrivals: list[tuple[int, int]] = []
    for _ in range(rounds):
        while size := window.piece(1 << 30, 4_096):
            number += 1
            free_at = max(now, free_at) + size * 1_000_000 // bytes_per_second
            arrivals.append((free_at + latency, number))
            window.add(number, size, now, 0)
        now, arrived = arrivals.pop(0)
        window.answered(arrived, now)
    return window


@pytest.mark.parametrize("bandwidth", [20_000, 50_000, 400_000, 4_000_000])
def test_the_wait_on_the_link_stays_near_a_heartbeat_interval(bandwidth: int) -> None:
    wait = filled(bandwidth).size * 1_000_000 / bandwidth
    assert wait < 3 * WAIT


@pytest.mark.parametrize("bandwidth", [20_000, 50_000, 400_000, 4_000_000])
def test_the_link_is_never_idle(bandwidth: int) -> None:
    assert filled(bandwidth).size > bandwidth * 5 * MS / 1_000_000


def test_what_is_larger_than_the_window_goes_alone() -> None:
    window = Window(WAIT, 1 << 20)
    assert window.room == LEAST
    window.add(1, 20_000, 0, 0)
    assert window.room == 0
    window.answered(1, 5 * MS)
    assert window.room > LEAST


def test_a_window_that_is_not_used_does_not_grow() -> None:
    window = Window(WAIT, 1 << 20)
    for number in range(1_000):
        window.add(number, 100, number * MS, 0)
        window.answered(number, number * MS + 500)
    assert window.size == LEAST


def test_what_was_sent_before_an_answered_heartbeat_is_lost() -> None:
    window = Window(WAIT, 1 << 20)
    window.add(1, 100, 0, 3)
    assert [window.is_lost(round) for round in (2, 3, 4)] == [False, False, True]
    window.lose()
    assert (window.under_way, window.size) == (0, LEAST)


def test_a_clock_that_was_set_back_teaches_nothing() -> None:
    window = Window(WAIT, 1 << 20)
    window.add(1, 5_000, 1_000 * MS, 0)
    window.answered(1, 0)
    assert window.size == LEAST


def test_a_message_that_is_answered_alone_leaves_those_before_it_in_flight() -> None:
    window = Window(WAIT, 1 << 20)
    for number in (1, 2, 3):
        window.add(number, 100 * number, 0, 0)
    window.answered_alone(2, MS)
    assert ([each.number for each in window.sent], window.under_way) == ([1, 3], 400)


def test_only_a_message_that_was_alone_on_the_link_shows_the_usual_time() -> None:
    window = Window(WAIT, 1 << 20)
    for number in (1, 2):
        window.add(number, LEAST, 0, 0)
    window.answered(1, 2 * WAIT)
    window.answered(2, 3 * WAIT)
    assert window.usual == 2 * WAIT


def test_a_window_that_is_half_used_grows_by_what_has_arrived() -> None:
    window = Window(WAIT, 1 << 20)
    window.add(1, LEAST // 2, 0, 0)
    window.answered(1, 0)
    assert window.size == LEAST + LEAST // 2


def test_nothing_is_lost_while_nothing_is_in_flight() -> None:
    assert not Window(WAIT, 1 << 20).is_lost(9)


def grown(size):
    window = Window(WAIT, 8 * LEAST)
    window.size = size
    window.add(1, size, 0, 0)
    return window


@pytest.mark.parametrize(("size", "halved"), [(8 * LEAST, 4 * LEAST), (LEAST, LEAST)])
def test_a_loss_halves_the_window_down_to_the_smallest(size, halved):
    window = grown(size)
    window.lose()
    assert window.size == halved


@pytest.mark.parametrize(("took", "size"), [(0, 8 * LEAST), (4 * WAIT, 4 * LEAST), (99 * WAIT, LEAST)])
def test_a_slow_answer_shrinks_the_window_to_what_would_have_been_quick_enough_within_its_bounds(took, size):
    window = grown(8 * LEAST)
    window.answered(1, took)
    assert window.size == size

"""The world runs in slices so short, and so seldom, that a key does not wait for it."""

import asyncio
from types import SimpleNamespace

import pytest

from tui.live.driver import FAST_FORWARD_SLICE, ROUNDS, SLICE, Driver
from tui.live.stride import STRIDE_SECONDS, Stride


def test_a_stride_grows_only_after_a_whole_one_was_quick():
    stride = Stride()
    first = stride.length
    for covered in (0, first - 1):
        stride.learn(covered, 0.0, SLICE)
        assert stride.length == first
    stride.learn(first, 0.0, SLICE)
    assert stride.length == 2 * first


def test_a_slow_stride_is_halved_even_if_the_goal_of_a_frame_has_cut_it_short():
    stride = Stride()
    stride.length = 10_000_000
    stride.learn(33_000, 3 * STRIDE_SECONDS, SLICE)
    assert stride.length == 16_500


def test_a_stride_that_is_too_slow_for_a_short_slice_grows_in_a_long_one():
    in_short = Stride()
    in_long = Stride()
    first = in_short.length
    in_short.learn(first, 1.1 * STRIDE_SECONDS, SLICE)
    in_long.learn(first, 1.1 * STRIDE_SECONDS, FAST_FORWARD_SLICE)
    assert in_short.length < first < in_long.length


@pytest.mark.parametrize(("is_fast_forwarding", "length"), [(False, SLICE), (True, FAST_FORWARD_SLICE)])
def test_work_of_several_rounds_of_the_event_loop_waits_for_one_slice_at_most(is_fast_forwarding, length):
    slices = []
    saver = SimpleNamespace(is_saving=False)
    run = SimpleNamespace(keyframe_saver=saver, closed=False, advance=lambda seconds: None, work=slices.append)
    run.is_fast_forwarding = is_fast_forwarding

    async def key():
        driver = Driver(run, asyncio.get_running_loop())
        driver._last -= 1  # The frame is long, so the world has time left.
        driver.frame()
        for _ in range(ROUNDS):
            await asyncio.sleep(0)
        return slices.copy()

    assert asyncio.run(key()) == [length]

"""Runs the world between the frames of the screen.

It works in short slices from the event loop's queue and uses only a share of the time, so that keys and painting are
never delayed. A fast-forward uses longer slices and all the time, and keys are handled between two slices.
"""

from __future__ import annotations

from asyncio import AbstractEventLoop
from time import perf_counter

from tui.live.live import LiveRun

SLICE = 0.001
"""Real seconds per slice."""

FAST_FORWARD_SLICE = 0.008
"""Real seconds per slice of a fast-forward. With `SLICE`, the event loop would take a tenth of its time."""

ROUNDS = 5
"""A slice runs in every so many rounds of the event loop.

A key takes several rounds from the terminal to its picture, and would otherwise wait for a slice in each of them.
"""

SHARE = 0.7
"""The world's share of the time between two frames, except in a fast-forward."""

LONGEST_FRAME = 0.1
"""Real seconds; after a pause of the whole process the world does not catch up."""

FIRST_FRAMES = 20
"""These wait for imports, so they say nothing about the speed."""


class Driver:
    """Call `frame` at the start of each frame. It schedules the slices itself."""

    def __init__(self, run: LiveRun, loop: AbstractEventLoop) -> None:
        self.run = run
        self._loop = loop
        self._last = perf_counter()
        self._left = 0.0
        self._frames = 0
        self._planned = False

    def begin(self) -> None:
        """Start counting now. Time before this call is ignored."""
        self._last = perf_counter()

    def frame(self, skipped: float = 0.0) -> None:
        """Start the next frame. It also covers the real seconds of any frames that were `skipped` on purpose."""
        now = perf_counter()
        seconds = min(now - self._last, LONGEST_FRAME + skipped)
        if not self.run.keyframe_saver.is_saving:  # The world gets the time of these frames when the keyframe is done.
            self._frames += 1
            if self._frames > FIRST_FRAMES:
                self.run.note_speed(now - self._last)
            self._last = now
            self.run.advance(seconds)
        self._left = LONGEST_FRAME if self.run.is_fast_forwarding else SHARE * seconds
        self._plan()

    def _plan(self) -> None:
        if not self._planned:
            self._planned = True
            self._loop.call_soon(self._slice, ROUNDS)

    def _slice(self, rounds: int) -> None:
        if rounds > 1:
            self._loop.call_soon(self._slice, rounds - 1)
            return
        self._planned = False
        if self.run.closed:
            return
        began = perf_counter()
        done = self.run.work(FAST_FORWARD_SLICE if self.run.is_fast_forwarding else SLICE)
        self._left -= perf_counter() - began
        if not done and self._left > 0:
            self._plan()

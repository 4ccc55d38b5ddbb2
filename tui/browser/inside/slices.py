"""Runs a job without a thread: its stack is suspended at checkpoints, by WebAssembly's stack switching (JSPI).

In a browser that lacks this, the job keeps the worker. The page then shows that it is busy, and Esc still cancels.
"""

from __future__ import annotations

from collections.abc import Callable
from math import inf
from threading import Event
from time import monotonic

import page
from pyodide.ffi import can_run_sync, run_sync

from playground.io import BadInput, Cancelled

SLICE = 0.015
"""Real seconds of work between two turns of the screen."""
LOOK = 0.1
"""Real seconds between two looks for Esc, without stack switching."""


class InSlices:
    """A `Runner`."""

    def __init__(self, cancelled: Event) -> None:
        self._cancelled = cancelled
        self._has_begun = self._is_over = self._is_late = False
        self._deadline = self._next_pause = inf

    def start(self, work: Callable[[], None]) -> None:
        self._work = work
        page.spawn(self._run)

    def _run(self) -> None:
        if not self._is_over and not self._cancelled.is_set():
            self._has_begun = True
            self._deadline = inf
            self._next_pause = monotonic() + SLICE
            self._work()
        self._is_over = True

    def has_ended(self, within: float | None) -> bool:
        """The screen's own stack cannot be suspended, so it waits by doing the work itself.

        Work that takes too long for that is cancelled, and starts again in slices.
        """
        if within != 0 and not self._has_begun and not self._is_over:
            self._deadline = inf if within is None else monotonic() + within
            self._is_late = False
            self._work()
            self._is_over = not self._is_late
        return self._is_over

    def give_way(self, seconds: float) -> None:
        now = monotonic()
        if now > self._deadline:
            self._is_late = True
            raise Cancelled
        if now < self._next_pause:
            return
        if can_run_sync():
            run_sync(page.pause(max(seconds, 0)))
            self._next_pause = monotonic() + SLICE
        elif page.is_interrupted():
            raise BadInput("The work was cancelled.")
        else:
            self._next_pause = monotonic() + LOOK

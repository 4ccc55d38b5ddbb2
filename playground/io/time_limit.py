"""Interrupts Python code in the main thread that computes for too long, such as a learner's endless loop."""

import _thread
import signal
import sys
import threading
import time
from collections.abc import Callable

from playground.io.browser import IN_BROWSER

LOOK = 0.1
"""Real seconds between two looks of the thread that stands in for a timer."""


class TimeLimit:
    """Calls `interrupt` in the main thread if `seconds` of processor time pass between `start` and `stop`.

    Other threads cannot be interrupted, so there both do nothing. A process can have one such object, because it takes
    over a signal. It is started for every turn of a node, and so has to be cheap.
    """

    def __init__(self, interrupt: Callable[[], object]) -> None:
        self._interrupt = interrupt
        self._is_prepared = self._has_timer = False
        self._seconds = 0.0
        """What is allowed; 0 while the limit is stopped."""
        self._starts = 0

    def prepare(self) -> None:
        """Do now what the first `start` would. A sandbox allows no new thread later."""
        if self._is_prepared:
            return
        self._is_prepared = True
        if sys.platform != "win32" and hasattr(signal, "setitimer"):
            self._has_timer = True
            signal.signal(signal.SIGVTALRM, self._heard)
        elif not IN_BROWSER:
            # Windows has no signal for a program's own use. A real abort still ends the process.
            signal.signal(signal.SIGABRT, self._heard)
            threading.Thread(target=self._watch, name="time limit", daemon=True).start()

    def start(self, seconds: float) -> None:
        if threading.current_thread() is threading.main_thread():
            self.prepare()
            self._starts += 1
            self._set(seconds)

    def stop(self) -> None:
        if threading.current_thread() is threading.main_thread():
            self._set(0.0)

    def _set(self, seconds: float) -> None:
        self._seconds = seconds
        if sys.platform != "win32" and self._has_timer:
            signal.setitimer(signal.ITIMER_VIRTUAL, seconds)

    def _heard(self, number: int, frame: object) -> None:
        if self._seconds:
            self._interrupt()

    def _watch(self) -> None:
        seen = 0
        since = 0.0
        while True:
            time.sleep(LOOK)
            now = time.process_time()
            if seen != self._starts:
                seen = self._starts
                since = now
            elif 0 < self._seconds <= now - since:
                since = now
                _thread.interrupt_main(signal.SIGABRT)

"""Signals that end the screen: SIGTERM, SIGHUP, and SIGINT from outside. In the terminal, Ctrl-C is only a key.

The screen is first asked to leave by itself. If it does not return, the handler of the next signal gives the terminal
back and ends the process.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from playground.io.signals import handled

NUMBERS = tuple(getattr(signal, name) for name in ("SIGINT", "SIGTERM", "SIGHUP", "SIGALRM") if hasattr(signal, name))
"""Windows has only the first two. The alarm is set by this module."""

EXIT_TIMEOUT = 2
"""Seconds that the screen has to leave."""


class Ending:
    """`number` is the signal received, 0 if there is none.

    `leave` asks the screen to exit and can be called at any point; `abandon` gives the terminal back without asking.
    Both are unset before the screen opens and after it has closed.
    """

    def __init__(self) -> None:
        self.number = 0
        self.leave: Callable[[], object] | None = None
        self.abandon: Callable[[], object] = int

    @property
    def name(self) -> str:
        """The signal's name, such as `SIGTERM`."""
        return signal.Signals(self.number).name

    @property
    def code(self) -> int:
        """The exit code that shells use for a process ended by this signal."""
        return 128 + self.number

    @contextmanager
    def watched(self) -> Iterator[None]:
        """Handle the signals in this context."""
        with handled(self._heard, *NUMBERS):
            try:
                yield
            finally:
                _alarm(0)

    def screen_closed(self) -> None:
        """Stop waiting for the screen, so that a busy machine has time to save the run."""
        _alarm(0)
        self.leave = None

    def _heard(self, number: int) -> None:
        again = self.number != 0
        self.number = self.number or number
        if self.leave is None:
            raise SystemExit(self.code)
        _alarm(EXIT_TIMEOUT)
        if not again:
            self.leave()
            return
        for signal_number in NUMBERS:  # If even this fails to return, the system's own handling ends the process.
            signal.signal(signal_number, signal.SIG_DFL)
        self.abandon()
        os._exit(self.code)


def _alarm(seconds: int) -> None:
    """Windows has no alarm; there, a second signal does it."""
    if hasattr(signal, "alarm"):
        signal.alarm(seconds)

"""Signals that end the screen: SIGTERM, SIGHUP, and SIGINT from outside. In the terminal, Ctrl-C is only a key.

The screen is first asked to leave by itself. If it does not return, the handler of the next signal gives the terminal
back, saves the run and ends the process.

Closing a terminal can send SIGHUP several times, and a logout adds SIGTERM, so no such signal interrupts the saving.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from playground.io import handled

NUMBERS = tuple(getattr(signal, name) for name in ("SIGINT", "SIGTERM", "SIGHUP", "SIGALRM") if hasattr(signal, name))
"""Windows has only the first two. The alarm is set by this module."""

EXIT_TIMEOUT = 2
"""Seconds that the screen has to leave."""

SAVE_TIMEOUT = 60
"""Seconds for saving the run of a screen that did not leave. The replay may hang where the screen did."""

_HANGUP = getattr(signal, "SIGHUP", None)


class Ending:
    """`number` is the signal received, 0 if there is none.

    `leave` asks the screen to exit and can be called at any point; `abandon` gives the terminal back without asking.
    Both are unset before the screen opens. After it has closed, only a second Ctrl+C interrupts the program.
    """

    def __init__(self) -> None:
        self.number = 0
        self.leave: Callable[[], object] | None = None
        self.abandon: Callable[[], object] = int
        self._is_saving = False
        self._interrupts = 0
        """The number of times that Ctrl+C was pressed after the screen closed."""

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
        self._is_saving = True
        _alarm(0)

    def _heard(self, number: int) -> None:
        if self._is_saving:
            if number == signal.SIGINT:
                self._interrupts += 1
                if self._interrupts > 1:  # The first may be a surplus press of the two that quit.
                    raise KeyboardInterrupt
            return
        again = self.number != 0
        if again and number == _HANGUP:
            return
        self.number = self.number or number
        if self.leave is None:
            raise SystemExit(self.code)
        if not again:
            _alarm(EXIT_TIMEOUT)
            self.leave()
            return
        for signal_number in NUMBERS:  # If even this fails to return, the system's own handling ends the process.
            signal.signal(signal_number, signal.SIG_IGN if signal_number == _HANGUP else signal.SIG_DFL)
        _alarm(SAVE_TIMEOUT)
        self.abandon()
        os._exit(self.code)


def _alarm(seconds: int) -> None:
    """Windows has no alarm; there, a second signal does it."""
    if hasattr(signal, "alarm"):
        signal.alarm(seconds)

"""Textual's driver for Unix, made safe against terminals that disappear or send invalid text.

Reading and writing never fail. Without this, Textual's output thread would die with the terminal, and the next write
would block for ever. Its input thread would end the program at the first byte that is not UTF-8.

Only the leader of a session is told by a signal that its terminal has gone. If that is make or a shell script, the
program would run on unseen, so it looks for itself.
"""

from __future__ import annotations

import asyncio
import errno
import os
import signal
import sys
import termios
from typing import Any

from textual.drivers.linux_driver import LinuxDriver

from playground.io.terminal import Outlet

WATCH = 0.5
"""Real seconds between two checks that the terminal is still there."""


class Terminal(LinuxDriver):
    """For Linux, macOS and the like."""

    def __init__(self, *given: Any, **named: Any) -> None:
        super().__init__(*given, **named)
        self._file: Any = Outlet(self._file, must_arrive=False)
        self._output = (sys.__stdout__ or sys.stdout).fileno()
        self._was_terminal = os.isatty(self._output)
        self._next_look = asyncio.get_running_loop().call_later(WATCH, self._look)

    def _look(self) -> None:
        if not self._is_gone():
            self._next_look = asyncio.get_running_loop().call_later(WATCH, self._look)
        elif callable(signal.getsignal(signal.SIGHUP)):
            signal.raise_signal(signal.SIGHUP)  # Its handler keeps the recording.
        else:
            self._app.exit(return_code=128 + signal.SIGHUP)

    def _is_gone(self) -> bool:
        try:
            termios.tcgetattr(self._output)
        except termios.error as error:
            return self._was_terminal or error.args[0] == errno.EIO
        return False

    def disable_input(self) -> None:
        """The app does this as it ends, and a second hang-up would then count as impatience."""
        if not self._app.is_running:
            self._next_look.cancel()
        super().disable_input()

    def run_input_thread(self) -> None:
        """Skip bytes that cannot be decoded, and stop reading from a terminal that has gone."""
        while not self.exit_event.is_set():
            try:
                super().run_input_thread()
            except ValueError:  # UnicodeDecodeError is one.
                continue
            except OSError:  # The terminal has gone, which `_look` will find.
                self.exit_event.wait()

    def _sigcont_application(self, *_: object) -> None:
        """Take the terminal again. Give it back first unless that has happened, or there would be two of each thread.

        It has happened after ctrl+z. But SIGCONT also comes after a plain SIGSTOP, and with the SIGHUP of a terminal
        that has gone.
        """
        if not self._must_signal_resume:
            try:
                termios.tcgetattr(self.fileno)
            except termios.error:
                return
            self.suspend_application_mode()
            self._must_signal_resume = True
        super()._sigcont_application()

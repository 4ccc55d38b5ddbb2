"""Textual's driver for Unix, made safe against terminals that are slow, disappear or send invalid text.

Reading and writing never fail. Without this, Textual's output thread would die with the terminal, and the next write
would block for ever. Its input thread would end the program at the first byte that is not UTF-8.

Only the leader of a session is told by a signal that its terminal has gone. If that is make or a shell script, the
program would run on unseen, so it looks for itself.
"""

from __future__ import annotations

import asyncio
import codecs
import errno
import os
import signal
import sys
import termios
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from rich.color import Color
from textual import events
from textual._compositor import ChopsUpdate, LayoutUpdate
from textual.drivers import linux_driver
from textual.drivers.linux_driver import LinuxDriver
from textual.message import Message

from playground.io import Outlet
from tui.terminal.abilities import colour_depth
from tui.terminal.colours import brightness
from tui.terminal.flow import Flow
from tui.terminal.output import Output
from tui.widgets.themes import palette_of

assert sys.platform != "win32", "Type checkers skip the rest on Windows."

WATCH = 0.5
"""Real seconds between two checks that the terminal is still there."""
RETRY = 0.01
"""Real seconds between two looks at a terminal that is behind."""
LAST_ANSWER = 1.5
"""Real seconds for which the program waits for the terminal's answer before it leaves."""

WHERE_IS_THE_CURSOR = "\x1b[6n"
RESTORE = (
    b"\x1b[m\x1b[?2004l\x1b[?7h\x1b[?2048l\x1b[?1000l\x1b[?1003l\x1b[?1015l\x1b[?1006l"
    b"\x1b[?1004l\x1b[<u\x1b[?1049l\x1b[?25h"
)
"""Turns off pasting, the mouse, reports of size and focus, and the other screen; turns on wrapping and the cursor."""


class _TimedFile:
    """The file of the thread that writes. It reports how long each write has taken."""

    def __init__(self, file: Any, report: Callable[[int, float, float], None]) -> None:
        self._file = Outlet(file, must_arrive=False)
        self._report = report

    def write(self, text: str) -> None:
        began = time.monotonic()
        self._file.write(text)
        self._file.flush()
        self._report(_size(text), began, time.monotonic())

    def flush(self) -> None:
        """Each write is flushed at once."""


def _size(text: str) -> int:
    return len(text.encode(errors="replace"))


def _lenient_decoder(encoding: str) -> Callable[[], codecs.IncrementalDecoder]:
    return partial(codecs.getincrementaldecoder(encoding), errors="ignore")


class Terminal(LinuxDriver):
    """The driver of a real terminal. For Linux, macOS and the like."""

    def __init__(self, *given: Any, **named: Any) -> None:
        self._loop_of_screen = asyncio.get_running_loop()  # A signal may come as soon as its handler is set.
        super().__init__(*given, **named)
        self._flow = Flow()
        self._file: Any = _TimedFile(self._file, lambda *write: self._flow.written(*write))
        self.picture = Output(colour_depth(os.environ, self._app.console.color_system))
        self._is_leaving = False
        self._retry: asyncio.TimerHandle | None = None
        self._output = (sys.__stdout__ or sys.stdout).fileno()
        self._was_terminal = os.isatty(self._output)
        self._next_look = self._loop_of_screen.call_later(WATCH, self._look)

    # ------------------------------------------------------------ frames

    def frame_for(self, update: object) -> Any:
        """What to display in place of one of Textual's updates; None while the terminal is busy with earlier ones."""
        if isinstance(update, LayoutUpdate | ChopsUpdate):
            self.picture.ground = brightness(Color.parse(palette_of(self._app.current_theme).ground))
            self.picture.take(update)
        elif update is not self.picture:
            return update
        if not self.picture.has_news or self._is_leaving:
            return None
        if self._retry is None:  # It also finds a frame that Textual did not display, or that has no successor.
            self._retry = self._loop_of_screen.call_later(RETRY, self._catch_up)
        if not self._flow.is_ready(time.monotonic()):
            return None
        return self.picture

    def _catch_up(self) -> None:
        self._retry = None
        if self._app.is_running and self._app.screen_stack and self.picture.has_news:
            self._app._display(self._app.screen, self.picture)  # type: ignore[arg-type]

    def write(self, data: str) -> None:
        self._flow.sent(_size(data), time.monotonic())
        super().write(data)

    def flush(self) -> None:
        """Textual calls this after each frame, and after it has changed the terminal's modes."""
        is_listening = self._key_thread is not None and not self._is_leaving
        if is_listening and self.input_tty and self._flow.asks(time.monotonic()):
            self.write(WHERE_IS_THE_CURSOR)

    def process_message(self, message: Message) -> None:
        """This runs in the thread that reads."""
        if isinstance(message, events.CursorPosition):
            self._flow.answered(time.monotonic())
        else:
            super().process_message(message)

    # ------------------------------------------------------------ coming and going

    def start_application_mode(self) -> None:
        self._flow = Flow()
        self._is_leaving = False
        self.picture.forget()
        super().start_application_mode()  # type: ignore[no-untyped-call]

    def abandon(self) -> None:
        """Give the terminal back from a signal handler. It takes no lock, since the interrupted code may hold any."""
        with suppress(OSError, termios.error):
            if self.attrs_before is not None:
                termios.tcsetattr(self.fileno, termios.TCSANOW, self.attrs_before)
            os.write(self._output, RESTORE)

    def _look(self) -> None:
        if not self._is_gone():
            self._next_look = self._loop_of_screen.call_later(WATCH, self._look)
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
        self._is_leaving = True
        deadline = time.monotonic() + LAST_ANSWER
        while self._flow.awaits_answer and time.monotonic() < deadline and not self._is_gone():
            time.sleep(RETRY)
        super().disable_input()

    def run_input_thread(self) -> None:
        """Skip bytes that cannot be decoded, and stop reading from a terminal that has gone."""
        # Textual has no setting for this. Its strict decoder would lose the key after such a byte, too.
        linux_driver.getincrementaldecoder = _lenient_decoder  # type: ignore[attr-defined, assignment]
        while not self.exit_event.is_set():
            try:
                super().run_input_thread()
            except ValueError:  # An escape sequence that makes no sense.
                continue
            except OSError:  # The terminal has gone, which `_look` will find.
                self.exit_event.wait()

    def _sigtstp_application(self, *_: object) -> None:
        self._hand_over(super()._sigtstp_application)

    def _sigcont_application(self, *_: object) -> None:
        self._hand_over(self._continue)

    def _hand_over(self, work: Callable[[], None]) -> None:
        """A signal handler must not write: the code that it has interrupted may hold the lock of the writer's queue."""
        with suppress(RuntimeError):  # The loop is closed, so there is no screen any more.
            self._loop_of_screen.call_soon_threadsafe(self._if_running, work)

    def _if_running(self, work: Callable[[], None]) -> None:
        if self._app.is_running:
            work()

    def _continue(self) -> None:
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

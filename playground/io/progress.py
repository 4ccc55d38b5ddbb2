"""The live line on standard error, which shows on a terminal how far a command has come. A pipe gets nothing.

A slow command runs inside `showing_progress`. Its line is redrawn by `check_time`, which waits for workers call, and by
`checkpoint`, which simulations call. A thread would need neither, but workers are forked, which is unsafe beside one.
A command that knows more, such as a sweep, draws `LIVE_LINE` itself.

`Outlet` erases the line before any other output, so callers can print at any time. Rich's live display is not used: it
replaces the standard streams, and forked workers would inherit that.
"""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from math import inf
from time import monotonic

from playground.io.deadline import tick, with_deadline
from playground.io.escaping import visible

QUIET = 0.5
"""Real seconds without output after which the line appears. It would only flicker in a quicker command."""
BAR = 16
"""Columns."""
USUAL_COLUMNS = 80


class LiveLine:
    """The last line of the terminal, with the cursor at its start."""

    def __init__(self) -> None:
        self.drawn_by: object = None
        """Whoever has drawn the present line; None if there is none."""
        self.output_at = monotonic()
        """When other output last ended a line; infinite while it is in the middle of one, as at a prompt."""
        self._width = 0

    def draw(self, words: str, owner: object) -> None:
        """Replace the line. It is cut to the window, because the cursor cannot return from a second row."""
        from rich.cells import cell_len, set_cell_size

        columns = USUAL_COLUMNS
        with suppress(OSError, ValueError):
            columns = os.get_terminal_size(sys.stderr.fileno()).columns or columns
        text = set_cell_size(visible(words), columns - 1).rstrip()
        width = cell_len(text)
        self._write(text + " " * (min(self._width, columns - 1) - width))
        self._width = width
        self.drawn_by = owner

    def erase(self) -> None:
        """Clear the line, if there is one."""
        if self._width:
            self._write(" " * self._width)
        self._width = 0
        self.drawn_by = None

    def make_way_for(self, output: str) -> None:
        """Clear the line, because other output is about to be written."""
        if output and not isinstance(output, _Drawing):
            self.erase()
            self.output_at = monotonic() if output.endswith("\n") else inf

    def _write(self, text: str) -> None:
        sys.stderr.write(_Drawing(f"\r{text}\r"))
        sys.stderr.flush()


class _Drawing(str):
    """The line's own output, for which it must not make way."""


LIVE_LINE = LiveLine()


def bar(share: float) -> str:
    """Draw a share from 0 to 1."""
    full = round(BAR * min(1.0, max(0.0, share)))
    return "█" * full + "─" * (BAR - full)


def simulated_time(now: int) -> str:
    """Describe the instant that a run has reached (us)."""
    if now < 0:
        return f"{-now / 1e6:.1f} s of the head start left"
    return f"{now / 1e6:.1f} s of simulated time"


class _Activity:
    """What a command is doing, since the real time `began`."""

    def __init__(self, doing: str, until: int | None, began: float) -> None:
        self._doing = doing
        self._until = until
        self.began = began
        self.reached: int | None = None
        """The instant that a simulation has reported since the line was last drawn (us)."""

    def draw(self) -> None:
        now = monotonic()
        is_free = LIVE_LINE.drawn_by is None or isinstance(LIVE_LINE.drawn_by, _Activity)
        if not is_free or now - max(self.began, LIVE_LINE.output_at) < QUIET:
            return
        words = self._doing
        if self.reached is not None:
            if self._until:
                words += f" {bar(self.reached / self._until)}"
            words += f" {simulated_time(self.reached)}"
        self.reached = None
        LIVE_LINE.draw(f"{words} ({now - self.began:.0f} s elapsed)", self)


_ACTIVITY: ContextVar[_Activity | None] = ContextVar("activity", default=None)


@contextmanager
def showing_progress(doing: str, until: int | None = None) -> Iterator[None]:
    """Show what the block is `doing`, such as "Replaying", if it is slow. `until` is the end of its simulation (us).

    This is also a decorator. An inner block replaces the words of an outer one. Do not open the screen inside.
    """
    if not sys.stderr.isatty():
        yield
        return
    outer = _ACTIVITY.get()
    activity = _Activity(doing, until, outer.began if outer else monotonic())
    token = _ACTIVITY.set(activity)
    try:
        with with_deadline(inf, on_tick=activity.draw):
            yield
    finally:
        _ACTIVITY.reset(token)
        if outer is None:
            LIVE_LINE.erase()


def note_reached(instant: int) -> bool:
    """Report how far a simulation has come (us). Return whether progress is being shown."""
    activity = _ACTIVITY.get()
    if activity is None:
        return False
    activity.reached = instant
    tick()
    return True

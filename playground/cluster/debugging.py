"""Whether a run may stop in the user's code, and the terminal at which it then waits.

Outside `with_breakpoints()`, a `breakpoint()` is skipped: a search makes thousands of runs, many in other processes.
"""

import os
import signal
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, redirect_stderr, redirect_stdout, suppress
from contextvars import ContextVar
from importlib import import_module
from typing import Any, NamedTuple

from algorithms.units import SECOND
from playground.checks import Remark
from playground.io import LIVE_LINE, as_argument, handled, visible, visible_lines

BREAKPOINT = "breakpoint"
"""The kind of the remark about one that was passed over."""
LEAVING = ("q", "quit", "exit")
HELP = "Simulated time is paused. n: next, s: step in, p NAME: print, l: list, c: continue, q: quit"


class Stop(NamedTuple):
    """Asks to stop in the next turn of a node. `message_type` is that of the message which it then gets, if any."""

    node: str
    message_type: str = ""


class Debugging:
    """One person's visit to one run."""

    def __init__(self, steps: Mapping[int, str]) -> None:
        self.stop: Stop | None = None
        self.has_stopped = self.has_quit = False
        self.debugger: Any = None
        """That of the classes, which share this process. A program has its own."""
        self._steps = steps
        self._streams = (sys.stdout, sys.stderr)
        self._heading = ""

    def take_stop(self, node: str) -> Stop | None:
        """The stop, if it is for this node. It is given only once."""
        if self.stop is None or self.stop.node != node:
            return None
        stop = self.stop
        self.stop = None
        return stop

    @contextmanager
    def at_the_terminal(self) -> Iterator[None]:
        """Inside the block the standard streams are the person's, and Ctrl-C raises KeyboardInterrupt."""
        LIVE_LINE.erase()
        with redirect_stdout(self._streams[0]), redirect_stderr(self._streams[1]), handled(_interrupt, signal.SIGINT):
            yield

    def ask(self, node: str, now: int, text: str) -> str:
        """Show what the debugger has written, and read a command. Raises KeyboardInterrupt if the person leaves."""
        heading = f"{node} at {now / SECOND:.6f} s{self._steps.get(now, '')}"
        shown, _, prompt = text.rpartition("\n")
        with self.at_the_terminal():
            if not self.has_stopped:
                print(HELP)
                with suppress(ImportError):
                    import_module("readline")  # It gives `input` a history.
            if heading != self._heading:
                print(f"── {visible(heading)}")
            self.has_stopped = True
            self._heading = heading
            if shown:
                print(visible_lines(shown.expandtabs()))
            try:
                command = "q" if self.has_quit else input(visible(prompt))
            except EOFError, KeyboardInterrupt:
                print()
                command = "q"
        if command.strip() in LEAVING:
            self.has_quit = True
            raise KeyboardInterrupt
        return command


def _interrupt(number: int) -> None:
    raise KeyboardInterrupt


DEBUGGING: ContextVar[Debugging | None] = ContextVar("DEBUGGING", default=None)


@contextmanager
def with_breakpoints(steps: Mapping[int, str] = {}) -> Iterator[Debugging]:
    """Let the runs inside the block stop. `steps` has, by time, what follows that time in the heading of a stop."""
    before = DEBUGGING.set(visit := Debugging(steps))
    try:
        yield visit
    finally:
        DEBUGGING.reset(before)


@contextmanager
def debugging_on_a_terminal() -> Iterator[None]:
    """For a command that makes a single run."""
    if all(stream is not None and stream.isatty() for stream in (sys.stdin, sys.stdout)):
        with with_breakpoints():
            yield
    else:
        yield


def chosen_hook() -> str:
    """What PYTHONBREAKPOINT names in place of Python's debugger: a function, `0` for none, or nothing."""
    chosen = os.environ.get("PYTHONBREAKPOINT", "")
    return "" if chosen == "pdb.set_trace" else chosen


def passed_over(place: str, command: str) -> Remark:
    """`place` is like ` (server.py, line 5)`, and `command` is the user's file or command."""
    advice = f"to stop there, run: playground test {as_argument(command)} --pdb"
    return Remark(BREAKPOINT, f"a breakpoint{place} was skipped", advice, ends_with_command=True)

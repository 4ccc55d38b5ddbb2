"""Stops in the turn of a class: where it calls `breakpoint()`, and on its first line if `--pdb` asks for that."""

from __future__ import annotations

import inspect
import os
import pdb
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from io import StringIO
from types import FrameType
from typing import Any, NamedTuple

import msgspec

from playground.checks import Remark
from playground.cluster import DEBUGGING, Debugging, chosen_hook, passed_over
from playground.io import Debugger
from playground.usercode.hosts.maelstrom.guests.guest import Input


class Subject(NamedTuple):
    """The file of a class, what tells its files from others, and what lifts the limit on the time of its turn."""

    path: str
    is_own: Callable[[str], bool]
    lift_limit: Callable[[], object]


class _ClassDebugger(Debugger):
    """It lasts for a whole run, so that its breakpoints and steps lead from one turn to the next."""

    def __init__(self, visit: Debugging, subject: Subject) -> None:
        super().__init__(self._ask, subject.is_own)
        self._visit = visit
        self._lift_limit = subject.lift_limit

    def begin_turn(self, given: Input) -> None:
        self._node = msgspec.json.decode(given.line)["dest"]
        self._now = given.now
        self._printed = sys.stdout
        self._shown = 0
        if self._visit.take_stop(self._node):
            self.wanted = _is_in_a_function
        self.attach()

    def _ask(self, text: str) -> str:
        self._lift_limit()
        printed = self._printed.getvalue() if isinstance(self._printed, StringIO) else ""
        news = printed[self._shown :]
        self._shown = len(printed)
        return self._visit.ask(self._node, self._now, news + text)


def _is_in_a_function(frame: FrameType) -> bool:
    """A life begins by executing the file."""
    return bool(frame.f_code.co_flags & inspect.CO_OPTIMIZED)


@contextmanager
def stoppable(subject: Subject, given: Input, remarks: list[Remark]) -> Iterator[None]:
    """Surrounds one turn. Raises KeyboardInterrupt if the person leaves, even if the class has caught that."""
    visit = DEBUGGING.get()

    def hook(*arguments: object, **options: object) -> None:
        caller = sys._getframe(1)
        if visit is not None:
            visit.debugger.set_trace(caller)
        else:
            place = f" ({os.path.basename(caller.f_code.co_filename)}, line {caller.f_lineno})"
            remarks.append(passed_over(place, subject.path))

    before: tuple[Any, Any, Any] = sys.breakpointhook, pdb.set_trace, sys.gettrace()
    chosen = chosen_hook()
    vars(pdb)["set_trace"] = hook
    sys.breakpointhook = sys.__breakpointhook__ if chosen == "0" or (chosen and visit is not None) else hook
    try:
        if visit is not None:
            visit.debugger = visit.debugger or _ClassDebugger(visit, subject)
            visit.debugger.begin_turn(given)
        if visit is not None and chosen not in ("", "0"):  # Another debugger gives no sign before it takes over.
            subject.lift_limit()
            with visit.at_the_terminal():
                yield
        else:
            yield
    finally:
        sys.breakpointhook, vars(pdb)["set_trace"] = before[:2]
        if visit is not None:
            sys.settrace(before[2])
            if visit.has_quit:
                raise KeyboardInterrupt

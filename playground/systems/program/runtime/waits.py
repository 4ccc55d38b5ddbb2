"""Tells the machine for how long a program waits, and where."""

from __future__ import annotations

import os
import sys
import traceback
from collections.abc import Iterator
from types import FrameType
from typing import Any

from playground.io.python_sources import is_own
from playground.systems.program.calls import Timeout, Waiting, Where
from playground.systems.program.runtime.edition import EDITION
from playground.systems.program.runtime.ending import here
from playground.systems.program.runtime.scheduler import SCHEDULER
from playground.systems.program.runtime.uncaught import OWN_TASKS


def _tell_timeout(duration: int) -> None:
    """It is the program's own unless an installed library has chosen it."""
    chooser = "<none>"
    for frame, _ in traceback.walk_stack(sys._getframe()):
        package = str(frame.f_globals.get("__name__")).partition(".")[0]
        if package != "playground" and package not in sys.stdlib_module_names:
            chooser = frame.f_code.co_filename
            break
    if not EDITION.is_first:  # What remains until a deadline lacks a microsecond for each reading of the clock.
        duration = round(duration, -3) or duration
    SCHEDULER.calls.append(Timeout(duration, here(), is_own(chooser)))


def _awaiting(coroutine: Any) -> Iterator[FrameType]:
    """The frames of a suspended coroutine, outermost first."""
    while (frame := getattr(coroutine, "cr_frame", None)) is not None:
        yield frame
        coroutine = coroutine.cr_await


def _waiting(question: Where) -> Waiting:
    frames = sys._current_frames()
    tasks = (task for reference in OWN_TASKS if (task := reference()) is not None)
    stacks = [[*_awaiting(task.get_coro())][::-1] for task in tasks]
    for strand in SCHEDULER.strands:
        if strand.real_ident in frames:
            stacks.append([frame for frame, _ in traceback.walk_stack(frames[strand.real_ident])])
    own = (next((frame for frame in stack if is_own(frame.f_code.co_filename)), None) for stack in stacks)
    places = (f"{os.path.basename(frame.f_code.co_filename)}, line {frame.f_lineno}" for frame in own if frame)
    return Waiting(tuple(dict.fromkeys(places)))


def install() -> None:
    SCHEDULER.on_longer_timeout = _tell_timeout
    SCHEDULER.asides[Where] = _waiting

"""Tells the machine for how long a program waits, and where."""

from __future__ import annotations

import asyncio
import os
import sys
import threading
import traceback
from collections.abc import Iterator
from types import FrameType
from typing import Any

from playground.io import is_own
from playground.usercode.hosts.program.calls import Launch, Spun, Timeout, Waiting, Where
from playground.usercode.hosts.program.runtime.ending import here
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import replace
from playground.usercode.hosts.program.runtime.threads import waits_for_itself
from playground.usercode.hosts.program.runtime.uncaught import OWN_TASKS

TAKER = "_playground_taker"
"""An attribute of an asyncio lock: the identity of the task that has last acquired it."""

_real_acquire = asyncio.Lock.acquire


def _tell_timeout(duration: int) -> None:
    """It is the program's own unless an installed library has chosen it."""
    chooser = "<none>"
    for frame, _ in traceback.walk_stack(sys._getframe()):
        package = str(frame.f_globals.get("__name__")).partition(".")[0]
        if package != "playground" and package not in sys.stdlib_module_names:
            chooser = frame.f_code.co_filename
            break
    # What remains until a deadline lacks a microsecond for each reading of the clock.
    duration = round(duration, -3) or duration
    SCHEDULER.calls.append(Timeout(duration, here(), is_own(chooser)))


def _awaiting(coroutine: Any) -> Iterator[FrameType]:
    """The frames of a suspended coroutine, outermost first."""
    while (frame := getattr(coroutine, "cr_frame", None)) is not None:
        yield frame
        coroutine = coroutine.cr_await


async def _acquire(lock: asyncio.Lock) -> bool:
    """asyncio does not note which task holds a lock."""
    is_taken = await _real_acquire(lock)
    vars(lock)[TAKER] = id(asyncio.current_task())
    return is_taken


def _awaits_itself(task: asyncio.Task[Any], stack: list[FrameType]) -> bool:
    locks = (frame.f_locals["lock"] for frame in stack if frame.f_code is _acquire.__code__)
    return any(lock.locked() and vars(lock).get(TAKER) == id(task) for lock in locks)


def _is_in_a_condition(stack: list[FrameType]) -> bool:
    """`Condition.wait`, and so every queue and event, takes a lock twice on purpose."""
    return any(frame.f_code is threading.Condition.wait.__code__ for frame in stack)


def _waiting(question: Where) -> Waiting:
    frames = sys._current_frames()
    waiters = []
    for task in (task for reference in OWN_TASKS if (task := reference()) is not None):
        stack = [*_awaiting(task.get_coro())][::-1]
        waiters.append((_place_in(stack), _awaits_itself(task, stack)))
    for strand in (strand for strand in SCHEDULER.strands if strand.real_ident in frames):
        stack = [frame for frame, _ in traceback.walk_stack(frames[strand.real_ident])]
        waiters.append((_place_in(stack), waits_for_itself(strand) and not _is_in_a_condition(stack)))
    places = dict.fromkeys(place for place, _ in waiters if place)
    return Waiting(tuple(places), tuple(place for place, is_deadlock in waiters if place and is_deadlock))


def _place_in(stack: list[FrameType]) -> str:
    """The innermost line of the program's own code; empty if there is none."""
    own = (frame for frame in stack if is_own(frame.f_code.co_filename))
    return next((f"{os.path.basename(frame.f_code.co_filename)}, line {frame.f_lineno}" for frame in own), "")


def install() -> None:
    SCHEDULER.on_longer_timeout = _tell_timeout
    SCHEDULER.asides[Where] = _waiting
    replace(asyncio.Lock, "acquire", _acquire)


def begin(launch: Launch) -> None:
    if launch.is_traced:
        SCHEDULER.on_spin = lambda: SCHEDULER.calls.append(Spun(here()))

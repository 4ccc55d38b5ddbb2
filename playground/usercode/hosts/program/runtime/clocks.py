"""The node's clocks in the modules `time` and `datetime`."""

from __future__ import annotations

import ctypes
import datetime
import gc
import sys
import time
from collections.abc import Callable
from itertools import count
from types import FrameType
from typing import Any

from playground.io import is_own
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER, never
from playground.usercode.hosts.program.runtime.stand_ins import remove, replace

UPTIME = 100_000_000_000
"""What the monotonic clock shows at a boot (us). Libraries take 0 for "long ago", which it is on a real computer."""
FREE_READINGS = 5_000
"""A thread that reads a clock so often at one instant is waiting for it to move, and has to pause."""

_processor_readings = count(1)
_was_wall_read = False


def _count_reading() -> int:
    """Returns the microseconds by which this reading is ahead of the node's clock.

    Computing takes no time here. On a real computer it does, and programs divide by it or make unique ids from it.
    """
    if SCHEDULER.line is None:
        return 0  # A program's clock must not depend on which libraries its warm parent has imported.
    if SCHEDULER.shown - SCHEDULER.now >= FREE_READINGS:
        SCHEDULER.pause()
    SCHEDULER.shown += 1
    return SCHEDULER.shown - SCHEDULER.now


def monotonic() -> float:
    lead = _count_reading()
    return (UPTIME + SCHEDULER.now + lead) / 1e6


def monotonic_ns() -> int:
    lead = _count_reading()
    return (UPTIME + SCHEDULER.now + lead) * 1_000


def was_wall_read() -> bool:
    """Whether the program's own code has read the time of day. Libraries do so for every line of a log."""
    return _was_wall_read


def _note_reader() -> None:
    global _was_wall_read
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and frame.f_code.co_filename == __file__:
        frame = frame.f_back
    _was_wall_read = frame is not None and is_own(frame.f_code.co_filename)


def wall() -> float:
    if not _was_wall_read:
        _note_reader()
    lead = _count_reading()
    return (SCHEDULER.wall + lead) / 1e6


def wall_ns() -> int:
    if not _was_wall_read:
        _note_reader()
    lead = _count_reading()
    return (SCHEDULER.wall + lead) * 1_000


def _processor_time_ns() -> int:
    _count_reading()  # A loop that waits for processor time to pass must pause too.
    reading = 0 if SCHEDULER.line is None else next(_processor_readings)
    return (SCHEDULER.spun + reading) * 1_000


def _processor_time() -> float:
    return _processor_time_ns() / 1e9


def sleep(seconds: float) -> None:
    if not seconds >= 0:
        raise ValueError("sleep length must be non-negative")
    SCHEDULER.wait(never, seconds)


def _clock_gettime_ns(clock: int) -> int:
    is_wall = clock in (getattr(time, name, None) for name in ("CLOCK_REALTIME", "CLOCK_TAI"))
    return wall_ns() if is_wall else monotonic_ns()


def _of_now(real: Callable[[float], Any]) -> Callable[..., Any]:
    return lambda seconds=None: real(wall() if seconds is None else seconds)


def _now(kind: type[datetime.datetime], tz: datetime.tzinfo | None = None) -> datetime.datetime:
    return kind.fromtimestamp(wall(), tz)


def _set_class_method(kind: type, name: str, function: Callable[..., object]) -> None:
    """Change a class that is written in C. A subclass in its place would fail libraries' checks of exact types."""
    gc.get_referents(vars(kind))[0][name] = classmethod(function)
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(kind))


def install() -> None:
    for name in ("monotonic", "perf_counter"):
        replace(time, name, monotonic)
        replace(time, f"{name}_ns", monotonic_ns)
    for name in ("process_time", "thread_time"):
        replace(time, name, _processor_time)
        replace(time, f"{name}_ns", _processor_time_ns)
    replace(time, "time", wall)
    replace(time, "time_ns", wall_ns)
    replace(time, "sleep", sleep)
    replace(time, "clock_gettime", lambda clock: _clock_gettime_ns(clock) / 1e9)
    replace(time, "clock_gettime_ns", _clock_gettime_ns)
    remove(time, "pthread_getcpuclockid")
    for name in ("localtime", "gmtime", "ctime"):
        replace(time, name, _of_now(getattr(time, name)))
    strftime = time.strftime
    asctime = time.asctime
    replace(time, "strftime", lambda pattern, moment=None: strftime(pattern, moment or time.localtime()))
    replace(time, "asctime", lambda moment=None: asctime(moment or time.localtime()))
    _set_class_method(datetime.datetime, "now", _now)
    _set_class_method(datetime.datetime, "utcnow", lambda kind: _now(kind, datetime.UTC).replace(tzinfo=None))
    _set_class_method(datetime.date, "today", lambda kind: kind.fromtimestamp(wall()))

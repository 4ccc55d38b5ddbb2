"""Keeps a child on the processor of the thread that asks it. Only Linux offers this.

The two never run at the same time. Left alone, the kernel wakes each of them on an idle processor, which has to leave
its sleep and has cold caches. Taking turns on one processor saves up to a quarter of a run's processor time.

The asking thread is bound only while it waits for an answer, so no thread or process that it starts inherits the
restriction. When the kernel moves it, its children follow.
"""

import ctypes
import os
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import count

ANYWHERE = -1
"""In place of the number of a processor."""
FREE_WAIT = 1_000
"""One wait in so many is left to the kernel. It separates two workers of a sweep that share a processor."""

_waits = count(1)

# A simulated program gets stand-ins for much of `os`.
_listdir = os.listdir
_set_affinity = getattr(os, "sched_setaffinity", None)
_current: Callable[[], int] | None = None
if sys.platform == "linux":
    _current = getattr(ctypes.PyDLL(None), "sched_getcpu", None)


def allowed() -> frozenset[int]:
    """The processors on which this thread may run; empty if there is no choice or no way to make one."""
    if sys.platform != "linux" or _current is None:
        return frozenset()
    found = frozenset(os.sched_getaffinity(0))
    return found if len(found) > 1 else frozenset()


def stay() -> int:
    """Bind this thread to the processor on which it runs. Returns its number, or `ANYWHERE` if it is not bound."""
    if _current is None or _set_affinity is None or not next(_waits) % FREE_WAIT:
        return ANYWHERE
    try:
        _set_affinity(0, (processor := _current(),))
    except OSError, ValueError:
        return ANYWHERE
    return processor


def release(processors: Iterable[int]) -> None:
    """Let this thread run on any of these again."""
    try:  # `suppress` would take longer than the call.
        if _set_affinity is not None:
            _set_affinity(0, processors)
    except OSError:
        pass


def follow(processor: int) -> None:
    """Move all threads of this process."""
    if _set_affinity is None or processor == ANYWHERE:
        return
    with suppress(OSError):
        for thread in _listdir("/proc/self/task"):
            with suppress(ProcessLookupError):
                _set_affinity(int(thread), (processor,))

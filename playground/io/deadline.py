"""Ends work that a command has no more real time for, and lets the command show that it is still at work.

Users' code can make any run take any time. So each of its turns, and each wait for a worker, begins with `check_time`.
That is a point at which no user's code can catch the exception, and nothing is half done. Without a deadline it does
nothing, so results that must not depend on the clock do not.

Times are those of `time.monotonic`, which all processes of a computer share.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from math import inf
from time import monotonic

TICK = 0.2
"""The least seconds between two signs of life."""
OUT_OF_TIME = "out-of-time"
"""The kind of remark on work that a deadline has ended. The command that has set it supplies the advice."""


class TimeIsUp(BaseException):
    """Raised after a deadline. It is not an `Exception`, since the run has not failed."""


@dataclass
class _Watch:
    end: float
    on_tick: Callable[[], object] | None
    ends_early: Callable[[float], bool] | None = None
    ticks_at: float = 0.0


_WATCH: ContextVar[_Watch | None] = ContextVar("deadline", default=None)


@contextmanager
def with_deadline(
    end: float, on_tick: Callable[[], object] | None = None, ends_early: Callable[[float], bool] | None = None
) -> Iterator[None]:
    """Raise `TimeIsUp` in the block after `end`, or an earlier end of an outer block. Until then, call `on_tick`.

    `ends_early` receives the current time, and can end the block sooner.
    """
    outer = _WATCH.get() or _Watch(inf, None)
    token = _WATCH.set(_Watch(min(end, outer.end), on_tick or outer.on_tick, ends_early or outer.ends_early))
    try:
        yield
    finally:
        _WATCH.reset(token)


def check_time() -> None:
    """Raises TimeIsUp."""
    if (watch := _WATCH.get()) is None:
        return
    now = monotonic()
    if now > watch.end or (watch.ends_early is not None and watch.ends_early(now)):
        raise TimeIsUp
    tick()


def tick() -> None:
    """Give a sign of life if one is due. Unlike `check_time`, this never ends the work."""
    watch = _WATCH.get()
    if watch is not None and watch.on_tick is not None and (now := monotonic()) > watch.ticks_at:
        watch.ticks_at = now + TICK
        watch.on_tick()


def postpone(seconds: float) -> None:
    """Move the innermost deadline, after a wait that is not to count."""
    if (watch := _WATCH.get()) is not None:
        watch.end += seconds


def part_way(share: float) -> float:
    """When this share of the time that is left will have passed; infinite without a deadline."""
    now = monotonic()
    watch = _WATCH.get()
    return now + share * (watch.end - now) if watch else inf


def forget_deadline() -> None:
    """For a forked worker, which must neither draw its parent's progress nor keep its parent's time."""
    _WATCH.set(None)

"""A Trio clock that shows the world's time.

Trio asks its clock how long to sleep exactly when no task can run. Only then does virtual time advance: either the
conductor runs the agenda up to a limit, or the clock jumps to Trio's next deadline. So `trio.sleep` and timeouts work
in virtual time in every task. A task of a node reads that node's monotonic clock.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Protocol

import trio

from nodes.clock import MILLION, Clock
from nodes.host.lives import CURRENT_LIFE, Life

MICROSECONDS = 1_000_000
FOREVER = 1 << 62
ASLEEP = 3_600.0
"""Wall seconds that Trio sleeps when nothing is due. Real I/O still wakes it."""


class Driven(Protocol):
    """What the clock needs of the host."""

    @property
    def now(self) -> int:
        """True time in microseconds."""

    def next_at(self) -> int:
        """The time of the next item; not after `now` if a task is to be woken, and FOREVER if nothing is planned."""

    def conduct(self, limit: int) -> bool:
        """Let the conductor run up to `limit`. Returns False if it is not waiting."""

    def stand_at(self, at: int) -> None:
        """Advance to `at`, before which nothing happens."""

    def nothing_left(self) -> bool:
        """Stop the conductor: nothing is planned, and every task waits. Returns False if that was done already."""


class Pace:
    """The speed of virtual time: `speed` virtual seconds for each second of `wall`, a monotonic clock."""

    def __init__(self, speed: float, wall: Callable[[], float]) -> None:
        assert speed > 0, "A pace of 0 is a pause: hold the horizon instead."
        self.speed = speed
        self._wall = wall
        self._from: tuple[int, float] | None = None

    def seconds_before(self, at: int, now: int) -> float:
        """The wall seconds to wait before virtual time may reach `at`."""
        if self._from is None:
            self._from = now, self._wall()
        began, wall = self._from
        return (at - began) / MICROSECONDS / self.speed - (self._wall() - wall)


def time_until(reading: int, clock: Clock, now: int) -> int:
    """Return the true time (us) until a node's clock shows `reading`. It is rounded up, so that no sleep is short."""
    remaining = max(0, reading - clock.read(now))
    return -(-remaining * MILLION // (MILLION + clock.ppm))


class SteppingClock(trio.abc.Clock):
    """A clock that stands still while any task can run.

    Time stops at the `horizon` (us; None is no limit) until that is raised. To pause, leave it where it is; for a
    single step, raise it to the next instant. A guest's clock never lets Trio sleep, because the screen that drives
    Trio decides when to continue; `idle` shows it that the horizon is reached.
    """

    def __init__(self, horizon: int | None = None, pace: Pace | None = None, guest: bool = False) -> None:
        self.horizon = horizon
        self.pace = pace
        self.idle = False
        self._guest = guest
        self._seconds = 0.0
        self._driven: Driven | None = None
        self._origin = 0
        """What the clock shows at the host's time 0 (us). It may have run before, as for an earlier cluster."""

    def start_clock(self) -> None:
        """Do nothing: virtual time needs no start."""

    @property
    def free(self) -> bool:
        """Whether no host is attached."""
        return self._driven is None

    def attach(self, driven: Driven | None) -> None:
        """Attach a host, whose time the clock follows from now on, or detach it with None."""
        assert driven is None or self.free, "One cluster at a time can live on one clock."
        if driven is None and self._driven is not None:
            self._seconds = self.current_time()
        if driven is not None:
            self._origin = max(0, round(self._seconds * MICROSECONDS) - max(0, driven.now))
        self._driven = driven

    def current_time(self) -> float:
        """The virtual time in seconds, as the calling task sees it."""
        return self.time_in(CURRENT_LIFE.get())

    def time_in(self, life: Life | None) -> float:
        """Return the seconds that the tasks of `life` read. For None, that is true time."""
        if self._driven is None:
            return self._seconds
        if life is not None and life.node.clock.wrong:
            return (self._origin + life.node.clock.read(self._driven.now)) / MICROSECONDS
        return max(self._seconds, (self._origin + self._driven.now) / MICROSECONDS)

    def true_time(self, deadline: float, life: Life | None) -> float:
        """Return the true time at which the tasks of `life` will read `deadline`, unless a fault intervenes."""
        if self._driven is None or life is None or not life.node.clock.wrong:
            return deadline
        if deadline <= self.time_in(life):
            return self.time_in(None)
        due = round(deadline * MICROSECONDS)
        if due / MICROSECONDS < deadline:
            due += 1
        now = self._driven.now
        return (self._origin + now + time_until(due - self._origin, life.node.clock, now)) / MICROSECONDS

    def deadline_to_sleep_time(self, deadline: float) -> float:
        """Advance virtual time. Returns the wall seconds that Trio may sleep."""
        self.idle = False
        if deadline <= self.current_time():
            return 0.0
        if self._driven is None:
            self._seconds = self._seconds if deadline == math.inf else deadline
            return self._asleep() if deadline == math.inf else 0.0
        return self._go_on(self._driven, deadline)

    def _go_on(self, driven: Driven, deadline: float) -> float:
        due = FOREVER if deadline == math.inf else math.ceil(deadline * MICROSECONDS - 1e-3) - self._origin
        next_at = driven.next_at()
        horizon = FOREVER if self.horizon is None else self.horizon
        target = min(next_at, due)
        if target > horizon:
            driven.stand_at(horizon)
            return self._asleep()
        if target == FOREVER:
            return 0.0 if driven.nothing_left() else self._asleep()
        if self.pace and (wall := self.pace.seconds_before(self._origin + target, self._origin + driven.now)) > 0:
            return wall
        if next_at > due:
            driven.stand_at(due)
            self._seconds = deadline
            return 0.0
        limit = min(due, horizon)
        return 0.0 if driven.conduct(min(limit, target) if self.pace else limit) else self._asleep()

    def _asleep(self) -> float:
        self.idle = True
        return 0.0 if self._guest else ASLEEP

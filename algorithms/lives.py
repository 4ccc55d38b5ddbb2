"""The lives of a node, from boot to crash: their numbers, and the time that has passed in one."""

from __future__ import annotations

from algorithms.machine import Record, Saved
from algorithms.units import MS


class Life(Record, frozen=True):
    """The number of a life. It is on disk before any message that contains it is sent."""

    number: int


def next_life(saved: Saved, now: int) -> int:
    """The number of the life that begins at `now` (us): one more than the last, or the clock's milliseconds if higher.

    The clock matters after a disk has lost its last writes. The number there is then an old one, and counting on from
    it alone would use a number twice.
    """
    last = saved.cell("life")
    return max((last.number if isinstance(last, Life) else 0) + 1, now // MS)


class Uptime:
    """The time since a machine's first turn, measured with a clock that may be set (us).

    It never goes back, so a deadline counted in it is met even if the node's clock is set back. A clock that is set
    forward looks like time that has passed. A machine that has a timer every half second knows better: no more than
    `longest` can have passed since its last turn.
    """

    __slots__ = ("_clock", "_elapsed", "_longest")

    def __init__(self, longest: int | None = None) -> None:
        """Count at most `longest` (us) between two readings; None counts whatever the clock says."""
        self._longest = longest
        self._clock: int | None = None
        """What the clock showed at the last reading."""
        self._elapsed = 0

    def read(self, clock: int) -> int:
        """The time since the first reading; `clock` is what the node's clock shows now."""
        if self._clock is not None and clock > self._clock:
            passed = clock - self._clock
            longest = self._longest
            self._elapsed += passed if longest is None or passed < longest else longest
        self._clock = clock
        return self._elapsed

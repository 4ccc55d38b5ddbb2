"""A node's own clocks: a monotonic one, and a wall clock that can be set. Both may run fast or slow, at one rate."""

from __future__ import annotations

from typing import assert_never

from nodes.faults import Drift, Skew

MILLION = 1_000_000


class Clock:
    """Local time as a function of true time (us)."""

    __slots__ = ("_local", "_true", "ppm", "wall_offset", "wrong")

    def __init__(self) -> None:
        self._local = 0
        self._true = 0
        self.ppm = 0
        """The drift in parts per million; above 0 the clock runs fast."""
        self.wall_offset = 0
        """How far the wall clock is ahead of the monotonic one."""
        self.wrong = False
        """Whether a fault has touched it. Otherwise it shows true time, and the world does not ask it."""

    @property
    def rate(self) -> float:
        """How fast it runs; 1 without drift."""
        return (MILLION + self.ppm) / MILLION

    @property
    def changed_at(self) -> int:
        """The true time since which it has run at this rate without a jump."""
        return self._true

    def read(self, now: int) -> int:
        """What the monotonic clock shows at true time `now`."""
        elapsed = now - self._true
        return self._local + elapsed + elapsed * self.ppm // MILLION if self.ppm else self._local + elapsed

    def duration(self, local: int) -> int:
        """The true time that passes while the clock counts `local`."""
        return local * MILLION // (MILLION + self.ppm) if self.ppm else local

    def offset(self, now: int) -> int:
        """How far the wall clock is ahead of true time."""
        return self.read(now) + self.wall_offset - now

    def disturb(self, now: int, fault: Skew | Drift) -> None:
        """Carry out a fault."""
        match fault:
            case Skew(_, offset, monotonic):
                self.skew(now, offset, monotonic)
            case Drift(_, ppm):
                self.drift(now, ppm)
            case _:
                assert_never(fault)

    def skew(self, now: int, offset: int, monotonic: bool = False) -> None:
        """Set the wall clock to `offset` ahead of true time; with `monotonic`, both clocks."""
        if monotonic:
            self._local = now + offset
            self._true = now
        self.wall_offset = now + offset - self.read(now)
        self.wrong = True

    def drift(self, now: int, ppm: int) -> None:
        """Let the clock run fast by `ppm` parts per million from now on."""
        assert ppm > -MILLION, f"A clock with a drift of {ppm} ppm would stand still or run back."
        self._local = self.read(now)
        self._true = now
        self.ppm = ppm
        self.wrong = self.wrong or ppm != 0

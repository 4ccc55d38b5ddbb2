"""The time of animations.

Virtual time changes its speed a hundredfold during one election, so an animation timed by it would stutter. Screen time
advances with the frames instead, and stands while the run is paused.
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import deque

REMEMBERED = 400
"""Frames. No animation lasts longer."""

JUMP = 100_000
"""A still picture that is so much later than the last one (us) follows a jump, and nothing that it passed is new."""

GLIDE = 0.12
"""Seconds in which something that moves to a new place covers most of the way."""

Point = tuple[float, float]


class ScreenTime:
    """Remembers when the screen showed each recent instant of a run."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self.step = math.inf
        """The length of the last frame; infinite for a still picture, in which everything is at its place at once."""
        self._instants: deque[int] = deque(maxlen=REMEMBERED)
        self._shown_at: deque[float] = deque(maxlen=REMEMBERED)

    def advance(self, now: int, seconds: float | None) -> None:
        """Begin a picture of the instant `now`, `seconds` after the last one; None if time stands."""
        if self._instants and now < self._instants[-1]:
            self._instants.clear()
            self._shown_at.clear()
        self.step = math.inf if seconds is None else seconds
        if not self._instants or now > self._instants[-1]:
            if seconds is None and self._instants and now - self._instants[-1] > JUMP:
                self._instants.clear()
                self._shown_at.clear()
            self._instants.append(now)
            self._shown_at.append(self.seconds)
        self.seconds += seconds or 0.0

    @property
    def is_still(self) -> bool:
        return self.step == math.inf

    @property
    def stride(self) -> int:
        """The virtual time that the last frame has covered; 0 for a still picture."""
        return self._instants[-1] - self._instants[-2] if len(self._instants) > 1 and self.step < math.inf else 0

    def age(self, at: int) -> float:
        """Seconds since the screen passed the instant `at`; infinite if that was long ago, or never shown."""
        place = bisect_left(self._instants, at)
        if not self._instants or place == 0:
            return math.inf
        return self.seconds - self._shown_at[place] if place < len(self._instants) else 0.0


class Glide:
    """Moves named things smoothly to their places."""

    def __init__(self) -> None:
        self._places: dict[str, Point] = {}
        self._room: object = None

    def towards(self, goals: dict[str, Point], seconds: float, room: object = None) -> dict[str, Point]:
        """Where everything is after `seconds` more. In another `room`, such as a new size, nothing glides."""
        left = math.exp(-seconds / GLIDE) if room == self._room else 0.0
        self._room = room
        self._places = {name: _nearer(self._places.get(name, goal), goal, left) for name, goal in goals.items()}
        return self._places


def _nearer(place: Point, goal: Point, left: float) -> Point:
    across, down = (place[0] - goal[0]) * left, (place[1] - goal[1]) * left
    return goal if abs(across) + abs(down) < 0.4 else (goal[0] + across, goal[1] + down)

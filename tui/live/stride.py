"""How far a live run raises its horizon at once."""

from __future__ import annotations

SHORTEST_STRIDE = 100
LONGEST_STRIDE = 10_000_000
"""Microseconds."""

STRIDE_SECONDS = 0.003
LONG_STRIDE_SECONDS = 0.01
"""The real time that a stride should take in a short slice, and in a long one. Each stride costs some ticks of Trio's
loop, but a key cannot interrupt it.
"""


class Stride:
    """Its `length` (us) adapts to the real time that a stride takes."""

    def __init__(self) -> None:
        self.length = SHORTEST_STRIDE * 10

    def learn(self, covered: int, took: float, slice_seconds: float) -> None:
        """Adapt to a stride that `covered` so much virtual time (us), and `took` so many real seconds of a slice.

        A goal may have cut it short. That it was quick then says nothing about a whole one.
        """
        wanted = min(max(slice_seconds, STRIDE_SECONDS), LONG_STRIDE_SECONDS)
        if took > wanted and covered:
            self.length = max(min(self.length, covered) // 2, SHORTEST_STRIDE)
        elif took < wanted / 2 and covered >= self.length:
            self.length = min(self.length * 2, LONGEST_STRIDE)

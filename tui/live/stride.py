"""How far a live run raises its horizon at once."""

from __future__ import annotations

SHORTEST_STRIDE = 100
LONGEST_STRIDE = 10_000_000
"""Microseconds."""

STRIDE_SECONDS = 0.003
JUMP_STRIDE_SECONDS = 0.01
"""The real time that a stride should take between two frames, and in a jump. Each stride costs some ticks of Trio's
loop, and no key waits for it in a jump.
"""


class Stride:
    """Its `length` (us) adapts to the real time that a stride takes."""

    def __init__(self) -> None:
        self.length = SHORTEST_STRIDE * 10

    def learn(self, covered: int, took: float, is_jump: bool) -> None:
        """The last one covered so much virtual time (us) in so many real seconds.

        A goal may have cut it short. That it was quick then says nothing about a whole one.
        """
        wanted = JUMP_STRIDE_SECONDS if is_jump else STRIDE_SECONDS
        if took > wanted and covered:
            self.length = max(min(self.length, covered) // 2, SHORTEST_STRIDE)
        elif took < wanted / 2 and covered >= self.length:
            self.length = min(self.length * 2, LONGEST_STRIDE)

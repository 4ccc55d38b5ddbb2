"""Random numbers, from a separate stream for each purpose.

A stream belongs to one purpose of one service on one node or link, so a draw in one place changes nothing elsewhere.
That makes two histories of one seed comparable: a fault in one system leaves the random choices of the others alone.
"""

from __future__ import annotations

import sys
from array import array
from hashlib import blake2b
from math import log

MULTIPLIER = 6364136223846793005
INCREMENT = 1442695040888963407
MASK = (1 << 64) - 1
INVERSE = pow(MULTIPLIER, -1, MASK + 1)

BATCH = 32
"""How many numbers a `BatchedStream` draws at once."""


class RandomStream:
    """One stream: a 64-bit linear congruential generator, of which the upper 53 bits are used.

    The constants are those of Knuth's MMIX (The Art of Computer Programming, volume 2, section 3.3.4, table 1).
    `random.Random` is faster, but has 2.5 KB of state. A world has a stream for each service on each link, and every
    keyframe contains them all.
    """

    __slots__ = ("state",)

    def __init__(self, *key: object) -> None:
        """`key` names the stream and starts with the seed. Equal keys give equal streams on every machine."""
        self.state = _state_of(key)

    def branch(self, key: object) -> None:
        """Continue with other numbers, which depend on the draws so far and on `key`."""
        self.state = _state_of((self.state, key))

    def random(self) -> float:
        """A number in [0, 1)."""
        self.state = state = (self.state * MULTIPLIER + INCREMENT) & MASK
        return (state >> 11) * 2.0**-53

    def exponential(self) -> float:
        """Draw from the exponential distribution with a mean of 1, by inverting its distribution function."""
        return -log(1.0 - self.random())  # `random()` can be 0 but never 1, so the logarithm is defined.

    def below(self, limit: int) -> int:
        """A whole number in [0, `limit`). The limit must be below 2^53."""
        self.state = state = (self.state * MULTIPLIER + INCREMENT) & MASK
        return (state >> 11) * limit >> 53


def _state_of(key: tuple[object, ...]) -> int:
    name = "\0".join(map(str, key)).encode("utf-8", "surrogatepass")
    return int.from_bytes(blake2b(name, digest_size=8).digest(), "big")


def _leaps() -> tuple[int, int, int]:
    """k steps of the generator are one step with other constants (Knuth, section 3.2.1, equation 6).

    Returns those for 1 to `BATCH` steps side by side, 128 bits each, and the mask of the bits that are used.
    """
    multiplier = 1
    increment = 0
    multipliers = increments = used = 0
    for _ in range(BATCH):
        multiplier = multiplier * MULTIPLIER & MASK
        increment = (increment * MULTIPLIER + INCREMENT) & MASK
        multipliers = multipliers << 128 | multiplier
        increments = increments << 128 | increment
        used = used << 128 | MASK >> 11 << 11
    return multipliers, increments, used


MULTIPLIERS, INCREMENTS, USED = _leaps()


class BatchedStream(RandomStream):
    """A `RandomStream` that takes less than half the time while the limit stays the same, as that of latencies does.

    One multiplication of a long integer takes many steps of the generator. Numbers that were drawn ahead are put back
    when something else is asked for.
    """

    __slots__ = ("_ahead", "_limit", "_streak")

    def __init__(self, *key: object) -> None:
        super().__init__(*key)
        self._ahead: array[int] | None = None
        """The next numbers below `_limit`, the very next one at the end. `state` is the state after all of them."""
        self._limit = 0
        self._streak = 0
        """Draws in a row with this limit. A batch does not pay for a stream that is hardly used."""

    def branch(self, key: object) -> None:
        self._put_back(0)
        super().branch(key)

    def random(self) -> float:
        self._put_back(0)
        return super().random()

    def below(self, limit: int) -> int:
        if limit != self._limit:
            self._put_back(limit)
        elif self._ahead:
            return self._ahead.pop()
        self._streak += 1
        return self._draw_batch().pop() if self._streak > BATCH // 2 else RandomStream.below(self, limit)

    def _draw_batch(self) -> array[int]:
        states = self.state * MULTIPLIERS + INCREMENTS
        self.state = states & MASK
        halves = array("q", ((states & USED) * self._limit).to_bytes(16 * BATCH, sys.byteorder))
        self._ahead = halves[1::2] if sys.byteorder == "little" else halves[-2::-2]
        return self._ahead

    def _put_back(self, limit: int) -> None:
        for _ in self._ahead or ():
            self.state = (self.state - INCREMENT) * INVERSE & MASK
        self._ahead = None
        self._limit = limit
        self._streak = 0

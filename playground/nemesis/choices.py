"""The random choices that a fault schedule makes from one stream."""

from collections.abc import Sequence

from algorithms.units import MS
from nodes.random_streams import RandomStream


class Choices:
    """Times are microseconds."""

    def __init__(self, rng: RandomStream) -> None:
        self.rng = rng

    def between(self, least: int, most: int) -> int:
        """Both ends are possible."""
        return least + int(self.rng.random() * (most - least + 1))

    def milliseconds(self, least: int, most: int) -> int:
        return self.between(least, most) * MS

    def scaled(self, least: int, most: int) -> int:
        """A time of which each order of magnitude is as likely as the next. Whole numbers make it portable."""
        upper = most >> self.between(0, max(0, (most // max(1, least)).bit_length() - 1))
        return self.between(upper // 2, upper)

    def exponential(self, mean: int) -> int:
        """The time until the next of independent events, which therefore come in bursts."""
        return 1 + int(self.rng.exponential() * mean)

    def any[T](self, among: Sequence[T]) -> T:
        return among[int(self.rng.random() * len(among))]

    def shuffled(self, names: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(name for _, name in sorted((self.rng.random(), name) for name in names))

    def sometimes(self, probability: float) -> bool:
        return self.rng.random() < probability

"""The random choices from which a case is made."""

from collections.abc import Iterable, Sequence

from nodes.random_streams import RandomStream


class Draws:
    """Equal keys give equal choices on every machine, so a sheet and its key can be printed apart."""

    def __init__(self, *key: object) -> None:
        self._stream = RandomStream(*key)

    def between(self, least: int, most: int) -> int:
        """Both ends are possible."""
        return least + self._stream.below(most - least + 1)

    def any[T](self, among: Sequence[T]) -> T:
        """Each is equally likely."""
        return among[self._stream.below(len(among))]

    def sometimes(self, probability: float) -> bool:
        """True with this probability."""
        return self._stream.random() < probability

    def shuffled[T](self, items: Iterable[T]) -> list[T]:
        """The same items in a random order."""
        return sorted(items, key=lambda _: self._stream.random())

    def some[T](self, count: int, among: Iterable[T]) -> list[T]:
        """So many different items, in a random order."""
        return self.shuffled(among)[:count]

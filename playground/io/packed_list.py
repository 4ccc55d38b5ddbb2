"""A list for what a long session writes all the time and reads seldom."""

import pickle
import zlib
from collections.abc import Iterator

BLOCK = 2_048
"""The number of items that are compressed together."""


class PackedList[Item]:
    """An append-only list whose older items are compressed: one that resembles its neighbours takes a few bytes.

    Unlike a cap, it changes no answer. Items must be immutable values, because iteration yields copies.
    """

    def __init__(self) -> None:
        self._blocks: list[bytes] = []
        self._newest: list[Item] = []

    def append(self, item: Item) -> None:
        self._newest.append(item)
        if len(self._newest) == BLOCK:
            self._blocks.append(zlib.compress(pickle.dumps(self._newest), level=3))
            self._newest = []

    def __len__(self) -> int:
        return BLOCK * len(self._blocks) + len(self._newest)

    def __iter__(self) -> Iterator[Item]:
        for block in self._blocks:
            yield from pickle.loads(zlib.decompress(block))
        yield from self._newest

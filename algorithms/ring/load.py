"""The load of a replica: its requests in total and in a second, and the keys with the most requests.

The most frequent keys are found with a bounded number of counters (Space-Saving: Metwally, Agrawal and El Abbadi,
2005). A frequent key is never missed, but its count may be too high by that of the key whose counter it took.
"""

from __future__ import annotations

from algorithms.units import SECOND

COUNTERS = 64
SHOWN = 5
"""How many of the most frequent keys a view lists."""


class Load:
    """The load of one replica since its boot."""

    __slots__ = ("_counts", "_last", "_second", "_this", "reads", "writes")

    def __init__(self) -> None:
        self.reads = self.writes = 0
        self._counts: dict[str, int] = {}
        self._second = 0
        """The present second since the boot."""
        self._this = self._last = 0
        """The requests in it, and in the one before."""

    def served(self, now: int, key: str, is_write: bool) -> None:
        """Count a request for the key."""
        if is_write:
            self.writes += 1
        else:
            self.reads += 1
        self._turn(now)
        self._this += 1
        self._count(key)

    def per_second(self, now: int) -> int:
        """The requests in the last whole second."""
        second = now // SECOND
        if second == self._second:
            return self._last
        return self._this if second == self._second + 1 else 0

    def hottest(self, limit: int = SHOWN) -> list[tuple[str, int]]:
        """The keys with the most requests, and their counts."""
        return sorted(self._counts.items(), key=lambda pair: (-pair[1], pair[0]))[:limit]

    def _turn(self, now: int) -> None:
        second = now // SECOND
        if second != self._second:
            self._last = self._this if second == self._second + 1 else 0
            self._second = second
            self._this = 0

    def _count(self, key: str) -> None:
        if key in self._counts or len(self._counts) < COUNTERS:
            self._counts[key] = self._counts.get(key, 0) + 1
            return
        rarest = min(self._counts, key=lambda candidate: (self._counts[candidate], candidate))
        self._counts[key] = self._counts.pop(rarest) + 1

"""Percentiles of the time that requests take, including requests that got no answer."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import accumulate
from typing import NamedTuple


class Percentile(NamedTuple):
    """A latency (us). It `is_lower_bound` if a request that got no answer has had a part in it."""

    value: int
    is_lower_bound: bool


class Latencies:
    """How many requests took how long (us).

    A request without an answer enters with the time that it has waited. If it were left out, a worse fault would give
    a better p99.
    """

    def __init__(self) -> None:
        self._counts: Counter[int] = Counter()
        self._unanswered: Counter[int] = Counter()

    def add(self, took: int, is_answered: bool) -> None:
        self._counts[took] += 1
        if not is_answered:
            self._unanswered[took] += 1

    def percentiles(self, percents: Sequence[float], waits: Iterable[int] = ()) -> list[Percentile] | None:
        """The value for each of `percents`, with the `waits` of open requests. None if there is no latency."""
        still_open = Counter(waits)
        counts = self._counts + still_open if still_open else self._counts
        if not counts:
            return None
        unanswered = min(filter(None, (*self._unanswered, *still_open)), default=None)
        values = percentiles_of(counts, percents)
        return [Percentile(value, unanswered is not None and unanswered <= value) for value in values]


def percentiles_of(counts: Counter[int], percents: Sequence[float]) -> list[int]:
    """The `percentile`s of values that are given with how often each occurs."""
    values = sorted(counts)
    ranks = list(accumulate(counts[value] for value in values))
    return [values[bisect_right(ranks, _place(ranks[-1], percent))] for percent in percents]


def percentile(ordered: Sequence[int], percent: float) -> int:
    """The value with `percent` of the others before it. There must be one at least."""
    return ordered[_place(len(ordered), percent)]


def _place(count: int, percent: float) -> int:
    return min(count - 1, int(percent * count / 100))

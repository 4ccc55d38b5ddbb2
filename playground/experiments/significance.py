"""Decides whether a difference between runs is real, whether it is large, and which is the gravest.

Any change of a setting also changes who happens to win the next election. So variants run under the same seeds, and a
difference is clear only if chance is unlikely to explain it. With a single seed, only a large one counts.
"""

from collections.abc import Sequence
from math import comb

from algorithms.units import MS
from playground.health import NEVER_READ, READ_TWICE, SLOW_THRESHOLD
from playground.model import THROUGHPUT, UNREAD_TIME
from playground.record import FAILED, OUTAGE, STILL_DOWN, Metric

AVAILABILITY = "availability"
CEILING = "ceiling"
DOWNTIME = "downtime"
"""The time of the outages, added up over the `whole` number of shards."""
LAG = "unread_for"
MEDIAN_LATENCY = "latency_p50"
OVERLOAD = "overloaded_for"
REBALANCE_TIME = "rebalance_time"
UNSERVED = "unserved"

HARM = ("lost_writes", NEVER_READ, READ_TWICE, "stale_reads")
"""One run in which these are above 0 proves that a design allows them, so they are never put down to chance."""
DAMAGE = ("lost_writes", NEVER_READ, STILL_DOWN, "stale_reads")
"""The metrics that can rule a design out, the gravest first."""
_GRAVEST_FIRST = (
    *DAMAGE,
    *(CEILING, OVERLOAD, REBALANCE_TIME, THROUGHPUT),
    *(AVAILABILITY, OUTAGE, DOWNTIME, FAILED, UNSERVED),
    *("moved_share", UNREAD_TIME),
)

LARGE = 1.25
"""The ratio of two values above which their difference is worth reporting, unless it may be chance."""
VERY_LARGE = 2
"""The ratio above which a difference is worth reporting although it may be chance."""
FEWEST_SEEDS = 4
"""With so many, all runs of one variant beat all runs of an equal one in fewer than 3 of 100 comparisons."""
FAR_RATIO = 2
"""With fewer seeds, two variants clearly differ if every run of one is at least so many times as bad as any other's."""
FAR_GAP = 3
"""With three seeds, they also differ if the gap between their ranges is so many times as wide as either range."""
LARGE_THROUGHPUT = 1.05
"""Takes the place of `LARGE`, because the throughput of a saturated server depends little on chance."""
LEAST_LAG = 300 * MS
LEAST_COUNT = 5
_LEAST = {DOWNTIME: SLOW_THRESHOLD, UNREAD_TIME: 100 * MS, LAG: LEAST_LAG, MEDIAN_LATENCY: 2 * MS}
"""By so much a time must differ between two single runs, besides its ratio. A count needs `LEAST_COUNT`."""
_UNENDED = 1e18
"""Ranks a lower bound above any value. It is finite, so that the difference of two is 0."""
_SUCCESS_RATES = (AVAILABILITY, "served_in_time")

Readings = Sequence[Metric | None]
"""One metric under one variant, for each seed; None where it was not measured."""


def gravity(name: str) -> int:
    """Return the place of a metric among equally certain differences, from 0 for the gravest."""
    return _GRAVEST_FIRST.index(name) if name in _GRAVEST_FIRST else len(_GRAVEST_FIRST)


def differ_much(one: float, other: float, ratio: float = LARGE) -> bool:
    """Return whether two values differ by more than this ratio."""
    return max(one, other) > ratio * min(one, other)


def differ_in_one_run(one: Metric, other: Metric) -> bool:
    """Return whether a single run of each variant differs so much that a sentence may claim it."""
    lower, upper = sorted((one, other), key=lambda metric: metric.size)
    if lower.is_lower_bound:  # What has not ended could still reach the other value.
        return False
    if one.name in (*HARM, DOWNTIME) and not lower.value:
        return bool(upper.value)
    if one.name == THROUGHPUT:
        return differ_much(lower.size, upper.size, LARGE_THROUGHPUT)
    gap = (upper.size - lower.size) * (lower.whole or 1)
    return gap >= _LEAST.get(one.name, LEAST_COUNT) and differ_much(lower.size, upper.size)


def clearly_differ(one: Readings, other: Readings) -> bool:
    """Return whether chance is unlikely to explain the difference between two variants."""
    pairs = [(_rank(ours), _rank(theirs)) for ours, theirs in zip(one, other, strict=True) if ours and theirs]
    if not pairs:  # Only one of the variants has this metric.
        return True
    ours, theirs = zip(*pairs, strict=True)
    if len(pairs) >= FEWEST_SEEDS and (max(ours) < min(theirs) or max(theirs) < min(ours)):
        return True
    bounds = median_interval([second - first for first, second in pairs])
    if bounds is not None and (bounds[0] > 0 or bounds[1] < 0):
        return True
    return _are_far_apart(list(filter(None, one)), list(filter(None, other)))


def _rank(reading: Metric) -> float:
    """What has not ended may go on for any time, so two such readings cannot be told apart."""
    return _UNENDED if reading.is_lower_bound else reading.size


def _are_far_apart(one: Sequence[Metric], other: Sequence[Metric]) -> bool:
    """Return whether the ranges of two variants are so far apart that even a few seeds show the difference."""
    seeds = min(len(one), len(other))
    if seeds < 2:
        return False

    lower, upper = sorted((one, other), key=lambda readings: readings[0].size)
    is_all_open = all(reading.is_lower_bound for reading in (*lower, *upper))
    if any(reading.is_lower_bound for reading in lower) and not is_all_open:
        return False  # What has not ended could still reach the other range.

    sizes = [sorted(reading.size for reading in readings) for readings in (lower, upper)]
    if one[0].name in _SUCCESS_RATES:  # 96% and 82% are close, but 4% and 18% of the requests are not.
        sizes = [sorted(100 - size for size in own) for own in reversed(sizes)]
    low, high = sizes
    gap = high[0] - low[-1]
    if gap <= 0:
        return False
    # Whether a fault hits the server that matters is often luck, so two zeros prove nothing.
    if high[0] >= FAR_RATIO * low[-1] and (seeds > 2 or low[-1] > 0):
        return True
    widest = max(low[-1] - low[0], high[-1] - high[0])
    return seeds > 2 and not is_all_open and gap > FAR_GAP * widest


def median_interval(values: Sequence[float]) -> tuple[float, float] | None:
    """Bounds that hold the true median with a probability of 95 % or more; None for fewer than six values.

    They are order statistics (the sign test), so they assume nothing about the distribution.
    """
    ordered = sorted(values)
    outside = 0
    ways = 1
    while 40 * ways <= 2 ** len(ordered):
        outside += 1
        ways += comb(len(ordered), outside)
    return (ordered[outside - 1], ordered[-outside]) if outside else None

"""The requests of one service over the whole run, for the charts: how many were served, and how long they took.

Only counts are kept, so memory is bounded however long the run. Times are microseconds.
"""

from __future__ import annotations

from collections import Counter

from msgspec import Struct, field

from algorithms.units import SECOND
from playground.figures.measure.latencies import percentiles_of
from playground.figures.measure.requests import End, Kind, Request
from playground.figures.meter import ServiceMeter

MAX_INTERVALS = 64
"""When a run needs more, each becomes twice as long."""

FIRST_WIDTH = 100_000


class Stretch(Struct, frozen=True):
    """A service over some time: served requests per second, and two percentiles of the latency."""

    rate: float = 0.0
    p50: int = 0
    p99: int = 0


OUTCOMES = ("running", "ok", "refused", "failed", "unknown", "other")


class Performance(Struct, frozen=True):
    """A service as its clients saw it: in each interval of `width` from time 0 on, and over the whole run."""

    width: int = 1
    stretches: tuple[Stretch, ...] = ()
    whole: Stretch = field(default_factory=Stretch)
    counts: tuple[int, ...] = (0,) * len(OUTCOMES)
    """The number of requests for each of `OUTCOMES`."""


class Trend:
    """Counts requests in the interval in which they end. Give `add` each request that the `meter` returns."""

    def __init__(self, meter: ServiceMeter) -> None:
        self._meter = meter
        self._width = FIRST_WIDTH
        self._latencies: list[Counter[int]] = [Counter() for _ in range(MAX_INTERVALS)]
        """For each interval: how many requests took how long, to two digits."""
        self._served = [0] * MAX_INTERVALS
        self._stretches: list[Stretch] = []
        """The figures of the intervals that are over."""

    def add(self, request: Request) -> None:
        self._reach(request.ended)
        if self._meter.counts(request) and request.has_latency(self._meter.patience):
            place = request.ended // self._width
            self._latencies[place][_rounded(request.took)] += 1
            self._served[place] += request.is_served

    def _reach(self, at: int) -> None:
        """Join neighbouring intervals until the last one contains `at`."""
        while at >= self._width * MAX_INTERVALS:
            pairs = range(0, MAX_INTERVALS, 2)
            took = self._latencies
            served = self._served
            self._latencies = [took[place] + took[place + 1] for place in pairs] + [Counter() for _ in pairs]
            self._served = [served[place] + served[place + 1] for place in pairs] + [0 for _ in pairs]
            self._width *= 2
            self._stretches = []

    def performance(self, now: int) -> Performance:
        """The figures from time 0 to `now`. Requests that still wait count in the last interval."""
        self._reach(now)
        meter = self._meter
        width = self._width
        ends = self._meter.ends
        last = now // width
        for place in range(len(self._stretches), last):
            self._stretches.append(_stretch(self._served[place], self._latencies[place], width))
        waits = Counter(_rounded(request.took) for request in meter.overdue(now))
        # An interval that has just begun would make one success look like a burst.
        latest = _stretch(self._served[last], self._latencies[last] + waits, max(width // 2, now % width))
        percentiles = (found.value for found in meter.percentiles(now, 50, 99) or ())
        whole = Stretch((ends[End.OK] + ends[End.REFUSED]) * SECOND / max(1, now), *percentiles)
        running = len(meter.open) + sum(request.kind is Kind.BLOCKING for request in meter.lengthy.values())
        unknown = ends[End.UNKNOWN] + ends[End.WAITING]
        counts = running, ends[End.OK], ends[End.REFUSED], ends[End.FAILED], unknown, meter.uncounted
        return Performance(width=width, stretches=(*self._stretches[:last], latest), whole=whole, counts=counts)


def _rounded(took: int) -> int:
    """To two digits, so that an interval has few different latencies."""
    return round(took, 2 - len(str(took)))


def _stretch(served: int, latencies: Counter[int], length: int) -> Stretch:
    if not latencies:
        return Stretch()
    p50, p99 = percentiles_of(latencies, (50, 99))
    return Stretch(rate=served * SECOND / length, p50=p50, p99=p99)

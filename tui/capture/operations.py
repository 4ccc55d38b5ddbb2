"""The operations of a service's clients over time: how many, and how slow.

They are those of a scenario's result: the service's history, without the polls that are meant to wait. Only counts are
kept, so memory is bounded however long the run. Times are microseconds.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from itertools import accumulate

from msgspec import Struct, field

from algorithms.machine import Answer, Asked, Failed, Invoke, Record
from algorithms.units import SECOND
from nodes.observation import Turn
from playground.session.plugin.system import System
from playground.session.timelines import state_of

MAX_INTERVALS = 64
"""When a run needs more, each becomes twice as long."""

FIRST_WIDTH = 100_000


class Stretch(Struct, frozen=True):
    """A service over some time: successes per second, and two percentiles of their latency."""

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
    """The number of operations for each of `OUTCOMES`."""


class Operations:
    """Give `observe` the turns of the clients of one service."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._open: dict[tuple[str, int], tuple[int, Record]] = {}
        """By client and request: when it began, and its command."""
        self._outcomes: Counter[str] = Counter()
        self._width = FIRST_WIDTH
        self._latencies: list[Counter[int]] = [Counter() for _ in range(MAX_INTERVALS)]
        """For each interval of `_width`: how many successes took how long, to two digits."""
        self._all_latencies: Counter[int] = Counter()
        self._stretches: list[Stretch] = []
        """The figures of the intervals that are over."""
        self._kind = state_of(system)

    def observe(self, turn: Turn) -> None:
        for each in (turn.event, *turn.effects):
            if type(each) is Asked or type(each) is Invoke:
                if (call := self._system.requests.reading.call(each.command)) is None:
                    self._outcomes["other"] += type(each) is Asked
                elif call[0] != "poll" or call[0] not in self._kind.blocking:
                    self._open[turn.node, each.request_id] = turn.at, each.command
            elif type(each) is Answer and (key := (turn.node, each.request_id)) in self._open:
                began, command = self._open.pop(key)
                reason = each.result.reason if type(each.result) is Failed else ""
                outcome = self._system.requests.reading.outcome(command, each.result)[0]
                is_refused = outcome == "fail" and self._kind.is_served(outcome, reason)
                self._end(began, turn.at, "refused" if is_refused else outcome)

    def abandon(self, client: str, at: int) -> None:
        """The client is gone, so the outcomes of its requests stay unknown."""
        for key in [key for key in self._open if key[0] == client]:
            self._end(self._open.pop(key)[0], at, "info")

    def _end(self, began: int, at: int, outcome: str) -> None:
        self._outcomes[outcome] += 1
        self._reach(at)
        if outcome in ("ok", "refused"):
            took = round(at - began, 2 - len(str(at - began)))
            self._latencies[at // self._width][took] += 1
            self._all_latencies[took] += 1

    def _reach(self, at: int) -> None:
        """Join neighbouring intervals until the last one contains `at`."""
        while at >= self._width * MAX_INTERVALS:
            pairs, took = range(0, MAX_INTERVALS, 2), self._latencies
            self._latencies = [took[place] + took[place + 1] for place in pairs] + [Counter() for _ in pairs]
            self._width, self._stretches = self._width * 2, []

    def performance(self, now: int) -> Performance:
        """The figures from time 0 to `now`."""
        self._reach(now)
        width, ends = self._width, self._outcomes
        last = now // width
        self._stretches += (_stretch(each, width) for each in self._latencies[len(self._stretches) : last])
        # An interval that has just begun would make one success look like a burst.
        stretches = *self._stretches[:last], _stretch(self._latencies[last], max(width // 2, now % width))
        counts = len(self._open), ends["ok"], ends["refused"], ends["fail"], ends["info"], ends["other"]
        return Performance(width, stretches, _stretch(self._all_latencies, max(1, now)), counts)


def _stretch(latencies: Counter[int], length: int) -> Stretch:
    if not latencies:
        return Stretch()
    times = sorted(latencies)
    ranks = list(accumulate(latencies[time] for time in times))
    p50, p99 = (times[bisect_right(ranks, percent * ranks[-1] // 100)] for percent in (50, 99))
    return Stretch(ranks[-1] * SECOND / length, p50, p99)

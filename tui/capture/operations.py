"""The operations of a service's clients over time: how many, how slow, and when none succeeded.

They are the operations of the service's history, but only counts are kept, so memory is bounded however long the run.
Times are microseconds.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from itertools import accumulate

from algorithms.machine import Answer, Asked, Invoke, Record
from nodes.observation import Turn
from playground.runs.statistics import SECOND
from playground.systems.system import System
from tui.frame.frame import Performance, Stretch

MAX_INTERVALS = 64
"""When a run needs more, each becomes twice as long."""

OUTAGE = 100_000
"""A service is unavailable if clients have asked for this long and none has succeeded."""


class Operations:
    """Give `observe` the turns of the clients of one service."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._open: dict[tuple[str, int], tuple[int, Record]] = {}
        """By client and request: when it began, and its command."""
        self._outcomes: Counter[str] = Counter()
        self._width = OUTAGE
        self._latencies: list[Counter[int]] = [Counter() for _ in range(MAX_INTERVALS)]
        """For each interval of `_width`: how many successes took how long, to two digits."""
        self._all_latencies: Counter[int] = Counter()
        self._stretches: dict[tuple[int, int], Stretch] = {}
        """The figures of intervals that are over, by their places and their unavailable times."""
        self._unavailable = [0] * MAX_INTERVALS
        self._asking_since: int | None = None
        """When the first request since the last success began."""
        self._asked = 0
        """Requests since then."""
        self._last_end = 0

    def observe(self, turn: Turn) -> None:
        """Take one turn of a client."""
        for each in (turn.event, *turn.effects):
            if type(each) is Asked or type(each) is Invoke:
                self._begin(turn, each.request_id, each.command)
            elif type(each) is Answer and (opened := self._open.pop((turn.node, each.request_id), None)):
                began, command = opened
                self._end(began, turn.at, self._system.reading.outcome(command, each.result)[0])

    def abandon(self, client: str, at: int) -> None:
        """The client is gone, so the outcomes of its requests stay unknown."""
        for key in [key for key in self._open if key[0] == client]:
            self._end(self._open.pop(key)[0], at, "info")

    def _begin(self, turn: Turn, request_id: int, command: Record) -> None:
        if self._system.reading.call(command) is None:
            return
        if not self._open and turn.at - self._last_end > SECOND:
            self._end_outage(self._last_end)  # While nobody asks, nobody knows.
        self._open[turn.node, request_id] = turn.at, command
        self._asked += 1
        if self._asking_since is None:
            self._asking_since = turn.at

    def _end(self, began: int, at: int, outcome: str) -> None:
        self._outcomes[outcome] += 1
        self._last_end = at
        self._reach(at)
        if outcome in ("ok", "refused"):
            took = round(at - began, 2 - len(str(at - began)))
            self._latencies[at // self._width][took] += 1
            self._all_latencies[took] += 1
            if self._asked == 2 and at - began < OUTAGE:
                self._asking_since = None  # One request is stuck, but the next one was served at once.
            self._end_outage(at)

    def _end_outage(self, at: int) -> None:
        self._unavailable, self._asking_since, self._asked = self._unavailable_until(at), None, 0

    def _unavailable_until(self, at: int) -> list[int]:
        """The unavailable time in each interval, with the present outage if there is one."""
        since, width = self._asking_since, self._width
        if since is None or at - since < OUTAGE:
            return self._unavailable
        return [
            time + max(0, min(at, (place + 1) * width) - max(since, place * width))
            for place, time in enumerate(self._unavailable)
        ]

    def _reach(self, at: int) -> None:
        """Join neighbouring intervals until the last one contains `at`."""
        while at >= self._width * MAX_INTERVALS:
            pairs, took, out = range(0, MAX_INTERVALS, 2), self._latencies, self._unavailable
            self._latencies = [took[place] + took[place + 1] for place in pairs] + [Counter() for _ in pairs]
            self._unavailable = [out[place] + out[place + 1] for place in pairs] + [0 for _ in pairs]
            self._width, self._stretches = self._width * 2, {}

    def performance(self, now: int) -> Performance:
        """The figures from time 0 to `now`."""
        self._reach(now)
        width, ends = self._width, self._outcomes
        out = self._unavailable_until(now if self._open else self._last_end)
        last, known = now // width, self._stretches
        self._stretches = {
            (place, time): known.get((place, time)) or _stretch(self._latencies[place], time, width)
            for place, time in enumerate(out[:last])
        }
        # An interval that has just begun would make one success look like a burst.
        stretches = *self._stretches.values(), _stretch(self._latencies[last], out[last], max(width // 2, now % width))
        counts = len(self._open), ends["ok"], ends["refused"], ends["fail"], ends["info"]
        return Performance(width, stretches, _stretch(self._all_latencies, sum(out), max(1, now)), counts)


def _stretch(latencies: Counter[int], unavailable: int, length: int) -> Stretch:
    if not latencies:
        return Stretch(unavailable=unavailable)
    times = sorted(latencies)
    ranks = list(accumulate(latencies[time] for time in times))
    p50, p99 = (times[bisect_right(ranks, percent * ranks[-1] // 100)] for percent in (50, 99))
    return Stretch(ranks[-1] * SECOND / length, p50, p99, unavailable)

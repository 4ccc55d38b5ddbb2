"""The operations of a service's clients over time: how many, how slow, and when none succeeded.

They are the operations of the service's history, but only counts are kept, so memory is bounded however long the run.
Times are microseconds.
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
from playground.status.outages import PATIENCE, Outages

MAX_INTERVALS = 64
"""When a run needs more, each becomes twice as long."""

FIRST_WIDTH = 100_000


class Stretch(Struct, frozen=True):
    """A service over some time: successes per second, two percentiles of their latency, and the time without any."""

    rate: float = 0.0
    p50: int = 0
    p99: int = 0
    unavailable: int = 0


OUTCOMES = ("running", "ok", "refused", "failed", "unknown")


class Performance(Struct, frozen=True):
    """A service as its clients saw it: in each interval of `width` from time 0 on, and over the whole run."""

    width: int = 1
    stretches: tuple[Stretch, ...] = ()
    whole: Stretch = field(default_factory=Stretch)
    counts: tuple[int, ...] = (0,) * len(OUTCOMES)
    """The number of operations for each of `OUTCOMES`."""


class Operations:
    """Give `observe` the turns of the clients of one service."""

    def __init__(self, system: System, patience: int = PATIENCE) -> None:
        self._system = system
        self._open: dict[tuple[str, int], tuple[int, Record]] = {}
        """By client and request: when it began, and its command."""
        self._awaited: set[tuple[str, int]] = set()
        """The open requests that count for outages."""
        self._outcomes: Counter[str] = Counter()
        self._width = FIRST_WIDTH
        self._latencies: list[Counter[int]] = [Counter() for _ in range(MAX_INTERVALS)]
        """For each interval of `_width`: how many successes took how long, to two digits."""
        self._all_latencies: Counter[int] = Counter()
        self._stretches: dict[tuple[int, int], Stretch] = {}
        """The figures of intervals that are over, by their places and their unavailable times."""
        self._unavailable = [0] * MAX_INTERVALS
        self._reporter = state_of(system)
        self._outages = Outages(patience)

    def observe(self, turn: Turn) -> None:
        for each in (turn.event, *turn.effects):
            if type(each) is Asked or type(each) is Invoke:
                self._begin(turn, each.request_id, each.command)
            elif type(each) is Answer and (key := (turn.node, each.request_id)) in self._open:
                began, command = self._open.pop(key)
                reason = each.result.reason if type(each.result) is Failed else ""
                outcome = self._system.requests.reading.outcome(command, each.result)[0]
                self._end(began, turn.at, outcome)
                self._end_wait(key, began, turn.at, self._reporter.is_served(outcome, reason))

    def abandon(self, client: str, at: int, is_gone: bool = True) -> None:
        """The client is paused or gone, so it waits no longer. If it is gone, its outcomes stay unknown."""
        for key in [key for key in self._open if key[0] == client]:
            self._end_wait(key, self._open[key][0], at, False)
            if is_gone:
                self._end(self._open.pop(key)[0], at, "info")

    def _begin(self, turn: Turn, request_id: int, command: Record) -> None:
        if (call := self._system.requests.reading.call(command)) is None:
            return
        self._open[turn.node, request_id] = turn.at, command
        if call[0] not in self._reporter.blocking and (turn.node, request_id) not in self._awaited:
            self._awaited.add((turn.node, request_id))
            self._unavailable = self._unavailable_with(self._outages.begin(turn.node, turn.at))

    def _end(self, began: int, at: int, outcome: str) -> None:
        self._outcomes[outcome] += 1
        self._reach(at)
        if outcome in ("ok", "refused"):
            took = round(at - began, 2 - len(str(at - began)))
            self._latencies[at // self._width][took] += 1
            self._all_latencies[took] += 1

    def _end_wait(self, key: tuple[str, int], began: int, at: int, is_served: bool) -> None:
        if key in self._awaited:
            self._awaited.remove(key)
            self._unavailable = self._unavailable_with(self._outages.end(key[0], began, at, is_served))

    def _unavailable_with(self, outage: range) -> list[int]:
        """The unavailable time in each interval, with this outage."""
        if not outage:
            return self._unavailable
        self._reach(outage.stop)
        width = self._width
        return [
            time + max(0, min(outage.stop, (place + 1) * width) - max(outage.start, place * width))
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
        out = self._unavailable_with(self._outages.unfinished(now))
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

"""The load of a service over time. That in any window is the difference of two samples. Times are microseconds."""

from bisect import bisect_left
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from algorithms.machine import Record
from algorithms.units import MS, SECOND
from playground.health import Gauge
from playground.record.figures import LoadWindow, Overload
from playground.record.measured.history import Spans

TICK = 100 * MS
GOOD_PART = 1 / 3
FULL = 100
"""The utilization at which a server has no time left, in percent."""


class Sample(Record, frozen=True):
    """The totals of a run up to the instant `at`. Keyframes share records, and would copy thousands of tuples."""

    at: int
    asked: int
    served: int
    waited: int
    """The sum of the latencies of the served requests."""
    retries: int
    gauges: Mapping[str, Gauge]


class LoadLog(NamedTuple):
    """The load of one service so far. It has at least two samples."""

    samples: Sequence[Sample]
    of_servers: Sequence[Overload]
    """The overloads, each of one server."""
    changed_at: int | None
    """When the last fault, boot, or change of members or load came after the first request."""

    @property
    def overloads(self) -> tuple[Overload, ...]:
        return of_service(self.of_servers)

    @property
    def time(self) -> range:
        return range(self.samples[0].at, self.samples[-1].at)

    def window(self, since: int, until: int) -> LoadWindow:
        """Sum up the time between the samples that are nearest to these instants, and at least one tick."""
        last = max(1, self._nearest(until))
        first = min(self._nearest(since), last - 1)
        return _between(self.samples[first], self.samples[last])

    def _nearest(self, at: int) -> int:
        place = bisect_left(self.samples, at - TICK // 2, key=lambda sample: sample.at)
        return min(place, len(self.samples) - 1)

    def slices(self, most: int, shortest: int) -> list[LoadWindow]:
        """Divide the whole time into equal windows for a picture."""
        time = self.time
        count = max(1, min(most, len(time) // shortest))
        edges = [time.start + len(time) * number // count for number in range(count + 1)]
        return [self.window(since, until) for since, until in pairwise(edges)]

    def last_second(self) -> LoadWindow:
        return self.window(self.time.stop - SECOND, self.time.stop)

    def latest(self) -> LoadWindow:
        """Sum up the cluster as it is now. The first half of the time since a change is left to the recovery."""
        time = self.time
        if self.changed_at is None:
            return self.window(time.start, time.stop)
        middle = (self.changed_at + time.stop) // 2
        return self.window(min(middle, time.stop - SECOND), time.stop)

    def ceiling(self) -> float | None:
        """Return the traffic at which the first server would be full, by the utilization law.

        The utilization includes the work of failed attempts, so the rate does too. During an outage, most requests
        cause no work, so only the served ones count.
        """
        window = self.latest()
        if window.request_peak <= 0:
            return None
        time = range(window.since, window.until)
        is_full = window.request_peak > FULL or any(overload.within(time) for overload in self.of_servers)
        rate = window.served if window.is_mostly_unserved and not is_full else window.asked + window.retried
        return FULL * rate / window.request_peak if rate else None

    def transferring(self, time: range) -> LoadWindow | None:
        """Sum up the part of this time from the first data transfer to the last; None if there was none."""
        samples = self.samples[self._nearest(time.start) : self._nearest(time.stop) + 1]
        active = [pair for pair in pairwise(samples) if _transfer_time(pair[1]) > _transfer_time(pair[0])]
        if not active:
            return None
        first, _ = active[0]
        _, last = active[-1]
        return _between(first, last)

    @property
    def shed(self) -> int:
        """The number of requests that servers have dropped."""
        return sum(gauge.dropped for gauge in self.samples[-1].gauges.values())


def _transfer_time(sample: Sample) -> float:
    return sum(gauge.transfers for gauge in sample.gauges.values())


class PresentLoad(NamedTuple):
    """How full the servers of one service are now."""

    window: LoadWindow
    """The last second."""
    running: tuple[str, ...]
    filling: tuple[str, ...]
    """The servers that were asked for more than they can do in that second, and whose queues make requests slow.
    That may still be a chance burst."""
    full: tuple[str, ...]
    """The servers that are certainly overloaded."""
    draining: tuple[str, ...]
    """The servers that are asked for less now, but still have the queue of an overload."""

    @property
    def troubled(self) -> tuple[str, ...]:
        """The servers in the gravest of these states that any is in."""
        return self.full or self.filling or self.draining


def _between(first: Sample, last: Sample) -> LoadWindow:
    length = last.at - first.at
    work = {}
    transfers = {}
    shed = 0
    for name, gauge in last.gauges.items():
        before = first.gauges.get(name, Gauge())
        for_requests = max(0.0, gauge.copies + gauge.passing_on - before.copies - before.passing_on)
        for_transfers = gauge.transfers - before.transfers
        shed += gauge.dropped - before.dropped
        if for_requests or for_transfers or gauge.runs:
            work[name] = for_requests + for_transfers
        if for_transfers:
            transfers[name] = for_transfers

    busiest = max(work, key=work.__getitem__, default="")
    passing_on = 0.0
    bulk = 0.0
    if work.get(busiest):
        before = first.gauges.get(busiest, Gauge())
        passing_on = 100 * (last.gauges[busiest].passing_on - before.passing_on) / work[busiest]
        bulk = 100 * transfers.get(busiest, 0) / work[busiest]

    served = last.served - first.served
    return LoadWindow(
        since=first.at,
        until=last.at,
        asked=(last.asked - first.asked) * SECOND / length,
        served=served * SECOND / length,
        retried=(last.retries - first.retries) * SECOND / length,
        latency=(last.waited - first.waited) // served if served else None,
        utilization={name: FULL * asked / length for name, asked in work.items()},
        busiest=busiest,
        passing_on=passing_on,
        bulk=bulk,
        transfers={name: FULL * time / length for name, time in transfers.items()},
        shed=shed,
    )


class Congestion(NamedTuple):
    """The times at which each server's queue made requests slow, or dropped any."""

    spans: Mapping[str, Spans]

    def congested(self, time: range) -> list[str]:
        """List the servers that were congested for a good part of this time."""
        names = []
        for name, spans in self.spans.items():
            length = sum(len(range(max(since, time.start), min(until, time.stop))) for since, until in spans.all)
            if length > GOOD_PART * len(time):
                names.append(name)
        return sorted(names)


def of_service(of_servers: Iterable[Overload]) -> tuple[Overload, ...]:
    """Merge the overloads of single servers where they overlap."""
    merged: list[Overload] = []
    for overload in sorted(of_servers, key=lambda overload: overload.since):
        if merged and overload.since <= merged[-1].until:
            last = merged.pop()
            servers = tuple(sorted({*last.servers, *overload.servers}))
            until = max(last.until, overload.until)
            overload = Overload(last.since, until, servers, last.is_open or overload.is_open, last.is_backlog)
        merged.append(overload)
    return tuple(merged)

"""Tells late answers from missing ones, where the servers lacked nothing. Times are microseconds of true time.

Behind a slow link, answers come in bursts, and each pause between two bursts is measured as an outage. Behind a lossy
one, requests to all shards are late, and chance decides which shard goes without an answer for long enough to count.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from playground.health.causes import OF_BOTTLENECKS
from playground.health.slow_threshold import CLIENT_IDLE_TIME
from playground.record.explain.causes import common_phases, phases_of
from playground.record.explain.request_causes import with_obstacles
from playground.record.figures import CausePhase, Period
from playground.record.measured.intervals import Interval, joined, times_of
from playground.record.measured.requests import Request
from playground.record.measured.service_context import SEVERAL
from playground.record.measured.summary import OutageLog


def series_in(
    intervals: Sequence[Interval], log: OutageLog, window: range, clients: Collection[str]
) -> Iterator[list[Interval]]:
    """Each series of outages that reaches into the window, and has neither a diagnosed cause nor a failed request."""
    ended = [interval for interval in intervals if not interval.is_open]
    if len(joined(times_of(ended))) < SEVERAL:
        return
    for time in joined(times_of(intervals), pause=CLIENT_IDLE_TIME):
        if time.stop <= window.start or time.start >= window.stop:
            continue
        series = [interval for interval in ended if interval.since in time]
        has_failure = any(since < time.stop and until > time.start for since, until in log.failures)
        if has_failure or len(joined(times_of(series))) < SEVERAL:
            continue
        # A last pause that is longer than all others may never end.
        longest = max(interval.length for interval in series)
        series += (
            interval
            for interval in intervals
            if interval.is_open and interval.since in time and interval.length <= longest
        )
        if not any(phases_of(interval, log.context, clients) for interval in series):
            yield series


def series_phases(
    series: Sequence[Interval], log: OutageLog, window: range, clients: Collection[str]
) -> tuple[CausePhase, ...]:
    """Return the causes of a series within the window, as if it were one outage of each of its shards."""
    since = max(window.start, min(interval.since for interval in series))
    until = min(window.stop, max(interval.until for interval in series))
    spans = {interval.shard: replace(interval, since=since, until=until) for interval in series}
    return common_phases([with_obstacles((), span, log.context, clients) for span in spans.values()])


def with_pauses(period: Period, series: Sequence[Interval]) -> Period:
    return replace(period, pauses=len(joined(times_of(series))))


def with_slow_shards(period: Period, requests: Sequence[Request], log: OutageLog) -> Period:
    """A client's outage of some shards must not suggest that the others serve it well."""
    if not period.client or not period.shards or period.is_earlier or period.pauses:
        return period
    if any(phase.cause.reason not in OF_BOTTLENECKS for phase in period.phases):
        return period
    own = (
        request
        for request in requests
        if request.client == period.client and period.since <= request.began < period.until
    )
    slow = {shard for request in own if request.took >= log.context.slow_threshold for shard in request.shards}
    outages = (*log.outages, *log.of_clients[period.client])
    down = {outage.shard for outage in outages if outage.meets(period.since, period.until)}
    return replace(period, slow_shards=len(slow - down))

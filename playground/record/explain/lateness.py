"""Tells late answers from missing ones, where the servers lacked nothing. Times are microseconds of true time.

Behind a slow link, answers come in bursts, and each pause between two bursts is measured as an outage.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from playground.health import CLIENT_IDLE_TIME
from playground.record.explain.causes import common_phases, phases_of
from playground.record.explain.request_causes import with_obstacles
from playground.record.figures import CausePhase
from playground.record.measured.intervals import Interval, joined, times_of
from playground.record.measured.service_context import SEVERAL
from playground.record.measured.summary import OutageLog


def series_in(intervals: Sequence[Interval], log: OutageLog) -> Iterator[list[Interval]]:
    """Yield each series of outages that has neither a diagnosed cause nor a failed request."""
    ended = [interval for interval in intervals if not interval.is_open]
    if len(joined(times_of(ended))) < SEVERAL:
        return
    for time in joined(times_of(intervals), pause=CLIENT_IDLE_TIME):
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
        if not any(phases_of(interval, log.context, log.clients) for interval in series):
            yield series


def series_phases(series: Sequence[Interval], log: OutageLog) -> tuple[CausePhase, ...]:
    """Return the causes of a series, as if it were one outage of each of its shards."""
    since = min(interval.since for interval in series)
    until = max(interval.until for interval in series)
    spans = {interval.shard: replace(interval, since=since, until=until) for interval in series}
    return common_phases([with_obstacles((), span, log.context, log.clients) for span in spans.values()])

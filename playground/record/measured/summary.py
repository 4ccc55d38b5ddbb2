"""Sums up any window of time in one `ServiceFigures`: a whole run, an episode on the screen, or a step of a report.

It only counts. The layer `explain` adds the causes. Times are microseconds of true time.
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from playground.health import SHORTEST, Unavailability, Work
from playground.record.figures import Outage, ServiceFigures
from playground.record.measured.intervals import NEARLY_ALL, Interval, extents, joined, times_of, within
from playground.record.measured.requests import End
from playground.record.measured.service_context import ServiceContext


class OutageLog(NamedTuple):
    """All intervals of one service up to the instant `until`."""

    until: int
    outages: Sequence[Interval]
    unasked: Sequence[Interval]
    """What was down although no request met it. Only that of topics without traffic is `counted`."""
    of_clients: Mapping[str, Sequence[Interval]]
    """By client: its outages that were none of the service, if it had any."""
    clients: Collection[str]
    """The clients that use the service."""
    sent: Collection[bool]
    """Whether they have sent reads (True) and writes (False). The intervals are of these kinds."""
    context: ServiceContext
    shard_noun: str = ""
    ready_at: int = 0
    """When an undisturbed start has ended."""
    forgotten: Sequence[range] = ()
    """The times of short outages for which there was no room."""
    failures: Sequence[tuple[int, int]] = ()
    """From when to when requests were under way that have failed."""
    last_failed: int = 0
    """When the newest of those began."""
    sent_by: Mapping[str, Collection[bool]] = {}
    """By client: the part of `sent` that it has sent itself."""
    first_request_at: int = 0

    def is_at_start(self, at: int) -> bool:
        """Return whether an incident that starts at this instant belongs to the cluster's start."""
        return at <= max(self.first_request_at + self.context.slow_threshold, self.ready_at)

    def as_seen_by(self, client: str) -> OutageLog:
        """Return the log for judging one client's own outages. It is the only client, with its kinds of request."""
        return self._replace(clients=[client], sent=self.sent_by.get(client, self.sent))

    @property
    def kinds(self) -> int:
        return len(self.sent)

    @property
    def counted(self) -> Sequence[Interval]:
        """The intervals that the metrics on outages cover: the `outages`, and the downtime of idle topics."""
        idle = [interval for interval in self.unasked if interval.is_of_idle_topic]
        return [*self.outages, *idle] if idle else self.outages

    def times(self, since: int, until: int) -> list[range]:
        """When anything was down. As people count them, outages that overlap or nearly touch are one."""
        times = joined((*self.forgotten, *times_of(self.counted)), self.context.slow_threshold)
        return list(filter(None, (range(max(time.start, since), min(time.stop, until)) for time in times)))

    def wholly_down(self, since: int, until: int) -> list[range]:
        """When all shards were down, for every kind of request."""
        whole = (extent for extent in extents(within(self.outages, since, until), self.kinds) if extent.is_whole)
        return joined((range(extent.since, extent.until) for extent in whole), pause=1)


def summary(log: OutageLog, since: int, until: int, ends: Counter[End], slow: int) -> ServiceFigures:
    """The figures of a window whose requests have had these `ends`. So many of those that were served were `slow`."""
    served = ends[End.OK] + ends[End.REFUSED]
    requests = ends.total()
    intervals = within(log.counted, since, until)
    outage = longest_of(intervals, log)
    longest = outage.length if outage else 0
    times = log.times(max(since, log.ready_at), until)
    cut_off = {}
    for client, own in log.of_clients.items():
        if longest_own := longest_of(within(own, since, until), log.as_seen_by(client)):
            cut_off[client] = longest_own
    peak = peak_of(within(intervals, outage.since, outage.until), log) if outage else None
    availability = 100 * served / requests if requests else None
    longest_outage = longest if requests else None
    outage_count = len(times) if requests else None
    total_outage = sum(map(len, times)) if requests else None
    return ServiceFigures(
        requests=requests,
        served=served,
        availability=availability,
        longest_outage=longest_outage,
        latency_p50=None,
        latency_p99=None,
        failed=ends[End.FAILED] + ends[End.UNKNOWN],
        unknown=ends[End.UNKNOWN],
        waiting=ends[End.WAITING],
        slow=slow,
        outage=outage,
        peak=peak,
        shard_noun=log.shard_noun,
        cut_off=cut_off,
        outage_count=outage_count,
        total_outage=total_outage,
    )


def longest_of(intervals: Sequence[Interval], log: OutageLog) -> Outage | None:
    """The longest interval, with the shards that were down all that time."""
    worst = max(intervals, key=lambda interval: interval.length, default=None)
    return down_throughout(worst, intervals, log) if worst else None


def down_throughout(worst: Interval, intervals: Sequence[Interval], log: OutageLog) -> Outage:
    """The `worst` interval as an outage of all shards that were down for its whole time.

    Shards that fail together get their first requests at different times, so their beginnings differ a little.
    """
    begun = (interval for interval in intervals if interval.since - worst.since < log.context.slow_threshold)
    parts = {
        interval.part for interval in begun if interval.until >= worst.until or (interval.is_open and worst.is_open)
    }
    shards = sorted(shard for shard, is_read in parts if is_read == worst.is_read)
    is_one_kind = log.kinds > 1 and any((shard, not worst.is_read) not in parts for shard in shards)
    return Outage(
        since=worst.since,
        until=worst.until,
        is_open=worst.is_open,
        shards=named(shards, worst.shard_count),
        shard_count=worst.shard_count,
        only=kind_of(worst.is_read) if is_one_kind else "",
    )


def peak_of(intervals: Sequence[Interval], log: OutageLog) -> Outage | None:
    """The whole time of these intervals, with the most shards that were down at once."""
    if not (found := list(extents(intervals, log.kinds))):
        return None
    widest = max(found, key=lambda extent: extent.shards)
    down = [interval for interval in intervals if interval.since <= widest.since < interval.until]
    narrower = sum(extent.until - extent.since for extent in found if extent.shards < widest.shards)
    shard_count = max(interval.shard_count for interval in down)
    return Outage(
        since=found[0].since,
        until=found[-1].until,
        is_open=max(intervals, key=lambda interval: (interval.length, not interval.is_open)).is_open,
        shards=named(sorted({interval.shard for interval in down}), shard_count),
        shard_count=shard_count,
        only=_main_kind(intervals) if log.kinds > 1 else "",
        varies=narrower > 2 * log.context.slow_threshold,
    )


def _main_kind(intervals: Sequence[Interval]) -> str:
    """`reads` or `writes`, if the other kind was down for much less time."""
    lengths = Counter({False: 0, True: 0})
    for interval in intervals:
        lengths[interval.is_read] += interval.length
    (is_read, longer), (_, shorter) = lengths.most_common()
    return kind_of(is_read) if shorter < (1 - NEARLY_ALL) * longer else ""


def present_outage(intervals: Sequence[Interval], kinds_sent: int) -> Outage | None:
    """What is still down, and since when all of that has been."""
    down = [interval for interval in intervals if interval.is_open]
    if not down:
        return None
    first_by_shard = {interval.shard: interval.since for interval in reversed(down)}
    shard_count = max(interval.shard_count for interval in down)
    kinds = {interval.is_read for interval in down}
    return Outage(
        since=max(first_by_shard.values()),
        until=max(interval.until for interval in down),
        is_open=True,
        shards=named(sorted(first_by_shard), shard_count),
        shard_count=shard_count,
        only=kind_of(*kinds) if len(kinds) < kinds_sent else "",
    )


def named(shards: Sequence[str], shard_count: int) -> tuple[str, ...]:
    """An outage names no shards if all are down."""
    return tuple(shards) if len(shards) < shard_count else ()


def kind_of(is_read: bool) -> str:
    return "reads" if is_read else "writes"


def is_missing_from_outages(unavailability: Unavailability, log: OutageLog) -> bool:
    """Whether no timeout ends it, and the intervals cannot show it: they have only the kinds that clients send."""
    if not unavailability.lack or unavailability.length < SHORTEST:
        return False
    if unavailability.work in (Work.WRITES, Work.READS):
        return unavailability.has_fenced_leader or (unavailability.work is Work.READS) not in log.sent
    return True

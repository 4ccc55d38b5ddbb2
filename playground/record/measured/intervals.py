"""The intervals in which shards were down, and what can be counted from them. Times are microseconds of true time.

One such list is all that is measured of a service's outages. Strips, extents, totals and sentences come from it.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record

Part = tuple[str, bool]
"""A shard, and whether its reads or its writes are meant."""
NEARLY_ALL = 0.75
"""Two times count as the same if one covers this share of the other."""


class Interval(Record, frozen=True):
    """A time in which no read, or no write, of one shard was served. A service without shards has only `WHOLE`."""

    shard: str
    is_read: bool
    since: int
    until: int
    is_open: bool = False
    """Whether its end has not been seen. It has then lasted at least that long."""
    shard_count: int = 0
    """How many shards the service had; 0 if it is not sharded."""
    witnessed: tuple[str, ...] = ()
    """If all shards count as down only because nothing was served: those that were asked, or seen to be down."""
    is_of_idle_topic: bool = False
    """Whether the shard's topic has no traffic, so that only the state of the servers shows the interval."""

    @property
    def is_presumed(self) -> bool:
        """Whether neither a request nor the servers have shown that this shard was down."""
        return bool(self.witnessed) and self.shard not in self.witnessed

    @property
    def part(self) -> Part:
        return self.shard, self.is_read

    @property
    def length(self) -> int:
        return self.until - self.since

    def meets(self, since: int, until: int) -> bool:
        """Whether it goes on between these instants, which may be the same. To touch one of them is not enough."""
        return self.since < until and self.until > since

    def overlap(self, since: int, until: int) -> int:
        """How much of it lies between these instants."""
        return max(0, min(self.until, until) - max(self.since, since))


class Extent(NamedTuple):
    """How much was down during a time in which no interval began or ended."""

    since: int
    until: int
    shards: int
    is_whole: bool
    """Whether those were all shards, for every kind of request."""


def within(intervals: Iterable[Interval], since: int, until: int) -> list[Interval]:
    """The intervals as far as they lie in this window. One that outlasts it is open."""
    found = []
    for interval in intervals:
        if since <= interval.since and interval.until <= until:
            found.append(interval)
        elif interval.overlap(since, until):
            is_open = interval.is_open or interval.until > until
            found.append(
                replace(interval, since=max(since, interval.since), until=min(until, interval.until), is_open=is_open)
            )
    return found


def times_of(intervals: Iterable[Interval]) -> Iterator[range]:
    return (range(interval.since, interval.until) for interval in intervals)


def joined(times: Iterable[range], pause: int = 0) -> list[range]:
    """These times in order. Those that overlap, or have less than `pause` between them, become one."""
    found: list[range] = []
    for time in sorted(times, key=lambda time: time.start):
        if found and time.start - found[-1].stop < pause:
            found[-1] = range(found[-1].start, max(found[-1].stop, time.stop))
        else:
            found.append(time)
    return found


def gaps_in(time: range, taken: Sequence[range]) -> list[range]:
    """Return the parts of `time` that lie outside all the `taken` times."""
    if not taken:
        return [time] if time else []
    gaps = []
    start = time.start
    for other in joined(taken):
        gaps.append(range(start, min(other.start, time.stop)))
        start = max(start, other.stop)
    gaps.append(range(start, time.stop))
    return [gap for gap in gaps if gap]


def covered(since: int, until: int, intervals: Iterable[Interval]) -> int:
    """How much of this time lies in any of the intervals."""
    overlapping = (interval for interval in intervals if interval.meets(since, until))
    return sum(min(time.stop, until) - max(time.start, since) for time in joined(times_of(overlapping)))


def by_part(intervals: Iterable[Interval]) -> dict[Part, list[Interval]]:
    found: dict[Part, list[Interval]] = {}
    for interval in intervals:
        found.setdefault(interval.part, []).append(interval)
    return found


def extents(intervals: Sequence[Interval], kinds: int) -> Iterator[Extent]:
    """How much was down at each time. Clients send so many `kinds` of requests: reads, writes, or both."""
    changes = [(interval.since, 1, interval) for interval in intervals] + [
        (interval.until, -1, interval) for interval in intervals
    ]
    changes.sort(key=lambda change: change[0])
    kinds_down: Counter[str] = Counter()
    parts = 0
    shard_count = 0
    since = 0
    for at, simultaneous in groupby(changes, key=lambda change: change[0]):
        if parts:
            yield Extent(since, at, len(kinds_down), is_whole=parts >= kinds * max(1, shard_count))
        for _, step, interval in simultaneous:
            parts += step
            kinds_down[interval.shard] += step
            if not kinds_down[interval.shard]:
                del kinds_down[interval.shard]
            if step > 0:
                shard_count = interval.shard_count
        since = at

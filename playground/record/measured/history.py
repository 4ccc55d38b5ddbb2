"""What the clients of one service got over time: the one strip of reports and of the screen. Times are microseconds."""

from collections.abc import Iterable, Iterator, Sequence
from enum import IntEnum
from itertools import groupby, pairwise

from msgspec import Struct
from msgspec.structs import replace

from playground.health import SLOW_THRESHOLD
from playground.record.measured.intervals import Interval, extents, joined
from playground.record.measured.summary import OutageLog

MOST_SPANS = 500
"""Beyond that, the spans that are closest to each other are joined."""
PAUSE = 500_000
"""A shorter time between two served requests is drawn as they are. Every workload has such pauses."""

Span = tuple[int, int]


class Quality(IntEnum):
    """What clients got in a slice of time. The values are in JSON reports, and do not all rank the qualities."""

    NOT_ASKED = 0
    SERVED = 1
    SLOW = 2
    UNREAD = 3
    PARTLY_DOWN = 4
    OUTAGE = 5
    FAILED = 6


class RequestHistory(Struct, frozen=True):
    """The times from 0 to `until` in which clients got each quality of service. They overlap."""

    until: int = 0
    served: tuple[Span, ...] = ()
    troubled: tuple[Span, ...] = ()
    """The times at which slow or failed requests were sent."""
    outages: tuple[Span, ...] = ()
    partly_down: tuple[Span, ...] = ()
    unread: tuple[Span, ...] = ()
    failed: tuple[Span, ...] = ()
    """The send times of the requests among those that ended with an error or a timeout."""
    slow_threshold: int = SLOW_THRESHOLD
    stalls: tuple[Span, ...] = ()
    """The waits of slow requests during which no other was served. Waiting clients may send nothing meanwhile."""

    def with_outages(self, intervals: Sequence[Interval], log: OutageLog) -> RequestHistory:
        """Shards, and reads and writes, fail and return a few requests apart. That makes no partial outage.

        But if only some return between two full outages, the others have stayed down.
        """
        found = list(extents(intervals, log.kinds))
        whole = joined((range(extent.since, extent.until) for extent in found if extent.is_whole), pause=1)
        partial = joined((range(extent.since, extent.until) for extent in found if not extent.is_whole), pause=1)
        between = {range(earlier.stop, later.start) for earlier, later in pairwise(whole)}
        lasting = (time for time in partial if len(time) >= log.context.slow_threshold or time in between)
        return replace(self, outages=self.outages + spans_of(whole), partly_down=self.partly_down + spans_of(lasting))

    def slices(self, count: int, since: int, until: int) -> list[Quality]:
        """The worst of each of `count` equal slices, so that a short outage does not vanish."""
        found = [Quality.NOT_ASKED] * count
        for quality, spans, ends_with_answer in self._from_best_to_worst():
            for began, ended in spans:
                first = (began - since) * count // (until - since)
                last = (ended - since) * count // (until - since)
                if ends_with_answer and ended < self.until and first < last:
                    last -= 1  # That slice has the answer.
                for place in range(max(0, first), min(count, last + 1)):
                    found[place] = quality
        return _without_pauses(found, most=PAUSE * count // (until - since))

    def _from_best_to_worst(self) -> Iterator[tuple[Quality, Sequence[Span], bool]]:
        """Yield each quality with its spans, and whether each of those ends with a successful response."""
        yield Quality.SERVED, self.served, False
        yield Quality.SLOW, self.troubled, False
        yield Quality.SLOW, self.stalls, True
        yield Quality.UNREAD, self.unread, False
        yield Quality.FAILED, self.failed, False
        yield Quality.PARTLY_DOWN, self.partly_down, False
        yield Quality.OUTAGE, self.outages, True


def _without_pauses(slices: Sequence[Quality], most: int) -> list[Quality]:
    """Extend each slow or failed request to the next request, if at most so many slices lie between them."""
    filled: list[Quality] = []
    for quality, run in groupby(slices):
        length = len(list(run))
        is_pause = quality is Quality.NOT_ASKED and bool(filled) and length <= most
        is_last = len(filled) + length == len(slices)
        # At the end, only a slow request can still be pending.
        follows_trouble = is_pause and (filled[-1] is Quality.SLOW or (filled[-1] is Quality.FAILED and not is_last))
        filled += [filled[-1] if follows_trouble else quality] * length
    return filled


def spans_of(times: Iterable[range]) -> tuple[Span, ...]:
    return tuple((time.start, time.stop) for time in times)


class Spans:
    """Times that are added in the order of their ends. Those with less than `gap` between them become one."""

    def __init__(self, gap: int) -> None:
        self._gap = gap
        self.all: list[Span] = []

    def add(self, began: int, ended: int) -> None:
        while self.all and began - self.all[-1][1] < self._gap:
            began = min(began, self.all.pop()[0])
        self.all.append((began, ended))
        if len(self.all) > MOST_SPANS:
            self._gap *= 2
            spans = self.all
            self.all = []
            for span in spans:
                self.add(*span)

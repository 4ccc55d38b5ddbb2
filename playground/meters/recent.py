"""The latest requests of one service, for the screen: who is stuck, and how many requests ended how."""

from collections import deque
from itertools import takewhile

from algorithms.machine import counted
from playground.health import CLIENT_IDLE_TIME, LONG_WAIT_FACTOR, RequestCounts
from playground.meters.meter import ServiceMeter
from playground.record import End, Kind, Request
from playground.text import lasting

BUCKET = 10_000
"""Requests that end within this time are counted together (us)."""
MAX_BUCKETS = 2_000
MAX_WAITS = 500

GRUDGE = 500_000
"""A client counts as stuck for this long after a request has failed (us), so that the health does not flicker."""

OK, SLOW, FAILED = range(1, 4)
"""Places in a bucket, after its time."""


class RecentRequests:
    """Counts requests in slices of time. Give `add` each request that the `meter` returns."""

    def __init__(self, meter: ServiceMeter) -> None:
        self._meter = meter
        self._slow_threshold = meter.slow_threshold
        self.succeeded = 0
        self.last_served = 0
        """When the request began that succeeded last."""
        self.last_client = ""
        """Whose request that was."""
        self._last_began = 0
        """When the newest request began that has ended."""
        self.last_failed = 0
        """When the newest request began that has ended without a proper answer."""
        self._failed: dict[str, int] = {}
        """By client: when its latest failure was."""
        self._buckets: deque[tuple[int, ...]] = deque(maxlen=MAX_BUCKETS)
        self._waits: deque[tuple[int, int]] = deque(maxlen=MAX_WAITS)
        """The beginning and the end of the latest requests that took long."""

    def add(self, request: Request) -> None:
        client = request.client
        at = request.ended
        if request.kind is not Kind.PLAIN:
            self._count(at, OK if request.is_served else FAILED)
            return
        self._last_began = max(self._last_began, request.began)
        is_slow = request.took >= self._slow_threshold
        if is_slow:
            self._waits.append((request.began, at))
        if request.is_served:
            self.succeeded += 1
            self.last_served = request.began
            self.last_client = client
            self._count(at, SLOW if is_slow else OK)
        elif request.end is not End.WAITING:
            self._failed[client] = at
            self.last_failed = max(self.last_failed, request.began)
            self._count(at, FAILED)

    def forget(self, client: str) -> None:
        """A client is gone or paused, so its failures say nothing about the present."""
        self._failed.pop(client, None)

    def _count(self, at: int, place: int) -> None:
        start = at - at % BUCKET
        buckets = self._buckets
        counts = list(buckets.pop()) if buckets and buckets[-1][0] == start else [start, 0, 0, 0]
        counts[place] += 1
        buckets.append(tuple(counts))

    @property
    def clients(self) -> set[str]:
        return {client for client, _ in self._meter.open}

    def are_suffering(self, now: int) -> bool:
        """Whether an outage goes on, a request has waited for long, or requests fail although no outage does."""
        outages = self._meter.outages
        if self._meter.present_outage(now) or any(
            request.took >= LONG_WAIT_FACTOR * self._slow_threshold for request in self._meter.overdue(now)
        ):
            return True
        # Clients that have stopped sending, as at the end of a workload, are not affected for as long.
        is_idle = not self._meter.open and self._last_began < now - CLIENT_IDLE_TIME
        recently = now - (GRUDGE if is_idle else CLIENT_IDLE_TIME)
        quiet_since = max((outage.until for outage in outages.all(now, recently)), default=recently)
        return any(at > quiet_since for at in self._failed.values())

    def unserved(self, now: int) -> list[str]:
        """The clients that wait, or whose request has failed since the last one began that succeeded."""
        failed = (client for client, at in self._failed.items() if at >= max(self.last_served, now - CLIENT_IDLE_TIME))
        return sorted({*self.clients, *failed})

    def waiting(self, now: int) -> dict[str, int]:
        """The clients with an overdue request, each with its longest wait (us)."""
        found: dict[str, int] = {}
        for request in self._meter.open.values():
            if now - request.began < self._slow_threshold:
                break
            found.setdefault(request.client, now - request.began)
        return found

    def count_overdue(self, now: int) -> int:
        """Count the pending requests that are already slow."""
        oldest_first = self._meter.open.values()
        return sum(1 for _ in takewhile(lambda request: now - request.began >= self._slow_threshold, oldest_first))

    def failing(self, now: int) -> list[str]:
        """The clients that have just had a request fail."""
        return sorted(client for client, at in self._failed.items() if now - at < GRUDGE)

    def tally(self, now: int, since: int) -> str:
        """How many of the requests that have ended lately, or are still open, were served."""
        since += -since % BUCKET  # Up to the start of a bucket, so that the sentence is exact.
        ended = list(takewhile(lambda bucket: bucket[0] >= since, reversed(self._buckets)))
        served = sum(bucket[OK] + bucket[SLOW] for bucket in ended)
        still_open = len(self._meter.open)
        total = served + sum(bucket[FAILED] for bucket in ended) + still_open
        if since >= now or not total:
            return f"{counted(still_open, 'request')} {'is' if still_open == 1 else 'are'} pending."
        verb = "was" if 1 in (served, total) else "were"
        return f"{served:,} of {counted(total, 'request')} {verb} served in the last {lasting(now - since)}."

    def served(self, now: int, slices: int, width: int) -> tuple[RequestCounts, ...]:
        """The requests in each of the last `slices` stretches of `width` (us), oldest first."""
        first = now // width - slices + 1
        counts = [[0, 0, 0, 0] for _ in range(slices)]
        for at, ok, slow, failed in reversed(self._buckets):
            if at // width < first:
                break
            in_slice = counts[at // width - first]
            for place, count in enumerate((ok, slow, failed)):
                in_slice[place] += count
        # A slow request also counts as waiting in every slice at whose end it was open.
        overdue = [(request.began, now + width) for request in self._meter.overdue(now)]
        for began, ended in (*overdue, *reversed(self._waits)):
            if ended // width <= first:
                break
            for place in range(max(first, began // width), ended // width):
                counts[place - first][3] += 1
        return tuple(RequestCounts(*in_slice) for in_slice in counts)

"""Makes one list of intervals from the requests of some clients and from the servers' ability to serve.

`shard_outages` and `gaps` find what requests have met. `down_shards` adds the shards that were down at the same time,
and that nobody happened to ask. No cause has a part in this, and a fault only dates the start of an outage whose
first request was already in flight. Times are microseconds.
"""

from bisect import bisect_right
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import zip_longest
from typing import NamedTuple

from msgspec.structs import replace

from playground.health import CLIENT_IDLE_TIME, LONG, VERY_LONG, WHOLE
from playground.meters.outages.down_shards import DownShards
from playground.meters.outages.full_outages import FullOutages
from playground.meters.outages.gaps import Gap, Gaps
from playground.meters.outages.shard_outages import ShardOutages
from playground.record import (
    Diagnosis,
    End,
    Interval,
    OpenRequest,
    Part,
    ServiceContext,
    by_part,
    covered,
    extents,
    gaps_in,
    joined,
    times_of,
    within,
)

MOST_OUTAGES = 2_000
"""Beyond that, the shorter half is forgotten, but for its time."""


class Measured(NamedTuple):
    """The intervals of a service, or of one client, in the order of their beginnings."""

    outages: Sequence[Interval]
    unasked: Sequence[Interval] = ()
    """Where a shard was down for a second or more in which no request met any outage, as with an unused topic."""


class Outages:
    """Tell it of each request's beginning and end, and of each new diagnosis, in the order of time.

    `regulars` are the clients that ask all the time, as in `FullOutages`. Without `down`, only these clients' requests
    say what was down, and for how long.
    """

    def __init__(self, context: ServiceContext, regulars: Collection[str] = (), down: DownShards | None = None) -> None:
        self._context = context
        self._slow_threshold = context.slow_threshold
        self._down = down
        self.full = FullOutages(context.slow_threshold, regulars, self._length_of_full_outage)
        self._possible_clients = () if down is None else regulars or tuple(context.timeouts)
        """The clients that might send a request. While one of them is in reach, the service is not cut off."""
        self._shards = ShardOutages(context, self.full.users, down, self._possible_clients)
        self._gaps = Gaps(context)
        self._beyond = DownShards(context.slow_threshold)
        """The shards whose quorum none of the clients could reach."""
        self._beyond_for: Collection[str] = ()
        self._asked: dict[Part, None] = {}
        """The parts that were asked since the last success of any."""
        self._asking: dict[str, int] = {}
        """By client: when it first asked since then."""
        self._clients: dict[str, None] = {}
        """All that have ever sent a request."""
        self._sent: dict[bool, None] = {}
        """Whether reads (True) and writes (False) were ever asked for."""
        self.forgotten: list[range] = []

    # ------------------------------------------------------------ observing

    def begin(self, request: OpenRequest) -> None:
        asked = self.full.asked  # Of the gap that may end here; `begin` starts the count anew.
        if ended := self.full.begin(request.client, request.began):
            self._gaps.add(self._gap(ended, asked))
        if self.full.asked == 1:
            self._asked = {}
            self._asking = {}
        self._asked |= dict.fromkeys(request.parts)
        self._asking.setdefault(request.client, request.began)
        self._clients[request.client] = None
        self._sent[request.is_read] = None
        self._shards.begin(request)
        if self._context.diagnoses.latest.out_of_reach and self.full.users(request.began) != self._beyond_for:
            self._follow_reach(request.began)
        self._confirm()

    def end(self, request: OpenRequest, at: int, end: End) -> int:
        """Returns the length of the full outage that ends with this request, which is usually 0."""
        is_served = end is End.OK or end is End.REFUSED
        if gap := self.full.end(request.client, request.began, at, is_served):
            self._gaps.add(self._gap(gap, self.full.asked, request.parts))
        if is_served:
            self._serve(request, at)
        else:
            self._shards.fail(request, at, end)
        for ended in (self._shards.ended, self._gaps.ended):
            if len(ended) > MOST_OUTAGES:
                self._forget_shorter(ended)
        return self._length_of_full_outage(gap) if gap else 0

    def _serve(self, request: OpenRequest, at: int) -> None:
        for part in request.parts:
            self._beyond.serve(part, request.began, at)
            if self._down is not None:
                self._down.serve(part, request.began, at)
        self._shards.serve(request, at)
        self._gaps.serve(request, at)

    def follow(self, before: Diagnosis, now: int) -> None:
        """Take account of a new diagnosis of the servers."""
        self._shards.recover(lambda part: bool(before.of_servers(*part)) and not self._context.is_down(part), now)
        if before.out_of_reach != self._context.diagnoses.latest.out_of_reach:
            self._follow_reach(now)
        self._confirm()

    def _follow_reach(self, now: int) -> None:
        latest = self._context.diagnoses.latest
        self._beyond_for = self.full.users(now)
        writes = latest.beyond(self._beyond_for, is_read=False)
        reads = latest.beyond(self._beyond_for, is_read=True)
        self._beyond.follow(Diagnosis(latest.shards, down_for_writes=writes, down_for_reads=reads), now)

    def _confirm(self) -> None:
        latest = self._context.diagnoses.latest
        if WHOLE in latest.down_for_reads and WHOLE in latest.down_for_writes:
            self.full.confirm()

    def _gap(self, time: range, asked: int, served: Collection[Part] = ()) -> Gap:
        waits = {part: self._shards.waits_since(part, time.start) for part in self._asked}
        gap = self._gaps.gap(time, asked, sorted(self._asking), waits, served)
        gap.stray_times = self._stray_times(time)
        return gap

    def _stray_times(self, time: range) -> list[range]:
        if not self._possible_clients:
            return []
        return self._context.stray_times(self._asking, self._possible_clients, time)

    def _length_of_full_outage(self, time: range) -> int:
        if not time:
            return 0
        from_onset = range(self._context.onset((WHOLE, False), self._clients, time), time.stop)
        return max(map(len, gaps_in(from_onset, self._stray_times(time))), default=0)

    def _forget_shorter(self, ended: list[Interval]) -> None:
        ended.sort(key=lambda interval: -interval.length)
        self.forgotten = joined((*self.forgotten, *times_of(ended[MOST_OUTAGES // 2 :])), self._slow_threshold)
        del ended[MOST_OUTAGES // 2 :]

    # ------------------------------------------------------------ reading

    @property
    def sent(self) -> tuple[bool, ...]:
        """The kinds of requests that count. A service that nobody uses is down if it could take no write."""
        return tuple(self._sent) or (False,)

    def all(self, now: int, since: int = 0) -> Sequence[Interval]:
        """The outages so far that reach beyond the instant `since`. Those of different parts overlap."""
        return self.measured(now, since).outages

    def measured(self, now: int, since: int = 0) -> Measured:
        """`all` outages, and what was down although no request met it."""
        met = self._for_each_shard(self._met(now, since))
        down = self._down.intervals(now, since) if self._down is not None else ()
        down = [interval for interval in down if interval.is_read in self.sent]
        if down and self._context.is_sharded:
            met = list(self._widened(met, down))
        alongside, unasked = self._unmet(down, met)
        return Measured(sorted((*met, *alongside), key=_order), sorted(unasked, key=_order))

    def is_provisional(self, now: int) -> bool:
        """Return whether later answers can still remove the gap that lasts or ends `now` from the outages."""
        time = self.full.unfinished(now)
        gap = self._gap(time, self.full.asked) if time else self._gaps.ended_at(now)
        return gap is not None and self._gaps.is_provisional(gap)

    def not_shared_with(self, service: Outages, client: str, now: int, since: int = 0) -> list[Interval]:
        """The outages of this one client that those of the `service` do not explain."""
        long = [outage for outage in self._met(now, since) if outage.length >= LONG * self._slow_threshold]
        if not long:
            return []
        shared = service.all(now, min(outage.since for outage in long))
        return self._for_each_shard([outage for outage in long if self._is_apart(outage, shared, client)])

    def _met(self, now: int, since: int) -> list[Interval]:
        """What requests have met. `WHOLE` stands for all shards here, and intervals of one part may overlap."""
        gaps = [*self._gaps.ended, *self._gaps.undecided()]
        if time := self.full.unfinished(now):
            gaps += self._gaps.outages_in(self._gap(time, self.full.asked), is_open=True)
        found = [*self._shards.ended, *self._shards.unfinished(now), *gaps]
        if gaps:  # A shard's own wait may begin before the gap, and outlast it.
            waits = (wait for wait in self._shards.unconfirmed(now) if wait.until > since)
            found += (wait for wait in waits if any(_confirms(gap, wait) for gap in gaps))
        found += _while_met(self._beyond.intervals(now, since), found)
        found = [outage for outage in found if outage.until > since and outage.is_read in self._sent]
        return [outage for outage in found if not self._is_overload(outage, gaps)]

    def _is_overload(self, interval: Interval, gaps: Sequence[Interval]) -> bool:
        """Whether only full queues have failed these requests. A long time without any success is an outage."""
        if not self._context.was_only_congested(interval.part, range(interval.since, interval.until)):
            return False
        has_served_nobody = self._down is not None and interval.shard == WHOLE and interval in gaps
        return not has_served_nobody or interval.length < VERY_LONG * self._slow_threshold

    def _for_each_shard(self, met: Iterable[Interval]) -> list[Interval]:
        spelled_out = []
        for outage in met:
            shards = self._context.diagnoses.shards_at(outage.since) if self._context.is_sharded else ()
            for shard in shards if outage.shard == WHOLE and shards else (outage.shard,):
                spelled_out.append(replace(outage, shard=shard, shard_count=len(shards)))
        merged = (outage for own in by_part(spelled_out).values() for outage in self._merged(own))
        return sorted(self._from_onsets(merged), key=_order)

    def _from_onsets(self, outages: Iterable[Interval]) -> Iterator[Interval]:
        """Start each outage no earlier than its fault, and omit it if that leaves too little of it."""
        for outage in outages:
            onset = self._context.onset(outage.part, self._clients, range(outage.since, outage.until))
            if onset == outage.since:
                yield outage
            elif outage.until - onset >= self._slow_threshold:
                yield replace(outage, since=onset)

    def _merged(self, of_one_part: Sequence[Interval]) -> Iterator[Interval]:
        """Two that only touch stay apart, since a success lies between them."""
        current, *others = sorted(of_one_part, key=_order)
        for interval in others:
            if interval.since >= current.until:
                yield current
                current = interval
                continue
            witnessed = max(current, interval, key=_evidence).witnessed
            if interval.since - current.since < self._slow_threshold and interval.length >= current.length:
                current = interval  # A shard's outage begins with its own first request, unless that comes much later.
            elif interval.until > current.until:
                current = replace(current, until=interval.until, is_open=interval.is_open)
            current = replace(current, witnessed=witnessed)
        yield current

    def _widened(self, met: Sequence[Interval], down: Sequence[Interval]) -> Iterator[Interval]:
        """Extend each shard's outage to the time for which it was `down` while requests met the outages of others.

        A shard without traffic is otherwise known to be down only while no request at all is served.
        """
        times = joined(times_of(met))
        starts = [time.start for time in times]
        down_by_part = by_part(down)
        for part, own in by_part(met).items():
            earliest = 0
            for outage, following in zip_longest(own, own[1:]):
                host = times[bisect_right(starts, outage.since) - 1]
                latest = min(host.stop, following.since) if following else host.stop
                for time in times_of(it for it in down_by_part.get(part, ()) if it.meets(outage.since, outage.until)):
                    since = max(time.start, host.start, earliest)
                    until = min(time.stop, latest)
                    if outage.since - since >= self._slow_threshold:
                        outage = replace(outage, since=since)
                    if until - outage.until >= self._slow_threshold:
                        is_open = until == host.stop and any(it.is_open and it.until == until for it in met)
                        outage = replace(outage, until=until, is_open=is_open)
                earliest = outage.until
                yield outage

    def _unmet(self, down: Sequence[Interval], met: Sequence[Interval]) -> tuple[list[Interval], list[Interval]]:
        """The times `down` of parts that nobody has asked: those during an outage, and those outside of any.

        The first widen the outage, and are cut to its time, so that only requests decide how long it is. A topic
        without traffic keeps its own times.
        """
        alongside: list[Interval] = []
        unasked = []
        met_by_part = by_part(met)
        by_time: dict[tuple[int, int], list[Interval]] = {}
        for interval in down:
            ends = [
                own.until for own in met_by_part.get(interval.part, ()) if own.overlap(interval.since, interval.until)
            ]
            if not ends and self._context.traffic.is_idle(interval.shard):
                unasked.append(replace(interval, is_of_idle_topic=True))
            elif not ends:
                by_time.setdefault((interval.since, interval.until), []).append(interval)
            elif interval.until - max(ends) > CLIENT_IDLE_TIME:  # The clients have stopped.
                unasked.append(replace(interval, since=max(ends)))
        for (since, until), alike in by_time.items():
            overlapping = [outage for outage in met if outage.meets(since, until)]
            host = max(overlapping, key=lambda outage: outage.overlap(since, until), default=None)
            outlasts = alike[0].is_open and not any(outage.is_open for outage in overlapping)
            if until - since - (0 if outlasts else covered(since, until, overlapping)) >= CLIENT_IDLE_TIME:
                unasked += alike
            elif host is not None and host.overlap(since, until) >= self._slow_threshold:
                cut = {"since": max(since, host.since), "until": min(until, host.until)}
                alongside += (replace(interval, **cut, is_open=interval.is_open and host.is_open) for interval in alike)
        return alongside, unasked

    def _is_apart(self, own: Interval, service: Sequence[Interval], client: str) -> bool:
        """After an outage, each client needs its own time to find the way again. That is no outage of its own."""
        very_long = VERY_LONG * self._slow_threshold
        overlapping = [outage for outage in service if outage.overlap(own.since, own.until)]
        is_cut_off = self._context.were_cut_off([client], range(own.since, own.until), own.shard)
        if own.shard != WHOLE:
            shared = covered(own.since, own.until, (outage for outage in overlapping if outage.shard == own.shard))
        elif own.length >= very_long and is_cut_off:
            shared = _wholly_covered(own, overlapping)
        else:  # For a while, all requests of a client may happen to need the shards that are down.
            shared = covered(own.since, own.until, overlapping)
        alone = own.length - shared
        if own.shard != WHOLE and not is_cut_off:  # One client asks one shard rarely, so this may be one slow request.
            return alone >= very_long
        # A client's retries may outlast the service's outage, but hardly by more than the outage itself.
        return alone >= very_long or (alone >= LONG * self._slow_threshold and alone > shared)


def _confirms(gap: Interval, wait: Interval) -> bool:
    return gap.meets(wait.since, wait.until) and gap.shard in (WHOLE, wait.shard) and gap.is_read == wait.is_read


def _while_met(beyond: Sequence[Interval], met: Sequence[Interval]) -> list[Interval]:
    """The times in which shards were out of reach, from the first to the last outage that requests met in them."""
    by_time: dict[tuple[int, int], list[Interval]] = {}
    for interval in beyond:
        by_time.setdefault((interval.since, interval.until), []).append(interval)
    found: list[Interval] = []
    for (since, until), alike in by_time.items():
        parts = {interval.part for interval in alike}
        if own := within((outage for outage in met if outage.part in parts), since, until):
            first = min(outage.since for outage in own)
            last = max(own, key=lambda outage: outage.until)
            is_open = last.is_open and alike[0].is_open
            found += (replace(interval, since=first, until=last.until, is_open=is_open) for interval in alike)
    return found


def _wholly_covered(own: Interval, service: Sequence[Interval]) -> int:
    """How much of a client's outage lies in times in which all shards were down."""
    alike = within((outage for outage in service if outage.is_read == own.is_read), own.since, own.until)
    return sum(extent.until - extent.since for extent in extents(alike, kinds=1) if extent.is_whole)


def _evidence(interval: Interval) -> tuple[bool, int]:
    """Of two intervals that become one, the one that was seen decides. Otherwise a seen outage would go untold."""
    return not interval.is_presumed, len(interval.witnessed)


def _order(interval: Interval) -> tuple[int, bool, str]:
    return interval.since, interval.is_read, interval.shard

"""Keeps every request of a run that has an end, for its pictures, and adds what only its checkers know."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import chain
from typing import Any, NamedTuple

from msgspec.structs import replace

from nodes.observation import Observation
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.figures.explanation import periods_in
from playground.figures.intervals import Interval, covered, joined, times_of
from playground.figures.meter import ServiceMeter
from playground.figures.record import ServiceFigures
from playground.figures.requests import Kind, Request
from playground.figures.summary import OutageLog, summary
from playground.session.plugin.checking import Checker, Checking
from playground.status.backlog import LONG_UNREAD, NEVER_READ, READ_TWICE, Misread, Unread, time_behind
from playground.status.patience import LONG
from playground.status.timeline import Leadership


class Experience(NamedTuple):
    """What the clients of one service have got up to some instant. A request that takes `patience` (us) is slow."""

    figures: ServiceFigures
    requests: Sequence[Request]
    """In the order of their beginnings."""
    log: OutageLog
    unread: Sequence[Unread]
    patience: int
    has_read: bool
    stale_at: Sequence[int] = ()
    """The instant of each stale read."""
    elected: Sequence[Leadership] = ()
    """The leaders after the first, in a service whose clients talk to one."""

    @property
    def outages(self) -> Sequence[Interval]:
        return self.log.outages

    @property
    def client_outages(self) -> Mapping[str, Sequence[Interval]]:
        """The own outages of each client that was `cut_off`."""
        return self.log.of_clients

    def summary(self, since: int, until: int) -> ServiceFigures:
        """The figures of a window, with their causes."""
        requests = self._requests_in(since, until)
        slow = sum(each.is_served and each.is_troubled(self.patience) for each in requests)
        errors = Counter(each.error for each in requests if each.error and not each.is_served)
        return replace(
            summary(self.log, since, until, Counter(each.end for each in requests), slow),
            periods=tuple(periods_in(self.log, since, until)),
            longest_wait=max((each.took for each in requests if each.kind is Kind.PLAIN), default=None),
            error=max(errors, key=errors.__getitem__, default=""),
            stale_reads=bisect_left(self.stale_at, until) - bisect_left(self.stale_at, since)
            if self.has_read
            else None,
            title=self.figures.title,
        )

    def _requests_in(self, since: int, until: int) -> list[Request]:
        """The requests that ended or became slow in this window. One may time out much later, after another fault."""
        first = bisect_left(self.requests, since - self.patience, key=lambda each: each.began)
        last = bisect_left(self.requests, until, key=lambda each: each.began)
        near = self.requests[first:last]
        return [each for each in near if since <= min(each.ended, each.began + self.patience) < until]

    def troubled_outside_outages(self, since: int, until: int) -> int:
        """How many requests of this window were slow or not served, and met no time in which anything was down."""
        intervals = chain(self.outages, *self.client_outages.values())
        times = joined(times_of(each for each in intervals if each.overlap(since, until)))
        troubled = (each for each in self._requests_in(since, until) if each.is_troubled(self.patience))
        return sum(not any(time.start <= each.ended and each.began <= time.stop for time in times) for each in troubled)

    def times_behind(self) -> list[Unread]:
        """Each time in which a group left records unread for long, unless their shard was down then."""
        left = sorted((wait for wait in self.unread if wait.length >= LONG_UNREAD), key=lambda wait: -wait.length)
        found = []
        while left:
            whole = time_behind(left[0], left)
            left = [it for it in left if it.group != whole.group or it.until < whole.since or it.since > whole.until]
            down = (each for each in self.outages if each.shard == whole.shard)
            if whole.is_open or whole.length - covered(whole.since, whole.until, down) >= LONG * self.patience:
                found.append(whole)
        return sorted(found, key=lambda wait: wait.since)

    def served_within(self, deadline: int) -> float | None:
        """The share of the requests that were served within this time (us), in percent."""
        decided = [met for request in self.requests if (met := request.meets(deadline)) is not None]
        return 100 * sum(decided) / len(decided) if decided else None


class Measurement:
    """The meter of one service, with a list of its requests. Give `observe` what the meter needs."""

    def __init__(self, meter: ServiceMeter, checkers: Sequence[Checker] = ()) -> None:
        self.meter = meter
        self._counts_stale: Any = next((each for each in checkers if hasattr(each, "stale_reads")), meter)
        self._stale_at: list[int] = []
        self._requests: list[Request] = []
        self._held: Experience | None = None

    def observe(self, seen: Observation) -> None:
        if ended := self.meter.observe(seen):
            self._requests += filter(self.meter.counts, ended)
            self._stale_at += [seen.at] * (self._counts_stale.stale_reads - len(self._stale_at))

    def hold(self, now: int) -> None:
        """Let the `experience` end here. Otherwise the requests after the final healing would flatter the service."""
        self._held = self._until(now)

    def experience(self, now: int) -> Experience:
        return self._held or self._until(now)

    def _until(self, now: int) -> Experience:
        meter = self.meter
        figures = self.meter.figures(now)
        ended = (request for request in self._requests if request.began >= meter.since)
        return Experience(
            figures=figures,
            requests=sorted((*ended, *meter.overdue(now)), key=lambda request: request.began),
            log=meter.log(now),
            unread=meter.backlog.waits(now) if meter.backlog else (),
            patience=meter.patience,
            has_read=meter.has_read,
            stale_at=tuple(self._stale_at),
            elected=meter.later_leaders,
        )

    def with_harm(
        self, experience: Experience, checking: Checking, checkers: Sequence[Checker], checks: Sequence[CheckResult]
    ) -> ServiceFigures:
        """The figures with all lost writes and stale reads so far. A zero needs requests, or reads, to count."""
        lost = checking.lost_writes(checkers, checks)
        stale = self._count_stale(checkers, checks)
        was_asked = experience.figures.longest_wait is not None
        return replace(
            experience.figures,
            lost_writes=lost if lost or was_asked else None,
            stale_reads=stale if stale or experience.has_read else None,
        )

    def _count_stale(self, checkers: Sequence[Checker], checks: Sequence[CheckResult]) -> int | None:
        """A checker with the attribute `stale_reads` knows better than the meter."""
        for checker in checkers:
            if hasattr(checker, "stale_reads"):
                return int(checker.stale_reads)
        if not self.meter.has_written:
            return None
        # The requests reveal only those on keys with plain writes, so finding none proves nothing by itself.
        is_in_doubt = any(check.name == LINEARIZABLE and not check.holds for check in checks)
        if is_in_doubt and not self.meter.stale_reads:
            return None
        return self.meter.stale_reads


def with_misread(figures: ServiceFigures, misread: Sequence[Misread]) -> ServiceFigures:
    """The figures with the records that have not reached a group exactly once."""
    return replace(
        figures,
        never_read=sum(each.count for each in misread if each.kind == NEVER_READ),
        read_twice=sum(each.count for each in misread if each.kind == READ_TWICE),
        misread=tuple(misread),
    )

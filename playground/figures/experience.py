"""Keeps the requests of a run, for its strips and its timeline, and adds what only its checkers know."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace

from nodes.observation import Observation
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.figures.measure.history import HistoryRecorder, RequestHistory
from playground.figures.measure.intervals import Interval, covered
from playground.figures.measure.requests import Kind, Request
from playground.figures.measure.summary import OutageLog, summary
from playground.figures.meter import ServiceMeter
from playground.figures.record import ServiceFigures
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
    history: RequestHistory = RequestHistory()
    client_histories: Mapping[str, RequestHistory] = {}
    """For each client that was `cut_off`."""
    forgotten_until: int = 0
    """The screen keeps only its latest requests. Some that ended before this instant are missing."""

    @property
    def outages(self) -> Sequence[Interval]:
        return self.log.outages

    @property
    def client_outages(self) -> Mapping[str, Sequence[Interval]]:
        """The own outages of each client that was `cut_off`."""
        return self.log.of_clients

    def summary(self, since: int, until: int) -> ServiceFigures:
        """The figures of a window, with their causes."""
        # The screen starts without these modules.
        from playground.figures.explain.lateness import with_slow_shards
        from playground.figures.explain.periods import periods_in

        requests = self._requests_in(since, until)
        slow = sum(each.is_served and each.is_troubled(self.patience) for each in requests)
        errors = Counter(each.error for each in requests if each.error and not each.is_served)
        return replace(
            summary(self.log, since, until, Counter(each.end for each in requests), slow),
            periods=tuple(
                with_slow_shards(each, self.requests, self.log) for each in periods_in(self.log, since, until)
            ),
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

    def times_behind(self) -> list[Unread]:
        """Each time in which a group left records unread for long, unless their shard was down then."""
        return _times_behind(self.unread, self.log)

    def was_asked_in(self, times: Iterable[range]) -> bool:
        """Whether a request was under way in any of these times. That is assumed once some are forgotten."""
        if self.forgotten_until:
            return True
        return any(one.began < time.stop and one.ended > time.start for time in times for one in self.requests)

    def untested(self) -> Experience:
        """A service that nobody has asked under the faults has no figure for outages."""
        figures = replace(
            self.figures,
            longest_outage=None,
            longest_full_outage=None,
            outage=None,
            peak=None,
            wider_outage=None,
            further_outages=(),
            outage_count=None,
            total_outage=None,
        )
        return self._replace(figures=figures)

    def served_within(self, deadline: int) -> float | None:
        """The share of the requests that were served within this time (us), in percent."""
        decided = [met for request in self.requests if (met := request.meets(deadline)) is not None]
        return 100 * sum(decided) / len(decided) if decided else None


def _times_behind(unread: Sequence[Unread], log: OutageLog) -> list[Unread]:
    left = sorted((wait for wait in unread if wait.length >= LONG_UNREAD), key=lambda wait: -wait.length)
    found = []
    while left:
        whole = time_behind(left[0], left)
        left = [it for it in left if it.group != whole.group or it.until < whole.since or it.since > whole.until]
        down = (each for each in log.outages if each.shard == whole.shard)
        if whole.is_open or whole.length - covered(whole.since, whole.until, down) >= LONG * log.witness.patience:
            found.append(whole)
    return sorted(found, key=lambda wait: wait.since)


class Measurement:
    """The meter of one service, with its requests, or the `most` recent ones. Give `observe` what the meter needs.

    One of the `checkers` that has the attribute `stale_reads` knows them better than the meter.
    """

    def __init__(self, meter: ServiceMeter, checkers: Sequence[object] = (), most: int | None = None) -> None:
        self.meter = meter
        self._counts_stale: Any = next((each for each in checkers if hasattr(each, "stale_reads")), meter)
        self._stale = 0
        self._stale_at: deque[int] = deque(maxlen=most)
        self._requests: deque[Request] = deque(maxlen=most)
        self._held: Experience | None = None
        self._start_with_meter()

    def _start_with_meter(self) -> None:
        self._since = self.meter.since
        self._requests.clear()
        self._past = HistoryRecorder(self.meter.patience)
        self._past_by_client: dict[str, HistoryRecorder] = {}

    def observe(self, seen: Observation) -> None:
        self.take(seen)

    def take(self, seen: Observation) -> Sequence[Request]:
        """Observe, and return the requests that have ended."""
        ended = self.meter.observe(seen)
        if self.meter.since != self._since:
            self._start_with_meter()
        if ended:
            for request in filter(self.meter.counts, ended):
                self._keep(request)
            self._stale_at.extend([seen.at] * (self._counts_stale.stale_reads - self._stale))
            self._stale = self._counts_stale.stale_reads
        return ended

    def _keep(self, request: Request) -> None:
        if request.began < self._since:
            return
        self._requests.append(request)
        self._past.add(request)
        if request.client not in self._past_by_client:
            self._past_by_client[request.client] = HistoryRecorder(self.meter.patience)
        self._past_by_client[request.client].add(request)

    def history(self, now: int) -> RequestHistory:
        """The strip of the service. Without the rest of the `experience`, it is cheap enough for a frame."""
        return self._history(self.meter.log(now))

    def _history(self, log: OutageLog) -> RequestHistory:
        meter = self.meter
        now = log.until
        history = self._past.history(log, meter.overdue(now))
        waits = (*_times_behind(meter.backlog.waits(now), log), *meter.held_back(now)) if meter.backlog else ()
        stopped = ((each.since, each.until) for each in meter.further_stoppages(log))
        return replace(
            history,
            unread=tuple((wait.since, wait.until) for wait in waits),
            partly_down=(*history.partly_down, *stopped),
        )

    def _history_of(self, client: str, log: OutageLog) -> RequestHistory:
        overdue = [request for request in self.meter.overdue(log.until) if request.client == client]
        past = self._past_by_client.get(client) or HistoryRecorder(self.meter.patience)
        return past.history(log, overdue).with_outages(log.of_clients[client], log)

    def hold(self, now: int) -> None:
        """Let the `experience` end here. Otherwise the requests after the final healing would flatter the service."""
        self._held = self._until(now)

    def experience(self, now: int) -> Experience:
        return self._held or self._until(now)

    def _until(self, now: int) -> Experience:
        meter = self.meter
        figures = self.meter.figures(now)
        log = meter.final_log(now)
        is_full = len(self._requests) == self._requests.maxlen
        return Experience(
            figures=figures,
            requests=sorted((*self._requests, *meter.overdue(now)), key=lambda request: request.began),
            log=log,
            unread=meter.backlog.waits(now) if meter.backlog else (),
            patience=meter.patience,
            has_read=meter.has_read,
            stale_at=tuple(self._stale_at),
            elected=meter.later_leaders,
            history=self._history(log),
            client_histories={client: self._history_of(client, log) for client in log.of_clients},
            forgotten_until=self._requests[0].ended if is_full else 0,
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

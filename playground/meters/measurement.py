"""Keeps the individual requests of one service, and makes its `Experience` from them. Times are microseconds.

A `ServiceMeter` keeps only totals. A `Measurement` wraps one, and also keeps each request that has ended.
`Measurement.with_harm` adds the metrics that only the checkers know, such as lost writes.
"""

from bisect import bisect_right
from collections import deque
from collections.abc import Iterable, Sequence
from itertools import takewhile
from typing import Any

from msgspec.structs import replace

from nodes.observation import Observation
from playground.checks import LINEARIZABLE, CheckResult
from playground.health import Unread
from playground.meters.group_meter import GroupMeter
from playground.meters.meter import ServiceMeter
from playground.record import (
    PAUSE,
    End,
    Experience,
    Kind,
    OutageLog,
    Request,
    RequestHistory,
    ServiceFigures,
    Spans,
    joined,
    log_of,
    shards_by_client,
    spans_of,
    topic_figures,
    unexplained_lags,
    with_losses_by_topic,
)
from playground.system_api import Checker, Checking


def _stale_read_counter(checkers: Sequence[object], meter: ServiceMeter) -> Any:
    """Return the object whose `stale_reads` to trust: the first checker that counts them, or else the meter."""
    for checker in checkers:
        if hasattr(checker, "stale_reads"):
            return checker
    return meter


class Measurement:
    """Wraps the meter of one service, and keeps its requests: all of them, or the `most` recent ones.

    Give `observe` the observations that the meter needs. If one of the `checkers` has the attribute `stale_reads`, its
    count is used instead of the meter's.
    """

    def __init__(
        self,
        meter: ServiceMeter,
        checkers: Sequence[object] = (),
        most: int | None = None,
        groups: GroupMeter | None = None,
    ) -> None:
        self.meter = meter
        self._requests: deque[Request] = deque(maxlen=most)
        self._stale_counter = _stale_read_counter(checkers, meter)
        self._stale_reads_seen = 0
        self._stale_at: deque[int] = deque(maxlen=most)
        self._stale_clients: deque[str] = deque(maxlen=most)
        self._groups = groups
        self._held: Experience | None = None
        """The snapshot that `hold` has taken."""
        self._stale_reads_when_held: int | None = None
        self._reset()

    def _reset(self) -> None:
        """Forget all requests, and start at the same instant as the meter."""
        self._since = self.meter.since
        self._requests.clear()
        self._recorder = HistoryRecorder(self.meter.slow_threshold)
        self._client_recorders: dict[str, HistoryRecorder] = {}

    # ------------------------------------------------------------ observing the run

    def observe(self, seen: Observation) -> Sequence[Request]:
        """Record one observation, and return the requests that have ended with it."""
        ended = self.meter.observe(seen)
        if self.meter.since != self._since:  # The meter has dropped the service's startup from its figures.
            self._reset()
        if not ended:
            return ended

        for request in ended:
            if self.meter.counts(request):
                self._keep(request)

        stale_reads = self._stale_counter.stale_reads
        newly_stale = stale_reads - self._stale_reads_seen
        self._stale_at.extend([seen.at] * newly_stale)
        self._stale_clients.extend([ended[-1].client] * newly_stale)
        self._stale_reads_seen = stale_reads
        return ended

    def _keep(self, request: Request) -> None:
        if request.began < self._since:
            return
        self._requests.append(request)
        self._recorder.add(request)
        if request.client not in self._client_recorders:
            self._client_recorders[request.client] = HistoryRecorder(self.meter.slow_threshold)
        self._client_recorders[request.client].add(request)

    # ------------------------------------------------------------ snapshots

    @property
    def request_count(self) -> int:
        """The number of requests that are kept."""
        return len(self._requests)

    def hold(self, now: int) -> None:
        """Freeze the `experience` here. Otherwise the requests after the final healing would flatter the service."""
        self._held = self._snapshot(now)
        self._stale_reads_when_held = self._stale_counter.stale_reads

    def experience(self, now: int) -> Experience:
        """Return what the clients have seen until `now`, or until `hold` was called."""
        if self._held is not None:
            return self._held
        return self._snapshot(now)

    def recent_experience(self, now: int, since: int) -> Experience:
        """Return only what the steps from the instant `since` on need. Its cost does not grow with the run."""
        log = self.meter.final_log(now, since)
        # An outage can have started before the step that triggered it, and needs all its requests.
        since = min([since, *(outage.since for outage in log.outages)])
        recent = takewhile(lambda request: request.ended >= since, reversed(self._requests))
        return self._without_strips(self.meter.recent_figures(log), log, reversed(list(recent)))

    def _snapshot(self, now: int) -> Experience:
        log = self.meter.final_log(now)
        experience = self._without_strips(self.meter.figures(now), log, self._requests)
        used = shards_by_client(log, experience.requests) if log.of_clients else {}
        return experience._replace(
            figures=replace(experience.figures, topics=topic_figures(log, experience.requests)),
            history=self._service_history(log),
            client_histories={client: self._client_history(client, log, used.get(client)) for client in log.of_clients},
        )

    def _without_strips(self, figures: ServiceFigures, log: OutageLog, ended: Iterable[Request]) -> Experience:
        meter = self.meter
        now = log.until
        requests = sorted((*ended, *meter.overdue(now)), key=lambda request: request.began)
        unread = meter.backlog.waits(now) if meter.backlog else ()
        is_full = len(self._requests) == self._requests.maxlen
        forgotten_until = self._requests[0].ended if is_full else 0
        load = meter.load_log(now)
        if load and not (figures.shows_load or load.of_servers):
            load = None

        return Experience(
            figures=figures,
            requests=requests,
            log=log,
            unread=unread,
            slow_threshold=meter.slow_threshold,
            has_read=meter.has_read,
            stale_at=tuple(self._stale_at),
            elected=meter.later_leaders,
            forgotten_until=forgotten_until,
            load=load,
            stale_clients=tuple(self._stale_clients),
            groups=self._groups.histories(meter.backlog) if self._groups else (),
        )

    def history(self, now: int) -> RequestHistory:
        """Return the service's strip alone. Unlike the whole `experience`, it is cheap enough for every frame."""
        return self._service_history(self.meter.log(now, with_clients=False))

    def _service_history(self, log: OutageLog) -> RequestHistory:
        """Return the service's strip, with the periods in which consumers lagged or some work had stopped."""
        meter = self.meter
        now = log.until
        history = self._recorder.history(log, meter.overdue(now))

        waits: list[Unread] = []
        if meter.backlog:
            waits += unexplained_lags(meter.backlog.waits(now), log)
            waits += meter.held_back(now)
        unread = tuple((wait.since, wait.until) for wait in waits)
        stopped = [
            (unavailability.since, unavailability.until) for unavailability in meter.further_unavailabilities(log)
        ]
        return replace(history, unread=unread, partly_down=(*history.partly_down, *stopped))

    def _client_history(self, client: str, log: OutageLog, shards: set[str] | None) -> RequestHistory:
        """Return one client's strip, with its own outages. If it uses only some `shards`, it omits the others'."""
        overdue = [request for request in self.meter.overdue(log.until) if request.client == client]
        recorder = self._client_recorders.get(client)
        if recorder is None:  # None of its requests has ended yet.
            recorder = HistoryRecorder(self.meter.slow_threshold)
        history = recorder.history(log_of(shards, log) if shards else log, overdue)
        return history.with_outages(log.of_clients[client], log.as_seen_by(client))

    # ------------------------------------------------------------ what the checkers add

    def with_harm(
        self, experience: Experience, checking: Checking, checkers: Sequence[Checker], checks: Sequence[CheckResult]
    ) -> ServiceFigures:
        """Return the figures of the `experience` with the lost writes and stale reads found so far.

        Zero lost writes means nothing without requests, and zero stale reads nothing without reads. Such a zero
        becomes None, "not measured".
        """
        lost_writes = checking.lost_writes(checkers, checks)
        was_asked = experience.figures.longest_wait is not None
        if not lost_writes and not was_asked:
            lost_writes = None

        stale_reads = self._count_stale_reads(checkers, checks)
        if not stale_reads and not experience.has_read:
            stale_reads = None

        figures = replace(experience.figures, lost_writes=lost_writes, stale_reads=stale_reads)
        return with_losses_by_topic(figures, experience.requests, checks)

    def _count_stale_reads(self, checkers: Sequence[Checker], checks: Sequence[CheckResult]) -> int | None:
        """Count the stale reads up to `hold`, by a checker if one counts them; None if that cannot be known."""
        counter = _stale_read_counter(checkers, self.meter)
        stale_reads: int = counter.stale_reads
        if self._stale_reads_when_held is not None:
            stale_reads = self._stale_reads_when_held
        if counter is not self.meter:
            return stale_reads
        if not self.meter.has_written:
            return None

        # The meter sees stale reads only on keys with plain writes, so finding none proves nothing by itself.
        is_in_doubt = any(check.name == LINEARIZABLE and not check.holds for check in checks)
        if is_in_doubt and not stale_reads:
            return None
        return stale_reads


class SendTimes(Spans):
    """Instants that can be added in any order, because requests do not end in the order in which they were sent."""

    def insert(self, at: int) -> None:
        """Add one instant."""
        place = bisect_right(self.all, at, key=lambda span: span[0])
        later = self.all[place:]
        del self.all[place:]
        self.add(at, max(at, self.all[-1][1]) if self.all else at)
        for span in later:
            self.add(*span)


class HistoryRecorder:
    """Notes when requests were served, and when those were sent that took the time `slow_threshold` or failed."""

    def __init__(self, slow_threshold: int) -> None:
        self._slow_threshold = slow_threshold
        self._served = Spans(PAUSE)
        self._troubled = SendTimes(slow_threshold)
        self._failed = SendTimes(slow_threshold)
        self._stalls = Spans(gap=1)

    def add(self, request: Request) -> None:
        """Take a request that has just ended."""
        began = request.began if request.kind is Kind.PLAIN else request.ended
        if request.is_troubled(self._slow_threshold):
            self._troubled.insert(began)
            if request.is_served and self._has_stalled(began, request.ended):
                self._stalls.add(began, request.ended)
        else:
            self._served.add(began, request.ended)
        if request.end is End.FAILED or request.end is End.UNKNOWN:
            self._failed.insert(began)

    def _has_stalled(self, since: int, until: int) -> bool:
        """Return whether nothing was served in this time, apart from the requests that were in flight at its start."""
        last_served_at = self._served.all[-1][1] if self._served.all else 0
        return last_served_at < min(since + self._slow_threshold, until - self._slow_threshold)

    def history(self, log: OutageLog, overdue: Sequence[Request]) -> RequestHistory:
        """The history with the service's outages, and with the `overdue` requests as slow ones."""
        sent = (range(request.began, request.began) for request in overdue)
        waiting = spans_of(joined(sent, pause=self._slow_threshold))
        history = RequestHistory(
            log.until,
            served=tuple(self._served.all),
            troubled=(*self._troubled.all, *waiting),
            failed=tuple(self._failed.all),
            slow_threshold=self._slow_threshold,
            stalls=tuple(self._stalls.all),
        )
        return history.with_outages([*log.outages, *log.unasked], log)

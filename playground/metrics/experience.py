"""Keeps the individual requests of a run, so that reports and the screen can look at any part of it.

A `ServiceMeter` keeps only totals. A `Measurement` wraps one, and also keeps each request that has ended. On demand it
makes an `Experience`: a snapshot of all that the clients have seen, from which a report draws its timeline and its
*strips*, the bars that show requests and outages over time. A `RequestHistory` holds the data of one strip. Last,
`Measurement.with_harm` adds the figures that only the checkers know, such as lost writes. Times are microseconds.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Iterable, Mapping, Sequence
from itertools import takewhile
from typing import Any, NamedTuple

from msgspec.structs import replace

from nodes.observation import Observation
from playground.checks.verdict import LINEARIZABLE, CheckResult
from playground.health.backlog import LONG_UNREAD, Unread, time_behind
from playground.health.group_history import GroupHistory
from playground.health.slow_threshold import LONG
from playground.health.timeline import Leadership
from playground.metrics import topics
from playground.metrics.group_meter import GroupMeter
from playground.metrics.measure.history import HistoryRecorder, RequestHistory
from playground.metrics.measure.intervals import Interval, covered
from playground.metrics.measure.load import LoadLog
from playground.metrics.measure.requests import Kind, Request
from playground.metrics.measure.summary import OutageLog, summary
from playground.metrics.meter import ServiceMeter
from playground.metrics.record import ServiceFigures
from playground.system_api.checking import Checker, Checking


class Experience(NamedTuple):
    """A snapshot of the requests, outages and figures of one service, as its clients saw them."""

    figures: ServiceFigures
    requests: Sequence[Request]
    """In the order of their beginnings."""
    log: OutageLog
    unread: Sequence[Unread]
    """The periods in which consumer groups left records unread."""
    slow_threshold: int
    """A request that takes this long is slow."""
    has_read: bool
    """Whether any read has succeeded. Until then, a count of stale reads would say nothing."""
    stale_at: Sequence[int] = ()
    """The instant of each stale read."""
    elected: Sequence[Leadership] = ()
    """The leaders after the first, in a service whose clients talk to one."""
    history: RequestHistory = RequestHistory()
    """The strip of the whole service."""
    client_histories: Mapping[str, RequestHistory] = {}
    """The strip of each client that had outages of its own (`figures.cut_off`)."""
    forgotten_until: int = 0
    """The screen keeps only its latest requests. Some that ended before this instant are missing."""
    load: LoadLog | None = None
    """The load over time, if a report shows it: with a capacity, or after an overload."""
    stale_clients: Sequence[str] = ()
    """The client of each stale read."""
    groups: Sequence[GroupHistory] = ()
    """The history of each consumer group."""

    @property
    def outages(self) -> Sequence[Interval]:
        """The intervals in which the service, or a shard of it, was down."""
        return self.log.outages

    @property
    def client_outages(self) -> Mapping[str, Sequence[Interval]]:
        """By client: the outages that it did not share with the service. Only clients that had any are listed."""
        return self.log.of_clients

    def summary(self, since: int, until: int, counted_in: range | None = None) -> ServiceFigures:
        """Return the figures of a window of time, with the causes of its outages.

        Requests and stale reads can be `counted_in` another window.
        """
        # Imported late, so that the screen starts without these modules.
        from playground.metrics.explain.lateness import with_slow_shards
        from playground.metrics.explain.periods import periods_in

        if counted_in is None:
            counted_in = range(since, until)
        requests = self._requests_in(counted_in.start, counted_in.stop)
        ends = Counter(request.end for request in requests)
        slow = sum(request.is_served and request.is_troubled(self.slow_threshold) for request in requests)
        errors = Counter(request.error for request in requests if request.error and not request.is_served)
        plain_waits = [request.took for request in requests if request.kind is Kind.PLAIN]

        stale_reads = None
        if self.has_read:
            stale_reads = bisect_left(self.stale_at, counted_in.stop) - bisect_left(self.stale_at, counted_in.start)

        figures = summary(self.log, since, until, ends, slow)
        periods = periods_in(self.log, since, until)
        return replace(
            figures,
            periods=tuple(with_slow_shards(period, self.requests, self.log) for period in periods),
            longest_wait=max(plain_waits, default=None),
            error=max(errors, key=errors.__getitem__, default=""),
            stale_reads=stale_reads,
            title=self.figures.title,
        )

    def of_topic(self, topic: str) -> Experience | None:
        """Return only the requests and outages of one topic; None if the service has had no such topic."""
        from playground.metrics.explain.periods import gravest_periods  # The screen starts without this module.

        shards = topics.shards_by_topic(self.log).get(topic)
        if shards is None:
            return None
        requests = topics.requests_to(topic, shards, self.requests)
        log = topics.log_of(shards, self.log)
        figures = replace(topics.figures_of(log, requests), periods=gravest_periods(log))
        return Experience(figures, requests, log, (), self.slow_threshold, has_read=False)

    def _requests_in(self, since: int, until: int) -> list[Request]:
        """Return the requests that ended or became slow in this window.

        A slow request is not placed by its end, because it may time out much later, after another fault.
        """
        first = bisect_left(self.requests, since - self.slow_threshold, key=lambda request: request.began)
        last = bisect_left(self.requests, until, key=lambda request: request.began)

        inside = []
        for request in self.requests[first:last]:
            counts_at = min(request.ended, request.began + self.slow_threshold)
            if since <= counts_at < until:
                inside.append(request)
        return inside

    def times_behind(self) -> list[Unread]:
        """Return the periods in which a consumer group lagged for long, unless an outage of its shard explains it."""
        return _times_behind(self.unread, self.log)

    def was_asked_in(self, times: Iterable[range]) -> bool:
        """Return whether a request was open in any of these periods. Once some are forgotten, assume that one was."""
        if self.forgotten_until:
            return True
        for period in times:
            if any(request.began < period.stop and request.ended > period.start for request in self.requests):
                return True
        return False

    def untested(self) -> Experience:
        """Return a copy without outage figures, for a service that got no request during the faults.

        Idle topics keep theirs, which come from the state of the servers.
        """
        traffic = self.log.context.traffic
        idle_topics = {name: topic for name, topic in self.figures.topics.items() if traffic.is_idle(topic.shards[0])}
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
            topics=idle_topics,
        )
        return self._replace(figures=figures)

    def served_within(self, deadline: int) -> float | None:
        """Return the percentage of requests served within the `deadline`; None if none has met or missed it."""
        verdicts = (request.meets(deadline) for request in self.requests)
        decided = [is_met for is_met in verdicts if is_met is not None]
        if not decided:
            return None
        return 100 * sum(decided) / len(decided)


def experience_of_topic(experiences: Mapping[str, Experience], name: str) -> tuple[str, Experience] | None:
    """Return the first service that has the topic `name`, and the topic's part of it. A service's name comes first."""
    for service, experience in experiences.items() if name not in experiences else ():
        if own := experience.of_topic(name):
            return service, own
    return None


def _times_behind(unread: Sequence[Unread], log: OutageLog) -> list[Unread]:
    """Merge adjoining long waits of each group into periods, and keep those that no outage of the shard explains."""
    remaining = [wait for wait in unread if wait.length >= LONG_UNREAD]
    remaining.sort(key=lambda wait: -wait.length)

    periods = []
    while remaining:
        period = time_behind(remaining[0], remaining)
        remaining = [wait for wait in remaining if not _overlaps(wait, period)]

        shard_outages = (outage for outage in log.outages if outage.shard == period.shard)
        unexplained = period.length - covered(period.since, period.until, shard_outages)
        is_worth_telling = unexplained >= LONG * log.context.slow_threshold
        if period.is_open or is_worth_telling:
            periods.append(period)
    return sorted(periods, key=lambda period: period.since)


def _overlaps(wait: Unread, period: Unread) -> bool:
    return wait.group == period.group and wait.until >= period.since and wait.since <= period.until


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

    def hold(self, now: int) -> None:
        """Freeze the `experience` here. Otherwise the requests after the final healing would flatter the service."""
        self._held = self._snapshot(now)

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
        used = topics.shards_by_client(log, experience.requests) if log.of_clients else {}
        return experience._replace(
            figures=replace(experience.figures, topics=topics.topic_figures(log, experience.requests)),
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
            waits += _times_behind(meter.backlog.waits(now), log)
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
        history = recorder.history(topics.log_of(shards, log) if shards else log, overdue)
        return history.with_outages(log.of_clients[client], log)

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
        return topics.with_losses_by_topic(figures, experience.requests, checks)

    def _count_stale_reads(self, checkers: Sequence[Checker], checks: Sequence[CheckResult]) -> int | None:
        """Return the number of stale reads, from a checker if one counts them; None if it cannot be known."""
        counter = _stale_read_counter(checkers, self.meter)
        if counter is not self.meter:
            return int(counter.stale_reads)
        if not self.meter.has_written:
            return None

        # The meter sees stale reads only on keys with plain writes, so finding none proves nothing by itself.
        is_in_doubt = any(check.name == LINEARIZABLE and not check.holds for check in checks)
        stale_reads: int = self.meter.stale_reads
        if is_in_doubt and not stale_reads:
            return None
        return stale_reads

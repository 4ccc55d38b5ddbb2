"""The individual requests and outages of one service, so that a view can summarize any part of a run.

A report draws its timeline from an `Experience`, and its *strips*, the bars that show requests and outages over time.
Times are microseconds.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.health import LONG, LONG_UNREAD, GroupHistory, Leadership, Unread, time_behind
from playground.record import topics
from playground.record.figures import ServiceFigures
from playground.record.measured.history import RequestHistory
from playground.record.measured.intervals import Interval, covered
from playground.record.measured.load import LoadLog
from playground.record.measured.requests import Request
from playground.record.measured.summary import OutageLog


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

    def of_topic(self, topic: str) -> Experience | None:
        """Return only the requests and outages of one topic; None if the service has had no such topic."""
        from playground.record.explain.periods import gravest_periods  # The screen starts without this module.

        shards = topics.shards_by_topic(self.log).get(topic)
        if shards is None:
            return None
        requests = topics.requests_to(topic, shards, self.requests)
        log = topics.log_of(shards, self.log)
        figures = replace(topics.figures_of(log, requests), periods=gravest_periods(log))
        return Experience(figures, requests, log, (), self.slow_threshold, has_read=False)

    def times_behind(self) -> list[Unread]:
        """Return the periods in which a consumer group lagged for long, unless an outage of its shard explains it."""
        return unexplained_lags(self.unread, self.log)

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


def unexplained_lags(unread: Sequence[Unread], log: OutageLog) -> list[Unread]:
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

"""Describes the incidents of one service in a few sentences, for the headline of a report.

The sentences read only the record of incidents and the requests, and not the steps of the script.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from algorithms.machine import counted
from playground.io import visible
from playground.record.figures import WHOLLY, Period, ServiceFigures
from playground.record.incidents.degradations import LONGEST_PAUSE
from playground.record.incidents.latency import MIN_REQUESTS_FOR_MEDIAN, LatencyRise
from playground.record.incidents.ranking import Impact
from playground.record.incidents.record import Incident, worst_first
from playground.record.measured.intervals import joined
from playground.record.measured.requests import DEADLINE, Kind, Request
from playground.record.measured.service_context import MANY
from playground.record.overview import Overview
from playground.record.request_stats import fail_differently
from playground.record.words.labels import AT_LEAST, percent_text, value_of
from playground.record.words.outages import instant, time_of_ended
from playground.record.words.sentences import what_stopped
from playground.text import at_least, capitalized, in_tenths, join_with_and, lasting, listed, with_capital_article

MAX_NAMED_CLIENTS = 3
MIN_TOTAL_RATIO = 1.05
"""The total duration of the outages is reported if it is at least this many times that of the worst one."""
MOST_TOPICS = 4
"""The number of topics that one sentence names."""


class ServiceImpact:
    """What the clients of one service experienced. In a run with faults, that excludes the cluster's start."""

    def __init__(self, overview: Overview, service: str, rises: Sequence[LatencyRise]) -> None:
        self.title = overview.title_of(service)
        self._figures = overview.figures[service]
        self._experience = overview.experiences[service]
        self._record = overview.incidents[service]
        self._rises = rises

        self._incidents = [it for it in self._record.all if not (it.is_startup and overview.faults)]
        outages = worst_first([incident for incident in self._incidents if incident.is_outage])
        self._of_service = [outage for outage in outages if not outage.period.client]
        self._of_clients = [outage for outage in outages if outage.period.client]
        totals = self._record.total_outages if self._of_service else ()
        self._total_outage = max(totals, key=lambda period: period.longest, default=None)

    @property
    def impact(self) -> Impact:
        """The service's impact, by which the paragraphs of a headline are ordered."""
        figures = self._figures
        return self._record.impact._replace(
            lost_writes=(figures.lost_writes or 0) + (figures.never_read or 0),
            overloaded_for=figures.overloaded_for or 0,
            lag=figures.unread_for or 0,
        )

    @property
    def is_affected(self) -> bool:
        """Whether there was an outage, a failed or slow request, or a rise in latency."""
        return bool(self._incidents or self._rises)

    @property
    def had_slow_start(self) -> bool:
        """Whether some requests were slow while the cluster was starting."""
        return len(self._incidents) < len(self._record.all)

    @property
    def states_what_lasts(self) -> bool:
        """Whether the `text` names all that is still down at the end."""
        if self._total_outage is not None and self._total_outage.lasts:
            return True
        ongoing = [outage for outage in (*self._of_service, *self._of_clients) if outage.period.lasts]
        return bool(ongoing) and ongoing == self._of_service[:1]

    @property
    def is_due_to_overload(self) -> bool:
        """Whether it had an overload, and most of its failed requests, if any, were pending during one."""
        overloads = self._figures.overloads
        failed = [request for incident in self._incidents for request in incident.failed]
        times = (range(request.began, request.ended + 1) for request in failed)
        during = sum(any(overload.within(time) for overload in overloads) for time in times)
        return bool(overloads) and 2 * during >= len(failed)

    def usual_latency(self) -> str:
        """Format the latency of the whole run, as a parenthesis."""
        figures = self._figures
        if figures.latency_p50 is None or figures.requests < MIN_REQUESTS_FOR_MEDIAN:
            return ""
        return f" (p50 {value_of(figures, 'latency_p50')}, p99 {value_of(figures, 'latency_p99')})"

    def text(self) -> str:
        """Describe the outages, the failed requests and the latency."""
        outages = self._outage_clauses()
        failures = self._failure_clause()
        latency = self._latency_clause()
        if not failures and not self._figures.overloads:
            failures = f"No requests failed; {latency}" if latency else "No requests failed"
            latency = ""
        clauses = [*map(with_capital_article, outages), failures, latency and capitalized(latency)]
        return " ".join(f"{clause}." for clause in clauses if clause)

    # ------------------------------------------------------------ outages

    def _outage_clauses(self) -> list[str]:
        clauses = []
        if self._of_service:
            clauses += self._service_outages()
            longest = max(outage.period.longest for outage in self._of_service)
            of_clients = [outage for outage in self._of_clients if outage.period.longest > longest]
        else:
            of_clients = self._of_clients
        if of_clients:
            clauses.append(self._client_outages(of_clients))
        if clauses:
            return clauses

        if blocked := worst_first([incident for incident in self._incidents if incident.work]):
            work = blocked[0].work
            assert work is not None, "Only incidents with blocked work were selected."
            whose = "new clients' " if work.has_fenced_leader else ""
            what = what_stopped(work, self._figures.shard_noun)
            return [f"In {self.title}, {whose}{what} were blocked {_time_of(blocked[0].period, 'were')}"]
        # After a sentence on an overload, "no outage" would sound like good news.
        return [] if self._figures.overloads else [f"{self.title} had no outage"]

    def _service_outages(self) -> list[str]:
        """Describe the worst outage and the longest total outage. That comes first if it covers most of the worst."""
        worst = self._of_service[0].period
        total = self._total_outage
        if total is None:
            return [self._worst_outage()]

        shared = range(max(worst.since, total.since), min(worst.until, total.until))
        if 2 * len(shared) < worst.longest or worst.lasts != total.lasts:
            everything = "Both reads and writes"
            if total.shard_count > 1:
                everything = f"All {counted(total.shard_count, self._figures.shard_noun)}"
            return [self._worst_outage(), f"{everything} were unavailable {_time_of(total, 'were')}"]

        clauses = [f"{self.title} was unavailable {_time_of(total, 'was')}"]
        parts = [outage.period for outage in self._overlapping(total)]
        longest = max(parts, key=lambda part: part.longest)
        if longest.longest > MIN_TOTAL_RATIO * total.longest:
            subject, verb = self._subject(longest)
            clauses.append(f"{subject} {verb} unavailable {_time_of(longest, verb)}")
        clauses[-1] += self._all_outages(longest, len(parts))
        return clauses

    def _overlapping(self, period: Period) -> list[Incident]:
        return [it for it in self._of_service if it.period.since < period.until and period.since < it.period.until]

    def _worst_outage(self) -> str:
        worst = self._of_service[0]
        period = worst.period
        subject, verb = self._subject(period)
        if period.pauses:
            when = f"between {instant(period.since)} and {instant(period.until)}"
            clause = f"{subject} stalled {period.pauses:,} times {when}, for up to {lasting(period.longest)}"
        else:
            clause = f"{subject} {verb} unavailable {_time_of(period, verb)}"

        alongside = self._overlapping(period)
        further = {interval.shard for outage in alongside for interval in outage.intervals}
        further -= {interval.shard for interval in worst.intervals}
        if further:
            intervals = [it for outage in alongside for it in outage.intervals if it.shard in further]
            longest = max(interval.length for interval in intervals)
            time = f" for up to {lasting(longest)}"
            if any(interval.is_open for interval in intervals):
                time = f"{', the worst' if len(further) > 1 else ''} for at least {at_least(longest)}"
            more = counted(len(further), f"more {self._figures.shard_noun}")
            clause += f"; {more} {'was' if len(further) == 1 else 'were'} unavailable{time}"
        return f"{clause}{self._all_outages(period, len(alongside) if further else 1)}"

    def _all_outages(self, longest: Period, named: int) -> str:
        """Format the total of all outages as a parenthesis; empty if the `named` ones, or the `longest`, say enough."""
        times = joined(range(outage.period.since, outage.period.until) for outage in self._of_service)
        total = sum(map(len, times))
        if len(self._of_service) <= named or total <= MIN_TOTAL_RATIO * (longest.until - longest.since):
            return ""
        outages = f"{len(times):,} outages, " if len(times) > 1 else ""
        is_open = any(outage.period.is_open for outage in self._of_service)
        length = f"{AT_LEAST}{at_least(total)}" if is_open else lasting(total)
        return f" ({outages}{length} in total)"

    def _subject(self, period: Period) -> tuple[str, str]:
        """Name what was unavailable, as in "Writes to 4 of Kafka's 6 partitions", and return its verb too."""
        shards = counted(period.shard_count, self._figures.shard_noun)
        count = len(period.shards)
        place = self.title
        if period.shards:
            place = f"{count:,} of {self.title}'s {shards}"
        elif period.shard_count > 1 and not self._is_wholly_down(period):
            count = period.shard_count
            place = f"all {count:,} of {self.title}'s {self._figures.shard_noun}s"
        if not period.is_asked and period.shards and self._figures.shard_noun == "partition":
            names = topics_of(period.shards, self._figures) or visible(listed(period.shards))
            place += f" ({names}, without traffic)"
        elif period.has_all_asked:
            place += " (the others have no traffic)"
        elif names := topics_of(period.shards, self._figures):
            place += f" ({names})"

        if period.only:
            return f"{'Reads from' if period.only == 'reads' else 'Writes to'} {place}", "were"
        return (capitalized(place), "were") if count > 1 else (place, "was")

    def _is_wholly_down(self, period: Period) -> bool:
        """Return whether all shards were down together for nearly all the time of an outage."""
        together = self._experience.log.wholly_down(period.since, period.until)
        return sum(map(len, together)) >= WHOLLY * period.longest

    def _client_outages(self, outages: Sequence[Incident]) -> str:
        """Describe the longest outage of each client that fared worse than the others."""
        by_client: dict[str, Period] = {}
        for outage in sorted(outages, key=lambda outage: outage.period.longest, reverse=True):
            by_client.setdefault(outage.period.client, outage.period)

        periods = list(by_client.values())
        extent = "partly " if any(period.shards or period.only for period in periods) else ""
        if len(periods) > MAX_NAMED_CLIENTS:
            whom = f"to {len(periods):,} clients for up to {lasting(periods[0].longest)}"
        else:
            whom = join_with_and([f"to {period.client} for {_longest(period)}" for period in periods])
        return f"{self.title} was {extent}unavailable {whom}"

    # ------------------------------------------------------------ requests

    def _failure_clause(self) -> str:
        """Count the requests that did not succeed, and give the time in which most of the failed ones were sent."""
        figures = self._figures
        failed = [request for incident in self._record.all for request in incident.failed]
        pending = self._overdue_requests()
        requests = counted(figures.requests, "request")
        still_pending = f"{'was' if pending == 1 else 'were'} still pending at the end"
        if not failed:
            return f"{pending:,} of {requests} {still_pending}" if pending else ""

        # The sentence on an overload has the total.
        has_total = self.is_due_to_overload
        clause = "The failed requests" if has_total else f"{figures.failed:,} of {requests} failed"
        count, window = self._failure_window(failed)
        if has_total:
            clause = f"{clause} were {window}" if count == len(failed) else f"{count:,} of those were {window}"
        elif count == len(failed):
            clause += f", {'all ' if count > 1 else ''}{window}"
        else:
            clause += f", {count:,} of them {window}"
        return f"{clause}; {pending:,} {still_pending}" if pending else clause

    def _failure_window(self, failed: Sequence[Request]) -> tuple[int, str]:
        """Return the size of the largest burst of failures, and a phrase with its time and its failure rate."""
        bursts = joined((range(request.began, request.began + 1) for request in failed), pause=LONGEST_PAUSE)
        time = max(bursts, key=lambda burst: sum(request.began in burst for request in failed))
        own = [request for request in failed if request.began in time]
        sent = [request for request in self._experience.requests if request.began in time]

        first = instant(time.start)
        last = instant(time.stop - 1)
        phrase = f"sent at {first}" if first == last else f"sent between {first} and {last}"
        if rates := _rates_by_client(own, sent):
            phrase += f" ({rates} requests in that time)"
        elif MANY <= len(sent) < self._figures.requests:
            phrase += f" ({percent_text(len(own), len(sent))} of the requests in that time)"
        return len(own), phrase

    def _overdue_requests(self) -> int:
        """Count the pending requests, unless they have only just been sent."""
        has_long_wait = any(request.took >= DEADLINE for incident in self._incidents for request in incident.pending)
        is_down = any(incident.is_outage and incident.period.lasts for incident in self._incidents)
        return self._figures.waiting if has_long_wait or is_down else 0

    def _latency_clause(self) -> str:
        """Describe the clearest rise of the median latency, and the slowest request that succeeded."""
        clauses = [_rise_clause(rise) for rise in self._rises[:1]]
        slow = [request for incident in self._incidents for request in incident.slow if request.kind is Kind.PLAIN]
        if slow:
            noun = "slowest request" if clauses or self._figures.overloads else "slowest"
            if self._figures.failed or self._figures.waiting:
                noun = "slowest successful request"
            clauses.append(f"the {noun} took {lasting(max(request.took for request in slow))}")
        return ", and ".join(clauses)


def unaffected_sentences(impacts: Sequence[ServiceImpact], *, with_latency: bool) -> Iterator[str]:
    """Yield one sentence on these services, whose clients had no incident; none if there are none."""
    if impacts:
        titles = join_with_and([impact.title for impact in impacts])
        latency = impacts[0].usual_latency() if with_latency else ""
        when = " after the start" if any(impact.had_slow_start for impact in impacts) else ""
        yield with_capital_article(f"{titles} had no outages and no failed or slow requests{when}{latency}.")


def _rates_by_client(failed: Sequence[Request], sent: Sequence[Request]) -> str:
    """Format the failure rates, as in "40% of app1's and 0% of app2's"; empty unless the clients clearly differ."""
    sent_by = Counter(request.client for request in sent)
    failed_by = Counter(request.client for request in failed)
    clients = sorted(sent_by, key=lambda client: (-failed_by[client] / sent_by[client], client))
    worst = [request for request in sent if request.client == clients[0]]
    others = [request for request in sent if request.client != clients[0]]
    if len(clients) > MAX_NAMED_CLIENTS or not fail_differently(worst, others):
        return ""
    return join_with_and([f"{percent_text(failed_by[client], sent_by[client])} of {client}'s" for client in clients])


def _time_of(period: Period, verb: str) -> str:
    if period.lasts:
        return f"from {instant(period.since)}, and {verb} still unavailable at the end"
    return time_of_ended(period)


def _longest(period: Period) -> str:
    if period.is_open:
        return f"at least {at_least(period.longest)}"
    is_uniform = in_tenths(period.shortest) == in_tenths(period.longest)
    return lasting(period.longest) if is_uniform else f"up to {lasting(period.longest)}"


def _rise_clause(rise: LatencyRise) -> str:
    whose = f" of {rise.group}" if rise.group else ""
    start = "" if rise.usual_median is None else f" from {lasting(rise.usual_median)}"
    when = f"after {instant(rise.since)}" if rise.lasts else f"between {instant(rise.since)} and {instant(rise.until)}"
    return f"the median latency{whose} rose{start} to {lasting(rise.median)} {when}"


def topics_of(shards: Collection[str], figures: ServiceFigures) -> str:
    """Divide shards among their topics, as in "4 in clicks and 1 in orders"; empty unless there are several topics."""
    counts = {name: len(set(shards).intersection(topic.shards)) for name, topic in figures.topics.items()}
    hit = {name: count for name, count in counts.items() if count}
    if len(hit) > MOST_TOPICS:
        return f"in {counted(len(hit), 'topic')}"
    if len(hit) == 1:
        return f"in {visible(next(iter(hit)))}"
    return visible(join_with_and([f"{count:,} in {name}" for name, count in hit.items()])) if hit else ""

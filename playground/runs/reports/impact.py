"""Describes the worst impact of a run on the clients of each service, for the headline of its report.

The sentences give times, and name no step: under overlapping faults, a phase shows when something happened, not why.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from algorithms.machine import counted
from playground.figures.measure.intervals import extents, within
from playground.figures.measure.requests import DEADLINE
from playground.figures.record import Period
from playground.figures.request_stats import MIN_LATENCY_RATIO, RequestStats
from playground.figures.words.labels import value_of
from playground.figures.words.outages import instant
from playground.io.wording import join_with_and
from playground.runs.playing.overview import Overview
from playground.runs.reports.phase_table import percent_text
from playground.runs.reports.phases import Phase, PhaseRow, combined_outage
from playground.status.words import at_least, lasting, with_capital_article

MAX_NAMED_CLIENTS = 3
MIN_TOTAL_RATIO = 1.05
"""The total duration of the outages is reported if it is at least this many times the longest one."""


def impact_sentences(overview: Overview, phases: Sequence[Phase]) -> Iterator[str]:
    """Yield the sentences on each affected service, the worst first, and then one on the unaffected services."""
    services = [name for name, figures in overview.figures.items() if figures.requests and name not in overview.idle]
    impacts = [_Impact(overview, service, phases) for service in services]
    impacts.sort(key=lambda impact: impact.severity, reverse=True)

    for impact in impacts:
        if impact.is_affected:
            yield impact.text()
    if unaffected := [impact for impact in impacts if not impact.is_affected]:
        titles = join_with_and([impact.title for impact in unaffected])
        latency = unaffected[0].usual_latency() if len(impacts) == 1 and overview.has_load else ""
        when = " after the start" if any(impact.had_slow_start for impact in unaffected) else ""
        yield with_capital_article(f"{titles} had no outages and no failed or slow requests{when}{latency}.")


class _Impact:
    """What the clients of one service experienced from the first step on, or in all of a run without a baseline."""

    def __init__(self, overview: Overview, service: str, phases: Sequence[Phase]) -> None:
        self.title = overview.title_of(service)
        self._service = service
        self._figures = overview.figures[service]
        self._log = overview.experiences[service].log
        self._run_end = overview.until

        # A cluster that is overloaded from the start has no baseline to compare with.
        starts_overloaded = any(overload.since < phases[0].until for overload in self._figures.overloads)
        self._baseline = phases[0] if len(phases) > 1 and phases[0].is_baseline and not starts_overloaded else None
        self._phases = phases[1:] if self._baseline else phases
        self._rows = [(phase, row) for phase in self._phases for row in phase.rows if row.service == service]
        self._totals = [(phase, row) for phase, row in self._rows if row.is_total]

        # A cluster that is still electing its first leader is not reacting to a step.
        self._first_step_at = self._baseline.until if self._baseline else 0
        periods = [period for period in self._figures.periods if period.until > self._first_step_at]
        self._outages = [period for period in periods if period.is_asked]
        self._unmet_outages = [period for period in periods if not period.is_asked]

    @property
    def is_affected(self) -> bool:
        """Whether there was an outage, a failed or slow request, or a rise in latency."""
        has_outage = bool(self._outages or self._unmet_outages or self._figures.further_stoppages)
        has_failures = bool(self._figures.failed)
        return has_outage or has_failures or not all(row.is_unaffected for _, row in self._rows)

    @property
    def had_slow_start(self) -> bool:
        """Whether some requests were slow before the first step."""
        row = self._baseline.row(self._service) if self._baseline else None
        return row is not None and not row.is_unaffected

    @property
    def severity(self) -> tuple[int, int, int]:
        """A key by which the service with the worst impact is the greatest."""
        longest_outage = max((outage.longest for outage in self._outages), default=0)
        slowest = max((row.requests.latency_max or 0 for _, row in self._totals), default=0)
        return longest_outage, self._figures.failed, slowest

    def usual_latency(self) -> str:
        """Format the latency of the whole run, as a parenthesis."""
        figures = self._figures
        if figures.latency_p50 is None:
            return ""
        return f" (p50 {value_of(figures, 'latency_p50')}, p99 {value_of(figures, 'latency_p99')})"

    def text(self) -> str:
        """Describe the outages, the failed requests and the latency."""
        outages = with_capital_article(self._outage_clause())
        failures = self._failure_clause()
        latency = self._latency_clause()
        if not failures and not self._figures.overloads:
            return f"{outages}; no requests failed, but {latency}." if latency else f"{outages}; no requests failed."

        clauses = [clause[0].upper() + clause[1:] for clause in (failures, latency) if clause]
        return " ".join(f"{sentence}." for sentence in (outages, *clauses))

    # ------------------------------------------------------------ outages

    def _outage_clause(self) -> str:
        of_service = [outage for outage in self._outages if not outage.client]
        of_clients = [outage for outage in self._outages if outage.client and self._singles_out_its_client(outage)]
        longest = max(of_service, key=lambda outage: outage.longest, default=None)
        if longest is None:
            return self._client_outages(of_clients) or self._no_outage_clause()

        # Shards that fail together can return at different times, which puts them into several periods.
        together = [outage for outage in of_service if outage.since < longest.until and longest.since < outage.until]
        clause = f"{self._subject(together)} unavailable for {_length(longest, together)}"
        if (self._figures.total_outage or 0) > MIN_TOTAL_RATIO * longest.longest:
            count = self._figures.outage_count or 0
            outages = f"{count:,} outages, " if count > 1 else ""
            clause += f" ({outages}{value_of(self._figures, 'total_outage')} in total)"
        if widest := self._widest_outage(together):
            clause += f", and {widest}"

        longer = [outage for outage in of_clients if outage.longest > longest.longest]
        if of_client := self._client_outages(longer):
            return f"{of_client}. For all clients, {clause}"
        return clause[0].upper() + clause[1:] if clause.startswith(("reads ", "writes ")) else clause

    def _singles_out_its_client(self, outage: Period) -> bool:
        """Return whether the outage's client fared clearly worse in that phase than some other client.

        If all clients have many slow or failed requests, one of them has a long gap between successes by chance.
        """
        rows = [row for phase, row in self._rows if phase.since <= outage.since < phase.until and not row.kind]
        troubled = {row.client: _troubled_fraction(row.requests) for row in rows if row.client and row.requests.sent}
        own = troubled.pop(outage.client, 1.0)
        return not troubled or 2 * min(troubled.values()) <= own

    def _no_outage_clause(self) -> str:
        if self._outages:
            return f"{self.title} had no cluster-wide outage"
        if self._unmet_outages or self._figures.further_stoppages:
            return f"{self.title} was partly unavailable, but no request encountered that"
        if self._figures.overloads:  # "No outage" would sound like good news.
            return f"{self.title} served some requests throughout"
        return f"{self.title} had no outage"

    def _subject(self, outages: Sequence[Period]) -> str:
        """Name what was unavailable, with its verb, as in "writes to 4 of Kafka's 6 partitions were"."""
        extent = combined_outage(outages)
        place = self.title
        if extent.shards:
            total = max(outage.shard_count for outage in outages)
            place = f"{len(extent.shards):,} of {self.title}'s {counted(total, self._figures.shard_noun)}"
        if extent.only:
            return f"{extent.only} {'from' if extent.only == 'reads' else 'to'} {place} were"
        return f"{place} {'were' if len(extent.shards) > 1 else 'was'}"

    def _widest_outage(self, longest: Sequence[Period]) -> str:
        """Describe the time at which the most was unavailable, if that was more than in the `longest` outage."""
        reported = combined_outage(longest)
        if not reported.shards and not reported.only:
            return ""
        outages = within(self._log.outages, self._first_step_at, self._run_end)
        widths = [extent for extent in extents(outages, self._log.kinds) if extent.is_whole or reported.shards]
        widest = max(((extent.is_whole, extent.shards) for extent in widths), default=(False, 0))
        at_widest = (extent for extent in widths if (extent.is_whole, extent.shards) == widest)
        duration = sum(extent.until - extent.since for extent in at_widest)

        is_whole, shard_count = widest
        if duration < self._log.context.slow_threshold:
            return ""
        if is_whole:
            return f"all of {self.title} was unavailable for {lasting(duration)}"
        if shard_count > len(reported.shards):
            return f"{counted(shard_count, self._figures.shard_noun)} were unavailable together for {lasting(duration)}"
        return ""

    def _client_outages(self, outages: Sequence[Period]) -> str:
        """Describe the longest outage of each client that fared worse than the others; empty if there is none."""
        by_client: dict[str, Period] = {}
        for outage in sorted(outages, key=lambda outage: outage.longest, reverse=True):
            by_client.setdefault(outage.client, outage)
        if not by_client:
            return ""

        worst = next(iter(by_client.values()))
        extent = "partly " if all(outage.shards or outage.only for outage in by_client.values()) else ""
        if len(by_client) > MAX_NAMED_CLIENTS:
            return (
                f"{self.title} was {extent}unavailable to {len(by_client):,} clients for up to {lasting(worst.longest)}"
            )
        parts = [f"to {client} for {_length(outage, [outage])}" for client, outage in by_client.items()]
        return f"{self.title} was {extent}unavailable {join_with_and(parts)}"

    # ------------------------------------------------------------ requests

    def _failure_clause(self) -> str:
        """Count the requests that did not succeed, and give their rate in the worst phase."""
        figures = self._figures
        pending = self._overdue_requests()
        if not figures.failed and not pending:
            return ""

        requests = counted(figures.requests, "request")
        verb = "was" if pending == 1 else "were"
        if not figures.failed:
            clause = f"{pending:,} of {requests} {verb} still pending at the end"
        elif pending:
            clause = f"{figures.failed:,} of {requests} failed, and {pending:,} {verb} still pending at the end"
        else:
            clause = f"{figures.failed:,} of {requests} failed"

        phase, total = max(self._totals, key=lambda pair: pair[1].requests.unserved)
        rates = self._failure_rates(phase, total)
        is_whole_run = len(self._totals) == 1 and self._baseline is None
        if not rates or (is_whole_run and not _parts(phase, self._service)):
            return clause
        verb = "did not succeed" if total.requests.pending else "failed"
        if figures.overloads and not pending:  # The sentence on the overload has the total.
            noun = "" if _parts(phase, self._service) else " of the requests"
            return f"{self._when(phase)}, {rates}{noun} {verb}"
        return f"{clause}; {self._when(phase)}, {rates} {verb}"

    def _overdue_requests(self) -> int:
        """Count the pending requests, unless they have only just been sent, or take no longer than usual."""
        pending = [row.requests for _, row in self._totals if row.requests.pending]
        has_long_wait = any("latency_max" in stats.at_least and _is_long(stats) for stats in pending)
        return self._figures.waiting if has_long_wait or any(outage.lasts for outage in self._outages) else 0

    def _failure_rates(self, phase: Phase, total: PhaseRow) -> str:
        """Format the failure rate in a phase, by client or by kind of request if these differ."""
        if not total.requests.unserved:
            return ""
        parts = [row for row in _parts(phase, self._service) if row.requests.sent]
        if not parts or len(parts) > MAX_NAMED_CLIENTS:
            return percent_text(total.requests.unserved, total.requests.sent)
        parts.sort(key=lambda row: row.requests.unserved / row.requests.sent, reverse=True)
        rates = []
        for row in parts:
            whose = f"{row.client}'s" if row.client else row.kind
            rates.append(f"{percent_text(row.requests.unserved, row.requests.sent)} of {whose}")
        return join_with_and(rates)

    def _latency_clause(self) -> str:
        """Describe the highest median latency if it rose, and the slowest request that succeeded."""
        measured = [(phase, row.requests) for phase, row in self._totals if row.requests.latency_p50 is not None]
        if not measured:
            return ""
        median_phase, median_clause = self._median_rise()
        if self._baseline is None:
            highest = max((stats for _, stats in measured), key=lambda stats: stats.latency_p50 or 0)
            median_clause = f"the median latency {'was' if len(measured) == 1 else 'reached'} {_median(highest)}"

        slowest_phase, slowest = max(measured, key=lambda pair: pair[1].slowest_success or 0)
        if not slowest.slowest_success:
            return median_clause
        noun = "successful request" if any(stats.unserved for _, stats in measured) else "request"
        duration = lasting(slowest.slowest_success)
        if not median_clause:
            return f"the slowest {noun} took {duration}" if any(stats.slow for _, stats in measured) else ""
        if median_phase not in (None, slowest_phase):
            return f"{median_clause}, and the slowest {noun} took {duration} {self._when(slowest_phase)}"
        return f"{median_clause}, and the slowest {noun} took {duration}"

    def _median_rise(self) -> tuple[Phase | None, str]:
        """Return the phase with the highest median latency that clearly exceeds the baseline's, and its clause."""
        slower = [(phase, row) for phase, row in self._rows if row.is_slower and _describes_median(phase, row)]
        if not slower or self._baseline is None:
            return None, ""
        phase, row = max(slower, key=lambda pair: (not pair[1].kind, pair[1].requests.latency_p50 or 0))
        usual = self._baseline.row(self._service, row.client, row.kind)
        if usual is None:  # The baseline had only one client or one kind of request, and so needed no such row.
            usual = self._baseline.row(self._service)
        assert usual is not None, "Every phase has a row for every service."

        # Scripts often set up a slow network with their first step, which is then the reference for the next one.
        previous = [
            before for earlier, before in slower if earlier.until == phase.since and _is_same_group(before, row)
        ]
        reference = previous[0] if previous else usual
        whose = "" if row.is_total else f" of {' '.join(filter(None, (row.client, row.kind)))}"
        rise = f"rose from {_median(reference.requests)} to {_median(row.requests)} {self._when(phase)}"
        baseline = f" (baseline: {_median(usual.requests)})" if previous else ""
        return phase, f"the median latency{whose} {rise}{baseline}"

    def _when(self, phase: Phase) -> str:
        if phase.until >= self._run_end:
            return f"after {instant(phase.since)}"
        return f"between {instant(phase.since)} and {instant(phase.until)}"


def _parts(phase: Phase, service: str) -> list[PhaseRow]:
    """Return the rows of the clients, or else of the kinds of request, if these differ in the phase."""
    return [row for row in phase.rows if row.service == service and row.differs and not (row.client and row.kind)]


def _describes_median(phase: Phase, row: PhaseRow) -> bool:
    """Return whether a row's median is worth reporting: that of all requests, or a clearly higher one of a part."""
    if 2 * row.requests.unserved >= row.requests.sent:  # The median then only shows the timeout.
        return False
    total = phase.row(row.service)
    if row.is_total or total is None:
        return True
    return row.differs and (row.requests.latency_p50 or 0) >= MIN_LATENCY_RATIO * (total.requests.latency_p50 or 0)


def _troubled_fraction(stats: RequestStats) -> float:
    return (stats.unserved + stats.slow) / stats.sent


def _is_same_group(row: PhaseRow, other: PhaseRow) -> bool:
    return (row.client, row.kind) == (other.client, other.kind)


def _median(stats: RequestStats) -> str:
    latency = stats.latency_p50 or 0
    return f"at least {at_least(latency)}" if "latency_p50" in stats.at_least else lasting(latency)


def _is_long(stats: RequestStats) -> bool:
    return (stats.latency_max or 0) >= DEADLINE


def _length(longest: Period, together: Sequence[Period]) -> str:
    if longest.is_open:
        return f"at least {at_least(longest.longest)}"
    text = lasting(longest.longest)
    is_uniform = all(lasting(outage.shortest) == text for outage in together)
    return text if is_uniform else f"up to {text}"

"""Formats the record of a run's incidents as a table, with a row for each outage and degradation."""

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.health import Work, in_words
from playground.io import visible
from playground.record import (
    AT_LEAST,
    MANY,
    NO_CAUSE,
    NOTICEABLE,
    CausePhase,
    FaultSpan,
    Incident,
    IncidentKind,
    Overview,
    Period,
    ServiceFigures,
    format_unavailability,
    instant,
    main_cause,
    main_phases,
    of_period,
    topics_of,
    worst_first,
)
from playground.report.request_notes import error_counts, error_sentence
from playground.text import at_least, capitalized, in_tenths, join_with_and, lasting, listed

MOST_ROWS = 8
"""The most rows in a brief report. It keeps the worst of each service."""
MOST_CAUSES = 2
"""The most causes that a brief report gives for one row. It keeps those that held for longest."""
MOST_FAULTS = 3
MOST_PARTITIONS = 3
"""The most faults, and the most partitions, that a row names."""
MOST_TOTAL_OUTAGES = 3
LONGEST_FAULT = 30
LONGEST_PARTITION = 90
OUTAGE_LEGEND = (
    "A failed request counts under the first outage that it met. A duration that is a range differs between shards. "
    '"Some requests" marks a time in which requests failed or were slow although others were served.'
)
"""Explains the table to a reader who does not know the playground."""


class OutageRow(NamedTuple):
    """The cells of one incident."""

    service: str
    since: str
    until: str
    duration: str
    scope: str
    failed: str
    faults: str
    cause: str


HEADINGS = OutageRow("system", "from", "to", "duration", "scope", "failed", "faults", "cause")


class OutageTable(NamedTuple):
    """The rows of all services, each service's in order of time, and the sentences below them."""

    rows: Sequence[OutageRow] = ()
    notes: Sequence[str] = ()
    """The total outages, the incidents that have no row, and the errors of the failed requests."""
    has_one_service: bool = True

    def grid(self) -> list[tuple[str, ...]]:
        """Return the headings and the rows, for a format that lays out its tables by itself; empty without rows."""
        if not self.rows:
            return []
        grid: list[tuple[str, ...]] = [HEADINGS, *self.rows]
        return [row[1:] for row in grid] if self.has_one_service else grid


def is_listed(incident: Incident, overview: Overview) -> bool:
    """Return whether an incident gets a row. Without a workload, each request has its own line among the events."""
    if overview.has_load or incident.service not in overview.unloaded:
        return not incident.is_minor
    is_explained = bool(incident.period.phases) or incident.period.lasts
    return incident.kind is not IncidentKind.DEGRADATION and is_explained


def _is_brief_delay(incident: Incident) -> bool:
    """Return whether it only delayed a few requests briefly, which the request table shows well enough."""
    is_few = incident.kind is IncidentKind.DEGRADATION and len(incident.slow) == len(incident.requests) < MANY
    return is_few and all(request.took < SECOND for request in incident.requests)


def outage_table(overview: Overview, *, verbose: bool) -> OutageTable:
    """Build the table of a run. It is empty if the run had no incidents worth a row."""
    by_service = {}
    brief_delays = {}
    for service, record in overview.incidents.items():
        incidents = [incident for incident in record.all if is_listed(incident, overview)]
        by_service[service] = [incident for incident in incidents if verbose or not _is_brief_delay(incident)]
        brief_delays[service] = [incident for incident in incidents if not verbose and _is_brief_delay(incident)]
    quota = max(map(len, by_service.values()), default=0)
    while not verbose and quota > 1 and sum(min(quota, len(own)) for own in by_service.values()) > MOST_ROWS:
        quota -= 1

    rows = []
    notes = []
    has_one_service = len(by_service) == 1
    for service, incidents in by_service.items():
        omitted = worst_first(incidents)[quota:]
        rows += [_row(incident, overview, verbose=verbose) for incident in incidents if incident not in omitted]
        place = "" if has_one_service else f" in {overview.title_of(service)}"
        if totals := overview.incidents[service].total_outages:
            notes.append(f"Total outage{place}: {_times(totals)}.")
        if incidents and (hidden := omitted + brief_delays[service]):
            count = counted(len(hidden), "smaller incident")
            notes.append(f"Not shown without -v: {count}{place}, with {_affected_requests(hidden)}.")
        failures = [request for incident in incidents for request in incident.failed]
        if failures and overview.has_load:
            errors = join_with_and(error_counts(failures, _servers(service, overview)))
            notes.append(f"Failed requests{place}: {errors}.")
    return OutageTable(rows, notes, has_one_service)


def _affected_requests(incidents: Sequence[Incident]) -> str:
    failed = sum(len(incident.failed) for incident in incidents)
    slow = sum(len(incident.slow) for incident in incidents)
    parts = [counted(count, f"{state} request") for state, count in (("failed", failed), ("slow", slow)) if count]
    return " and ".join(parts) or "no failed or slow requests"


def _times(totals: Sequence[Period]) -> str:
    """Format the times of the longest total outages, and count the others."""
    longest = sorted(totals, key=lambda period: period.longest)[-MOST_TOTAL_OUTAGES:]
    times = []
    for total in sorted(longest, key=lambda period: period.since):
        until = "the end" if total.lasts else instant(total.until)
        times.append(f"from {instant(total.since)} to {until}")
    if len(totals) > len(longest):
        times.append(f"during {counted(len(totals) - len(longest), 'shorter outage')}")
    return join_with_and(times)


def _servers(service: str, overview: Overview) -> Sequence[str]:
    end_state = overview.end_states.get(service)
    return list(end_state.members) if end_state else ()


# ---------------------------------------------------------------- one row


def _row(incident: Incident, overview: Overview, *, verbose: bool) -> OutageRow:
    period = incident.period
    noun = overview.figures[incident.service].shard_noun
    failed = f"{len(incident.failed):,}" if period.is_asked else "-"
    sentences = [_opening(incident, overview.figures[incident.service])]
    if verbose or not _shares_cause_of_outage(incident, overview):
        sentences += _causes(incident, noun, None if verbose else MOST_CAUSES)
    return OutageRow(
        service=overview.label_of(incident.service),
        since=instant(period.since),
        until="end" if period.lasts else instant(period.until),
        duration=duration_text(period) if incident.kind is not IncidentKind.DEGRADATION else "-",
        scope=visible(scope_text(incident, noun)),
        failed=failed,
        faults=faults_text(incident),
        cause=" ".join(filter(None, sentences)),
    )


def _shares_cause_of_outage(incident: Incident, overview: Overview) -> bool:
    """Return whether it is blocked work whose faults and cause the row of an outage states already."""
    if incident.work is None:
        return False
    phase = incident.period.phases[0]
    alike = (outage for outage in overview.incidents[incident.service].outages if outage.faults == incident.faults)
    return any(other.cause.is_like(phase.cause) for outage in alike for other in main_phases(outage.period))


def duration_text(period: Period) -> str:
    """Format for how long each shard of an outage was down: one time, or a range."""
    if period.pauses:
        return f"≤ {lasting(period.longest)}"
    if period.is_open:
        return f"{AT_LEAST}{at_least(period.longest)}"
    if in_tenths(period.shortest) == in_tenths(period.longest):
        return lasting(period.longest)
    return f"{period.shortest / SECOND:,.1f}–{in_tenths(period.longest)}"


def scope_text(incident: Incident, noun: str) -> str:
    """Format what an incident affected, such as `2 of 6 partitions, writes`. `noun` is that of a shard."""
    period = incident.period
    work = incident.work
    if work is not None and work.group:
        return f"{work.work} of {work.group}"
    if incident.kind is IncidentKind.DEGRADATION:
        return f"some of {period.client}'s requests" if period.client else "some requests"

    parts = [period.client] if period.client else []
    if period.shards:
        parts.append(f"{len(period.shards):,} of {counted(period.shard_count, noun)}")
    elif period.shard_count > 1:
        parts.append(f"all {counted(period.shard_count, noun)}")
    if work is not None:
        parts.append(f"{work.work} of new clients" if work.has_fenced_leader else str(work.work))
    elif period.only:
        parts.append(period.only)
    if parts == [period.client]:
        return f"{period.client} only"
    return ", ".join(parts) or "whole service"


def faults_text(incident: Incident) -> str:
    """List the faults that an incident needs. If none is known, name the action that preceded it."""
    trigger = incident.trigger
    if incident.faults:
        labels = [_label(fault) for fault in incident.faults]
        if len(labels) > MOST_FAULTS:
            labels[MOST_FAULTS - 1 :] = [f"{len(labels) - MOST_FAULTS + 1:,} more"]
        return " + ".join(labels)
    if trigger is None:
        return "none (startup)" if incident.is_startup else "none"
    label = _label(trigger.fault)
    return f"after the end of {label}" if trigger.is_end else f"after {label}"


def _label(fault: FaultSpan) -> str:
    # "partition 3 nodes | 4 nodes" would count clients as nodes, and hide who is on which side.
    label = fault.label(LONGEST_PARTITION if fault.verb == "partition" else LONGEST_FAULT)
    for name in fault.services:
        label = label.removeprefix(f"{name}: ")
    return visible(label)


def _causes(incident: Incident, noun: str, most: int | None) -> Iterator[str]:
    """Yield a sentence for each of the main causes, with its time and its shards where they differ from the row's."""
    whole = incident.period
    shards_by_phase: dict[CausePhase, set[str]] = {}
    for period in incident.by_cause:
        for phase in main_phases(period):
            known = next((other for other in shards_by_phase if _is_same(other, phase)), phase)
            shards_by_phase.setdefault(known, set()).update(_shards_down_in(phase, period, incident))
    if not shards_by_phase:
        yield f"{capitalized(NO_CAUSE)}."

    width = len(whole.shards) or whole.shard_count
    widths = {phase: len(shards) or width for phase, shards in shards_by_phase.items()}
    longest_first = sorted(widths, key=lambda phase: phase.length * max(1, widths[phase]), reverse=True)
    shown = sorted(longest_first[:most], key=lambda phase: phase.since)
    for phase in shown:
        conditions = []
        if phase.since - whole.since >= NOTICEABLE or any(other.until <= phase.since for other in shown):
            conditions.append(f"from {instant(phase.since)}")
        if whole.until - phase.until >= NOTICEABLE or any(other.since >= phase.until for other in shown):
            conditions.append(f"{'to' if conditions else 'until'} {instant(phase.until)}")
        if widths[phase] < width:
            conditions.append(f"on {_some_shards(shards_by_phase[phase], noun)}")

        clause = visible(in_words(phase.cause))
        if conditions and (len(shown) > 1 or incident.kind is not IncidentKind.DEGRADATION):
            yield f"{capitalized(' '.join(conditions))}, {clause}."
        elif any(clause.startswith(absentee.node) for absentee in phase.cause.missing):
            yield f"{clause}."  # A node's name keeps its spelling.
        else:
            yield f"{capitalized(clause)}."


def _shards_down_in(phase: CausePhase, period: Period, incident: Incident) -> Collection[str]:
    """Return the shards of a period, without those that had recovered when one of its causes started."""
    recovered_at = phase.since + min(NOTICEABLE, phase.length // 2)
    still_down = {interval.shard for interval in incident.intervals if interval.until > recovered_at}
    return [shard for shard in period.shards if shard in still_down] or period.shards


def _some_shards(shards: Collection[str], noun: str) -> str:
    """Name a few partitions. Count any other shards."""
    if noun == "partition" and len(shards) <= MOST_PARTITIONS:
        return visible(listed(sorted(shards)))
    return counted(len(shards), noun)


def _is_same(one: CausePhase, other: CausePhase) -> bool:
    is_simultaneous = abs(one.since - other.since) < NOTICEABLE and abs(one.until - other.until) < NOTICEABLE
    return is_simultaneous and one.cause.is_like(other.cause)


def _opening(incident: Incident, figures: ServiceFigures) -> str:
    """Return what the cells of a row leave open, as a sentence; empty if there is nothing."""
    period = incident.period
    if incident.kind is IncidentKind.DEGRADATION:
        counts = {"slow": len(incident.slow), "pending": len(incident.pending)}
        parts = [f"{count:,} {state}" for state, count in counts.items() if count]
        return f"{' and '.join(parts)}." if parts else ""
    if period.pauses:
        return f"Responses pause {period.pauses:,} times."
    if incident.work is not None and incident.work.work is Work.COMMITS:
        return ""

    # The name of a ring's range tells a reader nothing. Without traffic, only the names show the topic.
    is_few = len(period.shards) <= MOST_PARTITIONS
    names = ""
    if not is_few and (topics := topics_of(period.shards, figures)):
        names = topics[0].upper() + topics[1:]
    elif figures.shard_noun == "partition" and period.shards and (is_few or not period.is_asked):
        names = visible(listed(period.shards))
    if incident.is_outage and not period.is_asked:
        return f"{names} (no traffic)." if names else "No traffic at the time."
    return f"{names}." if names else ""


# ---------------------------------------------------------------- the same in sentences


def incident_sentences(incident: Incident, overview: Overview) -> Iterator[str]:
    """Describe an incident and its failed requests, for a place that has no table."""
    figures = overview.figures[incident.service]
    period = incident.period
    if incident.work is not None:
        yield capitalized(format_unavailability(incident.work, figures))
    elif incident.is_outage:
        sentence = of_period(period, figures.shard_noun, incident.by_cause)
        yield sentence if period.client else capitalized(sentence)  # A client's name keeps its spelling.
    else:
        subject = f"Some requests from {period.client}" if period.client else "Some requests"
        main = main_cause(period.phases, length=0)
        cause = f": {in_words(main)}" if main else f"; {NO_CAUSE}"
        yield visible(f"{subject} {_predicate(incident)}{cause}.")

    if len(incident.faults) > 1:
        yield f"This needs several faults: {faults_text(incident)}."
    if incident.failed and (overview.has_load or incident.service not in overview.unloaded):
        yield error_sentence(incident.failed, _servers(incident.service, overview))


def _predicate(incident: Incident) -> str:
    failed = len(incident.failed)
    if failed == len(incident.requests):
        return "fail"
    return "fail or are slow" if failed else "are slow"

"""Holds the record of a run's incidents against its history, its views and its reruns.

Each function yields what it finds untrue, except for the two that rerun.
"""

from collections import Counter

from playground.health.state import WHOLE
from playground.record.explain.periods import MOST_PERIODS
from playground.record.incidents.ranking import Weight
from playground.record.measured.intervals import covered
from playground.record.measured.requests import Kind
from playground.report.cost_cells import Present, cell_of
from playground.report.json_report import report_facts
from playground.report.report import report_of
from playground.runner.leaving_out import Rerun

GONE = 0.5
"""An outage goes if at most this fraction of its downtime stays."""
NEEDED_FOR = 0.1
"""A fault counts as needed if an outage loses at least this fraction of its downtime without it."""


def miscounted_requests(result):
    """The services whose incidents do not have each failed, pending and slow request exactly once."""
    for service, record in result.overview.incidents.items():
        experience = result.overview.experiences[service]
        troubled = [request for request in experience.requests if request.is_troubled(experience.slow_threshold)]
        if Counter(request for incident in record.all for request in incident.requests) != Counter(troubled):
            yield service, "requests"
        figures = result.figures[service]
        for name, total in (("failed", figures.failed), ("pending", figures.waiting), ("slow", figures.slow)):
            if sum(len(getattr(incident, name)) for incident in record.all) != total:
                yield service, name


def served_during_outages(result):
    """The requests within an outage's scope that were both sent and served during it."""
    for service, record in result.overview.incidents.items():
        requests = result.overview.experiences[service].requests
        served = [request for request in requests if request.is_served and request.kind is Kind.PLAIN]
        for outage in record.outages:
            for interval in outage.intervals:
                for request in served:
                    needs_it = interval.shard in (WHOLE, *request.shards) and interval.is_read == request.is_read
                    is_inside = interval.since < request.began and request.ended < interval.until
                    if needs_it and is_inside and outage.period.client in ("", request.client):
                        yield interval, request


def disagreeing_views(result):
    """The views whose failed requests differ from the metric, or from those of the incidents that a step triggered."""
    report = report_of(result, verbose=True)
    results = report.results
    facts = report_facts(report)
    for service, figures in result.figures.items():
        label = result.overview.label_of(service)
        cells = {}
        for step in results.steps:
            reaction = step.reactions[service]
            facts_of_cell = cell_of(reaction, figures.shard_noun, Present(result.overview.until, False, False))
            counts = [it.size for it in facts_of_cell if it.weight is Weight.ERRORS and "failed" in it.wordings[0]]
            cells[step.time] = sum(counts)
            if sum(counts) != sum(len(incident.failed) for incident in reaction.incidents):
                yield service, "cell", step.time
        rows = [row for row in results.outages.rows if row.service == label and row.failed != "-"]
        totals = {
            "impact table": sum(cells.values()),
            "outage table": sum(int(row.failed.replace(",", "")) for row in rows),
            "request table": sum(phase.row(service).requests.failed for phase in results.phases),
            "JSON": sum(incident["failed"] for incident in facts["incidents"] if incident["service"] == service),
        }
        yield from ((service, view) for view, total in totals.items() if total != figures.failed)

        recorded = {period for outage in result.overview.incidents[service].outages for period in outage.by_cause}
        if not {*figures.periods} <= recorded or len(figures.periods) < min(len(recorded), MOST_PERIODS):
            yield service, "periods"

        outages = [outage for outage in result.overview.incidents[service].outages if not outage.period.client]
        longest = max((outage.period.longest for outage in outages if outage.period.is_asked), default=0)
        if longest != (figures.longest_outage or 0):
            yield service, "longest outage"


def results_that_steps_must_not_change(result):
    """Everything in a report but the request table and the lines of the steps themselves."""
    report = report_of(result)
    results = report.results
    reactions = []
    for step in results.steps:
        for service, reaction in step.reactions.items():
            if reaction.impact.weight:
                reactions.append((service, reaction.impact))
    events = [entry for entry in results.events.entries if entry.is_aside and "resume" not in entry.heading]
    return {
        "headline": report.headline,
        "outages": results.outages,
        "summary": results.summary,
        "recoveries": results.recoveries,
        "impacts": reactions,
        "events": events,
    }


def going_without_faults(run, result):
    """Yield for each outage that has faults whether it goes without all of them."""
    reruns = {}
    for outage, faults in _outages_with_faults(result):
        yield _remaining(run, outage, faults, reruns) <= GONE


def agreement_with_reruns(run, result):
    """Yield each outage that has faults, whether it goes without all of them, and whether it needs each of them."""
    reruns = {}
    for outage, faults in _outages_with_faults(result):
        needs_each = all(_remaining(run, outage, (fault,), reruns) <= 1 - NEEDED_FOR for fault in faults)
        yield outage, _remaining(run, outage, faults, reruns) <= GONE, needs_each


def _outages_with_faults(result):
    for record in result.overview.incidents.values():
        for outage in record.outages:
            if faults := tuple(fault for fault in outage.faults if fault.is_command):
                yield outage, faults


def _remaining(run, outage, without, reruns):
    """The share of the outage's downtime that stays without these faults. The others keep their targets and times."""
    if without not in reruns:
        reruns[without] = Rerun.of(run, without).play()[0]
    log = reruns[without].experiences(outage.service)[outage.service].log
    intervals = [*log.outages, *log.unasked, *log.of_clients.get(outage.period.client, ())]
    down = sum(
        covered(own.since, own.until, (other for other in intervals if other.part == own.part))
        for own in outage.intervals
    )
    return down / sum(own.length for own in outage.intervals)

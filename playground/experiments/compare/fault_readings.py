"""Reads availability and latency during the faults from the `Phase` of a run, for the rows of a comparison."""

from __future__ import annotations

from collections.abc import Sequence

from playground.record.request_stats import MIN_FAILURE_GAP, MIN_LATENCY_GAP, MIN_LATENCY_RATIO, RequestStats
from playground.report.phases import Phase, PhaseRow

AVAILABILITY = "availability"
MEDIAN_LATENCY = "latency_p50"
CLIENT_IMPACT = (AVAILABILITY, MEDIAN_LATENCY, "latency_p99")
"""The metrics that every comparison reports. The latencies are also fields of `RequestStats`."""


def value_in(requests: RequestStats, metric: str) -> float | None:
    """Return one of the `CLIENT_IMPACT` metrics of these requests; None if they do not have it."""
    if metric != AVAILABILITY:
        latency: int | None = getattr(requests, metric)
        return latency
    if not requests.sent:
        return None
    return 100 * (requests.sent - requests.unserved) / requests.sent


def differing_clients(phases: Sequence[Phase | None], service: str, metric: str) -> set[str]:
    """Return the clients of a service, if they clearly differ in the metric in at least half of these runs."""
    rows_by_run = [_client_rows(phase, service) for phase in phases if phase]
    differing = [rows for rows in rows_by_run if _clients_differ(rows, metric)]
    if 2 * len(differing) < len(phases):
        return set()
    return {row.client for rows in differing for row in rows}


def _client_rows(phase: Phase, service: str) -> list[PhaseRow]:
    return [row for row in phase.rows if row.service == service and row.client and not row.kind]


def _clients_differ(rows: Sequence[PhaseRow], metric: str) -> bool:
    """Return whether the clients differ significantly, and this metric shows it."""
    measured = (value_in(row.requests, metric) for row in rows if row.differs)
    values = [value for value in measured if value is not None]
    if not values:
        return False
    gap = max(values) - min(values)
    if metric == AVAILABILITY:
        return gap >= 100 * MIN_FAILURE_GAP
    # A client's p99 is usually its single slowest request, so only the median can tell clients apart.
    return metric == MEDIAN_LATENCY and gap >= MIN_LATENCY_GAP and max(values) >= MIN_LATENCY_RATIO * min(values)

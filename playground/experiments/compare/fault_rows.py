"""Makes the rows of a comparison that show what each fault did under each configuration."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from statistics import median_low
from typing import NamedTuple

from playground.experiments.compare.differences import FAILED, OUTAGE, REQUESTS, Column, MetricValue, Row, row_of
from playground.io.escaping import visible
from playground.record.incidents.ranking import Impact, total_impact
from playground.record.words.labels import written
from playground.record.words.outages import instant
from playground.report.incident_readings import FaultImpact, FaultKey

SLOW = "slow"

_Impacts = Sequence[Sequence[FaultImpact]]
"""The impact of one fault on one service, by column and by seed."""


class FaultRows(NamedTuple):
    """The rows of one fault, for all services that it can affect."""

    fault: FaultKey
    at: int
    """When it started, in the median run (us)."""
    impact: Impact
    """Its impact in all runs together."""
    rows: Sequence[Row]

    @property
    def heading(self) -> str:
        """The time and the command."""
        return f"at {instant(self.at)}, {visible(self.fault.command)}"


def rows_by_fault(columns: Sequence[Column]) -> list[FaultRows]:
    """Return the rows of each fault that all runs have, in order of time."""
    by_fault: dict[FaultKey, dict[str, _Impacts]] = {}
    for service, summary in columns[0].runs[0].incidents.items():
        for fault in summary.by_fault:
            if impacts := _in_all_runs(columns, service, fault):
                by_fault.setdefault(fault, {})[service] = impacts

    found = []
    for fault, by_service in by_fault.items():
        by_column = [column for impacts in by_service.values() for column in impacts]
        impacts_in_runs = [impact for column in by_column for impact in column]
        at = median_low(own.at for own in impacts_in_runs)
        impact = total_impact(own.impact for own in impacts_in_runs)
        rows = [row for service, impacts in by_service.items() for row in _rows(service, impacts)]
        found.append(FaultRows(fault, at, impact, rows))
    return sorted(found, key=lambda rows: rows.at)


def _in_all_runs(columns: Sequence[Column], service: str, fault: FaultKey) -> _Impacts:
    """Return the impacts of a fault on a service; empty if some run has no such fault or service."""
    impacts: list[list[FaultImpact]] = []
    for column in columns:
        impacts.append([])
        for run in column.runs:
            summary = run.incidents.get(service)
            if summary is None or fault not in summary.by_fault:
                return []
            impacts[-1].append(summary.by_fault[fault])
    return impacts


def _rows(service: str, impacts: _Impacts) -> Iterator[Row]:
    readings = [[_readings(impact) for impact in column] for column in impacts]
    for metric in (OUTAGE, FAILED, SLOW):
        yield row_of(service, metric, readings)


def _readings(impact: FaultImpact) -> dict[str, MetricValue]:
    length = impact.outage.longest if impact.outage else 0
    is_open = impact.outage is not None and impact.outage.is_open
    return {
        OUTAGE: MetricValue(length, written(OUTAGE, length, is_open), "outage", is_open),
        FAILED: MetricValue(impact.failed, f"{impact.failed:,}", REQUESTS[FAILED]),
        SLOW: MetricValue(impact.slow, f"{impact.slow:,}", "slow requests"),
    }


def telling_rows(rows: Sequence[Row]) -> list[Row]:
    """Return each harmed service's outage and failed requests. Slow requests tell less, and mostly get no row."""
    harmed = {row.service for row in rows if row.figure != SLOW and not row.is_zero}
    telling = []
    for row in rows:
        if row.figure != SLOW:
            is_telling = row.service in harmed
        elif harmed:
            is_telling = row.service not in harmed and row.is_clear
        else:
            is_telling = not row.is_zero
        if is_telling:
            telling.append(row)
    return telling

"""Makes the rows of a comparison that show what each consumer group went through, from the record of each run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from playground.experiments.compare.differences import Column, MetricValue, Row, RunFigures, row_of
from playground.health.backlog import READ_TWICE
from playground.io.escaping import visible
from playground.record.incidents.group_record import GroupIncidentKind, GroupRecord, has_open_pause, unread_times
from playground.record.words.labels import measure_of, written

LAG = "unread_for"
UNREAD_TOTAL = "unread_total"
LABELS = {
    UNREAD_TOTAL: "unread time, all partitions",
    "unread_longest": "unread time, worst partition",
    "partitions_paused": "partitions paused",
    LAG: measure_of(LAG).label,
    "peak_lag": measure_of("peak_lag").label,
    "duplicates": "duplicates",
    "duplicates_in_healing": "duplicates after the last step",
    "before_start": "records before its start",
    "rebalances": "rebalances",
}
"""The metrics of a group by their names in JSON, in the order of a table.

The sum of the unread times is first, because it reflects both how many partitions paused and for how long.
"""
KEPT_AT_ZERO = (UNREAD_TOTAL, LAG, "peak_lag", "duplicates", "rebalances")
REPLACED = (LAG, "peak_lag", READ_TWICE, "rebalances", "partitions_stopped")
"""The metrics of a whole service that the rows of its groups repeat."""
UNREAD_NOTE = 'A partition is unread while no consumer is reading it; "all partitions" is the sum of those times.'


def group_rows(columns: Sequence[Column]) -> list[Row]:
    """Return the rows of all groups of each service in which some run has an interrupted group."""
    runs = [run for column in columns for run in column.runs]
    rows: list[Row] = []
    for service in dict.fromkeys(service for run in runs for service in run.services):
        records = [record for run in runs for record in run.groups_of(service).values()]
        if any(record.of_kind(GroupIncidentKind.INTERRUPTION) for record in records):
            groups = sorted({record.name for record in records})
            for group in groups:
                rows += _rows(columns, service, group, is_named=len(groups) > 1)
    return rows


def _rows(columns: Sequence[Column], service: str, group: str, *, is_named: bool) -> Iterator[Row]:
    readings = [[_readings(run, service, group) for run in column.runs] for column in columns]
    for metric in LABELS:
        row = row_of(service, metric, readings)
        if metric in KEPT_AT_ZERO or not row.is_zero:
            label = f"{visible(group)}: {row.label}" if is_named else row.label
            yield row._replace(figure=f"{metric}_of_{group}", label=label, group=group, group_metric=metric)


def _readings(run: RunFigures, service: str, group: str) -> dict[str, MetricValue]:
    """Return a group's metrics by name; none if the run has no such group."""
    record = run.groups_of(service).get(group)
    if record is None or service not in run.services:
        return {}
    figures = run.services[service]
    own = figures.groups[group]
    repeated = [records for records in figures.misread if (records.group, records.kind) == (group, READ_TWICE)]
    in_healing = sum(records.in_healing for records in repeated)
    counts = {
        "peak_lag": own.peak_lag,
        "duplicates": sum(records.count for records in repeated) - in_healing,
        "duplicates_in_healing": in_healing,
        "before_start": record.count_records(GroupIncidentKind.LATE_START),
        "rebalances": record.history.rebalance_count,
    }
    readings = {metric: MetricValue(count, f"{count:,}", LABELS[metric]) for metric, count in counts.items()}
    readings[LAG] = _time(LAG, own.unread_for, is_open=own.longest is not None and own.longest.is_open)
    return readings | _pauses(record)


def _pauses(record: GroupRecord) -> dict[str, MetricValue]:
    times = unread_times(record.pauses)
    is_open = has_open_pause(record.pauses)
    whole = len(record.history.lanes)
    paused = f"{len(times):,} of {whole:,}" if times else "none"
    return {
        UNREAD_TOTAL: _time(UNREAD_TOTAL, times.total(), is_open),
        "unread_longest": _time("unread_longest", record.longest_unread, is_open),
        "partitions_paused": MetricValue(len(times), paused, LABELS["partitions_paused"], whole=whole),
    }


def _time(metric: str, time: int, is_open: bool) -> MetricValue:
    return MetricValue(time, written(LAG, time, is_open) if time else "0 ms", LABELS[metric], is_open)

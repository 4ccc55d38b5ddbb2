"""Makes the rows of a comparison that show the outages and losses of each topic."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from playground.experiments.compare.differences import Column, MetricValue, Row, RunFigures, row_of
from playground.io.escaping import visible
from playground.record.words.topics import outage_length

LABELS = {"longest_outage": "longest outage", "failed": "failed requests", "lost_writes": "lost writes"}
"""The metrics of a topic by their names in JSON, in the order of a table."""


def topic_rows(columns: Sequence[Column]) -> list[Row]:
    """Return the rows of all topics, for each metric that is not zero everywhere."""
    runs = [run for column in columns for run in column.runs]
    rows: list[Row] = []
    for service in dict.fromkeys(service for run in runs for service in run.services):
        topics = sorted({name for run in runs if service in run.services for name in run.services[service].topics})
        for metric in LABELS:
            of_metric = list(_rows(columns, service, topics, metric))
            if not all(row.is_zero for row in of_metric):
                rows += of_metric
    return rows


def _rows(columns: Sequence[Column], service: str, topics: Sequence[str], metric: str) -> Iterator[Row]:
    for topic in topics:
        readings = [[_readings(run, service, topic) for run in column.runs] for column in columns]
        if any(metric in own for column in readings for own in column):
            row = row_of(service, metric, readings)
            yield row._replace(figure=f"topic.{topic}.{metric}", label=f"{visible(topic)}: {row.label}", topic=topic)


def _readings(run: RunFigures, service: str, name: str) -> dict[str, MetricValue]:
    """Return a topic's metrics by name; none if the run has no such topic."""
    topic = run.services[service].topics.get(name) if service in run.services else None
    if topic is None:
        return {}
    counts = {"failed": topic.failed, "lost_writes": topic.lost_writes}
    known = {metric: count for metric, count in counts.items() if count is not None and topic.requests}
    readings = {metric: MetricValue(count, f"{count:,}", LABELS[metric]) for metric, count in known.items()}

    is_open = topic.outage is not None and topic.outage.is_open
    label = LABELS["longest_outage"]
    readings["longest_outage"] = MetricValue(topic.longest_outage, outage_length(topic), label, is_open)
    return readings

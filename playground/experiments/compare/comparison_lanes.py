"""Chooses the lanes that a comparison shows: for each interrupted consumer group, one seed under all configurations."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from playground.experiments.compare.comparison_layout import setting_rows
from playground.experiments.compare.differences import Row
from playground.experiments.experiment import Column
from playground.io import visible
from playground.record import GROUP
from playground.report import Panel, window_of
from playground.scripts.files import Design

MOST_PANELS = 6
"""A brief comparison of more configurations than this shows the lanes of the first ones."""


class ComparedLanes(NamedTuple):
    """One group under several configurations, with the same seed and in the same window."""

    heading: str
    panels: Sequence[Panel]


def compared_lanes(
    columns: Sequence[Column], group_rows: Sequence[Row], designs: Sequence[Design], verbose: bool
) -> Iterator[ComparedLanes]:
    """Yield the lanes of each group that has rows, for the first seed with which it is interrupted."""
    if len(columns) < 2:
        return
    titles = [column.heading for column in columns]
    varied = ""
    if settings := setting_rows(designs):  # A narrow panel would cut off the value of a long setting.
        names, *values = zip(*settings, strict=True)
        titles = [", ".join(own) for own in values]
        varied = f", by {', '.join(names)}"
    shown = columns if verbose else columns[:MOST_PANELS]
    if len(shown) < len(columns):
        varied += f" (the first {len(shown)} configurations)"

    for service, group in dict.fromkeys((row.service, row.labels[GROUP]) for row in group_rows):
        for runs in zip(*(column.runs for column in shown), strict=True):
            found = (run.groups_of(service).get(group) for run in runs)
            records = [(title, record) for title, record in zip(titles, found, strict=False) if record]
            if time := window_of([record for _, record in records]):
                heading = f'Consumer group "{visible(group)}" with seed {runs[0].seed}{varied}'
                yield ComparedLanes(heading, [Panel(title, record, time) for title, record in records])
                break

"""Fits the table of a comparison into a terminal, without breaking the names of its settings."""

from __future__ import annotations

import re
from collections.abc import Sequence

from playground.runs.reports.figure_table import table_lines

_NAME = re.compile(r"(?:^|, )([\w.-]+)=")
"""The name of a setting in a column's heading."""


def grid_lines(grid: Sequence[tuple[str, ...]], width: int) -> list[str]:
    """Lay out the headings and the rows. If anything would wrap, each setting gets a line with its values."""
    (corner, *headings), *rows = grid
    lines = table_lines(grid, width)
    settings = _setting_rows(headings)
    if len(lines) == len(grid) or not settings:
        return lines

    if len(settings) == 1:
        name, *values = settings[0]
        label = f"{corner}, by {name}" if corner else f"by {name}"
        within = table_lines([(label, *values), *rows], width)
        above = [f"by {name}:", *table_lines([(corner, *values), *rows], width)]
        return within if len(within) < len(above) else above

    label_width = max(len(label) for label, *_ in rows)
    labelled = [(f"{name}:".rjust(label_width), *values) for name, *values in settings]
    lines = table_lines([*labelled, *rows], width)
    return [corner, *lines] if corner else lines


def _setting_rows(headings: Sequence[str]) -> list[tuple[str, ...]]:
    """Each setting's name, followed by its values. Empty unless all headings consist of the same settings."""
    names = _NAME.findall(headings[0])
    columns = []
    for heading in headings:
        prefix, *pieces = _NAME.split(heading)
        if prefix or pieces[::2] != names:
            return []
        columns.append(pieces[1::2])
    return list(zip(names, *columns, strict=True))

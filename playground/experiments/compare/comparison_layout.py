"""Fits the table of a comparison into a terminal, without breaking the names of its settings."""

from collections.abc import Sequence
from textwrap import wrap

from playground.io import visible
from playground.scripts.files import Design, shown_settings
from playground.text import Paragraph, Table, table_lines


def stacked_settings(table: Table, width: int, designs: Sequence[Design]) -> list[Paragraph]:
    """Lay out the headings and the rows.

    If anything would wrap, and `designs` has the settings of each column, each setting gets a line with its values.
    A row without values is the title of the rows below it, and may extend into their columns.
    """
    grid = list(map(tuple, table.texts))
    titles = {}
    narrow = list(grid)
    for place, (label, *cells) in enumerate(grid):
        if place and not any(cells):
            titles[f"#{place}"] = label
            narrow[place] = (f"#{place}", *cells)

    lines = []
    for line in _fitted_lines(narrow, width, designs):
        lines += wrap(titles[line], width, subsequent_indent="  ") if line in titles else [line]
    return list(map(Paragraph, lines))


def _fitted_lines(grid: Sequence[tuple[str, ...]], width: int, designs: Sequence[Design]) -> list[str]:
    (corner, *_), *rows = grid
    lines = table_lines(grid, width)
    settings = setting_rows(designs)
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


def setting_rows(designs: Sequence[Design]) -> list[tuple[str, ...]]:
    """Return each setting's name, followed by its values. Empty unless all configurations have the same settings."""
    columns = [shown_settings(design) for design in designs]
    if len({len(column) for column in columns}) != 1:
        return []
    rows = []
    for settings in zip(*columns, strict=True):
        names, values = zip(*settings, strict=True)
        if len(set(names)) > 1:
            return []
        rows.append(tuple(map(visible, (names[0], *values))))
    return rows

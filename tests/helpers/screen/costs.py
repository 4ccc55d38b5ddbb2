"""Reads the table of costs back from the cells of the screen."""

import re
from typing import NamedTuple

from tui.dashboard.cost_rows import count_rows
from tui.dashboard.cost_table import columns_of
from tui.dashboard.layout import COSTS, COSTS_FRAME

ALL_WORDS = 900
"""In so many columns, each cell has all its facts in their longest words."""


class Table(NamedTuple):
    rows: list[dict[str, str]]
    """The cells by service, and the first column under "action", without the mark of the highest impact."""
    totals: dict[str, dict[str, int]]
    """By service and label."""


def table_of(board, width=ALL_WORDS):
    """Return the table with a line for every action."""
    height = COSTS_FRAME + count_rows(board.run)
    return read_table(board.text(COSTS, (width, height)), width, board.view.costed)


def read_table(text, width, services):
    columns = columns_of(width, services)
    _, *lines, last = (line.ljust(width) for line in text.splitlines())
    rows = []
    for line in filter(str.strip, lines):
        cells = {service: line[x + 1 : x + room].strip() for service, x, room in columns}
        rows.append(cells | {"action": line[1 : columns[0].x].strip()})
    return Table(rows, {service: _counts(last[x : x + room]) for service, x, room in columns})


def _counts(cell):
    found = re.findall(r"([\d,]+) ([a-z/]+)", cell)
    return {label: int(count.replace(",", "")) for count, labels in found for label in labels.split("/")}


def latest_cell(board, service):
    return table_of(board).rows[-1][service]


def count_in(text, pattern):
    """The sum of the numbers before this pattern."""
    return sum(int(count.replace(",", "")) for count in re.findall(rf"(\d[\d,]*) {pattern}", text))

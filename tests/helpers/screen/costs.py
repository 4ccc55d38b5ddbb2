"""Reads the table of costs back from the cells of the screen."""

import re
from typing import NamedTuple

from playground.runs.incidents.ranking import Weight
from playground.runs.reports.cost_cells import Quantity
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


def false_cells(rows, steps):
    """Yield the cells whose numbers are not those of the incidents that their step has triggered in a report."""
    assert [row.time.start for row in rows] == [step.time.start for step in steps]
    for row, step in zip(rows, steps, strict=True):
        for service, facts in row.cells.items():
            reaction = step.reactions[service]
            outages = [incident for incident in reaction.incidents if incident.is_outage]
            of_service = [outage for outage in outages if not outage.period.client]
            recorded = {
                Quantity.DOWNTIME: sum(outage.downtime for outage in of_service),
                Quantity.CLIENT_OUTAGE: max((it.period.longest for it in outages if it.period.client), default=0),
                Quantity.FAILED: sum(len(incident.failed) for incident in reaction.incidents),
                Quantity.STALE: len(reaction.stale_at),
            }
            for quantity, expected in recorded.items():
                shown = sum(fact.size for fact in facts if fact.quantity is quantity)
                if shown != expected:
                    yield row.names[0], service, quantity, shown, expected
            is_still_down = any(fact.weight is Weight.STILL_DOWN for fact in facts)
            if is_still_down != any(outage.period.lasts for outage in of_service):
                yield row.names[0], service, "still down"
            if reaction.impact.weight and not any(fact.weight for fact in facts):
                yield row.names[0], service, "no impact"


def count_in(text, pattern):
    """The sum of the numbers before this pattern."""
    return sum(int(count.replace(",", "")) for count in re.findall(rf"(\d[\d,]*) {pattern}", text))

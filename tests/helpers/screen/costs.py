"""Reads the table of costs back from the cells of the screen."""

import re
from typing import NamedTuple

from playground.record.incidents.ranking import Weight
from playground.report.cost_cells import Quantity
from tui.dashboard.cost_rows import count_rows
from tui.dashboard.cost_table import MOST_LINES, columns_of
from tui.dashboard.layout import COSTS, COSTS_FRAME

ALL_WORDS = 900
"""In so many columns, each cell has all its facts in their longest words."""


class Table(NamedTuple):
    rows: list[dict[str, str]]
    """The cells by service, and the first column under "action", without the mark of the highest impact."""
    totals: dict[str, dict[str, int]]
    """By service and label."""


def table_of(board, width=ALL_WORDS):
    """Return the table with a row for every action."""
    height = COSTS_FRAME + MOST_LINES * max(1, count_rows(board.run))
    return read_table(board.canvas(COSTS, (width, height)), board.view.cost_table_services)


def cells_in(lines, targets):
    """Return the text of each cell that a part shows, by the instant of its action and its service."""
    cells = {}
    for x, y, width, kind, value in targets:
        if kind == "cell":
            at, service = value.split()
            cells[int(at), service] = f"{cells.get((int(at), service), '')} {lines[y][x + 1 : x + width]}".strip()
    return cells


def read_table(canvas, services):
    """Read a canvas that has only the table. The lines of a cell are joined."""
    columns = columns_of(canvas.width, services)
    lines = ["".join(row) for row in canvas.page.chars]
    rows = {}
    for target in canvas.marks.targets:
        if target.kind == "cell":
            rows.setdefault(int(target.value.split()[0]), {"action": lines[target.y][1 : columns[0].x].strip()})
    for (at, service), text in cells_in(lines, canvas.marks.targets).items():
        rows[at][service] = text
    return Table(list(rows.values()), {service: _counts(lines[-1][x : x + room]) for service, x, room in columns})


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

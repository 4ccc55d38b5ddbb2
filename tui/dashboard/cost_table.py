"""The table of costs: a row for each of the latest actions, a column for each system, and the totals of the run.

The columns depend on the size alone, so that nothing shifts when a fact arrives.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product
from typing import TYPE_CHECKING, NamedTuple

from playground.runs.narration.story.outcome import Totals
from tui.dashboard.cost_rows import CostRow
from tui.dashboard.layout import COSTS_FRAME
from tui.dashboard.picture import Picture, draw_hint
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.paper import clip
from tui.drawing.wrapping import first_fit

if TYPE_CHECKING:
    from playground.runs.reports.cost_cells import Fact

ACTIONS = (17, 48)
"""The least and the most columns for the actions."""
WITH_TIMES = 24
"""From so many columns on, an action has its time before it."""
ROOMY_CELL = 32
"""So many columns hold an action, or two facts."""
WIDEST_CELL = 78
"""A lone system leaves what it has beyond this to the actions."""
BETWEEN_FACTS = "; "

MEANINGS = {
    "failed": "in the table: requests that returned an error or timed out",
    "stale": "in the table: reads that missed an acknowledged write",
    "lost": "in the table: acknowledged writes that were lost",
}


class Column(NamedTuple):
    """The place of a service's cells. The first of its columns is kept for the mark of the selected cell."""

    service: str
    x: int
    width: int


def draw_costs(canvas: Canvas, picture: Picture) -> None:
    """The first row has the headings, and the last one the totals."""
    columns = columns_of(canvas.width, picture.view.cost_table_services)
    room = canvas.height - COSTS_FRAME
    rows = picture.costs()[-room:] if room > 0 else []

    _draw_headings(canvas.part(0, 0, canvas.width, 1), picture, columns, len(rows))
    selected = picture.selected_cell() if picture.view.keys else None
    for y, row in enumerate(rows, 1):
        _draw_action(canvas.part(1, y, columns[0].x - 1, 1), row, picture.run.now)
        for service, x, width in columns:
            is_selected = selected == (row.time, service) and len(rows) * len(columns) > 1
            cell = canvas.part(x, y, width, 1)
            _draw_cell(cell, row.cells[service], is_selected)
            cell.target(0, 0, width, "cell", f"{row.time.start} {service}")
    _draw_totals(canvas.part(0, canvas.height - 1, canvas.width, 1), picture, columns)
    color_names(canvas.page, picture.servers, canvas.look)


def columns_of(width: int, services: Sequence[str]) -> list[Column]:
    """Divide a row. Where tiles stand side by side, each column begins under its own tile."""
    least, most = ACTIONS
    count = len(services)
    first = max(least, min(most, width * 13 // 60))
    if count == 1:
        first = max(first, min(most, width * 2 // 5), width - WIDEST_CELL)
    starts = [first + (width - first) * place // count for place in range(count)]

    under_tiles = [-(-width * place // count) + 1 for place in range(count)]
    if count > 1 and under_tiles[1] >= 2 * ROOMY_CELL:
        starts = [under_tiles[1] // 2, *under_tiles[1:]]
    elif count == 3 and first >= WITH_TIMES:  # The last system can keep to its tile. The other two share the rest.
        starts = [first, (first + under_tiles[2]) // 2, under_tiles[2]]
    ends = [*starts[1:], width]
    return [Column(service, x, end - x) for service, x, end in zip(services, starts, ends, strict=True)]


def _draw_headings(row: Canvas, picture: Picture, columns: Sequence[Column], shown: int) -> None:
    colors = row.colors
    headings: tuple[str, ...] = ("impact of each action", "impact of actions", "impact")
    if 0 < shown < len(picture.costs()):
        latest = f"last {shown} actions" if shown > 1 else "last action"
        headings = (f"impact of the {latest}", f"impact: {latest}", latest)
    row.text(0, 0, "─" * row.width, colors.line)
    row.text(0, 0, f" {first_fit(headings, columns[0].x - 2)} ", colors.bright, bold=True)
    for service, x, width in columns:
        title, _ = picture.heading(service)
        end = row.text(x, 0, f" {clip(title, width - 2)} ", colors.bright, bold=True)
    if shown and (key := picture.view.keys.get("diagram")):
        draw_hint(row, 0, f"{key} opens the {row.look.glyphs.pointer} cell", after=end)


def _draw_action(cell: Canvas, row: CostRow, now: int) -> None:
    x = 0
    if cell.width + 1 >= WITH_TIMES:
        widest = len(_instant(now))
        x = cell.text(0, 0, _instant(row.time.start).rjust(widest)) + 1
    room = cell.width - x
    name = first_fit(row.names, room) or clip(min(row.names, key=len), room)
    cell.text(x, 0, name, cell.colors.bright)


def _instant(at: int) -> str:
    return f"{at / 1e6:.1f} s"


def _draw_cell(cell: Canvas, facts: Sequence[Fact], is_selected: bool) -> None:
    from playground.runs.reports.cost_cells import Weight  # The first screen needs nothing of the reports.

    colors = cell.colors
    if is_selected:
        cell.sign(0, 0, cell.look.glyphs.pointer, colors.bright, "the table cell selected for the sequence diagram")
    x = 1
    for fact, text in zip(facts, fitted_facts(facts, cell.width - 2), strict=False):
        if x > 1:
            x = cell.text(x, 0, BETWEEN_FACTS)
        if fact.weight >= Weight.OUTAGE:
            color = colors.vermilion
        elif fact.weight >= Weight.DELAY:
            color = colors.gold
        else:
            color = colors.text if fact.weight is Weight.CHANGE else colors.dim
        x = cell.text(x, 0, text, color, bold=fact.weight >= Weight.STILL_DOWN)


def fitted_facts(facts: Sequence[Fact], room: int) -> tuple[str, ...]:
    """Word the first facts, as many as fit. The first one gives up its noun only if it has no room even alone."""
    for count in range(len(facts), 0, -1):
        for texts in product(*(fact.wordings for fact in facts[:count])):
            if len(BETWEEN_FACTS.join(texts)) <= room:
                return texts
    first = facts[0]
    return (first_fit(first.terse, room) or clip((*first.wordings, *first.terse)[-1], room),)


def _draw_totals(row: Canvas, picture: Picture, columns: Sequence[Column]) -> None:
    """Failed, stale and lost tell availability from safety, so they stand here also when they are 0."""
    colors = row.colors
    row.text(1, 0, first_fit(("in the whole run", "whole run"), columns[0].x - 3))
    for service, x, width in columns:
        cell = row.part(x + 1, 0, width - 1, 1)
        totals = picture.totals(service)
        if totals is None:
            cell.text(0, 0, "no requests")
            continue
        wordings = list(_wordings_of(totals))
        parts = next(
            (wording for wording in wordings if len(", ".join(text for _, text in wording)) <= cell.width), wordings[-1]
        )
        end = 0
        for label, text in parts:
            end = cell.text(end, 0, ", ") if end else 0
            color = {"": colors.dim, "lost": colors.vermilion}.get(label, colors.gold)
            end = cell.fitted(end, 0, text, color, bold=label == "lost")
    for label, meaning in MEANINGS.items():
        row.explain(label, colors.dim, meaning)


def _wordings_of(totals: Totals) -> Iterator[list[tuple[str, str]]]:
    """Yield the totals from long to short. Each part has its label, which is empty for counts of 0."""
    counts = {label: count for label, count in totals._asdict().items() if count is not None}
    yield [(label if count else "", f"{count:,} {label}") for label, count in counts.items()]

    harms = [(label, f"{count:,} {label}") for label, count in reversed(counts.items()) if count]
    if zeros := [label for label, count in counts.items() if not count]:
        yield [*harms, ("", f"0 {'/'.join(zeros)}")]
    if harms and "lost" in zeros:
        yield [*harms, ("", "0 lost")]
    if harms:
        yield harms

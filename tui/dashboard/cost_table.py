"""The impact table: a row for each action, a column for each system, and the totals of the run.

The columns depend on the size alone, so that nothing shifts when a fact arrives.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import product
from typing import TYPE_CHECKING, Literal, NamedTuple

from playground.runs.narration.story.outcome import Totals
from tui.dashboard.cost_rows import CostRow
from tui.dashboard.cost_window import Window, collapsed_line, window_of, worst_row
from tui.dashboard.layout import COSTS, COSTS_FRAME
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
TRUNCATED = " …"
"""Ends a cell that has no room for all its facts."""
WORST = "*"
"""Marks the action with the highest impact."""
WORST_MEANING = "in the table: the action with the highest impact"
MOST_FACTS = 5
"""No column is wide enough for more."""
NO_REQUESTS = "no requests"

ImpactTone = Literal["none", "change", "degraded", "severe"]
TONE_OF_TOTAL: dict[str, ImpactTone] = {"": "none", "failed": "degraded", "stale": "degraded", "lost": "severe"}
"""By the label of a total, which is empty for a count of 0."""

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
    """Draw the headings, a line for each visible action, and the totals."""
    columns = columns_of(canvas.width, picture.view.cost_table_services)
    rows = picture.costs()
    window = window_of(rows, canvas.height - COSTS_FRAME, picture.view.first_action)
    worst = marked_row(rows)
    selected = picture.selected_cell() if picture.view.keys and len(rows) * len(columns) > 1 else None

    titles = _titles(rows, window, has_mark=worst is not None)
    _draw_headings(canvas.part(0, 0, canvas.width, 1), picture, columns, titles)
    if window.collapsed:
        _draw_collapsed(canvas.part(0, 1, canvas.width, 1), picture, window.collapsed, worst)
    for y, row in enumerate(window.rows, 2 if window.collapsed else 1):
        _draw_action(canvas.part(0, y, columns[0].x, 1), row, picture.run.now, is_worst=row is worst)
        for service, x, width in columns:
            cell = canvas.part(x, y, width, 1)
            _draw_cell(cell, row.cells[service], is_selected=selected == (row.time, service))
            cell.target(0, 0, width, "cell", f"{row.time.start} {service}")
    _draw_totals(canvas.part(0, canvas.height - 1, canvas.width, 1), picture, columns)
    color_names(canvas.page, picture.servers, canvas.look)


def marked_row(rows: Sequence[CostRow]) -> CostRow | None:
    """Return the action with the highest impact; None if there is only one action, or if none had any impact."""
    if len(rows) < 2:
        return None
    from playground.runs.reports.cost_cells import Weight  # The first screen needs nothing of the reports.

    worst = worst_row(rows)
    weight = worst.severity[0]
    return worst if weight >= Weight.DELAY else None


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
        starts = [first, (first + under_tiles[2] + 1) // 2, under_tiles[2]]
    ends = [*starts[1:], width]
    return [Column(service, x, end - x) for service, x, end in zip(services, starts, ends, strict=True)]


def _draw_headings(row: Canvas, picture: Picture, columns: Sequence[Column], titles: Sequence[str]) -> None:
    colors = row.colors
    row.text(0, 0, "─" * row.width, colors.line)
    row.text(0, 0, f" {first_fit(titles, columns[0].x - 2)} ", colors.bright, bold=True)
    for service, x, width in columns:
        title, _ = picture.heading(service)
        end = row.text(x, 0, f" {clip(title, width - 2)} ", colors.bright, bold=True)
    view = picture.view
    if picture.costs() and view.keys and not view.is_lesson and view.focus != COSTS:
        details = "click: details" if view.is_page_up_taken else "PgUp: details"
        draw_hint(row, 0, details, f"{view.keys['diagram']}: diagram", after=end - 2)


def _titles(rows: Sequence[CostRow], window: Window, has_mark: bool) -> tuple[str, ...]:
    """Return the heading of the first column, from long to short."""
    shown = len(window.rows)
    if not window.collapsed and 0 < shown < len(rows):
        first = rows.index(window.rows[0]) + 1
        numbers = f"{first}-{first + shown - 1}" if shown > 1 else str(first)
        noun = "actions" if shown > 1 else "action"
        part = f"{numbers} of {len(rows)}"
        return f"impact of {noun} {part}", f"{noun} {part}", f"rows {part}", part
    if has_mark:
        return f"impact of each action ({WORST} = highest)", f"impact ({WORST} = highest)", f"{WORST} most impact"
    return "impact of each action", "impact of actions", "impact"


def _draw_collapsed(line: Canvas, picture: Picture, rows: Sequence[CostRow], marked: CostRow | None) -> None:
    """Name the older actions in one line, with the worst impact that any of them had."""
    colors = line.colors
    worst = worst_row(rows)
    service = worst.worst(picture.view.service)
    fact = worst.cells[service][0]
    system, _ = picture.heading(service)
    impacts = fact.wordings
    if fact.weight:
        wordings = (*fact.wordings, *fact.terse)
        impacts = (*(f"{system}: {wording}" for wording in wordings), wordings[-1])
    text = collapsed_line(tuple(row.names for row in rows), rows.index(worst), impacts, line.width - 2)

    x = line.text(1, 0, text.before, colors.text)
    if worst is marked:
        x = x if text.before else 0
        line.sign(x, 0, WORST, colors.gold, WORST_MEANING)
        x += len(WORST)
    x = line.text(x, 0, text.worst, colors.bright, bold=worst is marked)
    x = line.text(x, 0, text.impact, _color_of(line, tone_of(fact)))
    line.text(x, 0, text.after, colors.text)
    line.target(0, 0, line.width, "cell", f"{worst.time.start} {service}")


def _draw_action(cell: Canvas, row: CostRow, now: int, is_worst: bool) -> None:
    """Draw the name of a row, after its time if there is room for both."""
    colors = cell.colors
    if is_worst:
        cell.sign(0, 0, WORST, colors.gold, WORST_MEANING)

    names = row.names
    x = 1
    room = cell.width - x
    time = _instant(row.time.start).rjust(len(_instant(now)))
    if cell.width >= WITH_TIMES and (first_fit(names, room - len(time) - 1) or not first_fit(names, room)):
        x = cell.text(x, 0, time) + 1
    room = cell.width - x
    cell.text(x, 0, first_fit(names, room) or clip(min(names, key=len), room), colors.bright, bold=is_worst)


def _instant(at: int) -> str:
    return f"{at / 1e6:.1f} s"


def _draw_cell(cell: Canvas, facts: Sequence[Fact], is_selected: bool) -> None:
    from playground.runs.reports.cost_cells import Weight  # The first screen needs nothing of the reports.

    colors = cell.colors
    if is_selected:
        cell.sign(0, 0, cell.look.glyphs.pointer, colors.bright, "in the table: the selected cell")
    x = 1
    texts = fitted_facts(facts, cell.width - x - 1)
    for place, (fact, text) in enumerate(zip(facts, texts, strict=False)):
        if place:
            x = cell.text(x, 0, BETWEEN_FACTS)
        x = cell.text(x, 0, text, _color_of(cell, tone_of(fact)), bold=fact.weight >= Weight.STILL_DOWN)
    if _omits_impact(facts, len(texts)):
        cell.text(x, 0, TRUNCATED, colors.text)
        cell.explain(TRUNCATED.strip(), colors.text, "in the table: select the cell to see the rest")


def tone_of(fact: Fact) -> ImpactTone:
    """Return how much a fact stands out."""
    from playground.runs.reports.cost_cells import Weight  # The first screen needs nothing of the reports.

    if fact.weight >= Weight.OUTAGE:
        return "severe"
    if fact.weight >= Weight.DELAY:
        return "degraded"
    return "change" if fact.weight is Weight.CHANGE else "none"


def _color_of(canvas: Canvas, tone: ImpactTone) -> str:
    colors = canvas.colors
    return {"severe": colors.vermilion, "degraded": colors.gold, "change": colors.text, "none": colors.dim}[tone]


def fitted_facts(facts: Sequence[Fact], room: int) -> tuple[str, ...]:
    """Format as many of the first facts as fit, and leave room for `TRUNCATED` if that omits any impact.

    The first fact gives up its noun only if it has no room even alone.
    """
    return _fitted(tuple(facts[: MOST_FACTS + 1]), room)


@lru_cache(maxsize=256)
def _fitted(facts: tuple[Fact, ...], room: int) -> tuple[str, ...]:
    for count in range(min(len(facts), MOST_FACTS), 0, -1):
        left = room - len(TRUNCATED) if _omits_impact(facts, count) else room
        for texts in product(*(fact.wordings for fact in facts[:count])):
            if len(BETWEEN_FACTS.join(texts)) <= left:
                return texts
    first = facts[0]
    return (first_fit(first.terse, left) or clip((*first.wordings, *first.terse)[-1], left),)


def _omits_impact(facts: Sequence[Fact], shown: int) -> bool:
    """Return whether any fact after the `shown` first ones says more than that there was no impact."""
    return any(fact.weight for fact in facts[shown:])


def _draw_totals(row: Canvas, picture: Picture, columns: Sequence[Column]) -> None:
    """Failed, stale and lost tell availability from safety, so they stand here also when they are 0."""
    colors = row.colors
    row.text(1, 0, first_fit(("in the whole run", "whole run"), columns[0].x - 3))
    for service, x, width in columns:
        cell = row.part(x + 1, 0, width - 1, 1)
        totals = picture.totals(service)
        if totals is None:
            cell.text(0, 0, NO_REQUESTS)
            continue
        wordings = list(wordings_of(totals))
        parts = next(
            (wording for wording in wordings if len(", ".join(text for _, text in wording)) <= cell.width), wordings[-1]
        )
        end = 0
        for label, text in parts:
            end = cell.text(end, 0, ", ") if end else 0
            color = _color_of(cell, TONE_OF_TOTAL[label])
            end = cell.fitted(end, 0, text, color, bold=label == "lost")
    for label, meaning in MEANINGS.items():
        row.explain(label, colors.dim, meaning)


def wordings_of(totals: Totals) -> Iterator[list[tuple[str, str]]]:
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

"""The impact table: a row for each action, a column for each system, and the totals of the run.

The columns depend on the size alone, so that nothing shifts when a fact arrives. A cell wraps instead.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, Literal, NamedTuple

from playground.narration import Totals
from playground.record import Weight
from tui.dashboard.cost_rows import CostRow
from tui.dashboard.layout import COSTS, COSTS_FRAME
from tui.dashboard.picture import Cell, Picture, Viewpoint
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.drawing.wrapping import first_fit, lengthened, packed

if TYPE_CHECKING:
    from playground.report import Fact

ACTIONS = (17, 52)
"""The least and the most columns for the actions."""
WITH_TIMES = 24
"""From so many columns on, an action has its time before it."""
BETWEEN_FACTS = "; "
TRUNCATED = "…"
"""Ends a cell that has no room for all its serious facts."""
WORST = " worst "
"""Marks the action with the highest impact."""
MOST_LINES = 3
"""A cell takes more lines only if its worst fact needs them."""
NO_ACTIONS = "No actions yet. Each kill, partition or new node gets a row here."
NO_REQUESTS = "no requests"

ImpactTone = Literal["none", "change", "degraded", "severe"]
TONE_OF_TOTAL: dict[str, ImpactTone] = {
    "": "none",
    "failed": "degraded",
    "stale": "degraded",
    "lost": "severe",
    "skipped": "severe",
}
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
    """Draw the headings, the actions that fit, and the totals in the last row."""
    view = picture.view
    columns = columns_of(canvas.width, view.cost_table_services)
    rows = picture.costs()
    worst = marked_row(rows)
    selected = picture.selected_cell() if view.keys and len(rows) * len(columns) > 1 else None
    body = canvas.part(0, 1, canvas.width, max(1, canvas.height - COSTS_FRAME))

    heights = row_heights(rows, columns, body.height)
    places = _visible_places(view, rows, heights, body.height, selected)
    y = 0
    for place in places:
        band = body.part(0, y, body.width, heights[place])
        _draw_row(band, picture, rows[place], columns, is_worst=rows[place] is worst, selected=selected)
        y += band.height
    if not rows:
        body.fitted(1, 0, NO_ACTIONS)

    _draw_headings(canvas, picture, columns, len(places), len(rows))
    if canvas.height > COSTS_FRAME or not rows:
        _draw_totals(canvas.part(0, canvas.height - 1, canvas.width, 1), picture, columns)
    color_names(canvas.page, picture.servers, canvas.look)


def marked_row(rows: Sequence[CostRow]) -> CostRow | None:
    """Return the earliest action with the highest impact; None if there is only one, or if none had any impact."""
    if len(rows) < 2:
        return None
    worst = max(rows, key=lambda row: row.severity)
    weight = worst.severity[0]
    return worst if weight >= Weight.DELAY else None


def columns_of(width: int, services: Sequence[str]) -> list[Column]:
    """Divide a row equally among the services, after the columns of the actions."""
    least, most = ACTIONS
    count = len(services)
    first = max(least, min(most, width * 2 // 5 if count == 1 else width * 2 // 9))
    starts = [first + (width - first) * place // count for place in range(count)]
    ends = [*starts[1:], width]
    return [Column(service, x, end - x) for service, x, end in zip(services, starts, ends, strict=True)]


def _visible_places(
    view: Viewpoint, rows: Sequence[CostRow], heights: Sequence[int], room: int, selected: Cell | None
) -> list[int]:
    """Return the indexes of the rows to draw in `room` lines, and clamp the scroll position.

    While the table has the focus, it scrolls to the selected cell. Until it is scrolled, it keeps the worst action.
    """

    def ending_at(last: int, lines: int) -> list[int]:
        first = last + 1
        while first > 0 and heights[first - 1] <= lines:
            first -= 1
            lines -= heights[first]
        return list(range(first, last + 1))

    last = len(rows) - 1 - max(0, view.actions_back)
    while last < len(rows) - 1 and (last < 0 or sum(heights[: last + 2]) <= room):
        last += 1
    if view.focus == COSTS and selected is not None:
        wanted = [row.time for row in rows].index(selected.time)
        last = max(last, wanted)
        while wanted not in ending_at(last, room):
            last -= 1
    view.actions_back = len(rows) - 1 - last

    places = ending_at(last, room)
    worst = marked_row(rows)
    if worst is None or view.actions_back or view.focus == COSTS or rows.index(worst) in places:
        return places
    latest = ending_at(last, room - heights[rows.index(worst)])
    return [rows.index(worst), *latest] if latest else places


def _draw_headings(canvas: Canvas, picture: Picture, columns: Sequence[Column], shown: int, count: int) -> None:
    titles = (f"{shown} of {count} actions", f"{shown} of {count}") if shown < count else ("action",)
    canvas.text(1, 0, first_fit(titles, columns[0].x - 1))
    for service, x, width in columns:
        title, _ = picture.heading(service)
        canvas.text(x + 1, 0, clip(title, width - 1), canvas.colors.bright, bold=True)


def row_heights(rows: Sequence[CostRow], columns: Sequence[Column], room: int) -> list[int]:
    """Return the lines of each action in a table with `room` lines for them.

    The worst action and the latest give up their lesser facts if that lets both be visible.
    """
    worst = marked_row(rows)
    heights = [_height_of(row, columns, row is worst) for row in rows]
    if worst is not None and worst is not rows[-1]:
        first = rows.index(worst)
        for place, other in ((first, -1), (-1, first)):
            least = _height_of(rows[place], columns, place == first, most_facts=1)
            heights[place] = max(least, min(heights[place], room - heights[other]))
    return [min(room, height) for height in heights]


def _height_of(row: CostRow, columns: Sequence[Column], is_worst: bool, most_facts: int | None = None) -> int:
    """Return the lines that an action needs. The worst one has its mark below its name."""
    needed = [_lines_needed(tuple(row.cells[service][:most_facts]), width - 2) for service, _, width in columns]
    return max(2 if is_worst else 1, *needed)


def _draw_row(
    band: Canvas, picture: Picture, row: CostRow, columns: Sequence[Column], is_worst: bool, selected: Cell | None
) -> None:
    colors = band.colors
    if is_worst:
        _tint(band, colors.vermilion, 0.14)
    _draw_action(band.part(0, 0, columns[0].x, band.height), row, picture.run.now, is_worst)
    for service, x, width in columns:
        cell = band.part(x, 0, width, band.height)
        if selected == (row.time, service):
            if picture.view.focus == COSTS:
                _tint(cell, colors.sky, 0.22)
            cell.sign(0, 0, cell.look.glyphs.pointer, colors.bright, "in the table: the selected cell")
        _draw_facts(cell.part(1, 0, width - 1, band.height), tuple(row.cells[service]))
        for y in range(cell.height):
            cell.target(0, y, width, "cell", f"{row.time.start} {service}")


def _tint(canvas: Canvas, color: str, share: float) -> None:
    canvas.ground = canvas.look.tint(canvas.ground, color, share)
    for y in range(canvas.height):
        canvas.text(0, y, " " * canvas.width)


def _draw_action(cell: Canvas, row: CostRow, now: int, is_worst: bool) -> None:
    """Draw the name of a row, after its time if there is room for both."""
    colors = cell.colors
    names = row.names
    x = 1
    room = cell.width - x
    time = _instant(row.time.start).rjust(len(_instant(now)))
    if cell.width >= WITH_TIMES and (first_fit(names, room - len(time) - 1) or not first_fit(names, room)):
        x = cell.text(x, 0, time) + 1
    room = cell.width - x
    cell.text(x, 0, first_fit(names, room) or clip(min(names, key=len), room), colors.bright, bold=is_worst)
    if is_worst:
        cell.put(x, 1, WORST, ink(colors.ink, colors.vermilion, bold=True))


def _instant(at: int) -> str:
    return f"{at / 1e6:.1f} s"


def _draw_facts(cell: Canvas, facts: tuple[Fact, ...]) -> None:
    """Draw the facts that fit. The cell's last column is kept for the mark of omitted ones."""
    room = cell.width - 1
    texts = fitted_facts(facts, room, cell.height)
    x = y = 0
    for y, line in enumerate(packed(texts, room, BETWEEN_FACTS)):
        x = 0
        for index, text in line:
            fact = facts[index]
            x = cell.text(x, y, BETWEEN_FACTS if x else "")
            x = cell.text(x, y, text, fact_color(cell, fact), bold=tone_of(fact) == "severe")
    if any(map(is_serious, facts[len(texts) :])):
        cell.sign(x, y, TRUNCATED, cell.colors.text, "in the table: select the cell to see the rest")


def is_serious(fact: Fact) -> bool:
    """Return whether a fact is a loss, an outage, an overload, or requests that failed or were stale."""
    return fact.weight >= Weight.ERRORS


@lru_cache(maxsize=1_024)
def _lines_needed(facts: tuple[Fact, ...], room: int) -> int:
    """Return the lines for a cell's worst fact and its other serious ones. Lesser facts only fill what is left."""
    worst, *others = facts
    texts = [fact.wordings[-1] for fact in (worst, *filter(is_serious, others))]
    for_worst = len(packed(texts[:1], room, BETWEEN_FACTS))
    return max(for_worst, min(MOST_LINES, len(packed(texts, room, BETWEEN_FACTS))))


def fitted_facts(facts: Sequence[Fact], room: int, lines: int = 1) -> Sequence[str]:
    """Format as many of the first facts as fit into so many lines of `room` columns.

    The first fact gives up its noun only if it has no room even alone.
    """
    return _fitted_facts(tuple(facts), room, lines)


@lru_cache(maxsize=256)
def _fitted_facts(facts: tuple[Fact, ...], room: int, lines: int) -> tuple[str, ...]:
    def fits(texts: Sequence[str]) -> bool:
        return len(packed(texts, room, BETWEEN_FACTS)) <= lines

    for count in range(len(facts), 0, -1):
        texts = lengthened([fact.wordings for fact in facts[:count]], fits)
        if fits(texts):
            return tuple(texts)
    first = facts[0]
    wordings = (*first.wordings, *first.terse)
    return (next((wording for wording in wordings if fits([wording])), clip(wordings[-1], room)),)


def tone_of(fact: Fact) -> ImpactTone:
    """Return how much a fact stands out."""
    if fact.weight >= Weight.OUTAGE:
        return "severe"
    if fact.weight >= Weight.DELAY:
        return "degraded"
    return "change" if fact.weight is Weight.CHANGE else "none"


def fact_color(canvas: Canvas, fact: Fact) -> str:
    """Return the colour of a fact."""
    return _color_of(canvas, tone_of(fact))


def _color_of(canvas: Canvas, tone: ImpactTone) -> str:
    colors = canvas.colors
    return {"severe": colors.vermilion, "degraded": colors.gold, "change": colors.text, "none": colors.dim}[tone]


def _draw_totals(row: Canvas, picture: Picture, columns: Sequence[Column]) -> None:
    """Failed, stale and lost tell availability from safety, so they stand here also when they are 0."""
    colors = row.colors
    row.text(0, 0, f" {first_fit(('in the whole run', 'whole run'), columns[0].x - 3)} ")
    for service, x, width in columns:
        cell = row.part(x + 1, 0, width - 1, 1)
        row.text(x, 0, " ")
        totals = picture.totals(service)
        if totals is None:
            cell.text(0, 0, f"{NO_REQUESTS} ")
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
        cell.text(end, 0, " ")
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

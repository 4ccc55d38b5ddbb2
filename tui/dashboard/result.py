"""The result of a scenario: a column of figures for each service, and what there is to say about them."""

from __future__ import annotations

from math import ceil
from typing import TYPE_CHECKING

from tui.dashboard.picture import Picture, draw_box, draw_hint, tone_color
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.wrapping import wrap
from tui.live.finale import Finale

if TYPE_CHECKING:
    from playground.runs.reports.on_screen.conclusion import Conclusion
    from playground.runs.reports.on_screen.ending import Cell

NARROWEST = 7
"""Columns for the figures of one service."""
WIDEST = 16


def rows_of_result(finale: Finale, width: int) -> int:
    """How many rows the result needs in a box of this width, with its border."""
    conclusion = finale.conclusion
    if conclusion is None:
        return 6
    table = len(_blocks(conclusion, width - 4)) * _rows_of_table(conclusion)
    return 4 + len(wrap(conclusion.sentence.text, width - 4)) + table + len(_notes(conclusion, width - 4))


def _notes(conclusion: Conclusion, width: int) -> list[tuple[str, Cell]]:
    return [(row, note) for note in conclusion.notes for row in wrap(note.text, width)]


def draw_result(canvas: Canvas, picture: Picture, finale: Finale) -> None:
    """The sentence, the figures and the notes. The empty rows between them go if room is short."""
    conclusion, colors, keys = finale.conclusion, canvas.colors, picture.view.keys
    draw_box(canvas, "result", colors.gold)
    inner = canvas.part(2, 1, canvas.width - 4, canvas.height - 2)
    if conclusion is None:
        inner.fitted(0, 0, finale.trouble or "Checking the run ...", colors.text)
        return
    first, notes = wrap(conclusion.sentence.text, inner.width), _notes(conclusion, inner.width)
    for y, text in enumerate(first):
        inner.text(0, y, text, tone_color(inner, conclusion.sentence.tone), bold=True)
    gap = 1 if rows_of_result(finale, canvas.width) <= canvas.height else 0
    y = len(first) + gap
    for places in _blocks(conclusion, inner.width):
        _table(inner.part(0, y, inner.width, inner.height), picture, conclusion, places)
        y += _rows_of_table(conclusion)
    y += gap if conclusion.table else 0
    for place, (text, note) in enumerate(notes, y):
        inner.text(0, place, text, tone_color(inner, note.tone))
    if keys:
        has_failed = any(each.tone == "bad" for each in conclusion.notes) and bool(conclusion.harm)
        why = [f"{keys['help']}: why"] if has_failed else []
        draw_hint(canvas, 0, f"{keys['pause']}: keep running", *why, f"{keys['library']}: other scenarios")
    if (missing := y + len(notes) - inner.height) > 0:
        draw_hint(canvas, canvas.height - 1, f"{missing} more rows need a larger window")


def _blocks(conclusion: Conclusion, width: int) -> list[range]:
    """The places of the services, in as few tables of equal width as fit."""
    count, labels = len(conclusion.services), max((len(each.label) for each in conclusion.table), default=0)
    column = min(WIDEST, max(NARROWEST, *(len(name) + 1 for name in conclusion.services)))
    size = ceil(count / ceil(count / max(1, (width - labels) // column)))
    return [range(first, min(count, first + size)) for first in range(0, count, size)]


def _rows_of_table(conclusion: Conclusion) -> int:
    return len(conclusion.table) + (1 if len(conclusion.services) > 1 and conclusion.table else 0)


def _table(canvas: Canvas, picture: Picture, conclusion: Conclusion, places: range) -> None:
    labels = max((len(each.label) for each in conclusion.table), default=0)
    column = max(NARROWEST, min(WIDEST, (canvas.width - labels) // len(places)))
    top = _rows_of_table(conclusion) - len(conclusion.table)
    for number, place in enumerate(places):
        cells = canvas.part(labels + number * column, 0, column, canvas.height)
        if top:
            cells.right(
                0, clip(picture.called(conclusion.services[place]), column - 1), canvas.colors.bright, bold=True
            )
        for y, row in enumerate(conclusion.table, top):
            cells.right(y, row.cells[place].text, tone_color(canvas, row.cells[place].tone), bold=True)
    for y, row in enumerate(conclusion.table, top):
        canvas.text(0, y, row.label, canvas.colors.text)

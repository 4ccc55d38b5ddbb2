"""The rows below a tile's picture: what the system did in the latest episode, and what its clients paid."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from playground.figures.words.cost import Figure, Weight, further_figures, main_figures, moved_figures, partial_outage
from tui.dashboard.about import wrapped
from tui.dashboard.cost import TABLE_ROWS, TABLE_WIDTH, draw_phrases, draw_table, fitted_phrases, rows_of
from tui.dashboard.picture import Picture, outcome_badge
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrap

WIDE = 72
"""In so many columns, a sentence fits into one row."""
WITH_TABLE = 5
"""The rows of an outcome that has the table of figures below its sentence."""
GAP = 3
"""The columns between a sentence and a table beside it."""
MOST_BORROWED = 2
"""The rows that the picture gives up if the figures would be hidden otherwise."""
LEAST_PICTURE = 8
"""The rows that it keeps even then."""


class Sentence(NamedTuple):
    """One statement, in wordings from long to short."""

    wordings: Sequence[str]
    color: str


def rows_of_outcome(width: int, height: int, is_lesson: bool) -> int:
    """The rows that a tile keeps for the outcome. They depend on its size alone, so that the picture stands still."""
    if height < 6:
        return 1
    if TABLE_WIDTH <= width - TABLE_WIDTH - GAP < WIDE and height >= 10 and not is_lesson:
        return 3  # Beside the table, the sentence takes two rows.
    if width >= WIDE or height < 10:
        return 2
    if is_lesson and height < 24:  # Its picture has details that need the rows.
        return 3 if width < 34 or height >= 20 else 2
    if height >= 19 and width >= TABLE_WIDTH and not is_lesson:
        return WITH_TABLE
    return 4 if height >= 13 else 3


def draw_outcome(tile: Canvas, picture: Picture, service: str) -> int:
    """Draw the sentence and the figures at the bottom of a tile's inside. Returns how many rows that has taken."""
    view = picture.view
    rows = rows_of_outcome(tile.width, tile.height, view.is_lesson)
    is_shown = "status" not in view.hidden
    cost = picture.outcome(service).cost if is_shown else None
    figures: list[Figure] = []
    rest = tile
    if cost is not None:
        table, rest = _room_for_table(tile, rows, view.is_lesson)
        moved = () if view.is_lesson else moved_figures(cost)  # A lesson has its own words for a move.
        main = moved or main_figures(cost)
        if table is not None:
            draw_table(table, main)
            figures += partial_outage(cost)
        else:
            figures += (each for each in main if each.weight is not Weight.NOTHING)
        figures += further_figures(cost)
    below = tile.height - rest.height
    spare = 0 if view.is_lesson else max(0, min(MOST_BORROWED, tile.height - rows - LEAST_PICTURE))
    return below + _draw_text(rest, _response(tile, picture, service), figures, rows - below, spare)


def _room_for_table(tile: Canvas, rows: int, is_lesson: bool) -> tuple[Canvas | None, Canvas]:
    """The place of the table, if it has one, and what is left of the tile."""
    top = tile.height - TABLE_ROWS
    if rows == WITH_TABLE:
        return tile.part(0, top, tile.width, TABLE_ROWS), tile.part(0, 0, tile.width, top)
    left = tile.width - TABLE_WIDTH - GAP
    if left >= TABLE_WIDTH and rows >= TABLE_ROWS and not is_lesson:
        return tile.part(left + GAP, top, TABLE_WIDTH, TABLE_ROWS), tile.part(0, 0, left, tile.height)
    return None, tile


def _draw_text(canvas: Canvas, sentence: Sentence, figures: Sequence[Figure], rows: int, spare: int) -> int:
    """Draw into the last rows, and into `spare` ones above them if need be. Returns how many it has taken."""
    least = rows_of(fitted_phrases(figures, canvas.width, rows=0))
    choices = [_rows(wording, canvas.width) for wording in sentence.wordings]
    shortest = min(map(len, choices))
    rows = max(rows, min(rows + spare, shortest + least))
    lines = next(each for each in choices if len(each) <= max(shortest, rows - least))
    if len(lines) > rows:
        lines = wrapped(sentence.wordings[-1], canvas.width, rows)
    for y, line in enumerate(lines, canvas.height - rows):
        canvas.text(0, y, line, sentence.color, bold=True)
    left = rows - len(lines)
    draw_phrases(canvas.part(0, canvas.height - left, canvas.width, left), fitted_phrases(figures, canvas.width, left))
    return rows


def _rows(text: str, width: int) -> Sequence[str]:
    """A second sentence begins a row of its own, unless that takes more rows."""
    flowing = wrap(text, width)
    apart = [row for sentence in text.replace(". ", ".\n").splitlines() for row in wrap(sentence, width)]
    return apart if len(apart) <= len(flowing) else flowing


def _response(canvas: Canvas, picture: Picture, service: str) -> Sentence:
    colors = canvas.colors
    followed = picture.followed
    step = followed.latest if followed is not None and followed.service == service else None
    if step is not None and not step.is_outcome:
        return Sentence([step.text], colors.vermilion if step.tone == "bad" else colors.bright)
    outcome = picture.outcome(service)
    response = outcome.response
    wordings = response.wordings
    if picture.view.is_lesson:  # It teaches the terms and the timers that the status speaks of.
        wordings = (picture.status(service).sentence, *wordings)
    else:
        wordings = (*picture.offer_wordings(service, response.offer), *wordings)
    if "status" in picture.view.hidden:
        return Sentence(wordings, colors.bright)
    sign, color = outcome_badge(canvas, picture, service)
    return Sentence([f"{sign} {each}" for each in outcome.worst_first(wordings)], color)

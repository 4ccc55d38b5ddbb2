"""The line below a tile's picture, which says how the system is doing now. What came before is in the table."""

from __future__ import annotations

from collections.abc import Sequence

from tui.dashboard.about import wrapped
from tui.dashboard.picture import Picture, outcome_badge
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrap

NARROW = 34
"""In fewer columns, a sentence takes three rows."""


def rows_of_line(width: int, height: int, has_sentences: bool) -> int:
    """Return the rows below the picture. They depend on no text, so that the picture stands still.

    A lesson and a walk say whole sentences there, which need more than one row.
    """
    if not has_sentences or height < 6:
        return 1
    return 3 if width < NARROW and height >= 10 else 2


def draw_line(tile: Canvas, picture: Picture, service: str) -> int:
    """Draw the line at the bottom of a tile's inside. Returns how many rows are kept for it."""
    rows = rows_of_line(tile.width, tile.height, picture.view.is_lesson or picture.followed is not None)
    wordings, color = _wordings_and_color(tile, picture, service)
    wording = next((candidate for candidate in wordings if len(wrap(candidate, tile.width)) <= rows), wordings[-1])
    for y, text in enumerate(wrapped(wording, tile.width, rows), tile.height - rows):
        tile.text(0, y, text, color, bold=True)
    return rows


def _wordings_and_color(canvas: Canvas, picture: Picture, service: str) -> tuple[Sequence[str], str]:
    colors = canvas.colors
    followed = picture.followed
    step = followed.latest if followed is not None and followed.service == service else None
    if step is not None and not step.is_outcome:
        return [step.text], colors.vermilion if step.tone == "bad" else colors.bright

    outcome = picture.outcome(service)
    # A lesson teaches the terms and the timers that the status speaks of.
    sentences = (picture.status(service).sentence,) if picture.view.is_lesson else ()
    if "status" in picture.view.hidden:
        return (*sentences, *outcome.response.wordings), colors.bright
    sign, color = outcome_badge(canvas, picture, service)
    offer = outcome.response.offer
    if offer is not None and not offer.shorter and (offered := picture.offered(service, offer)):
        sentences = (offered,)  # The header has no room for it.
    return [f"{sign} {wording}" for wording in (*map(outcome.after_harm, sentences), *outcome.wordings)], color

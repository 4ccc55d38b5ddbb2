"""The line below a tile's picture, which says how the system is doing now. What came before is in the table."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from playground.narration import Sign
from tui.dashboard.picture import Picture, badge_of
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrap, wrapped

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


def has_loss_badge(picture: Picture, service: str) -> bool:
    """Return whether the tile's border reports lost writes, so that the line is free for the present state."""
    totals = picture.totals(service)
    return picture.view.staging is None and totals is not None and bool(totals.lost)


def _after_loss(wordings: Sequence[str]) -> list[str]:
    """Add to a healthy system's wordings why its sign is a warning."""
    extended = [f"{wording}; {loss}" for wording in wordings for loss in ("lost data earlier", "lost data")]
    return [*extended, "works now; lost data"]


def _wordings_and_color(canvas: Canvas, picture: Picture, service: str) -> tuple[Sequence[str], str]:
    colors = canvas.colors
    followed = picture.followed
    step = followed.latest if followed is not None and followed.service == service else None
    if step is not None and not step.is_outcome:
        return [step.text], colors.vermilion if step.tone == "bad" else colors.bright

    outcome = picture.outcome(service)
    # A lesson teaches the terms and the timers that the status speaks of.
    sentences: tuple[str, ...] = (picture.status(service).sentence,) if picture.view.is_lesson else ()
    if "status" in picture.view.hidden:
        return (*sentences, *outcome.response.wordings), colors.bright
    if has_loss_badge(picture, service):
        outcome = replace(outcome, harm="")
        if outcome.sign is Sign.WELL:  # It works again, but a green check mark would deny the loss.
            sign = Sign.TROUBLE.value
            canvas.explain(sign, colors.gold, "the system is serving clients, but has lost data in this run")
            return [f"{sign} {wording}" for wording in (*sentences, *_after_loss(outcome.wordings))], colors.gold
    sign, color = badge_of(canvas, outcome)
    offer = outcome.response.offer
    if picture.view.is_lesson and offer is not None and not offer.shorter:  # A lesson's picture has no prompt.
        sentences = (picture.offered(service, offer) or picture.status(service).sentence,)
    return [f"{sign} {wording}" for wording in (*map(outcome.after_harm, sentences), *outcome.wordings)], color

"""Draws the lanes of consumer groups, as `playground.report.lanes` has painted them, in the screen's colours."""

from __future__ import annotations

from collections.abc import Sequence

from playground.report import MEANINGS, Ink, Row, Sign, Span
from tui.drawing.canvas import Canvas


def draw_lanes(canvas: Canvas, rows: Sequence[Row]) -> int:
    """Draw the rows from the top of the canvas, and return their number."""
    for y, row in enumerate(rows):
        x = 0
        for span in row:
            color = _color_of(canvas, span)
            x = canvas.text(x, y, span.text, color, bold=span.ink is Ink.TITLE)
            if span.ink in (Ink.MEMBER, Ink.PAUSE):
                _explain(canvas, span.text, color)
    return len(rows)


def _color_of(canvas: Canvas, span: Span) -> str:
    colors = canvas.colors
    if span.ink is Ink.MEMBER:
        hues = (colors.sky, colors.mint, colors.pink, colors.text)
        return hues[span.member % len(hues)]
    inks = {
        Ink.LABEL: colors.dim,
        Ink.TITLE: colors.text,
        Ink.ACTION: colors.bright,
        Ink.PAUSE: colors.vermilion,
        Ink.LAG: colors.gold,
    }
    return inks[span.ink]


def _explain(canvas: Canvas, lane: str, color: str) -> None:
    """Enter the signs of a lane in the help's legend."""
    if Sign.READ in lane:
        canvas.explain(Sign.READ, color, "in a partition's lane: a consumer is reading")
    for sign, meaning in MEANINGS.items():
        if sign in lane:
            canvas.explain(sign, color, f"in a partition's lane: {meaning}")

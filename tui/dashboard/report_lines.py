"""Draws lines of a run's report in the colours of the screen."""

from __future__ import annotations

from collections.abc import Sequence

from rich.text import Text

from tui.drawing.canvas import Canvas


def draw_report_lines(canvas: Canvas, lines: Sequence[Text], top: int = 0) -> None:
    """Draw them from the row `top` on. Each has one style."""
    colors = canvas.colors
    by_name = {"green": colors.mint, "yellow": colors.gold, "red": colors.vermilion, "dim": colors.dim, "": colors.text}
    for y, line in enumerate(lines, top):
        style = str(line.style)
        color = by_name.get(style.removeprefix("bold "), colors.bright)
        canvas.text(0, y, line.plain, color, bold=style.startswith("bold") or color == colors.bright)

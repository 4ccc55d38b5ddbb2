"""The line that follows the mouse while it is dragged from a machine."""

from __future__ import annotations

from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots

Cell = tuple[int, int]


def draw_drag(canvas: Canvas, start: Cell, end: Cell) -> None:
    """Along a row of machines it runs below them, where their broken links are. Elsewhere it is straight."""
    color = canvas.colors.bright
    below = start[1] + 1
    left, right = sorted((start[0], end[0]))
    if abs(end[1] - start[1]) <= 1 and below < canvas.height and left < right:
        canvas.text(left, below, f"╰{'─' * (right - left - 1)}╯", color)
        return
    dots = Dots()
    dots.line((start[0] + 0.5, start[1] + 0.5), (end[0] + 0.5, end[1] + 0.5), color, gap=0.5)
    for target in canvas.marks.targets:  # The line passes behind the machines.
        if target.kind == "node":
            dots.erase(target.x, target.y, target.width)
    dots.draw(canvas)

"""Dots at a finer resolution than cells: Braille has two by four in each.

Positions are in cells, with fractions. A cell has one colour, that of its last dot. Without Braille, a cell with any
dot shows a full stop.
"""

from __future__ import annotations

from functools import lru_cache

from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink

BRAILLE = 0x2800
BITS = ((1, 8), (2, 16), (4, 32), (64, 128))
"""The bit of each dot in a Braille character, by row and column."""

Point = tuple[float, float]


class Dots:
    """Collects dots until they are drawn."""

    def __init__(self) -> None:
        self._cells: dict[tuple[int, int], tuple[int, str]] = {}

    def copy(self) -> Dots:
        """The same dots, to which more can be added."""
        other = Dots()
        other._cells = self._cells.copy()
        return other

    def dot(self, x: float, y: float, color: str) -> None:
        if x >= 0 and y >= 0:
            cell = (int(x), int(y))
            bits = self._cells[cell][0] if cell in self._cells else 0
            self._cells[cell] = (bits | BITS[int(y % 1 * 4)][int(x % 1 * 2)], color)

    def line(self, start: Point, end: Point, color: str, gap: float = 1.0) -> None:
        """Add dots from `start` to `end`, `gap` columns apart."""
        across, down = end[0] - start[0], end[1] - start[1]
        steps = max(1, round((across**2 + 4 * down**2) ** 0.5 / gap))  # A cell is twice as high as it is wide.
        for step in range(steps + 1):
            self.dot(start[0] + across * step / steps, start[1] + down * step / steps, color)

    def erase(self, x: int, y: int, width: int) -> None:
        """Take the dots out of so many cells of a row."""
        for column in range(x, x + width):
            self._cells.pop((column, y), None)

    def draw(self, canvas: Canvas) -> None:
        braille = canvas.look.glyphs.braille
        page = canvas.page
        for (x, y), (bits, color) in self._cells.items():
            if x < canvas.width and y < canvas.height:
                page.chars[canvas.top + y][canvas.left + x] = chr(BRAILLE + bits) if braille else "."
                page.styles[canvas.top + y][canvas.left + x] = ink(color, canvas.ground)


@lru_cache(maxsize=32)
def dotted(lines: tuple[tuple[Point, Point, str, float], ...]) -> Dots:
    """The dots of these lines, each with the arguments of `Dots.line`. They are shared: copy them to add more."""
    dots = Dots()
    for line in lines:
        dots.line(*line)
    return dots


def between(start: Point, end: Point, share: float) -> Point:
    """The point that is `share` of the way from `start` to `end`."""
    return start[0] + (end[0] - start[0]) * share, start[1] + (end[1] - start[1]) * share

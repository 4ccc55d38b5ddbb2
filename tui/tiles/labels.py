"""Labels on and around the ring, which make way for each other."""

from __future__ import annotations

from collections.abc import Iterable
from math import floor

from rich.cells import cell_len
from rich.style import Style

from tui.drawing.canvas import Canvas
from tui.drawing.dots import Point

LONGEST = 6
"""Characters of a name on the ring, or beside it."""


class Labels:
    """Writes labels so that none covers another, or touches one in its row."""

    def __init__(self, canvas: Canvas) -> None:
        self.canvas = canvas
        self.taken: set[tuple[int, int]] = set()

    def is_free(self, x: int, y: int, width: int) -> bool:
        """Whether a label fits here."""
        is_inside = 0 <= x <= self.canvas.width - width and 0 <= y < self.canvas.height
        return is_inside and not any((column, y) in self.taken for column in range(x - 1, x + width + 1))

    def is_blank(self, x: int, y: int) -> bool:
        """Whether nothing at all is drawn in this cell."""
        canvas = self.canvas
        if not (0 <= x < canvas.width and 0 <= y < canvas.height) or (x, y) in self.taken:
            return False
        return canvas.page.chars[canvas.top + y][canvas.left + x] == " "

    def is_clear(self, text: str, point: Point, at: float = 0.5) -> bool:
        """Return whether `put` can write the text at this point without covering anything, such as the band."""
        width = cell_len(text)
        x = floor(point[0] - (width - 1) * at)
        y = floor(point[1])
        return self.is_free(x, y, width) and all(self.is_blank(column, y) for column in range(x, x + width))

    def put(self, text: str, style: Style, points: Iterable[Point], target: tuple[str, str], at: float = 0.5) -> int:
        """Write at the first free point, which lies `at` this share of the text. `target` is what a click selects.

        Returns the number of that point, counted from 1, or 0 if none was free.
        """
        width = cell_len(text)
        for number, (across, down) in enumerate(points, 1):
            x, y = floor(across - (width - 1) * at), floor(down)
            if self.is_free(x, y, width):
                self.taken.update((column, y) for column in range(x, self.canvas.put(x, y, text, style)))
                self.canvas.target(x, y, width, *target)
                return number
        return 0


def middle_of(text: str, point: Point) -> Point:
    """Where the middle of a label is once `Labels.put` has fitted it to the cells."""
    width = cell_len(text)
    return floor(point[0] - (width - 1) / 2) + width / 2, floor(point[1]) + 0.5

"""The module `tui.tiles.band` of release 1.1.0, which draws a hash ring in Braille dots."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import lru_cache
from itertools import accumulate, pairwise, product
from typing import NamedTuple

from tui.drawing.canvas import Canvas
from tui.drawing.dots import BITS, BRAILLE, Point
from tui.drawing.theme import mix

THIN, USUAL, THICK = range(3)
STROKES = (0.3, 0.62, 1.1)
"""Half the width of each stroke, in columns. A large ring has wider ones."""

STEPS = 360


class Arc(NamedTuple):
    """The places up to `end`, in turns, from the end of the arc before it."""

    end: float
    owner: str
    stroke: int


class Oval(NamedTuple):
    """A ring in the middle of a canvas of `width` and `height` cells. Its radii are in columns, and a row is two."""

    width: int
    height: int
    across: float
    down: float

    @classmethod
    def within(cls, width: int, height: int, margin: int) -> Oval:
        """The largest one that leaves so many columns, and a row, for labels. A low one is stretched for its names."""
        rows = height - (2 if margin else 0)
        down = rows - (1 if rows < 16 else 1.5)
        across = max(1.0, min(width / 2 - 1.5 - margin, down * max(1.0, min(1.5, 2.1 - rows / 14))))
        return cls(width, height, across, max(1.0, min(down, across + 0.5)))

    @property
    def length(self) -> float:
        """The way around, in columns."""
        return _lengths(self)[-1]

    def point(self, place: float, inset: float = 0.0) -> Point:
        """The position in cells of a place on the ring, or `inset` columns inside it. Place 0 is at the top."""
        angle = 2 * math.pi * bisect_left(_lengths(self), place % 1.0 * self.length) / STEPS
        x, y = (self.across - inset) * math.sin(angle), (self.down - inset) * math.cos(angle)
        return self.width / 2 + x, (self.height - y) / 2

    def angle(self, point: Point) -> float:
        """The direction of a point from the middle, in turns clockwise from the top."""
        return math.atan2(point[0] - self.width / 2, self.height - 2 * point[1]) / (2 * math.pi)


@lru_cache(maxsize=8)
def _lengths(oval: Oval) -> tuple[float, ...]:
    """The way from the top to each angle. On an oval, equal angles are not equal shares."""
    angles = (2 * math.pi * step / STEPS for step in range(STEPS + 1))
    points = [(oval.across * math.sin(angle), oval.down * math.cos(angle)) for angle in angles]
    return (0.0, *accumulate(math.dist(*pair) for pair in pairwise(points)))


class Cell(NamedTuple):
    """A cell on the ring, with its dots for each stroke."""

    place: float
    x: int
    y: int
    dots: tuple[int, ...]


@lru_cache(maxsize=8)
def cells_of(oval: Oval) -> tuple[Cell, ...]:
    """The cells that the thickest stroke touches, clockwise from the top."""
    found = []
    scale = max(1.0, min(1.5, oval.down / 13))
    for x, y in product(range(oval.width), range(oval.height)):
        place, distance = _polar(oval, x + 0.5, y + 0.5)
        if distance < STROKES[THICK] * scale + 1.2:
            dots = [(bit, _polar(oval, x + column / 2 + 0.25, y + row / 4 + 0.125)[1])
                    for row, bits in enumerate(BITS) for column, bit in enumerate(bits)]  # fmt: skip
            strokes = tuple(sum(bit for bit, away in dots if away <= half * scale) for half in STROKES)
            if strokes[THICK]:
                found.append(Cell(place, x, y, strokes))
    return tuple(sorted(found))


def _polar(oval: Oval, x: float, y: float) -> tuple[float, float]:
    """The place of a point, and its distance from the ring in columns."""
    right, up = (x - oval.width / 2) / oval.across, (oval.height - 2 * y) / oval.down
    angle = math.atan2(right, up) % (2 * math.pi)
    slope = math.hypot(math.sin(angle) / oval.across, math.cos(angle) / oval.down)
    return _lengths(oval)[round(angle / (2 * math.pi) * STEPS)] / oval.length, abs(math.hypot(right, up) - 1) / slope


def painted(oval: Oval, arcs: Sequence[Arc]) -> Iterator[tuple[Cell, Arc]]:
    """Each cell with the arc whose colour it takes. The arcs cover one turn in order.

    A cell has one colour, and may lie on many arcs. It goes to the node among them that has so far got least of what
    it is owed, so that even hundreds of stripes add up to each node's share.
    """
    cells = cells_of(oval)
    owed = defaultdict[str, float](float)
    whole = sum(cell.dots[USUAL].bit_count() for cell in cells) or 1
    at = 0.0
    number = 0
    for cell in cells:
        size = cell.dots[USUAL].bit_count() / whole
        end = at + size
        here = [arcs[number]]
        while arcs[number].end < end and number + 1 < len(arcs):
            owed[arcs[number].owner] += arcs[number].end - at
            at = arcs[number].end
            number += 1
            here.append(arcs[number])
        owed[arcs[number].owner] += end - at
        arc = max(here, key=lambda candidate: owed[candidate.owner])
        at = end
        owed[arc.owner] -= size
        yield cell, arc


def draw_band(
    canvas: Canvas, oval: Oval, arcs: Sequence[Arc], marks: Mapping[str, str], cut_off: Collection[str]
) -> None:
    """Draw the arcs, each in its node's mark if there are `marks`.

    That of a node which is down is thin and grey, and that of one which is `cut_off` thin and red.
    """
    for cell, (_, owner, stroke) in painted(oval, arcs):
        color = mix(canvas.ground, canvas.color_of(owner), 0.55 if stroke == THIN else 1.0)
        if not canvas.is_up(owner):
            color, stroke = canvas.colors.grey, THIN
        elif owner in cut_off:
            color, stroke = canvas.colors.vermilion, THIN
        dots = cell.dots[stroke]
        if marks or not canvas.look.glyphs.braille:
            sign = marks.get(owner, ":*#"[stroke]) if canvas.is_up(owner) else "."
            width = max(stroke, USUAL)  # In whole cells, a thinner line would fall apart.
            canvas.text(cell.x, cell.y, sign if cell.dots[width].bit_count() > width + 1 else "", color)
        elif dots:
            canvas.text(cell.x, cell.y, chr(BRAILLE + dots), color, bold=True)
            canvas.explain(chr(BRAILLE + dots), color, "an arc, to scale: it belongs to the token at its clockwise end")

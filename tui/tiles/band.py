"""The solid band of a hash ring: its geometry, its coloured arcs, and an arrow for clockwise.

A place on the ring is a fraction of a turn, clockwise from the top. The length of an arc is its share of the hash
values. The ring's tile and the cases of practice both draw with this.
"""

from __future__ import annotations

import math
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import accumulate, pairwise, product
from typing import NamedTuple

from tui.drawing.blocks import POINTS, WHOLE, one_coloured, two_coloured
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Point
from tui.drawing.theme import ink
from tui.tiles.labels import Labels

STEPS = 720
"""The angles at which the way around an oval is measured."""

GAP = 0.9
"""Columns between two arcs, where they need a gap."""
GAP_IN_ASCII = 1.8

THICKENING = 0.7
"""A thick arc reaches further inwards by this share of the band's thickness."""

STRIPE = 1.5
"""The least length of an arc that can be seen, in columns."""

SOLID, FAINT, HATCHED = "█░▒"
"""The textures of arcs where colours are not shown."""
IN_ASCII = {SOLID: "#", FAINT: ".", HATCHED: ":"}


class Arc(NamedTuple):
    """The places from the end of the arc before this one up to `end`."""

    end: float
    color: str
    is_thick: bool = False
    has_gap: bool = False
    """Whether a gap sets it apart from the next arc. Without colours, they would merge otherwise."""
    texture: str = SOLID
    """What fills it on a screen without colours. Any character will do."""


class Oval(NamedTuple):
    """A ring in the middle of a canvas of `width` and `height` cells.

    `across` and `down` are the radii of the band's middle line. All lengths are in columns, and a row counts as two.
    """

    width: int
    height: int
    across: float
    down: float
    thickness: float

    @classmethod
    def within(cls, width: int, height: int, columns: int = 0, rows: int = 0, stretch: float = 1.0) -> Oval:
        """The largest ring that leaves so many `columns` free on each side, and `rows` above and below.

        It is a circle, unless it may be `stretch` times as wide as high.
        """
        most_down = height - 2 * rows
        across = min(width / 2 - columns, most_down * stretch)
        down = min(most_down, across)
        thickness = max(1.7, min(3.0, down / 7.5))
        return cls(width, height, max(1.0, across - thickness / 2), max(1.0, down - thickness / 2), thickness)

    @property
    def columns(self) -> int:
        """The width of the ring itself."""
        return round(2 * self.across + self.thickness)

    @property
    def length(self) -> float:
        """The way around."""
        return _lengths(self)[-1]

    def point(self, place: float, inset: float = 0.0) -> Point:
        """The position in cells of a place on the band's middle line, or `inset` columns inside that."""
        angle = math.tau * bisect_left(_lengths(self), place % 1.0 * self.length) / STEPS
        right = (self.across - inset) * math.sin(angle)
        up = (self.down - inset) * math.cos(angle)
        return self.width / 2 + right, (self.height - up) / 2

    def inside(self, place: float, distance: float) -> Point:
        """The position that is `distance` columns from the band's inner edge."""
        return self.point(place, self.thickness / 2 + distance)

    def outside(self, place: float, distance: float) -> Point:
        """The position that is `distance` columns from the band's outer edge."""
        return self.point(place, -self.thickness / 2 - distance)

    def angle(self, point: Point) -> float:
        """The direction of a point from the middle, in turns clockwise from the top."""
        return math.atan2(point[0] - self.width / 2, self.height - 2 * point[1]) / math.tau

    def room(self, rows: int) -> int:
        """The width of the widest block of so many rows that fits into the middle."""
        height = (rows - 1) / max(0.1, self.down - self.thickness / 2)
        if height >= 1:
            return 0
        return int(2 * (self.across - self.thickness / 2) * math.sqrt(1 - height**2))


@lru_cache(maxsize=16)
def _lengths(oval: Oval) -> tuple[float, ...]:
    """The way from the top to each angle. On an oval, equal angles are not equal shares."""
    angles = (math.tau * step / STEPS for step in range(STEPS + 1))
    points = [(oval.across * math.sin(angle), oval.down * math.cos(angle)) for angle in angles]
    return (0.0, *accumulate(math.dist(*pair) for pair in pairwise(points)))


class Cell(NamedTuple):
    """A cell that a thick arc touches. Its areas are those of `tui.drawing.blocks`."""

    x: int
    y: int
    usual: int
    """The area that an arc of the usual thickness covers."""
    places: tuple[float, ...]
    """The places of the points that a thick arc covers, in their order."""
    areas: tuple[int, ...]
    """For each number, the area of so many of those points."""

    def between(self, start: float, end: float) -> int:
        """The area of a thick arc between two places."""
        return self.areas[bisect_right(self.places, end)] & ~self.areas[bisect_right(self.places, start)]


@lru_cache(maxsize=8)
def cells_of(oval: Oval) -> tuple[Cell, ...]:
    """The cells of the band. They take milliseconds to find, and depend only on its size."""
    outer = -oval.thickness / 2
    inner = oval.thickness / 2
    innermost = inner + THICKENING * oval.thickness
    cells = []
    for x, y in product(range(oval.width), range(oval.height)):
        if not outer - 1.2 < _polar(oval, x + 0.5, y + 0.5)[1] < innermost + 1.2:
            continue
        points = []
        usual = 0
        for bit, (right, down) in enumerate(POINTS):
            place, inset = _polar(oval, x + right, y + down)
            if outer <= inset <= innermost:
                points.append((place, 1 << bit))
            if outer <= inset <= inner:
                usual |= 1 << bit
        if points:
            places, bits = zip(*sorted(points), strict=True)
            cells.append(Cell(x, y, usual, places, (0, *accumulate(bits))))
    return tuple(cells)


def _polar(oval: Oval, x: float, y: float) -> tuple[float, float]:
    """The place of a position, and how many columns it lies inside the band's middle line."""
    right = (x - oval.width / 2) / oval.across
    up = (oval.height - 2 * y) / oval.down
    angle = math.atan2(right, up) % math.tau
    slope = math.hypot(math.sin(angle) / oval.across, math.cos(angle) / oval.down)
    lengths = _lengths(oval)
    step = max(1, round(angle / math.tau * STEPS))
    return lengths[step] / lengths[-1], (1 - math.hypot(right, up)) / slope


def striped(oval: Oval, arcs: Sequence[Arc]) -> list[Arc]:
    """Arcs that can be seen, in place of hundreds that cannot.

    Each stripe takes the look that has so far got least of its share, so that the stripes add up to the true shares.
    """
    count = max(1, round(oval.length / STRIPE))
    owed = defaultdict[Arc, float](float)
    stripes = []
    index = 0
    at = 0.0
    for number in range(1, count + 1):
        end = number / count
        while at < end:
            arc = arcs[index]
            reached = min(arc.end, end)
            owed[arc._replace(end=0.0, has_gap=False)] += reached - at
            at = reached
            if arc.end <= end:
                index += 1
        look = max(owed, key=owed.__getitem__)
        owed[look] -= 1 / count
        stripes.append(look._replace(end=end))
    return stripes


def draw_band(canvas: Canvas, oval: Oval, arcs: Sequence[Arc]) -> None:
    """Draw arcs that cover one turn in their order. The last one must end at 1."""
    has_blocks = canvas.look.glyphs.braille
    gap = GAP if has_blocks else GAP_IN_ASCII
    spans = list(_spans(arcs, gap / oval.length))
    ends = [arc.end for arc in arcs]
    for cell in cells_of(oval):
        first = bisect_left(ends, cell.places[0])
        last = bisect_left(ends, cell.places[-1])
        areas = []
        for start, end, arc in spans[first : last + 1]:
            area = cell.between(start, end)
            if not arc.is_thick:
                area &= cell.usual
            if area:
                areas.append((area, arc))
        if not areas:
            continue
        if has_blocks and not canvas.look.monochrome:
            _draw_in_colours(canvas, cell, areas)
        else:
            _draw_in_textures(canvas, cell, areas)


def _spans(arcs: Sequence[Arc], gap: float) -> Iterator[tuple[float, float, Arc]]:
    """Each arc with the places where its colour starts and ends. A short arc keeps at least half of its length."""
    start = 0.0
    for previous, arc in pairwise((arcs[-1], *arcs)):
        margin = min(gap / 2, (arc.end - start) / 4)
        first = start + margin if previous.has_gap else start
        last = arc.end - margin if arc.has_gap else arc.end
        yield first, last, arc
        start = arc.end


def _draw_in_colours(canvas: Canvas, cell: Cell, areas: Sequence[tuple[int, Arc]]) -> None:
    by_color = {canvas.ground: WHOLE}
    for area, arc in areas:
        by_color[canvas.ground] &= ~area
        by_color[arc.color] = by_color.get(arc.color, 0) | area
    colors = list(by_color)
    char, front, back = two_coloured(tuple(by_color.values()))
    if front or back:
        canvas.put(cell.x, cell.y, char, ink(colors[front], colors[back]))


def _draw_in_textures(canvas: Canvas, cell: Cell, areas: Sequence[tuple[int, Arc]]) -> None:
    """Only a solid arc has smooth edges. Any other fills the cells of which it covers about half."""
    covered = sum(area for area, _ in areas)
    _, arc = max(areas, key=lambda pair: pair[0].bit_count())
    has_blocks = canvas.look.glyphs.braille
    if has_blocks and arc.texture == SOLID:
        canvas.text(cell.x, cell.y, one_coloured(covered), arc.color)
    elif covered.bit_count() >= 0.35 * len(POINTS):
        char = arc.texture if has_blocks else IN_ASCII.get(arc.texture, arc.texture)
        canvas.text(cell.x, cell.y, char, arc.color)


def _is_set_apart(labels: Labels, columns: range, y: int) -> bool:
    """Return whether a word in these columns of the row `y` would touch no other label, in any direction."""
    return all(labels.is_free(columns.start, row, len(columns)) for row in (y - 1, y, y + 1))


def draw_clockwise(labels: Labels, oval: Oval, text: str = "→") -> None:
    """Put an arrow below the top of the ring."""
    canvas = labels.canvas
    is_word = len(text) > 3
    for distance, shift in product((1.0, 2.0, 3.0, 5.0), (0, 1, 2, 3)):
        x, y = map(int, oval.inside(0.0, distance))
        left = x + shift - (len(text) // 2 if is_word else 0)  # A short text begins at the top.
        columns = range(left, left + len(text))
        if is_word and not _is_set_apart(labels, columns, y):
            continue
        if all(labels.is_blank(column, y) for column in columns):
            labels.taken.update((column, y) for column in columns)
            canvas.text(left, y, text, canvas.colors.text)
            canvas.explain("→", canvas.colors.text, "clockwise: a key belongs to the next token in this direction")
            return

"""The lines inside the ring along which copies travel, each from the name of a source to that of a receiver."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from math import dist

from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots, Point, between
from tui.drawing.theme import mix
from tui.systems.ring.transfer import Route
from tui.tiles.band import Oval
from tui.tiles.labels import Labels

FEWEST_LINES = 6
"""The limit on lines in a small ring."""
MOST_LINES = 12
"""The limit in a large ring. Further lines would fill it. The bars still count their copies."""

BEND = 0.6
"""How strongly the centre draws a line towards itself, from 0 to 1."""

Stop = tuple[float, Point]
"""A token's place in turns, and where it is drawn."""

Lines = dict[tuple[str, str], list[Point]]
"""By source and receiver: the points of the line, in the order of travel."""


def next_stop(stops: Sequence[Stop], place: float) -> Stop:
    """The first one clockwise."""
    return min(stops, key=lambda stop: (stop[0] - place) % 1.0)


def draw_routes(
    labels: Labels, oval: Oval, routes: Sequence[Route], stops: Mapping[str, Sequence[Stop]], strength: float
) -> Lines:
    """Draw around the labels, in the receiver's colour at this `strength` from 0 to 1. A dead node has no line."""
    canvas = labels.canvas
    lines: Lines = {}
    dots = Dots()
    most = max(FEWEST_LINES, min(MOST_LINES, int(oval.across / 2)))
    for source, receiver, place in routes[:most]:
        if not all(each in stops and canvas.is_up(each) for each in (source, receiver)):
            continue
        curve = _curve(oval, next_stop(stops[source], place)[1], next_stop(stops[receiver], place)[1])
        points = [(x, y) for x, y in curve if _is_inside(oval, x, y) and (int(x), int(y)) not in labels.taken]
        if len(points) > 1:
            lines[source, receiver] = points
            for x, y in points:
                dots.dot(x, y, mix(canvas.ground, canvas.color_of(receiver), strength))
    dots.draw(canvas)
    for (_, receiver), points in lines.items():
        x, y = points[-1]
        head = _arrowhead(canvas, points[max(0, len(points) - 4)], points[-1])
        canvas.sign(int(x), int(y), head, canvas.color_of(receiver), "the end of a line along which copies travel")
    return lines


def _curve(oval: Oval, start: Point, end: Point) -> list[Point]:
    """A quadratic Bézier curve, with about one point for each Braille dot."""
    bend = between(between(start, end, 0.5), (oval.width / 2, oval.height / 2), BEND)
    length = sum(dist((x, 2 * y), (bend[0], 2 * bend[1])) for x, y in (start, end))
    steps = max(2, round(1.6 * length))
    shares = (step / steps for step in range(steps + 1))
    return [between(between(start, bend, share), between(bend, end, share), share) for share in shares]


def _is_inside(oval: Oval, x: float, y: float) -> bool:
    """Whether the point's cell is clear of the ring's line and of the names on it."""
    right = (int(x) + 0.5 - oval.width / 2) / max(1.0, oval.across - 2.2)
    up = (oval.height - 2 * int(y) - 1) / max(1.0, oval.down - 1.6)
    return right**2 + up**2 < 1


def _arrowhead(canvas: Canvas, start: Point, end: Point) -> str:
    right, down, left, up = "►▼◄▲" if canvas.look.glyphs.braille else ">v<^"
    across = end[0] - start[0]
    fall = 2 * (end[1] - start[1])
    if abs(across) >= abs(fall):
        return right if across > 0 else left
    return down if fall > 0 else up

"""One key's walk inside the ring: a dotted line clockwise from its hash, with a number where it meets each replica."""

from __future__ import annotations

from itertools import pairwise

from playground.io import visible
from tui.drawing.dots import Dots
from tui.drawing.glyphs import Kind
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.systems.ring.file_strip import with_short_chunks
from tui.systems.ring.values import KeyFace
from tui.tiles.band import Oval
from tui.tiles.labels import LONGEST, Labels

LANE = 2.2
"""Columns between the band and the walk."""

NARROW = 10
"""In a ring with a smaller radius, a key's name would reach into the centre (columns)."""


def draw_walk(labels: Labels, oval: Oval, key: KeyFace, has_name: bool, is_plain: bool) -> None:
    """`has_name` is false if the key is named elsewhere. A plain walk to a single replica has no number."""
    canvas = labels.canvas
    bright = ink(canvas.colors.bright, canvas.ground, bold=True)
    mark = canvas.look.glyphs.chosen
    name = ""
    if has_name and oval.across >= NARROW:
        name = clip(visible(with_short_chunks(key.key)), LONGEST)
    text, at = (name + mark, 1) if key.place < 0.5 else (mark + name, 0)  # The name points inwards.
    labels.put(text, bright, [oval.inside(key.place, LANE)], ("item", key.key), at)
    canvas.explain(mark, canvas.colors.bright, "the hash of the selected key")

    ways = _draw_stops(labels, oval, key, is_plain)
    dots = Dots()
    count = int(min(1.0, ways[-1]) * oval.length * 3)
    for number in range(count):
        x, y = oval.inside(key.place + number / 3 / oval.length, LANE)
        if labels.is_blank(int(x), int(y)):
            dots.dot(x, y, canvas.colors.text)
    dots.draw(canvas)

    start, end = max(pairwise(ways), key=lambda leg: leg[1] - leg[0])
    middle = key.place + (start + end) / 2
    labels.put("→↓←↑"[round(middle * 4) % 4], bright, [oval.inside(middle, LANE)], ("item", key.key))


def _draw_stops(labels: Labels, oval: Oval, key: KeyFace, is_plain: bool) -> list[float]:
    """Close stops make way clockwise. Returns 0 and the way from the key to each stop, in turns."""
    canvas = labels.canvas
    step = 0.5 / oval.length
    ways = [0.0]
    for sign, node, place in sorted(key.stops, key=lambda stop: (stop[2] - key.place) % 1.0):
        way = max(ways[-1], (place - key.place) % 1.0)
        if sign.isdecimal() and len(key.stops) == 1 and is_plain:
            ways.append(way)
            continue
        if sign.isdecimal():
            text = _ordinal(sign)
            style = ink(canvas.color_of(node), canvas.ground)
        else:
            text = sign or canvas.look.glyphs.kinds[Kind.HINT]
            style = ink(canvas.colors.vermilion if sign == "✕" else canvas.colors.gold, canvas.ground, bold=True)
        points = (oval.inside(key.place + way + more * step, LANE + len(text) // 2) for more in range(40))
        target = ("", "") if is_plain else ("node", node)  # Or a lesson would point at the number.
        ways.append(way + step * (labels.put(text, style, points, target) - 1))
    meaning = "the key's replicas: the first distinct nodes clockwise from its hash"
    canvas.explain("1st", canvas.colors.bright, meaning)
    return ways


def _ordinal(number: str) -> str:
    """A bare number on the walk would look like the name of another node."""
    return number + {"1": "st", "2": "nd", "3": "rd"}.get(number, "th")

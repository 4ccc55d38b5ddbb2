"""The named keys that are on their way from one node to another, drawn inside the ring.

A node that has fetched a range waits for as long as its bytes take at the `transfer_rate`, and only then reports that
it has the range. That wait is the transfer's duration, so the keys cross the ring while its timer runs.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from algorithms.placement.fixed_buckets import TOP
from algorithms.placement.ring import HashRing
from algorithms.ring.machine import RingMachine
from algorithms.ring.range_transfer import UnitFetch
from algorithms.ring.state import State
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots, Point, between
from tui.drawing.theme import ink
from tui.frame.scene import Scene
from tui.systems.ring.key_labels import short_name
from tui.systems.ring.spread import Spread, circle_of
from tui.tiles.band import Oval
from tui.tiles.labels import Labels

_HEAD_START = 0.4
"""The part of the way that a key covers before the next one of its range sets out."""
_STEPS = 40
"""The number of points on a key's way."""
_INSET = 3.0
"""The columns between the band and the ends of a way, which lie under the nodes' chips."""


class Traveller(NamedTuple):
    """A key between two nodes, with the part of the way that it has covered."""

    key: str
    source: str
    target: str
    progress: float


def travellers_of(scene: Scene, spread: Spread) -> list[Traveller]:
    """Return the keys that running nodes are fetching."""
    travellers: list[Traveller] = []
    for node in spread.ring.everyone:
        if node in spread.stored and node not in spread.idle:
            machine = scene.world.machine(node, scene.spec.name)
            if isinstance(machine, RingMachine):
                travellers += _fetched_by(scene, spread, machine.state)
    return travellers


def _fetched_by(scene: Scene, spread: Spread, state: State) -> Iterator[Traveller]:
    for exchange in state.exchanges.values():
        timer = scene.world.timer(state.name, scene.spec.name, f"paced {exchange.number}")
        span = exchange.span
        if timer is None or span is None or exchange.wanted or not isinstance(exchange.purpose, UnitFetch):
            continue
        gained = (key for key, receivers in spread.moves.items() if state.name in receivers)
        keys = sorted(key for key in gained if span.has(spread.new.position(key)))
        elapsed = (scene.world.now - timer.set_at) / max(1, timer.due - timer.set_at)
        first_progress = elapsed * (1 + _HEAD_START * (len(keys) - 1))
        for number, key in enumerate(keys):
            progress = first_progress - _HEAD_START * number
            if progress >= 0:
                yield Traveller(key, exchange.peer, state.name, min(1.0, progress))


def draw_travellers(
    canvas: Canvas, oval: Oval, ring_labels: Labels, spread: Spread, travellers: Sequence[Traveller]
) -> None:
    """Draw each key at the free point that is nearest to its position, on a dotted line between its two nodes."""
    labels = Labels(canvas)
    labels.taken = set(ring_labels.taken)
    ways = {}
    for traveller in sorted(travellers, key=lambda traveller: -traveller.progress):
        way = _way_of(oval, spread, traveller)
        ways[tuple(way)] = canvas.color_of(traveller.target)

        text = f" {short_name(traveller.key)} "
        style = ink(canvas.colors.ink, canvas.colors.bright, bold=True)
        nearest_first = sorted(range(len(way)), key=lambda step: abs(step - traveller.progress * _STEPS))
        clear_points = (way[step] for step in nearest_first if labels.is_clear(text, way[step]))
        if labels.put(text, style, clear_points, ("item", traveller.key)):
            canvas.explain(text, style, "a key on its way to its new node")

    dots = Dots()
    for points, color in ways.items():
        _draw_arrowhead(labels, points, color)
    for points, color in ways.items():
        for x, y in points:
            if labels.is_blank(int(x), int(y)):
                dots.dot(x, y, color)
    dots.draw(canvas)


def _draw_arrowhead(labels: Labels, way: Sequence[Point], color: str) -> None:
    """Draw an arrow in the last free cell of a way, so that a still picture shows the direction."""
    for step in reversed(range(len(way) // 2, len(way))):
        x, y = way[step]
        if labels.is_blank(int(x), int(y)):
            from_x, from_y = way[step - _STEPS // 8]
            is_level = abs(x - from_x) > 2 * abs(y - from_y)
            arrows = "←→" if is_level else "↑↓"
            is_forwards = x > from_x if is_level else y > from_y
            labels.canvas.text(int(x), int(y), arrows[1] if is_forwards else arrows[0], color, bold=True)
            return


def _way_of(oval: Oval, spread: Spread, traveller: Traveller) -> list[Point]:
    """Return the points of a curve through the middle of the ring. Neighbours are too close for a straight line."""
    place = spread.new.position(traveller.key) / TOP
    start = oval.inside(_next_token(spread.old, traveller.source, place), _INSET)
    end = oval.inside(_next_token(spread.new, traveller.target, place), _INSET)
    centre = oval.width / 2, oval.height / 2
    bend = between(between(start, end, 0.5), centre, 2.0)
    shares = (step / _STEPS for step in range(_STEPS + 1))
    return [between(between(start, bend, share), between(bend, end, share), share) for share in shares]


def _next_token(ring: HashRing, node: str, place: float) -> float:
    """Return the place of the node's first token clockwise from `place`, or `place` itself if it has none."""
    circle = circle_of(ring)
    tokens = (bound for bound, owner in zip(circle.bounds, circle.owners, strict=True) if owner == node)
    return min(tokens, key=lambda token: (token - place) % 1.0, default=place)

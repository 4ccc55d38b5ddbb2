"""The clients' writes, as dots inside the ring. They are the only part of the picture that changes in every frame."""

from __future__ import annotations

from collections.abc import Iterator

from playground.systems.ring import Written
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.ring.move import log_of
from tui.systems.ring.spread import Spread, circle_of
from tui.tiles.band import Oval

LAP = 1.5
"""Seconds in which a write runs past its nodes."""
FLASH = 0.3
"""Seconds for which a written key is lit."""

LANE = 1.8
"""Columns between the band and the dots."""


def draw_flashes(canvas: Canvas, scene: Scene, spread: Spread, oval: Oval) -> None:
    """Light up each key that was just written."""
    for write, _ in _latest_writes(scene, FLASH):
        if write.key in spread.keys:
            x, y = map(int, oval.inside(spread.keys[write.key], LANE))
            if _is_blank(canvas, x, y, 1):
                canvas.sign(x, y, "•", canvas.colors.text, "a key that was just written")


def draw_one_write(canvas: Canvas, scene: Scene, spread: Spread, oval: Oval) -> None:
    """Let one write after the other run clockwise from its key, past the nodes that have stored it."""
    spent = scene.time.seconds % LAP
    writes = [write for write, age in _latest_writes(scene, spent + LAP) if age >= spent]
    if not writes or writes[-1].key not in spread.keys:
        return
    key = writes[-1].key
    start = spread.keys[key]
    nodes = {write.node for write in writes if write.key == key}
    circle = circle_of(spread.new)
    ways: dict[str, float] = {}
    for place, node in zip(circle.bounds, circle.owners, strict=True):
        if node in nodes:
            ways[node] = min(ways.get(node, 1.0), (place - start) % 1.0)
    place = (start + max(ways.values(), default=0.0) * spent / LAP) % 1.0
    x, y = map(int, oval.inside(place, LANE))
    if not _is_blank(canvas, x, y, 1):
        return
    word = x - len("write ") if place < 0.5 else x + len("• ")  # It points inwards.
    if _is_blank(canvas, word - 1, y, len(" write ")):
        canvas.text(word, y, "write")
    canvas.sign(x, y, "•", canvas.colors.bright, "a write in flight to its key's replicas")


def _is_blank(canvas: Canvas, x: int, y: int, width: int) -> bool:
    if x < 0 or not 0 <= y < canvas.height:
        return False
    left = canvas.left + x
    return "".join(canvas.page.chars[canvas.top + y][left : left + width]).isspace()


def _latest_writes(scene: Scene, seconds: float) -> Iterator[tuple[Written, float]]:
    """The writes that the screen has passed within so many seconds, each with its age. The newest is first."""
    if scene.followed is not None:
        return
    for write in reversed(log_of(scene).writes):
        age = scene.time.age(write.at)
        if age >= seconds:
            return
        yield write, age

"""The ring's picture: the circle and each node's share. More room adds one key in full, and the messages in flight."""

from __future__ import annotations

import re

from algorithms.machine import counted
from algorithms.ring.table import placement
from playground.io.escaping import visible
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Flight, Scene
from tui.systems.ring.chunks import File, draw_file, file_of, rows_of_file
from tui.systems.ring.frame import KeyFace
from tui.systems.ring.replicas import draw_key, draw_key_row, key_in_full, rows_of_key
from tui.systems.ring.scale import TO_SCALE
from tui.systems.ring.shares import draw_moved, draw_shares, members_of, rows_of_shares
from tui.systems.ring.spread import Spread, take_spread
from tui.systems.ring.wheel import Wheel
from tui.tiles.graph import Graph, draw_graph, draw_strip, fits
from tui.tiles.replicas import DETAILED

LARGEST = 29
"""Rows of the circle."""

BESIDE = 11
"""The least columns for the shares, where they stand beside the circle."""

CHUNK = re.compile(r"file/[^/]+/(\d{6})")

SHARES_AND_KEY = 16
"""With fewer rows, what a change of members has moved matters more than a key that nobody has chosen."""

GRAPH, PANEL = 40, 30
"""The least columns for the graph with its clients, and for the figures."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one ring store."""
    spread = scene.recent(take_spread)
    file = scene.cached("file", spread, lambda: file_of(scene))
    is_detailed = canvas.width >= DETAILED and canvas.height >= 11
    shares_first = _has_moved(spread) and canvas.height < SHARES_AND_KEY
    # A lens shows the tokens around one key, so a small picture with a lens is about that key too.
    has_lens = not _has_moved(spread) and len(placement(spread.after, spread.settings).bounds) > TO_SCALE
    key = key_in_full(scene, spread, needs_one=(is_detailed or has_lens) and file is None and not shares_first)
    canvas.marks.items += spread.plan.keys
    if file is not None and canvas.height >= rows_of_file(scene):
        _with_file(canvas, scene, spread, key, file)
    elif is_detailed:
        _in_detail(canvas, scene, spread, key)
    else:
        _in_outline(canvas, scene, spread, key)


def _circle(canvas: Canvas, scene: Scene, spread: Spread, key: KeyFace | None) -> None:
    """The largest circle that fits, in the middle of the canvas."""
    rows = min(canvas.height, canvas.width // 2, LARGEST)
    Wheel(canvas.part(canvas.width // 2 - rows, (canvas.height - rows) // 2, 2 * rows, rows), scene, spread, key).draw()


def _in_outline(canvas: Canvas, scene: Scene, spread: Spread, key: KeyFace | None) -> None:
    """The shares stand below the circle or beside it, whichever leaves the larger circle."""
    notes, table = 1 if canvas.height < 20 else 3, rows_of_shares(scene, canvas.width)
    above = min(canvas.height - table - notes, canvas.width // 2)
    beside = min(canvas.height - 1, (canvas.width - BESIDE) // 2)
    if above >= beside:
        _circle(canvas.part(0, 0, canvas.width, canvas.height - table - notes), scene, spread, key)
        shares = canvas.part(0, canvas.height - table - notes, canvas.width, table)
    else:
        notes, rest = 1, canvas.width - 2 * beside
        left, gap = max(0, (rest - 34) // 2), 1 if rest < 16 else 3
        _circle(canvas.part(left, 0, 2 * beside, canvas.height - 1), scene, spread, key)
        top = max(0, (canvas.height - len(scene.moment.servers) - 1) // 2)
        shares = canvas.part(left + 2 * beside + gap, top, 28, canvas.height - 1 - top)
    scene.steady(shares, "shares", lambda own: draw_shares(own, scene, spread))
    below = canvas.part(0, canvas.height - notes, canvas.width, notes)
    if key is not None and not spread.is_moving:
        draw_key_row(below, key)
    else:
        draw_moved(below, spread)


def _in_detail(canvas: Canvas, scene: Scene, spread: Spread, key: KeyFace | None) -> None:
    """From the left: the circle, the graph and the figures. With less room, the key stands below the other two."""
    width, height = canvas.width, canvas.height
    rows = min(height, LARGEST, (width - GRAPH - PANEL - 4) // 2)
    graph = min(56, width - 2 * rows - 4 - max(PANEL, width // 4))
    if rows >= min(height, 16) and fits(scene, graph, height):
        _circle(canvas.part(0, 0, 2 * rows, height), scene, spread, key)
        _machines(canvas.part(2 * rows + 2, 0, graph, height), scene, spread)
        panel = canvas.part(2 * rows + graph + 4, (height - LARGEST) // 2, width, LARGEST)
        scene.steady(panel, "panel", lambda own: _figures(own, scene, spread, key, with_shares=True))
        return
    if width < 72 and scene.followed is None:  # The graph would leave a small circle.
        rows = min(height - 2, (width - PANEL + 4) // 2)
        _circle(canvas.part(0, 0, 2 * rows, height - 2), scene, spread, key)
        panel = canvas.part(2 * rows + 2, 0, width, height - 2)
        scene.steady(panel, "panel", lambda own: _figures(own, scene, spread, key, with_shares=True))
        _machines(canvas.part(0, height - 2, width, 2), scene, spread)
        return
    rows = min(height, LARGEST, max(12, (width - GRAPH - 2) // 2))
    right, below = canvas.part(2 * rows + 2, 0, width, height), rows_of_key(key) + (2 if _has_moved(spread) else 0)
    if height - rows >= 5:  # There is room for the figures below the circle.
        below, rows = min(max(5, below), height - rows), min(rows, height - 5)
        _circle(canvas.part(0, 0, 2 * rows, height - below), scene, spread, key)
        _machines(right.part(0, 0, width, height - below), scene, spread)
        notes = canvas.part(0, height - below, width, below)
    else:
        _circle(canvas.part(0, 0, 2 * rows, height), scene, spread, key)
        below = below if fits(scene, right.width, height - below - 3) else 1
        _machines(right.part(0, 0, width, height - below), scene, spread)
        notes = right.part(0, height - below, width, below)
    scene.steady(notes, "notes", lambda own: _figures(own, scene, spread, key, with_shares=False))


def _with_file(canvas: Canvas, scene: Scene, spread: Spread, key: KeyFace | None, file: File) -> None:
    """The strip has the full width if that leaves a circle above it. Otherwise it stands beside the circle."""
    width, height, rows = canvas.width, canvas.height, rows_of_file(scene)
    if height - rows >= 10 or (width < 70 and height - rows >= 7):
        upper, strip = canvas.part(0, 0, width, height - rows), canvas.part(0, height - rows, width, rows)
        if width >= DETAILED:
            circle = max(2 * min(upper.height, LARGEST, width // 5), width // 3)
            _circle(upper.part(0, 0, circle, height), scene, spread, key)
            _machines(upper.part(circle + 2, 0, width, height), scene, spread)
        else:
            _circle(upper, scene, spread, key)
    elif width >= 70:
        circle = 2 * min(height, width // 6)
        _circle(canvas.part(0, 0, circle, height), scene, spread, key)
        strip = canvas.part(circle + 2, height - rows, width, rows)
        _machines(canvas.part(circle + 2, 0, width, height - rows), scene, spread)
    else:
        strip = canvas
    scene.steady(strip, "strip", lambda own: draw_file(own, scene, spread, file))


def _machines(canvas: Canvas, scene: Scene, spread: Spread) -> None:
    """The graph, or the machines in one row above their shares."""
    graph = Graph(members_of(canvas, scene, spread), wording=_words, has_mesh=True)
    if fits(scene, canvas.width, canvas.height):
        draw_graph(canvas, scene, graph)
    elif canvas.height >= 2:
        draw_strip(canvas.part(0, 0, canvas.width, 2), scene, graph)
        shares = canvas.part(0, 3, canvas.width, canvas.height)
        scene.steady(shares, "shares", lambda own: draw_shares(own, scene, spread))


def _words(flight: Flight) -> str:
    """The key of a chunk is too long for a message."""
    return visible(CHUNK.sub(lambda match: f"#{int(match[1]) + 1}", flight.words))


def _has_moved(spread: Spread) -> bool:
    return spread.before != spread.after


def _figures(canvas: Canvas, scene: Scene, spread: Spread, key: KeyFace | None, with_shares: bool) -> None:
    """From the top: the shares, the key, and the quorums. What a change has moved is in the last rows."""
    if canvas.height == 1:
        if key is None or spread.is_moving:
            draw_moved(canvas, spread)
        else:
            draw_key_row(canvas, key)
        return
    y, moved = 0, 2 if _has_moved(spread) else 0
    if with_shares:
        y = max(2, min(len(scene.moment.servers), canvas.height - rows_of_key(key) - moved - 2))
        canvas.text(0, 0, "copies on each node", canvas.colors.text, bold=True)
        draw_shares(canvas.part(0, 1, min(canvas.width, 34), y), scene, spread)
        y += 2
    if key is not None:
        draw_key(canvas.part(0, y, canvas.width, canvas.height - y - moved), key)
        y += rows_of_key(key) + with_shares
    _notes(Flow(canvas.part(0, y, canvas.width, canvas.height - y - moved)), spread)
    draw_moved(canvas.part(0, canvas.height - moved, canvas.width, moved), spread)


def _notes(flow: Flow, spread: Spread) -> None:
    settings, colors = spread.settings, flow.canvas.colors
    for names in spread.believers[1:3]:
        flow.line(2).say(f"{', '.join(names)}: another table of members.", colors.gold)
    if flow.line().rows_left > 60 // max(1, flow.canvas.width):
        flow.say(f"A write waits for {settings.w} of {counted(settings.n, 'replica')}, and a read for {settings.r}.")
    if flow.gap(2).rows_left >= 2 and spread.hottest:
        counts = (f"{count:,} for {visible(key[-12:])}" for key, count in spread.hottest)
        flow.say(f"Most requests: {', '.join(counts)}.")

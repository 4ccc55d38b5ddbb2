"""What each node of a ring store holds, for a lesson: a box with its keys, or a bar if the keys are many."""

from __future__ import annotations

from math import ceil

from algorithms.machine import counted
from playground.io import visible
from playground.systems.ring import divisor
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.systems.ring.bars import Bars, draw_bar
from tui.systems.ring.spread import Spread, circle_of

BOX = 19
"""Columns."""
NAME = 6
PLACES = 100
"""A hash is shown in percent of the way round the ring, like the setting `initial_tokens`."""
TALLEST = 8


def draw_boxes(canvas: Canvas, spread: Spread, has_numbers: bool) -> None:
    """The boxes fill as many rows as they need. With hash mod n, a heading states the rule."""
    nodes = list(spread.stored)
    is_modulo = spread.settings.placement == "modulo"
    heading = 2 if is_modulo else 0
    across = max(1, min(len(nodes), canvas.width // BOX))
    down = ceil(len(nodes) / across)
    height = min(TALLEST, (canvas.height - heading) // down)
    left = (canvas.width - across * BOX) // 2
    top = (canvas.height - heading - down * height) // 2
    if is_modulo and has_numbers:
        rule = f"hash mod {divisor(spread.new.members)}"
        canvas.centred(canvas.width // 2, top, rule, canvas.colors.bright, bold=True)
    for number, node in enumerate(nodes):
        row, column = divmod(number, across)
        rows = TALLEST if row == down - 1 else height  # The lowest boxes get the rows that are left over.
        _box(canvas.part(left + column * BOX, top + heading + row * height, BOX, rows), spread, node, has_numbers)


def _box(box: Canvas, spread: Spread, node: str, has_numbers: bool) -> None:
    colors = box.colors
    box.page.box(box.left, box.top, box.width, box.height, box.look.glyphs.panel, ink(colors.line, box.ground))
    box.fitted(box.chip(1, 0, node), 0, f" {_place_of(spread, node)} " if has_numbers else "")
    keys = sorted(spread.keys.keys() & spread.stored[node], key=spread.keys.__getitem__)
    room = max(1, box.height - 2)
    shown = keys if len(keys) <= room else keys[: room - 1]
    scale = spread.settings.buckets if spread.settings.placement == "modulo" else PLACES
    for y, key in enumerate(shown, 1):
        has_moved = node in spread.moves.get(key, ())
        color = colors.gold if has_moved else colors.text
        box.text(2, y, clip(visible(key), NAME), color)
        if has_numbers:
            box.text(3 + NAME, y, f"{int(spread.keys[key] * scale):2}{' moved' if has_moved else ''}", color)
    if len(shown) < len(keys):
        box.text(2, room, f"and {len(keys) - len(shown)} more")


def draw_key_counts(canvas: Canvas, spread: Spread, bars: Bars) -> None:
    """Draw each node's bar below its tokens and keys in words, with the keys that it had before the latest change."""
    count = len(bars.holdings)
    pitch = max(1, min(3, (canvas.height + 1) // count))
    top = max(0, (canvas.height + 1 - pitch * count) // 2)
    longest = max(bars.longest, len(spread.keys))  # All pages of a lesson then have one scale.
    for number, holding in enumerate(bars.holdings):
        node = holding.node
        rows = canvas.part(0, top + number * pitch, canvas.width, pitch)
        state = spread.idle.get(node) or counted(circle_of(spread.new).owners.count(node), "token")
        x = rows.chip(0, 0, node)
        x = rows.text(x + 1, 0, f"{state}, {counted(holding.held, 'key')}", rows.colors.text)
        if holding.before not in (None, holding.held):
            rows.fitted(x, 0, f" (was {holding.before})", rows.colors.gold)
        draw_bar(rows.part(0, 1, rows.width - 1, 1), holding, longest)


def _place_of(spread: Spread, node: str) -> str:
    """Which hashes the node gets."""
    circle = circle_of(spread.new)
    if node in spread.idle:
        return spread.idle[node]
    if node not in circle.owners:
        return "not on ring"
    first = circle.owners.index(node)
    if spread.settings.placement == "modulo":
        return f"remainder {first}"
    tokens = circle.owners.count(node)
    return f"at {round(circle.bounds[first] * PLACES)}" if tokens == 1 else f"{tokens} tokens"

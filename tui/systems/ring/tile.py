"""The ring's tile: the circle with its keys, each node's share, and what the latest change of members has moved.

A node that joins or leaves stands in the middle of the circle, and each copy flies to it or from it when it is written.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from zlib import crc32

from algorithms.ring.table import placement
from playground.systems.ring.log import RingLog
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots, Point, between
from tui.drawing.theme import mix
from tui.drawing.words import counted
from tui.frame.scene import Scene
from tui.systems.ring.band import Arc, Band, draw_band
from tui.systems.ring.builder import circle_of
from tui.systems.ring.frame import marks_for
from tui.systems.ring.shares import draw_key, draw_moved, draw_shares, rows_of_shares
from tui.systems.ring.spread import Key, Spread, take_spread

FLIGHT = 0.7
"""Seconds in which a moved copy flies, and for which a key that was read or written is lit."""

FEW = 48
"""So few keys, such as the chunks of a file, are drawn larger."""

LARGEST = 25
"""Rows of the circle."""

BESIDE = 11
"""The least columns for the shares, where they stand beside the circle."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one ring store, with the shares below the circle or beside it, whichever leaves the larger circle."""
    spread = scene.recent(take_spread)
    notes = 1 if canvas.height < 20 else 3
    table = rows_of_shares(scene, canvas.width)
    above = min(canvas.height - table - notes, canvas.width // 2, LARGEST)
    beside = min(canvas.height - 1, (canvas.width - BESIDE) // 2, LARGEST)
    if above >= beside:
        top = (canvas.height - table - notes - above) // 2
        _circle(canvas.part((canvas.width - 2 * above) // 2, top, 2 * above, above), scene, spread)
        draw_shares(canvas.part(0, canvas.height - table - notes, canvas.width, table), scene, spread)
    else:
        notes, rest = 1, canvas.width - 2 * beside
        left, gap = max(0, (rest - 34) // 2), 1 if rest < 16 else 3
        _circle(canvas.part(left, (canvas.height - 1 - beside) // 2, 2 * beside, beside), scene, spread)
        top = max(0, (canvas.height - len(scene.moment.servers) - 1) // 2)
        draw_shares(canvas.part(left + 2 * beside + gap, top, 28, canvas.height - 1 - top), scene, spread)
    below = canvas.part(0, canvas.height - notes, canvas.width, notes)
    if scene.chosen in spread.plan.keys and not spread.is_moving:
        draw_key(below, scene, spread)
    else:
        draw_moved(below, scene, spread)


def _circle(canvas: Canvas, scene: Scene, spread: Spread) -> None:
    if canvas.height < 4:
        return
    band, servers = Band(canvas.height), scene.moment.servers
    state = (band, canvas.look, spread.before, spread.after, spread.is_moving, spread.arrived, len(spread.plan.keys))
    states = (scene.topology, tuple(map(canvas.is_up, servers)))
    still = scene.cached("circle", (state, states), lambda: _still(canvas, band, scene, spread))
    canvas.page.paste(still.page, canvas.left, canvas.top)
    canvas.explain("▄▄", canvas.color_of(servers[0]), "an arc of the ring: its node holds the first copy of its keys")
    canvas.explain("⠪" if canvas.look.glyphs.braille else ".", canvas.colors.text, "keys, each beside its arc")
    canvas.marks.targets += [
        each._replace(x=each.x + canvas.left, y=each.y + canvas.top) for each in still.marks.targets
    ]
    _activity(canvas, band, scene, spread)
    _middle(canvas, band, scene, spread)
    if chosen := spread.plan.keys.get(scene.chosen):
        x, y = _place(band, chosen)
        canvas.sign(int(x), int(y), canvas.look.glyphs.chosen, canvas.colors.bright, "the selected key")


def _still(canvas: Canvas, band: Band, scene: Scene, spread: Spread) -> Canvas:
    """The arcs and the keys, which change seldom."""
    still, dots = Canvas.blank(canvas.width, canvas.height, canvas.look, canvas.machines), Dots()
    few, cells = len(spread.plan.keys) <= FEW, {}
    for key in spread.plan.keys.values():
        waits = spread.is_moving and (key.name, key.after[0]) not in spread.arrived
        color, (x, y) = canvas.color_of(key.before[0] if waits else key.after[0]), _place(band, key)
        cells[int(x), int(y)] = key.name
        if few:
            still.text(int(x), int(y), canvas.look.glyphs.block, color)
        else:
            dots.dot(x, y, mix(canvas.ground, color, 0.8))
    dots.draw(still)
    draw_band(still, band, tuple(_arcs(scene, spread)), lambda node: marks_for(scene.moment.servers).get(node, "?"))
    for (column, row), name in cells.items():
        still.target(column, row, 1, "item", name)
    return still


def _place(band: Band, key: Key) -> Point:
    """Inside the band. Keys are scattered over a few lanes, or most would hide each other."""
    lanes = max(0.4, min(3.0, band.rows / 7 - 0.3))
    return band.point(key.place, band.hole - 1.5 - lanes * (crc32(key.name.encode()) % 8) / 7)


def _arcs(scene: Scene, spread: Spread) -> Iterator[Arc]:
    """An arc that changes hands takes its new colour as far as its keys have arrived."""
    new = circle_of(placement(spread.after, spread.settings))
    old = circle_of(placement(spread.before, spread.settings)) if spread.is_moving else new
    is_cut_off = scene.topology.is_cut_off
    for begin, end in pairwise(sorted({0.0, 1.0, *old.bounds, *new.bounds})):
        owner, coming = (circle.owner_at((begin + end) / 2) for circle in (old, new))
        done = 1.0
        if owner != coming:
            keys = [key.name for key, node in spread.plan.moves if node == coming and begin < key.place <= end]
            done = sum((name, coming) in spread.arrived for name in keys) / len(keys) if keys else 0.0
        middle = begin + (end - begin) * done
        if done:
            yield Arc(begin, middle, coming, "", is_cut_off(coming))
        if done < 1:
            yield Arc(middle, end, owner, coming, is_cut_off(owner))


def _activity(canvas: Canvas, band: Band, scene: Scene, spread: Spread) -> None:
    """Keys that were just read or written light up, and copies that were just moved fly."""
    log, (node, joins) = scene.log, spread.changed
    assert isinstance(log, RingLog), f"{scene.spec.name} is a ring store with the log of another kind."
    middle, glyphs = (float(band.rows), band.rows / 2 - 1), canvas.look.glyphs
    few = len(spread.plan.keys) <= FEW
    for accesses, sign in ((log.reads, glyphs.open_block), (log.writes, glyphs.block)):
        for access in reversed(accesses):
            age = scene.time.age(access.at) / FLIGHT
            if age >= 1:
                break
            key = spread.plan.keys.get(access.key)
            if key is None:
                continue
            if accesses is log.writes and spread.is_moving and access.node not in key.before:
                spread_out = crc32(key.name.encode()) % 5 / 20  # The keys of one message would fly as one.
                share = max(0.0, min(1.0, (age - spread_out) / 0.8))
                is_between_others = joins and access.node != node  # With hash mod n, most copies move so.
                start, end = (_place(band, key), middle) if joins else (middle, _place(band, key))
                x, y = between(start, band.point(key.place, band.hole) if is_between_others else end, share)
                canvas.sign(int(x), int(y), "●", canvas.color_of(access.node), "a copy of a key that moves")
            elif few or (age < 0.4 and accesses is log.writes):
                x, y = _place(band, key)
                what = "read" if accesses is log.reads else "written"
                canvas.sign(int(x), int(y), sign if few else "•", canvas.colors.bright, f"a key that was just {what}")


def _middle(canvas: Canvas, band: Band, scene: Scene, spread: Spread) -> None:
    """The number of keys, or the node that joins or leaves with the copies that have moved."""
    colors, y, room = canvas.colors, (band.rows - 1) // 2, int(2 * band.hole) - 6
    node, joins = spread.changed
    if spread.is_moving:
        done, whole = len(spread.arrived), len(spread.plan.moves)
        label = f" {'joins' if joins else 'leaves'}" if room > 10 else ""
        if node:
            x = canvas.chip(canvas.start_of(band.rows, len(node) + 2 + len(label)), y - 1, node)
            canvas.text(x, y - 1, label, canvas.color_of(node), bold=True)
        canvas.centred(band.rows, y, f"{done} of {whole}" if room > 10 else f"{done}/{whole}", colors.bright, True)
        if room > 10:
            canvas.centred(band.rows, y + 1, "copies moved")
        return
    count = f"{len(spread.plan.keys):,}{'+' if spread.is_sample else ''}"
    if room > 10:
        canvas.centred(band.rows, y, f"{count} key{'' if count == '1' else 's'}", colors.text, bold=True)
        canvas.centred(band.rows, y + 1, counted(min(spread.settings.n, len(spread.after)), "replica"))
    else:
        canvas.centred(band.rows, y, count, colors.text, bold=True)
        canvas.centred(band.rows, y + 1, "keys")

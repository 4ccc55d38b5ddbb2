"""The ring's circle: an arc for each token, the keys inside it, and the walk from one key to its replicas.

A node that joins or leaves stands in the middle of the circle, and each copy flies to it or from it when it is written.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from zlib import crc32

from algorithms.machine import counted
from algorithms.ring.table import placement
from playground.systems.ring.story import RingLog
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots, Point, between
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.systems.ring.band import Arc, Band, draw_band
from tui.systems.ring.frame import Circle, KeyFace, marks_for
from tui.systems.ring.scale import BEGIN, SPAN, scale_of
from tui.systems.ring.spread import Key, Spread, circle_of

FLIGHT = 0.7
"""Seconds in which a moved copy flies, and for which a key that was read or written is lit."""

FEW = 48
"""So few keys, such as the chunks of a file, are drawn larger."""

WALKED = 10
"""A circle of so many rows has room for the walk from a key to its replicas."""


class Wheel:
    """One picture of the circle. `key` is the one that is shown in full, if any."""

    def __init__(self, canvas: Canvas, scene: Scene, spread: Spread, key: KeyFace | None) -> None:
        self._canvas, self._scene, self._spread, self._key = canvas, scene, spread, key
        self._band = Band(canvas.height)
        self._new = circle_of(placement(spread.after, spread.settings))
        self._old = circle_of(placement(spread.before, spread.settings)) if spread.is_moving else self._new
        self._bounds = scene.cached("bounds", (self._old, self._new), lambda: _bounds(self._old, self._new))
        self._scale = scale_of(self._bounds, canvas.height, 0.0 if key is None else key.place)

    def draw(self) -> None:
        """Fill the canvas, which is twice as wide as it is high."""
        canvas, scene, spread = self._canvas, self._scene, self._spread
        if canvas.height < 4:
            return
        walk = self._key and (self._key.key, [(each.node, each.token) for each in self._key.replicas if each.token])
        ring = (self._old, self._new, spread.is_moving, spread.arrived, len(spread.plan.keys), repr(walk))
        states = (canvas.height, canvas.look, scene.topology, tuple(canvas.machines.values()), scene.followed is None)
        canvas.paste(scene.cached("circle", (ring, states), self._still))
        if scene.followed is None:
            self._activity()
        self._middle()
        if self._key is not None:
            x, y = map(int, self._beside_band(self._key.place))
            canvas.sign(x, y, canvas.look.glyphs.chosen, canvas.colors.bright, "the key that is shown in full")

    # ------------------------------------------------------------ what changes seldom

    def _still(self) -> Canvas:
        canvas, servers = self._canvas, self._scene.moment.servers
        still = Canvas.blank(canvas.width, canvas.height, canvas.look, canvas.machines)
        self._keys(still)
        draw_band(still, self._band, self._shown_arcs(), marks_for(servers))
        still.explain("▄", still.color_of(servers[0]), "a token's arc: its node holds the first copy of the keys in it")
        if self._scale.edges:
            self._rest(still)
        if self._key is not None and canvas.height >= WALKED:
            self._walk(still, self._key)
        return still

    def _keys(self, canvas: Canvas) -> None:
        spread, dots, cells = self._spread, Dots(), {}
        share = 0.8 if self._scene.followed is None else 0.3
        for key in spread.plan.keys.values():
            waits = spread.is_moving and (key.name, key.after[0]) not in spread.arrived
            color, (x, y) = canvas.color_of(key.before[0] if waits else key.after[0]), self._point(key)
            if not self._scale.covers(key.place):
                dots.dot(x, y, canvas.colors.faint)
                continue
            cells[int(x), int(y)] = key.name
            if self._is_large:
                canvas.text(int(x), int(y), "•", mix(canvas.ground, color, share + 0.2))
            else:
                dots.dot(x, y, mix(canvas.ground, color, share))
        dots.draw(canvas)
        if signs := canvas.page.plain().split():
            canvas.explain("•" if self._is_large else signs[0][0], canvas.colors.text, "keys, each beside its arc")
        for (column, row), name in cells.items():
            canvas.target(column, row, 1, "item", name)

    def _shown_arcs(self) -> tuple[Arc, ...]:
        """The arcs at their places on the circle, from the top. Those that the lens leaves out have no owner."""
        if not self._scale.edges:
            return tuple(self._arcs(pairwise((0.0, *self._bounds, 1.0))))
        found = list(self._left_out())
        for arc in self._arcs(pairwise(self._scale.edges)):
            begin, end = (self._scale.shown(each % 1.0) for each in (arc.begin + 1e-12, arc.end - 1e-12))
            wraps = [arc._replace(begin=begin, end=1.0), arc._replace(begin=0.0, end=end)]
            found += wraps if end < begin else [arc._replace(begin=begin, end=end)]
        return tuple(sorted(found))

    def _left_out(self) -> Iterator[Arc]:
        """A sample of the owners outside the lens, as dim stripes. One dark arc would look like a gap in the ring."""
        first, last, count = self._scale.edges[-1], self._scale.edges[0] + 1, self._band.rows
        marks = [(BEGIN + SPAN) % 1.0 + (1 - SPAN) * number / count for number in range(count + 1)]
        for number, (begin, end) in enumerate(pairwise(marks)):
            yield Arc(begin, end, "", sample=self._old.owner_at(first + (last - first) * (number + 0.5) / count))

    def _arcs(self, ranges: Iterator[tuple[float, float]]) -> Iterator[Arc]:
        """An arc that changes hands takes its new colour as far as its keys have arrived."""
        spread, is_cut_off = self._spread, self._scene.topology.is_cut_off
        last, is_shaded = "", False
        for begin, end in ranges:
            owner, coming = (circle.owner_at((begin + end) / 2) for circle in (self._old, self._new))
            done, last, is_shaded = 1.0, coming, coming == last and not is_shaded and end != 1.0
            if owner != coming:
                moves = (key for key, node in spread.plan.moves if node == coming)
                keys = [key.name for key in moves if (key.place - begin) % 1.0 <= end - begin]
                done = sum((name, coming) in spread.arrived for name in keys) / len(keys) if keys else 0.0
            middle = begin + (end - begin) * done
            if done:
                yield Arc(begin, middle, coming, "", is_cut_off(coming), is_shaded)
            if done < 1:
                yield Arc(middle, end, owner, coming, is_cut_off(owner))

    def _rest(self, canvas: Canvas) -> None:
        """Say how many tokens the lens leaves out."""
        count, colors = len(self._bounds) - len(self._scale.edges) + 1, canvas.colors
        noun = "buckets" if self._spread.settings.placement == "modulo" else "tokens"
        text = f"+{count:,} {noun}" if canvas.height > WALKED else f"{count:,} hidden"
        style = ink(colors.text, mix(canvas.ground, colors.grey, 0.14))
        y = int(self._band.point(0.5, self._band.hole + self._band.thickness / 2)[1])
        canvas.put(canvas.start_of(self._band.rows, len(text)), y, text, style)
        canvas.explain(text, style, f"the other {noun}: only those near one key are drawn, each equally wide")

    def _walk(self, canvas: Canvas, key: KeyFace) -> None:
        """A line clockwise from the key, with the number of each replica where the walk finds it."""
        start, dots = self._scale.shown(key.place), Dots()
        found = [(each.node, each.token) for each in key.replicas if each.token is not None]
        stops = [(node, (self._scale.shown(token - 1e-9) - start) % 1.0) for node, token in found]
        if self._spread.settings.placement == "modulo" or not stops:
            return
        length = max(way for _, way in stops)
        steps = max(1, int(length * 12 * self._band.hole))
        for step in range(steps):
            dots.dot(*self._band.point(start + length * step / steps, self._band.hole - 1.5), canvas.colors.bright)
        dots.draw(canvas)
        taken = {tuple(map(int, self._band.point(start, self._band.hole - 1.5)))}
        for number, (node, way) in enumerate(stops, 1):
            points = (self._band.point(start + way + step / 200, self._band.hole - 1.5) for step in range(200))
            x, y = next((cell for cell in ((int(x), int(y)) for x, y in points) if cell not in taken), (0, 0))
            taken |= {(x - 1, y), (x, y), (x + 1, y)}  # Neighbours would read as one number.
            canvas.put(x, y, str(number), ink(canvas.colors.ink, canvas.color_of(node), bold=True))
        canvas.explain("1", canvas.colors.text, "the replicas of the key: the first nodes that a walk clockwise meets")

    # ------------------------------------------------------------ places

    @property
    def _is_large(self) -> bool:
        return len(self._spread.plan.keys) <= FEW or bool(self._scale.edges)

    def _beside_band(self, place: float) -> Point:
        return self._band.point(self._scale.shown(place), self._band.hole - 1.5)

    def _point(self, key: Key) -> Point:
        """Inside the band. Many keys are scattered over a few lanes, or most would hide each other."""
        lanes = 0.0 if self._is_large else max(0.4, min(3.0, self._band.rows / 7 - 0.3))
        inset = 1.5 + lanes * (crc32(key.name.encode()) % 8) / 7
        return self._band.point(self._scale.shown(key.place), self._band.hole - inset)

    # ------------------------------------------------------------ what moves

    def _activity(self) -> None:
        """Keys that were just read or written light up, and copies that were just moved fly."""
        canvas, log, spread = self._canvas, self._scene.log, self._spread
        assert isinstance(log, RingLog), f"{self._scene.spec.name} is a ring store with the log of another kind."
        few = len(spread.plan.keys) <= FEW
        for accesses, sign, what in ((log.reads if few else (), "○", "read"), (log.writes, "•", "written")):
            for access in reversed(accesses):
                age = self._scene.time.age(access.at) / FLIGHT
                if age >= 1:
                    break
                key = spread.plan.keys.get(access.key)
                if key is not None and accesses is log.writes and spread.is_moving and access.node not in key.before:
                    self._fly(key, access.node, age)
                elif key is not None and (few or age < 0.4):
                    x, y = map(int, self._point(key))
                    canvas.sign(x, y, sign, canvas.colors.bright, f"a key that was just {what}")

    def _fly(self, key: Key, receiver: str, age: float) -> None:
        band, (node, joins) = self._band, self._spread.changed
        middle = (float(band.rows), band.rows / 2 - 1)
        spread_out = crc32(key.name.encode()) % 5 / 20  # The keys of one message would fly as one.
        start, end = (self._point(key), middle) if joins else (middle, self._point(key))
        if joins and receiver != node:  # With hash mod n, most copies move between the other nodes.
            end = band.point(self._scale.shown(key.place), band.hole)
        x, y = between(start, end, max(0.0, min(1.0, (age - spread_out) / 0.8)))
        self._canvas.sign(int(x), int(y), "●", self._canvas.color_of(receiver), "a copy of a key that moves")

    def _middle(self) -> None:
        """The number of keys, the followed key, or the node that joins or leaves with the copies that have moved."""
        canvas, band, spread = self._canvas, self._band, self._spread
        colors, y, room = canvas.colors, (band.rows - 1) // 2, int(2 * band.hole) - 6
        if self._scene.followed is not None and self._key is not None:
            canvas.centred(band.rows, y, clip(self._scene.followed.label, room), colors.bright, bold=True)
            if room > 12:
                canvas.centred(band.rows, y + 1, f"hash at {self._key.place:.0%}")
        elif spread.is_moving:
            self._moved(y, room > 10)
        elif room > 10:
            count = f"{len(spread.plan.keys):,}{'+' if spread.is_sample else ''}"
            canvas.centred(band.rows, y, f"{count} key{'' if count == '1' else 's'}", colors.text, bold=True)
            canvas.centred(band.rows, y + 1, counted(min(spread.settings.n, len(spread.after)), "replica"))
        else:
            canvas.centred(
                band.rows, y, f"{len(spread.plan.keys):,}{'+' if spread.is_sample else ''}", colors.text, True
            )
            canvas.centred(band.rows, y + 1, "key" if len(spread.plan.keys) == 1 else "keys")

    def _moved(self, y: int, is_roomy: bool) -> None:
        canvas, middle, (node, joins) = self._canvas, self._band.rows, self._spread.changed
        spread = self._spread
        done, whole = len(spread.arrived), len(spread.plan.moves)
        if spread.movement is not None and not spread.is_sample:  # The plan has the keys written since, too.
            done, whole = max(0, spread.movement.moved - (whole - done)), spread.movement.moved
        label = f" {'joins' if joins else 'leaves'}" if is_roomy else ""
        if node:
            x = canvas.chip(canvas.start_of(middle, len(node) + 2 + len(label)), y - 1, node)
            canvas.text(x, y - 1, label, canvas.color_of(node), bold=True)
        canvas.centred(middle, y, f"{done} of {whole}" if is_roomy else f"{done}/{whole}", canvas.colors.bright, True)
        if is_roomy:
            canvas.centred(middle, y + 1, "copies moved")


def _bounds(old: Circle, new: Circle) -> tuple[float, ...]:
    return tuple(sorted({*old.bounds, *new.bounds}))

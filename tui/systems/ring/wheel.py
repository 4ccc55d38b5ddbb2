"""The ring as on a whiteboard: the tokens on it, the keys outside, and inside the walk from one key to its replicas."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping
from itertools import islice, pairwise, product, tee
from math import remainder
from typing import NamedTuple
from zlib import crc32

from rich.cells import cell_len

from algorithms.placement.fixed_buckets import TOP
from algorithms.ring.table import owners_at
from playground.io.escaping import visible
from playground.systems.ring.narration.event_log import Written
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots, Point
from tui.drawing.glyphs import Kind
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.systems.ring.change import DONE, LANDING, Move
from tui.systems.ring.chunks import with_short_chunks
from tui.systems.ring.frame import KeyFace, marks_for
from tui.systems.ring.middle import draw_middle, wordings_of
from tui.systems.ring.routes import Lines, Stop, draw_routes, next_stop
from tui.systems.ring.spread import Spread, circle_of
from tui.systems.ring.stale_read import stale_read_of, stale_wordings
from tui.systems.ring.transfer import log_of
from tui.tiles.band import THICK, THIN, USUAL, Arc, Oval, cells_of, draw_band
from tui.tiles.labels import LONGEST, Labels, middle_of

FLIGHT = 0.9
"""Seconds in which a copy travels along its line."""
LAP = 1.5
"""Seconds in which a write runs past its nodes."""
FLASH = 0.3
"""Seconds for which a written key is lit."""

OUTSIDE = -2.2
"""The lane of the keys, in columns from the ring."""
INSIDE = 2.5
"""The lane of the walk, in columns from the ring."""

TOKEN = 3.5
"""A ring names all of its tokens if it has so many columns for each."""

NARROW = 10
"""In a ring with a smaller radius, a key's name would reach into the centre (columns)."""

ROOMY = 13
"""From this radius on, a travelling copy has a larger sign (columns)."""

DETOURS = sorted(product(range(-8, 9), (0, -2, 2, 4)), key=lambda way: abs(way[0]) + 1.8 * abs(way[1] + 0.1))
"""Where a token's name may go, the nearest first: half columns along the ring, and columns inside it."""


class Still(NamedTuple):
    """The part of the picture that changes seldom."""

    labels: Labels
    stops: dict[str, list[Stop]]
    """The tokens of each node that have a name on the ring."""
    lines: Lines


def _ordinal(number: str) -> str:
    """A bare number on the walk would look like the name of another node."""
    return number + {"1": "st", "2": "nd", "3": "rd"}.get(number, "th")


def _is_blank(canvas: Canvas, x: int, y: int, width: int) -> bool:
    """Whether these cells are empty, and one on each side."""
    cells = canvas.page.chars[canvas.top + y][canvas.left + x - 1 : canvas.left + x + width + 1]
    return x > 0 and not "".join(cells).strip(" •")


def margin_of(scene: Scene, spread: Spread, width: int, height: int) -> int:
    """The columns outside the ring that its keys get: for their names, for dots, or none."""
    if spread.is_named and len(spread.keys) > 1 and height >= 9:
        margin = 2 + max(min(LONGEST, cell_len(name)) for name in spread.keys)
        return margin if width - 2 * margin >= 18 else 0
    return 3 if min(height, width // 2) >= 17 and not (spread.is_named or scene.is_calm) else 0


class Wheel:
    """One picture of the ring. `key` is the one whose walk is shown, if any."""

    def __init__(self, canvas: Canvas, scene: Scene, spread: Spread, move: Move, key: KeyFace | None) -> None:
        self._canvas = canvas
        self._scene = scene
        self._spread = spread
        self._move = move
        self._key = key
        self._margin = margin_of(scene, spread, canvas.width, canvas.height)
        self._oval = Oval.within(canvas.width, canvas.height, self._margin)
        self._old = spread.old if spread.is_moving else spread.new
        self._new = spread.new
        self._is_crowded = max(len(self._old.bounds), len(self._new.bounds)) * TOKEN > self._oval.length
        self._is_named_outside = bool(self._margin) and spread.is_named
        servers = scene.moment.servers
        are_marks_plain = len({name[-1] for name in servers}) == len(servers) < 10
        self._has_marks = self._is_crowded and spread.is_striped and canvas.look.monochrome and are_marks_plain
        """Whether the ring is drawn in the last letters of its owners. Names between those could not be read."""
        self._is_plain = not scene.shows("table")
        """Whether a lesson shows beside the ring what has moved, so that the ring does without those signs."""
        self._cut_off = tuple(name for side in scene.topology.sides[1:] for name in side.servers)

    def draw(self) -> bool:
        """Returns whether its middle shows a stale read."""
        canvas = self._canvas
        spread = self._spread
        move = self._move
        key = self._key
        if canvas.height < 4:
            return False
        ring = (spread.old, spread.new, spread.keys, key and (key.key, key.stops))
        change = (move.beat, move.transfer.routes, move.waiting if self._margin else None)
        look = (self._oval, canvas.look, tuple(canvas.machines.values()), self._cut_off, self._scene.is_calm)
        still = self._scene.cached("wheel", (ring, change, look, self._is_plain), self._still)
        canvas.paste(still.labels.canvas)
        self._copies(still)
        if self._is_plain:
            return False
        if not spread.is_moving and not still.lines and not self._scene.is_calm:
            self._flashes(still.labels)
        read = stale_read_of(self._scene, spread)
        if read is not None and draw_middle(canvas, self._oval, still.labels, stale_wordings(read), canvas.colors.gold):
            return True
        draw_middle(canvas, self._oval, still.labels, wordings_of(self._scene, spread, move, key, self._is_crowded))
        if self._scene.is_calm and not still.lines and key is None:
            self._one_write(still)
        return False

    # ------------------------------------------------------------ what changes seldom

    def _still(self) -> Still:
        canvas = self._canvas
        oval = self._oval
        keys = self._spread.keys
        labels = Labels(Canvas.blank(canvas.width, canvas.height, canvas.look, canvas.machines, canvas.ground))
        in_order = sorted(keys, key=keys.__getitem__)
        for cell in cells_of(oval) if keys else ():  # A click on the ring chooses the next key clockwise.
            number = bisect_left(in_order, cell.place, key=keys.__getitem__)
            labels.canvas.target(cell.x, cell.y, 1, "item", in_order[number % len(keys)])
        dots = Dots()
        for name, place in keys.items() if self._margin and not self._spread.is_named else ():
            dots.dot(*oval.point(place, OUTSIDE - 0.8 + crc32(name.encode()) % 3 / 4), self._key_look(name)[1])
        dots.draw(labels.canvas)
        marks = marks_for(self._scene.moment.servers) if self._has_marks else {}
        draw_band(labels.canvas, oval, list(self._arcs()), marks, self._cut_off)
        if self._key is not None and oval.down >= 7:
            self._walk(labels, self._key)
        stops = self._tokens(labels)
        if self._spread.is_named and self._is_plain:  # The boxes give the hashes as numbers.
            labels.put("0 →", ink(canvas.colors.text, canvas.ground), [oval.point(0.0, INSIDE)], ("", ""), at=0)
        if self._is_named_outside:
            self._keys(labels)
        old = circle_of(self._spread.old)
        for place, node in zip(old.bounds, old.owners, strict=True):
            if node not in self._spread.ring.everyone:  # It has left, so its lines begin where it was.
                stops.setdefault(node, []).append((place, oval.point(place)))
        strength = 0.85 if self._spread.is_moving else 0.45
        if self._is_plain and not self._spread.is_moving:
            return Still(labels, stops, {})
        return Still(labels, stops, draw_routes(labels, oval, self._move.transfer.routes, stops, strength))

    def _arcs(self) -> Iterator[Arc]:
        """While keys move, the arcs whose replicas change are thick and all others thin.

        A calm ring marks only those that change colour, because nothing beside it tells of further replicas.
        """
        spread = self._spread
        beat = self._move.beat
        is_shown = beat < DONE or spread.is_named or bool(self._move.transfer.receivers)
        is_marked = spread.old != spread.new and beat > LANDING and is_shown and not self._is_plain
        replicas = 1 if self._scene.is_calm and not spread.is_named else spread.settings.n
        owners = circle_of(self._old if beat == LANDING else self._new)
        for end in (*sorted({*spread.old.bounds, *spread.new.bounds}), TOP):
            stroke = THICK if spread.is_striped else USUAL
            if is_marked and not spread.is_striped:
                old, new = ({*owners_at(ring, end, replicas)} for ring in (spread.old, spread.new))
                stroke = THIN if old == new else THICK
            yield Arc(end / TOP, owners.owner_at(end / TOP), stroke)

    def _tokens(self, labels: Labels) -> dict[str, list[Stop]]:
        """A token that would cover another stands beside the ring. Of too many, only each node's widest is named.

        The older nodes choose first, so that their names stay in place when one joins.
        """
        canvas = labels.canvas
        oval = self._oval
        old, new = (dict(zip(each.bounds, each.owners, strict=True)) for each in map(circle_of, (self._old, self._new)))
        places = sorted(old | new)
        widths = {place: (place - before) % 1.0 for before, place in zip([places[-1], *places], places, strict=False)}
        named = set[str]()
        drawn = dict[float, Point]()
        owners = old | new
        ranks = {name: rank for rank, name in enumerate(self._scene.moment.servers)}
        order = {at: (ranks.get(node, len(ranks)), at in old and at in new, -widths[at]) for at, node in owners.items()}
        for place in sorted(places, key=order.__getitem__):
            node = owners[place]
            sign = "+" if place not in old else "-" if place not in new else ""
            is_narrow = self._spread.is_striped and (self._is_plain or widths[place] * oval.length < TOKEN)
            if self._is_crowded and (node in named or is_narrow or self._has_marks):
                continue
            named.add(node)
            style = ink(canvas.colors.ink, canvas.color_of(node), bold=True)
            meaning = "a token: a point on the ring that belongs to a node (+ is new, - is to go)"
            is_halted = not canvas.is_up(node) or canvas.is_paused(node)
            if is_halted:
                sign = canvas.look.glyphs.frozen if canvas.is_up(node) else "✕"
                style = ink(canvas.colors.vermilion, mix(canvas.ground, canvas.colors.grey, 0.22), True)
                meaning = f"a token of a node that is {'paused' if canvas.is_up(node) else 'down'}"
            elif node in self._cut_off:
                sign = "╳"
                style = ink(canvas.colors.ink, canvas.colors.vermilion, bold=True)
                meaning = "a token of a node that a partition has cut off from the first side"
            if self._scene.is_calm and not is_halted:
                sign = ""
                meaning = "a node. It is on the ring several times, and each arc belongs to the node at its end."
            name = clip(node, LONGEST)
            is_roomy = min(widths.values()) * oval.length >= 4.5
            text = f"{sign or ' '}{name} " if is_roomy else sign + name
            side = -1 if self._margin else 1  # The outside belongs to the keys, if they are drawn.
            ways = (each for each in DETOURS if each[1] <= oval.down / 3)  # Further in, it would belong to no arc.
            points = (oval.point(place + step / 2 / oval.length, side * inset) for step, inset in ways)
            middles = self._in_order(place, (middle_of(text, each) for each in points), drawn)
            tried, offered = tee(middles)
            if number := labels.put(text, style, offered, ("node", node)):
                drawn[place] = next(islice(tried, number - 1, None))
                canvas.explain(text, style, meaning)
        stops: dict[str, list[Stop]] = {}
        for place, point in drawn.items():
            stops.setdefault(owners[place], []).append((place, point))
        return stops

    def _in_order(self, place: float, points: Iterable[Point], drawn: Mapping[float, Point]) -> Iterator[Point]:
        """The points at which a token passes none that is `drawn`, or a key would seem to have another owner."""
        angle = self._oval.angle
        near = [(gap, angle(point)) for other, point in drawn.items() if abs(gap := remainder(place - other, 1)) < 0.2]
        return (each for each in points if all(gap * remainder(angle(each) - there, 1) > 0 for gap, there in near))

    def _walk(self, labels: Labels, key: KeyFace) -> None:
        """A line clockwise from the key, with a number where it meets each replica. Close stops make way clockwise."""
        canvas = labels.canvas
        oval = self._oval
        colors = self._canvas.colors
        dots = Dots()
        step = 0.5 / oval.length
        mark = canvas.look.glyphs.chosen
        has_name = not self._is_named_outside and oval.across >= NARROW
        start = oval.point(key.place, INSIDE)
        name = clip(visible(with_short_chunks(key.key)), LONGEST) if has_name else ""
        text, at = (name + mark, 1) if key.place < 0.5 else (mark + name, 0)  # The name points inwards.
        labels.put(text, ink(colors.bright, canvas.ground, True), [start], ("item", key.key), at)
        canvas.explain(mark, colors.bright, "the hash of the key that is shown in full")
        ways = [0.0]
        for sign, node, place in sorted(key.stops, key=lambda stop: (stop[2] - key.place) % 1.0):
            way = max(ways[-1], (place - key.place) % 1.0)
            style = ink(canvas.color_of(node), canvas.ground)
            if not sign.isdecimal():
                style = ink(colors.vermilion if sign == "✕" else colors.gold, canvas.ground, bold=True)
            if sign.isdecimal() and len(key.stops) == 1 and self._is_plain:
                ways.append(way)
                continue
            sign = _ordinal(sign) if sign.isdecimal() else sign or canvas.look.glyphs.kinds[Kind.HINT]
            points = (oval.point(key.place + way + more * step, INSIDE + len(sign) // 2) for more in range(40))
            target = ("", "") if self._is_plain else ("node", node)  # Or a lesson would point at the number.
            ways.append(way + step * (labels.put(sign, style, points, target) - 1))
        canvas.explain(
            "1st", colors.bright, "the key's replicas: the first different nodes that a walk clockwise meets"
        )
        for number in range(int(min(1.0, ways[-1]) / step * 1.5)):
            x, y = oval.point(key.place + number * step / 1.5, INSIDE)
            if (int(x), int(y)) not in labels.taken and canvas.page.chars[int(y)][int(x)] == " ":
                dots.dot(x, y, colors.text)
        dots.draw(canvas)
        _, middle = max(((end - begin, key.place + (begin + end) / 2) for begin, end in pairwise(ways)))
        arrow = "→↓←↑"[round(middle * 4) % 4]
        bright = ink(colors.bright, canvas.ground, True)
        labels.put(arrow, bright, [oval.point(middle, INSIDE)], ("item", key.key))

    def _keys(self, labels: Labels) -> None:
        """A name points away from the ring, with its dot at the key's place. Without room, the dot stands alone."""
        canvas = labels.canvas
        marked = self._key.key if self._key is not None else ""
        for name in sorted(self._spread.keys, key=lambda name: (name != marked, name not in self._spread.moves)):
            (sign, color) = self._key_look(name)
            place = self._spread.keys[name]
            style = ink(color, canvas.ground, name == marked or sign != "•")
            word = clip(visible(name), LONGEST)
            points = [self._oval.point(place, inset) for inset in (OUTSIDE, OUTSIDE - 2, INSIDE + 2)]
            text, at = (sign + word, 0) if place < 0.5 else (word + sign, 1)
            if any(labels.put(each, style, points, ("item", name), at) for each in (text, sign)):
                canvas.explain(sign, color, {"•": "a key", "○": "a key that must move"}.get(sign, "a key that moved"))

    def _key_look(self, name: str) -> tuple[str, str]:
        colors = self._canvas.colors
        receivers = self._spread.moves.get(name)
        if receivers and self._move.beat > LANDING and (self._spread.is_named or self._spread.is_moving):
            return ("○", colors.bright) if name in self._move.waiting else ("●", self._canvas.color_of(receivers[0]))
        quiet = colors.dim if self._spread.is_named else colors.faint
        return "•", colors.bright if self._key is not None and self._key.key == name else quiet

    # ------------------------------------------------------------ what moves

    def _copies(self, still: Still) -> None:
        """A copy that has just arrived travels along its line. In the true time, that would take less than a frame."""
        canvas = self._canvas
        sign = "●" if self._oval.across >= ROOMY else "•"
        for write, age in self._latest_writes(FLIGHT):
            points = still.lines.get((write.source, write.node))
            if points and write.node in self._spread.moves.get(write.key, ()):
                x, y = points[int(age / FLIGHT * len(points))]
                if (int(x), int(y)) != (int(points[-1][0]), int(points[-1][1])):  # The arrowhead stays in sight.
                    meaning = "a copy of a key on its way to a new node"
                    canvas.sign(int(x), int(y), sign, canvas.color_of(write.node), meaning)

    def _flashes(self, labels: Labels) -> None:
        """A key that was written lights up."""
        for write, _ in self._latest_writes(FLASH):
            if write.key in self._spread.keys:
                x, y = map(int, self._oval.point(self._spread.keys[write.key], INSIDE))
                if labels.is_free(x, y, 1):
                    self._canvas.sign(x, y, "•", self._canvas.colors.text, "a key that was just written")

    def _one_write(self, still: Still) -> None:
        """One write after the other runs clockwise from its key, past the nodes that have stored it."""
        canvas = self._canvas
        oval = self._oval
        spent = self._scene.time.seconds % LAP
        writes = [write for write, age in self._latest_writes(spent + LAP) if age >= spent]
        place = self._spread.keys.get(writes[-1].key) if writes else None
        if place is None:
            return
        nodes = (each.node for each in writes if each.key == writes[-1].key and each.node in still.stops)
        way = max(((next_stop(still.stops[node], place)[0] - place) % 1.0 for node in nodes), default=0.0)
        place = (place + way * spent / LAP) % 1.0
        x, y = map(int, oval.point(place, INSIDE + 0.5))
        if not still.labels.is_free(x, y, 1) or canvas.page.chars[canvas.top + y][canvas.left + x] != " ":
            return
        canvas.sign(x, y, "•", canvas.colors.bright, "a write, on its way past the nodes that store its key")
        word = x - len("write ") if place < 0.5 else x + len("• ")  # It points inwards.
        if _is_blank(canvas, word, y, len("write")):
            canvas.text(word, y, "write")

    def _latest_writes(self, seconds: float) -> Iterator[tuple[Written, float]]:
        """The writes that the screen has passed within so many seconds, each with its age. The newest is first."""
        for write in reversed(log_of(self._scene).writes) if self._scene.followed is None else ():
            age = self._scene.time.age(write.at)
            if age >= seconds:
                return
            yield write, age

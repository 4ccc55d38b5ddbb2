"""The ring as on a whiteboard: arcs in their owners' colours, a name at each token, and the keys around them."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple
from zlib import crc32

from rich.cells import cell_len

from algorithms.placement.fixed_buckets import TOP
from algorithms.ring.table import owners_at
from playground.health import CUT_OFF
from tui.drawing.blocks import POINTS
from tui.drawing.canvas import Canvas
from tui.drawing.dots import Dots
from tui.drawing.theme import ink
from tui.frame.scene import Scene
from tui.systems.ring.bars import color_of
from tui.systems.ring.key_labels import MOVED, STILL, WAITING, KeyLabel, draw_key_labels
from tui.systems.ring.key_walk import draw_walk
from tui.systems.ring.move import LANDING, Move, cut_off_in
from tui.systems.ring.spread import Spread, circle_of
from tui.systems.ring.token_names import Token, are_crowded, draw_node_chips, draw_tokens
from tui.systems.ring.values import KeyFace, marks_for
from tui.tiles.band import FAINT, HATCHED, SOLID, Arc, Oval, cells_of, draw_band, draw_clockwise, striped
from tui.tiles.labels import LONGEST, Labels

SMALL = 6.5
"""A ring of a smaller radius has no room for a key's walk, thick arcs or ticks (columns)."""

NAMES = 4
"""Columns on each side of the ring, for the ticks and names of its tokens."""

LOWEST_NAMED = 7
"""Rows from which a ring names its tokens."""

LOWEST_DOTTED = 17
"""Rows from which a ring shows many keys as dots."""


class Keys(Enum):
    """How a ring shows its keys."""

    NAMES = auto()
    OWNERS = auto()
    """Each key has its name and its owner, and the nodes are inside the ring."""
    DOTS = auto()
    HIDDEN = auto()


class Shape(NamedTuple):
    """A ring in its canvas, and the use of the space around it."""

    oval: Oval
    margin: int
    """The columns on each side that belong to it."""
    keys: Keys = Keys.HIDDEN
    is_bare: bool = False
    """Whether it has no room for names. The colours of the bars then tell whose the arcs are."""

    @property
    def columns(self) -> int:
        return self.oval.columns + 2 * self.margin


def shape_of(scene: Scene, spread: Spread, width: int, height: int) -> Shape:
    """The largest ring that leaves room for the names of a few keys, or else for those of its tokens."""
    stretch = 1.25 if height < 10 else 1.0  # A low circle has no room for words in its middle.
    if spread.has_few_keys and len(spread.keys) > 1 and height >= 9:
        margin = 2 + max(min(LONGEST, cell_len(name)) for name in spread.keys)
        if width - 2 * margin >= 18:
            stretch = 1.25 if height < 12 else 1.0
            return Shape(Oval.within(width, height, margin, 1, stretch), margin, Keys.NAMES)
    if min(height, width // 2 - 2) >= LOWEST_DOTTED:
        keys = Keys.HIDDEN if spread.has_few_keys or scene.is_calm else Keys.DOTS
        return Shape(Oval.within(width, height, NAMES, 1), NAMES, keys)
    if height < LOWEST_NAMED or width < 2 * (LOWEST_NAMED + NAMES):
        return Shape(Oval.within(width, height, stretch=stretch), 0, is_bare=True)
    margin = 0 if spread.is_striped else NAMES
    return Shape(Oval.within(width, height, margin, stretch=stretch), margin)


class RingPicture:
    """The ring without what changes in every frame.

    `key` is the one whose walk is shown, if any. `owned` has the labels for a shape with `Keys.OWNERS`.
    """

    def __init__(
        self,
        scene: Scene,
        spread: Spread,
        move: Move,
        key: KeyFace | None,
        shape: Shape,
        owned: Sequence[KeyLabel] = (),
    ) -> None:
        self._owned = owned
        self._scene = scene
        self._spread = spread
        self._move = move
        self._key = key
        self._shape = shape
        self._oval = shape.oval
        self._troubles = dict.fromkeys(cut_off_in(scene), CUT_OFF) | dict(spread.idle)
        self._is_plain = not scene.shows("table")
        """Whether a lesson shows beside the ring what has moved, so that the ring does without those signs."""

    def draw(self, canvas: Canvas) -> Labels:
        """Paint the ring only if it has changed. Returns its labels, for others to keep clear of."""
        spread = self._spread
        move = self._move
        key = self._key
        ring = (spread.old, spread.new, spread.keys, key and (key.key, key.stops))
        change = (move.is_shown, move.beat, self._progress, None if self._shape.keys is Keys.HIDDEN else move.waiting)
        look = (self._shape, canvas.look, tuple(canvas.machines.values()), self._troubles, self._is_plain)
        labels = self._scene.cached("ring", (ring, change, look, self._owned), lambda: self._paint(canvas))
        canvas.paste(labels.canvas)
        return labels

    @property
    def _progress(self) -> float:
        """The share of a moving arc that has its new colour."""
        if not self._spread.is_moving:
            return 1.0
        return self._move.arrived / max(1, self._move.total)

    def _paint(self, model: Canvas) -> Labels:
        canvas = Canvas.blank(model.width, model.height, model.look, model.machines, model.ground)
        labels = Labels(canvas)
        shape = self._shape
        oval = shape.oval
        spread = self._spread
        tokens = list(self._tokens())
        is_crowded = spread.is_striped or are_crowded(oval, len(tokens))
        is_tiny = oval.down < LOWEST_NAMED - 1.5

        # Without colours, gaps part the arcs. Those that cannot have a name are drawn in a letter of their owner.
        gaps = set()
        marks = {}
        if canvas.look.monochrome and (is_crowded or is_tiny):
            marks = marks_for(self._scene.moment.servers)
        elif canvas.look.monochrome:
            gaps = {token.place for token in tokens}
        arcs = list(self._arcs(canvas, gaps, marks))
        draw_band(canvas, oval, striped(oval, arcs) if spread.is_striped else arcs)
        self._explain(canvas, arcs)
        self._make_clickable(canvas)
        if is_tiny:
            return labels

        if self._key is not None and oval.down >= SMALL:
            draw_walk(labels, oval, self._key, shape.keys is not Keys.NAMES, self._is_plain)
        has_names = canvas.look.monochrome or not shape.is_bare
        if shape.keys is Keys.OWNERS and not (spread.is_striped or marks):
            draw_node_chips(labels, oval, tokens, self._scene.moment.servers)
        elif has_names and not (spread.is_striped or marks):
            keys_need_the_outside = shape.keys is Keys.NAMES and oval.down < 10
            draw_tokens(labels, oval, tokens, self._scene.moment.servers, shape.is_bare or keys_need_the_outside)
        if shape.keys is Keys.NAMES:
            draw_key_labels(labels, oval, self._names(canvas))
        elif shape.keys is Keys.OWNERS:
            draw_key_labels(labels, oval, self._owned)
        elif shape.keys is Keys.DOTS:
            self._dot_keys(labels)
        if arrow := self._arrow():
            draw_clockwise(labels, oval, arrow)
        return labels

    def _arrow(self) -> str:
        if self._shape.keys is Keys.OWNERS:  # The rule is written beside the ring, and keys travel inside it.
            return ""
        if self._spread.has_few_keys and self._is_plain:  # The lesson's boxes give the hashes as numbers.
            return "0 →"
        if self._oval.across >= 15 and not self._shape.is_bare:
            return "clockwise →"
        return "→" if self._scene.moment.aim.is_staged else ""  # Only a lesson explains an arrow without its word.

    # ------------------------------------------------------------ arcs and tokens

    def _tokens(self) -> Iterator[Token]:
        """While keys move, those of both rings."""
        new = circle_of(self._spread.new)
        old = circle_of(self._spread.old) if self._spread.is_moving else new
        old_owners = dict(zip(old.bounds, old.owners, strict=True))
        new_owners = dict(zip(new.bounds, new.owners, strict=True))
        for place, node in sorted((old_owners | new_owners).items()):
            sign = ""
            if place not in old_owners:
                sign = "+"
            elif place not in new_owners:
                sign = "-"
            yield Token(place, node, sign, self._troubles.get(node, ""))

    def _arcs(self, canvas: Canvas, gaps: set[float], marks: dict[str, str]) -> Iterator[Arc]:
        """An arc that changes hands takes its new colour from its token backwards, as the copies arrive."""
        spread = self._spread
        former_ring = spread.old if self._move.is_shown else spread.new
        old = circle_of(former_ring)
        new = circle_of(spread.new)
        bounds = sorted({*former_ring.bounds, *spread.new.bounds})
        pieces = []
        for previous, bound in zip([bounds[-1] - TOP, *bounds], bounds, strict=False):
            end = bound / TOP
            owner = new.owner_at(end)
            former = old.owner_at(end)
            arc = self._arc(canvas, owner, marks)._replace(is_thick=self._is_thick(bound), has_gap=end in gaps)
            if owner != former and self._progress < 1:
                front = end - self._progress * (bound - previous) / TOP
                unmoved = self._arc(canvas, former, marks, HATCHED)._replace(is_thick=arc.is_thick)
                if self._progress:
                    pieces.append(unmoved._replace(end=front % 1.0, has_gap=False))
                else:
                    arc = unmoved._replace(has_gap=arc.has_gap)
            pieces.append(arc._replace(end=end))
        pieces.sort(key=lambda piece: piece.end)
        yield from (piece for piece in pieces if 0 < piece.end < 1)
        at_top = next((piece for piece in pieces if piece.end in (0, 1)), pieces[0]._replace(has_gap=False))
        yield at_top._replace(end=1.0)

    def _arc(self, canvas: Canvas, node: str, marks: dict[str, str], texture: str = SOLID) -> Arc:
        trouble = self._troubles.get(node, "")
        texture = FAINT if trouble else marks.get(node, texture)
        return Arc(0.0, color_of(canvas, node, trouble), texture=texture)

    def _is_thick(self, bound: int) -> bool:
        """Whether the arc that ends here changes hands. Beside named keys, any new replica counts, to explain them."""
        spread = self._spread
        if self._is_plain or spread.is_striped or self._oval.down < SMALL:
            return False
        if self._shape.keys is Keys.OWNERS:  # A thick arc would displace the chips of nodes that stay.
            return False
        if not self._move.is_shown or self._move.beat == LANDING:
            return False
        replicas = spread.settings.n if spread.has_few_keys else 1
        return set(owners_at(spread.old, bound, replicas)) != set(owners_at(spread.new, bound, replicas))

    def _explain(self, canvas: Canvas, arcs: list[Arc]) -> None:
        block = canvas.look.glyphs.sparks[-1]
        canvas.explain(
            block, arcs[0].color, "a token range, drawn to scale and owned by the token at its clockwise end"
        )
        if thick := next((arc for arc in arcs if arc.is_thick), None):
            canvas.explain(block, thick.color, "a range whose keys move in the latest rebalance")

    # ------------------------------------------------------------ keys

    def _make_clickable(self, canvas: Canvas) -> None:
        """A click on the ring chooses the next key clockwise."""
        keys = self._spread.keys
        if not keys:
            return
        in_order = sorted(keys, key=keys.__getitem__)
        for cell in cells_of(self._oval):
            if 3 * cell.usual.bit_count() >= len(POINTS):
                index = bisect_left(in_order, cell.places[len(cell.places) // 2], key=keys.__getitem__)
                canvas.target(cell.x, cell.y, 1, "item", in_order[index % len(keys)])

    def _dot_keys(self, labels: Labels) -> None:
        """The dots lie in three lanes, so that close keys seldom cover each other."""
        canvas = labels.canvas
        dots = Dots()
        for name, place in self._spread.keys.items():
            lane = crc32(name.encode()) % 3
            x, y = self._oval.outside(place, 1.1 + lane / 4)
            if labels.is_blank(int(x), int(y)):
                dots.dot(x, y, self._key_look(canvas, name)[1])
        dots.draw(canvas)
        dot = canvas.look.glyphs.thin
        canvas.explain(dot, canvas.colors.dim, "a key, drawn outside the ring; a moved key takes its new node's colour")

    def _names(self, canvas: Canvas) -> Iterator[KeyLabel]:
        """Yield a label for each key, those that matter most first."""
        chosen = self._key.key if self._key is not None else ""
        for name in sorted(self._spread.keys, key=lambda name: (name != chosen, name not in self._spread.moves)):
            sign, color = self._key_look(canvas, name)
            style = ink(color, canvas.ground, name == chosen or sign != STILL)
            yield KeyLabel(name, self._spread.keys[name], sign, style)

    def _key_look(self, canvas: Canvas, name: str) -> tuple[str, str]:
        """The sign and the colour of a key. One that has moved has the colour of its receiver."""
        colors = canvas.colors
        receivers = self._spread.moves.get(name)
        if receivers and self._move.is_shown and self._move.beat > LANDING:
            if name in self._move.waiting:
                return WAITING, colors.bright
            return MOVED, canvas.color_of(receivers[0])
        if self._key is not None and self._key.key == name:
            return STILL, colors.bright
        return STILL, colors.dim if self._spread.has_few_keys else colors.faint

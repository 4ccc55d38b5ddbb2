"""The ring and its bars, which are the core of the picture at every size. Larger tiles put more beside them."""

from __future__ import annotations

from math import ceil

from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.ring.bars import HEADING, WIDEST, bars_of, draw_bars
from tui.systems.ring.buckets import draw_buckets
from tui.systems.ring.circle import NAMES, RingPicture, Shape, shape_of
from tui.systems.ring.live_writes import draw_flashes, draw_one_write
from tui.systems.ring.middle import draw_middle, wordings_of
from tui.systems.ring.move import move_of
from tui.systems.ring.spread import Spread
from tui.systems.ring.stale_read import stale_read_of, stale_wordings
from tui.systems.ring.token_names import are_crowded
from tui.systems.ring.values import KeyFace
from tui.tiles.band import Oval

LOWEST_RING = 5
GOOD_RING = 10
"""Rows of a ring that can be recognised, and of one with room for words in its middle."""

LOWEST_WALK = 8
LOWEST_BUCKETS = 7
"""The least rows for a ring with a key's walk, and for the buckets of hash mod n."""

LOWEST_SPACED = 14
"""A ring that is higher than this gives up a row, to stand clear of its bars."""

STRETCH = 1.25
"""How much wider than high a ring may get to hold the bars."""


class RingAndBars:
    """Draws them for one frame, together or one by one. `key` is the one whose walk is shown, if any."""

    def __init__(self, scene: Scene, spread: Spread, key: KeyFace | None) -> None:
        self._scene = scene
        self._spread = spread
        self._key = key
        self.move = scene.cached("move", spread, lambda: move_of(scene, spread))
        self.bars = scene.cached("holdings", spread, lambda: bars_of(scene, spread, self.move))

    def draw(self, canvas: Canvas, is_detailed: bool = False, spare_rows: int = 0) -> None:
        """Draw both, in the arrangement that leaves the ring the most room. Bars below it leave `spare_rows` empty."""
        width = canvas.width
        height = canvas.height
        count = len(self.bars.holdings)
        rows = count + spare_rows
        if is_detailed:
            rows += 1
        if self._spread.settings.placement == "modulo":
            if height - rows >= LOWEST_BUCKETS:
                self._draw_stacked(canvas, rows, is_detailed)
            else:
                self._draw_cramped(canvas)
            return
        above = min(height - rows, width // 2)
        beside = 0
        if height >= count:
            beside = min(height, (width - self.bars.width_with_arrows - 2 * NAMES - 2) // 2)
        half = ceil(count / 2)
        has_two_columns = width > 2 * self.bars.width_with_arrows
        if above >= max(GOOD_RING, beside):
            self._draw_stacked(canvas, rows, is_detailed)
        elif beside >= min(GOOD_RING, height):
            self._draw_side_by_side(canvas, beside, is_detailed)
        elif has_two_columns and height - half >= GOOD_RING:
            self._draw_stacked(canvas, half, is_detailed=False)
        elif (self._scene.chosen or self._scene.own_key) and min(height, width // 2) >= LOWEST_WALK:
            self.draw_ring(canvas)  # The user has asked for a key, and its walk takes the bars' place in the ring.
        elif not self._draw_nested(canvas):
            self._draw_cramped(canvas)

    def _draw_stacked(self, canvas: Canvas, rows: int, is_detailed: bool) -> None:
        """The bars have `rows` below the ring. If the width limits the ring, both stand in the middle."""
        room = canvas.height - rows
        ring = min(room, canvas.width // 2 - NAMES + 1)
        if ring == room and ring > LOWEST_SPACED:
            ring -= 1
        gap = 1 if ring < room else 0
        top = (room - ring) // 2
        self.draw_ring(canvas.part(0, top, canvas.width, ring))
        left = max(0, canvas.width - WIDEST) // 2
        self.draw_bars(canvas.part(left, top + ring + gap, WIDEST, rows), is_detailed)

    def _draw_side_by_side(self, canvas: Canvas, ring_rows: int, is_detailed: bool) -> None:
        most = canvas.width - self.bars.least_width - 1
        left = shape_of(self._scene, self._spread, most, ring_rows).columns
        gap = 2 if canvas.width - left > self.bars.width_with_arrows + 1 else 1
        self.draw_ring(canvas.part(0, (canvas.height - ring_rows) // 2, left, ring_rows))
        rows = min(canvas.height, len(self.bars.holdings) + (1 if is_detailed else 0))
        self.draw_bars(canvas.part(left + gap, (canvas.height - rows) // 2, canvas.width, rows), is_detailed)

    def _draw_nested(self, canvas: Canvas) -> bool:
        """Put the bars inside the ring. Returns whether they fit there."""
        count = len(self.bars.holdings)
        oval = Oval.within(canvas.width, canvas.height, columns=1, stretch=STRETCH)
        width = oval.room(max(count, 6))
        width -= (canvas.width - width) % 2
        if width <= self.bars.least_width:
            return False
        RingPicture(self._scene, self._spread, self.move, None, Shape(oval, 0, is_bare=True)).draw(canvas)
        top = (canvas.height - count + 1) // 2
        if oval.room(count + 2) >= len(HEADING) + 5:  # In a smaller ring, it would touch the band.
            canvas.centred(canvas.width // 2, top - 1, HEADING)
        self.draw_bars(canvas.part((canvas.width - width) // 2, top, width, count))
        return True

    def _draw_cramped(self, canvas: Canvas) -> None:
        """The bars stand in several columns below a small ring, or in one beside it. Without room, the ring goes."""
        count = len(self.bars.holdings)
        across = max(1, (canvas.width + 1) // (self.bars.least_width + 1))
        rows = ceil(count / across)
        above = canvas.height - rows
        beside = min(canvas.height, (canvas.width - self.bars.least_width - 1) // 2)
        is_ring = self._spread.settings.placement == "ring"
        if is_ring and count <= canvas.height and beside >= max(above, LOWEST_RING):
            self._draw_side_by_side(canvas, beside, is_detailed=False)
        elif above >= LOWEST_RING:
            self.draw_ring(canvas.part(0, 0, canvas.width, above))
            self.draw_bars(canvas.part(0, above, canvas.width, rows))
        elif is_ring:
            self.draw_bars(canvas)
        else:
            self.draw_ring(canvas)

    def draw_bars(self, canvas: Canvas, is_detailed: bool = False) -> None:
        """Draw the bars alone. They are painted again only when a number has changed."""

        def paint() -> Canvas:
            own = Canvas.blank(canvas.width, canvas.height, canvas.look, canvas.machines, canvas.ground)
            draw_bars(own, self.bars, is_detailed)
            return own

        look = (canvas.width, canvas.height, canvas.look, tuple(canvas.machines.values()), is_detailed)
        canvas.paste(self._scene.cached("bars", (self.bars, look), paint))

    def draw_ring(self, canvas: Canvas) -> None:
        """Draw the ring alone with the words in its middle, or the buckets of hash mod n."""
        scene = self._scene
        spread = self._spread
        if spread.settings.placement == "modulo":
            draw_buckets(canvas, scene, spread, self.move, self._key)
            return
        if canvas.height < 4 or canvas.width < 8:
            return
        shape = shape_of(scene, spread, canvas.width, canvas.height)
        oval = shape.oval
        labels = RingPicture(scene, spread, self.move, self._key, shape).draw(canvas)
        if not scene.shows("table"):
            return
        read = None if scene.is_calm else stale_read_of(scene, spread)  # A calm tile has a row for it.
        if read is not None and draw_middle(canvas, oval, labels, stale_wordings(read), canvas.colors.gold):
            return
        is_crowded = spread.is_striped or are_crowded(oval, len(spread.new.bounds))
        draw_middle(canvas, oval, labels, wordings_of(scene, spread, self.move, self._key, is_crowded))
        if self.move.is_shown:
            return
        if not scene.is_calm:
            draw_flashes(canvas, scene, spread, oval)
        elif self._key is None:
            draw_one_write(canvas, scene, spread, oval)

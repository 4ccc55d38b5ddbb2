"""Lays out the dashboard's picture (*tile*) of a ring store, a key-value store that uses consistent hashing.

`draw_tile` picks one of the layouts of `_TileLayout`, which only divides the canvas. Sibling modules draw the elements:

- the hash *ring*, and a *bar* for the data on each node, which even a small tile has;
- the *key panel*, with the replicas of one key, and *sentences* on the latest membership change;
- the machines and their messages, as a *graph* or as a *strip* of two rows;
- the chunks of a *file*, if the store holds one.

An enlarged store of about a dozen keys has the layout of `named_keys` instead.

All of them read a `Spread`, a snapshot of how the keys are distributed. A *calm* scene omits details. In a *walk*, the
user follows the store's reaction to an action step by step. `scene.followed` is that walk or a followed request, and
`scene.shows` is false for the details that a lesson hides.

Sizes are in terminal cells, which are about twice as tall as wide, so a ring needs two columns for each row.
`Canvas.part(x, y, width, height)` clips to its parent, so an oversized width or height means "all that remains".
"""

from __future__ import annotations

from algorithms.machine import counted
from playground.io import visible
from playground.text import they
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Flight, Scene
from tui.systems.ring.bars import draw_bar_key
from tui.systems.ring.circle import shape_of
from tui.systems.ring.file_strip import CHUNK, File, draw_file, file_of, rows_of_file, with_short_chunks
from tui.systems.ring.key_panel import draw_key, draw_key_row, key_in_full, rows_of_key
from tui.systems.ring.lesson_boxes import BOX, draw_boxes, draw_key_counts
from tui.systems.ring.move_steps import draw_change, draw_headline
from tui.systems.ring.named_keys import draw_named_keys, suits_named_keys
from tui.systems.ring.ring_and_bars import RingAndBars
from tui.systems.ring.spread import Spread, take_spread
from tui.systems.ring.stale_read import draw_stale_row, stale_read_of
from tui.tiles.graph import Graph, draw_graph, draw_strip, fits
from tui.tiles.member import Member
from tui.tiles.remarks import REMARK_ROWS, draw_remarks
from tui.tiles.replicas import DETAILED

GRAPH = 40
"""The minimum width of a graph that includes the clients."""
PANEL = 36
"""The width of the bars and sentences, if the ring can spare that many columns."""

LEAST_RING = 36
"""The minimum width of the ring when only the graph is beside it."""
LOWEST_RING = 7
"""The height below which the ring is not worth drawing."""

TALLEST = 27
"""The maximum height of the bars and sentences beside a graph."""
CHANGE_ROWS = 5
"""Rows for the shortest description of a rebalance."""

BELOW = 8
"""Rows for the sentences and the messages below the bars, in the upright layout."""
LEAST_BELOW = 6
"""Like `BELOW`, for a store with few keys."""

PLAIN = (104, 22)
"""The maximum size, in columns and rows, of a lesson's simplified picture."""
STRIP = 51
"""The width that shows all chunks of the built-in sample file."""

_GUTTER = 3
"""The columns between the key panel and the sentences beside it, which would otherwise read as one line."""
_STRIP_ROWS = 2
"""The height of the strip of machines and messages."""
_MIN_STRIP_WIDTH = 16
_WIDE_TILE = 70
"""The width from which a file's chunks fit beside the ring."""
_MIN_HEIGHT_FOR_SMALL_WALK = 12
"""The height from which a tile without details uses the layout of a walk for a followed request."""
_TALL_TILE = 14
"""The height from which a tile needs `DETAILED` columns to show details. A lower one needs `_MIN_LOW_DETAILED`."""
_MIN_LOW_DETAILED = (46, 9)
"""The minimum size, in columns and rows, at which a low tile shows details."""
_MIN_RING_BESIDE_PANEL = 24
"""The least width that is assumed for a ring beside the bars, when choosing between the wide and upright layouts."""
_MIN_ROWS_ABOVE_FILE = 10
"""The rows above a file's chunks from which even a wide tile puts the ring there."""

# The wide layout, in which the *panel* is everything to the right of the ring.
_MAX_GRAPH_WIDTH = 60
_MIN_PANEL_WIDTH = 20
_MIN_RING_FOR_GRAPH = 34
"""The width to which the ring may shrink to make room for the graph."""
_MIN_PANEL_FOR_STRIP = 30
_MIN_HEIGHT_FOR_STRIP = 13
_MIN_HEIGHT_FOR_KEY_PANEL = 16
"""The height below which the key panel under the graph shrinks to one row."""
_MIN_HEIGHT_FOR_BLANK_ROW = 19
"""The height from which a blank row precedes the strip."""

_SENTENCE_LENGTH = 60
"""The approximate number of characters in a sentence about the store."""
_MAX_DISAGREEING_GROUPS = 2
"""The most groups of nodes that are reported for having a different membership list."""
_DEFAULT_NODE_COUNT = 5
"""The number of nodes on the first screen that a user sees."""
_HOT_KEY_LENGTH = 12
"""The number of trailing characters by which a hot key is named."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one ring store, in the layout that suits the canvas and the scene."""
    spread = _cached_spread(canvas, scene)
    file = scene.cached("file", spread, lambda: file_of(scene))
    canvas.marks.items += spread.keys  # Lets the user select these keys.

    if file is None and suits_named_keys(canvas, scene, spread):
        draw_named_keys(canvas, scene, spread)
        return

    followed = scene.followed
    is_detailed = _is_detailed(canvas) and not scene.is_calm
    is_upright = is_detailed and _is_upright(canvas, spread)
    is_simplified = not scene.shows("table") and followed is None
    follows_command = followed is not None and not followed.key and file is None  # Such as `add node`.
    is_walk = scene.is_walk or follows_command
    follows_in_small_tile = followed is not None and not is_detailed and canvas.height >= _MIN_HEIGHT_FOR_SMALL_WALK

    has_room_for_key = not spread.is_moving or (is_detailed and not is_upright)
    omits_example_key = file is not None or is_walk or is_simplified or scene.is_calm
    layout = _TileLayout(scene, spread, needs_key=has_room_for_key and not omits_example_key)

    if is_simplified:
        layout.draw_for_lesson(canvas, file)
    elif is_walk or follows_in_small_tile:
        layout.draw_for_walk(canvas, file)
    elif file is not None and canvas.height >= rows_of_file(scene):
        layout.draw_with_file(canvas, file)
    elif not scene.shows("statistics"):
        layout.draw_with_graph(canvas)
    elif is_upright:
        layout.draw_upright(canvas)
    elif is_detailed:
        layout.draw_wide(canvas)
    else:
        layout.draw_compact(canvas)
        layout.draw_bar_key(canvas)


def _cached_spread(canvas: Canvas, scene: Scene) -> Spread:
    """Return the spread, which is taken again every few frames and whenever the tile's sentence changes.

    Without the second rule, the numbers in the sentence and in the picture would disagree for a moment.
    """
    # `lately` caches a value for a few frames. A bare `object` thus serves as a token that changes at that rate.
    refresh_token = scene.lately(canvas, object)
    cache_key = refresh_token, scene.sentence
    return scene.cached("spread", cache_key, lambda: take_spread(scene.moment, scene.spec))


def _is_detailed(canvas: Canvas) -> bool:
    """Return whether the canvas has room for more than the ring and its bars."""
    if canvas.height >= _TALL_TILE:
        return canvas.width >= DETAILED
    min_width, min_height = _MIN_LOW_DETAILED
    return canvas.height >= min_height and canvas.width >= min_width


def _is_upright(canvas: Canvas, spread: Spread) -> bool:
    """Return whether the ring would be larger above the other elements than beside them."""
    rows_above = canvas.height - _rows_below(spread) - len(spread.stored) - 2
    width_if_above = 2 * rows_above
    width_if_beside = max(_MIN_RING_BESIDE_PANEL, canvas.width - PANEL)
    return width_if_above > width_if_beside


def _rows_below(spread: Spread) -> int:
    """Return the rows that the upright layout reserves below the bars."""
    has_few_keys = spread.has_few_keys
    return LEAST_BELOW if has_few_keys else BELOW


class _TileLayout:
    """The possible layouts of the tile for one frame. Each public method draws one of them.

    With `needs_key`, the key panel shows an example key if the user has neither selected nor followed one.

    Of the `Spread`, the layouts read `stored` (each node's keys), `moves` (the keys that the latest membership change
    moves), `is_moving` (that change is in progress) and `has_few_keys` (few enough to be shown one by one).
    """

    def __init__(self, scene: Scene, spread: Spread, needs_key: bool) -> None:
        self._scene = scene
        self._spread = spread
        self._key = key_in_full(scene, spread, needs_key)
        self._ring_and_bars = RingAndBars(scene, spread, self._key)
        self._shows_change = bool(spread.moves) and self._ring_and_bars.move.is_shown
        # Reserve a row for one more bar, so that the ring stays in place when a new user first adds a node.
        self._spare_rows = 1 if len(spread.stored) == _DEFAULT_NODE_COUNT else 0

    # ------------------------------------------------------------ layouts

    def draw_compact(self, canvas: Canvas) -> None:
        """Draw the ring and its bars above a one-row note. A calm tile has a note only for a key or a stale read."""
        last_row = canvas.part(0, canvas.height - 1, canvas.width, 1)
        if self._key is not None or not self._scene.is_calm:
            self._draw_note(last_row)
        elif stale_read := stale_read_of(self._scene, self._spread):
            draw_stale_row(last_row, stale_read)
        else:
            self._ring_and_bars.draw(canvas, spare_rows=self._spare_rows)
            return
        self._ring_and_bars.draw(canvas.part(0, 0, canvas.width, canvas.height - 1))

    def draw_bar_key(self, canvas: Canvas) -> None:
        """Explain the bars of a compact layout, which has no sentence on them."""
        draw_bar_key(canvas, self._ring_and_bars.bars)

    def draw_upright(self, canvas: Canvas) -> None:
        """Draw, from top to bottom, the ring, the bars, the key panel beside the sentences, and the strip."""
        width = canvas.width
        rows_below = _rows_below(self._spread)
        top_rows = canvas.height - rows_below
        self._ring_and_bars.draw(canvas.part(0, 0, width, top_rows), is_detailed=True, spare_rows=self._spare_rows)

        text_area = canvas.part(0, top_rows + 1, width, rows_below - _STRIP_ROWS - 1)
        if self._key is not None:
            key_width = width * 2 // 5
            self._draw_key(text_area.part(0, 0, key_width, text_area.height))
            text_area = text_area.part(key_width + _GUTTER, 0, width, text_area.height)
        self._draw_sentences(text_area, with_headline=False)

        self._draw_machines(canvas.part(0, canvas.height - _STRIP_ROWS, width, _STRIP_ROWS))

    def draw_wide(self, canvas: Canvas) -> None:
        """Draw, from left to right, the ring, the bars above the sentences, and the graph.

        If the bars and the graph do not both fit, the graph either replaces the bars or shrinks to a strip.
        """
        scene = self._scene
        height = canvas.height
        ring_width = self._columns_for_ring(canvas)
        ring_height = height
        gap = 2 if canvas.width > _WIDE_TILE else 1
        panel = canvas.part(ring_width + gap, 0, canvas.width, height)
        graph_width = min(_MAX_GRAPH_WIDTH, panel.width - PANEL - 2, max(GRAPH, panel.width // 2))
        key_rows = rows_of_key(self._key) if height >= _MIN_HEIGHT_FOR_KEY_PANEL else 1

        if graph_width >= GRAPH and fits(scene, graph_width, height):
            graph_x = panel.width - graph_width
            self._draw_bars_and_text(panel.part(0, (height - TALLEST) // 2, graph_x - 2, TALLEST))
            self._draw_machines(panel.part(graph_x, 0, graph_width, height))
        elif self._prefers_graph() and fits(scene, panel.width, height - key_rows):
            self._draw_machines(panel.part(0, 0, panel.width, height - key_rows))
            self._draw_key(panel.part(0, height - key_rows, panel.width, key_rows))
        else:
            strip_rows = _STRIP_ROWS if height >= _MIN_HEIGHT_FOR_STRIP or scene.followed is not None else 0
            blank_rows = 1 if height >= _MIN_HEIGHT_FOR_BLANK_ROW else 0
            strip_y = height - strip_rows
            self._draw_bars_and_text(panel.part(0, 0, panel.width, strip_y - blank_rows))
            if panel.width >= _MIN_PANEL_FOR_STRIP:
                self._draw_machines(panel.part(0, strip_y, panel.width, strip_rows))
            else:  # The panel is too narrow for the strip, which therefore also runs below the ring.
                ring_height = strip_y
                self._draw_machines(canvas.part(0, strip_y, canvas.width, strip_rows))

        self._ring_and_bars.draw_ring(canvas.part(0, 0, ring_width, ring_height))

    def _columns_for_ring(self, canvas: Canvas) -> int:
        """Return the width of the ring in the wide layout."""
        width = canvas.width
        preferred_width = shape_of(self._scene, self._spread, width, canvas.height).columns
        if self._spread.settings.placement == "modulo":
            preferred_width = max(preferred_width, LEAST_RING)
        panel_width = min(PANEL, max(_MIN_PANEL_WIDTH, width * 3 // 7))
        ring_width = min(preferred_width, width - panel_width - 1)

        # Accept a somewhat smaller ring if that leaves room for the graph.
        width_with_graph = width - GRAPH - PANEL - 4
        if width_with_graph >= min(ring_width, _MIN_RING_FOR_GRAPH):
            return min(ring_width, width_with_graph)
        return ring_width

    def _prefers_graph(self) -> bool:
        """Return whether the graph matters more than the bars, for a tile that has room for only one of them."""
        scene = self._scene
        return not self._spread.is_moving and (scene.followed is not None or not scene.topology.is_whole)

    def draw_with_graph(self, canvas: Canvas) -> None:
        """Draw the ring above a note, and the graph beside them if it fits.

        The ring gets its bars only if no key is shown and the scene includes statistics.
        """
        if self._has_room_for_graph(canvas):
            graph_width = max(GRAPH, canvas.width * 2 // 5)
            self._draw_machines(canvas.part(canvas.width - graph_width, 0, graph_width, canvas.height))
            canvas = canvas.part(0, 0, canvas.width - graph_width - 1, canvas.height)

        ring_area = canvas.part(0, 0, canvas.width, canvas.height - 1)
        if self._key is None and self._scene.shows("statistics"):
            self._ring_and_bars.draw(ring_area)
        else:
            self._ring_and_bars.draw_ring(ring_area)
        self._draw_note(canvas.part(0, canvas.height - 1, canvas.width, 1))

    def _has_room_for_graph(self, canvas: Canvas) -> bool:
        return canvas.width >= GRAPH + LEAST_RING and fits(self._scene, GRAPH, canvas.height)

    def draw_for_walk(self, canvas: Canvas, file: File | None) -> None:
        """Draw the ring with the graph, or with the machines' remarks if the graph does not fit.

        A file's chunks have priority over the ring, unless the followed key is not one of the chunks.
        """
        scene = self._scene
        width = canvas.width
        free_rows = canvas.height  # Elements are stacked from the bottom.

        key = scene.followed.key if scene.followed is not None else ""
        is_about_file = not key or CHUNK.match(key)
        if file is not None and is_about_file and free_rows >= rows_of_file(scene) + REMARK_ROWS:
            free_rows -= rows_of_file(scene)
            draw_file(canvas.part(0, free_rows, width, canvas.height), scene, self._spread, file)

        if not self._has_room_for_graph(canvas.part(0, 0, width, free_rows)):
            free_rows = max(0, free_rows - REMARK_ROWS)
            draw_remarks(canvas.part(0, free_rows, width, REMARK_ROWS), scene)

        if free_rows > LOWEST_RING:
            self.draw_with_graph(canvas.part(0, 0, width, free_rows))

    def draw_with_file(self, canvas: Canvas, file: File) -> None:
        """Draw a file's chunks below the ring if there are enough rows, or else beside it, or else on their own."""
        width = canvas.width
        height = canvas.height
        file_rows = rows_of_file(self._scene)
        rows_above = height - file_rows

        if rows_above >= _MIN_ROWS_ABOVE_FILE or (width < _WIDE_TILE and rows_above >= LOWEST_RING):
            file_area = canvas.part(0, rows_above, width, file_rows)
            ring_width = width
            if width >= DETAILED:
                ring_width = max(2 * min(rows_above, width // 5), width // 3) + 4
            self._ring_and_bars.draw_ring(canvas.part(0, 0, ring_width, rows_above))
            self._draw_machines(canvas.part(ring_width + 2, 0, width, rows_above))
        elif width >= _WIDE_TILE:
            ring_width = 2 * min(height, width // 6)
            file_area = canvas.part(ring_width + 2, rows_above, width, file_rows)
            self._ring_and_bars.draw_ring(canvas.part(0, 0, ring_width, height))
            self._draw_machines(canvas.part(ring_width + 2, 0, width, rows_above))
        else:
            file_area = canvas

        self._scene.steady(file_area, "strip", lambda area: draw_file(area, self._scene, self._spread, file))

    def draw_for_lesson(self, canvas: Canvas, file: File | None) -> None:
        """Draw a simplified picture of what each node stores, beside the ring if the store uses one and it fits."""
        scene = self._scene
        spread = self._spread
        max_width, max_height = PLAIN
        width = min(canvas.width, max_width)
        height = min(canvas.height, max_height)
        canvas = canvas.part((canvas.width - width) // 2, (canvas.height - height) // 2, width, height)

        contents_width = 2 * BOX if file is None else STRIP
        ring_width = width - contents_width
        uses_ring = spread.settings.placement == "ring"
        if uses_ring and ring_width >= 3 * LOWEST_RING:
            self._ring_and_bars.draw_ring(canvas.part(0, 0, ring_width - 1, height))
            canvas = canvas.part(ring_width, 0, width, height)

        if file is not None:
            file_rows = rows_of_file(scene)
            line_spacing = 2 if height >= 2 * file_rows - 1 else 1
            top = (height + 1 - line_spacing * file_rows) // 2
            draw_file(canvas.part(0, top, width, height), scene, spread, file, line_spacing)
        elif uses_ring and not spread.has_few_keys:
            draw_key_counts(canvas, spread, self._ring_and_bars.bars)
        else:
            draw_boxes(canvas, spread, has_numbers=scene.shows("statistics"))

    # ------------------------------------------------------------ elements

    def _draw_note(self, row: Canvas) -> None:
        """Draw one row on the key that the user has picked, or else on the latest change, or else on an example key."""
        scene = self._scene
        spread = self._spread
        has_picked_key = scene.chosen or scene.own_key or (scene.followed and scene.followed.key)
        if not has_picked_key and self._shows_change and scene.shows("statistics"):
            draw_headline(row, spread)
        elif self._key is not None:
            is_own = self._key.key == scene.own_key
            draw_key_row(row, self._key, has_walk=spread.settings.placement == "ring", is_own=is_own)

    def _draw_bars_and_text(self, canvas: Canvas) -> None:
        """Draw the bars, and in the remaining rows the key panel and the sentences."""
        width = canvas.width
        change_rows = CHANGE_ROWS if self._shows_change else 0
        key_rows = rows_of_key(self._key)
        node_count = len(self._spread.stored)

        y = min(node_count, canvas.height - 1)
        if canvas.height - node_count > (change_rows or key_rows):
            y += 1  # There is room for a heading above the bars.
        self._ring_and_bars.draw_bars(canvas.part(0, 0, width, y), is_detailed=True)

        spare_rows = canvas.height - y - key_rows - change_rows
        if spare_rows > 0:
            y += 1  # A blank row.
        elif spare_rows < 0:
            key_rows = min(key_rows, 1)
        self._draw_key(canvas.part(0, y, width, key_rows))
        y += key_rows

        if key_rows and canvas.height - y > change_rows:
            y += 1  # A blank row.
        self._draw_sentences(canvas.part(0, y, width, canvas.height), with_headline=True)

    def _draw_key(self, canvas: Canvas) -> None:
        """Draw the key panel, if a key is shown, or its one-row form if the canvas is too short."""
        if self._key is None:
            return
        if canvas.height >= rows_of_key(self._key):
            draw_key(canvas, self._key)
        else:
            draw_key_row(canvas.part(0, 0, canvas.width, 1), self._key)

    def _draw_sentences(self, canvas: Canvas, with_headline: bool) -> None:
        """Describe the latest membership change, or else the store, and warn of nodes that disagree on the members."""
        spread = self._spread
        if not self._scene.shows("notes"):
            return

        move = self._ring_and_bars.move
        change_rows = draw_change(canvas, spread, move, with_headline) if move.is_shown else 0
        top = change_rows + 1 if change_rows else 0
        flow = Flow(canvas.part(0, top, canvas.width, canvas.height))
        if not spread.is_moving:
            # `believers` groups the nodes by membership list. The first group has the list that is drawn.
            disagreeing_groups = spread.believers[1:]
            for names in disagreeing_groups[:_MAX_DISAGREEING_GROUPS]:
                subject = they(names, "has", "have")
                flow.line(indent=2).say(f"{subject} a different membership list.", canvas.colors.gold)
        if not change_rows:
            self._draw_store_facts(flow, canvas.width)

    def _draw_store_facts(self, flow: Flow, width: int) -> None:
        """Add sentences on the quorum sizes and the hottest keys, as far as they fit."""
        spread = self._spread
        settings = spread.settings
        rows_per_sentence = _SENTENCE_LENGTH // max(1, width) + 1

        flow.line()
        if flow.rows_left >= rows_per_sentence and self._scene.followed is None:
            counts_fallback_nodes = settings.sloppy_quorum and settings.hinted_handoff
            noun = "node" if counts_fallback_nodes else "replica"
            flow.say(f"By default, a write waits for {counted(settings.w, noun)}, and a read for {settings.r}.")

        flow.gap(needed=2)
        if flow.rows_left >= rows_per_sentence and spread.hottest and not spread.has_few_keys:
            hot_keys = ", ".join(visible(key[-_HOT_KEY_LENGTH:]) for key in spread.hottest)
            flow.say(f"Hottest keys: {hot_keys}.")

    def _draw_machines(self, canvas: Canvas) -> None:
        """Draw the machines and their messages as a graph, or else as a strip, or not at all if neither fits."""
        members = [self._server_member(name) for name in self._scene.moment.servers]
        graph = Graph(members, wording=_label_message, has_mesh=True)
        if fits(self._scene, canvas.width, canvas.height):
            draw_graph(canvas, self._scene, graph)
        elif canvas.height >= _STRIP_ROWS and canvas.width >= _MIN_STRIP_WIDTH:
            draw_strip(canvas.part(0, 0, canvas.width, _STRIP_ROWS), self._scene, graph)

    def _server_member(self, name: str) -> Member:
        """Return a server's appearance in the graph: its number of keys, and its hints or its part in a rebalance."""
        spread = self._spread
        if name in spread.idle:  # The node is down, stopped or paused.
            return Member(name, spread.idle[name], ill=True)

        caption = ""
        if name not in spread.ring.everyone:
            caption = "non-member"
        elif self._scene.shows("statistics"):
            caption = counted(len(spread.stored[name]), "key")

        remark = ""
        if spread.hints[name]:
            remark = counted(spread.hints[name], "hint")
        elif spread.is_moving and spread.beats is not None:
            # `beats` describes the latest membership change.
            changing_node, activity = spread.beats.subject
            if changing_node == name:
                remark = activity
        return Member(name, caption, remark=remark, tone="waiting")


def _label_message(flight: Flight) -> str:
    """Return the label for a message in flight, with the names of a file's chunks abbreviated."""
    return visible(with_short_chunks(flight.words))

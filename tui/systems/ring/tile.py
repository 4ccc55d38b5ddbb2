"""Shares the room of the ring's tile. A small one has the ring and its bars; larger ones add a key and the messages."""

from __future__ import annotations

from algorithms.machine import counted
from playground.io.escaping import visible
from playground.status.words import they
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.scene import Flight, Scene
from tui.systems.ring.circle import shape_of
from tui.systems.ring.file_strip import CHUNK, File, draw_file, file_of, rows_of_file, with_short_chunks
from tui.systems.ring.key_panel import draw_key, draw_key_row, key_in_full, rows_of_key
from tui.systems.ring.lesson_boxes import BOX, draw_boxes, draw_key_counts
from tui.systems.ring.move_steps import draw_change, draw_headline
from tui.systems.ring.ring_and_bars import RingAndBars
from tui.systems.ring.spread import Spread, take_spread
from tui.systems.ring.stale_read import draw_stale_row, stale_read_of
from tui.tiles.graph import Graph, draw_graph, draw_strip, fits
from tui.tiles.member import Member
from tui.tiles.remarks import REMARK_ROWS, draw_remarks
from tui.tiles.replicas import DETAILED

GRAPH = 40
PANEL = 36
"""The least columns for the graph with its clients, and for the bars and sentences if the ring can spare them."""

LEAST_RING = 36
"""Columns for the ring, if only the graph stands beside it."""

LOWEST_RING = 7
"""Rows. Above a file's chunks, a lower ring is left out of a walk."""

TALLEST = 27
"""Rows of the bars and sentences."""

CHANGE_ROWS = 5
"""For the shortest sentences on a rebalance."""

BELOW = 8
LEAST_BELOW = 6
"""Rows for the sentences and the messages below the bars; and for those of a store with few keys."""

PLAIN = (104, 22)
"""The most columns and rows of a lesson's plain picture."""

STRIP = 51
"""Columns for all chunks of the file that the playground makes up."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one ring store."""
    # The figures are taken anew with those of the tile's line, or the two would differ for a moment.
    edition = scene.lately(canvas, object), scene.sentence
    spread = scene.cached("spread", edition, lambda: take_spread(scene.moment, scene.spec))
    file = scene.cached("file", spread, lambda: file_of(scene))
    canvas.marks.items += spread.keys

    followed = scene.followed
    is_detailed = _is_detailed(canvas) and not scene.is_calm
    is_upright = is_detailed and _is_upright(canvas, spread)
    is_plain = not scene.shows("table") and followed is None
    follows_command = followed is not None and not followed.key and file is None  # Such as `add node`.
    is_walk = scene.is_walk or follows_command
    has_room_for_key = not spread.is_moving or (is_detailed and not is_upright)
    needs_key = has_room_for_key and file is None and not (is_walk or is_plain or scene.is_calm)

    tile = _Tile(scene, spread, needs_key)
    if is_plain:
        tile.for_a_lesson(canvas, file)
    elif is_walk or (followed is not None and not is_detailed and canvas.height >= 12):
        tile.in_a_walk(canvas, file)
    elif file is not None and canvas.height >= rows_of_file(scene):
        tile.with_file(canvas, file)
    elif not scene.shows("statistics"):
        tile.with_graph(canvas)
    elif is_upright:
        tile.upright(canvas)
    elif is_detailed:
        tile.wide(canvas)
    else:
        tile.compact(canvas)


def _is_detailed(canvas: Canvas) -> bool:
    """Whether there is room for more than the ring and its bars."""
    if canvas.height >= 14:
        return canvas.width >= DETAILED
    return canvas.height >= 9 and canvas.width >= 46


def _is_upright(canvas: Canvas, spread: Spread) -> bool:
    """Whether the ring is larger above the rest than beside it."""
    rows_above = canvas.height - _rows_below(spread) - len(spread.stored) - 2
    return 2 * rows_above > max(24, canvas.width - PANEL)


def _rows_below(spread: Spread) -> int:
    return LEAST_BELOW if spread.is_named else BELOW


class _Tile:
    """The arrangements of the parts, for one frame."""

    def __init__(self, scene: Scene, spread: Spread, needs_key: bool) -> None:
        self._scene = scene
        self._spread = spread
        self._key = key_in_full(scene, spread, needs_key)
        self._core = RingAndBars(scene, spread, self._key)
        # The first screen has five nodes. With a row for a sixth bar, the ring stays in place when that node joins.
        self._spare_rows = 1 if len(spread.stored) == 5 else 0

    # ------------------------------------------------------------ arrangements

    def compact(self, canvas: Canvas) -> None:
        """The ring and its bars, above a note. A calm tile has that only for a chosen key or a stale read."""
        last_row = canvas.part(0, canvas.height - 1, canvas.width, 1)
        if self._key is not None or not self._scene.is_calm:
            self._draw_note(last_row)
        elif read := stale_read_of(self._scene, self._spread):
            draw_stale_row(last_row, read)
        else:
            self._core.draw(canvas, spare_rows=self._spare_rows)
            return
        self._core.draw(canvas.part(0, 0, canvas.width, canvas.height - 1))

    def upright(self, canvas: Canvas) -> None:
        """From the top: the ring, the bars, the key beside the sentences, and a strip for the messages."""
        width = canvas.width
        below = _rows_below(self._spread)
        top = canvas.height - below
        self._core.draw(canvas.part(0, 0, width, top), is_detailed=True, spare_rows=self._spare_rows)
        words = canvas.part(0, top + 1, width, below - 3)
        if self._key is not None:
            left = width * 2 // 5
            self._draw_key(words.part(0, 0, left, words.height))
            words = words.part(left + 1, 0, width, words.height)
        self._draw_sentences(words, with_headline=False)
        self._draw_machines(canvas.part(0, canvas.height - 2, width, 2))

    def wide(self, canvas: Canvas) -> None:
        """From the left: the ring, the bars above the sentences, and the graph or else a strip for the messages."""
        scene = self._scene
        height = canvas.height
        left = self._columns_for_ring(canvas)
        gap = 2 if canvas.width > 70 else 1
        right = canvas.part(left + gap, 0, canvas.width, height)
        ring_rows = height
        graph = min(60, right.width - PANEL - 2, max(GRAPH, right.width // 2))
        below = rows_of_key(self._key) if height >= 16 else 1
        if graph >= GRAPH and fits(scene, graph, height):
            self._draw_figures(right.part(0, (height - TALLEST) // 2, right.width - graph - 2, TALLEST))
            self._draw_machines(right.part(right.width - graph, 0, graph, height))
        elif self._is_about_messages() and fits(scene, right.width, height - below):
            self._draw_machines(right.part(0, 0, right.width, height - below))
            self._draw_key(right.part(0, height - below, right.width, below))
        else:
            strip = 2 if height >= 13 or scene.followed is not None else 0
            spacing = 1 if height >= 19 else 0
            self._draw_figures(right.part(0, 0, right.width, height - strip - spacing))
            if right.width >= 30:
                self._draw_machines(right.part(0, height - strip, right.width, strip))
            else:
                ring_rows -= strip
                self._draw_machines(canvas.part(0, ring_rows, canvas.width, strip))
        self._core.draw_ring(canvas.part(0, 0, left, ring_rows))

    def _columns_for_ring(self, canvas: Canvas) -> int:
        width = canvas.width
        wanted = shape_of(self._scene, self._spread, width, canvas.height).columns
        if self._spread.settings.placement == "modulo":
            wanted = max(wanted, LEAST_RING)
        panel = min(PANEL, max(20, width * 3 // 7))
        columns = min(wanted, width - panel - 1)
        beside_graph = width - GRAPH - PANEL - 4
        if beside_graph >= min(columns, 34):  # A somewhat smaller ring leaves room for the graph.
            return min(columns, beside_graph)
        return columns

    def _is_about_messages(self) -> bool:
        """Whether the graph matters more than the bars, where only one of them fits."""
        scene = self._scene
        return not self._spread.is_moving and (scene.followed is not None or not scene.topology.is_whole)

    def with_graph(self, canvas: Canvas) -> None:
        """The ring above a note, and beside it the graph if there is room for one. Only a rebalance has bars here."""
        if self._has_graph(canvas):
            graph = max(GRAPH, canvas.width * 2 // 5)
            self._draw_machines(canvas.part(canvas.width - graph, 0, graph, canvas.height))
            canvas = canvas.part(0, 0, canvas.width - graph - 1, canvas.height)
        above = canvas.part(0, 0, canvas.width, canvas.height - 1)
        if self._key is None and self._scene.shows("statistics"):
            self._core.draw(above)
        else:
            self._core.draw_ring(above)
        self._draw_note(canvas.part(0, canvas.height - 1, canvas.width, 1))

    def _has_graph(self, canvas: Canvas) -> bool:
        return canvas.width >= GRAPH + LEAST_RING and fits(self._scene, GRAPH, canvas.height)

    def in_a_walk(self, canvas: Canvas, file: File | None) -> None:
        """The messages and the remarks take the place of the sentences.

        A file's chunks come before the ring, unless the steps are about another key.
        """
        scene = self._scene
        width = canvas.width
        height = canvas.height
        key = scene.followed.key if scene.followed is not None else ""
        is_about_file = not key or CHUNK.match(key)
        if file is not None and is_about_file and height >= rows_of_file(scene) + REMARK_ROWS:
            height -= rows_of_file(scene)
            draw_file(canvas.part(0, height, width, canvas.height), scene, self._spread, file)
        if not self._has_graph(canvas.part(0, 0, width, height)):
            height = max(0, height - REMARK_ROWS)
            draw_remarks(canvas.part(0, height, width, REMARK_ROWS), scene)
        if height > LOWEST_RING:
            self.with_graph(canvas.part(0, 0, width, height))

    def with_file(self, canvas: Canvas, file: File) -> None:
        """The file's strip has the full width if that leaves a ring above it. Otherwise it stands beside the ring."""
        width = canvas.width
        height = canvas.height
        rows = rows_of_file(self._scene)
        above = height - rows
        strip = canvas
        if above >= 10 or (width < 70 and above >= LOWEST_RING):
            strip = canvas.part(0, above, width, rows)
            left = width
            if width >= DETAILED:
                left = max(2 * min(above, width // 5), width // 3) + 4
            self._core.draw_ring(canvas.part(0, 0, left, above))
            self._draw_machines(canvas.part(left + 2, 0, width, above))
        elif width >= 70:
            left = 2 * min(height, width // 6)
            strip = canvas.part(left + 2, above, width, rows)
            self._core.draw_ring(canvas.part(0, 0, left, height))
            self._draw_machines(canvas.part(left + 2, 0, width, above))
        self._scene.steady(strip, "strip", lambda own: draw_file(own, self._scene, self._spread, file))

    def for_a_lesson(self, canvas: Canvas, file: File | None) -> None:
        """What each node holds, and beside that the ring, if there is one and it has room."""
        scene = self._scene
        spread = self._spread
        width = min(canvas.width, PLAIN[0])
        height = min(canvas.height, PLAIN[1])
        canvas = canvas.part((canvas.width - width) // 2, (canvas.height - height) // 2, width, height)
        left = width - (2 * BOX if file is None else STRIP)
        is_ring = spread.settings.placement == "ring"
        if is_ring and left >= 3 * LOWEST_RING:
            self._core.draw_ring(canvas.part(0, 0, left - 1, height))
            canvas = canvas.part(left, 0, width, height)
        if file is not None:
            pitch = 2 if height >= 2 * rows_of_file(scene) - 1 else 1
            top = (height + 1 - pitch * rows_of_file(scene)) // 2
            draw_file(canvas.part(0, top, width, height), scene, spread, file, pitch)
        elif is_ring and not spread.is_named:
            draw_key_counts(canvas, spread, self._core.bars)
        else:
            draw_boxes(canvas, spread, has_numbers=scene.shows("statistics"))

    # ------------------------------------------------------------ parts

    def _draw_note(self, row: Canvas) -> None:
        """One row on the key that the user has asked for, or else on the latest change, or else on any key."""
        scene = self._scene
        spread = self._spread
        is_asked_for = bool(scene.chosen or (scene.followed and scene.followed.key))
        if not is_asked_for and spread.moves and scene.shows("statistics"):
            draw_headline(row, spread)
        elif self._key is not None:
            draw_key_row(row, self._key, has_walk=spread.settings.placement == "ring")

    def _draw_figures(self, canvas: Canvas) -> None:
        """The bars above the key and the sentences, which get the rows that are left."""
        width = canvas.width
        change_rows = CHANGE_ROWS if self._spread.moves else 0
        key_rows = rows_of_key(self._key)
        count = len(self._spread.stored)
        y = min(count, canvas.height - 1)
        if canvas.height - count > (change_rows or key_rows):
            y += 1  # For the heading.
        self._core.draw_bars(canvas.part(0, 0, width, y), is_detailed=True)
        if canvas.height - y > key_rows + change_rows:
            y += 1
        if y + key_rows + change_rows > canvas.height:
            key_rows = min(key_rows, 1)
        self._draw_key(canvas.part(0, y, width, key_rows))
        y += key_rows
        if key_rows and canvas.height - y > change_rows:
            y += 1
        self._draw_sentences(canvas.part(0, y, width, canvas.height), with_headline=True)

    def _draw_key(self, canvas: Canvas) -> None:
        """The key in full, or in one row if the canvas is too low."""
        if self._key is None:
            return
        if canvas.height >= rows_of_key(self._key):
            draw_key(canvas, self._key)
        else:
            draw_key_row(canvas.part(0, 0, canvas.width, 1), self._key)

    def _draw_sentences(self, canvas: Canvas, with_headline: bool) -> None:
        """The latest change, and notes in the rows that are left."""
        spread = self._spread
        if not self._scene.shows("notes"):
            return
        rows = draw_change(canvas, spread, self._core.move, with_headline)
        flow = Flow(canvas.part(0, rows + 1 if rows else 0, canvas.width, canvas.height))
        if not spread.is_moving:
            for names in spread.believers[1:3]:
                flow.line(2).say(f"{they(names, 'has', 'have')} a different membership list.", canvas.colors.gold)
        if rows:
            return
        settings = spread.settings
        note_rows = 60 // max(1, canvas.width) + 1
        if flow.line().rows_left >= note_rows and self._scene.followed is None:
            noun = "node" if settings.sloppy_quorum and settings.hinted_handoff else "replica"  # Stand-ins count, too.
            flow.say(f"By default, a write waits for {counted(settings.w, noun)}, and a read for {settings.r}.")
        if flow.gap(2).rows_left >= note_rows and spread.hottest and not spread.is_named:
            flow.say(f"Hottest keys: {', '.join(visible(key[-12:]) for key in spread.hottest)}.")

    def _draw_machines(self, canvas: Canvas) -> None:
        """The graph of the messages, or the machines in one row."""
        members = [self._member(name) for name in self._scene.moment.servers]
        graph = Graph(members, wording=_words, has_mesh=True)
        if fits(self._scene, canvas.width, canvas.height):
            draw_graph(canvas, self._scene, graph)
        elif canvas.height >= 2 and canvas.width >= 16:
            draw_strip(canvas.part(0, 0, canvas.width, 2), self._scene, graph)

    def _member(self, name: str) -> Member:
        """A server of the graph, with its copies, and with its hints or its part in a rebalance."""
        spread = self._spread
        if name in spread.idle:
            return Member(name, spread.idle[name], ill=True)
        caption = ""
        if name not in spread.ring.everyone:
            caption = "non-member"
        elif self._scene.shows("statistics"):
            caption = counted(len(spread.stored[name]), "key")
        remark = ""
        if spread.hints[name]:
            remark = counted(spread.hints[name], "hint")
        elif spread.is_moving and spread.beats is not None and spread.beats.subject[0] == name:
            remark = spread.beats.subject[1]
        return Member(name, caption, remark=remark, tone="waiting")


def _words(flight: Flight) -> str:
    return visible(with_short_chunks(flight.words))

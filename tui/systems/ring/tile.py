"""The ring's picture: a calm tile has the ring alone. Others add the shares, one key in full, and the messages."""

from __future__ import annotations

from algorithms.machine import counted
from playground.io.escaping import visible
from playground.status.words import they
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.glyphs import Kind
from tui.frame.scene import Flight, Scene
from tui.systems.ring.boxes import BOX, draw_boxes, draw_key_counts
from tui.systems.ring.buckets import draw_buckets
from tui.systems.ring.change import countdown_of, draw_change, draw_headline, move_of
from tui.systems.ring.chunks import CHUNK, File, draw_file, file_of, rows_of_file, with_short_chunks
from tui.systems.ring.replicas import draw_key, draw_key_row, key_in_full, rows_of_key
from tui.systems.ring.shares import MOST_ROWS, draw_shares, draw_shares_in_a_row, members_of, rows_of_shares
from tui.systems.ring.spread import Spread, take_spread
from tui.systems.ring.stale_read import draw_stale_row, stale_read_of
from tui.systems.ring.transfer import draw_bars, rows_of_bars
from tui.systems.ring.wheel import Wheel, margin_of
from tui.tiles.band import Oval
from tui.tiles.graph import Graph, draw_graph, draw_strip, fits
from tui.tiles.remarks import REMARK_ROWS, draw_remarks
from tui.tiles.replicas import DETAILED

GRAPH = 40
PANEL = 36
"""The least columns for the graph with its clients, and for the figures if the ring can spare them."""

LEAST_RING = 36
"""Columns for the ring, if only the graph stands beside it."""

LOWEST_RING = 7
"""Rows. Above a file's chunks, a lower ring is left out of a walk."""

NAMED_RING = 18
"""Rows that a ring keeps for the names of its keys."""

NARROWEST_BARS = 20
"""Columns. A narrower picture has no progress bars."""

TALLEST = 27
"""Rows of the figures."""

BELOW = 11
LEAST_BELOW = 8
"""Rows for the figures and the messages below the ring; and for those of a store with few keys."""

PLAIN = (104, 22)
"""The most columns and rows of a lesson's plain picture."""

STRIP = 51
"""Columns for all chunks of the file that the playground makes up."""

MANY_TOKENS = 12
"""The names of so many crowd a ring that shares its width with the names of keys and with the figures."""


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one ring store."""
    # The figures are taken anew with those of the tile's sentence, or the two would differ for a moment.
    edition = scene.lately(canvas, object), scene.sentence
    spread = scene.cached("spread", edition, lambda: take_spread(scene.moment, scene.spec))
    file = scene.cached("file", spread, lambda: file_of(scene))
    is_detailed = canvas.height >= 9 and canvas.width >= (DETAILED if canvas.height >= 14 else 46)
    is_upright = is_detailed and _is_upright(canvas, spread)
    is_busy = spread.is_moving or (not is_detailed and countdown_of(scene, spread) is not None)
    needs_key = file is None and (not is_busy or (is_detailed and not is_upright))
    followed = scene.followed
    is_walk = scene.is_walk or (followed is not None and not followed.key and file is None)  # Such as `add node`.
    is_plain = not scene.shows("table") and followed is None
    tile = _Tile(scene, spread, needs_key=needs_key and not (is_walk or is_plain or scene.is_calm))
    canvas.marks.items += spread.keys
    has_graph = canvas.width >= GRAPH + LEAST_RING and fits(scene, GRAPH, canvas.height)
    if is_plain:
        tile.plain(canvas, file)
    elif is_walk or (followed is not None and not is_detailed and canvas.height >= 12):
        tile.in_a_walk(canvas, file, has_graph)
    elif file is not None and canvas.height >= rows_of_file(scene):
        tile.with_file(canvas, file)
    elif scene.is_calm:
        tile.calm(canvas)
    elif not scene.shows("statistics"):
        tile.without_figures(canvas, has_graph)
    elif is_upright:
        tile.upright(canvas)
    elif is_detailed:
        tile.in_detail(canvas)
    else:
        tile.in_outline(canvas)


def _is_upright(canvas: Canvas, spread: Spread) -> bool:
    """Whether the ring is larger above the figures than beside them. Names of keys take much of the width."""
    if _is_small_store(spread) and len(spread.old.bounds) >= MANY_TOKENS and not spread.is_striped:
        return canvas.height >= 20 and canvas.width < 3.5 * canvas.height
    return 2 * (canvas.height - BELOW) > max(32, canvas.width - PANEL)


def _has_row_of_shares(canvas: Canvas, scene: Scene) -> bool:
    """Whether the shares fit into one row. Beside a ring and the names of its keys, they would make it unreadable."""
    needed = len("owns") + sum(len(f" {name} 99%") for name in scene.moment.servers)
    return canvas.height >= 12 and max(needed, GRAPH) <= canvas.width


def _is_small_store(spread: Spread) -> bool:
    """Whether its figures fit into `LEAST_BELOW`, of which the headline, the heading and the strip take four rows."""
    return spread.is_named and len(spread.stored) <= LEAST_BELOW - 4


class _Tile:
    """The arrangements of the parts, for one frame."""

    def __init__(self, scene: Scene, spread: Spread, needs_key: bool) -> None:
        self._scene = scene
        self._spread = spread
        self._move = scene.cached("move", spread, lambda: move_of(scene, spread))
        self._key = key_in_full(scene, spread, needs_key)

    def calm(self, canvas: Canvas) -> None:
        """The ring alone. The last row is for a chosen key, a stale read, or the nodes that are cut off."""
        if self._key is None and self._move.transfer.receivers:
            self._picture(canvas)
            return
        below = 2 if canvas.height >= 12 else 1  # With the rows of one receiver, the ring stays as a node joins.
        has_stale_read = self._picture(canvas.part(0, 0, canvas.width, canvas.height - below))
        last_row = canvas.part(0, canvas.height - 1, canvas.width, 1)
        if self._key is not None:
            draw_key_row(last_row, self._key, has_walk=self._spread.settings.placement == "ring")
            return
        read = stale_read_of(self._scene, self._spread)
        if read is not None and not has_stale_read and draw_stale_row(last_row, read):
            return
        if cut_off := [name for side in self._scene.topology.sides[1:] for name in side.servers]:
            words = f"{they(cut_off, 'is', 'are', 3)} cut off"
            if len(words) > canvas.width:
                words = f"{counted(len(cut_off), 'node')} cut off"
            last_row.centred(canvas.width // 2, 0, words, canvas.colors.vermilion)

    def plain(self, canvas: Canvas, file: File | None) -> None:
        """For a lesson: what each node holds, and beside that the ring, if there is one and it has room."""
        scene = self._scene
        spread = self._spread
        width, height = min(canvas.width, PLAIN[0]), min(canvas.height, PLAIN[1])
        canvas = canvas.part((canvas.width - width) // 2, (canvas.height - height) // 2, width, height)
        left = width - (2 * BOX if file is None else STRIP)
        if spread.settings.placement == "ring" and left >= 3 * LOWEST_RING:
            self._picture(canvas.part(0, 0, left - 1, height))
            canvas = canvas.part(left, 0, width, height)
        if file is None and spread.settings.placement == "ring" and not spread.is_named:
            draw_key_counts(canvas, spread)
            return
        if file is None:
            draw_boxes(canvas, spread, has_numbers=scene.shows("statistics"))
            return
        pitch = 2 if height >= 2 * rows_of_file(scene) - 1 else 1
        top = (height + 1 - pitch * rows_of_file(scene)) // 2
        draw_file(canvas.part(0, top, width, height), scene, spread, file, pitch)

    def in_outline(self, canvas: Canvas) -> None:
        """The shares stand beside the ring, or below it if that leaves it the full width. The last row is a note.

        Only the size decides, so that the ring stays in place when the network is cut or a node is added.
        """
        scene = self._scene
        spread = self._spread
        width = canvas.width
        height = canvas.height - (canvas.height > 7)
        if spread.is_named and spread.settings.placement == "ring" and _has_row_of_shares(canvas, scene):
            self._picture(canvas.part(0, 0, width, height - 1))
            draw_shares_in_a_row(canvas.part(0, height - 1, width, 1), scene, spread, self._move)
            self._note(canvas.part(0, height, width, 1))
            return
        side = max(7, width - 3 * height)
        table = height - width // 2
        if spread.settings.placement == "modulo":
            table = rows_of_shares(scene, width) if height - rows_of_shares(scene, width) >= 5 else 0
        if spread.settings.placement == "modulo" or table > MOST_ROWS:
            self._picture(canvas.part(0, 0, width, height - table))
            draw_shares(canvas.part(0, height - table, width, table), scene, spread, self._move)
        else:
            self._picture(canvas.part(0, 0, width - side - 1, height))
            top = (height - len(scene.moment.servers) - len(scene.topology.sides) + 1) // 2
            draw_shares(canvas.part(width - side, top, side, height - max(0, top)), scene, spread, self._move)
        self._note(canvas.part(0, height, width, 1))

    def without_figures(self, canvas: Canvas, has_graph: bool) -> None:
        """The ring above a note, and beside it the graph if there is room for one."""
        if has_graph:
            graph = max(GRAPH, canvas.width * 2 // 5)
            self._machines(canvas.part(canvas.width - graph, 0, graph, canvas.height))
            canvas = canvas.part(0, 0, canvas.width - graph - 1, canvas.height)
        self._picture(canvas.part(0, 0, canvas.width, canvas.height - 1))
        self._note(canvas.part(0, canvas.height - 1, canvas.width, 1))

    def in_a_walk(self, canvas: Canvas, file: File | None, has_graph: bool) -> None:
        """The messages and the remarks take the place of the figures. A file's chunks come before the ring,
        unless the steps are about another key.
        """
        scene = self._scene
        width = canvas.width
        height = canvas.height
        key = scene.followed.key if scene.followed is not None else ""
        is_about_file = not key or CHUNK.match(key)
        if file is not None and is_about_file and height >= rows_of_file(scene) + REMARK_ROWS:
            height -= rows_of_file(scene)
            draw_file(canvas.part(0, height, width, canvas.height), scene, self._spread, file)
            has_graph = has_graph and fits(scene, GRAPH, height)
        if not has_graph:
            height = max(0, height - REMARK_ROWS)
            draw_remarks(canvas.part(0, height, width, REMARK_ROWS), scene)
        if height > LOWEST_RING:
            self.without_figures(canvas.part(0, 0, width, height), has_graph)

    def _note(self, note: Canvas) -> None:
        """One row for what matters most: a change under way, hints, the latest change, or else a key."""
        scene = self._scene
        spread = self._spread
        is_wanted = bool(scene.chosen or (scene.followed and scene.followed.key)) and not spread.is_moving
        hints = sum(count for name, count in spread.hints.items() if name not in spread.idle)
        if not is_wanted and hints and not (spread.is_moving and spread.moves):
            text = f"{note.look.glyphs.kinds[Kind.HINT]} {counted(hints, 'hint')} kept"
            note.fitted(0, 0, text, note.colors.gold)
        elif not is_wanted and spread.moves and scene.shows("statistics"):
            draw_headline(note, spread)
        elif self._key is not None:
            draw_key_row(note, self._key, has_walk=spread.settings.placement == "ring")

    def upright(self, canvas: Canvas) -> None:
        """From the top: the ring, the headline of a change, the figures, and a strip for the messages."""
        width = canvas.width
        half = canvas.width // 2
        ring = min(half, canvas.height - (LEAST_BELOW if _is_small_store(self._spread) else BELOW))
        self._picture(canvas.part(0, 0, width, ring))
        draw_headline(canvas.part(0, ring, width, 1), self._spread)
        figures = canvas.part(0, ring + 1, width, canvas.height - ring - 3)
        draw_shares(figures.part(0, 0, half - 1, figures.height), self._scene, self._spread, self._move)
        self._sentences(figures.part(half + 1, 0, width, figures.height), with_headline=False)
        self._machines(canvas.part(0, canvas.height - 2, width, 2))

    def in_detail(self, canvas: Canvas) -> None:
        """From the left: the ring, the figures and the graph. Without room for the graph, the messages have a strip."""
        scene = self._scene
        width = canvas.width
        height = canvas.height
        margin = margin_of(scene, self._spread, width // 2, height)
        ring = 2 * (int(Oval.within(width, height, margin).across) + margin + 2)
        left = min(ring, width - min(PANEL, max(20, width * 3 // 7 - (width < DETAILED))) - 1)
        if width - GRAPH - PANEL - 4 >= min(left, 34):  # A somewhat smaller ring leaves room for the graph.
            left = min(left, width - GRAPH - PANEL - 4)
        right = canvas.part(left + 1 + (width > 90), 0, width, height)
        ring_rows = height
        graph = min(60, right.width - PANEL - 2)
        is_about_messages = scene.followed is not None or not scene.topology.is_whole
        below = rows_of_key(self._key) if height >= 16 else 1
        if graph >= GRAPH and fits(scene, graph, height):
            self._figures(right.part(0, (height - TALLEST) // 2, right.width - graph - 2, TALLEST))
            self._machines(right.part(right.width - graph, 0, graph, height))
        elif is_about_messages and not self._spread.is_moving and fits(scene, right.width, height - below):
            self._machines(right.part(0, 0, width, height - below))
            self._sentences(right.part(0, height - below, width, below))
        else:
            strip = 2 if height >= 13 or scene.followed is not None else 0
            self._figures(right.part(0, 0, width, height - strip - (height >= 19)))
            if right.width >= 30:
                self._machines(right.part(0, height - strip, width, strip))
            else:
                ring_rows -= strip
                self._machines(canvas.part(0, ring_rows, width, strip))
        self._picture(canvas.part(0, 0, left, ring_rows))

    def with_file(self, canvas: Canvas, file: File) -> None:
        """The strip has the full width if that leaves a ring above it. Otherwise it stands beside the ring."""
        width = canvas.width
        height = canvas.height
        rows = rows_of_file(self._scene)
        strip = canvas
        if height - rows >= 10 or (width < 70 and height - rows >= 7):
            upper = canvas.part(0, 0, width, height - rows)
            strip = canvas.part(0, height - rows, width, rows)
            left = width if width < DETAILED else max(2 * min(upper.height, width // 5), width // 3) + 4
            self._picture(upper.part(0, 0, left, height))
            self._machines(upper.part(left + 2, 0, width, height))
        elif width >= 70:
            left = 2 * min(height, width // 6)
            self._picture(canvas.part(0, 0, left, height))
            self._machines(canvas.part(left + 2, 0, width, height - rows))
            strip = canvas.part(left + 2, height - rows, width, rows)
        self._scene.steady(strip, "strip", lambda own: draw_file(own, self._scene, self._spread, file))

    def _picture(self, canvas: Canvas) -> bool:
        """Draw the ring or the buckets. Returns whether they show a stale read."""
        # For the keys, a node whose service is stopped is as good as down.
        stopped = (name for name, word in self._spread.idle.items() if word == "stopped")
        canvas.machines = {**canvas.machines, **{name: canvas.machines[name]._replace(up=False) for name in stopped}}
        key = self._key
        receivers = self._move.transfer.receivers
        if receivers and not (self._scene.chosen or self._scene.followed or self._spread.is_named):
            key = None  # The walk of a mere example would cross the lines.
        if rows := rows_of_bars(receivers, self._rows_to_spare(canvas)):
            self._bars(canvas.part(0, canvas.height - rows, canvas.width, rows))
            canvas = canvas.part(0, 0, canvas.width, canvas.height - rows)
        if self._spread.settings.placement == "modulo":
            draw_buckets(canvas, self._scene, self._spread, self._move, self._key)
            return False
        return Wheel(canvas, self._scene, self._spread, self._move, key).draw()

    def _bars(self, canvas: Canvas) -> None:
        """They are painted again only when a copy has arrived."""
        receivers = self._move.transfer.receivers

        def paint() -> Canvas:
            own = Canvas.blank(canvas.width, canvas.height, canvas.look, canvas.machines, canvas.ground)
            draw_bars(own, receivers)
            return own

        look = (canvas.width, canvas.height, canvas.look, tuple(canvas.machines.values()))
        canvas.paste(self._scene.cached("bars", (receivers, look), paint))

    def _rows_to_spare(self, canvas: Canvas) -> int:
        """For the progress bars. A ring with named keys needs its rows, and shows the progress of each key itself."""
        if canvas.width < NARROWEST_BARS or not (self._scene.shows("statistics") and self._scene.shows("table")):
            return 0
        if self._spread.is_named and margin_of(self._scene, self._spread, canvas.width, canvas.height):
            return max(0, canvas.height - NAMED_RING)
        return max(0, min(canvas.height - LOWEST_RING, canvas.height * 2 // 7))

    def _machines(self, canvas: Canvas) -> None:
        """The graph, or the machines in one row."""
        graph = Graph(members_of(self._scene, self._spread), wording=_words, has_mesh=True)
        if fits(self._scene, canvas.width, canvas.height):
            draw_graph(canvas, self._scene, graph)
        elif canvas.height >= 2 and canvas.width >= 16:
            draw_strip(canvas.part(0, 0, canvas.width, 2), self._scene, graph)

    def _figures(self, canvas: Canvas) -> None:
        """The shares above the sentences, of which they leave the shortest version room."""
        needed = 5 if self._spread.moves else rows_of_key(self._key)
        rows = max(2, min(len(self._scene.moment.servers) + len(self._scene.topology.sides), canvas.height - needed))
        draw_shares(canvas.part(0, 0, canvas.width, rows), self._scene, self._spread, self._move)
        rows += canvas.height - rows > needed + 1
        self._sentences(canvas.part(0, rows, canvas.width, canvas.height))

    def _sentences(self, canvas: Canvas, with_headline: bool = True) -> None:
        """The key, the latest change, and notes in the rows that are left."""
        spread = self._spread
        key = self._key
        width = canvas.width
        y = rows_of_key(key)
        needed = 5 if spread.moves else 0
        y = y if y + needed <= canvas.height else min(y, 1)
        if key is not None:
            (draw_key if y > 1 else draw_key_row)(canvas.part(0, 0, width, y), key)
        y += 0 < y < canvas.height - needed + 1
        if not self._scene.shows("notes"):
            return
        rows = draw_change(canvas.part(0, y, width, canvas.height), spread, self._move, with_headline)
        flow = Flow(canvas.part(0, y + rows + bool(rows), width, canvas.height))
        quorum = spread.settings
        for names in spread.believers[1:3] if not spread.is_moving else ():
            flow.line(2).say(f"{they(names, 'goes', 'go')} by a different list of members.", canvas.colors.gold)
        if flow.line().rows_left > 60 // max(1, width) and not (rows or self._scene.followed):
            noun = "node" if quorum.sloppy_quorum and quorum.hinted_handoff else "replica"  # Stand-ins count, too.
            flow.say(f"By default, a write waits for {counted(quorum.w, noun)}, and a read for {quorum.r}.")
        if flow.gap(2).rows_left > 60 // max(1, width) and spread.hottest and not (rows or spread.is_named):
            flow.say(f"Most requests: {', '.join(visible(key[-12:]) for key in spread.hottest)}.")


def _words(flight: Flight) -> str:
    return visible(with_short_chunks(flight.words))

"""Paints the frames of a lesson's web page, with the layout and the painters of the terminal.

Frames have the dark palette in both themes of a page, like a terminal in a window.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable, Iterable
from typing import Any, NamedTuple

from playground.teaching.lessons import Focus, LowerPane
from tui.dashboard import layout
from tui.dashboard.board import Board, paint_part
from tui.dashboard.picture import Viewpoint
from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.drawing.theme import DARK, ink
from tui.filming.cells import CellTable
from tui.live.live import LiveRun
from tui.views.lesson_layout import with_strip
from tui.views.lesson_pane import paint_pane, pane_rows

COLUMNS = 88
ROWS = 26
WALKTHROUGH_COLUMNS = 120
"""The width for the several tiles of a walkthrough, which were chosen on a dashboard."""
PANE_ROWS = 10
"""The most rows that the pane below the tiles adds."""
PHONE_COLUMNS = 60, 66, 72, 80
"""The widths that are tried for a phone. Fewer columns mean larger text, but a narrow picture may omit something.

The last is the width of the smallest terminal, for which every lesson is written.
"""
WALKTHROUGH_PHONE_COLUMNS = 52
"""A walkthrough's captions were not written for one picture, so on a phone it has large text and fewer details."""
WALKTHROUGH_PHONE_ROWS = 30
"""Enough for two rows of tiles."""

FRAME = 0.125
"""The seconds between two frames."""

_LOOK = Look(DARK)
_HEADER_ROWS = 1
_NO_FOCUS = Focus()


class Frame(NamedTuple):
    """One picture in two widths, each as the numbers of its rows in an `Album`."""

    wide: list[int]
    narrow: list[int]


class Album(CellTable):
    """The rows of all frames of one lesson."""

    def packed_with(self, clips: Iterable[list[Frame]]) -> dict[str, Any]:
        """Return the rows and the clips that use them as JSON, for `web.js`."""
        return {"frame": FRAME, "clips": list(clips), **self.packed()}


class _Painting(NamedTuple):
    """A picture, with the nodes, keys and symbols that its painters have marked."""

    paper: Paper
    marks: set[Hashable]
    words: Counter[str]


class FramePainter:
    """Paints each frame for a laptop, and for a phone in the fewest columns that omit nothing."""

    def __init__(self, album: Album) -> None:
        self._album = album
        self._wide_board = Board()
        self._narrow_board = Board()
        self._phone_columns = PHONE_COLUMNS[0]
        """The width that the latest still needed. Moving frames keep it, so that a run does not change its shape."""

    def paint(self, run: LiveRun, view: Viewpoint, seconds: float | None, focus: Focus = _NO_FOCUS) -> Frame:
        """Paint the present of a run, with the `tiles` and the pane `below` of `focus`. `seconds` is as in `take`."""
        is_still = seconds is None
        run.paused = is_still  # The painters omit moving messages from a paused run.
        wide = _painting(self._wide_board, run, view, _wide_columns(focus), seconds, focus)
        for columns in PHONE_COLUMNS if is_still else (self._phone_columns,):
            self._phone_columns = columns
            narrow = _painting(self._narrow_board, run, view, columns, seconds, focus)
            if wide.marks <= narrow.marks and wide.words <= narrow.words:
                break
        return Frame(self._stored(wide.paper), self._stored(narrow.paper))

    def paint_walkthrough(self, run: LiveRun, view: Viewpoint, seconds: float | None, focus: Focus) -> Frame:
        """Paint like `paint`, but give a phone a narrower and taller picture."""
        run.paused = seconds is None
        wide = _painting(self._wide_board, run, view, _wide_columns(focus), seconds, focus)
        narrow = _painting(
            self._narrow_board, run, view, WALKTHROUGH_PHONE_COLUMNS, seconds, focus, WALKTHROUGH_PHONE_ROWS
        )
        return Frame(self._stored(wide.paper), self._stored(narrow.paper))

    def _stored(self, paper: Paper) -> list[int]:
        return [self._album.number_of(row) for row in paper.rows()]


def _wide_columns(focus: Focus) -> int:
    return WALKTHROUGH_COLUMNS if len(focus.tiles) > 1 else COLUMNS


def _painting(
    board: Board, run: LiveRun, view: Viewpoint, columns: int, seconds: float | None, focus: Focus, rows: int = ROWS
) -> _Painting:
    """Paint all that the terminal has between its header and its caption."""
    view.tiles = _tiles(focus.tiles or tuple(run.log.services), view, columns, rows)
    picture = board.take(run, view, seconds)
    pane = focus.below or LowerPane()
    rows_below = pane_rows(pane, run, view, PANE_ROWS)
    paper = Paper(columns, rows + rows_below, ink(DARK.text, DARK.panel))
    marks: set[Hashable] = set()
    for name, region in with_strip(columns, _HEADER_ROWS + rows, view, rows=0).items():
        if not region.area:
            continue
        canvas = paint_part(name, picture, region.size, _LOOK)
        paper.paste(canvas.page, region.x, region.y - _HEADER_ROWS)
        marks.update(canvas.marks.legend)
        marks.update((target.kind, target.value) for target in canvas.marks.targets)

    words = _words(paper)  # The pane shortens its text to fit, which must not make a phone's picture smaller.
    if rows_below:
        paper.paste(paint_pane(pane, picture, (columns, rows_below), _LOOK).page, 0, rows)
    return _Painting(paper, marks, words)


def _words(paper: Paper) -> Counter[str]:
    """Count the words in a picture. Numbers do not count, because a wider log always has room for more offsets."""
    return Counter(re.findall(r"[^\W\d]\w*", paper.plain()))


def _tiles(services: tuple[str, ...], view: Viewpoint, columns: int, rows: int) -> tuple[str, ...]:
    """Return the services that get a tile or a tab. The selected one displaces the last if necessary."""
    is_overview = not view.zoom
    most = layout.most_tiles(columns, rows) if is_overview else layout.usual_tiles(columns, rows, is_scenario=False)
    tiles = services[:most]
    return tiles if view.service in tiles else (*tiles[:-1], view.service)

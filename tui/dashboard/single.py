"""One tile outside the dashboard, as lessons show it."""

from __future__ import annotations

from time import perf_counter

from textual.geometry import Size

from tui.dashboard.board import Board, paint_part
from tui.dashboard.layout import tile_id
from tui.dashboard.picture import Picture, Viewpoint
from tui.dashboard.widgets import Part
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Glyphs
from tui.drawing.style import Look
from tui.live.live import LiveRun


class SingleTile:
    """Its `widget` has the id `tile`."""

    def __init__(self, glyphs: Glyphs) -> None:
        self.widget = Part(tile_id(0), self._paint, glyphs, id="tile")
        self._board = Board()
        self._picture: Picture | None = None

    def show(self, run: LiveRun, service: str, node: str, chosen: dict[str, str]) -> None:
        """Show the service as it is now."""
        self._picture = self._board.film(run, Viewpoint((service,), node, service, chosen), perf_counter())
        self.widget.repaint()

    def _paint(self, name: str, size: Size, look: Look) -> Canvas | None:
        return None if self._picture is None else paint_part(name, self._picture, size, look)

"""Takes a picture of the run for each frame, and paints the dashboard's parts from it."""

from __future__ import annotations

from time import perf_counter

from textual.geometry import Size

from tui.control.controls import Controls
from tui.dashboard.board import Board, paint_part
from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.style import Look
from tui.live.live import LiveRun


class Camera:
    """The picture of the last frame, and the animations that lead to the next."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._board = Board()
        self._picture: Picture | None = None
        self.past: LiveRun | None = None
        """A run at an earlier moment, which is drawn instead of the current run if it is set."""

    @property
    def run(self) -> LiveRun:
        """The run that is drawn."""
        return self.past or self._controls.run

    def take(self, now: float) -> Picture:
        """Take the picture for the frame at the real time `now` (seconds)."""
        self._picture = self._board.take_live_picture(self.run, self._controls.viewpoint, now)
        return self._picture

    def current(self) -> Picture:
        """Return the picture of the last frame, or a new one if the run has been replaced since."""
        if self._picture is None or self._picture.run is not self.run:
            return self.take(perf_counter())
        return self._picture

    def paint(self, name: str, size: Size, look: Look) -> Canvas | None:
        """Draw the part called `name`; return None if there is no picture of the current run yet.

        Textual also calls this between frames, for example after a resize, so the picture may have to be taken again.
        """
        picture = self._picture
        if picture is None or picture.run is not self.run:
            return None
        if picture.is_outdated:
            picture = self.take(perf_counter())
        return paint_part(name, picture, size, look)

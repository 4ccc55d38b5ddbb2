"""Tells how to start a scenario, which opens paused."""

from __future__ import annotations

from tui.dashboard.picture import Picture
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.live.live import LiveRun


def waits_to_start(run: LiveRun) -> bool:
    """Whether a scenario stands at the moment at which it opens."""
    return run.finale is not None and run.now == run.finale.opening.at and run.paused


def draw_start_cue(canvas: Canvas, picture: Picture) -> None:
    """Fill the first row with the cue, as a button. A screen that does not move passes for a broken one."""
    key = picture.view.keys.get("pause")
    if not key or not waits_to_start(picture.run):
        return
    words = f"{canvas.look.glyphs.playing.strip()} Press {key} to start"
    canvas.put(0, 0, words.center(canvas.width), ink(canvas.colors.ink, canvas.colors.gold, True))
    canvas.target(0, 0, canvas.width, "key", key)

"""Draws the caption of the lecture screen, which is presentation mode with one tile on the whole screen."""

from __future__ import annotations

from tui.dashboard.picture import Picture, Viewpoint
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrapped

CAPTION_ROWS = 3
"""The caption keeps these rows however short it is, so that the tile does not change its size."""
ROWS_BELOW_TILE = CAPTION_ROWS + 1
"""The caption, and one row for the response to the latest key. A longer response covers the tile's lower border."""
_MOST_MESSAGE_ROWS = 2

_LONGEST_ROW = 100
"""The most columns of a caption's row. A longer one is hard to read from a distance."""
_TINT = 0.16


def lecture_rows(view: Viewpoint, width: int) -> int:
    """Return the rows that the caption and the response to the latest key need."""
    return max(ROWS_BELOW_TILE, CAPTION_ROWS + len(wrapped(view.message, _text_width(width), _MOST_MESSAGE_ROWS)))


def _text_width(width: int) -> int:
    return max(1, min(_LONGEST_ROW, width - 4))


def caption_of(picture: Picture) -> str:
    """Return the caption for the enlarged tile: the result at which time has stopped, or else the present state."""
    run = picture.run
    service = picture.view.service
    results = []
    if run.is_time_stopped:
        immediate_result = run.immediate_result(service)
        results = [immediate_result] if immediate_result else run.results_since(run.now, [service])

    scene = picture.scene(service)
    own_caption = run.log.displays[service].lecture.caption(scene, results)
    if own_caption:
        return own_caption
    return results[-1].text if results else scene.sentence


def draw_caption(canvas: Canvas, picture: Picture) -> None:
    """Draw the caption, highlighted while time is stopped, and below it the response to the latest key."""
    view = picture.view
    colors = canvas.colors
    width = _text_width(canvas.width)
    left = (canvas.width - width) // 2

    band = canvas.part(0, 0, canvas.width, CAPTION_ROWS)
    is_stopped = picture.run.is_time_stopped
    if is_stopped:
        band.ground = band.look.tint(band.ground, colors.gold, _TINT)
        for y in range(band.height):
            band.text(0, y, " " * band.width)
    rows = wrapped(caption_of(picture), width, CAPTION_ROWS)
    for y, text in enumerate(rows, start=(CAPTION_ROWS - len(rows)) // 2):
        band.text(left, y, text, colors.bright if is_stopped else colors.text, bold=is_stopped)

    for y, text in enumerate(wrapped(view.message, width, _MOST_MESSAGE_ROWS), start=CAPTION_ROWS):
        canvas.text(left, y, text, colors.gold if view.is_refusal else colors.sky)

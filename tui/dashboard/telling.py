"""What the part below the tiles tells, and how much room it needs for that.

It is the story, except while a request is followed, and at a scenario's beginning and end.
"""

from __future__ import annotations

from tui.dashboard import layout
from tui.dashboard.about import draw_description, rows_of_description
from tui.dashboard.followed import draw_followed
from tui.dashboard.layout import OPENING, REQUEST, RESULT
from tui.dashboard.picture import Picture, Viewpoint
from tui.dashboard.result import draw_result, rows_of_result
from tui.dashboard.story import draw_message, draw_story
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.live.live import LiveRun

STEPS_ROWS = 9
"""The rows for a followed request, with the border."""
FEWEST_ROWS = 12
"""For a scenario's beginning and end, so that its steps have room beside them, or below the description."""


def choose_telling(view: Viewpoint, run: LiveRun, width: int, height: int) -> None:
    """Set `view.telling` and `view.telling_rows`. A user who selects lines of the story gets the story."""
    finale, room = run.finale, layout.telling_width(width, height)
    view.telling, view.telling_rows = "", 0
    if view.focus == layout.STORY:
        return
    if run.following is not None and run.following.shown:
        view.telling, view.telling_rows = REQUEST, min(STEPS_ROWS, max(3, height // 4 + 1))
    elif (
        finale is not None and run.now == finale.opening.at and run.paused and view.description and not _is_script(run)
    ):
        rows = rows_of_description(view.description, room)
        view.telling, view.telling_rows = OPENING, max(FEWEST_ROWS, rows) if room < width else rows + FEWEST_ROWS
    elif finale is not None and run.is_at_the_end:
        room = room if view.description else width
        rows = rows_of_result(finale, room)
        rows -= 2 if rows >= height // 2 else 0  # The tiles need its empty rows more.
        view.telling, view.telling_rows = RESULT, max(FEWEST_ROWS if room < width else 0, rows)
    if view.telling in (OPENING, RESULT) and len(view.message) > room - 4:
        view.telling_rows += 1  # The border has room for only one row of it.


def _is_script(run: LiveRun) -> bool:
    """All that describes a chaos script is its file's name, which the header has."""
    return run.branches.scenario is not None and run.branches.scenario.is_script


def draw_telling(canvas: Canvas, picture: Picture) -> None:
    """The answer to the latest key is in the lower border, whatever is told."""
    telling, finale = picture.view.telling, picture.run.finale
    if picture.view.staging is not None:  # The caption does the telling.
        draw_message(canvas, picture.view)
        return
    if telling == REQUEST and picture.followed is not None:
        draw_followed(canvas, picture, picture.followed)
    elif telling == OPENING and canvas.height >= 3:
        draw_description(canvas, picture)
    elif telling == RESULT and finale is not None and canvas.height > 3:
        draw_result(canvas, picture, finale)
    else:
        draw_story(canvas, picture)
    draw_message(canvas, picture.view)
    color_names(canvas.page, picture.servers, canvas.look)

"""What the part below the tiles tells, and how much room it needs for that.

It is the story, except while a request is followed, while the client panel is open, and at a scenario's beginning
and end.
"""

from __future__ import annotations

from collections.abc import Callable

from algorithms.machine import counted
from tui.dashboard import layout
from tui.dashboard.about import draw_description, rows_of_description
from tui.dashboard.cost_rows import count_rows
from tui.dashboard.followed import draw_followed
from tui.dashboard.layout import CLIENTS, OPENING, REQUEST, RESULT
from tui.dashboard.picture import Picture, Viewpoint, draw_hint
from tui.dashboard.result import draw_result, rows_of_result
from tui.dashboard.start_cue import draw_start_cue, waits_to_start
from tui.dashboard.story import draw_message, draw_story
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.live.live import LiveRun

STEPS_ROWS = 9
"""The rows for a followed request, with the border."""


def choose_telling(view: Viewpoint, run: LiveRun, width: int, height: int) -> None:
    """Set the fields of the view that decide the layout. A user who selects lines of the story gets the story."""
    view.actions = count_rows(run)
    view.telling = ""
    view.telling_rows = 0
    is_following = run.following is not None and run.following.shown
    if view.client_panel.is_open and has_room_for_panel(view) and not is_following:
        view.telling = CLIENTS
        view.telling_rows = _panel_rows(height)
    elif view.focus == layout.STORY:
        return
    elif is_following:
        view.telling = REQUEST
        view.telling_rows = min(STEPS_ROWS, max(3, height // 4 + 1))
    elif waits_to_start(run) and view.description and not _is_bare_script(run):
        view.telling = OPENING
    elif run.is_at_the_end:
        view.telling = RESULT


def has_room_for_panel(view: Viewpoint) -> bool:
    """Return whether the layout can include the client panel. Full screen, the event log and the charts cannot."""
    return view.zoom in ("", layout.TILE) and not view.is_full


def _panel_rows(height: int) -> int:
    """Return the rows of the client panel on a board of this height, including its border."""
    if height < layout.LOW:
        return 10
    return 12 if height < layout.TWO_ROWS else 16


def _is_bare_script(run: LiveRun) -> bool:
    """All that describes a chaos script without a question is its file's name, which the header has."""
    scenario = run.branches.scenario
    return scenario is not None and scenario.is_script and not scenario.question


def draw_telling(canvas: Canvas, picture: Picture) -> None:
    """The answer to the latest key is in the lower border, whatever is told."""
    telling = picture.view.telling
    finale = picture.run.finale
    if picture.view.staging is not None:  # The caption does the telling.
        draw_message(canvas, picture.view)
        return
    if telling == REQUEST and picture.followed is not None:
        draw_followed(canvas, picture, picture.followed)
    elif telling == CLIENTS:
        from tui.dashboard.client_panel import draw_client_panel  # The first screen does not draw the panel.

        draw_client_panel(canvas, picture)
    elif telling == OPENING and canvas.height >= 3:
        rows = rows_of_description(picture.view.description, canvas.width)
        _draw_in_part(canvas, picture.view, rows, lambda box: draw_description(box, picture))
    elif telling == RESULT and finale is not None and canvas.height > 3:
        rows = rows_of_result(finale, canvas.width)
        _draw_in_part(canvas, picture.view, rows, lambda box: draw_result(box, picture, finale))
    else:
        draw_story(canvas, picture)
    draw_start_cue(canvas, picture)
    draw_message(canvas, picture.view)
    color_names(canvas.page, picture.servers, canvas.look)


def _draw_in_part(canvas: Canvas, view: Viewpoint, rows: int, draw: Callable[[Canvas], None]) -> None:
    """Show a box of so many rows, with its inside scrolled to where the user reads."""
    whole = Canvas.blank(canvas.width, max(rows, canvas.height), canvas.look, canvas.machines)
    draw(whole)
    hidden = whole.height - canvas.height
    can_scroll = view.zoom in ("", layout.TILE)  # The charts and the event log take the keys for that.
    view.rows_read = max(0, min(view.rows_read, hidden)) if can_scroll else 0
    canvas.copy(whole, y=view.rows_read)
    canvas.part(0, 0, canvas.width, 1).copy(whole)
    canvas.part(0, canvas.height - 1, canvas.width, 1).copy(whole, y=whole.height - 1)
    if hidden and view.keys and can_scroll:
        below = hidden - view.rows_read
        hint = f"PgDn: {counted(below, 'more row')}" if below else "PgUp: back"
        draw_hint(canvas, canvas.height - 1, hint, after=len(view.message) + 2)

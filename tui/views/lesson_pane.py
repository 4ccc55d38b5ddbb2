"""The pane below a scene's tiles: the dashboard's impact table or its client panel, without their keys.

The terminal and the web page share this.
"""

from __future__ import annotations

from msgspec.structs import replace

from playground.system_api import KEY
from playground.teaching.lessons import LessonPlayer, LowerPane, Slide
from tui.dashboard import layout
from tui.dashboard.board import paint_part
from tui.dashboard.client_panel import draw_client_panel
from tui.dashboard.cost_rows import count_rows
from tui.dashboard.picture import Picture, Viewpoint
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.style import Look
from tui.live.live import LiveRun

MOST_ACTIONS = 4
"""The most rows for actions in the impact table. It keeps the worst and the latest ones."""
LINES_PER_ACTION = 2
"""A cell wraps, and the worst action has its mark below its name."""
MOST_REQUESTS = 4
"""The most rows for requests in a short client panel. It would fill one more row with half an explanation."""
PANEL_BORDERS = 2
FULL_PANEL = 10
"""The rows of a client panel that also has the replicas and explanations."""
SMALLEST_PANE = 3


def pane_of(player: LessonPlayer, slide: Slide) -> LowerPane:
    """Return the pane for a slide of the player's page. A table that replaces the picture has none."""
    return LowerPane() if slide.case else player.lesson.pane_below(player.number)


def pane_rows(pane: LowerPane, run: LiveRun, view: Viewpoint, room: int) -> int:
    """Return the pane's rows, which are at most `room`. They are 0 if it does not fit, or has nothing to show yet.

    This also points the viewpoint's client panel at the pane's key.
    """
    view.client_panel.key = pane.key or KEY
    wanted = 0
    if pane.name == "impact" and (actions := count_rows(run)):
        wanted = layout.COSTS_FRAME + min(actions, MOST_ACTIONS) * LINES_PER_ACTION
    elif pane.name == "clients" and (requests := view.client_panel.responses(run).rows(view.cost_table_services)):
        wanted = FULL_PANEL if room >= FULL_PANEL else PANEL_BORDERS + min(len(requests), MOST_REQUESTS)
    return min(wanted, room) if room >= SMALLEST_PANE else 0


def paint_pane(pane: LowerPane, picture: Picture, size: tuple[int, int], look: Look) -> Canvas:
    """Paint the pane. It offers no keys and no clicks, because a lesson cannot select cells or replay responses."""
    picture = replace(picture, view=replace(picture.view, keys={}))
    if pane.name == "impact":
        canvas = paint_part(layout.COSTS, picture, size, look)
    else:
        canvas = Canvas.blank(*size, look, picture.machines)
        draw_client_panel(canvas, picture)
        color_names(canvas.page, picture.servers, look)
    canvas.marks.targets.clear()
    return canvas

"""The layout that most pictures have: the graph of the machines, and a panel with what each server holds."""

from __future__ import annotations

from collections.abc import Callable

from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.tiles.graph import GRAPH, Graph, Painter, draw_graph, fits
from tui.tiles.member import as_shown, draw_rows, draw_state, draw_voters, mark_acting, rows_of
from tui.tiles.traffic import draw_lane

DETAILED = 56
"""A picture of this many columns shows values, not only their outline."""

STATE = 14
"""Columns for a server's role, in a row that must show it because there is no graph."""

LANE = 2
ROOMY_GRAPH = 16
"""Rows in which a graph has space for the words of its messages."""

CROWD = 7
"""A lesson with so many servers has no room for words in its graph, so its logs get those columns."""

LECTURE_GRAPH = 29
"""The columns of the graph on a narrow lecture screen. They leave the logs room for a write and its retry."""

LARGEST_LECTURE = 124, 28
"""The most columns and rows that the graph and the logs take there, so that they stay close to each other."""

Panel = Callable[[Canvas], None]
Row = Callable[[Canvas, str], None]


def draw_with_graph(
    canvas: Canvas,
    scene: Scene,
    graph: Graph,
    panel: Panel,
    rows: int,
    wanted: int = 0,
    is_long: bool = False,
    painter: Painter = GRAPH,
) -> bool:
    """Draw the graph beside the panel or above it, and say whether it fits. Otherwise nothing is drawn.

    The panel needs `rows`. Below a graph it gets the `wanted` rows, as far as the graph can spare them. One that
    `is_long`, such as a log, gets the full width whenever that leaves a roomy graph above it.
    """
    if is_long and scene.is_lecture:
        columns, lines = LARGEST_LECTURE
        canvas = canvas.part(max(0, canvas.width - columns) // 2, max(0, canvas.height - lines) // 2, columns, lines)
    width, height = canvas.width, canvas.height
    half = min(max(33, width * 10 // 21 if width > 90 else width * 11 // 20), 4 * height)
    if is_long and scene.moment.aim.is_staged and len(graph.members) >= CROWD and width <= 90:
        half = 33
    if is_long and scene.is_lecture and width <= 90:
        half = LECTURE_GRAPH
    can_stand_beside = width - half > 18 and height >= rows and painter.fits(scene, half, height)
    above = max(height - max(rows, wanted), min(height - rows, 12))
    is_better_beside = (width >= 90 and not (is_long and above >= ROOMY_GRAPH)) or (width >= 66 and above < 12)
    if is_long and scene.is_lecture:  # The logs keep their place, however many servers and sides there are.
        is_better_beside = True
    if is_long and not scene.shows("table"):  # A lesson's quoted messages need the full width, too.
        above = min(height - rows, max(above, ROOMY_GRAPH))
        is_better_beside = False
    if painter.fits(scene, width, above) and not (can_stand_beside and is_better_beside):
        gap = int(above > 13 and painter.fits(scene, width, above - 1))
        painter.draw(canvas.part(0, 0, width, above - gap), scene, graph)
        scene.steady(canvas.part(0, above, width, height), "panel", panel)
    elif can_stand_beside:
        painter.draw(canvas.part(0, 0, half, height), scene, graph)
        scene.steady(canvas.part(half + (3 if width > 90 else 2), 0, width, height), "panel", panel)
    else:
        return False
    return True


def draw_alone(canvas: Canvas, scene: Scene, graph: Graph) -> None:
    """The machines without a panel: as a graph if that fits, and else as a list."""
    if fits(scene, canvas.width, canvas.height):
        draw_graph(canvas, scene, graph)
    else:
        draw_list(canvas, scene, graph, "", lambda row, name: None)


def draw_list(canvas: Canvas, scene: Scene, graph: Graph, heading: str | Panel, draw_row: Row) -> int:
    """For a picture without room for a graph: a row for each server, with its role and what `draw_row` adds.

    The messages travel up and down in a lane before the names. Spare rows below say who has voted for whom.
    Returns the rows used.
    """
    members = {member.name: as_shown(scene, member) for member in graph.members}
    state = _width_of_state(canvas)
    headed = int(canvas.height > len(members) + len(scene.topology.sides) - 1)
    table = canvas.part(LANE, headed, canvas.width, canvas.height)
    column = LANE + max(map(len, members), default=0) + 1
    if headed:
        canvas.text(column, 0, "timer" if any(member.has_bare_timer for member in members.values()) else "role")
        draw_heading = (lambda row: row.fitted(0, 0, heading)) if isinstance(heading, str) else heading
        scene.steady(canvas.part(column + state, 0, canvas.width, 1), "heading", draw_heading)

    def draw_table(own: Canvas) -> None:
        draw_rows(own, scene, lambda row, name: draw_row(row.part(state, 0, row.width, 1), name))

    scene.steady(table, "list", draw_table)
    places = {name: y for y, name in enumerate(rows_of(scene, table.height), headed) if name}
    for name, y in places.items():
        draw_state(canvas.part(column, y, state, 1), members[name])
        if members[name].acts:
            mark_acting(canvas, LANE - 1, y)
    below = max(places.values(), default=0) + 1 if len(places) == len(members) else canvas.height
    counting = [member for member in members.values() if member.tally]
    for y, member in enumerate(counting, below):
        draw_voters(canvas.part(LANE, y, canvas.width, 1), member)
    draw_lane(canvas.part(0, 0, LANE, canvas.height), scene, places, is_upright=True)
    return below + len(counting)


def room_in_list(canvas: Canvas, scene: Scene) -> int:
    """The columns that `draw_list` leaves to its `draw_row`."""
    return canvas.width - LANE - max(map(len, scene.moment.servers), default=0) - 1 - _width_of_state(canvas)


def _width_of_state(canvas: Canvas) -> int:
    return STATE if canvas.width > 30 else STATE - 3

"""The inspector: the selected node in the selected service, as rows that unfold."""

from __future__ import annotations

from msgspec.structs import replace

from playground.io import visible
from tui.capture.tree import LABELS, Row, machine_tree, rows_of, without
from tui.dashboard.picture import Picture, draw_box, draw_hint
from tui.dashboard.short_names import ShortNames
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.paper import clip

NAME = 22
"""The fewest columns before the values. Longer names move all of them, up to the middle of the box."""


def draw_node(canvas: Canvas, picture: Picture) -> None:
    """The cursor stays in sight."""
    view = picture.view
    run = picture.run
    place = picture.view.inspector
    end = draw_box(canvas, f"{view.node} in {picture.display_name(view.service)}", is_selected=True)
    tree = machine_tree(run.session.world, run.log, view.node, view.service, place.before)
    place.show(list(without(rows_of(tree, place.opened), view.hidden)))
    room = canvas.height - 2
    rows = place.rows
    place.first = max(0, place.cursor + 1 - room, min(place.first, place.cursor, len(rows) - room))
    column = min(canvas.width // 2, max(NAME, *(len(_name(row)) + 2 for row in rows)))
    names = ShortNames(run, view.service)
    for y, at in enumerate(range(place.first, min(len(rows), place.first + room)), 1):
        row = replace(rows[at], path=tuple(map(names.in_text, rows[at].path)), words=names.in_text(rows[at].words))
        _draw_row(canvas.part(1, y, canvas.width - 2, 1), row, column, at == place.cursor)
        canvas.target(1, y, canvas.width - 2, "row", str(at))
    if view.keys:
        draw_hint(canvas, 0, f"{view.keys['out']}: close", f"{view.keys['zoom']}: open", after=end)
    below = len(rows) - place.first - room
    changes = ["* changed by the last event"] if any(row.is_changed for row in rows) else []
    draw_hint(canvas, canvas.height - 1, *([f"PgDn: {below} more"] if below > 0 else []), *changes, after=0)
    color_names(canvas.page, picture.servers, canvas.look)


def _name(row: Row) -> str:
    sign = {None: " ", True: "-", False: "+"}[row.is_open]
    name = LABELS.get(row.path[-1], row.path[-1]) if row.path[:-1] == ("state",) else row.path[-1]
    return f"{'*' if row.is_changed else ' '}{'  ' * (len(row.path) - 1)}{sign} {visible(name)}"


def _draw_row(line: Canvas, row: Row, column: int, is_selected: bool) -> None:
    colors = line.colors
    if is_selected:
        line.ground = line.look.tint(line.ground, colors.sky, 0.22)
        line.text(0, 0, line.look.glyphs.pointer.ljust(line.width), colors.bright)
    room = line.width - 12 if is_selected else column - 2  # The cursor reveals a name that was cut.
    x = line.text(1, 0, clip(_name(row), room), colors.gold if row.is_changed else "", row.is_changed)
    line.fitted(max(x + 1, column), 0, row.words, colors.gold if row.is_changed else colors.text)

"""The grid of logs in its two settings: as a table with figures and a key, and beside the roles in a small tile."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from rich.cells import cell_len

from playground.health import Detail
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.glyphs import Role
from tui.frame.scene import Scene
from tui.tiles.graph import Graph
from tui.tiles.log_grid import LogGrid
from tui.tiles.logs import Logs
from tui.tiles.member import rows_of, wall_row
from tui.tiles.replicas import draw_list, room_in_list

WITH_COMMANDS = 40
"""From so many columns on, the cells show their commands, also in a picture that is not detailed."""

LEAST_ROOM = 44
"""A column of figures is added only if the entries keep so many columns, or all that they need."""

USUAL_CELL = 10
"""The columns of an entry with a short command."""


class Column(NamedTuple):
    """Figures beside the logs, by server."""

    title: str
    values: Mapping[str, str]
    meaning: str = ""
    detail: Detail = "logs"
    """The word by which a lesson hides it."""

    @property
    def width(self) -> int:
        """With the gap before it."""
        return 2 + max(map(cell_len, (self.title, *self.values.values())))


class LogTable:
    """The logs below their indexes, with as many of the `columns` as fit. A followed request keeps the first column."""

    def __init__(
        self, canvas: Canvas, scene: Scene, logs: Logs, columns: Sequence[Column] = (), is_detailed: bool = False
    ) -> None:
        self._canvas = canvas
        self._scene = scene
        self._logs = logs
        self._left = max(len(logs.terms.place), *(len(f"{name} ♛") for name in scene.moment.servers)) + 1
        needed = self._left + min(LEAST_ROOM, USUAL_CELL * logs.last)
        least = self._left + 3 * USUAL_CELL if scene.moment.aim.is_staged else 0  # Or columns would come and go.
        shown = [column for column in columns if scene.shows(column.detail) and not scene.is_lecture]
        if any(mark.is_pinned for mark in logs.marks):
            least = self._left + LEAST_ROOM
        kept = bool(scene.followed and scene.followed.key)
        while len(shown) > kept and max(least, needed) + sum(column.width for column in shown) > canvas.width:
            shown.pop()
        self._columns = shown
        self._right = canvas.width - sum(column.width for column in shown)
        has_commands = is_detailed or canvas.width >= WITH_COMMANDS or needed <= canvas.width or bool(scene.followed)
        self.grid = LogGrid(scene, logs, self._right - self._left, has_commands, scene.is_lecture)

    def draw(self, notes: int = 0) -> int:
        """Returns the rows used. The logs get empty rows between them if that leaves `notes` rows free."""
        canvas = self._canvas
        room = self._right - self._left
        rows = rows_of(self._scene, canvas.height - 1)
        pitch = 2 if 2 * len(rows) + 2 + notes <= canvas.height else 1
        ys = range(pitch, pitch * (len(rows) + 1), pitch)
        canvas.text(0, 0, self._logs.terms.place)
        self.grid.draw_header(canvas.part(self._left, 0, room, 1))
        for y, name in zip(ys, rows, strict=True):
            if not name:
                wall_row(canvas, y)
                continue
            x = canvas.name(0, y, name)
            if name == self._logs.leader:
                canvas.sign(x + 1, y, canvas.look.glyphs.roles[Role.LEADER], canvas.color_of(name), "a leader")
            self.grid.draw_row(canvas.part(self._left, y, room, pitch), name)
        x = self._right
        for column in self._columns:
            x += column.width
            for y, text in zip((0, *ys), (column.title, *(column.values.get(name, "") for name in rows)), strict=True):
                canvas.text(x - cell_len(text), y, text, canvas.colors.text if y else "")
            if column.meaning:
                canvas.explain(column.title, canvas.colors.dim, column.meaning)
        below = pitch * len(rows) + 1
        if pitch > 1 and any(name in mark.struck_on for name in rows[-1:] for mark in self._logs.marks):
            below += 1  # The last log has a discarded write below it.
        if missing := len(self._scene.moment.servers) - sum(map(bool, rows)):
            canvas.text(0, below, f"and {missing} more")
            below += 1
        return below


def draw_log_list(canvas: Canvas, scene: Scene, graph: Graph, logs: Logs) -> None:
    """For a tile without room for a graph: each server's role, and the end of its log."""
    grid = LogGrid(scene, logs, room_in_list(canvas, scene))
    used = draw_list(canvas, scene, graph, grid.draw_header, grid.draw_row)
    grid.draw_key(Flow(canvas.part(0, max(used, canvas.height - 1), canvas.width, 1)))

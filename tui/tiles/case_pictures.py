"""The logs and tables of a case in practice, drawn as in the tiles but without the marks that would answer it."""

from __future__ import annotations

from playground.health import Detail
from playground.teaching.practice import LogPicture, LogRow, Table
from tui.drawing.canvas import Canvas
from tui.tiles.case_table import GAP, draw_columns
from tui.tiles.log_grid import LogGrid
from tui.tiles.logs import Entry, Log, Logs, Terms


class _Undecided:
    """Takes the place of a scene: nothing is followed, and nothing says what is committed."""

    followed = None
    is_walk = False

    def shows(self, detail: Detail) -> bool:
        return detail != "commit"


class _UncomparedLogs(Logs):
    def conflicts(self, index: int) -> list[str]:
        """To find them is the learner's task."""
        return []


def _log(row: LogRow) -> Log:
    entries = {index: Entry(term, None, None) for index, term in enumerate(row.entries, 1)}
    return Log(entries.get, len(entries), compacted=0, known=0, is_on_disk=lambda index: True)


def draw_logs(canvas: Canvas, picture: LogPicture) -> int:
    """Returns the rows used."""
    logs = _UncomparedLogs(
        copies={row.node: _log(row) for row in picture.rows},
        terms=Terms(picture.place, "term", "", ""),
        words=lambda payload, width: "",
        leader="",
        label=lambda index: str(index - 1 + picture.first),
    )
    left = len(picture.place) + 1
    grid = LogGrid(_Undecided(), logs, canvas.width - left)
    right = left + grid.width + GAP - 1
    has_room = right + max(len(row.remark) for row in picture.rows) <= canvas.width
    canvas.text(0, 0, picture.place)
    grid.draw_header(canvas.part(left, 0, canvas.width, 1))
    y = 1
    for row in picture.rows:
        canvas.name(0, y, row.node)
        grid.draw_row(canvas.part(left, y, canvas.width, 1), row.node)
        if has_room:
            canvas.text(right, y, row.remark, canvas.colors.text)
        elif row.remark:
            y += 1
            canvas.text(GAP, y, row.remark, canvas.colors.text)
        y += 1
    return y


def draw_table(canvas: Canvas, table: Table) -> int:
    """Returns the rows used."""
    draw_columns(canvas, table.headings, table.rows)
    return len(table.rows) + 1

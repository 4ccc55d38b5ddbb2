"""The picture of a system with a leader: the graph of its servers above a row for each, such as its log."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import groupby
from typing import NamedTuple

from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import Role
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.tiles import graph
from tui.tiles.member import Member, draw_rows, draw_state, rows_needed

TALLEST = 17
"""Rows of a graph. A larger one only has longer lines."""

STATE = 12
"""Columns for a server's role, in a row that must show it because there is no graph."""

BESIDE = 60
"""In a low tile of this many columns, the rows stand beside the graph."""


ROWS = 16
"""The least columns for the rows beside a graph."""


def draw_replicas(
    canvas: Canvas, scene: Scene, members: Sequence[Member], spokes: Sequence[graph.Spoke],
    draw_row: Callable[[Canvas, str], None], heading: str,
) -> None:  # fmt: skip
    """Draw as much as fits. `draw_row` fills a server's row, and `heading` says what the rows are."""
    rows = rows_needed(scene)
    above = canvas.height - len(scene.moment.servers) - 1
    half = max(3 * graph.ROOM, canvas.width * 11 // 20)
    if graph.fits(canvas, scene, above) and (canvas.width < BESIDE or above >= 12):
        height = min(TALLEST, above - (above > 11))
        top = (above - height) // 2
        graph.draw_graph(canvas.part(0, top, canvas.width, height), scene, members, spokes)
        table = canvas.part(0, above, canvas.width, canvas.height)
    elif canvas.width >= half + ROWS and graph.fits(canvas.part(0, 0, half, canvas.height), scene, canvas.height):
        graph.draw_graph(canvas.part(0, 0, half, min(TALLEST, canvas.height)), scene, members, spokes)
        table = canvas.part(half + 3, (min(TALLEST, canvas.height) - rows - 1) // 2, canvas.width, canvas.height)
    else:
        _rows_alone(canvas, scene, members, draw_row, heading)
        return
    table.fitted(0, 0, heading if len(heading) <= table.width else heading.partition(":")[0])
    draw_rows(table.part(0, 1, table.width, table.height), scene, draw_row)


def _rows_alone(
    canvas: Canvas, scene: Scene, members: Sequence[Member], draw_row: Callable[[Canvas, str], None], heading: str
) -> None:
    named = {each.name: each for each in members}

    def both(row: Canvas, name: str) -> None:
        draw_state(row, named[name], STATE)
        draw_row(row.part(STATE, 0, row.width, 1), name)

    headed = canvas.height > rows_needed(scene)
    if headed:
        column = max(map(len, named), default=0) + 1
        canvas.text(column, 0, "timer" if any(each.timer is not None for each in members) else "role")
        canvas.fitted(column + STATE, 0, heading.partition(":")[0])
    draw_rows(canvas.part(0, headed, canvas.width, canvas.height), scene, both)


def leader(canvas: Canvas, name: str, is_newest: bool, word: str = "leader") -> Member:
    """A server that believes that it leads. It is wrong if another one was elected later."""
    crown = canvas.look.glyphs.roles[Role.LEADER]
    return Member(name, word if is_newest else f"old {word}", crown, "a leader", loud=True, ill=not is_newest)


def candidate(canvas: Canvas, name: str, caption: str) -> Member:
    """A server that is trying to become the leader."""
    return Member(name, caption, canvas.look.glyphs.roles[Role.CANDIDATE], "a candidate in an election", loud=True)


class Entry(NamedTuple):
    """An entry of a log: its digit, and the leader that made it. With `is_final` None, it is a remark in the row."""

    digit: str
    author: str
    is_final: bool | None


def draw_entries(row: Canvas, entries: Sequence[Entry | None], open_word: str, point_out: bool = False) -> None:
    """Draw the end of a log; None is a gap. `open_word` is what the system calls an entry that is not final."""
    colors, x, end = row.colors, 0, 0
    for entry, same in groupby(entries):
        count = len(list(same))
        if entry is None:
            row.explain(row.look.glyphs.missing, colors.faint, "a log entry that this node does not have")
            x = row.text(x, 0, row.look.glyphs.missing * count, colors.faint)
            continue
        color = row.color_of(entry.author) if entry.author else colors.dim
        if entry.is_final is None:
            style = ink(colors.dim, row.ground)
        elif entry.is_final:
            style = ink(colors.ink, mix(row.ground, color, 0.82))
            row.explain(entry.digit, style, "a log entry that is final, in the colour of the leader that made it")
        else:
            style = ink(color, row.ground, bold=True, underline=True)
            row.explain(entry.digit, style, f"a log entry that is {open_word}: it may still be lost")
        x = end = row.put(x, 0, entry.digit * count, style)
    if point_out and end + len(open_word) < row.width:
        row.text(end, 0, f" {open_word}".ljust(x - end), colors.gold)

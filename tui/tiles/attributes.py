"""A table of the servers' timers and attributes: a row for each server, in as many blocks as there is room for."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from rich.cells import cell_len

from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.tiles.member import NEARLY_OUT, draw_rows, rows_of

# A long value is cut to a number of columns between these.
NARROWEST = 14
WIDEST = 30

BAR = 8
GAP = 2


class Attribute(NamedTuple):
    """One column. By server, `values` has a text, or the share of a timer that is left."""

    title: str
    values: Mapping[str, str | float]
    replaced: Mapping[str, str] = {}
    """For the servers on which it has just changed: the value before."""
    least_width: int = 0

    @property
    def width(self) -> int:
        widths = (cell_len(value) if isinstance(value, str) else BAR for value in self.values.values())
        return min(WIDEST, max(self.least_width, cell_len(self.title), *widths))


class Placed(NamedTuple):
    attribute: Attribute
    x: int
    width: int


def draw_attributes(canvas: Canvas, scene: Scene, attributes: Sequence[Attribute]) -> None:
    """Attributes without room are counted. In a still picture, those that have changed get room first."""
    left = max(map(len, scene.moment.servers)) + 1
    pitch = len(rows_of(scene, canvas.height - 1)) + 1
    room = canvas.width - left - len("+99")
    most = max(1, canvas.height // pitch)
    chosen: list[int] = []
    for place in sorted(range(len(attributes)), key=lambda at: not (attributes[at].replaced and scene.time.is_still)):
        if len(_blocks([attributes[at] for at in sorted((*chosen, place))], room)) <= most:
            chosen.append(place)
    blocks = _blocks([attributes[at] for at in sorted(chosen)], room)
    pitch += len(blocks) * (pitch + 1) - 1 <= canvas.height
    for place, block in enumerate(blocks):
        _draw_block(canvas.part(0, place * pitch, canvas.width, pitch), scene, block, left)
    if hidden := len(attributes) - len(chosen):
        canvas.right(0, f"+{hidden}")
        canvas.explain(f"+{hidden}", canvas.colors.dim, "the number of attributes that do not fit in the table")


def _blocks(attributes: Sequence[Attribute], room: int) -> list[list[Placed]]:
    """The last column of a block may be cut."""
    blocks: list[list[Placed]] = []
    x = room
    for attribute in attributes:
        if not blocks or x + min(attribute.width, NARROWEST) > room:
            blocks.append([])
            x = 0
        blocks[-1].append(Placed(attribute, x, min(attribute.width, room - x)))
        x += attribute.width + GAP
    return blocks


def _draw_block(canvas: Canvas, scene: Scene, block: Sequence[Placed], left: int) -> None:
    for attribute, x, width in block:
        canvas.text(left + x, 0, clip(attribute.title, width), canvas.colors.text, bold=True)

    def draw_row(row: Canvas, name: str) -> None:
        if not row.is_up(name):
            row.text(0, 0, "down")
            return
        for attribute, x, width in block:
            _draw_value(row.part(x, 0, width, 1), name, attribute)

    draw_rows(canvas.part(0, 1, canvas.width, canvas.height), scene, draw_row)


def _draw_value(cell: Canvas, server: str, column: Attribute) -> None:
    value = column.values.get(server, "")
    colors = cell.colors
    if not isinstance(value, str):
        cell.bar(0, 0, min(BAR, cell.width), value, colors.vermilion if value < NEARLY_OUT else cell.color_of(server))
        cell.explain(cell.look.glyphs.bar_full, cell.color_of(server), "in the table: the time remaining on a timer")
    elif server in column.replaced:
        words = _changed_part(value, column.replaced[server], cell.width)
        style = ink(colors.gold, mix(cell.ground, colors.gold, 0.18), bold=True, underline=True)
        cell.put(0, 0, words, style)
        cell.explain(words, style, "a value that has just changed")
    else:
        cell.fitted(0, 0, value, colors.text)


def _changed_part(new: str, old: str, room: int) -> str:
    """A long value is cut so that its first difference stays in sight."""
    same = next((at for at, (one, other) in enumerate(zip(new, old, strict=False)) if one != other), len(old))
    start = min(same - room // 3, len(new) - room + 1)
    return clip(f"…{new[start:]}" if start > 1 else new, room)

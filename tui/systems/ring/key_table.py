"""The table of a membership change: each named key's node before and after, on the ring and under hash mod n."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from rich.cells import cell_len

from playground.systems.ring import Change, Relocation
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink
from tui.frame.scene import Scene
from tui.systems.ring.key_labels import short_name
from tui.systems.ring.spread import Spread
from tui.tiles.labels import LONGEST

LEAST_WIDTH = 27
MOST_WIDTH = 46

_FIRST_COLUMN = LONGEST + 1
_OTHER_ROWS = 3
"""The heading, a rule and the totals."""


class Column(NamedTuple):
    """One way to place the keys."""

    heading: str
    relocations: Sequence[Relocation]
    """In the order of the keys on the ring."""

    @property
    def moved(self) -> int:
        """The number of replicas that a node receives."""
        return sum(len(relocation.gained) for relocation in self.relocations)

    @property
    def total(self) -> int:
        """The number of replicas after the change."""
        return sum(len(relocation.after) for relocation in self.relocations)


def columns_of(spread: Spread, change: Change) -> list[Column]:
    """Return the ring's column, and that of hash mod n once the keys have arrived."""
    in_order = change._replace(named=tuple(sorted(change.named, key=spread.new.position)))
    columns = [Column("ring", in_order.on_ring(spread.settings))]
    if spread.has_rival and not spread.is_moving:
        columns.append(Column("hash mod n", in_order.by_modulo(spread.settings)))
    return columns


def draw_key_table(canvas: Canvas, scene: Scene, spread: Spread, change: Change) -> None:
    """Draw the table in the middle of the canvas. If it is too long, the last keys that the ring keeps are omitted."""
    facts = change, spread.is_moving
    columns = scene.cached("key table", facts, lambda: columns_of(spread, change))
    on_ring = columns[0].relocations
    rows = list(range(len(on_ring)))
    room = canvas.height - _OTHER_ROWS
    if len(rows) > room:
        moving_first = sorted(rows, key=lambda row: not on_ring[row].gained)
        rows = sorted(moving_first[:room])

    height = len(rows) + _OTHER_ROWS
    canvas = canvas.part(0, (canvas.height - height) // 2, canvas.width, height)
    canvas.text(0, 0, "key")
    for y, row in enumerate(rows, 1):
        canvas.text(0, y, short_name(on_ring[row].key), canvas.colors.text, bold=bool(on_ring[row].gained))

    canvas.text(0, height - 2, "─" * canvas.width, canvas.colors.faint)
    if omitted := len(on_ring) - len(rows):
        canvas.text(0, height - 2, f"and {omitted} more ")
    canvas.text(0, height - 1, "move" if spread.is_moving else "moved", canvas.colors.bright, bold=True)

    pitch = (canvas.width - _FIRST_COLUMN) // 2
    for number, column in enumerate(columns):
        width = pitch - 1 if number == 0 else canvas.width
        _draw_column(canvas.part(_FIRST_COLUMN + number * pitch, 0, width, height), column, rows, is_real=not number)


def _draw_column(canvas: Canvas, column: Column, rows: Sequence[int], is_real: bool) -> None:
    """Only the moves that really happen get the colour of their node."""
    canvas.text(0, 0, column.heading, canvas.colors.bright, bold=True)
    for y, row in enumerate(rows, 1):
        relocation = column.relocations[row]
        text = next((text for text in _wordings(relocation) if cell_len(text) <= canvas.width), "")
        if relocation.gained and is_real:
            canvas.put(0, y, text, ink(canvas.colors.ink, canvas.color_of(relocation.gained[0]), bold=True))
        elif relocation.gained:
            canvas.text(0, y, text, canvas.colors.bright, bold=True)
        else:
            canvas.text(0, y, text)
    canvas.text(0, canvas.height - 1, f"{column.moved} of {column.total}", canvas.colors.bright, bold=True)


def _wordings(relocation: Relocation) -> tuple[str, ...]:
    """Return the texts for a cell from long to short, such as `n2 → n6` or `n3 stays`."""
    gained = ",".join(relocation.gained)
    lost = ",".join(relocation.lost)
    if not gained:
        return (f"{relocation.after[0]} stays", relocation.after[0]) if len(relocation.after) == 1 else ("stays",)
    count = len(relocation.gained)
    return f"{lost} → {gained}".lstrip(), f"{lost}→{gained}", f"→ {gained}", "moves" if count == 1 else f"{count} move"

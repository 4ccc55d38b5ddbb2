"""The gauges of servers that are getting full. They stand in a tile's top border, so that its picture stays put."""

from __future__ import annotations

from playground.record import FULL, PresentLoad
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import first_fit

GETTING_FULL = 75
"""The utilization from which a server has a gauge, in percent. About there, waits begin to grow quickly."""
CELLS = 4
LABELS = ("of capacity ", "load ")
MEANING = "server load over the last second, relative to capacity; above 100%, the queue grows"


def getting_full(load: PresentLoad | None) -> dict[str, int]:
    """Return the utilization of each server that needs a gauge, in the order in which they get room."""
    if load is None:
        return {}
    shares = load.window.utilization
    names = [name for name in load.running if shares[name] >= GETTING_FULL or name in load.draining]
    # A narrow tile has room for one gauge, which should be of a server that its line names.
    names.sort(key=lambda name: (name not in load.troubled, -shares[name]))
    return {name: int(shares[name]) for name in names}


def draw_gauges(row: Canvas, x: int, shares: dict[str, int]) -> int:
    """Draw as many gauges as fit with their label, from the column `x` on. Returns the column after them.

    The first gauge shortens or omits its bar to make room for the label.
    """
    first = x
    for name, share in shares.items():
        percent = f" {share}% "
        spare = row.width - x - len(name) - len(percent) - len(LABELS[-1])
        if spare < (CELLS + 1 if x > first else 0):
            break
        cells = min(CELLS, spare - 1)
        color = row.colors.vermilion if share >= FULL else row.colors.gold
        filled = min(cells, cells * share // FULL)
        bar = row.look.glyphs.block * filled + row.look.glyphs.open_block * (cells - filled)
        x = row.name(x, 0, name)
        if cells >= 2:
            x = row.text(x, 0, " ")
            x = row.sign(x, 0, bar, color, MEANING)
        x = row.text(x, 0, percent, color, bold=True)
    if x > first:
        x = row.text(x, 0, first_fit(LABELS, row.width - x))
    return x

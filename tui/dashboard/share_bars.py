"""Who holds what, as a bar for each node. Each kind of holding has a block, and the blocks flow like words."""

from __future__ import annotations

from collections.abc import Sequence

from playground.report import HoldingHistory, change_of
from tui.drawing.canvas import Canvas

NARROWEST = 27
"""Columns of a block."""
GAP = 3
MOST_NODES = 10
"""Of more, a block has only the fullest and the emptiest."""
EXTREMES = 3


def rows_of_bars(found: Sequence[HoldingHistory], width: int) -> int:
    return sum(map(_height, _bands(found, width)))


def draw_bars(canvas: Canvas, found: Sequence[HoldingHistory]) -> None:
    across = _across(found, canvas.width)
    stride = (canvas.width + GAP) // across
    y = 0
    for band in _bands(found, canvas.width):
        for place, history in enumerate(band):
            _draw_block(canvas.part(place * stride, y, stride - GAP, _height(band)), history)
        y += _height(band)


def _across(found: Sequence[HoldingHistory], width: int) -> int:
    return max(1, min(len(found), (width + GAP) // (NARROWEST + GAP)))


def _bands(found: Sequence[HoldingHistory], width: int) -> list[Sequence[HoldingHistory]]:
    across = _across(found, width)
    return [found[first : first + across] for first in range(0, len(found), across)]


def _height(band: Sequence[HoldingHistory]) -> int:
    """With an empty row and the titles above the bars."""
    return 2 + max(len(_nodes(history)) for history in band)


def _nodes(history: HoldingHistory) -> list[str]:
    """An empty name stands for those that are left out."""
    if len(history.nodes) <= MOST_NODES:
        return history.nodes
    counts = history.after.counts
    ranked = sorted(counts, key=counts.__getitem__, reverse=True)
    return ranked if len(ranked) <= MOST_NODES else [*ranked[:EXTREMES], "", *ranked[-EXTREMES:]]


def _draw_block(canvas: Canvas, history: HoldingHistory) -> None:
    counts = history.after.counts
    canvas.fitted(0, 1, history.label, canvas.colors.bright, bold=True)
    ratio = f"max/mean {history.after.imbalance}%"
    if history.after.kind.has_imbalance and len(f"{history.label} {ratio}") <= canvas.width:
        canvas.right(1, ratio, canvas.colors.dim)
    nodes = _nodes(history)
    left = max(map(len, nodes)) + 1
    length = max(1, canvas.width - left - max(len(change_of(history, name)) for name in nodes) - 1)
    for y, name in enumerate(nodes, 2):
        if not name:
            canvas.text(left, y, f"{len(counts) - 2 * EXTREMES:,} more", canvas.colors.dim)
            continue
        color = canvas.color_of(name) if canvas.is_up(name) else canvas.colors.grey
        canvas.name(0, y, name)
        canvas.bar(left, y, length, counts.get(name, 0) / max(counts.values()), color)
        canvas.right(y, change_of(history, name), canvas.colors.text)

"""The pane below the map on narrow screens: the selected node in one line, and the latest events."""

from __future__ import annotations

from collections.abc import Iterator

from rich.cells import cell_len
from textual.geometry import Size

from playground.io.amounts import duration
from tui.drawing.glyphs import Glyphs
from tui.drawing.paper import Paper, clip
from tui.drawing.signs import VALUES, Sign, of_events, of_selection
from tui.drawing.style import Look
from tui.drawing.theme import ink
from tui.frame.frame import Details, Frame
from tui.widgets.cells import CellWidget, Span, draw_spans, timer_bar
from tui.widgets.event_log import draw_row, folded, rows_of
from tui.widgets.map_nodes import marks_of

BAR = 10

EVENTS = 5
"""Rows of events. The node gets a line only if there are more."""


def paint_brief(frame: Frame, size: Size, look: Look) -> Paper:
    """One line about the node, then as many events as there is room for."""
    page = Paper(size.width, size.height, ink(look.palette.dim, look.palette.panel))
    top = int(size.height > EVENTS)
    if frame.details is not None and top:
        draw_spans(page, 1, 0, _node(frame.details, size.width - 2, look), size.width - 1)
    rows = size.height - top
    for y, shown in enumerate(rows_of(folded(frame.happenings.lines, rows), frame, size.width, rows), top):
        draw_row(page, 0, y, size.width, shown, frame, look)
    return page


def _node(details: Details, width: int, look: Look) -> list[Span]:
    node, colors = details.node, look.palette
    dim, text = look.on_panel(colors.dim), look.on_panel(colors.text)
    spans = [(f"{look.glyphs.pointer}{node.name} ", look.on_panel(colors.bright, bold=True)),
             (f"{marks_of(node, look)} {node.word}", look.on_panel(look.node(node), bold=True))]  # fmt: skip
    for name, value in details.facts[:2]:
        spans += [(f"  {name} ", dim), (value, text)]
    if node.timer is not None and not node.frozen:
        spans += [("  ", dim), *timer_bar(BAR, node.timer, look.node(node), colors.panel, look),
                  (f" {duration(max(0, node.timer.left // 1000 * 1000))}", text)]  # fmt: skip
    if details.troubles:
        room = width - sum(cell_len(words) for words, _ in spans)
        troubles = clip(f"  {look.glyphs.slash} {' · '.join(details.troubles)}", room, look.glyphs.ellipsis)
        spans.append((troubles, look.on_panel(colors.vermilion)))
    return spans


class BriefPane(CellWidget):
    """It takes no focus."""

    can_focus = False

    def signs(self, frame: Frame, glyphs: Glyphs) -> Iterator[Sign]:
        yield of_selection(glyphs)
        yield from of_events(glyphs)
        yield VALUES
        yield from frame.notation(frame.service)

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return paint_brief(frame, size, look)

"""Paints the lines of a sequence diagram."""

from __future__ import annotations

from playground.debugger.sequence import Ink, Layout, Line, Span, SpreadLayout, joined
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink


def draw_line(canvas: Canvas, x: int, y: int, line: Line) -> None:
    """One line in the theme's colours, with each node in its own."""
    colors = canvas.colors
    plain = {Ink.FAINT: colors.dim, Ink.WORDS: colors.text, Ink.DECISION: colors.gold, Ink.TROUBLE: colors.vermilion}
    for span in joined(line):
        if span.ink is Ink.NAME:
            x = canvas.put(x, y, span.text, ink(colors.ink, canvas.color_of(span.node), bold=True))
        else:
            x = canvas.text(x, y, span.text, plain.get(span.ink) or canvas.color_of(span.node))


def draw_newest(canvas: Canvas, layout: Layout) -> None:
    """A lesson's diagram. If it has outgrown the canvas, its oldest rows give way."""
    room = canvas.height - 1
    blocks = layout.blocks(most=canvas.height)
    lines = [line for block in blocks for line in block]
    if len(lines) > room:
        while blocks[1:] and sum(map(len, blocks)) >= room:
            del blocks[0]
        lines = [[Span("↑ earlier rows")], *(line for block in blocks for line in block)]
    lines += [layout.blank_line()] * (room - len(lines))
    _draw_heading(canvas, layout)
    for y, line in enumerate(lines, 1):
        draw_line(canvas, 0, y, line)


def _draw_heading(canvas: Canvas, layout: Layout) -> None:
    """Where there is room, a node's name is a chip as in other pictures, so that the reader can select it."""
    heading = joined(layout.heading())
    draw_line(canvas, 0, 0, heading)
    x = 0
    for span in heading if isinstance(layout, SpreadLayout) else ():
        if span.node in canvas.machines:
            canvas.chip(x, 0, span.node)
        x += len(span.text)

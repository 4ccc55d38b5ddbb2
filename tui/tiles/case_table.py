"""The table of a question's case, in practice and in a lesson: headings, and a row of words for each node."""

from __future__ import annotations

from collections.abc import Sequence

from tui.drawing.canvas import Canvas

GAP = 3
"""Columns between two parts of a row."""


def draw_columns(canvas: Canvas, headings: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    """Each row begins with the name of its node."""
    x = 0
    for heading, *cells in zip(headings, *rows, strict=True):
        canvas.text(x, 0, heading)
        for y, cell in enumerate(cells, 1):
            if x:
                canvas.text(x, y, cell, canvas.colors.text)
            else:
                canvas.name(x, y, cell)
        x += max(map(len, (heading, *cells))) + GAP


def draw_case(canvas: Canvas, rows: tuple[tuple[str, ...], ...]) -> None:
    """In the middle of the canvas, with empty rows between if there is room. The first row has the headings."""
    headings, *body = rows
    if 2 * len(rows) <= canvas.height:
        body = [line for row in body for line in (("",) * len(row), row)]
    width = sum(max(map(len, column)) + GAP for column in zip(*rows, strict=True)) - GAP
    middle = canvas.part((canvas.width - width) // 2, (canvas.height - len(body)) // 2, canvas.width, canvas.height)
    draw_columns(middle, headings, body)

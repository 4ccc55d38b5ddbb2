"""Lines of text made of pieces that can be clicked. Drawing them returns the spots that pieces cover."""

from __future__ import annotations

from collections.abc import Iterable
from textwrap import wrap

from msgspec import Struct
from rich.style import Style

from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.drawing.theme import ink


class Piece(Struct, frozen=True):
    """A part of a line. A click on it selects the item `key` of the pane, or `node`."""

    text: str
    style: Style
    key: str = ""
    node: str = ""


class Line(Struct, frozen=True):
    """Pieces from left to right, on the background `ground` if it is not empty."""

    pieces: tuple[Piece, ...]
    ground: str = ""


class Spot(Struct, frozen=True):
    """An area that selects something when it is clicked."""

    x: int
    y: int
    width: int
    key: str = ""
    node: str = ""


def draw_lines(page: Paper, x: int, y: int, width: int, rows: int, lines: Iterable[Line], look: Look) -> list[Spot]:
    """Draw as many lines as there are rows. Returns the spots that can be clicked."""
    spots: list[Spot] = []
    for row, line in enumerate(lines):
        if row >= rows:
            break
        if line.ground:
            page.fill(x, y + row, width, ink(look.palette.dim, line.ground))
        at = x
        for piece in line.pieces:
            end = page.text(at, y + row, piece.text, piece.style, x + width)
            if piece.key or piece.node:
                spots.append(Spot(at, y + row, end - at, piece.key, piece.node))
            at = end
    return spots


def wrapped(text: str, width: int, style: Style, indent: str = "  ") -> list[Line]:
    """Break a sentence into lines between words. All lines but the first start with `indent`."""
    parts = wrap(text, max(8, width), subsequent_indent=indent, break_long_words=True)
    return [Line((Piece(part, style),)) for part in parts]

"""Turns the rows of a page into what Textual paints."""

from __future__ import annotations

from itertools import compress, pairwise
from operator import is_not

from rich.segment import Segment
from textual.strip import Strip

from tui.drawing.paper import Row


def strip_of(row: Row) -> Strip:
    """The row as Textual paints it."""
    chars, styles = row
    width = len(chars)
    edges = (*compress(range(width), map(is_not, styles, (None, *styles), strict=False)), width)
    new = tuple.__new__  # The constructor of a named tuple is Python, and a frame has hundreds of segments.
    return Strip([new(Segment, ("".join(chars[a:b]), styles[a], None)) for a, b in pairwise(edges)], width)

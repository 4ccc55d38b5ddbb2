"""Lets `tui.tiles.band` accept the calls of release 1.1.0, and passes them to `braille_band`.

The arguments identify the release, except in `Oval.within(width, height, 4)`. That call returns the current `Oval`,
so everything from 1.1.0 also accepts one of those.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import wraps
from itertools import product
from typing import Any

from cluster_playground.compat.tiles import braille_band
from tui.drawing.blocks import COLUMNS, ROWS
from tui.drawing.canvas import Canvas
from tui.drawing.dots import BITS


def adapt(band: Any) -> None:
    """Add the earlier signatures to the module `tui.tiles.band`, which has just been executed."""
    _add_constructor(band.Arc, braille_band.Arc, _has_stroke)
    _add_constructor(band.Oval, braille_band.Oval, _has_four_fields)
    _add_constructor(band.Cell, braille_band.Cell, _has_four_fields)
    band.Cell.place = property(lambda cell: cell.places[len(cell.places) // 2])
    band.Cell.dots = property(_dots_by_stroke)
    band.Oval.within = classmethod(_within(band.Oval.within.__func__))
    band.cells_of = _cells_of(band.cells_of)
    band.draw_band = _draw_band(band.draw_band)


def _add_constructor(current: Any, earlier: type, is_earlier: Callable[..., bool]) -> None:
    create = current.__new__

    @wraps(create)
    def create_either(kind: type, *arguments: Any, **keywords: Any) -> Any:
        if is_earlier(*arguments, **keywords):
            return earlier(*arguments, **keywords)
        return create(kind, *arguments, **keywords)

    current.__new__ = staticmethod(create_either)
    current.earlier_forms = (earlier,)


def _has_stroke(*arguments: Any, **keywords: Any) -> bool:
    """Distinguish `Arc(end, "n1", USUAL)` from `Arc(end, "#56b4e9", True)`."""
    if keywords or len(arguments) != 3:
        return "stroke" in keywords
    _, owner, stroke = arguments
    return type(stroke) is int and not owner.startswith("#")


def _has_four_fields(*arguments: Any, **keywords: Any) -> bool:
    return len(arguments) + len(keywords) == 4


def _dots_by_stroke(cell: Any) -> tuple[int, ...]:
    """Convert a cell of the solid band, which has no thin stroke, to Braille dots."""
    return _dots(cell.usual), _dots(cell.usual), _dots(cell.areas[-1])


def _dots(area: int) -> int:
    dots = 0
    for bit, (row, column) in enumerate(product(range(ROWS), range(COLUMNS))):
        if area >> bit & 1:
            dots |= BITS[row * 4 // ROWS][column * 2 // COLUMNS]
    return dots


def _within(current: Callable[..., Any]) -> Callable[..., Any]:
    @wraps(current)
    def within(kind: type, *arguments: Any, **keywords: Any) -> Any:
        if "margin" in keywords:
            return braille_band.Oval.within(*arguments, **keywords)
        return current(kind, *arguments, **keywords)

    vars(within)["earlier_forms"] = (braille_band.Oval.within,)
    return within


def _cells_of(current: Callable[..., Any]) -> Callable[..., Any]:
    @wraps(current)
    def cells_of(oval: Any) -> Any:
        return braille_band.cells_of(oval) if isinstance(oval, braille_band.Oval) else current(oval)

    return cells_of


def _draw_band(current: Callable[..., None]) -> Callable[..., None]:
    def draw_band(
        canvas: Canvas,
        oval: Any,
        arcs: Sequence[Any],
        marks: Mapping[str, str] | None = None,
        cut_off: Collection[str] = (),
    ) -> None:
        """Draw arcs that cover one turn in order. With `marks`, draw the Braille band of release 1.1.0."""
        if marks is None:
            current(canvas, oval, arcs)
        else:
            braille_band.draw_band(canvas, oval, arcs, marks, cut_off)

    return draw_band

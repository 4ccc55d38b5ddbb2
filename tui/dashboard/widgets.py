"""The dashboard's widgets: one for each part, so that a change in one tile repaints none of the others."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from rich.style import Style
from textual import events
from textual.geometry import NULL_OFFSET, NULL_SPACING, Region, Size
from textual.layout import ArrangeResult, Layout, WidgetPlacement
from textual.message import Message
from textual.widget import Widget

from tui.drawing.canvas import Canvas, Marks, Target
from tui.drawing.glyphs import Glyphs
from tui.drawing.style import Look
from tui.widgets.cells import MIN_WIDTH, CellWidget

Painter = Callable[[str, Size, Look], Canvas | None]
"""Paints the part with this name; None while there is nothing to show."""


class PartClicked(Message):
    """A click in the part `part`, in its column `x`. `target` is what was drawn there to be clicked, if anything."""

    def __init__(self, part: str, x: int, target: Target | None, is_double: bool) -> None:
        super().__init__()
        self.part, self.x, self.target, self.is_double = part, x, target, is_double


class Part(CellWidget):
    """Shows what `painter` draws for `part`."""

    def __init__(self, part: str, painter: Painter, glyphs: Glyphs, id: str = "") -> None:
        super().__init__(glyphs, id=id or f"board-{part}")
        self.part, self._painter = part, painter
        self.marks = Marks()

    def repaint(self) -> None:
        size = self.size
        if not size.area or not self.is_attached:
            return
        canvas = self._painter(self.part, size, self.look) if size.width >= MIN_WIDTH else None
        self.marks = Marks() if canvas is None else canvas.marks
        self.display_page(self._blank(size) if canvas is None else canvas.page)

    def legend(self) -> Sequence[tuple[str, Style, str]]:
        """The signs that the part shows now."""
        return [(sign, style, meaning) for meaning, (sign, style) in self.marks.legend.items()]

    def on_click(self, event: events.Click) -> None:
        self.post_message(PartClicked(self.part, event.x, self.marks.at(event.x, event.y), event.chain > 1))


class Regions(Layout):
    """Puts each part where a function of the size says, and hides those that it leaves out."""

    name = "regions"

    def __init__(self, regions: Callable[[Size], dict[str, Region]]) -> None:
        self._regions = regions

    def arrange(self, parent: Widget, children: list[Widget], size: Size, greedy: bool = True) -> ArrangeResult:
        regions = self._regions(size)
        parts = (each for each in children if isinstance(each, Part) and each.part in regions)
        return [WidgetPlacement(regions[each.part], NULL_OFFSET, NULL_SPACING, each) for each in parts]


class Parts(Widget):
    """Its parts cover it."""

    BLANK = True

    def __init__(self, parts: Sequence[Part], regions: Callable[[Size], dict[str, Region]]) -> None:
        super().__init__(*parts, id="board")
        self._regions = Regions(regions)

    @property
    def layout(self) -> Layout:
        return self._regions

    def rearrange(self) -> None:
        """Ask for the regions again, though the size is the same."""
        self.clear_cached_dimensions()
        self._arrangement_cache.clear()
        self.refresh(layout=True)

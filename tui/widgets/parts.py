"""The container of the view: a widget for each part, so that a change in one tile repaints none of the others."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import ClassVar

from textual.actions import SkipAction
from textual.binding import BindingType
from textual.geometry import NULL_OFFSET, NULL_SPACING, Region, Size
from textual.layout import ArrangeResult, Layout, WidgetPlacement
from textual.widget import Widget

MOVES = ("up", "down", "pageup", "pagedown", "home", "end")
"""Keys that move within the focused part. Where they cannot, they keep their meaning in the table of keys."""

LETTERS = ("j", "k", "n", "l", "2", "d", "h", "colon")
"""These too, in the inspector."""

PANEL_KEYS = ("left", "right", "enter")
"""These too, in the client panel."""


class Regions(Layout):
    """Puts each widget where a function of the size says, and hides those that it leaves out."""

    name = "regions"

    def __init__(self, widgets: Mapping[str, Widget], regions: Callable[[Size], dict[str, Region]]) -> None:
        self._widgets = widgets
        self._regions = regions

    def arrange(self, parent: Widget, children: list[Widget], size: Size, greedy: bool = True) -> ArrangeResult:
        placed = ((region, self._widgets[name]) for name, region in self._regions(size).items())
        return [
            WidgetPlacement(region, NULL_OFFSET, NULL_SPACING, widget)
            for region, widget in placed
            if widget in children
        ]


class Parts(Widget):
    """Its `widgets` cover it. `move` gets each of those keys, and returns whether the key has done something."""

    BLANK = True
    BINDINGS: ClassVar[list[BindingType]] = [(key, f"move('{key}')", "") for key in (*MOVES, *LETTERS, *PANEL_KEYS)]

    def __init__(
        self, widgets: Mapping[str, Widget], regions: Callable[[Size], dict[str, Region]], move: Callable[[str], bool]
    ) -> None:
        super().__init__(*widgets.values(), id="board")
        self._regions = Regions(widgets, regions)
        self._move = move

    @property
    def layout(self) -> Layout:
        return self._regions

    def rearrange(self) -> None:
        """Ask for the regions again, though the size is the same."""
        self.clear_cached_dimensions()
        self._arrangement_cache.clear()
        self.refresh(layout=True)

    def action_move(self, key: str) -> None:
        if not self._move(key):
            raise SkipAction

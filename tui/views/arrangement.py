"""Places the dashboard's widgets, and remembers where they are."""

from __future__ import annotations

from typing import Protocol

from textual.geometry import Region, Size
from textual.widget import Widget

from tui.control.controls import Controls
from tui.dashboard import layout
from tui.dashboard.board import PAINTERS
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import regions
from tui.dashboard.telling import choose_telling
from tui.drawing.glyphs import SETS
from tui.views.camera import Camera
from tui.views.tile_choice import TileChoice
from tui.widgets.part import Part

_LINES_BELOW = ("console", "filter")
"""The ids of the widgets that take rows from the bottom of the board while the user types."""


class Guest(Protocol):
    """A view that shares the board with the dashboard, as a lesson does."""

    @property
    def widgets(self) -> dict[str, Widget]:
        """The widgets that it adds, by name."""

    def place(self, width: int, height: int, view: Viewpoint) -> dict[str, Region]:
        """Return the region of each visible widget, including the dashboard's."""


class Arrangement:
    """The widgets of the board, and their regions in the last frame."""

    def __init__(self, controls: Controls, camera: Camera, tile_choice: TileChoice) -> None:
        self._controls = controls
        self._view = controls.viewpoint
        self._camera = camera
        self._tile_choice = tile_choice
        self._guest: Guest | None = None

        glyphs = SETS[controls.config.glyphs]
        tiles = map(layout.tile_id, range(len(tile_choice.services)))
        names = (*tiles, *PAINTERS)  # A later part can cover an earlier one.
        self.parts = {name: Part(name, camera.paint, glyphs) for name in names}
        self.widgets: dict[str, Widget] = dict(self.parts)
        self.placed: dict[str, Region] = {}
        """The regions of the widgets that are currently visible."""

    def admit(self, guest: Guest) -> None:
        """Add a guest's widgets, and let it place all widgets. Call this before the screen is composed."""
        self._guest = guest
        for name, widget in guest.widgets.items():
            self.widgets[name] = widget
            if isinstance(widget, Part):
                self.parts[name] = widget

    def arrange(self, size: Size) -> dict[str, Region]:
        """Choose the parts that fit into `size`, record them in the viewpoint and `placed`, and return the regions."""
        view = self._view
        if not size.area:  # The container has not been laid out yet.
            size = self._controls.screen.app.size
        view.covered_rows = self._covered_rows() if self._guest is None else 0
        view.tiles = self._tile_choice.tiles_for(Size(size.width, size.height + view.covered_rows))
        view.service = self._controls.selection.service
        view.is_upright = size.width < layout.MIN_SIDE_BY_SIDE_WIDTH
        choose_telling(view, self._camera.run, size.width, size.height)

        place = regions if self._guest is None else self._guest.place
        self.placed = place(size.width, size.height, view)
        return self.placed

    def _covered_rows(self) -> int:
        """Return the rows of the console and the filter. Their styles have them before Textual lays them out."""
        lines = (child for child in self._controls.screen.children if child.id in _LINES_BELOW and child.display)
        return sum(int(line.styles.height.value) for line in lines if line.styles.height is not None)

    @property
    def tab_rows(self) -> int:
        """The rows of the pane below its tabs."""
        return max(0, self.placed.get(layout.PANE, Region()).height - 1)

    @property
    def story_part(self) -> str:
        """The part that shows "What happened" when that has the focus."""
        return layout.STORY if layout.STORY in self.placed else layout.PANE

    @property
    def offers_impact(self) -> bool:
        """Whether the pane is visible, and has the tab of the impact table."""
        return layout.PANE in self.placed and layout.COSTS in self._view.tabs

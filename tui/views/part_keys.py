"""The keys that move within the focused part: arrows, paging keys, and the selection of a tile's items."""

from __future__ import annotations

from textual.actions import SkipAction

from tui.control.controls import Controls
from tui.dashboard import layout
from tui.dashboard.layout import CELL_REPORT, CHARTS, CLIENTS, COSTS, EVENTS, NODE, OPENING, PANE, RESULT, STORY, TILE
from tui.dashboard.narrative import lines_of
from tui.dashboard.short_names import ShortNames
from tui.drawing.canvas import Marks
from tui.views.arrangement import Arrangement
from tui.views.camera import Camera
from tui.views.guidance import TILES, TIME
from tui.views.impact import ImpactBrowser
from tui.views.navigation import Navigation
from tui.widgets.parts import MOVES

FAR = 1_000
"""A number of rows that scrolls any part to its start or its end."""

_PAGE_OVERLAP = 3
"""The rows by which a paging key scrolls less than the part's height."""


class PartKeys:
    """Passes each key to the part that has the focus. An action that raises `SkipAction` passes the key on."""

    def __init__(
        self,
        controls: Controls,
        camera: Camera,
        arrangement: Arrangement,
        navigation: Navigation,
        impact: ImpactBrowser,
    ) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._voice = controls.voice
        self._view = controls.viewpoint
        self._camera = camera
        self._arrangement = arrangement
        self._navigation = navigation
        self._impact = impact

    def press(self, key: str) -> bool:
        """Pass a key, such as an arrow or Page Down, to the focused part. Return whether the key was used."""
        view = self._view
        if view.focus == NODE:
            return self._navigation.inspector.press(key)
        if (
            view.telling == CLIENTS
            and view.line is None
            and self._controls.client.press(key, self._arrangement.tab_rows)
        ):
            return True
        if key not in MOVES:
            return False

        is_arrow = key in ("up", "down")
        if view.focus == EVENTS:
            self._navigation.events.move(key)
        elif view.focus == CHARTS and not is_arrow:
            view.scrolled += self._rows_moved(CHARTS, key)
        elif view.focus == COSTS and is_arrow:
            self.select_cell(down=-1 if key == "up" else 1)
        elif view.focus == COSTS:
            view.scrolled += self._rows_moved(CELL_REPORT, key)
        elif view.focus == STORY and not is_arrow:
            self.move_story_selection(steps_back=-self._rows_moved(self._arrangement.story_part, key))
        elif key == "pageup" and self._can_page_into_table:
            self.select_cell()
        elif view.telling in (OPENING, RESULT) and not is_arrow:
            view.rows_read += self._rows_moved(PANE, key)
        elif view.focus == TILES and view.zoom == TILE and is_arrow:
            return self._select_item(view.service, -1 if key == "up" else 1)
        else:
            return False
        self._voice.paint()
        return True

    @property
    def _can_page_into_table(self) -> bool:
        """Whether Page Up selects a cell of the impact table, because it has no other meaning now."""
        view = self._view
        has_cells = bool(view.actions) and self._arrangement.offers_impact
        return has_cells and not (view.is_page_up_taken or view.rows_read or view.is_lesson)

    def select_cell(self, down: int = 0, right: int = 0) -> None:
        """Select the cell of the impact table at this distance from the marked one, and open its report."""
        if self._impact.move_selection(self._camera.current(), down, right):
            self._view.focus = COSTS
            self._view.line = None
        self._voice.paint()

    def _rows_moved(self, part: str, key: str) -> int:
        """Return the number of rows by which a paging key scrolls `part`; negative for upwards."""
        page = max(1, self._arrangement.parts[part].size.height - _PAGE_OVERLAP)
        return {"pageup": -page, "pagedown": page, "home": -FAR, "end": FAR}[key]

    def action_select_next(self) -> None:
        """Select the next sentence of the story, if the story has the focus."""
        self.move_story_selection(steps_back=-1)

    def action_select_previous(self) -> None:
        """Select the previous sentence of the story, if the story has the focus."""
        self.move_story_selection(steps_back=1)

    def move_story_selection(self, steps_back: int) -> None:
        """Select the sentence that is `steps_back` places older than the selected one, or newer if that is negative."""
        view = self._view
        if view.focus != STORY or (view.telling == CLIENTS and view.line is None):
            raise SkipAction

        lines = list(lines_of(self._controls.run, view.watched))
        if lines:
            index = lines.index(view.line) + steps_back if view.line in lines else 0
            view.line = lines[max(0, min(len(lines) - 1, index))]
        self._voice.paint()

    def action_back(self) -> None:
        """Go to the previous event if the timeline has the focus, or to the previous column in the impact table."""
        if self._view.focus == COSTS:
            self.select_cell(right=-1)
        elif self._view.focus == TIME:
            self._voice.attempt(self._controls.travel.go_to_mark_before)
        else:
            raise SkipAction

    def action_forth(self) -> None:
        """Go to the timeline's next recorded command or its end, or to the next column in the impact table."""
        if self._view.focus == COSTS:
            self.select_cell(right=1)
        elif self._view.focus == TIME:
            self._voice.attempt(self._controls.travel.go_forth)
        else:
            raise SkipAction

    def action_next_item(self) -> None:
        """Select the next item, such as a key, of the selected tile, or else of the first tile that has items."""
        view = self._view
        for service in (view.service, *view.tiles):
            if self._select_item(service, 1):
                return
        self._voice.warn("No tiles have selectable keys.")

    def _select_item(self, service: str, distance: int) -> bool:
        """Move a tile's selection by `distance` items. Return False if the tile is hidden or has none."""
        tile = layout.tile_id(self._view.tiles.index(service))
        marks = self._arrangement.parts[tile].marks if tile in self._arrangement.placed else Marks()
        clickable_items = {target.value for target in marks.targets if target.kind == "item"}
        # Without a list from the tile, use what it has drawn. Sorting by length first puts `k2` before `k10`.
        items = marks.items or sorted(clickable_items, key=lambda item: (len(item), item))
        if not items:
            return False

        current_item = self._selection.chosen.get(service, "")
        index = items.index(current_item) + distance if current_item in items else 0
        item = items[index % len(items)]

        run = self._controls.run
        short_name = ShortNames(run, service).in_text(item)
        self._voice.say(f"Selected {short_name} of {run.monitor.title(service)}.")
        self.choose_item(service, item)
        return True

    def choose_item(self, service: str, item: str) -> None:
        """Select a service and one of its items. An empty `item` clears the selected item."""
        self._selection.select_service(service)
        self._selection.choose(item, self._camera.run)
        self._voice.paint()

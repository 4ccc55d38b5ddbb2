"""The dashboard's zoom, its focus and the pane's open tab, with the keys that change them.

`Viewpoint.zoom` names the enlarged part: `TILE` for the selected service's tile, `CHARTS`, `EVENTS`, or empty while all
tiles are shown. `Viewpoint.focus` names the part that gets the arrow keys: `TILES`, `COSTS` (the impact table), `STORY`
(the story, or the client panel while that is open), `TIME` (the timeline), `NODE` (the inspector), `CHARTS` or
`EVENTS`. It is independent of Textual's focus, which stays on the header.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from textual.actions import SkipAction

from tui.control.controls import Controls
from tui.dashboard.layout import CHARTS, CLIENTS, EVENTS, NODE, STORY, TILE
from tui.dashboard.narrative import lines_of
from tui.dashboard.telling import open_tab
from tui.live.following import Following
from tui.views.arrangement import Arrangement
from tui.views.events import EventBrowser
from tui.views.guidance import TILES, TIME
from tui.views.inspector import Inspector
from tui.views.tile_choice import TileChoice

if TYPE_CHECKING:
    from tui.widgets.typing_line import FilterLine

ALL_TILES = ""
"""The value of `Viewpoint.zoom` while nothing is enlarged."""


class Navigation:
    """Moves between the parts. It owns the event log and the inspector, which a change of focus resets."""

    def __init__(self, controls: Controls, arrangement: Arrangement, tile_choice: TileChoice) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._voice = controls.voice
        self._view = controls.viewpoint
        self._arrangement = arrangement
        self._tile_choice = tile_choice
        self.events = EventBrowser(controls, self._view.events, arrangement.parts[EVENTS])
        self.inspector = Inspector(controls, self._view, self.zoom)

        self._previous_zoom = ALL_TILES
        """The zoom to restore when the charts or the event log are closed."""
        self._following: Following | None = None
        """The request or reaction, followed step by step, to which the zoom was last adapted."""
        self._zoom_before_following = ALL_TILES
        """The zoom to restore when the user stops following a request."""
        self._is_on_detour = False
        """Whether the user has left the lecture screen for another view, whose end leads back to it."""

    # ------------------------------------------------------------ zoom

    def zoom(self, part: str, focus: str = "") -> None:
        """Enlarge a part (`TILE` for the selected service's tile), or show all tiles if `part` is empty.

        The focus moves to `focus`, or by default to what is now shown.
        """
        view = self._view
        self._is_on_detour = part != ALL_TILES and (self._is_on_detour or view.is_lecture)
        view.zoom = part
        view.is_full = False
        default_focus = part if part in (EVENTS, CHARTS) else TILES
        self.focus(focus or default_focus)

    def action_zoom(self) -> None:
        """Open what was selected last: a sentence of the story, a row of the inspector, a machine or a tile.

        A sentence takes the run to its moment. A part that is already enlarged toggles full screen.
        """
        view = self._view
        if (line := view.line) is not None:
            names = self._controls.run.session.world.names
            self._selection.node = next((name for name in line.nodes if name in names), self._selection.node)
            self._voice.attempt(lambda: self._controls.travel.go_to_moment(line.at))
        elif view.focus == NODE:
            self.inspector.open_row()
        elif self.zoom_subject == self._selection.node:
            self.zoom(TILE, NODE)
        elif view.zoom:
            view.is_full = not view.is_full
            self.focus(self.main_part if view.focus in (STORY, TIME) else view.focus)
        else:
            self.zoom(TILE)

    @property
    def zoom_subject(self) -> str:
        """The machine or service that `action_zoom` would show; empty if it would do something else."""
        view = self._view
        selection = self._selection
        if view.focus != TILES or view.is_full:
            return ""
        if selection.is_on_node:
            return selection.node
        return "" if view.zoom else view.service

    def action_out(self) -> None:
        """Back out by one level.

        Leave the first of these that applies: full screen, what the inspector holds, the focus, the zoom, the selected
        cell, item or link, a tile that has displaced another, presenter mode, and the tour.
        """
        view = self._view
        selection = self._selection
        if view.is_full:
            view.is_full = False
        elif self.inspector.held is not None:
            self.inspector.action_inspect()
        elif view.focus != self.main_part:
            self.focus(self.main_part)
        elif view.zoom:
            self.zoom(ALL_TILES if view.zoom == TILE else self._previous_zoom)
        elif selection.cell is not None or view.actions_back:
            selection.drop_cell()
            view.actions_back = 0
        elif self._deselect_item() or selection.link:
            selection.link = None
        elif selection.service != self._tile_choice.last_tiled_service:
            selection.select_service(self._tile_choice.last_tiled_service)
        elif self._controls.presenting.is_on:
            self._controls.presenting.action_present()
        else:
            self._controls.touring.leave()
        self._voice.paint()

    def _deselect_item(self) -> bool:
        """Clear the selected item of the selected service, and return whether there was one."""
        selection = self._selection
        return bool(selection.chosen.pop(selection.service, ""))

    def action_overview(self) -> None:
        """Toggle the charts of all services."""
        self._toggle_zoom(CHARTS)

    def action_events(self) -> None:
        """Toggle the event log."""
        self._toggle_zoom(EVENTS)

    def _toggle_zoom(self, part: str) -> None:
        """Enlarge the charts or the event log, or restore the previous zoom if `part` is already enlarged."""
        zoom = self._view.zoom
        if zoom not in (CHARTS, EVENTS):
            self._previous_zoom = zoom
        self.zoom(self._previous_zoom if zoom == part else part)

    def action_filter(self) -> None:
        """Show the event log, and open its filter."""
        if EVENTS not in self._arrangement.placed:
            self._toggle_zoom(EVENTS)
        self.events.open_filter()

    def on_filter_line_narrowed(self, event: FilterLine.Narrowed) -> None:
        """Apply the event log's filter after every keystroke. An empty filter shows all events."""
        self._selection.filter = event.text
        has_left_filter = event.left
        self._controls.screen.set_class(not has_left_filter, "filtering")
        if has_left_filter:
            self._controls.view.take_focus()
        self._voice.paint()

    def zoom_for_following(self) -> None:
        """Enlarge the tile while the user follows a request, and restore the earlier zoom afterwards."""
        following = self._controls.run.following
        # Wait with the zoom until the first step of what the user follows has been shown.
        if following is self._following or (following is not None and not following.shown):
            return

        view = self._view
        was_following = self._following is not None
        if following is None:
            if view.zoom == TILE:
                view.zoom = self._zoom_before_following
                self._end_detour()
        elif not was_following or view.zoom != TILE:
            if not was_following:
                self._zoom_before_following = view.zoom
                self._is_on_detour = self._is_on_detour or view.is_lecture
            view.zoom = TILE
            view.focus = TILES
            view.line = None
            view.is_full = False
        self._following = following

    def _end_detour(self) -> None:
        """Return to the lecture screen if the view for which the user has left it is closed."""
        view = self._view
        if self._is_on_detour and view.zoom == TILE and view.focus == TILES and self._controls.run.following is None:
            self._is_on_detour = False
            view.is_full = True

    # ------------------------------------------------------------ focus

    @property
    def main_part(self) -> str:
        """The part that has the focus unless the user moves it."""
        zoom = self._view.zoom
        return zoom if zoom in (EVENTS, CHARTS) else TILES

    def _focus_order(self) -> list[str]:
        """Return the parts that can take the focus, in tab order, starting with the main part."""
        view = self._view
        arrangement = self._arrangement
        order = [self.main_part]
        if not view.is_full:
            order += [STORY, TIME]
        if EVENTS in arrangement.placed and self.main_part != EVENTS:
            order.append(EVENTS)
        order += [name for name in arrangement.widgets if name not in arrangement.parts]  # Such as a lesson's text.
        if view.zoom:
            order.append(NODE)  # The inspector appears when it gets the focus.
        return order

    def action_next_pane(self) -> None:
        """Move the focus to the next part."""
        self._focus_by(1)

    def action_previous_pane(self) -> None:
        """Move the focus to the previous part."""
        self._focus_by(-1)

    def _focus_by(self, distance: int) -> None:
        """Move the focus by `distance` places in the tab order, wrapping around at the ends."""
        order = self._focus_order()
        focus = self._view.focus
        index = order.index(focus) if focus in order else 0
        self.focus(order[(index + distance) % len(order)])

    def focus(self, focus: str) -> None:
        """Move the focus to a part, and reset the scrolling of the charts and the event log.

        When the story gets the focus, its latest sentence is selected.
        """
        view = self._view
        view.focus = focus
        view.scrolled = 0
        view.line = None
        view.client_panel.selected = None
        if focus == STORY and view.telling != CLIENTS:
            view.line = next(lines_of(self._controls.run, view.watched), None)
        self.events.follow()
        if focus != NODE:
            self.inspector.release()
        self._end_detour()
        self._voice.paint()

    # ------------------------------------------------------------ the pane's tabs

    def action_next_tab(self) -> None:
        """Open the pane's next tab, wrapping around at the end."""
        view = self._view
        if view.staging is not None:  # A lesson's caption stands in place of the pane.
            raise SkipAction
        following_tabs = view.tabs[view.tabs.index(view.telling) + 1 :]
        self.show_tab((following_tabs or view.tabs)[0])

    def show_tab(self, tab: str) -> None:
        """Open one of the pane's tabs, and return the focus to the main part."""
        view = self._view
        view.is_full = False
        open_tab(view, tab)
        if tab == CLIENTS:
            self._controls.client.choose_client()
        self._voice.say("")
        self.focus(view.focus if view.focus in (NODE, TIME) else self.main_part)

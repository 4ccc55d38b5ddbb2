"""The main screen's view: which parts are shown, which is enlarged and which has the focus, and their keys and clicks.

The dashboard consists of *parts*, each a widget: the header, a *tile* with the picture of each service, the *story* (a
list of sentences on what has happened), the charts, the event log, and the *inspector* for one machine.

`MainScreen` calls `DashboardView.show` for each frame. The view copies the user's selection into its `Viewpoint`,
takes a `Picture` of the run from that viewpoint, and repaints the parts, which `tui.dashboard` draws from the picture.
Keys and clicks change the viewpoint or the selection, and then request a new frame with `Voice.paint`.

Parts are identified by strings. `Viewpoint.zoom` names the enlarged part: `TILE` for the selected service's tile,
`CHARTS`, `EVENTS`, or empty while all tiles are shown. `Viewpoint.focus` names the part that gets the arrow keys:
`TILES`, `COSTS` (the impact table), `STORY`, `TIME` (the timeline), `NODE` (the inspector), `CHARTS` or `EVENTS`. It
is independent of Textual's focus, which `take_focus` puts on the header.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import cached_property
from time import perf_counter
from typing import TYPE_CHECKING, NamedTuple

from textual.actions import SkipAction
from textual.geometry import Region, Size
from textual.widget import Widget

from playground.session.events.log_line import LogLine, Sort
from tui.control.controls import Controls
from tui.control.view import About
from tui.dashboard import layout
from tui.dashboard.about import description_of
from tui.dashboard.board import PAINTERS, Board, paint_part, service_in
from tui.dashboard.layout import CELL_REPORT, CHARTS, CLIENTS, COSTS, EVENTS, NODE, OPENING, RESULT, STORY, TILE
from tui.dashboard.narrative import lines_of
from tui.dashboard.picture import Picture, Viewpoint, gateways_of
from tui.dashboard.regions import regions
from tui.dashboard.short_names import ShortNames
from tui.dashboard.telling import choose_telling
from tui.drawing.canvas import Canvas, Marks, Target
from tui.drawing.glyphs import SETS
from tui.drawing.style import Look
from tui.input.key_commands import Choice
from tui.live.following import Following
from tui.live.live import LiveRun
from tui.views.events import EventBrowser
from tui.views.guidance import ABOUTS, TILES, TIME
from tui.views.impact import ImpactBrowser
from tui.views.inspector import Inspector
from tui.widgets.part import Part, PartClicked, PartScrolled
from tui.widgets.parts import MOVES, Parts

if TYPE_CHECKING:
    from tui.widgets.typing_line import FilterLine

MESSAGE_SECONDS = 8.0
"""Real seconds for which a status message stays visible. It stays longer if the run is paused and has not changed."""

FAR = 1_000
"""A number of rows that scrolls any part to its start or its end."""

_ALL_TILES = ""
"""The value of `Viewpoint.zoom` while nothing is enlarged."""

_PAGE_OVERLAP = 3
"""The rows by which a paging key scrolls less than the part's height."""

_MENU_DIGITS = 9
"""The number of services that the menu of tiles can offer, with one digit each."""


class _MessageStamp(NamedTuple):
    """Identifies a status message, and records when it appeared."""

    number: int
    real_time: float
    run_position: tuple[int, int]
    """The run's virtual time and its number of interventions."""


class DashboardView:
    """The view of a run as a dashboard. It owns the viewpoint and repaints the parts.

    Its `action_` and `on_` methods receive keys and messages after the controllers in `Controls.parts`, and before all
    others. An action that raises `SkipAction` passes the key on.

    Each frame runs `_update_viewpoint`, which also lays out the parts and records them in `_placed`. It then stores a
    new `_picture`, from which `_paint` draws each part. Keys and clicks thus refer to the layout of the last frame.

    A lesson adds its text to `widgets`, and replaces `place` to make room for it. It must add the widget before the
    first use of `widget`, which creates the container.
    """

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._voice = controls.voice
        run = controls.run
        glyphs = SETS[controls.config.glyphs]
        self._services = tuple(service.name for service in run.session.spec.services)

        self.wanted: tuple[str, ...] = ()
        """The services whose tiles the user has chosen; empty for the default tiles."""
        scenario = run.branches.scenario
        description = description_of(scenario) if scenario is not None else ""
        self.viewpoint = Viewpoint(
            tiles=(), focus=TILES, title=controls.heading, description=description, keys=controls.key_names
        )
        controls.client.view = self.viewpoint
        controls.client.show_tiles = lambda: self.zoom(_ALL_TILES)
        self.past: LiveRun | None = None
        """A run at an earlier moment, which is drawn instead of the current run if it is set."""
        self.place: Callable[[int, int, Viewpoint], dict[str, Region]] = regions
        """Returns the region of each visible widget, given the width, the height and the viewpoint."""

        self._previous_zoom = _ALL_TILES
        """The zoom to restore when the charts or the event log are closed."""
        self._last_tiled_service = self._selection.service
        """The last selected service that did not have to displace another service's tile."""
        self._following: Following | None = None
        """The request or reaction, followed step by step, to which the zoom was last adapted."""
        self._zoom_before_following = _ALL_TILES
        """The zoom to restore when the user stops following a request."""

        self._board = Board()
        self._picture: Picture | None = None
        self._placed: dict[str, Region] = {}
        """The regions of the widgets that are currently visible."""
        self._last_message = _MessageStamp(number=0, real_time=0.0, run_position=(0, 0))

        names = (*map(layout.tile_id, range(len(self._services))), *PAINTERS)  # A later part can cover an earlier one.
        self.parts = {name: Part(name, self._paint, glyphs) for name in names}
        self.widgets: dict[str, Widget] = dict(self.parts)
        self.events = EventBrowser(controls, self.viewpoint.events, self.parts[EVENTS])
        self.inspector = Inspector(controls, self.viewpoint, self.zoom)
        controls.shared.insert(0, self.inspector)
        self.viewpoint.is_page_up_taken = any("pageup" in key.keys.split(",") for key in controls.keys)
        self.impact = ImpactBrowser(self._selection, self.viewpoint)
        self._selection.marked_cell = lambda: self.still().selected_cell()

    @cached_property
    def widget(self) -> Parts:
        """The container of `widgets`."""
        return Parts(self.widgets, self._arrange_parts, self._handle_part_key)

    def take_focus(self) -> None:
        """Give Textual's focus to the header, the only part that is always visible."""
        self._controls.screen.set_focus(self.parts[layout.HEADER])

    def about(self) -> About:
        """Return the help text for the focused part.

        For the tiles of a scenario, that is the scenario's full description, which the screen may have truncated.
        """
        view = self.viewpoint
        about = ABOUTS.get(view.focus, ABOUTS[TILES])
        if view.focus != TILES:
            return about
        if view.zoom == TILE:
            run = self._controls.run
            return About(TILES, run.monitor.title(view.service), run.log.displays[view.service].help)
        return replace(about, text=view.description or about.text)

    def text(self) -> str:
        """Return the text of the focused part, for the clipboard."""
        view = self.viewpoint
        if view.focus == EVENTS:
            return self.events.text()
        if view.focus == COSTS:
            return "\n".join(line.plain for line in view.cell_report)
        name = layout.tile_id(view.tiles.index(view.service)) if view.focus in (TILES, TIME) else view.focus
        return str(getattr(self.widgets[name], "plain", ""))

    def picked_event(self) -> LogLine | None:
        """Return the event that is selected in the story or the event log, for `why` to explain; None if none is."""
        line = self.viewpoint.line
        if line is None:
            return self.events.picked if self.viewpoint.focus == EVENTS else None
        node = line.nodes[0] if line.nodes else ""
        return LogLine(0, line.at, Sort.NOTE, node, line.text, service=line.service)

    # ------------------------------------------------------------ showing

    def show(self, everything: bool) -> None:
        """Paint a frame. Unless `everything` is set, repaint only the tiles that are enlarged or animated."""
        run = self._controls.run
        view = self.viewpoint
        now = perf_counter()
        animated = [service for service in view.tiles if view.zoom or run.needs_every_frame(service)]
        if not everything:
            are_tiles_visible = view.zoom in (_ALL_TILES, TILE)
            if not (animated and are_tiles_visible and self._controls.screen.is_active):
                return

        self._update_viewpoint(now)
        self._picture = self._board.take_live_picture(self.past or run, view, now)
        for name in self._placed:
            if name in self.parts and (everything or service_in(name, view) in animated):
                self.parts[name].repaint()

    def show_message(self) -> None:
        """Repaint only the status message, when nothing else has changed."""
        self._update_message(perf_counter())
        if self.viewpoint.staging is not None:  # A lesson reserves rows for a message only while there is one.
            self.widget.rearrange()
        self.parts[STORY].repaint()

    def still(self) -> Picture:
        """Update the viewpoint and the layout, and return a picture of the present with all animations finished."""
        self._update_viewpoint(perf_counter())
        return Board().take(self._controls.run, self.viewpoint)

    def _update_viewpoint(self, now: float) -> None:
        """Bring the viewpoint and the layout up to date with the run and the selection. `now` is in real seconds."""
        view = self.viewpoint
        selection = self._selection
        run = self._controls.run
        old_regions = self._placed

        # Wait with the zoom until the first step of what the user follows has been shown.
        if run.following is not self._following and (run.following is None or run.following.shown):
            self._zoom_for(run.following)
        self._controls.touring.aim(view)  # The tour may select another service, so this precedes the layout.
        self._update_message(now)
        view.clicked_cell = selection.cell
        if view.focus == COSTS:
            self._update_cell_report(now)
        new_regions = self._arrange_parts(self.widget.size)
        if new_regions != old_regions:
            self.widget.rearrange()
        run.watched = view.watched  # The automatic pace slows down only for the services on the screen.

        shown_run = self.past or run
        session = shown_run.session
        view.node = selection.node if selection.node in session.world.names else session.spec.nodes[0]
        view.link = selection.link
        view.is_tile_chosen = selection.is_tile_chosen
        view.everything = selection.everything
        view.chosen = selection.items(shown_run)
        view.pace = run.pace_words()

        if EVENTS in self._placed:
            self.events.update(shown_run, view.hidden)
        if NODE in self._placed:
            self.inspector.update(shown_run)

        if self._controls.presenting.is_on:
            view.pace = f"presenting, {view.pace}"
        if len(run.branches.all) > 1:
            view.pace = f"branch {run.branches.current.name}, {view.pace}"

    def _update_cell_report(self, now: float) -> None:
        """Update the selected cell's report, or return the focus to the tiles if the cell or the table is gone."""
        view = self.viewpoint
        has_table = COSTS in self._placed
        if not (has_table and self.impact.update_report(self._current_picture(), self.widget.size.width, now)):
            view.focus = self._focus_order()[0]
            view.first_action = None

    def _current_picture(self) -> Picture:
        """Return the picture of the last frame, or a new one if the run has been replaced since."""
        run = self.past or self._controls.run
        if self._picture is None or self._picture.run is not run:
            self._picture = self._board.take_live_picture(run, self.viewpoint, perf_counter())
        return self._picture

    def _zoom_for(self, following: Following | None) -> None:
        """Enlarge the tile while the user follows a request, and restore the earlier zoom afterwards."""
        view = self.viewpoint
        was_following = self._following is not None
        if following is None:
            if view.zoom == TILE:
                view.zoom = self._zoom_before_following
        elif not was_following or view.zoom != TILE:
            if not was_following:
                self._zoom_before_following = view.zoom
            view.zoom = TILE
            view.focus = TILES
            view.line = None
            view.is_full = False
        self._following = following

    def _update_message(self, now: float) -> None:
        """Copy the status message into the viewpoint, unless it has expired; see `MESSAGE_SECONDS`."""
        status = self._controls.status
        run = self._controls.run
        run_position = run.now, len(run.session.interventions)
        if status.times_said != self._last_message.number:
            self._last_message = _MessageStamp(status.times_said, now, run_position)

        stamp = self._last_message
        is_old = now - stamp.real_time > MESSAGE_SECONDS
        has_expired = is_old and not (run.is_time_stopped and run_position == stamp.run_position)
        self.viewpoint.message = "" if has_expired else status.plain
        self.viewpoint.is_refusal = status.is_warning

    def _choose_tiles(self, size: Size) -> tuple[str, ...]:
        """Return the services that get a tile, and update `_last_tiled_service`.

        The selected service always gets a tile, if necessary by displacing the last one.
        """
        max_tiles = layout.most_tiles(*size) if self.wanted else self._default_tile_count(size)
        tiles = (self.wanted or self._default_tiles())[:max_tiles]
        selected = self._selection.service
        if selected not in tiles:
            return (*tiles[: max_tiles - 1], selected)
        self._last_tiled_service = selected
        return tiles

    def _default_tile_count(self, size: Size) -> int:
        return layout.usual_tiles(*size, is_scenario=bool(self.viewpoint.description))

    def _default_tiles(self) -> tuple[str, ...]:
        """Return all services in their default order, with those that real clients have used first."""
        session = self._controls.run.session

        def has_real_clients(service: str) -> bool:
            return any(gateway.was_used() for gateway in gateways_of(session, service))

        used_services = filter(has_real_clients, self._services)
        return tuple(dict.fromkeys((*used_services, *self._services)))

    def _arrange_parts(self, size: Size) -> dict[str, Region]:
        """Choose the parts that fit into `size`, record them in the viewpoint and `_placed`, and return the regions."""
        view = self.viewpoint
        if not size.area:  # The container has not been laid out yet.
            size = self._controls.screen.app.size
        view.tiles = self._choose_tiles(size)
        view.service = self._selection.service
        view.is_upright = size.width < layout.MIN_SIDE_BY_SIDE_WIDTH

        # `telling` names a text that replaces the story, such as a scenario's `OPENING` or its `RESULT`.
        previous_telling = view.telling
        previous_actions = view.actions
        choose_telling(view, self.past or self._controls.run, size.width, size.height)
        if view.telling != previous_telling:
            view.rows_read = 0  # A new text starts at its top.
        if view.actions != previous_actions and view.focus != COSTS:
            view.first_action = None  # A new action must be visible.

        self._placed = self.place(size.width, size.height, view)
        return self._placed

    def _paint(self, name: str, size: Size, look: Look) -> Canvas | None:
        """Draw the part called `name`; return None if there is no picture of the current run yet.

        Textual also calls this between frames, for example after a resize, so the picture may have to be taken again.
        """
        picture = self._picture
        if picture is None or picture.run is not (self.past or self._controls.run):
            return None
        if picture.is_outdated:
            picture = self._picture = self._board.take_live_picture(picture.run, self.viewpoint, perf_counter())
        return paint_part(name, picture, size, look)

    # ------------------------------------------------------------ zoom and focus

    def zoom(self, part: str, focus: str = "") -> None:
        """Enlarge a part (`TILE` for the selected service's tile), or show all tiles if `part` is empty.

        The focus moves to `focus`, or by default to what is now shown.
        """
        view = self.viewpoint
        view.zoom = part
        view.is_full = False
        default_focus = part if part in (EVENTS, CHARTS) else TILES
        self._focus(focus or default_focus)

    def action_zoom(self) -> None:
        """Open what was selected last: a sentence of the story, a row of the inspector, a machine or a tile.

        A sentence takes the run to its moment. A part that is already enlarged toggles full screen.
        """
        view = self.viewpoint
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
            self._focus(self._focus_order()[0] if view.focus in (STORY, TIME) else view.focus)
        else:
            self.zoom(TILE)

    @property
    def zoom_subject(self) -> str:
        """The machine or service that `action_zoom` would show; empty if it would do something else."""
        view = self.viewpoint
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
        view = self.viewpoint
        selection = self._selection
        if view.is_full:
            view.is_full = False
        elif self.inspector.held is not None:
            self.inspector.action_inspect()
        elif view.focus != self._focus_order()[0]:
            self._focus(self._focus_order()[0])
        elif view.zoom:
            self.zoom(_ALL_TILES if view.zoom == TILE else self._previous_zoom)
        elif selection.cell is not None or view.first_action is not None:
            selection.drop_cell()
            view.first_action = None
        elif self._deselect_item() or selection.link:
            selection.link = None
        elif selection.service != self._last_tiled_service:
            selection.select_service(self._last_tiled_service)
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
        zoom = self.viewpoint.zoom
        if zoom not in (CHARTS, EVENTS):
            self._previous_zoom = zoom
        self.zoom(self._previous_zoom if zoom == part else part)

    def action_filter(self) -> None:
        """Show the event log, and open its filter."""
        if EVENTS not in self._placed:
            self._toggle_zoom(EVENTS)
        self.events.open_filter()

    def on_filter_line_narrowed(self, event: FilterLine.Narrowed) -> None:
        """Apply the event log's filter after every keystroke. An empty filter shows all events."""
        self._selection.filter = event.text
        has_left_filter = event.left
        self._controls.screen.set_class(not has_left_filter, "filtering")
        if has_left_filter:
            self.take_focus()
        self._voice.paint()

    def _focus_order(self) -> list[str]:
        """Return the parts that can take the focus, in tab order, starting with the main part."""
        view = self.viewpoint
        main_part = view.zoom if view.zoom in (EVENTS, CHARTS) else TILES
        order = [main_part]
        if not view.is_full:
            order += [STORY, TIME]
        if EVENTS in self._placed and main_part != EVENTS:
            order.append(EVENTS)
        order += [name for name in self.widgets if name not in self.parts]  # Such as a lesson's text.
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
        focus = self.viewpoint.focus
        index = order.index(focus) if focus in order else 0
        self._focus(order[(index + distance) % len(order)])

    def _focus(self, focus: str) -> None:
        """Move the focus to a part, and reset the scrolling of the charts and the event log.

        When the story gets the focus, its latest sentence is selected.
        """
        view = self.viewpoint
        view.focus = focus
        view.scrolled = 0
        view.line = None
        view.client_panel.selected = None
        if focus == STORY and view.telling != CLIENTS:
            view.line = next(lines_of(self._controls.run, view.watched), None)
        self.events.follow()
        if focus != NODE:
            self.inspector.release()
        self._voice.paint()

    # ------------------------------------------------------------ keys within a part

    def _handle_part_key(self, key: str) -> bool:
        """Pass a key, such as an arrow or Page Down, to the focused part. Return whether the key was used."""
        view = self.viewpoint
        if view.focus == NODE:
            return self.inspector.press(key)
        if view.telling == CLIENTS and self._controls.client.press(key, self.parts[STORY].size.height):
            return True
        if key not in MOVES:
            return False

        is_arrow = key in ("up", "down")
        if view.focus == EVENTS:
            self.events.move(key)
        elif view.focus == CHARTS and not is_arrow:
            view.scrolled += self._rows_moved(CHARTS, key)
        elif view.focus == COSTS and is_arrow:
            self._select_cell(down=-1 if key == "up" else 1)
        elif view.focus == COSTS:
            view.scrolled += self._rows_moved(CELL_REPORT, key)
        elif view.focus == STORY and not is_arrow:
            self._move_story_selection(steps_back=-self._rows_moved(STORY, key))
        elif key == "pageup" and self._can_page_into_table:
            self._select_cell()
        elif view.telling in (OPENING, RESULT) and not is_arrow:
            view.rows_read += self._rows_moved(STORY, key)
        elif view.focus == TILES and view.zoom == TILE and is_arrow:
            return self._select_item(view.service, -1 if key == "up" else 1)
        else:
            return False
        self._voice.paint()
        return True

    @property
    def _can_page_into_table(self) -> bool:
        """Whether Page Up selects a cell of the impact table, because it has no other meaning now."""
        view = self.viewpoint
        has_cells = bool(view.actions) and COSTS in self._placed
        return has_cells and not (view.is_page_up_taken or view.rows_read or view.is_lesson)

    def _select_cell(self, down: int = 0, right: int = 0) -> None:
        """Select the cell of the impact table at this distance from the marked one, and open its report."""
        if self.impact.select(self._current_picture(), self._table_room, down, right):
            self.viewpoint.focus = COSTS
            self.viewpoint.line = None
        self._voice.paint()

    @property
    def _table_room(self) -> int:
        """The number of lines that the impact table has for actions."""
        return self.parts[COSTS].size.height - layout.COSTS_FRAME

    def _rows_moved(self, part: str, key: str) -> int:
        """Return the number of rows by which a paging key scrolls `part`; negative for upwards."""
        page = max(1, self.parts[part].size.height - _PAGE_OVERLAP)
        return {"pageup": -page, "pagedown": page, "home": -FAR, "end": FAR}[key]

    def action_select_next(self) -> None:
        """Select the next sentence of the story, if the story has the focus."""
        self._move_story_selection(steps_back=-1)

    def action_select_previous(self) -> None:
        """Select the previous sentence of the story, if the story has the focus."""
        self._move_story_selection(steps_back=1)

    def _move_story_selection(self, steps_back: int) -> None:
        """Select the sentence that is `steps_back` places older than the selected one, or newer if that is negative."""
        view = self.viewpoint
        if view.focus != STORY or view.telling == CLIENTS:
            raise SkipAction

        lines = list(lines_of(self._controls.run, view.watched))
        if lines:
            index = lines.index(view.line) + steps_back if view.line in lines else 0
            view.line = lines[max(0, min(len(lines) - 1, index))]
        self._voice.paint()

    def action_back(self) -> None:
        """Go to the previous event if the timeline has the focus, or to the previous column in the impact table."""
        if self.viewpoint.focus == COSTS:
            self._select_cell(right=-1)
        elif self.viewpoint.focus == TIME:
            self._voice.attempt(self._controls.travel.go_to_mark_before)
        else:
            raise SkipAction

    def action_forth(self) -> None:
        """Go to the timeline's next recorded command or its end, or to the next column in the impact table."""
        if self.viewpoint.focus == COSTS:
            self._select_cell(right=1)
        elif self.viewpoint.focus == TIME:
            self._voice.attempt(self._controls.travel.go_forth)
        else:
            raise SkipAction

    def action_next_item(self) -> None:
        """Select the next item, such as a key, of the selected tile, or else of the first tile that has items."""
        view = self.viewpoint
        for service in (view.service, *view.tiles):
            if self._select_item(service, 1):
                return
        self._voice.warn("No tiles have selectable keys.")

    def _select_item(self, service: str, distance: int) -> bool:
        """Move a tile's selection by `distance` items. Return False if the tile is hidden or has none."""
        tile = layout.tile_id(self.viewpoint.tiles.index(service))
        marks = self.parts[tile].marks if tile in self._placed else Marks()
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
        self._choose_item(service, item)
        return True

    def _choose_item(self, service: str, item: str) -> None:
        """Select a service and one of its items. An empty `item` clears the selected item."""
        self._selection.select_service(service)
        self._selection.choose(item, self.past or self._controls.run)
        self._voice.paint()

    def action_choose_tiles(self) -> None:
        """Open a menu in which a digit shows or hides the tile of each of the first nine services."""
        choices = []
        for digit, service in enumerate(self._services[:_MENU_DIGITS], start=1):
            verb = "Hide" if service in self.viewpoint.tiles else "Show"
            choices.append(Choice(str(digit), f"{verb} {service}", service))
        choices.append(Choice("u", "Restore the default tiles", ""))
        self._controls.menus.open("tiles", tuple(choices), self._toggle_tile)

    def _toggle_tile(self, choice: Choice) -> None:
        """Apply a choice from the menu of tiles: hide a tile, show one, or restore the defaults."""
        tiles = self.viewpoint.tiles
        service = choice.command
        size = self.widget.size
        if service in tiles:
            remaining = tuple(tile for tile in tiles if tile != service)
            self.wanted = remaining or tiles  # The last tile cannot be hidden.
        elif service:
            max_tiles = layout.most_tiles(size.width, size.height)
            self.wanted = (*tiles[: max_tiles - 1], service)
        else:
            self.wanted = ()

        # The selected service always has a tile, so it must be one of the new tiles.
        new_tiles = self.wanted or self._default_tiles()[: self._default_tile_count(size)]
        if self._selection.service not in new_tiles:
            self._selection.select_service((self.wanted or self._default_tiles())[0])
        self.zoom(_ALL_TILES)

    # ------------------------------------------------------------ the mouse

    def on_part_clicked(self, event: PartClicked) -> None:
        """Select what is under the pointer. A double click also acts like Enter."""
        view = self.viewpoint
        selection = self._selection
        service = event.service
        target = event.target
        kind = target.kind if target is not None else ""

        if event.part == CELL_REPORT and kind != "key":
            return
        if event.part == STORY and event.is_double and view.line is not None:
            self.action_zoom()  # The first click has enlarged the story, so another line may be under the pointer.
            return

        if kind != "key":  # A click on the hint for a key only presses that key.
            if view.focus != NODE:
                view.focus = EVENTS if event.part == EVENTS else self._focus_order()[0]
                view.line = None
            if service or kind == "service":
                selection.pick_tile(service or selection.service)

        # The first click of a double click heals a link, and another link's line may then be under the pointer.
        would_heal_twice = event.is_double and kind == "broken link"
        if target is not None and kind == "cell":
            action_time, _, cell_service = target.value.partition(" ")
            selection.pick_cell(int(action_time), cell_service)
            view.clicked_cell = selection.cell
            self._select_cell()  # This expands the collapsed rows, if the cell is among them.
        elif target is not None and kind == "response":
            view.focus = STORY
            view.client_panel.selected = int(target.value)
        elif target is not None and not would_heal_twice:
            self._click_target(target, service, event.x)

        is_zoomable = kind == "node" or (service and not view.zoom)
        if event.is_double and is_zoomable and view.focus != NODE:
            self.action_zoom()
        self._voice.paint()

    def _click_target(self, target: Target, service: str, x: int) -> None:
        """Act on a click on `target`, in the column `x`. `service` is the service of the clicked tile, if any.

        A target is a clickable area that a part has registered while drawing. Its `value` is a string whose meaning
        depends on its `kind`: a name, a number, a link's two ends, or a sentence preceded by its time.
        """
        controls = self._controls
        view = self.viewpoint
        value = target.value
        match target.kind:
            case "node" | "clients":
                self._selection.select(value)
            case "service":
                self._selection.select_service(value)
            case "item":
                is_selected = self._selection.chosen.get(service) == value
                self._choose_item(service, "" if is_selected else value)
            case "link":
                controls.faults.open_link(*value.split())
            case "broken link":
                controls.playback.act(f"heal {value}")
            case "message":
                self.inspector.open_message(int(value))
            case "key":
                self._press_hinted_key(value)
            case "row":
                view.inspector.select(int(value))
                self.inspector.open_row()
            case "event":
                self.events.select(int(value))
            case "line":
                lines = lines_of(controls.run, view.watched)
                view.focus = STORY
                view.line = next((line for line in lines if f"{line.at} {line.text}" == value), None)
            case "instant":  # The timeline, whose value is the time that its full width represents.
                time_span = int(value)
                at = min(controls.run.end, time_span * (x - target.x) // target.width)
                self._voice.attempt(lambda: controls.travel.go_to_moment(at))

    def _press_hinted_key(self, key_name: str) -> None:
        """Press the key that a clicked hint names."""
        if key_name == "enter" and self._handle_part_key(key_name):
            return
        # Of two actions with the same key, the first is the dashboard's, and the second a lesson's.
        action_by_key = {key.shown: key.action for key in reversed(self._controls.keys)}
        action = action_by_key.get(key_name) or action_by_key.get(key_name.lower())
        if action:
            self._controls.press(action)
        elif key_name.endswith("PgDn"):
            self._handle_part_key("pagedown")
        elif key_name == "PgUp":
            self._handle_part_key("pageup")

    def on_part_scrolled(self, event: PartScrolled) -> None:
        """Scroll the part under the mouse wheel: a log, the impact table, the inspector, the charts or a text."""
        view = self.viewpoint
        if event.part == EVENTS:
            self.events.scroll_back(-event.rows)
        elif event.part == NODE:
            view.inspector.select(view.inspector.cursor + event.rows)
        elif event.part == COSTS:
            self.impact.scroll(1 if event.rows > 0 else -1, self._table_room)
        elif event.part == CELL_REPORT:
            view.scrolled += event.rows
        elif event.part == STORY and not view.telling and view.staging is None:
            self._scroll_story(steps_back=-1 if event.rows > 0 else 1)
        elif event.part == STORY:
            view.rows_read += event.rows
        elif event.part == CHARTS:
            view.focus = event.part
            view.line = None
            view.scrolled += event.rows
        self._voice.paint()

    def _scroll_story(self, steps_back: int) -> None:
        """Scroll the story by moving its selection. It has the focus until it is scrolled past its latest sentence."""
        view = self.viewpoint
        if view.focus != STORY:
            if steps_back > 0:
                self._focus(STORY)
        elif steps_back < 0 and view.line == next(lines_of(self._controls.run, view.watched), None):
            self._focus(self._focus_order()[0])
        else:
            self._move_story_selection(steps_back)

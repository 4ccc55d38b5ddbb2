"""The main screen's view, which assembles the dashboard and paints its frames.

The dashboard consists of *parts*, each a widget: the header, the nodes, a *tile* with the picture of each service, the
pane with its tabs, the last action, the prompt, the charts, the event log, and the *inspector* for one machine.

`MainScreen` calls `DashboardView.show` for each frame. The view copies the user's selection into the `Viewpoint`, lets
the `Camera` take a `Picture` of the run from there, and repaints the parts that the `Arrangement` has placed. Keys and
clicks go to the view's `controllers`, which change the viewpoint or the selection and then request a new frame with
`Voice.paint`. They thus refer to the layout of the last frame.
"""

from __future__ import annotations

from dataclasses import replace
from functools import cached_property
from time import perf_counter
from typing import NamedTuple

from playground.model import LogLine, Sort
from tui.control.controls import Controls
from tui.control.view import About
from tui.dashboard import layout
from tui.dashboard.board import Board, service_in
from tui.dashboard.layout import CLIENTS, COSTS, EVENTS, NODE, PANE, PROMPT, STORY, TILE
from tui.dashboard.picture import Picture
from tui.views.arrangement import Arrangement
from tui.views.camera import Camera
from tui.views.guidance import ABOUTS, TILES, TIME
from tui.views.impact import ImpactBrowser
from tui.views.mouse import Mouse
from tui.views.navigation import ALL_TILES, Navigation
from tui.views.part_keys import PartKeys
from tui.views.tile_choice import TileChoice
from tui.widgets.parts import Parts

MESSAGE_SECONDS = 8.0
"""Real seconds for which a status message stays visible. It stays longer if the run is paused and has not changed."""

_STILL_WHILE_CALM = frozenset((layout.MACHINES, layout.LAST_ACTION, layout.TABS, PROMPT, STORY))
"""The parts that change only with a key or with news."""


class _MessageStamp(NamedTuple):
    """Identifies a status message, and records when it appeared."""

    number: int
    real_time: float
    run_position: tuple[int, int]
    """The run's virtual time and its number of interventions."""


class DashboardView:
    """The view of a run as a dashboard."""

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._last_message = _MessageStamp(number=0, real_time=0.0, run_position=(0, 0))

        self.viewpoint = view = controls.viewpoint
        scenario = controls.run.branches.scenario
        view.focus = TILES
        if scenario is not None:
            from tui.dashboard.about import description_of  # Only scenarios need it.

            view.description = description_of(scenario)
        view.is_page_up_taken = any("pageup" in key.keys.split(",") for key in controls.keys)

        self.camera = Camera(controls)
        self.tile_choice = TileChoice(controls)
        self.arrangement = Arrangement(controls, self.camera, self.tile_choice)
        self.parts = self.arrangement.parts
        self.navigation = Navigation(controls, self.arrangement, self.tile_choice)
        self.events = self.navigation.events
        self.inspector = self.navigation.inspector
        self.impact = ImpactBrowser(self._selection, view)
        self.keys = PartKeys(controls, self.camera, self.arrangement, self.navigation, self.impact)
        self.mouse = Mouse(controls, self.navigation, self.keys)
        self.controllers: tuple[object, ...] = (
            self.navigation,
            self.keys,
            self.mouse,
            self.tile_choice,
            self.inspector,
        )

    @cached_property
    def widget(self) -> Parts:
        """The container of the widgets. It is created at its first use, so that a lesson can add its own before."""
        return Parts(self.arrangement.widgets, self.arrangement.arrange, self.keys.press)

    def take_focus(self) -> None:
        """Give Textual's focus to the header, the only part that is always visible."""
        self._controls.screen.set_focus(self.parts[layout.HEADER])

    def show_tiles(self) -> None:
        """Leave the zoom, and show all tiles."""
        self.navigation.zoom(ALL_TILES)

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
        name = view.focus
        if view.focus in (TILES, TIME):
            name = layout.tile_id(view.tiles.index(view.service))
        elif view.focus == STORY:
            name = PANE if view.line is None else self.arrangement.story_part
        return str(getattr(self.arrangement.widgets[name], "plain", ""))

    def picked_event(self) -> LogLine | None:
        """Return the event that is selected in the story or the event log, for `why` to explain; None if none is."""
        line = self.viewpoint.line
        if line is None:
            return self.events.picked if self.viewpoint.focus == EVENTS else None
        node = line.nodes[0] if line.nodes else ""
        return LogLine(0, line.at, Sort.NOTE, node, line.text, service=line.service)

    # ------------------------------------------------------------ showing

    def show(self, everything: bool) -> None:
        """Paint a frame. Unless `everything` is set, repaint only the parts that move."""
        if not everything:
            is_moving = any(map(self._moves, self.arrangement.placed))
            if not (is_moving and self._controls.screen.is_active):
                return

        now = perf_counter()
        self._update_viewpoint(now)
        self.camera.take(now)
        for name in self.arrangement.placed:
            if name in self.parts and (everything or self._moves(name)):
                self.parts[name].repaint()

    def _moves(self, part: str) -> bool:
        """Return whether a part is repainted between two full repaints.

        Usually that holds for a tile that is enlarged or animated. A calm dashboard has so few pictures that each must
        show all that may have changed.
        """
        run = self._controls.run
        view = self.viewpoint
        if run.is_calm and not view.zoom:
            content = view.telling if part == PANE else part
            return content not in _STILL_WHILE_CALM
        service = service_in(part, view)
        if not service or view.zoom not in (ALL_TILES, TILE):
            return False
        return view.zoom == TILE or run.needs_every_frame(service)

    def show_message(self) -> None:
        """Repaint only the status message, when nothing else has changed."""
        self._update_message(perf_counter())
        self._arrange()  # A message can need rows of its own.
        for name in (STORY, PANE, PROMPT):
            self.parts[name].repaint()

    def still(self) -> Picture:
        """Update the viewpoint and the layout, and return a picture of the present with all animations finished."""
        self._update_viewpoint(perf_counter())
        return Board().take(self._controls.run, self.viewpoint)

    def _update_viewpoint(self, now: float) -> None:
        """Bring the viewpoint and the layout up to date with the run and the selection. `now` is in real seconds."""
        view = self.viewpoint
        selection = self._selection
        run = self._controls.run

        self.navigation.zoom_for_following()
        self._controls.touring.aim(view)  # The tour may select another service, so this precedes the layout.
        if not view.is_lesson:  # A lesson's page chooses what to hide.
            view.hidden = run.log.displays[selection.service].lecture.hidden if view.is_lecture else frozenset()
        self._update_message(now)
        view.clicked_cell = selection.cell
        self._update_details(now)
        self._arrange()
        run.watched = view.watched  # The automatic pace slows down only for the services on the screen.

        shown_run = self.camera.run
        session = shown_run.session
        view.node = selection.node if selection.node in session.world.names else session.spec.nodes[0]
        view.link = selection.link
        view.is_tile_chosen = selection.is_tile_chosen
        view.everything = selection.everything
        view.chosen = selection.items(shown_run, view.client_panel.keys_sent.values())
        view.pace = run.pace_words()

        if EVENTS in self.arrangement.placed:
            self.events.update(shown_run, view.hidden)
        if NODE in self.arrangement.placed:
            self.inspector.update(shown_run)

        if view.is_presenting:
            view.pace = f"presenting, {view.pace}"
        if len(run.branches.all) > 1:
            view.pace = f"branch {run.branches.current.name}, {view.pace}"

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

    def _arrange(self) -> None:
        """Place the parts, and let Textual lay them out again if any has moved."""
        old_regions = self.arrangement.placed
        if self.arrangement.arrange(self.widget.size) != old_regions:
            self.widget.rearrange()

    def _update_details(self, now: float) -> None:
        """Update the box above the pane. If the selected cell or its table is gone, return the focus to the tiles."""
        view = self.viewpoint
        width = self.widget.size.width
        if PANE in self.arrangement.placed:
            width = self.arrangement.placed[PANE].width

        if view.focus == COSTS:
            if self.arrangement.offers_impact and self.impact.update_report(self.camera.current(), width, now):
                return
            view.focus = self.navigation.main_part
            view.actions_back = 0
        view.cell_report = ()
        if view.focus == STORY and view.telling == CLIENTS and view.line is None:
            from tui.dashboard.client_panel import request_details  # The first screen does not draw the panel.

            view.cell_report = request_details(self.camera.current(), width, self.arrangement.tab_rows)

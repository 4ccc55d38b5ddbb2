"""The view of the main screen: which parts it shows, what is enlarged, what has the focus, and its keys and clicks."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import cached_property
from time import perf_counter
from typing import TYPE_CHECKING

from textual.actions import SkipAction
from textual.geometry import Region, Size
from textual.widget import Widget

from playground.session.events.log_line import LogLine, Sort
from tui.control.controls import Controls
from tui.control.view import About
from tui.dashboard import layout
from tui.dashboard.about import description_of
from tui.dashboard.board import PAINTERS, Board, paint_part, service_in
from tui.dashboard.layout import CHARTS, EVENTS, NODE, OPENING, RESULT, STORY, TILE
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
from tui.views.inspector import Inspector
from tui.widgets.part import Part, PartClicked, PartScrolled
from tui.widgets.parts import MOVES, Parts

if TYPE_CHECKING:
    from tui.widgets.typing_line import FilterLine

MESSAGE_SECONDS = 8.0

FAR = 1_000
"""More rows than a part has."""


class DashboardView:
    """Keeps the viewpoint, and repaints the parts.

    Its `action_` and `on_` methods come before those of the controllers.

    A lesson adds its text to `widgets`, and wraps `place` to make room for it.
    """

    def __init__(self, controls: Controls) -> None:
        self._controls = controls
        self._selection = controls.selection
        self._voice = controls.voice
        run = controls.run
        glyphs = SETS[controls.config.glyphs]
        self._services = tuple(service.name for service in run.session.spec.services)
        self.wanted: tuple[str, ...] = ()
        """The tiles that the user has chosen; empty for as many as look good."""
        scenario = run.branches.scenario
        description = description_of(scenario) if scenario is not None else ""
        self.viewpoint = Viewpoint(
            (), focus=TILES, title=controls.heading, description=description, keys=controls.key_names
        )
        self.past: LiveRun | None = None
        """A stand-in that is drawn in place of the run."""
        self.place: Callable[[int, int, Viewpoint], dict[str, Region]] = regions
        self._before = ""
        """The zoom to which the charts and the event log lead back."""
        self._with_tile = self._selection.service
        """The last selected service that did not have to take another's tile."""
        self._following: Following | None = None
        self._unfollowed = ""
        """The zoom from before a request was followed."""
        self._board = Board()
        self._picture: Picture | None = None
        self._placed: dict[str, Region] = {}
        self._said = (0, 0.0, (0, 0))
        """The number of the status line's latest message, and when it came."""
        names = (*PAINTERS, *map(layout.tile_id, range(len(self._services))))
        self.parts = {name: Part(name, self._paint, glyphs) for name in names}
        self.widgets: dict[str, Widget] = dict(self.parts)
        self.events = EventBrowser(controls, self.viewpoint.events, self.parts[EVENTS])
        self.inspector = Inspector(controls, self.viewpoint, self.zoom)
        controls.shared.insert(0, self.inspector)

    @cached_property
    def widget(self) -> Parts:
        """The container of `widgets`."""
        return Parts(self.widgets, self._regions, self._move)

    def take_focus(self) -> None:
        """The header has Textual's focus, because it is the one part that is always in sight."""
        self._controls.screen.set_focus(self.parts[layout.HEADER])

    def about(self) -> About:
        """A scenario's description may be cut short on the screen, so help has all of it."""
        view = self.viewpoint
        about = ABOUTS.get(view.focus, ABOUTS[TILES])
        if view.focus == TILES and view.zoom == TILE:
            run = self._controls.run
            return About(TILES, run.monitor.title(view.service), run.log.displays[view.service].help)
        return replace(about, text=view.description or about.text) if view.focus == TILES else about

    def text(self) -> str:
        """The part with the focus, for the clipboard."""
        view = self.viewpoint
        if view.focus == EVENTS:
            return self.events.text()
        name = layout.tile_id(view.tiles.index(view.service)) if view.focus in (TILES, TIME) else view.focus
        return str(getattr(self.widgets[name], "plain", ""))

    def picked_event(self) -> LogLine | None:
        """The event that `why` explains, if one is selected."""
        line = self.viewpoint.line
        if line is None:
            return self.events.picked if self.viewpoint.focus == EVENTS else None
        return LogLine(0, line.at, Sort.NOTE, "".join(line.nodes[:1]), line.text, service=line.service)

    # ------------------------------------------------------------ showing

    def show(self, everything: bool) -> None:
        """Between whole frames, only an enlarged tile and tiles in which something moves are painted."""
        run = self._controls.run
        view = self.viewpoint
        now = perf_counter()
        lively = [name for name in view.tiles if view.zoom or run.is_lively(name)]
        if not everything and not (lively and view.zoom in ("", TILE) and self._controls.screen.is_active):
            return
        self._aim(now)
        self._picture = self._board.film(self.past or run, view, now)
        for name in self._placed:
            if name in self.parts and (everything or service_in(name, view) in lively):
                self.parts[name].repaint()

    def show_message(self) -> None:
        """Only the message has changed."""
        self._take_message(perf_counter())
        if self.viewpoint.staging is not None:  # A scene has rows for a message only while there is one.
            self.widget.rearrange()
        self.parts[STORY].repaint()

    def still(self) -> Picture:
        """A picture of the present moment."""
        self._aim(perf_counter())
        return Board().take(self._controls.run, self.viewpoint)

    def _aim(self, now: float) -> None:
        view = self.viewpoint
        selection = self._selection
        run = self._controls.run
        placed = self._placed
        if run.following is not self._following and (run.following is None or run.following.shown):
            self._zoom_for(run.following)
        self._controls.touring.aim(view)
        self._take_message(now)
        if self._regions(self.widget.size) != placed:
            self.widget.rearrange()
        run.watched = view.watched
        shown = self.past or run
        view.node = selection.node if selection.node in shown.session.world.names else shown.session.spec.nodes[0]
        view.link = selection.link
        view.clicked_cell = selection.cell
        view.is_tile_chosen = selection.is_tile_chosen
        view.everything = selection.everything
        view.chosen = selection.items(shown)
        view.pace = run.pace_words()
        if EVENTS in self._placed:
            self.events.update(shown, view.hidden)
        if NODE in self._placed:
            self.inspector.update(shown)
        if self._controls.presenting.is_on:
            view.pace = f"presenting, {view.pace}"
        if len(run.branches.all) > 1:
            view.pace = f"branch {run.branches.current.name}, {view.pace}"

    def _zoom_for(self, following: Following | None) -> None:
        """A followed request gets its service's tile enlarged. Afterwards the zoom is as before."""
        view = self.viewpoint
        if following is None:
            view.zoom = self._unfollowed if view.zoom == TILE else view.zoom
        elif self._following is None or view.zoom != TILE:
            self._unfollowed = view.zoom if self._following is None else self._unfollowed
            view.zoom = TILE
            view.focus = TILES
            view.line = None
            view.is_full = False
        self._following = following

    def _take_message(self, now: float) -> None:
        view = self.viewpoint
        status = self._controls.status
        run = self._controls.run
        moment = run.now, len(run.session.interventions)
        if status.times_said != self._said[0]:
            self._said = status.times_said, now, moment
        is_old = now - self._said[1] > MESSAGE_SECONDS and not (run.standing and moment == self._said[2])
        view.message = "" if is_old else status.plain
        view.is_refusal = status.is_warning

    def _tiles(self, size: Size) -> tuple[str, ...]:
        """The selected service always has a tile: it takes the last place if it has none."""
        most = layout.most_tiles(*size) if self.wanted else self._usual_count(size)
        tiles = (self.wanted or self._usual())[:most]
        selected = self._selection.service
        if selected not in tiles:
            return (*tiles[: most - 1], selected)
        self._with_tile = selected
        return tiles

    def _usual_count(self, size: Size) -> int:
        return layout.usual_tiles(*size, is_scenario=bool(self.viewpoint.description))

    def _usual(self) -> tuple[str, ...]:
        """The services, first those that real clients have used."""
        session = self._controls.run.session
        used = [name for name in self._services if any(gateway.was_used() for gateway in gateways_of(session, name))]
        return tuple(dict.fromkeys((*used, *self._services)))

    def _regions(self, size: Size) -> dict[str, Region]:
        view = self.viewpoint
        size = size if size.area else self._controls.screen.app.size
        view.tiles = self._tiles(size)
        view.service = self._selection.service
        view.is_upright = size.width < layout.UPRIGHT
        told = view.telling
        choose_telling(view, self.past or self._controls.run, size.width, size.height)
        if view.telling != told:
            view.rows_read = 0
        self._placed = self.place(size.width, size.height, view)
        return self._placed

    def _paint(self, name: str, size: Size, look: Look) -> Canvas | None:
        """Textual also asks between frames, such as after a resize."""
        picture = self._picture
        if picture is None or picture.run is not (self.past or self._controls.run):
            return None
        if picture.is_outdated:
            picture = self._picture = self._board.film(picture.run, self.viewpoint, perf_counter())
        return paint_part(name, picture, size, look)

    # ------------------------------------------------------------ zoom and focus

    def zoom(self, part: str, focus: str = "") -> None:
        """Enlarge `TILE` or a part, or with an empty name show all tiles. The focus goes there, unless one is given."""
        view = self.viewpoint
        view.zoom = part
        view.is_full = False
        self._focus(focus or (part if part in (EVENTS, CHARTS) else TILES))

    def action_zoom(self) -> None:
        """Look closer at what was selected last: a sentence, a row of the inspector, a machine or a tile.

        What is enlarged already gets the whole screen.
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
            self._focus(self._foci()[0] if view.focus in (STORY, TIME) else view.focus)
        else:
            self.zoom(TILE)

    @property
    def zoom_subject(self) -> str:
        """The machine or service that `action_zoom` would show; empty if it would do something else."""
        view = self.viewpoint
        selection = self._selection
        if view.focus != TILES or view.is_full:
            return ""
        return selection.node if selection.is_on_node else "" if view.zoom else view.service

    def action_out(self) -> None:
        """Give up one thing: the whole screen, the focus, the zoom, the selected item or link, a tile that has taken
        another's place, the presenter's mode, or the tour.
        """
        view = self.viewpoint
        selection = self._selection
        if view.is_full:
            view.is_full = False
        elif self.inspector.held is not None:
            self.inspector.action_inspect()
        elif view.focus != self._foci()[0]:
            self._focus(self._foci()[0])
        elif view.zoom:
            self.zoom("" if view.zoom == TILE else self._before)
        elif selection.chosen.pop(selection.service, "") or selection.link:
            selection.link = None
        elif selection.service != self._with_tile:
            selection.look_at(self._with_tile)
        elif self._controls.presenting.is_on:
            self._controls.presenting.action_present()
        else:
            self._controls.touring.leave()
        self._voice.paint()

    def action_overview(self) -> None:
        """Show the charts of all services, or go back."""
        self._toggle(CHARTS)

    def action_events(self) -> None:
        """Show the event log, or go back."""
        self._toggle(EVENTS)

    def _toggle(self, part: str) -> None:
        zoom = self.viewpoint.zoom
        if zoom not in (CHARTS, EVENTS):
            self._before = zoom
        self.zoom(self._before if zoom == part else part)

    def action_filter(self) -> None:
        """Show the event log, and open its filter."""
        if EVENTS not in self._placed:
            self._toggle(EVENTS)
        self.events.open_filter()

    def on_filter_line_narrowed(self, event: FilterLine.Narrowed) -> None:
        """The filter applies with every letter. An empty one shows everything."""
        self._selection.filter = event.text
        self._controls.screen.set_class(not event.left, "filtering")
        if event.left:
            self.take_focus()
        self._voice.paint()

    def _foci(self) -> tuple[str, ...]:
        """Where the focus can be, in order. The inspector comes into sight when it gets the focus."""
        view = self.viewpoint
        first = view.zoom if view.zoom in (EVENTS, CHARTS) else TILES
        below = () if view.is_full else (STORY, TIME)
        events = (EVENTS,) if EVENTS in self._placed and first != EVENTS else ()
        others = (name for name in self.widgets if name not in self.parts)
        return (first, *below, *events, *others, *((NODE,) if view.zoom else ()))

    def action_next_pane(self) -> None:
        """Move the focus from the tiles to what happened, and on."""
        self._focus_by(1)

    def action_previous_pane(self) -> None:
        """Move the focus the other way."""
        self._focus_by(-1)

    def _focus_by(self, distance: int) -> None:
        foci = self._foci()
        focus = self.viewpoint.focus
        self._focus(foci[((foci.index(focus) if focus in foci else 0) + distance) % len(foci)])

    def _focus(self, focus: str) -> None:
        view = self.viewpoint
        view.focus = focus
        view.scrolled = 0
        view.line = next(lines_of(self._controls.run, view.watched), None) if focus == STORY else None
        self.events.follow()
        if focus != NODE:
            self.inspector.release()
        self._voice.paint()

    # ------------------------------------------------------------ keys within a part

    def _move(self, key: str) -> bool:
        """See `Parts`."""
        view = self.viewpoint
        if view.focus == NODE:
            return self.inspector.press(key)
        if key not in MOVES:
            return False
        if view.focus == EVENTS:
            self.events.move(key)
        elif view.focus == CHARTS and key not in ("up", "down"):
            view.scrolled += self._rows_moved(CHARTS, key)
        elif view.telling in (OPENING, RESULT) and key not in ("up", "down"):
            view.rows_read += self._rows_moved(STORY, key)
        elif view.focus == TILES and view.zoom == TILE and key in ("up", "down"):
            return self._next_item(view.service, -1 if key == "up" else 1)
        else:
            return False
        self._voice.paint()
        return True

    def _rows_moved(self, part: str, key: str) -> int:
        page = max(1, self.parts[part].size.height - 3)
        return {"pageup": -page, "pagedown": page, "home": -FAR, "end": FAR}[key]

    def action_select_next(self) -> None:
        """In what happened, select the next sentence."""
        self._move_line(-1)

    def action_select_previous(self) -> None:
        """In what happened, select the sentence before."""
        self._move_line(1)

    def _move_line(self, back: int) -> None:
        if self.viewpoint.focus != STORY:
            raise SkipAction
        view = self.viewpoint
        lines = list(lines_of(self._controls.run, self.viewpoint.watched))
        if lines:
            place = lines.index(view.line) + back if view.line in lines else 0
            view.line = lines[max(0, min(len(lines) - 1, place))]
        self._voice.paint()

    def action_back(self) -> None:
        """On the timeline, go to the previous event."""
        if self.viewpoint.focus != TIME:
            raise SkipAction
        self._voice.attempt(self._controls.travel.go_to_mark_before)

    def action_forth(self) -> None:
        """On the timeline, go to the next event."""
        if self.viewpoint.focus != TIME:
            raise SkipAction
        self._voice.attempt(self._controls.travel.go_forth)

    def action_next_item(self) -> None:
        """Select the next item, such as a key, of the selected tile, or else of the first that has any."""
        view = self.viewpoint
        if not any(self._next_item(service, 1) for service in (view.service, *view.tiles)):
            self._voice.warn("No tiles have selectable keys.")

    def _next_item(self, service: str, distance: int) -> bool:
        """Returns False if the service's tile is out of sight, or has no items."""
        name = layout.tile_id(self.viewpoint.tiles.index(service))
        marks = self.parts[name].marks if name in self._placed else Marks()
        drawn = {target.value for target in marks.targets if target.kind == "item"}
        items = marks.items or sorted(drawn, key=lambda item: (len(item), item))
        if items:
            before = self._selection.chosen.get(service, "")
            item = items[(items.index(before) + distance) % len(items) if before in items else 0]
            run = self._controls.run
            self._voice.say(f"Selected {ShortNames(run, service).in_text(item)} of {run.monitor.title(service)}.")
            self._choose(service, item)
        return bool(items)

    def _choose(self, service: str, item: str) -> None:
        self._selection.look_at(service)
        self._selection.choose(item, self.past or self._controls.run)
        self._voice.paint()

    def action_choose_tiles(self) -> None:
        """Open a menu in which each service's digit shows or hides its tile."""
        choices = tuple(
            Choice(str(place), f"{'Hide' if name in self.viewpoint.tiles else 'Show'} {name}", name)
            for place, name in enumerate(self._services[:9], 1)
        )
        self._controls.menus.open("tiles", (*choices, Choice("u", "Restore the default tiles", "")), self._toggle_tile)

    def _toggle_tile(self, choice: Choice) -> None:
        shown = self.viewpoint.tiles
        name = choice.command
        size = self.widget.size
        if name in shown:
            self.wanted = tuple(tile for tile in shown if tile != name) or shown
        else:
            self.wanted = (*shown[: layout.most_tiles(size.width, size.height) - 1], name) if name else ()
        if self._selection.service not in (self.wanted or self._usual()[: self._usual_count(size)]):
            self._selection.look_at((self.wanted or self._usual())[0])
        self.zoom("")

    # ------------------------------------------------------------ the mouse

    def on_part_clicked(self, event: PartClicked) -> None:
        """A click selects what is under it, and a double click acts like Enter."""
        view = self.viewpoint
        service = event.service
        selection = self._selection
        kind = event.target.kind if event.target is not None else ""
        if kind != "key" and view.focus != NODE:
            view.focus = event.part if event.part == EVENTS else self._foci()[0]
            view.line = None
        if kind != "key" and (service or kind == "service"):
            selection.pick_tile(service or selection.service)
        # After the first click of two has healed a link, the line of another may have taken its place.
        if event.target is not None and kind == "cell":
            at, _, name = event.target.value.partition(" ")
            selection.pick_cell(int(at), name)
        elif event.target is not None and not (event.is_double and kind == "broken link"):
            self._pick(event.target, service, event.x)
        is_zoomable = kind in ("node", "line") or (service and not view.zoom)
        if event.is_double and is_zoomable and view.focus != NODE:
            self.action_zoom()
        self._voice.paint()

    def _pick(self, target: Target, service: str, x: int) -> None:
        controls = self._controls
        view = self.viewpoint
        value = target.value
        match target.kind:
            case "node" | "clients":
                self._selection.select(value)
            case "service":
                self._selection.look_at(value)
            case "item":
                self._choose(service, "" if self._selection.chosen.get(service) == value else value)
            case "link":
                controls.faults.open_link(*value.split())
            case "broken link":
                controls.playback.act(f"heal {value}")
            case "message":
                self.inspector.open_message(int(value))
            case "key":
                self._press(value)
            case "row":
                view.inspector.select(int(value))
                self.inspector.open_row()
            case "event":
                self.events.select(int(value))
            case "line":
                lines = lines_of(controls.run, view.watched)
                view.focus = STORY
                view.line = next((line for line in lines if f"{line.at} {line.text}" == value), None)
            case "instant":
                at = min(controls.run.end, int(value) * (x - target.x) // target.width)
                self._voice.attempt(lambda: controls.travel.go_to_moment(at))

    def _press(self, shown: str) -> None:
        """Press the key that a hint names."""
        actions = {name: action for action, name in self._controls.key_names.items()}
        if action := actions.get(shown) or actions.get(shown.lower()):
            self._controls.press(action)
        elif shown.endswith("PgDn"):
            self._move("pagedown")
        elif shown == "PgUp":
            self._move("pageup")

    def on_part_scrolled(self, event: PartScrolled) -> None:
        """The wheel scrolls the event log, the charts, the inspector, and a scenario's description and result."""
        view = self.viewpoint
        if event.part == EVENTS:
            self.events.scroll_back(-event.rows)
        elif event.part == NODE:
            view.inspector.select(view.inspector.cursor + event.rows)
        elif event.part == STORY:
            view.rows_read += event.rows
        elif event.part == CHARTS:
            view.focus = event.part
            view.line = None
            view.scrolled = view.scrolled + event.rows
        self._voice.paint()

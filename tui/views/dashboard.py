"""The dashboard as a view of the main screen: which tiles it shows, what has the focus, and its keys and clicks."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from time import perf_counter

from textual.actions import SkipAction
from textual.geometry import Region, Size
from textual.widget import Widget

from playground.session.events.happening import Happening, Sort
from playground.session.recording import Intervention
from tui.control.controls import Controls
from tui.control.views import DETAIL, About, View
from tui.dashboard import layout
from tui.dashboard.board import PAINTERS, Board, paint_part, service_in
from tui.dashboard.narrative import lines_of
from tui.dashboard.picture import Picture, Viewpoint, gateways_of
from tui.dashboard.widgets import Part, PartClicked, Parts
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import SETS
from tui.drawing.style import Look
from tui.input.actions import takes_consumers
from tui.input.key_commands import Choice, kill_or_restart
from tui.input.keys import Key

TILES, STORY, TIME = "tiles", "story", "time"

ABOUT = About(
    TILES, "dashboard",
    "Each tile is one system, and all of them run on the machines in the strip above. Select a machine with its digit, "
    "break something, and watch how each system reacts. Enter zooms into the tile with the thick border.",
)  # fmt: skip

FOOTER = (
    ("select_node(1)", 3, "Select"), ("kill", 1, "Kill"), ("partition", 1, "Partition"), ("heal", 1, "Heal"),
    ("grow", 1, "Add node"), ("add_consumer", 1, "Add consumer"), ("more_load", 7, "Load"), ("zoom", 4, "Zoom"),
    ("service", 6, "Next tile"), ("choose_tiles", 8, "Tiles"), ("pause", 2, "Pause"), ("faster", 9, "Faster"),
    ("slower", 9, "Slower"), ("automatic_pace", 5, "Auto pace"), ("jump_back", 7, "Back"), ("console", 8, "Console"),
    ("library", 10, "Library"), ("tutor", 11, "Tour"), ("help", 1, "Help"), ("leave", 1, "Quit"),
)  # fmt: skip
"""Actions in the order of the footer, each with its rank and label."""

ECHOES = 5
"""A message that only repeats one of so many latest commands is left out, because the story tells of the command."""

MESSAGE_SECONDS = 8.0


class DashboardView(View):
    """`description` is that of the scenario that plays."""

    pane = TILES
    has_header = True

    def __init__(self, controls: Controls) -> None:
        self._controls, self._selection, self._voice = controls, controls.selection, controls.voice
        run, glyphs = controls.run, SETS[controls.config.glyphs]
        self._services = tuple(each.name for each in run.session.spec.services)
        self._wanted: tuple[str, ...] = ()
        """The tiles that the user has chosen; empty for as many as look good."""
        scenario = run.branches.scenario
        description = " ".join((scenario.story or scenario.title).split()) if scenario is not None else ""
        self.viewpoint = Viewpoint((), title=controls.camera.heading, description=description, keys=controls.key_names)
        self._board = Board()
        self._picture: Picture | None = None
        self._said = (0, 0.0)
        """The number of the status line's latest message, and when it came."""
        names = (*PAINTERS, *map(layout.tile_id, range(len(self._services))))
        self.parts = {name: Part(name, self._paint, glyphs) for name in names}
        self._container = Parts(tuple(self.parts.values()), self._regions)
        self._footer = _footer(controls.keys)

    def build(self) -> Iterable[Widget]:
        yield self._container

    def enter(self) -> None:
        self._controls.screen.set_focus(self.parts[layout.HEADER])
        self._controls.screen.call_after_refresh(self._voice.paint)

    def leave(self) -> None:
        self._controls.run.watched = (self._selection.service,)

    def about(self) -> About:
        """A scenario's description may be cut short on the screen, so help has all of it."""
        return replace(ABOUT, text=self.viewpoint.description or ABOUT.text)

    def footer(self, keys: tuple[Key, ...]) -> tuple[Key, ...]:
        return self._footer

    def labels(self, usual: dict[str, str]) -> dict[str, str]:
        run = self._controls.run
        hidden = {
            "add_consumer": not takes_consumers(run.session),
            "automatic_pace": run.pace.automatic,
            "choose_tiles": len(self._services) < 2,
        }
        return usual | {action: "" for action, is_hidden in hidden.items() if is_hidden}

    def picked_event(self) -> Happening | None:
        line = self.viewpoint.line
        if line is None:
            return None
        return Happening(0, line.at, Sort.NOTE, "".join(line.nodes[:1]), line.text, service=line.service)

    # ------------------------------------------------------------ showing

    def show(self, everything: bool) -> None:
        """Between whole frames only tiles in which something is going on are painted."""
        run, view, now = self._controls.run, self.viewpoint, perf_counter()
        lively = [name for name in view.tiles if run.monitor.services[name].latest.episode]
        if not everything and not (lively and self._controls.screen.is_active):
            return
        self._aim(now)
        self._picture = self._board.film(run, view, now)
        for name, part in self.parts.items():
            if everything or name == layout.HEADER or service_in(name, view) in lively:
                part.repaint()

    def show_message(self) -> None:
        self._aim(perf_counter())
        self.parts[layout.STORY].repaint()

    def _aim(self, now: float) -> None:
        controls, view, run = self._controls, self.viewpoint, self._controls.run
        tiles = self._tiles(self._container.size)
        if tiles != view.tiles:
            view.tiles = tiles
            self._container.rearrange()
        run.watched = view.tiles
        selection = self._selection
        view.node, view.service, view.everything = selection.node, selection.service, selection.everything
        view.chosen, view.focus, view.pace = self._selection.items(run), self.pane, run.pace_words()
        if len(run.branches.all) > 1:
            view.pace = f"branch {run.branches.current.name}, {view.pace}"
        status = controls.status
        if status.times_said != self._said[0]:
            self._said = status.times_said, now
        said = "" if status.is_warning else status.plain.removesuffix(": ok")
        is_echo = any(_repeats(said, each) for each in run.session.interventions[-ECHOES:])
        is_old = now - self._said[1] > MESSAGE_SECONDS and not run.standing
        view.message, view.is_refusal = "" if is_echo or is_old else status.plain, status.is_warning

    def _tiles(self, size: Size) -> tuple[str, ...]:
        """The selected service always has a tile: it takes the last place if it has none."""
        size = size if size.area else self._controls.screen.app.size
        most = (layout.most_tiles if self._wanted else layout.usual_tiles)(size.width, size.height)
        tiles, selected = (self._wanted or self._usual())[:most], self._selection.service
        return tiles if selected in tiles else (*tiles[: most - 1], selected)

    def _usual(self) -> tuple[str, ...]:
        """The services, first those that real clients have used."""
        session = self._controls.run.session
        used = [name for name in self._services if any(each.was_used() for each in gateways_of(session, name))]
        return tuple(dict.fromkeys((*used, *self._services)))

    def _regions(self, size: Size) -> dict[str, Region]:
        view = self.viewpoint
        view.tiles = self._tiles(size)
        return layout.arrange(size.width, size.height, len(view.tiles), len(view.description))

    def _paint(self, name: str, size: Size, look: Look) -> Canvas | None:
        picture = self._picture
        is_current = picture is not None and picture.run is self._controls.run
        return paint_part(name, picture, size, look) if picture is not None and is_current else None

    # ------------------------------------------------------------ keys

    def action_kill(self) -> None:
        """The tiles say what it means, so the status line need not."""
        self._controls.playback.act(kill_or_restart(self._controls.run.session.world, self._selection.node))

    def action_zoom(self) -> None:
        """Go to the selected sentence, or else zoom into the selected tile."""
        if (line := self.viewpoint.line) is None:
            self._controls.views.show(DETAIL)
            return
        names = self._controls.run.session.world.names
        self._selection.node = next((name for name in line.nodes if name in names), self._selection.node)
        self._voice.attempt(lambda: self._voice.say(self._controls.travel.go_to_moment(line.at)))

    def action_out(self) -> None:
        """Give up one thing: the focus, the selected key, or the tour."""
        if self.pane != TILES:
            self._focus(TILES)
        elif not self._selection.chosen.pop(self._selection.service, ""):
            self._controls.touring.end()
        self._voice.paint()

    def action_next_pane(self) -> None:
        """Move the focus from the tiles to what happened, and on to the timeline."""
        self._focus({TILES: STORY, STORY: TIME, TIME: TILES}[self.pane])

    def action_previous_pane(self) -> None:
        """Move the focus the other way."""
        self._focus({TILES: TIME, STORY: TILES, TIME: STORY}[self.pane])

    def _focus(self, pane: str) -> None:
        self.pane = pane
        self.viewpoint.line = next(lines_of(self._controls.run, self.viewpoint.tiles), None) if pane == STORY else None
        self._voice.paint()

    def action_select_next(self) -> None:
        """In what happened, select the next sentence."""
        self._move_line(-1)

    def action_select_previous(self) -> None:
        """In what happened, select the sentence before."""
        self._move_line(1)

    def _move_line(self, back: int) -> None:
        if self.pane != STORY:
            raise SkipAction
        view, lines = self.viewpoint, list(lines_of(self._controls.run, self.viewpoint.tiles))
        if lines:
            place = lines.index(view.line) + back if view.line in lines else 0
            view.line = lines[max(0, min(len(lines) - 1, place))]
        self._voice.paint()

    def action_back(self) -> None:
        """On the timeline, go to the previous event."""
        if self.pane != TIME:
            raise SkipAction
        self._voice.attempt(self._controls.travel.go_to_mark_before)

    def action_forth(self) -> None:
        """On the timeline, go to the next event."""
        if self.pane != TIME:
            raise SkipAction
        self._voice.attempt(self._controls.travel.go_forth)

    def action_everything(self) -> None:
        """Show or hide what the tiles leave out, such as internal topics."""
        self._selection.everything = not self._selection.everything
        self._voice.say(f"The tiles now {'show' if self._selection.everything else 'hide'} internal state.")
        self._voice.paint()

    def action_next_item(self) -> None:
        """Select the next item, such as a key, of the first tile that has any."""
        for name, part in self.parts.items():
            found = {each.value for each in part.marks.targets if each.kind == "item"}
            if items := sorted(found, key=lambda item: (len(item), item)):
                service = service_in(name, self.viewpoint)
                before = self._selection.chosen.get(service, "")
                self._choose(service, items[(items.index(before) + 1) % len(items) if before in items else 0])
                return
        self._voice.warn("No tile shows keys that could be selected.")
        self._voice.paint()

    def _choose(self, service: str, item: str) -> None:
        self._selection.look_at(service)
        self._selection.choose(item, self._controls.run)
        self._voice.paint()

    def action_choose_tiles(self) -> None:
        """Open a menu in which each service's digit shows or hides its tile."""
        choices = tuple(
            Choice(str(place), f"{'Hide' if name in self.viewpoint.tiles else 'Show'} {name}", name)
            for place, name in enumerate(self._services[:9], 1)
        )
        self._controls.menus.open("tiles", (*choices, Choice("u", "The usual tiles", "")), self._toggle_tile)

    def _toggle_tile(self, choice: Choice) -> None:
        shown, name, size = self.viewpoint.tiles, choice.command, self._container.size
        if name in shown:
            self._wanted = tuple(each for each in shown if each != name) or shown
        else:
            self._wanted = (*shown[: layout.most_tiles(size.width, size.height) - 1], name) if name else ()
        if self._selection.service not in (self._wanted or self._usual()[: layout.usual_tiles(*size)]):
            self._selection.look_at((self._wanted or self._usual())[0])
        self._voice.paint()

    # ------------------------------------------------------------ the mouse

    def on_part_clicked(self, event: PartClicked) -> None:
        """A click selects what is under it, and a double click on a tile or a sentence acts like Enter."""
        target, service, view = event.target, service_in(event.part, self.viewpoint), self.viewpoint
        kind, value = (target.kind, target.value) if target is not None else ("", "")
        self.pane, view.line = TILES, None
        if service:
            self._selection.look_at(service)
        if kind == "node":
            self._selection.select(value)
        elif kind == "item":
            self._choose(service, value)
        elif kind == "line":
            lines = lines_of(self._controls.run, view.tiles)
            self.pane, view.line = STORY, next((each for each in lines if f"{each.at} {each.text}" == value), None)
        elif kind == "instant" and target is not None:
            at = min(self._controls.run.end, int(value) * (event.x - target.x) // target.width)
            self._voice.attempt(lambda: self._voice.say(self._controls.travel.go_to_moment(at)))
        if event.is_double and (service or view.line is not None):
            self.action_zoom()
        self._voice.paint()


def _repeats(message: str, command: Intervention) -> bool:
    """The answer to a short form such as `add consumer` is that of a command which the user has never seen."""
    return message == command.text or (command.typed.startswith("add ") and message.startswith(command.text))


def _footer(keys: tuple[Key, ...]) -> tuple[Key, ...]:
    """The user's keys with the dashboard's ranks and labels."""
    known = {key.action: key for key in keys if key.keys}
    found = {
        action: replace(known[action], rank=rank, label=label) for action, rank, label in FOOTER if action in known
    }
    for action, usual, shown in (("zoom", "F,enter", "enter"), ("select_node(1)", "1", "1-9")):
        if action in found and found[action].keys == usual:
            found[action] = replace(found[action], shown=shown)
    return tuple(found.values())

"""What the screen shows during a lesson: the page, and of the cluster whatever the page speaks of.

The lesson has a column of its own. On a small screen it alternates with the cluster, under which a strip of it stays.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

from textual.content import Content
from textual.geometry import Size
from textual.widget import Widget

from playground.debug.causes.diagram import Diagram
from playground.session.language import Ask, parse
from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.lessons.sheet import Passage, Sheet, diagram_of, moment_of, sheet
from tui.control.controls import Controls
from tui.dashboard.single import SingleTile
from tui.dashboard.widgets import PartClicked
from tui.drawing.glyphs import SETS
from tui.drawing.paper import Paper
from tui.drawing.style import Look
from tui.frame.frame import Frame
from tui.live.lesson import LessonRun
from tui.live.live import LiveRun
from tui.views.detail import DetailView
from tui.widgets.cells import CellWidget
from tui.widgets.containers import Column, Row
from tui.widgets.space_time import Plot, paint_diagram
from tui.widgets.tutor import Tutor

MAP = re.compile(r"\bmap\b")
"""A lesson that speaks of the map keeps it in sight."""

STRIP = 6
"""Rows of the lesson under the cluster on a small screen, with its border."""
COLUMN = (44, 76)
"""The narrowest and the widest that the lesson's column is."""


class Illustration(CellWidget):
    """The space-time diagram of a page. It does not move; the key `d` opens one that does."""

    diagram: Diagram | None = None

    def paint(self, frame: Frame, size: Size, look: Look) -> Paper:
        return self._blank(size) if self.diagram is None else paint_diagram(Plot(self.diagram, size, None), look, {})


class LessonView(DetailView):
    """`turned` is called when the page or the stage has changed. `closing_words` gives what follows the sheet."""

    def __init__(
        self,
        controls: Controls,
        player: LessonPlayer,
        turned: Callable[[], None],
        closing_words: Callable[[], tuple[Passage, ...]],
    ) -> None:
        super().__init__(controls)
        self.player, self._turned, self._closing_words = player, turned, closing_words
        self.tutor = Tutor(controls.config.glyphs == "ascii", id="tutor")
        self._illustration = Illustration(SETS[controls.config.glyphs], id="diagram")
        self._tile = SingleTile(SETS[controls.config.glyphs])
        self.panes |= {"tutor": self.tutor, "diagram": self._illustration, "tile": self._tile.widget}
        self._picture = "map" if any(MAP.search(page.text) for page in player.lesson.pages) else "tile"
        """The pane that shows the cluster unless a page asks for another."""
        self.is_reading = True
        """Whether the whole lesson is shown, and not only its strip."""
        self.featured = ""
        """The pane that the page has asked for."""
        self._state = (0, Stage.READING)
        self._commands = 0
        self._past: LessonRun | None = None
        self._arranged: object = None
        controls.playback.before_new_run.append(self._forget_commands)

    def columns(self) -> Iterable[Widget]:
        """The lesson needs the whole height, so the events cannot have the whole width."""
        left = self.column("left", "map", "tile", "overview", "diagram")
        yield Row(self.tutor, left, self.column("side", *self.systems, "events", "inspect"), id="body")
        yield Column(self.controls.console.new_widget(), id="below")

    @property
    def run(self) -> LessonRun:
        """The current scene."""
        run = self.controls.run
        assert isinstance(run, LessonRun), "A lesson's screen shows only its scenes."
        return run

    # ------------------------------------------------------------ showing

    def show(self, everything: bool) -> Frame | None:
        """Update the lesson as well."""
        run, player = self.run, self.player
        if run.closed:
            return None
        is_new, has_turned = player.visits != self._state[0], (player.visits, player.stage) != self._state
        self._state = player.visits, player.stage
        self._follow_commands()
        if is_new and player.stage is not Stage.OVER:
            self._aim_at_page()
        if has_turned:
            self.is_reading = player.stage is not Stage.RUNNING or not self.screen.has_class("narrow")
            self._turned()
        if not run.standing:  # What happens now matters more than pictures of the past.
            self._past, self.featured = None, "" if self.featured == "diagram" else self.featured
        frame = self.show_run(self._past or run, everything or has_turned)
        if frame is not None:
            self._arrange()
            self._show_page(is_new)
        if self._tile.widget.display:
            shown, selection = self._past or run, self.selection
            self._tile.show(shown, selection.service, selection.node, selection.items(shown))
        return frame

    def on_part_clicked(self, event: PartClicked) -> None:
        """A click in the tile selects a node or a key."""
        if event.target is not None and event.target.kind == "item":
            self.selection.choose(event.target.value, self._past or self.run)
        self.selection.select(event.target.value if event.target is not None else "")
        self.controls.voice.paint()

    def _show_page(self, is_new: bool) -> None:
        player, (body, task) = self.player, sheet(self.player)
        task += self._closing_words()
        title = f"{player.number + 1}/{len(player.lesson.pages)} {player.lesson.cover.title}"
        if is_new:
            self.tutor.border_title = Content(title)
        self.tutor.show(Sheet(body, task), None if self.is_open else _gist(task), is_new)

    def _follow_commands(self) -> None:
        """Look at the service of the last request, unless the page names one."""
        given = self.run.session.interventions
        new, self._commands = given[self._commands :], len(given)
        self._past = None if new else self._past
        asked = (command.service for each in reversed(new) if isinstance(command := parse(each.text), Ask))
        is_named = self.player.page.focus.service and self.player.stage is Stage.RUNNING
        if (service := next(asked, None)) and not is_named:
            self.selection.look_at(service)

    def _aim_at_page(self) -> None:
        focus = self.player.page.focus
        self.selection.look_at(focus.service or self.selection.service)
        self.featured, self.selection.filter = focus.pane, focus.events
        self._illustration.diagram = diagram_of(self.player) if focus.pane == "diagram" else None
        if focus.node is not None:
            self.selection.node = self.player.scene.node(focus.node) or self.selection.node
        self._past = None if focus.moment is None else self.run.as_of(moment_of(self.player))
        if focus.key:
            self.selection.choose(focus.key, self._past or self.run)

    def _forget_commands(self, _: LiveRun) -> None:
        self._commands = 0

    # ------------------------------------------------------------ the layout

    @property
    def is_open(self) -> bool:
        """Whether the whole sheet is in sight."""
        if self.screen.has_class("full"):
            return self.pane == "tutor"
        return self.is_reading and not (self.screen.has_class("narrow") and self.screen.has_class("typing"))

    def _panes_in_sight(self) -> dict[str, int]:
        """The panes of the cluster with their rows. The first takes what is left."""
        rows = (
            self.screen.size.height - 3 - (9 if self.screen.has_class("typing") else 0) - (0 if self.is_open else STRIP)
        )
        wanted = self.featured if self.pane in ("map", "tutor") else self.pane
        wanted = self.selection.system if wanted == "service" else wanted
        wanted = wanted if wanted not in ("", "time") and wanted in self.panes else self._picture
        if self.screen.has_class("full") or self.screen.has_class("narrow"):
            has_events = wanted != "events" and not self.screen.has_class("full") and rows >= 15
            return {} if self.is_open else {wanted: 0} | ({"events": 4} if has_events else {})
        events = max(5, rows // 6)
        if wanted == "events":
            return {self._picture: 0, "events": rows // 2}
        if rows < 28 or wanted in ("diagram", "tile"):
            return {wanted: 0, "events": events}
        if wanted == "map":
            return {"map": 0, "tile": (rows - events) * 4 // 10, "events": events}
        return {self._picture: 0, wanted: (rows - events) // 2, "events": events}

    def _arrange(self) -> None:
        """Styles that are set here take precedence over the layouts of main.tcss."""
        shown, width = self._panes_in_sight(), self.screen.size.width
        has_timeline = "time" in (self.pane, self.featured) or (
            self.screen.has_class("wide") and not self.screen.has_class("full")
        )
        state = (shown, width, self.is_open, has_timeline, self.screen.has_class("typing"))
        if state == self._arranged:
            return
        self._arranged = state
        self.screen.query("#body, #left, #below").set_styles(layout="vertical", display="block")
        self.screen.query("#below").set_styles(height="auto")
        self.screen.query("#keys").set_styles(height=1)
        for column in self.screen.query("#left, #side"):
            rows = [shown[pane.id] for pane in column.children if pane.id in shown]
            _fit(column, (sum(rows) if all(rows) else 0) if rows else None)
            for pane in column.children:
                _fit(pane, shown.get(pane.id or ""))
        self.panes["time"].display = has_timeline
        _fit(
            self.controls.console.widget,
            (7 if self.screen.has_class("narrow") else 9) if self.screen.has_class("typing") else None,
        )
        styles = self.tutor.styles
        styles.split = "right" if self.is_open else "bottom"
        styles.width = max(COLUMN[0], min(COLUMN[1], width * 45 // 100)) if self.is_open and shown else "100%"
        styles.height = "100%" if self.is_open else STRIP

    def go_to(self, pane: str) -> None:
        """On a small screen, a pane of the cluster takes the place of the lesson."""
        if pane != self.pane:
            self.is_reading = pane == "tutor" or not self.screen.has_class("narrow")
            self.featured = "map" if pane == "map" and self.pane != "tutor" else ""
        self.pane = pane
        self._arrange()
        super().go_to(pane)

    @property
    def shows_overview(self) -> bool:
        """A page can ask for it too."""
        return "overview" in (self.pane, self.featured)

    def console_opens(self) -> None:
        """The console must be displayed before it can take the focus."""
        self.controls.voice.paint()


def _fit(pane: Widget, rows: int | None) -> None:
    """Give a pane the whole width and this many rows: with 0 all that are left, with None it is hidden."""
    pane.display = rows is not None
    pane.styles.width, pane.styles.height = "1fr", rows or "1fr"
    pane.styles.min_height, pane.styles.max_height = 0, "100%"


def _gist(task: tuple[Passage, ...]) -> tuple[Passage, ...]:
    """What matters most while the reader watches: the bet and its question, or the conditions of the goal."""
    order = (("bad",), ("good",), ("chosen",), ("met", "unmet"), ("plain",), ("ask",), ("code",))
    return tuple(each for tones in order for each in task if each.tone in tones)

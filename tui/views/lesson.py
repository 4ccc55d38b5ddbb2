"""What the screen shows during a lesson: the page, and of the cluster whatever the page speaks of.

The lesson has a column of its own. On a phone it alternates with the cluster, under which a strip of it stays.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from textual.actions import SkipAction
from textual.content import Content
from textual.geometry import Region

from playground.session.language import Ask, parse
from playground.session.plugin.followed import Step
from playground.status.details import SPOILERS
from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.sheet import GAP, Passage, Sheet, diagram_of, moment_of, sheet
from tui.control.controls import Controls
from tui.dashboard import layout
from tui.dashboard.picture import Spotlight, Viewpoint
from tui.dashboard.regions import with_events
from tui.input.key_commands import ACTION_OF_FORM
from tui.live.lesson import LessonRun, Walk
from tui.live.live import LiveRun
from tui.views import lesson_layout
from tui.views.dashboard import DashboardView
from tui.views.guidance import TILES
from tui.views.lesson_layout import TUTOR
from tui.widgets.tutor import Tutor

EVENT_LOG = re.compile(r"\bevent\s+log\b|事件日志")
"""A page that speaks of the event log has it in sight."""

SMALL_STORY = 2
"""Rows for the story on a small screen."""


class LessonView:
    """Aims the `board` at what each page speaks of, and puts the page beside it.

    `turned` is called when the page or the stage has changed. `closing_words` gives what follows the sheet.
    """

    def __init__(
        self,
        controls: Controls,
        board: DashboardView,
        player: LessonPlayer,
        turned: Callable[[], None],
        closing_words: Callable[[], tuple[Passage, ...]],
    ) -> None:
        self._controls, self._screen, self._selection, self._board = (
            controls,
            controls.screen,
            controls.selection,
            board,
        )
        self.player, self._turned, self._closing_words = player, turned, closing_words
        self.tutor = Tutor(controls.config.glyphs == "ascii", id="tutor")
        self.is_reading = True
        """Whether the whole lesson is shown, and not only its strip."""
        self._in_words = True
        """Whether a run is told in sentences, and not as its commands."""
        self._command_keys = {form: controls.key_names[action] for form, action in ACTION_OF_FORM.items()}
        self._has_events = False
        """Whether the page has asked for the event log."""
        self._state = (0, Stage.READING)
        self._sheet = Sheet((), ())
        self._commands = 0
        self._earlier_step = 0
        """The step of a walk that the reader has gone back to; 0 if none."""
        board.widgets[TUTOR], board.place = self.tutor, self._place
        board.viewpoint.zoom = layout.TILE
        board.viewpoint.is_lesson = True
        controls.playback.before_new_run.append(self._forget_commands)

    @property
    def run(self) -> LessonRun:
        """The current scene."""
        run = self._controls.run
        assert isinstance(run, LessonRun), "A lesson's screen shows only its scenes."
        return run

    # ------------------------------------------------------------ showing

    def show(self, show_board: Callable[[bool], None], everything: bool) -> None:
        """Update the board with `show_board`, and then the page."""
        run = self.run
        if run.closed:
            return
        walk = run.walk if run.walk is not None and run.walk.step else None
        self._show_earlier_step(walk)
        if walk is None or not (run.is_page_held or self._state[1] is Stage.RUNNING):
            self._show_present(show_board, everything)
        if walk is not None:
            self._show_walk(walk, show_board, everything)

    def _show_present(self, show_board: Callable[[bool], None], everything: bool) -> None:
        """Show the player's page at its present stage."""
        run, player, view = self.run, self.player, self._board.viewpoint
        is_new, has_turned = player.visits != self._state[0], (player.visits, player.stage) != self._state
        self._state = player.visits, player.stage
        self._follow_commands()
        if is_new and player.stage is not Stage.OVER:
            self._aim_at_page()
        if has_turned:
            self.is_reading = player.stage is not Stage.RUNNING or not self.alternates
            self._turned()
        if not run.standing:  # What happens now matters more than pictures of the past.
            self._board.past = None
            view.zoom = layout.TILE if view.zoom == layout.DIAGRAM else view.zoom
        view.modulo = player.page.focus.modulo if player.stage in (Stage.READING, Stage.ASKING) else ()
        self._hide_details()
        show_board(everything or has_turned)
        if everything or has_turned:
            self._show_page(is_new)

    def _show_walk(self, walk: Walk, show_board: Callable[[bool], None], everything: bool) -> None:
        """The page stays as it was when its run began. On a small screen, the step takes the place of its text."""
        view = self._board.viewpoint
        view.modulo, view.hidden = (), view.hidden | {"captions"}  # The caption would repeat the step.
        show_board(everything)
        steps = tuple(walk.following.steps[: walk.step])
        if self._is_small and self.is_open:
            self.tutor.show(Sheet((), _step(steps, self.player.say) + _bets(self._sheet.task)), None, True)
        else:
            self.tutor.show(self._sheet, None if self.is_open else _gist(self._sheet.task), False)

    def _show_earlier_step(self, walk: Walk | None) -> None:
        step = walk.step if walk is not None and walk.back else 0
        if step != self._earlier_step:
            self._earlier_step = step
            self._board.past = self.run.as_of_step(walk) if walk is not None and step else None

    def _hide_details(self) -> None:
        """Leave out what the page hides, and what would answer its question. After the last page, nothing is hidden."""
        player, view = self.player, self._board.viewpoint
        is_open = player.asked is not None or bool(player.bets or player.lesson.answered_by(player.number))
        view.hides_plans = is_open and player.stage is not Stage.OVER
        view.hidden = player.lesson.hidden_on(player.number) if player.stage is not Stage.OVER else frozenset()
        view.hidden |= SPOILERS if view.hides_plans else frozenset()

    def _show_page(self, is_new: bool) -> None:
        player, (body, task) = self.player, sheet(self.player, self._in_words, self._command_keys)
        task += self._closing_words()
        title = f"{player.number + 1}/{len(player.lesson.pages)} {player.lesson.cover.title}"
        if is_new:
            self.tutor.border_title = Content(title)
        self._sheet = Sheet(body, task)
        self.tutor.show(self._sheet, None if self.is_open else _gist(task), is_new)

    def _follow_commands(self) -> None:
        """Look at the service of the last request, unless the page names one."""
        given = self.run.session.interventions
        new, self._commands = given[self._commands :], len(given)
        if new:
            self._board.past = None
        asked = (command.service for each in reversed(new) if isinstance(command := parse(each.text), Ask))
        is_named = self.player.page.focus.service and self.player.stage is Stage.RUNNING
        if (service := next(asked, None)) and not is_named:
            self._selection.look_at(service)

    def _aim_at_page(self) -> None:
        """The panes `tile`, `map`, `service` and `time` all mean the service's picture."""
        focus, selection, board, view = self.player.page.focus, self._selection, self._board, self._board.viewpoint
        selection.look_at(focus.service or selection.service)
        selection.filter = focus.events
        self._has_events = bool(focus.events) or focus.pane == "events" or bool(EVENT_LOG.search(self.player.page.text))
        view.zoom = {"overview": "", "diagram": layout.DIAGRAM}.get(focus.pane, layout.TILE)
        view.focus, view.line, view.is_full = layout.NODE if focus.pane == "inspect" else TILES, None, False
        view.diagram = diagram_of(self.player) if focus.pane == "diagram" else None
        board.wanted = tuple(self.run.log.services) if focus.pane == "overview" else ()
        if focus.node is not None:
            selection.node = self.player.scene.node(focus.node) or selection.node
        board.past = None if focus.moment is None else self.run.as_of(moment_of(self.player))
        if focus.key:
            selection.choose(focus.key, board.past or self.run)
        named = ("item", focus.key) if focus.key else ("node", selection.node) if focus.node is not None else None
        view.spotlight = Spotlight(selection.service, named) if focus.service or named else Spotlight()

    def _forget_commands(self, _: LiveRun) -> None:
        self._commands, self._board.past = 0, None

    # ------------------------------------------------------------ the layout

    @property
    def _is_small(self) -> bool:
        return self._screen.has_class("narrow")

    @property
    def alternates(self) -> bool:
        """Whether the screen is too narrow for the page beside a picture."""
        return self._screen.app.size.width < layout.UPRIGHT

    @property
    def _is_beside_console(self) -> bool:
        """Whether the page keeps its column above the console, with only what matters most."""
        return self.is_reading and not (self.alternates or self._board.viewpoint.is_full)

    @property
    def is_open(self) -> bool:
        """Whether the whole sheet is in sight."""
        view = self._board.viewpoint
        if view.is_full:
            return view.focus == TUTOR
        return self.is_reading and not (self._is_small and self._screen.has_class("typing"))

    def open(self) -> None:
        """Bring the whole sheet into sight."""
        self._screen.remove_class("typing")
        self._board.take_focus()
        self.is_reading, self._board.viewpoint.is_full = True, False

    def _place(self, width: int, height: int, view: Viewpoint) -> dict[str, Region]:
        """The header spans the screen. Below it, the cluster gets what the lesson leaves."""
        if self.is_open and (self.alternates or view.is_full):
            found = lesson_layout.alone(width, height)
        elif not (self.is_open or self._is_beside_console):
            found = lesson_layout.with_strip(width, height, view)
        elif self._is_small:
            found = lesson_layout.on_a_small_screen(width, height, view, self._rows_of_story(view))
        else:
            found = lesson_layout.on_a_large_screen(width, height, view)
        has_events = self._has_events and self.run.following is None  # The steps need the room.
        is_beside_cluster = not (view.is_full or (self.is_open and self.alternates))
        if has_events and is_beside_cluster and view.zoom != layout.EVENTS:
            found = with_events(found)
        return found | {layout.HEADER: Region(0, 0, width, 1)}

    def _rows_of_story(self, view: Viewpoint) -> int:
        """On a small screen. They also hold the answer to the latest key."""
        if view.telling and self.run.walk is None:  # The reader follows something of their own.
            return view.telling_rows
        is_told = ("story" not in view.hidden or self._has_events) and self.run.walk is None
        return SMALL_STORY if is_told or view.message else 0

    # ------------------------------------------------------------ keys

    def action_commands(self) -> None:
        """Alternate between a run's sentences and its commands."""
        self._in_words = not self._in_words
        self._controls.voice.paint()

    def action_out(self) -> None:
        """A lesson with one service has no other tiles to go back to."""
        view = self._board.viewpoint
        if (view.zoom, view.focus, view.is_full) != (layout.TILE, TILES, False) or len(self.run.log.services) > 1:
            raise SkipAction

    def _look_at_cluster(self) -> None:
        """On a small screen, the cluster takes the place of the lesson."""
        self.is_reading = self.is_reading and not self._is_small
        raise SkipAction

    action_events = action_overview = action_filter = action_next_pane = action_previous_pane = _look_at_cluster


def _step(steps: tuple[Step, ...], say: Phrases) -> tuple[Passage, ...]:
    """The last of these steps, below its number."""
    heading = Passage("bad" if steps[-1].tone == "bad" else "ask", "", say("walk-step", len(steps)))
    return heading, Passage("plain", steps[-1].text), GAP


def _bets(task: tuple[Passage, ...]) -> tuple[Passage, ...]:
    """The open questions with the reader's bets, in the background."""
    return tuple(Passage("muted", f"{it.label} {it.text}".strip()) for it in task if it.tone in ("ask", "chosen"))


def _gist(task: tuple[Passage, ...]) -> tuple[Passage, ...]:
    """What matters most while the reader watches: the bet and its question, or the conditions of the goal."""
    order = (("bad",), ("good",), ("chosen",), ("met", "unmet"), ("plain",), ("ask",), ("code", "step"))
    return tuple(each for tones in order for each in task if each.tone in tones)

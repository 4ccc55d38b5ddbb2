"""What the screen shows during a lesson: one slide of the page, below a picture of what it speaks of."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial

from textual.actions import SkipAction
from textual.geometry import Region

from playground.session.language import Ask, parse
from playground.session.plugin.followed import Step
from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.sheet import Passage, free_play, moment_of
from playground.teaching.lessons.slides import Slide, paragraphs_of, slides_of
from playground.teaching.lessons.vocabulary import forms_in
from tui.control.controls import Controls
from tui.dashboard import layout
from tui.dashboard.picture import Spotlight, Staging, Viewpoint, machines_of
from tui.dashboard.regions import with_events
from tui.dashboard.short_names import ShortNames
from tui.input.key_commands import ACTION_OF_FORM
from tui.live.lesson import LessonRun, PageWalk
from tui.live.live import LiveRun
from tui.views import lesson_layout
from tui.views.dashboard import DashboardView
from tui.views.guidance import TILES, TIME
from tui.views.lesson_layout import TUTOR
from tui.views.lesson_stage import choose_pane, hide_details, staging_of
from tui.widgets.tutor import Captions, Passages, Tutor

MOST_EARLIER = 4
"""Captions that stay in view."""


class LessonView:
    """Aims the `board` at what each page speaks of, and puts the present slide below it.

    `turned` is called when the page or the stage has changed. `closing_words` gives what ends the page's last slide.
    """

    def __init__(
        self,
        controls: Controls,
        board: DashboardView,
        player: LessonPlayer,
        turned: Callable[[], None],
        closing_words: Callable[[], tuple[Passage, ...]],
    ) -> None:
        self._controls = controls
        self._screen = controls.screen
        self._selection = controls.selection
        self._board = board
        self.player = player
        self._turned = turned
        self._closing_words = closing_words
        self.tutor = Tutor(controls.config.glyphs == "ascii", id="tutor")
        self.is_reading = True
        """Whether the scene is shown, and not the whole dashboard."""
        self._in_words = True
        """Whether a run is told in sentences, and not as its commands."""
        self._command_keys = {form: controls.key_names[action] for form, action in ACTION_OF_FORM.items()}
        self._state = (0, Stage.READING)
        self._slides = [Slide("text", ())]
        self.index = 0
        """Which of the page's slides is shown, from 0."""
        self._shown = self._slides[0]
        """The slide or the step on the screen."""
        self._shown_at: tuple[int, ...] = ()
        self._staging: Staging | None = None
        self._band_rows = cache(partial(lesson_layout.band_rows, player.lesson))
        self._commands = 0
        self._scene = player.scene
        self._earlier_step = 0
        """The step of a walk that the reader has gone back to; 0 if none."""
        board.widgets[TUTOR] = self.tutor
        board.place = self._place
        board.viewpoint.zoom = layout.TILE
        board.viewpoint.is_lesson = True
        controls.playback.before_new_run.append(self._forget_commands)

    @property
    def run(self) -> LessonRun:
        """The current scene."""
        run = self._controls.run
        assert isinstance(run, LessonRun), "A lesson's screen shows only its scenes."
        return run

    # ------------------------------------------------------------ from slide to slide

    @property
    def later(self) -> int:
        """How many slides of the page are still to come. Its question or goal is the last."""
        return len(self._slides) - 1 - self.index

    @property
    def has_more(self) -> bool:
        """Whether the page has more to read."""
        return bool(self.later) or (self.is_open and self.tutor.has_more)

    @property
    def is_at_open_goal(self) -> bool:
        return self.player.stage is Stage.TRYING and not (self.later or self.player.has_strayed or self.run.walk)

    @property
    def actions_for_goal(self) -> list[str]:
        """The dashboard's actions that give a command of the goal's solution."""
        forms = forms_in(self.player.goal.solution) if self.player.goal is not None else ()
        return [ACTION_OF_FORM[form] for form in forms if form in ACTION_OF_FORM]

    def turn(self, distance: int) -> None:
        """Go so many slides forth or back within the page. One that is too long for its pane is scrolled first."""
        index = max(0, min(len(self._slides) - 1, self.index + distance))
        can_scroll = self.tutor.has_more if distance > 0 else self.tutor.is_scrolled
        if index == self.index or (can_scroll and abs(distance) == 1):
            self.tutor.turn(distance)
        else:
            self.index = index
            self._controls.voice.paint()

    def skip_to_task(self) -> None:
        """Show the page's last slide in the next frame."""
        self.index = len(self._slides) - 1

    # ------------------------------------------------------------ showing

    def show(self, show_board: Callable[[bool], None], everything: bool) -> None:
        """Choose the slide, and update the board with `show_board`."""
        run = self.run
        view = self._board.viewpoint
        if run.closed:
            return
        walk = run.walk if run.walk is not None and run.walk.step else None
        self._show_earlier_step(walk)
        if walk is None or not (run.is_page_held or self._state[1] is Stage.RUNNING):
            everything |= self._follow_player()
            if everything:
                self._take_slide()
        if walk is not None:
            self._take_step(walk)
        view.staging = self._staging if self._is_staged else None
        show_board(everything)
        if everything or walk is not None:
            self._show_caption(walk)

    def _follow_player(self) -> bool:
        """Returns whether the page or its stage has changed."""
        run = self.run
        player = self.player
        view = self._board.viewpoint
        is_new = player.visits != self._state[0]
        has_turned = (player.visits, player.stage) != self._state
        self._state = player.visits, player.stage
        self._follow_commands()
        if is_new:
            self._slides = slides_of(player)
            self.index = min(run.taught.first_slide, len(self._slides) - 1) % len(self._slides)
            run.taught.first_slide = 0
        if (is_new or player.scene is not self._scene) and player.stage is not Stage.OVER:
            self._aim_at_page()
        self._scene = player.scene
        if player.goal is not None and (player.stage is Stage.RUNNING or (has_turned and not is_new)):
            self.skip_to_task()
        if has_turned:
            self.is_reading = True
            self._turned()
        if not run.standing:  # What happens now matters more than pictures of the past.
            self._board.past = None
            view.zoom = layout.TILE if view.zoom == layout.DIAGRAM else view.zoom
        return has_turned

    def _take_slide(self) -> None:
        player = self.player
        view = self._board.viewpoint
        self._slides = slides_of(player, self._in_words, self._command_keys)
        slide = self._slides[self.index]
        player.is_before_goal = bool(self.later)
        if player.has_strayed:
            service = self._selection.service
            caption = ShortNames(self.run, service).in_text(self.run.taught.experiment.caption(service))
            slide = Slide("play", tuple(free_play(player, [caption])))
        self._shown = slide if self.later or player.has_strayed else slide.followed_by(*self._closing_words())
        self._staging = staging_of(player, slide, self.later)
        offers_keys = self.is_at_open_goal and self.actions_for_goal and not player.hides_commands
        if self._selection.is_on_node or offers_keys:
            # Nothing else in a scene says which node the keys would act on.
            view.spotlight = Spotlight(self._selection.service, ("node", self._selection.node))
        hide_details(view, player, slide)
        if player.stage is Stage.OVER and not self.is_reading:
            view.hidden = frozenset()

    def _take_step(self, walk: PageWalk) -> None:
        """The step is the caption. All else stays as it was when the run began."""
        view = self._board.viewpoint
        # The tile's sentence would repeat the step.
        view.modulo = ()
        view.hidden = view.hidden | {"captions"}
        step = _step(walk.following.steps[walk.step - 1], walk.step, self.player.say)
        self._shown = Slide("step", (step,), question=_bets(self._slides[-1].passages))
        if self._staging is not None:
            self._staging = self._staging._replace(names=(), messages=(), case=(), has_events=False)

    def _show_caption(self, walk: PageWalk | None) -> None:
        at = self._state[0], self.index, walk.step if walk is not None else 0, self.is_open
        if self.is_open:
            captions = Captions(self._shown.passages, self._earlier(walk)[-MOST_EARLIER:], self._colors())
        else:
            captions = Captions(_gist(self._shown))
        self.tutor.show(captions, is_new=at != self._shown_at)
        self._shown_at = at

    def _earlier(self, walk: PageWalk | None) -> tuple[Passages, ...]:
        """What stays in view above the caption. On a low screen, that is only what the caption depends on."""
        player = self.player
        slide = self._shown
        is_tall = self._screen.app.size.height >= lesson_layout.TALL
        question = ((Passage("plain", slide.question),),) if slide.question else ()
        if walk is not None:
            steps = walk.following.steps[: walk.step - 1] if is_tall else ()
            return (*question, *((_step(step, number, player.say),) for number, step in enumerate(steps, 1)))
        if question or slide.kind in ("score", "play"):
            return question
        pages = player.lesson.pages[player.lesson.opening(player.number) : player.number]
        own = [slide.text for slide in self._slides[: self.index]]
        if is_tall:
            return (*(paragraph.text for page in pages for paragraph in paragraphs_of(page.text)), *own)
        if own and lesson_layout.depends_on(slide, self._slides[self.index - 1], self._board.viewpoint):
            return (own[-1],)
        return ()

    def _colors(self) -> dict[str, str]:
        """A name has the colour in the caption that it has in the picture. One letter may be an ordinary word."""
        look = self._board.parts[layout.HEADER].look
        colors = dict.fromkeys(self._staging.names if self._staging is not None else (), look.palette.gold)
        for name, machine in machines_of(self.run.session).items():
            if machine.hue is not None:
                colors[name] = look.node_hue(machine.hue)
        colors = {name: color for name, color in colors.items() if len(name) > 1}
        return colors | {self.player.page.focus.press: look.palette.gold}

    def _show_earlier_step(self, walk: PageWalk | None) -> None:
        step = walk.step if walk is not None and walk.back else 0
        if step != self._earlier_step:
            self._earlier_step = step
            self._board.past = self.run.as_of_step(walk) if walk is not None and step else None

    def _follow_commands(self) -> None:
        """Look at the service of the last request, unless the page names one."""
        given = self.run.session.interventions
        new = given[self._commands :]
        self._commands = len(given)
        if new:
            self._board.past = None
        asked = (
            command.service for intervention in reversed(new) if isinstance(command := parse(intervention.text), Ask)
        )
        is_named = self.player.page.focus.service and self.player.is_running
        if (service := next(asked, None)) and not is_named:
            self._selection.look_at(service)

    def _aim_at_page(self) -> None:
        focus = self.player.page.focus
        selection = self._selection
        board = self._board
        view = self._board.viewpoint
        selection.look_at(focus.service or selection.service)
        selection.filter = focus.events
        selection.is_on_node = False
        choose_pane(view, self.player)
        board.wanted = tuple(self.run.log.services) if focus.pane == "overview" else ()
        if focus.node is not None:
            selection.node = self.player.scene.node(focus.node) or selection.node
        board.past = (
            None if focus.moment is None or self.player.is_explaining else self.run.as_of(moment_of(self.player))
        )
        if focus.key:
            selection.choose(focus.key, board.past or self.run)
        named = ("item", focus.key) if focus.key else ("node", selection.node) if focus.node is not None else None
        view.spotlight = Spotlight(selection.service, named) if focus.service or named else Spotlight()

    def _forget_commands(self, _: LiveRun) -> None:
        self._commands = 0
        self._board.past = None

    # ------------------------------------------------------------ the layout

    @property
    def _is_small(self) -> bool:
        return self._screen.has_class("narrow")

    @property
    def _is_staged(self) -> bool:
        """Whether the picture stands alone. The rest of the dashboard returns when the reader turns to a part of it."""
        view = self._board.viewpoint
        follows_own_request = self.run.following is not None and self.run.walk is None
        return self.is_reading and not (view.is_full or follows_own_request or view.focus in (layout.STORY, TIME))

    @property
    def is_open(self) -> bool:
        """Whether the whole caption is in sight."""
        view = self._board.viewpoint
        if view.is_full:
            return view.focus == TUTOR
        return self.is_reading and not (self._is_small and self._screen.has_class("typing"))

    def open(self) -> None:
        """Bring the whole caption into sight."""
        self._screen.remove_class("typing")
        self._board.take_focus()
        self.is_reading = True
        self._board.viewpoint.is_full = False

    def _place(self, width: int, height: int, view: Viewpoint) -> dict[str, Region]:
        """The header spans the screen. Below it, the cluster gets what the lesson leaves."""
        band = self._band_rows(width, self._screen.app.size.height - 1)
        if not self.is_open:
            rows = min(lesson_layout.STRIP, lesson_layout.rows_of(_gist(self._shown), width))
            found = lesson_layout.with_strip(width, height, view, rows)
        elif view.is_full:
            found = lesson_layout.alone(width, height)
        else:
            before = self._slides[self.index - 1] if self.index else None
            found = lesson_layout.for_slide(width, height, view, band, self._shown, before)
        has_events = self._staging is not None and self._staging.has_events
        if has_events and view.staging is None and not view.is_full and view.zoom != layout.EVENTS:
            found = with_events(found)
        return found | {layout.HEADER: Region(0, 0, width, 1)}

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


def _step(step: Step, number: int, say: Phrases) -> Passage:
    return Passage("bad" if step.tone == "bad" else "ask", step.text, say("walk-step", number))


def _bets(task: Passages) -> str:
    """The open questions with the reader's bets."""
    return " ".join(f"{passage.label} {passage.text}".strip() for passage in task if passage.tone in ("ask", "chosen"))


def _gist(slide: Slide) -> Passages:
    """What matters most while the reader types or looks around: of a goal, its conditions and its hints."""
    if slide.kind != "goal":
        return slide.passages
    order = (("bad",), ("good",), ("met", "unmet"), ("plain",), ("muted",))
    return tuple(passage for tones in order for passage in slide.passages if passage.tone in tones)

"""The view during a lesson: a picture of the cluster, above a caption with one slide of the current page.

`LessonControl` creates a `LessonView` and calls `show` for every frame. The view does not draw the cluster itself. It
adjusts the dashboard (the *board*) to show what the page is about, and adds the `Tutor` widget for the caption.

A lesson's *page* is divided into *slides*, of which the last holds the page's question or goal, if any. A *walk* shows
a page's run step by step, with one caption per step. The picture is *staged* when it stands alone, without the rest of
the dashboard. In *free play*, the reader experiments with the cluster outside the lesson's script.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial
from time import perf_counter

from textual.actions import SkipAction
from textual.geometry import Region, Size
from textual.widget import Widget

from playground.language import parse
from playground.model import Ask
from playground.teaching.lessons import (
    LessonPlayer,
    LowerPane,
    Passage,
    Slide,
    Stage,
    forms_in,
    free_play,
    moment_of,
    slides_of,
    step_passage,
    text_slides,
)
from tui.control.controls import Controls
from tui.dashboard import layout
from tui.dashboard.board import Board
from tui.dashboard.picture import Spotlight, Staging, Viewpoint, machines_of
from tui.dashboard.regions import with_events
from tui.dashboard.short_names import ShortNames
from tui.drawing.canvas import Canvas
from tui.drawing.glyphs import SETS
from tui.drawing.style import Look
from tui.input.key_commands import ACTION_OF_FORM
from tui.live.lesson import LessonRun, PageWalk
from tui.live.live import LiveRun
from tui.views import lesson_layout
from tui.views.dashboard import DashboardView
from tui.views.guidance import TILES, TIME
from tui.views.lesson_layout import LOWER_PANE, TUTOR, room_for_pane
from tui.views.lesson_pane import paint_pane, pane_of, pane_rows
from tui.views.lesson_stage import (
    choose_pane,
    hide_details,
    hide_for_step,
    service_of,
    spotlight_of,
    staging_of,
    staging_of_step,
)
from tui.widgets.part import Part
from tui.widgets.tutor import Captions, Passages, Tutor

MOST_EARLIER = 4
"""The maximum number of earlier captions that stay visible above the current one."""


class LessonView:
    """Points the dashboard at the subject of each page, and shows the current slide below it.

    `turned` is called when the page or its stage has changed. `closing_words` returns the passages to append to the
    page's last slide.

    The `player` owns the position in the lesson, and this view owns only the slide within the page (`index`). Nothing
    notifies the view of a move. Instead, each `show` compares the player with the state of the previous frame:

    1. `_sync_with_player` notices a new page or stage, resets `index`, and points the dashboard at the page's focus.
    2. `_prepare_slide`, or `_prepare_step` during a walk, sets `_shown_slide` and `_staging`.
    3. The dashboard is painted. It calls `place`, whose layout depends on both.
    4. `_show_caption` passes `_shown_slide` to the tutor.

    Properties such as `slides_left` therefore describe the last frame, and may lag behind the player until the next.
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
        self._on_turned = turned
        self._closing_passages = closing_words
        self.tutor = Tutor(controls.config.glyphs == "ascii", id="tutor")

        self.is_reading = True
        """Whether the lesson's view is shown, as opposed to the full dashboard."""
        self._narrates_run = True
        """Whether a page's run is described in sentences, as opposed to listed as commands."""
        self._command_keys = {form: controls.key_names[action] for form, action in ACTION_OF_FORM.items()}

        # The player's state at the last synchronization, for detecting changes.
        self._last_visit = 0  # `LessonPlayer.visits` increases on each arrival at a page, even the same one.
        self._last_stage = Stage.READING
        self._scene = player.scene
        self._seen_command_count = 0

        self._slides = [Slide("text", ())]
        self.index = 0
        """The index of the page's current slide."""
        self._shown_slide = self._slides[0]
        """The slide, or the step of a walk, that is on the screen."""
        self._caption_key: tuple[int, ...] = ()
        """Identifies the caption on the screen, to distinguish a new caption from an update of the same one."""
        self._staging: Staging | None = None
        """What the lesson adds to a staged picture, such as its title and the names to highlight."""
        self._band_rows = cache(partial(lesson_layout.band_rows, player.lesson))
        """Returns the usual height of the caption for this lesson, given the width and the height."""
        self._earlier_step = 0
        """The step of a walk that the reader has gone back to; 0 if none."""

        self._pane = LowerPane()
        self._pane_board = Board()

        lower_pane = Part(LOWER_PANE, self._paint_pane, SETS[controls.config.glyphs])
        self.widgets: dict[str, Widget] = {LOWER_PANE: lower_pane, TUTOR: self.tutor}
        board.arrangement.admit(self)
        board.viewpoint.zoom = layout.TILE
        board.viewpoint.is_lesson = True
        controls.playback.before_new_run.append(self._forget_commands)

    @property
    def run(self) -> LessonRun:
        """The live run of the lesson's current cluster."""
        run = self._controls.run
        assert isinstance(run, LessonRun), "A lesson's screen shows only its scenes."
        return run

    # ------------------------------------------------------------ from slide to slide

    @property
    def slides_left(self) -> int:
        """The number of slides on this page after the current one."""
        return len(self._slides) - 1 - self.index

    @property
    def has_more(self) -> bool:
        """Whether the page has more to read: further slides, or text below the visible part of this one."""
        return bool(self.slides_left) or (self.is_open and self.tutor.has_more)

    @property
    def is_at_open_goal(self) -> bool:
        """Whether the slide on the screen is a goal that the reader can work on now."""
        if self.player.stage is not Stage.TRYING:
            return False
        return not (self.slides_left or self.player.is_in_free_play or self.run.walk)

    @property
    def actions_for_goal(self) -> list[str]:
        """The dashboard's actions that issue the commands of the goal's solution; empty if the page has no goal."""
        forms = forms_in(self.player.goal.solution) if self.player.goal is not None else ()
        return [ACTION_OF_FORM[form] for form in forms if form in ACTION_OF_FORM]

    def turn(self, distance: int) -> None:
        """Move `distance` slides forwards or backwards within the page.

        A move by one first scrolls a slide that is too long for its pane.
        """
        index = max(0, min(len(self._slides) - 1, self.index + distance))
        can_scroll = self.tutor.has_more if distance > 0 else self.tutor.is_scrolled
        if index == self.index or (can_scroll and abs(distance) == 1):
            self.tutor.turn(distance)
        else:
            self.index = index
            self._controls.voice.paint()

    def skip_to_task(self) -> None:
        """Show the page's last slide, which has its question or goal, in the next frame."""
        self.index = len(self._slides) - 1

    # ------------------------------------------------------------ showing

    def show(self, show_board: Callable[[bool], None], everything: bool) -> None:
        """Paint one frame: choose the slide, update the dashboard with `show_board`, and update the caption.

        `everything` requests a full frame. A change of page or stage forces one.
        """
        run = self.run
        if run.closed:
            return

        walk = run.walk if run.walk is not None and run.walk.step else None  # Step 0 has nothing to show yet.
        self._show_earlier_step(walk)
        # The player turns the page when the script ends, but the screen keeps it until the reader leaves the walk.
        keeps_page = walk is not None and (run.is_page_held or self._last_stage is Stage.RUNNING)
        if not keeps_page:
            has_turned = self._sync_with_player()
            if has_turned:
                everything = True
            if everything:
                self._prepare_slide()
        if walk is not None:
            self._prepare_step(walk)

        self._board.viewpoint.staging = self._staging if self._is_staged else None
        show_board(everything)
        if everything or walk is not None:
            self._show_caption(walk)

    def _sync_with_player(self) -> bool:
        """Catch up with the player's page, stage and cluster. Return whether the page or the stage has changed."""
        run = self.run
        player = self.player
        view = self._board.viewpoint
        is_new_page = player.visits != self._last_visit
        is_new_stage = player.stage != self._last_stage
        self._last_visit = player.visits
        self._last_stage = player.stage
        self._follow_commands()

        if is_new_page:
            self._slides = slides_of(player)
            # The modulo turns a `first_slide` of -1 into the last index.
            self.index = min(run.taught.first_slide, len(self._slides) - 1) % len(self._slides)
            run.taught.first_slide = 0
        has_page = player.stage is not Stage.OVER or player.lesson.is_walkthrough  # Its ending is a page.
        if (is_new_page or player.scene is not self._scene) and has_page:
            self._aim_at_page()
        self._scene = player.scene

        has_page_progressed = is_new_stage and not is_new_page
        if player.goal is not None and (player.stage is Stage.RUNNING or has_page_progressed):
            self.skip_to_task()
        has_turned = is_new_page or is_new_stage
        if has_turned:
            self.is_reading = True
            self._on_turned()

        if not run.is_time_stopped:  # While time runs, the present matters more than views of the past.
            self._board.camera.past = None
            if view.zoom == layout.DIAGRAM:
                view.zoom = layout.TILE
        return has_turned

    def _prepare_slide(self) -> None:
        """Rebuild the current slide, and set up the picture that goes with it."""
        player = self.player
        view = self._board.viewpoint
        self._slides = slides_of(player, self._narrates_run, self._command_keys)
        slide = self._slides[self.index]
        # The player does not track slides, so record whether the reader has not yet reached the goal's slide.
        player.is_before_goal = bool(self.slides_left)

        if player.is_in_free_play:
            slide = self._free_play_slide()
        if self.slides_left or player.is_in_free_play:
            self._shown_slide = slide
        else:
            self._shown_slide = slide.followed_by(*self._closing_passages())

        self._staging = staging_of(player, slide, self.slides_left)
        self._pane = pane_of(player, slide)
        offers_keys = self.is_at_open_goal and self.actions_for_goal and not player.hides_commands
        if self._selection.is_on_node or offers_keys:
            # Nothing else in a staged picture indicates which node the keys would act on.
            view.spotlight = Spotlight(self._selection.service, ("node", self._selection.node))
        hide_details(view, player, slide)
        if player.stage is Stage.OVER and not self.is_reading:
            view.hidden = frozenset()

    def _free_play_slide(self) -> Slide:
        """Return the slide that describes the reader's experiment on the selected service."""
        service = self._selection.service
        caption = ShortNames(self.run, service).in_text(self.run.taught.experiment.caption(service))
        return Slide("play", tuple(free_play(self.player, [caption])))

    def _prepare_step(self, walk: PageWalk) -> None:
        """Make the walk's current step the caption. The rest of the view stays as it was when the run started."""
        hide_for_step(self._board.viewpoint)
        passage = step_passage(walk.following.steps[walk.step - 1], walk.step, self.player.say)
        self._shown_slide = Slide("step", (passage,), question=_format_bets(self._slides[-1].passages))
        if self._staging is not None:
            self._staging = staging_of_step(self._staging)

    def _show_caption(self, walk: PageWalk | None) -> None:
        """Pass the caption to the tutor widget: in full if it is open, and otherwise as a summary."""
        step_number = walk.step if walk is not None else 0
        caption_key = self._last_visit, self.index, step_number, self.is_open
        if self.is_open:
            earlier = self._earlier_captions(walk)[-MOST_EARLIER:]
            captions = Captions(self._shown_slide.passages, earlier, self._name_colors())
        else:
            captions = Captions(_summarize(self._shown_slide))
        self.tutor.show(captions, is_new=caption_key != self._caption_key)
        self._caption_key = caption_key

    def _earlier_captions(self, walk: PageWalk | None) -> tuple[Passages, ...]:
        """Return the captions that may stay visible above the current one, oldest first.

        A short screen keeps only what the current caption depends on.
        """
        player = self.player
        slide = self._shown_slide
        is_tall = self._screen.app.size.height >= lesson_layout.TALL

        captions: list[Passages] = []
        if slide.question:
            captions.append((Passage("plain", slide.question),))
        if walk is not None:
            earlier_steps = walk.following.steps[: walk.step - 1] if is_tall else ()
            captions += [(step_passage(step, number, player.say),) for number, step in enumerate(earlier_steps, 1)]
            return tuple(captions)
        if slide.question or slide.kind in ("score", "play"):
            return tuple(captions)

        earlier_slides = self._slides[: self.index]
        if is_tall:
            captions += _captions_before(player)
            captions += [earlier_slide.text for earlier_slide in earlier_slides]
        elif earlier_slides and lesson_layout.depends_on(slide, self._slides[self.index - 1], self._board.viewpoint):
            captions.append(earlier_slides[-1].text)
        return tuple(captions)

    def _name_colors(self) -> dict[str, str]:
        """Return the colour of each name to highlight in the caption, matching its colour in the picture."""
        look = self._board.parts[layout.HEADER].look
        highlighted_names = self._staging.names if self._staging is not None else ()
        colors = dict.fromkeys(highlighted_names, look.palette.gold)
        for name, machine in machines_of(self.run.session).items():
            if machine.hue is not None:  # Only servers have a colour of their own.
                colors[name] = look.node_hue(machine.hue)

        # A one-letter name could also be an ordinary word.
        colors = {name: color for name, color in colors.items() if len(name) > 1}
        key_to_press = self.player.page.focus.press
        colors[key_to_press] = look.palette.gold
        return colors

    def _show_earlier_step(self, walk: PageWalk | None) -> None:
        """Show the cluster as it was at the step that the reader has gone back to, or else as it is now."""
        step = walk.step if walk is not None and walk.back else 0  # `back` counts the steps gone back.
        if step != self._earlier_step:
            self._earlier_step = step
            self._board.camera.past = self.run.as_of_step(walk) if walk is not None and step else None

    def _follow_commands(self) -> None:
        """Return to the present after a new command, and select the service of the latest new request.

        While the page's script is running, the selection stays on the service or the tiles that the page names.
        """
        commands = self.run.session.interventions
        new_commands = commands[self._seen_command_count :]
        self._seen_command_count = len(commands)
        if new_commands:
            self._board.camera.past = None

        focus = self.player.page.focus
        is_service_fixed = (focus.service or focus.tiles) and self.player.is_running
        for intervention in reversed(new_commands):
            command = parse(intervention.text)
            if isinstance(command, Ask):  # A client's request, as opposed to a fault.
                if command.service and (command.service in focus.tiles or not is_service_fixed):
                    self._selection.select_service(command.service)
                return

    def _aim_at_page(self) -> None:
        """Select the service, pane, node, moment and key that the page's focus names, and highlight them."""
        focus = self.player.page.focus
        selection = self._selection
        board = self._board
        view = board.viewpoint

        selection.select_service(service_of(focus, focus.service or selection.service))
        selection.filter = focus.events
        selection.is_on_node = False
        choose_pane(view, self.player)
        board.tile_choice.wanted = focus.tiles or (tuple(self.run.log.services) if focus.pane == "overview" else ())
        if focus.node is not None:
            selection.node = self.player.scene.node(focus.node) or selection.node

        if focus.moment is None or self.player.is_explaining:
            board.camera.past = None
        else:
            board.camera.past = self.run.as_of(moment_of(self.player))

        if focus.key:
            selection.choose(focus.key, board.camera.past or self.run)
        view.spotlight = spotlight_of(focus, selection.service, selection.node)

    def _forget_commands(self, _: LiveRun) -> None:
        """Reset the state that refers to the current run, which is about to be replaced."""
        self._seen_command_count = 0
        self._board.camera.past = None

    # ------------------------------------------------------------ the layout

    @property
    def _is_small(self) -> bool:
        """Whether the terminal is small. `MainScreen` keeps that in a CSS class."""
        return self._screen.has_class("narrow")

    @property
    def _is_staged(self) -> bool:
        """Whether the picture stands alone. The rest of the dashboard returns when the reader focuses a part of it."""
        view = self._board.viewpoint
        follows_own_request = self.run.following is not None and self.run.walk is None
        return self.is_reading and not (view.is_full or follows_own_request or view.focus in (layout.STORY, TIME))

    @property
    def is_open(self) -> bool:
        """Whether the caption is shown in full, as opposed to being collapsed into a summary."""
        view = self._board.viewpoint
        if view.is_full:
            return view.focus == TUTOR
        # On a small screen, the caption makes room for an open console.
        return self.is_reading and not (self._is_small and self._screen.has_class("typing"))

    def open(self) -> None:
        """Show the caption in full, leaving the console and any full-screen part."""
        self._screen.remove_class("typing")
        self._board.take_focus()
        self.is_reading = True
        self._board.viewpoint.is_full = False

    def place(self, width: int, height: int, view: Viewpoint) -> dict[str, Region]:
        """Return the region of each widget. The header spans the screen, and the cluster gets what the text leaves."""
        band_rows = self._band_rows(width, self._screen.app.size.height - 1)
        if not self.is_open:
            summary_rows = lesson_layout.rows_of(_summarize(self._shown_slide), width)
            regions = lesson_layout.with_strip(width, height, view, min(lesson_layout.STRIP, summary_rows))
        elif view.is_full:
            regions = lesson_layout.alone(width, height)
        else:
            previous_slide = self._slides[self.index - 1] if self.index else None
            slide = self._shown_slide
            rows = pane_rows(
                self._pane, self._board.camera.past or self.run, view, room_for_pane(width, height, view, slide)
            )
            regions = lesson_layout.with_pane(width, height, view, band_rows, slide, previous_slide, rows)

        has_events = self._staging is not None and self._staging.has_events
        if has_events and view.staging is None and not view.is_full and view.zoom != layout.EVENTS:
            regions = with_events(regions)
        return regions | {layout.HEADER: Region(0, 0, width, 1)}

    def _paint_pane(self, _: str, size: Size, look: Look) -> Canvas:
        run = self._board.camera.past or self.run
        picture = self._pane_board.take_live_picture(run, self._board.viewpoint, perf_counter())
        return paint_pane(self._pane, picture, size, look)

    # ------------------------------------------------------------ keys

    def action_commands(self) -> None:
        """Toggle between describing a page's run in sentences and listing its commands."""
        self._narrates_run = not self._narrates_run
        self._controls.voice.paint()

    def action_out(self) -> None:
        """Ignore the key if it would zoom out of the lesson's only tile. Otherwise leave it to the dashboard."""
        view = self._board.viewpoint
        would_zoom_out = view.zoom == layout.TILE and view.focus == TILES and not view.is_full
        if not would_zoom_out or len(self.run.log.services) > 1:
            raise SkipAction


def _format_bets(task: Passages) -> str:
    """Join the open questions of a slide and the reader's answers (bets) into one line."""
    return " ".join(f"{passage.label} {passage.text}".strip() for passage in task if passage.tone in ("ask", "chosen"))


def _captions_before(player: LessonPlayer) -> list[Passages]:
    """Return the captions of the cluster's earlier pages, as far back as they can be visible. The oldest is first."""
    captions: list[Passages] = []
    for number in reversed(range(player.lesson.opening(player.number), player.number)):
        if len(captions) >= MOST_EARLIER:
            break
        captions[:0] = [slide.text for slide in text_slides(player.lesson.pages[number])]
    return captions


def _summarize(slide: Slide) -> Passages:
    """Return the passages for a collapsed caption. For a goal, those are its results, conditions and hints."""
    if slide.kind != "goal":
        return slide.passages

    tones_by_priority = (("bad",), ("good",), ("met", "unmet"), ("plain",), ("muted",))
    passages: list[Passage] = []
    for tones in tones_by_priority:
        passages += [passage for passage in slide.passages if passage.tone in tones]
    return tuple(passages)

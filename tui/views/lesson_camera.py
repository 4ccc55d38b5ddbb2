"""Follows a lesson as the terminal does, and records the clips of its web page.

The caller drives a `LessonPlayer` whose sessions come from `LessonCamera.open`. For each page it calls `aim`, and for
each slide `still`. After it has started the page's commands, `record` runs them and returns their frames.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from typing import NamedTuple

from playground.cluster import CrashHandler, Session, play_again
from playground.language import parse
from playground.model import Ask, Spec
from playground.system_api import Step
from playground.teaching.lessons import Focus, LessonPlayer, Slide, Stage, moment_of
from tui.dashboard import layout
from tui.dashboard.picture import Viewpoint
from tui.filming.replay import Replay
from tui.live.chosen_items import ChosenItems
from tui.live.following import Following
from tui.live.pace import STORY_SPEED, Pace, gentle
from tui.views import lesson_layout
from tui.views.events import excerpt_of, without_details
from tui.views.lesson_frames import FRAME, Album, Frame, FramePainter
from tui.views.lesson_pane import pane_of
from tui.views.lesson_stage import (
    choose_pane,
    hide_details,
    hide_for_step,
    service_of,
    spotlight_of,
    staging_of,
    staging_of_step,
)

SLOW_FRAMES = 24
"""The number of frames after which a run starts to speed up."""
FRAMES_PER_SPEED = 2
"""From then on, the number of frames at each higher speed."""


class Stop(NamedTuple):
    """A step of a walk, with the frames that lead to it. The last frame shows the step."""

    step: Step
    frames: list[Frame]


class LessonCamera:
    """A screen without a terminal, whose reader selects nothing. It stores its pictures in `album`."""

    def __init__(self, album: Album, crashes: CrashHandler) -> None:
        """`crashes` is given the recording of the latest session."""
        self._painter = FramePainter(album)
        self._crashes = crashes
        self._view = Viewpoint(tiles=(), is_lesson=True)

        self._opened: Replay
        """The run of the latest session. The player may open it before the last frame of `_run` is painted."""
        self._run: Replay | None = None
        self._past: Replay | None = None
        """A copy of the run at the earlier moment that the page shows, if it names one."""
        self._seen_commands = 0
        self._items = ChosenItems()
        self._focus = Focus()
        """The tiles of the staged slide, and the pane below them."""

    def open(self, spec: Spec, seed: int) -> Session:
        """Create a session with the observers that the painters need. This is the player's opener."""
        self._opened = _replay(spec, seed)
        self._crashes.recording = self._opened.session.recording
        return self._opened.session

    @property
    def _shown(self) -> Replay:
        run = self._past or self._run
        assert run is not None, "The camera is aimed before it paints."
        return run

    # ------------------------------------------------------------ what is selected

    def aim(self, player: LessonPlayer) -> None:
        """Select the service, pane, node, moment and key that the player's page names."""
        view = self._view
        focus = player.page.focus
        self.follow(player)
        view.service = service_of(focus, focus.service or view.service)
        if focus.node is not None:
            view.node = player.scene.node(focus.node) or view.node
        choose_pane(view, player)
        view.spotlight = spotlight_of(focus, view.service, view.node)

        if focus.moment is not None and not player.is_explaining:
            self._past = _as_of(player.scene.session, moment_of(player))
        if focus.key:
            self._items.choose(view.service, focus.key, self._shown)

    def follow(self, player: LessonPlayer) -> None:
        """Show the present of the player's cluster, with a selection that is valid in it."""
        view = self._view
        self._past = None
        spec = self._opened.session.spec
        if self._run is None or self._run.session.spec != spec:  # The terminal opens a new screen then.
            view.service = spec.services[0].name
            view.node = spec.nodes[0]
            self._items = ChosenItems()
        if self._run is not self._opened:
            self._run = self._opened
            self._seen_commands = 0
        if view.node not in self._run.session.world.names:
            view.node = spec.nodes[0]
        self._follow_requests(player)

    def _follow_requests(self, player: LessonPlayer) -> None:
        """Select the service of the latest new request, unless a page that names its service is running."""
        commands = self._shown.session.interventions
        new_commands = [parse(command.text) for command in commands[self._seen_commands :]]
        self._seen_commands = len(commands)
        requests = [command for command in new_commands if isinstance(command, Ask)]
        is_service_fixed = player.page.focus.service and player.is_running
        if requests and not is_service_fixed:
            self._view.service = service_of(player.page.focus, requests[-1].service or self._view.service)

    def _stage(self, player: LessonPlayer, slide: Slide) -> None:
        hide_details(self._view, player, slide)
        self._view.staging = staging_of(player, slide, later=0)
        self._focus = Focus(tiles=player.page.focus.tiles, below=pane_of(player, slide))

    # ------------------------------------------------------------ stills and runs

    def still(self, player: LessonPlayer, slide: Slide) -> Frame:
        """Paint the picture that the terminal shows with this slide of the player's page."""
        self._stage(player, slide)
        return self._paint(player, seconds=None)

    def depends_on(self, slide: Slide, before: Slide) -> bool:
        """Return whether the slide `before` should stay visible with the one that has just been painted."""
        return lesson_layout.depends_on(slide, before, self._view)

    def record(self, player: LessonPlayer, slide: Slide) -> list[Frame]:
        """Run the commands that the player has started to their end, and return the frames, which end on a still."""
        if not player.is_running:
            return []
        self._start_run(player, slide._replace(case=()))
        run = self._shown
        visit = player.visits
        pace = Pace(max(STORY_SPEED, gentle(run.session.spec.network.latency)))
        frames: list[Frame] = []
        while True:
            reached = _run_frame(player, run, pace)
            if not player.is_running or player.visits != visit:
                break
            self._follow_requests(player)
            frames.append(self._paint(player, FRAME))
            if len(frames) >= SLOW_FRAMES and len(frames) % FRAMES_PER_SPEED == 0:
                pace = pace.faster()

        if run.now == reached:  # Otherwise the next page's `setup` has already changed the cluster.
            frames.append(self._paint(player, seconds=None))
        return frames

    def walk(self, player: LessonPlayer, slide: Slide, service: str) -> Iterator[Stop]:
        """Start the page's commands, and run them from step to step. `service` is as in `Walk`."""
        self._start_run(player, slide)
        assert self._view.staging is not None, "Starting a run stages its slide."
        self._view.staging = staging_of_step(self._view.staging)
        hide_for_step(self._view)

        run = self._shown
        with closing(Following(run.session, service=service)) as following:
            run.following = following
            player.advance()
            following.look()
            frames: list[Frame] = []
            while following.has_unseen or player.is_running:
                if following.has_unseen:
                    following.show_next()
                    yield Stop(following.steps[following.shown - 1], [*frames, self._paint(player, seconds=None)])
                    frames = []
                    continue
                _run_frame_of_walk(player, following)
                if player.is_running and len(frames) < SLOW_FRAMES:
                    frames.append(self._paint(player, FRAME))
        run.following = None

    def _start_run(self, player: LessonPlayer, slide: Slide) -> None:
        self.follow(player)
        self._stage(player, slide)
        if self._view.zoom == layout.DIAGRAM:  # It shows the past.
            self._view.zoom = layout.TILE

    # ------------------------------------------------------------ painting

    def _paint(self, player: LessonPlayer, seconds: float | None) -> Frame:
        """Paint the present. `seconds` is as in `Board.take`."""
        view = self._view
        run = self._shown
        run.session.run_until(run.now)  # A command may have left work in this instant, which a live run does too.
        view.chosen = self._items.of(run)
        if view.staging is not None and view.staging.has_events:
            events = excerpt_of(run, player.page.focus.events, view.service)
            view.events.shown = without_details(events, run, view.hidden)

        paint = self._painter.paint_walkthrough if player.lesson.is_walkthrough else self._painter.paint
        return paint(run, view, seconds, self._focus)


def _replay(spec: Spec, seed: int | str) -> Replay:
    run = Replay(spec, seed)
    run.actor = "step"  # The narration must not attribute the lesson's commands to the reader.
    return run


def _as_of(session: Session, at: int) -> Replay:
    """Return a copy of the session's run at an earlier instant."""
    past = _replay(session.spec, session.seed)
    past.session.kept = session.kept
    play_again(past.session, session.recording(), at)
    return past


def _run_frame(player: LessonPlayer, run: Replay, pace: Pace) -> int:
    """Let the player's commands run for one frame, and return the instant at which the player last acted.

    A frame without messages in flight is longer, so it ends early when one is sent.
    """
    is_hurried = run.pacing.is_waiting
    distance = pace.distance(FRAME, is_hurried)
    end = None if distance is None else run.now + distance
    watches_messages = is_hurried and pace.waiting_speed() > pace.speed
    visit = player.visits
    reached = run.now
    while player.is_running and player.visits == visit and (due := player.wants_at) is not None:
        limits = (due, end, run.now + run.stride if watches_messages else None)
        reached = min(limit for limit in limits if limit is not None)
        run.session.run_until(reached)
        player.catch_up()
        if reached == end or (watches_messages and not run.pacing.is_waiting):
            break
    return reached


def _run_frame_of_walk(player: LessonPlayer, following: Following) -> None:
    """Let the player's commands run for one frame, or until the walk has a new step or a new message."""
    session = player.scene.session
    end = session.world.now + following.distance(FRAME)
    while player.stage is Stage.RUNNING and (due := player.wants_at) is not None:
        next_at = session.world.next_at()
        session.run_until(min(due, end, end if next_at is None else next_at))
        player.catch_up()
        has_new_message = following.look()
        if has_new_message or following.has_unseen or session.world.now >= end:
            return

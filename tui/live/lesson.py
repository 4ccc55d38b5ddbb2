"""A lesson as a live run. Import this only to open a lesson, because it loads slowly."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass, replace
from functools import partial

from playground.runs.narration.following.walk import replay
from playground.runs.narration.story.monitor import Monitor
from playground.runs.narration.story.watchers import watching
from playground.session.language import Command, write
from playground.session.plugin.running import Done
from playground.session.session import Session, play_again
from playground.session.spec import Spec
from playground.teaching.lessons import LessonPlayer, Stage
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.experiment import Experiment
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.walk import walked_service
from tui.capture.log import ScreenLog
from tui.input.key_commands import CannotNow
from tui.live.following import Following
from tui.live.health_cache import HealthCache
from tui.live.live import MOMENT, LiveRun
from tui.live.pace import UNLIMITED, Pace
from tui.live.story import Story
from tui.live.verdict import Verdict

LEISURE = 4.0
"""Real seconds for which a lesson's commands run at the reader's pace."""
LEISURE_OF_REACTION = 2.0
"""Real seconds for which the reaction to a command runs at the reader's pace."""
LONGEST_WAIT = 30_000_000
"""Virtual microseconds for which the screen stands still to finish a step of the reader."""
QUICKENING = 0.5
"""After that the speed goes up one step in each such time, so that no run takes longer than about ten seconds."""
SKIPPED_FRAME = 0.1
"""Real seconds of a frame that is not shown, on the way to the next step of a walk."""


@dataclass
class PageWalk:
    """The walk through the run of the page with this index. The page stays on the screen until the walk is left.

    The player turns the page when the run ends, as it does without a walk, so a record does not depend on the steps.
    It has no outcome, since the lesson's text says what the run meant.
    """

    following: Following
    page: int
    began: int
    commands: int
    """How many commands had been given when it `began`."""
    back: int = 0
    """How many steps the reader has gone back."""

    @property
    def step(self) -> int:
        """The number of the step on the screen, counted from 1; 0 before the first."""
        return self.following.shown - self.back


class LessonScript:
    """A lesson as the script of a live run. It outlives its runs: each scene of the player has one."""

    def __init__(self, sitting: LessonSession) -> None:
        self.sitting = sitting
        self.player = LessonPlayer(sitting.lesson, sitting.attempt, self._open)
        self.player.stays_for_answers = True
        self.on_screen = self.player.scene
        """The cluster of the latest live run. The player may have gone on to another."""
        self._released = 0
        """The visit of a page in which the reader has started time."""
        self.walk: PageWalk | None = None
        self.first_slide = 0
        """The index of the slide at which the next page opens; -1 for a reader who goes back."""

    def _open(self, spec: Spec, seed: int) -> Session:
        """The log and the checkers must see the earlier pages too, which are played before there is a run."""
        self.log = ScreenLog.of(spec)
        session = Session(spec, seed, (self.log,))
        self.log.world = session.world
        self.watchers = watching(session, None)
        self.monitor = Monitor(session.world, spec, self.watchers)
        self.monitor.follow(session)
        self.experiment = Experiment(session, self.monitor, Phrases(self.sitting.lesson.language))
        return session

    def release(self, time_passes: bool = True) -> None:
        """Let time pass while this goal is open, or stop it again."""
        self._released = self.player.visits if time_passes else 0

    def due(self) -> int | None:
        """An instant of the next cluster may lie in this one's past, where it would be due for ever."""
        return self.player.wants_at if self.player.scene is self.on_screen else None

    def play(self) -> None:
        self.player.catch_up()

    def holds(self) -> bool:
        """Time stops while the reader reads, which includes a goal that is not begun. After the end it is free."""
        player = self.player
        if player.has_strayed:
            return not player.is_reacting
        if self.walk is not None:
            return player.stage is not Stage.RUNNING
        if player.stage is Stage.TRYING:
            return self._released != player.visits and not player.is_reacting
        return player.stage in (Stage.READING, Stage.ASKING, Stage.CODING)

    def after_action(self) -> Story:
        """The lesson continues."""
        return self

    def can_go_back(self) -> bool:
        """A lesson goes back by pages."""
        return False


class LessonRun(LiveRun):
    """The current scene of a lesson. The reader's commands go through its player."""

    def __init__(self, taught: LessonScript, pace: Pace) -> None:
        self.taught = taught
        self.scene = taught.player.scene
        taught.on_screen = self.scene
        for checker in taught.watchers:
            self.scene.session.world.remove_observer(checker.observe)  # A live run attaches them itself.
        super().__init__(self.scene.session, taught.log, pace, watchers=taught.watchers, monitor=taught.monitor)
        self.story = taught
        self.actor = "step"
        taught.walk = None
        self.own_pace = pace
        """The reader's, which returns after a run that was hurried."""
        self._leisure = LEISURE
        self._is_in_action = False
        self.has_cut_walk_short = False
        """Whether the reader has strayed from the last steps of a walk, and so has not seen the player's page yet."""

    @property
    def verdict(self) -> Verdict:
        """Counts no checks as passing, because a page may show the failure of one that is not watched live."""
        return Verdict(violation=super().verdict.violation)

    @property
    def walk(self) -> PageWalk | None:
        """The walk that the page has asked for, while it goes on."""
        return self.taught.walk

    @property
    def is_page_held(self) -> bool:
        """Whether the run has ended, and the player has gone on, while the reader is still on a step of its walk."""
        return self.walk is not None and self.taught.player.stage is not Stage.RUNNING

    @property
    def is_playing(self) -> bool:
        """Whether commands of the lesson, or of the reader, are playing out."""
        return self.taught.player.is_running or self.taught.player.is_reacting

    def go_on(self) -> None:
        """Let the player go on. If that starts a run with a walk, stop at its first step."""
        player = self.taught.player
        self.paused = False
        service = walked_service(player.lesson, player.number)
        page = player.number
        if service is None or player.is_explaining:
            player.advance()
            return
        self.stop_following()
        self.following = following = Following(self.session, service=service)
        self.taught.walk = PageWalk(following, page, self.now, len(self.session.interventions))
        player.advance()
        following.look()
        if following.has_unseen:
            following.show_next()
            self.paused = True

    def run_to_next_step(self) -> None:
        """Run the frames up to the walk's next stop at once."""
        while not (self.standing or self.closed):
            self.advance(SKIPPED_FRAME)
            self.work(MOMENT)

    def look_at_walk(self) -> None:
        """Call this before each picture. A walk ends with its run, unless it stands at a step."""
        if (walk := self.walk) is None:
            return
        if walk.following is not self.following:  # The reader follows something else.
            self.taught.walk = None
        elif self.is_page_held and not self.paused:
            self.stop_following()

    def stop_following(self) -> None:
        """This also ends the page's walk."""
        super().stop_following()
        self.taught.walk = None

    def do(self, command: str | Command, where: str = "console") -> Done:
        """Time then runs until the cluster has reacted, unless the goal leaves the timing to the reader."""
        text = command if isinstance(command, str) else write(command)
        carry_out = partial(super().do, where=where)
        with self._acting():
            return self.taught.player.command(text, carry_out, at_once=True)

    def take_step(self, text: str) -> None:
        """Carry out a step of the reader. A mere `wait` runs at full speed. Raises BadInput."""
        with self._acting():
            self.taught.player.step(text, at_once=True)
        if self.scene.reaction is None:
            self.hurry()

    @contextmanager
    def _acting(self) -> Iterator[None]:
        player = self.taught.player
        if self.closed or player.scene is not self.scene:
            raise CannotNow("the lesson has moved to another cluster")
        is_page_held = self.is_page_held
        player.is_before_goal |= is_page_held
        with self.one_action(), self.taught.experiment.acting():
            yield
        self.has_cut_walk_short |= is_page_held
        if self.walk is not None:
            self.stop_following()
        if player.is_reacting:
            self.taught.release(False)
            self.paused = False
            self.pace = self.own_pace
            self._leisure = LEISURE_OF_REACTION

    @contextmanager
    def one_action(self) -> Iterator[None]:
        self.arrive()
        was_in_action = self._is_in_action
        self._is_in_action = True
        try:
            yield
        finally:
            self._is_in_action = was_in_action

    def arrive(self, within: int = 0) -> None:
        """A line comes after all that the one before it has started, however fast it is typed or pasted."""
        super().arrive(within)
        self.settle()
        if self.taught.player.is_reacting and not (self.closed or self._is_in_action):
            self.run_to(self.now + LONGEST_WAIT)

    def pace_words(self) -> str:
        """Says so if time waits for the reader."""
        player = self.taught.player
        if self.walk is not None and self.walk.step:
            return player.say("walk-step", self.walk.step)
        if self.taught.holds():
            return player.say("time-stands" if player.has_manual_time else "time-waits")
        return super().pace_words()

    def hurry(self) -> None:
        """Run at full speed until time stands again."""
        self.pace = replace(self.pace, speed=UNLIMITED)

    def keep_pace(self) -> None:
        """The reader has chosen the speed, so the current run does not quicken."""
        self.own_pace = self.pace
        self._leisure = UNLIMITED

    def relax(self) -> None:
        """Return to the reader's pace, unless something is running."""
        if not self.is_playing:
            self.pace = self.own_pace
            self._leisure = LEISURE

    def advance(self, seconds: float) -> None:
        self.relax()
        if self.is_playing and not self.paused:
            self._leisure -= seconds
            if self._leisure < 0:
                self.pace = self.pace.faster()
                self._leisure = QUICKENING
        super().advance(seconds)

    def as_of(self, at: int, commands: int | None = None) -> LessonRun:
        """A stand-in for an earlier instant, which is good for taking frames and nothing else.

        It has only the first `commands`, if that is given.
        """
        past = copy(self)
        session = self.session
        past.log = ScreenLog.of(session.spec)
        past.session = Session(session.spec, session.seed, (past.log,))
        past.log.world = past.session.world
        past.watchers = watching(past.session, None)
        past.monitor = Monitor(past.session.world, session.spec, past.watchers)
        past.monitor.follow(past.session)
        past.readings = HealthCache(past.monitor, past.session.world)
        past.session.kept = session.kept
        past.following = None
        play_again(past.session, session.recording().first(commands), at)
        return past

    def as_of_step(self, walk: PageWalk) -> LessonRun:
        """A stand-in for the step that the reader has gone back to. As on the dashboard, the walk is told again."""
        past = self.as_of(walk.began, walk.commands)
        past.following = Following(past.session, service=walk.following.service)
        at = walk.following.steps[walk.step - 1].at
        replay(past.session, self.session.recording(), [past.following], at, stops_at_end=False)
        past.following.most_shown = walk.step
        past.following.show_passed()
        return past

    def close(self) -> None:
        """Also remove the scene's bug."""
        super().close()
        self.scene.close()

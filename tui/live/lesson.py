"""Runs a lesson on the dashboard, by connecting its `LessonPlayer` to a `LiveRun`.

The player decides what each page shows and when time may pass. It runs the pages on a *scene*, which is one simulated
cluster, and a lesson can have several scenes. The *reader* is the person who takes the lesson.

A page may set a *goal* for the reader to reach. Commands outside a goal are *free play*, which is not recorded. After a
command of the reader, time runs through the cluster's *reaction*, and then pauses again.

- `LessonScript` lasts for the whole lesson, and tells the run when to call the player and when to pause.
- `LessonRun` shows one scene, passes the reader's commands to the player, and speeds up long waits.
- `PageWalk` is the state of a *walk*, in which a page's commands are shown one step at a time.

This module is slow to import, so import it only to open a lesson.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass, replace
from functools import partial

from playground.cluster import Session, play_again
from playground.language import write_command
from playground.meters import LiveRecorder
from playground.model import Command, Spec
from playground.narration import Monitor
from playground.narration.follow import replay
from playground.system_api import Done
from playground.teaching.lessons import Experiment, LessonPlayer, LessonSession, Phrases, Stage, walked_service
from tui.capture.log import ScreenLog
from tui.input.key_commands import CannotNow
from tui.live.following import Following
from tui.live.health_cache import HealthCache
from tui.live.live import UNNOTICED_DELAY, LiveRun
from tui.live.pace import UNLIMITED, Pace
from tui.live.story import Story
from tui.live.verdict import Verdict

SECONDS_BEFORE_SPEEDUP = 4.0
"""Real seconds for which a lesson's own commands run at the reader's pace, before the run speeds up."""
REACTION_SECONDS_BEFORE_SPEEDUP = 2.0
"""Real seconds for which the reaction to a reader's command runs at the reader's pace, before the run speeds up."""
LONGEST_WAIT = 30_000_000
"""The most virtual time that is run, with the screen blocked, to finish the reader's last command (microseconds)."""
SPEEDUP_INTERVAL = 0.5
"""Real seconds between two further speed increases, once the first has been made."""
SKIPPED_FRAME = 0.1
"""The length, in real seconds, of the unpainted frames that lead to the next step of a walk."""

_NO_VISIT = 0
"""A value that `LessonPlayer.visits` never has, since it counts the arrival at the first page too."""


@dataclass
class PageWalk:
    """A step-by-step walk through the commands of one page, which stays on the screen until the walk is left.

    The player turns the page when the commands end, as it does without a walk, so the lesson's record does not depend
    on the steps. A walk shows no outcome, because the lesson's text explains the result.
    """

    following: Following
    page: int
    """The index of the page."""
    began: int
    """The instant at which the walk started (microseconds)."""
    commands: int
    """The number of commands that had been given when the walk started."""
    back: int = 0
    """How many steps the reader has gone back."""

    @property
    def step(self) -> int:
        """The number of the step on the screen, counted from 1; 0 before the first."""
        return self.following.shown - self.back


class LessonScript:
    """A lesson in the form of a `Story`, the interface through which a live run lets a script act.

    It outlives the runs, since each scene has a run of its own. `sitting` is the reader's session with the lesson.

    The player calls `_open_session` for each new scene, starting in its own constructor. That sets these attributes:
    `log` (the event log), `monitor` (the narrator, with its recorder) and `experiment` (which observes the reader's
    commands). They belong to the scene that was opened last.
    """

    def __init__(self, sitting: LessonSession) -> None:
        self.sitting = sitting  # The player's constructor calls `_open_session`, which needs this.
        self.player = LessonPlayer(sitting.lesson, sitting.attempt, self._open_session)
        self.player.stays_for_answers = True
        self.on_screen = self.player.scene
        """The scene of the latest live run. The player may already have moved on to another."""
        self._released_visit = _NO_VISIT
        """The value of `player.visits` when the reader let time pass, so that this applies to one page visit only."""
        self.walk: PageWalk | None = None
        self.first_slide = sitting.first_slide
        """The index of the slide at which the next page opens; -1 for its last slide."""

    def _open_session(self, spec: Spec, seed: int) -> Session:
        """Create the session for a new scene, with its observers attached.

        The log and the checkers must also see the earlier pages, which are replayed before there is a live run.
        """
        self.log = ScreenLog.of(spec)
        session = Session(spec, seed, (self.log,))
        self.log.world = session.world

        self.monitor = Monitor(LiveRecorder(session))
        self.experiment = Experiment(session, self.monitor, Phrases(self.sitting.lesson.language))
        return session

    def release(self, time_passes: bool = True) -> None:
        """Let time pass while the current page's goal is open or, with `time_passes` false, stop it again."""
        self._released_visit = self.player.visits if time_passes else _NO_VISIT

    def due(self) -> int | None:
        """Return the instant at which `play` must be called next, or None if there is none."""
        if self.player.scene is not self.on_screen:
            return None  # An instant of the next scene may lie in this one's past, where it would be due forever.
        return self.player.wants_at

    def play(self) -> None:
        """Let the player do what is due at the current instant."""
        self.player.catch_up()

    def holds(self) -> bool:
        """Return whether the run must stay paused for the reader.

        It must while the reader reads, answers or writes code, and until the reader starts on a goal. After the end of
        the lesson, time runs freely.
        """
        player = self.player
        if player.is_in_free_play:  # The reader is experimenting outside the lesson's script.
            return not player.is_reacting
        if self.walk is not None:
            return player.stage is not Stage.RUNNING
        if player.stage is Stage.TRYING:
            is_released = self._released_visit == player.visits
            return not is_released and not player.is_reacting
        return player.stage in (Stage.READING, Stage.ASKING, Stage.CODING)

    def after_action(self) -> Story:
        """Return this story, because a lesson continues after a command of the reader."""
        return self

    def can_go_back(self) -> bool:
        """Return False, because a lesson goes back by pages and not by time travel."""
        return False


class LessonRun(LiveRun):
    """The live run of a lesson's current scene. The reader's commands go through the player of the script `taught`.

    While commands are running (`is_playing`), `advance` raises the speed step by step once a few seconds have passed,
    and `hurry` raises it immediately. When they have finished, `restore_pace` restores `own_pace`.

    A walk starts in `go_on`. It ends when the reader gives a command or follows something else, or when
    `discard_finished_walk` finds that the reader has passed its last step.

    Inherited from `LiveRun`:

    - `pace` is the current speed, and `now` the virtual time in microseconds.
    - `paused` stops time, and `is_time_stopped` is true whenever time is stopped, for any reason.
    - `following` collects and shows the steps of a walk, or of a followed request.
    - `session` is the simulated cluster. `log`, `recorder`, `monitor` and `readings` (cached health) observe it.
    """

    def __init__(self, taught: LessonScript, pace: Pace) -> None:
        self.taught = taught
        self.scene = taught.player.scene
        taught.on_screen = self.scene
        super().__init__(self.scene.session, taught.log, pace, monitor=taught.monitor)

        self.story = taught
        self.actor = "step"  # The narration must not attribute the lesson's commands to the reader.
        taught.walk = None
        self.own_pace = pace
        """The pace that the reader chose. It is restored after the run has been sped up."""
        self._seconds_until_speedup = SECONDS_BEFORE_SPEEDUP
        """Real seconds of playing until the next speed increase; infinite after `keep_pace`."""
        self._is_in_action = False
        """Whether a `one_action` block is open."""
        self.has_cut_walk_short = False
        """Whether a command interrupted the last steps of a walk, so that the reader has not seen the next page."""

    @property
    def verdict(self) -> Verdict:
        """The invariant violation, if any, without a count of passing checks.

        A count would mislead, because a page may show the failure of a check that is not evaluated live.
        """
        return Verdict(violation=super().verdict.violation)

    @property
    def walk(self) -> PageWalk | None:
        """The current page's walk, or None if none is in progress."""
        return self.taught.walk

    @property
    def is_page_held(self) -> bool:
        """Whether the reader is still on a step of a walk, although the player has finished that page's commands."""
        return self.walk is not None and self.taught.player.stage is not Stage.RUNNING

    @property
    def is_playing(self) -> bool:
        """Whether the lesson's commands, or the reaction to the reader's, are still running."""
        return self.taught.player.is_running or self.taught.player.is_reacting

    def go_on(self) -> None:
        """Advance the lesson. If that starts a page's walk, pause at its first step."""
        player = self.taught.player
        self.paused = False
        page = player.number
        service = walked_service(player.lesson, page)  # None if the page has no walk.
        if service is None or player.is_explaining:
            player.advance()
            return

        self.stop_following()
        following = Following(self.session, service=service)
        self.following = following
        self.taught.walk = PageWalk(following, page, began=self.now, commands=len(self.session.interventions))
        player.advance()  # This starts the page's commands, so the walk must already exist to see their steps.

        following.look()  # Collect the steps that have happened in this instant.
        if following.has_unseen:
            following.show_next()
            self.paused = True

    def run_to_next_step(self) -> None:
        """Run to the walk's next stop immediately, without painting the frames in between."""
        while not (self.is_time_stopped or self.closed):
            self.advance(SKIPPED_FRAME)
            self.work(UNNOTICED_DELAY)

    def discard_finished_walk(self) -> None:
        """Discard the walk if it is over. Call this before painting each frame.

        A walk ends with its page's commands, unless it is paused at a step.
        """
        walk = self.walk
        if walk is None:
            return
        if walk.following is not self.following:  # The reader follows something else.
            self.taught.walk = None
        elif self.is_page_held and not self.paused:
            self.stop_following()

    def stop_following(self) -> None:
        """Stop showing steps, and end the page's walk."""
        super().stop_following()
        self.taught.walk = None

    def do(self, command: str | Command, where: str = "console") -> Done:
        """Execute a command of the reader through the lesson's player. Raises BadInput or CannotNow.

        Time then runs until the cluster has reacted, unless the page's goal leaves the timing to the reader.
        """
        text = command if isinstance(command, str) else write_command(command)
        execute = partial(super().do, where=where)
        with self._reader_action():
            return self.taught.player.command(text, execute, at_once=True)

    def take_step(self, text: str) -> None:
        """Execute a script step that the reader typed. A plain `wait` runs at full speed. Raises BadInput."""
        with self._reader_action():
            self.taught.player.step(text, at_once=True)
        if self.scene.reaction is None:  # The step started no reaction that the reader could watch.
            self.hurry()

    @contextmanager
    def _reader_action(self) -> Iterator[None]:
        """Enclose a command or step of the reader. Afterwards, end any walk and let the cluster react.

        Raises CannotNow if this run no longer shows the player's scene.
        """
        player = self.taught.player
        if self.closed or player.scene is not self.scene:
            raise CannotNow("the lesson has moved to another cluster")

        was_page_held = self.is_page_held
        if was_page_held:
            player.is_before_goal = True  # The reader has not seen the next page, and so not its goal either.
        with self.one_action(), self.taught.experiment.acting():
            yield

        if was_page_held:
            self.has_cut_walk_short = True
        if self.walk is not None:
            self.stop_following()
        if player.is_reacting:
            self.taught.release(time_passes=False)
            self.paused = False
            self.pace = self.own_pace
            self._seconds_until_speedup = REACTION_SECONDS_BEFORE_SPEEDUP

    @contextmanager
    def one_action(self) -> Iterator[None]:
        """Group the commands of one key press or console line, so that `arrive` lets no time pass between them."""
        self.arrive()
        was_in_action = self._is_in_action
        self._is_in_action = True
        try:
            yield
        finally:
            self._is_in_action = was_in_action

    def arrive(self, within: int = 0) -> None:
        """Finish the reaction to the reader's previous command, in addition to what `LiveRun.arrive` does.

        Each line thus takes effect after everything that the previous one started, however fast it is typed or pasted.
        """
        super().arrive(within)
        self.settle()
        if self.taught.player.is_reacting and not (self.closed or self._is_in_action):
            self.run_to(self.now + LONGEST_WAIT)  # This returns early once the lesson pauses the run again.

    def pace_words(self) -> str:
        """Describe the pace for the header: the step of a walk, a wait for the reader, or else the speed."""
        player = self.taught.player
        if self.walk is not None and self.walk.step:
            return player.say("walk-step", self.walk.step)
        if self.taught.holds():
            phrase_id = "time-stands" if player.has_manual_time else "time-waits"
            return player.say(phrase_id)  # This looks the phrase up in the lesson's language.
        return super().pace_words()

    def hurry(self) -> None:
        """Run at full speed until the current commands have finished."""
        self.pace = replace(self.pace, speed=UNLIMITED)

    def keep_pace(self) -> None:
        """Adopt the current pace as the reader's choice, and do not speed up the commands that are running."""
        self.own_pace = self.pace
        self._seconds_until_speedup = UNLIMITED

    def restore_pace(self) -> None:
        """Restore the reader's pace, unless commands are still running."""
        if not self.is_playing:
            self.pace = self.own_pace
            self._seconds_until_speedup = SECONDS_BEFORE_SPEEDUP

    def advance(self, seconds: float) -> None:
        """Start a frame, and increase the speed if the current commands have been running for too long."""
        self.restore_pace()
        if self.is_playing and not self.paused:
            self._seconds_until_speedup -= seconds
            if self._seconds_until_speedup < 0:
                self.pace = self.pace.faster()
                self._seconds_until_speedup = SPEEDUP_INTERVAL
        super().advance(seconds)

    def as_of(self, at: int, commands: int | None = None) -> LessonRun:
        """Return a copy of this run at the earlier instant `at`. The copy can be drawn, but must not be advanced.

        If `commands` is given, only that many of the recorded commands are replayed.
        """
        session = self.session
        past = copy(self)

        # The copy is shallow, so it needs its own session and observers.
        past.log = ScreenLog.of(session.spec)
        past.session = Session(session.spec, session.seed, (past.log,))
        past.log.world = past.session.world
        past.monitor = Monitor(LiveRecorder(past.session))
        past.readings = HealthCache(past.monitor, past.session.world)
        past.session.kept = session.kept
        past.following = None

        play_again(past.session, session.recording().first(commands), at)
        return past

    def as_of_step(self, walk: PageWalk) -> LessonRun:
        """Return a copy of this run at the step that the reader has gone back to, by replaying the walk."""
        past = self.as_of(walk.began, commands=walk.commands)
        past.following = Following(past.session, service=walk.following.service)

        step = walk.following.steps[walk.step - 1]
        replay(past.session, self.session.recording(), [past.following], step.at, stops_at_end=False)
        past.following.most_shown = walk.step  # Later steps of the same instant must stay hidden.
        past.following.show_passed()
        return past

    def close(self) -> None:
        """Stop the run and close its scene, which removes any bug that the scene planted."""
        super().close()
        self.scene.close()

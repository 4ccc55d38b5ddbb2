"""Saves the keyframes of a live run: snapshots from which an earlier instant can be rebuilt quickly.

Instants are in virtual microseconds, and parameters named `seconds` in real seconds.
"""

from __future__ import annotations

from collections.abc import Iterator
from math import inf
from pickle import PicklingError
from time import perf_counter

from playground.cluster import Session
from playground.debugger.time_travel import Branches, Contents, Draft, Keyframe, parts_of, progress_of
from playground.model import LogLine
from playground.narration import Monitor
from tui.capture.log import ScreenLog
from tui.systems.display import Display

TIME_PER_KEYFRAME = 7
"""The least real time between two keyframes, as a multiple of the time that it took to save the earlier one."""
QUICK_REPLAY = 0.11
"""Real seconds of simulation between two keyframes, where there is time for them. Going back repeats that work."""
CALM_WORK = 0.25
"""The share of the simulation that counts towards `QUICK_REPLAY` while nothing happens, which few questions are about.

Keyframes would otherwise take a quarter of a calm screen's CPU time.
"""
FAST_FORWARD_WORK = 0.35
"""The share of the simulation that counts towards the next keyframe during a fast-forward.

The user is waiting for its end, and may never go back into the stretch that it skips.
"""
FEWEST_TURNS = 500
"""The fewest turns between two keyframes. A slow-motion run mostly idles, which needs no keyframes."""
LONG_JUMP = 3_000_000
"""A jump of at least this length saves a keyframe near its goal, since it has time for few others (microseconds)."""
LANDING = 350_000
"""How far before the goal of a long jump that keyframe is saved, to serve queries made there (microseconds)."""
UNPICKLABLE = (PicklingError, TypeError, AttributeError)
"""The errors that pickling a third-party watcher may raise. Without keyframes, going back replays from time 0."""


def restore(keyframe: Keyframe) -> tuple[Session, ScreenLog, Monitor]:
    """Return a new session in the state of a live run's keyframe, with the log and the monitor that observe it."""
    session, (log, monitor) = keyframe.restore()
    session.world.add_observer(log)
    monitor.attach()
    return session, log, monitor


class KeyframeSaver:
    """Saves keyframes in short steps, and so rarely that they take only a small fraction of the real time.

    One is due when both countdowns have expired, or when a long jump has almost reached its goal.
    """

    def __init__(self, session: Session, log: ScreenLog, monitor: Monitor) -> None:
        self._session = session
        self._log = log
        self._monitor = monitor
        self._contents: Contents = {}
        self._steps: Iterator[bool] | None = None
        """The remaining steps of the keyframe that is being saved, if any."""
        self._time_left = 0.0
        """Real seconds until the next keyframe. Simulation counts, and so do frames that had time to spare."""
        self._work_left = 0.0
        """Real seconds of simulation until the next keyframe; infinite once the run has failed to pickle."""
        self.landing_at: int | None = None
        """The instant at which a long jump saves a keyframe; None if no such keyframe is planned."""

    @property
    def is_saving(self) -> bool:
        """Whether a keyframe is being saved. The world must not advance meanwhile."""
        return self._steps is not None

    def count_idle_time(self, seconds: float) -> None:
        """Count a frame that had time to spare towards the next keyframe."""
        self._time_left -= seconds

    def count_work(self, seconds: float, is_calm: bool = False, is_fast_forwarding: bool = False) -> None:
        """Count time spent on simulation towards the next keyframe."""
        if is_fast_forwarding:
            seconds *= FAST_FORWARD_WORK
        self._work_left -= CALM_WORK * seconds if is_calm else seconds
        self._time_left -= seconds

    def plan_landing(self, goal: int) -> None:
        """Plan a keyframe shortly before the goal of a jump, if the jump is long."""
        if goal - self._session.world.now >= LONG_JUMP:
            self.landing_at = goal - LANDING

    def postpone(self, seconds: float) -> None:
        """Abandon any keyframe in progress, and postpone the next one by `seconds` of simulation work."""
        self._steps = None
        self._work_left += seconds

    def pop_is_due(self) -> bool:
        """Return whether it is time for a keyframe, and clear `landing_at` if it has been reached."""
        if self.landing_at is not None and self._session.world.now >= self.landing_at:
            self.landing_at = None
            return self._work_left < inf
        return self._time_left <= 0 and self._work_left <= 0

    def start(self, branches: Branches, is_past: bool) -> None:
        """Start saving a keyframe for `branches`, unless too little has happened since their last one."""
        # Compare with the last keyframe of the whole branch: a stretch that has been run before already has keyframes.
        world = self._session.world
        commands = branches.current.interventions if is_past else self._session.interventions
        last_keyframe = branches.keyframes.before(max(world.now, branches.current.end), commands)
        turns_at_last_keyframe = last_keyframe.turns if last_keyframe is not None else 0
        if world.turns < turns_at_last_keyframe + FEWEST_TURNS:
            return

        self._steps = self._saving_steps(branches)
        self._time_left = 0.0  # A countdown that is overdue must not shorten the next interval.
        self.take_step()

    def take_step(self) -> None:
        """Continue the keyframe in progress, and postpone the next one in proportion to the time that this took."""
        assert self._steps is not None
        started_at = perf_counter()
        try:
            has_more_steps = next(self._steps, False)
        except UNPICKLABLE:
            self._steps = None
            self._work_left = inf
            return

        if not has_more_steps:
            self._steps = None
        self._time_left += TIME_PER_KEYFRAME * (perf_counter() - started_at)
        self._work_left = min(QUICK_REPLAY, self._time_left)

    def save_now(self, branches: Branches) -> bool:
        """Save a keyframe of this instant in one go. Return False if the run cannot be pickled."""
        try:
            return all(self._saving_steps(branches))  # Every step yields True, so this runs them all.
        except UNPICKLABLE:
            return False

    def _saving_steps(self, branches: Branches) -> Iterator[bool]:
        """Save a keyframe, yielding True after each step of a few milliseconds.

        Saving it all at once would delay a key press by several frames. The keyframe is abandoned if a command changes
        the world between two steps.
        """
        session = self._session
        draft = Draft((Display, LogLine), self._contents)
        progress_at_start = progress_of(session)
        for part in (*parts_of(session.world, self._monitor.recorder.watchers), self._log):
            draft.write(part)
            if part is session.world:
                draft.write_session(session)
            yield True
            if progress_of(session) != progress_at_start:
                return

        keyframe = Keyframe(session, (self._log, self._monitor), draft=draft)
        yield True
        branches.keyframes.add(keyframe)

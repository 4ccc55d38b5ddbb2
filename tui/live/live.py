"""`LiveRun`: a simulation that advances frame by frame while the user watches it and gives commands.

Each frame, `advance` sets a *goal*: the instant that the simulated world should reach. `work` approaches the goal by
raising the *horizon*, the instant up to which the world may run, one *stride* at a time. The *pump* runs the world in
short slices of real time, so that keys are still handled. Commands execute only once the world has reached its horizon.
They are therefore recorded at an instant that is complete, and replay identically.

At each horizon, these may act or stop time:

- the *story*, which gives commands by itself: a scenario, a lesson, or the replay of recorded commands;
- `following`, which shows one request, or the reaction to one action, step by step;
- breakpoints, and the `stops` of presentation mode.

A command that is given after going back starts a new *branch*, an alternative history. A *turn* is one event handled by
one state machine.

The run coordinates four parts: `runner` has the horizon and the pump, `pacing` decides how far a frame goes,
`keyframe_saver` saves the snapshots for going back, and `requests` tracks the user's pending requests.

Instants are in virtual microseconds, and parameters named `seconds` in real seconds. This module does not depend on
Textual.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import takewhile
from time import perf_counter
from typing import TYPE_CHECKING

from nodes.observation import Lost, Observation, Turn
from playground.cluster import Session
from playground.debugger.time_travel import NO_PAST, Branches, Chronicle, Journal, past_of
from playground.health import Line, LineKind
from playground.language import write_command
from playground.live_report import ObservedRun
from playground.meters import LiveRecorder
from playground.model import Command
from playground.narration import Monitor, NextStep
from playground.system_api import Done
from tui.capture.log import ScreenLog
from tui.live.breakpoints import Breakpoints
from tui.live.finale import Finale
from tui.live.following import Following
from tui.live.keyframe_saver import KeyframeSaver
from tui.live.pace import Pace
from tui.live.pacing import Pacing
from tui.live.stops import Stops
from tui.live.story import Remembered, Scripted, Story
from tui.live.user_requests import UserRequests
from tui.live.verdict import Verdict, verdict_of
from tui.live.world_runner import WorldRunner

if TYPE_CHECKING:
    from tui.live.pump import Pump

UNNOTICED_DELAY = 1.0
"""The longest delay, in real seconds, that a user is assumed not to notice."""

FAST_SPEED = 1.5
"""Above this speed, in virtual seconds per real second, a user is waiting for a result and not watching each frame."""

BLANK_STEPS = 1_000
"""A step skips at most this many agenda items without a visible effect, such as timers that were reset."""


class LiveRun:
    """A simulation on the screen. Call `advance` once per frame, `work` between frames, and `close` at the end.

    `advance` chooses each frame's goal from the first of these states that applies:

    1. *Stopped* (`paused`, `is_covered` or `is_held`): the goal is the horizon, so no time passes.
    2. *Rushing* (`rushing_to`, set by `rush_to`): the goal is that instant, and the run pauses on arrival.
    3. *Seeking* (`seeking`, set by the caller): there is no goal, and the run continues until a breakpoint is hit.
    4. *Playing*: `following` or else `pace` decides how far the goal lies ahead.

    A *jump* is a rush or a call of `run_to`. It ignores breakpoints, `stops` and the steps of `following`.

    In any state but the first, the run `is_fast_forwarding` if only the computer limits its speed. Slices are then
    longer, and pictures and keyframes are rarer.

    Between two calls of `work`, the world may be short of its horizon. Call `settle` before changing or recording it,
    as `do` and `update_branch` do. A thread can have only one pump, so close a run before another one starts its pump.

    `tui.live.served` subclasses this class, and uses its private fields for the goal.
    """

    max_blocking_time = UNNOTICED_DELAY
    """Real seconds for which a jump in time may block the screen."""
    actor = ""
    """The source of commands not typed here, if `branches` has no scenario: "step", "chaos", or "" for nobody."""
    is_covered = False
    """Whether a window is open over the screen, so that nobody would see what happens."""

    def __init__(
        self,
        session: Session,
        log: ScreenLog,
        pace: Pace,
        paused: bool = False,
        monitor: Monitor | None = None,
        defers_host: bool = False,
    ) -> None:
        """Attach to a session, and start running its world.

        If the session is not new, pass the `monitor` (narrator) that is observing it. `defers_host` postpones starting
        the pump, so that the first frame appears sooner. The caller must then run the world directly, and call
        `catch_up` afterwards.
        """
        self.session = session
        self.log = log
        """The run's event log. It has observed the session from the start."""
        log.follow(session)

        if past_of(session) is NO_PAST:
            Journal(session)
        self.monitor = Monitor(LiveRecorder(session)) if monitor is None else monitor

        self.runner = WorldRunner(session.world, self._new_pump)
        self.pacing = Pacing(session.world, log, self.monitor, pace)
        self.keyframe_saver = KeyframeSaver(session, log, self.monitor)
        self.requests = UserRequests(session)
        self.branches = Branches(session.spec)
        self.readings = self.pacing.pacer.readings
        """The cache of each service's health, which the pacer and the dashboard share."""

        self._init_narration(session)
        self._init_goal(paused)

        session.world.add_observer(self._observe)
        if not defers_host:
            self.runner.pump.run()

    def _init_narration(self, session: Session) -> None:
        """Start with every service on the screen, and with nothing scripted or followed."""
        self.watched = tuple(service.name for service in session.spec.services)
        """The services on the screen. The automatic pace slows down for no others."""
        self.story: Story | None = None
        self._story_due_at: int | None = None
        """When the story acts next, as it reported before the horizon was raised to that instant."""
        self.following: Following | None = None
        self.finale: Finale | None = None
        """Set if the run presents a scenario, and so stops at its end to show the result."""
        self._visible_events = 0
        """The number of turns and lost messages so far."""

    def _init_goal(self, paused: bool) -> None:
        """Start at the world's present instant, with no breakpoint and no instant to stop at."""
        self._goal: int | None = self.now
        """The instant that the current frame should reach; None for no limit."""
        self.behind = False
        """Whether the last frame missed its goal, so that virtual time is slower than requested."""
        self.is_fast_forwarding = False
        """Whether the frame has no goal, or the run is `behind` and the goal requires more than `FAST_SPEED`."""
        self._is_jumping = False
        """Whether a jump is in progress. `_begin_jump` sets this, and each `advance` derives it from `rushing_to`."""
        self.paused = paused
        self.stops = Stops()
        self.rushing_to: int | None = None
        """The instant to which the run is fast-forwarding, and at which it will pause."""
        self.breakpoints = Breakpoints()
        self.seeking = False
        """Whether the run is fast-forwarding until a breakpoint is hit."""
        self.hit = ""
        """The description of the breakpoint that has paused the run, or "". The screen clears it once reported."""
        self._breaking = False
        """Whether breakpoints are active. They are ignored during a jump."""

    @property
    def recorder(self) -> LiveRecorder:
        """The meters of the session, and the watchers of its invariants."""
        return self.monitor.recorder

    @property
    def observed(self) -> ObservedRun | None:
        """What a recording stores of the run so far; None if the log has no archive, or the run has failed."""
        if self.log.archive is None or self.failure is not None:
            return None
        return ObservedRun(self.recorder, self.log.archive)

    @property
    def pace(self) -> Pace:
        """The speed that the user has chosen or, at the automatic pace, the latest one."""
        return self.pacing.pace

    @pace.setter
    def pace(self, pace: Pace) -> None:
        self.pacing.pace = pace

    @property
    def horizon(self) -> int:
        """The instant up to which the world may run."""
        return self.runner.horizon

    def _new_pump(self) -> Pump:
        """Create the pump. A subclass overrides this to run its world without Trio."""
        from tui.live.pump import Pump, hosting

        return Pump(partial(hosting, self.session.world), self.runner.clock)

    def _observe(self, observation: Observation) -> None:
        """Count the observation if it is visible, and pass it on to the cache of health readings."""
        if isinstance(observation, Turn | Lost):
            self._visible_events += 1
        self.readings.observe(observation)

    @property
    def verdict(self) -> Verdict:
        """The result of the invariant checks so far."""
        return verdict_of(self.recorder.watchers)

    @property
    def expects_failure(self) -> bool:
        """Whether the run's scenario is meant to make a check fail."""
        scenario = self.branches.scenario
        return scenario is not None and bool(scenario.expect.fails)

    @property
    def is_at_the_end(self) -> bool:
        """Whether the run is paused at the end of the scenario that it presents."""
        return self.finale is not None and self.paused and self.finale.is_at(self.branches, self.now)

    @property
    def violation_count(self) -> int:
        """The number of invariant violations so far."""
        return sum(len(watcher.violations) for watcher in self.recorder.watchers)

    @property
    def now(self) -> int:
        """The world's true time, in microseconds."""
        return self.session.world.now

    @property
    def end(self) -> int:
        """The latest instant that this branch has reached."""
        return max(self.now, self.branches.current.end)

    @property
    def is_past(self) -> bool:
        """Whether the user has gone back in time."""
        return isinstance(self.story, Remembered) and self.story.is_past

    @property
    def can_go_back(self) -> bool:
        """Whether the user can look at an earlier moment. In a lesson that would lose the page."""
        return self.story is None or self.story.can_go_back()

    # ------------------------------------------------------------ branches and keyframes

    def update_branch(self) -> None:
        """End the frame with `settle`, and copy the narration, commands and any violation into the current branch."""
        self.settle()
        branch = self.branches.current
        if self.now >= branch.seen.until:
            branch.seen = Chronicle.of(self.monitor, self.now, self.results_since(0, self.monitor.services))
        if not self.is_past:
            branch.extend_to(self.session)
            branch.observed = self.observed
            branch.violation = self.verdict.violation

    def _begin_keyframe(self) -> None:
        """Start saving a keyframe if one is due."""
        if self.keyframe_saver.pop_is_due() and self.can_go_back:
            self.keyframe_saver.start(self.branches, self.is_past)

    def save_keyframe(self) -> bool:
        """Save a keyframe of this instant immediately. Return False if the run cannot be pickled."""
        return self.keyframe_saver.save_now(self.branches)

    @property
    def failure(self) -> BaseException | None:
        """The exception that ended the run between two commands, if there was one."""
        return self.runner.failure

    # ------------------------------------------------------------ time

    def note_speed(self, seconds: float) -> None:
        """Record the speed of the frame that has just ended. `seconds` is its real duration, including stalls."""
        self.pacing.measure_frame(seconds, has_target_speed=self.following is None)

    def advance(self, seconds: float) -> None:
        """Start a frame by setting the goal for `work`. `seconds` is the real time since the last frame.

        The world does not make up for a goal that the last frame missed. Under overload, virtual time slows down and
        the keys stay responsive.
        """
        now = self.session.world.now
        self.behind = not self.is_time_stopped and self._goal is not None and now < self._goal
        had_time_to_spare = not self.behind and self._goal is not None
        if had_time_to_spare:
            self.keyframe_saver.count_idle_time(seconds)
        self.pacing.frame_began_at = now

        if self.rushing_to is not None and now >= self.rushing_to:
            self.rushing_to = None
            self.paused = True
        self._is_jumping = self.rushing_to is not None

        if not self._breaking and self.breakpoints.looked_at != now:
            # Discard the result, because whatever a jump has passed must not count as a hit.
            self.breakpoints.look(self.session, self.violation_count)
        self._breaking = bool(self.breakpoints.all) and not self._is_jumping

        if self.is_time_stopped or self._is_jumping or self.seeking or not self.pace.automatic:
            self.pacing.pacer.skip()
        self.readings.set_calm(self.is_calm)

        if self.is_time_stopped:
            self._goal = self.horizon
        else:
            self._goal = self.rushing_to or self._next_goal(seconds)

        if self._goal is None:
            self.is_fast_forwarding = True
        else:
            self.is_fast_forwarding = self.behind and self._goal - self.horizon > FAST_SPEED * seconds * 1e6

    @property
    def is_time_stopped(self) -> bool:
        """Whether virtual time is stopped, because the run is paused or covered, or the story waits for the user."""
        return self.paused or self.is_covered or self.is_held

    @property
    def is_held(self) -> bool:
        """Whether the story waits for the user."""
        return self.story is not None and self.story.holds()

    def _next_goal(self, seconds: float) -> int | None:
        """Update `seeking` for a frame of `seconds`, and return its goal, or None for no limit."""
        self.pacing.is_hurrying = False
        if not self._breaking:
            self.seeking = False  # There is no breakpoint that could end the search.
        if self.seeking:
            return None

        following = self.following
        if following is not None:
            if following.sets_the_pace:
                return self.horizon + following.distance(seconds)
            replay_end = following.present  # The moment that the user left to watch a replay, if this is one.
            if replay_end is not None and self.now < replay_end.at:
                return replay_end.at  # A replay skips the time between its steps.

        if self.pace.automatic:
            awaits_step = self.story is not None and self.story.due() is not None
            awaits_timeout = self.requests.awaits_timeout()
            return self.horizon + self.pacing.automatic_distance(seconds, self.watched, awaits_step, awaits_timeout)

        distance = self.pacing.fixed_distance(seconds)
        return None if distance is None else self.horizon + distance

    def pace_words(self) -> str:
        """Describe the pace for the header, such as "paused", "1/4 speed" or "slowed down for Raft's election"."""
        if self.following is not None and self.following.shown:
            return self.following.words()
        if self.is_time_stopped:
            return "the end" if self.is_at_the_end else "paused"
        if self.seeking:
            return "fast-forward to the next breakpoint"
        if self.rushing_to is not None:
            return f"fast-forward to {self.rushing_to / 1e6:.3f} s"
        return self.pacing.describe()

    def needs_every_frame(self, service: str) -> bool:
        """Return whether the service's tile must be repainted in every frame.

        At the automatic pace, a service that is only waiting does not need that.
        """
        if self.pace.automatic and self.following is None:
            return self.pacing.pacer.is_in_motion(service)
        return bool(self.monitor.services[service].latest.episode)

    @property
    def is_calm(self) -> bool:
        """Whether the run is keeping up with the automatic pace, and nothing calls for a closer look than usual."""
        is_playing = not (self.is_time_stopped or self.seeking or self._is_jumping)
        is_keeping_up = not (self.behind or self.keyframe_saver.is_saving)
        is_automatic = self.pace.automatic and self.following is None
        return is_playing and is_keeping_up and is_automatic and self.pacing.pacer.is_calm(self.watched)

    def results_since(self, since: int, services: Container[str]) -> list[Line]:
        """Return the results in these services from the instant `since` on, oldest first.

        They are the story's outcomes and stages, and the stages of the user's writes.
        """
        tracer = self.log.tracer
        results = []
        for lines in (tracer.results, self.monitor.story):
            for line in takewhile(lambda line: line.at >= since, reversed(lines)):
                if line.is_stop and line.service in services and not tracer.repeats(line):
                    results.append(line)
        results.reverse()
        return sorted(results, key=lambda line: line.at)

    def immediate_result(self, service: str) -> Line | None:
        """Return the line on an isolated leader, if the latest command has caused that at this very instant.

        Time need not pass for this result, and the next election would end it.
        """
        interventions = self.session.interventions
        if not interventions or interventions[-1].is_request:
            return None
        for line in takewhile(lambda line: line.at == self.now and line.service, reversed(self.monitor.story)):
            if line.kind is LineKind.LEADER_ISOLATED and line.service == service:
                return line
        return None

    def next_step(self) -> NextStep | None:
        """Return the next step of the scenario or of the replay, or None if there is none."""
        return self.story.next_step() if isinstance(self.story, Scripted | Remembered) else None

    def work(self, seconds: float) -> bool:
        """Run towards the goal for up to `seconds`. Return True if the goal was reached or the run has ended."""
        deadline = perf_counter() + seconds
        while not self.closed:
            time_left = deadline - perf_counter()
            if time_left <= 0:
                return False

            if self.keyframe_saver.is_saving:
                self.keyframe_saver.take_step()
            else:
                is_at_horizon, elapsed = self.runner.run_slice(time_left, slice_seconds=seconds)
                self.keyframe_saver.count_work(elapsed, self.is_calm, self.is_fast_forwarding)
                if not is_at_horizon:
                    continue
                if not self.closed:
                    self._begin_keyframe()

            if self.keyframe_saver.is_saving:
                continue
            has_more_to_do = self._act_at_horizon()
            if not has_more_to_do:
                return True
        return True

    def _act_at_horizon(self) -> bool:
        """Let the story act, check every reason to stop, and raise the horizon. Return whether work remains.

        The world must have reached its horizon. Setting the goal to the horizon ends the frame here.
        """
        self._play_story_if_due()  # This comes first, so that the checks below see the effect of its commands.

        if self.following is not None:
            self._update_following(self.following)
        has_own_stops = self.following is not None and self.following.sets_the_pace
        services_to_stop_for = () if has_own_stops else self.watched
        if self.stops.is_reached(self.now, lambda since: self.results_since(since, services_to_stop_for)):
            self._pause_unless_jumping()

        self._story_due_at = self.story.due() if self.story else None
        is_held = self.story and self.story.holds()
        if is_held or self.pacing.must_end_frame(self.watched):
            self._goal = self.horizon

        if self._breaking:
            hit = self.breakpoints.look(self.session, self.violation_count)
            if hit:
                self.hit = hit
                self.paused = True
                self._goal = self.horizon

        old_horizon = self.horizon
        self.runner.raise_horizon(self._next_horizon())
        is_story_due = self._story_due_at is not None and self._story_due_at <= old_horizon
        return self.horizon > old_horizon or is_story_due

    def _play_story_if_due(self) -> None:
        """Let the story give the commands that are due, and stop if that has ended the scenario."""
        if self.story and self._story_due_at is not None and self._story_due_at <= self.horizon:
            self._story_due_at = None
            self.story.play()
            if self.finale is not None and self.finale.notice(self.branches, self.now, self.monitor):
                self._stop_at_the_end()

    def _pause_unless_jumping(self) -> None:
        """Pause at the horizon, unless the run is heading for a requested instant."""
        if not self._is_jumping:
            self.paused = True
            self._goal = self.horizon

    def _stop_at_the_end(self) -> None:
        """Pause at the end of a scenario. This also ends a fast-forward, which would otherwise skip the result."""
        if self.rushing_to is not None:
            self.rushing_to = None
            self._is_jumping = False
        self._pause_unless_jumping()

    def _update_following(self, following: Following) -> None:
        """Collect the new steps of the followed request, and pause to show the next one unless this is a jump."""
        self.session.run_until(self.now)  # A replayed command may have left work in this instant.
        if self._is_jumping:
            following.show_passed()
            return
        has_new_message = following.look()
        if has_new_message and following.sets_the_pace:
            self._goal = self.horizon
        if following.has_unseen and not self.paused:
            following.show_next()
            self._pause_unless_jumping()

    def stop_following(self) -> None:
        """Stop showing a request or a reaction step by step. It continues in the simulation."""
        if self.following is not None:
            self.following.close()
            self.following.forget_count()
        self.following = None

    def _next_horizon(self) -> int:
        """Return the instant one stride ahead, or an earlier one at which the run may have to act or stop."""
        may_stop = self.following is not None or self.stops.at_outcomes
        # This holds during a jump too, which must find the same steps as normal playback does.
        is_following_steps = self.following is not None and self.following.sets_the_pace
        checks_every_event = self._breaking or is_following_steps or (may_stop and not self._is_jumping)

        next_event_at = None
        if checks_every_event or self.pacing.is_hurrying:
            next_event_at = self.session.world.next_at()
        if next_event_at is not None and self.pace.automatic and not checks_every_event:
            next_event_at = max(next_event_at, self.horizon + self.pacing.pacer.stride)

        candidates = (self._goal, self._story_due_at, next_event_at, self.stops.next_after(self.horizon))
        limits = [at for at in candidates if at is not None]
        landing_at = self.keyframe_saver.landing_at
        if landing_at is not None and landing_at > self.horizon:
            limits.append(landing_at)

        earliest = min([self.horizon + self.runner.stride.length, *limits])
        return max(self.horizon, earliest)

    def settle(self) -> None:
        """Run the world to its horizon, and end the current frame there."""
        self.runner.pump.run()
        self._goal = self.horizon
        self.pacing.is_hurrying = False

    def catch_up(self) -> None:
        """Move the horizon to the world's time, after the caller has run the world directly."""
        self.runner.raise_horizon(self.now)
        self._goal = self.now
        self.pacing.frame_began_at = self.now
        if self.runner.has_started:
            self.settle()
        self.pacing.pacer.skip()

    def step(self) -> bool:
        """Pause, and run until something visible happens. Return False if nothing does within `BLANK_STEPS`."""
        self.paused = True
        self.settle()

        events_before = self._visible_events
        for _ in range(BLANK_STEPS):
            story_due_at = self.story.due() if self.story else None
            candidates = (self.session.world.next_at(), story_due_at)
            next_at = min((at for at in candidates if at is not None), default=None)
            if next_at is None or self.closed:
                return False

            self.run_to(next_at)
            if self._visible_events > events_before:
                return True
        return False

    # ------------------------------------------------------------ jumps

    def _begin_jump(self, at: int) -> None:
        """Make `at` the goal, and ignore stops and breakpoints on the way there."""
        self._goal = max(at, self.horizon)
        self.pacing.is_hurrying = False
        self._breaking = False
        self._is_jumping = True
        self.keyframe_saver.plan_landing(at)

    def run_to(self, at: int) -> None:
        """Run up to and including the instant `at`, however long that takes. Raises `failure`, if there is one.

        The run stops earlier if the story starts to wait for the user.
        """
        self._begin_jump(at)
        while not self.work(1.0):
            pass
        self.pacing.pacer.skip()
        if self.failure is not None:
            raise self.failure

    def rush_to(self, at: int) -> None:
        """Fast-forward to the instant `at` and pause there, or earlier where a scenario first ends.

        After `max_blocking_time` the work continues frame by frame, so that keys are still handled. Raises `failure`,
        if there is one.
        """
        self._begin_jump(at)
        self.rushing_to = at
        self.is_fast_forwarding = True
        has_arrived = self.work(self.max_blocking_time)
        self.is_fast_forwarding = not has_arrived
        self.paused = has_arrived
        self.rushing_to = None if has_arrived else at
        if self.failure is not None:
            raise self.failure

    def arrive(self, within: int = 0) -> None:
        """Complete a fast-forward in progress if it has at most `within` microseconds to go.

        A longer one continues. If it is still in the past, it is first run to the end of the branch (or to its goal, if
        that comes first), because a command given in the past would start a new branch.
        """
        goal = self.rushing_to
        if goal is None:
            return

        if goal - self.now <= within:
            self.run_to(goal)
            self.rushing_to = None
            self.paused = True
        elif self.is_past:
            self.run_to(min(goal, self.end))
            self.rush_to(goal)

    # ------------------------------------------------------------ the user's commands

    def do(self, command: str | Command, where: str = "console") -> Done:
        """Execute a command now. In the past, this starts a new branch. Raises BadInput if the command is invalid.

        `where` names the source of the command. If the command sends a request, `requests.pop_completed` returns its
        result later.
        """
        self.arrive()
        self.settle()  # A command given in an incomplete instant would not replay identically.
        done = self.session.do(command, where)
        if done.request_id is not None:
            self.requests.awaited[done.request_id] = done.text
        self.settle()

        self.pacing.pacer.skip()
        self.pacing.allows_slow_motion = True
        self.stops.has_new_command = True
        if self.following is not None:
            self.following.show_all()
        self.rushing_to = None

        if self.is_past:
            self.branches.fork(self.session.interventions)
            self.stops.instants.clear()  # They belong to the branch that was left.
            self.branches.current.is_reported = bool(self.violation_count)
        command_index = len(self.session.interventions) - 1
        self.branches.current.typed[command_index] = command if isinstance(command, str) else write_command(command)

        if self.story:
            self.story = self.story.after_action()
            self._story_due_at = None
        return done

    @contextmanager
    def one_action(self) -> Iterator[None]:
        """Group the commands of one key press or console line. No time passes between them, even in a lesson."""
        self.arrive()
        yield

    @property
    def closed(self) -> bool:
        """Whether the run has ended."""
        return self.runner.has_ended

    def close(self) -> None:
        """Stop the run, and release the thread for another one. It is safe to call this twice."""
        self.session.world.remove_observer(self._observe)
        self.runner.pump.close()

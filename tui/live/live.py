"""`LiveRun`: a simulation that advances frame by frame while the user watches it and gives commands.

Each frame, `advance` sets a *goal*: the instant that the simulated world should reach. `work` approaches the goal by
raising the *horizon*, the instant up to which the world may run, one *stride* at a time. The *pump* runs the world in
short slices of real time, so that keys are still handled. Commands execute only once the world has reached its horizon.
They are therefore recorded at an instant that is complete, and replay identically.

At each horizon, these may act or stop time:

- the *story*, which gives commands by itself: a scenario, a lesson, or the replay of recorded commands;
- `following`, which shows one request, or the reaction to one action, step by step;
- breakpoints, and the `stops` of presentation mode.

The run also saves *keyframes*, snapshots from which an earlier instant can be rebuilt quickly. A command that is given
after going back starts a new *branch*, an alternative history. A *turn* is one event handled by one state machine.

Instants are in virtual microseconds, and parameters named `seconds` in real seconds. This module does not depend on
Textual.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import cached_property, partial
from math import inf
from pickle import PicklingError
from time import perf_counter
from typing import TYPE_CHECKING

from algorithms.machine import Record
from nodes.observation import Lost, Observation, Turn
from playground.debug.travel.branches import Branches
from playground.debug.travel.chronicle import Chronicle
from playground.debug.travel.journal import NO_PAST, Journal, past_of
from playground.debug.travel.keyframes import Contents, Draft, Keyframe, parts_of, progress_of
from playground.runs.narration.story.monitor import Monitor
from playground.runs.narration.story.steps import NextStep
from playground.runs.narration.story.watchers import watching
from playground.session.events.log_line import LogLine
from playground.session.language import Command, write
from playground.session.plugin.running import Done
from playground.session.plugin.system import Watcher
from playground.session.session import Session
from tui.capture.log import ScreenLog
from tui.live.breakpoints import Breakpoints
from tui.live.finale import Finale
from tui.live.following import Following
from tui.live.pace import Pace, SlowdownDetector, speed_words
from tui.live.pacer import Pacer
from tui.live.stops import Stops
from tui.live.story import Remembered, Scripted, Story
from tui.live.stride import Stride
from tui.live.verdict import Verdict, verdict_of
from tui.systems.display import Display

if TYPE_CHECKING:
    from nodes.host import SteppingClock
    from tui.live.pump import Pump

UNNOTICED_DELAY = 1.0
"""The longest delay, in real seconds, that a user is assumed not to notice."""

BLANK_STEPS = 1_000
"""A step skips at most this many agenda items without a visible effect, such as timers that were reset."""

BLOCKED = range(100_000, 30_000_000)
"""The ages at which a pending request of the client panel is fast-forwarded. Some clients never time out."""

TIME_PER_KEYFRAME = 7
"""The least real time between two keyframes, as a multiple of the time that it took to save the earlier one."""
QUICK_REPLAY = 0.11
"""Real seconds of simulation between two keyframes, where there is time for them. Going back repeats that work."""
FEWEST_TURNS = 500
"""The fewest turns between two keyframes. A slow-motion run mostly idles, which needs no keyframes."""
LONG_JUMP = 3_000_000
"""A jump of at least this length saves a keyframe near its goal, since it has time for few others (microseconds)."""
LANDING = 350_000
"""How far before the goal of a long jump that keyframe is saved, to serve queries made there (microseconds)."""
UNPICKLABLE = (PicklingError, TypeError, AttributeError)
"""The errors that pickling a third-party watcher may raise. Without keyframes, going back replays from time 0."""


class _KeyframeSchedule:
    """Decides when a keyframe is due, so that saving keyframes takes only a small fraction of the real time.

    One is due when both countdowns have expired, or when a long jump has almost reached its goal.
    """

    def __init__(self) -> None:
        self.time_left = 0.0
        """Real seconds until the next keyframe. Simulation counts, and so do frames that had time to spare."""
        self.work_left = 0.0
        """Real seconds of simulation until the next keyframe; infinite once the run has failed to pickle."""
        self.landing_at: int | None = None
        """The instant at which a long jump saves a keyframe; None if no such keyframe is planned."""

    def pop_is_due(self, now: int) -> bool:
        """Return whether a keyframe is due at the instant `now`, and clear `landing_at` if it has been reached."""
        if self.landing_at is not None and now >= self.landing_at:
            self.landing_at = None
            return self.work_left < inf
        return self.time_left <= 0 and self.work_left <= 0

    def charge(self, seconds: float) -> None:
        """Postpone the next keyframe in proportion to the `seconds` just spent on saving one."""
        self.time_left += TIME_PER_KEYFRAME * seconds
        self.work_left = min(QUICK_REPLAY, self.time_left)


class LiveRun:
    """A simulation on the screen. Call `advance` once per frame, `work` between frames, and `close` at the end.

    `advance` chooses each frame's goal from the first of these states that applies:

    1. *Stopped* (`paused`, `is_covered` or `is_held`): the goal is the horizon, so no time passes.
    2. *Rushing* (`rushing_to`, set by `rush_to`): the goal is that instant, and the run pauses on arrival.
    3. *Seeking* (`seeking`, set by the caller): there is no goal, and the run continues until a breakpoint is hit.
    4. *Playing*: `following` or else `pace` decides how far the goal lies ahead.

    A *jump* is a rush or a call of `run_to`. It ignores breakpoints, `stops` and the steps of `following`.

    Between two calls of `work`, the world may be short of its horizon. Call `settle` before changing or recording it,
    as `do` and `update_branch` do. A thread can have only one pump, so close a run before another one starts its pump.

    `tui.live.served` subclasses this class, and uses its private fields for the goal and for saving keyframes.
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
        watchers: list[Watcher] | None = None,
        monitor: Monitor | None = None,
        defers_host: bool = False,
    ) -> None:
        """Attach to a session, and start running its world.

        If the session is not new, pass the `watchers` (invariant checkers) and the `monitor` (narrator) that have
        observed it so far. `defers_host` postpones starting the pump, so that the first frame appears sooner. The
        caller must then run the world directly, and call `catch_up` afterwards.
        """
        self.session = session
        self.log = log
        """The run's event log. It has observed the session from the start."""
        log.world = session.world

        self._attach_observers(session, watchers, monitor)
        self._init_narration(session)
        self._init_time_travel(session)
        self._init_stopping(paused)
        self._init_pacing(session, pace)

        session.world.add_observer(self._observe)
        if not defers_host:
            self.pump.run()

    def _attach_observers(self, session: Session, watchers: list[Watcher] | None, monitor: Monitor | None) -> None:
        """Attach the observers that check, record and narrate the run, unless the session already has them."""
        self.watchers = watching(session, watchers)
        """The invariant checkers, which report a violation as soon as it happens."""
        if past_of(session) is NO_PAST:
            Journal(session)

        if monitor is None:
            monitor = Monitor(session.world, session.spec, self.watchers)
        self.monitor = monitor
        self.monitor.follow(session)
        self.monitor.attach()

        self._pacer = Pacer(self.monitor, session.world)
        """Chooses the speed at the automatic pace. After its `skip`, it does not slow down for earlier events."""
        self.readings = self._pacer.readings
        """The cache of each service's health, which the pacer and the dashboard share."""

    def _init_narration(self, session: Session) -> None:
        """Start with every service on the screen, and with nothing scripted, followed or awaited."""
        self.watched = tuple(service.name for service in session.spec.services)
        """The services on the screen. The automatic pace slows down for no others."""
        self.story: Story | None = None
        self._story_due_at: int | None = None
        """When the story acts next, as it reported before the horizon was raised to that instant."""
        self.following: Following | None = None
        self.finale: Finale | None = None
        """Set if the run presents a scenario, and so stops at its end to show the result."""
        self.awaited: dict[int, str] = {}
        """The text of each user request whose response has not been shown yet, by request id."""
        self.panel_requests: dict[int, int] = {}
        """When each request of the client panel was sent, by request id, until it has a response."""

    def _init_time_travel(self, session: Session) -> None:
        """Start with one branch, and with no keyframe to go back to."""
        self.branches = Branches(session.spec)
        self._keyframe_contents: Contents = {}
        self._keyframe_schedule = _KeyframeSchedule()
        self._keeping: Iterator[bool] | None = None
        """The remaining steps of the keyframe that is being saved, if any."""
        self._is_jumping = False
        """Whether a jump is in progress. `_begin_jump` sets this, and each `advance` derives it from `rushing_to`."""

    def _init_stopping(self, paused: bool) -> None:
        """Start with no breakpoint, and no instant to stop at."""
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

    def _init_pacing(self, session: Session, pace: Pace) -> None:
        """Start at the world's present instant, with no frame in progress."""
        self.pace = pace
        self.allows_slow_motion = True
        """Whether the automatic pace slows down for a reaction. Each command sets this again."""
        self.real_speed = 0.0
        """Virtual seconds per real second, over the last frame."""
        self._slowdown = SlowdownDetector()
        self.behind = False
        """Whether the last frame missed its goal, so that virtual time is slower than requested."""
        self.horizon = session.world.now
        """The instant up to which the world may run."""
        self._pump: Pump | None = None
        self._goal: int | None = session.world.now
        """The instant that the current frame should reach; None for no limit."""
        self._frame_began_at = session.world.now
        self._stride = Stride()
        self._visible_events = 0
        """The number of turns and lost messages so far."""
        self._hurrying = False
        """Whether the current frame must end early if something happens that is worth watching."""

    @cached_property
    def clock(self) -> SteppingClock:
        """Trio's clock, which stops at the horizon."""
        from nodes.host import SteppingClock

        return SteppingClock(horizon=self.horizon, guest=True)

    @property
    def pump(self) -> Pump:
        """The pump that runs the world. It is started, and Trio is imported, on first use."""
        if self._pump is None:
            self._pump = self._new_pump()
        return self._pump

    def _new_pump(self) -> Pump:
        """Create the pump. A subclass overrides this to run its world without Trio."""
        from tui.live.pump import Pump, hosting

        return Pump(partial(hosting, self.session.world), self.clock)

    def _observe(self, observation: Observation) -> None:
        """Count the observation if it is visible, and pass it on to the cache of health readings."""
        if isinstance(observation, Turn | Lost):
            self._visible_events += 1
        self.readings.observe(observation)

    @property
    def verdict(self) -> Verdict:
        """The result of the invariant checks so far."""
        return verdict_of(self.watchers)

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
        return sum(len(watcher.violations) for watcher in self.watchers)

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
            branch.seen = Chronicle.of(self.monitor, self.now)
        if not self.is_past:
            branch.extend_to(self.session)
            branch.violation = self.verdict.violation

    def _begin_keyframe(self) -> None:
        """Start saving a keyframe if one is due."""
        is_due = self._keyframe_schedule.pop_is_due(self.now)
        if not is_due or not self.can_go_back:
            return

        # Compare with the last keyframe of the whole branch: a stretch that has been run before already has keyframes.
        commands = self.branches.current.interventions if self.is_past else self.session.interventions
        last_keyframe = self.branches.keyframes.before(self.end, commands)
        turns_at_last_keyframe = last_keyframe.turns if last_keyframe is not None else 0
        if self.session.world.turns < turns_at_last_keyframe + FEWEST_TURNS:
            return

        self._keeping = self._keyframe_steps()
        self._keyframe_schedule.time_left = 0.0  # A countdown that is overdue must not shorten the next interval.
        self._continue_keyframe(self._keeping)

    def _continue_keyframe(self, steps: Iterator[bool]) -> None:
        """Take one step of saving a keyframe, and postpone the next keyframe in proportion to the time it took."""
        started_at = perf_counter()
        try:
            has_more_steps = next(steps, False)
        except UNPICKLABLE:
            self._keeping = None
            self._keyframe_schedule.work_left = inf
            return

        self._keeping = steps if has_more_steps else None
        self._keyframe_schedule.charge(perf_counter() - started_at)

    def _keyframe_steps(self) -> Iterator[bool]:
        """Save a keyframe, yielding True after each step of a few milliseconds.

        Saving it all at once would delay a key press by several frames. The keyframe is abandoned if a command changes
        the world between two steps.
        """
        draft = Draft((Display, LogLine), self._keyframe_contents)
        progress_at_start = progress_of(self.session)
        for part in (*parts_of(self.session.world, self.watchers), self.log):
            draft.write(part)
            if part is self.session.world:
                draft.write_session(self.session)
            yield True
            if progress_of(self.session) != progress_at_start:
                return

        keyframe = Keyframe(self.session, (self.log, self.watchers, self.monitor), draft=draft)
        yield True
        self.branches.keyframes.add(keyframe)

    @property
    def is_saving_keyframe(self) -> bool:
        """Whether a keyframe is being saved. The world does not advance meanwhile."""
        return self._keeping is not None

    def put_off_keyframes(self, seconds: float) -> None:
        """Abandon any keyframe in progress, and postpone the next one by `seconds` of simulation work."""
        self._keeping = None
        self._keyframe_schedule.work_left += seconds

    def save_keyframe(self) -> bool:
        """Save a keyframe of this instant immediately. Return False if the run cannot be pickled."""
        try:
            return all(self._keyframe_steps())  # Every step yields True, so this runs them all.
        except UNPICKLABLE:
            return False

    @property
    def failure(self) -> BaseException | None:
        """The exception that ended the run between two commands, if there was one."""
        return None if self._pump is None else self._pump.failure

    # ------------------------------------------------------------ time

    def note_speed(self, seconds: float) -> None:
        """Record the speed of the frame that has just ended. `seconds` is its real duration, including stalls."""
        virtual_time = self.now - self._frame_began_at
        self.real_speed = virtual_time / (seconds * 1e6) if seconds > 0 else 0.0

        if self.following is not None:
            target_speed = 0.0  # No particular speed is requested.
        elif self.pace.automatic:
            target_speed = self._pacer.tempo.speed
        else:
            target_speed = self.pace.speed
        self._slowdown.note(target_speed, self.real_speed, seconds)

    def advance(self, seconds: float) -> None:
        """Start a frame by setting the goal for `work`. `seconds` is the real time since the last frame.

        The world does not make up for a goal that the last frame missed. Under overload, virtual time slows down and
        the keys stay responsive.
        """
        now = self.session.world.now
        self.behind = not self.is_time_stopped and self._goal is not None and now < self._goal
        had_time_to_spare = not self.behind and self._goal is not None
        if had_time_to_spare:
            self._keyframe_schedule.time_left -= seconds
        self._frame_began_at = now

        if self.rushing_to is not None and now >= self.rushing_to:
            self.rushing_to = None
            self.paused = True
        self._is_jumping = self.rushing_to is not None

        if not self._breaking and self.breakpoints.looked_at != now:
            # Discard the result, because whatever a jump has passed must not count as a hit.
            self.breakpoints.look(self.session, self.violation_count)
        self._breaking = bool(self.breakpoints.all) and not self._is_jumping

        is_fast_forwarding = self._is_jumping or self.seeking
        if self.is_time_stopped or is_fast_forwarding or not self.pace.automatic:
            self._pacer.skip()

        if self.is_time_stopped:
            self._goal = self.horizon
        else:
            self._goal = self.rushing_to or self._next_goal(seconds)

    @property
    def is_time_stopped(self) -> bool:
        """Whether virtual time is stopped, because the run is paused or covered, or the story waits for the user."""
        return self.paused or self.is_covered or self.is_held

    @property
    def is_held(self) -> bool:
        """Whether the story waits for the user."""
        return self.story is not None and self.story.holds()

    def _next_goal(self, seconds: float) -> int | None:
        """Update `seeking` and `_hurrying` for a frame of `seconds`, and return its goal, or None for no limit."""
        if not self._breaking:
            self.seeking = False  # There is no breakpoint that could end the search.
        if self.seeking:
            self._hurrying = False
            return None

        following = self.following
        if following is not None:
            if following.sets_the_pace:
                self._hurrying = False
                return self.horizon + following.distance(seconds)
            replay_end = following.present  # The moment that the user left to watch a replay, if this is one.
            if replay_end is not None and self.now < replay_end.at:
                self._hurrying = False
                return replay_end.at  # A replay skips the time between its steps.

        if self.pace.automatic:
            return self._apply_automatic_pace(seconds)

        is_waiting = self.waiting
        self._hurrying = is_waiting and self.pace.waiting_speed() > self.pace.speed
        distance = self.pace.distance(seconds, is_waiting)
        return None if distance is None else self.horizon + distance

    def _apply_automatic_pace(self, seconds: float) -> int:
        """Adopt the speed that the pacer chooses, and return the goal for a frame of `seconds`."""
        story_has_more_steps = self.story is not None and self.story.due() is not None
        speed = self._pacer.decide(seconds, self._paced_services, story_has_more_steps, self._awaits_timeout()).speed
        self._hurrying = True
        if speed and speed != self.pace.speed:
            self.pace = replace(self.pace, speed=speed)  # So + and - continue from what the user sees.
        return self.horizon + round(seconds * speed * 1e6)

    def _awaits_timeout(self) -> bool:
        """Return whether a request of the client panel is blocked, and forget those that have a response."""
        outcome = self.session.outcome
        self.panel_requests = {request: at for request, at in self.panel_requests.items() if outcome(request) is None}
        return any(self.now - sent_at in BLOCKED for sent_at in self.panel_requests.values())

    @property
    def _paced_services(self) -> tuple[str, ...]:
        """The services for which the automatic pace slows down."""
        return self.watched if self.allows_slow_motion else ()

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
        if self.pace.automatic:
            return self._pacer.tempo.words_at(self._slowdown.speed(self._pacer.tempo.speed))
        return speed_words(self.pace.speed) + self._slowdown.words(self.pace.speed)

    def needs_every_frame(self, service: str) -> bool:
        """Return whether the service's tile must be repainted in every frame.

        At the automatic pace, a service that is only waiting does not need that.
        """
        if self.pace.automatic and self.following is None:
            return self._pacer.is_in_motion(service)
        return bool(self.monitor.services[service].latest.episode)

    def next_step(self) -> NextStep | None:
        """Return the next step of the scenario or of the replay, or None if there is none."""
        return self.story.next_step() if isinstance(self.story, Scripted | Remembered) else None

    def _should_slow_down(self) -> bool:
        """Return whether something has started that calls for a slower pace than this frame's."""
        if self.pace.automatic:
            return self._pacer.is_overtaken(self._paced_services)
        return not self.waiting

    @property
    def waiting(self) -> bool:
        """Whether only periodic messages are in flight, so that there is nothing to watch."""
        is_quiet = self.log.is_quiet
        in_flight = (packet for packet in self.session.world.agenda.packets() if packet.source != packet.target)
        return all(is_quiet(packet.service, packet.message) for packet in in_flight)

    def work(self, seconds: float) -> bool:
        """Run towards the goal for up to `seconds`. Return True if the goal was reached or the run has ended."""
        deadline = perf_counter() + seconds
        while not self.closed:
            time_left = deadline - perf_counter()
            if time_left <= 0:
                return False

            if self._keeping is not None:
                self._continue_keyframe(self._keeping)
            else:
                is_at_horizon = self._run_slice(time_left, is_jump=seconds >= UNNOTICED_DELAY)
                if not is_at_horizon:
                    continue
                if not self.closed:
                    self._begin_keyframe()

            if self.is_saving_keyframe:
                continue
            has_more_to_do = self._act_at_horizon()
            if not has_more_to_do:
                return True
        return True

    def _run_slice(self, seconds: float, is_jump: bool) -> bool:
        """Run the world for up to `seconds`, and return whether it has reached its horizon."""
        virtual_start = self.now
        real_start = perf_counter()
        is_at_horizon = self.pump.run(seconds)
        elapsed = perf_counter() - real_start

        self._stride.learn(self.now - virtual_start, elapsed, is_jump=is_jump)
        self._keyframe_schedule.work_left -= elapsed
        self._keyframe_schedule.time_left -= elapsed
        return is_at_horizon

    def _act_at_horizon(self) -> bool:
        """Let the story act, check every reason to stop, and raise the horizon. Return whether work remains.

        The world must have reached its horizon. Setting the goal to the horizon ends the frame here.
        """
        self._play_story_if_due()  # This comes first, so that the checks below see the effect of its commands.

        if self.following is not None:
            self._update_following(self.following)
        has_own_stops = self.following is not None and self.following.sets_the_pace
        services_to_stop_for = () if has_own_stops else self.watched
        narration = self.monitor.story
        if self.stops.is_reached(narration, services_to_stop_for, self.now):
            self._pause_unless_jumping()

        self._story_due_at = self.story.due() if self.story else None
        is_held = self.story and self.story.holds()
        if is_held or (self._hurrying and self._should_slow_down()):
            self._goal = self.horizon

        if self._breaking:
            hit = self.breakpoints.look(self.session, self.violation_count)
            if hit:
                self.hit = hit
                self.paused = True
                self._goal = self.horizon

        old_horizon = self.horizon
        self._raise_horizon(self._next_horizon())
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

    def _raise_horizon(self, horizon: int) -> None:
        self.horizon = horizon
        if self._pump is not None:
            self.clock.horizon = horizon

    def _next_horizon(self) -> int:
        """Return the instant one stride ahead, or an earlier one at which the run may have to act or stop."""
        may_stop = self.following is not None or self.stops.at_outcomes
        # This holds during a jump too, which must find the same steps as normal playback does.
        is_following_steps = self.following is not None and self.following.sets_the_pace
        checks_every_event = self._breaking or is_following_steps or (may_stop and not self._is_jumping)

        next_event_at = None
        if checks_every_event or self._hurrying:
            next_event_at = self.session.world.next_at()
        if next_event_at is not None and self.pace.automatic and not checks_every_event:
            next_event_at = max(next_event_at, self.horizon + self._pacer.stride)

        candidates = (self._goal, self._story_due_at, next_event_at, self.stops.next_after(self.horizon))
        limits = [at for at in candidates if at is not None]
        landing_at = self._keyframe_schedule.landing_at
        if landing_at is not None and landing_at > self.horizon:
            limits.append(landing_at)

        earliest = min([self.horizon + self._stride.length, *limits])
        return max(self.horizon, earliest)

    def settle(self) -> None:
        """Run the world to its horizon, and end the current frame there."""
        self.pump.run()
        self._goal = self.horizon
        self._hurrying = False

    def catch_up(self) -> None:
        """Move the horizon to the world's time, after the caller has run the world directly."""
        self._raise_horizon(self.now)
        self._goal = self._frame_began_at = self.now
        if self._pump is not None:
            self.settle()
        self._pacer.skip()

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
        self._hurrying = False
        self._breaking = False
        self._is_jumping = True
        if at - self.now >= LONG_JUMP:
            self._keyframe_schedule.landing_at = at - LANDING

    def run_to(self, at: int) -> None:
        """Run up to and including the instant `at`, however long that takes. Raises `failure`, if there is one.

        The run stops earlier if the story starts to wait for the user.
        """
        self._begin_jump(at)
        while not self.work(1.0):
            pass
        self._pacer.skip()
        if self.failure is not None:
            raise self.failure

    def rush_to(self, at: int) -> None:
        """Fast-forward to the instant `at` and pause there, or earlier where a scenario first ends.

        After `max_blocking_time` the work continues frame by frame, so that keys are still handled. Raises `failure`,
        if there is one.
        """
        self._begin_jump(at)
        self.rushing_to = at
        has_arrived = self.work(self.max_blocking_time)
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

        `where` names the source of the command. If the command sends a request, `pop_completed_requests` returns its
        result later.
        """
        self.arrive()
        self.settle()  # A command given in an incomplete instant would not replay identically.
        done = self.session.do(command, where)
        if done.request_id is not None:
            self.awaited[done.request_id] = done.text
        self.settle()

        self._pacer.skip()
        self.allows_slow_motion = True
        if self.following is not None:
            self.following.show_all()
        self.rushing_to = None

        if self.is_past:
            self.branches.fork(self.session.interventions)
            self.stops.instants.clear()  # They belong to the branch that was left.
            self.branches.current.is_reported = bool(self.violation_count)
        command_index = len(self.session.interventions) - 1
        self.branches.current.typed[command_index] = command if isinstance(command, str) else write(command)

        if self.story:
            self.story = self.story.after_action()
            self._story_due_at = None
        return done

    @contextmanager
    def one_action(self) -> Iterator[None]:
        """Group the commands of one key press or console line. No time passes between them, even in a lesson."""
        self.arrive()
        yield

    def pop_completed_requests(self) -> list[tuple[int, str, Record]]:
        """Remove the completed requests from `awaited`, and return the id, text and outcome of each."""
        outcomes = {request_id: self.session.outcome(request_id) for request_id in self.awaited}
        return [
            (request_id, self._pop_request_text(request_id), outcome)
            for request_id, outcome in outcomes.items()
            if outcome is not None
        ]

    def _pop_request_text(self, request_id: int) -> str:
        """Remove a request from `awaited`, and return its command or, for a file read back, whether it matches."""
        command = self.awaited.pop(request_id)
        return self.session.remark(request_id) or command

    @property
    def closed(self) -> bool:
        """Whether the run has ended."""
        return self._pump is not None and self._pump.outcome is not None

    def close(self) -> None:
        """Stop the run, and release the thread for another one. It is safe to call this twice."""
        self.session.world.remove_observer(self._observe)
        self.pump.close()

"""A cluster while it is on the screen: its session, its pump, and how far it may run.

Between two slices the world has reached its horizon. Whatever the user does then is recorded at an instant that is
complete, and replays identically. This module knows nothing of Textual.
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

MOMENT = 1.0
"""Real seconds that a user waits without noticing."""

BLANK_STEPS = 1_000
"""A step skips at most this many agenda items without a visible effect, such as timers that were set again."""


TIME_PER_KEYFRAME = 7
"""The next keyframe waits until the run has gone on this many times as long as the last one took to make."""
QUICK_REPLAY = 0.11
"""Real seconds of the world's work between two keyframes, where there is time for them. Going back repeats it."""
FEWEST_TURNS = 500
"""Between two keyframes. A slow-motion run spends its time between turns, and needs none for that."""
LONG_JUMP = 3_000_000
"""A jump has time for few keyframes. From this length on, it keeps one near its goal (us)."""
LANDING = 350_000
"""How far before the goal that keyframe lies, for questions asked there (us)."""
UNPICKLABLE = (PicklingError, TypeError, AttributeError)
"""What pickling another package's watcher may raise. Going back then starts at time 0."""


class LiveRun:
    """A cluster on the screen. Call `advance` once per frame, `work` in between, and always `close`."""

    max_blocking_time = MOMENT
    """Real seconds for which a jump in time may hold up everything else."""
    actor = ""
    """Who gives the commands that the user does not, in a run whose scenario is not in `branches`."""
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

        `watchers` and `monitor` are those that have watched the session so far, if it is not a new one. A run that
        `defers_host` shows its first picture sooner, and its world must be run directly until `catch_up`.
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

        session.world.add_observer(self._count)
        if not defers_host:
            self.pump.run()

    def _attach_observers(self, session: Session, watchers: list[Watcher] | None, monitor: Monitor | None) -> None:
        """Attach what checks, records and describes the run, unless the session has it already."""
        self.watchers = watching(session, watchers)
        """They report at once if an invariant of a system is broken."""
        if past_of(session) is NO_PAST:
            Journal(session)

        if monitor is None:
            monitor = Monitor(session.world, session.spec, self.watchers)
        self.monitor = monitor
        self.monitor.follow(session)
        self.monitor.attach()

        self._pacer = Pacer(self.monitor, session.world)
        self.readings = self._pacer.readings

    def _init_narration(self, session: Session) -> None:
        """Start with every service on the screen, and with nothing scripted, followed or awaited."""
        self.watched = tuple(service.name for service in session.spec.services)
        """The services on the screen. The automatic pace slows down for no others."""
        self.story: Story | None = None
        self._due: int | None = None
        """When the story acts next, as it said before the horizon was raised to that instant."""
        self.following: Following | None = None
        self.finale: Finale | None = None
        """Set for a scenario that is presented: it stops at its end, on its result."""
        self.awaited: dict[int, str] = {}
        """The user's requests whose answers are yet to be shown, by number."""

    def _init_time_travel(self, session: Session) -> None:
        """Start with one branch, and with no keyframe to go back to."""
        self.branches = Branches(session.spec)
        self._contents: Contents = {}
        self._time_until_keyframe = 0.0
        """Real seconds until the next keyframe is due."""
        self._work_until_keyframe = 0.0
        """The same, counting only the world's work."""
        self._keeping: Iterator[bool] | None = None
        self._landing_at: int | None = None
        self._is_jumping = False
        """Whether it runs to an instant that was asked for, so that nothing on the way stops it."""

    def _init_stopping(self, paused: bool) -> None:
        """Start with no breakpoint, and no instant to stop at."""
        self.paused = paused
        self.stops = Stops()
        self.rushing_to: int | None = None
        """Run as fast as possible up to this instant, then pause."""
        self.breakpoints = Breakpoints()
        self.seeking = False
        """Run as fast as possible until a breakpoint is hit."""
        self.hit = ""
        """The breakpoint that has paused the run, until the screen has reported it."""
        self._breaking = False
        """Whether breakpoints count. On the way to a given instant they do not."""

    def _init_pacing(self, session: Session, pace: Pace) -> None:
        """Start at the world's present instant, with no frame under way."""
        self.pace = pace
        self.real_speed = 0.0
        """Virtual seconds per real second, over the last frame."""
        self._slowdown = SlowdownDetector()
        self.behind = False
        """The last frame had too much work, so virtual time is slower than requested."""
        self.horizon = session.world.now
        """The horizon of the world, or that of the current slice."""
        self._pump: Pump | None = None
        self._goal: int | None = session.world.now
        self._frame_began_at = session.world.now
        self._stride = Stride()
        self._happened = 0
        self._hurrying = False

    @cached_property
    def clock(self) -> SteppingClock:
        """Trio's clock, which stops at the horizon."""
        from nodes.host import SteppingClock

        return SteppingClock(horizon=self.horizon, guest=True)

    @property
    def pump(self) -> Pump:
        """Runs the world. It is started, and Trio is imported, when it is first needed."""
        if self._pump is None:
            self._pump = self._new_pump()
        return self._pump

    def _new_pump(self) -> Pump:
        from tui.live.pump import Pump, hosting

        return Pump(partial(hosting, self.session.world), self.clock)

    def _count(self, observation: Observation) -> None:
        self._happened += isinstance(observation, Turn | Lost)
        self.readings.observe(observation)

    @property
    def verdict(self) -> Verdict:
        """What the invariants say so far."""
        return verdict_of(self.watchers)

    @property
    def expects_failure(self) -> bool:
        """Whether a scenario plays that shows how a check fails."""
        scenario = self.branches.scenario
        return scenario is not None and bool(scenario.expect.fails)

    @property
    def is_at_the_end(self) -> bool:
        """Whether time stands at the end of a scenario that is presented."""
        return self.finale is not None and self.paused and self.finale.is_at(self.branches, self.now)

    @property
    def violation_count(self) -> int:
        """How often an invariant has been broken so far."""
        return sum(len(watcher.violations) for watcher in self.watchers)

    @property
    def now(self) -> int:
        """True time, microseconds."""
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

    def note_branch(self) -> None:
        """Bring the current branch up to date with what has happened."""
        self.settle()
        branch = self.branches.current
        if self.now >= branch.seen.until:
            branch.seen = Chronicle.of(self.monitor, self.now)
        if not self.is_past:
            branch.extend_to(self.session)
            branch.violation = self.verdict.violation

    def _begin_keyframe(self) -> None:
        """Begin one if it is due. Where the run has been before, there are some already."""
        is_due = max(self._time_until_keyframe, self._work_until_keyframe) <= 0
        if self._landing_at is not None and self.now >= self._landing_at:
            self._landing_at = None
            is_due = self._work_until_keyframe < inf
        if not is_due or not self.can_go_back:
            return
        known = self.branches.current.interventions if self.is_past else self.session.interventions
        last = self.branches.keyframes.before(self.end, known)
        if self.session.world.turns >= (last.turns if last is not None else 0) + FEWEST_TURNS:
            self._keeping = self._keyframe_steps()
            self._time_until_keyframe = 0.0
            self._continue_keyframe(self._keeping)

    def _continue_keyframe(self, steps: Iterator[bool]) -> None:
        began = perf_counter()
        try:
            self._keeping = steps if next(steps, False) else None
        except UNPICKLABLE:
            self._keeping = None
            self._work_until_keyframe = inf
            return
        self._time_until_keyframe += TIME_PER_KEYFRAME * (perf_counter() - began)
        self._work_until_keyframe = min(QUICK_REPLAY, self._time_until_keyframe)

    def _keyframe_steps(self) -> Iterator[bool]:
        """Keep a keyframe in steps of a few milliseconds. In one piece, it would hold up a key for several frames.

        It is given up if a command changes the world between two steps.
        """
        draft = Draft((Display, LogLine), self._contents)
        moment = progress_of(self.session)
        for part in (*parts_of(self.session.world, self.watchers), self.log):
            draft.write(part)
            if part is self.session.world:
                draft.write_session(self.session)
            yield True
            if progress_of(self.session) != moment:
                return
        keyframe = Keyframe(self.session, (self.log, self.watchers, self.monitor), draft=draft)
        yield True
        self.branches.keyframes.add(keyframe)

    @property
    def is_keeping(self) -> bool:
        """Whether the world waits for a keyframe that `work` has begun."""
        return self._keeping is not None

    def put_off_keyframes(self, seconds: float) -> None:
        """Keep no keyframe until the world has run for this many more real seconds."""
        self._keeping = None
        self._work_until_keyframe += seconds

    def keep(self) -> bool:
        """Keep a keyframe of this moment at once. Returns False if the run cannot be pickled."""
        try:
            return all(self._keyframe_steps())
        except UNPICKLABLE:
            return False

    @property
    def failure(self) -> BaseException | None:
        """The exception that ended the run between two commands, if there was one."""
        return None if self._pump is None else self._pump.failure

    # ------------------------------------------------------------ time

    def note_speed(self, seconds: float) -> None:
        """Measure the frame that has just ended. It took so many real seconds, with all its stalls."""
        self.real_speed = (self.now - self._frame_began_at) / (seconds * 1e6) if seconds > 0 else 0.0
        wanted = self._pacer.tempo.speed if self.pace.automatic else self.pace.speed
        self._slowdown.note(wanted if self.following is None else 0.0, self.real_speed, seconds)

    def advance(self, seconds: float) -> None:
        """Start a frame: set how far `work` may run. `seconds` is the real time since the last frame.

        The world does not catch up on work that the last frame left: under overload, virtual time slows down and the
        keys do not.
        """
        world = self.session.world
        self.behind = not self.standing and self._goal is not None and world.now < self._goal
        had_time_to_spare = not self.behind and self._goal is not None
        if had_time_to_spare:
            self._time_until_keyframe -= seconds
        self._frame_began_at = world.now
        if self.rushing_to is not None and world.now >= self.rushing_to:
            self.rushing_to = None
            self.paused = True
        if not self._breaking and self.breakpoints.looked_at != world.now:
            self.breakpoints.look(self.session, self.violation_count)  # What a jump has passed is no hit.
        self._breaking = bool(self.breakpoints.all) and self.rushing_to is None
        if self.standing or self.rushing_to is not None or self.seeking or not self.pace.automatic:
            self._pacer.skip()
        self._is_jumping = self.rushing_to is not None
        self._goal = self.horizon if self.standing else self.rushing_to or self._next_goal(seconds)

    @property
    def standing(self) -> bool:
        """Whether time stands still, because the run is paused or covered, or the story waits for the user."""
        return self.paused or self.is_covered or self.is_held

    @property
    def is_held(self) -> bool:
        """Whether the story waits for the user."""
        return self.story is not None and self.story.holds()

    def _next_goal(self, seconds: float) -> int | None:
        self.seeking = self.seeking and self._breaking
        if self.seeking:
            self._hurrying = False
            return None
        if self.following is not None and self.following.sets_the_pace:
            self._hurrying = False
            return self.horizon + self.following.distance(seconds)
        if self.following is not None and self.following.present is not None and self.now < self.following.present.at:
            self._hurrying = False
            return self.following.present.at  # A replay hurries over the time between its steps.
        if self.pace.automatic:
            return self._automatic_goal(seconds)
        waiting = self.waiting
        self._hurrying = waiting and self.pace.waiting_speed() > self.pace.speed
        distance = self.pace.distance(seconds, waiting)
        return None if distance is None else self.horizon + distance

    def _automatic_goal(self, seconds: float) -> int:
        speed = self._pacer.decide(seconds, self.watched, self.story is not None and self.story.due() is not None).speed
        self._hurrying = True
        if speed and speed != self.pace.speed:
            self.pace = replace(self.pace, speed=speed)  # So + and - continue from what the user sees.
        return self.horizon + round(seconds * speed * 1e6)

    def pace_words(self) -> str:
        """How fast time passes and why, for the header: "slowed down for Raft's election", "1/4 speed", "paused"."""
        if self.following is not None and self.following.shown:
            return self.following.words()
        if self.standing:
            return "the end" if self.is_at_the_end else "paused"
        if self.seeking:
            return "fast-forward to the next breakpoint"
        if self.rushing_to is not None:
            return f"fast-forward to {self.rushing_to / 1e6:.3f} s"
        if self.pace.automatic:
            return self._pacer.tempo.words_at(self._slowdown.speed(self._pacer.tempo.speed))
        return speed_words(self.pace.speed) + self._slowdown.words(self.pace.speed)

    def is_lively(self, service: str) -> bool:
        """Whether the service's tile needs every frame. At the automatic pace, a wait does not."""
        is_paced = self.pace.automatic and self.following is None
        return self._pacer.is_in_motion(service) if is_paced else bool(self.monitor.services[service].latest.episode)

    def next_step(self) -> NextStep | None:
        """What the scenario, or the recorded future, does next; None if nothing is to come."""
        return self.story.next_step() if isinstance(self.story, Scripted | Remembered) else None

    def _is_overtaken(self) -> bool:
        """Whether something has begun that is worth a slower pace than that of this frame."""
        return self._pacer.is_overtaken(self.watched) if self.pace.automatic else not self.waiting

    @property
    def waiting(self) -> bool:
        """Whether only periodic messages are under way, so that there is nothing to watch."""
        is_quiet = self.log.is_quiet
        under_way = (packet for packet in self.session.world.agenda.packets() if packet.source != packet.target)
        return all(is_quiet(packet.service, packet.message) for packet in under_way)

    def work(self, seconds: float) -> bool:
        """Run towards the goal for `seconds` of real time. Returns True once it is reached or the run has ended."""
        end = perf_counter() + seconds
        while not self.closed:
            began = perf_counter()
            if began >= end:
                return False
            if self._keeping is not None:
                self._continue_keyframe(self._keeping)
            elif not self._run_slice(end - began, is_jump=seconds >= MOMENT):
                continue
            elif not self.closed:
                self._begin_keyframe()
            if not self.is_keeping and not self._go_on():
                return True
        return True

    def _run_slice(self, seconds: float, is_jump: bool) -> bool:
        """Returns whether the world has reached its horizon."""
        before = self.now
        began = perf_counter()
        is_at_horizon = self.pump.run(seconds)
        took = perf_counter() - began
        self._stride.learn(self.now - before, took, is_jump=is_jump)
        self._work_until_keyframe -= took
        self._time_until_keyframe -= took
        return is_at_horizon

    def _go_on(self) -> bool:
        """The world has reached its horizon: let the story act, then raise the horizon. Returns False at the goal."""
        if self.story and self._due is not None and self._due <= self.horizon:
            self._due = None
            self.story.play()
            if self.finale is not None and self.finale.notice(self.branches, self.now, self.monitor):
                self._stop_at_the_end()
        if self.following is not None:
            self._look_at_request(self.following)
        is_following = self.following is not None and self.following.sets_the_pace  # It has stops of its own.
        if self.stops.is_reached(self.monitor.story, () if is_following else self.watched, self.now):
            self._stop()
        self._due = self.story.due() if self.story else None
        if (self.story and self.story.holds()) or (self._hurrying and self._is_overtaken()):
            self._goal = self.horizon
        if self._breaking and (hit := self.breakpoints.look(self.session, self.violation_count)):
            self.hit = hit
            self.paused = True
            self._goal = self.horizon
        before = self.horizon
        self._raise_horizon(self._next_horizon())
        return self.horizon > before or (self._due is not None and self._due <= before)

    def _stop(self) -> None:
        """Pause here, unless the run is on its way to a given instant."""
        if not self._is_jumping:
            self.paused = True
            self._goal = self.horizon

    def _stop_at_the_end(self) -> None:
        """The end of a scenario stops a rush too, or else nobody would see its result."""
        if self.rushing_to is not None:
            self.rushing_to = None
            self._is_jumping = False
        self._stop()

    def _look_at_request(self, following: Following) -> None:
        self.session.run_until(self.now)  # A replayed command may have left work in this instant.
        if self._is_jumping:
            following.show_passed()
            return
        if following.look() and following.sets_the_pace:
            self._goal = self.horizon
        if following.has_unseen and not self.paused:
            following.show_next()
            self._stop()

    def stop_following(self) -> None:
        """The request or the reaction goes on unwatched."""
        if self.following is not None:
            self.following.close()
            self.following.forget_count()
        self.following = None

    def _raise_horizon(self, horizon: int) -> None:
        self.horizon = horizon
        if self._pump is not None:
            self.clock.horizon = horizon

    def _next_horizon(self) -> int:
        """One stride further, but not past the goal or the story's next action.

        Every instant at which something happens is looked at in a hurry, and wherever time may have to stop.
        """
        may_stop = self.following is not None or self.stops.at_outcomes
        is_told = self.following is not None and self.following.sets_the_pace  # A jump must find the same steps.
        is_exact = self._breaking or is_told or (may_stop and not self._is_jumping)
        next_at = self.session.world.next_at() if self._hurrying or is_exact else None
        if next_at is not None and self.pace.automatic and not is_exact:
            next_at = max(next_at, self.horizon + self._pacer.stride)
        instants = self._goal, self._due, next_at, self.stops.next_after(self.horizon)
        limits = [at for at in instants if at is not None]
        if self._landing_at is not None and self._landing_at > self.horizon:
            limits.append(self._landing_at)
        return max(self.horizon, min([self.horizon + self._stride.length, *limits]))

    def settle(self) -> None:
        """Run the world to its horizon."""
        self.pump.run()
        self._goal = self.horizon
        self._hurrying = False

    def catch_up(self) -> None:
        """Continue from where the world is, after it has been run directly."""
        self._raise_horizon(self.now)
        self._goal = self._frame_began_at = self.now
        if self._pump is not None:
            self.settle()
        self._pacer.skip()

    def step(self) -> bool:
        """Pause, and run until something visible happens. Returns False if nothing will ever happen."""
        self.paused = True
        self.settle()
        before = self._happened
        for _ in range(BLANK_STEPS):
            due = self.story.due() if self.story else None
            next_at = min((at for at in (self.session.world.next_at(), due) if at is not None), default=None)
            if next_at is None or self.closed:
                return False
            self.run_to(next_at)
            if self._happened > before:
                return True
        return False

    def _begin_jump(self, at: int) -> None:
        self._goal = max(at, self.horizon)
        self._hurrying = False
        self._breaking = False
        self._is_jumping = True
        if at - self.now >= LONG_JUMP:
            self._landing_at = at - LANDING

    def run_to(self, at: int) -> None:
        """Run up to and including the instant `at`, however long it takes. Raises `failure`."""
        self._begin_jump(at)
        while not self.work(1.0):
            pass
        self._pacer.skip()
        if self.failure is not None:
            raise self.failure

    def rush_to(self, at: int) -> None:
        """Run to the instant `at` as fast as possible, and pause there, or where a scenario first ends.

        After `max_blocking_time` the work continues from frame to frame, so that keys are still handled. Raises
        `failure`.
        """
        self._begin_jump(at)
        self.rushing_to = at
        self.paused = self.work(self.max_blocking_time)
        self.rushing_to = None if self.paused else at
        if self.failure is not None:
            raise self.failure

    def arrive(self, within: int = 0) -> None:
        """End a rush with at most `within` (us) to go. A longer one leaves the past, where a command would branch."""
        if (goal := self.rushing_to) is not None and goal - self.now <= within:
            self.run_to(goal)
            self.rushing_to = None
            self.paused = True
        elif goal is not None and self.is_past:
            self.run_to(min(goal, self.end))
            self.rush_to(goal)

    # ------------------------------------------------------------ what a person does

    def do(self, command: str | Command, where: str = "console") -> Done:
        """Carry out a command now. Raises BadInput if that is impossible. The result of a request comes through
        `answers`.
        """
        self.arrive()
        self.settle()
        done = self.session.do(command, where)
        if done.request_id is not None:
            self.awaited[done.request_id] = done.text
        self.settle()
        self._pacer.skip()
        if self.following is not None:
            self.following.show_all()
        self.rushing_to = None
        if self.is_past:
            self.branches.fork(self.session.interventions)
            self.stops.instants.clear()  # They were in the other future.
            self.branches.current.is_reported = bool(self.violation_count)
        typed = command if isinstance(command, str) else write(command)
        self.branches.current.typed[len(self.session.interventions) - 1] = typed
        if self.story:
            self.story = self.story.after_action()
            self._due = None
        return done

    @contextmanager
    def one_action(self) -> Iterator[None]:
        """Encloses the commands of one key or line. No time passes between them, even in a lesson."""
        self.arrive()
        yield

    def answers(self) -> list[tuple[int, str, Record]]:
        """The requests that have ended since the last call, as numbers, commands and outcomes."""
        found = [(number, self.session.outcome(number)) for number in self.awaited]
        return [(number, self._told(number), outcome) for number, outcome in found if outcome is not None]

    def _told(self, number: int) -> str:
        """The command, or for a file that was read back, whether its content is the same."""
        text = self.awaited.pop(number)
        return self.session.remark(number) or text

    @property
    def closed(self) -> bool:
        """Whether the run has ended."""
        return self._pump is not None and self._pump.outcome is not None

    def close(self) -> None:
        """Stop the run and give the thread back. Closing twice is fine."""
        self.session.world.remove_observer(self._count)
        self.pump.close()

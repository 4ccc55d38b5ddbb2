"""Carries out the steps of a scenario on a session.

The script is sans-IO and deterministic. It reports when it next needs to act; the caller runs the session until then
and calls `advance`. Steps run in sequence. Each `every` and each line of a fault schedule runs alongside them as a
thread of its own. Threads due at the same instant run in the order in which they were started.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from heapq import heappop
from typing import TYPE_CHECKING, assert_never

from algorithms.units import SECOND
from nodes.faults import When
from playground.checks.histories.history import NotDone
from playground.io.errors import BadInput
from playground.runs.conditions.inquiry import Inquiry
from playground.runs.steps.actions import act, until_answered
from playground.runs.steps.claims import claim, with_requests
from playground.runs.steps.expect_and_wait import expect, expect_for, sometimes, wait_until
from playground.runs.steps.line import Claim, Line
from playground.runs.steps.loops_and_triggers import Watchful, play_schedule, repeat, watch
from playground.runs.steps.request_outcomes import not_done
from playground.runs.steps.rolling_restart import roll
from playground.runs.steps.show import GAP, Showing
from playground.runs.steps.state import ScriptState, Thread
from playground.session.language import faults_of, parse
from playground.session.language.resolve import bind, bind_node
from playground.session.language.steps import (
    After,
    At,
    Changes,
    Every,
    Expect,
    ExpectFor,
    Let,
    Now,
    RollingRestart,
    Show,
    Sometimes,
    Wait,
    WaitUntil,
)
from playground.session.language.values import Group, Named, OnNodes

if TYPE_CHECKING:
    from playground.session.session import Session


class Script(ScriptState):
    """Runs `lines` in sequence, and alongside them the `schedule`, whose lines are sorted by time.

    A caller that passes a dict as `names` finds the names of `let` in it afterwards.
    """

    def __init__(
        self,
        session: Session,
        lines: tuple[Line, ...],
        where: str,
        schedule: Iterable[Line] = (),
        names: dict[str, Group] | None = None,
    ) -> None:
        super().__init__(session, lines, where, {} if names is None else names)
        self._showing = Showing(session)
        self.schedule = schedule if isinstance(schedule, Watchful) else Watchful()
        self.schedule.session = session
        self.begin(self.start, self._in_sequence(lines))
        self.begin(self.start, play_schedule(self, schedule))

    # ------------------------------------------------------------ being driven

    def next_at(self) -> int | None:
        """The true time at which to call `advance` next; None when the script is finished."""
        return self.threads[0][0] if self.threads else None

    @property
    def is_alone(self) -> bool:
        """Whether nothing goes on beside the steps that could outlast them, such as random faults."""
        return len(self.threads) == 1

    def advance(self) -> None:
        """Carry out what is due at the session's current time."""
        while self.threads and self.threads[0][0] <= self.now:
            _, _, thread = heappop(self.threads)
            at = next(thread, None)
            if at is not None:
                self.begin(at, thread)

    def end_wait(self) -> None:
        """Let the `wait` that is under way be due now. The script must be alone."""
        _, _, thread = heappop(self.threads)
        self.begin(self.now, thread)

    def add_schedule(self, schedule: Iterable[Line]) -> None:
        """Begin another fault schedule now. Its times count from the script's start."""
        if isinstance(schedule, Watchful):
            schedule.session = self.session
        self.begin(self.now, play_schedule(self, schedule))

    def move_to(self, session: Session) -> None:
        """Continue in another session, which has replayed everything that happened in this script's own."""
        session.choose_like(self.session)
        self.session = self._showing.session = self.schedule.session = self.shortfalls.session = session
        self.inquiry = Inquiry(session)

    def play(self) -> None:
        """Run the session to the end of the script at full speed."""
        while (at := self.next_at()) is not None:
            self.session.run_until(at)
            self.advance()

    def play_to(self, until: int, run_until: Callable[[int], object]) -> None:
        """Carry out the steps that are due up to the instant `until`. `run_until` takes the session to each of them."""
        while (at := self.next_at()) is not None and at <= until:
            run_until(at)
            self.advance()

    # ------------------------------------------------------------ steps

    def _in_sequence(self, lines: tuple[Line, ...]) -> Thread:
        for line in lines:
            # After `kill n1 for 2s`, the next step waits for the fault's end, unless it has a time of its own.
            if self.undone_at > self.now and not isinstance(line.step, At):
                yield self.undone_at
                self.since = self.now
            try:
                yield from self._step(line)
            except BadInput as error:
                claim(self, line, False, str(error))
            self.left.popleft()
            self.ended_at.append(self.now)
            self.actions_done = 0
            self.since = self.now
        self.has_ended = True

    def _step(self, line: Line) -> Thread:
        match line.step:
            case Now(actions):
                yield from act(self, actions, self.names, line)
                yield from until_answered(self, actions[-1].command)
            case At(at, actions):
                yield self._time_of(line, at)
                yield from act(self, actions, self.names, line)
            case After(delay, actions):
                yield self.now + delay
                yield from act(self, actions, self.names, line)
            case Every() as loop:
                self.latest_loop = range(self.now, self.now + loop.length)
                self.begin(self.now, repeat(self, line, loop))
            case Changes() as trigger:
                self.begin(self.now, watch(self, line, trigger))
            case RollingRestart(nodes):
                yield from self._roll(line, nodes)
            case step:
                yield from self._without_commands(line, step)

    def _without_commands(
        self, line: Line, step: Wait | WaitUntil | Expect | ExpectFor | Sometimes | Let | Show
    ) -> Thread:
        match step:
            case Wait(duration):
                yield self.now + duration
            case WaitUntil(condition, within):
                yield from wait_until(self, line, condition, within)
            case Expect(condition):
                expect(self, line, condition)
            case ExpectFor(condition, duration):
                yield from expect_for(self, line, condition, duration)
            case Sometimes():
                self.begin(self.now, sometimes(self, line, step))
            case Let(name, who):
                node = self.node_meant_by(who)
                self.session.note_name(name, bind_node(who, self.names), node)
                self.names[name] = (Named(node),)
                self.note_reading(line)
            case Show():
                self.shown += self._showing.show(step, self.now - self.start, self.bound)
                block = self.shown[-1]
                if not block.columns and GAP not in step.label:
                    self.note_reading(line, shown=f"{block.label}: {block.answer}" if block.answer else block.lines[0])
            case _:
                assert_never(step)

    def _time_of(self, line: Line, at: int) -> int:
        """When a step runs that is written for the time `at`: then, or now if the steps above it took longer."""
        if self.now > self.start + at:
            late = f"{(self.now - self.start) / SECOND:.3f} s"
            self.shortfalls.note(line.number, "late", f"this ran at {late}, when the steps above it had ended")
        return max(self.now, self.start + at)

    def _roll(self, line: Line, nodes: Group) -> Thread:
        servers = bind(OnNodes("shut down", nodes), self.names)
        why_halted = yield from roll(lambda: self.session, servers, partial(act, self, names=self.names, line=line))
        if why_halted:
            claim(self, line, False, why_halted)

    # ------------------------------------------------------------ results

    def miss(self) -> None:
        """Report each `when` whose point was never reached. `whenever` may wait in vain."""
        for line, text in self.awaited:
            if any(isinstance(each, When) and self.session.world.awaits(each) for each in faults_of(parse(text))):
                claim(self, line, False, "that has never happened")

    def reconsider(self, line: Line) -> None:
        """Evaluate an `expect` again. If it has held, and no longer does, it fails."""
        assert isinstance(line.step, Expect), f"Only an expectation can be evaluated again, not {line.step}."
        has_held = all(each.held for each in self.claims if each.line == line.number)
        if has_held and not self.holds(line.step.condition):
            claim(self, line, False, f"after the final healing, {self.explain(line.step.condition)}")

    def checked_claims(self) -> list[Claim]:
        """All claims so far, and one for each request whose outcome its step either forbids or requires.

        They are sorted by time. A request counts from when it ended, or from now if it has not.
        """
        return with_requests(self)

    def not_done(self) -> tuple[NotDone, ...]:
        """The requests of steps that did not succeed."""
        answers = self.session.answers
        answers.look(self.session.world)
        return tuple(filter(None, (not_done(each, answers) for each in self.asked)))

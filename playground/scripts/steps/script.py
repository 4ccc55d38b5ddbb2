"""Executes the steps of a scenario, such as `kill leader` or `wait 2s`, on a `Session` (a simulated cluster).

A script is sans-IO and deterministic. It never advances time itself, but reports when it next needs to run:

    while (at := script.next_at()) is not None:
        session.run_until(at)
        script.advance()

Internally it is a small cooperative scheduler. A *thread* is a generator that yields the virtual time at which to
resume it. One thread runs the steps in sequence. Each `every` loop and each line of a *fault schedule* (a list of timed
faults, usually random) runs concurrently in its own thread. Threads that are due at the same instant run in the order
in which they were queued.

A step that can fail, such as an `expect`, records its result as a *claim*. The run's `steps` check passes if all claims
hold. `ScriptState` holds the data. The sibling modules implement the different kinds of step, as functions that take
the script as their first argument: `act` executes a step's commands, for example, and `claim` records a claim.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from heapq import heappop
from typing import TYPE_CHECKING, assert_never

from algorithms.units import SECOND
from nodes.faults import When
from playground.checks import NotDone
from playground.io import BadInput
from playground.language import bind, bind_node, faults_of, parse
from playground.model import (
    After,
    At,
    Changes,
    Claim,
    Every,
    Expect,
    ExpectFor,
    Group,
    Let,
    Line,
    Named,
    Now,
    OnNodes,
    RollingRestart,
    Show,
    Sometimes,
    Wait,
    WaitUntil,
    Who,
)
from playground.nemesis import ObservingFaults
from playground.scripts.conditions import Inquiry
from playground.scripts.steps.actions import act, excuse_pending_requests, until_answered
from playground.scripts.steps.claims import claim, with_remedy, with_requests
from playground.scripts.steps.expect_and_wait import expect, expect_for, sometimes, wait_until
from playground.scripts.steps.loops_and_triggers import play_schedule, repeat, watch
from playground.scripts.steps.request_outcomes import not_done
from playground.scripts.steps.rolling_restart import roll
from playground.scripts.steps.show import VALUE_PLACEHOLDER, ShowEvaluator
from playground.scripts.steps.state import ScriptState, Thread

if TYPE_CHECKING:
    from playground.cluster import Session


class Script(ScriptState):
    """A scenario's steps in execution: `lines` run in sequence, concurrently with the fault `schedule`.

    The schedule must be sorted by time. `where` identifies the script in error messages. If a dict is passed as
    `names`, the script adds the names that `let` steps define to that dict.

    Drive the script with `play`, with `play_to`, or with `next_at` and `advance`. Once it has finished, call
    `fail_unfired_triggers` before reading `checked_claims`.

    The class uses these parts of `ScriptState`:

    - `threads`: a heap of (due time, sequence number, thread). `begin` queues a thread, whether new or resumed.
    - `start`: the time at which the script was created. The times of `at` steps are relative to it.
    - `left`: the steps that have not ended. `since` and `actions_done` track the progress of the first of them.
    - `undone_at`: the time at which the last fault with a duration ends.
    - `awaited`: the `when` commands that have been executed, each with its line.
    - `claims`, `asked` (the steps' client requests), `shown` and `note_reading`: the results for the report.
    """

    def __init__(
        self,
        session: Session,
        lines: tuple[Line, ...],
        where: str,
        schedule: Iterable[Line] = (),
        names: dict[str, Group] | None = None,
    ) -> None:
        if names is None:
            names = {}
        super().__init__(session, lines, where, names)
        self._show_evaluator = ShowEvaluator(session)

        self.schedule = schedule if isinstance(schedule, ObservingFaults) else ObservingFaults()
        """The fault schedule if it reacts to the cluster's state, and otherwise an empty placeholder."""
        self.schedule.session = session

        self.begin(self.start, self._run_in_sequence(lines))
        self.begin(self.start, play_schedule(self, schedule))

    # ------------------------------------------------------------ driving the script

    def next_at(self) -> int | None:
        """Return the virtual time at which to call `advance` next, or None if the script has finished."""
        if not self.threads:
            return None
        due_at, _, _ = self.threads[0]
        return due_at

    @property
    def is_alone(self) -> bool:
        """Whether only one thread is queued. While steps are left, this means that no loop or random fault remains."""
        return len(self.threads) == 1

    def advance(self) -> None:
        """Resume every thread that is due at the session's current time."""
        while self.threads:
            due_at, _, thread = self.threads[0]
            if due_at > self.now:
                break
            heappop(self.threads)
            resume_at = next(thread, None)
            if resume_at is not None:  # Otherwise the thread has finished.
                self.begin(resume_at, thread)

    def end_wait(self) -> None:
        """Cut the current `wait` short, so that the next `advance` continues after it. Requires `is_alone`."""
        _, _, thread = heappop(self.threads)
        self.begin(self.now, thread)

    def add_schedule(self, schedule: Iterable[Line]) -> None:
        """Start another fault schedule now. Its times are relative to the script's start."""
        if isinstance(schedule, ObservingFaults):
            schedule.session = self.session
        self.begin(self.now, play_schedule(self, schedule))

    def move_to(self, session: Session) -> None:
        """Continue in another session, which must have replayed everything that happened in the current one."""
        session.choose_like(self.session)  # A replay has not advanced the random streams that selectors draw from.
        self.session = session
        self._show_evaluator.session = session
        self.schedule.session = session
        self.step_warnings.session = session
        self.inquiry = Inquiry(session)

    def play(self) -> None:
        """Run the session to the end of the script at full speed."""
        while (at := self.next_at()) is not None:
            self.session.run_until(at)
            self.advance()

    def play_to(self, until: int, run_until: Callable[[int], object]) -> None:
        """Execute the steps that are due at or before `until`, calling `run_until` to advance the session to each."""
        at = self.next_at()
        while at is not None and at <= until:
            run_until(at)
            self.advance()
            at = self.next_at()

    # ------------------------------------------------------------ the steps

    def _run_in_sequence(self, lines: tuple[Line, ...]) -> Thread:
        """Run the steps one after another. A step that cannot be executed fails its claim, and the script continues."""
        for line in lines:
            # After `kill n1 for 2s`, the next step waits until the fault ends, unless it specifies its own time.
            if self.undone_at > self.now and not isinstance(line.step, At):
                yield self.undone_at
                self.since = self.now

            self.note_start()
            try:
                yield from self._run_step(line)
            except BadInput as error:
                claim(self, line, held=False, detail=str(error), is_invalid=True)
            self._finish_step()
        excuse_pending_requests(self, lines)
        self.has_ended = True

    def _finish_step(self) -> None:
        """Record that the current step has ended, and reset the progress for the next one."""
        self.left.popleft()
        self.ended_at.append(self.now)
        self.actions_done = 0
        self.since = self.now

    def _run_step(self, line: Line) -> Thread:
        """Run one step. `Every` and `Changes` only start their own threads, so the next step follows immediately."""
        match line.step:
            case Now(actions):
                yield from act(self, actions, self.names, line)
                # In a chaos script, a `get` must not overtake the `put` in the step above it.
                last_command = actions[-1].command
                yield from until_answered(self, last_command)
            case At(at, actions):
                yield from self._sleep_until(line, at)
                self.note_start()
                thread = act(self, actions, self.names, line)
                if not line.is_background:
                    yield from thread
                elif (resume_at := next(thread, None)) is not None:
                    self.begin(resume_at, thread)
            case After(delay, actions):
                yield self.now + delay
                yield from act(self, actions, self.names, line)
            case Every() as loop:
                self.latest_loop = range(self.now, self.now + loop.length)
                self.begin(self.now, repeat(self, line, loop))
            case Changes() as trigger:  # Acts when a selector, such as `leader`, starts to match another node.
                self.begin(self.now, watch(self, line, trigger))
            case RollingRestart() as restart:
                yield from self._restart_one_by_one(line, restart)
            case step:
                yield from self._run_passive_step(line, step)

    def _run_passive_step(
        self, line: Line, step: Wait | WaitUntil | Expect | ExpectFor | Sometimes | Let | Show
    ) -> Thread:
        """Run a step that only waits or reads state, and sends no command to the cluster."""
        match step:
            case Wait(duration):
                yield self.now + duration
            case WaitUntil(condition, within):
                yield from wait_until(self, line, condition, within)
            case Expect(condition):
                expect(self, line, condition)
            case ExpectFor(condition, duration):
                yield from expect_for(self, line, condition, duration)
            case Sometimes():  # Records, in its own thread, whether a condition ever holds.
                self.begin(self.now, sometimes(self, line, step))
            case Let(name, who):
                self._name_node(line, name, who)
            case Show():
                self._show(line, step)
            case _:
                assert_never(step)

    def _sleep_until(self, line: Line, offset: int) -> Thread:
        """Wait until `offset` microseconds after the script's start. Record a warning if that time has passed."""
        due_at = self.start + offset
        if self.now > due_at:
            elapsed_seconds = (self.now - self.start) / SECOND
            warning = f"this step ran late, at {elapsed_seconds:.3f} s, after earlier steps finished"
            self.step_warnings.note(line.number, "late", warning)
        yield max(self.now, due_at)

    def _restart_one_by_one(self, line: Line, restart: RollingRestart) -> Thread:
        """Perform a rolling restart. The step fails if the restart has to halt."""
        shutdown = bind(OnNodes("shut down", restart.nodes), self.names)
        execute = partial(act, self, names=self.names, line=line)
        # The session is looked up each time, because `move_to` may replace it while the restart is in progress.
        halt_reason = yield from roll(lambda: self.session, restart, shutdown, execute)
        if halt_reason:
            claim(self, line, held=False, detail=halt_reason)

    def _name_node(self, line: Line, name: str, who: Who) -> None:
        """Execute a `let`: bind `name` to the node that the selector `who`, such as `leader`, currently matches."""
        node = self.node_meant_by(who)
        self.session.note_name(name, bind_node(who, self.names), node)
        self.names[name] = (Named(node),)  # A name stands for a group of nodes, which here has one member.
        self.note_reading(line)

    def _show(self, line: Line, step: Show) -> None:
        """Execute a `show`: store its result for the report and, if it fits in one line, for the timeline too."""
        elapsed = self.now - self.start
        self.shown += self._show_evaluator.show(step, elapsed, self.inquiry, self.bound)

        block = self.shown[-1]
        is_table = bool(block.columns)
        is_sentence = VALUE_PLACEHOLDER in step.label
        if block.summary:
            self.note_reading(line, shown=block.summary)
        elif not is_table and not is_sentence:
            text = f"{block.label}: {block.answer}" if block.answer else block.lines[0]
            self.note_reading(line, shown=text)

    # ------------------------------------------------------------ the results

    def fail_unfired_triggers(self) -> None:
        """Fail each `when` step whose trigger never fired. A `whenever` step is allowed not to fire.

        In a saved session, the step gets a warning instead, because the user has only stopped waiting for it.
        """
        world = self.session.world
        for line, command_text in self.awaited:
            faults = faults_of(parse(command_text))
            if not any(isinstance(fault, When) and world.awaits(fault) for fault in faults):
                continue
            if self.is_saved_session:
                self.step_warnings.note(line.number, "unfired", "the trigger never fired")
            else:
                claim(self, line, held=False, detail="the trigger never fired")

    def end_requested_changes(self) -> None:
        """Establish which changes have not happened. Call this at the last step, before the faults are healed."""
        if self.has_random_faults:
            return
        self.changes.end(self.session)
        self.fail_changes_beside()
        for request in self.asked:
            if not (request.refused and request.request_id in self.changes):
                continue
            # The step passes and its request has succeeded, so nothing else in the report would mention the failure.
            setback = self.changes.setback(self.session, request.request_id)
            if setback is not None and setback.had_begun:
                self.step_warnings.note(request.line, "failed change", f"as expected, {setback.reason}")

    def fail_changes_beside(self) -> None:
        """Fail each loop or trigger once if any of the changes that it has requested has not happened."""
        failed: set[int] = set()
        for request_id, line in self.changes_beside.items():
            setback = self.changes.setback(self.session, request_id)
            if setback is not None and line.number not in failed:
                failed.add(line.number)
                detail = with_remedy(setback.reason, 'To accept this outcome, put "refused" after the command')
                claim(self, line, held=False, detail=detail)

    def reconsider(self, line: Line) -> None:
        """Evaluate an `expect` again after all faults have been healed, and add a failed claim if it no longer holds.

        An `expect` that has already failed gets no second claim.
        """
        assert isinstance(line.step, Expect), f"Only an expectation can be evaluated again, not {line.step}."
        condition = line.step.condition
        held_earlier = all(earlier.held for earlier in self.claims if earlier.line == line.number)
        if held_earlier and not self.holds(condition):
            claim(self, line, held=False, detail=f"after all faults were cleared, {self.explain(condition)}")

    def checked_claims(self) -> list[Claim]:
        """Return all claims so far, plus one for each request whose step requires or forbids a certain outcome.

        The claims are sorted by time. A request's time is when it ended, or the current time if it is still pending.
        """
        return with_requests(self)

    def not_done(self) -> tuple[NotDone, ...]:
        """Return the client requests that were issued by steps and ended as `Failed` or `Unknown`."""
        answers = self.session.answers
        answers.copy_outcomes_from(self.session.world)  # Collects the outcomes that have arrived since the last call.
        # This calls the imported function, which returns None for a request that has nothing to report.
        failures = (not_done(request, answers) for request in self.asked)
        return tuple(failure for failure in failures if failure is not None)

"""Carries out the steps of a scenario on a session.

The script is sans-IO and deterministic. It reports when it next needs to act; the caller runs the session until then
and calls `advance`. Steps run in sequence. Each `every` and each line of a fault schedule runs alongside them as a
thread of its own. Threads due at the same instant run in the order in which they were started.

A wait checks its condition when it begins, and then whenever something may have changed, but at most once per
millisecond. The same holds for `expect ... for`.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import nullcontext
from functools import partial
from heapq import heappop, heappush
from typing import TYPE_CHECKING, assert_never

import msgspec

from algorithms.machine import Record
from algorithms.units import SECOND
from nodes.faults import When
from nodes.random_streams import RandomStream
from playground.checks.histories.history import NotDone
from playground.checks.verdict import Finding
from playground.io.errors import BadInput
from playground.runs.commands.add_and_remove_nodes import carry_out, is_shutting_down
from playground.runs.commands.shortfalls import Shortfalls
from playground.runs.commands.standing_faults import Standing, StandingFaults
from playground.runs.conditions.evaluation import explain, holds
from playground.runs.conditions.impossible import impossible
from playground.runs.conditions.inquiry import Inquiry
from playground.runs.steps.request_outcomes import StepRequest, complaint, not_done
from playground.runs.steps.rolling_restart import roll
from playground.runs.steps.show import ReportBlock, Showing
from playground.session.language import faults_of, parse, write_duration, write_step, write_who
from playground.session.language.conditions import Condition, asks
from playground.session.language.names import IT
from playground.session.language.requests import request_of
from playground.session.language.resolve import NoLeader, bind, bind_node, resolve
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
    Step,
    StepAction,
    StepActions,
    Wait,
    WaitUntil,
    introduced,
)
from playground.session.language.values import Ask, Command, Group, Named, OnNodes, OnPoint, SetLoad, Who, names_in
from playground.session.load import load_of

if TYPE_CHECKING:
    from playground.session.plugin.running import Done
    from playground.session.session import Session

GRID = 1_000
"""The minimum time between two checks of a waiting step (microseconds of virtual time)."""

LONGEST_LOOK = 100_000
"""How long a step that waits for a change waits at most before it looks again, microseconds."""

LONGEST_WAIT = 5_000_000
"""How long a command of a chaos script waits for the leader that it names, or for its answer, microseconds."""

MOST_NAMED = 1_000
"""How many failed steps a report names. The limit is only for generated scenarios."""

OF_THE_NEWEST = ("answer", "reason")
"""Questions about the outcome of the newest request."""


class Line(Record, frozen=True):
    """A step and its position; `number` is the line of its file, or 0 for a generated step."""

    number: int
    step: Step
    kind: str = ""
    """The kind of fault, if it is one of a system's own. The commands do not tell that."""


class Claim(Record, frozen=True):
    """The result of a step: whether it could be carried out, or whether its expectation was met. `at` is the time of
    the scenario."""

    line: int
    text: str
    at: int
    held: bool
    detail: str = ""


Thread = Generator[int, None, None]
"""Yields the time at which it wants to resume."""


class Watchful:
    """The base of random faults that look at the cluster. Their script sets `session`."""

    session: Session
    core: tuple[str, ...] = ()
    """The servers that it has left healthy in the end, while the others stayed broken."""
    core_time = range(0)
    """When that was (us)."""
    used_its_budget: bool | None = None
    """Whether as many servers were out at once as the system can do without; None if it had no means to try."""


class Script:
    """Runs `lines` in sequence, and alongside them the `schedule`, whose lines are sorted by time."""

    def __init__(
        self,
        session: Session,
        lines: tuple[Line, ...],
        where: str,
        schedule: Iterable[Line] = (),
        names: dict[str, Group] | None = None,
    ) -> None:
        self.session = session
        self.where = where
        self.start = session.world.now
        self.claims: list[Claim] = []
        """One for each `wait until` and `expect`, and one for each step that could not be carried out."""
        self.asked: list[StepRequest] = []
        """The client requests of the steps, without those of the fault schedule."""
        self.left_out = 0
        """The number of the schedule's commands that were impossible when they were due."""
        self.own_faults = Counter[str]()
        """By kind: how many of the systems' own faults have begun."""
        self.shown: list[ReportBlock] = []
        """The results of `show` steps."""
        has_durations = any(action.lasts for line in lines for action in getattr(line.step, "actions", ()))
        self._follows_faults = has_durations or session.spec.script_rules
        """Only durations and a chaos script's shortfalls need to know which faults are in force."""
        self._standing = StandingFaults.of(session) if has_durations else StandingFaults()
        self.shortfalls = Shortfalls(session, self._standing)
        """What the steps of a chaos script have left undone."""
        self.undone_at = self.start
        """When the last fault with a duration ends (true time)."""
        self._loop_began_at = self._loop_ends_at = self.start
        """When the latest `every` was reached, and when its last repetition ends."""
        self._showing, self._inquiry = Showing(session), Inquiry(session)
        self._names: dict[str, Group] = {} if names is None else names
        """The names given by `let`, and `it`. A caller that passes a dict finds the names in it afterwards."""
        self._threads: list[tuple[int, int, Thread]] = []
        self._awaited: list[tuple[Line, str]] = []
        """The commands that wait for a point, resolved, with their lines."""
        self._killed_by_chaos: dict[Who, bool] = {}
        """By node: whether it is down because of a random fault. No step is to blame if it refuses a request."""
        self._has_ended = False
        """Whether the last step has ended. What it and others began may still continue."""
        self.left = deque(lines)
        """The steps that have not ended. The first has run `actions_done` commands, and has waited `since` then."""
        self.actions_done, self.since = 0, self.start
        self.ended_at: list[int] = []
        """When each of the steps before them ended (true time)."""
        self._tickets = 0
        self.sometimes: dict[str, bool] = {}
        """Whether the condition of each `sometimes` step has held so far, by the step's text."""
        self.schedule = schedule if isinstance(schedule, Watchful) else Watchful()
        self.schedule.session = session
        self._begin(self.start, self._lines(lines))
        self._begin(self.start, self._play_schedule(schedule))

    # ------------------------------------------------------------ being driven

    def next_at(self) -> int | None:
        """The true time at which to call `advance` next; None when the script is finished."""
        return self._threads[0][0] if self._threads else None

    @property
    def is_alone(self) -> bool:
        """Whether nothing goes on beside the steps that could outlast them, such as random faults."""
        return len(self._threads) == 1

    def advance(self) -> None:
        """Carry out what is due at the session's current time."""
        while self._threads and self._threads[0][0] <= self.now:
            _, _, thread = heappop(self._threads)
            at = next(thread, None)
            if at is not None:
                self._begin(at, thread)

    def add_schedule(self, schedule: Iterable[Line]) -> None:
        """Begin another fault schedule now. Its times count from the script's start."""
        if isinstance(schedule, Watchful):
            schedule.session = self.session
        self._begin(self.now, self._play_schedule(schedule))

    def move_to(self, session: Session) -> None:
        """Continue in another session, which has replayed everything that happened in this script's own."""
        session.choose_like(self.session)
        self.session = self._showing.session = self.schedule.session = self.shortfalls.session = session
        self._inquiry = Inquiry(session)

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

    @property
    def now(self) -> int:
        return self.session.world.now

    @property
    def names(self) -> Mapping[str, Group]:
        """The names given by `let` so far, and `it`."""
        return self._names

    def _begin(self, at: int, thread: Thread) -> None:
        self._tickets += 1
        heappush(self._threads, (at, self._tickets, thread))

    # ------------------------------------------------------------ threads

    def _lines(self, lines: tuple[Line, ...]) -> Thread:
        for line in lines:
            if self.undone_at > self.now and not isinstance(line.step, At):
                yield self.undone_at
                self.since = self.now
            try:
                yield from self._step(line)
            except BadInput as error:
                self._claim(line, False, str(error))
            self.left.popleft()
            self.ended_at.append(self.now)
            self.actions_done, self.since = 0, self.now
        self._has_ended = True

    def _play_schedule(self, schedule: Iterable[Line]) -> Thread:
        """Start each line of a fault schedule at its time. The lines do not wait for one another."""
        for line in schedule:
            assert isinstance(line.step, At), f"A fault schedule is made of times and actions, not of {line.step}."
            yield max(self.now, self.start + line.step.at)
            if line.step.actions:  # Faults that watch the cluster have many lines that only let time pass.
                thread, left_out = self._tolerant(line.step.actions, self._names), self.left_out
                if (at := next(thread, None)) is not None:
                    self._begin(at, thread)
                if line.kind and self.left_out == left_out:
                    self.own_faults[line.kind] += 1

    def _repeat(self, step: Every, line: Line) -> Thread:
        """Start a thread for each repetition, so that a long one does not delay the next."""
        begin = self.now
        for at in range(begin + step.period, begin + step.duration + 1, step.period):
            yield at
            self._begin(self.now, self._tolerant(step.actions, self._names, line))

    def _watch(self, step: Changes, line: Line) -> Thread:
        """Look at every instant at which something can have changed. While there is no such node, nothing changes."""
        before = self._denoted(step.who)
        is_awaited, has_fired = True, False
        while is_awaited:
            yield self._next_look(self.now + LONGEST_LOOK)
            found = self._denoted(step.who)
            if not self._has_ended and found not in ("", before):
                before, is_awaited, has_fired = found, step.always, True
                self.session.note_name(IT, bind_node(step.who, self._names), found)
                self._begin(self.now, self._tolerant(step.actions, {**self._names, IT: (Named(found),)}, line))
            is_awaited = is_awaited and not self._has_ended
        if not has_fired:
            self.shortfalls.note(line.number, "never", f"{write_who(step.who)} did not change, so this did nothing")

    def _hope(self, step: Sometimes, line: Line) -> Thread:
        """Look until the condition holds, or until only such steps are left."""
        text = write_step(step)
        if text in self.sometimes:
            return
        self.sometimes[text] = False
        while not self._may_hold(step.condition):
            if self._has_ended and len(self._threads) < list(self.sometimes.values()).count(False):
                break
            yield self.now + GRID
        else:
            self.sometimes[text] = True
        if mistake := self._impossible(step.condition):
            self._claim(line, False, mistake)

    def _may_hold(self, condition: Condition) -> bool:
        try:
            return self._holds(condition)
        except BadInput:  # What it names does not exist yet.
            return False

    def _denoted(self, who: Who) -> str:
        """The node that `who` denotes now; empty if there is none."""
        try:
            return self._meant(who)
        except BadInput:
            return ""

    def _tolerant(self, actions: StepActions, names: Mapping[str, Group], origin: Line | None = None) -> Thread:
        """Carry out the commands until one is impossible. `origin` is their step, unless they are random faults."""
        try:
            yield from self._actions(actions, dict(names), origin=origin)
        except BadInput as error:
            self.left_out += 1
            if origin is not None:
                text = f"a command was left out at {self.now / SECOND:.1f} s: {error}"
                self.shortfalls.note(origin.number, "left out", text)

    # ------------------------------------------------------------ steps

    def _step(self, line: Line) -> Thread:
        match line.step:
            case Now(actions):
                yield from self._actions(actions, self._names, line)
                yield from self._until_answered(actions[-1].command)
            case At(at, actions):
                if self.now > self.start + at:
                    late = f"{(self.now - self.start) / SECOND:.3f} s"
                    self.shortfalls.note(line.number, "late", f"this ran at {late}, when the steps above it had ended")
                yield max(self.now, self.start + at)
                yield from self._actions(actions, self._names, line)
            case After(delay, actions):
                yield self.now + delay
                yield from self._actions(actions, self._names, line)
            case Every() | Changes() | Sometimes():
                self._begin(self.now, self._alongside(line.step, line))
            case RollingRestart(nodes):
                yield from self._roll(line, nodes)
            case step:
                yield from self._look(step, line)

    def _look(self, step: Wait | WaitUntil | Expect | ExpectFor | Let | Show, line: Line) -> Thread:
        match step:
            case Wait(duration):
                yield self.now + duration
            case WaitUntil(condition, within):
                yield from self._wait_until(line, condition, within)
            case Expect(condition):
                self._claim(line, self._holds(condition), self._explain(condition))
            case ExpectFor(condition, duration):
                yield from self._expect_for(line, condition, duration)
            case Let(name, who):
                node = self._meant(who)
                self.session.note_name(name, bind_node(who, self._names), node)
                self._names[name] = (Named(node),)
            case Show():
                self.shown += self._showing.show(step, self.now - self.start, self._bound)
            case _:
                assert_never(step)

    def _alongside(self, step: Every | Changes | Sometimes, line: Line) -> Thread:
        if isinstance(step, Every):
            self._loop_began_at, self._loop_ends_at = self.now, self.now + step.length
            return self._repeat(step, line)
        return self._watch(step, line) if isinstance(step, Changes) else self._hope(step, line)

    def _roll(self, line: Line, nodes: Group) -> Thread:
        servers = bind(OnNodes("shut down", nodes), self._names)
        act = partial(self._actions, names=self._names, line=line)
        if why := (yield from roll(lambda: self.session, servers, act)):
            self._claim(line, False, why)

    def _actions(
        self, actions: StepActions, names: dict[str, Group], line: Line | None = None, origin: Line | None = None
    ) -> Thread:
        """Carry out the commands in turn. The requests of a `line` are recorded, so that their outcomes can be
        checked."""
        for action in actions:
            if action.delay:
                yield self.now + action.delay
            if line is not None:
                yield from until_elected(self.session, bind(action.command, names))
                self.actions_done, self.since = self.actions_done + 1, self.now
            try:
                done, undo = self._carry_out(action, names, line or origin)
            except BadInput as error:
                if line is None or not action.refused:
                    raise
                self._claim(line, True, str(error))
                continue
            self._follow(action, done, line)
            if done.nodes:
                names[IT] = done.nodes
            while is_shutting_down(self.session, done):
                yield self.now + GRID
            if undo is None:
                continue
            if line is not None and action is actions[-1]:  # A step with a time need not wait for it.
                self.undone_at = max(self.undone_at, self.now + action.lasts)
                self._begin(self.now + action.lasts, undo)
            else:
                yield self.now + action.lasts
                yield from undo

    def _carry_out(
        self, action: StepAction, names: Mapping[str, Group], line: Line | None
    ) -> tuple[Done, Thread | None]:
        """Returns what was done and, if it has a duration, the thread that takes it back."""
        session, number = self.session, line.number if line else 0
        if not (self._follows_faults or action.lasts):
            return carry_out(session, action.command, self.where, names), None
        load = load_of(session.world, session.spec) if isinstance(action.command, SetLoad) else None
        with self.shortfalls.watching(number) if line and session.spec.script_rules else nullcontext():
            done = carry_out(session, action.command, self.where, names)
            resolved = parse(done.text) if done.client is None else action.command
            standing = self._standing.add(resolved, session.world.names, self.now, number, bool(action.lasts))
        return done, self._take_back(standing, load) if action.lasts else None

    def _take_back(self, standing: Standing, load: float | None) -> Thread:
        self.shortfalls.look()
        for command in [SetLoad(load)] if load else self._standing.take_back(standing):
            self.session.do(command, self.where)
        yield from ()

    def _follow(self, action: StepAction, done: Done, line: Line | None) -> None:
        """Remember what the verdict on the steps needs to know of a command."""
        if isinstance(action.command, OnNodes) and action.command.fault in ("kill", "restart"):
            self._killed_by_chaos |= dict.fromkeys(done.nodes, line is None and action.command.fault == "kill")
            if line is None:
                self._excuse_open_requests(done.nodes)
        if line is not None and done.request_id is not None:
            client = done.client or ""
            excused = self._killed_by_chaos.get(Named(client), False)
            self.asked.append(
                StepRequest(line.number, done.text, self.now, done.request_id, action.refused, excused, client)
            )
        elif line is not None and action.refused:
            self._claim(line, False, "it was not refused")
        if line is not None and isinstance(action.command, OnPoint) and not action.command.always:
            self._awaited.append((line, done.text))

    def _until_answered(self, command: Command) -> Thread:
        """Under the rules of scripts, a `get` comes after the `put` above it. A change of members is not waited for."""
        if not (self.session.spec.script_rules and isinstance(command, Ask) and self.asked):
            return
        row, latest = request_of(type(command.request)), self.now + LONGEST_WAIT
        if row is None or row.nodes or row.picks_client:
            return
        while self.now < latest and self.session.answers.outcome(self.asked[-1].request_id) is None:
            yield self._next_look(latest)
            self.session.answers.look(self.session.world)

    def _meant(self, who: Who) -> str:
        return self.session.pick(bind_node(who, self._names))

    def _wait_until(self, line: Line, condition: Condition, within: int) -> Thread:
        begin = self.now
        while not self._holds(condition):
            if self.now >= begin + within:
                detail = f"not within {write_duration(within)}: {self._explain(condition)}"
                return self._claim(line, False, detail)
            yield self._next_look(begin + within)
        return self._claim(line, True, f"after {write_duration(self.now - begin)}")

    def _expect_for(self, line: Line, condition: Condition, duration: int) -> Thread:
        begin = self.now
        while self._holds(condition):
            if self.now >= begin + duration:
                return self._claim(line, True, f"for {write_duration(duration)}")
            yield self._next_look(begin + duration)
        return self._claim(line, False, f"not after {write_duration(self.now - begin)}: {self._explain(condition)}")

    def _next_look(self, latest: int) -> int:
        world = self.session.world
        change = world.next_at()
        if self._threads and (change is None or self._threads[0][0] < change):
            change = self._threads[0][0]
        return latest if change is None else min(latest, max(world.now + GRID, change))

    # ------------------------------------------------------------ claims

    def _excuse_open_requests(self, killed: tuple[Who, ...]) -> None:
        """A step is not to blame if a random fault kills its client before the client has taken the request."""
        answered_at = self.session.world.answered_at
        for place, each in enumerate(self.asked):
            if Named(each.client) in killed and answered_at.get(each.request_id, self.now) == self.now:
                self.asked[place] = msgspec.structs.replace(each, is_expected=True)

    def miss(self) -> None:
        """Report each `when` whose point was never reached. `whenever` may wait in vain."""
        for line, text in self._awaited:
            if any(isinstance(each, When) and self.session.world.awaits(each) for each in faults_of(parse(text))):
                self._claim(line, False, "that has never happened")

    def reconsider(self, line: Line) -> None:
        """Evaluate an `expect` again. If it has held, and no longer does, it fails."""
        assert isinstance(line.step, Expect), f"Only an expectation can be evaluated again, not {line.step}."
        has_held = all(claim.held for claim in self.claims if claim.line == line.number)
        if has_held and not self._holds(line.step.condition):
            self._claim(line, False, f"after the final healing, {self._explain(line.step.condition)}")

    def checked_claims(self) -> list[Claim]:
        """All claims so far, and one for each request whose outcome its step either forbids or requires.

        They are sorted by time. A request counts from when it ended, or from now if it has not.
        """
        answers = self.session.answers
        answers.look(self.session.world)
        claims = list(self.claims)
        for each in self.asked:
            wrong = complaint(each, answers)
            if wrong or each.refused:
                text = f"{each.text}{' refused' if each.refused else ''}"
                at = self.session.world.answered_at.get(each.request_id, self.now)
                claims.append(Claim(each.line, text, at - self.start, not wrong, wrong or "refused"))
        return sorted(claims, key=_instant)

    def not_done(self) -> tuple[NotDone, ...]:
        """The requests of steps that did not succeed."""
        answers = self.session.answers
        answers.look(self.session.world)
        return tuple(filter(None, (not_done(each, answers) for each in self.asked)))

    @property
    def _bound(self) -> dict[str, tuple[str, ...]]:
        return named(self._names)

    def _holds(self, condition: Condition) -> bool:
        return holds(condition, self._inquiry, self._bound)

    def _explain(self, condition: Condition) -> str:
        return explain(condition, self.session, self._bound)

    def _impossible(self, condition: Condition) -> str:
        """Asked when a step ends, so that it knows the nodes that were added meanwhile."""
        later = (name for line in self.left for name in introduced(line.step))
        return impossible(condition, self.session, (*self._names, *later))

    def _has_just_acted(self) -> bool:
        return self.session.spec.script_rules and any(each.at == self.now for each in self.session.interventions[-1:])

    def _about_the_loop(self, line: Line, held: bool) -> str:
        """What to add to an expectation that comes before a loop above it has done anything."""
        if self._loop_began_at != self.now or self._loop_ends_at <= self.now:
            return ""
        wait = write_step(Wait(self._loop_ends_at - self.now))
        if held:
            text = "this was checked before the loop above it had begun"
            self.shortfalls.note(line.number, "early", text, "check it afterwards, put before it", wait)
        return "" if held else f'; the loop above has not begun, so put "{wait}" before this line'

    def _claim(self, line: Line, held: bool, detail: str) -> None:
        condition = line.step.condition if isinstance(line.step, Expect | ExpectFor | WaitUntil) else None
        if held and self.asked and condition is not None and asks(condition, OF_THE_NEWEST):
            self.asked[-1] = msgspec.structs.replace(self.asked[-1], is_expected=True)
        if condition is not None and (mistake := self._impossible(condition)):
            held, detail = False, mistake
        elif not held and isinstance(line.step, Expect) and self._has_just_acted():
            patient = write_step(WaitUntil(line.step.condition, LONGEST_WAIT))
            detail += f"; no time has passed since the last command, so try: {patient}"
        if isinstance(line.step, Expect) and self.session.spec.script_rules:
            detail += self._about_the_loop(line, held)
        self.claims.append(Claim(line.number, write_step(line.step), self.now - self.start, held, detail))


def until_elected(session: Session, command: Command) -> Thread:
    """Under the rules of scripts, wait for the leader that the command names, as a person at the dashboard would."""
    world, latest = session.world, session.world.now + LONGEST_WAIT
    while session.spec.script_rules and world.now < latest:
        try:
            resolve(command, world, session.spec, RandomStream(session.seed, "dry run"))
            return
        except NoLeader:
            yield world.now + GRID
        except BadInput:  # Carrying it out reports that.
            return


def failed_steps(wrong: list[Claim], where: str) -> tuple[str, tuple[Finding, ...]]:
    """A sentence that names the failed steps of the file `where` with their times, and a finding for each."""
    texts = [f"line {each.line}: {each.text} ({each.detail})" for each in wrong[:MOST_NAMED]]
    timed = [f"{text}, at {write_duration(each.at)}" for text, each in zip(texts, wrong, strict=False)]
    more = f"; and {len(wrong) - MOST_NAMED} more" if len(wrong) > MOST_NAMED else ""
    pairs = zip(texts, wrong, strict=False)
    findings = tuple(Finding(f"{where}, {text}", claim.at, which=f"line {claim.line}") for text, claim in pairs)
    return f"{where}, {'; '.join(timed)}{more}", findings


def _instant(claim: Claim) -> int:
    return claim.at


def named(names: dict[str, Group]) -> dict[str, tuple[str, ...]]:
    """The nodes that each name denotes, in the form that conditions use."""
    return {name: names_in(group) for name, group in names.items()}

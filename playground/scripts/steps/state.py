"""What a running script knows: its threads, its names, how far it has come, and the results of its steps."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Generator
from heapq import heappush
from typing import TYPE_CHECKING, NamedTuple

from playground.cluster import StandingFaults, StepWarnings
from playground.language import bind_node, write_step
from playground.model import Claim, Condition, Group, Line, StepAction, Who
from playground.record import ReportBlock
from playground.scripts.conditions import Bound, Inquiry, answers_to, calls_in, explain_answers, holds, named
from playground.scripts.steps.evaluated_steps import EvaluatedStep, open_questions
from playground.scripts.steps.follow import FollowedCommand
from playground.scripts.steps.request_outcomes import StepRequest
from playground.scripts.steps.requested_changes import RequestedChanges
from playground.scripts.steps.saved_steps import is_saved_session

if TYPE_CHECKING:
    from playground.cluster import Session

GRID = 1_000
"""The minimum time between two checks of a waiting step (microseconds of virtual time)."""

LONGEST_WAIT = 5_000_000
"""How long a command of a chaos script waits for the leader that it names, or for its answer, microseconds."""

Thread = Generator[int]
"""Yields the time at which it wants to resume."""


class StepStart(NamedTuple):
    """The true time at which a step started (us), with the numbers of commands and of `show` results before it."""

    at: int
    commands: int
    shown: int
    names: dict[str, Group]
    """The names of nodes that were defined by then."""


class ScriptState:
    """The part of a `Script` on which the functions of its steps work. All times are true time, in microseconds."""

    def __init__(self, session: Session, lines: tuple[Line, ...], where: str, names: dict[str, Group]) -> None:
        self.session = session
        self.inquiry = Inquiry(session)
        self.where = where
        self.start = session.world.now
        self.names = names
        """The names given by `let` so far, and `it`."""
        self.threads: list[tuple[int, int, Thread]] = []
        """A heap, by when each is due and then by when it was put there."""
        self._tickets = 0
        self.is_saved_session = session.spec.script_rules and is_saved_session(lines)
        """Whether the steps only repeat a recording. What was unresolved at its end does not fail them."""

        # How far the steps have come.
        self.left = deque(lines)
        """The steps that have not ended."""
        self.actions_done = 0
        """How many commands the first of them has run."""
        self.since = self.start
        """When it began, or ran its latest command."""
        self.ended_at: list[int] = []
        """When each of the steps before it ended."""
        self.starts: dict[int, StepStart] = {}
        """By the index of a step: where it started. A step with `at` starts at its time."""
        self.has_ended = False
        """Whether the last step has ended. What it and others began may still continue."""
        self.latest_loop = range(self.start, self.start)
        """From when the latest `every` was reached to when its last repetition ends."""

        # The faults.
        has_durations = any(action.lasts for line in lines for action in getattr(line.step, "actions", ()))
        self.follows_faults = has_durations or session.spec.script_rules
        """Only durations and a chaos script's warnings need to know which faults are in force."""
        self.standing = StandingFaults.of(session) if has_durations else StandingFaults()
        self.undone_at = self.start
        """When the last fault with a duration ends."""
        self.awaited: list[tuple[Line, str]] = []
        """The commands that wait for a point, resolved, with their lines."""
        self.killed_by_chaos: dict[Who, bool] = {}
        """By node: whether it is down because of a random fault. No step is to blame if it refuses a request."""
        self.has_random_faults = False
        """Whether a random fault has struck. No step is to blame if its administrative command fails after that."""
        self.own_faults = Counter[str]()
        """By kind: how many of the systems' own faults have begun."""

        # The results.
        self.claims: list[Claim] = []
        """One for each `wait until` and `expect`, and one for each step that could not be carried out."""
        self.asked: list[StepRequest] = []
        """The client requests of the steps, without those of the fault schedule."""
        self.changes = RequestedChanges()
        """The changes that the steps have requested, such as those of members, and whether they have happened."""
        self.changes_beside: dict[int, Line] = {}
        """By request id: the loop or trigger that has requested one of the `changes`."""
        self.sometimes: dict[str, bool] = {}
        """Whether the condition of each `sometimes` step has held so far, by the step's text."""
        self.shown: list[ReportBlock] = []
        """The results of `show` steps."""
        self.readings: list[EvaluatedStep] = []
        """What the steps without commands have seen."""
        self.followed: dict[int, FollowedCommand] = {}
        """The steps with `follow` that have begun, by line."""
        self.step_warnings = StepWarnings(session, self.standing)
        """What the steps of a chaos script have left undone."""
        self.left_out = 0
        """The number of the schedule's commands that were impossible when they were due."""

    @property
    def now(self) -> int:
        return self.session.world.now

    def note_start(self) -> None:
        """Record that the current step starts now."""
        start = StepStart(self.now, len(self.session.interventions), len(self.shown), dict(self.names))
        self.starts[len(self.ended_at)] = start

    def note_followed(self, line: Line, action: StepAction) -> None:
        """This command of a followed step is about to be given."""
        number = len(self.session.interventions)
        first = FollowedCommand(write_step(line.step), action.command, at=self.now, number=number, until=self.now)
        self.followed.setdefault(line.number, first).until = self.now + action.lasts

    def note_reading(self, line: Line, held: Condition | None = None, shown: str = "") -> None:
        """Keep what this step sees now: a condition that has `held`, a value that is `shown`, or a new name."""
        questions = () if held is None else open_questions(held)
        values = answers_to(questions, self.inquiry, self.bound)
        self.readings.append(
            EvaluatedStep(line, self.now, len(self.session.interventions), dict(self.names), values, shown)
        )

    # ------------------------------------------------------------ threads

    def begin(self, at: int, thread: Thread) -> None:
        """Let a thread start, or resume, at this time."""
        self._tickets += 1
        heappush(self.threads, (at, self._tickets, thread))

    def next_look(self, latest: int) -> int:
        """When a waiting step should look again: once the world or another thread has acted, or at the `latest`."""
        world = self.session.world
        change = world.next_at()
        if self.threads and (change is None or self.threads[0][0] < change):
            change = self.threads[0][0]
        if change is None:
            return latest
        return min(latest, max(world.now + GRID, change))

    # ------------------------------------------------------------ conditions and selectors, with the script's names

    @property
    def bound(self) -> Bound:
        return named(self.names)

    def holds(self, condition: Condition) -> bool:
        return holds(condition, self.inquiry, self.bound)

    def explain(self, condition: Condition) -> str:
        return explain_answers(answers_to(calls_in(condition), self.inquiry, self.bound), self.session)

    def node_meant_by(self, who: Who) -> str:
        """Raises BadInput if there is none."""
        return self.session.pick(bind_node(who, self.names))

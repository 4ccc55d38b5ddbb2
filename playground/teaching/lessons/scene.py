"""The cluster of a lesson, with everything that acts on it by itself: a run, random faults, a watch for a goal.

A scene is sans-IO. It acts only at instants that it has asked for (`wants_at`), so a lesson has the same history on the
screen and headless. An earlier page is reached by playing a new scene up to it.
"""

from collections import deque
from collections.abc import Callable, Iterable
from contextlib import ExitStack, suppress
from copy import copy
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from msgspec.structs import replace

from nodes.random_streams import RandomStream
from playground.cluster import Session
from playground.config import hosting, with_node
from playground.debugger import Replicas
from playground.debugger.sequence import ColumnValue, Conversation, Selection
from playground.io import BadInput
from playground.language import bind, bind_node, resolve_command, resolve_node
from playground.meters import breaks_something
from playground.model import Claim, Command, Condition, Group, Line, Named, Spec, Term, Who, asks
from playground.nemesis import uniform_faults
from playground.scripts.conditions import Value, evaluate, look_up, named
from playground.scripts.steps import GRID, Script
from playground.system_api import with_bug
from playground.teaching.lessons.lesson import (
    DeadEnd,
    Demonstration,
    Focus,
    Goal,
    Lesson,
    Need,
    Page,
    RunExcerpt,
    Setup,
)
from playground.teaching.lessons.reaction import ReactionWatch

COSTLY = ("broken", "latency", "rate", "requests")
"""Questions that go through the whole history."""
COARSE = 50_000
"""The time between two looks at a goal that asks one of them, and the longest for any other; microseconds."""
WHERE = "the lesson"

Opener = Callable[[Spec, int], Session]
"""Makes the session of a spec and a seed, with whatever observers its caller needs."""


class Submission(NamedTuple):
    """Python for the servers. Unless it `is_trusted`, it runs in a sandbox."""

    file: str
    source: str
    is_trusted: bool

    def admit(self, spec: Spec, stack: ExitStack) -> Spec:
        """The cluster with these servers, for as long as `stack` is open. Raises BadInput."""
        if self.is_trusted:
            return with_node(spec, self.file, self.source)
        path = Path(stack.enter_context(TemporaryDirectory())) / self.file
        path.write_text(self.source, encoding="utf-8")
        return stack.enter_context(hosting().confined(str(path)))(spec)


class Scene:
    """A cluster at time 0. Its bug stays planted, in the whole process, until `close`."""

    def __init__(self, setup: Setup, opener: Opener = Session, code: Submission | None = None) -> None:
        self.setup = setup
        self.code = code
        with ExitStack() as planting:
            planting.enter_context(with_bug(setup.bug))
            self.session = opener(code.admit(setup.spec, planting) if code else setup.spec, setup.seed)
            faults = uniform_faults(setup.chaos, setup.seed, setup.spec, ()) if setup.chaos else ()
            self._planting = planting.pop_all()
        self._chaos = Script(self.session, (), WHERE, faults)
        self._chaos.advance()
        self.names: dict[str, Group] = {}
        """The names that the lesson has given to nodes, and `it`."""
        self.script: Script | ExcerptPlayer | None = None
        self.reaction: ReactionWatch | None = None
        """Keeps time running after a command of the reader."""
        self.began = 0
        """The instant at which the last script began."""
        self.conversation: Conversation | None = None
        """The sequence diagram that a page has begun."""
        self.replicas: Replicas | None = None
        """The picture of one key that a page has begun."""
        self.failures: list[Claim] = []
        """The steps of the last script that did not come true."""
        self.goal: Goal | None = None
        """The goal that is being watched for."""
        self.is_reached = False
        self.dead_end: DeadEnd | None = None
        """The first of the goal's dead ends whose condition has held."""
        self.commands: list[str] = []
        """What has been done for the goal, resolved. The random faults are not the reader's."""
        self._awaited: set[Need] = set()
        """The later needs that have been false since the needs before them came to hold."""
        self._counted = self._look_at = 0
        self._deadline: int | None = None
        self._time_limit: int | None = None

    def close(self) -> None:
        """Remove the bug, and end the sandbox. Closing twice is fine."""
        self._planting.close()

    def fork(self) -> Scene:
        """An idle scene's copy, without the rest of its chaos. It has the bug for as long as this one is open."""
        other = copy(self)
        other.session = self.session.fork()
        other.names = dict(self.names)
        other.commands = []
        other._chaos = Script(other.session, (), WHERE)
        other._planting = ExitStack()
        return other

    # ------------------------------------------------------------ questions

    @property
    def now(self) -> int:
        return self.session.world.now

    def holds(self, condition: Condition) -> bool:
        """Whether the condition holds. It does not if it names something that is not there, or not yet."""
        try:
            return evaluate(condition, self.session, named(self.names))
        except BadInput:
            return False

    def value(self, term: Term, session: Session | None = None) -> Value:
        """The value of a term, here or in a replay; None if it names something that is not there."""
        try:
            return look_up(term, session or self.session, named(self.names))
        except BadInput:
            return None

    def node(self, who: Who) -> str:
        """The node that `who` denotes; empty if there is none. Looking draws from no random stream of the run."""
        try:
            return resolve_node(
                bind_node(who, self.names), self.session.world, self.setup.spec, RandomStream(0, "shown")
            )
        except BadInput:
            return ""

    def resolved(self, command: Command) -> Command:
        """The command with the nodes that it would act on. It draws from no stream of the run. Raises BadInput."""
        session = self.session
        return resolve_command(
            bind(command, self.names), session.world, session.spec, RandomStream(session.seed, "trial")
        )

    @property
    def column_names(self) -> dict[str, Group]:
        """The nodes behind each column of the sequence diagram that is named after a service."""
        nodes = self.session.world.names
        columns = self.conversation.columns(nodes) if self.conversation else []
        return {
            column.name: tuple(map(Named, column.nodes))
            for column in columns
            if column.nodes and column.name not in nodes
        }

    def meets(self, goal: Goal) -> bool:
        """Whether everything holds that the goal needs, in whatever order it came about."""
        return all(self.holds(need.condition) for need in goal.needs)

    def dead_end_of(self, goal: Goal) -> DeadEnd | None:
        """A dead end of the goal whose condition holds now."""
        return next((dead_end for dead_end in goal.dead_ends if self.holds(dead_end.condition)), None)

    def is_lost(self, goal: Goal) -> bool:
        """Whether the watched goal is out of reach for good. A spent budget is not enough: repairs are free."""
        return self.dead_end is not None or breach(goal, self.commands) is not None

    def fulfils(self, need: Need) -> bool:
        """Whether a need of the watched goal holds, and has come true in its turn."""
        return (not need.comes_later or need in self._awaited) and self.holds(need.condition)

    # ------------------------------------------------------------ being driven

    def start(self, lines: tuple[Line, ...], time_limit: int | None = None) -> None:
        """Begin these steps. With `time_limit`, they are a solution: the goal must hold that soon after the last
        one."""
        self._start(Script(self.session, lines, WHERE, names=self.names), time_limit)

    def start_run(self, run: Demonstration) -> None:
        """Start a page's run: its recorded excerpt if it has one, and otherwise its steps."""
        if run.excerpt is None:
            self.start(run.lines)
        else:
            self.names.update(run.excerpt.names)
            self._start(ExcerptPlayer(self.session, run.excerpt), time_limit=None)

    def _start(self, script: Script | ExcerptPlayer, time_limit: int | None) -> None:
        self.script = script
        self.failures = []
        self._time_limit = time_limit
        self.began = self.now
        self.look()

    def watch(self, goal: Goal | None) -> None:
        """Watch for a goal from now on, or for none."""
        self.goal = goal
        self.is_reached = False
        self.commands = []
        self._awaited = set()
        self.script = self.dead_end = self._deadline = self._time_limit = None
        self._counted = len(self.session.interventions)
        self._look_at = self.now + GRID
        self._keep_order(goal.needs if goal else ())

    @property
    def wants_at(self) -> int | None:
        """The instant at which to call `look_if_due` next; None if nothing runs and no goal is open."""
        if self.reaction is None:
            return self._due_at
        return min(at for at in (self._due_at, self.reaction.wants_at) if at is not None)

    @property
    def is_busy(self) -> bool:
        """Whether steps run, or the cluster reacts to the reader."""
        return self.script is not None or self.reaction is not None

    @property
    def _due_at(self) -> int | None:
        own = [self.script.next_at()] if self.script else []
        own += [self._look_at] if self._is_watching else []
        return min(at for at in (*own, self._chaos.next_at()) if at is not None) if own else None

    @property
    def _is_watching(self) -> bool:
        """A solution is played to its end even if it passes through the goal, because the next page relies on it."""
        return self.goal is not None and not (self.script and self._time_limit is not None)

    def look_if_due(self) -> None:
        """A reaction adds no look at the goal, so a record replays without knowing how long its reactions were."""
        if self._due_at is not None and self._due_at <= self.now:
            self.look()
        reaction = self.reaction
        if reaction is not None and reaction.wants_at <= self.now and not reaction.look(self.script is not None):
            self.end_reaction()

    def end_reaction(self) -> None:
        """Stop waiting for the cluster to react."""
        if self.reaction is not None:
            self.reaction.close()
        self.reaction = None

    def abandon(self) -> None:
        """Leave the cluster to the reader: drop the lesson's steps, its random faults and its watch for a goal."""
        self.goal = self.script = None
        self._chaos = Script(self.session, (), WHERE)

    def look(self) -> None:
        """Carry out what is due, and see whether the goal is reached."""
        if self.script is not None:
            self.script.advance()
            if self.script.next_at() is None:
                self.failures = [claim for claim in self.script.checked_claims() if not claim.held]
                self.script = None
                self._deadline = None if self._time_limit is None else self.now + self._time_limit
        self.commands += [intervention.text for intervention in self.session.interventions[self._counted :]]
        self._chaos.advance()
        self._counted = len(self.session.interventions)
        if self.goal is not None:
            self._keep_order(self.goal.needs)
            if self._is_watching:
                self._see(self.goal)

    def _keep_order(self, needs: tuple[Need, ...]) -> None:
        for place, need in enumerate(needs):
            if need.comes_later and not all(map(self.fulfils, needs[:place])):
                self._awaited.discard(need)
            elif need.comes_later and not self.holds(need.condition):
                self._awaited.add(need)

    def _see(self, goal: Goal) -> None:
        self.dead_end = self.dead_end or self.dead_end_of(goal)
        self.is_reached = all(map(self.fulfils, goal.needs)) and not self.is_lost(goal)
        if self.is_reached or (self._deadline is not None and self.now >= self._deadline):
            self.goal = self.script = None
            self.end_reaction()
        elif any(asks(condition, COSTLY) for condition in goal.conditions):
            self._look_at = self.now + COARSE
        else:
            self._look_at = min(self.now + COARSE, max(self.now + GRID, self.session.world.next_at() or 0))

    # ------------------------------------------------------------ at full speed

    def play(self, lines: tuple[Line, ...], time_limit: int | None = None) -> None:
        """Like `start`, to the end."""
        self.start(lines, time_limit)
        self._run_to_end()

    def _run_to_end(self) -> None:
        while (at := self.wants_at) is not None:
            self.session.run_until(at)
            self.look()

    def attempt(self, goal: Goal, lines: tuple[Line, ...]) -> None:
        """Try steps as a reader would: one by one, while the goal is watched, and then for as long as it allows."""
        self.watch(goal)
        for line in lines:
            self.start((line,))
            self._watch_while(lambda: self.script is not None)
            if self.failures or self.is_reached or self.dead_end is not None:
                return
        end = self.now + goal.within
        self._watch_while(lambda: self.now < end)

    def _watch_while(self, goes_on: Callable[[], bool]) -> None:
        while goes_on() and self.dead_end is None and (at := self.wants_at) is not None:
            self.session.run_until(at)
            self.look()

    def prepare(self, page: Page) -> None:
        """Run the steps that come before a page appears. The `failures` of the run before them are kept."""
        if page.preparation:
            earlier = self.failures
            self.watch(None)
            self.play(page.preparation)
            self.failures = earlier + self.failures
        if (key := page.focus.replicas) is not None:
            self.replicas = Replicas(key, page.focus.extras, self.now) if key else None
        self._choose_diagram(page.focus)

    def _choose_diagram(self, focus: Focus) -> None:
        """Begin, change or end the sequence diagram. What a page does not say of its contents stays as it was."""
        if focus.ends_sequence:
            self.conversation = None
        before = self.conversation.selection if self.conversation else Selection()
        readings = tuple(ColumnValue(column, it.text, partial(self.value, it.term)) for column, it in focus.beside)
        drawn = {arrow.name: arrow.text for arrow in focus.drawn}
        selection = Selection(drawn or before.drawn, readings or before.readings, focus.clocks or before.clocks)
        if focus.sequence is not None:
            self.conversation = Conversation(self.session.recording(), focus.sequence, focus.service, selection)
        elif self.conversation is not None and selection != before:
            self.conversation = self.conversation.selecting(selection)

    def perform(self, page: Page) -> None:
        """Do the task of a page in the lesson's own way."""
        self.watch(page.task if isinstance(page.task, Goal) else None)
        if isinstance(page.task, Demonstration):
            self.start_run(page.task)
            self._run_to_end()
        elif isinstance(page.task, Goal):
            self.play(page.task.solution, page.task.within)


def scene_at(lesson: Lesson, page: int, setup: Setup | None = None, opener: Opener = Session) -> Scene:
    """The cluster as the lesson expects it at the top of this page; with `setup`, that one after the same steps."""
    lesson.require_consent()
    scene = Scene(setup or lesson.setup_of(page), opener)
    try:
        for earlier_page in lesson.pages[lesson.opening(page) : page]:
            scene.prepare(earlier_page)
            scene.perform(earlier_page)
        scene.prepare(lesson.pages[page])
    except BaseException:
        scene.close()
        raise
    return scene


def attempted(lesson: Lesson, page: int, goal: Goal, lines: tuple[Line, ...], opener: Opener = Session) -> Scene:
    """A second cluster, on which these steps were tried for the page's goal. The caller's scene has planted the bug."""
    scene = scene_at(lesson, page, replace(lesson.setup_of(page), bug=""), opener)
    scene.attempt(goal, lines)
    return scene


def faults_in(commands: Iterable[str]) -> int:
    """How much of a budget these resolved commands use."""
    return sum(map(breaks_something, commands))


def breach(goal: Goal, commands: list[str]) -> tuple[str, object] | None:
    """The rule of the goal that these resolved commands break, as the id of a sentence and what fills its gap."""
    for word in goal.forbidden:
        if any(f" {word} " in f" {command} " for command in commands):
            return "forbidden", word
    return ("over-budget", goal.faults) if goal.faults is not None and faults_in(commands) > goal.faults else None


class ExcerptPlayer:
    """Repeats the commands of an excerpt at their instants. It is driven like a `Script`."""

    def __init__(self, session: Session, excerpt: RunExcerpt) -> None:
        self._session = session
        self._remaining = deque(excerpt.commands)
        self._until = excerpt.until
        self._has_ended = False

    def next_at(self) -> int | None:
        """Return the virtual time at which to call `advance` next, or None if the excerpt has ended."""
        if self._remaining:
            return self._remaining[0].at
        return None if self._has_ended else self._until

    def advance(self) -> None:
        """Repeat the commands that are due."""
        now = self._session.world.now
        while self._remaining and self._remaining[0].at <= now:
            with suppress(BadInput):  # A command can fail after it was recorded, and the original run continued too.
                self._session.repeat(self._remaining.popleft(), "the walkthrough")
        self._has_ended = now >= self._until

    def checked_claims(self) -> list[Claim]:
        """Return no claims, because the original run has already evaluated the script's expectations."""
        return []

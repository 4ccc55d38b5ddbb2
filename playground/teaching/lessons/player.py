"""Plays a lesson: decides what is asked, what happens next, and what the reader has earned.

The player is sans-IO. Its caller:

- displays its `sheet`;
- passes on what the reader does: `advance`, `answer`, `hint`, `give_up`, `turn_to`, `command`, `step`, `submit`;
- lets time pass only up to `wants_at`, and then calls `look`;
- looks after each move whether `scene` is another one, and calls `close` at the end.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from enum import Enum
from typing import Literal

from msgspec.structs import replace

from nodes.random_streams import RandomStream
from playground.io.errors import BadInput
from playground.runs.steps.line import Line
from playground.session.language import Command, bind, names_of, parse, parse_step, resolve, write
from playground.session.language.steps import is_one_command
from playground.session.plugin.running import Done
from playground.session.session import Session
from playground.teaching.lessons.attempt import Attempt, Move, Verb
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.lesson import Demonstration, Exercise, Goal, Lesson, Page, Predict, Quiz
from playground.teaching.lessons.prediction import NO_IDEA, Bet, answer_in, truths
from playground.teaching.lessons.scene import Opener, Scene, Submission, breach, faults_in, scene_at
from playground.teaching.lessons.wording import number_of, unmet

TYPED = 0
"""The line number of a step that is the reader's."""

Tense = Literal["changed", "would-end", "ended"]
"""The id of the heading of changes: those of the present, of the end of the next run, or of the end of the last."""


class Stage(Enum):
    """What the player is waiting for."""

    READING = "reading"
    """`advance`. Time is stopped."""
    ASKING = "asking"
    """A bet, which may be changed until `advance`. Time is stopped, because a prediction must precede the events."""
    RUNNING = "running"
    """The end of the lesson's own commands. Time passes."""
    TRYING = "trying"
    """The reader, who acts on the cluster to reach the goal. Time passes."""
    CODING = "coding"
    """`submit`. Time is stopped."""
    OVER = "over"


class LessonPlayer:
    """Plays a lesson from its first page, or from the top of the page on which `attempt` was left."""

    def __init__(self, lesson: Lesson, attempt: Attempt | None = None, opener: Opener = Session) -> None:
        self.lesson, self._opener = lesson, opener
        self.say = Phrases(lesson.language)
        self.attempt = attempt or Attempt(lesson.name, lesson.edition)
        self.number = self.attempt.page
        """The index of the current page."""
        self.stage = Stage.READING
        self.bets: dict[int, str] = {}
        """The answers that are not decided yet, by page."""
        self.decided: list[Bet] = []
        """The bets that were decided on the way to this page."""
        self.changes: list[str] = []
        """What is not as the lesson expects. `turn_to` puts it right."""
        self.changes_are: Tense = "changed"
        self._changes_at = (0, 0)
        self.has_strayed = False
        """Whether the reader has done more to this cluster than the lesson asked for, so that its text may be wrong."""
        self.hints = 0
        """How many hints are shown."""
        self.is_shown = False
        """Whether the lesson plays, or has played, the solution on this page."""
        self.visits = 0
        """The number of arrivals at a page."""
        self._meddled = False
        """Whether the reader has acted on this cluster."""
        self._arrived_at = self._repeats = 0
        self.scene = scene_at(lesson, self.number, opener=opener)
        if self.attempt.moves:
            self.attempt.moves.append(Move(self.number, self.attempt.until, "page", str(self.number)))
        self._arrive()

    def close(self) -> None:
        """Remove the lesson's bug, if it has planted one. Closing twice is fine."""
        self.scene.close()

    @property
    def page(self) -> Page:
        return self.lesson.pages[self.number]

    @property
    def asked(self) -> Predict | Quiz | None:
        """The question that can be answered now, if any."""
        return self.page.question if self.stage is Stage.ASKING else None

    @property
    def goal(self) -> Goal | None:
        """The goal of this page, whether or not it has been reached."""
        return self.page.task if isinstance(self.page.task, Goal) and self.stage is not Stage.OVER else None

    @property
    def exercise(self) -> Exercise | None:
        """The code that this page asks for, if any."""
        return self.goal.exercise if self.goal is not None else None

    @property
    def is_stuck(self) -> bool:
        """Whether only the reader's work, or the solution, leads on from here."""
        return self.stage in (Stage.TRYING, Stage.CODING)

    @property
    def was_reached(self) -> bool:
        """Whether the open goal was reached on an earlier visit. Its points then stay, whatever the reader does."""
        mark = self.attempt.marks.get(self.number)
        return self.is_stuck and mark is not None and mark.reached

    @property
    def are_changes_current(self) -> bool:
        """Whether `changes` can still be said. The cluster may have moved on since they were found."""
        return self.changes_are == "ended" or self._changes_at == self._moment

    @property
    def _moment(self) -> tuple[int, int]:
        return self.scene.now, len(self.scene.session.interventions)

    @property
    def wants_at(self) -> int | None:
        """The instant at which to call `look` next; None while time is stopped, and after the end."""
        return self.scene.wants_at

    # ------------------------------------------------------------ what the reader does

    def advance(self) -> None:
        """Go on, unless something runs or a goal is open. A question without a bet counts as "I don't know".

        If the reader has changed what the page relies on, the first call only says so, in `changes`.
        """
        self._note("next")
        if self.stage not in (Stage.READING, Stage.ASKING):
            return
        if self._meddled and not self.changes:
            self._rehearse()
            if self.changes:
                return
        if self.asked is not None:
            mark, given = self.attempt.mark(self.number), self.bets.setdefault(self.number, NO_IDEA)
            mark.answer = mark.answer or given
        if isinstance(self.page.task, Demonstration):
            self.stage = Stage.RUNNING
            self.scene.start(self.page.task.lines)
            self._follow_scene()
        else:
            self._next(self._decide({self.number: self.asked}.items()) if isinstance(self.asked, Quiz) else [])

    def answer(self, text: str) -> None:
        """Place a bet, or change it. Raises BadInput."""
        if self.asked is None:
            raise BadInput(self.say("no-question"))
        given, options = answer_in(self.asked, text), len(self.asked.options)
        if given is None:
            raise BadInput(self.say("choose", options) if options else self.say("type-answer"))
        self._note("answer", given)
        self.bets[self.number] = given

    def hint(self) -> None:
        """Show one more hint. Raises BadInput if there is none."""
        if self.hints == len(self._open_goal().hints):
            raise BadInput(self.say("no-more-hints"))
        self._note("hint")
        self.hints += 1
        mark = self.attempt.mark(self.number)
        if not mark.reached:
            mark.hints = max(mark.hints, self.hints)

    def give_up(self) -> None:
        """Let the lesson reach the goal, from the state for which its solution is written. Raises BadInput."""
        goal = self._open_goal()
        self._note("solution")
        if goal.exercise is not None:
            self._install(goal.exercise.file, goal.exercise.reference)
        elif self._meddled or self.scene.now > self._arrived_at:
            self._restart(self.number)
        mark = self.attempt.mark(self.number)
        mark.shown = not mark.reached
        self.stage, self.is_shown = Stage.RUNNING, True
        self.scene.start(goal.solution, goal.within)
        self._follow_scene()

    def submit(self, source: str) -> None:
        """Try the reader's code on a new cluster. Raises BadInput if it cannot be loaded."""
        goal = self._open_goal()
        if goal.exercise is None:
            raise BadInput(self.say("no-goal"))
        self._note("submit", source)
        self._install(goal.exercise.file, source)
        self.stage = Stage.RUNNING
        self.scene.start(goal.solution, goal.within)
        self._follow_scene()

    def _install(self, file: str, source: str) -> None:
        self.scene.close()
        self.scene = Scene(self.scene.setup, self._opener, Submission(file, source, self.lesson.is_trusted))
        self.scene.watch(self.goal)

    def _refuse_help_for_code(self) -> None:
        if self.exercise is not None:
            raise BadInput(self.say("hands-off"))

    def turn_to(self, page: int) -> None:
        """Go to a page that was reached before, with the cluster as the lesson expects it there. Raises BadInput."""
        if not 0 <= page <= self.attempt.furthest:
            raise BadInput(self.say("no-such-page", self.attempt.furthest + 1))
        self._note("page", str(page))
        self._restart(page)

    def repeat(self) -> None:
        """Put the cluster right: repeat this page, or the one before it if its run was disturbed."""
        self.turn_to(self._repeats)

    def command(self, text: str, do: Callable[[Command], Done] | None = None) -> Done:
        """Carry out a command of the reader, by `do` or in the session. Raises BadInput, also if a goal bans it."""
        self.catch_up()
        self._refuse_help_for_code()
        session, command = self.scene.session, bind(parse(text), self.scene.names)
        if self.scene.goal is not None:
            # A random stream of its own, so that a refusal changes nothing.
            resolved = write(resolve(command, session.world, session.spec, RandomStream(session.seed, "trial")))
            if broken := breach(self.scene.goal, [*self.scene.commands, resolved]):
                raise BadInput(self.say(*broken))
        self._note("command", text)
        before = self._moment
        done = (do or session.do)(command)
        self.has_strayed |= self.stage is not Stage.TRYING and self._moment != before
        session.run_until(self.scene.now)
        self._meddled = True
        self.look()
        return done

    def step(self, text: str) -> None:
        """Begin a step of the reader, such as a `wait`, while a goal is open. Raises BadInput."""
        self._open_goal()
        self._refuse_help_for_code()
        session = self.scene.session
        step = parse_step(text, names=names_of(session.spec).and_nodes((*session.world.names, *self.scene.names)))
        self._note("step", text)
        self._meddled = True
        self.scene.start((Line(TYPED, step),))
        self._follow_scene()

    def _open_goal(self) -> Goal:
        self.catch_up()
        if not self.is_stuck or self.goal is None:
            raise BadInput(self.say("no-goal"))
        return self.goal

    def _note(self, verb: Verb, text: str = "") -> None:
        self.catch_up()
        is_free_play = self.stage is Stage.OVER and verb != "page"
        if not is_free_play:
            move = Move(self.number, self.scene.now, verb, text)
            self.attempt.note(move, self.scene.session.world, self.scene.setup.bug)

    # ------------------------------------------------------------ what time does

    def look(self) -> None:
        """Carry out what is due, and see whether the goal is reached."""
        if self.wants_at is not None:
            self.scene.look()
            self._follow_scene()

    def catch_up(self) -> None:
        """Look, if that is due. What is due at an instant always precedes the reader's move, so moves replay."""
        if self.wants_at is not None and self.wants_at <= self.scene.now:
            self.look()

    def run_until(self, end: int) -> None:
        """Let time pass at full speed up to the instant `end`, or until the lesson stops it."""
        while (at := self.wants_at) is not None and self.scene.now < end:
            self.scene.session.run_until(min(at, end))
            self.catch_up()

    def run_on(self) -> None:
        """Let time pass at full speed until the lesson's commands, or the reader's step, have ended."""
        while (self.stage is Stage.RUNNING or self.scene.script) and (at := self.wants_at) is not None:
            self.scene.session.run_until(at)
            self.look()

    def _follow_scene(self) -> None:
        self.attempt.reach(self.scene.session.world)
        if self.wants_at is not None:
            return
        if self.goal is not None:
            self._end_goal(self.goal)
            return
        page, changes = self.number, self._surprises(self.scene) if self._meddled else self._failed(self.scene)
        self._next([] if changes and self._meddled else self._decide(self.lesson.answered_by(page).items()))
        if changes:
            self._remark(list(dict.fromkeys(changes + self.changes)), "ended")
            self._repeats = page

    def _end_goal(self, goal: Goal) -> None:
        mark = self.attempt.mark(self.number)
        self.stage = Stage.READING if self.scene.is_reached or self.is_shown else Stage.CODING
        self._meddled |= not self.is_shown
        if self.scene.is_reached and not (mark.shown or mark.reached):
            mark.reached, mark.faults = True, faults_in(self.scene.commands)
            mark.numbers = tuple(filter(None, (number_of(need, self.scene) for need in goal.needs)))
        acts = sum(len(getattr(line.step, "actions", ())) for line in goal.solution)
        self.has_strayed |= not self.is_shown and goal.exercise is None and len(self.scene.commands) > acts
        self._remark(self._failed(self.scene) if self.is_shown else [], "ended")

    def _decide(self, questions: Iterable[tuple[int, Predict | Quiz]]) -> list[Bet]:
        bets = []
        for page, asked in questions:
            mark = self.attempt.mark(page)
            first = Bet(page, asked, mark.answer or NO_IDEA, truths(asked, self.scene))
            mark.right = first.is_right if mark.right is None else mark.right
            bets.append(replace(first, given=self.bets.pop(page, first.given)))
        return bets

    # ------------------------------------------------------------ free play

    def _remark(self, changes: list[str], tense: Tense) -> None:
        self.changes, self.changes_are, self._changes_at = changes, tense, self._moment
        self.has_strayed |= self._meddled and bool(changes)

    def _rehearse(self) -> None:
        """Remark on what is wrong on this page, or else on what would go wrong, found out in a fork of the cluster."""
        if self.goal is not None:
            return
        self._remark(self._untrue(self.number, self.scene), "changed")
        if not self.changes and isinstance(self.page.task, Demonstration) and self.scene.setup.chaos is None:
            future = self.scene.fork()
            future.perform(self.page)
            self._remark(self._surprises(future), "would-end")

    def _surprises(self, scene: Scene) -> list[str]:
        """How the run of this page has ended otherwise in `scene` than the lesson means it to."""
        goes_on = self.number + 1 < len(self.lesson.pages) and self.lesson.pages[self.number + 1].setup is None
        goes_on = goes_on and not self.lesson.pages[self.number + 1].preparation  # Its claims hold only after that.
        changes = self._failed(scene) or (self._untrue(self.number + 1, scene) if goes_on else [])
        questions = [each for each in self.lesson.answered_by(self.number).values() if each.options]
        if changes or not questions:
            return changes
        # The bug is planted already.
        meant = scene_at(self.lesson, self.number, replace(scene.setup, bug=""))
        meant.perform(self.page)
        return [self.say("other-answer", each.text) for each in questions if truths(each, scene) != truths(each, meant)]

    def _failed(self, scene: Scene) -> list[str]:
        return [self.say("step-fails", each.text, each.detail) for each in scene.failures]

    def _untrue(self, page: int, scene: Scene) -> list[str]:
        return [
            each for premise in self.lesson.pages[page].premises for each in unmet(premise.condition, scene, self.say)
        ]

    # ------------------------------------------------------------ from page to page

    def _next(self, decided: list[Bet]) -> None:
        if self.number + 1 == len(self.lesson.pages):
            self.stage, self.changes, self.attempt.done = Stage.OVER, [], True
            self.visits += 1
        elif self._needs_new_scene(self.lesson.pages[self.number + 1]):
            self._restart(self.number + 1)
        else:
            self.number += 1
            self.scene.prepare(self.page)
            self._arrive()
        self.decided = decided

    def _needs_new_scene(self, page: Page) -> bool:
        """What the reader did on earlier pages must neither decide a goal in advance nor get round its rules."""
        goal = page.task
        if page.setup is not None or not (self._meddled and isinstance(goal, Goal)):
            return page.setup is not None
        is_decided = self.scene.meets(goal) or self.scene.dead_end_of(goal) is not None
        return goal.faults is not None or bool(goal.forbidden or page.preparation) or is_decided

    def _restart(self, page: int) -> None:
        self.scene.close()
        self.scene = scene_at(self.lesson, page, opener=self._opener)
        self.number, self._meddled, self.decided, self.bets = page, False, [], {}
        self.has_strayed = False
        self._arrive()

    def _arrive(self) -> None:
        attempt, page = self.attempt, self.page
        attempt.page, attempt.furthest = self.number, max(attempt.furthest, self.number)
        attempt.reach(self.scene.session.world)
        self._arrived_at = self.scene.now
        self.hints = attempt.marks[self.number].hints if self.number in attempt.marks else 0
        self.visits, self.is_shown, self._repeats = self.visits + 1, False, self.number
        self.stage = Stage.TRYING if isinstance(page.task, Goal) else Stage.ASKING if page.question else Stage.READING
        self.stage = Stage.CODING if self.exercise else self.stage
        self.scene.watch(None if self.exercise else self.goal)
        self._remark(self._untrue(self.number, self.scene), "changed")


def is_step(text: str) -> bool:
    """Whether a line is a step of a scenario, such as a `wait`, and not a single command."""
    try:
        step = parse_step(text)
    except BadInput:
        return text.split()[:1] in (["wait"], ["let"])
    return not is_one_command(step)

"""Plays a lesson: decides what is asked, what happens next, and what the reader has earned.

The player is sans-IO. Its caller:

- displays its `sheet`;
- passes on what the reader does: `advance`, `answer`, `hint`, `give_up`, `turn_to`, `command`, `step`, `submit`;
- lets time pass only up to `wants_at`, and then calls `look`;
- looks after each move whether `scene` is another one, and calls `close` at the end.

After a command of the reader, time runs until the cluster has reacted. Commands outside a goal are free play: they are
no moves, and the lesson's own cluster is restored before the lesson goes on.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum

from msgspec.structs import replace

from playground.io.errors import BadInput
from playground.runs.steps.line import Line
from playground.session.language import Command, bind, names_of, parse, parse_step, write
from playground.session.language.steps import After, At, Changes, Every, Now, commands_in, is_one_command
from playground.session.plugin.running import Done
from playground.session.session import Session
from playground.teaching.lessons.attempt import Attempt, Move, Verb
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.free_hint import has_free_hint
from playground.teaching.lessons.lesson import Demonstration, Exercise, Goal, Lesson, Page, Predict, Quiz
from playground.teaching.lessons.prediction import NO_IDEA, Bet, answer_in, truths
from playground.teaching.lessons.reaction import ReactionWatch
from playground.teaching.lessons.scene import Opener, Scene, Submission, breach, faults_in, scene_at
from playground.teaching.lessons.timing import is_race, without_waits
from playground.teaching.lessons.wording import number_of, unmet

TYPED = 0
"""The line number of a step that is the reader's."""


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
        self.lesson = lesson
        self._opener = opener
        self.say = Phrases(lesson.language)
        self.attempt = attempt or Attempt(lesson.name, lesson.edition)
        self.number = self.attempt.page
        """The index of the current page."""
        self.stage = Stage.READING
        self.bets: dict[int, str] = {}
        """The answers that are not decided yet, by page."""
        self.decided: list[Bet] = []
        """The bets that were decided on the way to this page."""
        self._given: dict[int, str] = {}
        """The latest decided answers, by page. A mark has the first."""
        self.stays_for_answers = False
        """Whether to explain answers before turning to a page with another picture. A caller that draws sets it."""
        self.is_explaining = False
        """Whether the page is done, and stays only for the `decided` bets."""
        self.is_before_goal = False
        """Set by a caller that shows a page in parts, while the page's goal is still to come."""
        self.has_strayed = False
        """Whether the reader plays with the cluster outside the script. The `stage` then waits for `restore`."""
        self._races: dict[int, bool] = {}
        self.hints = 0
        """How many hints are shown."""
        self._free_hints: set[int] = set()
        """The pages whose free hint the reader has taken."""
        self.is_shown = False
        """Whether the lesson plays, or has played, the solution on this page."""
        self.visits = 0
        """The number of arrivals at a page."""
        self._meddled = False
        """Whether the reader has acted on this cluster."""
        self._arrived_at = 0
        self.scene = scene_at(lesson, self.number, opener=opener)
        if self.attempt.moves:
            self.attempt.moves.append(Move(self.number, self.attempt.until, "page", str(self.number)))
        self._arrive()
        self._recall()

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
    def hides_commands(self) -> bool:
        """Whether the open goal keeps its list of commands for the free hint."""
        has_asked = self.hints > 0 or self.number in self._free_hints
        return self.is_stuck and self.goal is not None and has_free_hint(self.lesson, self.goal) and not has_asked

    @property
    def was_reached(self) -> bool:
        """Whether the open goal was reached on an earlier visit. Its points then stay, whatever the reader does."""
        mark = self.attempt.marks.get(self.number)
        return self.is_stuck and mark is not None and mark.reached

    @property
    def changes(self) -> list[str]:
        """The page's claims that do not hold, in words for its author."""
        return [reason for premise in self.page.premises for reason in unmet(premise.condition, self.scene, self.say)]

    @property
    def is_running(self) -> bool:
        """Whether the lesson's own commands are playing."""
        return self.stage is Stage.RUNNING and not self.has_strayed

    @property
    def is_reacting(self) -> bool:
        """Whether the reader's last command or step is still playing out."""
        return self.scene.is_busy and (self.has_strayed or self.stage is Stage.TRYING)

    @property
    def has_manual_time(self) -> bool:
        """Whether the open goal is about a race, so that a command lets no time pass."""
        if self.goal is None or self.stage is not Stage.TRYING or self.has_strayed:
            return False
        return self._is_race(self.goal)

    def asks_for(self, text: str) -> bool:
        """Whether this line is the command for which the page asks the reader to press a key."""
        task = self.page.task
        if not (self.page.focus.press and isinstance(task, Demonstration)) or self.has_strayed:
            return False
        wanted = next(command for line in task.lines for command in commands_in(line.step))
        try:
            return self.scene.resolved(parse(self._in_standard_spelling(text))) == self.scene.resolved(wanted)
        except BadInput:
            return False

    def as_typed(self, goal: Goal) -> Goal:
        """This page's goal for display: its solution has only the waits that the reader has to type."""
        return goal if goal.exercise is not None or self._is_race(goal) else without_waits(goal)

    def _is_race(self, goal: Goal) -> bool:
        if self.number not in self._races:
            self._races[self.number] = is_race(self.lesson, self.number, goal)
        return self._races[self.number]

    @property
    def wants_at(self) -> int | None:
        """The instant at which to call `look` next; None while time is stopped, and after the end."""
        return self.scene.wants_at

    # ------------------------------------------------------------ what the reader does

    def advance(self) -> None:
        """Go on, unless something runs or a goal is open. A question without a bet counts as "I don't know".

        It goes on from the lesson's own cluster, of which the next captions speak.
        """
        self.catch_up()
        if self.is_running:  # That is no move. Its digest could depend on a refused command, which a record leaves out.
            return
        if self.has_strayed or (self._meddled and self.stage is Stage.READING):
            self.restore()
        self._note("next")
        self._go_on()

    def _go_on(self) -> None:
        if self.is_explaining:
            self.end_explanation()
            return
        if self.stage not in (Stage.READING, Stage.ASKING):
            return
        if self.asked is not None:
            mark = self.attempt.mark(self.number)
            given = self.bets.setdefault(self.number, NO_IDEA)
            mark.answer = mark.answer or given
        if isinstance(self.page.task, Demonstration):
            self.stage = Stage.RUNNING
            self.scene.start(self.page.task.lines)
            self._follow_scene()
        else:
            self._end_page()

    def restore(self) -> None:
        """Bring back the lesson's own cluster, at the same place in the lesson; from a run, at its beginning."""
        self._note("restore")
        self._meddled = self.has_strayed = False
        if self.exercise is not None and self.scene.code is not None:  # No command can have touched it.
            return
        self.scene.close()
        self.scene = scene_at(self.lesson, self.number, opener=self._opener)
        if self.stage is Stage.RUNNING:
            self.stage = Stage.ASKING if self.page.question else Stage.READING
        if self.is_explaining or (self.goal is not None and self.stage is Stage.READING):
            self.scene.perform(self.page)
        else:
            self.scene.watch(None if self.exercise else self.goal)
        self.attempt.reach(self.scene.session.world)

    def answer(self, text: str) -> None:
        """Place a bet, or change it. Raises BadInput."""
        if self.asked is None:
            raise BadInput(self.say("no-question"))
        given = answer_in(self.asked, text)
        options = len(self.asked.options)
        if given is None:
            raise BadInput(self.say("choose", options) if options else self.say("type-answer"))
        self._note("answer", given)
        self.bets[self.number] = given

    def next_hint(self) -> None:
        """Show the free hint first, and then those that cost points. Raises BadInput if there is none."""
        if not self.hides_commands:
            self.hint()
            return
        if self.has_strayed:
            self.restore()
        self._free_hints.add(self.number)

    def hint(self) -> None:
        """Show one more of the author's hints. Raises BadInput if there is none."""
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
        self.stage = Stage.RUNNING
        self.is_shown = True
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
        if self.exercise is not None and (self.scene.code is not None or not self.is_before_goal):
            raise BadInput(self.say("hands-off"))

    def turn_to(self, page: int) -> None:
        """Go to a page that was reached before, with the cluster as the lesson expects it there. Raises BadInput."""
        if not 0 <= page <= self.attempt.furthest:
            raise BadInput(self.say("no-such-page", self.attempt.furthest + 1))
        self._note("page", str(page))
        self._restart(page)

    def repeat(self) -> None:
        """Begin this page again."""
        self.turn_to(self.number)

    def back(self) -> None:
        """Go to the page before; to its answers, if it has stayed for them. Raises BadInput."""
        self.turn_to(self.number - 1)
        if self._stays_after(self.number):
            self.explain()

    def explain(self) -> None:
        """Skip from the top of a page to the answers that it has given before, if there are any."""
        if self._decided_by(self.number):
            self._note("explain")
            self.scene.perform(self.page)
            self._stay(self._bets_on(self.number))

    def command(self, text: str, do: Callable[[Command], Done] | None = None, at_once: bool = False) -> Done:
        """Carry out a command of the reader, by `do` or in the session. Raises BadInput, also if a goal bans it.

        The last command or step plays out first, unless this one comes `at_once`.
        """
        self._await_turn(at_once)
        text = self._in_standard_spelling(text)
        session = self.scene.session
        command = bind(parse(text), self.scene.names)
        is_free = self._is_outside_script()
        if self.scene.goal is not None and not is_free:
            resolved = write(self.scene.resolved(command))
            if broken := breach(self.scene.goal, [*self.scene.commands, resolved]):
                raise BadInput(self.say(*broken))
        if not is_free:
            self._note("command", text)
        reaction = self._watch_reaction()
        try:
            done = (do or session.do)(command)
        except BadInput:
            if reaction is not None:
                reaction.close()
            raise
        self._meddle(reaction)
        session.run_until(self.scene.now)
        if self.wants_at is not None:
            self.scene.look()
            self._follow_scene()
        return done

    def step(self, text: str, at_once: bool = False) -> None:
        """Begin a step of the reader, such as a `wait`. Raises BadInput."""
        self._await_turn(at_once)
        session = self.scene.session
        columns = self.scene.column_names
        nodes = (*session.world.names, *self.scene.names, *columns)
        step = parse_step(text, names=names_of(session.spec).and_nodes(nodes))
        if isinstance(step, Now | At | After | Every | Changes):
            actions = (replace(action, command=bind(action.command, columns)) for action in step.actions)
            step = replace(step, actions=tuple(actions))
        if not self._is_outside_script():
            self._open_goal()
            self._note("step", text)
        self._meddle(self._watch_reaction() if any(commands_in(step)) else None)
        self.scene.start((Line(TYPED, step),))
        self._follow_scene()

    def _in_standard_spelling(self, text: str) -> str:
        meant = self.scene.session.among_nodes(text, self.scene.names)
        command = meant or parse(text)
        on_nodes = bind(command, self.scene.column_names)
        return text if meant is None and on_nodes == command else write(on_nodes)

    def _await_turn(self, at_once: bool) -> None:
        self.catch_up()
        self._refuse_help_for_code()
        if self.is_reacting and not (at_once or self.has_manual_time):
            self.run_on()

    def _is_outside_script(self) -> bool:
        if self.stage is Stage.TRYING:
            return self.has_strayed or self.is_before_goal
        return self.stage is not Stage.OVER

    def _watch_reaction(self) -> ReactionWatch | None:
        if self._is_outside_script() or (self.stage is Stage.TRYING and not self.has_manual_time):
            return ReactionWatch(self.scene.session)
        return None

    def _meddle(self, reaction: ReactionWatch | None) -> None:
        self._meddled = True
        self.scene.end_reaction()
        self.scene.reaction = reaction
        if self._is_outside_script():
            self.has_strayed = True
            self.scene.abandon()

    def _open_goal(self) -> Goal:
        self.catch_up()
        if not self.is_stuck or self.goal is None:
            raise BadInput(self.say("no-goal"))
        return self.goal

    def _note(self, verb: Verb, text: str = "") -> None:
        self.catch_up()
        if self.has_strayed and verb not in ("page", "restore"):
            self.restore()
        if self.stage is not Stage.OVER or verb == "page":
            at = self.attempt.until if self.has_strayed else self.scene.now  # A record knows nothing of free play.
            self.attempt.note(Move(self.number, at, verb, text), self.scene.session.world, self.scene.setup.bug)

    # ------------------------------------------------------------ what time does

    def look(self) -> None:
        """Carry out what is due, and see whether the goal is reached."""
        if self.wants_at is not None:
            self.scene.look_if_due()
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
        """Let time pass at full speed until the lesson's commands, or the reader's, have played out."""
        while (self.is_running or self.scene.is_busy) and (at := self.wants_at) is not None:
            self.scene.session.run_until(at)
            self.look()

    def _follow_scene(self) -> None:
        if self.has_strayed:
            return
        self.attempt.reach(self.scene.session.world)
        if self.wants_at is not None:
            return
        if self.goal is not None:
            self._end_goal(self.goal)
        else:
            self._end_page()

    def _end_goal(self, goal: Goal) -> None:
        mark = self.attempt.mark(self.number)
        self.stage = Stage.READING if self.scene.is_reached or self.is_shown else Stage.CODING
        self._meddled |= not self.is_shown
        if self.scene.is_reached and not (mark.shown or mark.reached):
            mark.reached = True
            mark.faults = faults_in(self.scene.commands)
            mark.numbers = tuple(filter(None, (number_of(need, self.scene) for need in goal.needs)))

    # ------------------------------------------------------------ bets

    def _questions_of(self, page: int) -> dict[int, Predict | Quiz]:
        """The questions that the end of this page answers, by their pages."""
        asked = self.lesson.pages[page].question
        if isinstance(asked, Quiz) and self.lesson.pages[page].task is None:
            return {page: asked}
        return {**self.lesson.answered_by(page)}

    def _decide(self) -> None:
        for page, asked in self._questions_of(self.number).items():
            mark = self.attempt.mark(page)
            first = Bet(page, asked, mark.answer or NO_IDEA, truths(asked, self.scene))
            mark.right = first.is_right if mark.right is None else mark.right
            self._given[page] = self.bets.pop(page, first.given)

    def _decided_by(self, page: int) -> dict[int, Predict | Quiz]:
        marks = self.attempt.marks
        return {
            at: question
            for at, question in self._questions_of(page).items()
            if at in marks and marks[at].right is not None
        }

    def _bets_on(self, page: int) -> list[Bet]:
        """The bets that this page has decided. The cluster must be as the page has left it."""
        return [
            Bet(at, asked, self._given.get(at) or self.attempt.marks[at].answer or NO_IDEA, truths(asked, self.scene))
            for at, asked in self._decided_by(page).items()
        ]

    def _recall(self) -> None:
        """A page that the reader returns to begins with the same answers as before."""
        has_answers = self.number > 0 and not _changes_picture(self.lesson, self.number)
        self.decided = self._bets_on(self.number - 1) if has_answers else []

    # ------------------------------------------------------------ from page to page

    def _end_page(self) -> None:
        self._decide()
        decided = self._bets_on(self.number)
        if decided and self._stays_after(self.number):
            self._stay(decided)
        else:
            self._turn_page()
            self.decided = decided

    def _stays_after(self, page: int) -> bool:
        return self.stays_for_answers and page + 1 < len(self.lesson.pages) and _changes_picture(self.lesson, page + 1)

    def _stay(self, decided: list[Bet]) -> None:
        self.stage = Stage.READING
        self.is_explaining = True
        self.decided = decided
        self.visits += 1
        self.attempt.reach(self.scene.session.world)

    def end_explanation(self) -> None:
        """Turn the page, if it has stayed for its answers."""
        if self.is_explaining:
            self._turn_page()

    def _turn_page(self) -> None:
        self.decided = []
        if self.number + 1 == len(self.lesson.pages):
            self.stage = Stage.OVER
            self.attempt.done = True
            self.visits += 1
        elif self._needs_new_scene(self.lesson.pages[self.number + 1]):
            self._restart(self.number + 1)
        else:
            self.number += 1
            self.scene.prepare(self.page)
            self._arrive()

    def _needs_new_scene(self, page: Page) -> bool:
        return page.setup is not None

    def _restart(self, page: int) -> None:
        self.scene.close()
        self.scene = scene_at(self.lesson, page, opener=self._opener)
        self.number = page
        self._meddled = False
        self.bets = {}
        self.has_strayed = False
        self._arrive()
        self._recall()

    def _arrive(self) -> None:
        attempt = self.attempt
        page = self.page
        attempt.page = self.number
        attempt.furthest = max(attempt.furthest, self.number)
        attempt.reach(self.scene.session.world)
        self._arrived_at = self.scene.now
        self.hints = attempt.marks[self.number].hints if self.number in attempt.marks else 0
        self.visits += 1
        self.is_shown = self.is_explaining = self.is_before_goal = False
        self.stage = Stage.TRYING if isinstance(page.task, Goal) else Stage.ASKING if page.question else Stage.READING
        self.stage = Stage.CODING if self.exercise else self.stage
        self.scene.watch(None if self.exercise else self.goal)


def _changes_picture(lesson: Lesson, number: int) -> bool:
    """Whether this page shows another cluster, state or service than the page before it has ended with."""
    before, page = lesson.pages[number - 1 : number + 1]
    has_choice = len(lesson.setup_of(number).spec.services) > 1
    is_other_service = has_choice and page.focus.service not in ("", before.focus.service)
    is_other_picture = is_other_service or page.focus.replicas is not None
    return page.setup is not None or bool(page.preparation) or is_other_picture


def is_step(text: str) -> bool:
    """Whether a line is a step of a scenario, such as a `wait`, and not a single command."""
    try:
        step = parse_step(text)
    except BadInput:
        return text.split()[:1] in (["wait"], ["let"])
    return not is_one_command(step)

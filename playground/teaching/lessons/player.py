"""Runs an interactive lesson: decides what is asked, what happens next, and which points the reader has earned.

A lesson is a sequence of pages about a simulated cluster, the *scene*. A page may ask a question, run commands, or set
a *goal* that the reader (the learner) must reach. An answer is a *bet* until the cluster decides it. The reader's
actions are recorded as *moves* in an `Attempt`, so that they can be replayed, and each page's result is a *mark*.

The player is sans-IO. Its caller:

- displays the result of `sheet.sheet`;
- passes on what the reader does: `advance`, `answer`, `hint`, `give_up`, `turn_to`, `command`, `step`, `submit`;
- lets time pass only up to `wants_at`, and then calls `look`;
- checks after each move whether `scene` has been replaced, and calls `close` at the end.

After a command of the reader, time runs until the cluster has reacted. A goal about a *race* is the exception: there
the reader lets time pass by hand. Until the lesson is over, commands outside a goal are *free play*: they are not
recorded, and the lesson's own cluster is restored before the lesson continues.

Grading replays the moves on a new cluster and must arrive at the same marks. This is why a move is recorded before it
takes effect, and only after everything that is due at that instant has happened (`catch_up`).
"""

from collections.abc import Callable
from contextlib import closing
from enum import Enum
from itertools import chain

from msgspec.structs import replace

from playground.cluster import Session
from playground.io import BadInput
from playground.language import bind, names_of, parse, parse_step, write_command
from playground.model import After, At, Changes, Command, Every, Line, Now, Step, commands_in, is_one_command
from playground.system_api import Done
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
"""The line number given to a step that the reader typed, which has no line in the lesson's file."""


class Stage(Enum):
    """What the player is waiting for."""

    READING = "reading"
    """A call of `advance`. Time is stopped."""
    ASKING = "asking"
    """A bet, which may be changed until `advance`. Time is stopped, because a prediction must precede the events."""
    RUNNING = "running"
    """The end of the lesson's own commands. Time passes."""
    TRYING = "trying"
    """The reader, who acts on the cluster to reach the goal. Time passes."""
    CODING = "coding"
    """The reader's code, through `submit`. Time is stopped."""
    OVER = "over"
    """Nothing: the last page is finished, or a walkthrough has reached its last page."""


class LessonPlayer:
    """The state machine for one reader's way through a lesson.

    It starts at the first page, or at the top of the page on which `attempt` was left. `opener` creates the session of
    each scene.

    A page starts in the stage that `_first_stage` gives it. `turn_to` starts a page anew from any stage. Otherwise:

        READING, ASKING  -- advance ------------->  RUNNING if the page has a run, or else the next page
        RUNNING          -- the run ends -------->  the next page, or OVER after the last one
        TRYING           -- the goal is reached ->  READING
        TRYING, CODING   -- give_up ------------->  RUNNING the solution, and then READING
        CODING           -- submit -------------->  RUNNING, and then READING if the code passes, or else CODING

    Two flags qualify the stage. `is_in_free_play` suspends it from a command outside a goal until `restore`.
    `is_explaining` is a pause in READING between a finished page and the next, until `advance`.

    `replay.RecordPlayer` is a subclass that uses and overrides private members of this class.
    """

    def __init__(self, lesson: Lesson, attempt: Attempt | None = None, opener: Opener = Session) -> None:
        self.lesson = lesson
        self._opener = opener
        self.say = Phrases(lesson.language)
        """Returns a phrase of the interface by its ID, in the lesson's language."""
        self.attempt = attempt or Attempt(lesson.name, lesson.edition)

        # Position
        self.number = self.attempt.page
        """The index of the current page."""
        self.stage = Stage.READING
        self.visits = 0
        """A counter that increases on each arrival at a page, at its answers, or at the end of the lesson."""
        self._arrived_at = 0
        """The scene's time on arrival at the current page (us)."""

        # Questions
        self.bets: dict[int, str] = {}
        """By page: the answers that are not decided yet."""
        self.decided: list[Bet] = []
        """The bets that were decided on the way to this page."""
        self._latest_answers: dict[int, str] = {}
        """By page: the latest answer that was decided. The page's mark keeps the first."""
        self.stays_for_answers = False
        """Whether to pause and show answers before a page with another diagram. Callers that draw diagrams set it."""
        self.is_explaining = False
        """Whether the page is finished, and has paused only to show the `decided` bets."""

        # Goals
        self.is_before_goal = False
        """Set by a caller that shows a page in parts, while the page's goal is still to come."""
        self._races: dict[int, bool] = {}
        """By page: whether its goal is about a race."""
        self.hints = 0
        """The number of hints that are shown."""
        self._free_hints: set[int] = set()
        """The pages whose free hint the reader has taken."""
        self.is_shown = False
        """Whether the lesson is running, or has run, the solution on this page."""

        # The cluster
        self.is_in_free_play = False
        """Whether the reader is in free play. The `stage` is then suspended until `restore`."""
        self._meddled = False
        """Whether the reader's commands or code have acted on this cluster, so that it may differ from the lesson's."""
        self.scene = scene_at(lesson, self.number, opener=opener)
        """The current cluster. Restoring it, restarting a page or submitting code replaces this object."""

        if self.attempt.moves:  # A resumed attempt restarts its page, and a replay must do the same.
            self.attempt.moves.append(Move(page=self.number, at=self.attempt.until, verb="page", text=str(self.number)))
        self._arrive()
        self._recall_answers()

    def close(self) -> None:
        """Release the scene, and remove any bug that the lesson has planted. Closing twice is harmless."""
        self.scene.close()

    @property
    def page(self) -> Page:
        """The current page."""
        return self.lesson.pages[self.number]

    @property
    def asked(self) -> Predict | Quiz | None:
        """The question that can be answered now, if any."""
        return self.page.question if self.stage is Stage.ASKING else None

    @property
    def goal(self) -> Goal | None:
        """The goal of this page, whether or not it has been reached; None if it has none or the lesson is over."""
        task = self.page.task
        if isinstance(task, Goal) and self.stage is not Stage.OVER:
            return task
        return None

    @property
    def exercise(self) -> Exercise | None:
        """The code that this page asks for, if any."""
        return self.goal.exercise if self.goal is not None else None

    @property
    def has_open_goal(self) -> bool:
        """Whether a goal is open, so that the lesson continues only once it is reached or the solution is shown."""
        return self.stage in (Stage.TRYING, Stage.CODING)

    @property
    def hides_commands(self) -> bool:
        """Whether the list of commands for the open goal is hidden until the reader takes the free hint."""
        if not self.has_open_goal or self.goal is None:
            return False
        has_taken_hint = self.hints > 0 or self.number in self._free_hints
        return has_free_hint(self.lesson, self.goal) and not has_taken_hint

    @property
    def was_reached(self) -> bool:
        """Whether the open goal was reached on an earlier visit. Its points are then kept, whatever the reader does."""
        mark = self.attempt.marks.get(self.number)
        return self.has_open_goal and mark is not None and mark.reached

    @property
    def broken_claims(self) -> list[str]:
        """The reasons why claims that the page's text relies on do not hold, for the lesson's author."""
        reasons = []
        for premise in self.page.premises:
            reasons += unmet(premise.condition, self.scene, self.say)
        return reasons

    @property
    def is_running(self) -> bool:
        """Whether the lesson's own commands are running."""
        return self.stage is Stage.RUNNING and not self.is_in_free_play

    @property
    def is_reacting(self) -> bool:
        """Whether the cluster is still reacting to the reader's last command or step."""
        return self.scene.is_busy and (self.is_in_free_play or self.stage is Stage.TRYING)

    @property
    def has_manual_time(self) -> bool:
        """Whether the open goal is about a race, so that time does not pass automatically after a command."""
        if self.goal is None or self.stage is not Stage.TRYING or self.is_in_free_play:
            return False
        return self._is_race(self.goal)

    def asks_for(self, text: str) -> bool:
        """Return whether `text` is the command for which the page asks the reader to press a key."""
        task = self.page.task
        if not self.page.focus.press or not isinstance(task, Demonstration) or self.is_in_free_play:
            return False

        commands = chain.from_iterable(commands_in(line.step) for line in task.lines)
        expected = next(commands)
        try:
            typed = parse(self._in_standard_spelling(text))
            return self.scene.resolved(typed) == self.scene.resolved(expected)
        except BadInput:
            return False

    def as_typed(self, goal: Goal) -> Goal:
        """Return this page's goal for display, with only those waits in its solution that the reader must type."""
        if goal.exercise is not None or self._is_race(goal):
            return goal
        return without_waits(goal)

    def _is_race(self, goal: Goal) -> bool:
        """Return whether this page's goal is about a race. The result is cached, because finding out runs the goal."""
        if self.number not in self._races:
            self._races[self.number] = is_race(self.lesson, self.number, goal)
        return self._races[self.number]

    @property
    def wants_at(self) -> int | None:
        """The virtual time at which to call `look` next (us); None while time is stopped, and after the end."""
        return self.scene.wants_at

    # ------------------------------------------------------------ the reader's actions

    def advance(self) -> None:
        """Continue the lesson, unless its commands are running or a goal is open.

        A question without a bet counts as "I don't know". If the reader has changed the cluster, the lesson's own is
        restored first, because the following text describes that one.
        """
        self.catch_up()
        if self.is_running:
            # No move is recorded here: its state digest could depend on a rejected command, which the record omits.
            return
        if self.is_in_free_play or (self._meddled and self.stage is Stage.READING):
            self.restore()
        self._note("next")
        self._go_on()

    def _go_on(self) -> None:
        """Lock in the page's bet, and then start the page's commands or finish the page."""
        if self.is_explaining:
            self.end_explanation()
            return
        if self.stage not in (Stage.READING, Stage.ASKING):
            return

        if self.asked is not None:
            mark = self.attempt.mark(self.number)
            answer = self.bets.setdefault(self.number, NO_IDEA)
            if not mark.answer:  # Only the first answer counts for the score.
                mark.answer = answer

        if isinstance(self.page.task, Demonstration):
            self.stage = Stage.RUNNING
            self.scene.start_run(self.page.task)
            self._sync_with_scene()
        else:
            self._end_page()

    def restore(self) -> None:
        """Restore the lesson's own cluster at the current place in the lesson. A run in progress is rewound."""
        self._note("restore")
        self._meddled = False
        self.is_in_free_play = False
        if self.exercise is not None and self.scene.code is not None:
            return  # Commands are rejected on a cluster that runs the reader's code, so it is unchanged.

        self.scene.close()
        self.scene = scene_at(self.lesson, self.number, opener=self._opener)
        if self.stage is Stage.RUNNING:
            self.stage = Stage.ASKING if self.page.question else Stage.READING

        is_goal_finished = self.goal is not None and self.stage is Stage.READING
        if self.is_explaining or is_goal_finished:
            self.scene.perform(self.page)  # The new scene is at the top of the page, so repeat its run or solution.
        else:
            self._watch_goal()
        self.attempt.reach(self.scene.session.world)

    def _watch_goal(self) -> None:
        """Make the scene watch for the page's goal. An exercise is watched only once code has been submitted."""
        self.scene.watch(None if self.exercise else self.goal)

    def answer(self, text: str) -> None:
        """Place a bet, or change it. Raises BadInput if no question is open, or if `text` is not a valid answer."""
        question = self.asked
        if question is None:
            raise BadInput(self.say("no-question"))

        answer = answer_in(question, text)
        if answer is None:
            message = self.say("choose", len(question.options)) if question.options else self.say("type-answer")
            raise BadInput(message)
        self._note("answer", answer)
        self.bets[self.number] = answer

    def next_hint(self) -> None:
        """Show the free hint first, and then those that cost points. Raises BadInput if none is left."""
        if not self.hides_commands:
            self.hint()
            return
        if self.is_in_free_play:
            self.restore()
        self._free_hints.add(self.number)

    def hint(self) -> None:
        """Show the next of the author's hints. Raises BadInput if none is left, or if no goal is open."""
        if self.hints == len(self._require_open_goal().hints):
            raise BadInput(self.say("no-more-hints"))
        self._note("hint")
        self.hints += 1
        mark = self.attempt.mark(self.number)
        if not mark.reached:
            mark.hints = max(mark.hints, self.hints)

    def give_up(self) -> None:
        """Run the goal's solution, from the state for which it was written. Raises BadInput if no goal is open."""
        goal = self._require_open_goal()
        self._note("solution")
        if goal.exercise is not None:
            self._load_code(goal.exercise.file, goal.exercise.reference)
        elif self._meddled or self.scene.now > self._arrived_at:
            self._restart(self.number)
        mark = self.attempt.mark(self.number)
        mark.shown = not mark.reached  # Seeing the solution forfeits the points, unless they were already earned.
        self.stage = Stage.RUNNING
        self.is_shown = True
        self.scene.start(goal.solution, goal.within)
        self._sync_with_scene()

    def submit(self, source: str) -> None:
        """Run the reader's code on a new cluster. Raises BadInput if it cannot be loaded, or if no exercise is open."""
        goal = self._require_open_goal()
        if goal.exercise is None:
            raise BadInput(self.say("no-goal"))
        self._note("submit", source)
        self._load_code(goal.exercise.file, source)
        self.stage = Stage.RUNNING
        self.scene.start(goal.solution, goal.within)
        self._sync_with_scene()

    def _load_code(self, file: str, source: str) -> None:
        """Replace the scene with a new cluster whose servers run `source`."""
        self.scene.close()
        self.scene = Scene(self.scene.setup, self._opener, Submission(file, source, self.lesson.is_trusted))
        self.scene.watch(self.goal)

    def _reject_during_exercise(self) -> None:
        """Raise BadInput during a coding exercise, where commands must not interfere with the reader's code."""
        if self.exercise is not None and (self.scene.code is not None or not self.is_before_goal):
            raise BadInput(self.say("hands-off"))

    def turn_to(self, page: int) -> None:
        """Go to a page, with the cluster as the lesson expects it there. Raises BadInput if it was never reached."""
        if not 0 <= page <= self.attempt.furthest:
            raise BadInput(self.say("no-such-page", self.attempt.furthest + 1))
        self._note("page", str(page))
        self._restart(page)

    def repeat(self) -> None:
        """Start this page again."""
        self.turn_to(self.number)

    def back(self) -> None:
        """Go to the previous page, or to its answers if it pauses to show them. Raises BadInput on the first page."""
        self.turn_to(self.number - 1)
        if self._pauses_after(self.number):
            self.explain()

    def explain(self) -> None:
        """Skip from the top of a page to the answers that it decided on an earlier visit, if there are any."""
        if self._decided_questions(self.number):
            self._note("explain")
            self.scene.perform(self.page)
            self._pause_for_answers(self._decided_bets(self.number))

    def command(self, text: str, do: Callable[[Command], Done] | None = None, at_once: bool = False) -> Done:
        """Execute a command of the reader, through `do` if it is given, and otherwise in the scene's session.

        The previous command or step finishes first, unless `at_once` is set. Raises BadInput if the command is invalid,
        or if the goal does not allow it.
        """
        self._prepare_for_input(at_once)
        text = self._in_standard_spelling(text)
        session = self.scene.session
        command = bind(parse(text), self.scene.names)
        if not self._would_be_free_play():
            self._check_goal_rules(command)
            self._note("command", text)

        execute = do or session.do
        reaction = self._watch_reaction()  # Before the command, so that the watch sees its first effects.
        try:
            done = execute(command)
        except BadInput:
            if reaction is not None:
                reaction.close()
            raise

        self._record_reader_action(reaction)
        session.run_until(self.scene.now)  # Process the events of this instant, without letting time pass.
        if self.wants_at is not None:
            self.scene.look()
            self._sync_with_scene()
        return done

    def _check_goal_rules(self, command: Command) -> None:
        """Raise BadInput if the watched goal forbids this command, or if it would exceed the goal's fault budget."""
        if self.scene.goal is None:
            return
        resolved = write_command(self.scene.resolved(command))
        if broken_rule := breach(self.scene.goal, [*self.scene.commands, resolved]):
            raise BadInput(self.say(*broken_rule))

    def step(self, text: str, at_once: bool = False) -> None:
        """Start a step that the reader typed, such as a `wait`. `at_once` is as in `command`. Raises BadInput."""
        self._prepare_for_input(at_once)
        step = self._parse_step(text)
        if not self._would_be_free_play():
            self._require_open_goal()
            self._note("step", text)

        has_commands = any(commands_in(step))
        reaction = self._watch_reaction() if has_commands else None
        self._record_reader_action(reaction)
        self.scene.start((Line(TYPED, step),))
        self._sync_with_scene()

    def _parse_step(self, text: str) -> Step:
        """Parse a step, replacing the names of a sequence diagram's columns with the nodes behind them."""
        session = self.scene.session
        columns = self.scene.column_names
        nodes = (*session.world.names, *self.scene.names, *columns)
        step = parse_step(text, names=names_of(session.spec).and_nodes(nodes))
        if isinstance(step, Now | At | After | Every | Changes):
            actions = (replace(action, command=bind(action.command, columns)) for action in step.actions)
            step = replace(step, actions=tuple(actions))
        return step

    def _in_standard_spelling(self, text: str) -> str:
        """Return a command in its standard spelling, with a diagram's column names replaced by their nodes.

        A line that is invalid with the cluster's names, and has no column names, is returned as typed.
        """
        parsed = self.scene.session.among_nodes(text, self.scene.names)
        command = parsed or parse(text)
        bound = bind(command, self.scene.column_names)
        if parsed is None and bound == command:
            return text
        return write_command(bound)

    def _prepare_for_input(self, at_once: bool) -> None:
        """Prepare for the reader's next input, letting the previous one finish unless this one comes `at_once`."""
        self.catch_up()
        self._reject_during_exercise()
        if self.is_reacting and not (at_once or self.has_manual_time):
            self.run_on()

    def _would_be_free_play(self) -> bool:
        """Return whether a command of the reader would be free play now."""
        if self.stage is Stage.TRYING:
            return self.is_in_free_play or self.is_before_goal
        return self.stage is not Stage.OVER

    def _watch_reaction(self) -> ReactionWatch | None:
        """Start watching how the cluster reacts to the next command; None if time should not pass automatically."""
        if self._would_be_free_play() or (self.stage is Stage.TRYING and not self.has_manual_time):
            return ReactionWatch(self.scene.session)
        return None

    def _record_reader_action(self, reaction: ReactionWatch | None) -> None:
        """Record that the reader has acted on the cluster, and enter free play if that was outside a goal."""
        self._meddled = True
        self.scene.end_reaction()
        self.scene.reaction = reaction
        if self._would_be_free_play():
            self.is_in_free_play = True
            self.scene.abandon()

    def _require_open_goal(self) -> Goal:
        """Bring the scene up to date, and return the goal that is then open. Raises BadInput if there is none."""
        self.catch_up()  # The goal may be reached at this very instant.
        if not self.has_open_goal or self.goal is None:
            raise BadInput(self.say("no-goal"))
        return self.goal

    def _note(self, verb: Verb, text: str = "") -> None:
        """Bring the scene up to date, and record a move that is about to take effect.

        This ends free play by replacing `scene`, unless the move itself will do so. Read `scene` only afterwards.
        """
        self.catch_up()
        if self.is_in_free_play and verb not in ("page", "restore"):
            self.restore()
        if self.stage is Stage.OVER and verb != "page":
            return

        # Time that has passed in free play is not part of the record.
        at = self.attempt.until if self.is_in_free_play else self.scene.now
        move = Move(page=self.number, at=at, verb=verb, text=text)
        self.attempt.note(move, self.scene.session.world, self.scene.setup.bug)

    # ------------------------------------------------------------ passing time

    def look(self) -> None:
        """Execute whatever is due, and check whether the goal is reached."""
        if self.wants_at is not None:
            self.scene.look_if_due()
            self._sync_with_scene()

    def catch_up(self) -> None:
        """Call `look` if it is due. What is due at an instant must precede the reader's move, so that moves replay."""
        if self.wants_at is not None and self.wants_at <= self.scene.now:
            self.look()

    def run_until(self, end: int) -> None:
        """Let time pass at full speed up to the virtual time `end` (us), or until the lesson stops it."""
        while (at := self.wants_at) is not None and self.scene.now < end:
            self.scene.session.run_until(min(at, end))
            self.catch_up()

    def run_on(self) -> None:
        """Let time pass at full speed until the lesson's commands, or the reader's, have finished."""
        while (self.is_running or self.scene.is_busy) and (at := self.wants_at) is not None:
            self.scene.session.run_until(at)
            self.look()

    def _sync_with_scene(self) -> None:
        """Record the scene's progress in the attempt, and finish the goal or the page once the scene is idle."""
        if self.is_in_free_play:
            return
        self.attempt.reach(self.scene.session.world)
        is_scene_idle = self.wants_at is None
        if not is_scene_idle:
            return
        if self.goal is not None:
            self._end_goal(self.goal)
        else:
            self._end_page()

    def _end_goal(self, goal: Goal) -> None:
        """Finish an attempt at the goal, and award its points if the reader has reached it for the first time."""
        mark = self.attempt.mark(self.number)
        is_finished = self.scene.is_reached or self.is_shown
        # Only submitted code can end an attempt without success. Other goals are watched until they are reached.
        self.stage = Stage.READING if is_finished else Stage.CODING
        if not self.is_shown:
            self._meddled = True

        if self.scene.is_reached and not mark.shown and not mark.reached:
            mark.reached = True
            mark.faults = faults_in(self.scene.commands)
            numbers = (number_of(need, self.scene) for need in goal.needs)
            mark.numbers = tuple(number for number in numbers if number)

    # ------------------------------------------------------------ bets

    def _questions_of(self, page: int) -> dict[int, Predict | Quiz]:
        """Return the questions that are decided at the end of this page, keyed by the pages that ask them."""
        question = self.lesson.pages[page].question
        if isinstance(question, Quiz) and self.lesson.pages[page].task is None:
            return {page: question}
        return {**self.lesson.answered_by(page)}

    def _decide_bets(self) -> None:
        """Decide the bets that the current page answers. A mark keeps the result of the first decision."""
        for page, question in self._questions_of(self.number).items():
            mark = self.attempt.mark(page)
            first_bet = Bet(page, question, mark.answer or NO_IDEA, truths(question, self.scene))
            if mark.right is None:
                mark.right = first_bet.is_right
            self._latest_answers[page] = self.bets.pop(page, first_bet.given)

    def _decided_questions(self, page: int) -> dict[int, Predict | Quiz]:
        """Return those of `_questions_of` this page that have already been decided."""
        marks = self.attempt.marks
        return {
            asked_on: question
            for asked_on, question in self._questions_of(page).items()
            if asked_on in marks and marks[asked_on].right is not None
        }

    def _decided_bets(self, page: int) -> list[Bet]:
        """Return the bets that this page has decided. The cluster must be as it was at the end of that page."""
        bets = []
        for asked_on, question in self._decided_questions(page).items():
            answer = self._latest_answers.get(asked_on) or self.attempt.marks[asked_on].answer or NO_IDEA
            bets.append(Bet(asked_on, question, answer, truths(question, self.scene)))
        return bets

    def _recall_answers(self) -> None:
        """Restore `decided`, so that a page to which the reader returns starts with the same answers as before."""
        has_answers = self.number > 0 and not _changes_diagram(self.lesson, self.number)
        self.decided = self._decided_bets(self.number - 1) if has_answers else []

    # ------------------------------------------------------------ from page to page

    def _end_page(self) -> None:
        """Decide the page's bets, and then either pause to show the answers or turn the page."""
        self._decide_bets()
        decided = self._decided_bets(self.number)
        if decided and self._pauses_after(self.number):
            self._pause_for_answers(decided)
        else:
            self._turn_page()
            self.decided = decided  # Afterwards, because turning the page resets it.

    def _pauses_after(self, page: int) -> bool:
        """Return whether this page pauses to show its answers, because the next one replaces the diagram."""
        has_next_page = page + 1 < len(self.lesson.pages)
        return self.stays_for_answers and has_next_page and _changes_diagram(self.lesson, page + 1)

    def _pause_for_answers(self, decided: list[Bet]) -> None:
        """Pause on the finished page to show the `decided` bets."""
        self.stage = Stage.READING
        self.is_explaining = True
        self.decided = decided
        self.visits += 1
        self.attempt.reach(self.scene.session.world)

    def end_explanation(self) -> None:
        """Turn the page, if it has paused to show its answers."""
        if self.is_explaining:
            self._turn_page()

    def _turn_page(self) -> None:
        """Go to the next page, or end the lesson after the last one."""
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
        """Return whether the next page, `page`, must start on a new cluster."""
        return page.setup is not None

    def _restart(self, page: int) -> None:
        """Go to the top of a page on a new cluster, discarding undecided bets and free play."""
        self.scene.close()
        self.scene = scene_at(self.lesson, page, opener=self._opener)
        self.number = page
        self._meddled = False
        self.bets = {}
        self.is_in_free_play = False
        self._arrive()
        self._recall_answers()

    def _arrive(self) -> None:
        """Record the arrival at the current page, and reset the state that belongs to one page."""
        attempt = self.attempt
        attempt.page = self.number
        attempt.furthest = max(attempt.furthest, self.number)
        attempt.reach(self.scene.session.world)

        self._arrived_at = self.scene.now
        self.hints = attempt.marks[self.number].hints if self.number in attempt.marks else 0
        self.visits += 1
        self.is_shown = False
        self.is_explaining = False
        self.is_before_goal = False
        self.stage = _first_stage(self.page)
        self._watch_goal()
        if self.lesson.is_walkthrough and self.number == len(self.lesson.pages) - 1:  # That page is its ending.
            self.stage = Stage.OVER
            attempt.done = True


def _first_stage(page: Page) -> Stage:
    """Return the stage in which a page starts."""
    if isinstance(page.task, Goal):
        return Stage.CODING if page.task.exercise else Stage.TRYING
    return Stage.ASKING if page.question else Stage.READING


def _changes_diagram(lesson: Lesson, number: int) -> bool:
    """Return whether this page shows a different cluster, state or service from the end of the previous page.

    `number` must be at least 1.
    """
    previous = lesson.pages[number - 1]
    page = lesson.pages[number]
    if page.setup is not None or page.preparation or page.focus.replicas is not None:
        return True
    has_several_services = len(lesson.setup_of(number).spec.services) > 1
    return has_several_services and page.focus.service not in ("", previous.focus.service)


def decided_bets(lesson: Lesson) -> dict[int, Bet]:
    """Play a lesson without answering, and return its decided questions by their pages."""
    bets: dict[int, Bet] = {}
    with closing(LessonPlayer(lesson)) as player:
        while player.stage is not Stage.OVER:
            if player.has_open_goal:
                player.give_up()
            else:
                player.advance()
            player.run_on()
            bets |= {bet.page: bet for bet in player.decided}
    return bets


def is_step(text: str) -> bool:
    """Return whether a line is a scenario step, such as a `wait`, rather than a single command."""
    try:
        step = parse_step(text)
    except BadInput:
        # A mistyped step still counts, so that the reader gets the error message for steps.
        words = text.split()
        return bool(words) and words[0] in ("wait", "let")
    return not is_one_command(step)

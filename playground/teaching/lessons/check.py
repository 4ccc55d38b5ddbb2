"""Proves a lesson: plays it headless under several seeds, and verifies everything that it says.

A question must be a real one. Its conditions depend on the cluster, exactly one option is true after the run behind it,
and each counter-run makes another option come true. A goal is false before its solution and true after it, and no wrong
solution reaches it.
"""

from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from itertools import chain

from msgspec import Struct, field
from msgspec.structs import replace

from playground.cluster import Session, crash_handler
from playground.io import BadInput
from playground.language import write_command, write_condition
from playground.model import Both, Call, Condition, Either, Negation, Spec, ValueComparison, Word, asks, check_budget
from playground.scripts.conditions import Value, calls_in, explain, explain_impossible, named
from playground.teaching.lessons.lesson import CounterRun, DeadEnd, Demonstration, Goal, Lesson, Page, Setup
from playground.teaching.lessons.overtaking import overtaken_requests
from playground.teaching.lessons.parser import SEEDS
from playground.teaching.lessons.player import LessonPlayer, Stage
from playground.teaching.lessons.prediction import NO_IDEA, Bet, option_of, truths
from playground.teaching.lessons.scene import Opener, Scene, attempted, breach, scene_at
from playground.teaching.lessons.sheet import sheet_of
from playground.teaching.lessons.walk import flaw_of_walk
from playground.teaching.lessons.wording import lacking, unmet, why_refused

SAMPLE = 20_000
"""The longest time between two looks whether the truth has changed during a run, microseconds."""
ANSWER = Call("answer", ())
OUTCOMES = ("done", "failed", "unknown")
LONGEST_REQUEST = "3min"
"""The limit of a suggested wait, which exceeds Kafka's default `delivery.timeout.ms` of two minutes."""
NO_OPTION = "no option is true"


class Flaw(Struct):
    """Something that is wrong with a lesson, near `line` of its file; `seeds` is empty if no seed matters."""

    line: int
    sentence: str
    seeds: list[int]

    def __str__(self) -> str:
        seeds = f" (seed {', '.join(map(str, self.seeds))})" if self.seeds else ""
        place = f"line {self.line}: " if self.line else ""
        return f"{place}{self.sentence}{seeds}"


class Proof(Struct):
    """The result of a check. `seen` has a line for each question, counter-run and goal."""

    lesson: str
    title: str
    ok: bool
    seeds: list[int]
    seen: list[str]
    flaws: list[Flaw]
    advice: list[Flaw] = field(default_factory=list)
    """What could be better, and does not make the lesson fail."""

    def report(self, whole: bool = True) -> str:
        """For people; unless `whole`, only the verdict and the flaws."""
        lines = [*(self.seen if whole else ()), *(f"UNTRUE: {flaw}" for flaw in self.flaws)]
        lines += (f"advice: {suggestion}" for suggestion in self.advice)
        if whole and self.ok:
            noun = "seed" if len(self.seeds) == 1 else "seeds"
            lines.append(f"all of it is true under {noun} {', '.join(map(str, self.seeds))}")
        heading = self.lesson if self.title == self.lesson else f"{self.lesson}: {self.title}"
        return "\n  ".join([f"{'✓' if self.ok else '✗'} {heading}", *lines])


def prove(lesson: Lesson, seeds: int = SEEDS) -> Proof:
    """Play a lesson under its first `seeds` seeds, with its counter-runs. Each play bets on another option."""
    checker = _Checker(lesson)
    options = max((len(page.question.options) for page in lesson.pages if page.question), default=0)
    for number in range(max(seeds, options) if seeds == SEEDS else seeds):
        checker.play(lesson.seeds[number % SEEDS], number)
    for doubt in lesson.doubts:
        checker.object_to(doubt.line, doubt.sentence)
    for index, page in enumerate(lesson.pages):
        checker.refuse_constants(page)
        if flaw := flaw_of_walk(lesson, index):
            checker.object_to(page.line, flaw)
        if isinstance(page.task, Demonstration):
            checker.try_counters(index, page.task)
        elif isinstance(page.task, Goal):
            checker.try_without_bug(index, page.task)
            checker.advise_on_dead_ends(page.line, page.task)
    return checker.proof


def prove_questions(lesson: Lesson) -> Proof:
    """Play a walkthrough once, and verify that its run gives each question exactly one answer."""
    checker = _Checker(lesson)
    checker.play(lesson.seeds[0], bet=0)
    for page in lesson.pages:
        checker.refuse_constants(page)
    return checker.proof


@contextmanager
def guarded(setup: Setup) -> Iterator[Opener]:
    """An opener, whose newest session is saved if an exception ends the block. Raises RunFailed then."""
    with crash_handler(setup.spec, setup.seed) as handler:

        def opener(spec: Spec, seed: int) -> Session:
            session = Session(spec, seed)
            handler.recording = session.recording
            return session

        yield opener


def _reseeded(lesson: Lesson, seed: int) -> Lesson:
    """The seeds of all its clusters move by the same amount."""
    shift = seed - lesson.seeds[0]
    pages = (
        replace(page, setup=replace(page.setup, seed=page.setup.seed + shift)) if page.setup else page
        for page in lesson.pages
    )
    return replace(lesson, pages=tuple(pages))


class _Checker:
    """Plays the part of the reader: it bets, gives up on every goal at once, and lets time pass."""

    def __init__(self, lesson: Lesson) -> None:
        self.lesson = lesson
        self.proof = Proof(lesson.name, lesson.cover.title, True, [], [], [])
        self.came_true: defaultdict[int, set[str]] = defaultdict(set)
        self.dead_ends_seen: set[DeadEnd] = set()
        self.seed: int | None = None
        self._flaws: dict[tuple[int, str], Flaw] = {}
        self._advised: set[str] = set()

    def flaw(self, line: int, sentence: str, details: str = "") -> None:
        """Record a flaw once for all seeds, with the `details` of the first seed that shows it."""
        self.proof.ok = False
        flaw = self._flaws.get((line, sentence))
        if flaw is None:
            flaw = Flaw(line, sentence + details, [])
            self._flaws[line, sentence] = flaw
            self.proof.flaws.append(flaw)
        if self.seed is not None and self.seed not in flaw.seeds:
            flaw.seeds.append(self.seed)

    def object_to(self, line: int, sentence: str) -> None:
        """A flaw in a built-in lesson. In a teacher's own it is only advice, because the lesson still works."""
        if self.lesson.is_trusted:
            self.flaw(line, sentence)
        else:
            self.proof.advice.append(Flaw(line, sentence, []))

    def see(self, sentence: str) -> None:
        if sentence not in self.proof.seen and self.seed in (None, self.lesson.seeds[0]):
            self.proof.seen.append(sentence)

    # ------------------------------------------------------------ one play

    def play(self, seed: int, bet: int) -> None:
        self.seed = seed
        lesson = _reseeded(self.lesson, seed)
        self.proof.seeds = list(dict.fromkeys((*self.proof.seeds, seed)))
        with guarded(lesson.setup_of(0)) as opener, closing(LessonPlayer(lesson, opener=opener)) as player:
            while player.stage is not Stage.OVER:
                self._read(player)
                if player.asked is not None:
                    options = len(player.asked.options)
                    player.answer(str(bet % options + 1) if options else NO_IDEA)
                if player.goal is not None:
                    self._reach(player, player.goal)
                self._go_on(player)
                check_budget()
        self.seed = None

    def _read(self, player: LessonPlayer) -> None:
        page = player.page
        scene = player.scene
        sheet_of(player)
        if page.preparation:
            self._failures(scene)
            self._advise_on_waiting(page.line, scene)
        for premise in page.premises:
            if not self._is_answerable(premise.line, premise.condition, scene):
                continue
            if self._can_vary(premise.line, premise.condition, scene) and not scene.holds(premise.condition):
                found = "; ".join(unmet(premise.condition, scene, player.say))
                self.flaw(premise.line, f"{write_condition(premise.condition)}: {found}")
        for gauge in page.focus.gauges:
            self._is_answerable(page.line, gauge.term, scene)
        if page.focus.node is not None and not scene.node(page.focus.node):
            self.flaw(page.line, "the node that this page shows is not there")
        if abs(page.focus.moment or 0) > scene.now:
            self.flaw(page.line, "the moment that this page shows is not in the past of its cluster")

    def _is_answerable(self, line: int, condition: Condition, scene: Scene) -> bool:
        """The player takes a question about something that is not there for false, which would hide a typing error."""
        try:
            explain(condition, scene.session, named(scene.names))
        except BadInput as error:
            self.flaw(line, f"{write_condition(condition)}: {error}")
            return False
        return True

    def _can_vary(self, line: int, condition: Condition, scene: Scene) -> bool:
        """A comparison with a value that cannot occur proves nothing."""
        if mistake := explain_impossible(condition, scene.session, scene.names):
            self.flaw(line, f"{write_condition(condition)}: {mistake}", _values_in([condition], scene))
        return not mistake

    def _go_on(self, player: LessonPlayer) -> None:
        page = player.page
        scene = player.scene
        # Only lessons are sampled. A script has its `expect` steps to show what its run changes.
        questions = {} if player.lesson.is_walkthrough else player.lesson.answered_by(player.number)
        unchanged = {at: truths(asked, scene) for at, asked in questions.items()}
        earlier_answer = scene.value(ANSWER)
        player.advance()
        while unchanged := {at: was for at, was in unchanged.items() if truths(questions[at], scene) == was}:
            if player.stage is not Stage.RUNNING or player.wants_at is None:
                break
            player.run_until(min(player.wants_at, scene.now + SAMPLE))
        player.run_on()
        if isinstance(page.task, Demonstration):
            self._failures(scene)
            self._advise_on_waiting(page.line, scene)
        for bet in player.decided:
            line = self.lesson.pages[bet.page].line
            asked = bet.asked
            self.came_true[bet.page].update(bet.truths)
            self.see(
                f"{asked.text} -> {' / '.join(option_of(asked, answer).text for answer in bet.truths) or NO_OPTION}"
            )
            conditions = _asked_in(self.lesson.pages[bet.page])
            for condition in conditions:
                self._is_answerable(line, condition, scene)
                check_budget()
            if len(bet.truths) != 1:
                advice = _pending_request(scene) or _last_answer(scene)
                sentence = f'"{asked.text}" has {len(bet.truths)} right answers'
                self.flaw(line, sentence, _values_in(conditions, scene) + advice)
            elif bet.page in unchanged:
                self._check_unchanged(line, bet, scene, earlier_answer)

    def _check_unchanged(self, line: int, bet: Bet, scene: Scene, earlier_answer: Value) -> None:
        """Accept a question whose answer never changed, unless its run has ended early or `{otherwise}` is right.

        In those two cases, no condition shows that the run has left things as they were.
        """
        asked = bet.asked
        sentence = f'"{asked.text}" has the same answer before its run and all through it'
        objections = _pending_request(scene)
        if asked.options and option_of(asked, bet.truths[0]).condition is None:
            objections += _instead_of_otherwise(earlier_answer, scene.value(ANSWER))
        if objections or self.lesson.is_trusted:
            self.flaw(line, sentence, _values_in(_asked_in(self.lesson.pages[bet.page]), scene) + objections)
        else:
            self._advise_once(line, f"{sentence}; that is fine if its point is that nothing changes")

    def _advise_on_waiting(self, line: int, scene: Scene) -> None:
        """Point out the steps that would run differently in a chaos script. The built-in lessons overlap on purpose."""
        if self.lesson.is_trusted or scene.session.spec.script_rules or scene.setup.chaos:
            return
        for request, command in overtaken_requests(self.lesson, scene.session, since=scene.began):
            problem = f"`{command}` runs while `{write_command(request)}` is still pending"
            reason = "a request waits for its response only in a chaos script, where these steps may end differently"
            remedy = f"to wait here too, follow it with `wait until answer({request.client}) within {LONGEST_REQUEST}`"
            self._advise_once(line, f"{problem}: {reason}; {remedy}")

    def _advise_once(self, line: int, sentence: str) -> None:
        """Give advice that the lesson's own seed calls for."""
        if self.seed == self.lesson.seeds[0] and sentence not in self._advised:
            self._advised.add(sentence)
            self.proof.advice.append(Flaw(line, sentence, []))

    def _failures(self, scene: Scene) -> None:
        for claim in scene.failures:
            self.flaw(claim.line, f"{claim.text}: {claim.detail}")

    def _reach(self, player: LessonPlayer, goal: Goal) -> None:
        line = player.page.line
        if goal.exercise is not None:
            player.submit(goal.exercise.skeleton)
            player.run_on()
        if player.scene.meets(goal):
            self.flaw(line, f'the goal "{goal.text}" is already reached at the start')
        if player.has_open_goal:
            player.give_up()
            player.run_on()
        self._failures(scene := player.scene)
        for condition in _asked_by(goal):
            self._can_vary(line, condition, scene)
        if broken := breach(goal, scene.commands):
            self.flaw(line, f'the solution of the goal "{goal.text}" breaks its rules: {player.say(*broken)}')
        elif dead_end := scene.dead_end or self._dead_end_on_the_way(player, goal):
            self.flaw(line, f'the solution of the goal "{goal.text}" loses it: {dead_end.text}')
        elif not scene.is_reached:
            found = "; ".join(lacking(tuple(replace(need, text="") for need in goal.needs), scene, player.say))
            self.flaw(line, f'the solution of the goal "{goal.text}" does not reach it: {found}')
        else:
            self.see(f"{goal.text} -> reached")
        self._try_wrong_solutions(player, goal)

    def _dead_end_on_the_way(self, player: LessonPlayer, goal: Goal) -> DeadEnd | None:
        """The lesson plays its solution unwatched, but a reader who types it is watched."""
        if not goal.dead_ends:
            return None
        with guarded(player.scene.setup) as opener:
            return attempted(player.lesson, player.number, goal, goal.solution, opener).dead_end

    def _try_wrong_solutions(self, player: LessonPlayer, goal: Goal) -> None:
        for wrong in goal.wrong_solutions:
            with guarded(player.scene.setup) as opener:
                scene = attempted(player.lesson, player.number, goal, wrong.lines, opener)
            self._failures(scene)  # Steps that were not carried out prove nothing.
            if scene.is_reached:
                self.flaw(wrong.line, f'the goal "{goal.text}" accepts the wrong solution "{wrong.text}"')
            else:
                self.see(f"{wrong.text} -> {why_refused(goal, scene, player.say)}")
            if scene.dead_end is not None:
                self.dead_ends_seen.add(scene.dead_end)

    # ------------------------------------------------------------ whether it could have been otherwise

    def refuse_constants(self, page: Page) -> None:
        of_goal = _asked_by(page.task) if isinstance(page.task, Goal) else ()
        conditions = (*_asked_in(page), *of_goal, *(premise.condition for premise in page.premises))
        for part in (part for condition in conditions for part in _constants(condition)):
            self.flaw(page.line, f'"{write_condition(part)}" is a constant: it does not depend on the cluster')

    def try_counters(self, index: int, run: Demonstration) -> None:
        """An option may be a misconception that no run makes true. But then no counter may be left that fails to."""
        questions = self.lesson.answered_by(index)
        usual = {page: set(self.came_true[page]) for page in questions}
        outcomes = [(counter, self._try_counter(index, counter)) for counter in run.counters]
        futile = [counter for counter, found in outcomes if all(found[page] <= usual[page] for page in questions)]
        for page, asked in questions.items():
            happened = " / ".join(option_of(asked, answer).text for answer in sorted(usual[page]))
            instead = f'; what happened is "{happened}"' if happened else ""
            for number, option in enumerate(asked.options, 1):
                if str(number) in self.came_true[page]:
                    continue
                sentence = f'"{option.text}" is true in no run{instead}'
                if futile:
                    self.flaw(futile[0].line, f"{sentence}, and this counter makes no other option true")
                else:
                    self.see(sentence)

    def _try_counter(self, index: int, counter: CounterRun) -> dict[int, set[str]]:
        """Returns the answers that it makes true, by the pages of their questions."""
        answers = {}
        with guarded(counter.setup) as opener, closing(scene_at(self.lesson, index, counter.setup, opener)) as scene:
            scene.play(counter.lines)
            for page, asked in self.lesson.answered_by(index).items():
                found = truths(asked, scene)
                answers[page] = set(found)
                self.came_true[page].update(found)
                texts = " / ".join(option_of(asked, answer).text for answer in found) or NO_OPTION
                self.see(f"if {counter.text or f'line {counter.line} is played'} -> {texts}")
        return answers

    def advise_on_dead_ends(self, line: int, goal: Goal) -> None:
        for dead_end in goal.dead_ends:
            if dead_end not in self.dead_ends_seen:
                self.proof.advice.append(
                    Flaw(line, f'no wrong solution leads to "{dead_end.text}"; add one that does', [])
                )

    def try_without_bug(self, index: int, goal: Goal) -> None:
        setup = self.lesson.setup_of(index)
        page = self.lesson.pages[index]
        if setup.bug and any(asks(need.condition, ("broken",)) for need in goal.needs):
            with guarded(setup) as opener:
                scene = scene_at(self.lesson, index, replace(setup, bug=""), opener)
                scene.perform(page)
            if scene.is_reached:
                self.flaw(page.line, f'the solution of the goal "{goal.text}" reaches it without the bug too')


def _instead_of_otherwise(before: Value, after: Value) -> str:
    """Advice for a right option that is `{otherwise}`, given the client's answer before the run and after it."""
    advice = "; replace {otherwise} with a condition that is true after the run"
    if after != before and after in OUTCOMES:
        advice += f", such as {{answer() == {after}}}"
    return advice


def _values_in(conditions: list[Condition], scene: Scene) -> str:
    """Return a clause with the current value of each function that the conditions call; empty if none has one."""
    calls = chain.from_iterable(map(calls_in, conditions))
    values = []
    for call in dict.fromkeys(calls):
        with suppress(BadInput):  # `_is_answerable` reports that.
            values.append(explain(call, scene.session, named(scene.names)))
    return f"; here {', '.join(values)}" if values else ""


def _pending_request(scene: Scene) -> str:
    """Return a clause on the newest request without a response, and on how to wait for it; empty if there is none."""
    answers = scene.session.answers
    answers.copy_outcomes_from(scene.session.world)
    for request_id, ask in reversed(answers.requests.items()):
        if answers.outcome(request_id) is None:
            step = f"wait until answer({ask.client}) within {LONGEST_REQUEST}"
            return f"; `{write_command(ask)}` is still pending, so end the run with `{step}`"
    return ""


def _last_answer(scene: Scene) -> str:
    """Return a clause with a condition that is true of the newest request; empty if that has returned a value."""
    answer = scene.value(ANSWER)
    return f"; for the last request, {{answer() == {answer}}} is true" if answer in OUTCOMES else ""


def _asked_by(goal: Goal) -> list[Condition]:
    return [*goal.conditions, *(obstacle.condition for obstacle in goal.obstacles)]


def _asked_in(page: Page) -> list[Condition]:
    asked = page.question
    found = [getattr(asked, "term", None), *(option.condition for option in (asked.options if asked else ()))]
    return [condition for condition in found if condition is not None]


def _constants(condition: Condition) -> Iterator[Condition]:
    """The parts whose truth can be seen without a cluster."""
    match condition:
        case Both(parts) | Either(parts):
            if any(Negation(part) in parts for part in parts):
                yield condition
            for part in parts:
                yield from _constants(part)
        case Negation(part):
            yield from _constants(part)
        case ValueComparison(_, left, right) if left == right:
            yield condition
        case ValueComparison(_, Word(), Word()):
            pass  # Names that `let` has given.
        case _ if not any(calls_in(condition)):
            yield condition

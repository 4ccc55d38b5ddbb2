"""What the reader of a lesson sees at one moment, as a value. The screen, the plain form and the web pages draw it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Literal, NamedTuple

from msgspec.structs import replace

from playground.checks.drawing import words
from playground.checks.histories.history import Operation
from playground.checks.verdict import CheckResult
from playground.debug.causes.diagram import Diagram
from playground.debug.causes.graph import Graph
from playground.io.amounts import duration
from playground.io.browser import IN_BROWSER
from playground.io.escaping import brief
from playground.runs.checking.second_run import second_run
from playground.runs.conditions.evaluation import calls_in, named
from playground.runs.narration.captions.steps import captions
from playground.session.language.conditions import Condition
from playground.session.language.steps import Let, Step, Wait, commands_in
from playground.session.language.values import Ask, Group
from playground.session.planted_bugs.catalogue import planted_bug
from playground.session.session import Session
from playground.session.spec import Spec
from playground.teaching.lessons.catalogue import Phrases, translated_captions
from playground.teaching.lessons.free_hint import has_free_hint
from playground.teaching.lessons.lesson import ENGLISH, Demonstration, Goal, Predict, Quiz
from playground.teaching.lessons.player import TYPED, LessonPlayer, Stage
from playground.teaching.lessons.prediction import NO_IDEA, Bet, option_of, rounded
from playground.teaching.lessons.scene import faults_in
from playground.teaching.lessons.vocabulary import code, forms_in, preview
from playground.teaching.lessons.wording import (
    demands,
    is_about_a_number,
    number_of,
    out_of_sight,
    why_lost,
    why_not_yet,
)

MOST_OPERATIONS = 8
"""In one drawing."""
NO_KEYS: Mapping[str, str] = {}

Tone = Literal[
    "prose", "code", "step", "drawing", "ask", "option", "chosen", "good", "bad", "plain", "muted", "gap", "met",
    "unmet", "value",
]  # fmt: skip


class Passage(NamedTuple):
    """A paragraph, with a `label` before it. `prose` is Markdown; the others know only `code spans`."""

    tone: Tone
    text: str = ""
    label: str = ""


GAP = Passage("gap")


class Sheet(NamedTuple):
    """`body` is to be read; `task` is what runs, what is asked and what is left to do."""

    body: tuple[Passage, ...]
    task: tuple[Passage, ...]


def sheet(player: LessonPlayer, in_words: bool = False, keys: Mapping[str, str] = NO_KEYS) -> Sheet:
    """The current page; after the last one, the score.

    `in_words` tells its run by `steps_of`. `keys` has the key for each form of a command that has one.
    """
    verdicts = [verdict(bet, player.say) for bet in player.decided]
    if player.stage is Stage.OVER:
        return Sheet(_spaced(*verdicts, ending(player)), ())
    text = [Passage("prose", player.page.text)] if player.page.text else []
    notice = [Passage("muted", player.lesson.notice)] if player.lesson.notice and not player.number else []
    body = _spaced(notice, *verdicts, text, readings(player))
    task = _spaced(what_runs(player, in_words), task_of(player, keys))
    return Sheet(body if body or task else (Passage("muted", player.say("look")),), task)


def task_of(player: LessonPlayer, keys: Mapping[str, str] = NO_KEYS) -> tuple[Passage, ...]:
    """The page's question, the bets that its run decides, or its goal."""
    return _spaced(*_questions(player), _goal(player, keys))


def _spaced(*groups: Iterable[Passage]) -> tuple[Passage, ...]:
    """The passages of all groups, with a gap between those that have any."""
    return tuple(passage for group in map(list, groups) if group for passage in (GAP, *group))[1:]


def in_english(passage: Passage, player: LessonPlayer) -> tuple[Passage, ...]:
    """A passage whose text has no translation. In a translated lesson, its label gets a line of its own."""
    if player.lesson.language == ENGLISH:
        return (passage,)
    return passage._replace(text=""), passage._replace(label="")


def steps_of(run: Demonstration, spec: Spec, language: str, names: dict[str, Group] | None = None) -> list[Passage]:
    """What a run does, in sentences; as commands if one has no translation, since half a list would mislead.

    `names` are those that the lesson has given to nodes so far.
    """
    steps = [line.step for line in run.lines]
    anew = [step.name for step in steps if isinstance(step, Let)]
    nodes = {name: group for name, group in named(names or {}).items() if name not in anew}
    told = captions(steps, [service.name for service in spec.services], nodes)
    texts = [caption.text for caption in told if caption.acts or _is_length_of_fault(steps, caption.place)]
    if language != ENGLISH:
        known = translated_captions(language)
        if not all(text in known for text in texts):
            return [Passage("code", preview(run))]
        texts = [known[text] for text in texts]
    return [Passage("step", text, "-") for text in texts]


def _is_length_of_fault(steps: Sequence[Step], place: int) -> bool:
    """Whether this step waits between two changes to the cluster. An answer may depend on that, unlike other waits."""
    if not (isinstance(steps[place], Wait) and 0 < place < len(steps) - 1):
        return False
    neighbours = steps[place - 1], steps[place + 1]
    return all(any(not isinstance(command, Ask) for command in commands_in(step)) for step in neighbours)


# ---------------------------------------------------------------- questions


def what_runs(player: LessonPlayer, in_words: bool) -> list[Passage]:
    """The page's run, or the one that answers its question, below a heading. One that only waits has no words."""
    lesson = player.lesson
    scene = player.scene
    if not (isinstance(player.page.task, Demonstration) or isinstance(player.page.question, Predict)):
        return []
    if in_words and "steps" in lesson.hidden_on(player.number):
        return []
    run = lesson.next_run(player.number)[1]
    steps = [Passage("code", preview(run))]
    if in_words:
        steps = steps_of(run, scene.session.spec, lesson.language, scene.names)
    heading = Passage("muted", player.say("running" if player.stage is Stage.RUNNING else "runs-next"))
    return [heading, *steps] if steps else []


def _questions(player: LessonPlayer) -> Iterator[Iterable[Passage]]:
    if player.asked is not None:
        yield question(player.asked, player.say, player.bets.get(player.number))
        return
    for page, asked in player.lesson.answered_by(player.number).items():
        given = player.bets.get(page, NO_IDEA)
        yield Passage("ask", asked.text), Passage("chosen", _answer(asked, given, player.say), player.say("your-bet"))


def question(asked: Predict | Quiz, say: Phrases, given: str | None = None) -> Iterator[Passage]:
    """A question with its options, of which the `given` one is marked."""
    yield Passage("ask", asked.text, say("predict" if isinstance(asked, Predict) else "quiz"))
    for number, option in enumerate(asked.options, 1):
        yield Passage("chosen" if given == str(number) else "option", option.text, str(number))
    if asked.options:
        yield Passage("chosen" if given == NO_IDEA else "option", say("no-idea"), "0")
    elif given is not None:
        yield Passage("chosen", _answer(asked, given, say), say("your-bet"))


def _answer(asked: Predict | Quiz, answer: str, say: Phrases) -> str:
    return say("no-idea") if answer == NO_IDEA else option_of(asked, answer).text


def verdict(bet: Bet, say: Phrases, near: str = "") -> Iterator[Passage]:
    """The question, whether the bet was right, and only then the explanations. A skipped one is not wrong.

    `near` stands for an answer that is close, where that is not known yet.
    """
    asked = bet.asked
    right = [option_of(bet.asked, answer) for answer in bet.truths]
    label = say(f"{'predict' if isinstance(asked, Predict) else 'quiz'}-{'right' if bet.is_right else 'truth'}")
    yield Passage("muted", asked.text)
    if not bet.is_right and bet.given != NO_IDEA:
        wrong = option_of(asked, bet.given)
        yield Passage("bad", wrong.text, say("wrong"))
        if wrong.why:
            yield Passage("plain", wrong.why)
    truth = " / ".join(option.text for option in right) or say("none")
    if near or bet.is_close:
        truth = say("close-answer", near or bet.given, truth)
        label = say("close")
    yield Passage("good" if bet.is_right else "plain", truth, label)
    yield from (Passage("plain", why) for why in (*(option.why for option in right), asked.why) if why)


# ---------------------------------------------------------------- goals


def _goal(player: LessonPlayer, keys: Mapping[str, str]) -> Iterator[Passage]:
    goal = player.goal
    say = player.say
    scene = player.scene
    if goal is None:
        return
    yield Passage("good", goal.text, say("done")) if scene.is_reached else Passage("ask", goal.text, say("your-turn"))
    if player.was_reached and not scene.commands:
        yield Passage("good", "", say("reached-before"))
    if player.is_stuck and (reason := why_lost(goal, scene, say)):
        yield Passage("bad", say("start-again", reason), say("lost"))  # Ticks would only suggest that it is close.
        if has_free_hint(player.lesson, goal) and not player.hides_commands:
            yield from needed(player.as_typed(goal), say, keys)
        yield from _hints(goal, player)
        return
    if player.hides_commands and not scene.commands:  # Later, the reason for a miss needs its row.
        yield Passage("muted", say("free-hint"))
    elif player.is_stuck and not player.hides_commands:
        yield from needed(player.as_typed(goal), say, keys)
    if player.has_manual_time:
        yield Passage("muted", say("manual-time"))
    yield from checklist(goal, player)
    if player.is_shown:
        yield from (Passage("muted", say("solution")), solution(player.as_typed(goal)))
    if scene.is_reached:
        # A hunt's own words replace the checker's, which may name the missing rule.
        unworded = (need.condition for need in goal.needs if not (need.text and scene.setup.bug))
        for check in _broken_in(unworded, player):
            yield from _check(check, player)
        yield from _own_solution(goal, player)
    elif not player.is_shown:
        yield from _standing(goal, player) if goal.exercise is None else _trial(goal, goal.exercise.file, player)
        yield from _hints(goal, player)


def _own_solution(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    """The next captions stand over the cluster that the lesson's solution leaves, which may surprise the reader."""
    later = player.lesson.pages[player.number + 1 :]
    if later and later[0].setup is None and not player.is_shown:
        lines = code(player.as_typed(goal).solution).splitlines()
        yield Passage("muted", player.say("own-solution", ", ".join(f"`{line}`" for line in lines)))


def _hints(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    for number, hint in enumerate(goal.hints[: player.hints], 1):
        yield Passage("plain", hint, player.say("hint", number, len(goal.hints)))


def checklist(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    """Every condition of a goal, ticked while it holds. Those of a goal that was reached stay ticked."""
    say = player.say
    scene = player.scene
    is_untried = goal.exercise is not None and (scene.code is None or player.stage is Stage.RUNNING)
    for text, needs in demands(goal, say).items():
        holds = not is_untried and all(map(scene.fulfils, needs))
        has_number = is_about_a_number(needs[0]) and not is_untried and (holds or not scene.is_reached)
        number = number_of(needs[0], scene) if has_number else ""
        tone: Tone = "met" if holds or scene.is_reached else "unmet"
        down = out_of_sight(needs[0].condition, scene) if tone == "unmet" else ""
        words = say("now", text, number) if number else say("unseen", text, down) if down else text
        yield Passage(tone, words, say(tone))


def needed(goal: Goal, say: Phrases, keys: Mapping[str, str] = NO_KEYS) -> Iterator[Passage]:
    """The commands that reach a goal, with their keys. Code needs none."""
    forms = forms_in(goal.solution) if goal.exercise is None else ()
    # `kill` and `restart` share a key, which is named once.
    form_of_key = {keys[form]: form for form in forms if form in keys}
    named = {form: key for key, form in form_of_key.items()}
    if listed := [_with_key(form, named, say) for form in forms]:
        yield Passage("muted", say("needed", ", ".join(listed)))


def _with_key(form: str, keys: Mapping[str, str], say: Phrases) -> str:
    """The key for a command about one node acts on the selected one, which need not be the one that the text means."""
    if form not in keys:
        return f"`{form}`"
    return say("with-node-key" if form.count("NODE") == 1 else "with-key", f"`{form}`", keys[form])


def solution(goal: Goal) -> Passage:
    """The lesson's own commands, or its own class."""
    if goal.exercise is None:
        return Passage("code", code(goal.solution))
    return Passage("prose", f"```python\n{goal.exercise.reference}```")


def _trial(goal: Goal, file: str, player: LessonPlayer) -> Iterator[Passage]:
    """What the reader's code has to stand, and how its last try has failed."""
    yield from (Passage("muted", player.say("trial", file)), Passage("code", code(goal.solution)))
    if player.scene.code is not None and player.stage is Stage.CODING:
        failing = _broken_in((need.condition for need in goal.needs), player)
        yield from _check(failing[0], player) if failing else _standing(goal, player)


def _standing(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    say = player.say
    scene = player.scene
    yield from (Passage("bad", say("step-fails", one.text, one.detail)) for one in scene.failures if one.line == TYPED)
    has_tried = player.stage is Stage.TRYING and scene.commands and not player.is_reacting
    if has_tried and (sentence := why_not_yet(goal, scene, say)):
        yield Passage("plain", sentence, say("not-yet"))
    yield from rules(goal, say, faults_in(scene.commands))


def rules(goal: Goal, say: Phrases, used: int = 0) -> Iterator[Passage]:
    """The budget of a goal and what it forbids."""
    if goal.faults is not None:
        yield Passage("muted", say("budget", used, goal.faults))
    if goal.forbidden == ("disk",):
        yield Passage("muted", say("without-disk"))
    elif goal.forbidden:
        yield Passage("muted", say("without", ", ".join(goal.forbidden)))


def free_play(player: LessonPlayer, sentences: Iterable[str]) -> Iterator[Passage]:
    """The caption outside the script: these sentences on the cluster, and the way back."""
    if player.goal is not None and player.scene.is_reached:
        yield Passage("good", player.goal.text, player.say("done"))
    yield from (Passage("plain", sentence) for sentence in sentences)
    yield Passage("muted", player.say("free-play"))


def ending(player: LessonPlayer) -> Iterator[Passage]:
    """The score, and the bugs that were planted."""
    say = player.say
    score = player.attempt.score(player.lesson)
    yield Passage("good", say("points", score.points, score.most), say("finished"))
    answered = sum(mark.is_answered for mark in player.attempt.marks.values())
    if answered:
        yield Passage("plain", say("score-questions", score.right, answered))
    if answered < score.questions:
        yield Passage("plain", say("score-skipped", score.questions - answered))
    yield Passage("plain", say("score-goals", score.reached, score.goals))
    yield Passage("plain", say("score-help", score.hints, score.shown))
    for bug in dict.fromkeys(page.setup.bug for page in player.lesson.pages if page.setup and page.setup.bug):
        yield GAP
        yield from in_english(Passage("plain", planted_bug(bug).mutation.forgets, say("bug")), player)
        if not IN_BROWSER:
            yield Passage("code", f"playground museum show {bug}")


# ---------------------------------------------------------------- what a page shows of the cluster


def readings(player: LessonPlayer) -> Iterator[Passage]:
    """The values, operations and checks on the page. A failing check that a bet was about is among them."""
    focus = player.page.focus
    scene = player.scene
    if focus.moment is not None and player.stage is not Stage.RUNNING and not player.is_explaining:
        yield Passage("muted", player.say("moment", duration(moment_of(player))))
    for gauge in focus.gauges:
        value = scene.value(gauge.term)
        yield Passage("value", "-" if value is None else rounded(value), f"{gauge.text}:")
    if focus.operations is not None:
        run = second_run(scene.session)
        operations = run.histories[focus.service] if focus.service else run.operations
        chosen = [operation for operation in operations if focus.operations in ("", str(operation.key))]
        yield Passage("drawing", _bars(chosen)) if chosen else Passage("muted", player.say("no-operations"))
    conditions = (option.condition for bet in player.decided for option in bet.asked.options)
    for check in dict.fromkeys((*focus.checks, *_broken_in(conditions, player))):
        yield from _check(check, player)


def moment_of(player: LessonPlayer) -> int:
    """The instant that the page shows, microseconds."""
    moment = player.page.focus.moment
    now = player.scene.now
    return now if moment is None else max(0, now + moment) if moment < 0 else min(now, moment)


def diagram_of(player: LessonPlayer) -> Diagram:
    """The last run in space and time, or everything since the page's `moment`."""
    scene = player.scene
    focus = player.page.focus
    since = scene.began if focus.moment is None else moment_of(player)
    return Diagram(Graph.of(scene.session.recording()), since, max(scene.now, since + 1), focus.service)


def _broken_in(conditions: Iterable[Condition | None], player: LessonPlayer) -> list[str]:
    calls = dict.fromkeys(call for condition in conditions if condition is not None for call in calls_in(condition))
    failing = (call for call in calls if call.function == "broken" and player.scene.holds(call))
    return [str(player.scene.value(call.arguments[0])) for call in failing]


def _check(name: str, player: LessonPlayer) -> Iterator[Passage]:
    session = player.scene.session
    result = _results(session, session.world.now, len(session.interventions))[name]
    if not result.violations:
        yield Passage("plain", player.say(f"check-{result.verdict}", name))
        return
    first = result.violations[0]
    text = replace(first, at=None).in_words + ("" if first.at is None else f" (found at {first.at / 1e6:.3f} s)")
    yield from in_english(Passage("bad", text, player.say("check-fail", name)), player)
    if operations := [operation for operation in first.evidence if isinstance(operation, Operation)]:
        yield Passage("drawing", _bars(operations))


@lru_cache(maxsize=1)
def _results(session: Session, now: int, commands: int) -> dict[str, CheckResult]:
    """Checking is costly, and a page is drawn many times in one state. The numbers tell the states apart."""
    return {result.name: result for result in second_run(session).checks()}


def _bars(operations: Sequence[Operation]) -> str:
    """The last operations as bars in the order of time, narrow enough for the lesson's column."""
    spans = [
        (operation.invoked_at or 0, None if operation.outcome == "info" else operation.ended_at, operation)
        for operation in operations
    ]
    spans = sorted(spans, key=lambda span: span[0])[-MOST_OPERATIONS:]
    instants = sorted({at for began, ended, _ in spans for at in (began, ended) if at is not None})
    scale = max(1, 2 * MOST_OPERATIONS // len(instants))
    width = scale * (len(instants) - 1) + 2
    lines = []
    for began, ended, operation in spans:
        left = scale * instants.index(began)
        right = width - 1 if ended is None else scale * instants.index(ended)
        bar = f"{' ' * left}├{'─' * (right - left - 1)}{'┄' if ended is None else '┤'}"
        verb, _, rest = words(operation).partition(" ")
        lines.append(
            f"{bar:{width}} {str(operation.process).partition('/')[0]} {brief(f'{verb} {operation.key} {rest}')}"
        )
    return "\n".join(lines)

"""Builds what the reader of a lesson sees at one moment, as plain data.

`sheet_of` turns a `LessonPlayer`'s state into a `Sheet` of `Passage` paragraphs, which the dashboard, the plain-text
dialogue and the web pages then draw. The other public functions build single sections of it.

A page may have a *run* (commands that the lesson executes), a question, or a *goal* that the reader must reach. A *bet*
is the reader's answer to a question, and a *need* is one condition of a goal. An *exercise* is a goal that is reached
by submitting code. The *scene* is the lesson's cluster, and a page's `focus` selects what is shown of it. The *free
hint* reveals which commands a goal needs, and costs no points.

`say(id, *values)` returns a phrase of the interface in the lesson's language, so the string that is passed to it is an
ID and not the text. Nothing here advances the lesson.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.checks import CheckResult, Operation
from playground.cluster import Session
from playground.debugger.why import Diagram, Graph
from playground.io import IN_BROWSER, duration
from playground.meters import second_run
from playground.model import Ask, Condition, Group, Let, Spec, Step, Wait, commands_in
from playground.narration import step_captions
from playground.scripts.conditions import calls_in, named
from playground.system_api import planted_bug
from playground.teaching.lessons.catalogue import Phrases, translated_captions
from playground.teaching.lessons.compared_lanes import lanes_drawing
from playground.teaching.lessons.free_hint import has_free_hint
from playground.teaching.lessons.lesson import ENGLISH, Demonstration, Goal, Need, Predict, Quiz
from playground.teaching.lessons.operation_bars import draw_bars
from playground.teaching.lessons.passage import Passage, Tone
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

NO_KEYS: Mapping[str, str] = {}
"""The default for `keys`, where commands have no keyboard shortcuts."""

GAP = Passage("gap")
"""The vertical space between two groups of passages."""


class Sheet(NamedTuple):
    """A page as the reader sees it. `body` is the text to read; `task` is what runs, is asked, or is left to do."""

    body: tuple[Passage, ...]
    task: tuple[Passage, ...]


def sheet_of(player: LessonPlayer, in_words: bool = False, keys: Mapping[str, str] = NO_KEYS) -> Sheet:
    """Return the current page, or the score after the last page.

    With `in_words`, the page's run is described in sentences instead of commands. `keys` maps the general form of a
    command, such as `kill NODES`, to its keyboard shortcut.
    """
    verdicts = [verdict(bet, player.say) for bet in player.decided]
    if player.stage is Stage.OVER:
        return Sheet(_join_groups(*verdicts, player.page.responses, ending(player)), ())

    has_notice = bool(player.lesson.notice) and player.number == 0
    notice = [Passage("muted", player.lesson.notice)] if has_notice else []
    text = [Passage("prose", player.page.text)] if player.page.text else []
    results = (*player.page.responses, *player.page.earlier_results)
    body = _join_groups(notice, *verdicts, results, text, *player.page.captions, readings(player))
    task = _join_groups(what_runs(player, in_words), task_of(player, keys))
    if not body and not task:
        body = (Passage("muted", player.say("look")),)
    return Sheet(body, task)


def task_of(player: LessonPlayer, keys: Mapping[str, str] = NO_KEYS) -> tuple[Passage, ...]:
    """Return the page's question, the bets that its run will decide, or its goal."""
    return _join_groups(*_question_groups(player), _describe_goal(player, keys))


def _join_groups(*groups: Iterable[Passage]) -> tuple[Passage, ...]:
    """Concatenate groups of passages, with a gap between those that are not empty."""
    passages: list[Passage] = []
    for group in map(list, groups):
        if passages and group:
            passages.append(GAP)
        passages += group
    return tuple(passages)


def in_english(passage: Passage, player: LessonPlayer) -> tuple[Passage, ...]:
    """Lay out a passage whose label is translated, but whose text exists only in English.

    In a translated lesson, the result is two passages: the label, and then the text.
    """
    if player.lesson.language == ENGLISH:
        return (passage,)
    label_only = passage._replace(text="")
    text_only = passage._replace(label="")
    return label_only, text_only


def steps_of(run: Demonstration, spec: Spec, language: str, names: dict[str, Group] | None = None) -> list[Passage]:
    """Describe a run in sentences. `names` holds the names that the lesson has given to nodes so far.

    If any sentence has no translation, the run is shown as commands instead, because a partial list would mislead.
    """
    steps = [line.step for line in run.lines]
    redefined = [step.name for step in steps if isinstance(step, Let)]
    nodes = {name: group for name, group in named(names or {}).items() if name not in redefined}
    services = [service.name for service in spec.services]

    texts = []
    for caption in step_captions(steps, services, nodes):
        # A caption is the sentence for one step. It `acts` unless the step only waits.
        if caption.acts or _is_fault_duration(steps, caption.place):
            texts.append(caption.text)

    if language != ENGLISH:
        translations = translated_captions(language)
        if not all(text in translations for text in texts):
            return [Passage("code", preview(run))]
        texts = [translations[text] for text in texts]
    return [Passage("step", text, label="-") for text in texts]


def _is_fault_duration(steps: Sequence[Step], index: int) -> bool:
    """Return whether a step waits between two changes to the cluster. Such a wait is the duration of a fault."""
    if not isinstance(steps[index], Wait) or not 0 < index < len(steps) - 1:
        return False
    return _changes_cluster(steps[index - 1]) and _changes_cluster(steps[index + 1])


def _changes_cluster(step: Step) -> bool:
    """Return whether a step has any command other than a client request."""
    return any(not isinstance(command, Ask) for command in commands_in(step))


# ---------------------------------------------------------------- questions


def what_runs(player: LessonPlayer, in_words: bool) -> list[Passage]:
    """Return a heading and the page's run, or the later run that answers its question.

    With `in_words`, the run is described in sentences. The result is then empty for a run that only waits.
    """
    lesson = player.lesson
    scene = player.scene
    has_run = isinstance(player.page.task, Demonstration) or isinstance(player.page.question, Predict)
    if not has_run:
        return []
    if in_words and "steps" in lesson.hidden_on(player.number):
        return []

    _, run = lesson.next_run(player.number)
    if in_words:
        steps = steps_of(run, scene.session.spec, lesson.language, scene.names)
    else:
        steps = [Passage("code", preview(run))]
    if not steps:
        return []

    heading = "running" if player.stage is Stage.RUNNING else "runs-next"
    return [Passage("muted", player.say(heading)), *steps]


def _question_groups(player: LessonPlayer) -> Iterator[Iterable[Passage]]:
    """Yield one group of passages for the open question, or one for each bet that this page's run will decide."""
    say = player.say
    if player.asked is not None:
        yield question(player.asked, say, player.bets.get(player.number))
        return
    for page, asked in player.lesson.answered_by(player.number).items():
        answer = _format_answer(asked, player.bets.get(page, NO_IDEA), say)
        yield Passage("ask", asked.text), Passage("chosen", answer, say("your-bet"))


def question(asked: Predict | Quiz, say: Phrases, given: str | None = None) -> Iterator[Passage]:
    """Yield a question and its options. `given` is the reader's current answer, which is marked as chosen."""
    kind = "predict" if isinstance(asked, Predict) else "quiz"
    yield Passage("ask", asked.text, say(kind))
    for number, option in enumerate(asked.options, 1):
        yield Passage("chosen" if given == str(number) else "option", option.text, str(number))

    if asked.options:
        yield Passage("chosen" if given == NO_IDEA else "option", say("no-idea"), label="0")
    elif given is not None:
        yield Passage("chosen", _format_answer(asked, given, say), say("your-bet"))


def _format_answer(asked: Predict | Quiz, answer: str, say: Phrases) -> str:
    """Return the text to display for an answer."""
    return say("no-idea") if answer == NO_IDEA else option_of(asked, answer).text


def verdict(bet: Bet, say: Phrases, near: str = "") -> Iterator[Passage]:
    """Yield a decided question, whether the bet was right, and then the explanations.

    A skipped question is not shown as wrong. With `near`, the bet is shown as close to the truth, and that text stands
    for the reader's answer. The web pages need this, because they are generated before the reader answers.
    """
    asked = bet.asked
    yield Passage("muted", asked.text)
    if not bet.is_right and bet.given != NO_IDEA:
        chosen = option_of(asked, bet.given)
        yield Passage("bad", chosen.text, say("wrong"))
        if chosen.why:
            yield Passage("plain", chosen.why)

    right_options = [option_of(asked, answer) for answer in bet.truths]
    truth = " / ".join(option.text for option in right_options) or say("none")
    if near or bet.is_close:
        truth = say("close-answer", near or bet.given, truth)
        label = say("close")
    else:
        kind = "predict" if isinstance(asked, Predict) else "quiz"
        outcome = "right" if bet.is_right else "truth"
        label = say(f"{kind}-{outcome}")
    yield Passage("good" if bet.is_right else "plain", truth, label)

    for option in right_options:
        if option.why:
            yield Passage("plain", option.why)
    if asked.why:
        yield Passage("plain", asked.why)


# ---------------------------------------------------------------- goals


def _describe_goal(player: LessonPlayer, keys: Mapping[str, str]) -> Iterator[Passage]:
    """Yield the page's goal and the reader's progress towards it; nothing if the page has no goal."""
    goal = player.goal
    say = player.say
    scene = player.scene
    if goal is None:
        return

    if scene.is_reached:
        yield Passage("good", goal.text, say("done"))
    else:
        yield Passage("ask", goal.text, say("your-turn"))
    if player.was_reached and not scene.commands:
        yield Passage("good", "", say("reached-before"))

    if player.has_open_goal and (reason := why_lost(goal, scene, say)):
        yield from _describe_lost_goal(goal, reason, player, keys)
        return

    yield from _describe_instructions(goal, player, keys)
    yield from checklist(goal, player)
    if player.is_shown:
        yield Passage("muted", say("solution"))
        yield solution(player.as_typed(goal))

    if scene.is_reached:
        yield from _describe_broken_checks(goal, player)
        yield from _describe_continuation(goal, player)
    elif not player.is_shown:
        if goal.exercise is None:
            yield from _describe_progress(goal, player)
        else:
            yield from _describe_exercise(goal, goal.exercise.file, player)
        yield from _describe_hints(goal, player)


def _describe_lost_goal(goal: Goal, reason: str, player: LessonPlayer, keys: Mapping[str, str]) -> Iterator[Passage]:
    """Yield the `reason` why a goal can no longer be reached, and the hints that the reader has taken.

    The checklist is omitted, because its ticks would suggest that the goal is still close.
    """
    say = player.say
    yield Passage("bad", say("start-again", reason), say("lost"))
    if has_free_hint(player.lesson, goal) and not player.hides_commands:
        yield from needed(player.as_typed(goal), say, keys)
    yield from _describe_hints(goal, player)


def _describe_instructions(goal: Goal, player: LessonPlayer, keys: Mapping[str, str]) -> Iterator[Passage]:
    """Yield how to work on a goal: its commands or the offer of the free hint, and whether time is manual."""
    if player.hides_commands:
        if not player.scene.commands:  # After the first command, the row is needed for a failed attempt.
            yield Passage("muted", player.say("free-hint"))
    elif player.has_open_goal:
        yield from needed(player.as_typed(goal), player.say, keys)
    if player.has_manual_time:
        yield Passage("muted", player.say("manual-time"))


def _describe_broken_checks(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    """Yield the results of the checks that the goal asked the reader to break."""
    # In a bug hunt, the reader must expose a planted bug. The checker's text might give it away, so it is omitted
    # where a need has its own.
    is_bug_hunt = bool(player.scene.setup.bug)
    conditions = (need.condition for need in goal.needs if not (is_bug_hunt and need.text))
    for name in _failing_checks(conditions, player):
        yield from _describe_check(name, player)


def _describe_continuation(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    """Yield a notice that the next page continues from the lesson's solution, not from the reader's."""
    later_pages = player.lesson.pages[player.number + 1 :]
    keeps_cluster = bool(later_pages) and later_pages[0].setup is None
    if keeps_cluster and not player.is_shown:
        lines = code(player.as_typed(goal).solution).splitlines()
        commands = ", ".join(f"`{line}`" for line in lines)
        yield Passage("muted", player.say("own-solution", commands))


def _describe_hints(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    """Yield the hints that the reader has taken."""
    for number, hint in enumerate(goal.hints[: player.hints], 1):
        yield Passage("plain", hint, player.say("hint", number, len(goal.hints)))


def checklist(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    """Yield each condition of a goal, ticked while it holds. Once the goal is reached, all stay ticked."""
    is_untested = goal.exercise is not None and (player.scene.code is None or player.stage is Stage.RUNNING)
    for text, needs in demands(goal, player.say).items():
        yield _checklist_item(text, needs, player, is_untested)


def _checklist_item(text: str, needs: list[Need], player: LessonPlayer, is_untested: bool) -> Passage:
    """Return one line of the checklist. `is_untested` means that no submitted code has finished its run yet."""
    say = player.say
    scene = player.scene
    first_need = needs[0]
    holds = not is_untested and all(map(scene.fulfils, needs))
    tone: Tone = "met" if holds or scene.is_reached else "unmet"

    # Beside a tick that is only kept from earlier, the current value would contradict the tick.
    is_stale_tick = scene.is_reached and not holds
    has_number = is_about_a_number(first_need) and not is_untested and not is_stale_tick
    number = number_of(first_need, scene) if has_number else ""
    # A condition on a node that is down cannot be evaluated, so the item names that node.
    down_node = out_of_sight(first_need.condition, scene) if tone == "unmet" else ""

    if number:
        text = say("now", text, number)
    elif down_node:
        text = say("unseen", text, down_node)
    return Passage(tone, text, say(tone))


def needed(goal: Goal, say: Phrases, keys: Mapping[str, str] = NO_KEYS) -> Iterator[Passage]:
    """Yield the list of commands that can reach a goal, with their keyboard shortcuts. An exercise has none."""
    forms = forms_in(goal.solution) if goal.exercise is None else ()
    if not forms:
        return

    # `kill` and `restart` share a key. Inverting the mapping twice leaves each key on only its last command.
    form_by_key = {keys[form]: form for form in forms if form in keys}
    key_by_form = {form: key for key, form in form_by_key.items()}
    commands = ", ".join(_format_command(form, key_by_form, say) for form in forms)
    yield Passage("muted", say("needed", commands))


def _format_command(form: str, keys: Mapping[str, str], say: Phrases) -> str:
    """Format the general form of a command, with its keyboard shortcut if it has one."""
    if form not in keys:
        return f"`{form}`"
    # The key for a command about one node acts on the selected node, which need not be the one that the text means.
    phrase = "with-node-key" if form.count("NODE") == 1 else "with-key"
    return say(phrase, f"`{form}`", keys[form])


def solution(goal: Goal) -> Passage:
    """Return the goal's solution: the lesson's commands, or the reference code of an exercise."""
    if goal.exercise is None:
        return Passage("code", code(goal.solution))
    return Passage("prose", f"```python\n{goal.exercise.reference}```")


def _describe_exercise(goal: Goal, file: str, player: LessonPlayer) -> Iterator[Passage]:
    """Yield the run that the reader's code must survive, and why the last submission failed."""
    yield Passage("muted", player.say("trial", file))
    yield Passage("code", code(goal.solution))
    if player.scene.code is None or player.stage is not Stage.CODING:
        return

    failing = _failing_checks((need.condition for need in goal.needs), player)
    if failing:
        yield from _describe_check(failing[0], player)
    else:
        yield from _describe_progress(goal, player)


def _describe_progress(goal: Goal, player: LessonPlayer) -> Iterator[Passage]:
    """Yield the reader's failed steps, why the goal is not reached yet, and the goal's rules."""
    say = player.say
    scene = player.scene
    for failure in scene.failures:
        if failure.line == TYPED:  # The reader's own step, and not a line of the lesson.
            yield Passage("bad", say("step-fails", failure.text, failure.detail))

    has_tried = player.stage is Stage.TRYING and scene.commands and not player.is_reacting
    if has_tried and (sentence := why_not_yet(goal, scene, say)):
        yield Passage("plain", sentence, say("not-yet"))
    yield from rules(goal, say, faults_in(scene.commands))


def rules(goal: Goal, say: Phrases, used: int = 0) -> Iterator[Passage]:
    """Yield a goal's fault budget, of which `used` is spent, and the commands that it forbids."""
    if goal.faults is not None:
        yield Passage("muted", say("budget", used, goal.faults))
    if goal.forbidden == ("disk",):
        yield Passage("muted", say("without-disk"))
    elif goal.forbidden:
        yield Passage("muted", say("without", ", ".join(goal.forbidden)))


def free_play(player: LessonPlayer, sentences: Iterable[str]) -> Iterator[Passage]:
    """Yield the caption for experiments outside the lesson's script: `sentences`, and how to return to the lesson."""
    if player.goal is not None and player.scene.is_reached:
        yield Passage("good", player.goal.text, player.say("done"))
    yield from (Passage("plain", sentence) for sentence in sentences)
    yield Passage("muted", player.say("free-play"))


def _walkthrough_ending(verdict: Passage, player: LessonPlayer) -> Iterator[Passage]:
    """Yield the results of the last steps, the verdict, the reader's score and the summary of the run."""
    yield from player.page.earlier_results
    yield verdict
    if answered := sum(mark.is_answered for mark in player.attempt.marks.values()):
        right = player.attempt.score(player.lesson).right
        yield Passage("plain", player.say("score-questions", right, answered))
    yield from chain.from_iterable(player.page.captions)


def ending(player: LessonPlayer) -> Iterator[Passage]:
    """Yield the final score, and the bugs that the lesson had planted. A walkthrough has its verdict instead."""
    if player.lesson.verdict is not None:
        yield from _walkthrough_ending(player.lesson.verdict, player)
        return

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

    bugs = dict.fromkeys(page.setup.bug for page in player.lesson.pages if page.setup and page.setup.bug)
    for bug in bugs:
        description = planted_bug(bug).mutation.forgets
        yield GAP
        yield from in_english(Passage("plain", description, say("bug")), player)
        if not IN_BROWSER:
            yield Passage("code", f"playground museum show {bug}")


# ---------------------------------------------------------------- values, operations and checks


def readings(player: LessonPlayer) -> Iterator[Passage]:
    """Yield the values, operations and checks that the page shows, and any failing check that a bet was about."""
    focus = player.page.focus
    if not player.is_running:
        yield from player.page.results
    if focus.moment is not None and player.stage is not Stage.RUNNING and not player.is_explaining:
        yield Passage("muted", player.say("moment", duration(moment_of(player))))
    for gauge in focus.gauges:
        value = player.scene.value(gauge.term)
        text = "-" if value is None else rounded(value)
        yield Passage("value", text, f"{gauge.text}:")
    if focus.operations is not None:
        yield _draw_history(player, focus.operations)
    if focus.lanes and (drawing := lanes_drawing(player.lesson, player.number)):
        yield Passage("drawing", drawing)

    options = chain.from_iterable(bet.asked.options for bet in player.decided)
    failing = _failing_checks((option.condition for option in options), player)
    for name in dict.fromkeys((*focus.checks, *failing)):
        yield from _describe_check(name, player)


def _draw_history(player: LessonPlayer, key: str) -> Passage:
    """Draw the latest client operations on `key`, or on all keys if it is empty."""
    run = second_run(player.scene.session)  # A replay of the session that records the clients' operations.
    service = player.page.focus.service
    history = run.histories[service] if service else run.operations
    operations = [operation for operation in history if key in ("", str(operation.key))]
    if not operations:
        return Passage("muted", player.say("no-operations"))
    return Passage("drawing", draw_bars(operations))


def moment_of(player: LessonPlayer) -> int:
    """Return the virtual time that the page shows (us). A negative `moment` counts back from the present."""
    moment = player.page.focus.moment
    now = player.scene.now
    if moment is None:
        return now
    if moment < 0:
        return max(0, now + moment)
    return min(now, moment)


def diagram_of(player: LessonPlayer) -> Diagram:
    """Return the space-time diagram of the last run, or of everything since the page's `moment`."""
    scene = player.scene
    focus = player.page.focus
    since = scene.began if focus.moment is None else moment_of(player)
    until = max(scene.now, since + 1)  # The interval is never empty.
    return Diagram(Graph.of(scene.session.recording()), since, until, focus.service)


def _failing_checks(conditions: Iterable[Condition | None], player: LessonPlayer) -> list[str]:
    """Return the names of the checks that these conditions test with `broken(...)`, and that are failing now."""
    all_calls = chain.from_iterable(calls_in(condition) for condition in conditions if condition is not None)
    calls = dict.fromkeys(all_calls)
    failing = (call for call in calls if call.function == "broken" and player.scene.holds(call))
    return [str(player.scene.value(call.arguments[0])) for call in failing]


def _describe_check(name: str, player: LessonPlayer) -> Iterator[Passage]:
    """Yield a check's verdict, or its first violation with a drawing of the operations involved."""
    session = player.scene.session
    result = _run_checks(session, now=session.world.now, command_count=len(session.interventions))[name]
    if not result.violations:
        yield Passage("plain", player.say(f"check-{result.verdict}", name))
        return

    violation = result.violations[0]
    text = replace(violation, at=None).in_words  # Without its time, which is appended in this page's format.
    if violation.at is not None:
        text += f" (found at {violation.at / SECOND:.3f} s)"
    yield from in_english(Passage("bad", text, player.say("check-fail", name)), player)

    operations = [item for item in violation.evidence if isinstance(item, Operation)]
    if operations:
        yield Passage("drawing", draw_bars(operations))


@lru_cache(maxsize=1)
def _run_checks(session: Session, now: int, command_count: int) -> dict[str, CheckResult]:
    """Run all checks, and return their results by name.

    Checking is costly, and a page is drawn many times in one state. `now` and `command_count` serve only as cache keys.
    """
    return {result.name: result for result in second_run(session).checks()}

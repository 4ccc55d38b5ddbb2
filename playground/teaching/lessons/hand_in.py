"""Reads a text file of commands and answers, and finds the edition of a lesson for which it was written.

Unlike a record, such a file does not name its edition, so its form decides. Nothing is played here: if the score
decided, a wrong answer would earn a point wherever some edition has its options in another order.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from difflib import get_close_matches
from typing import NamedTuple

from algorithms.machine import counted
from playground.io import BadInput
from playground.language import Names, parse_step, write_command
from playground.migrations import migrate_step
from playground.model import Step, commands_in, requests_in
from playground.scripts.files import names_after, names_at_end
from playground.teaching.lessons.blocks import Written
from playground.teaching.lessons.hand_in_text import without_formatting
from playground.teaching.lessons.lesson import Goal, Lesson, Page
from playground.teaching.lessons.prediction import answer_in
from playground.teaching.lessons.vocabulary import SERVICE

HEADING = re.compile(r"([a-z]+)\s*(\d{1,4})(?:\s*[:\uff1a)]|\.(?!\d)|(?!\S))\s*(.*)", re.IGNORECASE)
KEYWORDS = ("goal", "answer")
SIMILAR = 0.75
"""The minimum similarity of a misspelled keyword. It allows one wrong letter in `goal`."""
MOST_ERRORS = 50
"""Diagnosing a syntax error is slow, and a file with more of them is some other document."""
COMMENT = re.compile(r"\s#.*")


class HandIn(NamedTuple):
    """The commands and the answers of a file, by page. Commands under no heading have the page None."""

    commands: dict[int | None, list[Written]]
    answers: dict[int, Written]
    errors: dict[int, str] = {}  # noqa: RUF012 (the reader passes its own)
    """The syntax error in each line that was ignored, by line number."""

    def commands_for(self, page: int) -> list[Written]:
        """The commands for the goal on this page. Those under no heading are for every goal that has none."""
        return self.commands.get(page, self.commands.get(None, []))


def read_hand_in(text: str, lesson: Lesson, where: str) -> HandIn:
    """Group the lines by page, and set aside those with a syntax error.

    Raises BadInput if the file was probably not written for this lesson: it has no valid lines, too many invalid ones,
    or the number of a goal or question that does not exist.
    """
    hand_in = HandIn({}, {}, {})
    goal_page = None
    awaiting_answer = None
    for number, written in enumerate(text.splitlines(), 1):
        line = migrate_step(written.strip())
        if not line or line.startswith("#"):
            continue
        if heading := _heading_in(line):
            page = _page_of(heading, lesson, f"{where}, line {number}")
            awaiting_answer = None
            if heading.keyword == "goal":
                goal_page = page
            else:
                hand_in.answers[page] = _answer(number, heading.rest)
                awaiting_answer = None if heading.rest else page
            continue

        error = _syntax_error(line, where, number)
        if not error:
            hand_in.commands.setdefault(goal_page, []).append(Written(number, line))
        elif awaiting_answer is not None:
            hand_in.answers[awaiting_answer] = _answer(number, line)
        else:
            hand_in.errors[number] = error
            if len(hand_in.errors) > MOST_ERRORS:
                raise BadInput(f"{where} has more than {MOST_ERRORS} invalid lines; start each comment with #")
            if goal_page is not None:
                hand_in.commands.setdefault(goal_page, [])  # The student did attempt this goal.
        awaiting_answer = None

    if hand_in.errors and not (hand_in.commands or hand_in.answers):
        raise BadInput(hand_in.errors[min(hand_in.errors)])
    return hand_in


class _Heading(NamedTuple):
    """A line such as `goal 1` or `answer 2 yes`."""

    keyword: str
    number: int
    rest: str


def _heading_in(line: str) -> _Heading | None:
    """Parse a heading, even a misspelled one: ignoring `gaol 2` would add its commands to the previous goal."""
    found = HEADING.fullmatch(line)
    if found is None:
        return None
    word = found[1].lower()
    keywords = get_close_matches(word, KEYWORDS, cutoff=SIMILAR)
    if not keywords or (word not in KEYWORDS and not _syntax_error(line)):
        return None
    return _Heading(keywords[0], int(found[2]), found[3])


def _page_of(heading: _Heading, lesson: Lesson, place: str) -> int:
    noun = "goal" if heading.keyword == "goal" else "question"
    pages = list(lesson.goals if heading.keyword == "goal" else lesson.questions)
    if not 1 <= heading.number <= len(pages):
        raise BadInput(f"{place}: unknown {noun} {heading.number}; the lesson has {counted(len(pages), noun)}")
    return pages[heading.number - 1]


def _answer(number: int, text: str) -> Written:
    return Written(number, without_formatting(COMMENT.sub("", text).strip()))


def _syntax_error(line: str, where: str = "", number: int = 1) -> str:
    """Return the reason why a line is not a valid step, or an empty string if it is one."""
    try:
        parse_step(line, where, number)
    except BadInput as error:
        return str(error)
    return ""


class _Misfit(NamedTuple):
    """The signs that a file was written for another edition. Each may also be a student's mistake."""

    has_gaps: bool
    """It leaves out a goal, or answers only some of the questions."""
    has_unknown_names: bool
    """A command needs a node or a service that the goal's cluster lacks."""
    has_other_commands: bool
    """For some goal, it uses none of the kinds of command that the page lists."""
    has_other_keys: bool
    """It has answers, and names only keys that the lesson does not. Without answers, too many editions would fit."""


def fitting(text: str, editions: Sequence[Lesson]) -> list[Lesson]:
    """The editions under which the file can be graded, the best fit first. `editions` begin with today's, and go back.

    An edition is left out if it is older than the best one and fits worse.
    """
    hand_ins = {}
    for age, edition in enumerate(editions):
        with suppress(BadInput):
            hand_ins[age] = read_hand_in(text, edition, edition.name)
    invalid_answers = {age: _count_invalid_answers(hand_in, editions[age]) for age, hand_in in hand_ins.items()}

    signs = {}
    for age, hand_in in hand_ins.items():
        if invalid_answers[age] == min(invalid_answers.values()):
            misfit = _misfit(hand_in, editions[age])
            # A student of today's edition may well reach a goal in an unforeseen way.
            is_todays = age == 0 and not (misfit.has_gaps or misfit.has_unknown_names or misfit.has_other_keys)
            signs[age] = 0 if is_todays else sum(misfit)
    if not signs:
        return []
    best = min(signs, key=signs.__getitem__)
    others = (age for age in signs if age < best or (age > best and signs[age] == signs[best]))
    return [editions[age] for age in (best, *others)]


def _count_invalid_answers(hand_in: HandIn, lesson: Lesson) -> int:
    return sum(answer_in(lesson.questions[page], answer.text) is None for page, answer in hand_in.answers.items())


def _misfit(hand_in: HandIn, lesson: Lesson) -> _Misfit:
    """Find the ways in which a hand-in differs from what the lesson asks for."""
    has_gaps = 0 < len(hand_in.answers) < len(lesson.questions)
    has_unknown_names = has_other_commands = False
    keys: set[object] = set()
    for page, goal in lesson.goals.items():
        lines = hand_in.commands_for(page)
        steps = _possible_steps(lines, lesson, page)
        if not lines:
            has_gaps |= bool(hand_in.commands) and page not in hand_in.commands
        elif _verbs(steps).isdisjoint(_verbs(line.step for line in goal.solution)):
            has_other_commands = True
        has_unknown_names |= len(steps) < len(lines)
        keys |= _keys(steps)
    has_other_keys = bool(hand_in.answers and keys) and keys.isdisjoint(_keys(_steps_of(lesson.pages)))
    return _Misfit(has_gaps, has_unknown_names, has_other_commands, has_other_keys)


def _possible_steps(lines: Iterable[Written], lesson: Lesson, page: int) -> list[Step]:
    """The steps in these lines that have a meaning in the cluster of this page."""
    names = _names_on(lesson, page)
    steps = []
    for line in lines:
        with suppress(BadInput):
            steps.append(parse_step(line.text, names=names))
            names = names_after(steps[-1], names, lesson.setup_of(page).spec)
    return steps


def _names_on(lesson: Lesson, page: int) -> Names:
    """The names in the cluster of this page, with those that the lesson's own steps have given by then."""
    earlier = _steps_of(lesson.pages[lesson.opening(page) : page])
    preparation = (line.step for line in lesson.pages[page].preparation)
    return names_at_end((*earlier, *preparation), lesson.setup_of(page).spec)


def _steps_of(pages: Iterable[Page]) -> Iterator[Step]:
    """What the lesson itself does on these pages."""
    for page in pages:
        yield from (line.step for line in page.preparation)
        if page.task is not None:
            lines = page.task.solution if isinstance(page.task, Goal) else page.task.lines
            yield from (line.step for line in lines)


def _keys(steps: Iterable[Step]) -> set[object]:
    return {key for step in steps for ask in requests_in(step) if (key := getattr(ask.request, "key", None))}


def _verbs(steps: Iterable[Step]) -> set[str]:
    return {SERVICE.sub("", write_command(command)).split()[0] for step in steps for command in commands_in(step)}

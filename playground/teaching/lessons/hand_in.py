"""Reads a text file of commands and answers, and finds the edition of a lesson for which it was written.

Unlike a record, such a file does not name its edition, so its form decides. Nothing is played here: if the score
decided, a wrong answer would earn a point wherever some edition has its options in another order.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from playground.io.errors import BadInput
from playground.runs.scenarios.chaos_script import names_after
from playground.session.language import Names, names_of, parse_step, write
from playground.session.language.steps import Step, commands_in, requests
from playground.teaching.lessons.blocks import Written
from playground.teaching.lessons.lesson import Goal, Lesson, Page
from playground.teaching.lessons.prediction import answer_in
from playground.teaching.lessons.vocabulary import SERVICE

HEADING = re.compile(r"(goal|answer)\s+(\d{1,4}):?(?:\s+(.*))?")


class HandIn(NamedTuple):
    """The commands and the answers of a file, by page. Commands under no heading have the page None."""

    commands: dict[int | None, list[Written]]
    answers: dict[int, Written]

    def commands_for(self, page: int) -> list[Written]:
        """The commands for the goal on this page. Those under no heading are for every goal that has none."""
        return self.commands.get(page, self.commands.get(None, []))


def read_hand_in(text: str, lesson: Lesson, where: str) -> HandIn:
    """Sort the lines by page. Raises BadInput if one names a goal or a question that the lesson lacks."""
    hand_in = HandIn({}, {})
    page = None
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        if found := HEADING.fullmatch(line):
            pages = list(lesson.goals if found[1] == "goal" else lesson.questions)
            if not 1 <= int(found[2]) <= len(pages):
                sentence = f"there is no {found[1]} {found[2]}; the lesson has {len(pages)}"
                raise BadInput(f"{where}, line {number}: {sentence}")
            if found[1] == "goal":
                page = pages[int(found[2]) - 1]
            else:
                hand_in.answers[pages[int(found[2]) - 1]] = Written(number, found[3] or "")
        elif line and not line.startswith("#"):
            hand_in.commands.setdefault(page, []).append(Written(number, line))
    return hand_in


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
    signs = {}
    for age, edition in enumerate(editions):
        if (misfit := _misfit(text, edition)) is not None:
            # A student of today's edition may well reach a goal in an unforeseen way.
            is_todays = age == 0 and not (misfit.has_gaps or misfit.has_unknown_names or misfit.has_other_keys)
            signs[age] = 0 if is_todays else sum(misfit)
    if not signs:
        return []
    best = min(signs, key=signs.__getitem__)
    others = (age for age in signs if age < best or (age > best and signs[age] == signs[best]))
    return [editions[age] for age in (best, *others)]


def _misfit(text: str, lesson: Lesson) -> _Misfit | None:
    """How the file differs from what the lesson asks for; None if the lesson lacks one of its tasks or options."""
    try:
        hand_in = read_hand_in(text, lesson, lesson.name)
    except BadInput:
        return None
    if any(answer_in(lesson.questions[page], each.text) is None for page, each in hand_in.answers.items()):
        return None
    has_gaps = 0 < len(hand_in.answers) < len(lesson.questions)
    has_unknown_names = has_other_commands = False
    keys: set[object] = set()
    for page, goal in lesson.goals.items():
        lines = hand_in.commands_for(page)
        steps = _possible_steps(lines, lesson, page)
        if not lines:
            has_gaps |= bool(hand_in.commands)
        elif _verbs(steps).isdisjoint(_verbs(each.step for each in goal.solution)):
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
    spec = lesson.setup_of(page).spec
    names = names_of(spec)
    earlier = _steps_of(lesson.pages[lesson.opening(page) : page])
    for step in (*earlier, *(line.step for line in lesson.pages[page].preparation)):
        names = names_after(step, names, spec)
    return names


def _steps_of(pages: Iterable[Page]) -> Iterator[Step]:
    """What the lesson itself does on these pages."""
    for page in pages:
        yield from (line.step for line in page.preparation)
        if page.task is not None:
            lines = page.task.solution if isinstance(page.task, Goal) else page.task.lines
            yield from (line.step for line in lines)


def _keys(steps: Iterable[Step]) -> set[object]:
    return {key for step in steps for ask in requests(step) if (key := getattr(ask.request, "key", None))}


def _verbs(steps: Iterable[Step]) -> set[str]:
    return {SERVICE.sub("", write(command)).split()[0] for step in steps for command in commands_in(step)}

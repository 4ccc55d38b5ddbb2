"""The commands that a lesson shows, and those that a solution uses before the course has introduced them.

A command, flag or selector is introduced when the reader sees it for free: in a code span of a page, a question or a
goal, or among a goal's `examples`. A run is told in sentences, and hints cost points, so neither counts.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache

from msgspec.structs import replace

from playground.runs.script import Line
from playground.session.language import COMMANDS, SELECTORS, STEPS, write_step
from playground.session.language.steps import Expect, ExpectFor, Show, Wait
from playground.teaching.lessons.catalogue import CODE
from playground.teaching.lessons.lesson import Demonstration, Goal, Lesson

QUOTED = re.compile(r'"(?:[^"\\]|\\.)*"')
OPTIONAL = re.compile(r"\[.*\]")
SERVICE = re.compile(r"^[\w-]+: ")
ARGUMENTS = re.compile(r"\([^)]*\)")
PREPOSITIONS = frozenset(("as", "at", "by", "for", "from", "in", "of", "on", "to", "within"))


def code(lines: tuple[Line, ...]) -> str:
    """Steps in the command language."""
    return "\n".join(write_step(line.step) for line in lines)


def preview(run: Demonstration) -> str:
    """What a run does, without what it expects: that would give the answer away."""
    steps = []
    for step in (line.step for line in run.lines if not isinstance(line.step, Expect | Show)):
        if isinstance(step, ExpectFor):
            step = Wait(step.duration)
        elif actions := getattr(step, "actions", ()):
            step = replace(step, actions=tuple(replace(each, refused=False) for each in actions))
        steps.append(write_step(step))
    return "\n".join(steps)


def vocabulary(line: str) -> list[str]:
    """The command of a line, such as `kill` or `disk wipe`, and its flags and selectors."""
    verb, *words = ARGUMENTS.sub("", SERVICE.sub("", QUOTED.sub("", line))).split() or [""]
    forms = (OPTIONAL.sub("", each.form) for each in (*COMMANDS, *STEPS) if each.verb == verb)
    keywords = {word for form in forms for word in re.split(r"[ |]", form)[1:] if word.islower()} - PREPOSITIONS
    command = " ".join([verb, *[word for word in words if word in keywords][:1]])
    if command == "wait until":  # The rest is a condition, which a reader can watch for instead.
        return [command]
    selectors = {each.verb for each in SELECTORS}
    return [command, *(word for word in words if word in selectors or re.fullmatch(r"--\w[\w-]*", word))]


@lru_cache(maxsize=4)
def _one_of_each(runs: str) -> tuple[str, ...]:
    found: list[str] = []
    known: set[str] = set()
    for line in reversed(runs.splitlines()):
        if not known.issuperset(words := vocabulary(line)):
            known.update(words)
            found.insert(0, line)
    return tuple(found)


def examples(lesson: Lesson, number: int) -> tuple[str, ...]:
    """The latest line with each command, flag and selector in the runs before this page.

    They are not chosen by the page's solution, because that would give it away.
    """
    runs = (page.task for page in lesson.pages[:number] if isinstance(page.task, Demonstration))
    return _one_of_each("\n".join(filter(None, map(preview, runs))))


def _introduced(lesson: Lesson, number: int) -> set[str]:
    page = lesson.pages[number]
    texts, lines = [page.text], []
    if page.question is not None:
        texts += [page.question.text, *(option.text for option in page.question.options)]
    if isinstance(page.task, Goal):
        lines = list(examples(lesson, number))
        texts += [page.task.text, *(need.text for need in page.task.needs)]
    lines += [span.strip("`") for text in texts for span in CODE.findall(" ".join(text.split()))]
    return {word for line in lines for word in vocabulary(line)}


def unintroduced(lesson: Lesson, earlier: Iterable[Lesson] = ()) -> Iterator[tuple[int, str]]:
    """The line and a sentence for each goal whose solution uses what neither this lesson nor an earlier one showed."""
    known = {word for each in earlier for number in range(len(each.pages)) for word in _introduced(each, number)}
    for number, page in enumerate(lesson.pages):
        known |= _introduced(lesson, number)
        if isinstance(goal := page.task, Goal) and goal.exercise is None:
            used = dict.fromkeys(word for line in code(goal.solution).splitlines() for word in vocabulary(line))
            if new := ", ".join(f"`{word}`" for word in used if word not in known):
                yield goal.solution[0].number, f"the solution uses {new}, which no page has introduced so far"

"""Finds what a solution uses before the course has introduced it.

A command, flag or selector is introduced when the reader sees it for free: in a run, or in a code span of a page, a
question or a goal. Hints cost points, so they do not count.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from playground.session.language import COMMANDS, SELECTORS, STEPS
from playground.teaching.lessons.catalogue import CODE
from playground.teaching.lessons.lesson import Demonstration, Goal, Lesson, Page
from playground.teaching.lessons.sheet import code, preview

QUOTED = re.compile(r'"(?:[^"\\]|\\.)*"')
OPTIONAL = re.compile(r"\[.*\]")
SERVICE = re.compile(r"^[\w-]+: ")
ARGUMENTS = re.compile(r"\([^)]*\)")
PREPOSITIONS = frozenset(("as", "at", "by", "for", "from", "in", "of", "on", "to", "within"))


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


def _introduced(page: Page) -> set[str]:
    texts, lines = [page.text], []
    if page.question is not None:
        texts += [page.question.text, *(option.text for option in page.question.options)]
    if isinstance(page.task, Demonstration):
        lines = preview(page.task).splitlines()
    elif isinstance(page.task, Goal):
        texts += [page.task.text, *(need.text for need in page.task.needs)]
    lines += [span.strip("`") for text in texts for span in CODE.findall(" ".join(text.split()))]
    return {word for line in lines for word in vocabulary(line)}


def unintroduced(lesson: Lesson, earlier: Iterable[Lesson] = ()) -> Iterator[tuple[int, str]]:
    """The line and a sentence for each goal whose solution uses what neither this lesson nor an earlier one showed."""
    known = {word for each in earlier for page in each.pages for word in _introduced(page)}
    for page in lesson.pages:
        known |= _introduced(page)
        if isinstance(goal := page.task, Goal) and goal.exercise is None:
            used = dict.fromkeys(word for line in code(goal.solution).splitlines() for word in vocabulary(line))
            if new := ", ".join(f"`{word}`" for word in used if word not in known):
                yield goal.solution[0].number, f"the solution uses {new}, which no page has introduced so far"

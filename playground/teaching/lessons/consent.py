"""A lesson may come from anyone, so the programs in its clusters start only if the person allows them.

They cannot run in the sandbox: Trio programs share the simulator's process.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator

from playground.io.errors import BadInput
from playground.session.own_code import RUN_PROGRAMS, describe_programs, programs_of
from playground.teaching.lessons.lesson import Demonstration, Lesson, Setup

_allowed: set[str] = set()
"""The command lines that the person has allowed in this process."""


def ask_about_programs(lesson: Lesson, ask: Callable[[str], bool]) -> None:
    """Before a lesson is played, ask once about all programs that it can start. Raises BadInput without consent."""
    if not (programs := _not_allowed(_setups(lesson))):
        return
    sentence = f"the lesson {lesson.name} starts {describe_programs(programs)}"
    if not ask(sentence):
        raise _refusal(sentence)
    _allowed.update(programs)


def must_be_allowed(setup: Setup) -> None:
    """Raise BadInput if the cluster has a program that nobody has allowed. Every cluster of a lesson passes here."""
    if programs := _not_allowed([setup]):
        raise _refusal(f"the lesson starts {describe_programs(programs)}")


def _setups(lesson: Lesson) -> Iterator[Setup]:
    for page in lesson.pages:
        if page.setup is not None:
            yield page.setup
        if isinstance(page.task, Demonstration):
            yield from (counter.setup for counter in page.task.counters)


def _not_allowed(setups: Iterable[Setup]) -> list[str]:
    if os.environ.get(RUN_PROGRAMS) == "1":
        return []
    return [*dict.fromkeys(line for setup in setups for line in programs_of(setup.spec) if line not in _allowed)]


def _refusal(sentence: str) -> BadInput:
    return BadInput(f"{sentence}; if you trust that, set {RUN_PROGRAMS}=1")

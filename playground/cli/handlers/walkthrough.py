"""Finds the chaos script that an argument of `playground learn` names, and opens or checks its walkthrough.

`playground.teaching.walkthroughs` is imported inside functions, because a lesson needs nothing of the reports.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from algorithms.machine import counted
from playground.debugger.sharing import script_in
from playground.io import BadInput, inform, read_text, showing_progress, visible, warn
from playground.model.catalogue import system_called
from playground.scripts.files import LECTURES, SCRIPT_SUFFIX, SCRIPTS, source_of
from playground.teaching.lessons import HOME, Course, Flaw, LessonSession, Proof

if TYPE_CHECKING:
    from playground.teaching.walkthroughs import Walkthrough


def are_scripts(course: Course, words: Sequence[str], *, may_be_topic: bool) -> bool:
    """Return whether the arguments name chaos scripts. Words that can open a lesson keep doing so.

    Raises BadInput if they mix scripts and lessons.
    """
    has_suffix = [_is_link(word) or (word.lower().endswith(SCRIPT_SUFFIX) and not course.has(word)) for word in words]
    if any(has_suffix) and not all(has_suffix):
        raise BadInput(f"expected either lessons or chaos scripts ({SCRIPT_SUFFIX}), but not both")
    if any(has_suffix):
        return True
    if len(words) != 1:
        return False

    (word,) = words
    is_example = word in SCRIPTS and course.folder == HOME
    if course.has(word) or system_called(word) or not (is_example or os.path.isfile(word)):
        return False
    if is_example and word in LECTURES:  # The list recommends them by this name.
        return True
    return not (may_be_topic and any(hit.is_on_topic for hit in course.search(word)))


def _is_link(word: str) -> bool:
    return bool(script_in(word))


def open_script(name: str, options: dict[str, Any], *, is_export: bool) -> LessonSession:
    """Run a script, warn about its misplaced captions, and return a reader's session with its walkthrough.

    For an export, also warn if the run does not pass, because the author may share the result without reading it.
    """
    from playground.teaching.walkthroughs import WalkthroughSession

    if _is_link(name) and options["watch"]:
        raise BadInput("--watch requires a file, not a link")
    walkthrough = _read(name, options, compares=True)
    if is_export:
        for failure in walkthrough.failures:
            warn(f"the script does not pass, and its walkthrough ends with that verdict: {failure}")
    if _is_link(name):  # The other warnings are for its sender.
        return WalkthroughSession(walkthrough, "LINK")
    for warning in (*walkthrough.warnings, *walkthrough.questions.flaws):
        inform(f"{visible(name)}, {warning}")
    if ignored := walkthrough.ignored_comments:
        count = counted(len(ignored), "comment")
        inform(f"{visible(name)}: ignored {count}, starting at line {ignored[0].line}; use --check for the reasons")

    sitting = WalkthroughSession(walkthrough, name, read_again=lambda: _read(name, options, compares=True))
    sitting.is_watched = options["watch"]
    sitting.shows_warnings = not options["plain"]  # The screen covers what was printed before it opened.
    return sitting


@showing_progress("Verifying")
def check_script(name: str, options: dict[str, Any]) -> Proof:
    """Check that a script's run passes and answers each question, and that no caption stands too early."""
    walkthrough = _read(name, options, compares=False)
    lesson = walkthrough.lesson
    flaws = [*walkthrough.failures, *walkthrough.questions.flaws]
    advice = sorted((*walkthrough.warnings, *walkthrough.ignored_comments), key=lambda flaw: flaw.line)
    if walkthrough.has_own_text and not walkthrough.has_expectations:
        advice.append(Flaw(0, 'the captions are not verified; add an "expect" step for each claim', []))
    return Proof(lesson.name, lesson.cover.title, not flaws, [lesson.seed], walkthrough.questions.seen, flaws, advice)


@showing_progress("Preparing the walkthrough")
def _read(name: str, options: dict[str, Any], *, compares: bool) -> Walkthrough:
    """Build the walkthrough of a link, of a file or, if there is no such file, of the example with that name."""
    from playground.scripts.files import load
    from playground.teaching.walkthroughs import linked_walkthrough, walkthrough_of

    if packed := script_in(name):
        return linked_walkthrough(
            packed, seed=options["seed"], settings=options["settings"], profile=options["profile"], keeps_copy=True
        )

    example = name.removesuffix(SCRIPT_SUFFIX)
    if example in SCRIPTS and not Path(name).is_file():
        text = source_of(example)
        name = example
    elif os.path.exists(name):
        text = read_text(name)
    else:
        load(name)  # Raises the error of `playground run`, with its suggestion.
        raise BadInput(f"{visible(name)} is not a chaos script")

    return walkthrough_of(
        text,
        name,
        seed=options["seed"],
        settings=options["settings"],
        profile=options["profile"],
        compares=compares,
    )

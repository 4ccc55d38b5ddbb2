"""Says where the end of a lesson leads: to the next lesson, a deeper one, a bug hunt, and practice.

`done` has the keys of the finished lessons. A key is a plain name only for a built-in lesson, so a teacher's own course
simply goes on in its order.
"""

from collections.abc import Sequence, Set
from typing import NamedTuple

from playground.teaching.first_steps import (
    DEEPER,
    FIRST_HOUR,
    HUNTS,
    MERGED,
    SECOND_HOUR,
    SHORT_PATH,
    WHOLE_COURSE,
)
from playground.teaching.lessons.catalogue import HOME
from playground.teaching.lessons.lesson import Cover, Lesson
from playground.teaching.lessons.library import Course
from playground.teaching.practice import Kind, kinds_of, topics_for

GO_DEEPER = "go-deeper"
HUNT = "go-hunt"
DETOURS = {GO_DEEPER: DEEPER, HUNT: HUNTS}
"""The phrases of the offers that leave the course's order, each with the lessons from which it chooses."""


class Offer(NamedTuple):
    """A lesson to go on with. `phrase` is the id of the words that stand before it."""

    phrase: str
    cover: Cover


def next_to_take(course: Course, done: Set[str]) -> Cover | None:
    """The lesson for somebody who comes back; None if all are finished."""
    return course.upcoming(done)


def offers_after(course: Course, key: str, done: Set[str] = frozenset()) -> list[Offer]:
    """The unfinished lessons to which this one leads: the next, then a deeper lesson and a hunt that build on it."""
    finished = {*done, key}
    start = _start_of_detour(course, key, done)
    following = course.upcoming(finished, start)
    offers = [Offer(_phrase(key, following.name), following)] if following else []
    within_reach = _building_on(course, key, finished, start)
    for phrase, names in DETOURS.items():
        detour = next((cover for cover in within_reach if cover.name in names), None)
        if detour is not None and detour != following:
            offers.append(Offer(phrase, detour))
    return offers


def _start_of_detour(course: Course, key: str, done: Set[str]) -> str:
    """The lesson after which the course goes on: for a deeper lesson or a hunt, the finished one that has led to it."""
    requires = {cover.name: cover.requires for cover in course.covers}
    while key in (*DEEPER, *HUNTS):
        finished = [name for name in requires.get(key, ()) if name in done]
        if not finished:
            break
        key = max(finished, key=WHOLE_COURSE.index)
    return key


def _phrase(key: str, following: str) -> str:
    """The id of the words before the next lesson, which say where an hour ends."""
    if key in FIRST_HOUR and following in SECOND_HOUR:
        return "next-hour"
    if key in SHORT_PATH:
        return "next-on-path" if following in SHORT_PATH else "after-path"
    return "next-lesson"


def _building_on(course: Course, key: str, done: Set[str], start: str) -> list[Cover]:
    """The unfinished lessons that require this one, and none that the course has yet to bring after `start`."""
    if key not in WHOLE_COURSE:
        return []
    to_come = set(WHOLE_COURSE[WHOLE_COURSE.index(start) :]) - done
    unfinished = (cover for cover in course.listed.values() if cover.name not in done)
    return [cover for cover in unfinished if key in cover.requires and to_come.isdisjoint(cover.requires)]


def practice_after(course: Course, lesson: Lesson) -> tuple[str, ...]:
    """What to practise at the end of a lesson, as arguments of `playground practice`.

    A built-in lesson leads to the kinds of question that it teaches. A deeper lesson or a hunt without any leads to
    those of its prerequisite, if it has just one. Of any other lesson, only the systems are known.
    """
    topics = topics_for(service.kind for page in lesson.pages if page.setup for service in page.setup.spec.services)
    if course.folder != HOME or not lesson.is_trusted:
        return topics
    kinds = [kind for topic in topics for kind in kinds_of(topic)]
    own = _taught_in(MERGED.get(lesson.name, lesson.name), kinds)
    deepens_one_lesson = lesson.name not in SHORT_PATH and len(lesson.cover.requires) == 1
    if not own and deepens_one_lesson:
        return _taught_in(lesson.cover.requires[0], kinds)
    return own


def _taught_in(name: str, kinds: Sequence[Kind]) -> tuple[str, ...]:
    """The kinds of question whose last lesson this is, or else those that it begins to teach."""
    completed = tuple(kind.name for kind in kinds if kind.lessons[-1] == name)
    return completed or tuple(kind.name for kind in kinds if name in kind.lessons)

"""Decides what a record's stored marks are worth when its replay earns other marks.

A replay runs under today's rules, so it proves a forgery only if it is the same run as the record's. Otherwise, a
record of an earlier release keeps its stored marks, labelled as unverified, provided that its own moves could have
earned them. Anybody can edit the release that a record names, so the label is what protects the teacher.
"""

from playground.io import VERSION, this_release
from playground.scripts.conditions import calls_in
from playground.teaching.lessons.attempt import Attempt, Mark, state_digest
from playground.teaching.lessons.lesson import Goal, Lesson, Page, Quiz
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.prediction import answer_in

ACTIONS = ("command", "step", "submit")
"""The moves with which a reader can reach a goal."""


class Comparison:
    """The evidence that the replay of a record is a different run. A record of this very build has no such excuse."""

    def __init__(self, claimed: Attempt, lesson: Lesson) -> None:
        self._claimed = claimed
        self._lesson = lesson
        self.others = [release for release in claimed.releases if release != this_release()]
        self.is_from_earlier_release = any(release.is_before(VERSION) for release in claimed.releases)
        self._why = ""
        if any(release.random != this_release().random for release in self.others):
            self._why = "its random choices cannot be reproduced"
        elif not lesson.accepts(claimed.edition):
            self._why = "the lesson has changed since"
        self._where = ""
        self._other_text = ""

    @property
    def sentence(self) -> str:
        """Where and why the runs differ; empty if nothing shows that they do."""
        if not self.others or not (self._why or self._where):
            return self._other_text
        why = self._why or "this release behaves differently"
        return f"The record was made by another release ({self.others[0]}), and {why}{self._where}."

    def look(self, digest: str | None, player: LessonPlayer) -> None:
        """Compare the player's cluster with a digest from the record."""
        session = player.scene.session
        if not digest or self._where or digest == state_digest(session.world):
            return
        # After a run that ends with a command, the screen has finished that instant, and `--plain` has not.
        session.run_until(player.scene.now)
        if digest != state_digest(session.world):
            self._where = f"; the runs differ on page {player.number + 1}, by {player.scene.now / 1e6:.3f} s"

    def explain(self, disputed: list[int]) -> None:
        """Look for causes of other points on the `disputed` pages that no digest would show."""
        if self._claimed.edition != self._lesson.edition:
            self._other_text = (
                "The record was started under another edition of the lesson, whose goals may have differed."
            )
        if self._why or self._where:
            return
        pages = [page for number, page in enumerate(self._lesson.pages) if number in disputed]
        if not self._claimed.ending:
            self._why = "it has no digests that show whether the replay is the same run"
        elif any(map(_depends_on_a_check, pages)):
            self._why = "the checks that decide its marks may have changed since"


def _depends_on_a_check(page: Page) -> bool:
    """Return whether a checker's verdict decides the page's mark. Correcting a checker changes no digest."""
    conditions = list(page.task.conditions) if isinstance(page.task, Goal) else []
    if page.question is not None:
        conditions += [option.condition for option in page.question.options if option.condition is not None]
    return any(call.function == "broken" for condition in conditions for call in calls_in(condition))


def disputed_pages(claimed: Attempt, replayed: Attempt) -> list[int]:
    """Return the pages for which the record and its replay have different points."""
    pages = sorted({*claimed.marks, *replayed.marks})
    return [page for page in pages if claimed.marks.get(page, Mark()).points != replayed.marks.get(page, Mark()).points]


def are_possible(claimed: Attempt, lesson: Lesson) -> bool:
    """Return whether the record's moves could have earned its marks under the rules of any release."""
    return all(_is_possible(claimed, lesson, page) for page, mark in claimed.marks.items() if mark.points)


def _is_possible(claimed: Attempt, lesson: Lesson, page: int) -> bool:
    mark = claimed.marks[page]
    if mark.reached:
        # In an old record, a goal can be reached on a cluster that the reader changed on an earlier page.
        has_acted = any(move.verb in ACTIONS and move.page <= page for move in claimed.moves)
        return page in lesson.goals and has_acted and mark.hints >= 0

    question = lesson.questions.get(page)
    if question is None or not mark.is_answered:
        return False
    if isinstance(question, Quiz) and mark.answer != str(question.right):
        return False
    given = [move.text for move in claimed.moves if move.verb == "answer" and move.page == page]
    return any(mark.answer in (text, answer_in(question, text)) for text in given)

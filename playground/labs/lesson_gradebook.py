"""Grades a whole class's hand-ins and records of a lesson, into the same rows as a lab's."""

import os
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from algorithms.machine import counted
from playground.io import ANOTHER_RUN, VERSION, BadInput, visible
from playground.labs.archives import in_download
from playground.labs.gradebook import ERROR, UNVERIFIED, Row, report_names
from playground.labs.grading import Mark
from playground.labs.layouts import read_class
from playground.labs.submissions import MARKDOWN, Missing, Submission, hand_in_of, is_python
from playground.teaching.lessons import GOAL_POINTS, LARGEST, Grade, Lesson, grade, named_edition


class LessonGradebook:
    """Like `Gradebook`, for a lesson. Without an `edition`, each file decides its own. Close it. Raises BadInput."""

    def __init__(
        self, lesson: Lesson, download: str, edition: str | None, reports_folder: str, layout: str | None
    ) -> None:
        self._lesson = lesson
        self._edition = edition
        self._wanted = f"{lesson.name}.txt"
        assigned = lesson if edition is None else named_edition(lesson, edition)
        self._most = _all_points(assigned)
        if not self._most:
            raise BadInput(f"{lesson.name} has no questions or goals to grade")
        with ExitStack() as opened:
            files = in_download(download, reports_folder, opened)
            self.layout, self.submissions = read_class(files, download, self._wanted, layout)
            self._scratch = opened.enter_context(TemporaryDirectory(prefix="playground-class-"))
            self._open = opened.pop_all()
        self.report_names = report_names(self.submissions)
        self._reports: dict[str, str] = {}

    def close(self) -> None:
        self._open.close()

    def report(self, row: Row) -> str:
        """What the student would have seen of `playground grade`."""
        heading = f"Lesson report for {visible(row.submission.student)}: {self._lesson.cover.title}"
        return f"{heading}\n{self._reports.get(row.report, row.note)}\n"

    def rows(self, jobs: int) -> Iterator[Row]:
        """In the order of the submissions. It ignores `jobs`: only this process may start the lesson's programs."""
        for submission, report in zip(self.submissions, self.report_names, strict=True):
            try:
                result = self._grade(submission)
            except BadInput as error:
                status = "missing" if isinstance(error, Missing) else "unreadable"
                mark = self._unearned(str(error))
            except Exception as error:  # One student's run must not cost the class its marks.
                status = ERROR
                mark = self._unearned(f"no mark, because the playground failed ({type(error).__name__}: {error})")
            else:
                status = _status(result)
                most = self._maximum(result)
                mark = Mark(self._lesson.name, "", "", most, share=result.points / most)
                submission.notes += self._notes(result)
                self._reports[report] = result.report().replace(self._scratch + os.sep, "")
            yield Row(submission, status, [mark], report)

    def _grade(self, submission: Submission) -> Grade:
        file = hand_in_of(submission, self._wanted)
        copy = Path(self._scratch, "hand-in.py" if is_python(file.name) else "hand-in")
        if MARKDOWN.search(file.name):
            copy = copy.with_suffix(".md")
        copy.write_bytes(file.read(LARGEST))
        return grade(self._lesson, str(copy), self._edition)

    def _maximum(self, result: Grade) -> int:
        """Alone, a file without answers is graded on its goals. In a class, that would reward leaving them out."""
        if result.verified is not None or result.diverges:  # A record covers its whole lesson.
            return result.most
        return _all_points(named_edition(self._lesson, result.edition.hash) if result.edition else self._lesson)

    def _unearned(self, cause: str) -> Mark:
        return Mark(self._lesson.name, "", "", self._most, complaint=cause.replace(self._scratch + os.sep, ""))

    def _notes(self, result: Grade) -> Iterator[str]:
        if result.unverified:
            yield f"unverified marks of an earlier release; the replay scores {result.replayed}"
        elif result.code == ANOTHER_RUN:
            yield f"the record claims {result.claimed} of {result.most} points, which this release cannot verify"
        elif result.verified is False:
            yield "the recorded marks do not match the replay"
        elif self._edition is None and result.edition and result.edition.release != VERSION:
            yield f"graded under the lesson of release {result.edition.release}"
        if result.ignored:
            yield f"{counted(len(result.ignored), 'invalid line')} ignored (see the report)"
        if result.most < self._maximum(result):
            yield f"the submission covers only {result.most} of the lesson's {self._maximum(result)} points"


def _status(result: Grade) -> str:
    if result.unverified:
        return UNVERIFIED
    return ERROR if result.code == ANOTHER_RUN else "graded"


def _all_points(lesson: Lesson) -> int:
    return len(lesson.questions) + GOAL_POINTS * len(lesson.goals)

"""Grades a whole class: a row and a report for each student, whatever they have handed in."""

import csv
import io
import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from playground.config import lab_secret
from playground.io import NO_RETURN, NO_TIME_LEFT, BadInput, EndlessTurn, as_cell, brief, spread, visible
from playground.labs import reports
from playground.labs.archives import File, in_download
from playground.labs.grading import LabError, Mark, grade, unearned
from playground.labs.lab import Lab
from playground.labs.layouts import read_class
from playground.labs.submissions import Missing, Submission, copy_code
from playground.labs.validation import validate

ERROR = "error"
"""The status of a row without a mark, because the lab or the playground has failed."""
UNVERIFIED = "unverified"
"""The status of a lesson's row whose marks come from an earlier release, and which this release cannot confirm."""
HANGING = re.compile("|".join(map(re.escape, (EndlessTurn.__name__, NO_RETURN, NO_TIME_LEFT))))
"""How the sandbox says that a turn did not end."""
CRASH = re.compile("(?:no-crash|assertions): ")
NUMBER_OR_DATE = re.compile(r"(?![1-9]\d{0,10}$)\d[\d.,:/eE% -]*")
"""A name that a spreadsheet would change, such as 007 or 1e5."""


class Row(NamedTuple):
    """One student's result. `report` is the name of a file.

    `status` is `graded`, `unverified`, `broken`, `hangs`, `missing`, `unreadable` or `error`.
    """

    submission: Submission
    status: str
    marks: list[Mark]
    report: str

    @property
    def has_score(self) -> bool:
        """Whether the row gets a score. Work that could not be graded gets none, since 0 would pass for a mark."""
        return self.status not in (ERROR, "unreadable")

    @property
    def note(self) -> str:
        """What is wrong, unless it was graded, and what else the teacher should know."""
        failed = [mark.complaint for mark in self.marks if mark.complaint and self.status != "graded"]
        cause = [brief(each.partition("\n")[0], 400) for each in sorted(failed, key=lambda x: not HANGING.search(x))]
        unsafe = dict.fromkeys(f"{mark.part} is unsafe" for mark in self.marks if mark.is_unsafe)
        undecided = dict.fromkeys(f"the search of {mark.part} is undecided" for mark in self.marks if mark.is_undecided)
        return "; ".join((*cause[:1], *unsafe, *undecided, *self.submission.notes))


class Gradebook:
    """The submissions in a folder or archive, without the folder `reports_folder`. Close it. Raises BadInput.

    Without a `layout`, the names of the files decide it.
    """

    def __init__(
        self, lab: Lab, download: str, part: str | None, reports_folder: str, layout: str | None = None
    ) -> None:
        self._lab = lab
        self._part = part
        self._parts = lab.chosen(part)
        validate(lab)
        with ExitStack() as opened:
            files = in_download(download, reports_folder, opened)
            self.layout, self.submissions = read_class(files, download, lab.skeleton.name, layout)
            self._open = opened.pop_all()
        self.report_names = report_names(self.submissions)

    def close(self) -> None:
        self._open.close()

    def report(self, row: Row) -> str:
        return report_of(self._lab, row)

    def rows(self, jobs: int) -> Iterator[Row]:
        """In the order of the submissions. Each is graded in a copy, where the sandbox lets it read no other."""
        scratch = Path(self._open.enter_context(TemporaryDirectory(prefix="playground-class-")))
        paths = [scratch / str(number) / self._lab.skeleton.name for number in range(len(self.submissions))]
        refusals = list(map(_copied, self.submissions, paths, strict=False))
        # The members of a group have the very same files, which are graded once.
        ready = {
            tuple(submission.files): str(path)
            for submission, path, refusal in zip(self.submissions, paths, refusals, strict=True)
            if refusal is None
        }
        graded: dict[tuple[File, ...], tuple[str, list[Mark]]] = {}
        grade_copy = partial(_graded, self._lab, self._part, lab_secret())
        tasks = spread(grade_copy, list(ready.values()), min(jobs, len(ready) or 1))
        with closing(marks for marks in tasks) as done:
            for submission, refusal, report in zip(self.submissions, refusals, self.report_names, strict=True):
                if refusal is None:
                    files = tuple(submission.files)
                    status, marks = graded[files] = graded.get(files) or next(done)
                    yield Row(submission, status, marks, report)
                else:
                    marks = [mark for part in self._parts for mark in unearned(self._lab, part, str(refusal))]
                    yield Row(submission, "missing" if isinstance(refusal, Missing) else "unreadable", marks, report)


def _copied(submission: Submission, path: Path) -> BadInput | None:
    path.parent.mkdir()
    try:
        copy_code(submission, path)
    except BadInput as error:
        return error
    return None


def _graded(lab: Lab, part: str | None, secret: str, path: str) -> tuple[str, list[Mark]]:
    """The status and the marks. These name the file as the student knows it, and not by the path of the copy."""

    def plain(text: str) -> str:
        return text.replace(os.path.dirname(path) + os.sep, "")

    try:
        marks = list(grade(lab, path, part, secret=secret))
    except LabError as error:
        return _unmarked(lab, part, plain(str(error)))
    except BadInput:
        raise
    except Exception as error:  # One student's run must not cost the class its marks.
        return _unmarked(lab, part, plain(f"no mark, because the playground failed ({type(error).__name__}: {error})"))
    return status_of(marks), [
        mark._replace(
            complaint=plain(mark.complaint),
            command=plain(mark.command),
            story=tuple(map(plain, mark.story)),
            unfolded=tuple(map(plain, mark.unfolded)),
        )
        for mark in marks
    ]


def _unmarked(lab: Lab, part: str | None, cause: str) -> tuple[str, list[Mark]]:
    return ERROR, [mark for name in lab.chosen(part) for mark in unearned(lab, name, cause)]


def status_of(marks: Sequence[Mark]) -> str:
    """`graded`, `broken` or `hangs`."""
    if any(HANGING.search(mark.complaint) for mark in marks):
        return "hangs"
    never_ran = all(mark.complaint and (not mark.command or CRASH.search(mark.complaint)) for mark in marks)
    return "broken" if never_ran else "graded"


def report_names(submissions: Sequence[Submission]) -> list[str]:
    """Names that every system can store, and that differ in more than their case."""
    names: dict[str, str] = {}
    for each in submissions:
        name = stem = "-".join(
            filter(None, (re.sub(r"\W+", "-", each.student).strip("-")[:50], each.id[:20], "report"))
        )
        while name.casefold() in names:
            name = f"{stem}-{len(names)}" if name == stem else f"{name}-"
        names[name.casefold()] = f"{name}.txt"
    return list(names.values())


def report_of(lab: Lab, row: Row) -> str:
    """What the student would have seen of `playground grade`."""
    told = [line for at, mark in enumerate(row.marks) for line in reports.lines(mark, row.marks[:at])]
    heading = f"Lab report for {visible(row.submission.student)}: {lab.title}"
    if not row.has_score:
        return f"{heading}\n{row.note}\n"
    return "\n".join(filter(None, (heading, row.note, *told, reports.summary(row.marks)))) + "\n"


def as_csv(rows: Sequence[Row]) -> str:
    """With a line of headings, and a column for each part."""
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    parts = list(dict.fromkeys(mark.part for mark in rows[0].marks))
    writer.writerow(map(as_cell, ("student", "id", "late", "status", "score", "max_score", *parts, "note", "report")))
    for row in rows:
        who = row.submission
        name = f"'{who.student}" if NUMBER_OR_DATE.fullmatch(who.student) else who.student
        about = name, who.id, "late" if who.is_late else "", row.status
        writer.writerow(map(as_cell, (*about, *_score_cells(row, parts), row.note, row.report)))
    return text.getvalue().rstrip("\n")


def _score_cells(row: Row, parts: Sequence[str]) -> list[str]:
    """Format a row's score, its maximum score, and its score for each part."""
    maximum = "" if row.status == ERROR else _total(mark.worth for mark in row.marks)
    if not row.has_score:
        return ["", maximum, *[""] * len(parts)]
    cells = [_total(mark.points for mark in row.marks), maximum]
    for part in parts:
        cells.append(_total(mark.points for mark in row.marks if mark.part == part))
    return cells


def _total(points: Iterable[float]) -> str:
    return f"{round(sum(points), 2):g}"

"""Grades a whole class: a row and a report for each student, whatever they have handed in."""

from __future__ import annotations

import csv
import io
import os
import re
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple
from zipfile import ZipFile

from playground.io.errors import BadInput
from playground.io.escaping import as_cell, brief, visible
from playground.io.own_files import REPORT_HEADING
from playground.io.processes import spread
from playground.teaching.labs import reports
from playground.teaching.labs.grading import Mark, grade_part, unearned
from playground.teaching.labs.lab import Lab
from playground.teaching.labs.submissions import DAMAGE, Missing, Submission, by_student, copy_code, in_folder, in_zip

HANGING = re.compile("EndlessTurn|did not return within|has used up its time")
"""How the sandbox says that a turn did not end."""
NUMBER_OR_DATE = re.compile(r"(?![1-9]\d{0,10}$)\d[\d.,:/eE% -]*")
"""A name that a spreadsheet would change, such as 007 or 1e5."""


class Row(NamedTuple):
    """`status` is `graded`, `broken`, `hangs`, `missing` or `unreadable`. `report` is the name of a file."""

    submission: Submission
    status: str
    marks: list[Mark]
    report: str

    @property
    def note(self) -> str:
        """What is wrong, unless it was graded, and what else the teacher should know."""
        failed = [each.complaint for each in self.marks if each.complaint and self.status != "graded"]
        cause = [brief(each.partition("\n")[0], 200) for each in sorted(failed, key=lambda x: not HANGING.search(x))]
        unsafe = dict.fromkeys(f"{each.part} is unsafe" for each in self.marks if each.is_unsafe)
        undecided = dict.fromkeys(f"the search of {each.part} is undecided" for each in self.marks if each.is_undecided)
        return "; ".join((*cause[:1], *unsafe, *undecided, *self.submission.notes))


class Gradebook:
    """The submissions in a folder or zip, without the folder `reports_folder`. Close it. Raises BadInput."""

    def __init__(self, lab: Lab, download: str, part: str | None, reports_folder: str) -> None:
        self._lab, self._parts, self._open = lab, lab.chosen(part), ExitStack()
        name, wanted = os.path.basename(os.path.abspath(download)), lab.skeleton.name
        if os.path.isdir(download):
            files = list(in_folder(download, reports_folder))
        elif not os.path.isfile(download):
            raise BadInput(f'there is no folder or zip "{visible(download)}"')
        else:
            try:
                files, name = list(in_zip(self._open.enter_context(ZipFile(download)))), Path(name).stem
            except DAMAGE:
                raise BadInput(f"{visible(download)} is neither a folder nor a zip that can be read") from None
        self.submissions = by_student(files, name, wanted)
        has_own = any(each.path == (wanted,) for each in files)
        if has_own and not any(file.name == wanted or each.id for each in self.submissions for file in each.files):
            self.close()
            raise BadInput(f"{visible(download)} is one submission, not a class; grade its folder without --csv")
        if not self.submissions:
            self.close()
            raise BadInput(f"{visible(download)} has no submissions; each is a folder, a zip or a Python file")
        self.report_names = _report_names(self.submissions)

    def close(self) -> None:
        self._open.close()

    def rows(self, jobs: int) -> Iterator[Row]:
        """In the order of the submissions. Each is graded in a copy, where the sandbox lets it read no other."""
        scratch = Path(self._open.enter_context(TemporaryDirectory(prefix="playground-class-")))
        paths = [scratch / str(number) / self._lab.skeleton.name for number in range(len(self.submissions))]
        refusals = list(map(_copied, self.submissions, paths))
        ready = (str(path) for path, refusal in zip(paths, refusals, strict=True) if refusal is None)
        tasks = [(path, part) for path in ready for part in self._parts]
        with closing(each for each in spread(partial(_graded, self._lab), tasks, min(jobs, len(tasks) or 1))) as done:
            for submission, refusal, report in zip(self.submissions, refusals, self.report_names, strict=True):
                if refusal is None:
                    marks = [mark for _ in self._parts for mark in next(done)]
                    yield Row(submission, _status(marks), marks, report)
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


def _graded(lab: Lab, task: tuple[str, str]) -> list[Mark]:
    """The marks name the file as the student knows it, and not by the path of the copy."""
    path, part = task

    def plain(text: str) -> str:
        return text.replace(os.path.dirname(path) + os.sep, "")

    return [
        each._replace(complaint=plain(each.complaint), command=plain(each.command), story=tuple(map(plain, each.story)))
        for each in grade_part(lab, path, part)
    ]


def _status(marks: Sequence[Mark]) -> str:
    if any(HANGING.search(each.complaint) for each in marks):
        return "hangs"
    never_ran = all(each.complaint and (not each.command or "no-crash: " in each.complaint) for each in marks)
    return "broken" if never_ran else "graded"


def _report_names(submissions: Sequence[Submission]) -> list[str]:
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
    heading = f"{REPORT_HEADING}{visible(row.submission.student)}: {lab.title}"
    return "\n".join(filter(None, (heading, row.note, *told, reports.summary(row.marks)))) + "\n"


def as_csv(rows: Sequence[Row]) -> str:
    """With a line of headings, and a column for each part."""
    text = io.StringIO()
    writer, parts = csv.writer(text, lineterminator="\n"), list(dict.fromkeys(each.part for each in rows[0].marks))
    writer.writerow(map(as_cell, ("student", "id", "late", "status", "score", "max_score", *parts, "note", "report")))
    for row in rows:
        who, marks = row.submission, row.marks
        by_part = (sum(each.points for each in marks if each.part == part) for part in parts)
        points = sum(each.points for each in marks), sum(each.worth for each in marks), *by_part
        name = f"'{who.student}" if NUMBER_OR_DATE.fullmatch(who.student) else who.student
        about = name, who.id, "late" if who.is_late else "", row.status
        writer.writerow(map(as_cell, (*about, *(f"{round(each, 2):g}" for each in points), row.note, row.report)))
    return text.getvalue().rstrip("\n")

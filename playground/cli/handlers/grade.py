"""What `playground grade` does, for a lesson or a lab."""

import os
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import msgspec

from algorithms.machine import counted
from playground.checks import decide
from playground.cluster import keep_new
from playground.config import OPTIONS, allow_without_filter
from playground.io import (
    BadInput,
    Output,
    cores,
    outputs,
    prints_report,
    say,
    say_file,
    say_json,
    tell,
    visible,
    visible_lines,
)
from playground.labs import (
    ARCHIVE,
    LAYOUTS,
    Export,
    Gradebook,
    LessonGradebook,
    Mark,
    Row,
    as_csv,
    find,
    grade,
    is_lab,
    read_export,
    reports,
    solutions,
)
from playground.teaching import lessons
from playground.teaching.lessons import Course, Lesson


def grade_work(
    name: str,
    solution: str | None,
    course: str | None,
    json: bool,
    part: str | None,
    junit: str | None,
    gradescope: str | None,
    csv: bool = False,
    reports: str | None = None,
    layout: str | None = None,
    gradebook: str | None = None,
    column: str | None = None,
    check: bool = False,
    full: bool = False,
    edition: str | None = None,
    force: bool = False,
) -> int:
    """Print the marks. Returns the exit code."""
    for option, value in (("--reports", reports), ("--layout", layout), ("--gradebook", gradebook)):
        if value is not None and not csv:
            raise BadInput(f"{option} requires --csv")
    if column is not None and gradebook is None:
        raise BadInput("--column requires --gradebook")
    is_lesson = course is not None or not is_lab(name)
    if edition is not None and (check or not is_lesson):
        raise BadInput("--edition applies to lessons, not labs")
    options = OPTIONS.get()
    is_for_one = json or junit or gradescope or full or options.node or options.changes
    if check:
        if solution is None or csv or course or is_for_one:
            raise BadInput("usage: grade LAB SOLUTIONS --check; the only other option allowed is --part")
        return _check_lab(name, solution, part)
    if csv:
        if solution is None or is_for_one:
            raise BadInput("usage: grade NAME DIRECTORY --csv; options for a single submission are not allowed")
        export = None if gradebook is None else read_export(gradebook, column)
        folder = reports or f"{ARCHIVE.sub('', Path(os.path.abspath(solution)).name)}-reports"
        if not is_lesson or not (course or Course().has(name)):  # An unknown name is more likely a lab's.
            lab = find(name)
            allow_without_filter(solution, _files_at(solution))
            return _grade_class(Gradebook(lab, solution, part, folder, layout), folder, export, force)
        lesson = _lesson(name, solution, course, part)
        return _grade_class(LessonGradebook(lesson, solution, edition, folder, layout), folder, export, force)
    if not is_lesson:
        return grade_lab(name, solution, part, json, {"--junit": junit, "--gradescope": gradescope}, full, force)
    if solution is None or part or junit or gradescope or full:
        raise BadInput(
            "grading a lesson requires a SOLUTION and accepts only --course, --edition and --json. "
            'To list the labs, run "playground lab".'
        )
    return _grade_lesson(name, solution, course, json, edition)


def _files_at(path: str) -> Iterator[Path]:
    """Yield this file, or everything below this directory."""
    yield Path(path)
    yield from Path(path).rglob("*")


def _lesson(name: str, solution: str, course: str | None, part: str | None = None) -> Lesson:
    """Load the lesson, and obtain the consent that grading the solution needs."""
    lesson = Course(course).load(name)
    if part:
        raise BadInput("--part applies to labs, not lessons")
    lesson.require_consent()
    if lesson.exercises:
        allow_without_filter(solution, _files_at(solution))
    return lesson


def _grade_lesson(name: str, solution: str, course: str | None, as_json: bool, edition: str | None) -> int:
    result = lessons.grade(_lesson(name, solution, course), solution, edition)
    say_json(msgspec.json.encode(result).decode()) if as_json else say(result.report())
    return result.code


def _check_lab(name: str, folder: str, part: str | None) -> int:
    lab = find(name)
    expected = 0
    found = solutions.solutions_in(Path(folder), lab, part)
    allow_without_filter(folder, _files_at(folder))
    for outcome in solutions.check(lab, found, cores()):
        expected += outcome.is_as_expected
        say(f"{'✓' if outcome.is_as_expected else '✗'} {visible(outcome.solution.name)}: {outcome.text}")
    say(f"The lab grades {expected} of {counted(len(found), 'solution')} as it should.")
    return int(expected < len(found))


def _grade_class(book: Gradebook | LessonGradebook, folder: str, export: Export | None, force: bool) -> int:
    rows = list[Row]()
    with closing(book):
        places = export.places(book.submissions, book.layout) if export else []
        try:
            os.makedirs(folder, mode=0o700, exist_ok=True)
        except OSError as error:
            raise BadInput(f"cannot create {visible(folder)}: {error.strerror}; try another --reports path") from None
        files = {name: Output("--reports", os.path.join(folder, name), force) for name in book.report_names}
        tell(f"Using layout {book.layout}: {LAYOUTS[book.layout]}. Override it with --layout.")
        tell(f"Grading {counted(len(files), 'submission')}. Writing reports to {visible(folder)}.")
        for row in book.rows(cores()):
            rows.append(row)
            files[row.report].write(visible_lines(book.report(row)).encode())
            outcome = reports.summary(row.marks) + ("" if row.status == "graded" else f", {row.status}")
            outcome = outcome if row.has_score else row.note
            tell(f"{len(rows)}/{len(files)} {visible(row.submission.student)}: {outcome}")
    say_file(as_csv(rows))
    if export:
        remarks = export.enter(rows, places)
        filled = keep_new(Path(folder), "gradebook", ".csv", export.content())
        tell("\n".join((*remarks, f"Import {visible(str(filled))} into {export.platform.title()}.")))
    return 0


def grade_lab(
    name: str,
    submission: str | None,
    part: str | None,
    json: bool,
    files: dict[str, str | None],
    full: bool = False,
    force: bool = False,
) -> int:
    """Print the marks, and write the `files`, which are by option. Returns the exit code."""
    found = find(name)
    options = OPTIONS.get()
    if options.changes:
        raise BadInput("--with cannot be used when grading a lab")
    if (submission is None) != bool(options.node):
        raise BadInput(f"specify either the directory that contains {found.skeleton.name}, or a program with --node")
    if submission is not None and ARCHIVE.search(submission) and os.path.isfile(submission):
        raise BadInput(f"{visible(submission)} is an archive; add --csv if it holds a class, or else unpack it")
    written = outputs(files, force, printed="--json" if json else "")
    prints_text = not json and not prints_report(written)
    marks: list[Mark] = []
    for mark in grade(found, submission, part, cores()):
        if prints_text:
            say("\n".join(reports.lines(mark, marks, full)))
        marks.append(mark)
    for option, output in written.items():
        write = reports.as_junit if option == "--junit" else reports.as_gradescope
        output.write(f"{write(found, marks)}\n".encode())
    if json:
        say_json(reports.as_json(found, marks))
    elif prints_text:
        say(reports.summary(marks))
    return decide("fail" if mark.complaint else "unknown" if mark.is_undecided else "pass" for mark in marks).exit_code

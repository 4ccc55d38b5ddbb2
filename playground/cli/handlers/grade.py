"""What `playground grade` does, for a lesson or a lab."""

from __future__ import annotations

import msgspec

from playground.io.errors import BadInput
from playground.io.output_file import outputs
from playground.io.terminal import confirm, say, say_json
from playground.session.own_code import OPTIONS
from playground.teaching.labs import reports
from playground.teaching.labs.grading import Mark, grade
from playground.teaching.labs.lab import find, is_lab
from playground.teaching.lessons import grading
from playground.teaching.lessons.consent import ask_about_programs
from playground.teaching.lessons.library import Course


def grade_work(
    name: str,
    solution: str | None,
    course: str | None,
    json: bool,
    part: str | None,
    junit: str | None,
    gradescope: str | None,
) -> int:
    """Print the marks. Returns the exit code."""
    if course is None and is_lab(name):
        return grade_lab(name, solution, part, json, {"--junit": junit, "--gradescope": gradescope})
    if solution is None or part or junit or gradescope:
        raise BadInput(
            'a lesson is graded by a SOLUTION, with --course and --json only; "playground lab" lists the labs'
        )
    return _grade_lesson(name, solution, course, json)


def _grade_lesson(name: str, solution: str, course: str | None, as_json: bool) -> int:
    ask_about_programs(lesson := Course(course).load(name), confirm)
    result = grading.grade(lesson, solution)
    say_json(msgspec.json.encode(result).decode()) if as_json else say(result.report())
    return result.code


def grade_lab(name: str, submission: str | None, part: str | None, json: bool, files: dict[str, str | None]) -> int:
    """Print the marks, and write the `files`, which are by option. Returns 1 unless every test has passed."""
    found, options = find(name), OPTIONS.get()
    if options.changes:
        raise BadInput("a lab's tests are graded as they are; leave out --with")
    if (submission is None) != bool(options.node):
        raise BadInput(f"name either the folder with your {found.skeleton.name}, or your program with --node")
    written = outputs({option: path for option, path in files.items() if path is not None})
    marks: list[Mark] = []
    for mark in grade(found, submission, part):
        if not json:
            say("\n".join(reports.lines(mark, marks)))
        marks.append(mark)
    for option, output in written.items():
        write = reports.as_junit if option == "--junit" else reports.as_gradescope
        output.write(f"{write(found, marks)}\n".encode())
    if json:
        say_json(reports.as_json(found, marks))
    else:
        say(reports.summary(marks))
    return int(any(each.complaint for each in marks))

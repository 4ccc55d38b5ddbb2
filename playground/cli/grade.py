"""The command `playground grade`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

import click

from playground.cli.lab import grade_lab
from playground.cli.node_options import node_options
from playground.io.errors import BadInput
from playground.io.terminal import confirm, say, say_json


@click.command()
@click.argument("name", metavar="LESSON|LAB")
@click.argument("solution", required=False)
@click.option("--course", metavar="FOLDER", help="The lesson is in this folder.")
@click.option("--json", is_flag=True, help="Print JSON.")
@click.option("--part", metavar="NAME", help="Grade only this part of a lab.")
@click.option("--junit", metavar="FILE", help="Write a lab's marks as JUnit XML.")
@click.option("--gradescope", metavar="FILE", help="Write a lab's marks as Gradescope's results.json.")
@node_options
def grade(
    name: str,
    solution: str | None,
    course: str | None,
    json: bool,
    part: str | None,
    junit: str | None,
    gradescope: str | None,
) -> int:
    """Grade a learner's work without a screen.

    SOLUTION is a file of commands for the lesson's goals, or the output of `playground learn --record`. Exit code 1 if
    the commands miss something, or if the record claims other marks than it earns; 3 if another release made the
    record, and this one cannot repeat its run.

    For a lab, SOLUTION is the folder with the learner's Python file, which runs in a sandbox; or give a program with
    --node. Exit code 1 if a test fails.
    """
    from playground.teaching.labs.lab import is_lab

    if course is None and is_lab(name):
        return grade_lab(name, solution, part, json, {"--junit": junit, "--gradescope": gradescope})
    if solution is None or part or junit or gradescope:
        raise BadInput(
            'a lesson is graded by a SOLUTION, with --course and --json only; "playground lab" lists the labs'
        )
    return _grade_lesson(name, solution, course, json)


def _grade_lesson(name: str, solution: str, course: str | None, as_json: bool) -> int:
    import msgspec

    from playground.teaching.lessons import grading
    from playground.teaching.lessons.consent import ask_about_programs
    from playground.teaching.lessons.library import Course

    ask_about_programs(lesson := Course(course).load(name), confirm)
    result = grading.grade(lesson, solution)
    say_json(msgspec.json.encode(result).decode()) if as_json else say(result.report())
    return result.code

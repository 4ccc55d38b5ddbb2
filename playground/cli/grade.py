"""The command `playground grade`."""

from typing import Any

import click

from playground.cli.habits import force_option
from playground.cli.node_options import NODE_SECTION, node_options
from playground.cli.sections import Sectioned
from playground.io import showing_progress

GRADE_SECTIONS = {
    "Common options": "--part --full --csv --json --force",
    "Lessons": "--course --edition",
    "Labs": "--check --junit --gradescope",
    "Grading a class": "--reports --layout --gradebook --column",
    **NODE_SECTION,
}


@click.command(cls=Sectioned, sections=GRADE_SECTIONS)
@click.argument("name", metavar="LESSON|LAB")
@click.argument("solution", required=False)
@click.option("--course", metavar="DIR", help="Directory that contains the lesson (default: the built-in course).")
@click.option(
    "--edition",
    metavar="RELEASE",
    help="Grade against the version of a built-in lesson that shipped in RELEASE, such as 0.9.0.",
)
@click.option("--json", is_flag=True, help="Print the output as JSON.")
@click.option("--part", metavar="NAME", help="Grade only this part of a lab (default: all parts).")
@click.option("--full", is_flag=True, help="Explain every failed lab test, with full traces.")
@click.option(
    "--check", is_flag=True, help="Validate the lab itself against a directory of correct and incorrect solutions."
)
@click.option("--junit", metavar="FILE", help="Write lab scores as JUnit XML.")
@click.option("--gradescope", metavar="FILE", help="Write lab scores in Gradescope's results.json format.")
@click.option(
    "--csv", is_flag=True, help="Grade a directory or ZIP archive of submissions and print one CSV row per student."
)
@click.option(
    "--reports", metavar="DIR", help="Directory for per-student reports (default: NAME-reports). Requires --csv."
)
@click.option(
    "--layout",
    type=click.Choice(["moodle", "canvas", "blackboard", "gradescope", "classroom", "plain"], case_sensitive=False),
    metavar="NAME",
    help="Naming scheme of the downloaded submissions (default: auto-detected). Requires --csv.",
)
@click.option(
    "--gradebook",
    metavar="FILE",
    help="Write the scores to a copy of this Canvas or Moodle gradebook export. Requires --csv.",
)
@click.option(
    "--column",
    metavar="NAME",
    help="Assignment column to fill in if the Canvas export has more than one. Requires --gradebook.",
)
@force_option
@node_options
@showing_progress("Grading")
def grade(**options: Any) -> int:
    """Grade a student's solution to a lesson or lab.

    For a lesson, SOLUTION is a file of commands that achieve the lesson's goals, or the output of `playground learn
    --record`. For a lab, it is the directory containing the student's Python file, which runs in a sandbox. Use --node
    to grade a program instead. The sandbox cannot confine a program, so it starts only after confirmation.

    With --csv, SOLUTION contains the submissions of a whole class, as downloaded from Moodle, Canvas, Blackboard,
    Gradescope or GitHub Classroom. The scores do not affect the exit code.

    With --check, SOLUTION contains files named correct/NAME.py and wrong/PART/NAME.py. The exit code is 1 if a correct
    solution loses points or an incorrect one gets full marks for its part.

    Exit codes for a lesson: 1 if the solution is incomplete or the recorded score does not match the earned score, 3 if
    the record is from another release and cannot be replayed.

    Exit codes for a lab: 1 if a test fails, 3 if the result is undecided.
    """
    from playground.cli.handlers.grade import grade_work

    return grade_work(**options)

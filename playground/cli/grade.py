"""The command `playground grade`."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.node_options import node_options


@click.command()
@click.argument("name", metavar="LESSON|LAB")
@click.argument("solution", required=False)
@click.option("--course", metavar="FOLDER", help="The lesson is in this folder.")
@click.option("--edition", metavar="RELEASE", help="Grade under a built-in lesson as this release had it, as in 0.9.0.")
@click.option("--json", is_flag=True, help="Print JSON.")
@click.option("--part", metavar="NAME", help="Grade only this part of a lab.")
@click.option("--full", is_flag=True, help="Explain every failure of a lab, with whole traces.")
@click.option("--check", is_flag=True, help="Check the lab itself, with a folder of correct and wrong solutions.")
@click.option("--junit", metavar="FILE", help="Write a lab's marks as JUnit XML.")
@click.option("--gradescope", metavar="FILE", help="Write a lab's marks as Gradescope's results.json.")
@click.option("--csv", is_flag=True, help="Grade a class's folder or zip, and print a row for each student.")
@click.option("--reports", metavar="FOLDER", help="With --csv: write the students' reports here, not to NAME-reports.")
@click.option(
    "--layout",
    type=click.Choice(["moodle", "canvas", "blackboard", "gradescope", "classroom", "plain"], case_sensitive=False),
    help="With --csv: how the download names its students; by default its files decide.",
)
@click.option("--gradebook", metavar="FILE", help="With --csv: fill in a copy of this export of Canvas or Moodle.")
@click.option("--column", metavar="NAME", help="With --gradebook: the assignment, if Canvas's export has several.")
@node_options
def grade(**options: Any) -> int:
    """Grade a learner's solution to a lesson or a lab.

    SOLUTION is a file of commands for the lesson's goals, or the output of `playground learn --record`. Exit code 1 if
    the commands miss something, or if the record claims other marks than it earns; 3 if another release made the
    record, and this one cannot repeat its run. With --csv, it has such a file from each student of a class.

    For a lab, SOLUTION is the folder with the learner's Python file, which runs in a sandbox; or give a program with
    --node. Exit code 1 if a test fails, 3 if the search is undecided. With --csv, it is the submissions of a whole
    class, as Moodle, Canvas, Blackboard, Gradescope or GitHub Classroom deliver them, and the exit code is 0 whatever
    the marks are. With --check, it has the files correct/NAME.py and wrong/PART/NAME.py; exit code 1 if a correct one
    loses points, or a wrong one gets full marks in its part.
    """
    from playground.cli.handlers.grade import grade_work

    return grade_work(**options)

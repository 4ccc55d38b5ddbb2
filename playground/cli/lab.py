"""The command `playground lab`, and what `playground grade` does for a lab. As in `main`, imports are late."""

from __future__ import annotations

import click

from playground.io.errors import BadInput
from playground.io.escaping import as_argument
from playground.io.terminal import say, say_json


@click.command()
@click.argument("name", required=False)
@click.argument("folder", required=False)
def lab(name: str | None, folder: str | None) -> None:
    """List the labs, in which you write the servers, or start one.

    With a NAME, prints the lab's handout. With a FOLDER too, puts the handout and a skeleton there.
    """
    from playground.teaching.labs.lab import built_in, find

    if name is None:
        say("\n".join(f"{each.name:<15} {each.title}" for each in built_in()))
    elif folder is None:
        say(find(name).handout.rstrip())
    else:
        handout, skeleton = find(name).hand_out(folder)
        say(f"Read {handout} and write {skeleton}. Then: playground grade {as_argument(name)} {as_argument(folder)}")


def grade_lab(name: str, submission: str | None, part: str | None, json: bool, files: dict[str, str | None]) -> int:
    """Print the marks, and write the `files`, which are by option. Returns 1 unless every test has passed."""
    from playground.io.output_file import outputs
    from playground.session.own_code import OPTIONS
    from playground.teaching.labs import reports
    from playground.teaching.labs.grading import Mark, grade
    from playground.teaching.labs.lab import find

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

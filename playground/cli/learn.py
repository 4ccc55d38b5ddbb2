"""The command `playground learn`."""

from __future__ import annotations

from typing import Any

import click


@click.command()
@click.argument("lessons", nargs=-1, metavar="[LESSON]")
@click.option("--plain", is_flag=True, help="Take the lesson as plain text, as for a screen reader.")
@click.option("--text", is_flag=True, help="Print the lesson, without answers and solutions.")
@click.option("--html", is_flag=True, help="Print the lesson as a web page that plays recordings of its runs.")
@click.option("--restart", is_flag=True, help="Begin again with no points, instead of where you left off.")
@click.option(
    "--lang",
    default="en",
    metavar="en|zh",
    help="The language. The Chinese is by a model, and no native reader has reviewed it.",
)
@click.option("--speed", type=float, help="Simulated seconds per real second.")
@click.option("--glyphs", metavar="unicode|ascii", help="The characters that the screen uses.")
@click.option("--progress", is_flag=True, help="Print your points, hints and time in each lesson.")
@click.option("--record", is_flag=True, help="Print all you did in the lesson, for `playground grade`.")
@click.option("--name", metavar="NAME", help="With --record: put your name into the record.")
@click.option("--course", metavar="FOLDER", help="Use the lessons in this folder, not the built-in ones.")
@click.option("--new", is_flag=True, help="Write a small lesson of this name to start from.")
@click.option("--watch", is_flag=True, help="Reload the lesson whenever its file changes.")
@click.option("--check", is_flag=True, help="Verify these lessons (default: all); exit 1 if a claim fails.")
@click.option("--seeds", type=click.IntRange(1, 5), help="With --check: how many seeds to try; 5 by default.")
@click.option("--catalogue", is_flag=True, help="Print the lesson's sentences with ids, for translators.")
@click.option("--json", is_flag=True, help="With --check or --progress: print JSON.")
@click.option("--csv", is_flag=True, help="With --progress: print CSV.")
def learn(lessons: tuple[str, ...], **options: Any) -> int:
    """Take an interactive lesson, or list the lessons.

    Example: playground learn first-look

    LESSON is a name or a number from the list, a file, a system such as kafka for the first lesson about it, or a
    topic such as consistent hashing.
    """
    from playground.cli.handlers.learn import learn_lessons

    return learn_lessons(lessons, options)

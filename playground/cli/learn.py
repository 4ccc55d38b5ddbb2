"""The command `playground learn`."""

from __future__ import annotations

from typing import Any

import click


@click.command()
@click.argument("lessons", nargs=-1, metavar="[LESSON]")
@click.option("--plain", is_flag=True, help="Play it line by line without a screen, as for a screen reader.")
@click.option("--text", is_flag=True, help="Print it, without answers and solutions.")
@click.option("--html", is_flag=True, help="Print it as a web page that plays recordings of its runs.")
@click.option("--restart", is_flag=True, help="Begin again with no points, instead of where you left off.")
@click.option(
    "--lang",
    default="en",
    metavar="en|zh",
    help="The language. The Chinese is by a model, and no native reader has reviewed it.",
)
@click.option("--speed", type=float, help="Virtual seconds per second.")
@click.option("--glyphs", metavar="unicode|ascii", help="The characters that the screen uses.")
@click.option("--progress", is_flag=True, help="Print your points, hints and time in each lesson.")
@click.option("--record", is_flag=True, help="Print all you did in it, for `playground grade`.")
@click.option("--course", metavar="FOLDER", help="The lessons in this folder instead of the built-in ones.")
@click.option("--new", is_flag=True, help="Write a small lesson of this name to start from.")
@click.option("--watch", is_flag=True, help="Open it, and reload it whenever its file changes.")
@click.option("--check", is_flag=True, help="Prove these lessons, or all; exit code 1 if something is untrue.")
@click.option("--seeds", type=click.IntRange(1, 5), help="With --check: fewer than five seeds.")
@click.option("--catalogue", is_flag=True, help="Print its sentences with their ids, for a translation.")
@click.option("--json", is_flag=True, help="With --check or --progress: print JSON.")
@click.option("--csv", is_flag=True, help="With --progress: print CSV.")
def learn(lessons: tuple[str, ...], **options: Any) -> int:
    """List the lessons, or open one next to its cluster.

    LESSON is a name or a number from the list, or a file.
    """
    from playground.cli.handlers.learn import learn_lessons

    return learn_lessons(lessons, options)

"""The command `playground learn`."""

from typing import Any

import click

from playground.cli.commands import PROFILE, a_seed, settings_option
from playground.cli.sections import Sectioned

LEARN_SECTIONS = {
    "Common options": "--plain --restart --progress --lang --course",
    "Display": "--speed --glyphs",
    "Chaos scripts": "--seed --set --profile",
    "Output": "--text --html --force --record --name --json --csv",
    "Writing lessons": "--new --watch --check --seeds --catalogue",
}


@click.command(cls=Sectioned, sections=LEARN_SECTIONS)
@click.argument("lessons", nargs=-1, metavar="[LESSON]")
@click.option("--plain", is_flag=True, help="Run the lesson in plain-text mode, suitable for screen readers.")
@click.option("--text", is_flag=True, help="Print the lesson without answers or solutions.")
@click.option(
    "--html",
    is_flag=False,
    flag_value="",
    metavar="[FILE]",
    help="Write the lesson to FILE as an HTML page with playable recordings. Without FILE, print the page.",
)
@click.option("--force", is_flag=True, help="Overwrite FILE even if the playground did not write it. Requires --html.")
@click.option("--restart", is_flag=True, help="Restart the lesson with zero points instead of resuming it.")
@click.option(
    "--lang",
    default="en",
    metavar="en|zh",
    help="Lesson language (default: en). The Chinese version was translated by a language model and has not been "
    "reviewed by a native speaker.",
)
@click.option("--speed", type=float, help="Playback speed in simulated seconds per real second (default: automatic).")
@click.option(
    "--glyphs",
    metavar="unicode|ascii",
    help="Character set for the dashboard (default: unicode if the terminal supports it).",
)
@click.option("--seed", type=a_seed, help="Random seed for a chaos script (default: the script's own).")
@settings_option
@click.option("--profile", metavar="NAME", help=PROFILE)
@click.option("--progress", is_flag=True, help="Show your score, hints used and time spent per lesson.")
@click.option(
    "--record", is_flag=True, help="Print a record of your work in the lesson, for use with `playground grade`."
)
@click.option("--name", metavar="NAME", help="Student name to include in the record. Requires --record.")
@click.option("--course", metavar="DIR", help="Load lessons from DIR (default: the built-in course).")
@click.option("--new", is_flag=True, help="Create a starter lesson file named after LESSON.")
@click.option("--watch", is_flag=True, help="Reload the lesson whenever its file changes.")
@click.option(
    "--check",
    is_flag=True,
    help="Verify the claims made in the given lessons (default: all lessons). Exits with code 1 if a claim is false.",
)
@click.option(
    "--seeds",
    type=click.IntRange(1, 5),
    help="Number of seeds to verify each lesson with (default: 5). Requires --check.",
)
@click.option("--catalogue", is_flag=True, help="Print the lesson's translatable strings with their IDs.")
@click.option("--json", is_flag=True, help="Print the output of --check or --progress as JSON.")
@click.option("--csv", is_flag=True, help="Print the output of --progress as CSV.")
def learn(lessons: tuple[str, ...], **options: Any) -> int:
    """Take an interactive lesson, or list the lessons.

    Example: playground learn first-look

    LESSON is a lesson name or number, a file, a topic such as "consistent hashing", or a system such as kafka (which
    opens its first lesson). A chaos script (FILE.chaos), or its link from `playground share`, opens as a walkthrough,
    which stops at each of its comments.
    """
    from playground.cli.handlers.learn import learn_lessons

    return learn_lessons(lessons, options)

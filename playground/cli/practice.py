"""The command `playground practice`."""

from typing import Any

import click

from playground.cli.commands import a_seed
from playground.cli.sections import Sectioned

MOST_CASES = 100


PRACTICE_SECTIONS = {
    "Common options": "--list --restart --count --key --seed",
    "Display": "--plain --glyphs",
}


@click.command(cls=Sectioned, sections=PRACTICE_SECTIONS)
@click.argument("topics", nargs=-1, metavar="[TOPIC]...")
@click.option("--plain", is_flag=True, help="Use plain-text mode, suitable for screen readers.")
@click.option("--list", is_flag=True, help="List the question types and your progress.")
@click.option("--restart", is_flag=True, help="Reset your progress on the selected topics.")
@click.option(
    "--count", type=click.IntRange(1, MOST_CASES), metavar="N", help="Print a worksheet with N questions of each type."
)
@click.option("--key", is_flag=True, help="Print the answer key instead of the worksheet. Requires --count.")
@click.option(
    "--seed", type=a_seed, help="Random seed for generating questions (default: 1 with --count, otherwise random)."
)
@click.option(
    "--glyphs",
    metavar="unicode|ascii",
    help="Character set for the dashboard (default: unicode if the terminal supports it).",
)
def practice(topics: tuple[str, ...], **options: Any) -> int:
    """Answer generated exam-style questions about the algorithms.

    Example: playground practice raft

    TOPIC is ring, raft, broker, paxos or a question type from --list (default: all topics).
    """
    from playground.cli.handlers.practice import practise

    return practise(topics, options)

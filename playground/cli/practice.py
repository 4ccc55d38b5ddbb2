"""The command `playground practice`."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.commands import a_seed

MOST_CASES = 100


@click.command()
@click.argument("topics", nargs=-1, metavar="[TOPIC]...")
@click.option("--plain", is_flag=True, help="Ask in plain text, as for a screen reader.")
@click.option("--list", is_flag=True, help="Print the kinds of question, and your progress.")
@click.option("--restart", is_flag=True, help="Begin these kinds again, with none finished.")
@click.option(
    "--count", type=click.IntRange(1, MOST_CASES), metavar="N", help="Print a sheet with N cases of each kind."
)
@click.option("--key", is_flag=True, help="With --count: print the answers to that sheet instead.")
@click.option("--seed", type=a_seed, help="The same seed gives the same cases. A sheet has 1 by default.")
@click.option("--glyphs", metavar="unicode|ascii", help="The characters that the screen uses.")
def practice(topics: tuple[str, ...], **options: Any) -> int:
    """Apply the algorithms' rules to fresh cases, as in an exam.

    Example: playground practice raft

    TOPIC is ring, raft, broker or paxos, or one kind of question from --list. By default, all are asked.
    """
    from playground.cli.handlers.practice import practise

    return practise(topics, options)

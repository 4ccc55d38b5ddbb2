"""Lets a command take the `repeat:` line of a report as it was printed, and time limits with units."""

import re
from collections.abc import Callable
from typing import Any

import click

from playground.cli.commands import PROFILE, cluster_options, unfair_option
from playground.cli.node_options import NODE_SECTION
from playground.cli.sections import Sectioned
from playground.io import BadInput, brief, command_words

EPILOG = 'You can also paste the "repeat:" line from a report.'
SCENARIO_SECTIONS = {
    "Scenario": "--use --nodes --set --input",
    "Fault injection": "--profile --unfair --plant",
    **NODE_SECTION,
}
"""The help sections for the options that a `repeat:` line can contain."""

_LABEL = "repeat:"
_BEGINNINGS = (["playground", "run"], ["playground", "replay"], ["pytest"])
_QUOTED = re.compile(r"\s*(repeat:\s|playground\s+(run|replay)\s|pytest\s)")


class TakesRepeatLine(Sectioned):
    """A command whose argument RUN may be a command line that repeats the run. Its options become this command's."""

    def parse_args(self, context: click.Context, arguments: list[str]) -> list[str]:
        return super().parse_args(context, arguments if context.resilient_parsing else without_command(arguments))


def without_command(arguments: list[str]) -> list[str]:
    """The arguments, where `repeat: playground run NAME --seed 7` has become `NAME --seed 7`. Raises BadInput."""
    words = [word for argument in arguments for word in _split(argument)]
    for place in range(len(words)):
        rest = words[place + (words[place] == _LABEL) :]
        for beginning in _BEGINNINGS:
            if rest[: len(beginning)] == beginning and rest[len(beginning) :]:
                own = ["--seed" if word == "--chaos-seed" else word for word in rest[len(beginning) :]]
                return [*words[:place], *own]
    return words


def _split(argument: str) -> list[str]:
    if not _QUOTED.match(argument):
        return [argument]
    try:
        return command_words(argument)
    except ValueError:
        raise BadInput(f'unclosed quotation mark in "{brief(argument)}"; copy the whole line') from None


def run_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """The options of `playground run` that such a line may have besides a seed, a bug and a user's code."""
    profile = click.option("--profile", metavar="NAME", help=PROFILE)
    given = click.option(
        "--input", "given", metavar="PATH", help="Input file for scenarios that store a file in the cluster."
    )
    return profile(unfair_option(given(cluster_options(command))))

"""The commands `museum` and `coverage`."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.commands import PROFILE, Commands, a_seed
from playground.cli.habits import json_option
from playground.cli.shrink import shrink_museum
from playground.io.ranges import MOST_JOBS
from playground.io.terminal import say

VARY = "Guide the search by coverage: vary the seeds that reached something new."


@click.group(cls=Commands, invoke_without_command=True)
@click.pass_context
def museum(context: click.Context) -> None:
    """Plant known bugs in the servers, to see which checks catch them.

    This is mutation testing: each bug changes one rule of one system. Some come from real systems, and others break a
    rule of a paper. Without a command, it lists the bugs.
    """
    if context.invoked_subcommand is None:
        from playground.session.planted_bugs.catalogue import catalogue

        say(catalogue())


@museum.command()
@click.argument("bug")
def show(bug: str) -> None:
    """Explain a planted bug.

    Prints what it breaks, its source, the checks that should catch it, and the change as a diff.
    """
    from playground.session.planted_bugs.catalogue import description

    say(description(bug))


@museum.command()
@click.argument("bugs", nargs=-1, metavar="[BUG...]")
@click.option("--seeds", type=click.IntRange(1), default=200, show_default=True, help="The most seeds for each bug.")
@click.option("--from", "first", type=a_seed, metavar="NUMBER", default=1, show_default=True, help="The first seed.")
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, show_default=True, help="Processes to use.")
@click.option("--scenario", metavar="NAME|FILE", help="Run this scenario instead of the usual random faults.")
@json_option("the result")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--profile", "profiles", multiple=True, metavar="NAME", help=f"{PROFILE} May be repeated.")
@click.option("--heat-map", "picture", metavar="FILE", help="Draw the results as SVG.")
@click.option("--vary", is_flag=True, help=VARY)
@click.option("--ablate", is_flag=True, help="Also search with each feature of `swarm` off, and with `uniform`.")
@click.option("--ignore", multiple=True, metavar="CHECK", help="Do not count failures of this check. May be repeated.")
@click.option("--repeat", type=click.IntRange(1, 1_000), default=1, help="Searches for each bug, with different seeds.")
def run(**options: Any) -> int:
    """Plant bugs one at a time, and see which check catches each.

    It tries one seed after another until a check fails that passes without the bug. BUG is a name from the list, a
    system, or `benchmark`; by default all are planted. The faults are those of the profile `swarm`, unless you give a
    scenario or another profile. Exit code 1 if a bug is not caught.
    """
    from playground.cli.handlers.museum import hunt_bugs

    return hunt_bugs(**options)


museum.add_command(shrink_museum)


@click.command()
@click.argument("scenario", metavar="NAME|FILE")
@click.option("--seeds", type=click.IntRange(1, 10**6), default=20, show_default=True, help="Number of seeds, from 1.")
@click.option("--profile", metavar="NAME", help=PROFILE)
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, show_default=True, help="Processes to use.")
@click.option("--vary", is_flag=True, help=VARY)
def coverage(scenario: str, seeds: int, profile: str | None, jobs: int, vary: bool) -> int:
    """Show which protocol rules a scenario exercises.

    Each cell counts the runs in which a rule was followed while a kind of fault was under way. Rules, roles, settings
    and `sometimes` conditions that no run reached are listed below. Exit code 1 if a check fails.
    """
    from playground.cli.handlers.museum import show_coverage

    return show_coverage(scenario, seeds, profile, jobs, vary)

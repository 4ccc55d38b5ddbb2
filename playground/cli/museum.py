"""The commands `museum` and `coverage`."""

from typing import Any

import click

from playground.cli.commands import FAULT_PROFILES, PROFILE, Commands, a_seed
from playground.cli.habits import force_option, json_option
from playground.cli.sections import Sectioned
from playground.cli.shrink import shrink_museum
from playground.io import MOST_JOBS, say, showing_progress

VARY = "Use coverage-guided search, which mutates runs that reached new behaviour."


@click.group(cls=Commands, invoke_without_command=True)
@click.pass_context
def museum(context: click.Context) -> None:
    """Inject known bugs into servers to see which checks catch them.

    This is a form of mutation testing, in which each bug changes one rule in one system. Some bugs come from real
    systems, and others violate a rule from the algorithm's paper. Run without a subcommand to list the bugs.
    """
    if context.invoked_subcommand is None:
        from playground.system_api import catalogue

        say(catalogue())


@museum.command()
@click.argument("bug")
def show(bug: str) -> None:
    """Describe a known bug.

    Prints what the bug breaks, where it comes from, which checks should catch it, and the code change as a diff.
    """
    from playground.system_api import description

    say(description(bug))


RUN_SECTIONS = {
    "Common options": "--seeds --profile --scenario --jobs",
    "Search": "--from --repeat --vary --ablate --ignore",
    "Output": "--json --heat-map --force",
}


@museum.command(sections=RUN_SECTIONS, epilog=FAULT_PROFILES)
@click.argument("bugs", nargs=-1, metavar="[BUG...]")
@click.option("--seeds", type=click.IntRange(1), default=200, help="Maximum number of seeds to try per bug.")
@click.option("--from", "first", type=a_seed, metavar="N", default=1, help="First seed to run.")
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, help="Number of worker processes.")
@click.option("--scenario", metavar="NAME|FILE", help="Scenario to run (default: random faults).")
@json_option("the result")
@force_option
@click.option("--profile", "profiles", multiple=True, metavar="NAME", help=PROFILE)
@click.option("--heat-map", "picture", metavar="FILE", help="Write the results as an SVG heat map.")
@click.option("--vary", is_flag=True, help=VARY)
@click.option(
    "--ablate",
    is_flag=True,
    help="Run an ablation study that repeats the search with each swarm feature disabled, and with the uniform "
    "profile.",
)
@click.option("--ignore", multiple=True, metavar="CHECK", help="Ignore failures of this check.")
@click.option(
    "--repeat", type=click.IntRange(1, 1_000), default=1, help="Number of searches per bug, each with different seeds."
)
@showing_progress("Injecting bugs")
def run(**options: Any) -> int:
    """Inject bugs one at a time and report which check catches each.

    BUG is a name from `playground museum`, a system, or "benchmark" (default: all bugs).

    For each bug, tries successive seeds until a check fails with the bug but passes without it. Faults come from the
    swarm profile unless you specify a scenario or another profile. Exits with code 1 if any bug goes undetected.
    """
    from playground.cli.handlers.museum import hunt_bugs

    return hunt_bugs(**options)


museum.add_command(shrink_museum)


@click.command(cls=Sectioned, epilog=FAULT_PROFILES)
@click.argument("scenario", metavar="NAME|FILE")
@click.option("--seeds", type=click.IntRange(1, 10**6), default=20, help="Number of seeds to run, starting at seed 1.")
@click.option("--profile", metavar="NAME", help=PROFILE)
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, help="Number of worker processes.")
@click.option("--vary", is_flag=True, help=VARY)
@showing_progress("Measuring the coverage")
def coverage(scenario: str, seeds: int, profile: str | None, jobs: int, vary: bool) -> int:
    """Show which protocol rules a scenario exercises.

    Each table cell counts the runs in which a rule fired while a given type of fault was active. Rules, roles, settings
    and `sometimes` conditions that were never covered are listed below the table. Exits with code 1 if a check fails.
    """
    from playground.cli.handlers.museum import show_coverage

    return show_coverage(scenario, seeds, profile, jobs, vary)

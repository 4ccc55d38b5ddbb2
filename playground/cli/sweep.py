"""The commands `playground sweep` and `history`."""

from typing import Any

import click

from playground.cli.commands import (
    FAULT_PROFILES,
    KNOWN,
    PROFILE,
    Commands,
    a_seed,
    cluster_options,
    dask_option,
    jobs_option,
    profile_of,
    unfair_option,
)
from playground.cli.habits import force_option, json_option, scenarios_argument
from playground.cli.node_options import NODE_SECTION, node_options
from playground.cli.sections import Sectioned

a_store = click.option(
    "--store",
    envvar="PLAYGROUND_STORE",
    metavar="FILE",
    help="SQLite database of sweep results (default: $PLAYGROUND_STORE, or sweeps.sqlite in your state "
    "directory, such as ~/.local/state/cluster-playground).",
)
as_json = click.option("--json", is_flag=True, help="Print the output as JSON.")
a_count = click.IntRange(1, 10**9)


SWEEP_SECTIONS = {
    "Common options": "--seeds --time --until-failure --profile --set --shrink",
    "Cluster": "--use --nodes",
    "Search": "--from --unfair --known --jobs --dask",
    "Output": "--verbose --json --junit --html --force --store --no-store",
    **NODE_SECTION,
}


@click.command(cls=Sectioned, sections=SWEEP_SECTIONS, epilog=FAULT_PROFILES)
@scenarios_argument
@click.option(
    "--seeds",
    metavar="N|A..B",
    help="Number of seeds, or a range such as 0..9999 (default: 100, or unlimited with --time or --until-failure).",
)
@click.option("--from", "--seed", "first", type=a_seed, metavar="N", help="First seed to run (default: 1).")
@cluster_options
@click.option("--profile", metavar="NAME", help=PROFILE)
@unfair_option
@jobs_option
@dask_option
@click.option("--until-failure", is_flag=True, help="Stop at the first failure.")
@click.option("--known", multiple=True, metavar="TEXT", help=KNOWN)
@click.option("--time", metavar="TIME", help="Wall-clock time limit, such as 10min (default: none).")
@click.option("--verbose", "-v", is_flag=True, help="List the fault types that were never injected.")
@json_option("every run's result")
@click.option("--junit", metavar="FILE", help="Write a JUnit XML report with one test case per seed.")
@click.option(
    "--html", metavar="FILE", help="Write an HTML report that lists the failures and shows the first one in detail."
)
@click.option("--shrink", metavar="FILE", help="Shrink the first failure and save it as a scenario.")
@force_option
@a_store
@click.option("--no-store", is_flag=True, help="Do not save the results to the sweep database.")
@node_options
def sweep(scenarios: tuple[str, ...], store: str | None, no_store: bool, force: bool, **options: Any) -> int:
    """Run scenarios with many seeds to find rare failures.

    Example: playground sweep random-faults --seeds 10

    Prints each failure immediately, with a command to reproduce it, and groups the failures by cause at the end. Press
    Ctrl-C to stop and keep the results so far.

    Without --profile, a scenario with random faults runs under several profiles. Profiles that uncover new behaviour
    are given more seeds.

    When you sweep a single Python class, the `playground explore` search runs first, unless you pass --seeds, --from,
    --set, --profile, --known or --dask. If that search finds a failure, the sweep reports only that run.

    Exit codes: 0 if all seeds pass, 1 if a seed fails or a `sometimes` condition never holds, 3 if the result is
    undecided, 130 if interrupted. The result is undecided if no runs finished in time, no faults were injected or no
    requests succeeded.
    """
    from playground.cli.handlers.sweep import sweep_as_typed

    options["profile"] = profile_of(options["profile"], options.pop("unfair"))
    return sweep_as_typed(scenarios, store, no_store, force, options)


@click.group(cls=Commands, invoke_without_command=True)
@click.option("--last", type=a_count, metavar="N", default=20, help="Number of recent sweeps to list.")
@a_store
@as_json
@click.pass_context
def history(context: click.Context, last: int, store: str | None, json: bool) -> None:
    """List past sweeps and their results."""
    if context.invoked_subcommand is not None:
        context.default_map = {context.invoked_subcommand: {"store": store, "json": json}}
        return
    from playground.cli.handlers.history import list_sweeps

    list_sweeps(last, store, json)


@history.command()
@click.argument("number", type=a_count, required=False, metavar="[SWEEP]")
@click.option("--failed", is_flag=True, help="List only the runs that did not pass.")
@a_store
@as_json
def show(number: int | None, failed: bool, store: str | None, json: bool) -> None:
    """List the runs in a sweep (default: the most recent sweep)."""
    from playground.cli.handlers.history import list_runs

    list_runs(number, failed, store, json)


@history.command()
@a_store
@as_json
def flaky(store: str | None, json: bool) -> int:
    """Find runs that should have been identical but were not.

    Runs with the same scenario, seed and playground version must have the same digest on every machine. Exits with code
    1 if any digests differ.
    """
    from playground.cli.handlers.history import list_flaky

    return list_flaky(store, json)

"""The commands `playground sweep` and `history`."""

from __future__ import annotations

from typing import Any

import click

from playground.cli.commands import (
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
from playground.cli.habits import json_option, scenarios_argument
from playground.cli.node_options import node_options

a_store = click.option(
    "--store",
    envvar="PLAYGROUND_STORE",
    metavar="FILE",
    help="The SQLite file of results; by default in your state folder, such as ~/.local/state.",
)
as_json = click.option("--json", is_flag=True, help="Print JSON.")
a_count = click.IntRange(1, 10**9)


@click.command()
@scenarios_argument
@click.option("--seeds", metavar="N|A..B", help="A number of seeds, or a range such as 0..9999.")
@click.option("--from", "--seed", "first", type=a_seed, metavar="NUMBER", help="The first of N seeds; 1 by default.")
@cluster_options
@click.option("--profile", metavar="NAME", help=PROFILE)
@unfair_option
@jobs_option
@dask_option
@click.option("--until-failure", is_flag=True, help="Stop at the first failure.")
@click.option("--known", multiple=True, metavar="TEXT", help=KNOWN)
@click.option("--time", metavar="TIME", help="Stop after this much real time, such as 10min.")
@json_option("every run's result")
@click.option("--junit", metavar="FILE", help="Write JUnit XML, with a test for each seed.")
@click.option("--html", metavar="FILE", help="Write a page with the failures, the first one in full.")
@click.option("--shrink", metavar="FILE", help="Write the first failure as a small scenario.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@a_store
@click.option("--no-store", is_flag=True, help="Do not keep the results.")
@node_options
def sweep(scenarios: tuple[str, ...], store: str | None, no_store: bool, force: bool, **options: Any) -> int:
    """Run scenarios under many seeds to find rare failures.

    Example: playground sweep random-faults --seeds 10

    Without --profile, the seeds of a scenario with random faults are shared among several profiles, and those that
    reach new behaviour get more of them.

    A single Python class is first searched as by `playground explore`, unless --seeds, --from, --set, --profile,
    --known or --dask is given. If that finds a failure, it is the only run of the sweep.

    Prints each failure at once, with the command that repeats it, and groups the failures by cause in the end. It
    tries 100 seeds by default, and has no limit with --time or --until-failure. Ctrl-C keeps the results so far.

    Exit code 0 if all seeds pass, 1 if one fails or a `sometimes` never holds, 3 if no seed has ended in time,
    no fault was injected or no request succeeded, 130 after Ctrl-C.
    """
    from playground.cli.handlers.sweep import sweep_as_typed

    options["profile"] = profile_of(options["profile"], options.pop("unfair"))
    return sweep_as_typed(scenarios, store, no_store, force, options)


@click.group(cls=Commands, invoke_without_command=True)
@click.option("--last", type=a_count, metavar="N", default=20, show_default=True, help="How many sweeps to list.")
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
@click.option("--failed", is_flag=True, help="Only the runs that did not pass.")
@a_store
@as_json
def show(number: int | None, failed: bool, store: str | None, json: bool) -> None:
    """List the runs of a sweep, by default the last one."""
    from playground.cli.handlers.history import list_runs

    list_runs(number, failed, store, json)


@history.command()
@a_store
@as_json
def flaky(store: str | None, json: bool) -> int:
    """Find runs that should have been identical, but were not.

    Runs with the same scenario, seed and version of the playground must have the same digest on every machine. Exit
    code 1 if any digests differ.
    """
    from playground.cli.handlers.history import list_flaky

    return list_flaky(store, json)

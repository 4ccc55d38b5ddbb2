"""The commands `shrink` and `museum shrink`. As in `main`, modules are imported only when they are needed."""

import sys
from functools import partial

import click

from playground.cli.causes import another_seed
from playground.cli.commands import PLANT, RUN, a_seed, profile_of
from playground.cli.habits import force_option, time_option
from playground.cli.node_options import node_options
from playground.cli.repeat_line import EPILOG, SCENARIO_SECTIONS, TakesRepeatLine, run_options
from playground.cli.sections import Sectioned
from playground.io import MOST_JOBS, BadInput, say, showing_progress

a_limit = partial(time_option, "limit", default=120)


SHRINK_SECTIONS = {
    "Common options": "--seed --check --time --to --force",
    **SCENARIO_SECTIONS,
}


@click.command(cls=TakesRepeatLine, argument_help=f"{RUN} {EPILOG}", sections=SHRINK_SECTIONS)
@click.argument("run")
@another_seed
@click.option(
    "--check",
    default="",
    metavar="NAME",
    help="Check that must still fail after shrinking (default: the check that failed the run).",
)
@click.option("--plant", metavar="BUG", help=PLANT)
@a_limit(help="Time limit for shrinking, such as 90s (default: 2min).")
@click.option("--to", metavar="FILE", help="Write the shrunk scenario to FILE (default: standard output).")
@force_option
@click.option("--chaos-schedule", "schedule", hidden=True, help="As in the repeat line of a test.")
@run_options
@node_options
@showing_progress("Shrinking")
def shrink(
    run: str,
    seed: int | None,
    check: str,
    plant: str | None,
    limit: float,
    to: str | None,
    force: bool,
    profile: str | None = None,
    unfair: bool = False,
    given: str | None = None,
    schedule: str | None = None,
    settings: tuple[str, ...] = (),
) -> int:
    """Shrink a failing run to a small scenario.

    Removes faults, operations, nodes, clients and settings, and shortens the run, as long as the same check still
    fails. The resulting scenario pins the random choices that trigger the failure, so it usually fails with other seeds
    too. Press Ctrl-C to stop and keep the smallest scenario found so far.

    If your own node class fails a safety check under random faults, the `playground explore` search runs first. If RUN
    is FILE.py::TEST, pytest shrinks that test's fault schedule.
    """
    from playground.cli.handlers.opening import opened
    from playground.cli.handlers.shrink import shrink_class, shrink_run
    from playground.io import Output
    from playground.system_api import with_bug

    if ".py::" in run:
        if check or plant or to or profile or unfair or given or settings:
            raise BadInput("only --seed and --time are supported when shrinking a pytest test")
        return _shrink_test(run, seed, limit, schedule)
    if schedule is not None:
        raise BadInput("--chaos-schedule requires a pytest test, given as FILE.py::TEST")
    output = Output("--to", to, force, (run,)) if to is not None else None
    with with_bug(plant):
        found = opened(run, seed, settings=settings).varied(profile_of(profile, unfair), given, settings)
    if not (plant or settings) and shrink_class(run, found.run, check, limit, output, seed is None):
        return 0
    with found.excusing():
        return shrink_run(found.run, check, limit, output, plant or found.plant, found.expect) or found.code


def _shrink_test(test: str, seed: int | None, limit: float, schedule: str | None = None) -> int:
    """Only pytest can run a test with its fixtures, and the plugin shrinks whatever fails."""
    import subprocess
    from importlib.util import find_spec

    if find_spec("pytest") is None:
        raise BadInput("shrinking a test requires pytest, which is not installed")
    options = [f"--chaos-shrink={max(1, round(limit))}", *([] if seed is None else [f"--chaos-seed={seed}"])]
    options += [] if schedule is None else [f"--chaos-schedule={schedule}"]
    code = subprocess.call([sys.executable, "-m", "pytest", "-q", *options, test])
    if code != 1:
        raise BadInput("pytest could not run this test" if code else "the test passes, so there is nothing to shrink")
    return 0


@click.command("shrink", cls=Sectioned)
@click.argument("bugs", nargs=-1, metavar="[BUG...]")
@click.option("--seeds", type=click.IntRange(1), default=20, help="Maximum number of seeds to try per bug.")
@click.option("--from", "first", type=a_seed, default=1, metavar="N", help="First seed to run.")
@a_limit(help="CPU time limit per bug, such as 60s (default: 2min).")
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, help="Number of worker processes.")
@showing_progress("Shrinking")
def shrink_museum(bugs: tuple[str, ...], seeds: int, limit: float, jobs: int, first: int = 1) -> None:
    """Measure how well shrinking works on known bugs.

    For each bug, shrinks the first run that fails under random faults. BUG is a name from `playground museum` or a
    system (default: all bugs).
    """
    from playground.cli.handlers.shrink import museum_lines, shrunk
    from playground.io import spread
    from playground.system_api import chosen

    names = chosen(bugs)
    for line in museum_lines(names, spread(partial(shrunk, seeds=seeds, seconds=limit, first=first), names, jobs)):
        say(line)

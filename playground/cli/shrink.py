"""The commands `shrink` and `museum shrink`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

import sys
from functools import partial

import click

from playground.cli.causes import another_seed
from playground.cli.commands import PLANT, RUN, a_seed, profile_of
from playground.cli.habits import former_name, time_option
from playground.cli.node_options import node_options
from playground.cli.repeat_line import EPILOG, Seconds, TakesRepeatLine, run_options
from playground.io.errors import BadInput
from playground.io.ranges import MOST_JOBS
from playground.io.terminal import say

a_limit = partial(time_option, "limit", former=former_name("--limit", Seconds()), default=120)


@click.command(cls=TakesRepeatLine, epilog=f"{RUN} {EPILOG} For FILE.py::TEST, pytest shrinks the faults of that test.")
@click.argument("run")
@another_seed
@click.option("--check", default="", metavar="NAME", help="The check to keep failing; by default what failed the run.")
@click.option("--plant", metavar="BUG", help=PLANT)
@a_limit(help="Stop after this time, such as 90s; by default 2min.")
@click.option("--to", metavar="FILE", help="Write the scenario instead of printing it.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--chaos-schedule", "schedule", hidden=True, help="As in the repeat line of a test.")
@run_options
@node_options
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
    """Reduce a failing run to a small scenario.

    It removes faults, operations, time, nodes, clients and settings for as long as the same check fails. The scenario
    fixes the random choices that the failure needs, so it usually fails under other seeds too. Ctrl-C keeps the best
    one so far.

    If your own class fails a safety check under random faults, the search of `playground explore` is tried first.
    """
    from playground.cli.handlers.opening import opened
    from playground.cli.handlers.shrink import shrink_class, shrink_run
    from playground.io.output_file import Output
    from playground.session.planted_bugs.catalogue import with_bug

    if ".py::" in run:
        if check or plant or to or profile or unfair or given or settings:
            raise BadInput("a test is shrunk to a schedule, not to a scenario; it takes only --seed and --time")
        return _shrink_test(run, seed, limit, schedule)
    if schedule is not None:
        raise BadInput("--chaos-schedule is for a test, as in FILE.py::TEST")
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
        raise BadInput("shrinking a test needs pytest, which is not installed")
    options = [f"--chaos-shrink={max(1, round(limit))}", *([] if seed is None else [f"--chaos-seed={seed}"])]
    options += [] if schedule is None else [f"--chaos-schedule={schedule}"]
    code = subprocess.call([sys.executable, "-m", "pytest", "-q", *options, test])
    if code != 1:
        raise BadInput("pytest could not run this test" if code else "the test passes, so there is nothing to shrink")
    return 0


@click.command("shrink")
@click.argument("bugs", nargs=-1, metavar="[BUG...]")
@click.option("--seeds", type=click.IntRange(1), default=20, show_default=True, help="The most seeds for each bug.")
@click.option("--from", "first", type=a_seed, default=1, show_default=True, metavar="NUMBER", help="The first seed.")
@a_limit(help="Processor time for each bug, such as 60s; by default 2min.")
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, show_default=True, help="Processes to use.")
def shrink_museum(bugs: tuple[str, ...], seeds: int, limit: float, jobs: int, first: int = 1) -> None:
    """Measure how small the failures of planted bugs become.

    For each bug, it shrinks the first run with random faults that fails. BUG is a name from the list, or a system; by
    default all are planted.
    """
    from playground.cli.handlers.shrink import museum_lines, shrunk
    from playground.io.processes import spread
    from playground.session.planted_bugs.catalogue import chosen

    names = chosen(bugs)
    for line in museum_lines(names, spread(partial(shrunk, seeds=seeds, seconds=limit, first=first), names, jobs)):
        say(line)

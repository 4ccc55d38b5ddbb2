"""The command line. Bad input ends in one sentence and exit code 2. Modules are imported only when they are needed.

Exit codes: 0 success, 1 a check failed, 2 bad input, 3 undecided or not the saved run, 70 a bug in the playground,
130 Ctrl-C. The screen also exits with 143 after SIGTERM and 129 after SIGHUP.
"""

from __future__ import annotations

import atexit
import errno
import gc
import os
import sys
import traceback
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import click

from nodes import is_compiled
from playground.cli.commands import (
    PROFILE,
    RUN,
    a_seed,
    cluster_options,
    dask_option,
    jobs_option,
    plantable,
    profile_of,
    unfair_option,
)
from playground.cli.completion import VARIABLE, offer_names
from playground.cli.contents import SHOWS_ALL, MainCommands
from playground.cli.habits import json_option, scenarios_argument
from playground.cli.hash_seed import restart_with_fixed_hashes
from playground.cli.node_options import node_options
from playground.cli.sections import Sectioned
from playground.io.errors import BUG, DEBUG, BadInput, Recoverable, RunFailed, mistakes_in
from playground.io.escaping import as_command, brief, visible
from playground.io.garbage import without_collector
from playground.io.ranges import MOST_JOBS
from playground.io.terminal import outlets, say, say_json, tell

STOPPED = 130

LONGEST = 500
"""Characters of an error about the command line, which repeats what was typed."""

OF_A_STREAM = (errno.ENOSPC, errno.EFBIG, errno.EDQUOT, errno.EIO, errno.EAGAIN, errno.EBADF)
"""Errors of a stream that cannot be written."""

one_seed = click.option(
    "--seed", type=a_seed, metavar="NUMBER", help="The seed of all random numbers; by default the scenario's."
)
as_json = click.option("--json", is_flag=True, help="Print JSON.")
several_jobs = click.option(
    "--jobs", type=click.IntRange(1, MOST_JOBS), default=2, show_default=True, help="Processes to use."
)
EVENT_OPTIONS = (
    click.option(
        "--events",
        is_flag=False,
        flag_value="",
        metavar="[WORDS|FILE.jsonl]",
        help="Print what happened, event by event. WORDS are as for --only, and a FILE is as for --events-to.",
    ),
    click.option("--events-to", metavar="FILE", help="Write the events as JSON lines."),
    click.option(
        "--only",
        metavar="WORDS",
        help="Keep only events with these words, as in raft,n3,leader. -commit drops those with that word.",
    ),
    click.option("--around", metavar="TIME", help='Keep only events this close to the first violation, such as "2s".'),
    click.option("--routine", is_flag=True, help="Also print routine events, such as each new commit index."),
    click.option("--ids", is_flag=True, help="Print each event with its rule id and message numbers."),
)


def event_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """The options that print, save and choose events."""
    for option in reversed(EVENT_OPTIONS):
        command = option(command)
    return command


def _version(context: click.Context, option: click.Parameter, wanted: bool) -> None:
    if wanted and not context.resilient_parsing:
        from playground.io.release import this_release

        say(f"playground {this_release()} ({'compiled' if is_compiled() else 'pure Python'})")
        context.exit()


def _help_all(context: click.Context, option: click.Parameter, wanted: bool) -> None:
    if wanted and not context.resilient_parsing:
        context.meta[SHOWS_ALL] = True
        say(context.get_help())
        context.exit()


@click.group(
    cls=MainCommands,
    invoke_without_command=True,
    epilog='"playground COMMAND --help" explains a command.',
    context_settings={"help_option_names": ["--help", "-h"]},
)
@click.option(
    "--version", is_flag=True, expose_value=False, is_eager=True, callback=_version, help="Show the version and exit."
)
@click.option(
    "--help-all",
    is_flag=True,
    expose_value=False,
    is_eager=True,
    callback=_help_all,
    help="Show all commands and exit.",
)
@click.pass_context
def app(context: click.Context) -> int:
    """A deterministic simulator of distributed systems: Raft, Paxos, and systems like Kafka, ZooKeeper and Dynamo.

    \b
    Start with one of these:
      playground                    watch three systems, and break them
      playground run FILE           script faults, such as "kill leader for 2s"
      playground learn first-look   learn the algorithms, step by step
    """
    if context.invoked_subcommand is not None:
        return 0
    if sys.stdout.isatty():
        return open_screen(coach=True)
    from playground.cli.handlers.run import Options, run_all

    return run_all(["raft-leader-crash"], Options())


RUN_SECTIONS = {
    "Common options": "--seed --use --set --verbose --html",
    "What if": "--nodes --each-fault --show-settings --compare --seeds --jobs --dask",
    "Harder tests": "--profile --unfair --plant --verify-determinism",
    "Files": "--show-script --json --junit --save --history --input --force",
    "The event log": "--events --events-to --only --around --routine --ids",
    "For your own servers": "--node --with --real-time --lockstep",
}
RUN_EXIT_CODES = (
    "The exit code is 0 if all checks pass, 1 if one fails, and 3 if one is undecided. "
    "Ctrl-C reports the run up to that moment, with exit code 130."
)


@app.command(cls=Sectioned, sections=RUN_SECTIONS, epilog=RUN_EXIT_CODES)
@scenarios_argument
@one_seed
@cluster_options
@click.option(
    "--each-fault",
    is_flag=True,
    help="Shut down, kill, pause and isolate each server and zone. Exit code 1 if something stays down or is lost.",
)
@click.option("--show-script", is_flag=True, help="Print a built-in scenario, to begin your own file, and do not run.")
@click.option("--show-settings", is_flag=True, help="Print all settings in force as `set` lines, and do not run.")
@click.option(
    "--compare",
    multiple=True,
    metavar="KEY=A,B",
    help="Print a table with a column for each value, as in nodes=3,5,7. Given twice, it combines the values.",
)
@click.option("--seeds", metavar="N|A..B", help="Give the median and the worst of these seeds; five with --compare.")
@jobs_option
@dask_option
@json_option("the report")
@click.option("--junit", metavar="FILE", help="Write JUnit XML, with a test for each check.")
@click.option("--html", metavar="FILE", help="Write the report as one page, with diagrams.")
@click.option("--history", metavar="FILE", help="Write the clients' operations as JSON lines.")
@click.option("--save", metavar="FILE", help="Save the run, for `playground replay`.")
@click.option("--verbose", "-v", is_flag=True, help="Report every check and all statistics.")
@click.option("--verify-determinism", is_flag=True, help="Run twice and report the first difference, if any.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--input", "given", metavar="PATH", help="For scenarios that store a file: use this one.")
@event_options
@click.option("--profile", metavar="NAME", help=PROFILE)
@plantable
@unfair_option
@node_options
@without_collector()  # For a quick start. `run_all` turns it on again.
def run(
    scenarios: tuple[str, ...],
    profile: str | None,
    unfair: bool,
    seed: int | None,
    json: str | None,
    junit: str | None,
    html: str | None,
    history: str | None,
    save: str | None,
    verbose: bool,
    verify_determinism: bool,
    force: bool,
    given: str | None,
    events: str | None,
    events_to: str | None,
    only: str | None,
    around: str | None,
    routine: bool,
    ids: bool,
    settings: tuple[str, ...] = (),
    compare: tuple[str, ...] = (),
    seeds: str | None = None,
    jobs: int | None = None,
    dask: str | None = None,
    show_settings: bool = False,
    each_fault: bool = False,
    show_script: bool = False,
) -> int:
    """Run a chaos script or a scenario, and report outages and checks.

    Example: playground run one-crash

    NAME is from `playground list`, or a system such as kafka. FILE is a TOML scenario or a chaos script like this, and
    - is standard input:

    \b
      kill leader for 2s
      partition n1 n2 | n3 n4 n5 for 2s
      expect lost-writes() == 0
    """
    from playground.cli.event_options import EventOptions
    from playground.cli.handlers.run import Options, print_script, print_settings, run_all

    if show_script:
        if settings or compare or profile or unfair or seed is not None:
            raise BadInput("--show-script prints a scenario as it is; make your changes in the copy")
        return print_script(scenarios)
    if show_settings:
        return print_settings(scenarios, settings)
    if given == "":
        raise BadInput("--input needs the path of a file, not an empty text")
    log = EventOptions.typed(events, events_to, only, around, routine, ids)
    options = Options(seed, json, history, save, verify_determinism, given or "", force, verbose, log, junit, html)
    comparing = None
    if compare or each_fault or (seeds, jobs, dask) != (None, None, None):
        from playground.cli.handlers.compare import Request

        comparing = Request(compare, seeds, jobs, dask, each_fault)
    return run_all(list(scenarios), options, profile_of(profile, unfair), settings, comparing)


@app.command("list")
@click.argument("words", nargs=-1, metavar="[WORD...]")
@click.option("--all", "-a", "shows_all", is_flag=True, help="List every scenario, also on a terminal.")
@as_json
def list_scenarios(json: bool, words: tuple[str, ...] = (), shows_all: bool = False) -> None:
    """List the examples and the other built-in scenarios.

    Example: playground list kafka

    Each WORD narrows the list. It is a system (raft, kafka, zookeeper, etcd, ...), or a part of a name or a title.
    Without one, a terminal gets only the examples. With words, a terminal also gets the lessons on that topic.
    """
    from playground.runs.scenarios.listing import example_list, scenario_list

    if json:
        say_json(scenario_list(True, words))
    elif words and sys.stdout.isatty():
        from playground.cli.handlers.listing import with_lessons

        say(with_lessons(words))
    elif shows_all or not sys.stdout.isatty():
        say(scenario_list(False, words))
    else:
        say(example_list())


@app.command()
@click.argument("recording", metavar="FILE")
@click.option("--until", metavar="TIME", help='Stop at this virtual time, such as "12.5s".')
@click.option("--as-typed", is_flag=True, help="Evaluate leader(raft) and the like again, not as recorded.")
@click.option("--history", metavar="FILE", help="Write the clients' operations as JSON lines.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@plantable
@event_options
def replay(
    recording: str,
    until: str | None,
    as_typed: bool,
    history: str | None,
    force: bool,
    events: str | None,
    events_to: str | None,
    only: str | None,
    around: str | None,
    routine: bool,
    ids: bool,
) -> int:
    """Repeat a saved run.

    FILE comes from `run --save` or from the key S on the screen; a line from `playground share` works too. The command
    prints the run's digest (a hash of all its events) and the state of the cluster. If this release plays the run
    differently, it says where and why, shows the saved verdict, history and events, and exits with code 3.
    """
    from playground.cli.event_options import EventOptions
    from playground.cli.handlers.replay import Options, replay

    log = EventOptions.typed(events, events_to, only, around, routine, ids)
    text, code = replay(recording, Options(until, log, history, as_typed, force))
    say(text)
    return code


@app.command(epilog=RUN)
@click.argument("first", metavar="A")
@click.argument("second", metavar="[B]", required=False)
@click.option(
    "--set", "settings", multiple=True, metavar="KEY=VALUE", help="A setting for B, as in raft.pre_vote=false."
)
@click.option("--seeds", type=click.IntRange(1, 10_000), help="Seeds to compare; 100 with --set, otherwise 1.")
@several_jobs
@click.option("--verbose", "-v", is_flag=True, help="Show every figure, also messages, requests and latencies.")
@as_json
def diff(
    first: str,
    second: str | None,
    settings: tuple[str, ...],
    seeds: int | None,
    jobs: int,
    verbose: bool = False,
    json: bool = False,
) -> int:
    """Compare two runs, or measure the effect of a setting.

    Prints where the runs A and B diverge, and their outcomes. With --set and no B, it compares A with a changed copy
    of itself. Exit code 0 if the runs are equal, 1 if not.
    """
    from playground.cli.handlers.travel import compare

    return compare(first, second, settings, seeds, jobs, verbose=verbose, prints_json=json)


@app.command(epilog=RUN)
@click.argument("run")
@click.option("--at", metavar="TIME", help='Only up to this moment, such as "2.5s".')
@one_seed
@cluster_options
@plantable
def share(run: str, at: str | None, seed: int | None, settings: tuple[str, ...]) -> int:
    """Encode a run as one line of text that others can replay."""
    from playground.cli.handlers.travel import share

    return share(run, at, seed, settings)


@app.command("open", epilog=RUN)
@click.argument("run")
@click.option("--why", is_flag=True, help="Open at the first violation instead, with its causes.")
@click.option("--check", default="", metavar="NAME", help="Open at the violation of this check, with its causes.")
@one_seed
@cluster_options
@plantable
def open_run(run: str, why: bool, check: str, seed: int | None, settings: tuple[str, ...]) -> int:
    """Replay a found bug step by step, or any other run at its end.

    Example: playground open primary-backup-lost-write --why
    """
    from playground.cli.handlers.screen import open_recording

    return open_recording(run, why, check, seed, settings)


@app.command()
@click.argument("scenario", required=False, metavar="[NAME|FILE|PROGRAM]")
@click.argument("programs", nargs=-1, metavar="[PROGRAM]...")
@click.option("--write", "writes", multiple=True, metavar="TEMPLATE", help="For programs: send writes, as in test.")
@click.option("--variables", default="", metavar="NAME", help="For programs: what has a server's state, as in test.")
@one_seed
@cluster_options
@click.option("--profile", metavar="NAME", help="Add random faults to a script or a scenario, as in run.")
@click.option("--speed", type=float, help="Simulated seconds per real second; 0.005 is slow enough to watch messages.")
@click.option("--glyphs", metavar="unicode|ascii", help="The characters that the screen uses.")
@click.option("--from-zero", is_flag=True, help="Start at time zero, so that the first elections are visible.")
@plantable
@node_options
def play(
    scenario: str | None,
    seed: int | None,
    speed: float | None,
    glyphs: str | None,
    from_zero: bool,
    settings: tuple[str, ...] = (),
    programs: tuple[str, ...] = (),
    writes: tuple[str, ...] = (),
    variables: str = "",
    profile: str | None = None,
) -> int:
    """Watch a cluster in a terminal UI, and inject faults by hand.

    Example: playground play one-crash

    NAME is a scenario from `playground list`, or a system such as kafka for its first scenario. Without one, five
    systems run side by side, and the screen opens when each has answered a client. To watch a cluster of your own,
    give the start line of each server: playground play "raft.py 0" "raft.py 1" "raft.py 2".
    """
    if profile is not None and (programs or not scenario):
        raise click.UsageError('--profile needs a script or a scenario, as in "play outage.chaos --profile leaders"')
    if scenario and programs:
        from playground.cli.handlers.screen import show_programs

        return show_programs((scenario, *programs), writes, variables, seed, speed, glyphs, settings)
    if writes or variables:
        raise click.UsageError('--write and --variables need the start lines of servers, as in "raft.py 0" "raft.py 1"')
    return open_screen(scenario, seed, speed, glyphs, from_zero, settings=settings, profile=profile)


@app.command(hidden=True)
@click.argument("folder", default="docs")
@click.option("--write", is_flag=True, help="Update the pages.")
def docs(folder: str, write: bool) -> int:
    """Compare the reference's generated tables with the code.

    Prints the pages under FOLDER that differ. Exit code 1 if there are any, unless --write updates them.
    """
    from playground.cli.handlers.docs.tables import update_pages

    return update_pages(Path(folder), write)


@without_collector()  # For a quick start. The app turns it on again.
def open_screen(
    scenario: str | None = None,
    seed: int | None = None,
    speed: float | None = None,
    glyphs: str | None = None,
    from_zero: bool = False,
    coach: bool = False,
    settings: tuple[str, ...] = (),
    profile: str | None = None,
) -> int:
    """Show the screen until the person leaves it. Returns the exit code."""
    from playground.cli.handlers.screen import show_cluster

    return show_cluster(scenario, seed, speed, glyphs, from_zero, coach, settings, profile)


def main() -> None:
    """The entry point of the command `playground`."""
    if os.environ.get(VARIABLE):
        offer_names(app)
        app.main(prog_name="playground", complete_var=VARIABLE)
    restart_with_fixed_hashes(sys.argv[1:])
    atexit.register(gc.freeze)  # Python's last garbage collections would take a sixth of a short run.
    sys.exit(_main(sys.argv[1:]))


def _main(arguments: list[str]) -> int:
    try:
        with outlets():
            return _run(arguments)
    except KeyboardInterrupt:  # It can also come while an error is being worded.
        return STOPPED
    except OSError as error:
        return _complain(f"standard output: {error.strerror or error}")


def _run(arguments: list[str]) -> int:
    try:
        try:
            return _dispatch(arguments)
        except Recoverable as error:
            with error.second_attempt():
                return _dispatch(arguments)
    except (BadInput, click.ClickException) as error:
        return _complain(*_reasons(error, arguments))
    except (KeyboardInterrupt, click.Abort):
        return STOPPED
    except OSError as error:
        usual = "standard output" if error.errno in OF_A_STREAM else "the system refuses"
        return _complain(f"{error.filename or usual}: {error.strerror or error}")
    except Exception as error:
        return _confess(error, arguments)


def _dispatch(arguments: list[str]) -> int:
    return int(app.main(arguments, prog_name="playground", standalone_mode=False) or 0)


def _reasons(error: BadInput | click.ClickException, arguments: list[str]) -> Sequence[str]:
    from playground.cli.guesses import on_refusal

    if advice := on_refusal(app, arguments, error):
        return [brief(" ".join(advice.split()), LONGEST)]
    if isinstance(error, BadInput):
        return mistakes_in(error)
    return [brief(" ".join(error.format_message().split()), LONGEST)]


def _complain(*sentences: str) -> int:
    for sentence in sentences:
        tell(f"playground: {visible(sentence)}")
    return 2


def _confess(error: Exception, arguments: list[str]) -> int:
    """Report a bug: any exception other than BadInput is one."""
    if os.environ.get(DEBUG):
        traceback.print_exception(error)
    what = str(error) if isinstance(error, RunFailed) else f"{type(error).__name__}: {error}"
    tell(f"playground: this is a bug in the playground. {what}")
    if isinstance(error, RunFailed):
        tell(error.again)
    before = f", set the environment variable {DEBUG} to 1:" if sys.platform == "win32" else f": {DEBUG}=1"
    tell(f"to repeat it with a traceback{before} playground {as_command(arguments)}")
    return BUG

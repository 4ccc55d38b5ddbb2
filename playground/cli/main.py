"""The entry point of the `playground` command, its core subcommands, and its error handling.

The functions here declare options and delegate to `playground.cli.handlers`. Each imports its handler only when it is
called, to keep startup fast. The docstrings of the commands are their `--help` text, and each `*_SECTIONS` table groups
a command's options under headings in that text. The other subcommands are registered in `contents.ELSEWHERE`.

Some shared decorators do not map to a parameter of the same name:

    cluster_options   adds --use, --nodes and --set, which all arrive in `settings`
    plantable         adds --plant, which activates a deliberate bug for the duration of the command
    node_options      adds the options for the user's own servers, which the scenario loader applies

A command returns its exit code, and raises `BadInput` for an error that the user can correct. It prints with `say` to
standard output and with `tell` to standard error.

`main` turns every exception into a short message and one of these exit codes:

    0    success
    1    a check failed
    2    invalid input, or an operating system error
    3    the result is undecided, or a replay differs from the saved run
    70   a bug in the playground
    130  interrupted by Ctrl-C

The dashboard also exits with 143 after SIGTERM and with 129 after SIGHUP.
"""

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
    FAULT_PROFILES,
    PROFILE,
    RUN,
    a_seed,
    cluster_options,
    dask_option,
    jobs_option,
    noting_settings,
    plantable,
    profile_of,
    unfair_option,
)
from playground.cli.completion import VARIABLE, offer_names
from playground.cli.contents import SHOWS_ALL, MainCommands
from playground.cli.habits import force_option, json_option, scenarios_argument
from playground.cli.hash_seed import restart_with_fixed_hashes
from playground.cli.node_options import NODE_SECTION, node_options
from playground.io import (
    BUG,
    DEBUG,
    EXIT_INTERRUPTED,
    MOST_JOBS,
    BadInput,
    Recoverable,
    RunFailed,
    as_command,
    brief,
    mistakes_in,
    outlets,
    say,
    say_json,
    tell,
    visible,
    withholding,
    without_collector,
    without_withheld,
)

_INVALID_INPUT = 2
"""The exit code for invalid input and for operating system errors."""

LONGEST = 500
"""The maximum length of a usage error, in characters. Such errors quote the user's input, which may be of any size."""

STREAM_ERRNOS = (errno.ENOSPC, errno.EFBIG, errno.EDQUOT, errno.EIO, errno.EAGAIN, errno.EBADF)
"""The error numbers that are attributed to standard output when an OSError names no file."""

# Options that several commands share.
one_seed = click.option("--seed", type=a_seed, metavar="N", help="Random seed (default: the scenario's seed).")
as_json = click.option("--json", is_flag=True, help="Print the output as JSON.")
several_jobs = click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, help="Number of worker processes.")
EVENT_OPTIONS = (
    click.option(
        "--events",
        is_flag=False,
        flag_value="",
        metavar="[WORDS|FILE.jsonl]",
        help="Print the event log. Pass WORDS to filter it (like --only), or a FILE to save it instead (like "
        "--events-to).",
    ),
    click.option("--events-to", metavar="FILE", help="Write the event log to FILE in JSON Lines format."),
    click.option(
        "--only",
        metavar="WORDS",
        help='Filter the event log by comma-separated keywords, such as raft,n3,leader. Prefix a keyword with "-" to '
        "exclude matching events.",
    ),
    click.option("--around", metavar="TIME", help="Show only events within TIME of the first violation, such as 2s."),
    click.option(
        "--routine", is_flag=True, help="Include routine events, such as commit index updates, in the event log."
    ),
    click.option("--ids", is_flag=True, help="Include rule IDs and message numbers in the event log."),
)


def event_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Decorate a command with the options that print, save and filter the event log."""
    for option in reversed(EVENT_OPTIONS):  # Decorators apply from the bottom up, so this keeps the order in the help.
        command = option(command)
    return command


def _print_version(context: click.Context, option: click.Parameter, is_requested: bool) -> None:
    """Handle `--version`: print the release and the kind of build, and exit."""
    if is_requested and not context.resilient_parsing:
        from playground.io import this_release

        build = "compiled" if is_compiled() else "pure Python"
        say(f"playground {this_release()} ({build})")
        context.exit()


def _print_all_commands(context: click.Context, option: click.Parameter, is_requested: bool) -> None:
    """Handle `--help-all`: print the help with every command listed, and exit."""
    if is_requested and not context.resilient_parsing:
        context.meta[SHOWS_ALL] = True
        say(context.get_help())
        context.exit()


@click.group(
    cls=MainCommands,
    invoke_without_command=True,
    epilog='Run "playground COMMAND -h" for a command\'s common options, or "playground COMMAND --help" for all of '
    "them.",
)
@click.option(
    "--version",
    is_flag=True,
    expose_value=False,
    is_eager=True,
    callback=_print_version,
    help="Show the version and exit.",
)
@click.option(
    "--help-all",
    is_flag=True,
    expose_value=False,
    is_eager=True,
    callback=_print_all_commands,
    help="Show all commands and exit.",
)
@click.pass_context
def app(context: click.Context) -> int:
    """A deterministic simulator of distributed systems, including Raft, Paxos and models of Kafka, ZooKeeper and
    Dynamo.

    \b
    Start with one of these:
      playground                    watch three systems and inject faults
      playground run FILE           script faults, such as "kill leader for 2s"
      playground learn first-look   learn the algorithms step by step
    """
    if context.invoked_subcommand is not None:
        return 0
    if sys.stdout.isatty():
        return open_screen(coach=True)

    # The terminal UI needs a terminal, so piped output gets the report of an example instead.
    from playground.cli.handlers.run import run_all
    from playground.cli.handlers.run_options import Options

    return run_all(["raft-leader-crash"], Options())


# ---------------------------------------------------------------- subcommands

RUN_SECTIONS = {
    "Common options": "--seed --use --set --verbose --markdown --html",
    "Scenario": "--nodes --input --show-script --show-settings",
    "Fault injection": "--each-fault --profile --unfair --plant",
    "Multiple runs": "--compare --seeds --jobs --dask --verify-determinism",
    "Output": "--json --junit --save --history --force",
    "Event log": "--events --events-to --only --around --routine --ids",
    **NODE_SECTION,
}
RUN_EXIT_CODES = (
    "Exit codes: 0 if all checks pass, 1 if a check fails, 3 if the result is undecided, 130 if "
    "interrupted. Pressing Ctrl-C prints a partial report."
)


@app.command(sections=RUN_SECTIONS, epilog=f"{FAULT_PROFILES}\n\n{RUN_EXIT_CODES}")
@scenarios_argument
@one_seed
@cluster_options
@click.option(
    "--each-fault",
    is_flag=True,
    help="Shut down, kill, pause and isolate each server and zone in separate runs. Exits with code 1 if a "
    "service stays unavailable, requests keep failing, consumers keep lagging, or data is lost.",
)
@click.option("--show-script", is_flag=True, help="Print a built-in scenario, or Kafka's output as a script, and exit.")
@click.option("--show-settings", is_flag=True, help="Print the effective settings as `set` lines and exit.")
@click.option(
    "--compare",
    multiple=True,
    metavar="KEY=A,B",
    callback=noting_settings,
    help="Compare values of a setting side by side, such as nodes=3,5,7. With several settings, every "
    "combination is run.",
)
@click.option(
    "--seeds",
    metavar="N|A..B",
    help="Run N seeds, or seeds A to B, and report the median and worst results (default: 5 for a comparison, "
    "otherwise 1).",
)
@jobs_option
@dask_option
@json_option("the report")
@click.option("--junit", metavar="FILE", help="Write a JUnit XML report with one test case per check.")
@click.option("--markdown", metavar="FILE", help="Write a Markdown report to paste into a design review.")
@click.option("--html", metavar="FILE", help="Write an HTML report with diagrams.")
@click.option("--history", metavar="FILE", help="Write the history of client operations to FILE in JSON Lines format.")
@click.option("--save", metavar="FILE", help="Save a recording of the run for `playground replay`.")
@click.option("--verbose", "-v", is_flag=True, help="Include all checks and statistics in the report.")
@click.option(
    "--verify-determinism", is_flag=True, help="Run the scenario twice and report the first difference, if any."
)
@force_option
@click.option("--input", "given", metavar="PATH", help="Input file for scenarios that store a file in the cluster.")
@event_options
@click.option("--profile", metavar="NAME", help=PROFILE)
@plantable
@unfair_option
@node_options
@without_collector()  # Startup is faster without garbage collection. `run_all` enables it again.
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
    markdown: str | None = None,
) -> int:
    """Run a chaos script or scenario and report the results.

    Example: playground run one-crash

    NAME is a scenario from `playground list` or a system such as kafka. FILE is a chaos script, a TOML scenario,
    `kafka-topics` output, or "-" for stdin.

    \b
      # Example chaos script
      kill leader for 2s
      partition n1 n2 | n3 n4 n5 for 2s
      expect lost-writes() == 0
    """
    from playground.cli.event_options import EventOptions
    from playground.cli.handlers.run import print_script, print_settings, run_all
    from playground.cli.handlers.run_options import Options

    if show_script:
        modifies_scenario = settings or compare or profile or unfair or seed is not None
        if modifies_scenario:
            raise BadInput(
                "--show-script cannot be combined with options that modify the scenario; edit a copy instead"
            )
        return print_script(scenarios)
    if show_settings:
        return print_settings(scenarios, settings)
    if given == "":
        raise BadInput("--input requires a non-empty file path")

    input_path = given or ""
    log = EventOptions.typed(events, file=events_to, only=only, around=around, routine=routine, ids=ids)
    options = Options(
        seed=seed,
        json=json,
        history=history,
        save=save,
        verify=verify_determinism,
        given=input_path,
        force=force,
        verbose=verbose,
        events=log,
        junit=junit,
        html=html,
        markdown=markdown,
    )

    comparison = None
    has_multi_run_option = any(value is not None for value in (seeds, jobs, dask))
    if compare or each_fault or has_multi_run_option:
        from playground.cli.handlers.compare import Request

        comparison = Request(compare, seeds=seeds, jobs=jobs, dask=dask, each_fault=each_fault)
    return run_all(list(scenarios), options, profile_of(profile, unfair), settings, comparison)


@app.command("list")
@click.argument("words", nargs=-1, metavar="[WORD...]")
@click.option("--all", "-a", "shows_all", is_flag=True, help="List every scenario, as when the output is piped.")
@as_json
def list_scenarios(json: bool, words: tuple[str, ...] = (), shows_all: bool = False) -> None:
    """List the examples and other built-in scenarios.

    Example: playground list kafka

    Each WORD filters the list by system (such as raft, kafka or zookeeper), name or title. On a terminal, matching
    lessons are also listed.

    Without a filter, terminal output shows the examples and one line for each group of other scenarios. Piped output
    lists every scenario.
    """
    from playground.scripts.files import example_list, scenario_list

    if json:
        say_json(scenario_list(as_json=True, words=words))
    elif words and sys.stdout.isatty():
        from playground.cli.handlers.listing import with_lessons

        say(with_lessons(words))
    elif shows_all or not sys.stdout.isatty():
        say(scenario_list(as_json=False, words=words))
    else:
        say(example_list())


REPLAY_SECTIONS = {
    "Common options": "--until --as-typed --events",
    "Fault injection": "--plant",
    "Output": "--history --json --force",
    "Event log": "--events-to --only --around --routine --ids",
}


@app.command(sections=REPLAY_SECTIONS)
@click.argument("recording", metavar="FILE")
@click.option(
    "--until", metavar="TIME", help="Stop at this simulated time, such as 12.5s (default: the end of the run)."
)
@click.option(
    "--as-typed",
    is_flag=True,
    help="Re-evaluate expressions such as leader(raft) instead of using their recorded values.",
)
@click.option("--history", metavar="FILE", help="Write the history of client operations to FILE in JSON Lines format.")
@click.option("--json", "report", metavar="FILE", help="Write the run's report to FILE as JSON, as `run --json` does.")
@force_option
@plantable
@event_options
def replay(
    recording: str,
    until: str | None,
    as_typed: bool,
    history: str | None,
    report: str | None,
    force: bool,
    events: str | None,
    events_to: str | None,
    only: str | None,
    around: str | None,
    routine: bool,
    ids: bool,
) -> int:
    """Replay a saved run.

    FILE is a recording created with `run --save` or by pressing S in the dashboard. You can also pass the output of
    `playground share`.

    Prints the run's digest (a hash of all its events) and the cluster state. If the replay diverges from the recording,
    the command reports where and why, and shows the saved verdict, notes, history and events. It then exits with
    code 3, unless another release saved the file and the replay has the same verdict and failed checks.
    """
    from playground.cli.event_options import EventOptions
    from playground.cli.handlers.replay import Options, replay

    log = EventOptions.typed(events, file=events_to, only=only, around=around, routine=routine, ids=ids)
    options = Options(until=until, events=log, history=history, report=report, as_typed=as_typed, force=force)
    text, exit_code = replay(recording, options)
    say(text)
    return exit_code


@app.command(argument_help=RUN)
@click.argument("first", metavar="A")
@click.argument("second", metavar="[B]", required=False)
@click.option(
    "--set",
    "settings",
    multiple=True,
    metavar="KEY=VALUE",
    help="Override a setting in run B, such as raft.pre_vote=false.",
)
@click.option(
    "--seeds",
    type=click.IntRange(1, 10_000),
    help="Number of seeds to compare (default: 100 for scenarios with --set, otherwise 1).",
)
@several_jobs
@click.option(
    "--verbose", "-v", is_flag=True, help="Show all metrics, including message counts, request counts and latencies."
)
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

    Shows where runs A and B diverge and compares their outcomes. If B is omitted, A is run with and without the --set
    overrides.

    Exit codes: 0 if the runs are identical, 1 if they differ.
    """
    from playground.cli.handlers.travel import compare

    return compare(first, second, settings, seeds, jobs, verbose=verbose, prints_json=json)


SHARE_SECTIONS = {
    "Common options": "--site --at --line --seed",
    "Scenario": "--use --nodes --set --plant",
}


@app.command(argument_help=RUN, sections=SHARE_SECTIONS)
@click.argument("run")
@click.option(
    "--at", metavar="TIME", help="Truncate the run at this simulated time, such as 2.5s (default: the end of the run)."
)
@click.option(
    "--site",
    metavar="URL",
    help="Address of the site from `playground web --static` that opens the link (default: $PLAYGROUND_SITE).",
)
@click.option("--line", is_flag=True, help="Print a share line with the recorded run, even for a chaos script.")
@one_seed
@cluster_options
@plantable
def share(run: str, at: str | None, site: str | None, line: bool, seed: int | None, settings: tuple[str, ...]) -> int:
    """Encode a script as a link, or a run as one line of text.

    Example: playground share one-crash

    A chaos script (FILE.chaos) becomes a short link, which opens as a walkthrough in a browser or with
    `playground learn LINK`. Any other run, or a script with --at or --plant, becomes a share line.
    """
    from playground.cli.handlers.travel import share

    return share(run, at, seed, settings, site=site, as_recording=line)


OPEN_SECTIONS = {
    "Common options": "--why --check --seed",
    "Scenario": "--use --nodes --set --plant",
}


@app.command("open", argument_help=RUN, sections=OPEN_SECTIONS)
@click.argument("run")
@click.option("--why", is_flag=True, help="Jump to the first violation and show its causes.")
@click.option("--check", default="", metavar="NAME", help="Jump to the violation of this check and show its causes.")
@one_seed
@cluster_options
@plantable
def open_run(run: str, why: bool, check: str, seed: int | None, settings: tuple[str, ...]) -> int:
    """Open a run in the dashboard.

    Example: playground open primary-backup-lost-write --why

    A counterexample opens as a step-by-step replay. Any other run opens at its final state.
    """
    from playground.cli.handlers.screen import open_recording

    return open_recording(run, why=why, check=check, seed=seed, settings=settings)


PLAY_SECTIONS = {
    "Common options": "--seed --use --nodes --set --speed",
    "Fault injection": "--profile --plant",
    "Display": "--glyphs --from-zero --present",
    "Your own servers": "--node --with --real-time --lockstep --sandbox --write --variables",
}


@app.command(sections=PLAY_SECTIONS)
@click.argument("scenario", required=False, metavar="[NAME|FILE|PROGRAM]")
@click.argument("programs", nargs=-1, metavar="[PROGRAM]...")
@click.option(
    "--write",
    "writes",
    multiple=True,
    metavar="TEMPLATE",
    help="Template for sending writes to your servers, with {key} and {value} placeholders.",
)
@click.option(
    "--variables",
    default="",
    metavar="NAME",
    help="Class, module or global dict that holds your server's state (default: auto-detected).",
)
@one_seed
@cluster_options
@click.option(
    "--profile", metavar="NAME", help="Add random faults from this profile, such as leaders, to the script or scenario."
)
@click.option(
    "--speed",
    type=float,
    help="Playback speed in simulated seconds per real second (default: automatic). Use 0.005 to follow "
    "individual messages.",
)
@click.option(
    "--glyphs",
    metavar="unicode|ascii",
    help="Character set for the dashboard (default: unicode if the terminal supports it).",
)
@click.option("--from-zero", is_flag=True, help="Start at time zero to show the initial elections.")
@click.option(
    "--present",
    is_flag=True,
    help="Show the system NAME (default: ring) for a lecture: enlarged, idle, and with a caption at each result.",
)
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
    present: bool = False,
) -> int:
    """Watch a cluster on the dashboard and inject faults manually.

    Example: playground play one-crash

    NAME is a scenario from `playground list`, or a system such as kafka to open its introductory scenario.

    Without arguments, five systems run side by side, and the dashboard opens once each has responded to a client. To
    watch your own cluster, pass the command that starts each server: playground play "raft.py 0" "raft.py 1" "raft.py
    2".
    """
    if present:
        if programs or writes or variables or profile is not None:
            raise click.UsageError(
                "--present takes one system's name, and no server commands, --write, --variables or --profile"
            )
        from playground.cli.handlers.screen import show_lecture

        with without_collector():
            return show_lecture(scenario, seed, speed, glyphs, from_zero, settings)

    if profile is not None and (programs or not scenario):
        raise click.UsageError('--profile requires a script or scenario, as in "play outage.chaos --profile leaders"')

    if scenario and programs:  # With several arguments, the first is a server command too.
        from playground.cli.handlers.screen import show_programs

        server_commands = (scenario, *programs)
        return show_programs(
            server_commands,
            writes=writes,
            variables=variables,
            seed=seed,
            speed=speed,
            glyphs=glyphs,
            settings=settings,
        )

    if writes or variables:
        raise click.UsageError('--write and --variables require server commands, such as "raft.py 0" "raft.py 1"')
    return open_screen(scenario, seed, speed, glyphs, from_zero=from_zero, settings=settings, profile=profile)


@app.command(hidden=True)
@click.argument("folder", default="docs", metavar="[DIR]")
@click.option("--write", is_flag=True, help="Regenerate the outdated tables.")
def docs(folder: str, write: bool) -> int:
    """Check that the generated reference tables match the code.

    Lists the outdated pages in DIR (default: docs). Exits with code 1 if there are any, unless --write is given.
    """
    from playground.cli.handlers.docs.tables import update_pages

    return update_pages(Path(folder), write)


@without_collector()  # Startup is faster without garbage collection. The terminal UI enables it again.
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
    """Run the terminal UI until the user quits, and return the exit code.

    The parameters are the options of `play`, except for `coach`, which only the bare `playground` command sets.
    """
    from playground.cli.handlers.screen import show_cluster

    return show_cluster(
        scenario, seed, speed, glyphs, from_zero=from_zero, coach=coach, settings=settings, profile=profile
    )


# ---------------------------------------------------------------- the process and its errors


def main() -> None:
    """Run the `playground` command with the arguments in `sys.argv`, and exit the process.

    The error handling has three layers. From the inside out, `_dispatch_with_retry` retries a command, `_run` reports
    its errors, and `_main` handles errors that occur while reporting.
    """
    if os.environ.get(VARIABLE):  # The shell is requesting tab completions. Click prints them and exits.
        offer_names(app)
        app.main(prog_name="playground", complete_var=VARIABLE)

    restart_with_fixed_hashes(sys.argv[1:])  # If the command names a Python file, this may replace the process.
    atexit.register(gc.freeze)  # Garbage collection at exit would take a sixth of the time of a short run.
    sys.exit(_main(sys.argv[1:]))


def _main(arguments: list[str]) -> int:
    """Run a command line and return its exit code, even if reporting an error fails or is interrupted."""
    try:
        with withholding(), outlets():  # The latter wraps the standard streams. A full disk raises OSError.
            return _run(arguments)
    except KeyboardInterrupt:  # Ctrl-C can also arrive while `_run` is formatting an error.
        return EXIT_INTERRUPTED
    except OSError as error:
        return _report_errors(f"standard output: {error.strerror or error}")


def _run(arguments: list[str]) -> int:
    """Run a command line, and convert any exception to a message and an exit code."""
    try:
        return _dispatch_with_retry(arguments)
    except (BadInput, click.ClickException) as error:
        return _report_errors(*_describe_bad_input(error, arguments))
    except KeyboardInterrupt, click.Abort:
        return EXIT_INTERRUPTED
    except OSError as error:
        default_source = "standard output" if error.errno in STREAM_ERRNOS else "operating system error"
        source = error.filename or default_source
        return _report_errors(f"{source}: {error.strerror or error}")
    except Exception as error:
        return _report_bug(error, arguments)


def _dispatch_with_retry(arguments: list[str]) -> int:
    """Run the command. If it finds that a default was the wrong choice, run it once more with another default."""
    try:
        return _dispatch(arguments)
    except Recoverable as error:
        with error.second_attempt():
            return _dispatch(arguments)


def _dispatch(arguments: list[str]) -> int:
    """Parse the arguments and run the command. A command that returns None has succeeded."""
    exit_code = app.main(arguments, prog_name="playground", standalone_mode=False)
    return int(exit_code or 0)


def _describe_bad_input(error: BadInput | click.ClickException, arguments: list[str]) -> Sequence[str]:
    """Return the messages for invalid input. Advice on what the user probably meant replaces the error's own text."""
    from playground.cli.guesses import on_refusal

    if advice := on_refusal(app, arguments, error):
        return [_shorten_to_one_line(advice)]
    if isinstance(error, BadInput):
        return mistakes_in(error)
    return [_shorten_to_one_line(error.format_message())]


def _shorten_to_one_line(message: str) -> str:
    return brief(" ".join(message.split()), LONGEST)


def _report_errors(*messages: str) -> int:
    """Print each message to standard error, and return the exit code for invalid input."""
    for message in messages:
        tell(f"playground: {visible(message)}")
    return _INVALID_INPUT


def _report_bug(error: Exception, arguments: list[str]) -> int:
    """Report an unexpected exception as a bug, explain how to reproduce it, and return the exit code for bugs."""
    if os.environ.get(DEBUG):
        traceback.print_exception(error)

    description = str(error) if isinstance(error, RunFailed) else f"{type(error).__name__}: {error}"
    tell(f"playground: this is a bug in the playground. {description}")
    if isinstance(error, RunFailed):
        from playground.cli.handlers.run_files import how_to_repeat

        tell(how_to_repeat(error))

    command = f"playground {as_command([*map(without_withheld, arguments)])}"
    if sys.platform == "win32":  # Windows shells have no `NAME=value command` syntax.
        tell(f"to reproduce it with a traceback, set the environment variable {DEBUG} to 1: {command}")
    else:
        tell(f"to reproduce it with a traceback: {DEBUG}=1 {command}")
    return BUG

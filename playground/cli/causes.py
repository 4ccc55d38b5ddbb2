"""The commands `why`, `blame` and `trace`. As in `main`, modules are imported only when they are needed."""

import os
from functools import partial

import click
from click.core import ParameterSource

from playground.cli.commands import PLANT, RUN, a_seed, plantable, profile_of
from playground.cli.habits import force_option
from playground.cli.node_options import NODE_SECTION, node_options
from playground.cli.repeat_line import EPILOG, SCENARIO_SECTIONS, TakesRepeatLine, run_options
from playground.cli.sections import Sectioned
from playground.io import (
    MOST_JOBS,
    NothingFails,
    as_argument,
    brief,
    freeze_loaded_code,
    say,
    say_file,
    say_json,
    showing_progress,
    warn,
    with_lazy_collector,
)

SUFFIXES = {".svg": "svg", ".log": "shiviz", ".json": "perfetto", ".txt": "text", ".mmd": "mermaid"}
TRACE_FORMATS = tuple(SUFFIXES.values())

another_seed = click.option("--seed", type=a_seed, metavar="N", help="Random seed (default: the run's original seed).")


WHY_SECTIONS = {
    "Common options": "--seed --at --verbose --json",
    **SCENARIO_SECTIONS,
}


@click.command(cls=TakesRepeatLine, argument_help=f"{RUN} {EPILOG}", sections=WHY_SECTIONS)
@click.argument("run")
@click.argument("subject", default="violation")
@another_seed
@click.option(
    "--at",
    metavar="TIME",
    help="Simulated time at which to evaluate SUBJECT, such as 2.5s (default: the end of the run).",
)
@plantable
@click.option("--json", is_flag=True, help="Print the output as JSON.")
@click.option("--verbose", "-v", is_flag=True, help="Print every step and message in the causal chain, newest first.")
@run_options
@node_options
@showing_progress("Running")
@with_lazy_collector()
def why(
    run: str,
    subject: str,
    seed: int | None,
    at: str | None,
    json: bool,
    profile: str | None = None,
    unfair: bool = False,
    given: str | None = None,
    verbose: bool = False,
    settings: tuple[str, ...] = (),
) -> int:
    """Trace a failure, state or message back to its causes.

    SUBJECT is a query or condition such as "role(n3)", a field such as n3.term, a message such as "#48", a node (to
    explain its last action), or a failed check. It defaults to the check that failed the run.
    """
    from playground.cli.handlers.causes import as_json, expectations_to_explain, explain
    from playground.cli.handlers.opening import opened
    from playground.io import visible

    freeze_loaded_code()
    at = at and at.replace(" ", "")  # Reports write "1.465 s".
    found = opened(run, seed, at, settings=settings, checked_with=partial(expectations_to_explain, subject))
    found = found.varied(profile_of(profile, unfair), given, settings)
    with found.playing():
        try:
            answer = explain(found.run, subject, at, found.expect, found.replay)
        except NothingFails as nothing:
            if not nothing.allowed:
                raise
            raise NothingFails(f"{nothing}. {_how_to_explain(run, nothing.allowed[0])}") from None
    if json:
        say_json(as_json(answer, found.notice))
    else:
        heading = (
            f"In the current run, which differs from the saved one: {answer.heading}"
            if found.notice
            else answer.heading
        )
        lines = map(str, answer.reasons) if verbose else (reason.line for reason in answer.story)
        say("\n".join(map(visible, (heading, *lines))))
    return found.code


def _how_to_explain(run: str, check: str) -> str:
    """Return the advice to repeat the current `why` command with the name of a check."""
    context = click.get_current_context()
    options = (parameter for parameter in context.command.params if isinstance(parameter, click.Option))
    sources = {context.get_parameter_source(option.name or "") for option in options}
    same_options = " with the same options" if ParameterSource.COMMANDLINE in sources else ""
    return f"To explain an allowed failure, run this{same_options}: playground why {as_argument(run)} {check}"


BLAME_SECTIONS = {
    "Common options": "--seed --check --futures --jobs",
    **SCENARIO_SECTIONS,
}


@click.command(cls=TakesRepeatLine, argument_help=f"{RUN} {EPILOG}", sections=BLAME_SECTIONS)
@click.argument("run")
@another_seed
@click.option("--check", default="", metavar="NAME", help="Check to analyze (default: the check that failed the run).")
@click.option("--plant", metavar="BUG", help=PLANT)
@click.option(
    "--futures",
    type=click.IntRange(96, 100_000),
    default=400,
    help="Maximum number of alternative runs used to analyze a failed check, from 96 to 100000.",
)
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, help="Number of worker processes.")
@run_options
@node_options
@showing_progress("Rerunning")
def blame(
    run: str,
    seed: int | None,
    check: str,
    plant: str | None,
    futures: int,
    jobs: int,
    profile: str | None = None,
    unfair: bool = False,
    given: str | None = None,
    settings: tuple[str, ...] = (),
) -> int:
    """Find the faults that caused an outage or failure.

    If the run passes, or only its "expect" lines fail, it is rerun with each fault removed in turn. A table shows which
    outages, failed requests and lost writes disappear. If there are more than 8 faults, they are removed in 8 groups.

    If a check fails, the run is repeated with each command removed in turn. It is also resumed from earlier points with
    different random choices to show when the failure became likely. Each attempt takes as long as the original run, so
    shrink long runs first.
    """
    from playground.cli.handlers.causes import blamed
    from playground.cli.handlers.opening import opened
    from playground.io import visible_lines
    from playground.system_api import with_bug

    with with_bug(plant):
        found = opened(run, seed, settings=settings).varied(profile_of(profile, unfair), given, settings)
    with found.excusing():
        for line in blamed(found.run, check, plant or found.plant, futures, jobs, found.expect):
            say(visible_lines(line))
    return found.code


TRACE_SECTIONS = {
    "Common options": "--output --since --until --only",
    "Output": "--format --unfold --force",
    "Scenario": "--seed --plant",
    **NODE_SECTION,
}


@click.command(cls=Sectioned, argument_help=RUN, sections=TRACE_SECTIONS)
@click.argument("run")
@another_seed
@click.option(
    "--since",
    metavar="TIME",
    help="Start time of the diagram (default: the first fault for text and mermaid, otherwise 0s).",
)
@click.option("--until", metavar="TIME", help="End time of the diagram (default: the end of the run).")
@click.option(
    "--only",
    default="",
    metavar="WORDS",
    help='Filter by service, node, message type or key, such as raft,n3,-Ping. A leading "-" excludes matches.',
)
@click.option(
    "--format",
    "form",
    type=click.Choice(TRACE_FORMATS),
    metavar="NAME",
    help="Output format (default: inferred from the --output extension, otherwise svg).",
)
@click.option(
    "--unfold",
    is_flag=True,
    help="Include all messages in text and mermaid diagrams, not just those triggered by faults.",
)
@click.option(
    "--output",
    "-o",
    metavar="FILE",
    help="Output file (default: standard output). Recognized extensions are .svg, .txt, .mmd (Mermaid), .log "
    "(ShiViz) and .json (Perfetto).",
)
@force_option
@plantable
@node_options
@showing_progress("Tracing")
@with_lazy_collector()
def trace(
    run: str,
    seed: int | None,
    since: str | None,
    until: str | None,
    only: str,
    form: str | None,
    output: str | None,
    force: bool,
    unfold: bool = False,
) -> int:
    """Draw a run's messages as a space-time or sequence diagram.

    The text and mermaid formats produce sequence diagrams suitable for a wiki or postmortem. By default, these show
    only the response to faults; use --since 0s to include the whole run. Messages can also be exported to ShiViz or
    Perfetto.
    """
    from playground.cli.handlers.causes import traced
    from playground.cli.handlers.opening import opened
    from playground.io import Format, Output

    freeze_loaded_code()
    form = form or _format_of(output or "")
    markers = {"svg": Format.MARKUP, "perfetto": Format.JSON, "mermaid": Format.MERMAID}
    file = Output("--output", output, force, (run,), markers.get(form, Format.TEXT)) if output is not None else None
    found = opened(run, seed, until)
    with found.playing():
        text = traced(found.run, form, since, until, only, found.notice, unfold)
    if file is None:
        say_file(text.rstrip())
    else:
        file.write(text.encode())
    return found.code


def _format_of(path: str) -> str:
    """The format that a file's extension stands for, or else SVG. /dev/stdout has no extension to warn of."""
    suffix = os.path.splitext(path)[1].lower()
    if suffix and suffix not in SUFFIXES:
        known = ", ".join(SUFFIXES)
        warn(f'unknown file extension "{brief(suffix)}", defaulting to SVG; use --format or one of {known}')
    return SUFFIXES.get(suffix, "svg")

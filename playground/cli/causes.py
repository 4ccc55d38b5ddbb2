"""The commands `why`, `blame` and `trace`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

import os

import click

from playground.cli.commands import PLANT, RUN, a_seed, plantable, profile_of
from playground.cli.node_options import node_options
from playground.cli.repeat_line import EPILOG, TakesRepeatLine, run_options
from playground.io.escaping import brief
from playground.io.notices import warn
from playground.io.ranges import MOST_JOBS
from playground.io.terminal import say, say_file, say_json

SUFFIXES = {".svg": "svg", ".log": "shiviz", ".json": "perfetto", ".txt": "text", ".mmd": "mermaid"}
TRACE_FORMATS = tuple(SUFFIXES.values())

another_seed = click.option("--seed", type=a_seed, metavar="NUMBER", help="The seed; by default the run's own.")


@click.command(cls=TakesRepeatLine, epilog=f"{RUN} {EPILOG}")
@click.argument("run")
@click.argument("subject", default="violation")
@another_seed
@click.option("--at", metavar="TIME", help='The moment of the question, such as "2.5s"; by default the end.')
@plantable
@click.option("--json", is_flag=True, help="Print JSON.")
@click.option("--verbose", "-v", is_flag=True, help="Print every turn and message of the chain, newest first.")
@run_options
@node_options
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
    """Trace a failure or any other state back to its causes.

    SUBJECT is a question or condition like "role(n3)", a field like n3.term, a message like "#48", a node (for the last
    thing that it did), or the name of a check that fails. By default it is the check that failed the run.
    """
    from playground.cli.handlers.causes import as_json, explain
    from playground.cli.handlers.opening import opened
    from playground.io.escaping import visible

    at = at and at.replace(" ", "")  # Reports write "1.465 s".
    found = opened(run, seed, at, settings=settings).varied(profile_of(profile, unfair), given, settings)
    with found.playing():
        answer = explain(found.run, subject, at, found.expect)
    if json:
        say_json(as_json(answer, found.notice))
    else:
        heading = f"In today's run, which is not the saved one: {answer.heading}" if found.notice else answer.heading
        lines = map(str, answer.reasons) if verbose else (each.line for each in answer.story)
        say("\n".join(map(visible, (heading, *lines))))
    return found.code


@click.command(cls=TakesRepeatLine, epilog=f"{RUN} {EPILOG}")
@click.argument("run")
@another_seed
@click.option(
    "--check", default="", metavar="NAME", help="The check that fails; by default the one that failed the run."
)
@click.option("--plant", metavar="BUG", help=PLANT)
@click.option(
    "--futures",
    type=click.IntRange(96, 100_000),
    default=400,
    show_default=True,
    help="The most runs to try for a check that fails.",
)
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, show_default=True, help="Processes to use.")
@run_options
@node_options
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
    """Find the faults that an outage or a failure depends on.

    If the run passes, or only its "expect" lines fail, it is repeated without each fault. A table shows which outages,
    failed requests and lost writes go away. More than 8 faults are left out in 8 groups.

    If a check fails, the run is repeated without each command. It is also continued from earlier moments with other
    random choices, to show when the failure became likely. Every attempt takes as long as the run, so shrink a long run
    first.
    """
    from playground.cli.handlers.causes import blamed
    from playground.cli.handlers.opening import opened
    from playground.io.escaping import visible_lines
    from playground.session.planted_bugs.catalogue import with_bug

    with with_bug(plant):
        found = opened(run, seed, settings=settings).varied(profile_of(profile, unfair), given, settings)
    with found.excusing():
        for line in blamed(found.run, check, plant or found.plant, futures, jobs, found.expect):
            say(visible_lines(line))
    return found.code


@click.command(epilog=RUN)
@click.argument("run")
@another_seed
@click.option("--since", metavar="TIME", help="Begin at this time; by default at the start, or at the first fault.")
@click.option("--until", metavar="TIME", help="End at this time; by default at the end.")
@click.option("--only", default="", metavar="WORDS", help="Services, nodes, messages or keys, as in raft,n3,-Ping.")
@click.option("--format", "form", type=click.Choice(TRACE_FORMATS), help="By default from --output, or svg.")
@click.option("--unfold", is_flag=True, help="For text and mermaid: draw all messages, not only the reactions.")
@click.option(
    "--output", "-o", metavar="FILE", help="Write FILE.svg, .txt, .mmd (Mermaid), .log (ShiViz) or .json (Perfetto)."
)
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@plantable
@node_options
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

    The formats text and mermaid are sequence diagrams, for a wiki or a post-mortem. By default they draw the reaction
    to the faults; --since 0s draws the whole run. It can also export the messages for ShiViz or Perfetto.
    """
    from playground.cli.handlers.causes import traced
    from playground.cli.handlers.opening import opened
    from playground.io.output_file import Output

    file = Output("--output", output, force, (run,)) if output is not None else None
    form = form or _format_of(output or "")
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
        warn(f'"{brief(suffix)}" stands for no format, so the file gets SVG; use --format, or one of {known}')
    return SUFFIXES.get(suffix, "svg")

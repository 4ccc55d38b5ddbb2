"""The reference of the command line, made from the same definitions as `--help`."""

import inspect
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping

import click

from playground.cli.commands import RUN
from playground.cli.contents import MainCommands
from playground.cli.sections import option_description, option_syntax

Table = Callable[[Iterable[str], Iterable[Iterable[str]]], str]
Row = tuple[str, str]

SHARED_BY = 2
"""An option that means the same in this many commands is explained only once."""
PROFILE = ("`--profile NAME`", "Inject random faults from this [profile](../guide/rare-failures.md#profiles).")
"""The row for `--profile`, which links to the table of profiles in the guide."""


def command_line(table: Table) -> str:
    """A table of all commands, and then a section for each, with its summary and its own options.

    The rest of a command's help is left out, because the guides say the same.
    """
    app = click.get_current_context().find_root().command
    assert isinstance(app, MainCommands), "It describes the program that is running."
    root = click.Context(app, info_name="playground")
    groups = list(app.grouped())
    rows = ((heading, ", ".join(f"[`{name}`](#playground-{name})" for name in names)) for heading, names in groups)
    shared = _shared(command for _, commands in groups for command in commands.values())
    parts = [table(("purpose", "commands"), rows), "## Shared options\n", _first_paragraph(RUN)]
    explained = shared | {"--profile": PROFILE}
    parts.append(_listed(explained[name] for name in sorted(explained)))
    for heading, commands in groups:
        parts.append(f"## {heading}\n")
        for name, command in commands.items():
            parts += _section(click.Context(command, root, name), shared)
    return "\n".join(parts)


def _shared(commands: Iterable[click.Command]) -> dict[str, Row]:
    """By an option's name: its most frequent row. A command in which the name means something else keeps its own."""
    counts = Counter(option for command in _with_subcommands(commands) for option in _options(command).items())
    return dict(option for option, count in reversed(counts.most_common()) if count >= SHARED_BY)


def _with_subcommands(commands: Iterable[click.Command]) -> Iterator[click.Command]:
    for command in commands:
        yield command
        yield from command.commands.values() if isinstance(command, click.Group) else ()


def _options(command: click.Command) -> dict[str, Row]:
    return {
        param.opts[0]: _option(param)
        for param in command.params
        if isinstance(param, click.Option) and not param.hidden
    }


def _section(context: click.Context, shared: Mapping[str, Row]) -> Iterator[str]:
    command = context.command
    path = " ".join(reversed([ancestor.info_name or "" for ancestor in _lineage(context)]))
    yield f"### {path}\n"
    yield f"`{' '.join((path, *command.collect_usage_pieces(context)))}`\n"
    yield _first_paragraph(command.help or "")
    options = _options(command)
    own = {name: row for name, row in options.items() if shared.get(name) != row}
    if own:
        yield _listed(_without_shared_text(row, shared.get(name)) for name, row in own.items())
    if others := [f"`{name}`" for name, row in options.items() if shared.get(name) == row]:
        yield f"[Also](#shared-options) {', '.join(others)}.\n"
    for name, subcommand in command.commands.items() if isinstance(command, click.Group) else ():
        yield from _section(click.Context(subcommand, context, name), shared)


def _without_shared_text(row: Row, shared: Row | None) -> Row:
    """An option that only adds to the explanation of the shared one refers to that."""
    option, meaning = row
    if shared and shared[0] == option and meaning.startswith(shared[1]):
        return option, f"As [above](#shared-options).{meaning.removeprefix(shared[1])}"
    return row


def _listed(options: Iterable[Row]) -> str:
    """A list, because in a table an option with many choices would squeeze all the explanations."""
    return "".join(f"- {option}: {meaning}\n" for option, meaning in options)


def _lineage(context: click.Context | None) -> Iterator[click.Context]:
    while context is not None:
        yield context
        context = context.parent


def _first_paragraph(text: str) -> str:
    return _as_markdown(inspect.cleandoc(text).partition("\n\n")[0].strip()) + "\n"


def _option(option: click.Option) -> Row:
    return f"`{option_syntax(option)}`", _as_markdown(option_description(option))


def _as_markdown(text: str) -> str:
    """Outside code, escape what Markdown would take for markup."""
    return re.sub(r"(`[^`]*`)|([\\*<\[])", lambda found: found[1] or f"\\{found[2]}", text)

"""The layout of a command's help: `-h` fits on one screen, and `--help` lists every option under a heading."""

import inspect
import os
from collections.abc import Iterable, Mapping
from itertools import pairwise, takewhile
from typing import Any

import click

from playground.io import BadInput, as_argument, say, visible

SCREEN_LINES = 22
"""The height of `-h`. A 24-line terminal must also show the command and the next prompt."""
FLAG_WIDTH = 20
"""A longer option gets a line of its own, above its description."""
HELP_ROWS = (("-h", "Show brief help and exit."), ("--help", "Show full help and exit."))
PRINTED_SUFFIXES = {"--json": (".json",), "--record": (".json",), "--csv": (".csv",), "--text": (".md", ".txt")}
"""For the flags that print a document, the suffixes of a file that a user may want it in."""

Rows = list[tuple[str, str]]


def option_syntax(option: click.Option) -> str:
    """Format an option's flags and the placeholder for its value, as in `-o, --output FILE`."""
    flags = sorted((*option.opts, *option.secondary_opts), key=lambda flag: flag.startswith("--"))
    names = ", ".join(flags)
    if option.is_flag:
        return names
    if option.metavar:
        return f"{names} {option.metavar}"
    if isinstance(option.type, click.Choice):
        return f"{names} {'|'.join(option.type.choices)}"
    is_number = isinstance(option.type, click.types.IntParamType | click.types.FloatParamType)
    return f"{names} {'N' if is_number else 'TEXT'}"


def option_description(option: click.Option) -> str:
    """Return an option's help text, completed with the default, choices and other facts in its declaration."""
    text = option.help or ""
    has_default = type(option.default) in (int, float, str) and option.default != ""
    if has_default and "(default: " not in text:
        text = f"{text.removesuffix('.')} (default: {option.default})."
    if isinstance(option.type, click.Choice) and option.metavar:
        text += f" Valid values: {', '.join(option.type.choices)}."
    if option.multiple:
        text += " Can be repeated."
    if option.required:
        text += " Required."
    return text


def _show_brief_help(context: click.Context, option: click.Parameter, wanted: bool) -> None:
    if wanted and not context.resilient_parsing:
        assert isinstance(context.command, Sectioned), "Only these commands have the option."
        say(context.command.brief_help(context))
        context.exit()


_BRIEF_HELP = click.Option(["-h"], is_flag=True, expose_value=False, is_eager=True, callback=_show_brief_help)


class Sectioned(click.Command):
    """A command with both brief and full help.

    `sections` maps each heading to its flags, separated by spaces, and `-h` shows the first section. A command with few
    options needs no sections. `argument_help` is a shared paragraph that follows the summary and the example.
    """

    def __init__(
        self, *arguments: Any, sections: Mapping[str, str] | None = None, argument_help: str = "", **options: Any
    ) -> None:
        super().__init__(*arguments, **options)
        self.sections = sections or {}
        self.argument_help = argument_help

    def invoke(self, ctx: click.Context) -> Any:
        from playground.config import without_secret

        with without_secret():
            return super().invoke(ctx)

    def get_params(self, ctx: click.Context) -> list[click.Parameter]:
        return [*super().get_params(ctx), _BRIEF_HELP]

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if not ctx.resilient_parsing:
            self._reject_file_after_flag(args)
        return super().parse_args(ctx, self._with_plain_numbers(args))

    def _with_plain_numbers(self, args: list[str]) -> list[str]:
        """Remove the thousands separators from the values of options that take a count, as in `--seeds 1,000`."""
        if not any("," in word for word in args):
            return args
        from playground.io import without_separators  # Imported late, because it loads msgspec.

        counts = [option for option in self.params if isinstance(option.type, click.types.IntParamType)]
        flags = {"--seeds", *(flag for option in counts for flag in option.opts)}
        own = list(takewhile(lambda word: word != "--", args))
        plain = [
            without_separators(word) if previous in flags or word.partition("=")[0] in flags else word
            for previous, word in pairwise(["", *own])
        ]
        return [*plain, *args[len(own) :]]

    def _reject_file_after_flag(self, args: list[str]) -> None:
        """Raise BadInput for `--json out.json` if `--json` is a flag here. In other commands, it takes a file."""
        options = [option for option in self.params if isinstance(option, click.Option)]
        flags = [flag for option in options if option.is_flag for flag in option.opts]
        for flag, word in pairwise(takewhile(lambda word: word != "--", args)):
            if flag in flags and word.lower().endswith(PRINTED_SUFFIXES.get(flag, ())) and not os.path.lexists(word):
                problem = f"{visible(word)} does not exist, and {flag} takes no file in this command"
                raise BadInput(f"{problem}; to save the output, use: {flag} > {as_argument(word)}")

    def format_help_text(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        _write_paragraphs(formatter, self._paragraphs())

    def format_options(self, context: click.Context, formatter: click.HelpFormatter) -> None:
        sections = self._option_sections()
        last_heading = "Other options" if self.sections else "Options"
        sections.setdefault(last_heading, []).extend(HELP_ROWS)
        _write_sections(formatter, self.command_sections(context))
        _write_sections(formatter, sections)

    def format_epilog(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        if self.epilog:
            _write_paragraphs(formatter, self.epilog.split("\n\n"), indent="")

    def command_sections(self, context: click.Context) -> dict[str, Rows]:
        """Return the names and summaries of the subcommands, by heading."""
        return {}

    def brief_sections(self, context: click.Context) -> dict[str, Rows]:
        """Return the subcommands and options that `-h` shows, by heading."""
        common = list(self._option_sections().items())[:1]
        return self.command_sections(context) | dict(common)

    def brief_help(self, context: click.Context) -> str:
        """Return the full help if it fits on one screen, or else the common options and the paragraphs that fit."""
        text = self.get_help(context)
        paragraphs = self._paragraphs()
        while paragraphs and len(text.splitlines()) > SCREEN_LINES:
            formatter = context.make_formatter()
            self.format_usage(context, formatter)
            _write_paragraphs(formatter, paragraphs)
            _write_sections(formatter, self.brief_sections(context))
            _write_paragraphs(formatter, [f'Run "{context.command_path} --help" for all options and details.'], "")
            text = formatter.getvalue().rstrip()
            paragraphs.pop()
        return text

    def _paragraphs(self) -> list[str]:
        paragraphs = inspect.cleandoc(self.help or "").split("\n\n")
        if self.argument_help:
            has_example = any(paragraph.startswith("Example:") for paragraph in paragraphs)
            paragraphs.insert(2 if has_example else 1, self.argument_help)
        return paragraphs

    def _option_sections(self) -> dict[str, Rows]:
        rows = {}
        for option in self.params:
            if isinstance(option, click.Option) and not option.hidden:
                rows[max(option.opts, key=len)] = (option_syntax(option), option_description(option))
        sections = {}
        for heading, flags in self.sections.items():
            sections[heading] = [rows.pop(flag) for flag in flags.split()]
        if rows:
            sections["Other options" if self.sections else "Options"] = list(rows.values())
        return sections


def _write_paragraphs(formatter: click.HelpFormatter, paragraphs: Iterable[str], indent: str = "  ") -> None:
    for paragraph in paragraphs:
        formatter.write_paragraph()
        if paragraph.startswith("\b"):  # Click's mark for a preformatted paragraph.
            for line in paragraph.splitlines()[1:]:
                formatter.write(f"{indent}{line}\n")
        else:
            _write_wrapped(formatter, indent, paragraph)


def _write_sections(formatter: click.HelpFormatter, sections: Mapping[str, Rows]) -> None:
    """Write rows under their headings, with the descriptions of all sections in one column."""
    lengths = [len(name) for rows in sections.values() for name, _ in rows]
    width = max((length for length in lengths if length <= FLAG_WIDTH), default=FLAG_WIDTH)
    for heading, rows in sections.items():
        formatter.write_paragraph()
        formatter.write_heading(heading)
        for name, description in rows:
            if len(name) > width:
                formatter.write(f"  {name}\n")
                _write_wrapped(formatter, " " * (width + 4), description)
            else:
                _write_wrapped(formatter, f"  {name:<{width}}  ", description)


def _write_wrapped(formatter: click.HelpFormatter, prefix: str, text: str) -> None:
    """Write text with a hanging indent. Click's own wrapping would split names such as `--real-time` at the hyphen."""
    from textwrap import wrap

    lines = wrap(text, formatter.width - len(prefix), break_on_hyphens=False, break_long_words=False)
    separator = "\n" + " " * len(prefix)
    formatter.write(f"{prefix}{separator.join(lines)}\n")

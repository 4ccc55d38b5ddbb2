"""Help that lists a command's options under headings, with the few that most people need first."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import click


class Sectioned(click.Command):
    """`sections` has the flags under each heading, separated by spaces. Any other option comes last."""

    def __init__(self, *arguments: Any, sections: Mapping[str, str], **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.sections = sections

    def format_options(self, context: click.Context, formatter: click.HelpFormatter) -> None:
        options = (parameter for parameter in self.get_params(context) if isinstance(parameter, click.Option))
        left = {max(option.opts, key=len): row for option in options if (row := option.get_help_record(context))}
        for heading, flags in self.sections.items():
            with formatter.section(heading):
                formatter.write_dl([left.pop(flag) for flag in flags.split()], col_max=22)
        with formatter.section("Other options"):
            formatter.write_dl(list(left.values()))

"""The commands of `playground`: where each is defined, and how `--help` groups them by what a person wants to do."""

from collections import UserDict
from collections.abc import Iterator
from importlib import import_module
from typing import Any

import click

from playground.cli.commands import Commands
from playground.cli.sections import Rows
from playground.io import BadInput
from playground.model.catalogue import OWN_CODE

GROUPS = {
    "Watch": ("play", "list", "web"),
    "Script faults": ("run", "sweep", "history", "explore", "museum", "coverage"),
    "Learn": ("learn", "practice", "lab", "grade", "placement"),
    "Test your own code": ("test", "serve", "do", "ask", OWN_CODE, "check"),
    "Understand a failure": ("why", "shrink", "blame", "trace", "diff", "events"),
    "Replay and share a run": ("replay", "open", "share", "export"),
    "Other": ("completion",),
}
"""Every command that is not hidden is in one group."""
FIRST = ("play", "list", "run", "sweep", "learn", "practice", "lab", "test", "serve", "check", "open", "share")
"""The commands that `--help` shows. `--help-all` shows the others too."""

ELSEWHERE = {
    "ask": "control:ask",
    "blame": "causes:blame",
    "check": "check:check",
    "completion": "completion:completion",
    "coverage": "museum:coverage",
    "do": "control:do",
    "events": "events:events",
    "explore": "explore:explore",
    "export": "browser:export",
    "grade": "grade:grade",
    "history": "sweep:history",
    "lab": "lab:lab",
    "learn": "learn:learn",
    OWN_CODE: "harness:harness",
    "museum": "museum:museum",
    "placement": "placement:placement",
    "practice": "practice:practice",
    "serve": "serve:serve",
    "shrink": "shrink:shrink",
    "sweep": "sweep:sweep",
    "test": "test:test",
    "trace": "causes:trace",
    "web": "browser:web",
    "why": "causes:why",
}
"""The module of this package and the function of each command that `main` does not define itself."""

SHOWS_ALL = "playground.shows_all"
"""The key in a context's `meta` that makes its help list every command."""

WHOLE_SENTENCE = 200
"""Click would cut off a summary at the edge of the terminal. With this limit it is wrapped instead."""


def summary(command: click.Command) -> str:
    """The first sentence of a command's help."""
    return command.get_short_help_str(WHOLE_SENTENCE)


class _LoadedByNeed(UserDict[str, Any]):
    """Commands by name. For one that is still a text of `ELSEWHERE`, the module is imported when it is asked for."""

    def __getitem__(self, name: str) -> Any:
        if isinstance(place := self.data[name], str):
            module, _, function = place.partition(":")
            self.data[name] = getattr(import_module(f"playground.cli.{module}"), function)
        return self.data[name]


class MainCommands(Commands):
    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.commands = _LoadedByNeed(ELSEWHERE)

    def list_commands(self, context: click.Context) -> list[str]:
        """In the order of `GROUPS`, and the hidden ones last."""
        return list(dict.fromkeys([*(name for names in GROUPS.values() for name in names), *self.commands]))

    def grouped(self) -> Iterator[tuple[str, dict[str, click.Command]]]:
        for heading, names in GROUPS.items():
            yield heading, {name: self.commands[name] for name in names if name in self.commands}

    def command_sections(self, context: click.Context) -> dict[str, Rows]:
        shown = self.commands if context.meta.get(SHOWS_ALL) else FIRST
        sections = {}
        for heading, names in GROUPS.items():
            if rows := [(name, summary(self.commands[name])) for name in names if name in shown]:
                sections[heading] = rows
        return sections

    def brief_sections(self, context: click.Context) -> dict[str, Rows]:
        return {"Common commands": [(name, summary(self.commands[name])) for name in FIRST]}

    def parse_args(self, context: click.Context, arguments: list[str]) -> list[str]:
        """`help`, `help COMMAND` and `version` do what the options of those names do."""
        match arguments:
            case _ if context.resilient_parsing:
                pass
            case ["help", "all" | "--all" | "commands"]:
                arguments = ["--help-all"]
            case ["help", "help" | "version"]:
                arguments = ["--help"]
            case ["help", *command]:
                arguments = [*command, "--help"]
            case ["--help" | "-h" as flag, name] if name in self.commands:
                arguments = [name, flag]
            case ["version"]:
                arguments = ["--version"]
        return super().parse_args(context, arguments)

    def resolve_command(
        self, context: click.Context, arguments: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Raises BadInput for an unknown command, with what was probably meant."""
        name = arguments[0]
        if name not in self.commands and not name.startswith("-") and not context.resilient_parsing:
            from playground.cli.guesses import on_unknown_command

            raise BadInput(on_unknown_command(arguments, [name for names in GROUPS.values() for name in names]))
        return super().resolve_command(context, arguments)

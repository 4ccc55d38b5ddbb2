"""Completion in bash, zsh and fish. Click completes commands and options; this adds scenarios, lessons and files."""

from collections.abc import Callable, Sequence

import click
from click.shell_completion import CompletionItem, get_completion_class

from playground.cli.sections import Sectioned

VARIABLE = "_PLAYGROUND_COMPLETE"
"""Set by the shell when it asks for completions."""


@click.command(cls=Sectioned)
@click.argument("shell", type=click.Choice(("bash", "zsh", "fish")))
@click.pass_context
def completion(context: click.Context, shell: str) -> None:
    """Print a tab-completion script for bash, zsh or fish.

    \b
    In ~/.bashrc:    eval "$(playground completion bash)"
    In ~/.zshrc:     eval "$(playground completion zsh)"
    In config.fish:  playground completion fish | source
    """
    script = get_completion_class(shell)
    assert script is not None, "Click knows these three shells."
    click.echo(script(context.find_root().command, {}, "playground", VARIABLE).source())


class NameOrFile(click.types.StringParamType):
    """A text that completes to one of `names`, or else to a path."""

    def __init__(self, names: Callable[[], Sequence[str]]) -> None:
        self._names = names

    def shell_complete(self, ctx: click.Context, param: click.Parameter, incomplete: str) -> list[CompletionItem]:
        """Not both, because Click's script for bash drops the names when it is asked for files."""
        found = [CompletionItem(name) for name in self._names() if name.startswith(incomplete)]
        return found or [CompletionItem(incomplete, type="file")]


def _scenarios() -> Sequence[str]:
    from playground.scripts.files import all_names

    return all_names()


def _lessons() -> Sequence[str]:
    from playground.teaching.lessons import names

    return names()


NAMES = dict.fromkeys(("scenario", "scenarios", "run", "first", "second"), _scenarios) | dict.fromkeys(
    ("lesson", "lessons"), _lessons
)
"""What a parameter of this name completes to, in any command."""


def offer_names(command: click.Command) -> None:
    """Let the text parameters of this command, and of those below it, complete to names and files."""
    for parameter in command.params:
        if parameter.type is click.STRING:
            parameter.type = NameOrFile(NAMES.get(parameter.name or "", tuple))
    for subcommand in command.commands.values() if isinstance(command, click.Group) else ():
        offer_names(subcommand)

"""The command `playground lab`."""

import click

from playground.cli.sections import Sectioned


@click.command(cls=Sectioned)
@click.argument("name", required=False)
@click.argument("folder", required=False, metavar="[DIR]")
def lab(name: str | None, folder: str | None) -> None:
    """List or start labs, in which you implement a server.

    Example: playground lab echo-lab my-echo

    Specify NAME to print a lab's handout. Add DIR to copy the handout and starter code to that directory.
    """
    from playground.cli.handlers.lab import show_or_start

    show_or_start(name, folder)

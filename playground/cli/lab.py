"""The command `playground lab`."""

from __future__ import annotations

import click


@click.command()
@click.argument("name", required=False)
@click.argument("folder", required=False)
def lab(name: str | None, folder: str | None) -> None:
    """List the labs, or do one. In a lab, you write a server.

    Example: playground lab echo-lab my-echo

    With a NAME, it prints the lab's handout. With a FOLDER too, it puts the handout and starter code there.
    """
    from playground.cli.handlers.lab import show_or_start

    show_or_start(name, folder)

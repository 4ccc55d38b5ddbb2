"""The command `playground lab`."""

from __future__ import annotations

import click


@click.command()
@click.argument("name", required=False)
@click.argument("folder", required=False)
def lab(name: str | None, folder: str | None) -> None:
    """List the labs, in which you write the servers, or start one.

    With a NAME, prints the lab's handout. With a FOLDER too, puts the handout and a skeleton there.
    """
    from playground.cli.handlers.lab import show_or_start

    show_or_start(name, folder)

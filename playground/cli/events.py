"""The command that lists what the event log can say."""

from __future__ import annotations

import click


@click.command()
@click.argument("systems", nargs=-1, metavar="[SYSTEM]...")
@click.option("--verbose", "-v", is_flag=True, help="Also show each event's plural form, and its short text in JSON.")
def events(systems: tuple[str, ...], verbose: bool) -> None:
    """List every kind of event, with an example.

    Name systems to see only theirs. `playground run NAME --events` prints the events of a run.
    """
    from playground.cli.handlers.events import list_sentences

    list_sentences(systems, verbose)

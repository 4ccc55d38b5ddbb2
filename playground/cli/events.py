"""The command that lists what the event log can say."""

import click

from playground.cli.sections import Sectioned


@click.command(cls=Sectioned)
@click.argument("systems", nargs=-1, metavar="[SYSTEM]...")
@click.option(
    "--verbose", "-v", is_flag=True, help="Also show each event's plural form and the short text used in JSON output."
)
def events(systems: tuple[str, ...], verbose: bool) -> None:
    """List all event types, with an example of each.

    Specify one or more systems to list only their events. To print the events of a run, use `playground run NAME
    --events`.
    """
    from playground.cli.handlers.events import list_sentences

    list_sentences(systems, verbose)

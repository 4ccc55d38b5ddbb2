"""The commands `export` and `web`."""

from __future__ import annotations

import click

from playground.cli.commands import RUN, a_seed, plantable


@click.command(epilog=RUN)
@click.argument("runs", nargs=-1, required=True, metavar="RUN...")
@click.option("--html", required=True, metavar="FILE", help="The page to write.")
@click.option("--seed", type=a_seed, metavar="NUMBER", help="The seed; by default each run's own.")
@click.option("--title", help="The heading; by default the scenario's title.")
@plantable
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
def export(runs: tuple[str, ...], html: str, seed: int | None, title: str | None, force: bool) -> int:
    """Write an HTML page that plays a run in any browser.

    The page is one file and needs no network. It has the map, the timeline, the events and the verdict. Further runs
    become branches, between which the page switches at the same moment.
    """
    from playground.cli.handlers.browser import export_page

    return export_page(runs, html, seed, title, force)


@click.command()
@click.argument("scenario", required=False, metavar="[NAME|FILE]")
@click.option("--seed", type=a_seed, metavar="NUMBER", help="The seed; by default the scenario's own.")
@click.option("--port", type=click.IntRange(0, 65_535), default=8000, show_default=True, help="0 picks a free port.")
def web(scenario: str | None, seed: int | None, port: int) -> None:
    """Show the terminal UI in a browser on this computer.

    Each tab gets a cluster of its own, as from `playground play`. Ctrl-C ends the server.
    """
    from playground.cli.handlers.browser import serve_screen

    serve_screen(scenario, seed, port)

"""The commands `export` and `web`."""

import click

from playground.cli.commands import RUN, a_seed, plantable
from playground.cli.habits import force_option
from playground.cli.sections import Sectioned
from playground.io import BadInput


@click.command(cls=Sectioned, argument_help=RUN)
@click.argument("runs", nargs=-1, required=True, metavar="RUN...")
@click.option("--html", required=True, metavar="FILE", help="Path of the HTML file to write.")
@click.option("--seed", type=a_seed, metavar="N", help="Random seed (default: each run's original seed).")
@click.option("--title", help="Page title (default: the scenario's title).")
@plantable
@force_option
def export(runs: tuple[str, ...], html: str, seed: int | None, title: str | None, force: bool) -> int:
    """Export a run as an interactive HTML page.

    The page is a single file that works offline. It contains the diagrams, timeline, event log and verdict. If you pass
    several runs, you can switch between them at any point on the timeline.
    """
    from playground.cli.handlers.browser import export_page

    return export_page(runs, html, seed, title, force)


@click.command(cls=Sectioned)
@click.argument("scenario", required=False, metavar="[NAME|FILE]")
@click.option("--seed", type=a_seed, metavar="N", help="Random seed (default: the scenario's seed).")
@click.option("--port", type=click.IntRange(0, 65_535), default=8000, help="Port to listen on, or 0 for any free port.")
@click.option(
    "--static", metavar="DIR", help="Build a static website in DIR instead of starting a server. Requires npm."
)
@click.option("--course", metavar="DIR", help="Add the lessons and scenarios in DIR to the website. Requires --static.")
@click.pass_context
def web(
    context: click.Context, scenario: str | None, seed: int | None, port: int, static: str | None, course: str | None
) -> None:
    """Serve the dashboard to a browser on this machine.

    Each browser tab gets its own cluster. Press Ctrl-C to stop the server. A site built with --static runs the
    simulator entirely in the browser.
    """
    from playground.cli.handlers.browser import serve_screen, write_static

    has_port = context.get_parameter_source("port") is not click.core.ParameterSource.DEFAULT
    if static is None and course is not None:
        raise BadInput("--course requires --static")
    if static is None:
        serve_screen(scenario, seed, port)
    elif scenario or seed is not None or has_port:
        raise BadInput(
            "--static cannot be combined with a scenario, --seed or --port. Select a run in the site's URL, or add "
            "your own scenarios with --course."
        )
    else:
        write_static(static, course)

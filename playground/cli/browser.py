"""The commands `export` and `web`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

import os
from importlib.util import find_spec

import click

from playground.cli.commands import RUN, a_seed, plantable
from playground.io.errors import BadInput
from playground.io.escaping import visible
from playground.io.terminal import say


@click.command(epilog=RUN)
@click.argument("runs", nargs=-1, required=True, metavar="RUN...")
@click.option("--html", required=True, metavar="FILE", help="The page to write.")
@click.option("--seed", type=a_seed, metavar="NUMBER", help="The seed; by default each run's own.")
@click.option("--title", help="The heading; by default the scenario's title.")
@plantable
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
def export(runs: tuple[str, ...], html: str, seed: int | None, title: str | None, force: bool) -> int:
    """Write a page that plays a run in any browser.

    The page is one file and needs no network. It has the map, the timeline, the events and the verdict. Further runs
    become branches, between which the page switches at the same moment.
    """
    from playground.cli.handlers.opening import opened
    from playground.debug.export.page import page
    from playground.debug.travel.sharing import LINE
    from playground.io.output_file import Output

    output = Output("--html", html, force, runs)
    names = [os.path.basename(each) for each in runs]
    names = [
        f"run {number}" if LINE.fullmatch(run) or names.count(name) > 1 else name
        for number, (run, name) in enumerate(zip(runs, names, strict=True), 1)
    ]
    follows = "The page shows the saved run in words, and plays today's run from the same seed and commands."
    found = {
        name: opened(run, seed, None, f"{name}: " * (len(runs) > 1), follows)
        for run, name in zip(runs, names, strict=True)
    }
    diverged = {name: each.saved_run() for name, each in found.items() if each.divergence}
    title = title or getattr(found[names[0]].run, "title", "") or "A recorded run"
    content = page({name: each.run for name, each in found.items()}, title, diverged).encode()
    output.write(content)
    if not output.is_device:
        say(f"Wrote {visible(html)} ({len(content) // 1_000:,} kB); open it in a browser.")
    return max(each.code for each in found.values())


@click.command()
@click.argument("scenario", required=False, metavar="[NAME|FILE]")
@click.option("--seed", type=a_seed, metavar="NUMBER", help="The seed; by default the scenario's own.")
@click.option("--port", type=click.IntRange(0, 65_535), default=8000, show_default=True, help="0 is any free port.")
def web(scenario: str | None, seed: int | None, port: int) -> None:
    """Serve the screen to a browser on this computer.

    Each tab gets a cluster of its own, as from `playground play`. Ctrl-C ends the server.
    """
    from playground.runs.scenario import load

    if scenario is not None:
        load(scenario)  # A mistake should show here, and not in the browser.
    if find_spec("textual_serve") is None:
        raise BadInput('"playground web" needs the extra [web]: pip install textual-serve')
    from playground.debug.export.server import ScreenServer

    arguments = ["play", *([] if seed is None else [f"--seed={seed}"]), *(["--", scenario] if scenario else [])]
    ScreenServer(arguments, port, lambda address: say(f"The screen is at {address} (Ctrl-C ends it).")).serve()

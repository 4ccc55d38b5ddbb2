"""What `playground export` and `playground web` do."""

import os
from importlib.util import find_spec

from playground.cli.handlers.opening import OpenRun, opened
from playground.cluster import Recording, Session
from playground.config import node_of
from playground.debugger.saved_runs import only_allowing
from playground.debugger.sharing import LINE, address_in
from playground.experiments import story_of
from playground.export import render_film_page
from playground.io import (
    BadInput,
    Output,
    as_argument,
    freeze_loaded_code,
    say,
    showing_progress,
    visible,
    with_lazy_collector,
)
from playground.scripts.files import Expectations, load


@showing_progress("Exporting")
@with_lazy_collector()
def export_page(runs: tuple[str, ...], html: str, seed: int | None, title: str | None, force: bool) -> int:
    """Write the page. Returns 3 if a stored run is no longer the saved one."""
    freeze_loaded_code()
    output = Output("--html", html, force, runs)
    names = [os.path.basename(path) for path in runs]
    names = [
        f"run {number}" if LINE.fullmatch(run) or address_in(run) or names.count(name) > 1 else name
        for number, (run, name) in enumerate(zip(runs, names, strict=True), 1)
    ]
    follows = "The page shows the saved run in words, and plays today's run from the same seed and commands."
    prefixes = [f"{name}: " for name in names] if len(runs) > 1 else [""]
    found = {
        name: opened(run, seed, None, prefix, follows, checked_with=_expectations_for_page)
        for run, name, prefix in zip(runs, names, prefixes, strict=True)
    }
    diverged = {name: open_run.saved_run() for name, open_run in found.items() if open_run.divergence}
    first = found[names[0]]
    if len(runs) == 1 and first.stored is not None and (told := story_of(first.stored)) is not None:
        from tui.filming.found import Film, film_page

        content = film_page(Film(told, first.stored.recording), title).encode()
    else:
        title = title or getattr(first.run, "title", "") or "A recorded run"
        saved = {name: open_run.stored.origin for name, open_run in found.items() if open_run.stored is not None}
        replays = {name: open_run.replay for name, open_run in found.items() if open_run.replay is not None}
        played = {name: open_run.run for name, open_run in found.items()}
        content = render_film_page(played, title, diverged, saved, replays=replays).encode()
    output.write(content)
    if output.is_file:
        say(f"Wrote {visible(html)} ({len(content) // 1_000:,} kB); open it in a browser.")
    return max(open_run.code for open_run in found.values())


def _expectations_for_page(found: OpenRun) -> Expectations:
    assert isinstance(found.run, Recording), "Only a stored run is replayed when it is opened."
    return only_allowing(found.expect, found.run)


def serve_screen(scenario: str | None, seed: int | None, port: int) -> None:
    """Serve the screen until Ctrl-C."""
    if scenario is not None:
        spec = load(scenario).spec  # A mistake should show here, and not in the browser.
        if node_of(spec):
            Session(spec, 0)  # This asks for consent to the servers' code, which a tab cannot do.
    if find_spec("textual_serve") is None:
        raise BadInput('"playground web" requires the [web] extra: pip install textual-serve')
    from playground.export import ScreenServer

    arguments = ["play", *([] if seed is None else [f"--seed={seed}"]), *(["--", scenario] if scenario else [])]
    ScreenServer(
        arguments, port, lambda address: say(f"Serving the dashboard at {address} (press Ctrl-C to stop).")
    ).serve()


def write_static(folder: str, course: str | None) -> None:
    """Write the site in which the playground runs inside the browser."""
    from tui.browser.site.folder import write_site

    size = write_site(folder, course)
    say(f"Wrote {visible(folder)} ({size / 1e6:.0f} MB). Upload it to any static host, or preview it locally:")
    say(f"python -m http.server --bind 127.0.0.1 --directory {as_argument(folder)}")
    say("To link to a walkthrough on it: playground share FILE.chaos --site URL")

"""A page that plays runs without a server and without the network, and the same player for other pages to embed."""

from __future__ import annotations

import zlib
from base64 import b64encode
from collections.abc import Mapping, Sequence
from html import escape
from importlib.resources import files
from itertools import zip_longest
from typing import Any

import msgspec

from playground.checks.verdict import CheckResult
from playground.debug.export.film import MOST_TILES_OF_A_CLIP, film
from playground.debug.stored.saving import Notes, of_the_systems
from playground.debug.stored.telling import about
from playground.debug.travel.sharing import as_line
from playground.io.errors import BadInput
from playground.io.escaping import brief, visible, visible_lines
from playground.runs.run import Run
from playground.runs.scenario import Scenario
from playground.session.origin import Origin
from playground.session.planted_bugs.catalogue import with_bug
from playground.session.recording import Recording, StoredRun

PAGE = """<!doctype html>
<html lang="en" data-made-by="playground"><meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy"
 content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
<title>{title}</title>
<style>:root{{color-scheme:light dark}}body{{max-width:78rem;margin:auto;padding:.5rem}}
.saved,.origin{{font:14px/1.4 system-ui,sans-serif;overflow-wrap:anywhere}}.origin{{font-size:12px;opacity:.7}}
.saved{{border:2px solid #d55e00;border-radius:10px;padding:12px;margin-bottom:8px}}
.saved pre{{max-height:18rem;overflow:auto}}</style>
{assets}
<body data-player-page>{player}</body></html>
"""
LONGEST_LINE = 20_000
"""Characters of the longest line for `playground open` that a page offers."""


def page(
    runs: Mapping[str, Recording | Scenario], title: str, diverged: Mapping[str, Sequence[str]] | None = None
) -> str:
    """The HTML of a page that plays runs and shows their verdicts. Several runs are branches, by name.

    For each that has `diverged`, it first shows the lines of its `whole_account`.
    """
    diverged = diverged or {}
    branches: list[dict[str, Any]] = []
    origins, first = [], None
    for name, run in runs.items():
        try:
            with with_bug(run.plant if isinstance(run, Recording) else None):
                recording, checks, origin = _judged(run)
                played_film = film(recording, checks)
        except BadInput:
            if name not in diverged:
                raise
            continue
        first, line = first or recording, as_line(recording, origin)
        branch = {
            "name": visible(name) + " (not the saved run)" * (name in diverged),
            "about": _difference(first, recording) if branches else f"seed {recording.seed}",
            "checks": [(each.name, _verdict(each), visible_lines(each.detail)) for each in checks],
            "open": f"playground open {line}" if len(line) <= LONGEST_LINE else "",
        }
        branches.append(branch | played_film)
        origins.append(_origin(name, StoredRun(recording, origin)))
    parts = [_saved_run(name, each) for name, each in diverged.items()]
    parts += [_player(title, branches)] if branches else []
    return PAGE.format(title=escape(visible(title)), assets=assets(), player="\n".join((*parts, *origins)))


def _saved_run(name: str, account: Sequence[str]) -> str:
    heading, lines = escape(visible(f"{name}: {account[0]}")), "\n".join(account[1:])
    rest = "The player has today's run from the same seed and commands, if that can take them all."
    return f'<section class="saved" role="alert"><b>{heading}</b><pre>{escape(lines)}</pre>{rest}</section>'


def _origin(name: str, stored: StoredRun) -> str:
    """A line for people, which has the checkpoints as data for programs."""
    data = msgspec.json.encode({"plant": stored.recording.plant, **msgspec.to_builtins(stored.origin)}).decode()
    text = f"{name}: played by {about(stored)}; verdict {stored.origin.verdict}; digest {stored.origin.digest}"
    return f'<p class="origin" data-origin="{escape(data)}">{escape(visible(text))}</p>'


def embed(recording: Recording, title: str = "", since: int = 0) -> str:
    """A `<div>` that plays a recording from the instant `since` (us) on, without a verdict.

    A page can have any number of them, and needs `assets()` once.
    """
    return _player(title, [film(recording, since=since, most_tiles=MOST_TILES_OF_A_CLIP)])


def assets() -> str:
    """The `<style>` and the `<script>` of the player, for any place in a page."""
    style, script = (files(__package__).joinpath(name).read_text("utf-8") for name in ("player.css", "player.js"))
    return f"<style>{style}</style>\n<script>{script}</script>"


def _player(title: str, branches: list[dict[str, Any]]) -> str:
    packed = zlib.compress(msgspec.json.encode({"title": visible(title), "branches": branches}))
    instead = "This player needs JavaScript, and a browser of 2023 or later."
    return f'<div class="player" tabindex="0" data-film="{b64encode(packed).decode()}">{instead}</div>'


def _judged(run: Recording | Scenario) -> tuple[Recording, list[CheckResult], Origin]:
    notes = Notes((run.under(run.seed) if isinstance(run, Scenario) else run).spec, whole=False)
    with Run.guarded(run, observers=notes.observers) as running:
        result = running.play().result()
        if isinstance(run, Scenario):
            return running.recording, list(result.checks), notes.origin(running, result)
        checks = of_the_systems(result.checks)
        return run, checks, notes.origin(running, result, checks)


def _verdict(check: CheckResult) -> str:
    return "expected" if check.is_expected_failure else check.verdict


def _difference(first: Recording, other: Recording) -> str:
    """Where a branch leaves the first run, in words."""
    if first.spec != other.spec or first.seed != other.seed:
        return f"seed {other.seed}{', other settings' if first.spec != other.spec else ''}"
    for theirs, own in zip_longest(first.interventions, other.interventions):
        if own != theirs:
            how, command = ("with", own) if own and (not theirs or own.at <= theirs.at) else ("without", theirs)
            return f"{how} {brief(command.text, 40)} at {command.at / 1e6:.3f} s"
    return "the same commands"

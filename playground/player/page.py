"""A page that plays runs without a server and without the network, and the same player for other pages to embed."""

from __future__ import annotations

import zlib
from base64 import b64encode
from collections import deque
from collections.abc import Mapping
from html import escape
from importlib.resources import files
from itertools import zip_longest
from typing import Any

import msgspec

from playground.checks.verdict import CheckResult
from playground.failure import one_door
from playground.outside.escaping import brief, visible, visible_lines
from playground.player.film import film
from playground.recording import Recording
from playground.runs.run import LIVENESS, STEPS, played_by_itself
from playground.scenario import Scenario
from playground.travel.sharing import as_line, played

PAGE = """<!doctype html>
<html lang="en" data-made-by="playground"><meta charset="utf-8">
<meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy"
 content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
<title>{title}</title>
<style>:root{{color-scheme:light dark}}body{{max-width:78rem;margin:auto;padding:.5rem}}</style>
{assets}
<body data-player-page>{player}</body></html>
"""
LONGEST_LINE = 20_000
"""Characters of the longest line for `playground open` that a page offers."""


def page(runs: Mapping[str, Recording | Scenario], title: str) -> str:
    """The HTML of a page that plays runs and shows their verdicts. Several runs are branches, by name."""
    branches: list[dict[str, Any]] = []
    first = None
    for name, run in runs.items():
        recording, checks = _judged(run)
        first, line = first or recording, as_line(recording)
        about = {
            "name": visible(name),
            "about": _difference(first, recording) if branches else f"seed {recording.seed}",
            "checks": [(each.name, _verdict(each), visible_lines(each.detail)) for each in checks],
            "open": f"playground open {line}" if len(line) <= LONGEST_LINE else "",
        }
        branches.append(about | film(recording, checks))
    return PAGE.format(title=escape(visible(title)), assets=assets(), player=_player(title, branches))


def embed(recording: Recording, title: str = "", since: int = 0) -> str:
    """A `<div>` that plays a recording from the instant `since` (us) on, without a verdict.

    A page can have any number of them, and needs `assets()` once.
    """
    return _player(title, [film(recording, since=since)])


def assets() -> str:
    """The `<style>` and the `<script>` of the player, for any place in a page."""
    style, script = (files(__package__).joinpath(name).read_text("utf-8") for name in ("player.css", "player.js"))
    return f"<style>{style}</style>\n<script>{script}</script>"


def _player(title: str, branches: list[dict[str, Any]]) -> str:
    packed = zlib.compress(msgspec.json.encode({"title": visible(title), "branches": branches}))
    instead = "This player needs JavaScript, and a browser of 2023 or later."
    return f'<div class="player" tabindex="0" data-film="{b64encode(packed).decode()}">{instead}</div>'


def _judged(run: Recording | Scenario) -> tuple[Recording, list[CheckResult]]:
    """A recording ends where it was saved and has no expectations, so only the checks of its systems apply."""
    if isinstance(run, Scenario):
        running = played(run)
        return running.recording, list(running.result().checks)
    with one_door(run.spec, run.seed) as door:
        running = played_by_itself(run.spec, run.seed)
        door.recording = lambda: running.recording
        deque(running.follow(run.interventions, run.until), maxlen=0)
        return run, [each for each in running.result().checks if each.name not in (LIVENESS, STEPS)]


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

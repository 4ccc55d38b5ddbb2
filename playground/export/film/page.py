"""A page that plays runs without a server and without the network, and the same player for other pages to embed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import zip_longest
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from playground.checks import CheckResult
from playground.cluster import Origin, Recording, StoredRun
from playground.debugger import Replicas, expectations_of
from playground.debugger.saved_runs import (
    CheckedReplay,
    OriginRecorder,
    about,
    of_the_systems,
    only_allowing,
    saved_verdict,
    unrepeated_checks,
    with_script,
)
from playground.debugger.sharing import as_line
from playground.export.film.film import MOST_TILES_OF_A_CLIP, film
from playground.export.film.packing import CELLS_SCRIPT, packed
from playground.health import Detail
from playground.io import BadInput, brief, inform, showing_progress, visible, visible_json, visible_lines
from playground.live_report import Ending
from playground.record import RunRecord
from playground.runner import Run, earned, in_background
from playground.scripts.files import Scenario
from playground.system_api import with_bug
from playground.text import render, source

PAGE = "export/film/page.html"
STYLE = "export/film/player.css"
SCRIPT = "export/film/player.js"
LONGEST_LINE = 20_000
"""Characters of the longest line for `playground open` that a page offers."""


def render_film_page(
    runs: Mapping[str, Recording | Scenario],
    title: str,
    diverged: Mapping[str, Sequence[str]] | None = None,
    saved: Mapping[str, Origin] | None = None,
    tiles: tuple[str, ...] = (),
    replays: Mapping[str, CheckedReplay] = {},
) -> str:
    """The HTML of a page that plays runs and shows their verdicts. Several runs are branches, by name.

    For each that has `diverged`, it first shows the lines of its `whole_account`. A run ends at its last step,
    before the final checks. For a recording, that takes the origin with which it was `saved`.

    The services in `tiles` get a tile. By default, these are the ones that the run's brief report covers.
    A run that is among the `replays` is not checked again.
    """
    diverged = diverged or {}
    saved = saved or {}
    branches: list[dict[str, Any]] = []
    origins = []
    first = None
    for name, run in runs.items():
        try:
            with with_bug(run.plant if isinstance(run, Recording) else None):
                replay = replays.get(name) or _played(run, saved.get(name))
                recording, steps, result, checks, origin = _checked(run, replay, saved.get(name), name in diverged)
                foreground = (service.name for service in steps.spec.services if service.name not in result.background)
                with showing_progress("Drawing the page", steps.until):
                    played_film = film(steps, checks, result=result, tiles=tiles or tuple(foreground))
        except BadInput:
            if name not in diverged:
                raise
            continue
        if isinstance(run, Scenario) and result.outcome != "pass":  # A recording is often saved because it fails.
            inform(f'{visible(name)} does not pass, and its page shows the verdict "{result.outcome}"')
        first = first or steps
        line = as_line(recording, origin)
        label = visible(name)
        if name in diverged:
            label += " (not the saved run)"
        about = _difference(first, steps) if branches else f"seed {recording.seed}"
        verdicts = [(check.name, _verdict(check), visible_lines(check.detail)) for check in checks]
        command = f"playground open {line}" if len(line) <= LONGEST_LINE else ""
        branch = {"name": label, "about": about, "checks": verdicts, "open": command}
        branches.append(branch | played_film)
        origins.append(_origin(name, StoredRun(recording, origin)))
    player = _player(title, branches) if branches else ""
    return render(PAGE, title=title, scripts=_scripts(), diverged=diverged, player=player, origins=origins)


def _origin(name: str, stored: StoredRun) -> tuple[str, str]:
    """A line for people, and the checkpoints as JSON for programs."""
    origin = replace(stored.origin, script=None, notes=())
    data = msgspec.json.encode({"plant": stored.recording.plant, **msgspec.to_builtins(origin)}).decode()
    text = f"{name}: played by {about(stored.record)}; verdict {saved_verdict(origin)}; digest {origin.digest}"
    return text, visible_json(data)


def embed(
    recording: Recording,
    title: str = "",
    since: int = 0,
    hidden: frozenset[Detail] = frozenset(),
    replicas: Replicas | None = None,
) -> str:
    """Return an HTML `<div>` that plays a recording, starting at `since` microseconds. It shows no verdict.

    A page can have any number of them, and needs `embed_assets()` once. Its tiles leave out the `hidden` details, and
    draw the `replicas` of one key if those are given.
    """
    clip = film(recording, since=since, most_tiles=MOST_TILES_OF_A_CLIP, hidden=hidden, replicas=replicas)
    return _player(title, [clip])


def embed_assets() -> str:
    """Return the `<style>` and `<script>` elements that `embed` needs. Include them once, anywhere in your page."""
    script = "".join(_scripts())
    return f"<style>{source(STYLE)}</style>\n<script>{script}</script>"


def _scripts() -> list[str]:
    return [source(CELLS_SCRIPT), source(SCRIPT)]


def _player(title: str, branches: list[dict[str, Any]]) -> str:
    data = packed({"title": visible(title), "branches": branches})
    instead = "This player needs JavaScript, and a browser of 2023 or later."
    return f'<div class="player" tabindex="0" data-film="{data}">{instead}</div>'


class _CheckedRun(NamedTuple):
    """A run that has been played to its end and checked."""

    recording: Recording
    steps: Recording
    """The recording without the healing and the requests of the final checks."""
    result: RunRecord
    checks: list[CheckResult]
    origin: Origin


def _played(run: Recording | Scenario, saved: Origin | None) -> CheckedReplay:
    """Play and check a run. A recording is checked with the expectations that it was `saved` with."""
    expect = only_allowing(expectations_of(run, saved), run) if isinstance(run, Recording) else None
    recorder = OriginRecorder((run.drawn_for_seed(run.seed) if isinstance(run, Scenario) else run).spec, whole=False)
    with Run.guarded(run, observers=recorder.observers, expect=expect) as running:
        return CheckedReplay(running.play(), recorder)


def _checked(run: Recording | Scenario, replay: CheckedReplay, saved: Origin | None, has_diverged: bool) -> _CheckedRun:
    """Collect the verdicts of a run that has been played."""
    running, recorder = replay
    with running.guard():
        result = earned(running, running.result())
        if isinstance(run, Scenario):
            origin = recorder.origin(running, result)
            return _CheckedRun(
                running.recording, running.recording_before_settling, result, list(result.checks), origin
            )
        checks = of_the_systems(result.checks)
        if saved is not None and not has_diverged:
            replayed = {check.name for check in checks}
            checks += (check for check in unrepeated_checks(saved) if check.name not in replayed)
        ending = Ending.of_recording(run, saved)
        steps = ending.recording
        result = replace(result, background=in_background(ending.scenario, steps.interventions, checks))
        origin = recorder.origin(running, result, checks)
        if saved is not None:
            origin = with_script(origin, saved, run)
        return _CheckedRun(run, steps, result, checks, origin)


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

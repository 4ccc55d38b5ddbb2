"""Opens the screen under Textual's pilot. Time stands still, so that no test depends on the speed of the machine."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from math import inf

from rich.cells import cell_len
from textual.pilot import Pilot

from helpers.screen.started import at_work, only_forwards, showing, unsaved
from helpers.small_clusters import working
from playground.config.default_cluster import showcase
from playground.model.spec import Spec
from tui.app import STEADY, PlaygroundApp
from tui.config import Config
from tui.dashboard.layout import TILE
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC, Pace
from tui.live.runs import new_cluster_run
from tui.screens.main import MainScreen
from tui.widgets.console import Console


def main_screen(run: LiveRun, config: Config, heading: str = "") -> MainScreen:
    """The main screen as most tests open it: with the first service's tile enlarged."""
    main = MainScreen(run, config, heading)
    main.view.viewpoint.zoom = TILE
    return main


@asynccontextmanager
async def opened(
    size: tuple[int, int] = (120, 36), at: int = 1_000_000, spec: Spec | None = None, config: Config | None = None
) -> AsyncIterator[tuple[PlaygroundApp, Pilot[int]]]:
    """The app, paused at `at` (us)."""
    app = PlaygroundApp(main_screen(new_cluster_run(spec or Spec(), 7, Pace(1.0), paused=True), config or Config()))
    app.main.run.max_blocking_time = inf
    async with app.run_test(size=size) as pilot:
        app.main.run.run_to(at)
        app.main.paint()
        await pilot.pause()
        yield app, pilot


def newcomer(spec: Spec | None = None) -> PlaygroundApp:
    """The app as `playground` opens it, but paused."""
    main = MainScreen(at_work(spec or showcase(), 1, AUTOMATIC), STEADY)
    main.start_when_ready(coached=True)
    main.run.max_blocking_time = inf
    return PlaygroundApp(main)


def without_frames(app: PlaygroundApp) -> PlaygroundApp:
    """The app, in which no frame lets time pass, even while it is not paused."""
    config = replace(app.main.config, frames=0.001)
    app.main.config = app.main.controls.config = app.main.playback._config = config
    return app


def looking_ahead(*services: str) -> PlaygroundApp:
    """The app on `showing(*services)` and without frames, for a test that neither goes back in time nor saves."""
    app = without_frames(newcomer(showing(*services)))
    only_forwards(unsaved(app.main.run))
    return app


def zoomed_in() -> PlaygroundApp:
    """Five systems that have just begun to work, with Raft's tile enlarged."""
    app = newcomer(working())
    app.main.view.viewpoint.zoom = TILE
    return app


async def press(pilot: Pilot[int], *keys: str) -> None:
    """Press keys, and after each wait until the screen is laid out and painted, however busy the machine is."""
    for key in keys:
        await pilot.press(key)
        refreshed = asyncio.Event()
        pilot.app.screen.call_after_refresh(refreshed.set)
        await asyncio.wait_for(refreshed.wait(), 300)
        await pilot.pause(0)


async def click_on(pilot: Pilot[int], words: str) -> None:
    """Click the last place where the screen shows these words."""
    y, line = [(y, line) for y, line in enumerate(shown(pilot.app).splitlines()) if words in line][-1]
    await pilot.click(offset=(cell_len(line[: line.rindex(words)]), y))
    await press(pilot, "f2")


async def let_pass(app: PlaygroundApp, pilot: Pilot[int], microseconds: int) -> None:
    """Let virtual time pass, and show the result."""
    app.main.run.run_to(app.main.run.now + microseconds)
    app.main.paint()
    await pilot.pause()


def answer(app: PlaygroundApp, line: str) -> str:
    """What the console answers to a line."""
    before = len(app.main.console.plain)
    app.main.console.on_console_said(Console.Said(line))
    return app.main.console.plain[before:].strip()


def shown(app: PlaygroundApp) -> str:
    """The screen as text."""
    return "\n".join(row.text for row in app.screen._compositor.render_strips())


def tour_text(app: PlaygroundApp) -> str:
    """The tour's step and its keys; empty without a tour."""
    return "\n".join(app.main.controls.touring.prompt or ())


def texts(app: PlaygroundApp) -> list[str]:
    """The commands that were carried out."""
    return [each.text for each in app.main.run.session.interventions]

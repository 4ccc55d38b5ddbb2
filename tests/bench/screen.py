"""What the screen costs, with five systems on five nodes in a terminal of 120 by 40 cells.

The default is the screen of a newcomer, with the coach. At full speed the world is under load, and the messages and
events of all systems are shown. A frame's time is processor time up to the finished escape sequences. The time in which
the world itself runs is not counted, because it takes what a frame leaves. Keys and the first paint are measured in
real time, so they need an idle machine.

Run alone: python tests/bench/screen.py [--frames 150] [--only frames|keys|start|memory] [--minutes 5]
"""

from __future__ import annotations

import argparse
import asyncio
import os
import pty
import subprocess
import sys
import termios
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from random import Random
from resource import RUSAGE_CHILDREN, RUSAGE_SELF, getrusage
from statistics import median, quantiles
from time import perf_counter, process_time

from figures import Figure
from rich.console import RenderableType
from textual import events
from textual._compositor import CompositorUpdate
from textual.screen import Screen

from playground.side_by_side import working
from tui.app import STEADY, PlaygroundApp, pace
from tui.live.runs import fresh
from tui.screens.main import MainScreen

SIZE = (120, 40)
SPEEDS = {"at the default speed": (None, 8), "at full speed": (1.0, 12)}
"""Virtual seconds a second (None: the default), and the wanted milliseconds a frame on an ordinary machine."""
VIEWS = {"": "", ", breakpoints, overview": "o", ", breakpoints, a menu": "B"}
"""The key that leads to each."""
BREAKPOINTS = ("break on violation", "break when leader(raft) changes")


class Measured(PlaygroundApp):
    """The app of a newcomer. `worked` is the processor time that its world has taken between the frames."""

    def __init__(self, speed: float | None) -> None:
        spec, config = working(), replace(STEADY, speed=speed or STEADY.speed)
        run = fresh(spec, 1, pace(spec, config))
        super().__init__(MainScreen(run, config))
        self.main.start_when_ready(coached=True)
        self.main.selection.everything = speed is not None
        self.worked, self.painted = 0.0, asyncio.Event()
        self._work, run.work = run.work, self._counted  # type: ignore[method-assign]

    def _counted(self, seconds: float) -> bool:
        began = process_time()
        try:
            return self._work(seconds)
        finally:
            self.worked += process_time() - began

    def _display(self, screen: Screen[object], renderable: RenderableType | None) -> None:
        """Without a terminal, Textual would leave this step out."""
        if isinstance(renderable, CompositorUpdate):
            renderable.render_segments(self.console)
            self.painted.set()


@asynccontextmanager
async def opened(speed: float | None, *keys: str) -> AsyncIterator[Measured]:
    """The app, a moment after these keys."""
    app = Measured(speed)
    async with app.run_test(size=SIZE):
        for key in keys:
            app.simulate_key(key)
        while app.main.playback.frames < 15 and not app.main.run.paused:
            await asyncio.sleep(0.1)
        yield app


async def frame(speed: float | None, key: str, frames: int) -> float:
    """Milliseconds of processor time a frame."""
    async with opened(speed, *key) as app:
        for line in BREAKPOINTS if key else ():
            app.main.console.answer(line)
        before, began = app.main.playback.frames, process_time() - app.worked
        while app.main.playback.frames < before + frames:
            assert not app.main.run.paused, "No breakpoint is hit in a calm cluster."
            await asyncio.sleep(0.1)
        return (process_time() - app.worked - began) * 1_000 / (app.main.playback.frames - before)


async def key_to_paint(count: int) -> float:
    """The p95 of the milliseconds from a key that selects a node to the picture that shows it, at full speed."""
    dice, times = Random(1), []
    async with opened(1.0) as app:
        for _ in range(count):
            before, pressed = app.main.selection.node, perf_counter() + dice.uniform(0.03, 0.1)
            await asyncio.sleep(pressed - perf_counter())  # If the screen is busy then, the key waits, too.
            app.post_message(events.Key("j", "j"))
            while app.main.selection.node == before or app.main.query_one("#map")._repaint_regions:
                app.painted.clear()
                await app.painted.wait()
            times.append(perf_counter() - pressed)
    return quantiles(times, n=20, method="inclusive")[-1] * 1_000


async def paused() -> float:
    """The percentage of a processor that a paused screen takes."""
    async with opened(None, "space"):
        await asyncio.sleep(1)
        began = process_time()
        await asyncio.sleep(2)
        return (process_time() - began) * 100 / 2


def first_paint() -> tuple[float, float]:
    """Real and processor seconds from the command `playground` to the map on a terminal."""
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, SIZE[::-1])
    environment = {**os.environ, "TERM": "xterm-256color", "PYTHONDONTWRITEBYTECODE": ""}
    began, spent, seen = perf_counter(), sum(getrusage(RUSAGE_CHILDREN)[:2]), b""
    command = [sys.executable, "-m", "playground"]
    with subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs, env=environment) as program:
        os.close(theirs)
        while b"cluster map" not in seen:
            seen += os.read(ours, 65_536)
        took = perf_counter() - began
        program.kill()
    os.close(ours)
    return took, sum(getrusage(RUSAGE_CHILDREN)[:2]) - spent


async def growth(minutes: float) -> float:
    """MiB a processor minute by which the process grows at 10x, in the last third of this many."""
    peaks, began = [], process_time()
    async with opened(10.0) as app:
        for sixth in range(1, 7):
            while process_time() - began < minutes * 10 * sixth:
                await asyncio.sleep(0.5)
            peaks.append(getrusage(RUSAGE_SELF).ru_maxrss / (2**20 if sys.platform == "darwin" else 2**10))
            print(f"    {peaks[-1]:.0f} MiB at {app.main.run.now / 1e6:.0f} virtual s", flush=True)
    return (peaks[-1] - peaks[-3]) * 3 / minutes


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--frames", type=int, default=150)
    options.add_argument("--only", choices=("frames", "keys", "start", "memory"))
    options.add_argument("--minutes", type=float, default=5, help="of the memory's row, which only --only runs")
    options.add_argument("--map", action="store_true", help="of the frames, only those of the map")
    chosen, met = options.parse_args(), []

    def report(name: str, value: float, unit: str, at_most: float | None) -> None:
        met.append(Figure(name, value, unit, at_most=at_most).report())

    print("The screen", flush=True)
    if chosen.only in (None, "frames"):
        for name, (speed, wanted) in SPEEDS.items():
            for view, key in list(VIEWS.items())[: 1 if chosen.map else None]:
                report(f"a frame {name}{view}", asyncio.run(frame(speed, key, chosen.frames)), "ms", wanted)
    if chosen.only in (None, "keys"):
        report("from a key to its picture at full speed, p95", asyncio.run(key_to_paint(100)), "ms", 50)
        report("a paused screen's share of a processor", asyncio.run(paused()), "%", 1)
    if chosen.only in (None, "start"):
        real, spent = zip(*(first_paint() for _ in range(5)), strict=True)
        report("first paint", median(real), "s", 1)
        report("first paint, processor time", median(spent), "s", None)
    if chosen.only == "memory":
        report("growth of the screen at 10x", asyncio.run(growth(chosen.minutes)), "MiB/min", 1)
    return int(not all(met))


if __name__ == "__main__":
    raise SystemExit(main())

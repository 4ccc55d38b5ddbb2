"""What the screen costs, with five systems on five nodes in a terminal of 120 by 36 cells.

The default is the dashboard of a newcomer, with the tour. At full speed the world is under load. A frame's time is
processor time up to the finished escape sequences. The time in which the world itself runs is not counted, because it
takes what a frame leaves. Keys are measured in real time, so they need an idle machine. The ratios compare processor
times within one run: with a Textual app of one label, and with the tree `--before`.

Run alone: python tests/bench/screen.py [--frames 150] [--only frames|keys|questions|start|memory|smooth|fast]
[--minutes 5] [--seconds 60] [--before ../another-worktree]
"""

from __future__ import annotations

import argparse
import asyncio
import os
import pty
import subprocess
import sys
import termios
from collections.abc import AsyncIterator, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from random import Random
from resource import RUSAGE_CHILDREN, RUSAGE_SELF, getrusage
from select import select
from statistics import median, quantiles
from tempfile import TemporaryDirectory
from time import perf_counter, process_time

from figures import NO_SLOWER, Figure
from rich.console import RenderableType
from textual import events
from textual._compositor import CompositorUpdate
from textual.screen import Screen

from playground.config.default_cluster import showcase
from tui.app import STEADY, PlaygroundApp, pace
from tui.live.pace import AUTOMATIC
from tui.live.pacer import FASTEST
from tui.live.runs import new_cluster_run
from tui.screens.main import MainScreen

SIZE = (120, 36)
LONGEST_START = 30
"""Seconds."""
ONE_LABEL = """
from textual.app import App
from textual.widgets import Label
class One(App):
    def compose(self):
        yield Label("one label")
One().run()
"""
KEYS = "import asyncio, screen; print(asyncio.run(screen.key_to_paint(100)))"
FIRST_KEYS = """
import asyncio, random, screen
class Pausing(random.Random):
    def uniform(self, *usual):
        return super().uniform(0.6, 1.0)
screen.Random = Pausing
print(asyncio.run(screen.key_to_paint(80)))
"""
"""Each key follows a pause, in which the screen may have begun other work."""
AS_IF_IDLE = """
import selectors, time
waited, select = 0.0, selectors.DefaultSelector.select
def without_waiting(self, timeout=None):
    global waited
    ready = select(self, timeout and 0)
    waited += 0 if ready else timeout or 0
    return ready
selectors.DefaultSelector.select = without_waiting
time.perf_counter = time.monotonic = lambda: time.thread_time() + waited
"""
"""Makes the clock count only the thread's processor time and the waits of its event loop, as on an idle core."""
PROBE = "import asyncio, runpy; print(*asyncio.run(runpy.run_path({file!r})[{probe!r}]({arguments})))"
SMOOTHNESS = {
    "kill": (("the first x", "ms"), ("an election's share of a processor", "%")),
    "lesson": (("a lesson's first action", "ms"),),
    "calm": (("long gaps in the calm picture", ""), ("the calm picture's share of a processor", "%")),
}
"""By probe of smoothness.py: its figures and their units."""
TILES = ("-m", "playground"), b"ring", b"leader", b"p0"
"""The arguments, and words of the first picture of the tiles."""
QUESTIONS = {"w": "w", "!": "exclamation_mark", "V": "V"}
SPEEDS = {"at the default speed": (None, 8), "at full speed": (1.0, 12)}
"""Virtual seconds a second (None: the default), and the wanted milliseconds a frame on an ordinary machine."""
VIEWS = {
    "": "",
    ", after a kill": "x",
    ", zoomed in": "F",
    ", breakpoints, overview": "o",
    ", breakpoints, a menu": "B",
}
"""The key that leads to each."""
BREAKPOINTS = ("break on violation", "break when leader(raft) changes")


class Painting(PlaygroundApp):
    """The app without a terminal. It still renders each frame, which Textual would leave out."""

    def __init__(self, screen: MainScreen) -> None:
        super().__init__(screen)
        self.painted = asyncio.Event()

    def _display(self, screen: Screen[object], renderable: RenderableType | None) -> None:
        if isinstance(renderable, CompositorUpdate):
            renderable.render_segments(self.console)
            self.painted.set()


class Measured(Painting):
    """The app of a newcomer. `worked` is the processor time that its world has taken between the frames."""

    def __init__(self, speed: float | None) -> None:
        spec, config = showcase(), replace(STEADY, speed=speed or STEADY.speed)
        run = new_cluster_run(spec, 1, AUTOMATIC if speed is None else pace(spec, config))
        super().__init__(MainScreen(run, config))
        self.main.start_when_ready(coached=True)
        self.worked = 0.0
        self._work, run.work = run.work, self._counted  # type: ignore[method-assign]

    def _counted(self, seconds: float) -> bool:
        began = process_time()
        try:
            return self._work(seconds)
        finally:
            self.worked += process_time() - began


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
        for line in BREAKPOINTS if key in ("o", "B") else ():
            app.main.console.answer(line)
        before, began = app.main.playback.frames, process_time() - app.worked
        while app.main.playback.frames < before + frames:
            if app.main.run.paused:
                assert key == "x", "No breakpoint is hit in a calm cluster."
                app.simulate_key("space")  # Time stops to show what a kill has led to.
            await asyncio.sleep(0.1)
        return (process_time() - app.worked - began) * 1_000 / (app.main.playback.frames - before)


async def next_node(app: Measured, rng: Random) -> float:
    """Seconds from a key that selects a node to the picture that shows it; 0 if a window has opened instead."""
    main, before, pressed = app.main, app.main.selection.node, perf_counter() + rng.uniform(0.03, 0.1)
    await asyncio.sleep(pressed - perf_counter())  # If the screen is busy then, the key waits, too.
    app.post_message(events.Key("j", "j"))
    while main.selection.node == before or main.query_one("#board-machines")._repaint_regions:
        if app.screen is not main:
            return 0.0
        app.painted.clear()
        with suppress(TimeoutError):
            await asyncio.wait_for(app.painted.wait(), 0.5)
    return perf_counter() - pressed


def p95(seconds: list[float]) -> float:
    """In milliseconds."""
    return quantiles(seconds, n=20, method="inclusive")[-1] * 1_000


async def key_to_paint(count: int) -> float:
    """The p95 at full speed."""
    rng = Random(1)
    async with opened(1.0) as app:
        return p95([await next_node(app, rng) for _ in range(count)])


async def key_to_paint_while_asking(count: int) -> dict[str, float]:
    """The p95 while each question is being answered, about a run of 15 s with two branches."""
    rng, found = Random(1), {}
    async with opened(None, "space") as app:
        main = app.main
        main.run.run_to(15_000_000)
        main.run.do("kill n5")
        main.console.answer("go before")
        main.run.run_to(14_999_999)
        main.run.do("kill n4")
        for name, key in QUESTIONS.items():
            times: list[float] = []
            while len(times) < count:
                if app.screen is not main:
                    await app.pop_screen()
                if main.inquiry.background.job is None:
                    main.selection.select("n1")
                    app.post_message(events.Key(key, name))
                times += filter(None, [await next_node(app, rng)])
            main.inquiry.background.cancel()
            found[name] = p95(times)
    return found


def printed(folder: str, program: str, **variables: str) -> list[float]:
    """The numbers that a program prints with the code in `folder`."""
    path = os.pathsep.join((folder, f"{folder}/tests/bench"))
    environment = {**os.environ, "PYTHONPATH": path, "PYTHONDONTWRITEBYTECODE": "", **variables}
    output = subprocess.check_output([sys.executable, "-c", program], cwd=folder, env=environment)
    return list(map(float, output.split()))


async def paused() -> float:
    """The percentage of a processor that a paused screen takes."""
    async with opened(None, "space"):
        await asyncio.sleep(1)
        began = process_time()
        await asyncio.sleep(2)
        return (process_time() - began) * 100 / 2


def wait_for(terminal: int, words: tuple[bytes, ...], deadline: float) -> None:
    """Read until all the words have appeared. Ends the benchmark if the program ends or the deadline passes first."""
    seen = b""
    while missing := [each.decode() for each in words if each not in seen]:
        left = deadline - perf_counter()
        more = b""
        if left > 0 and select([terminal], [], [], left)[0]:
            with suppress(OSError):  # Linux reports the end of a terminal as an error.
                more = os.read(terminal, 65_536)
        if not more:
            raise SystemExit(f"The screen did not show these words within {LONGEST_START} s: {', '.join(missing)}.")
        seen += more


def first_paint(arguments: tuple[str, ...], *words: bytes, folder: str | None = None) -> tuple[float, float]:
    """Real and processor seconds from starting Python to all these words on a terminal."""
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, SIZE[::-1])
    environment = {**os.environ, "TERM": "xterm-256color", "PYTHONDONTWRITEBYTECODE": ""}
    began = perf_counter()
    spent = sum(getrusage(RUSAGE_CHILDREN)[:2])
    command = [sys.executable, *arguments]
    with subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs, env=environment, cwd=folder) as program:
        os.close(theirs)
        try:
            wait_for(ours, words, began + LONGEST_START)
            took = perf_counter() - began
        finally:
            program.kill()
            os.close(ours)
    return took, sum(getrusage(RUSAGE_CHILDREN)[:2]) - spent


def keys(before: str | None) -> Iterator[tuple[str, float, str, float | None]]:
    """On the real clock, and on one that leaves out the time in which other processes have the core."""
    for clock, prelude in (("", ""), (", as if idle", AS_IF_IDLE)):
        for which, program in (("a key", KEYS), ("the first key after a pause", FIRST_KEYS)):
            name = f"from {which} to its picture at full speed, p95{clock}"
            yield name, printed(str(Path(__file__).parents[2]), prelude + program)[0], "ms", 33
            if before:
                yield f"{name}, before", printed(before, prelude + program)[0], "ms", None
    yield "a paused screen's share of a processor", asyncio.run(paused()), "%", 1


def starts(before: str | None) -> Iterator[tuple[str, float, str, float | None]]:
    """The programs take turns, and each figure is the median of nine rounds."""
    programs = [partial(first_paint, ("-c", ONE_LABEL), b"one label"), partial(first_paint, *TILES)]
    programs += [partial(first_paint, *TILES, folder=before)] if before else []
    rounds = [[each() for each in programs] for _ in range(9)]
    ours, *old = (median(each[place][1] / each[0][1] for each in rounds) for place in range(1, len(programs)))
    yield "first paint", median(each[1][0] for each in rounds), "s", 1
    yield "first paint, processor time", median(each[1][1] for each in rounds), "s", None
    yield "first paint, over an app with one label", ours, "", 1.8
    for ratio in old:
        yield "first paint, over an app with one label, before", ratio, "", None


def probe_program(file: str, probe: str, arguments: str = "") -> str:
    """Return a program that prints the results of a probe in a neighbouring file, as if on an idle core."""
    return AS_IF_IDLE + PROBE.format(file=str(Path(__file__).with_name(file)), probe=probe, arguments=arguments)


def smoothness(before: str | None, rounds: int) -> Iterator[tuple[str, float, str, float | None]]:
    """Each figure is the median of the rounds. The trees run at once, since a shared machine's speed varies."""
    folders = [str(Path(__file__).parents[2]), *([before] if before else [])]
    for probe, figures in SMOOTHNESS.items():
        program = probe_program("smoothness.py", probe)
        with TemporaryDirectory() as data, ThreadPoolExecutor() as pool:
            as_newcomer = partial(printed, program=program, XDG_DATA_HOME=data)
            taken = [list(pool.map(as_newcomer, folders)) for _ in range(rounds)]
        for place, (name, unit) in enumerate(figures):
            ours, *old = (median(each[place] for each in tree) for tree in zip(*taken, strict=True))
            yield name, ours, unit, None
            for theirs in filter(None, old):
                yield f"{name}, before", theirs, unit, None
                yield f"{name}, over before", ours / theirs, "", NO_SLOWER


def plain_run(folder: str, seconds: int, scratch: str) -> float:
    """Return the processor seconds of `playground run` for so many virtual seconds of the dashboard's cluster."""
    script = Path(scratch, "plain.chaos")
    script.write_text(f"wait {seconds}s\n", encoding="utf-8")
    spent = sum(getrusage(RUSAGE_CHILDREN)[:2])
    subprocess.run([sys.executable, "-m", "playground", "run", script], cwd=folder, check=True, capture_output=True)
    return sum(getrusage(RUSAGE_CHILDREN)[:2]) - spent


def fast_forward_round(folder: str, seconds: int) -> list[tuple[str, float, str, float | None]]:
    """Measure each kind of fast-forward once with the code in `folder`, beside a plain run with the same code."""
    with TemporaryDirectory() as scratch:

        def probe(name: str, arguments: str = "") -> list[float]:
            program = probe_program("fast_forward.py", name, arguments)
            return printed(folder, program, XDG_DATA_HOME=scratch, XDG_STATE_HOME=scratch)

        go, saving = probe("go", str(seconds))
        plain = plain_run(folder, seconds, scratch)
        until_keys_move, skipping = probe("skip")
        [key] = probe("keys")

    quickest = max(plain / seconds, 1 / FASTEST)  # The automatic pace is limited even on the fastest computer.
    return [
        (f"a plain run of {seconds} s", plain, "s", None),
        (f"go {seconds}s, over a plain run", go / plain, "", 1.4),
        ("saving that session on exit", saving, "s", 1),
        ("skipping ahead, over a plain run", skipping / quickest, "", 1.4),
        ("from x until the ring's keys move", until_keys_move, "s", 8),
        ("from a key to its picture during go, p95", key, "ms", 100),
    ]


def fast_forwards(before: str | None, rounds: int, seconds: int) -> Iterator[tuple[str, float, str, float | None]]:
    """Each figure is the median of the rounds, in which the trees take turns."""
    folders = [str(Path(__file__).parents[2]), *([before] if before else [])]
    taken = [[fast_forward_round(folder, seconds) for folder in folders] for _ in range(rounds)]
    for place, (name, _, unit, at_most) in enumerate(taken[0][0]):
        ours, *old = (median(figures[place][1] for figures in tree) for tree in zip(*taken, strict=True))
        yield name, ours, unit, at_most
        for theirs in old:
            yield f"{name}, before", theirs, unit, None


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
    options.add_argument("--only", choices=("frames", "keys", "questions", "start", "memory", "smooth", "fast"))
    options.add_argument("--minutes", type=float, default=5, help="of the memory's row, which only --only runs")
    options.add_argument("--before", help="a worktree whose start, keys, smoothness and fast-forwards are measured too")
    options.add_argument("--seconds", type=int, default=60, help="virtual time that `go` covers")
    options.add_argument("--rounds", type=int, default=3, help="of the smoothness and the fast-forwards")
    options.add_argument("--map", action="store_true", help="of the frames, only those of the dashboard")
    chosen, met = options.parse_args(), []

    def report(name: str, value: float, unit: str, at_most: float | None) -> None:
        met.append(Figure(name, value, unit, at_most=at_most).report())

    print("The screen", flush=True)
    if chosen.only in (None, "frames"):
        for name, (speed, wanted) in SPEEDS.items():
            for view, key in list(VIEWS.items())[: 2 if chosen.map else None]:
                report(f"a frame {name}{view}", asyncio.run(frame(speed, key, chosen.frames)), "ms", wanted)
    smooth = partial(smoothness, rounds=chosen.rounds)
    fast = partial(fast_forwards, rounds=chosen.rounds, seconds=chosen.seconds)
    for name, figures in (("keys", keys), ("start", starts), ("smooth", smooth), ("fast", fast)):
        for figure in figures(chosen.before) if chosen.only in (None, name) else ():
            report(*figure)
    if chosen.only in (None, "questions"):
        for name, took in asyncio.run(key_to_paint_while_asking(60)).items():
            report(f"from a key to its picture during {name}, p95", took, "ms", 50)
    if chosen.only == "memory":
        report("growth of the screen at 10x", asyncio.run(growth(chosen.minutes)), "MiB/min", 1)
    return int(not all(met))


if __name__ == "__main__":
    raise SystemExit(main())

"""What the playground costs in a browser, as ratios to the terminal in the same run. It needs npm, Chromium and Linux.

Times are processor time of the thread that runs Python, for the dashboard at 160 by 48 cells. Every frame does the work
of 1/30 s, however late it comes, so a busy machine measures the same frames as an idle one.

Run alone: python tests/bench/in_browser.py [--rounds 3] [--frames 200]
"""

from __future__ import annotations

import argparse
import os
import pty
import subprocess
import sys
import termios
from contextlib import suppress
from pathlib import Path
from queue import Queue
from statistics import median
from tempfile import TemporaryDirectory
from typing import NamedTuple

from figures import Figure

# The root comes first, or tests/tui would be taken for the package.
sys.path += [str(Path(__file__).parents[2]), str(Path(__file__).parents[1])]

from helpers.browser import PATIENCE, chromium
from helpers.static_site import served

from tui.browser.site.folder import write_site

COLUMNS, ROWS = 160, 48
WARM_UP = 30
"""Frames that are not counted."""

STEADY = """
from textual.app import App
from tui.live.driver import Driver

def frame(self, count=[0]):
    self.run.advance(1 / 30)
    while not self.run.work(1):
        pass
    count[0] += 1
    if count[0] in ({first}, {last}):
        mark()

def display(self, screen, update, usual=App._display, usual_frame=Driver.frame):
    usual(self, screen, update)
    if Driver.frame is usual_frame and update is not None and is_up(self):
        Driver.frame = frame
        mark()

def is_up(app):
    return app.screen is app.main and app.main.query_one("#board-machines").size.area

App._display = display
"""
"""It calls `mark` after the first picture, and before and after the frames that count."""

IN_TERMINAL = """
import os, sys, time
def mark():
    os.write({pipe}, b"%f\\n" % time.process_time())
{steady}
from playground.cli.main import main
sys.argv[1:] = []
main()
"""

IN_PAGE = """
import {{ boot as usual }} from "./usual-boot.js";
export async function boot(...given) {{
  const python = await usual(...given);
  python.globals.set("mark", () => {{
    const request = new XMLHttpRequest();
    request.open("GET", "mark", false);
    request.send();
  }});
  python.runPython({steady!r});
  return python;
}}
"""
"""It takes the place of boot.js. The worker waits while the server reads its clock."""


class Cost(NamedTuple):
    """Processor seconds. `whole_start` includes all other threads."""

    start: float
    whole_start: float
    frames: float


def in_terminal(steady: str) -> Cost:
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (ROWS, COLUMNS))
    reading, writing = os.pipe()
    program = IN_TERMINAL.format(pipe=writing, steady=steady)
    environment = {**os.environ, "TERM": "xterm-256color", "COLORTERM": "truecolor", "PYTHONDONTWRITEBYTECODE": ""}
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), theirs)
    with (
        subprocess.Popen([sys.executable, "-c", program], env=environment, pass_fds=[writing], **streams) as screen,
        subprocess.Popen(["cat"], stdin=ours, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL),
        open(reading) as marks,
    ):
        for each in (ours, theirs, writing):
            os.close(each)
        start, first, last = (float(marks.readline()) for _ in range(3))
        screen.kill()
    return Cost(start, start, last - first)


def spent(session: int) -> tuple[float, float]:
    """The processor seconds of the worker, and of all threads, in the processes of this session."""
    worker = whole = 0.0
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            for task in (process / "task").iterdir() if os.getsid(int(process.name)) == session else ():
                seconds = int((task / "schedstat").read_text().split()[0]) / 1e9
                whole += seconds
                worker += seconds if (task / "comm").read_text().startswith("DedicatedWorker") else 0
    return worker, whole


def in_browser(site: Path, window: tuple[int, int] = (1120, 696)) -> Cost:
    """`window` has the wanted cells at the smallest readable size."""
    marks: Queue[tuple[float, float]] = Queue()
    with (
        TemporaryDirectory(ignore_cleanup_errors=True) as profile,
        chromium(Path(profile)) as browser,
        served(site, lambda path: path.endswith("/mark") and marks.put(spent(browser.pid))) as address,
    ):
        browser.open(f"{address}licences.txt")
        browser.value(f"localStorage['/{site.name}/ cell'] = 7")
        before = spent(browser.pid)[1]
        browser.open(address, *window)
        start, first, last = (marks.get(timeout=PATIENCE) for _ in range(3))
    return Cost(start[0], start[1] - before, last[0] - first[0])


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=3)
    options.add_argument("--frames", type=int, default=200)
    chosen = options.parse_args()
    steady = STEADY.format(first=WARM_UP, last=WARM_UP + chosen.frames)
    print("In a browser", flush=True)
    with TemporaryDirectory() as folder:
        site = Path(folder, "site")
        size = write_site(str(site))
        (site / "boot.js").rename(site / "usual-boot.js")
        (site / "boot.js").write_text(IN_PAGE.format(steady=steady))
        pairs = [(in_browser(site), in_terminal(steady)) for _ in range(chosen.rounds)]
    ratio = Cost(*(median(page[place] / native[place] for page, native in pairs) for place in range(3)))
    figures = (
        Figure("the static folder", size / 1e6, "MB", at_most=23),
        Figure("first screen, over the terminal", ratio.start, at_most=4.5),
        Figure("the same with all of Chromium's threads", ratio.whole_start),
        Figure("a frame, over the terminal", ratio.frames, at_most=2),
    )
    met = [each.report() for each in figures]
    return int(not all(met))


if __name__ == "__main__":
    raise SystemExit(main())

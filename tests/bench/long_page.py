"""What the page of a long run (`--html`) costs beside the run itself: processor time as a ratio, and peak memory.

Three systems run with real timings, and a node dies every minute. The memory is that of the whole process.

Run alone: python tests/bench/long_page.py [--seconds 600]
"""

from __future__ import annotations

import argparse
import sys
from time import process_time

from figures import Figure
from memory import resident

from playground.export.page import chapter, render_report_page
from playground.io.garbage import with_lazy_collector
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario

MOST_MEMORY = 286
"""MiB, which is 300 MB."""


def script_of(seconds: int) -> str:
    """Nine outages in a run of this length."""
    tenth = seconds * 100
    return f"set real_timings=true\nevery {tenth}ms for {9 * tenth}ms kill random for {tenth // 3}ms\nwait {seconds}s\n"


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", type=int, default=600, help="virtual seconds of the run")
    seconds = options.parse_args().seconds
    print(f"The page of a run of {seconds:,} virtual seconds", flush=True)
    running = Run(script_scenario(script_of(seconds), "nine-outages", "nine-outages"), 1)
    with with_lazy_collector():
        began = process_time()
        result = running.play().result()
        ran = process_time()
        size = len(render_report_page([chapter(running, result)]))
        ended = process_time()
    figures = [
        Figure("the run", ran - began, "s"),
        Figure("the page / the run", (ended - ran) / (ran - began), at_most=1),
        Figure("the page's size", size / 1_000, "kB"),
    ]
    if sys.platform != "win32":
        figures.append(Figure("peak memory", resident(), "MiB", at_most=MOST_MEMORY))
    met = [figure.report() for figure in figures]
    return int(not all(met))


if __name__ == "__main__":
    raise SystemExit(main())

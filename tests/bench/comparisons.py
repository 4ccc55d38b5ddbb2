"""How long a terminal waits for the first table of a drawn comparison, and for its end. It needs Linux.

With `--before`, another commit runs the same commands.

Run alone: python tests/bench/comparisons.py [--drawn 0 1 2] [--before ../a-worktree]
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import NamedTuple

sys.path.append(str(Path(__file__).parents[1] / "helpers"))

from drawn_comparisons import drawn_comparison
from figures import NO_SLOWER, Figure

TREE = Path(__file__).resolve().parents[2]
SCRIPT = "t.chaos"
"""Every headline has this name."""


class Watched(NamedTuple):
    """Processor seconds until the first table and until the end."""

    first: float
    whole: float


def watch(tree: Path, script: str) -> Watched:
    """Run the script on a pseudo-terminal, with the code in this tree."""
    command = [sys.executable, "-m", "playground", "run", SCRIPT, "--jobs", "1"]
    variables = {**os.environ, "PYTHONPATH": str(tree), "TERM": "xterm", "COLUMNS": "120", "LINES": "50"}
    ours, theirs = os.openpty()
    first = 0.0
    output = ""
    with TemporaryDirectory() as folder, open(ours, encoding="utf-8") as terminal:
        Path(folder, SCRIPT).write_text(script, encoding="utf-8")
        with subprocess.Popen(command, cwd=folder, env=variables, stdout=theirs, stderr=theirs) as child:
            os.close(theirs)
            with suppress(OSError):  # This is how a pseudo-terminal ends.
                for line in terminal:
                    output += line
                    if SCRIPT in line and not first:
                        ticks = Path(f"/proc/{child.pid}/stat").read_bytes().rpartition(b")")[2].split()[11:13]
                        first = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
            _, _, usage = os.wait4(child.pid, 0)
    if "seeds each" not in output:
        sys.exit(f"{tree} has printed no table for:\n{script}{output}")
    return Watched(first, usage.ru_utime + usage.ru_stime)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--drawn", nargs="+", type=int, default=range(20), help="the seeds that draw the comparisons")
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    chosen = options.parse_args()
    ratios = []
    for seed in chosen.drawn:
        service, script = drawn_comparison(seed)
        name = f"comparison {seed} ({service})"
        new = watch(TREE, script)
        Figure(f"{name}: the first table", new.first, "s").report()
        Figure(f"{name}: the end", new.whole, "s").report()
        if chosen.before:
            ratios.append(new.whole / watch(chosen.before.resolve(), script).whole)
    if not ratios:
        return 0
    return int(not Figure("the end / before, median", median(ratios), at_most=NO_SLOWER).report())


if __name__ == "__main__":
    sys.exit(main())

"""The start-up time of the program, compared with that of its essential imports.

Times are processor time, which equals wall time on an idle machine. The commands and the trees take turns with
`import trio`, and a ratio is the median over all rounds.

Run alone: python tests/bench/startup.py [--rounds 9] [--only run] [--before ../another-worktree]
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from pathlib import Path
from resource import RUSAGE_CHILDREN, getrusage
from statistics import median

from figures import Figure

BASE = ("-c", "import trio")
STARTS = {
    "playground --version": (("-m", "playground", "--version"), None),
    "playground list": (("-m", "playground", "list"), 1.3),
    "playground run raft-leader-crash": (("-m", "playground", "run", "raft-leader-crash"), 1.5),
    "import the screen": (("-c", "import tui.app"), None),
}
"""Python's arguments, and the highest ratio to the base that is wanted."""
TREE = Path(__file__).resolve().parents[2]


def start(arguments: tuple[str, ...], tree: Path) -> float:
    """The seconds of a whole run of Python with the code of `tree`. Bytecode is cached, as in an installation."""
    environment = {**os.environ, "PYTHONDONTWRITEBYTECODE": ""}
    before = sum(getrusage(RUSAGE_CHILDREN)[:2])
    subprocess.run([sys.executable, *arguments], cwd=tree, env=environment, check=True, capture_output=True)
    return sum(getrusage(RUSAGE_CHILDREN)[:2]) - before


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=9)
    options.add_argument("--only", default="", help="the starts that have this in their names")
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    chosen = options.parse_args()
    print("Start-up", flush=True)
    names = [name for name in STARTS if chosen.only in name]
    starts = [(STARTS[name][0], tree) for name in names for tree in filter(None, (TREE, chosen.before))]
    rounds = [{each: start(*each) for each in ((BASE, TREE), *starts)} for _ in range(chosen.rounds)]
    ratio = {each: median(times[each] / times[BASE, TREE] for times in rounds) for each in starts}
    good = True
    Figure("import trio", median(times[BASE, TREE] for times in rounds), "s").report()
    for name in names:
        arguments, wanted = STARTS[name]
        good &= Figure(f"{name} / import trio", ratio[arguments, TREE], at_most=wanted).report()
        if chosen.before:
            Figure(f"{name} / import trio, before", ratio[arguments, chosen.before]).report()
    return int(not good)


if __name__ == "__main__":
    raise SystemExit(main())

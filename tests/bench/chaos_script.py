"""The processor time of a first chaos script, from the start of Python to the end of the report.

A simulated minute of all three systems in production is measured in turn with it, as a ratio.

Run alone: python tests/bench/chaos_script.py [--rounds 5]
"""

from __future__ import annotations

import argparse
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from figures import Figure
from startup import TREE, start

RUN = ("-m", "playground", "run")
MINUTE = "use production\nwait 60s\n"


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=5)
    rounds = options.parse_args().rounds
    print("A chaos script", flush=True)
    with TemporaryDirectory() as folder:
        minute = Path(folder, "minute.chaos")
        minute.write_text(MINUTE, encoding="utf-8")
        pairs = [
            (start((*RUN, "examples/outage.chaos"), TREE), start((*RUN, str(minute)), TREE)) for _ in range(rounds)
        ]
    first = Figure("playground run outage.chaos", median(short for short, _ in pairs), "s", at_most=3)
    ratio = Figure("a minute of production / outage.chaos", median(long / short for short, long in pairs), at_most=2)
    return int(not all([first.report(), ratio.report()]))


if __name__ == "__main__":
    raise SystemExit(main())

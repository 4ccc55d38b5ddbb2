"""The processor time of a first chaos script, from the start of Python to the end of the report.

Run alone: python tests/bench/chaos_script.py [--rounds 5]
"""

from __future__ import annotations

import argparse
from statistics import median

from figures import Figure
from startup import TREE, start

ARGUMENTS = ("-m", "playground", "run", "examples/outage.chaos")


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--rounds", type=int, default=5)
    rounds = options.parse_args().rounds
    print("A chaos script", flush=True)
    seconds = median(start(ARGUMENTS, TREE) for _ in range(rounds))
    return int(not Figure("playground run outage.chaos", seconds, "s", at_most=3).report())


if __name__ == "__main__":
    raise SystemExit(main())

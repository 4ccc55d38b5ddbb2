"""Runs every built-in scenario with many seeds: `make stories`, or `make stories SEEDS=200 JOBS=4`.

Prints one line per scenario, with the seeds that fail. `playground sweep NAME --from 2000` gives details.
"""

from __future__ import annotations

import argparse
import sys
import time

from playground.experiments.sweeps.batch import SeedResult
from playground.experiments.sweeps.sweep import Sweep
from playground.io.processes import local_workers
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load

FIRST = 2_000
"""The first seed, which no scenario was written for."""


def main() -> int:
    """Run the scenarios. Returns 1 if any of them fails."""
    parser = argparse.ArgumentParser(description="Runs every shipped story under many seeds.")
    parser.add_argument("names", nargs="*", help="stories; all if none is named")
    parser.add_argument("--seeds", type=int, default=50)
    parser.add_argument("--jobs", type=int, default=2)
    asked = parser.parse_args()
    names = asked.names or built_in_scenarios()
    width = max(map(len, names))
    began, bad = time.monotonic(), 0
    for name in names:
        with local_workers(asked.jobs) as workers:
            sweep = Sweep([load(name)], range(FIRST, FIRST + asked.seeds), workers)
            failed = sorted(each for results in sweep for each in results if each.verdict != "pass")
        bad += bool(failed)
        print(f"{'✗' if failed else '✓'} {name:<{width}}  {verdict(failed, asked.seeds)}", flush=True)
    print(
        f"{len(names) - bad} of {len(names)} stories hold under {asked.seeds} seeds ({time.monotonic() - began:.0f} s)"
    )
    return 1 if bad else 0


def verdict(failed: list[SeedResult], seeds: int) -> str:
    """The line's text: the seeds that fail, and the first one's complaint."""
    if not failed:
        return f"{seeds} of {seeds} seeds"
    named = " ".join(str(each.seed) for each in failed)
    return f"{len(failed)} of {seeds} seeds fail: {named}; {failed[0].seed}: {failed[0].complaint.splitlines()[0]}"


if __name__ == "__main__":
    sys.exit(main())

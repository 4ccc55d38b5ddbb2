"""How many planted bugs the default sweep catches in a given processor time; and the same in another tree.

Each bug is planted in the random-chaos scenario of its system, and seeds are run as `playground sweep` would run them.
A check catches the bug if it fails, and holds in the same run without the bug. A hunt gives two times: until any
check catches it, and until a check of what clients see does. A run that ends after the time limit does not count.

The sample is every Nth bug of this tree's list, leaving out those that are proved harmless.

Run alone: python tests/bench/hunting.py [--before ../another-worktree] [--every 5] [--seconds 20] [--from 1]
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from itertools import count
from pathlib import Path
from time import process_time
from typing import Any

from figures import Figure

# These are the released paths, which both trees have.
from playground.chaos.museum import exhibit, exhibits
from playground.chaos.mutation import planted
from playground.scenario import load
from playground.sweeps import batch

TREE = Path(__file__).resolve().parents[2]

OF_CLIENTS = {
    "liveness", "steps", "exception", "linearizable", "lost-write", "acknowledged-writes", "fresh-reads",
    "monotonic-reads", "no-resurrection", "agreement", "duplicate", "unseen", "revived-key", "nonmonotonic-poll",
    "nonmonotonic-send", "inconsistent-offsets", "aborted-read", "torn-transaction", "committed-offsets",
    "no-stalled-reader", "linearizable-writes", "session-fifo", "monotone-reads", "reads-of-the-tree",
    "watch-before-read", "acls-are-asked", "mutual-exclusion", "one-leader", "locks-move-on", "barriers", "queues",
    "fencing-order", "answered-once", "no-silent-loss",
}  # fmt: skip
"""The checks of promises to clients, and a crash of the code. Some of them look into the servers for the truth."""
CHECKS = ("all checks", "clients' checks")

Times = list[float | None]
"""For each of `CHECKS`: the processor seconds until the bug was caught, if it was."""


def swept(scenario: Any, first: int, profile: str) -> Iterator[tuple[Any, Any]]:
    """The runs of a sweep, each as its scenario and its result. A tree without a mix has one profile for all."""
    if profile or not hasattr(batch, "run_profile"):
        scenario = scenario.with_profile(profile or None)
        yield from ((scenario, batch.run_seed(scenario, seed)) for seed in count(first))
    from playground.search.sweeps.mix import Mix, profiles_to_mix

    mix = Mix(scenario, profiles_to_mix(scenario), first)
    for seed in count(first):
        result, reach = batch.run_profile(scenario, seed, mix.chosen.popleft())
        mix.learn(seed, result.profile, reach)
        yield scenario.with_profile(result.profile or None), result


def failed(result: Any) -> set[str]:
    return {"exception"} if result.verdict == "error" else {each.rpartition(":")[2] for each in result.checks.split()}


def hunt(name: str, first: int, seconds: float, profile: str) -> Times:
    bug, took, times = exhibit(name), 0.0, [None, None]
    runs = swept(load(bug.storm), first, profile)
    while None in times and took < seconds:
        with planted(bug.mutation):
            began = process_time()
            scenario, result = next(runs)
            took += process_time() - began
        checks = failed(result) if times[0] is None else failed(result) & OF_CLIENTS
        if checks and took <= seconds:
            checks -= failed(batch.run_seed(scenario, result.seed))
            times = [times[0] or (took if checks else None), took if checks & OF_CLIENTS else None]
    return times


def hunt_in(tree: Path, name: str, chosen: argparse.Namespace, profile: str) -> Times:
    task = json.dumps([name, chosen.first, chosen.seconds, profile])
    environment = os.environ | {"PYTHONPATH": str(tree.resolve())}
    ran = subprocess.run(
        [sys.executable, __file__, "--serve", task], env=environment, stdout=subprocess.PIPE, check=True
    )
    return json.loads(ran.stdout)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    options.add_argument("--swarm", action="store_true", help="also hunt with --profile swarm in that tree")
    options.add_argument("--every", type=int, default=5, help="take every Nth bug")
    options.add_argument("--seconds", type=float, default=20, help="of processor time for each bug")
    options.add_argument("--from", dest="first", type=int, default=1, help="the first seed")
    options.add_argument("--serve", help=argparse.SUPPRESS)
    chosen = options.parse_args()
    if chosen.serve:
        print(json.dumps(hunt(*json.loads(chosen.serve))))
        return 0
    sides = {"now": (TREE, "")}
    if chosen.before:
        sides |= {"before": (chosen.before, "")} | ({"before, swarm": (chosen.before, "swarm")} if chosen.swarm else {})
    names = [name for name, each in exhibits().items() if not each.mutation.equivalent][:: chosen.every]
    found: dict[str, list[Times]] = {side: [] for side in sides}
    print(f"Seconds until caught by {' and by '.join(CHECKS)}: {'; '.join(sides)}")
    for name in names:
        for side, (tree, profile) in sides.items():
            found[side].append(hunt_in(tree, name, chosen, profile))
        cells = ("".join(f"{time:6.1f}" if time else f"{'-':>6}" for time in each[-1]) for each in found.values())
        print(f"  {name:36}{'   '.join(cells)}", flush=True)
    for place, checks in enumerate(CHECKS):
        for side, hunts in found.items():
            times = [each[place] for each in hunts]
            Figure(f"{side}, {checks}: caught of {len(names)}", sum(map(bool, times)), "bugs").report()
            Figure(
                f"{side}, {checks}: time, a miss as the limit", sum(each or chosen.seconds for each in times), "s"
            ).report()
    return 0


if __name__ == "__main__":
    sys.exit(main())

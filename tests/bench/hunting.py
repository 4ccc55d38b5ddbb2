"""How many planted bugs the default sweep catches in a given processor time; and the same in another tree.

Each bug is planted in the random-chaos scenario of its system, and seeds are run as `playground sweep` would run them.
A check catches the bug if it fails, and holds in the same run without the bug. A hunt gives two times: until any
check catches it, and until a check of what clients see does. A run that ends after the time limit does not count.

The bugs are every Nth of the museum, leaving out those that are proved harmless; or those of a file.

Run alone: python tests/bench/hunting.py [--before ../another-worktree] [--every 5] [--bugs FILE] [--only NAME...]
[--seconds 20] [--client-seconds 20] [--from 1]
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from itertools import count
from pathlib import Path
from time import process_time
from typing import Any

from figures import Figure

from playground.experiments.sweeps import batch
from playground.scripts.files.what_if import load_edited
from playground.system_api.planted_bugs.catalogue import all_planted_bugs
from playground.system_api.planted_bugs.mutation import Mutation, planted

TREE = Path(__file__).resolve().parents[2]

OF_CLIENTS = {
    "liveness", "steps", "exception", "linearizable", "lost-write", "acknowledged-writes", "fresh-reads",
    "monotonic-reads", "no-resurrection", "agreement", "duplicate", "unseen", "revived-key", "nonmonotonic-poll",
    "nonmonotonic-send", "inconsistent-offsets", "aborted-read", "torn-transaction", "committed-offsets",
    "no-stalled-reader", "linearizable-writes", "session-fifo", "monotone-reads", "reads-of-the-tree",
    "watch-before-read", "acls-are-asked", "mutual-exclusion", "one-leader", "locks-move-on", "barriers", "queues",
    "fencing-order", "strict-reads", "processed-once",
    "writes-as-asked", "applied-once", "syncs-catch-up", "groups", "guarded-writes", "failures-are-true",
    "read-only-clients", "answered-once", "no-silent-loss",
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
    from playground.experiments.sweeps.mix import Mix, profiles_to_mix

    mix = Mix(scenario, profiles_to_mix(scenario), first)
    for seed in count(first):
        result, reach = batch.run_profile(scenario, seed, mix.chosen.popleft())
        mix.learn(seed, result.profile, reach)
        yield scenario.with_profile(result.profile or None), result


def failed(result: Any) -> set[str]:
    return {"exception"} if result.verdict == "error" else {each.rpartition(":")[2] for each in result.checks.split()}


def bugs_of(file: str) -> dict[str, tuple[str, Mutation]]:
    """By name: the scenario and the change. Without a file, they are the museum's."""
    if not file:
        return {
            name: (each.chaos_scenario, each.mutation)
            for name, each in all_planted_bugs().items()
            if not each.mutation.equivalent
        }
    found = {}
    for each in tomllib.loads(Path(file).read_text(encoding="utf-8"))["bug"]:
        scenario = f"{each.pop('system').replace('_', '-')}-random-chaos"
        found[each["name"]] = scenario, Mutation(**each, source="", rule=None, checks=())
    return found


def catches(where: str, bug: Mutation, first: int, profile: str = "") -> Iterator[tuple[float, Any, Any]]:
    """The runs of a sweep with the bug, each with the processor seconds so far."""
    runs, took = swept(load_edited(where), first, profile), 0.0
    while True:
        with planted(bug):
            began = process_time()
            scenario, result = next(runs)
            took += process_time() - began
        yield took, scenario, result


def hunt(file: str, name: str, first: int, limits: list[float], profile: str) -> Times:
    times: Times = [None, None]
    for took, scenario, result in catches(*bugs_of(file)[name], first, profile):
        wanted = [time is None and took <= limit for time, limit in zip(times, limits, strict=True)]
        if not any(wanted):
            break
        if checks := failed(result) if wanted[0] else failed(result) & OF_CLIENTS:
            checks -= failed(batch.run_seed(scenario, result.seed))
            times[0] = took if wanted[0] and checks else times[0]
            times[1] = took if wanted[1] and checks & OF_CLIENTS else times[1]
        if all(time or took > limit for time, limit in zip(times, limits, strict=True)):
            break
    return times


def hunt_in(tree: Path, *task: object) -> Times:
    environment = os.environ | {"PYTHONPATH": str(tree.resolve())}
    command = [sys.executable, __file__, "--serve", json.dumps(task)]
    return json.loads(subprocess.run(command, env=environment, stdout=subprocess.PIPE, check=True).stdout)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    options.add_argument("--swarm", action="store_true", help="also hunt with --profile swarm in that tree")
    options.add_argument("--every", type=int, default=5, help="take every Nth bug")
    options.add_argument("--bugs", default="", help="a file with other bugs than the museum's")
    options.add_argument("--only", nargs="+", help="the names of the bugs to take")
    options.add_argument("--seconds", type=float, default=20, help="of processor time for each bug")
    options.add_argument("--client-seconds", type=float, help="another limit for the checks of what clients see")
    options.add_argument("--from", dest="first", type=int, default=1, help="the first seed")
    options.add_argument("--serve", help=argparse.SUPPRESS)
    chosen = options.parse_args()
    if chosen.serve:
        print(json.dumps(hunt(*json.loads(chosen.serve))))
        return 0
    sides = {"now": (TREE, "")}
    if chosen.before:
        sides |= {"before": (chosen.before, "")} | ({"before, swarm": (chosen.before, "swarm")} if chosen.swarm else {})
    names = chosen.only or [*bugs_of(chosen.bugs)][:: chosen.every]
    limits = [chosen.seconds, chosen.seconds if chosen.client_seconds is None else chosen.client_seconds]
    found: dict[str, list[Times]] = {side: [] for side in sides}
    print(f"Seconds until caught by {' and by '.join(CHECKS)}: {'; '.join(sides)}")
    for name in names:
        for side, (tree, profile) in sides.items():
            found[side].append(hunt_in(tree, chosen.bugs, name, chosen.first, limits, profile))
        cells = ("".join(f"{time:6.1f}" if time else f"{'-':>6}" for time in each[-1]) for each in found.values())
        print(f"  {name:44}{'   '.join(cells)}", flush=True)
    for place, (checks, limit) in enumerate(zip(CHECKS, limits, strict=True)):
        for side, hunts in found.items() if limit else ():
            times = [each[place] for each in hunts]
            Figure(f"{side}, {checks}: caught of {len(names)}", sum(map(bool, times)), "bugs").report()
            Figure(f"{side}, {checks}: time, a miss as the limit", sum(each or limit for each in times), "s").report()
    return 0


if __name__ == "__main__":
    sys.exit(main())

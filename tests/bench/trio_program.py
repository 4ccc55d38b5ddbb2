"""What a Trio program costs if it asks for nothing, or for figures and a report, in both modes of `measure`.

With `--before`, another commit runs the same programs.

Run alone: python tests/bench/trio_program.py [--seconds 8] [--rounds 3] [--before ../a-worktree]
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from itertools import product
from pathlib import Path
from statistics import median

from figures import NO_SLOWER, Figure

TREE = Path(__file__).resolve().parents[2]
QUESTIONS = (
    "nothing",
    "figures and a report",
    "nothing, with measure=False",
    "figures and a report, with measure=False",
)
PROGRAM = """
import sys, time
from playground import open_cluster, run_simulated

async def traffic(seconds):
    async with open_cluster("side-by-side", seed=1, **options) as cluster:
        await cluster.sleep(seconds / 4)
        async with cluster.killed("n1"):
            await cluster.sleep(seconds / 4)
        await cluster.sleep(seconds / 2)
    return cluster

async def requests(seconds):
    async with open_cluster(seed=1, **options) as cluster:
        while cluster.now < seconds:
            await cluster.raft.put("x", str(cluster.now))
    return cluster

program, question, length = sys.argv[1:]
options = {"measure": "measure=False" not in question}
for seconds in (0.5, float(length)):  # The first round pays for the imports.
    began = time.process_time()
    cluster = run_simulated(globals()[program], seconds)
    if "figures" in question:
        cluster.figures("raft")
        cluster.report()
print(time.process_time() - began)
"""


def cost_in(tree: Path, *arguments: str) -> float:
    """The processor seconds of a program with the code in this tree."""
    variables = {**os.environ, "PYTHONPATH": str(tree.resolve())}
    return float(subprocess.check_output([sys.executable, "-P", "-c", PROGRAM, *arguments], env=variables))


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", default="8", help="of virtual time")
    options.add_argument("--rounds", type=int, default=3)
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    chosen = options.parse_args()
    met = []
    for program, question in product(("traffic", "requests"), QUESTIONS):
        costs = []
        ratios = []
        for _ in range(chosen.rounds):
            costs.append(cost_in(TREE, program, question, chosen.seconds))
            if chosen.before:
                ratios.append(costs[-1] / cost_in(chosen.before, program, question, chosen.seconds))
        name = f"{program}, asking for {question}"
        Figure(name, median(costs), "s").report()
        if ratios:
            met.append(Figure(f"{name} / before", median(ratios), at_most=NO_SLOWER).report())
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())

"""What an answer of the key `W` costs after some simulated seconds of the dashboard, for several faults.

With `--before`, another commit answers the same questions about the same runs, and their sentences are compared.

Run alone: python tests/bench/what_if.py [--seconds 30] [--only NAME...] [--before ../another-worktree]
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from pathlib import Path
from statistics import median
from time import process_time
from typing import Any

import msgspec
from figures import Figure

from algorithms.units import SECOND
from playground.config.default_cluster import named_cluster
from playground.config.variation import varied
from tui.live.answering import answer_to
from tui.live.last_fault import last_fault
from tui.live.pace import AUTOMATIC
from tui.live.runs import ready_cluster_run
from tui.live.what_if import WhatIf, suggestions

TREE = Path(__file__).resolve().parents[2]
TILES = ("ring", "raft", "broker")
READS = ("workload.get=1", "workload.skew=1")
PARTITION = "partition n1 n3 app2 | n2 n4 n5 app1 c1 c2"
FAULTS = {
    "leader": {0.95: "kill leader(raft)"},
    "three": {0.6: "kill n1 n2 n3", 0.87: "calm"},
    "partition": {0.8: PARTITION},
    "link": {0.9: "cut leader(raft) -- follower(raft)"},
    "node": {0.85: "ring: add node n6"},
    "consumer": {0.9: "add consumer"},
    "none": {},
    "early": {0.1: "kill leader(raft)"},
    "long": {0.1: PARTITION, 0.9: "heal"},
}
"""The commands of each run, by the share of its time that has passed."""


def answers(name: str, seconds: float) -> list[dict[str, Any]]:
    """Play a run as the screen does, and answer the questions that it offers."""
    spec = varied(named_cluster("dashboard", "the benchmark"), READS)  # Unlike the default cluster, it never changes.
    run = ready_cluster_run(spec, 1, AUTOMATIC)
    for share, command in FAULTS[name].items():
        run.run_to(round(share * seconds * SECOND))
        run.do(command)
    run.run_to(round(seconds * SECOND))
    run.update_branch()
    offered = suggestions(run, WhatIf(spec), last_fault(run.session.interventions, spec), TILES)
    found = []
    for question in offered:
        began = process_time()
        answer = answer_to(question, varied(spec, question.settings), run.session, run.branches, TILES)
        took = process_time() - began
        found.append({"settings": question.settings, "took": took, "sentence": answer.sentence})
    run.close()
    return found


def answers_in(tree: Path, *arguments: object) -> list[dict[str, Any]]:
    """The `answers` of the code in this tree."""
    command = [sys.executable, __file__, "--answer", json.dumps(arguments)]
    return json.loads(subprocess.check_output(command, env={**os.environ, "PYTHONPATH": str(tree)}))


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--seconds", type=float, default=30, help="simulated before the question")
    options.add_argument("--only", nargs="+", choices=FAULTS, default=list(FAULTS), help="the faults to take")
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    options.add_argument("--answer", type=json.loads, help=argparse.SUPPRESS)
    chosen = options.parse_args()
    if chosen.answer:
        print(msgspec.json.encode(answers(*chosen.answer)).decode())
        return 0
    times, ratios, same = [], [], 0
    for name in chosen.only:
        found = answers_in(TREE, name, chosen.seconds)
        before = answers_in(chosen.before, name, chosen.seconds) if chosen.before else []
        for new in found:
            times.append(new["took"])
            line = f"  {name:10}{new['settings'][0][:44]:46}{new['took']:5.2f} s"
            if old := next((old for old in before if old["settings"] == new["settings"]), None):
                ratios.append(new["took"] / old["took"])
                line += f" / {old['took']:5.2f} s = {ratios[-1]:.2f}"
                if new["sentence"] == old["sentence"]:
                    same += 1
                else:
                    line += f"\n    now: {new['sentence']}\n    was: {old['sentence']}"
            print(line, flush=True)
    Figure("an answer, median", median(times), "s").report()
    if ratios:
        Figure("an answer / before, median", median(ratios)).report()
        Figure("an answer / before, worst", max(ratios)).report()
        Figure(f"the same sentence, of {len(ratios)}", same, "answers").report()
    return 0


if __name__ == "__main__":
    sys.exit(main())

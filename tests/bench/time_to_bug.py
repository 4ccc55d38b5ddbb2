"""The median processor time that `playground explore` takes to report each planted bug; and that of another release.

The time is that of the whole command, with its start and with shrinking. A search that misses its bug counts as slower
than any that finds it. The bugs are those of `own_raft.py`, and one in a Zab whose servers report no role.

Run alone: python tests/bench/time_to_bug.py [--before PLAYGROUND] [--only NAME...] [--seeds 11 22 33] [--steps N]
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
from math import inf
from pathlib import Path
from statistics import median

from figures import Figure
from own_raft import HARMLESS, sources

ZAB = Path(__file__).with_name("scripts") / "mini_zab.py"
LAST_ZXID = "return current, len(history)", "return history[-1][:2] if history else (0, 0)"
HARD = ["zab/last-zxid", "old-term-committed"]


def seconds(command: str, source: str, seed: str, steps: str) -> float:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "node.py").write_text(source, encoding="utf-8")
        words = [os.path.abspath(command), "explore", "node.py", "--jobs", "1", "--steps", steps, "--seed", seed]
        before = os.times()
        done = subprocess.run(
            words, cwd=folder, env=os.environ | {"XDG_STATE_HOME": folder}, capture_output=True, check=False
        )
        after = os.times()
    assert done.returncode in (0, 1, 3), done.stderr
    took = after.children_user + after.children_system - before.children_user - before.children_system
    return took if done.returncode == 1 else inf


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--before", help="the path of the command `playground` of another release")
    options.add_argument("--only", nargs="+", default=HARD, help="the names of the bugs to take, or all")
    options.add_argument("--seeds", nargs="+", default=["11", "22", "33", "44", "55"])
    options.add_argument("--steps", default="200000", help="after which a search has missed its bug")
    chosen = options.parse_args()
    bugs = sources(others=False, correct=False) | sources(others=True, correct=False)
    bugs["zab/last-zxid"] = ZAB.read_text(encoding="utf-8").replace(*LAST_ZXID)
    sides = {"now": str(Path(sys.executable).with_name("playground"))} | (
        {"before": chosen.before} if chosen.before else {}
    )
    for name in [name for name in bugs if name not in HARMLESS] if chosen.only == ["all"] else chosen.only:
        for side, command in sides.items():
            times = [seconds(command, bugs[name], seed, chosen.steps) for seed in chosen.seeds]
            print(f"  {name}, {side}:", *(f"{took:.1f}" for took in times), flush=True)
            Figure(f"{name}, {side}: median", median(times), "s").report()
    return 0


if __name__ == "__main__":
    sys.exit(main())

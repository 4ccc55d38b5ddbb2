"""What `--each-fault` and `--compare` cost: the guide's example, and drawn designs of Kafka, etcd and Cassandra.

With `--before`, another commit runs the same commands.

Run alone: python tests/bench/each_fault.py [--only readme compare drawn] [--designs 0 1 2] [--before ../a-worktree]
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

sys.path.append(str(Path(__file__).parents[1] / "helpers"))

from drawn_designs import SERVICES, drawn_design
from figures import NO_SLOWER, Figure

TREE = Path(__file__).resolve().parents[2]
KAFKA = 'use production\nset services=["broker"]\nset nodes=3\n'
GUIDE = f"{KAFKA}set default.replication.factor=2\nset min.insync.replicas=2\n"
FAIL_OVER = f"{KAFKA}kill partition-leader(orders/0)\nwait 15s\n"
PARTS = ("readme", "compare", "drawn")


class Cost(NamedTuple):
    """Processor seconds until the table and until the end, and the peak memory in MiB."""

    table: float
    whole: float
    memory: float


def cost_in(tree: Path, script: str, options: tuple[str, ...]) -> Cost:
    """Run the command with the code in this tree. It needs Linux."""
    command = [sys.executable, "-m", "playground", "run", "t.chaos", "--jobs", "1", *options]
    variables = {**os.environ, "PYTHONPATH": str(tree)}
    with TemporaryDirectory() as folder:
        Path(folder, "t.chaos").write_text(script, encoding="utf-8")
        with subprocess.Popen(command, cwd=folder, env=variables, stdout=subprocess.PIPE) as child:
            assert child.stdout is not None
            if not child.stdout.readline():
                sys.exit(f"{tree} has printed no table for:\n{script}")
            ticks = Path(f"/proc/{child.pid}/stat").read_bytes().rpartition(b")")[2].split()[11:13]
            child.stdout.read()
            _, _, usage = os.wait4(child.pid, 0)
    table = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
    return Cost(table, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)


def measure(name: str, before: Path | None, script: str, *options: str) -> bool:
    """Print the cost, and return whether it is no higher than in the tree `before`, if there is one."""
    new = cost_in(TREE, script, options)
    Figure(f"{name}: the table", new.table, "s").report()
    Figure(f"{name}: the command", new.whole, "s").report()
    Figure(f"{name}: memory", new.memory, "MiB").report()
    if before is None:
        return True
    old = cost_in(before.resolve(), script, options)
    return Figure(f"{name}: the command / before", new.whole / old.whole, at_most=NO_SLOWER).report()


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    options.add_argument("--designs", nargs="+", type=int, default=range(6), help="the seeds that draw them")
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    chosen = options.parse_args()
    met = []
    if "readme" in chosen.only:
        met.append(measure("guide", chosen.before, GUIDE, "--each-fault"))
    if "compare" in chosen.only:
        met.append(measure("--compare", chosen.before, FAIL_OVER, "--compare", "acks=1,all"))
    for seed in chosen.designs if "drawn" in chosen.only else ():
        name = f"design {seed} ({SERVICES[seed % len(SERVICES)]})"
        met.append(measure(name, chosen.before, drawn_design(seed, most_nodes=3), "--each-fault"))
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())

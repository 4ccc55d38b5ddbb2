"""How long a terminal waits for the first table of a drawn comparison, and for its end. It needs Linux.

With `--before`, another commit runs the same commands, and must give the same exit code and the same cells in those
rows of the compared system that both show. The targets are ratios to the release 131a1471.

Run alone: python tests/bench/comparisons.py [--drawn 0 1 2] [--before ../a-worktree]
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import NamedTuple

sys.path.append(str(Path(__file__).parents[1] / "helpers"))

from drawn_comparisons import drawn_comparison
from figures import Figure

from playground.experiments.compare.comparison_table import DURING_FAULTS

TREE = Path(__file__).resolve().parents[2]
SCRIPT = "t.chaos"
"""Every headline has this name."""


class Watched(NamedTuple):
    """Processor seconds until the first table and until the end, the exit code, and the last report."""

    first: float
    whole: float
    code: int
    report: str


def watch(tree: Path, script: str) -> Watched:
    """Run the script on a pseudo-terminal, with the code in this tree."""
    command = [sys.executable, "-m", "playground", "run", SCRIPT, "--jobs", "1"]
    variables = {**os.environ, "PYTHONPATH": str(tree), "TERM": "xterm", "COLUMNS": "120", "LINES": "50"}
    ours, theirs = os.openpty()
    first = 0.0
    output = ""
    with TemporaryDirectory() as folder, open(ours, encoding="utf-8") as terminal:
        Path(folder, SCRIPT).write_text(script, encoding="utf-8")
        with subprocess.Popen(command, cwd=folder, env=variables, stdout=theirs, stderr=theirs) as child:
            os.close(theirs)
            with suppress(OSError):  # This is how a pseudo-terminal ends.
                for line in terminal:
                    output += line
                    if SCRIPT in line and not first:
                        ticks = Path(f"/proc/{child.pid}/stat").read_bytes().rpartition(b")")[2].split()[11:13]
                        first = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
            _, status, usage = os.wait4(child.pid, 0)
    code = os.waitstatus_to_exitcode(status)
    if "seeds each" not in output:
        sys.exit(f"{tree} has printed no table for:\n{script}{output}")
    return Watched(first, usage.ru_utime + usage.ru_stime, code, output.rpartition("seeds each")[2])


def rows_of(service: str, report: str) -> dict[str, list[str]]:
    """The cells of a service's rows, by their label."""
    rows = {}
    owner = ""
    for line in report.splitlines():
        name, *fields = re.split(r"  +", line[2:])
        owner = name or owner
        if owner == service and len(fields) > 1:
            rows[fields[0]] = fields[1:]
    return rows


def agree(service: str, new: Watched, old: Watched) -> bool:
    """Releases choose and label their rows differently, so only the common ones count.

    Availability and latency count only if both reports take them from the same requests.
    """
    new_rows = rows_of(service, new.report)
    old_rows = rows_of(service, old.report)
    labels = new_rows.keys() & old_rows
    if (DURING_FAULTS in new.report) != (DURING_FAULTS in old.report):
        labels = {label for label in labels if not label.startswith(("availability", "requests succeeded", "latency"))}
    return new.code == old.code and all(new_rows[label] == old_rows[label] for label in labels)


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--drawn", nargs="+", type=int, default=range(20), help="the seeds that draw the comparisons")
    options.add_argument("--before", type=Path, help="a worktree of the commit to compare with")
    chosen = options.parse_args()
    firsts = []
    ends = []
    changed = 0
    for seed in chosen.drawn:
        service, script = drawn_comparison(seed)
        name = f"comparison {seed} ({service})"
        new = watch(TREE, script)
        Figure(f"{name}: the first table", new.first, "s").report()
        Figure(f"{name}: the end", new.whole, "s").report()
        if chosen.before:
            old = watch(chosen.before.resolve(), script)
            Figure(f"{name}: the end before", old.whole, "s").report()
            firsts.append(new.first / old.whole)
            ends.append(new.whole / old.whole)
            if not agree(service, new, old):
                changed += 1
                print(f"{script}before:{old.report}now:{new.report}")
    if not chosen.before:
        return 0
    met = [
        Figure("the first table / the end before, median", median(firsts), at_most=0.3).report(),
        Figure("the end / before, median", median(ends), at_most=0.55).report(),
        Figure("comparisons whose answer has changed", changed, at_most=0).report(),
    ]
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())

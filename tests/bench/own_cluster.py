"""How many elections `playground test` checks for each second of processor time, in a cluster of plain programs.

The cluster is a correct Raft of three servers with threads and UDP, whose heartbeats are 50 ms apart. An election
counts if it produces a leader. The time is that of all processes together, including the dry run.

Run alone: python tests/bench/own_cluster.py [--seeds 24]
"""

from __future__ import annotations

import argparse
import io
import re
import sys
from contextlib import redirect_stdout
from pathlib import Path
from shlex import quote

from figures import Figure
from programs import processor_time

import playground.cli.handlers.test  # noqa: F401
from playground.cli.main import _main

RAFT = Path(__file__).parents[1] / "playground" / "usercode" / "testing" / "terminals" / "raft.py"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seeds", default="24")
    options = ["--env", "TIMEOUT=0.2", "--jobs", "1", "--verbose", "--seeds", parser.parse_args().seeds]
    began = processor_time()
    with redirect_stdout(io.StringIO()) as report:
        code = _main(["test", *(f"{quote(str(RAFT))} {number}" for number in range(3)), *options])
    seconds = processor_time() - began
    print(report.getvalue())
    assert code == 0, "The Raft is correct."
    elections = int(re.findall(r"terms with a leader \(([\d,]+)\)", report.getvalue())[0].replace(",", ""))
    return int(not Figure("a Raft of plain programs", elections / seconds, "elections a second").report())


if __name__ == "__main__":
    sys.exit(main())

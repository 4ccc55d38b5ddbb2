"""The processor time that grading the reference solution of a lab takes, with that of the sandbox."""

from __future__ import annotations

import argparse
import os
from pathlib import Path

from figures import Figure

from playground.labs.grading import grade
from playground.labs.lab import find
from playground.labs.reports import summary

SOLUTIONS = Path(__file__).parents[1] / "helpers" / "solutions"
WANTED = 60
"""Seconds."""


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--lab", default="raft-lab")
    lab = find(options.parse_args().lab)
    marks = list(grade(lab, str(SOLUTIONS)))
    took = sum(os.times()[:4])
    print(f"Grading {lab.name}: {summary(marks)}\n  {took:.1f} s of processor time   wanted at most {WANTED}")
    is_fast = Figure(f"grading {lab.name}", took, "s", at_most=WANTED).record()
    return int(not is_fast or any(each.complaint for each in marks))


if __name__ == "__main__":
    raise SystemExit(main())

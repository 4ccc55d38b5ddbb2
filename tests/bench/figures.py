"""The figures of benchmarks. What a benchmark records here becomes a row in the table of `make bench`."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import NamedTuple

FILE = "BENCH_FIGURES"  # The screen would refuse a name with PLAYGROUND_ as an unknown setting.
"""The environment variable with the file that collects the figures, a line of JSON each."""
NO_SLOWER = 1.1
"""The highest ratio of a cost to its cost in another commit that noise explains."""


class Figure(NamedTuple):
    """A measured value, and its target if it has one. A ratio has no unit."""

    name: str
    value: float
    unit: str = ""
    at_least: float | None = None
    at_most: float | None = None

    @property
    def is_met(self) -> bool:
        """Whether the value is within its target, or has none."""
        too_low = self.at_least is not None and self.value < self.at_least
        return not too_low and (self.at_most is None or self.value <= self.at_most)

    @property
    def measured(self) -> str:
        """The value with its unit."""
        digits = 0 if abs(self.value) >= 100 else 1 if abs(self.value) >= 10 else 2
        return f"{self.value:,.{digits}f} {self.unit}".rstrip()

    @property
    def target(self) -> str:
        """The target in words; empty if there is none."""
        bounds = (("at least", self.at_least), ("at most", self.at_most))
        return ", ".join(f"{words} {bound:,g}" for words, bound in bounds if bound is not None)

    def record(self) -> bool:
        """Enter the figure into the table, if one is being made. Returns `is_met`."""
        if FILE in os.environ:
            with Path(os.environ[FILE]).open("a", encoding="utf-8") as file:
                print(json.dumps(self), file=file)
        return self.is_met

    def report(self) -> bool:
        """Print the figure and record it. Returns `is_met`."""
        print(f"  {self.name:56} {self.measured:>16}{self.target and f'   wanted {self.target}'}", flush=True)
        return self.record()

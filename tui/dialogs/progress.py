"""How far a job has come, in words."""

from __future__ import annotations

from time import monotonic
from typing import Any

from playground.io import Job

INTERVAL = 0.1
"""Real seconds between two looks at a job."""


class Progress:
    """`doing` names the work, and `end` is the length of the run that it plays again (us)."""

    def __init__(self, doing: str, job: Job[Any], end: int = 0) -> None:
        self._doing = doing[:1].upper() + doing[1:]
        self._job = job
        self._end = end
        self._began = monotonic()
        self._share = 0.0
        self.words = ""
        """What `update` has returned last."""

    def update(self) -> str:
        """How far the work has come, and how long the user has waited."""
        waited = monotonic() - self._began
        self.words = self._doing + self._place() + (f" ({waited:.0f} s so far)" if waited >= 1 else "")
        return self.words

    def _place(self) -> str:
        if self._job.share is not None:
            # The work may find that it has further to go, but the figure must not fall.
            self._share = max(self._share, min(1.0, self._job.share()))
            return f": {self._share:.0%}"
        reached = self._job.reached
        of_end = f" of {self._end / 1e6:.1f} s" if self._end >= reached else ""
        return f", now at {reached / 1e6:.1f} s{of_end}" if reached else ""

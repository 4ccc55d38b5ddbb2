"""Shows on standard error how far a long run has come: as a live line on a terminal, and as a rare line in a log."""

import sys
import time
from contextlib import AbstractContextManager

from nodes.observation import Observation, Turn, Watch
from playground.config import HEAD_START
from playground.io import checkpoint, showing_progress, simulated_time, tell
from playground.scripts.files import Scenario
from playground.scripts.steps import length_of

BETWEEN_LINES = 20.0
"""Seconds of processor time, so that a short run stays silent on a busy machine too."""


class RunProgress:
    """The progress of one run, from the boot of its nodes on."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self._is_logged = not sys.stderr.isatty()
        self._line_is_due = time.process_time() + BETWEEN_LINES

    def shown(self) -> AbstractContextManager[None]:
        """Show the live line inside the block. It has a bar if the steps say how long they take."""
        scenario = self._scenario
        length = length_of(line.step for line in scenario.lines)
        if length is not None and scenario.chaos:
            length = max(length, scenario.chaos.start + scenario.chaos.duration)
        return showing_progress(f"Running {scenario.name}", length)

    @property
    def observers(self) -> tuple[Watch, ...]:
        """They follow a long head start, which is over before anybody can drive the run."""
        spec = self._scenario.spec
        return (Watch(self._observe, nodes=spec.nodes[:1]),) if spec.head_start > HEAD_START else ()

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn and seen.at < 0:
            checkpoint(seen.at)
            self.log(seen.at)

    def log(self, now: int) -> None:
        """Write a line to a log, if one is due. The run has reached the virtual time `now` (us)."""
        if self._is_logged and time.process_time() >= self._line_is_due:
            self._line_is_due = time.process_time() + BETWEEN_LINES
            tell(f"{self._scenario.name} is still running: {simulated_time(now)}")

"""Extends the time limit for a seed that may be about to fail.

Failing seeds tend to be the slow ones, because a run waits a long time for a record before it reports it as lost. A
strict limit would therefore discard exactly the runs that matter. Runs execute in worker processes, so each one
publishes its `Backlog` as an empty file in a shared directory, where the search can read it at the deadline.
"""

from collections.abc import Iterator
from functools import partial
from math import inf
from pathlib import Path

from nodes.observation import Observation
from playground.experiments.sweeps import SeedResult, Sweep, run_seed
from playground.io import postpone
from playground.model.catalogue import PROGRAM
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.usercode.hosts.program import Backlog, checker_of

POLL = 500_000
"""The virtual time between two updates of a run's backlog (us)."""


class BacklogFile:
    """Publishes the backlog of one seed's run."""

    def __init__(self, directory: Path, seed: int) -> None:
        self._directory = directory
        self._seed = seed
        self._backlog = Backlog.NONE
        self._next_poll = 0

    def attach(self, run: Run) -> None:
        self._world = run.session.world
        self._allowed = run.scenario.expect.may_fail
        self._world.add_observer(self._observe)

    def _observe(self, seen: Observation) -> None:
        if seen.at >= self._next_poll and (checker := checker_of(self._world, PROGRAM)):
            self._next_poll = seen.at + POLL
            self.publish(checker.backlog(self._allowed))

    def publish(self, backlog: Backlog) -> None:
        if backlog is self._backlog:
            return
        if backlog is not Backlog.NONE:  # The new file comes first, so that a reader never sees a gap.
            self._path(backlog).touch()
        self._path(self._backlog).unlink(missing_ok=True)
        self._backlog = backlog

    def _path(self, backlog: Backlog) -> Path:
        return self._directory / f"{self._seed}.{backlog.name}"


def run_monitored(directory: Path, scenario: Scenario, seed: int) -> SeedResult:
    """Run one seed, and publish its backlog in `directory`. A failure stays published until it has been examined."""
    file = BacklogFile(directory, seed)
    result = run_seed(scenario, seed, on_start=file.attach)
    file.publish(Backlog.NONE if result.verdict == "pass" else Backlog.OVERDUE)
    return result


class Overtime:
    """An extension of up to `seconds` past the deadline `end`, which is a time of `time.monotonic`."""

    def __init__(self, directory: Path, end: float, seconds: float) -> None:
        self._directory = directory
        self._end = end
        self._seconds = seconds
        self.runner = partial(run_monitored, directory) if seconds and end < inf else None
        """The function with which the sweep must run its seeds."""
        self._examined: set[int] = set()
        """The seeds whose results the search has already handled."""
        self._extended: set[int] | None = None
        """The seeds that had a backlog at the deadline. Seeds that start later get no extension."""

    def results_of(self, sweep: Sweep) -> Iterator[SeedResult]:
        """Yield the sweep's results in order. Raises TimeIsUp.

        If the extension is granted, the caller's deadline is postponed too, to leave time to confirm the failure.
        """
        results = sweep.in_order(self._end + self._seconds, self._is_over)
        while True:
            advance = 0 if self._extended else self._seconds
            postpone(advance)
            try:
                result = next(results, None)
            finally:
                if not self._extended:
                    postpone(-advance)
            if result is None:
                return
            yield result
            self._examined.add(result.seed)

    def _is_over(self, now: float) -> bool:
        if now <= self._end:
            return False
        unfinished = self._seeds("*")
        if self._extended is None:
            self._extended = unfinished
        return self._extended.isdisjoint(unfinished)

    @property
    def overdue_seed(self) -> int | None:
        """The lowest seed that has not been examined, and is likely to fail."""
        return min(self._seeds(Backlog.OVERDUE.name), default=None)

    def _seeds(self, backlog: str) -> set[int]:
        return {int(path.stem) for path in self._directory.glob(f"*.{backlog}")} - self._examined

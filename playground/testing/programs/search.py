"""Tries a scenario of programs under one seed after the other, until one fails."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Generator, Sequence
from contextlib import closing, suppress
from functools import partial
from typing import NamedTuple, cast

from playground.io.errors import RunFailed
from playground.io.processes import spread
from playground.runs.run import Run
from playground.runs.scenario import Scenario
from playground.testing.programs.shrinking import Failure, ProgramShrinker, failure_of
from playground.testing.programs.transcript import Transcript

SHRINK_TIME = 30.0
"""Real seconds."""


class Passed(NamedTuple):
    """A run without a failure: its length (us), whether each `sometimes` was true, and its first crash, if any."""

    virtual_time: int
    sometimes: tuple[tuple[str, bool], ...]
    crash: str


class Search:
    """What the seeds so far have shown. It stays valid when Ctrl-C ends `run` or `shrink`."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self.passed = 0
        self.virtual_time = 0
        """Of the runs that passed (us)."""
        self.sometimes = Counter[str]()
        """In how many runs each has been true."""
        self.crashes: list[tuple[int, str]] = []
        """The seeds that passed although a program crashed, each with the exception."""
        self.failed_seed: int | None = None
        self.first: Failure | None = None
        """None although a seed has failed, if that could not be repeated."""
        self._shrinker: ProgramShrinker | None = None

    @property
    def smallest(self) -> Failure | None:
        return self._shrinker.best if self._shrinker else self.first

    @property
    def never_true(self) -> list[str]:
        return [name for name, count in self.sometimes.items() if not count]

    def run(self, seeds: Sequence[int], jobs: int, goes_on: Callable[[], bool] = lambda: True) -> None:
        """The failure is that of the lowest seed, whatever the number of `jobs`. `goes_on` is asked after each seed."""
        results = spread(partial(_try_seed, self._scenario), seeds, min(jobs, len(seeds)))
        with closing(cast(Generator[Passed | None, None, None], results)):
            for seed, passed in zip(seeds, results, strict=True):
                if passed is None:
                    self.failed_seed = seed
                    break
                self.passed, self.virtual_time = self.passed + 1, self.virtual_time + passed.virtual_time
                self.sometimes.update({name: int(held) for name, held in passed.sometimes})
                self.crashes += [(seed, passed.crash)] if passed.crash else []
                if not goes_on():
                    break
        if self.failed_seed is not None:
            self.first = failure_of(self._scenario, self.failed_seed)

    def shrink(self, seconds: float = SHRINK_TIME) -> None:
        if self.first is not None:
            end, chaos = time.monotonic() + seconds, self._scenario.chaos
            least = chaos.start + chaos.duration if chaos else self.first.run.until
            self._shrinker = ProgramShrinker(self.first, least, lambda: time.monotonic() > end)
            self._shrinker.shrink()


def _try_seed(scenario: Scenario, seed: int) -> Passed | None:
    """None if the seed fails. The caller plays it again for the details, also of a crash of the playground."""
    transcript = Transcript()
    with suppress(RunFailed), Run.guarded(scenario, seed, observers=(transcript.watch,)) as running:
        result = running.play().result()
        if result.verdict == "pass":
            return Passed(result.virtual_time, result.sometimes, transcript.crash)
    return None

"""Tries a scenario of programs under one seed after the other, until one fails."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Generator, Sequence
from concurrent.futures import Future
from contextlib import closing, suppress
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.io.errors import BadInput, RunFailed
from playground.io.processes import processes
from playground.runs.run import Run
from playground.runs.scenario import Scenario
from playground.session.language import write_duration
from playground.session.plugin.registry import PROGRAM
from playground.session.recording import changed
from playground.session.spec import Spec
from playground.testing.programs.shrinking import Failure, ProgramShrinker, failure_of
from playground.testing.programs.transcript import Transcript

SHRINK_TIME = 30.0
"""Real seconds."""
LONG_PATIENCE = 150 * SECOND
DEADLINES = ("at-least-once", "eventually")
"""The checks that fail because something has not happened in time."""


class Passed(NamedTuple):
    """A run without a failure: its length (us), whether each `sometimes` was true, and its first crash, if any."""

    virtual_time: int
    sometimes: tuple[tuple[str, bool], ...]
    crash: str


class Search:
    """What the seeds so far have shown. It stays valid when Ctrl-C ends `run`."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self.passed = 0
        self.virtual_time = 0
        """Of the runs that passed (us)."""
        self.sometimes = Counter[str]()
        """In how many runs each has been true."""
        self.crashes: list[tuple[int, str]] = []
        """The seeds that passed although a program crashed, each with the exception."""
        self.slow_seed: int | None = None
        """The seed after which the search has waited for `LONG_PATIENCE`, because the usual time was too short."""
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

    def run(
        self,
        seeds: Sequence[int],
        jobs: int = 1,
        seconds: float = SHRINK_TIME,
        goes_on: Callable[[], bool] = lambda: True,
        on_failure: Callable[[], object] = lambda: None,
    ) -> None:
        """Find the lowest seed that fails, whatever the number of `jobs`, and shrink it for about `seconds`.

        `goes_on` is asked after each seed that passes. `on_failure` is called before the shrinking.
        """
        while (failure := self._first_failure(seeds[self.passed :], jobs, goes_on)) is not None:
            on_failure()
            chaos = self._scenario.chaos
            least = chaos.start + chaos.duration if chaos else failure.run.until
            self._shrinker = ProgramShrinker(failure, least, seconds)
            if not _is_only_late(self._shrinker.shrink()):
                return
            self.slow_seed, self.failed_seed, self.first, self._shrinker = self.failed_seed, None, None, None
            self._scenario = replace(self._scenario, spec=_patient(self._scenario.spec))

    def _first_failure(self, seeds: Sequence[int], jobs: int, goes_on: Callable[[], bool]) -> Failure | None:
        with closing(_tried(self._scenario, seeds, min(jobs, len(seeds)))) as results:
            for seed, passed in zip(seeds, results, strict=True):
                if passed is None:
                    self.failed_seed = seed
                    break
                self.passed, self.virtual_time = self.passed + 1, self.virtual_time + passed.virtual_time
                self.sometimes.update({name: int(held) for name, held in passed.sometimes})
                self.crashes += [(seed, passed.crash)] if passed.crash else []
                if not goes_on():
                    break
        self.first = None if self.failed_seed is None else failure_of(self._scenario, self.failed_seed)
        return self.first


def _is_only_late(failure: Failure) -> bool:
    """Whether the programs do keep their promise, if they get far more time than their known timeouts suggest.

    The timeout of a socket or of an HTTP request is not announced. Waiting so long in every attempt would be costly.
    """
    spec = _patient(failure.run.spec)
    if failure.check.name not in DEADLINES or spec == failure.run.spec:
        return False
    with Run.guarded(replace(failure.run, spec=spec), settle=failure.expect.settle) as running:
        running.play().finish()
        return not running.is_broken(failure.check.name)


def _patient(spec: Spec) -> Spec:
    """The cluster with `LONG_PATIENCE`, unless it has a patience of its own."""
    is_stated = any(getattr(each.settings, "patience", 0) for each in spec.services if each.name == PROGRAM)
    return spec if is_stated else changed(spec, [f"{PROGRAM}.patience={write_duration(LONG_PATIENCE)}"])


def _tried(scenario: Scenario, seeds: Sequence[int], jobs: int) -> Generator[Passed | None, None, None]:
    """The result of each seed, in their order. Only a few are begun ahead, because a search usually ends early."""
    with processes(jobs) as workers:
        waiting = deque[Future[Passed | None]]()
        try:
            for seed in seeds:
                waiting.append(workers.submit(_try_seed, scenario, seed))
                if len(waiting) >= workers.capacity:
                    yield waiting.popleft().result()
            while waiting:
                yield waiting.popleft().result()
        except workers.deaths:
            raise BadInput("a process of the search was killed, perhaps because memory ran out; try --jobs 1") from None


def _try_seed(scenario: Scenario, seed: int) -> Passed | None:
    """None if the seed fails. The caller plays it again for the details, also of a crash of the playground."""
    transcript = Transcript()
    with suppress(RunFailed), Run.guarded(scenario, seed, observers=(transcript.watch,)) as running:
        result = running.play().result()
        if result.verdict == "pass":
            return Passed(result.virtual_time, result.sometimes, transcript.crash)
    return None

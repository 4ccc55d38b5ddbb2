"""Runs a full simulation under each seed, and shrinks the first failure of each cause."""

from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from math import inf
from pathlib import Path
from tempfile import TemporaryDirectory
from time import monotonic
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.checks import INVARIANTS, CheckResult, Evidence, Remark
from playground.config import apply_set_options, programs_of
from playground.debugger.saved_runs import how_to_replay
from playground.experiments import new_causes
from playground.experiments.sweeps import WORKERS_DIED, Outcomes, SeedResult, Sweep
from playground.io import (
    OUT_OF_TIME,
    BadInput,
    EndlessTurn,
    RunFailed,
    TimeIsUp,
    Workers,
    local_workers,
    with_deadline,
    write_duration,
)
from playground.model import Spec
from playground.model.catalogue import PROGRAM
from playground.nemesis import PEERS, profile_of
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.text import join_with_and
from playground.usercode.hosts.maelstrom.hosting import is_real_time
from playground.usercode.hosts.program import RUNAWAY
from playground.usercode.testing.failed_run import (
    TIME_LIMIT,
    FailedRun,
    failure_of,
    shrunk,
    without_drawn_settings,
    without_harmless_switches,
)
from playground.usercode.testing.options import SHRINK_TIME
from playground.usercode.testing.overtime import Overtime
from playground.usercode.testing.real_time import in_rounds
from playground.usercode.testing.severity import Severity, distinct_causes, severity_of

NEVER_TRUE = "never-true"
LONG_RECOVERY_TIMEOUT = 150 * SECOND
DEADLINES = ("at-least-once", "durable-output", "eventually", "progress")
"""The checks that fail because something has not happened in time."""

OnFailure = Callable[[FailedRun, bool], object]
"""It is told a failure, and whether the search goes on for a worse one. If not, the failure is about to be shrunk."""


@dataclass
class Found:
    """The first failure of one cause, as its seed has played it and as small as it has become."""

    cause: str
    first: FailedRun
    smallest: FailedRun
    seeds_needed: int = 1


class GivenUp(NamedTuple):
    """The lowest seed whose run had not ended at the deadline, and for how many real seconds it was waited for."""

    seed: int
    seconds: float
    overdue_seed: int | None = None
    """The lowest abandoned seed that was likely to fail."""


class SeedSweep:
    """What the seeds so far have shown. It stays valid when Ctrl-C ends `run`.

    It goes past failures whose cause contains a `known` text. With `keeps_going`, it goes past all. It also goes past
    a minor one, and past a crash or a stall if the evidence says that it `may_find_worse`. It then keeps the worst.
    """

    def __init__(
        self,
        scenario: Scenario,
        known: Sequence[str] = (),
        keeps_going: bool = False,
        may_find_worse: Callable[[Evidence], bool] = lambda evidence: False,
    ) -> None:
        self._scenario = scenario
        self._known = known
        self._keeps_going = keeps_going
        self._may_find_worse = may_find_worse
        self._are_peers = scenario.chaos is not None and profile_of(scenario.chaos).schedule == PEERS
        self._is_real_time = is_real_time(scenario.spec)
        self._played: dict[str, FailedRun | None] = {}
        """In real time: the failures of the newest seed, by cause."""
        self._examined: set[str] = set()
        self._worst = 0
        self.lesser: list[Found] = []
        """The failures that are no worse than the one that it has `found`."""
        self.outcomes = Outcomes(known)
        self.tried = 0
        self.failed_checks: set[str] = set()
        """Also those that may only follow from a crash, and so are not reported."""
        self.found: list[Found] = []
        self.flaky_seed: int | None = None
        """A seed that has failed, and then passed."""
        self.has_ended_later = False
        """Whether that seed had failed by a loop that seemed endless. The loop then takes about the usual limit."""
        self.untold: SeedResult | None = None
        """A seed that has failed, and that there was no time to play again for the details."""
        self.given_up: GivenUp | None = None

    @property
    def evidence(self) -> Evidence:
        """A `sometimes` that was never true shows that the runs have not got there, as for the rules of a class."""
        never = [name for name, runs in self.outcomes.sometimes.items() if not runs]
        if not never:
            return self.outcomes.evidence
        fact = f"{join_with_and(never)} {'were' if never[1:] else 'was'} never true in any run"
        doubt = Remark(NEVER_TRUE, fact, "check that the programs reach that point, or try more seeds")
        return self.outcomes.evidence.plus(Evidence(doubts=(doubt,)))

    @property
    def has_failed(self) -> bool:
        return bool(self.found) or self.flaky_seed is not None or self.untold is not None

    def run(
        self,
        seeds: Sequence[int],
        jobs: int = 1,
        seconds: float = SHRINK_TIME,
        goes_on: Callable[[], bool] = lambda: True,
        on_failure: OnFailure = lambda failure, goes_on: None,
        end: float = inf,
        overtime: float = 0,
    ) -> None:
        """Find the lowest seed that fails, whatever the number of `jobs`, and shrink it for about `seconds`.

        `goes_on` is asked after each seed. Seeds that are under way at the deadline `end` do not count. The work on a
        failure goes on until the caller's deadline. In real time, runs are not broken off, and count as they end.

        A seed with outstanding work at `end` gets up to `overtime` more seconds. The caller's deadline moves with it.
        """
        is_over = False
        with suppress(TimeIsUp):
            while self.tried < len(seeds) and not is_over:
                scenario = self._scenario
                with closing(self._results(seeds[self.tried :], jobs, end, overtime)) as results:
                    for result in results:
                        self._examine_in_time(result, seconds, on_failure)
                        if self._scenario is not scenario:  # This seed is tried again, with more patience.
                            break
                        self.outcomes.add(result)
                        self.failed_checks.update(result.checks.split())
                        self.tried += 1
                        is_over = (self._has_found_enough and not self._keeps_going) or not goes_on()
                        if is_over:
                            break
                is_over |= self._is_real_time
        if self.found and not self._keeps_going:
            with with_deadline(max(end, monotonic()) + seconds if self._is_real_time else inf):
                self._shrink(self.found[0], seconds, on_failure)

    def _results(self, seeds: Sequence[int], jobs: int, end: float, overtime: float) -> Generator[SeedResult]:
        if self._is_real_time:
            with closing(in_rounds(self._scenario, seeds, jobs, end)) as runs:
                for result, failures in runs:
                    self._played = failures
                    yield result
        else:
            scratch = TemporaryDirectory(prefix="playground-backlog-", ignore_cleanup_errors=True)
            with scratch as directory, local_workers(min(jobs, len(seeds))) as workers:
                extension = Overtime(Path(directory), end, overtime)
                yield from self._in_order(next(_ranges(seeds)), workers, extension)

    def _in_order(self, seeds: range, workers: Workers, overtime: Overtime) -> Iterator[SeedResult]:
        """The results by their seeds. Notes which seed was `given_up` if the deadline passes."""
        awaited = seeds.start
        since = monotonic()
        sweep = Sweep([self._scenario], seeds, workers, runner=overtime.runner)
        try:
            for result in overtime.results_of(sweep):
                yield result
                if result.seed == awaited:  # At the deadline, the failures of later seeds come out of turn.
                    awaited += 1
                    since = monotonic()
        except TimeIsUp:
            if awaited in seeds:
                self.given_up = GivenUp(awaited, monotonic() - since, overtime.overdue_seed)
            raise

    @property
    def _has_found_enough(self) -> bool:
        return self.flaky_seed is not None or self._worst == Severity.FINAL

    def _examine_in_time(self, result: SeedResult, seconds: float, on_failure: OnFailure) -> None:
        try:
            self._examine(result, seconds, on_failure)
        except TimeIsUp:
            if result.details.is_undecided or {*result.checks.split()} <= {*DEADLINES}:  # It may only have been late.
                fact = f"seed {result.seed} did not pass, and there was no time to check whether it was only slow"
                doubt = Remark(OUT_OF_TIME, f"{fact} ({result.complaint.splitlines()[0]})")
                self.outcomes.evidence = self.outcomes.evidence.plus(Evidence(doubts=(doubt,)))
            else:
                self.untold = self.outcomes.add(result)
            raise

    def _examine(self, result: SeedResult, seconds: float, on_failure: OnFailure) -> None:
        """Examine the seed's most telling cause. If the search goes on past it, the same run may have a worse one."""
        first = self.outcomes.cause(result)
        for cause in distinct_causes(new_causes(result.details.causes, self._known) or [first]) if first else ():
            if cause not in self._examined:
                self._examine_cause(result, cause, seconds, on_failure)
            if self._keeps_going or self._has_found_enough or cause not in self._examined:
                break

    def _examine_cause(self, result: SeedResult, cause: str, seconds: float, on_failure: OnFailure) -> None:
        """Play the seed again for the details, and keep its failure unless the programs were only late."""
        if result.complaint == WORKERS_DIED:
            raise BadInput("a search worker process was killed, possibly because it ran out of memory; try --jobs 1")
        if (failure := self._played.get(cause) or failure_of(self._scenario, result.seed, cause)) is None:
            self.flaky_seed = result.seed
            self.has_ended_later = EndlessTurn.__name__ in result.details.exceptions
            self._examined.add(cause)
            return
        _refuse_own_failure(failure)
        if is_only_late(failure):
            self._scenario = replace(self._scenario, spec=_with_long_timeout(self._scenario.spec))
            fact = f"the programs were slow to recover with seed {result.seed}"
            slow = Remark("slow", f"{fact}, so later runs waited up to {LONG_RECOVERY_TIMEOUT // SECOND} s")
            self.outcomes.evidence = self.outcomes.evidence.plus(Evidence(remarks=(slow,)))
            return
        found = Found(cause, failure, failure._replace(stopped_by="Ctrl-C"), self.tried + 1)
        if self._keeps_going:
            self.found.append(found)
            self._shrink(found, seconds, on_failure)
        elif failure.check.verdict == "fail" or not self.found:
            self._rank(found, self.outcomes.evidence.plus(result.details.evidence), on_failure)
        else:  # A later seed may decide this check.
            return
        self._examined.add(cause)

    def _rank(self, found: Found, evidence: Evidence, on_failure: OnFailure) -> None:
        severity = severity_of(found.first, self._are_peers)
        if severity == Severity.OUTAGE and not self._may_find_worse(evidence):
            severity = Severity.FINAL
        if severity <= self._worst:
            self.lesser.append(found)
            return
        if severity != Severity.FINAL and not self.found:
            on_failure(found.first, True)
        self.lesser += self.found
        self.found = [found]
        self._worst = severity

    def _shrink(self, found: Found, seconds: float, on_failure: OnFailure) -> None:
        if self._is_real_time and found.first.result.virtual_time > seconds * SECOND:  # No attempt would end.
            found.smallest = found.first._replace(stopped_by=TIME_LIMIT)
            return
        on_failure(found.first, False)
        try:
            found.smallest = self._smallest(found.first, seconds)
        except TimeIsUp:
            found.smallest = found.first._replace(stopped_by=TIME_LIMIT)

    def _smallest(self, failure: FailedRun, seconds: float) -> FailedRun:
        chaos = self._scenario.chaos
        least_time = chaos.start + chaos.duration if chaos else failure.run.until
        are_peers = self._are_peers
        smallest = without_drawn_settings(shrunk(failure, least_time, seconds, are_peers), self._scenario.spec)
        if smallest.run != failure.run and is_only_late(smallest):  # Shrinking has slipped from the bug to a delay.
            patient = failure._replace(run=replace(failure.run, spec=_with_long_timeout(failure.run.spec)))
            smallest = shrunk(patient, least_time, seconds, are_peers)
        return without_harmless_switches(smallest)._replace(
            waited=LONG_RECOVERY_TIMEOUT if _may_be_late(smallest) else 0
        )


def _refuse_own_failure(failure: FailedRun) -> None:
    """Raise RunFailed if a simulated server has broken an invariant. No client can cause that, so it is our bug."""
    if not programs_of(failure.run.spec):
        return
    for check in failure.result.checks:
        if check.verdict == "fail" and check.name.rpartition(":")[2] == INVARIANTS:
            sentence = (
                f"the simulated {check.service} violated one of its own invariants; this is not a bug in your program"
            )
            raise RunFailed(f"{sentence}: {check.violations[0]}", how_to_replay(failure.run))


def _ranges(seeds: Sequence[int]) -> Iterator[range]:
    """The seeds as ranges, because a sweep takes only consecutive ones."""
    if isinstance(seeds, range) and seeds.step == 1:
        yield seeds
    else:
        yield from (range(seed, seed + 1) for seed in seeds)


def has_deadline(check: CheckResult) -> bool:
    """Whether it has failed because something has not happened in time."""
    return check.name in DEADLINES and not any(finding.which == RUNAWAY for finding in check.findings[:1])


def _may_be_late(failure: FailedRun) -> bool:
    """Whether more patience could change the verdict. A lack of progress during a fault has had all of that fault."""
    check = failure.check
    run = failure.run
    is_during_a_fault = check.name == "progress" and (check.violations[0].at or 0) <= run.until
    return has_deadline(check) and not is_during_a_fault and _with_long_timeout(run.spec) != run.spec


def is_only_late(failure: FailedRun) -> bool:
    """Whether the programs do keep their promise, if they get far more time than their known timeouts suggest.

    A program that polls its clock has timeouts that nobody sees. Waiting so long in every attempt would be costly.
    """
    if not _may_be_late(failure):
        return False
    with Run.guarded(
        replace(failure.run, spec=_with_long_timeout(failure.run.spec)), settle=failure.expect.settle
    ) as running:
        running.play().finish()
        return not running.is_broken(failure.check.name)


def _with_long_timeout(spec: Spec) -> Spec:
    """The cluster with `LONG_RECOVERY_TIMEOUT`, unless it sets `patience`, is slower anyway, or has no programs."""
    for settings in (service.settings for service in spec.services if service.name == PROGRAM):
        if not getattr(settings, "patience", 0) and getattr(settings, "lasting", 0) < LONG_RECOVERY_TIMEOUT:
            return apply_set_options(spec, [f"{PROGRAM}.patience={write_duration(LONG_RECOVERY_TIMEOUT)}"])
    return spec

"""Runs one scenario with a batch of seeds, on a worker of a *sweep* (a search for failures over many seeds).

The sweep serializes the scenario with `pack` and sends it along with each batch, so that a remote worker does not need
the scenario's file. The worker calls `run_batch`, or `run_mixed` if each seed has its own fault profile, and returns
one `SeedResult` per seed. The result of a seed does not depend on the other seeds.

A failure is only useful if it can be reproduced elsewhere. So a worker first verifies that it has the same code as the
sweep: `version` identifies the playground, and `identity` the scenario and the user's programs.

Errors are handled at two levels. A bug in the playground (`RunFailed`) ends only its own seed, which gets the verdict
`error`. `BadInput`, such as a version mismatch, ends the whole batch. A batch is unpickled without any check of its
origin, so a worker must trust the sweep.

A *profile* is a recipe for random faults, and a *check* verifies one guarantee of a run.
"""

import os
import pickle
import platform
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from itertools import chain
from socket import gethostname
from time import process_time
from typing import Literal, NamedTuple

import msgspec

from nodes.observation import Observer
from playground.checks import CheckResult, Evidence, Remark
from playground.cluster import EXCEPTION, Crash
from playground.config import SANDBOX, SECRET
from playground.experiments.causes import cause_of, failed_checks
from playground.experiments.during_faults import NO_WINDOWS, FaultWindows
from playground.experiments.sweeps.behaviour import Behaviours, Reach
from playground.io import BadInput, RunFailed, hash_of_files, this_release, visible_lines, with_lazy_collector
from playground.record import DesignFinding, RunRecord, ServiceFigures
from playground.report import complaint_of
from playground.runner import ProgramWatcher, Run, earned, evidence_of
from playground.scripts.files import Scenario
from playground.system_api import system_of

_IDENTITY_LENGTH = 16
"""The number of characters that `identity` keeps of its hash."""
_CACHED_SCENARIOS = 256
"""How many unpacked scenarios a worker keeps."""


class Details(NamedTuple):
    """The data of a run that a sweep aggregates for its summary, but does not store."""

    causes: tuple[str, ...] = ()
    """The causes of the failed checks, most informative first."""
    evidence: Evidence = Evidence()
    """What the run actually exercised, from which the summary judges how much a pass means."""
    virtual_time: int = 0
    """The simulated duration of the run, in microseconds."""
    sometimes: tuple[tuple[str, bool], ...] = ()
    """Each situation that should occur in some runs, and whether it occurred in this one."""
    gap: Remark | None = None
    """A request that the simulator does not support, which may be why the user's programs failed."""
    is_undecided: bool = False
    """Whether the run did not pass even though no check failed."""
    figures: Mapping[str, ServiceFigures] = {}
    """The metrics of each service, by name; empty if the result has no overview."""
    by_design: tuple[DesignFinding, ...] = ()
    """The documented weaknesses of the configuration that explain failures."""
    record: RunRecord = RunRecord()
    """The whole record, in an experiment."""
    windows: FaultWindows = NO_WINDOWS
    """The times of the faults, in an experiment that measures the requests during them."""
    exceptions: tuple[str, ...] = ()
    """The names of the exceptions that the user's code raised."""


class SeedResult(NamedTuple):
    """The result of running one seed.

    The verdict is `fail` if any check did not pass, even if that check is only undecided (see `Details.is_undecided`).
    It is `error` if a bug in the playground ended the run.
    """

    scenario: str
    """The argument with which `playground run` finds the scenario (see `Scenario.typed`)."""
    seed: int
    verdict: Literal["pass", "fail", "error"]
    digest: str = ""
    """A hash of everything that happened in the run."""
    checks: str = ""
    """The names of the checks that did not pass, separated by spaces."""
    complaint: str = ""
    """A description of the failed checks or of the error."""
    cpu_seconds: float = 0.0
    python: str = ""
    """The worker's Python version."""
    host: str = ""
    """The worker's host name."""
    missed: str = ""
    """The situations in `Details.sometimes` that did not occur, one per line."""
    profile: str = ""
    """The fault profile that the sweep chose for this seed, as `--profile` takes it; empty for the scenario's own."""
    details: Details = Details()

    def with_record(self, record: RunRecord) -> SeedResult:
        """Return a copy with another record."""
        return self._replace(details=self.details._replace(record=record))

    @property
    def repeat(self) -> str:
        """The shell command that reproduces the run."""
        profile = f" --profile {self.profile}" if self.profile else ""
        return f"playground run {self.scenario}{profile} --seed {self.seed}"


SeedRunner = Callable[[Scenario, int], SeedResult]
"""A function that runs and checks a scenario with one seed, like `run_seed`."""


def run_batch(packed: bytes, seeds: range, wanted: str, runner: SeedRunner | None = None) -> list[SeedResult]:
    """Run a scenario from `pack` with each of the seeds, using `runner` or by default `run_seed`.

    `wanted` is the sweep's `version`. Raises BadInput if this worker has a different version or different programs.
    Every batch checks the version, because a worker may have joined after the sweep started.
    """
    scenario = _prepare_worker(packed, wanted)
    runner = runner or run_seed
    return [runner(scenario, seed) for seed in seeds]


def run_mixed(packed: bytes, seeds: range, wanted: str, profiles: Sequence[str]) -> list[tuple[SeedResult, Reach]]:
    """Run a batch like `run_batch`, but call `run_profile` for each seed, with the corresponding profile."""
    scenario = _prepare_worker(packed, wanted)
    return [run_profile(scenario, seed, profile) for seed, profile in zip(seeds, profiles, strict=True)]


def _prepare_worker(packed: bytes, expected_version: str) -> Scenario:
    """Check this worker's version, unpack the scenario, and apply the sweep's environment variables to this process.

    The variables stay set after the batch.
    """
    if version() != expected_version:
        raise BadInput(f"a worker on {gethostname()} has the playground {version()}, and this is {expected_version}")
    scenario, variables = _unpack(packed)
    os.environ.pop(SANDBOX, None)  # A Dask worker may have it from an earlier sweep.
    os.environ.update(variables)
    return scenario


def pack(scenario: Scenario) -> bytes:
    """Serialize a scenario for `run_batch`.

    The `PLAYGROUND_` environment variables are included, because they control whose code the scenario may run.
    The exception is `SECRET`, from which graded exercises derive their hidden seeds.
    """
    variables = {name: value for name, value in os.environ.items() if name.startswith("PLAYGROUND_") and name != SECRET}
    return pickle.dumps((scenario, identity(scenario), variables))


@lru_cache(maxsize=_CACHED_SCENARIOS)
def _unpack(packed: bytes) -> tuple[Scenario, dict[str, str]]:
    """Return the scenario and the environment variables from `pack`. Raises BadInput if the local programs differ.

    The result is cached, so the programs' files are verified only once, until `forget_scenarios` is called.
    """
    scenario, expected_identity, variables = pickle.loads(packed)
    if identity(scenario) != expected_identity:
        where = f"the worker on {gethostname()}, in {os.getcwd()},"
        name = scenario.typed or "this test"
        raise BadInput(f"{where} does not have the same programs for {name}; copy their folder there")
    return scenario, variables


def forget_scenarios() -> None:
    """Clear the cache of unpacked scenarios, so that the next batch verifies the programs' files again."""
    _unpack.cache_clear()


def run_profile(scenario: Scenario, seed: int, profile: str) -> tuple[SeedResult, Reach]:
    """Run and check one seed with a fault profile, or with the scenario's own if `profile` is empty.

    Return the result and the run's *reach*: which behaviours of the system it exercised.
    """
    behaviours = Behaviours(scenario.spec)
    result = run_seed(scenario.with_profile(profile or None), seed, observers=(behaviours,))
    # `with_profile` appends `--profile` to the scenario's argument. Undo that, or `repeat` would print it twice.
    return result._replace(scenario=scenario.typed, profile=profile), behaviours.reach()


@with_lazy_collector()  # Runs Python's garbage collector less often, as most objects of a run are short-lived.
def run_seed(
    scenario: Scenario,
    seed: int,
    observers: Sequence[Observer] = (),
    on_start: Callable[[Run], None] | None = None,
    with_record: bool = False,
) -> SeedResult:
    """Run and check one seed. A `RunFailed` exception becomes a result with the verdict `error`.

    `on_start` is called with the run before its first step. A result `with_record` is that of a single run, which
    needs evidence of its own, whereas a sweep decides on the evidence of all its seeds.
    """
    cpu_start = process_time()
    try:
        result = _run_and_check(scenario, seed, observers, on_start, with_record)
    except RunFailed as failure:
        result = _error_result(scenario, seed, failure)

    cpu_seconds = round(process_time() - cpu_start, ndigits=6)
    return result._replace(cpu_seconds=cpu_seconds, python=platform.python_version(), host=gethostname())


def _error_result(scenario: Scenario, seed: int, failure: RunFailed) -> SeedResult:
    """Build the result of a run that a bug in the playground has ended."""
    how_to_repeat = failure.again
    result = SeedResult(scenario.typed, seed, verdict="error", complaint=f"{failure}\n  {how_to_repeat}")
    if not isinstance(failure, Crash):
        return result
    cause = f"{EXCEPTION}: {failure.as_check().rule}"
    return result._replace(details=Details(causes=(cause,)))


def _run_and_check(
    scenario: Scenario,
    seed: int,
    observers: Sequence[Observer],
    on_start: Callable[[Run], None] | None,
    with_record: bool,
) -> SeedResult:
    """Run one seed, and condense its result.

    A scenario with a `brief_fault` may end early, once the cluster has reached a steady state. If such a run goes
    wrong, it is repeated in full. The repetition feeds the same `observers`, but does not call `on_start`.
    """
    with Run.guarded(scenario, seed, observers=observers) as run:
        programs = ProgramWatcher(run)  # Observes the run, so it must exist before `play`.
        if on_start is not None:
            on_start(run)
        result = run.play().result()
    if with_record:
        result = earned(run, result, programs)

    failed = [check for check in result.checks if check.verdict != "pass"]
    has_lost_writes = any(metrics.lost_writes for metrics in result.figures.values())
    if run.has_ended_early and (failed or has_lost_writes):
        # The printed command takes no shortcuts, and must reproduce exactly the failure that is reported.
        # Without `brief_fault` the run cannot end early again, so this recurses only once.
        full_scenario = msgspec.structs.replace(scenario, is_lean=False, brief_fault=None)
        return _run_and_check(full_scenario, seed, observers, None, with_record)

    details = _collect_details(run, result, failed, programs)
    if with_record:
        details = details._replace(record=run.with_overview(result))
    complaints = "\n  ".join(map(complaint_of, failed))
    missed_situations = [situation for situation, occurred in result.sometimes if not occurred]
    failed_names = [check.name for check in failed]
    return SeedResult(
        scenario=scenario.typed,
        seed=seed,
        verdict="fail" if failed else "pass",
        digest=result.digest,
        checks=" ".join(failed_names),
        complaint=visible_lines(complaints),
        missed="\n".join(missed_situations),
        details=details,
    )


def _collect_details(run: Run, result: RunRecord, failed: list[CheckResult], programs: ProgramWatcher) -> Details:
    """Collect what the sweep's summary needs from a finished run. `failed` lists the checks that did not pass."""
    exceptions: list[str] = []
    for check in failed:
        exceptions += [finding.exception for finding in check.findings if finding.exception]

    return Details(
        causes=tuple(map(cause_of, failed_checks(failed))),
        evidence=evidence_of(run, result, programs),
        virtual_time=result.virtual_time,
        sometimes=result.sometimes,
        gap=programs.gap(result),
        is_undecided=result.is_undecided,
        figures=result.overview.figures if result.overview else {},
        by_design=result.by_design,
        exceptions=tuple(exceptions),
    )


# ---------------------------------------------------------------- identifying the code and the scenario


def version() -> str:
    """Return the playground's version with a hash of its code, as in `0.2.0+3fa2c1d9`.

    The hash is needed because the code in a checkout changes between releases.
    """
    return str(this_release())


def identity(scenario: Scenario) -> str:
    """Return a hash of a scenario's cluster, steps, random faults and settle time, and of the user's code in it."""
    steps = [line.step for line in scenario.lines]
    definition = (scenario.spec, steps, scenario.chaos, scenario.expect.settle)
    files_by_service = (system_of(service.kind).user_code.files(service) for service in scenario.spec.services)
    return hash_of_files(msgspec.json.encode(definition), chain.from_iterable(files_by_service))[:_IDENTITY_LENGTH]

"""What a worker does: it runs one scenario under a few seeds. The result of a seed does not depend on the others."""

from __future__ import annotations

import os
import pickle
import platform
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from socket import gethostname
from time import process_time
from typing import Literal, NamedTuple

import msgspec

from nodes.observation import Observer
from playground.checks.evidence import Evidence, Remark
from playground.debug.reports.cases import complaint_of
from playground.debug.travel.differences import RunFigures
from playground.figures.record import ServiceFigures
from playground.io.errors import BadInput, RunFailed
from playground.io.escaping import visible_lines
from playground.io.garbage import with_lazy_collector
from playground.io.release import hash_of_files, this_release
from playground.runs.playing.evidence import ProgramWatcher, evidence_of
from playground.runs.playing.run import Run
from playground.runs.playing.weaknesses import DesignFinding
from playground.runs.scenarios.scenario import Scenario
from playground.search.causes import cause_of, failed_checks
from playground.search.sweeps.behaviour import Behaviours, Reach
from playground.session.failure import EXCEPTION, Crash
from playground.session.own_code import SECRET
from playground.session.plugin.registry import system_of


class Details(NamedTuple):
    """What a sweep sums up of a run, and does not store."""

    causes: tuple[str, ...] = ()
    """The causes of its failed checks, the most telling first."""
    evidence: Evidence = Evidence()
    virtual_time: int = 0
    sometimes: tuple[tuple[str, bool], ...] = ()
    gap: Remark | None = None
    """A request that is not simulated, and may be why the programs have failed."""
    is_undecided: bool = False
    """Whether it has not passed although no check has failed."""
    figures: Mapping[str, ServiceFigures] = {}
    by_design: tuple[DesignFinding, ...] = ()
    run: RunFigures = RunFigures()
    """What a comparison of designs shows of it."""
    exceptions: tuple[str, ...] = ()
    """The names of those that users' code has raised."""


class SeedResult(NamedTuple):
    """The result of one run. The verdict is `error` if a bug of the playground has ended it."""

    scenario: str
    """As `playground run` finds it: `Scenario.typed`."""
    seed: int
    verdict: Literal["pass", "fail", "error"]
    digest: str = ""
    checks: str = ""
    """The names of those that did not pass, separated by spaces."""
    complaint: str = ""
    cpu_seconds: float = 0.0
    python: str = ""
    host: str = ""
    missed: str = ""
    """The `sometimes` steps that did not hold, a line each."""
    profile: str = ""
    """The one that the sweep has chosen for this seed, as `--profile` takes it; empty for the scenario's own."""
    details: Details = Details()

    @property
    def repeat(self) -> str:
        """The command that repeats the run."""
        profile = f" --profile {self.profile}" if self.profile else ""
        return f"playground run {self.scenario}{profile} --seed {self.seed}"


SeedRunner = Callable[[Scenario, int], SeedResult]


def run_batch(packed: bytes, seeds: range, wanted: str, runner: SeedRunner | None = None) -> list[SeedResult]:
    """Run a packed scenario. It travels with each batch, so that other machines need not have its file.

    Raises BadInput if this worker does not have the `wanted` version; it may have joined after the sweep began.
    """
    scenario = _received(packed, wanted)
    runner = runner or run_seed
    return [runner(scenario, seed) for seed in seeds]


def run_mixed(packed: bytes, seeds: range, wanted: str, profiles: Sequence[str]) -> list[tuple[SeedResult, Reach]]:
    """Like `run_batch`, with a profile for each seed. It also returns what each run has reached."""
    scenario = _received(packed, wanted)
    return [run_profile(scenario, seed, profile) for seed, profile in zip(seeds, profiles, strict=True)]


def _received(packed: bytes, wanted: str) -> Scenario:
    if version() != wanted:
        raise BadInput(f"a worker on {gethostname()} has the playground {version()}, and this is {wanted}")
    scenario, variables = _unpacked(packed)
    os.environ.update(variables)
    return scenario


def pack(scenario: Scenario) -> bytes:
    """A scenario for `run_batch`, with the playground's environment variables, which say whose code it may run."""
    variables = {name: value for name, value in os.environ.items() if name.startswith("PLAYGROUND_") and name != SECRET}
    return pickle.dumps((scenario, identity(scenario), variables))


@lru_cache(maxsize=256)
def _unpacked(packed: bytes) -> tuple[Scenario, dict[str, str]]:
    scenario, wanted, variables = pickle.loads(packed)
    if identity(scenario) != wanted:
        where = f"the worker on {gethostname()}, in {os.getcwd()},"
        name = scenario.typed or "this test"
        raise BadInput(f"{where} does not have the same programs for {name}; copy their folder there")
    return scenario, variables


def forget_scenarios() -> None:
    """Compare the files of each scenario with those of its sweep again."""
    _unpacked.cache_clear()


def run_profile(scenario: Scenario, seed: int, profile: str) -> tuple[SeedResult, Reach]:
    """Run and check one seed under this profile, or under the scenario's own if it is empty."""
    behaviours = Behaviours(scenario.spec)
    result = run_seed(scenario.with_profile(profile or None), seed, (behaviours,))
    return result._replace(scenario=scenario.typed, profile=profile), behaviours.reach()


@with_lazy_collector()
def run_seed(
    scenario: Scenario, seed: int, observers: Sequence[Observer] = (), on_start: Callable[[Run], None] | None = None
) -> SeedResult:
    """Run and check one seed. `on_start` receives the run before its first step."""
    began = process_time()
    try:
        found = _checked(scenario, seed, observers, on_start)
    except RunFailed as failure:
        found = SeedResult(scenario.typed, seed, "error", complaint=f"{failure}\n  {failure.again}")
        if isinstance(failure, Crash):
            found = found._replace(details=Details((f"{EXCEPTION}: {failure.as_check().rule}",)))
    took = round(process_time() - began, 6)
    return found._replace(cpu_seconds=took, python=platform.python_version(), host=gethostname())


def _checked(
    scenario: Scenario, seed: int, observers: Sequence[Observer], on_start: Callable[[Run], None] | None = None
) -> SeedResult:
    with Run.guarded(scenario, seed, observers=observers) as running:
        programs = ProgramWatcher(running)
        if on_start is not None:
            on_start(running)
        result = running.play().result()
    failed = [check for check in result.checks if check.verdict != "pass"]
    if running.has_ended_early and (failed or any(metrics.lost_writes for metrics in result.figures.values())):
        # The failure must be that of the run which the printed command repeats.
        return _checked(msgspec.structs.replace(scenario, is_lean=False, brief_fault=None), seed, observers)
    causes = tuple(map(cause_of, failed_checks(failed)))
    evidence = evidence_of(running, result, programs)
    failed_names = " ".join(check.name for check in failed)
    missed = "\n".join(step for step, held in result.sometimes if not held)
    figures = result.overview.figures if result.overview else {}
    exceptions = tuple(finding.exception for check in failed for finding in check.findings if finding.exception)
    return SeedResult(
        scenario.typed,
        seed,
        "fail" if failed else "pass",
        result.digest,
        failed_names,
        visible_lines("\n  ".join(map(complaint_of, failed))),
        missed=missed,
        details=Details(
            causes=causes,
            evidence=evidence,
            virtual_time=result.virtual_time,
            sometimes=result.sometimes,
            gap=programs.gap(result),
            is_undecided=result.is_undecided,
            figures=figures,
            by_design=result.by_design,
            run=RunFigures.of(result),
            exceptions=exceptions,
        ),
    )


# ---------------------------------------------------------------- which runs are equal


def version() -> str:
    """The playground's version with a hash of its code, as in `0.2.0+3fa2c1d9`: a checkout changes between releases."""
    return str(this_release())


def identity(scenario: Scenario) -> str:
    """A hash of everything in a scenario that decides its runs, with the files that its services run."""
    decisive = scenario.spec, [line.step for line in scenario.lines], scenario.chaos, scenario.expect.settle
    files = (path for service in scenario.spec.services for path in system_of(service.kind).user_code.files(service))
    return hash_of_files(msgspec.json.encode(decisive), files)[:16]

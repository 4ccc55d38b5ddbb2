"""Looks whether code that has failed under faults also fails without any.

Such a failure is reported first. It happens in ordinary runs, and it often causes the other: a server whose every read
blocks will also miss a deadline after a pause. A report of the pause alone would send its reader to the wrong place.
"""

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from playground.checks import REQUEST, CheckResult, Remark
from playground.cluster import Recording
from playground.experiments import Counterexample, cause_of, new_causes, search_node
from playground.experiments.shrinking import WHOLE_FAULTS
from playground.scripts.files import Expectations, Scenario
from playground.usercode.testing.failed_run import FailedRun, played, shrunk
from playground.usercode.testing.failure import Failure
from playground.usercode.testing.options import Limits
from playground.usercode.testing.preparation import Experiment
from playground.usercode.testing.sweep import Found, is_only_late

STEPS = 2_000
"""Of a schedule search. Without faults its runs differ little, and these steps include a long one."""
FEW_REQUESTS = 10
"""Fewer requests of a type may all have failed by chance, as before the first election."""


class Faultless(NamedTuple):
    """What runs without faults have shown: a `failure`, or else the types of request that have never succeeded."""

    failure: Failure | None = None
    remarks: tuple[Remark, ...] = ()


def without_faults(other: Failure, experiment: Experiment, limits: Limits) -> Faultless:
    """Make the same kind of search that has found the `other` failure. Raises TimeIsUp."""
    if isinstance(other.trace, Counterexample):
        return _of_schedules(experiment, limits)
    first = other.trace.first
    run = WHOLE_FAULTS.without(first.run, WHOLE_FAULTS.of(first.run))
    failed = new_failure_in(run, run.seed, first.expect, limits.known)
    if failed is None:
        return Faultless()
    # A user's scenario may have faults in its steps, and properties that hold only after those.
    if experiment.plan.setup.scenario and cause_of(failed.check) != other.cause:
        return Faultless()
    return Faultless(_as_failure(failed._replace(settings=first.settings), experiment, limits))


def _of_schedules(experiment: Experiment, limits: Limits) -> Faultless:
    """That search demands only what has worked before. A full simulation also demands what never has."""
    scenario = experiment.scenario
    sizes = experiment.plan.sizes
    if experiment.alone is not None:  # Servers that never talk would only disagree.
        scenario = experiment.alone
        sizes = ()
    searched = search_node(scenario, min(STEPS, limits.steps), "none", sizes, limits.seed)
    if searched.failure is not None:
        return Faultless(Failure.of_schedule(searched.failure))
    requests = (seen for seen in searched.evidence.seen if seen.kind == REQUEST and seen.tried >= FEW_REQUESTS)
    gaps = [seen.if_never for seen in requests if seen.if_never and not seen.times]
    if gaps and (failed := new_failure_in(replace(scenario, chaos=None), limits.seed, scenario.expect, limits.known)):
        return Faultless(_as_failure(failed, experiment, limits))
    return Faultless(remarks=tuple(replace(gap, fact=f"even without faults, {gap.fact}") for gap in gaps))


def _as_failure(failed: FailedRun, experiment: Experiment, limits: Limits) -> Failure:
    smallest = failed
    if experiment.is_of_programs:  # They may need less input.
        smallest = shrunk(failed, failed.run.until, limits.shrink_time)
    return Failure.of_simulation(Found(cause_of(failed.check), failed, smallest))


def new_failure_in(
    source: Scenario | Recording, seed: int | str, expect: Expectations, known: Sequence[str]
) -> FailedRun | None:
    """Play a run, and return its first failure, unless the cause is `known` or the programs were only late."""

    def is_new(check: CheckResult) -> bool:
        return check.verdict == "fail" and bool(new_causes([cause_of(check)], known))

    _, failed = played(source, seed, is_new, expect)
    return None if failed is None or is_only_late(failed) else failed

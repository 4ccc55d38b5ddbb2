"""The fast random search of a user's node, for commands and labs. The system that hosts such nodes does the work."""

from collections.abc import Callable, Generator, Mapping
from contextlib import closing
from importlib import import_module
from math import inf
from typing import NamedTuple

from playground.checks import CheckResult, Evidence
from playground.cluster import Recording
from playground.config import hosting, is_hosted
from playground.experiments.failure_description import FailureDescription
from playground.model.catalogue import OWN_CODE, module_of
from playground.scripts.files import Scenario

USUAL_STEPS = 200_000
SIZES = (3, 3, 4, 5, 5)
"""Each run draws its number of servers from these. A quorum of half only shows with an even number."""


class Counterexample(NamedTuple):
    """A short run in which `check` fails. The simulator has repeated it, and `recording` is that run.

    `story` has lines of 100 columns at most, and `unfolded` is the same with every step.
    """

    check: str
    sentence: str
    servers: int
    steps: int
    story: tuple[str, ...]
    unfolded: tuple[str, ...]
    recording: Recording
    before_settling: Recording
    """The same without the final healing, after which servers must converge or serve. That may take `settle` (us)."""
    settle: int
    told: FailureDescription
    is_hurried: bool = False
    """Whether a deadline has ended its shrinking."""
    result: CheckResult | None = None
    """What the check has said in the simulator."""
    other_faults: str = ""
    """The search's faults without those that this failure needs, for `--with faults=`; empty if it needs none."""
    schedule: bytes = b""
    """Its steps as JSON, in a form that survives an edit of the code."""
    needs_no_fault: bool = False
    """Whether its steps are known to fail without any."""


class Searched(NamedTuple):
    """What a search has come to. `counts` has the runs, and their steps and messages by kind."""

    steps: int
    failure: Counterexample | None
    counts: Mapping[str, int]
    cpu_seconds: float
    evidence: Evidence


def can_search(scenario: Scenario) -> bool:
    """Whether its servers are Python code in virtual time. Other programs take too long, and may not repeat."""
    return is_hosted(scenario.spec) and bool(hosting().simulated_node(scenario.spec))


def search_node(
    scenario: Scenario,
    steps: int = USUAL_STEPS,
    faults: str | None = None,
    sizes: tuple[int, ...] = SIZES,
    seed: int | str = 1,
    jobs: int = 1,
    goes_on: Callable[[Searched], bool] = lambda so_far: True,
    checks_progress: bool = True,
    end: float = inf,
    ignores_crashes: bool = False,
) -> Searched:
    """Search the scenario's code until a check fails, for `steps` steps at most. Raises BadInput.

    The scenario gives the workload and its settings. `faults` is written as in `--with faults=partition+crash`; by
    default they are the scenario's random faults. Without `sizes`, every run has the scenario's servers. `goes_on` is
    asked about once a second. Apart from that, the result depends neither on the computer nor on `jobs`.

    Runs that are under way at the deadline `end` are dropped. The work on a failure may go on until the caller's own.

    If the story of a failure is long, the search goes on a while for a shorter one. With `checks_progress`, a cluster
    that stops serving its clients although no fault is left fails `liveness`. With `ignores_crashes`, no exception
    counts as a failure.

    A class that `hosting().confined` has admitted is searched in a sandbox, by one process.
    """
    searching = import_module(module_of(OWN_CODE, "search.searching"))
    results: Generator[Searched] = searching.search(
        scenario, steps, faults, sizes, seed, jobs, checks_progress, end, ignores_crashes
    )
    with closing(results):
        for so_far in results:
            if not goes_on(so_far):
                break
    return so_far

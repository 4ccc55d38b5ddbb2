"""Estimates from a scenario's text what its run will cost, so that the user knows before anything is simulated.

Each system states its own costs (`Workloads.cost`). The estimate is the same on every computer, and is usually within a
factor of two of a run that has no lasting fault. It omits the user's own code, and the waits for a condition.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import MS, SECOND
from playground.io import MEMORY, MEMORY_VARIABLE, BadInput, inform, memory_limit, physical_memory, write_bytes
from playground.model import SetLoad, Spec, WorkloadSpec, open_rate, senders_to
from playground.scripts.files.scenario import Scenario
from playground.scripts.steps import Schedule, schedule_of
from playground.system_api import system_of

LONG_RUN = 30
"""The CPU seconds from which one run is announced."""
LONG_SERIES = 300
"""The same for several runs together. They are spread over the cores, and report their progress."""
BASE_MEMORY = 60_000_000
"""The bytes that the interpreter and the playground's code take."""
ROUND_TRIP = 10 * MS
"""The time that a closed loop typically waits for a response."""
_ADVICE = "Shorten the waits, or scale down the cluster, its capacity and its traffic."


class Estimate(NamedTuple):
    """The expected cost of one run."""

    length: int
    """The least simulated time, in microseconds."""
    requests: float
    seconds: float
    """CPU time."""
    memory: float
    """The peak, in bytes."""

    @property
    def is_long(self) -> bool:
        return self.seconds >= LONG_RUN


def estimate_of(scenario: Scenario) -> Estimate:
    """Estimate the cost of one run of the scenario."""
    spec = scenario.spec
    schedule = schedule_of(line.step for line in scenario.lines)
    length = schedule.length
    if scenario.chaos is not None:
        length = max(length, scenario.chaos.start + scenario.chaos.duration)

    all_requests = 0.0
    seconds = 0.0
    memory = float(BASE_MEMORY)
    for service in spec.services:
        work = spec.work(service.name)
        cost = system_of(service.kind).workloads.cost(work, service.settings, len(spec.nodes))
        seconds += cost.idle_seconds * (spec.head_start + length) / SECOND
        if work is None:
            continue
        requests = _requests(spec, service.name, work, schedule, length)
        all_requests += requests
        seconds += requests * cost.request_seconds
        memory += requests * cost.request_bytes
    return Estimate(length, all_requests, seconds, memory)


def _requests(spec: Spec, service: str, work: WorkloadSpec, schedule: Schedule, length: int) -> float:
    """Count the requests of one workload."""
    stop = min(work.until or length, length)
    loops = senders_to(spec, service) * work.concurrency if work.kind == "closed" else 0
    requests = 0.0
    for (since, factor), (until, _) in pairwise((*_load_changes(schedule), (stop, 1))):
        duration = max(0, min(until, stop) - max(since, work.start))
        requests += duration * factor * open_rate(spec, service) / SECOND
        requests += duration * loops / (work.think / factor + ROUND_TRIP)
    return requests


def _load_changes(schedule: Schedule) -> Iterator[tuple[int, float]]:
    """Yield each time at which the load factor changes, with its new value, starting at time 0."""
    lasting_factor = 1.0
    yield 0, lasting_factor
    for at, action in schedule.actions:
        if not isinstance(action.command, SetLoad):
            continue
        yield at, action.command.factor
        if action.lasts:
            yield at + action.lasts, lasting_factor
        else:
            lasting_factor = action.command.factor


def announce_cost(scenarios: Sequence[Scenario], seeds: int = 1, jobs: int = 1) -> None:
    """Tell the user if it will take long to run each scenario with that many seeds, `jobs` runs at a time.

    Raises BadInput if the runs will not fit in memory.
    """
    estimates = [estimate_of(scenario) for scenario in scenarios]
    for scenario, estimate in zip(scenarios, estimates, strict=True):
        _reject_oversized(scenario.where, estimate, min(jobs, seeds * len(scenarios)))

    seconds = seeds * sum(estimate.seconds for estimate in estimates)
    if seconds < LONG_SERIES and not any(estimate.is_long for estimate in estimates):
        return
    memory = max(estimate.memory for estimate in estimates)
    runs = seeds * len(scenarios)
    if runs == 1:
        inform(f"this run will take {_describe(seconds, memory)}. {_ADVICE}")
    else:
        inform(f"these {runs:,} runs will take {_describe(seconds, memory)} per process")


def reject_oversized(scenario: Scenario) -> None:
    """Raise BadInput if a whole run of the scenario will not fit in memory."""
    _reject_oversized(scenario.where, estimate_of(scenario), jobs=1)


def _reject_oversized(where: str, estimate: Estimate, jobs: int) -> None:
    if jobs * estimate.memory <= MEMORY:  # This fits anywhere, even in a browser.
        return
    available = max(physical_memory(), memory_limit())
    if jobs * estimate.memory <= available:
        return

    requests = f"{float(f'{estimate.requests:.2g}'):,.0f} requests"
    need = f"a run with about {requests} would take {_describe(estimate.seconds, estimate.memory)}"
    supply = f"only {write_bytes(available)} is available"
    if estimate.memory <= available:
        fitting = int(available // estimate.memory)
        raise BadInput(f"{where}: {need}, and {supply} for {jobs} at a time; use --jobs {fitting}")
    raise BadInput(f"{where}: {need}, but {supply}. {_ADVICE} {MEMORY_VARIABLE} raises this limit.")


def _describe(seconds: float, memory: float) -> str:
    rounded_memory = int(float(f"{memory:.2g}"))
    return f"roughly {_rough_time(seconds)} of CPU time and {write_bytes(rounded_memory).replace('.0 ', ' ')} of memory"


def _rough_time(seconds: float) -> str:
    for unit, size in (("day", 86_400), ("hour", 3_600), ("minute", 60)):
        if seconds >= 2 * size:
            return counted(round(seconds / size), unit)
    return counted(max(10, int(round(seconds, -1))), "second")

"""Full simulations of a program that runs in real time, such as one in another language.

Such a run mostly waits, so several are made at once. It cannot be repeated, so its worker returns the whole failure.
"""

from collections.abc import Generator, Sequence
from concurrent.futures import FIRST_COMPLETED, wait
from time import monotonic

from playground.experiments.sweeps import PULSE, WORKERS_DIED, SeedResult, pack, run_batch, version
from playground.io import check_time, local_workers
from playground.scripts.files import Scenario
from playground.usercode.testing.failed_run import FailedRun, failure_of
from playground.usercode.testing.severity import distinct_causes

Played = tuple[SeedResult, dict[str, FailedRun | None]]
"""The result of a seed, and its failures by their causes."""


def in_rounds(scenario: Scenario, seeds: Sequence[int], jobs: int, end: float) -> Generator[Played]:
    """The runs as they end, `jobs` in a round. None is broken off, so a further round must probably end by `end`."""
    with local_workers(min(jobs, len(seeds))) as workers:
        for first in range(0, len(seeds), jobs):
            began = monotonic()
            runs = {workers.submit(_play, scenario, pack(scenario), seed): seed for seed in seeds[first : first + jobs]}
            while runs:
                check_time()
                for run in sorted(wait(runs, PULSE, FIRST_COMPLETED).done, key=runs.__getitem__):
                    seed = runs.pop(run)
                    try:
                        yield run.result()
                    except workers.deaths:
                        yield SeedResult(scenario.typed, seed, "error", complaint=WORKERS_DIED), {}
            if 2 * monotonic() - began > end:
                return


def _play(scenario: Scenario, packed: bytes, seed: int) -> Played:
    """This process remembers what the programs wrote, so playing the seed again needs neither them nor real time."""
    (result,) = run_batch(packed, range(seed, seed + 1), version())
    causes = distinct_causes(result.details.causes) if result.verdict == "fail" else ()
    return result, {cause: failure_of(scenario, seed, cause) for cause in causes}

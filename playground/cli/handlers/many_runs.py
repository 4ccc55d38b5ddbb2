"""What `playground sweep` and the comparisons of `playground run` share: their seeds, workers and progress."""

import math
import re
from collections.abc import Callable
from contextlib import nullcontext
from importlib.util import find_spec

from playground.experiments.sweeps import SeedResult, Sweep, SweepProgress
from playground.io import (
    WHOLE,
    BadInput,
    Workers,
    brief,
    cores,
    how_to_install,
    interrupts_noted,
    local_workers,
    tell,
    with_deadline,
)

INTERRUPTED = "interrupted"


def read_seeds(text: str, first: int | None = None) -> range:
    """`0..9999`, with both ends, or a number of seeds from `first` on (1 by default). Raises BadInput."""
    found = re.fullmatch(r"(-?[0-9]{1,30})(?:\.\.(-?[0-9]{1,30}))?", text.strip())
    start = 1 if first is None else first
    if found and found[2] and first is not None:
        raise BadInput(f"--seeds {found[0]} already specifies the first seed; omit --from")
    seeds = found and (range(int(found[1]), int(found[2]) + 1) if found[2] else range(start, start + int(found[1])))
    if not seeds:
        raise BadInput(
            f'invalid --seeds "{brief(text)}"; expected a positive number or an ascending range like 0..9999'
        )
    if seeds[0] not in WHOLE:
        raise BadInput(f"seeds must be between {WHOLE.least} and {WHOLE.most}, not {seeds[0]}")
    if seeds[-1] not in WHOLE:
        raise BadInput(
            f"{seeds.stop - seeds.start} seeds starting at {seeds[0]} would exceed the largest seed, {WHOLE.most}"
        )
    return seeds


def local_jobs(asked: int | None, dask: str | None) -> int:
    """Return how many runs share one computer's memory. The workers of a remote Dask cluster count as separate ones."""
    return (asked or cores()) if dask in (None, "local") else 1


def hired(asked: int | None, dask: str | None, runs: float) -> Workers:
    """The workers that `--jobs` and `--dask` ask for. Raises BadInput."""
    jobs = asked or int(min(cores(), runs))
    if dask is None:
        return local_workers(jobs)
    if not re.fullmatch(r"local|((tcp|tls|wss?)://)?[\w.:\[\]-]+:[0-9]{1,5}", dask):
        raise BadInput(f'--dask must be "local" or a scheduler such as tcp://host:8786, not "{brief(dask)}"')
    if asked and dask != "local":
        raise BadInput("a sweep uses all of the Dask scheduler's workers; omit --jobs")
    if find_spec("distributed") is None:
        raise BadInput(f"--dask requires Dask; {how_to_install('dask')}")
    if dask == "local" and find_spec("cryptography") is None:
        raise BadInput(f"--dask local requires the package cryptography; {how_to_install('dask')}")
    from playground.experiments.sweeps import DaskWorkers

    return DaskWorkers(dask, jobs)


def follow(sweep: Sweep, workers: Workers, progress: SweepProgress, take: Callable[[list[SeedResult]], str]) -> str:
    """Hand the results to `take` as they come, until it returns a reason to stop. Returns how the sweep has ended."""
    # Raised at any point, Ctrl-C could leave a future locked. But a run in this process has to be broken off.
    ctrl_c = interrupts_noted() if workers.capacity > 1 else nullcontext(lambda: False)
    try:
        with ctrl_c as interrupted, with_deadline(math.inf, on_tick=progress.show):  # A run here can be long.
            for results in sweep:
                reason = take(results)
                for loss in workers.losses(is_last=progress.done == progress.total):
                    progress.hide()
                    tell(f"playground: {loss}; rerunning its seeds")
                progress.show()
                if state := INTERRUPTED if interrupted() else reason:
                    return state
    except KeyboardInterrupt:
        return INTERRUPTED
    finally:
        progress.hide()
    return "complete"

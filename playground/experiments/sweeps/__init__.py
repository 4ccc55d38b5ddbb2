"""Scenarios under many seeds, on every core or on many machines, and the store that keeps their results.

Start with `sweep`, which hands out the seeds, and `batch`, which is what a worker does with them. `mix` chooses each
seed's profile of faults, and `outcomes` groups the failures by cause. `untouched` finds what a comparison can skip.

The results must not depend on how many workers there are, or on which of them gets a seed.
"""

# mypy: implicit-reexport
lazy from .batch import SeedResult, pack, run_batch, run_seed, version
lazy from .dask_workers import DaskWorkers
lazy from .history import existing, facts, flaky_text, name_of, run_lines, show_command, sweeps_text, totals_text
lazy from .outcomes import Outcomes
lazy from .progress import SweepProgress, can_preview, span
lazy from .store import BROKEN_OFF, Store, Summary, Total, open_store, usual_path
lazy from .sweep import PULSE, WORKERS_DIED, Sweep
lazy from .unmeasured import without_unused_meters
lazy from .untouched import untouched_services, without_services

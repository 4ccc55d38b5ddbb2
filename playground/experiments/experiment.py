"""Runs several variants of a scenario under the same seeds, and keeps the record of each run.

`--compare`, `--seeds`, `--each-fault`, `diff`, `blame`, the dashboard's what-if and the comparison in a walkthrough are
all experiments. They differ in their variants, and in how they present the records. `significance` decides which
differences are real.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from playground.cluster import Recording
from playground.experiments.during_faults import NO_WINDOWS, FaultWindows, Windows, common_windows, metrics_during
from playground.experiments.sweeps import SeedResult, run_seed
from playground.record import DURING, Metric, RunRecord
from playground.runner import Run
from playground.scripts.files import Expectations, Scenario
from playground.system_api import with_bug

if TYPE_CHECKING:
    from playground.experiments.sweeps import Sweep
    from playground.io import Workers

ONCE = range(1)
"""The seeds of an experiment whose variants replay a run, and so have their own seed."""


class Variant(NamedTuple):
    """One column of an experiment. Other processes must be able to unpickle it."""

    heading: str
    scenario: Scenario
    play: Callable[[int], RunRecord] | None = None
    """Makes the record for a seed, if that is not simply a run of the `scenario`. Its errors are not caught."""
    same_as: str = ""
    """The `typed` of another variant's scenario, whose runs stand for this one's."""


class Column(NamedTuple):
    """A variant's records. All columns of an experiment have the same seeds, in the same order."""

    heading: str
    runs: Sequence[RunRecord]


class Experiment:
    """The runs of each variant under each seed. Call `run`, or pass the results of a `sweep` to `keep`.

    With `covers_faults`, each record also has availability and latency during the faults. That time is the same in
    all runs of one seed. `measure` adds further metrics to a record while it still has its requests.
    """

    def __init__(
        self,
        variants: Sequence[Variant],
        seeds: range = ONCE,
        *,
        covers_faults: bool = False,
        measure: Callable[[RunRecord], Iterable[Metric]] | None = None,
    ) -> None:
        self.variants = variants
        self.seeds = seeds
        self._run_scenario = partial(_run_scenario, covers_faults=covers_faults, measure=measure)
        self.results: list[dict[int, SeedResult]] = [{} for _ in variants]
        """For each variant: its runs so far, by seed."""

    # ------------------------------------------------------------ running

    def run(self, jobs: int = 1, on_progress: Callable[[int], None] = lambda _: None) -> list[Column]:
        """Run everything on this machine, and return the `columns`. `on_progress` gets the number of finished runs."""
        tasks = [(place, seed) for seed in self.seeds for place in range(len(self.variants))]
        work = partial(_run_task, self.variants, self._run_scenario)
        results: Iterator[SeedResult] = map(work, tasks)
        if jobs > 1:
            from playground.io import spread  # A browser cannot import the modules for processes.

            results = spread(work, tasks, min(jobs, len(tasks)))
        for count, ((place, _), result) in enumerate(zip(tasks, results, strict=True), 1):
            self._store(place, result)
            on_progress(count)
        return self.columns()

    @property
    def run_count(self) -> int:
        """The number of runs that a `sweep` makes."""
        return len(self.seeds) * sum(not variant.same_as for variant in self.variants)

    def sweep(self, workers: Workers) -> Sweep:
        """Return a sweep of the variants' scenarios. It survives a worker's death, and can use other machines."""
        from playground.experiments.sweeps import Sweep

        scenarios = [variant.scenario for variant in self.variants if not variant.same_as]
        return Sweep(scenarios, self.seeds, workers, runner=self._run_scenario)

    def keep(self, result: SeedResult) -> None:
        """Take one result of the `sweep`."""
        for place, variant in enumerate(self.variants):
            typed = variant.scenario.typed
            if result.scenario == (variant.same_as or typed):
                own = result.with_record(replace(result.details.record, typed=typed))
                self._store(place, own._replace(scenario=typed))

    def _store(self, place: int, result: SeedResult) -> None:
        seed = result.seed
        self.results[place][seed] = result
        if not all(seed in own for own in self.results):
            return
        common = common_windows([own[seed].details.windows for own in self.results])
        for own in self.results:
            details = own[seed].details
            if details.windows.active and details.windows.active != common:
                own[seed] = own[seed].with_record(_during(common, details.record))

    # ------------------------------------------------------------ reading

    def finished(self) -> list[list[SeedResult]]:
        """Return the runs of each variant, with the seeds that all variants have finished."""
        seeds = [seed for seed in self.seeds if all(seed in own for own in self.results)]
        return [[own[seed] for seed in seeds] for own in self.results]

    def columns(self) -> list[Column]:
        """Return the records of the `finished` runs."""
        by_variant = zip(self.variants, self.finished(), strict=True)
        return [Column(variant.heading, [run.details.record for run in runs]) for variant, runs in by_variant]

    def all_results(self) -> Iterator[SeedResult]:
        """Yield every run so far, even if other variants have not finished its seed."""
        return (result for own in self.results for result in own.values())


def _run_task(
    variants: Sequence[Variant], run_scenario: Callable[[Scenario, int], SeedResult], task: tuple[int, int]
) -> SeedResult:
    place, seed = task
    variant = variants[place]
    if variant.play is None:
        return run_scenario(variant.scenario, seed)
    record = variant.play(seed)
    return SeedResult(variant.scenario.typed, seed, "fail" if record.exit_code else "pass").with_record(record)


def _run_scenario(
    scenario: Scenario, seed: int, *, covers_faults: bool, measure: Callable[[RunRecord], Iterable[Metric]] | None
) -> SeedResult:
    """Run one seed, and pack its record, because an experiment keeps those of all its runs."""
    result = run_seed(scenario, seed, with_record=True)
    record = result.details.record
    further = list(measure(record)) if measure else []
    windows = NO_WINDOWS
    if covers_faults and record.overview:
        windows = FaultWindows.of(record.overview)
        further += metrics_during(windows.active, record.overview)
    return result._replace(details=result.details._replace(record=record.pack(further), windows=windows))


def _during(windows: Windows, record: RunRecord) -> RunRecord:
    """Return a packed record whose metrics during the faults cover these windows instead of its own."""
    overview = record.unpack().overview
    assert record.packed is not None, "The run of a scenario is packed."
    assert overview is not None, "Only a run with an overview has windows."
    others = (metric for metric in record.metrics if DURING not in metric.labels)
    return replace(record, packed=record.packed._replace(metrics=(*others, *metrics_during(windows, overview))))


def unjudged(source: Recording | Scenario) -> tuple[Recording, RunRecord]:
    """Run once, and return the recording and the record. Nothing is expected of the run, so it always passes."""
    plant = source.plant if isinstance(source, Recording) else None
    if isinstance(source, Scenario):
        source = replace(source, expect=Expectations(source.expect.settle))
    with with_bug(plant), Run.guarded(source) as run:
        record = run.with_overview(run.play().result())
        figures = record.figures or run.figures()
    checks = tuple(replace(check, verdict="pass", found=check.found or check.verdict) for check in record.checks)
    by_design = tuple(replace(finding, is_accepted=True, tolerated=()) for finding in record.by_design)
    recording = source if isinstance(source, Recording) else run.recording
    return recording, replace(record, figures=figures, checks=checks, by_design=by_design, verdict="pass")

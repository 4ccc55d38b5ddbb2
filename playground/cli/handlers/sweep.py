"""What `playground sweep` does. However a sweep ends, the results so far are stored and reported."""

import math
import time
from collections.abc import Iterable, Sequence
from functools import partial
from typing import Any, NamedTuple

from playground.checks import Evidence, decide
from playground.cli.habits import read_seconds
from playground.cli.handlers.many_runs import INTERRUPTED, follow, hired, local_jobs, read_seeds
from playground.cli.handlers.sweep_files import Files, as_case
from playground.config import NodeOptions, imitated_products, node_options, values_by_key
from playground.experiments import can_search, refuse_empty
from playground.experiments.sweeps import (
    BROKEN_OFF,
    Outcomes,
    SeedResult,
    Store,
    Summary,
    Sweep,
    SweepProgress,
    open_store,
    show_command,
    totals_text,
    usual_path,
    without_unused_meters,
)
from playground.io import (
    BUG,
    EXIT_INTERRUPTED,
    WHOLE,
    BadInput,
    Workers,
    cores,
    say,
    showing_progress,
)
from playground.report import annotate
from playground.runner import refuse_unknown_checks
from playground.scripts.files import FAULT, Scenario, announce_cost, edited, first_design, load
from playground.usercode.testing import Experiment, Limits, prepare_scenario

USUAL_SEEDS = 100
MOST_ANNOTATIONS = 10
"""GitHub shows no more errors of one step."""


class Options(NamedTuple):
    """The options of `playground sweep` that say what to run, as they were typed."""

    seeds: str | None
    first: int | None
    profile: str | None
    jobs: int | None
    dask: str | None
    until_failure: bool
    time: str | None
    known: tuple[str, ...] = ()
    settings: tuple[str, ...] = ()
    verbose: bool = False

    @property
    def is_default(self) -> bool:
        """Whether the user has left it to the sweep which runs to make."""
        return (self.seeds, self.first, self.profile, self.dask) == (None,) * 4 and not (self.known or self.settings)

    @property
    def is_endless(self) -> bool:
        """Whether only the time or a failure ends the sweep."""
        return self.seeds is None and (self.until_failure or self.time is not None)


def sweep_as_typed(
    scenarios: Sequence[str], store: str | None, no_store: bool, force: bool, options: dict[str, Any]
) -> int:
    """`sweep_all` for the options of the command line."""
    path = None if no_store else usual_path() if store is None else store
    paths = {f"--{name}": options.pop(name) for name in ("json", "junit", "html", "shrink")}
    if path and path in paths.values():
        raise BadInput(f"{path} is the sweep database; write the report to another file")
    return sweep_all(scenarios, Options(**options), path, Files(paths, force, (*scenarios, path or "")))


@showing_progress("Sweeping")
def sweep_all(names: Sequence[str], options: Options, path: str | None, files: Files) -> int:
    """Sweep the scenarios into the store at `path`, and write the `files`. Returns the exit code."""
    seeds = read_seeds(options.seeds if options.seeds is not None else str(USUAL_SEEDS), options.first)
    seeds = range(seeds.start, int(WHOLE.most) + 1) if options.is_endless else seeds
    limit = math.inf if options.time is None else read_seconds(options.time)
    refuse_empty(options.known)
    experiments, scenarios = _prepared(names, options)
    has_fixed_end = not options.is_endless and options.time is None
    announce_cost(scenarios, seeds.stop - seeds.start if has_fixed_end else 1, local_jobs(options.jobs, options.dask))
    evidence = [experiment.plan.evidence for experiment in experiments]
    is_endless = options.is_endless
    failing = None
    if options.is_default and len(scenarios) == 1 and can_search(scenarios[0]):
        began = time.monotonic()
        failing, doubts = _searched(experiments[0], options, limit)
        evidence = [evidence[0].plus(doubts)]
        if failing is not None:
            scenarios = [failing]
            seeds = range(failing.seed, failing.seed + 1)
            is_endless = False
        limit = math.inf if failing else max(limit / 2, limit - (time.monotonic() - began))
    total = math.inf if is_endless else (seeds.stop - seeds.start) * len(scenarios)
    with open_store(path, is_optional=path == usual_path()) as store:
        trouble = None
        with hired(options.jobs, options.dask, total) as workers:
            store.begin(scenarios, str(workers))
            follower = Follower(scenarios, store, SweepProgress(total, limit), options.known)
            for outcomes, before in zip(follower.outcomes.values(), evidence, strict=False):
                outcomes.evidence = before
            sweep = Sweep(list(map(without_unused_meters, scenarios)), seeds, workers, mixes=options.profile is None)
            try:
                state = follower.follow(sweep, workers, options.until_failure)
            except BadInput as error:
                state = BROKEN_OFF
                trouble = error
            summary = store.end(state, follower.outcomes)
        if failing is None:  # The story has told that run, whose single messages no total of faults describes.
            say(totals_text(summary if options.verbose else _abridged(summary, follower.outcomes)))
        if store.path is not None:
            say(f"To see the stored results: {show_command(summary, store.path)}")
        if follower.first_failure is not None and failing is None:
            say(f"To reproduce the first failure: {follower.first_failure.repeat}")
        files.write(store, summary, scenarios)
    if trouble is not None:
        raise trouble
    return _exit_code(summary, follower.outcomes.values())


def _prepared(names: Sequence[str], options: Options) -> tuple[list[Experiment], list[Scenario]]:
    """What each name stands for, and its scenario with the settings. Raises BadInput."""
    experiments = [prepare_scenario(name, options.profile, options.settings) for name in dict.fromkeys(names)]
    for experiment in experiments:
        _reject_excerpt_without_faults(experiment.scenario, options.settings)
    for sentence in (sentence for experiment in experiments for sentence in experiment.opening):
        say(sentence)
    scenarios = [edited(experiment.scenario, options.settings) for experiment in experiments]
    for place, scenario in enumerate(scenarios):
        refuse_unknown_checks(scenario)
        if scenario.source and scenario.source.alternatives:
            say(f"Sweeping only one configuration: {scenario.title} (use --set to choose another)")
            scenarios[place] = edited(scenario, first_design(scenario.source.alternatives))
    return experiments, scenarios


def _reject_excerpt_without_faults(scenario: Scenario, settings: Sequence[str]) -> None:
    """Raise BadInput for a real cluster that gets no fault, since every seed would pass whatever its layout."""
    if scenario.is_excerpt and scenario.chaos is None and FAULT not in values_by_key(settings):
        raise BadInput(
            f'{scenario.name} describes a cluster, but has no faults; use "playground run {scenario.typed}" to check '
            f"every single failure, or add --profile or --set '{FAULT}=kill NODE'"
        )


def _searched(experiment: Experiment, options: Options, limit: float) -> tuple[Scenario | None, Evidence]:
    """Give a user's node the schedule search first, with half of a time limit at most. Raises KeyboardInterrupt.

    Returns the scenario of its failure, if there is one; the sweep then runs only that. Its doubts are the sweep's too.
    """
    # Imported lazily, because only a user's node needs them.
    from playground.usercode.testing import Examination, how_to_look, saved
    from playground.usercode.testing.report import search_text

    examination = Examination(experiment, Limits(options.jobs or cores(), search_time=limit / 2)).run()
    say(search_text(examination))
    if (failure := next(iter(examination.failures), None)) is None:
        if examination.is_interrupted:
            raise KeyboardInterrupt
        return None, Evidence(doubts=examination.decision.gaps)
    say(how_to_look(saved(failure, None, experiment.name), experiment.name))
    with node_options(NodeOptions(experiment.name)):
        return load(saved(failure, None, experiment.name, ".toml")), Evidence()


def _exit_code(summary: Summary, outcomes: Iterable[Outcomes]) -> int:
    if summary.state == INTERRUPTED:
        return EXIT_INTERRUPTED
    if any(total.errors for total in summary.totals):
        return BUG
    verdicts = [scenario.decision.verdict for scenario in outcomes]
    if any(total.never for total in summary.totals):
        verdicts.append("fail")
    return decide(verdicts if summary.totals else ["unknown"]).exit_code


def _abridged(summary: Summary, outcomes: dict[str, Outcomes]) -> Summary:
    """Return the summary with brief notes. The database keeps the full ones, for `playground history show`."""
    totals = []
    for total in summary.totals:
        notes = "\n".join(outcomes[total.scenario].lines(is_brief=True))
        totals.append(total._replace(notes=tuple(notes.splitlines())))
    return summary._replace(totals=tuple(totals))


class Follower:
    """Stores results as they come, and prints those that fail."""

    def __init__(
        self,
        scenarios: Sequence[Scenario],
        store: Store,
        progress: SweepProgress,
        known: Sequence[str] = (),
    ) -> None:
        self._scenarios = {scenario.typed: scenario for scenario in scenarios}
        self._store = store
        self._progress = progress
        self.outcomes = {scenario.typed: Outcomes(known, imitated_products(scenario.spec)) for scenario in scenarios}
        self._printed = 0
        self.first_failure: SeedResult | None = None

    def follow(self, sweep: Sweep, workers: Workers, until_failure: bool) -> str:
        """Returns how the sweep has ended."""
        return follow(sweep, workers, self._progress, partial(self._take, until_failure=until_failure))

    def _early_end(self, until_failure: bool) -> str:
        progress = self._progress
        if progress.done == progress.total:
            return ""
        if until_failure and progress.failed:
            return "stopped at a failure"
        return "stopped at its time limit" if progress.elapsed >= progress.limit else ""

    def _take(self, results: list[SeedResult], until_failure: bool) -> str:
        results = [self.outcomes[result.scenario].add(result) for result in results]
        self._store.add(results)
        self._progress.count(results)
        for result in results:
            if result.verdict != "pass":
                self._print(result)
        return self._early_end(until_failure)

    def _print(self, failure: SeedResult) -> None:
        self._progress.hide()
        name = f"{failure.scenario}, " if len(self._scenarios) > 1 else ""
        mark = "?" if failure.details.is_undecided else "✗"
        say(f"{mark} {name}seed {failure.seed}: {failure.complaint}\n  repeat: {failure.repeat}")
        self._printed += 1
        self.first_failure = self.first_failure or failure
        if self._printed <= MOST_ANNOTATIONS:
            scenario = self._scenarios[failure.scenario]
            annotate(scenario.name, scenario.where, as_case(failure), say)

"""Searches a user's code and decides: first the fast search where it fits, and then a sweep of seeds."""

from __future__ import annotations

import math
from typing import NamedTuple

from playground.checks.decision import Decision, decide
from playground.checks.evidence import Evidence
from playground.checks.holds import Verdict
from playground.io.signals import interrupts_noted
from playground.io.terminal import tell
from playground.runs.scenario import Scenario
from playground.search.own_nodes import USUAL_STEPS, Failure, Searched, can_search, search_node
from playground.search.sweeps.progress import SweepProgress, span
from playground.testing.own_code.rehearsal import Plan
from playground.testing.programs.search import SHRINK_TIME, Search

ENDLESS = 100_000
"""So many seeds stand for a sweep that only its time ends."""
ALONE = 0.2
"""The share of the fast search that goes to a single server, if the plan has one."""


class Limits(NamedTuple):
    """How much to try. Times are real seconds from the beginning of the examination."""

    jobs: int = 1
    seed: int = 1
    """Of the fast search."""
    steps: int = USUAL_STEPS
    search_time: float = math.inf
    search_cpu: float = math.inf
    """The processor time of all its processes together."""
    seeds: range = range(0)
    """Of the sweep."""
    sweep_time: float = math.inf
    """No seed is waited for after this time."""
    shrink_time: float = SHRINK_TIME
    """For each failure of the sweep."""
    known: tuple[str, ...] = ()
    keeps_going: bool = False


class Examination:
    """Call `run` once. Ctrl-C ends it with what it has."""

    def __init__(self, plan: Plan, limits: Limits) -> None:
        self.plan, self.limits = plan, limits
        self.searched: Searched | None = None
        """The result of the fast search; None if the code is not of a kind that it takes."""
        self.sweep = Search(plan.scenario, limits.known, limits.keeps_going)
        self.is_interrupted = self.fails_alone = False
        self.seconds = 0.0
        self._progress = SweepProgress(
            math.inf if len(limits.seeds) >= ENDLESS else len(limits.seeds), limits.sweep_time
        )

    def run(self) -> Examination:
        """Returns itself. Raises BadInput, and RunFailed after a crash of the playground."""
        try:
            if can_search(self.plan.scenario):
                self._search_fast()
            if self.failure is None and not self.is_interrupted:
                self._sweep()
        except KeyboardInterrupt:
            self.is_interrupted = True
        finally:
            self._progress.hide()
            self.seconds = self._progress.elapsed
        return self

    # ------------------------------------------------------------ search

    def _search_fast(self) -> None:
        if self.plan.alone is not None:
            self.searched = self._searched(self.plan.alone, (), ALONE)
            self.fails_alone = self.failure is not None
        if self.failure is None and not self.is_interrupted:
            self.searched = self._searched(self.plan.scenario, self.plan.sizes, 1)

    def _searched(self, scenario: Scenario, sizes: tuple[int, ...], share: float) -> Searched:
        limits, progress = self.limits, self._progress

        def goes_on(so_far: Searched) -> bool:
            doing = "without a failure" if so_far.failure is None else "and a failure; looking for a shorter story"
            progress.show_words(f"{so_far.steps:,} steps {doing}")
            self.is_interrupted = interrupted()
            has_time = progress.elapsed < share * limits.search_time and so_far.cpu_seconds < share * limits.search_cpu
            return has_time and not self.is_interrupted

        with interrupts_noted() as interrupted:
            return search_node(scenario, round(share * limits.steps), None, sizes, limits.seed, limits.jobs, goes_on)

    def _sweep(self) -> None:
        limits, progress, sweep = self.limits, self._progress, self.sweep

        def goes_on() -> bool:
            progress.done, progress.failed = sweep.tried, sum(group.runs for group in sweep.outcomes.groups.values())
            progress.show()
            return progress.elapsed < limits.sweep_time

        def on_failure(seed: int) -> None:
            progress.hide()
            tell(f"Seed {seed} fails after {span(progress.elapsed)}. Shrinking it...")

        sweep.run(limits.seeds, limits.jobs, limits.shrink_time, goes_on, on_failure)

    # ------------------------------------------------------------ verdict

    @property
    def failure(self) -> Failure | None:
        """That of the fast search. Those of the sweep are in `sweep.found`."""
        return self.searched.failure if self.searched else None

    @property
    def evidence(self) -> Evidence:
        searched = self.searched.evidence if self.searched else Evidence()
        return self.plan.evidence.plus(searched).plus(self.sweep.outcomes.evidence)

    @property
    def decision(self) -> Decision:
        verdicts: list[Verdict] = [*self.sweep.outcomes.verdicts]
        if self.failure is not None or self.sweep.never_true:
            verdicts.append("fail")
        if self.searched is None and not self.sweep.tried:
            verdicts.append("fail" if self.sweep.found else "unknown")
        return decide(verdicts, self.evidence)

    @property
    def exit_code(self) -> int:
        return 130 if self.is_interrupted else self.decision.exit_code

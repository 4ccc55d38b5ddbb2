"""Searches a user's code and decides: first the fast search where it fits, and then a sweep of seeds."""

from __future__ import annotations

import math
from time import monotonic
from typing import NamedTuple

from msgspec.structs import replace

from playground.checks.decision import Decision, decide
from playground.checks.evidence import Evidence, Remark
from playground.checks.holds import Verdict
from playground.io.deadline import OUT_OF_TIME, deadline
from playground.io.signals import interrupts_noted
from playground.io.terminal import tell
from playground.runs.scenario import Scenario
from playground.search.own_nodes import USUAL_STEPS, Failure, Searched, can_search, search_node
from playground.search.sweeps.progress import SweepProgress, span
from playground.testing.own_code.rehearsal import Plan
from playground.testing.programs.search import SHRINK_TIME, Search

ENDLESS = 100_000
"""So many seeds stand for a sweep that only its time ends."""
ALONE, MOST_STEPS_ALONE = 0.2, 4_000
"""The share of the fast search that goes to a single server, if the plan has one. Little can happen there."""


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
    """The sweep takes no further seed after this time."""
    shrink_time: float = SHRINK_TIME
    """For each failure of the sweep."""
    known: tuple[str, ...] = ()
    keeps_going: bool = False
    total_time: float = math.inf
    """If it is finite, runs are broken off at the end of their phase, and the work on a failure at this time."""
    more_time: str = ""
    """The advice for work that was broken off."""

    def after(self, spent: float) -> Limits:
        """What is left after so many seconds of the rehearsal. The search and the sweep both give some."""
        if self.total_time == math.inf:
            return self
        left = max(0.0, self.sweep_time - spent)
        search_time = self.search_time * left / self.sweep_time
        return self._replace(search_time=search_time, sweep_time=left, total_time=self.total_time - spent)


class Examination:
    """Call `run` once. Ctrl-C ends it with what it has."""

    def __init__(self, plan: Plan, limits: Limits) -> None:
        self.plan, self.limits = plan, limits
        self.searched: Searched | None = None
        """The result of the fast search; None if the code is not of a kind that it takes."""
        self.sweep = Search(plan.scenario, limits.known, limits.keeps_going)
        self.is_interrupted = self.fails_alone = False
        self.seconds, self._began = 0.0, monotonic()
        self._doing = ""
        """What the live line says; empty while it counts seeds."""
        self._progress = SweepProgress(
            math.inf if len(limits.seeds) >= ENDLESS else len(limits.seeds), limits.sweep_time
        )

    def run(self) -> Examination:
        """Returns itself. Raises BadInput, and RunFailed after a crash of the playground."""
        try:
            with deadline(self._end(self.limits.total_time), self._show_progress):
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

    def _end(self, seconds: float) -> float:
        """The deadline of a phase."""
        return self._began + seconds if self.limits.total_time < math.inf else math.inf

    def _show_progress(self) -> None:
        if self._doing:
            self._progress.show_words(f"{self._doing} ({span(self._progress.elapsed)})")
        else:
            self._progress.show()

    # ------------------------------------------------------------ search

    def _search_fast(self) -> None:
        if self.plan.alone is not None:
            steps = min(round(ALONE * self.limits.steps), MOST_STEPS_ALONE)
            self.searched = self._searched(self.plan.alone, (), ALONE, steps)
            self.fails_alone = self.failure is not None
        if self.failure is None and not self.is_interrupted:
            self.searched = self._searched(self.plan.scenario, self.plan.sizes, 1, self.limits.steps)

    def _searched(self, scenario: Scenario, sizes: tuple[int, ...], share: float, steps: int) -> Searched:
        """`share` is that of the search's time."""
        limits, progress, self._doing = self.limits, self._progress, "Searching"
        end = self._end(share * limits.search_time)

        def goes_on(so_far: Searched) -> bool:
            doing = "without a failure" if so_far.failure is None else "and a failure; looking for a shorter story"
            self._doing = f"{so_far.steps:,} steps {doing}"
            self._show_progress()
            self.is_interrupted = interrupted()
            has_time = progress.elapsed < share * limits.search_time and so_far.cpu_seconds < share * limits.search_cpu
            awaits_failure = end < math.inf and so_far.failure is None  # A batch that is under way may have found one.
            return (has_time or awaits_failure) and not self.is_interrupted

        with interrupts_noted() as interrupted:
            return search_node(scenario, steps, None, sizes, limits.seed, limits.jobs, goes_on, end=end)

    def _sweep(self) -> None:
        limits, progress, sweep = self.limits, self._progress, self.sweep
        self._doing, end = "", self._end(limits.sweep_time)

        def goes_on() -> bool:
            progress.done, progress.failed = sweep.tried, sum(group.runs for group in sweep.outcomes.groups.values())
            self._doing = ""
            progress.show()
            return progress.elapsed < limits.sweep_time or end < math.inf

        def on_failure(seed: int) -> None:
            progress.hide()
            tell(f"Seed {seed} fails after {span(progress.elapsed)}. Shrinking it...")
            self._doing = "Shrinking"

        sweep.run(limits.seeds, limits.jobs, limits.shrink_time, goes_on, on_failure, end)

    # ------------------------------------------------------------ verdict

    @property
    def failure(self) -> Failure | None:
        """That of the fast search. Those of the sweep are in `sweep.found`."""
        return self.searched.failure if self.searched else None

    @property
    def evidence(self) -> Evidence:
        searched = self.searched.evidence if self.searched else Evidence()
        evidence = self.plan.evidence.plus(searched).plus(self.sweep.outcomes.evidence).plus(self._lack_of_time())
        advice = self.limits.more_time
        doubts = (replace(doubt, advice=advice) if doubt.kind == OUT_OF_TIME else doubt for doubt in evidence.doubts)
        return replace(evidence, doubts=tuple(doubts))

    def _lack_of_time(self) -> Evidence:
        """A doubt if neither the fast search nor the sweep has a result, and a remark if one of them has none."""
        has_failed = self.failure is not None or self.sweep.has_failed
        has_steps = self.searched is not None and self.searched.steps > 0
        is_complete = self.sweep.tried and (has_steps or self.searched is None)
        if self.limits.total_time == math.inf or is_complete or has_failed or self.is_interrupted:
            return Evidence()
        if not has_steps and not self.sweep.tried:
            return Evidence(doubts=(Remark(OUT_OF_TIME, "no run has come to its end in time"),))
        part = "seed of the sweep" if has_steps else "batch of short random runs"
        remark = Remark(OUT_OF_TIME, f"no {part} has come to its end in time", self.limits.more_time)
        return Evidence(remarks=(remark,))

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

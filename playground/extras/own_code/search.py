"""Searches a user's code and decides: first the schedule search where it fits, and then full simulations."""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from time import monotonic

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks.decision import Decision, decide
from playground.checks.evidence import Evidence, Remark
from playground.checks.holds import Verdict
from playground.extras.hosts.program.no_crash import NO_CRASH
from playground.extras.own_code import coverage
from playground.extras.own_code.failed_run import FailedRun
from playground.extras.own_code.failure import Failure
from playground.extras.own_code.final_reads import stale_final_reads
from playground.extras.own_code.options import ENDLESS, LEAST_STEPS, Limits
from playground.extras.own_code.plan import Plan
from playground.extras.own_code.preparation import Experiment
from playground.extras.own_code.programs.setup import scenario_of
from playground.extras.own_code.retrial import Retrial
from playground.extras.own_code.severity import is_outage
from playground.extras.own_code.slowness import blaming_a_flood, where_the_time_goes
from playground.extras.own_code.sweep import Found, SeedSweep
from playground.extras.own_code.without_faults import new_failure_in, without_faults
from playground.io.deadline import OUT_OF_TIME, TimeIsUp, deadline
from playground.io.escaping import brief
from playground.io.signals import interrupts_noted
from playground.io.terminal import tell
from playground.io.wording import join_with_and
from playground.runs.scenarios.scenario import Scenario
from playground.search.causes import cause_of
from playground.search.own_nodes import Searched, can_search, search_node
from playground.search.sweeps.progress import SweepProgress, span

ALONE = 0.2
"""The share of the schedule search that goes to a single server, if the plan has one. Little can happen there."""
MOST_STEPS_ALONE = 4_000
RETRIAL = 0.7
"""The share of the time for the runs that show whether the failure of a full simulation is gone."""
THIN = "thin"
"""The kind of remark on a pass with few seeds."""
GIVEN_UP = "given-up"
"""The kind of remark on a seed whose run was broken off."""
OVERDUE = "overdue"
"""The kind of doubt about an abandoned seed that was likely to fail."""
FEW_SEEDS = 20
"""A pass on fewer seeds says how likely it is to have missed a rare bug."""
RARE = 0.1
"""A rare bug shows in this share of the runs."""
OF_OUTAGES = {"no-crash", "progress", "liveness", "ends", "eventually"}
LOOKING = "Also checking for lost or inconsistent data (press Ctrl-C to report this failure now)..."
WITHOUT_FAULTS = "Also running without faults (press Ctrl-C to report this failure now)..."
LONGEST_SUMMARY = 200
INTERRUPTED = Remark("interrupted", "the test was interrupted by Ctrl-C")
NO_RUN = Remark("no-run", "no run finished")
FORGETFUL = Remark(
    "saves-nothing",
    "the servers persist nothing, so a restart erases all their state",
    "few seeds restart a server during the faults, so a pass says little about restarts",
)


class Examination:
    """Call `run` once, perhaps after `try_first`. Ctrl-C ends it with what it has."""

    def __init__(self, experiment: Experiment, limits: Limits) -> None:
        self.is_interrupted = False
        self.seconds = 0.0
        self.retrial: Retrial | None = None
        self._remarks: tuple[Remark, ...] = ()
        self._doubts: tuple[Remark, ...] = ()
        self._passed_over: Failure | None = None
        """A failure that the dry run or the runs of the retrial have shown, and the search has not."""
        self._begin(experiment, limits)

    def _begin(self, experiment: Experiment, limits: Limits) -> None:
        self.experiment = experiment
        self._began = monotonic()
        self.limits = limits = limits.in_real_time() if experiment.is_in_real_time else limits
        self.searched: Searched | None = None
        """The result of the schedule search; None if the code is not of a kind that it takes."""
        self.sweep = SeedSweep(experiment.scenario, limits.known, limits.keeps_going, self._may_find_worse)
        self._lesser: list[Failure] = []
        self._past_crashes: Evidence | None = None
        """Of a schedule search that has ignored crashes, and found nothing else."""
        self._faultless: Failure | None = None
        """A failure without any fault, found after one that has needed some."""
        self._wider: Experiment | None = None
        """Set once a run has shown something that the dry run has missed, such as a first save."""
        self._doing = ""
        """What the live line says; empty while it counts seeds."""
        seeds = math.inf if len(limits.seeds) >= ENDLESS else len(limits.seeds)
        self._progress = SweepProgress(seeds, max(1, min(limits.usual_sweep_time, limits.sweep_time)))

    def try_first(self, retrial: Retrial) -> None:
        """Try an earlier failure. If it recurs, `run` has nothing left to do."""
        self.retrial = retrial
        self._doing = "Replaying the earlier failure"
        with self._at_work():
            retrial.run(self.experiment, self._end(RETRIAL * self.limits.sweep_time))
        self.seconds += self._progress.elapsed
        self._begin(self.experiment, self.limits.after(self._progress.elapsed))

    @contextmanager
    def _at_work(self) -> Iterator[None]:
        """A run in real time cannot be hurried, and without one there is no verdict. So it has no deadline."""
        end = math.inf if self.experiment.is_in_real_time else self._end(self.limits.total_time)
        try:
            with deadline(end, self._show_progress):
                yield
        except KeyboardInterrupt:
            self.is_interrupted = True
        finally:
            self._progress.hide()

    def run(self) -> Examination:
        """Returns itself. Raises BadInput, and RunFailed after a crash of the playground."""
        with self._at_work():
            if not self._is_over and can_search(self.experiment.scenario):
                self._search_schedules()
            if not self._is_over and self._wider is None and not self.experiment.plan.is_futile:
                self._sweep()
            if not self._is_over and self._wider is None:
                self._look_back()
            if not self._is_over and self._wider is None:
                self._qualify()
            if self.limits.looks_for_worse and not (self.is_interrupted or self.is_only_a_retrial):
                self._look_without_faults()
        self.seconds += self._progress.elapsed
        if self.retrial is not None and self.retrial.awaits_search:
            has_worked = self._has_failed or self.decision.outcome == "pass"
            seeds_tried = self.sweep.tried if has_worked else 0
            self.retrial.learn([*self.failures, *self.lesser_failures], seeds_tried)
        if self._wider is None or self._is_over:
            return self
        added = (choice for choice in self._wider.plan.choices if choice not in self.experiment.plan.choices)
        news = (f"{choice.reason}, so {choice.what}" for choice in added if not choice.narrows)
        tell(f"A later run showed that {join_with_and([*news])}. Restarting the search.")
        self._begin(self._wider._replace(opening=self.experiment.opening), self.limits.after(self._progress.elapsed))
        return self.run()

    @property
    def _is_over(self) -> bool:
        return self.is_interrupted or self._has_failed or self.is_only_a_retrial

    @property
    def is_only_a_retrial(self) -> bool:
        return self.retrial is not None and self.retrial.is_alone

    def _may_find_worse(self, evidence: Evidence) -> bool:
        return self.limits.looks_for_worse and not OF_OUTAGES.issuperset(coverage.checked(self.experiment, evidence))

    def _must_widen(self, evidence: Evidence) -> bool:
        self._wider = self._wider or self.experiment.widened(evidence)
        return self._wider is not None

    def _end(self, seconds: float) -> float:
        """The deadline of a phase."""
        return self._began + seconds if self.limits.total_time < math.inf else math.inf

    def _show_progress(self) -> None:
        limits = self.limits
        progress = self._progress
        is_overtime = progress.limit < progress.elapsed < limits.sweep_time
        if is_overtime and not self._doing and self.sweep.tried < limits.least_seeds:
            progress.total = limits.least_seeds
            progress.limit = limits.sweep_time
            progress.hide()
            work = counted(limits.least_seeds, "seed")
            most = span(limits.sweep_time - progress.elapsed)
            tell(f"Runs are slow, so the test is extended by up to {most} to complete {work}.")
        if not self._doing and progress.elapsed > limits.sweep_time and limits.overtime:
            self._doing = "Finishing a seed with outstanding work"
        if self._doing:
            self._progress.show_words(f"{self._doing} ({span(self._progress.elapsed)})")
        else:
            self._progress.show()

    # ------------------------------------------------------------ search

    def _search_schedules(self) -> None:
        experiment = self.experiment
        plan = self.experiment.plan
        if experiment.alone is not None and plan.alone is not None:
            steps = min(round(ALONE * self.limits.steps), MOST_STEPS_ALONE)
            self.searched = self._searched(experiment.alone, plan.alone, ALONE, steps)
        if not self._is_over and self._wider is None:
            self.searched = self._searched(experiment.scenario, plan, 1, self.limits.steps)
        if self.searched is not None and self.limits.looks_for_worse and not self.is_interrupted:
            self._look_for_worse(self.searched)

    def _look_for_worse(self, first: Searched) -> None:
        """After a crash or a stall, search the remaining steps with neither counting as a failure."""
        found = first.failure
        experiment = self.experiment
        steps = self.limits.steps - first.steps
        if found is None or found.result is None or not is_outage(found.result) or steps <= 0:
            return
        self._progress.hide()
        tell(f"A run failed the {found.check} check: {summary(found.sentence)}\n{LOOKING}")
        scenario = experiment.scenario
        plan = experiment.plan
        if experiment.alone is not None and plan.alone is not None:  # Servers that never talk would only disagree.
            scenario = experiment.alone
            plan = plan.alone
        later = self._searched(scenario, plan, 1, steps, is_for_worse=True)
        if later.failure is None:
            self._past_crashes = later.evidence
        else:
            self._lesser.append(Failure.of_schedule(found))
            self.searched = first._replace(failure=later.failure, steps=first.steps + later.steps)

    def _searched(
        self, scenario: Scenario, plan: Plan, share: float, steps: int, is_for_worse: bool = False
    ) -> Searched:
        """`share` is that of the search's time."""
        limits = self.limits
        progress = self._progress
        self._doing = "Searching"
        end = self._end(share * limits.search_time)

        def goes_on(so_far: Searched) -> bool:
            doing = "without a failure" if so_far.failure is None else "and a failure; looking for a shorter trace"
            self._doing = f"{so_far.steps:,} steps {doing}"
            self._show_progress()
            self.is_interrupted = interrupted()
            mostly_crashes = 2 * so_far.evidence.broken_off > so_far.evidence.runs
            if so_far.failure is None and (mostly_crashes if is_for_worse else self._must_widen(so_far.evidence)):
                return False
            has_done_enough = so_far.failure is not None or so_far.steps >= share * limits.least_steps
            if has_done_enough and progress.elapsed > share * limits.usual_search_time:
                return False
            has_time = progress.elapsed < share * limits.search_time and so_far.cpu_seconds < share * limits.search_cpu
            awaits_failure = end < math.inf and so_far.failure is None  # A batch that is under way may have found one.
            return (has_time or awaits_failure) and not self.is_interrupted

        with interrupts_noted() as interrupted:
            return search_node(
                scenario,
                steps,
                plan.search_faults,
                plan.sizes,
                limits.seed,
                limits.jobs,
                goes_on,
                checks_progress=not is_for_worse,
                end=end,
                ignores_crashes=is_for_worse,
            )

    def _sweep(self) -> None:
        limits = self.limits
        progress = self._progress
        sweep = self.sweep
        is_real_time = self.experiment.is_in_real_time
        end = self._end(limits.sweep_time)
        self._doing = "Waiting for the first real-time runs to finish" if is_real_time else ""

        def goes_on() -> bool:
            progress.done = sweep.tried
            progress.failed = sum(group.runs for group in sweep.outcomes.groups.values())
            self._doing = ""
            self._show_progress()
            has_time = progress.elapsed < limits.sweep_time or end < math.inf
            is_done = progress.elapsed > limits.usual_sweep_time and sweep.tried >= limits.least_seeds
            return not self._must_widen(sweep.outcomes.evidence) and has_time and not is_done

        def on_failure(failure: FailedRun, looks_on: bool) -> None:
            progress.hide()
            check = failure.check
            what = summary(check.findings[0].sentence if check.findings else check.detail)
            tell(f"Seed {failure.run.seed} failed the {check.name} check: {what}")
            tell(LOOKING if looks_on else "Shrinking the failure...")
            self._doing = "" if looks_on else "Shrinking"

        jobs = limits.real_time_jobs if is_real_time else limits.jobs
        sweep.run(limits.seeds, jobs, limits.shrink_time, goes_on, on_failure, end, limits.overtime)

    def _look_back(self) -> None:
        """Report a failure of the dry run or of the retrial, which the search has not met again. It is not shrunk."""
        plan = self.experiment.plan
        limits = self.limits
        runs = [*self.retrial.other_failures.values()] if self.retrial else []
        if any(doubt.kind == NO_CRASH for doubt in plan.evidence.doubts):
            runs.append((dry := scenario_of(plan.setup, with_faults=False), dry.seed))
        self._doing = "Replaying an earlier run"
        try:
            for source, seed in runs:
                if failed := new_failure_in(source, seed, self.experiment.scenario.expect, limits.known):
                    self._passed_over = Failure.of_simulation(Found(cause_of(failed.check), failed, failed))
                    return
        except TimeIsUp:
            self._doubts = (limits.lack_of_time("a run failed, but there was no time to reproduce the failure"),)

    def _look_without_faults(self) -> None:
        """Look for a failure that needs no fault, unless one is known. With no time left, the others stand alone."""
        found = self._found
        if not found or any(failure.needs_no_fault and not failure.is_undecided for failure in found):
            return
        self._faultless = next((lesser for lesser in self._lesser if lesser.needs_no_fault), None)
        if self._faultless is None and self._has_time_to_repeat(found[0]):
            if self.experiment.is_in_real_time:  # The report is a long way off.
                self._progress.hide()
                tell(f"A run failed the {found[0].check} check: {summary(found[0].sentence)}\n{WITHOUT_FAULTS}")
            self._doing = "Running without faults"
            with suppress(TimeIsUp):
                self._faultless, self._remarks = without_faults(found[0], self.experiment, self.limits)

    def _has_time_to_repeat(self, failure: Failure) -> bool:
        """A run in real time is never broken off, so it begins only if it is likely to end in time."""
        if not self.experiment.is_in_real_time or not isinstance(failure.trace, Found):
            return True
        return self._progress.elapsed + failure.trace.first.result.virtual_time / SECOND < self.limits.total_time

    def _qualify(self) -> None:
        """Make the runs that only add remarks to a verdict."""
        scenario = self.experiment.scenario
        limits = self.limits
        if limits.seeds:
            with suppress(TimeIsUp):
                self._remarks = stale_final_reads(scenario)
        if self.sweep.tried < limits.least_seeds and not self.experiment.plan.is_futile:
            self._doing = "Profiling a slow run"
            self._remarks += where_the_time_goes(scenario, limits.seeds[self.sweep.tried], limits.sweep_time)

    # ------------------------------------------------------------ verdict

    @property
    def failures(self) -> list[Failure]:
        """The failures to report in full. One without faults comes first, and only worse ones follow it."""
        first = self._faultless
        if first is None:
            return sorted(self._found, key=lambda failure: not failure.needs_no_fault)
        others = [other for other in self._found if other.cause != first.cause and not other.is_undecided]
        if not self.limits.keeps_going:
            others = [other for other in others if first.is_outage and not other.is_outage]
        return [first, *others]

    @property
    def _found(self) -> list[Failure]:
        """The first of each cause."""
        if self.retrial is not None and self.retrial.failure is not None:
            return [self.retrial.failure]
        if self._passed_over is not None:
            return [self._passed_over]
        if self.searched is not None and self.searched.failure is not None:
            return [Failure.of_schedule(self.searched.failure)]
        return [Failure.of_simulation(found) for found in self.sweep.found]

    @property
    def lesser_failures(self) -> list[Failure]:
        """The other failures, such as the crashes and stalls that the search has gone past."""
        lesser = [*self._lesser, *map(Failure.of_simulation, self.sweep.lesser)]
        if self._faultless is None:
            return lesser
        reported = [failure.cause for failure in self.failures]
        return [other for other in (*self._found, *lesser) if other.cause not in reported and not other.is_undecided]

    @property
    def _has_failed(self) -> bool:
        return bool(self._found) or self.sweep.has_failed

    @property
    def evidence(self) -> Evidence:
        evidence = Evidence(doubts=(INTERRUPTED,) if self.is_interrupted else self._doubts, remarks=self._remarks)
        searched = self.searched.evidence if self.searched else Evidence()
        unfinished = self._lack_of_time().plus(self._overdue_seed())
        for part in (self.experiment.plan.evidence, searched, self.sweep.evidence, unfinished):
            evidence = evidence.plus(part)
        evidence = blaming_a_flood(evidence)
        advised = self.limits.lack_of_time
        doubts = (advised(doubt.fact) if doubt.kind == OUT_OF_TIME else doubt for doubt in evidence.doubts)
        if NO_CRASH in (*self.sweep.outcomes.known_checks, *self.experiment.scenario.expect.may_fail):
            doubts = (doubt for doubt in doubts if doubt.kind != NO_CRASH)  # That excuses the dry run's crash too.
        is_empty = not evidence.steps and not self.sweep.tried and not self._has_failed
        remarks = (*self._given_up(), *self._thinness(evidence), *evidence.remarks)
        fallback = (NO_RUN,) if is_empty else ()
        return replace(evidence, doubts=tuple(doubts) or fallback, remarks=remarks)

    def _given_up(self) -> Iterator[Remark]:
        """The run that does not end may be the one that shows the bug. If none has ended, `_lack_of_time` says so."""
        given_up = self.sweep.given_up
        if given_up is None or given_up.overdue_seed is not None or not self.sweep.tried or self._has_failed:
            return
        fact = f"seed {given_up.seed} was aborted after {span(given_up.seconds)}, when the time limit expired"
        yield Remark(GIVEN_UP, fact, _how_to_finish(given_up.seed))
        if untried := coverage.untried_faults(self.experiment, self.limits.seeds[: self.sweep.tried]):
            yield self.limits.lack_of_time(f"the time limit expired before any seed tested {' or '.join(untried)}")

    def _overdue_seed(self) -> Evidence:
        """Forbid a pass if a seed that was likely to fail had to be abandoned."""
        given_up = self.sweep.given_up
        if given_up is None or given_up.overdue_seed is None or self._has_failed:
            return Evidence()
        fact = f"seed {given_up.overdue_seed} still had overdue work when the extended time limit expired"
        return Evidence(doubts=(Remark(OVERDUE, fact, _how_to_finish(given_up.overdue_seed)),))

    def _thinness(self, evidence: Evidence) -> Iterator[Remark]:
        """Why a lack of failures may mean little. A test in real time has its own words for that."""
        seeds = self.sweep.tried
        setup = self.experiment.plan.setup
        if not seeds or evidence.doubts or self._has_failed or self.experiment.is_in_real_time:
            return
        if seeds < FEW_SEEDS and evidence.steps < LEAST_STEPS:
            risk = (
                f"a bug that affects 1 run in {1 / RARE:.0f} would be missed with {(1 - RARE) ** seeds:.0%} probability"
            )
            yield Remark(THIN, f"coverage is low, so {risk}", "try --seeds 50")
        has_elections = setup.promises.get("consensus") or setup.promises.get("leader")
        if setup.is_cluster and has_elections and not evidence.saves:
            yield FORGETFUL

    @property
    def is_short_of_seeds(self) -> bool:
        """Whether the time has ended after few seeds, and no schedule search makes up for that."""
        has_searched = self.searched is not None and self.searched.steps >= LEAST_STEPS
        enough = self.limits.least_seeds if has_searched else FEW_SEEDS
        return self.sweep.tried < min(enough, len(self.limits.seeds))

    def _lack_of_time(self) -> Evidence:
        """A doubt if neither the schedule search nor the sweep has a result, and a remark if one of them has none."""
        has_steps = self.searched is not None and self.searched.steps > 0
        is_complete = self.sweep.tried and (has_steps or self.searched is None)
        if self.limits.total_time == math.inf or is_complete or self._is_over or self.experiment.plan.is_futile:
            return Evidence()
        if not has_steps and not self.sweep.tried:
            return Evidence(doubts=(Remark(OUT_OF_TIME, "no run finished within the time limit"),))
        part = "full simulation" if has_steps else "batch of the schedule search"
        return Evidence(remarks=(self.limits.lack_of_time(f"no {part} finished within the time limit"),))

    @property
    def checked(self) -> list[str]:
        """What a pass may claim, as the keys of `coverage`."""
        return coverage.checked(self.experiment, self.evidence, self.sweep.outcomes.known_checks)

    @property
    def data_that_held(self) -> str:
        """In words: the properties of data that have held in spite of crashes. Empty if the runs do not show that."""
        evidence = self._past_crashes or self.sweep.evidence
        if not evidence.runs or self.sweep.failed_checks - {NO_CRASH} or decide((), evidence).outcome != "pass":
            return ""
        keys = [key for key in coverage.checked(self.experiment, evidence) if key in coverage.OF_DATA]
        return f"{coverage.in_words(keys, evidence)} in {counted(evidence.runs, 'run')}" if keys else ""

    @property
    def decision(self) -> Decision:
        if (retrial := self.retrial) is not None and (retrial.is_alone or retrial.failure is not None):
            return retrial.decision
        verdicts: list[Verdict] = [*self.sweep.outcomes.verdicts]
        if self.searched is not None and self.searched.failure is not None:
            verdicts.append("fail")
        if self._passed_over is not None or (self.sweep.found and not self.sweep.tried):
            verdicts.append("fail")
        return decide(verdicts, self.evidence)

    @property
    def exit_code(self) -> int:
        return 130 if self.is_interrupted else self.decision.exit_code


def _how_to_finish(seed: int) -> str:
    return f"to finish it, use --seed {seed} --seeds 1 without a time limit"


def summary(sentence: str) -> str:
    """A failure in one line."""
    return brief(sentence.partition("\n")[0], LONGEST_SUMMARY)

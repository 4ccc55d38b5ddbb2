"""Search a user's code for failures, and decide the verdict of `playground test`.

An `Examination` runs these phases within one time budget, and skips the later searches once a failure is found:

1. The *retrial* replays the failure of an earlier test, if there is one.
2. The *schedule search* tries many orders of messages, timers and faults, if the code is of a kind that supports it.
3. The *sweep* runs one full simulation with random faults for each seed.

An *outage* (a crash or a stall) could hide lost data, so the search may continue past it to find a *worse* failure. The
outage then becomes a *lesser* failure. If a run shows behavior that the fault-free *dry run* missed, the experiment is
*widened* and the search restarts. The verdict rests on `Evidence`, in which a *doubt* prevents a pass and a *remark*
only qualifies it.

`Limits` gives each search two budgets, in real seconds. It normally stops at its *usual* time, but continues up to
`search_time` or `sweep_time` until it has done its *least* steps or seeds. `tell` prints to standard error.
"""

import math
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from time import monotonic

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.checks import NO_PROPERTY, Decision, Evidence, Remark, Verdict, decide
from playground.experiments import Searched, can_search, cause_of, search_node
from playground.experiments.sweeps import SweepProgress, span
from playground.io import EXIT_INTERRUPTED, OUT_OF_TIME, TimeIsUp, brief, interrupts_noted, tell, with_deadline
from playground.scripts.files import Scenario
from playground.text import join_with_and
from playground.usercode.hosts.program import NO_CRASH
from playground.usercode.testing import coverage
from playground.usercode.testing.failed_run import FailedRun
from playground.usercode.testing.failure import Failure
from playground.usercode.testing.final_reads import stale_final_reads
from playground.usercode.testing.options import ENDLESS, LEAST_STEPS, Limits
from playground.usercode.testing.plan import Plan
from playground.usercode.testing.preparation import Experiment
from playground.usercode.testing.programs.peers import more_to_check
from playground.usercode.testing.programs.setup import scenario_of
from playground.usercode.testing.retrial import Retrial
from playground.usercode.testing.severity import is_outage
from playground.usercode.testing.slowness import blaming_a_flood, profile_slow_run
from playground.usercode.testing.sweep import Found, SeedSweep
from playground.usercode.testing.without_faults import new_failure_in, without_faults

SINGLE_SERVER_FRACTION = 0.2
"""The fraction of the schedule search spent on a single server, if the plan includes that. Little can happen there."""
MOST_STEPS_ALONE = 4_000
"""The maximum number of steps spent on a single server."""
RETRIAL = 0.7
"""The fraction of the sweep's time that may be spent on confirming that an earlier failure is fixed."""

THIN = "thin"
"""The kind of remark on a pass with few seeds."""
GIVEN_UP = "given-up"
"""The kind of remark on a seed whose run was aborted."""
OVERDUE = "overdue"
"""The kind of doubt about an abandoned seed that was likely to fail."""

FEW_SEEDS = 20
"""A pass with fewer seeds than this reports the probability of having missed a rare bug."""
RARE = 0.1
"""The fraction of runs in which a rare bug is assumed to occur."""
OUTAGE_CHECKS = {"no-crash", "progress", "liveness", "ends", "eventually"}
"""The checks that detect only crashes and stalls."""

# Announcements of the extra work that follows a failure.
LOOKING = "Also checking for lost or inconsistent data (press Ctrl-C to report this failure now)..."
WITHOUT_FAULTS = "Also running without faults (press Ctrl-C to report this failure now)..."
LONGEST_SUMMARY = 200
"""The maximum length of a failure's one-line summary, in characters."""

# `INTERRUPTED` and `NO_RUN` are reported as doubts, and `FORGETFUL` as a remark.
INTERRUPTED = Remark("interrupted", "the test was interrupted by Ctrl-C")
NO_RUN = Remark("no-run", "no run finished")
FORGETFUL = Remark(
    "saves-nothing",
    "the servers persist nothing, so a restart erases all their state",
    "few seeds restart a server during the faults, so a pass says little about restarts",
)


class Examination:
    """One search of an experiment for failures, and its results.

    Call `run` once, optionally after `try_first`, and then read `failures`, `evidence` and `decision`. Ctrl-C stops the
    search and keeps the results so far.

    The examination is in one of three states:

    - *Searching* (`_should_continue`): the next phase runs.
    - *Widening*: `_note_wider_experiment` has set `_wider_experiment`. The remaining searches are skipped, and `run`
      starts over with that experiment.
    - *Over* (`_is_over`): a failure was found, the user pressed Ctrl-C, or only a retrial was requested. This takes
      precedence over widening.

    The attributes that `__init__` sets last for the whole test. Those that `_reset` sets belong to one attempt, and are
    replaced after the retrial and after widening. The verdict is not stored: the properties derive it from both.
    """

    def __init__(self, experiment: Experiment, limits: Limits) -> None:
        self.is_interrupted = False
        self.seconds = 0.0
        """The real time spent so far."""
        self.retrial: Retrial | None = None
        self._remarks: tuple[Remark, ...] = ()
        self._doubts: tuple[Remark, ...] = ()
        self._replayed_failure: Failure | None = None
        """A crash in the dry run, or a different failure during the retrial, that the search did not find."""
        self._reset(experiment, limits)

    def _reset(self, experiment: Experiment, limits: Limits) -> None:
        """Discard the state of any earlier search, and restart the clock."""
        if experiment.is_in_real_time:
            limits = limits.in_real_time()
        self.experiment = experiment
        self.limits = limits
        self._started_at = monotonic()

        self.searched: Searched | None = None
        """The result of the schedule search, or None if that has not run."""
        self.sweep = SeedSweep(
            experiment.scenario, known=limits.known, keeps_going=limits.keeps_going, may_find_worse=self._may_find_worse
        )
        self._lesser_failures: list[Failure] = []
        """The outages after which the schedule search found a worse failure."""
        self._evidence_ignoring_crashes: Evidence | None = None
        """The evidence of a schedule search that ignored crashes and found nothing else."""
        self._fault_free_failure: Failure | None = None
        """A failure that needs no faults, found after one that did."""
        self._wider_experiment: Experiment | None = None
        """The experiment to restart with, once a run has shown something new, such as a first write to disk."""

        self._status = ""
        """The text of the progress line. While it is empty, the line counts seeds."""
        seed_count = math.inf if len(limits.seeds) >= ENDLESS else len(limits.seeds)
        expected_seconds = max(1, min(limits.usual_sweep_time, limits.sweep_time))
        self._progress = SweepProgress(seed_count, expected_seconds)

    def try_first(self, retrial: Retrial) -> None:
        """Replay an earlier failure before the search. If it recurs, `run` does not search."""
        self.retrial = retrial
        self._status = "Replaying the earlier failure"
        with self._interruptible():
            retrial.run(self.experiment, self._deadline_after(RETRIAL * self.limits.sweep_time))
        self.seconds += self._progress.elapsed
        self._reset(self.experiment, self.limits.after(self._progress.elapsed))

    @contextmanager
    def _interruptible(self) -> Iterator[None]:
        """Run a block under the overall deadline, show progress, and record Ctrl-C instead of propagating it.

        A test in real time has no deadline, because its runs cannot be sped up and a verdict needs at least one.
        """
        end = math.inf if self.experiment.is_in_real_time else self._deadline_after(self.limits.total_time)
        try:
            with with_deadline(end, self._show_progress):
                yield
        except KeyboardInterrupt:
            self.is_interrupted = True
        finally:
            self._progress.hide()

    def run(self) -> Examination:
        """Run the search and return self. Raises BadInput, or RunFailed if the playground itself crashes."""
        with self._interruptible():
            self._run_phases()
        self.seconds += self._progress.elapsed

        # The seeds of the search count towards confirming that the earlier failure is fixed.
        if self.retrial is not None and self.retrial.awaits_search:
            is_conclusive = self._has_failed or self.checks_passed
            seeds_tried = self.sweep.tried if is_conclusive else 0
            self.retrial.learn([*self.failures, *self.lesser_failures], seeds_tried)

        if self._wider_experiment is None or self._is_over:
            return self
        self._widen(self._wider_experiment)
        return self.run()

    def _run_phases(self) -> None:
        """Run each phase that applies, until one finds a failure or calls for a wider experiment."""
        if not self._is_over and can_search(self.experiment.scenario):
            self._search_schedules()
        if self._should_continue and not self.experiment.plan.is_futile:  # In a futile plan, faults would hit nothing.
            self._sweep()
        if self._should_continue:
            self._replay_earlier_failures()
        if self._should_continue:
            self._gather_remarks()
        if self.limits.looks_for_worse and not self.is_interrupted and not self.is_only_a_retrial:
            self._look_without_faults()

    def _widen(self, wider: Experiment) -> None:
        """Report what the wider experiment adds, and switch to it with the time that remains."""
        new_choices = [choice for choice in wider.plan.choices if choice not in self.experiment.plan.choices]
        explanations = [f"{choice.reason}, so {choice.what}" for choice in new_choices if not choice.narrows]
        tell(f"A later run showed that {join_with_and(explanations)}. Restarting the search.")
        remaining_limits = self.limits.after(self._progress.elapsed)
        self._reset(wider._replace(opening=self.experiment.opening), remaining_limits)

    @property
    def _should_continue(self) -> bool:
        """Whether to search further with the current experiment."""
        return not self._is_over and self._wider_experiment is None

    @property
    def _is_over(self) -> bool:
        """Whether no further search is needed, even with a wider experiment."""
        return self.is_interrupted or self._has_failed or self.is_only_a_retrial

    @property
    def is_only_a_retrial(self) -> bool:
        """Whether the test only replays a saved failure, and does not search."""
        return self.retrial is not None and self.retrial.is_alone

    def _may_find_worse(self, evidence: Evidence) -> bool:
        """Return whether to search past an outage, which is useful only if the runs check more than outages."""
        return self.limits.looks_for_worse and not OUTAGE_CHECKS.issuperset(coverage.checked(self.experiment, evidence))

    def _note_wider_experiment(self, evidence: Evidence) -> None:
        """Set `_wider_experiment` if the evidence calls for one and none has been chosen yet."""
        self._wider_experiment = self._wider_experiment or self.experiment.widened(evidence)

    def _deadline_after(self, seconds: float) -> float:
        """Return the `time.monotonic` deadline `seconds` after the start, or infinity if the test has no time limit."""
        return self._started_at + seconds if self.limits.total_time < math.inf else math.inf

    def _show_progress(self) -> None:
        """Update the progress line. If slow runs take the sweep past its usual time, announce that once.

        Raising `progress.limit` to the full `sweep_time` is what prevents a second announcement.
        """
        limits = self.limits
        progress = self._progress
        is_past_usual_time = progress.limit < progress.elapsed < limits.sweep_time
        if is_past_usual_time and not self._status and self.sweep.tried < limits.least_seeds:
            progress.total = limits.least_seeds
            progress.limit = limits.sweep_time
            progress.hide()
            seeds = counted(limits.least_seeds, "seed")
            extension = span(limits.sweep_time - progress.elapsed)
            tell(f"Runs are slow, so the test is extended by up to {extension} to complete {seeds}.")

        if not self._status and progress.elapsed > limits.sweep_time and limits.overtime:
            self._status = "Finishing a seed with outstanding work"
        if self._status:
            progress.show_words(f"{self._status} ({span(progress.elapsed)})")
        else:
            progress.show()

    # ------------------------------------------------------------ search

    def _search_schedules(self) -> None:
        """Run the schedule search: first on a single server if the plan includes that, and then on the cluster."""
        experiment = self.experiment
        plan = experiment.plan
        if experiment.alone is not None and plan.alone is not None:
            steps = min(round(SINGLE_SERVER_FRACTION * self.limits.steps), MOST_STEPS_ALONE)
            self.searched = self._run_schedule_search(
                experiment.alone, plan.alone, steps, time_fraction=SINGLE_SERVER_FRACTION
            )
        if self._should_continue:
            self.searched = self._run_schedule_search(experiment.scenario, plan, self.limits.steps)
        if self.searched is not None and self.limits.looks_for_worse and not self.is_interrupted:
            self._look_for_worse(self.searched)

    def _look_for_worse(self, first_search: Searched) -> None:
        """If the search found an outage, spend its remaining steps with crashes and stalls ignored."""
        failure = first_search.failure
        if failure is None or failure.result is None or not is_outage(failure.result):
            return
        remaining_steps = self.limits.steps - first_search.steps
        if remaining_steps <= 0:
            return
        self._progress.hide()
        tell(f"A run failed the {failure.check} check: {summary(failure.sentence)}\n{LOOKING}")

        experiment = self.experiment
        scenario = experiment.scenario
        plan = experiment.plan
        if experiment.alone is not None and plan.alone is not None:
            # Servers that never communicate would trivially disagree, so search a single one.
            scenario = experiment.alone
            plan = plan.alone

        second_search = self._run_schedule_search(scenario, plan, remaining_steps, ignores_outages=True)
        if second_search.failure is None:
            self._evidence_ignoring_crashes = second_search.evidence
        else:
            self._lesser_failures.append(Failure.of_schedule(failure))
            total_steps = first_search.steps + second_search.steps
            self.searched = first_search._replace(failure=second_search.failure, steps=total_steps)

    def _run_schedule_search(
        self, scenario: Scenario, plan: Plan, steps: int, time_fraction: float = 1, ignores_outages: bool = False
    ) -> Searched:
        """Search for up to `steps` steps, within `time_fraction` of the schedule search's time limits."""
        limits = self.limits
        self._status = "Searching"
        end = self._deadline_after(time_fraction * limits.search_time)

        def should_continue(so_far: Searched) -> bool:
            has_failure = so_far.failure is not None
            outcome = "and a failure; looking for a shorter trace" if has_failure else "without a failure"
            self._status = f"{so_far.steps:,} steps {outcome}"
            self._show_progress()
            self.is_interrupted = was_interrupted()

            if not has_failure and ignores_outages and _are_mostly_broken_off(so_far.evidence):
                return False
            if not has_failure and not ignores_outages:
                self._note_wider_experiment(so_far.evidence)
                if self._wider_experiment is not None:
                    return False
            return self._has_search_time(so_far, time_fraction, end) and not self.is_interrupted

        # The first Ctrl-C only sets a flag, which `should_continue` reads, so that the search can return its result.
        with interrupts_noted() as was_interrupted:
            return search_node(
                scenario,
                steps,
                faults=plan.search_faults,
                sizes=plan.sizes,
                seed=limits.seed,
                jobs=limits.jobs,
                goes_on=should_continue,
                checks_progress=not ignores_outages,
                end=end,
                ignores_crashes=ignores_outages,
            )

    def _has_search_time(self, so_far: Searched, time_fraction: float, end: float) -> bool:
        """Return whether the time limits allow the schedule search to wait for another batch of steps."""
        limits = self.limits
        elapsed = self._progress.elapsed
        has_done_enough = so_far.failure is not None or so_far.steps >= time_fraction * limits.least_steps
        if has_done_enough and elapsed > time_fraction * limits.usual_search_time:
            return False
        if end < math.inf and so_far.failure is None:
            return True  # The deadline will stop the search, and a batch in progress may have found a failure.
        return elapsed < time_fraction * limits.search_time and so_far.cpu_seconds < time_fraction * limits.search_cpu

    def _sweep(self) -> None:
        """Run a full simulation for each seed within the time limits, and shrink the failures."""
        limits = self.limits
        progress = self._progress
        sweep = self.sweep
        is_real_time = self.experiment.is_in_real_time
        end = self._deadline_after(limits.sweep_time)
        self._status = "Waiting for the first real-time runs to finish" if is_real_time else ""

        def should_continue() -> bool:
            progress.done = sweep.tried
            progress.failed = sum(group.runs for group in sweep.outcomes.groups.values())
            self._status = ""
            self._show_progress()

            has_time = progress.elapsed < limits.sweep_time or end < math.inf  # The sweep enforces `end` itself.
            has_done_enough = progress.elapsed > limits.usual_sweep_time and sweep.tried >= limits.least_seeds
            self._note_wider_experiment(sweep.outcomes.evidence)
            return self._wider_experiment is None and has_time and not has_done_enough

        def on_failure(failure: FailedRun, looks_for_worse: bool) -> None:
            progress.hide()
            check = failure.check
            description = check.findings[0].sentence if check.findings else check.detail
            tell(f"Seed {failure.run.seed} failed the {check.name} check: {summary(description)}")
            tell(LOOKING if looks_for_worse else "Shrinking the failure...")
            self._status = "" if looks_for_worse else "Shrinking"

        jobs = limits.real_time_jobs if is_real_time else limits.jobs
        sweep.run(
            limits.seeds,
            jobs=jobs,
            seconds=limits.shrink_time,
            goes_on=should_continue,
            on_failure=on_failure,
            end=end,
            overtime=limits.overtime,
        )

    def _replay_earlier_failures(self) -> None:
        """Reproduce a failure from the retrial or the dry run that the search did not find. It is not shrunk."""
        plan = self.experiment.plan
        limits = self.limits
        runs = list(self.retrial.other_failures.values()) if self.retrial else []
        has_dry_run_crashed = any(doubt.kind == NO_CRASH for doubt in plan.evidence.doubts)
        if has_dry_run_crashed:
            dry_run = scenario_of(plan.setup, with_faults=False)
            runs.append((dry_run, dry_run.seed))

        self._status = "Replaying an earlier run"
        try:
            for source, seed in runs:
                if failed_run := new_failure_in(source, seed, self.experiment.scenario.expect, limits.known):
                    unshrunk = Found(cause_of(failed_run.check), first=failed_run, smallest=failed_run)
                    self._replayed_failure = Failure.of_simulation(unshrunk)
                    return
        except TimeIsUp:
            self._doubts = (limits.lack_of_time("a run failed, but there was no time to reproduce the failure"),)

    def _look_without_faults(self) -> None:
        """After a failure that needed faults, check whether the code also fails without any, if time allows."""
        failures = self._search_failures
        if not failures or any(failure.needs_no_fault and not failure.is_undecided for failure in failures):
            return
        first = failures[0]
        self._fault_free_failure = next((lesser for lesser in self._lesser_failures if lesser.needs_no_fault), None)
        if self._fault_free_failure is not None or not self._has_time_to_repeat(first):
            return

        if self.experiment.is_in_real_time:  # The extra run is slow, so show the known failure now.
            self._progress.hide()
            tell(f"A run failed the {first.check} check: {summary(first.sentence)}\n{WITHOUT_FAULTS}")
        self._status = "Running without faults"
        with suppress(TimeIsUp):
            self._fault_free_failure, self._remarks = without_faults(first, self.experiment, self.limits)

    def _has_time_to_repeat(self, failure: Failure) -> bool:
        """Return whether to start another run. One in real time is never aborted, so it must fit the time limit."""
        if not self.experiment.is_in_real_time or not isinstance(failure.trace, Found):
            return True
        run_seconds = failure.trace.first.result.virtual_time / SECOND
        return self._progress.elapsed + run_seconds < self.limits.total_time

    def _gather_remarks(self) -> None:
        """Perform the extra runs that add a doubt about stale final reads, and remarks about slow runs."""
        scenario = self.experiment.scenario
        limits = self.limits
        if limits.seeds:
            with suppress(TimeIsUp):
                self._doubts += stale_final_reads(scenario)
        if self.sweep.tried < limits.least_seeds and not self.experiment.plan.is_futile:
            self._status = "Profiling a slow run"
            first_unfinished_seed = limits.seeds[self.sweep.tried]
            self._remarks += profile_slow_run(scenario, first_unfinished_seed, limits.sweep_time)

    # ------------------------------------------------------------ verdict

    @property
    def failures(self) -> list[Failure]:
        """The failures to report in full, starting with those that need no faults.

        Unless the user chose to keep going, a failure from `_look_without_faults` is followed only by worse ones.
        """
        fault_free = self._fault_free_failure
        if fault_free is None:
            return sorted(self._search_failures, key=lambda failure: not failure.needs_no_fault)  # False sorts first.

        others = [
            other for other in self._search_failures if other.cause != fault_free.cause and not other.is_undecided
        ]
        if not self.limits.keeps_going:
            others = [other for other in others if fault_free.is_outage and not other.is_outage]
        return [fault_free, *others]

    @property
    def _search_failures(self) -> list[Failure]:
        """The first failure of each cause, from whichever phase found any."""
        if self.retrial is not None and self.retrial.failure is not None:
            return [self.retrial.failure]
        if self._replayed_failure is not None:
            return [self._replayed_failure]
        if self.searched is not None and self.searched.failure is not None:
            return [Failure.of_schedule(self.searched.failure)]
        return [Failure.of_simulation(found) for found in self.sweep.found]

    @property
    def lesser_failures(self) -> list[Failure]:
        """The failures that are not reported in full, such as the outages that the search continued past."""
        lesser = [*self._lesser_failures, *map(Failure.of_simulation, self.sweep.lesser)]
        if self._fault_free_failure is None:
            return lesser
        reported_causes = [failure.cause for failure in self.failures]
        candidates = (*self._search_failures, *lesser)
        return [other for other in candidates if other.cause not in reported_causes and not other.is_undecided]

    @property
    def _has_failed(self) -> bool:
        return bool(self._search_failures) or self.sweep.has_failed

    @property
    def evidence(self) -> Evidence:
        """What all phases together exercised, with the doubts and remarks that qualify the verdict."""
        own_doubts = (INTERRUPTED,) if self.is_interrupted else self._doubts
        evidence = Evidence(doubts=own_doubts, remarks=self._remarks)
        search_evidence = self.searched.evidence if self.searched else Evidence()
        unfinished_work = self._time_limit_evidence().plus(self._overdue_seed_evidence())
        for part in (self.experiment.plan.evidence, search_evidence, self.sweep.evidence, unfinished_work):
            evidence = evidence.plus(part)
        evidence = blaming_a_flood(evidence)

        remarks = (*self._aborted_seed_remarks(), *self._low_coverage_remarks(evidence), *evidence.remarks)
        return replace(evidence, doubts=self._doubts_to_report(evidence), remarks=remarks)

    def _doubts_to_report(self, evidence: Evidence) -> tuple[Remark, ...]:
        """Return the doubts with advice on the time limit added, and without the dry run's crash if that is allowed."""
        allows_crashes = NO_CRASH in (*self.sweep.outcomes.known_checks, *self.experiment.scenario.expect.may_fail)
        doubts = []
        for doubt in evidence.doubts:
            if doubt.kind == OUT_OF_TIME:
                doubts.append(self.limits.lack_of_time(doubt.fact))
            elif doubt.kind != NO_CRASH or not allows_crashes:
                doubts.append(doubt)

        has_any_run = evidence.steps or self.sweep.tried or self._has_failed
        if not doubts and not has_any_run:
            return (NO_RUN,)
        return tuple(doubts)

    def _aborted_seed_remarks(self) -> Iterator[Remark]:
        """Yield remarks on a seed that the time limit aborted, since that run may be the one that exposes a bug.

        If no seed finished at all, `_time_limit_evidence` reports that instead.
        """
        aborted = self.sweep.given_up
        if aborted is None or aborted.overdue_seed is not None:
            return
        if not self.sweep.tried or self._has_failed:
            return

        fact = f"seed {aborted.seed} was aborted after {span(aborted.seconds)}, when the time limit expired"
        yield Remark(GIVEN_UP, fact, _how_to_finish(aborted.seed))
        finished_seeds = self.limits.seeds[: self.sweep.tried]
        if untried := coverage.untried_faults(self.experiment, finished_seeds):
            yield self.limits.lack_of_time(f"the time limit expired before any seed tested {' or '.join(untried)}")

    def _overdue_seed_evidence(self) -> Evidence:
        """Return a doubt, which prevents a pass, if a seed that was likely to fail had to be aborted."""
        aborted = self.sweep.given_up
        if aborted is None or aborted.overdue_seed is None or self._has_failed:
            return Evidence()
        fact = f"seed {aborted.overdue_seed} still had overdue work when the extended time limit expired"
        doubt = Remark(OVERDUE, fact, _how_to_finish(aborted.overdue_seed))
        return Evidence(doubts=(doubt,))

    def _low_coverage_remarks(self, evidence: Evidence) -> Iterator[Remark]:
        """Yield the reasons why a pass may mean little. Tests in real time report these separately."""
        seed_count = self.sweep.tried
        if not seed_count or evidence.doubts or self._has_failed or self.experiment.is_in_real_time:
            return

        if seed_count < FEW_SEEDS and evidence.steps < LEAST_STEPS:
            miss_probability = (1 - RARE) ** seed_count
            risk = f"a bug that affects 1 run in {1 / RARE:.0f} would be missed with {miss_probability:.0%} probability"
            yield Remark(THIN, f"coverage is low, so {risk}", "try --seeds 50")

        setup = self.experiment.plan.setup
        has_elections = setup.promises.get("consensus") or setup.promises.get("leader")
        if setup.is_cluster and has_elections and not evidence.saves:
            yield FORGETFUL

    @property
    def is_short_of_seeds(self) -> bool:
        """Whether the sweep ended after few seeds, and the schedule search did not make up for that."""
        has_searched = self.searched is not None and self.searched.steps >= LEAST_STEPS
        enough = self.limits.least_seeds if has_searched else FEW_SEEDS
        return self.sweep.tried < min(enough, len(self.limits.seeds))

    def _time_limit_evidence(self) -> Evidence:
        """Return a doubt if the time limit expired before either search had a result, or a remark if only one did."""
        if self.limits.total_time == math.inf or self._is_over or self.experiment.plan.is_futile:
            return Evidence()
        has_steps = self.searched is not None and self.searched.steps > 0
        if self.sweep.tried and (has_steps or self.searched is None):
            return Evidence()

        if not has_steps and not self.sweep.tried:
            return Evidence(doubts=(Remark(OUT_OF_TIME, "no run finished within the time limit"),))
        missing = "full simulation" if has_steps else "batch of the schedule search"
        return Evidence(remarks=(self.limits.lack_of_time(f"no {missing} finished within the time limit"),))

    @property
    def checked(self) -> list[str]:
        """The properties that the runs checked, and that a pass may therefore claim, as keys of `coverage`."""
        return coverage.checked(self.experiment, self.evidence, self.sweep.outcomes.known_checks)

    @property
    def verified_data_properties(self) -> str:
        """A description of the data properties that held despite crashes, or "" if the runs establish none."""
        evidence = self._evidence_ignoring_crashes or self.sweep.evidence
        other_failed_checks = self.sweep.failed_checks - {NO_CRASH}
        if not evidence.runs or other_failed_checks or decide((), evidence).outcome != "pass":
            return ""
        properties = [key for key in coverage.checked(self.experiment, evidence) if key in coverage.OF_DATA]
        if not properties:
            return ""
        return f"{coverage.in_words(properties, evidence)} in {counted(evidence.runs, 'run')}"

    @property
    def decision(self) -> Decision:
        """The verdict of the test. A search that checked no property cannot pass: a deadlock is not a crash."""
        decision = self._decision_of_checks
        if decision.outcome != "pass" or self.is_only_a_retrial:
            return decision
        checked = coverage.checked(self.experiment, self.evidence)  # A check with a known failure still found no other.
        if set(checked) - {NO_CRASH} or (checked and self.limits.crashes_only):
            return decision

        experiment = self.experiment
        if experiment.is_of_programs:
            advice = f"to add a property, use {more_to_check(experiment.plan.setup)}"
        else:
            advice = "to add a property, choose a workload or define a model or an invariant"
        if checked:
            advice += '; to test only for crashes, run "playground test" with --crashes-only'
        return decide((), Evidence(doubts=(replace(NO_PROPERTY, advice=advice),)))

    @property
    def checks_passed(self) -> bool:
        """Whether the checks passed with enough evidence, even if they were too few for the test to pass."""
        return self._decision_of_checks.outcome == "pass"

    @property
    def _decision_of_checks(self) -> Decision:
        """The retrial decides if it ran alone or reproduced its failure."""
        retrial = self.retrial
        if retrial is not None and (retrial.is_alone or retrial.failure is not None):
            return retrial.decision

        verdicts: list[Verdict] = list(self.sweep.outcomes.verdicts)
        if self.searched is not None and self.searched.failure is not None:
            verdicts.append("fail")
        if self._replayed_failure is not None or (self.sweep.found and not self.sweep.tried):
            verdicts.append("fail")
        return decide(verdicts, self.evidence)

    @property
    def exit_code(self) -> int:
        """The exit code of `playground test`: that of the decision, or 130 after Ctrl-C."""
        return EXIT_INTERRUPTED if self.is_interrupted else self.decision.exit_code


def _are_mostly_broken_off(evidence: Evidence) -> bool:
    """Return whether most runs ended prematurely, as after a crash, which makes searching further pointless."""
    return 2 * evidence.broken_off > evidence.runs


def _how_to_finish(seed: int) -> str:
    """Return the advice on how to rerun an aborted seed to completion."""
    return f"to finish it, use --seed {seed} --seeds 1 without a time limit"


def summary(sentence: str) -> str:
    """Return the first line of a failure's description, truncated to `LONGEST_SUMMARY` characters."""
    return brief(sentence.partition("\n")[0], LONGEST_SUMMARY)

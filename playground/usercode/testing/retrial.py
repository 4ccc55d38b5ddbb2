"""Tries an earlier failure on the code as it is now.

One run that passes proves little, since even a new `print` shifts the timing and the random choices. So a failure
counts as gone only if the code has taken its steps, and has passed with other timings too.

The steps of a schedule search are taken once as they were, and 14 times with other timings and seeds. The faults of a
full simulation are injected once as they were, and up to 12 times otherwise; runs with random faults follow. All this
comes before the search, and may take 70% of the time limit. A run in real time cannot be repeated, so only random
faults are tried.
"""

from collections.abc import Iterator
from contextlib import suppress
from random import Random
from typing import Literal

from msgspec.structs import replace

from algorithms.machine import counted
from playground.checks import CheckResult, Decision, Evidence, Remark, decide
from playground.cluster import Recording
from playground.experiments import can_search, cause_of, failed_checks
from playground.io import BadInput, TimeIsUp, with_deadline
from playground.scripts.files import Scenario
from playground.usercode.hosts.maelstrom import Schedule, follow
from playground.usercode.testing.failed_run import FailedRun, played, without_harmless_switches
from playground.usercode.testing.failure import Failure, exception_in
from playground.usercode.testing.preparation import Experiment
from playground.usercode.testing.recipe import Recipe
from playground.usercode.testing.severity import has_crash
from playground.usercode.testing.sweep import Found, is_only_late

VARIANTS = 12
"""Runs with the saved faults under other seeds."""
SEEDS_PER_FIND = 4
"""A bug that shows in one of N seeds stays hidden in four times as many with a chance of under 2%."""

Outcome = Literal["still-fails", "gone", "unknown"]


class Retrial:
    """Call `run` once. If the failure is from a full simulation, further seeds must then confirm that it is gone.

    `is_alone` says that no search follows. A failure that `was_gone` gets a single run.
    """

    def __init__(self, recipe: Recipe, is_alone: bool = False, was_gone: bool = False) -> None:
        self.recipe = recipe
        self.is_alone = is_alone
        self.was_gone = was_gone
        self.failure: Failure | None = None
        self._obstacle = ""
        """Why the code cannot follow the steps."""
        self._is_followed = self._was_found_again = False
        self._replays = self._seeds = 0
        """The runs that have passed the check: with the saved faults, and with random ones."""
        self.other_failures: dict[str, tuple[Scenario | Recording, int | str]] = {}
        """By cause: the first run that has failed in another way, and its seed."""

    def run(self, experiment: Experiment, end: float) -> None:
        """`end` is the deadline for all but the first run."""
        recipe = self.recipe
        if lacking := next(recipe.scope.beyond(experiment.scope), ""):
            self._obstacle = f"the test no longer includes {lacking}"
            return
        if recipe.check in experiment.scenario.expect.may_fail:
            self._obstacle = f"the test now allows {recipe.check} to fail"
            return
        with suppress(TimeIsUp):
            if recipe.schedule is not None:
                self._follow(experiment, recipe.schedule)
                return
            if not experiment.is_in_real_time:
                self._replay(experiment.scenario, end)
            if self.is_alone or not (self.was_gone or experiment.is_in_real_time):
                with with_deadline(end):
                    self._try_seeds(experiment.scenario)

    def _try_seeds(self, scenario: Scenario) -> None:
        """These come before any search, which would end at the code's next bug."""
        for seed in range(self._seeds_wanted * 2):  # Some runs may show nothing.
            if self.outcome == "unknown" and not self._obstacle:
                self._seeds += self._passes(scenario, self.recipe.seed + seed, scenario)

    def _follow(self, experiment: Experiment, schedule: Schedule) -> None:
        if not can_search(experiment.scenario):
            self._obstacle = "replaying them requires a node that runs in simulated time"
            return
        # The dry run misses a late first save, after which the earlier search has added restarts.
        wider = experiment.widened(Evidence(saves=1)) if self.recipe.was_widened else None
        chosen = wider or experiment
        searched, self._obstacle = follow(chosen.scenario, chosen.plan.search_faults, schedule)
        if wider is not None and not searched.evidence.saves:
            self._obstacle = "the code saved no state, so restarts are not tested"
        elif searched.failure is not None:
            self.failure = Failure.of_schedule(searched.failure)
        self._is_followed = not self._obstacle

    def _replay(self, scenario: Scenario, end: float) -> None:
        saved, *variants = self._recordings(scenario)
        try:
            self._replays += self._passes(saved, saved.seed, scenario)
        except BadInput as error:
            self._obstacle = str(error)
            return
        with with_deadline(end):
            for variant in () if self.was_gone else variants:
                with suppress(BadInput):  # A fault may be impossible in another run.
                    self._replays += self.failure is None and self._passes(variant, variant.seed, scenario)
        if not self._replays:
            self._obstacle = f"the runs crash or do not exercise the {self.recipe.check} check"

    def _recordings(self, scenario: Scenario) -> Iterator[Recording]:
        """The saved run on today's cluster, and then variants: with other seeds, and some faster or slower."""
        recipe = self.recipe
        rng = Random(0)
        spec = scenario.drawn_for_seed(recipe.seed).spec if recipe.has_drawn_settings else scenario.spec
        for number in range(1 + VARIANTS):
            stretch = rng.uniform(0.7, 2) if number % 2 else 1
            faults = tuple(replace(fault, at=round(fault.at * stretch)) for fault in recipe.faults)
            yield Recording(spec, recipe.seed + number // 2, faults, round(recipe.until * stretch))

    def _passes(self, source: Scenario | Recording, seed: int | str, scenario: Scenario) -> bool:
        """Play one run. It does not count if a new crash, or a lack of work, may have kept it from the bug."""
        result, failed = played(source, seed, self._is_same, scenario.expect)
        if failed is not None and not is_only_late(failed):
            self._fail(failed, scenario)
            return False
        for other in failed_checks(result.checks):
            if other.verdict == "fail" and not self._is_same(other):
                self.other_failures.setdefault(cause_of(other), (source, seed))
        check = next((check for check in result.checks if check.name == self.recipe.check), None)
        if check is None or check.saw_nothing or check.holds is None:
            return False
        is_idle = any(seen.if_never and not seen.times for seen in (check.seen or Evidence()).seen)
        return not is_idle and (self.recipe.has_crash or not has_crash(result))

    def _is_same(self, check: CheckResult) -> bool:
        return check.verdict == "fail" and (check.name, exception_in(check)) == self.recipe.identity

    def _fail(self, failed: FailedRun, scenario: Scenario) -> None:
        if self.recipe.has_drawn_settings and not failed.settings:
            draw = scenario.drawn_for_seed(self.recipe.seed).swarm_draw
            failed = failed._replace(settings=draw.settings if draw else ())
        failed = without_harmless_switches(failed)
        self.failure = Failure.of_simulation(Found(cause_of(failed.check), failed, failed, self.recipe.seeds_needed))

    def learn(self, failures: list[Failure], seeds: int) -> None:
        """Take the result of the search that has followed."""
        self._seeds += seeds
        self._was_found_again = any(failure.recipe.identity == self.recipe.identity for failure in failures)

    @property
    def awaits_search(self) -> bool:
        return self.recipe.schedule is None and not (self.failure or self._obstacle or self.is_alone)

    @property
    def _seeds_wanted(self) -> int:
        return SEEDS_PER_FIND * self.recipe.seeds_needed

    @property
    def outcome(self) -> Outcome:
        if self.failure is not None or self._was_found_again:
            return "still-fails"
        return "gone" if self._is_followed or self._seeds >= self._seeds_wanted else "unknown"

    @property
    def decision(self) -> Decision:
        """On this failure alone."""
        doubts = (Remark("unfollowed", self.fact),) if self.outcome == "unknown" else ()
        return decide(["fail"] if self.outcome == "still-fails" else [], Evidence(doubts=doubts))

    @property
    def fact(self) -> str:
        subject = f"the {'saved' if self.is_alone else 'earlier'} {self.recipe.check} failure"
        runs = counted(self._replays + self._seeds, "run")
        if self.outcome == "still-fails":
            return f"{subject} {'has returned' if self.was_gone else 'still occurs'}"
        if self.outcome == "gone":
            how = (
                "the recorded steps pass, even with varied timings"
                if self._is_followed
                else f"it did not recur in {runs}"
            )
            return f"{subject} no longer occurs: {how}"
        if self._obstacle:
            return f"the steps of {subject} could not be replayed, so it may not be fixed: {self._obstacle}"
        return f"{subject} did not recur in {runs}, which is too few to confirm a fix"

"""Runs a scenario, a recording or a bare cluster, and checks the outcome.

    result = played(scenario_or_recording).result()

The `Run` of a scenario has three phases:

1. The *steps*. A `Script` executes the scenario's commands and random faults, while checkers verify the guarantees of
   each service and meters collect its *figures* (metrics).
2. The *settle phase*. All faults are healed, and the cluster must make progress again. This is the liveness check.
3. The *result*. The checkers' verdicts are compared with what the scenario expects. A scenario that demonstrates a
   weakness lists the checks that must fail, and the run fails if they pass.

A *claim* is the result of a step that can fail, such as an `expect`. An *intervention* is a command as it was executed
and recorded. A *chaos script* is a scenario in plain text, on whose cluster `spec.script_rules` is set.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import filterfalse

from msgspec.structs import replace

from algorithms.units import SECOND
from nodes.observation import Observer, Watch
from playground.checks import CheckResult, never
from playground.cluster import Digest, Intervention, Recording, Session, StepWarning, crash_handler
from playground.config import cluster_line, short_timeouts
from playground.io import BadInput
from playground.language import parse
from playground.meters import FullRecorder, OperationTotals, Statistics, leaders_of, unserved
from playground.model import Claim, Line, Spec, is_wire_line, readers_of_input
from playground.model.catalogue import HOSTS
from playground.nemesis import AT_THE_BUDGET
from playground.record import (
    LIVENESS,
    STEPS,
    DesignFinding,
    Experience,
    Overview,
    ReportBlock,
    RunRecord,
    ServiceFigures,
)
from playground.runner.accepted_losses import accepts_loss
from playground.runner.account import account_of, setup_of
from playground.runner.assumptions import assumptions
from playground.runner.background import in_background
from playground.runner.easing import ease_after_early_end, lift_capacity, lower_load
from playground.runner.expectations import (
    against_expectations,
    allowed_to_fail,
    closing_expectations,
    has_overtime,
    refuse_unknown_checks,
    with_waived_checks,
)
from playground.runner.run_facts import ProductionRun
from playground.runner.scoreboard import Tally, scoreboard
from playground.runner.settling import wait_until_settled, with_majority_check
from playground.runner.shortcuts import SteadyStateDetector
from playground.runner.weaknesses import ExposedWeaknesses, reports_loss, with_weaknesses
from playground.scripts.files import Expectations, Scenario, reject_oversized
from playground.scripts.hints import load_lines
from playground.scripts.steps import VALUE_PLACEHOLDER, Script, expectations, failed_steps
from playground.system_api import Section, WithWarnings, system_of

Source = Scenario | Recording | Spec
"""The inputs from which a run can be created. A `Spec` describes a cluster without any steps."""
MIN_SUMMARY_DURATION = 2 * SECOND
"""The minimum duration of the steps for which a report summarizes the run's requests."""


class Run(FullRecorder):
    """One execution of a scenario with one seed, together with its checkers.

    Create a run with `of` or `guarded`, drive it with `play` or `play_to`, then call `result`. Callers that show
    progress or may stop early use the generators `go_on`, `follow` and `settle`, which yield the virtual time at
    intervals. Exceptions from a machine or a checker propagate, unless a `guard` converts them to a `Crash`.

    `given` is the path of the file that steps refer to as `input`. If it is empty, the file is generated from the seed.
    `observers` receive every observation, starting with the first boot. All times are microseconds.

    A run is in its steps while `_last_step` is None. `settle` sets that to the pair (command count, time), and sets
    `_liveness` when it is done, so that `has_ended` becomes true. `result` can be called in any phase, but reports
    liveness as unknown until then. A replayed recording (`_recorded`) does not call `settle`.

    The base class owns the `session`, the `_checked` services and their meters (`services`). It also provides:

    - `_go_to`, which advances time and calls `look` at intervals, so that the checkers inspect the world;
    - `follow` and `replay`, which repeat recorded commands;
    - `until`, the time at which the steps ended (before that, the present), and `_before_settling`, the commands up to
      that time;
    - `_results`, the checkers' verdicts by service, and `_named`, which flattens them into one sequence;
    - `experiences`, a summary of what each service's clients got, and `_figures`, which computes the metrics from it.
    """

    def __init__(
        self,
        scenario: Scenario,
        seed: int | str | None = None,
        given: str = "",
        observers: tuple[Observer | Watch, ...] = (),
    ) -> None:
        refuse_unknown_checks(scenario)
        if given:
            _validate_input_file(scenario, given)

        self.seed = scenario.seed if seed is None else seed
        scenario = with_waived_checks(scenario.drawn_for_seed(self.seed))
        self.scenario = scenario
        self.given = given

        # The observers must exist before the cluster boots, which it does in the base class.
        spec = scenario.spec
        self._digest = Digest()
        self._statistics = Statistics()
        compared = spec.services if scenario.compare else ()
        self._tallies = tuple(Tally(service.name, system_of(service.kind), spec.clients) for service in compared)
        """The counters for the table that compares the services; empty unless the scenario requests that table."""
        all_observers = (*self._internal_observers(), *observers)
        checks_invariants = not scenario.is_lean
        super().__init__(spec, self.seed, given, all_observers, checks_invariants, scenario.is_measured)

        self._script = Script(self.session, scenario.lines, scenario.where, scenario.fault_schedule(self.seed))
        self._recorded: Recording | None = None
        """The recording that is replayed instead of steps, if any."""
        self._replayed_count = 0
        """The number of recorded commands that have been replayed."""
        self.has_ended_early = False
        """Whether the last wait was cut short because the run had reached a steady state."""
        self._step_warnings: tuple[StepWarning, ...] = ()
        """Warnings about the steps of a chaos script that did not have their full effect."""
        self._liveness: CheckResult | None = None
        """The verdict of the settle phase, once that is over."""

    def _internal_observers(self) -> Iterator[Observer | Watch]:
        """Yield the observers that compute the run's digest, statistics and comparison table."""
        if not self.scenario.is_lean:  # A lean run is one of many in a comparison, and needs no digest.
            yield self._digest.observe
        yield from self._statistics.watches()
        for tally in self._tallies:
            yield Watch(tally.observe, tally.service)

    @classmethod
    def of(
        cls,
        source: Source,
        seed: int | str | None = None,
        *,
        observers: Iterable[Observer | Watch] = (),
        given: str = "",
        settle: int | None = None,
        expect: Expectations | None = None,
    ) -> Run:
        """Create a run and boot its cluster, stopping at time 0.

        `seed`, `expect` and `settle` (the time allowed for the settle phase) default to the source's own values.

        For a recording, `play` replays it to its end, without a settle phase. If it was made with a planted bug, the
        caller must plant that bug. A spec has no steps, so the caller sends commands to `session`.
        """
        scenario = source if isinstance(source, Scenario) else Scenario.of_spec(_spec_of(source))
        if expect is not None:
            scenario = replace(scenario, expect=expect)
        if settle is not None:
            scenario = replace(scenario, expect=replace(scenario.expect, settle=settle))

        run = cls(scenario, _seed_of(source, seed), given, tuple(observers))
        if isinstance(source, Recording):
            run._recorded = source
        return run

    @classmethod
    @contextmanager
    def guarded(
        cls,
        source: Source,
        seed: int | str | None = None,
        *,
        observers: Iterable[Observer | Watch] = (),
        given: str = "",
        settle: int | None = None,
        expect: Expectations | None = None,
    ) -> Iterator[Run]:
        """Create a run like `of`, with a `guard` around both the boot and the `with` block."""
        with crash_handler(_spec_of(source), _seed_of(source, seed)):
            run = cls.of(source, seed, observers=observers, given=given, settle=settle, expect=expect)
        with run.guard():
            yield run

    @contextmanager
    def guard(self) -> Iterator[None]:
        """Convert any exception in the block, except `BadInput`, to a `Crash` with a recording of the run so far."""
        with crash_handler(self.scenario.spec, self.seed) as handler:
            handler.recording = self.session.recording
            yield

    @property
    def recording(self) -> Recording:
        """The run so far in replayable form: its spec, its seed and the commands that were executed."""
        return self.session.recording()

    @property
    def recording_before_settling(self) -> Recording:
        """The recording without the settle phase. It has no commands if that phase has not started."""
        command_count, until = (0, 0) if self._last_step is None else self._last_step
        recording = self.recording
        return replace(recording, interventions=recording.interventions[:command_count], until=until)

    @property
    def has_ended(self) -> bool:
        """Whether the settle phase is over."""
        return self._liveness is not None

    @property
    def script(self) -> Script:
        """The script that executes the steps and the random faults."""
        return self._script

    @property
    def digest(self) -> str:
        """A hash of everything that has happened so far; empty if the scenario `is_lean`."""
        return "" if self.scenario.is_lean else self._digest.hexdigest()

    # ------------------------------------------------------------ running

    def play(self) -> Run:
        """Run to the end, and return `self` so that calls can be chained. Raises BadInput if it cannot fit."""
        reject_oversized(self.scenario)
        _exhaust(self.go_on())
        return self

    def play_to(self, until: int) -> None:
        """Execute the steps or the recorded commands up to and including the instant `until`."""
        self._script.play_to(until, lambda at: _exhaust(self._go_to(at)))
        self.replay(self._recorded_until(until), until)

    def finish(self) -> None:
        """End the run here: heal all faults, and wait until the cluster has settled."""
        _exhaust(self.settle())

    def continue_with(self, lines: tuple[Line, ...], schedule: Iterable[Line]) -> None:
        """Replace the rest of the run with these steps and the timed faults in `schedule`. Times count from now."""
        self._script = Script(self.session, lines, self.scenario.where, schedule)
        self._recorded = None

    def go_on(self) -> Iterator[int]:
        """Run to the end like `play`, and yield the virtual time at intervals."""
        if self._recorded is not None:
            until = max(self._now, self._recorded.until)
            yield from self.follow(self._recorded_until(until), until)
            return

        while (at := self._script.next_at()) is not None:
            yield from self._wait_until(at)
            self._script.advance()
            yield self._now
        self._script.fail_unfired_triggers()

        yield from self.settle()
        self.reconsider(self.scenario.lines)

    def _wait_until(self, at: int) -> Iterator[int]:
        """Advance to the time `at`, and yield the virtual time at intervals.

        If the scenario has a `brief_fault`, its last wait ends as soon as the cluster has reached a steady state.
        """
        fault = self.scenario.brief_fault
        remaining_steps = self._script.left
        is_last_wait = len(remaining_steps) == 1 and self._script.is_alone
        if fault is None or not is_last_wait:
            yield from self._go_to(at)
            return

        meters = {name: service.meter for name, service in self.services.items()}
        detector = SteadyStateDetector(self.scenario, fault, self.session, meters)
        for now in self._go_to(at):
            yield now
            if detector.is_reached(now):
                self.has_ended_early = True
                self._script.end_wait()
                return

    def reconsider(self, lines: tuple[Line, ...]) -> None:
        """Evaluate again, after the settle phase, the expectations about figures at the end of `lines`.

        This is needed because a write may turn out to be lost only once the faults are healed.
        """
        for line in closing_expectations(lines):
            self._script.reconsider(line)

    def settle(self) -> Iterator[int]:
        """End the run like `finish`, and yield the virtual time at intervals."""
        self.hold()  # Freezes the clients' metrics, so that requests after the healing do not improve them.
        self._script.end_requested_changes()
        # Omit step warnings if there are random faults, because the warnings would blame the wrong cause.
        if self.scenario.spec.script_rules and self.scenario.chaos is None:
            self._step_warnings = tuple(self._script.step_warnings.at_last_step())

        self._heal()

        time_allowed = self.scenario.expect.settle
        may_overrun = has_overtime(self.scenario)
        liveness = yield from wait_until_settled(self.session, time_allowed, self.look, has_overtime=may_overrun)
        # If the random faults left only a majority (the core) healthy for a while, it must have served clients too.
        self._liveness = with_majority_check(liveness, self._script.schedule, self.histories)

    def _heal(self) -> None:
        """End all faults and any overload, because the liveness check is only about recovering from faults."""
        self.session.do("calm", where="the settle phase")  # The command `calm` ends all faults.
        # `ease_after_early_end` lowers the workload too.
        if self.has_ended_early:
            ease_after_early_end(self.session)
        if self.scenario.eases_at_once:
            lower_load(self.session)
        lift_capacity(self.session)

    def _recorded_until(self, until: int) -> Iterator[Intervention]:
        """Yield the recorded commands that are due by `until` and have not been replayed.

        A command counts as replayed only when the next one is requested, because a caller may stop `follow` before the
        simulation has reached that command.
        """
        commands = self._recorded.interventions if self._recorded else ()
        while self._replayed_count < len(commands) and commands[self._replayed_count].at <= until:
            yield commands[self._replayed_count]
            self._replayed_count += 1

    # ------------------------------------------------------------ the result

    def result(self, expired: Callable[[], bool] = never, interrupted: bool = False) -> RunRecord:
        """Check the run so far, and collect the data for its report.

        The linearizability search can be slow, and is abandoned once `expired` returns True. `interrupted` is copied to
        the result.
        """
        scenario = self.scenario
        world = self.session.world
        results_by_service = self._results(expired)
        experiences = self.experiences()
        figures = self._figures(experiences, results_by_service)
        raw_checks = [*self._named(results_by_service), self._liveness_check(), self._steps_check()]

        # A check that fails as the scenario expects, or due to a documented weakness, does not fail the run.
        overview = self._overview(experiences, figures) if has_overview(scenario) else None
        raw_checks, by_design = self._with_design_weaknesses(raw_checks, overview.figures if overview else {})
        checks = against_expectations(raw_checks, scenario, by_design)
        all_pass = all(check.verdict == "pass" for check in checks)

        commands = self._before_settling()
        swarm_lines = tuple(scenario.swarm_draw.lines()) if scenario.swarm_draw else ()
        has_figures = overview is not None or is_simulated(scenario.spec)
        reported_figures = figures if has_figures else {}

        return RunRecord(
            scenario=scenario.name,
            title=scenario.title,
            seed=self.seed,
            verdict="pass" if all_pass else "fail",
            digest=self.digest,
            turns=world.turns,
            messages=world.messages,
            virtual_time=world.now,
            checks=checks,
            stats=self._statistics.stats(self, OperationTotals.of(self.operations)),
            leaders=leaders_of(self.session),
            because=scenario.expect.because,
            interrupted=interrupted,
            typed=scenario.typed,
            given=self.given,
            sections=sections_of(self.session),
            shown=self._report_blocks(figures),
            files=self.session.remarks(),
            not_done=self._script.not_done(),
            warnings=(*self.session.remarks(warnings=True), *client_warnings(self.session)),
            drawn=swarm_lines,
            sometimes=self._sometimes(),
            faults=tuple(filter(is_fault, commands)),
            requests=tuple(filterfalse(is_fault, commands)),
            has_random_faults=scenario.chaos is not None,
            unserved=unserved(figures.values(), self.operations, self.until),
            overview=overview,
            by_design=by_design,
            is_idle=self._was_idle(),
            figures=reported_figures,
            shortfalls=tuple(self._caveats(figures)),
            short_timeouts=short_timeouts(scenario.spec),
            cluster_line=cluster_line(scenario.spec, scenario.cluster),
            background=in_background(scenario, commands, raw_checks),
            failed_steps=self._explain_failed_claims(by_design),
            has_ended_early=self.has_ended_early,
            expectations=expectations(self._script.claims),
        )

    def with_overview(self, result: RunRecord) -> RunRecord:
        """Return `result` with the data for a report's timeline added.

        The method `result` omits this data, because a search over many seeds does not need it.
        """
        if result.setup is None:
            result = replace(result, setup=setup_of(self.scenario, self.session.world.names))
        if result.account or not result.figures:
            return result

        overview = result.overview
        if overview is None:
            overview = self._overview(self.experiences(), result.figures)
            is_sparse = bool(overview.unloaded) or self.until < MIN_SUMMARY_DURATION
            overview = replace(overview, is_sparse=is_sparse)
        account = account_of(self.scenario, self._script, self.given_commands(), self.until)
        return replace(result, overview=overview, account=account)

    # ------------------------------------------------------------ the liveness and steps checks

    def _liveness_check(self) -> CheckResult:
        """Return the verdict of the settle phase, which is unknown if that phase has not finished."""
        if self._liveness is None:
            return CheckResult(LIVENESS, "unknown", "the run did not finish")
        return self._liveness

    def _steps_check(self) -> CheckResult:
        """Check that every step could be executed, and that every expectation was met."""
        claims = self._script.checked_claims()
        if failed := self._failed_claims():
            detail, findings = failed_steps(failed, self.scenario.where)
            return CheckResult(STEPS, "fail", detail, findings, rule=STEPS, promise="all expectations are met")
        return CheckResult(STEPS, "pass", f"{len(claims)} of {len(claims)} expectations were met")

    def _failed_claims(self) -> list[Claim]:
        return [claim for claim in self._script.checked_claims() if not claim.held]

    def _explain_failed_claims(self, by_design: tuple[DesignFinding, ...]) -> tuple[Claim, ...]:
        """Return the failed claims, annotated with the design weaknesses that explain them."""
        return tuple(with_weaknesses(claim, by_design) for claim in self._failed_claims())

    def _with_design_weaknesses(
        self, checks: list[CheckResult], figures: dict[str, ServiceFigures]
    ) -> tuple[list[CheckResult], tuple[DesignFinding, ...]]:
        """Find the documented weaknesses that explain unexpected failures or stale reads.

        Also return the checks, each starting with a violation that no weakness explains if it has one.
        """
        scenario = self.scenario
        spec = scenario.spec
        has_stale_reads = any(service.stale_reads for service in figures.values())
        if not has_stale_reads and not any(map(self._needs_explanation, checks)):
            return checks, ()
        if not spec.script_rules and not is_simulated(spec):
            return checks, ()

        commands = [parse(intervention.text) for intervention in self._before_settling()]
        weaknesses = ExposedWeaknesses(spec, commands, {service.name: service.checkers for service in self._checked})
        checks = [weaknesses.with_unexplained_first(check) for check in checks]
        failed = list(filter(self._needs_explanation, checks))
        accepts = partial(accepts_loss, scenario)
        return checks, tuple(weaknesses.findings(failed, figures, accepts, scenario.syntax))

    def _needs_explanation(self, check: CheckResult) -> bool:
        """Return whether the check has failed, and the scenario does not account for that.

        A script's report names the cause of a loss even if the script accepts it.
        """
        scenario = self.scenario
        if check.holds is not False or check.name in scenario.expect.fails:  # `holds` is None if it is undecided.
            return False
        is_loss_in_script = scenario.spec.script_rules and reports_loss(check.name, check.service, scenario.spec)
        return is_loss_in_script or check.name not in allowed_to_fail(scenario)

    # ------------------------------------------------------------ the other parts of the result

    def _overview(self, experiences: dict[str, Experience], figures: dict[str, ServiceFigures]) -> Overview:
        """Build the side-by-side summary of the services. For a script, suggest lines that give idle services load."""
        spec = self.scenario.spec
        is_script = self.scenario.is_script
        without_workload = [service for service in self._checked if spec.work(service.name) is None]
        unloaded = {service.name: service.kind.workloads.prerequisite for service in without_workload}
        overview = replace(self.overview(experiences, figures), unloaded=unloaded, is_script=is_script)
        if not is_script:
            return overview

        advice = {service: load_lines(spec, service) for service in overview.idle if service in unloaded}
        return replace(overview, load_lines=advice)

    def _report_blocks(self, figures: dict[str, ServiceFigures]) -> tuple[ReportBlock, ...]:
        """Collect the results of `show`, the walkthroughs of `follow`, and the comparison of the services."""
        # A label with a placeholder for the value is a sentence, which the report prints in its headline.
        blocks = [block for block in self._script.shown if VALUE_PLACEHOLDER not in block.label]

        if self._script.followed:
            # Imported lazily, because most scripts do not use `follow`.
            from playground.narration.follow import walks_in

            recording = self.recording_before_settling if self._last_step else self.recording
            blocks += walks_in(self.session, recording, list(self._script.followed.values()))

        if self._tallies:
            blocks.append(scoreboard(self._tallies, figures, self._now, self.session.timelines))
        return tuple(blocks)

    def _sometimes(self) -> tuple[tuple[str, bool], ...]:
        """List the situations that should occur in some runs, each with whether it occurred in this one.

        They are declared by `sometimes` steps, by the checkers and by the fault schedule.
        """
        situations = list(self._script.sometimes.items())
        for service in self._checked:
            for checker in service.checkers:
                situations += getattr(checker, "sometimes", {}).items()

        # The budget is the number of servers that may be down at once. None means that the faults could not reach it.
        used_its_budget = self._script.schedule.used_its_budget
        if used_its_budget is not None:
            situations.append((AT_THE_BUDGET, used_its_budget))
        return tuple(situations)

    def _was_idle(self) -> bool:
        """Return whether no client began a request before the settle phase."""
        for operation in self.operations:
            began_at = 0 if operation.invoked_at is None else operation.invoked_at
            if began_at < self.until:
                return False
        return True

    def _caveats(self, figures: dict[str, ServiceFigures]) -> tuple[StepWarning, ...]:
        """Collect the warnings about settings, about steps and about the model's assumptions, in that order."""
        # A warning about a setting belongs to no step, so it has neither a line nor a time.
        remarks = self.scenario.remarks
        setting_warnings = [StepWarning(line=0, at=0, kind="setting", text=remark) for remark in remarks]
        return (*setting_warnings, *self._step_warnings, *self._assumptions(figures))

    def _assumptions(self, figures: dict[str, ServiceFigures]) -> tuple[StepWarning, ...]:
        """List the modelling assumptions of the `production` cluster that are relevant to this run."""
        scenario = self.scenario
        if not scenario.spec.production:
            return ()
        production_run = ProductionRun(scenario.spec, scenario.stated, self._before_settling(), self.until)
        return assumptions(production_run, figures)


def played(scenario: Scenario | Recording, observers: Iterable[Observer | Watch] = ()) -> Run:
    """Run a scenario or a recording to its end, and return the run. Raises BadInput or Crash."""
    with Run.guarded(scenario, observers=observers) as run:
        return run.play()


def is_simulated(spec: Spec) -> bool:
    """Return whether a cluster has only simulated machines, and neither users' programs nor real clients.

    Programs and real clients have their own reports and advice, and many of their requests are missing from histories.
    """
    return not spec.gateways and not any(service.kind in HOSTS for service in spec.services)


def has_overview(scenario: Scenario) -> bool:
    """Return whether every result of the scenario includes an overview, even without `Run.with_overview`."""
    spec = scenario.spec
    if scenario.compare:
        return True
    return is_simulated(spec) and (len(spec.services) > 1 or spec.script_rules)


def is_fault(command: Intervention) -> bool:
    """Return whether a command injects a fault, as opposed to being an ordinary client request."""
    return not command.is_request or is_wire_line(command.text)


def _exhaust(instants: Iterator[int]) -> None:
    """Drive a generator of virtual times to its end."""
    for _ in instants:
        pass


def _spec_of(source: Source) -> Spec:
    return source if isinstance(source, Spec) else source.spec


def _seed_of(source: Source, seed: int | str | None) -> int | str:
    """Return `seed` if it is given, and otherwise the source's own seed, or 1 for a spec."""
    if seed is not None:
        return seed
    return 1 if isinstance(source, Spec) else source.seed


def _validate_input_file(scenario: Scenario, input_path: str) -> None:
    """Raise BadInput if no step reads an input file, or if a step rejects the file at `input_path`."""
    has_reader = False
    for line in scenario.lines:
        for reader in readers_of_input(line.step):
            has_reader = True
            if reader.check_input is not None:
                reader.check_input(input_path)
    if not has_reader:
        raise BadInput(f'{scenario.name} does not store a file; --input is for scenarios with "file put input"')


def sections_of(session: Session) -> tuple[Section, ...]:
    """Collect the sections that the systems add to the report."""
    sections = []
    for service in session.spec.services:
        inspection = session.system(service.name).inspection
        sections.append(inspection.section(session.world, service.name, session.ledgers.get(service.name)))
    return tuple(section for section in sections if section is not None)


def client_warnings(session: Session) -> Iterator[str]:
    """The errors that real clients have kept getting until now, and their timeouts that only work here."""
    for client in session.spec.gateways:
        for service in session.spec.services:
            if isinstance(gateway := session.world.machine(client, service.name), WithWarnings):
                yield from gateway.stuck_clients()
                yield from gateway.unreal_timeouts()

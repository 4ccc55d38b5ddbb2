"""`Run` plays a scenario, a recording or a bare cluster, and checks it.

    result = played(scenario_or_recording).result()

After a scenario's steps, all faults are healed and the cluster must make progress; then the checkers give their
verdicts. A scenario that demonstrates a weakness lists the checks that must fail; it fails if they pass.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from itertools import filterfalse, takewhile

from msgspec.structs import replace

from algorithms.units import SECOND
from nodes.observation import Observer, Watch
from playground.checks.invariants import INVARIANTS
from playground.checks.search import never
from playground.checks.verdict import CheckResult
from playground.figures.experience import Experience
from playground.figures.record import ServiceFigures
from playground.io.errors import BadInput, nearest
from playground.runs.advice.for_load import load_lines
from playground.runs.chaos.drawing import AT_THE_BUDGET
from playground.runs.checking.checked_service import CheckedService
from playground.runs.checking.checked_session import LOOK as LOOK
from playground.runs.checking.checked_session import CheckedSession
from playground.runs.checking.statistics import LeaderTerm, Statistics, Stats, unserved
from playground.runs.commands.assumptions import assumptions
from playground.runs.commands.circumstances import Played
from playground.runs.commands.shortfalls import Shortfall
from playground.runs.conditions.evaluation import calls_in
from playground.runs.playing.account import account_of
from playground.runs.playing.background import in_background
from playground.runs.playing.easing import ease_after_early_end
from playground.runs.playing.overview import Overview
from playground.runs.playing.real_clients import client_warnings
from playground.runs.playing.result import EXERCISED, LIVENESS, STEPS, RunResult, expected
from playground.runs.playing.scoreboard import Tally, scoreboard
from playground.runs.playing.settling import wait_until_settled, with_core
from playground.runs.playing.shortcuts import Steadiness
from playground.runs.playing.weaknesses import DesignFinding, design_findings, with_weaknesses
from playground.runs.scenarios.scenario import SETTLE, Scenario
from playground.runs.steps.claims import failed_steps
from playground.runs.steps.line import Claim, Line
from playground.runs.steps.readings import parts_of
from playground.runs.steps.script import Script
from playground.runs.steps.show import GAP, ReportBlock
from playground.session.digest import Digest
from playground.session.failure import crash_handler
from playground.session.language import parse
from playground.session.language.steps import Expect, ExpectFor, Show, readers_of_input
from playground.session.language.table import FIGURES
from playground.session.language.validity import checks_of
from playground.session.language.wire import is_wire_line
from playground.session.plugin.catalogue import HOSTS
from playground.session.plugin.registry import system_of
from playground.session.plugin.system import Section
from playground.session.recording import Intervention, Recording
from playground.session.spec import Spec
from playground.session.timings import cluster_line, short_timeouts, time_to_settle

Source = Scenario | Recording | Spec
"""What a run can be made of."""
SHORTEST_PICTURE = 2 * SECOND


class Run(CheckedSession):
    """One cluster with one seed, and its checkers.

    Make one with `of` or `guarded`, drive it with `play` or `play_to`, then call `result`. `go_on`, `follow` and
    `settle` are for callers that show progress or may stop early: they yield the virtual time at intervals. All times
    are microseconds. Whatever a machine or a checker raises passes through, unless a `guard` makes it a `Crash`.

    `given` is the path of the file that steps call `input`. If it is empty, the file is generated from the seed.
    `observers` see everything, from the first boot on.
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
            _refuse_useless_input(scenario, given)
        self.seed = scenario.seed if seed is None else seed
        self.scenario = scenario = scenario.under(self.seed)
        self.given = given
        self._digest = Digest()
        spec = scenario.spec
        self._statistics = Statistics()
        compared = spec.services if scenario.compare else ()
        self._tallies = tuple(Tally(service.name, system_of(service.kind), spec.clients) for service in compared)
        tallies = (Watch(tally.observe, tally.service) for tally in self._tallies)
        digest = () if scenario.is_lean else (self._digest.observe,)
        watching = (*digest, *self._statistics.watches(), *tallies, *observers)
        super().__init__(spec, self.seed, given, watching, checks_invariants=not scenario.is_lean)
        self._script = Script(self.session, scenario.lines, scenario.where, scenario.fault_schedule(self.seed))
        self._recorded: Recording | None = None
        """The recording that takes the place of steps."""
        self._repeated = 0
        self.has_ended_early = False
        self._shortfalls: tuple[Shortfall, ...] = ()
        self._liveness: CheckResult | None = None

    @classmethod
    def of(
        cls,
        source: Source,
        seed: int | str | None = None,
        *,
        observers: Iterable[Observer | Watch] = (),
        given: str = "",
        settle: int | None = None,
    ) -> Run:
        """A run at time 0, by default with the source's own `seed` and time to `settle`.

        The run of a recording repeats its commands and ends where it ends, without a settle phase; the caller plants
        its bug. The run of a spec has no steps: the caller gives commands to `session`.
        """
        if isinstance(source, Scenario):
            scenario = source
        else:
            scenario = Scenario.of_spec(source.spec if isinstance(source, Recording) else source)
        if settle is not None:
            scenario = replace(scenario, expect=replace(scenario.expect, settle=settle))
        running = cls(scenario, _seed_of(source, seed), given, tuple(observers))
        if isinstance(source, Recording):
            running._recorded = source
        return running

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
    ) -> Iterator[Run]:
        """Like `of`, with a `guard` around the boot and the block."""
        with crash_handler(source if isinstance(source, Spec) else source.spec, _seed_of(source, seed)):
            running = cls.of(source, seed, observers=observers, given=given, settle=settle)
        with running.guard():
            yield running

    @contextmanager
    def guard(self) -> Iterator[None]:
        """Turn every exception in the block except `BadInput` into a `Crash` that has the run up to that moment."""
        with crash_handler(self.scenario.spec, self.seed) as handler:
            handler.recording = self.session.recording
            yield

    @property
    def recording(self) -> Recording:
        """The run as spec, seed and interventions."""
        return self.session.recording()

    @property
    def recording_before_settling(self) -> Recording:
        """The recording of a run that has ended, without its settle phase."""
        (count, until) = self._last_step or (0, 0)
        whole = self.recording
        return replace(whole, interventions=whole.interventions[:count], until=until)

    story = recording_before_settling  # The released name.

    @property
    def has_ended(self) -> bool:
        """Whether the settle phase is over."""
        return self._liveness is not None

    @property
    def script(self) -> Script:
        """What carries out the steps and the random faults."""
        return self._script

    @property
    def digest(self) -> str:
        """The digest of everything that has happened so far; empty in a lean run."""
        return "" if self.scenario.is_lean else self._digest.hexdigest()

    # ------------------------------------------------------------ playing

    def play(self) -> Run:
        """Run to the end. Returns the run itself."""
        _exhaust(self.go_on())
        return self

    def play_to(self, until: int) -> None:
        """Carry out the steps or the recorded commands up to and including the instant `until`."""
        self._script.play_to(until, lambda at: _exhaust(self._go_to(at)))
        self.replay(self._recorded_until(until), until)

    def finish(self) -> None:
        """End the run here: heal all faults, and wait until the cluster has settled."""
        _exhaust(self.settle())

    def continue_with(self, lines: tuple[Line, ...], schedule: Iterable[Line]) -> None:
        """Replace what is left to play by these steps and the timed faults in `schedule`. Times count from now."""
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
        self._script.miss()
        yield from self.settle()
        self.reconsider(self.scenario.lines)

    def _wait_until(self, at: int) -> Iterator[int]:
        """Go to the next step. The wait of a `brief_fault` ends as soon as its outcome is steady."""
        fault = self.scenario.brief_fault
        if fault is None or len(self._script.left) != 1 or not self._script.is_alone:
            yield from self._go_to(at)
            return
        meters = {name: each.meter for name, each in self.measurements.items()}
        steadiness = Steadiness(self.scenario, fault, self.session, meters)
        for now in self._go_to(at):
            yield now
            if steadiness.is_reached(now):
                self.has_ended_early = True
                self._script.end_wait()
                return

    def reconsider(self, lines: tuple[Line, ...]) -> None:
        """After the settle phase, evaluate the expectations of figures with which these steps end."""
        for line in _closing_expectations(lines):
            self._script.reconsider(line)

    def settle(self) -> Iterator[int]:
        """End the run like `finish`, and yield the virtual time at intervals."""
        self._end_steps()
        if self.scenario.spec.script_rules and self.scenario.chaos is None:  # Random faults would get the blame.
            self._shortfalls = tuple(self._script.shortfalls.at_last_step())
        self.session.do("calm", "the settle phase")
        if self.has_ended_early:
            ease_after_early_end(self.session)
        allowed = self.scenario.expect.settle
        liveness = yield from wait_until_settled(self.session, allowed, self.look, _has_overtime(self.scenario))
        self._liveness = with_core(liveness, self._script.schedule, self.histories)

    def _recorded_until(self, until: int) -> Iterator[Intervention]:
        """The recorded commands that are due by `until`.

        One counts as repeated only when the next is asked for, because a caller may stop `follow` while it is still on
        its way to the command.
        """
        commands = self._recorded.interventions if self._recorded else ()
        while self._repeated < len(commands) and commands[self._repeated].at <= until:
            yield commands[self._repeated]
            self._repeated += 1

    # ------------------------------------------------------------ the result

    def result(self, expired: Callable[[], bool] = never, interrupted: bool = False) -> RunResult:
        """The verdict on the run so far; `expired` can end the search for a linearization."""
        world = self.session.world
        expect = self.scenario.expect
        results = self._results(expired)
        experiences = self.experiences()
        figures = self._figures(experiences, results)
        found = [
            *self._named(results),
            self._liveness or CheckResult(LIVENESS, "unknown", "the run did not come to its end"),
            self._steps(),
        ]
        overview = self._overview(experiences, figures) if _has_overview(self.scenario) else None
        by_design = self._by_design(found, overview.figures if overview else {})
        # A check may fail where the scenario says so, or where the design is documented to break it.
        excused = (name for finding in by_design if finding.is_accepted for name in finding.checks)
        allowed = (*allowed_to_fail(self.scenario), *excused)
        checks = tuple(expected(check, expect.fails, allowed) for check in found)
        remarks = (Shortfall(line=0, at=0, kind="setting", text=remark) for remark in self.scenario.remarks)
        shown = (block for block in self._script.shown if GAP not in block.label)
        return RunResult(
            scenario=self.scenario.name,
            title=self.scenario.title,
            seed=self.seed,
            verdict="pass" if all(check.verdict == "pass" for check in checks) else "fail",
            digest=self.digest,
            turns=world.turns,
            messages=world.messages,
            virtual_time=world.now,
            checks=checks,
            stats=self._stats(),
            leaders=self._leaders(),
            because=expect.because,
            interrupted=interrupted,
            typed=self.scenario.typed,
            given=self.given,
            sections=tuple(filter(None, map(self._section, self._services))),
            shown=(*shown, *self._walks(), *self._compared(figures)),
            files=self.session.remarks(),
            not_done=self._script.not_done(),
            warnings=(*self.session.remarks(warnings=True), *client_warnings(self.session)),
            drawn=tuple(self.scenario.swarm_draw.lines()) if self.scenario.swarm_draw else (),
            sometimes=self._sometimes(),
            faults=tuple(filter(_is_fault, self._before_settling())),
            requests=tuple(filterfalse(_is_fault, self._before_settling())),
            has_random_faults=self.scenario.chaos is not None,
            unserved=unserved(figures.values(), self.operations, self._healed_at),
            overview=overview,
            by_design=by_design,
            is_idle=all((operation.invoked_at or 0) >= self._healed_at for operation in self.operations),
            figures=figures if is_simulated(self.scenario.spec) or overview else {},
            shortfalls=(*remarks, *self._shortfalls, *self._assumptions(figures)),
            short_timeouts=short_timeouts(self.scenario.spec),
            cluster_line=cluster_line(self.scenario.spec, self.scenario.cluster),
            background=in_background(self.scenario, self._before_settling(), found),
            failed_steps=tuple(with_weaknesses(each, by_design) for each in self._failed_claims()),
        )

    def _assumptions(self, figures: dict[str, ServiceFigures]) -> tuple[Shortfall, ...]:
        scenario = self.scenario
        if not scenario.spec.production:
            return ()
        return assumptions(Played(scenario.spec, scenario.stated, self._before_settling(), self._healed_at), figures)

    def _walks(self) -> Iterable[ReportBlock]:
        if not self._script.followed:
            return ()
        from playground.runs.narration.following.in_report import walks_in  # Most scripts follow nothing.

        recording = self.recording_before_settling if self._last_step else self.recording
        return walks_in(self.session, recording, list(self._script.followed.values()))

    def with_overview(self, result: RunResult) -> RunResult:
        """The result with all that the timeline of a report needs. A search has no use for that."""
        if result.account or not result.figures:
            return result
        overview = result.overview
        if overview is None:
            overview = self._overview(self.experiences(), result.figures)
            overview = replace(overview, is_sparse=bool(overview.unloaded) or self._healed_at < SHORTEST_PICTURE)
        account = account_of(self.scenario, self._script, self.given_commands(), self._healed_at)
        return replace(result, overview=overview, account=account)

    def _by_design(self, checks: list[CheckResult], figures: dict[str, ServiceFigures]) -> tuple[DesignFinding, ...]:
        """The weaknesses that explain what has failed against the scenario's expectations."""
        scenario = self.scenario
        stated = (*scenario.expect.fails, *allowed_to_fail(scenario))
        failed = [check for check in checks if check.holds is False and check.name not in stated]
        is_harmed = any(service.lost_writes or service.stale_reads for service in figures.values())
        if not (failed or is_harmed) or not (scenario.spec.script_rules or is_simulated(scenario.spec)):
            return ()
        commands = [parse(given.text) for given in self._before_settling()]
        checkers = {service.name: service.checkers for service in self._services}
        return tuple(design_findings(scenario.spec, commands, failed, figures, checkers))

    def _overview(self, experiences: dict[str, Experience], figures: dict[str, ServiceFigures]) -> Overview:
        quiet = (service for service in self._services if self.scenario.spec.work(service.name) is None)
        unloaded = {service.name: service.kind.workloads.prerequisite for service in quiet}
        whole = Overview(self._healed_at, self.fault_spans(), experiences, figures, unloaded, self.scenario.is_script)
        advised = [name for name in whole.idle if whole.is_script and name in unloaded]
        return replace(whole, load_lines={name: load_lines(self.scenario.spec, name) for name in advised})

    def _sometimes(self) -> tuple[tuple[str, bool], ...]:
        """What the steps, the checkers and the random faults hope to see in some runs, and whether this one had it."""
        hopes = list(self._script.sometimes.items())
        for service in self._services:
            for checker in service.checkers:
                hopes += getattr(checker, "sometimes", {}).items()
        if (used := self._script.schedule.used_its_budget) is not None:
            hopes.append((AT_THE_BUDGET, used))
        return tuple(hopes)

    def _section(self, service: CheckedService) -> Section | None:
        return service.kind.inspection.section(self.session.world, service.name, self.session.ledgers.get(service.name))

    def _leaders(self) -> tuple[LeaderTerm, ...]:
        """The leaders of the first service whose servers have roles."""
        service = next((service for service in self._services if service.kind.inspection.roles), None)
        if service is None:
            return ()
        timeline = self.session.timelines[service.name]
        elected = timeline.elected if timeline.kind.lists_leaders else ()
        return tuple(LeaderTerm(leadership.since, leadership.term, leadership.node) for leadership in elected)

    def _compared(self, figures: dict[str, ServiceFigures]) -> tuple[ReportBlock, ...]:
        return (scoreboard(self._tallies, figures, self._now, self.session.timelines),) if self._tallies else ()

    def _stats(self) -> Stats:
        meters = [measurement.meter for measurement in self.measurements.values()]
        outages = (outage for meter in meters for outage in meter.outages.all(self._now))
        # One that begins with the probes of the settle phase would only measure how long the servers take to boot.
        outage = max((outage.length for outage in outages if outage.since < self._healed_at), default=0)
        wait = max(meter.longest_plain_wait(self._now) for meter in meters)
        return self._statistics.stats(self.session.world.messages, self.operations, outage, self._leaders(), wait)

    def _failed_claims(self) -> list[Claim]:
        return [claim for claim in self._script.checked_claims() if not claim.held]

    def _steps(self) -> CheckResult:
        claims = self._script.checked_claims()
        if wrong := self._failed_claims():
            detail, findings = failed_steps(wrong, self.scenario.where)
            return CheckResult(STEPS, "fail", detail, findings, rule=STEPS, promise="all expected conditions come true")
        return CheckResult(STEPS, "pass", f"{len(claims)} of {len(claims)} expectations came true")


def is_simulated(spec: Spec) -> bool:
    """Programs and real clients have their own reports and remedies, and a history lacks many of their requests."""
    return not spec.gateways and not any(service.kind in HOSTS for service in spec.services)


def _has_overview(scenario: Scenario) -> bool:
    spec = scenario.spec
    return scenario.compare or (is_simulated(spec) and (len(spec.services) > 1 or spec.script_rules))


def _closing_expectations(lines: tuple[Line, ...]) -> Iterator[Line]:
    """The expectations of figures at the end. A write may turn out to be lost only when the faults are healed."""
    for line in takewhile(
        lambda line: isinstance(line.step, Expect | ExpectFor | Show) or not line.number, reversed(lines)
    ):
        if isinstance(line.step, Expect | ExpectFor):
            for part in parts_of(line.step.condition):
                if all(call.function in FIGURES for call in calls_in(part)):
                    yield replace(line, step=Expect(part))


def _is_fault(command: Intervention) -> bool:
    return not command.is_request or is_wire_line(command.text)


def _exhaust(instants: Iterator[int]) -> None:
    for _ in instants:
        pass


def _seed_of(source: Source, seed: int | str | None) -> int | str:
    if seed is not None:
        return seed
    return 1 if isinstance(source, Spec) else source.seed


def played(scenario: Scenario | Recording, observers: Iterable[Observer | Watch] = ()) -> Run:
    """The run of a scenario or a recording, at its end. Raises BadInput and Crash."""
    with Run.guarded(scenario, observers=observers) as running:
        return running.play()


def played_by_itself(spec: Spec, seed: int | str, observers: tuple[Observer, ...] = ()) -> Run:
    """The released spelling of `Run.of(spec, seed, observers=observers)`."""
    return Run.of(spec, seed, observers=observers)


def check_names(spec: Spec) -> tuple[str, ...]:
    """The names of the checks of a run, in the order of the report."""
    return (*checks_of(spec), LIVENESS, STEPS)


def allowed_to_fail(scenario: Scenario) -> tuple[str, ...]:
    """The scenario's `may_fail`, and what follows from it.

    Where a guarantee is shown to fail, so may the steps of its proof. Under unfair faults, so may liveness.
    """
    expect = scenario.expect
    chaos = scenario.chaos
    invariants = [check for check in checks_of(scenario.spec) if check.endswith(INVARIANTS) and expect.fails]
    return (*expect.may_fail, *invariants, *([LIVENESS] if chaos and chaos.unfair else []))


def _has_overtime(scenario: Scenario) -> bool:
    """A scenario keeps its deadline if it demands a quicker recovery than usual, or reckons with none."""
    expect = scenario.expect
    is_demand = expect.settle < time_to_settle(scenario.spec, SETTLE)
    return not is_demand and LIVENESS not in (*expect.fails, *allowed_to_fail(scenario))


def refuse_unknown_checks(scenario: Scenario) -> None:
    """Raise BadInput if `fails`, `may_fail` or `shows` contains an unknown check."""
    known = check_names(scenario.spec)
    allowed = (name for name in scenario.expect.may_fail if name != EXERCISED)
    shown = () if scenario.is_edited else scenario.expect.shows  # A setting may have taken their service away.
    for name in (*scenario.expect.fails, *allowed, *shown):
        if name not in known:
            hint = nearest(name, known) or f"; there are {', '.join(known)}"
            raise BadInput(f'{scenario.where}: there is no check "{name}"{hint}')


def _refuse_useless_input(scenario: Scenario, given: str) -> None:
    """Raise BadInput if the scenario uses no input file, or if this file cannot be used."""
    readers = [reader for line in scenario.lines for reader in readers_of_input(line.step)]
    if not readers:
        raise BadInput(f'{scenario.name} puts no file anywhere; --input is for scenarios with "file put input"')
    for reader in readers:
        if reader.check_input is not None:
            reader.check_input(given)

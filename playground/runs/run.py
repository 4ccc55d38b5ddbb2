"""Runs a scenario and judges it.

After the steps, all faults are healed and the cluster must make progress; then the judges decide. A scenario that
demonstrates a weakness lists the checks that must fail; it fails if they pass.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

import msgspec

from algorithms.machine import Record
from algorithms.units import SECOND
from nodes.observation import Observer, Watch
from playground.checks.histories.history import HistoryRecorder, NotDone, Operation
from playground.checks.invariants import INVARIANTS
from playground.checks.search import never
from playground.checks.verdict import CheckResult, Finding
from playground.io.errors import BadInput, nearest
from playground.io.escaping import as_argument
from playground.runs.chaos.profiles import AT_THE_BUDGET, CORE_TIMEOUTS
from playground.runs.scenario import Expectations, Scenario
from playground.runs.scoreboard import Tally, scoreboard
from playground.runs.script import Line, Script, failed_steps
from playground.runs.shown import ReportBlock
from playground.runs.statistics import LeaderTerm, Statistics, Stats, longest_outage
from playground.runs.status.outages import patience_on
from playground.session.digest import Digest
from playground.session.language import write_duration
from playground.session.language.steps import readers_of_input
from playground.session.language.validity import checks_of
from playground.session.plugin.registry import system_of
from playground.session.plugin.system import Checker, Section, System
from playground.session.recording import Intervention, Recording
from playground.session.session import Session
from playground.session.spec import Spec

LOOK = 100_000
"""Virtual time between two inspections of the world by the judges, microseconds."""
GRID = 5_000
"""Virtual time between two checks whether the cluster has settled, microseconds."""

LIVENESS = "liveness"
STEPS = "steps"
FAILS = "fails, as it"
"""The first words of the detail of a check that fails as expected. Code asks `is_expected_failure` instead."""


class RunResult(Record, frozen=True):
    """The result of a run. `verdict` is `pass` or `fail`; times are microseconds of virtual time."""

    scenario: str
    title: str
    seed: int | str
    verdict: str
    digest: str
    turns: int
    messages: int
    virtual_time: int
    checks: tuple[CheckResult, ...]
    stats: Stats
    leaders: tuple[LeaderTerm, ...]
    because: str = ""
    interrupted: bool = False
    typed: str = ""
    """The argument with which `playground run` finds the scenario."""
    given: str = ""
    """The path of the run's input file."""
    sections: tuple[Section, ...] = ()
    """Parts of the report that concern single services."""
    shown: tuple[ReportBlock, ...] = ()
    """The tables and answers that `show` steps requested."""
    files: tuple[str, ...] = ()
    """For each file that was read, whether it came back unchanged."""
    not_done: tuple[NotDone, ...] = ()
    """The scenario's own commands that were refused or have an unknown outcome."""
    warnings: tuple[str, ...] = ()
    """Risks that commands have taken, such as what a forced recovery may have lost."""
    drawn: tuple[str, ...] = ()
    """What the seed has drawn, unless the storm is `uniform`."""
    sometimes: tuple[tuple[str, bool], ...] = ()
    """Each `sometimes` step, and whether its condition has held."""

    @property
    def held(self) -> bool | None:
        """Whether every checked property held, whatever was expected; None if none failed and one is undecided."""
        found = [check.held for check in self.checks]
        return False if False in found else None if None in found else True

    @property
    def is_undecided(self) -> bool:
        """Whether the run has not passed although no check has failed."""
        return self.verdict != "pass" and all(each.verdict != "fail" for each in self.checks)

    @property
    def repeat(self) -> str:
        """The command that repeats the run."""
        given = f" --input {as_argument(self.given)}" if self.given else ""
        return f"playground run {self.typed} --seed {self.seed}{given}"


class Judged:
    """A service in a run, with its history and its judges."""

    def __init__(self, name: str, kind: System, history: HistoryRecorder) -> None:
        self.name, self.kind, self.history = name, kind, history
        self.judges: tuple[Checker, ...] = ()


class Run:
    """One scenario with one seed. Iterate over `go_on()` to the end, then call `result()`.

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
        self._services = [_judged(spec, each.name, system_of(each.kind)) for each in spec.services]
        leading = next((each for each in self._services if each.kind.roles), None)
        self._statistics = Statistics(leading.name, leading.kind.of_leaders) if leading else Statistics()
        clients = frozenset(spec.clients)
        histories = (Watch(each.history.observe, each.name, clients) for each in self._services)
        named = self._services if scenario.compare else []
        self._tallies = tuple(Tally(each.name, each.kind, spec.clients) for each in named)
        tallies = (Watch(each.observe, each.service) for each in self._tallies)
        watching: tuple[Observer | Watch, ...] = (
            self._digest.observe,
            *histories,
            *self._statistics.watches(),
            *tallies,
            *observers,
        )
        self.session = Session(spec, self.seed, watching, given)
        self._appoint_judges()
        self._script = Script(self.session, scenario.lines, scenario.where, scenario.storm(self.seed))
        self._liveness: CheckResult | None = None
        self._looked_at = 0
        self._last_step = (0, 0)
        """The number of interventions and the time when the settle phase began."""

    def _appoint_judges(self) -> None:
        """Attach the judges. They observe everything after the boot."""
        world, spec = self.session.world, self.scenario.spec
        for service, each in zip(spec.services, self._services, strict=True):
            each.judges = each.kind.judges(world, service, spec.clients, each.history)
            for judge in each.judges:
                if judge.observe is not None:
                    world.add_observer(Watch(judge.observe, service.name))

    @property
    def operations(self) -> tuple[Operation, ...]:
        """The operations of all clients so far, service by service."""
        return tuple(operation for each in self._services for operation in each.history.operations)

    @property
    def histories(self) -> dict[str, tuple[Operation, ...]]:
        """The operations of all clients so far, by service."""
        return {each.name: each.history.operations for each in self._services}

    @property
    def recording(self) -> Recording:
        """The run as spec, seed and interventions."""
        return self.session.recording()

    @property
    def story(self) -> Recording:
        """The recording of a run that has ended, without its settle phase."""
        (count, until), whole = self._last_step, self.recording
        return msgspec.structs.replace(whole, interventions=whole.interventions[:count], until=until)

    @property
    def digest(self) -> str:
        """The digest of everything that has happened so far."""
        return self._digest.hexdigest()

    def go_on(self) -> Iterator[int]:
        """Run to the end. Yields the virtual time at intervals, microseconds."""
        while (at := self._script.next_at()) is not None:
            yield from self._go_to(at)
            self._script.advance()
            yield self._now
        self._script.miss()
        yield from self.settle()

    def play_to(self, until: int) -> None:
        """Carry out the steps up to the instant `until`, for a caller that decides how fast time passes."""
        self._script.play_to(until, lambda at: deque(self._go_to(at), maxlen=0))
        deque(self._go_to(until), maxlen=0)

    def settle(self) -> Iterator[int]:
        """End all faults and wait for progress. Yields like `go_on`."""
        self._last_step = len(self.session.interventions), self._now
        self.session.do("calm", "the settle phase")
        yield from self._settle()

    def follow(self, interventions: Sequence[Intervention], until: int) -> Iterator[int]:
        """Instead of any steps, repeat these commands and run to the instant `until`. Yields like `go_on`."""
        for each in interventions:
            yield from self._go_to(each.at)
            self.session.repeat(each, "the recording")
        yield from self._go_to(until)

    def continue_with(self, lines: tuple[Line, ...], storm: Iterable[Line]) -> None:
        """Replace the steps and the storm that `go_on` will play. Their times count from now."""
        self._script = Script(self.session, lines, self.scenario.where, storm)

    def _go_to(self, at: int) -> Iterator[int]:
        while self._now + LOOK < at:
            self.session.run_until(self._now + LOOK)
            self.look()
            yield self._now
        self.session.run_until(at)
        if self._now >= self._looked_at + LOOK:
            self.look()

    @property
    def _now(self) -> int:
        return self.session.world.now

    # ------------------------------------------------------------ liveness

    def _settle(self) -> Iterator[int]:
        """Wait until every service has made progress and settled, up to the time limit."""
        repair = max(each.kind.repair_time(self.session.world, each.name) for each in self._services)
        began, limit = self._now, self._now + self.scenario.expect.settle + repair
        waiting = {each.name: each.kind.settling(self.session, each.name) for each in self._services}
        found: dict[str, str] = {}
        while self._now < limit:
            for name in [each for each in waiting if each not in found]:
                if detail := waiting[name].look():
                    found[name] = f"{detail} {write_duration(self._now - began)} after everything healed"
            if len(found) == len(waiting):
                self._liveness = self._with_core(self._joined(found))
                return
            self.session.run_until(min(self._now + GRID, limit))
            self.look()
            yield self._now
        within = write_duration(limit - began)
        late = {name: waiting[name].why_not() for name in waiting if name not in found}
        sentence = f"{within} after everything healed {self._joined(late)}"
        self._liveness = CheckResult(LIVENESS, "fail", sentence, (Finding(sentence, self._now),), rule=LIVENESS)
        excuses = [each.kind.excuse(self.session.world, each.name) for each in self._services if each.name in late]
        if excuses and all(excuses):
            self._liveness = CheckResult(LIVENESS, "unknown", f"{excuses[0]}; {sentence}", rule=LIVENESS)

    def _with_core(self, healed: str) -> CheckResult:
        """The cluster has recovered. If the storm left only a core healthy for a while, that had to work as well."""
        storm = self._script.storm
        if not storm.core:
            return CheckResult(LIVENESS, "pass", healed)
        until = storm.core_time.stop
        core = f"while only {' '.join(storm.core)} were healthy, for {CORE_TIMEOUTS} election timeouts"
        for service, operations in self.histories.items():
            done = (each for each in operations if each.outcome == "ok" and (each.ended_at or 0) <= until)
            if not any((each.invoked_at or 0) in storm.core_time for each in done):
                sentence = f"{service} served no client {core}"
                return CheckResult(LIVENESS, "fail", sentence, (Finding(sentence, until, storm.core),), rule=LIVENESS)
        return CheckResult(LIVENESS, "pass", f"{healed}; clients were also served {core}")

    def _joined(self, sentences: dict[str, str]) -> str:
        """Join the sentences, with the name of each service if there are several."""
        if len(self._services) == 1:
            return next(iter(sentences.values()))
        return "; ".join(f"{name}: {sentence}" for name, sentence in sentences.items())

    def look(self) -> None:
        """Let the judges inspect the world. Whoever drives the session itself calls this every `LOOK`."""
        self._looked_at = self._now
        for service in self._services:
            for judge in service.judges:
                judge.look(self.session.world)

    # ------------------------------------------------------------ judging

    def result(self, expired: Callable[[], bool] = never, interrupted: bool = False) -> RunResult:
        """The verdict on the run so far; `expired` can end the search for a linearization."""
        world, expect = self.session.world, self.scenario.expect
        found = [
            *self._verdicts(expired),
            self._liveness or CheckResult(LIVENESS, "unknown", "the run did not come to its end"),
            self._steps(),
        ]
        checks = tuple(expected(check, expect.fails, self._may_fail()) for check in found)
        good = all(check.verdict == "pass" for check in checks)
        return RunResult(
            self.scenario.name,
            self.scenario.title,
            self.seed,
            "pass" if good else "fail",
            self.digest,
            world.turns,
            world.messages,
            world.now,
            checks,
            self._statistics.stats(world.messages, self.operations, self._longest_outage()),
            tuple(self._statistics.leaders),
            expect.because,
            interrupted,
            self.scenario.typed,
            self.given,
            tuple(filter(None, map(self._section, self._services))),
            (*self._script.shown, *self._compared()),
            self.session.remarks(),
            self._script.not_done(),
            self.session.remarks(warnings=True),
            tuple(self.scenario.climate.lines()) if self.scenario.climate else (),
            self._sometimes(),
        )

    def _may_fail(self) -> tuple[str, ...]:
        """Where a guarantee is shown to fail, so may the steps of its proof."""
        expect, chaos = self.scenario.expect, self.scenario.chaos
        lemmas = [each for each in checks_of(self.scenario.spec) if each.endswith(INVARIANTS) and expect.fails]
        return (*expect.may_fail, *lemmas, *([LIVENESS] if chaos and chaos.unfair else []))

    def _sometimes(self) -> tuple[tuple[str, bool], ...]:
        used = self._script.storm.used_its_budget
        return (*self._script.sometimes.items(), *([] if used is None else [(AT_THE_BUDGET, used)]))

    def is_broken(self, check: str) -> bool:
        """Whether a check of `checks_of` fails on what has happened so far. Only its own judge is asked."""
        service, _, name = check.rpartition(":")
        judges = (judge for each in self._services if service in ("", each.name) for judge in each.judges)
        results = (each for judge in judges if name in judge.names for each in judge.results(self.session.world, never))
        return any(each.name == name and each.verdict == "fail" for each in results)

    def _section(self, service: Judged) -> Section | None:
        return service.kind.section(self.session.world, service.name, self.session.ledgers.get(service.name))

    def _compared(self) -> tuple[ReportBlock, ...]:
        patience = patience_on(self.scenario.spec.network.latency)
        return (scoreboard(self._tallies, self.histories, self._now, patience),) if self._tallies else ()

    def _longest_outage(self) -> int:
        patience = patience_on(self.scenario.spec.network.latency)
        return max(longest_outage(each.history.operations, each.kind, patience) for each in self._services)

    def _verdicts(self, expired: Callable[[], bool]) -> Iterator[CheckResult]:
        """The results of the judges, under the names in `check_names`."""
        kinds = {service.name: service.kind.name for service in self._services}
        judges = ((service.name, judge) for service in self._services for judge in service.judges)
        found = ((name, check) for name, judge in judges for check in judge.results(self.session.world, expired))
        for name, (service, check) in zip(check_names(self.scenario.spec), found, strict=False):
            assert name.endswith(check.name), f"The judge of {name} has judged {check.name}."
            rule = f"{kinds[service]}.{check.name}"
            yield msgspec.structs.replace(check, name=name, service=service, rule=rule)

    def _steps(self) -> CheckResult:
        claims = self._script.judged()
        wrong = [each for each in claims if not each.held]
        if wrong:
            detail, findings = failed_steps(wrong, self.scenario.where)
            return CheckResult(STEPS, "fail", detail, findings, rule=STEPS)
        return CheckResult(STEPS, "pass", f"{len(claims)} of {len(claims)} expectations came true")


def expected(check: CheckResult, fails: tuple[str, ...], may_fail: tuple[str, ...]) -> CheckResult:
    """Adjust a check's result for a scenario that demonstrates a weakness."""
    replace = partial(msgspec.structs.replace, check, found=check.verdict)
    if check.name in fails:
        if check.verdict == "fail":
            return replace(expected="fail", verdict="pass", detail=f"{FAILS} must here: {check.detail}")
        instead = "it held" if check.held else "that was not decided"
        detail = f"this scenario must break it, and {instead}: {check.detail}"
        return replace(expected="fail", verdict="fail", detail=detail)
    if check.name in may_fail and check.verdict == "fail":
        return replace(expected="either", verdict="pass", detail=f"{FAILS} may here: {check.detail}")
    return replace(expected="either") if check.name in may_fail else check


def _judged(spec: Spec, name: str, kind: System) -> Judged:
    history = HistoryRecorder(name, spec.clients, kind.reading)
    presets = (each for each in spec.presets if spec.service_of(each).name == name)
    for _, _, command in dict.fromkeys(entry for each in presets for entry in each.entries()):
        if command is not None:
            history.assume(command)
    return Judged(name, kind, history)


def played_by_itself(spec: Spec, seed: int | str, observers: tuple[Observer, ...] = ()) -> Run:
    """A run without steps, whose session is driven by the caller while all judges observe it."""
    return Run(Scenario("", "recording", "", "", 0, spec, (), None, Expectations()), seed, observers=observers)


def run(
    scenario: Scenario,
    seed: int | None = None,
    patience: Callable[[], Callable[[], bool]] = lambda: never,
    given: str = "",
) -> RunResult:
    """Run a scenario and judge it. `patience()` is called when the judging begins; it returns a function that tells
    when to stop."""
    running = Run(scenario, seed, given)
    for _ in running.go_on():
        pass
    return running.result(patience())


def check_names(spec: Spec) -> tuple[str, ...]:
    """The names of the checks that judge a run, in the order of the report."""
    return (*checks_of(spec), LIVENESS, STEPS)


def refuse_unknown_checks(scenario: Scenario) -> None:
    """Raise BadInput if `fails` or `may_fail` contains an unknown check."""
    known = check_names(scenario.spec)
    for name in (*scenario.expect.fails, *scenario.expect.may_fail):
        if name not in known:
            hint = nearest(name, known) or f"; there are {', '.join(known)}"
            raise BadInput(f'{scenario.where}: there is no check "{name}"{hint}')


def _refuse_useless_input(scenario: Scenario, given: str) -> None:
    """Raise BadInput if the scenario uses no input file, or if this file cannot be used."""
    readers = [each for line in scenario.lines for each in readers_of_input(line.step)]
    if not readers:
        raise BadInput(f'{scenario.name} puts no file anywhere; --input is for scenarios with "file put input"')
    for each in readers:
        if each.check_input is not None:
            each.check_input(given)


def as_json(result: RunResult, wall_seconds: float, counted: Mapping[str, Any] | None = None) -> bytes:
    """The report as one JSON object. Optional fields come last; `counted` is added to the statistics."""
    return msgspec.json.encode(
        {
            "scenario": result.scenario,
            "seed": result.seed,
            "verdict": result.verdict,
            "held": result.held,
            "digest": result.digest,
            "turns": result.turns,
            "messages": result.messages,
            "virtual_seconds": result.virtual_time / SECOND,
            "wall_seconds": round(wall_seconds, 6),
            "checks": [_check(check) for check in result.checks],
            "stats": {
                **msgspec.structs.asdict(result.stats),
                "operations_failed": result.stats.operations_failed,
                **(counted or {}),
            },
            **_further(result),
        }
    )


def _check(check: CheckResult) -> dict[str, Any]:
    """With its findings, if it has any, and when, where and on what evidence the first one was made."""
    told: dict[str, Any] = {"name": check.name, "verdict": check.verdict, "detail": check.detail}
    told |= {"held": check.held, "expected": check.expected}
    if not check.findings:
        return told
    first = check.findings[0]
    found = [
        {"sentence": each.sentence, "at": each.at, "nodes": each.nodes, "cause": each.cause} for each in check.findings
    ]
    facts = {"at": first.at, "nodes": first.nodes, "rule": check.rule, "promise": check.promise}
    return told | facts | {"evidence": plain(first.evidence), "findings": found}


def _further(result: RunResult) -> dict[str, Any]:
    """The optional fields: details of services, shown values, files, and commands that did not succeed."""
    found = {
        "services": {each.service: plain(each.facts) for each in result.sections},
        "shown": [plain(each) for each in result.shown],
        "files": list(result.files),
        "warnings": list(result.warnings),
        "drawn": list(result.drawn),
        "sometimes": dict(result.sometimes),
        "not_done": [plain(each) for each in result.not_done],
    }
    return {key: value for key, value in found.items() if value}


def plain(value: Any) -> Any:
    """A record as a JSON object, without its type's name."""
    if isinstance(value, Record):
        return {key: plain(each) for key, each in msgspec.structs.asdict(value).items()}
    return [plain(each) for each in value] if isinstance(value, tuple) else value

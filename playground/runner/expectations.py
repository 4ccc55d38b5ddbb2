"""Interprets what a scenario expects of its run: which checks may fail, and how long the cluster may take to recover.

A scenario lists checks in `fails` to demonstrate a weakness, and in `may_fail` to tolerate one. More follows from these
lists than they say, and `Run` asks the functions here for that.
"""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from playground.checks import INVARIANTS, CheckResult, Verdict
from playground.config import time_to_settle
from playground.io import BadInput, nearest
from playground.language import FIGURES, checks_of
from playground.model import Expect, ExpectFor, Line, Show, Spec
from playground.record import EXERCISED, LIVENESS, STEPS, DesignFinding
from playground.runner.accepted_losses import required_conditions
from playground.scripts.conditions import calls_in
from playground.scripts.files import SETTLE, Expectations, Scenario
from playground.scripts.steps import parts_of
from playground.system_api import system_of

FAILS = "fails, as it"
"""How the `preface` of an expected failure begins. To recognise one, ask `CheckResult.is_expected_failure`."""


def check_names(spec: Spec) -> tuple[str, ...]:
    """Return the names of the checks of a run, in the order of the report."""
    return (*checks_of(spec), LIVENESS, STEPS)


def refuse_unknown_checks(scenario: Scenario) -> None:
    """Raise BadInput if `fails`, `may_fail` or `shows` contains an unknown check."""
    expect = scenario.expect
    named = list(expect.fails)
    named += [name for name in expect.may_fail if name != EXERCISED]
    if not scenario.is_edited:  # Otherwise a setting may have taken away the service of a check that it shows.
        named += expect.shows

    known = check_names(scenario.spec)
    for name in named:
        if name in known:
            continue
        hint = nearest(name, known)
        if not hint:
            hint = f"; valid checks: {', '.join(known)}"
        raise BadInput(f'{scenario.where}: unknown check "{name}"{hint}')


def allowed_to_fail(scenario: Scenario) -> tuple[str, ...]:
    """Return the checks that may fail without failing the run: those in `may_fail`, and those that follow.

    Where a guarantee is shown to fail, so may the invariants that prove it. Under unfair faults, so may liveness.
    """
    allowed = list(scenario.expect.may_fail)
    if scenario.expect.fails:
        allowed += [check for check in checks_of(scenario.spec) if check.endswith(INVARIANTS)]
    if scenario.chaos and scenario.chaos.unfair:
        allowed.append(LIVENESS)
    return tuple(allowed)


def with_waived_checks(scenario: Scenario) -> Scenario:
    """Add to `may_fail` the checks that cannot hold with the settings that the seed has drawn, as a short retention."""
    if scenario.swarm_draw is None:
        return scenario
    drawn = {setting.partition("=")[0] for text in scenario.swarm_draw.settings for setting in text.split()}
    known = checks_of(scenario.spec)
    may_fail = list(scenario.expect.may_fail)
    for service in scenario.spec.services:
        for setting, check in system_of(service.kind).fault_model.waived_by_variations:
            name = check if check in known else f"{service.name}:{check}"
            if f"{service.name}.{setting}" in drawn and name not in may_fail:
                may_fail.append(name)
    return replace(scenario, expect=replace(scenario.expect, may_fail=tuple(may_fail)))


def expectations_for_replay(scenario: Scenario) -> Expectations:
    """Return all that the scenario accepts, including what follows from its steps and its random faults.

    A run that repeats only the recorded commands needs these to reach the scenario's verdict on each check.
    """
    return replace(scenario.expect, may_fail=allowed_to_fail(scenario), conditions=tuple(required_conditions(scenario)))


def against_expectations(
    checks: Iterable[CheckResult], scenario: Scenario, by_design: Iterable[DesignFinding]
) -> tuple[CheckResult, ...]:
    """Restate each check's verdict as whether it came out as expected.

    A check may fail where the scenario says so, or where the design is documented to break it.
    """
    allowed = (*allowed_to_fail(scenario), *(name for finding in by_design for name in finding.excused))
    return tuple(expected(check, scenario.expect.fails, allowed) for check in checks)


def has_overtime(scenario: Scenario) -> bool:
    """Return whether the settle phase may go on past the scenario's deadline.

    It may not if the scenario demands a quicker recovery than usual, or reckons with none at all.
    """
    expect = scenario.expect
    demands_quick_recovery = expect.settle < time_to_settle(scenario.spec, SETTLE)
    if demands_quick_recovery:
        return False
    return LIVENESS not in (*expect.fails, *allowed_to_fail(scenario))


def closing_expectations(lines: tuple[Line, ...]) -> Iterator[Line]:
    """Yield the expectations of figures with which the steps end, from the last line upwards and part by part."""
    for line in reversed(lines):
        is_generated = line.number == 0
        if isinstance(line.step, Expect | ExpectFor):
            for part in parts_of(line.step.condition):
                if all(call.function in FIGURES for call in calls_in(part)):
                    yield replace(line, step=Expect(part))
        elif not isinstance(line.step, Show) and not is_generated:
            return


def expected(check: CheckResult, fails: tuple[str, ...], may_fail: tuple[str, ...]) -> CheckResult:
    """Adjust a check's result for a scenario that demonstrates a weakness."""
    if check.name in fails and check.verdict == "fail":
        return _adjusted(check, "fail", "pass", f"{FAILS} must here: ")
    if check.name in fails:
        instead = "it held" if check.held else "that was not decided"
        return _adjusted(check, "fail", "fail", f"this scenario must break it, and {instead}: ")
    if check.name in may_fail and check.verdict == "fail":
        return _adjusted(check, "either", "pass", f"{FAILS} may here: ")
    return _adjusted(check, "either", check.verdict, "") if check.name in may_fail else check


def _adjusted(check: CheckResult, expectation: str, verdict: Verdict, preface: str) -> CheckResult:
    detail = preface + check.detail
    return replace(check, expected=expectation, found=check.verdict, verdict=verdict, detail=detail, preface=preface)

"""Finds the violation that a person wants explained or shrunk: the one that failed the run."""

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from playground.checks import CheckResult
from playground.cluster import Origin, Recording
from playground.io import BadInput, NothingFails, brief
from playground.record import STEPS
from playground.runner import Run, expectations_for_replay
from playground.scripts.files import Expectations, Scenario
from playground.text import join_with_and

VIOLATION = "violation"
"""Stands for the first violation where the name of a check is expected."""

NO_EXPECTATIONS = Expectations()


def expectations_of(run: Recording | Scenario, origin: Origin | None = None) -> Expectations:
    """What the run's checks may do without failing it. A recording has that from the `origin` in its file."""
    if isinstance(run, Scenario):
        return expectations_for_replay(run)
    if origin is not None and (accepted := accepted_by(origin)) is not None:
        return accepted
    saved = origin.checks if origin is not None else ()
    fails, may_fail = (tuple(check.name for check in saved if check.expected == kind) for kind in ("fail", "either"))
    return Expectations(fails=fails, may_fail=may_fail)


def accepted_by(origin: Origin) -> Expectations | None:
    """Return what the final checks must accept, if a record has only the live checks. Raises BadInput."""
    if origin.unchecked is None:
        return None
    return Expectations(may_fail=origin.unchecked.may_fail, conditions=origin.unchecked.parsed_conditions())


def checked(run: Recording | Scenario, expect: Expectations = NO_EXPECTATIONS) -> Run:
    """The run at its end. `fails` and `may_fail` are left out, so a check that is meant to fail does.

    For a recording that was made from a scenario, `expect` has that scenario's expectations.
    """
    own = run.expect if isinstance(run, Scenario) else expect
    with Run.guarded(run, expect=without_allowances(own)) as running:
        return running.play()


def without_allowances(expect: Expectations) -> Expectations:
    """Return the expectations under which `checked` plays a run: no check is allowed to fail."""
    return Expectations(expect.settle, conditions=expect.conditions)


def violation(running: Run, name: str = "", expect: Expectations = NO_EXPECTATIONS) -> CheckResult:
    """The check that `choose` takes among those of a run from `checked`. Raises BadInput if there is none."""
    result = running.result()
    failed = [check for check in result.checks if check.verdict == "fail" or check.name in result.excused]
    return choose(failed, name, replace(expect, may_fail=(*expect.may_fail, *result.excused)))


def choose(failed: Sequence[CheckResult], name: str, expect: Expectations, anyway: Collection[str] = ()) -> CheckResult:
    """The failed check of this name, or else the earliest that failed the run. Raises BadInput.

    In a run that has passed, it is one that the scenario demonstrates. One in `may_fail` is taken only by its name, and
    those that fail `anyway`, without a planted bug, come last.
    """
    steps = next(
        (check for check in failed if check.name == STEPS and STEPS not in (*expect.fails, *expect.may_fail)), None
    )
    checks = [check for check in failed if check.name != STEPS]
    if name and checks:
        wanted = [check for check in checks if check.name == name]
        if not wanted:
            names = ", ".join(check.name for check in checks)
            raise BadInput(f'the check "{brief(name)}" did not fail in this run; failed checks: {names}')
        return wanted[0]
    wanted = [check for check in checks if check.name not in (*expect.fails, *expect.may_fail)]
    if not wanted and steps is None:
        wanted = [check for check in checks if check.name in expect.fails]
    if not wanted:
        raise NothingFails(_why_none(checks, steps), allowed=[check.name for check in checks])
    return min(
        wanted, key=lambda check: (check.name in anyway, check.violations[0].at is None, check.violations[0].at or 0)
    )


def _why_none(allowed: Sequence[CheckResult], steps: CheckResult | None) -> str:
    """Explain why none of a run's failures is chosen."""
    message = "no check failed in this run"
    if allowed:
        names = join_with_and([f'"{check.name}"' for check in allowed])
        message = f"no check failed unexpectedly; the scenario allows {names} to fail"
    if steps:
        message += f". Failed steps do not count as checks ({brief(steps.violations[0].sentence, 200)})"
    return message


def fatal_moment(
    run: Recording | Scenario, name: str = "", expect: Expectations | None = None
) -> tuple[Recording, CheckResult]:
    """The run up to its `violation`, and that; the whole run if the violation has no single moment."""
    expect = expect or expectations_of(run)
    running = checked(run, expect)
    check = violation(running, name, expect)
    whole = running.recording
    first = check.violations[0]
    return whole if first.at is None or first.lasting else whole.up_to(first.at), check

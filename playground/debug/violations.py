"""Finds the violation that a person wants explained: the run is played to its end and checked."""

from __future__ import annotations

import msgspec

from playground.checks.verdict import CheckResult
from playground.io.errors import BadInput, NothingFails
from playground.runs.result import STEPS
from playground.runs.run import Run, played
from playground.runs.scenario import Expectations, Scenario
from playground.session.recording import Recording

VIOLATION = "violation"
"""Stands for the first violation where the name of a check is expected."""


def judged(run: Recording | Scenario) -> Run:
    """The run at its end. A scenario's expectations are left out, so a check that is meant to fail does."""
    if isinstance(run, Scenario):
        run = msgspec.structs.replace(run, expect=Expectations(run.expect.settle))
    return played(run)


def violation(running: Run, name: str = "") -> CheckResult:
    """The failed check of this name, or the one that failed first. Raises BadInput if there is none."""
    failed = [each for each in running.result().checks if each.verdict == "fail" and each.name != STEPS]
    if not failed:
        raise NothingFails("no check fails in this run; unmet steps do not count")
    wanted = [each for each in failed if name in ("", each.name)]
    if not wanted:
        raise BadInput(f'"{name}" does not fail in this run; these do: {", ".join(each.name for each in failed)}')
    return min(wanted, key=lambda each: each.violations[0].at or running.session.world.now)


def fatal_moment(run: Recording | Scenario, name: str = "") -> tuple[Recording, CheckResult]:
    """The run up to its `violation`, and that; the whole run if the violation has no single moment."""
    running = judged(run)
    check, whole = violation(running, name), running.recording
    first = check.violations[0]
    return whole if first.at is None or first.lasting else whole.up_to(first.at), check

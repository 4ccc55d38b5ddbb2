"""Chooses and words the checks and failed steps that a report lists, whatever its format."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.checks import CheckResult
from playground.io import visible
from playground.model import Claim
from playground.record import STEPS, RunRecord
from playground.report.sentences import check_lines, seconds

MOST_STEPS = 5
"""How many failed steps are listed without -v."""
EXPECTED = "expected"
"""The sign of a check that fails as the scenario expects."""


class CheckEntry(NamedTuple):
    """A check that did not simply pass, or a step that failed. An entry without a `label` is only a remark."""

    sign: str
    """`fail`, `unknown` or `EXPECTED`."""
    label: str
    """The id of the check, or the line number and text of the step."""
    summary: str = ""
    """The rest of the heading, starting with its punctuation."""
    details: Sequence[str] = ()
    """Sentences on the violation and its cause."""
    drawing: Sequence[str] = ()
    """The lines of a proof that is laid out in columns, and therefore must not be wrapped."""
    is_violation: bool = False
    is_step: bool = False


def check_entries(result: RunRecord, *, verbose: bool) -> list[CheckEntry]:
    """List the checks that fail as expected, and then those that fail or are undecided."""
    expected = [check for check in result.checks if check.verdict == "pass" and check.is_expected_failure]
    if not verbose:  # The remarks explain a check that fails because of a documented weakness.
        expected = [check for check in expected if check.name not in result.excused]

    entries = []
    if expected and result.because:
        entries.append(CheckEntry(EXPECTED, label="", summary=f"Reason: {visible(result.because)}"))
    for check in expected:
        # The headline of a run that passes has already stated that a failure is expected.
        entries.append(_entry(check, result, verbose=verbose, with_expectation=result.outcome != "pass"))

    for check in result.checks:
        if check.name == STEPS and check.verdict == "fail" and result.failed_steps:
            entries += _failed_steps(result.failed_steps, verbose=verbose)
        elif check.verdict != "pass":
            entries.append(_entry(check, result, verbose=verbose, with_expectation=True))
    return entries


def featured_checks(result: RunRecord) -> list[CheckResult]:
    """Return the passing checks that the scenario is about. Those that do not hold have an entry already."""
    featured = result.account.shown_checks if result.account else ()
    return [check for check in result.checks if check.name in featured and check.holds and check.verdict == "pass"]


def _entry(check: CheckResult, result: RunRecord, *, verbose: bool, with_expectation: bool) -> CheckEntry:
    summary, *details = check_lines(check, verbose, with_expectation)
    drawing: list[str] = []
    if "\n" in check.own_detail:
        details, drawing = details[:1], details[1:]
    sign = EXPECTED if check.is_expected_failure else check.verdict
    heading_end = f"{_service_note(check, result)}: {summary}"
    return CheckEntry(sign, check.name, heading_end, details, drawing, is_violation=check.holds is False)


def _service_note(check: CheckResult, result: RunRecord) -> str:
    """Name the check's service if the run has several, unless the check's id starts with that name."""
    if not check.service or check.name.startswith(f"{check.service}:"):
        return ""
    services = {other.service for other in result.checks if other.service}
    return f" (in the {check.service} service)" if len(services) > 1 else ""


def _failed_steps(steps: Sequence[Claim], *, verbose: bool) -> Iterator[CheckEntry]:
    """Yield the steps that failed, each with the causes that no earlier one has had."""
    shown = steps if verbose else steps[:MOST_STEPS]
    known_causes: set[str] = set()
    for step in shown:
        new_causes = [cause for cause in step.causes if cause not in known_causes]
        known_causes.update(new_causes)
        outcome = f"at {seconds(step.at)}: {visible(step.detail)}"
        yield CheckEntry(
            "fail", f"line {step.line}: {visible(step.text)}", details=(outcome, *new_causes), is_step=True
        )

    if hidden := len(steps) - len(shown):
        yield CheckEntry("fail", label="", summary=f"-v shows {counted(hidden, 'more failed step')}.")

"""Compares the verdict of a replay with the one in the file's record.

A recording has commands, and no steps. So a replay repeats the checks of the systems, but not those of the scenario,
such as `steps` and `liveness`. It applies the expectations that the record states.
"""

from collections.abc import Iterable
from typing import NamedTuple

from playground.checks import CheckResult
from playground.cluster import Origin, SavedCheck, Verdict
from playground.debugger.saved_runs.saving import of_the_systems, verdict_of
from playground.debugger.violations import expectations_of
from playground.io import brief
from playground.record import EXERCISED, LIVENESS, STEPS
from playground.runner import Run, expected

NOT_REPEATED = (LIVENESS, STEPS, EXERCISED)
"""The checks that need the scenario."""


class TodaysVerdict(NamedTuple):
    """The verdict of a replay, its checks that have something to report, and the record of the saved run."""

    verdict: Verdict
    checks: tuple[SavedCheck, ...]
    saved: Origin

    @property
    def has_same_failures(self) -> bool:
        """Whether the same checks fail, among those that a replay repeats."""
        return self._comparable_failures == [name for name in _failed(self.saved.checks) if name not in NOT_REPEATED]

    @property
    def is_same(self) -> bool:
        """Whether the replay confirms the saved verdict and every failed check."""
        return not self._has_other_verdict and self._comparable_failures == _failed(self.saved.checks)

    @property
    def _has_other_verdict(self) -> bool:
        """Whether the verdict has changed. That of live checks cannot be compared with that of the final checks."""
        return self.saved.unchecked is None and self.verdict != self.saved.verdict

    @property
    def _comparable_failures(self) -> list[str]:
        """The checks that fail today, without those that a record of the live checks may not have run."""
        if self.saved.unchecked is None:
            return _failed(self.checks)
        return [name for name in _failed(self.checks) if name in _failed(self.saved.checks)]

    @property
    def comparison(self) -> str:
        """The sentences that state how the two verdicts differ."""
        if self.is_same and self.saved.unchecked is not None:
            return "The saved run had only the live checks. Those that failed in it still fail."
        if self.is_same:
            return "The verdict and the failed checks are the same as in the saved run."

        before = _failed(self.saved.checks)
        today = _failed(self.checks)
        unconfirmed = [check.name for check in self.saved.checks if check.name in NOT_REPEATED]
        groups = {
            "Newly failing": [name for name in today if name not in before],
            "No longer failing": [name for name in before if name not in today and name not in unconfirmed],
            "Not repeated by a replay": unconfirmed,
        }
        sentences = [f"{label}: {brief(', '.join(names), 300)}." for label, names in groups.items() if names]
        if self._has_other_verdict:
            sentences.insert(0, f"The verdict was {self.saved.verdict}, and is now {self.verdict}.")
        return " ".join(sentences)


def todays_verdict(running: Run, saved: Origin) -> TodaysVerdict:
    """Check a replay that has ended, with the expectations of the saved run."""
    expect = expectations_of(running.recording, saved)
    checks = []
    for check in of_the_systems(running.result().checks):
        is_excused = check.expected != "pass"  # By a documented weakness of the system.
        checks.append(check if is_excused else expected(check, expect.fails, expect.may_fail))
    return TodaysVerdict(*verdict_of(checks), saved)


def unrepeated_checks(saved: Origin) -> list[CheckResult]:
    """Return the checks that kept the saved run from passing and that a replay cannot repeat, such as `steps`."""
    unrepeated = (check for check in saved.checks if check.name in NOT_REPEATED and check.verdict != "pass")
    return [CheckResult(check.name, check.verdict, check.detail, rule=check.name) for check in unrepeated]


def _failed(checks: Iterable[SavedCheck]) -> list[str]:
    return sorted({check.name for check in checks if check.held is False})

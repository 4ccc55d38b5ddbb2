"""Decides whether a scenario accepts the loss of acknowledged writes that a documented weakness has caused.

A script tolerates a system's other weaknesses, such as stale reads, without being told to. A loss must be accepted in
one of two ways:

- `may_fail` names the check that reports the loss.
- A step requires the loss or sets a limit for it, as in `expect lost-writes() > 0`, `expect lost-writes() <= 20` or
  `expect broken(lost-write)`.

The same applies to acknowledged records that a consumer group skips, which `never-read()` counts.
"""

import operator
from collections.abc import Callable, Iterator
from typing import NamedTuple

from playground.checks import CheckResult
from playground.model import (
    Both,
    Call,
    Condition,
    Constant,
    Expect,
    ExpectFor,
    Negation,
    Sometimes,
    ValueComparison,
    WaitUntil,
    Word,
)
from playground.record import LOST, SKIPPED, harm_of_check
from playground.scripts.files import Scenario
from playground.scripts.steps import parts_of

_OPERATORS: dict[str, Callable[[float, float], bool]] = {
    "==": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge,
}  # fmt: skip
_QUESTIONS = {LOST: "lost-writes", SKIPPED: "never-read"}
"""By the harm that a check reports: the question that counts it."""


class _LossCondition(NamedTuple):
    """A condition on the number of lost writes or skipped records."""

    subject: str
    """The service, topic or consumer group that it is about; empty for all of them."""
    holds_for: Callable[[int], bool]

    def accepts(self, lost: int) -> bool:
        """Return whether the condition requires a loss, or permits one of this size."""
        return not self.holds_for(0) or self.holds_for(lost)


def accepts_loss(scenario: Scenario, check: CheckResult) -> bool:
    """Return whether the scenario accepts the loss that this failed check reports."""
    if check.name in scenario.expect.may_fail:
        return True
    conditions = list(required_conditions(scenario))
    if any(_name_asked(condition, "broken") == check.name for condition in conditions):
        return True
    function = _QUESTIONS.get(harm_of_check(check.name))
    if function is None:  # The check does not count writes, so no condition on their number covers it.
        return False

    on_losses = filter(None, (_as_loss_condition(condition, function) for condition in conditions))
    subjects = {condition.subject for condition in on_losses if condition.accepts(_loss_in(condition.subject, check))}
    if "" in subjects or check.service in subjects:
        return True
    return all((finding.group or finding.topic) in subjects for finding in check.violations)


def _loss_in(subject: str, check: CheckResult) -> int:
    """Return the records that a consumer group has skipped, or the check's total for any other subject."""
    return sum(finding.records for finding in check.violations if finding.group == subject) or check.total


def required_conditions(scenario: Scenario) -> Iterator[Condition]:
    """Yield the conditions that the scenario's steps require, or those of the script that it replays."""
    yield from scenario.expect.conditions
    for line in scenario.lines:
        if isinstance(line.step, Expect | ExpectFor | WaitUntil | Sometimes):
            yield from _conjuncts(line.step.condition)


def _conjuncts(condition: Condition) -> Iterator[Condition]:
    for part in parts_of(condition):
        if isinstance(part, Both):
            yield from _conjuncts(part)
        else:
            yield part


def _as_loss_condition(condition: Condition, function: str) -> _LossCondition | None:
    """Recognize a comparison of the question `function` with a number, or its negation."""
    match condition:
        case Negation(inner) if negated := _as_loss_condition(inner, function):
            return _LossCondition(negated.subject, lambda lost: not negated.holds_for(lost))
        case ValueComparison(sign, question, Constant(int() | float() as limit)):
            if (subject := _name_asked(question, function)) is not None:
                return _LossCondition(subject, lambda lost: _OPERATORS[sign](lost, limit))
        case ValueComparison(sign, Constant(int() | float() as limit), question):
            if (subject := _name_asked(question, function)) is not None:
                return _LossCondition(subject, lambda lost: _OPERATORS[sign](limit, lost))
    return None


def _name_asked(condition: Condition, function: str) -> str | None:
    """Return the argument of a call of `function`, an empty text if it has none, and None for any other condition."""
    if not isinstance(condition, Call) or condition.function != function:
        return None
    match condition.arguments:
        case ():
            return ""
        case (Word(name),) | (Constant(str() as name),):
            return name
    return None

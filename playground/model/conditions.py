"""Conditions as values: what a scenario waits for or expects, and the goals of lessons.

A condition is a question about the world at one instant; `playground.scripts.conditions.evaluation` evaluates it.
"""

from __future__ import annotations

from algorithms import kv
from algorithms.machine import Record


class Word(Record, frozen=True):
    """A bare word: the name of a node, service, role or key."""

    text: str


class Constant(Record, frozen=True):
    """A number, a quoted text, true or false."""

    value: kv.Value
    with_unit: str = ""
    """How a time, a size or a share was written; `value` is its milliseconds, bytes or percent."""


class Call(Record, frozen=True):
    """A question such as `leader(raft)` or `value(x)`."""

    function: str
    """Its name; `PLUGIN:NAME` for a plug-in's question that has the name of a built-in one."""
    arguments: tuple[Term, ...]

    @property
    def name(self) -> str:
        """The name as people write it."""
        return self.function.rpartition(":")[2]


class Sum(Record, frozen=True):
    """`left + right`, or `left - right` if `sign` is -1."""

    left: Term
    sign: int
    right: Term


class ValueComparison(Record, frozen=True):
    """`operator` is one of == != < <= > >=."""

    operator: str
    left: Term
    right: Term


class Negation(Record, frozen=True):
    condition: Condition


class Both(Record, frozen=True):
    """A conjunction: `and`."""

    conditions: tuple[Condition, ...]


class Either(Record, frozen=True):
    """A disjunction: `or`."""

    conditions: tuple[Condition, ...]


Term = Word | Constant | Call | Sum
Condition = Term | ValueComparison | Negation | Both | Either


def asks(condition: Condition, functions: tuple[str, ...]) -> bool:
    """Whether the condition contains a call of one of these functions."""
    match condition:
        case Call(function, arguments):
            return function in functions or any(asks(argument, functions) for argument in arguments)
        case ValueComparison(_, left, right) | Sum(left, _, right):
            return asks(left, functions) or asks(right, functions)
        case Negation(inner):
            return asks(inner, functions)
        case Both(conditions) | Either(conditions):
            return any(asks(operand, functions) for operand in conditions)
        case _:
            return False

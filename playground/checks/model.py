"""What the operations mean on one key, and which values matter.

Values are compared as in JSON. `true` is not `1` and `"1"` is not `1`, but `1` and `1.0` are the same number, because
JSON has one kind of number. A key that was never written is null. An append treats null as the empty string, and any
other value as its JSON text.

A state that no operation can observe is `DEAD`: it equals no value that a get returned or a cas expected, and, if there
are appends, is a prefix of none of them. All dead states behave alike (every such get and cas fails on them, and an
append leaves them dead), so the search treats them as one state.
"""

from bisect import bisect_left
from collections.abc import Iterable
from enum import Enum
from fractions import Fraction
from math import isfinite
from typing import Any

import msgspec

from playground.checks.histories.history import Compound, Operation
from playground.checks.histories.values import BadLine, as_value, plain, shown

NEVER = 1 << 62
"""The position of the end of an operation whose end is unknown."""


class Special(Enum):
    """States that are not values."""

    DEAD = "a value that was never read"
    IMPOSSIBLE = "the operation cannot take effect here"


DEAD = Special.DEAD
IMPOSSIBLE = Special.IMPOSSIBLE

Atom = str | int | float | Compound | None
"""A value whose Python equality is JSON's."""

State = Atom | Special

TRUE = Compound("true")
FALSE = Compound("false")


def atom(value: object) -> Atom:
    """`value` in a form for which Python's `==` and `hash` agree with JSON, where booleans are not numbers."""
    if value is True:
        return TRUE
    if value is False:
        return FALSE
    return value  # type: ignore[return-value]


def element(value: Any) -> Atom:
    """A decoded JSON value, or a list of atoms, as an atom. A value that is not set is null."""
    if value.__class__ is int or value.__class__ is str:
        return value
    if value.__class__ is list:
        return atom(as_value([plain(item) for item in value]))
    return None if value is msgspec.UNSET else atom(as_value(value))


def elements(value: Any, read: Operation) -> list[Atom]:
    """The list that an operation has read; null is the empty list. Raises BadLine."""
    if value is None:
        return []
    if not isinstance(value, list):
        raise BadLine(read.ended or read.began, f"in this model a read returns a list, not {shown(value)}")
    return value if set(map(type, value)) <= {int, str} else [element(item) for item in value]


def number(value: Any, operation: Operation) -> float:
    """The number in an operation. Raises BadLine."""
    if isinstance(value, bool) or not (isinstance(value, int) or (isinstance(value, float) and isfinite(value))):
        raise BadLine(operation.began, f"in this model the value of this {operation.f} is a number, not {shown(value)}")
    return value


def exact(value: float) -> int | Fraction:
    """A number that can be summed without rounding. A float stands for the simple fraction that it is closest to."""
    if isinstance(value, int):
        return value
    simple = Fraction(value).limit_denominator(10**9)
    return simple if abs(simple - Fraction(value)) <= abs(value) / 10**12 else Fraction(value)


def written(value: int | Fraction) -> str:
    """An exact number for people."""
    return str(value.numerator if value.denominator == 1 else float(value))


def end_of(operation: Operation) -> int:
    """The position after which the operation can no longer take effect."""
    return NEVER if operation.ended is None or operation.outcome == "info" else operation.ended


def text_of(value: Atom) -> str:
    """The text to which an append adds: a string itself, an empty text for null, else the value's JSON text."""
    match value:
        case str():
            return value
        case None:
            return ""
        case Compound(text):
            return text
        case float() if value.is_integer():
            return str(int(value))
        case _:
            return str(value)


def value_text(value: State | bool) -> str:
    """The value as JSON, for people."""
    match value:
        case Compound(text):
            return text
        case Special():
            return value.value
        case _:
            return msgspec.json.encode(value).decode()


def arguments(operation: Operation) -> tuple[Atom, Atom]:
    """A cas's old and new value; for a put or an append, None and its value."""
    argument = operation.argument
    if isinstance(argument, tuple):
        return atom(argument[0]), atom(argument[1])
    return None, atom(argument)


def changes(operation: Operation) -> bool:
    """Whether the operation may change the state."""
    return operation.f != "get" and operation.outcome in ("ok", "info")


def observes(operation: Operation) -> bool:
    """Whether the operation can distinguish values. An append cannot: it extends any value."""
    if operation.f == "get":
        return operation.outcome == "ok"
    return operation.f == "cas" and operation.outcome != "fail"


def expected(operation: Operation) -> Atom:
    """The value that an observing operation asks for: the result of a get, the old value of a cas."""
    return atom(operation.result) if operation.f == "get" else arguments(operation)[0]


class Needs:
    """The values that the operations on one key can distinguish.

    With `appends`, the prefixes of these values matter as well.
    """

    def __init__(self, operations: Iterable[Operation], appends: bool, tell_all_apart: bool = False) -> None:
        self._tell_all_apart = tell_all_apart
        self.values = {expected(operation) for operation in operations if observes(operation)}
        self._texts = sorted(value for value in self.values if isinstance(value, str)) if appends else []

    def seen(self, state: Atom) -> State:
        """`state`, or `DEAD` if no operation can observe it."""
        if self._tell_all_apart or state in self.values:
            return state
        return state if self._texts and self._begins(text_of(state)) else DEAD

    def contain(self, text: str) -> bool:
        """Whether `text` is part of a value that an operation asks for."""
        return any(text in value for value in self._texts)

    def _begins(self, text: str) -> bool:
        place = bisect_left(self._texts, text)
        return place < len(self._texts) and self._texts[place].startswith(text)

"""The key-value store that Raft and Paxos replicate.

Every server applies the same commands in the same order, so `apply` is deterministic and never raises. That a
compare-and-set did not match is a result like any other.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import final

from algorithms.machine import Record

Value = str | int | float | bool | None


@final
class Put(Record, frozen=True):
    """Set `key` to `value`. The result is None."""

    key: str
    value: Value


@final
class Get(Record, frozen=True):
    """Read `key`. The result is its value, None if it was never written."""

    key: str


@final
class CompareAndSet(Record, frozen=True):
    """Set `key` to `new` if its value is `old`. The result is whether the comparison succeeded."""

    key: str
    old: Value
    new: Value


@final
class Append(Record, frozen=True):
    """Append `value` to the text at `key`. The result is None.

    A key that was never written is an empty text, and a value that is not a text counts as its JSON text.
    """

    key: str
    value: str


Command = Put | Get | CompareAndSet | Append


class Pair(Record, frozen=True):
    """A key and its value."""

    key: str
    value: Value


class Pairs(Record, frozen=True):
    """The contents of a store for a snapshot, sorted by key."""

    pairs: tuple[Pair, ...] = ()


def same(one: object, other: object) -> bool:
    """Whether two values are equal as in JSON, where `true` is not `1`, but `1` is `1.0`."""
    return one == other and isinstance(one, bool) == isinstance(other, bool)


def text_of(value: Value) -> str:
    """The value as in JSON, but a text without quotes, and None as an empty text."""
    match value:
        case str():
            return value
        case None:
            return ""
        case bool():
            return "true" if value else "false"
        case float() if value.is_integer():
            return str(int(value))
        case _:
            return str(value)


class Store:
    """The store of one server."""

    def __init__(self) -> None:
        self._values: dict[str, Value] = {}

    def apply(self, command: Command) -> Value:
        """Carry out a command and return its result."""
        if type(command) is Get:
            return self._values.get(command.key)
        if type(command) is CompareAndSet:
            return self._compare_and_set(command.key, command.old, command.new)
        if type(command) is Append:
            self._values[command.key] = text_of(self._values.get(command.key)) + command.value
        else:
            self._values[command.key] = command.value
        return None

    def _compare_and_set(self, key: str, old: Value, new: Value) -> bool:
        if not same(self._values.get(key), old):
            return False
        self._values[key] = new
        return True

    def __iter__(self) -> Iterator[str]:
        """The keys that have a value."""
        return (key for key, value in self._values.items() if value is not None)

    @property
    def size(self) -> int:
        """The number of entries in a snapshot of the store."""
        return len(self._values)

    def copy(self) -> Store:
        other = Store()
        other._values = self._values.copy()
        return other

    def equals(self, other: Store) -> bool:
        """Return whether both stores would give the same snapshot, without the cost of making one."""
        return self._values == other._values

    def snapshot(self) -> Pairs:
        """The whole store as a value."""
        keys = sorted(self._values)
        return Pairs(tuple(map(Pair, keys, map(self._values.get, keys), strict=False)))

    def restore(self, pairs: Pairs) -> None:
        """Replace the contents by those of a snapshot."""
        self._values = {pair.key: pair.value for pair in pairs.pairs}

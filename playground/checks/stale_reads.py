"""Finds the reads that returned a replaced value, whether or not the service promises otherwise."""

from collections.abc import Hashable, Iterable
from typing import NamedTuple

import msgspec
from msgspec import Struct, field

from playground.checks.histories.history import Argument, Compound, Key, Operation, Value

WRITES = ("put", "set", "create")
READS = ("get",)
HARMLESS = ("sync", "exists", "stat", "ls", "watch", "unwatch")
"""Operations that do not change a value."""

KEPT = 500
"""Values of one key. A read of an older one is not noticed."""


class _Value(NamedTuple):
    """The writes of one value to one key. Times are positions in the order of all beginnings and ends.

    It cannot change, so that the keyframes of a long run share it.
    """

    unsure: int = 0
    """How many are under way or have an unknown outcome. They may take effect at any time."""
    written: int = 0
    """By when all that were acknowledged had taken effect; 0 if there are none."""


class _Register(Struct):
    values: dict[Argument, _Value] = field(default_factory=dict)
    newest: int = 0
    """The latest beginning of a write that has been acknowledged."""
    is_plain: bool = True
    """Whether nothing but plain writes have changed it."""


class StaleReads:
    """Notices a read of a value that an acknowledged write had certainly replaced before the read began.

    Give it the beginnings and ends of operations in their order. Only keys that nothing but plain writes have changed
    are looked at. A read of several siblings is left out.
    """

    def __init__(self) -> None:
        self._registers: dict[Key, _Register] = {}
        self._open: dict[Hashable, tuple[str, _Register, Argument, int]] = {}
        """With a write its position, and with a read the register's `newest` at its beginning."""
        self._position = 0

    def begin(self, name: Hashable, f: str, key: Key, argument: Argument) -> None:
        """An operation begins. `name` tells it from the others that are under way."""
        self._position += 1
        if f in WRITES and (register := self._register(key)).is_plain:
            unsure, written = register.values.get(argument, (0, 0))
            register.values[argument] = _Value(unsure + 1, written)
            self._open[name] = f, register, argument, self._position
            if len(register.values) > 2 * KEPT:
                _forget_old(register)
        elif f in READS and key in self._registers:
            self._open[name] = f, self._registers[key], None, self._registers[key].newest
        elif f not in READS and f not in HARMLESS:
            for single_key in str(key).split() if f == "multi" else (key,):
                self._register(single_key).is_plain = False

    def _register(self, key: Key) -> _Register:
        return self._registers.get(key) or self._registers.setdefault(key, _Register())

    def end(self, name: Hashable, outcome: str, result: Value = None) -> bool:
        """An operation ends. Returns whether it was a stale read."""
        self._position += 1
        if name not in self._open:
            return False
        f, register, argument, position = self._open.pop(name)
        if f in READS:
            return outcome == "ok" and register.is_plain and _is_replaced(register, result, position)
        unsure, written = register.values[argument]
        if outcome in ("ok", "fail"):
            unsure -= 1
        if outcome == "ok":
            # Whatever changes a znode comes after its creation, even if the two requests overlap.
            written = max(written, position if f == "create" else self._position)
            register.newest = max(register.newest, position)
        register.values[argument] = _Value(unsure, written)
        return False


def _forget_old(register: _Register) -> None:
    for argument in list(register.values)[:-KEPT]:
        if not register.values[argument].unsure:
            del register.values[argument]


def _is_replaced(register: _Register, result: Value, newest: int) -> bool:
    found = msgspec.json.decode(result.text) if isinstance(result, Compound) else [result]
    if not isinstance(found, list) or len(found) > 1 or (found and isinstance(found[0], list | dict)):
        return False
    read = found[0] if found else None
    value = register.values.get(read)
    if value is None:
        return read is None and newest > 0  # Any other value was there from the start.
    return not value.unsure and 0 < value.written < newest


def stale_reads(operations: Iterable[Operation]) -> list[Operation]:
    """The stale reads of a whole history."""
    history = list(operations)
    finder = StaleReads()
    found = []
    events = [(operation.began, False, place) for place, operation in enumerate(history)]
    events += [(operation.ended, True, place) for place, operation in enumerate(history) if operation.ended is not None]
    for _, is_end, place in sorted(events):
        current = history[place]
        if not is_end:
            finder.begin(place, current.f, current.key, current.argument)
        elif finder.end(place, current.outcome, current.result):
            found.append(current)
    return found

"""Whether reads of a store with siblings are fresh: Lamport's regular register (1986), for sets of values.

Such a store has no single copy, so there is no order to search for. If read and write quorums intersect (R + W > N), a
get must find every write that ended before the get began, or a write that may have replaced it. A write replaces
another one only after reading it, so it ends after that one began. And a get must not find a value that was never
written.
"""

from bisect import bisect_left
from collections.abc import Iterable
from itertools import accumulate

from playground.checks.drawing import Proof, describe_operation
from playground.checks.histories.history import Compound, Operation
from playground.checks.histories.values import plain
from playground.checks.history_result import HistoryResult, Terms, from_proofs
from playground.checks.model import Atom, atom, elements, end_of, value_text

OPERATIONS = ("get", "put", "delete")


def looks_like_siblings(operations: Iterable[Operation]) -> bool:
    """Whether gets found lists although no write wrote one, which is impossible with one copy of the data."""
    found = False
    for operation in operations:
        if operation.f == "get" and operation.outcome == "ok":
            found = found or _is_list(operation.result)
            if operation.result is not None and not _is_list(operation.result):
                return False
        elif operation.f not in OPERATIONS or _is_list(operation.argument):
            return False
    return found


def _is_list(value: object) -> bool:
    return isinstance(value, Compound) and value.text.startswith("[")


def check_siblings(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model siblings, for one key."""
    gets = (operation for operation in operations if operation.f == "get" and operation.outcome == "ok")
    return from_proofs(filter(None, map(_Key(operations).check, terms.in_time(gets))))


class _Writes:
    """Some writes, by invocation."""

    def __init__(self, writes: list[Operation]) -> None:
        self.writes = writes
        self._ends = [-1, *accumulate(map(end_of, writes), max)]

    def last_end(self, get: Operation) -> int:
        """The latest end of those that the get may have seen; -1 if there are none."""
        return self._ends[bisect_left(self.writes, end_of(get), key=lambda write: write.began)]


class _Key:
    """The writes of one key."""

    def __init__(self, operations: list[Operation]) -> None:
        writes = [operation for operation in operations if operation.f != "get" and operation.outcome != "fail"]
        puts: dict[Atom, list[Operation]] = {}
        for write in writes:
            if write.f == "put":
                puts.setdefault(atom(write.argument), []).append(write)
        self.puts = {value: _Writes(found) for value, found in puts.items()}
        self.deletes = _Writes([write for write in writes if write.f == "delete"])
        self.ended = sorted((write for write in writes if write.outcome == "ok"), key=end_of)
        self.newest = list(accumulate(self.ended, _newer))
        """For each write in `ended`, the newest write among it and its predecessors."""

    def check(self, get: Operation) -> Proof | None:
        """The violation by `get`, if there is one."""
        newest = self.deletes.last_end(get)
        for value in _values(get):
            end = self.puts[value].last_end(get) if value in self.puts else -1
            if end < 0:
                return Proof.of("unexpected", f"a get found {value_text(value)}, which had not been written", get)
            newest = max(newest, end)
        place = bisect_left(self.ended, get.began, key=end_of)
        missed = self.newest[place - 1] if place else None
        if missed is None or newest >= missed.began:
            return None
        older = (self.puts[value].writes[0] for value in _values(get))
        return Proof.of(
            "stale", f"a get missed the {describe_operation(missed)}, and found no later value", get, missed, *older
        )


def _values(get: Operation) -> list[Atom]:
    """The values that a get found. Some stores return null for no value, and a single value without a list."""
    result = get.result
    if isinstance(result, Compound) and _is_list(result):
        return elements(plain(result), get)
    return [] if result is None else [atom(result)]


def _newer(one: Operation, other: Operation) -> Operation:
    return one if one.began > other.began else other

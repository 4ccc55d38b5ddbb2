"""Compares the order of a file's events with the order that their `time` and `index` claim.

The order of the file counts, as in Jepsen, whose threads read the clock a moment before or after they record an event.
So a small step back in time is only noted. A file is refused if no such delay can explain its times, as when the logs
of several clients were put one after the other.
"""

from array import array
from bisect import bisect_left
from itertools import compress, islice, pairwise
from operator import gt
from typing import Any

from playground.checks.histories.events import Events, Line, Remarks
from playground.checks.histories.history import Operation
from playground.checks.histories.values import NEMESIS, BadLine

LATEST = 10**30
"""Times from here on, and negative ones, are placeholders."""


def _advice(field: str) -> str:
    return f"--order {field} sorts the events by it, and --order file takes them as they are"


def in_order_of(field: str, events: Events, remarks: Remarks) -> Events:
    """The events sorted by `time` or `index`, and numbered anew. Raises BadLine."""
    found: list[Line] = []
    for number, line in events:
        if line.process != NEMESIS:
            if not isinstance(getattr(line, field), int | float):
                raise BadLine(number, f'--order {field} needs a number as "{field}" in every event')
            found.append(line)
    remarks.notes[f"The events are sorted by their {field}, and lines are counted in that order."] = None
    yield from enumerate(sorted(found, key=lambda line: getattr(line, field)), 1)


class _Stamps:
    """One field of the events that have it, by position."""

    def __init__(self) -> None:
        self.positions = array("q")
        self.values = array("d")

    def add(self, position: int, value: Any) -> None:
        if (value.__class__ is int or value.__class__ is float) and 0 <= value < LATEST:
            self.positions.append(position)
            self.values.append(value)

    def at(self, position: int) -> float | None:
        place = bisect_left(self.positions, position)
        return self.values[place] if place < len(self.positions) and self.positions[place] == position else None

    def steps_back(self) -> list[int]:
        """The positions at which the value is lower than before."""
        return list(
            compress(islice(self.positions, 1, None), map(gt, self.values, islice(self.values, 1, None), strict=False))
        )


class Chronology:
    """The times and indexes of one service's events."""

    def __init__(self) -> None:
        self.times = _Stamps()
        self.indexes = _Stamps()

    def notes(self, operations: list[Operation]) -> list[str]:
        """What disagrees with the order of the file, and may be left so. Raises BadLine for what may not."""
        notes = []
        if back := self.times.steps_back():
            self._refuse_contradictions([operation for operation in operations if operation.outcome == "ok"])
            ended = [operation for operation in operations if operation.ended is not None]
            if all((one.ended or 0) < other.began for one, other in pairwise(ended)):  # No two threads were at work.
                raise BadLine(back[0], f"time runs backwards here; {_advice('time')}")
            notes.append(f"Time runs backwards in line {back[0]} ({len(back):,} in all); the order of the file counts.")
        if back := self.indexes.steps_back():
            if len(set(self.indexes.values)) == len(self.indexes.values):
                raise BadLine(back[0], f'"index" runs backwards here; {_advice("index")}')
            notes.append(f"The index runs backwards in line {back[0]} and repeats; the order of the file counts.")
        return notes

    def _refuse_contradictions(self, done: list[Operation]) -> None:
        waiting = sorted(done, key=lambda operation: -(operation.ended or 0))
        latest = -1.0
        line = 0
        for operation in done:
            while waiting and (waiting[-1].ended or 0) < operation.began:
                earlier = waiting.pop()
                latest, line = max((latest, line), (self.times.at(earlier.began) or 0, earlier.began))
            ended = self.times.at(operation.ended or 0)
            if ended is not None and ended < latest:
                what = f"time runs backwards: this operation ended before that of line {line} began"
                raise BadLine(operation.ended or 0, f"{what}; {_advice('time')}")

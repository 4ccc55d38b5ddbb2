"""The entries of a trace, and their layout as lines. An entry tells of one step, or of several in a row."""

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import compress

from playground.text import join_with_and
from playground.usercode.hosts.program import BEGINNING as TRACEBACK
from playground.usercode.hosts.program import outside_libraries

WIDTH = 100
MARGIN = " " * 8
MOST_OF_A_TRACEBACK = 30
MOST_PRINTED = 4
"""Lines under one entry of a folded story."""
CONTINUATION = re.compile(r"""(\w+: )?[\s{}\[\]()'"]""")
"""The beginning of a line that is a piece of a value, perhaps after the name of its server."""
ANSWERS = "REPLIES to"
"""Begins each effect that is an answer to a client."""


@dataclass
class Entry:
    """What is told of the scenes `first` to `last`, which are counted from 1: `nodes` get `what` from `sources`."""

    first: int
    last: int
    nodes: list[str] = field(default_factory=list)
    what: str = ""
    sources: list[str] = field(default_factory=list)
    mark: str = ""
    effects: list[str] = field(default_factory=list)
    printed: list[str] = field(default_factory=list)
    lost: dict[str, list[str]] = field(default_factory=dict)
    """By type: the targets of the messages that never arrive."""
    fate: str = "LOST"
    """What those messages are called."""
    paused: list[str] = field(default_factory=list)
    """The servers whose timers become overdue here, if the failure needs a pause."""

    @property
    def numbers(self) -> range:
        return range(self.first, self.last + 1)

    @property
    def answers(self) -> list[str]:
        return [effect for effect in self.effects if effect.startswith(ANSWERS)]

    def lines(self) -> Iterator[str]:
        """The entry behind the numbers of its scenes, without what was printed."""
        numbers = str(self.first) if self.first == self.last else f"{self.first}-{self.last}"
        return wrapped(f"{numbers:>6}  ", self.clauses())

    def clauses(self) -> list[str]:
        head = f"{join_with_and(self.nodes)} {self.what}".strip()
        if self.sources:
            verb = "receives" if len(self.nodes) == 1 else "receive"
            head = f"{join_with_and(self.nodes)} {verb} {self.what} from {join_with_and(self.sources)}"
        parts = list(self.effects)
        if self.lost:
            lost = ", ".join(f"{kind} to {' '.join(targets)}" for kind, targets in self.lost.items())
            parts.append(f"{self.fate}: {lost}")
        if self.paused:
            parts.append(f"PAUSE: timers are overdue on {join_with_and(self.paused)}")
        if self.mark:
            head += f" {self.mark}"
        if parts:
            head += ":"
        clauses = [head, *(f"{part}," for part in parts[:-1])]
        return [*clauses, *parts[-1:]]


def quoted(printed: Sequence[str], folds: bool) -> Iterator[str]:
    """What a server has printed or logged. A folded story has only the last lines, and one line for each."""
    opening = f"{MARGIN}  | "
    room = WIDTH - len(opening)
    if folds and len(printed) > MOST_PRINTED:
        shown = ([line for line in printed if not CONTINUATION.match(line)] or printed)[1 - MOST_PRINTED :]
        printed = [f"({len(printed) - len(shown)} more lines)", *shown]
    for line in printed:
        if folds:
            yield opening + (line if len(line) <= room else f"{line[: room - 1]}…")
        else:
            yield from (opening + line[start : start + room] for start in range(0, len(line), room))


def with_traceback(printed: list[str]) -> Iterator[str]:
    """Like `quoted` in a folded story, but the last traceback keeps all frames of the user's code."""
    start = len(printed) - 1 - printed[::-1].index(TRACEBACK)
    yield from quoted(printed[:start], folds=True)
    own = [*compress(printed[start:], outside_libraries(printed[start:]))][-MOST_OF_A_TRACEBACK:]
    # With the whole path, a row could end in the middle of the file's name or of the line number.
    yield from quoted([line.replace(f'File "{os.getcwd()}{os.sep}', 'File "') for line in own], folds=False)


def wrapped(opening: str, clauses: Sequence[str]) -> Iterator[str]:
    """Lines break between clauses, and within one only if it is too long for a line."""
    indent = f"{MARGIN}    "
    pieces = (
        word for clause in clauses for word in (clause.split(" ") if len(clause) > WIDTH - len(indent) else (clause,))
    )
    line = ""
    for piece in pieces:
        if line and len(line) + 1 + len(piece) > WIDTH:
            yield line
            line = ""
            opening = indent
        line = f"{line} {piece}" if line else f"{opening}{piece}"[:WIDTH]
    yield line

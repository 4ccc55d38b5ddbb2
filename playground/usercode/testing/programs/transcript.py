"""What the programs of a run have printed."""

from collections import defaultdict
from typing import NamedTuple

from algorithms.machine import Note
from nodes.observation import Observation, Turn, Watch
from playground.model.catalogue import PROGRAM
from playground.usercode.hosts.program import Tracebacks
from playground.usercode.hosts.program.calls import ERROR


class Printed(NamedTuple):
    """A line at an instant (us). It is not `by_program` if the playground says it, as at the program's end."""

    at: int
    node: str
    text: str
    by_program: bool = True
    level: str = ""
    """As in `calls.Print`, or `CAUGHT`."""


class Transcript:
    """Collects the lines of a run that has `watch` as an observer."""

    def __init__(self) -> None:
        self.lines: list[Printed] = []
        self.watch = Watch(self._observe, PROGRAM)
        self._tracebacks: dict[str, Tracebacks] = defaultdict(Tracebacks)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self.lines += (self._printed(seen, effect) for effect in seen.effects if type(effect) is Note)

    def _printed(self, turn: Turn, note: Note) -> Printed:
        """A program may also print a traceback that it has kept as a text."""
        is_traceback = bool(note.rule) and self._tracebacks[turn.node].take(note.text)
        return Printed(turn.at, turn.node, note.text, bool(note.rule), ERROR if is_traceback else note.level)

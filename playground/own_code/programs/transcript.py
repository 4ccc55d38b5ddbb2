"""What the programs of a run have printed."""

from __future__ import annotations

from typing import NamedTuple

from algorithms.machine import Note
from nodes.observation import Observation, Turn, Watch
from playground.session.plugin.catalogue import PROGRAM


class Printed(NamedTuple):
    """A line at an instant (us). It is not `by_program` if the playground says it, as at the program's end."""

    at: int
    node: str
    text: str
    by_program: bool = True


class Transcript:
    """Collects the lines of a run that has `watch` as an observer."""

    def __init__(self) -> None:
        self.lines: list[Printed] = []
        self.watch = Watch(self._observe, PROGRAM)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            notes = (effect for effect in seen.effects if type(effect) is Note)
            self.lines += (Printed(seen.at, seen.node, note.text, bool(note.rule)) for note in notes)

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
    """Pass `watch` to a run as an observer."""

    def __init__(self) -> None:
        self.lines: list[Printed] = []
        self.watch = Watch(self._observe, PROGRAM)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is Turn:
            notes = (each for each in seen.effects if type(each) is Note)
            self.lines += (Printed(seen.at, seen.node, each.text, bool(each.rule)) for each in notes)

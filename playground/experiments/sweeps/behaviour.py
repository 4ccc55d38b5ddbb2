"""Tells which behaviour a run has shown, for any system: its coverage, seen from outside.

A behaviour is the shape of a turn, and whether the node has restarted a moment ago.
"""

from typing import NamedTuple
from zlib import crc32

from algorithms.units import SECOND
from nodes.observation import Booted, Injected, Observation, Turn
from playground.model import Spec
from playground.nemesis import Shape, shape_of
from playground.system_api import system_of

RECENTLY = SECOND // 2
BOOT = 10
"""A restart costs about as much as this many turns."""
MOST = 5_000
"""The most behaviours of one run. A program that makes up names without end must not fill the memory."""


class Reach(NamedTuple):
    """The checksums of a run's behaviours in ascending order, and its cost in turns."""

    behaviours: tuple[int, ...] = ()
    turns: int = 0


class Behaviours:
    """An observer of a whole run."""

    def __init__(self, spec: Spec) -> None:
        self._names = {service.name: system_of(service.kind).message_name for service in spec.services}
        self._shapes: set[tuple[Shape, bool]] = set()
        self._restarted_until: dict[str, int] = {}
        self._turns = 0

    def __call__(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self._turns += 1
            if seen.effects and len(self._shapes) < MOST:
                is_fresh = seen.at < self._restarted_until.get(seen.node, 0)
                self._shapes.add((shape_of(seen, self._names[seen.service]), is_fresh))
        elif type(seen) is Booted and seen.life > 1:
            self._restarted_until[seen.node] = seen.at + RECENTLY
            self._turns += BOOT
        elif type(seen) is Injected:
            self._turns += 1

    def reach(self) -> Reach:
        """What the run has shown so far."""
        texts = (
            repr((shape.service, shape.cause, is_fresh, sorted(shape.effects))) for shape, is_fresh in self._shapes
        )
        return Reach(tuple(sorted({crc32(text.encode()) for text in texts})), self._turns)

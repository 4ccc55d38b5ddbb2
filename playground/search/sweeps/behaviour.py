"""Tells which behaviour a run has shown, for any system: its coverage, seen from outside.

A behaviour is the shape of a turn: the kind of event, the kinds of messages and writes that follow, the rules that it
cites, and whether the node has restarted a moment ago. Values are left out, or every turn would be new.
"""

from __future__ import annotations

from typing import NamedTuple
from zlib import crc32

from algorithms.machine import Answer, Note, Received, Record, Send, TimerFired
from algorithms.units import SECOND
from nodes.observation import Booted, Observation, Turn
from playground.session.plugin.registry import system_of
from playground.session.spec import Spec

RECENTLY = SECOND // 2
MOST = 5_000
"""Of one run. A program that makes up names without end must not fill the memory."""
_NO_DIGITS = str.maketrans("", "", "0123456789")


class Reach(NamedTuple):
    """The checksums of a run's behaviours in ascending order, and the turns that it took."""

    behaviours: tuple[int, ...] = ()
    turns: int = 0


class Behaviours:
    """An observer of a whole run."""

    def __init__(self, spec: Spec) -> None:
        self._names = {each.name: system_of(each.kind).message_name for each in spec.services}
        self._shapes: set[tuple[object, ...]] = set()
        self._restarted_until: dict[str, int] = {}
        self._turns = 0

    def __call__(self, seen: Observation) -> None:
        if type(seen) is Turn:
            self._turns += 1
            if seen.effects and len(self._shapes) < MOST:
                self._shapes.add(self._shape(seen))
        elif type(seen) is Booted and seen.life > 1:
            self._restarted_until[seen.node] = seen.at + RECENTLY

    def _shape(self, turn: Turn) -> tuple[object, ...]:
        event, name_of = turn.event, self._names[turn.service]
        if type(event) is Received:
            cause = name_of(event.message)
        else:
            cause = event.name.partition(" ")[0].translate(_NO_DIGITS) if type(event) is TimerFired else _kind(event)
        effects = []
        for each in turn.effects:
            if type(each) is Note:
                effects.append(each.rule)
            elif type(each) is Send:
                effects.append(name_of(each.message))
            else:
                effects.append(_kind(each.result if type(each) is Answer else each))
        return turn.service, cause, turn.at < self._restarted_until.get(turn.node, 0), frozenset(effects)

    def reach(self) -> Reach:
        """What the run has shown so far."""
        texts = (repr((*each[:-1], sorted(each[-1]))) for each in self._shapes)  # type: ignore[call-overload]
        return Reach(tuple(sorted({crc32(each.encode()) for each in texts})), self._turns)


def _kind(value: Record) -> str:
    return type(value).__name__

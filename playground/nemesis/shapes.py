"""The shape of a turn: what kind of event it handled, and what kinds of effects followed.

Values are left out, or every turn would be new. Telling shapes apart needs no knowledge of any system.
"""

from collections.abc import Callable
from typing import NamedTuple

from algorithms.machine import Answer, Note, Received, Record, Send, TimerFired
from nodes.observation import Turn

_NO_DIGITS = str.maketrans("", "", "0123456789")


class Shape(NamedTuple):
    """`effects` are the kinds of its messages, writes and answers, and the rules that it cites."""

    service: str
    cause: str
    effects: frozenset[str]


def shape_of(turn: Turn, name_of: Callable[[Record], str]) -> Shape:
    """`name_of` gives the kind of a message of the turn's service."""
    event = turn.event
    if type(event) is Received:
        cause = name_of(event.message)
    elif type(event) is TimerFired:
        cause = event.name.partition(" ")[0].translate(_NO_DIGITS)
    else:
        cause = type(event).__name__
    effects = []
    for effect in turn.effects:
        if type(effect) is Note:
            effects.append(effect.rule)
        elif type(effect) is Send:
            effects.append(name_of(effect.message))
        else:
            effects.append(type(effect.result if type(effect) is Answer else effect).__name__)
    return Shape(turn.service, cause, frozenset(effects))

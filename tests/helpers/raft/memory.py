"""All that a machine remembers, as a value, so that a test can say that an event has changed nothing."""

from __future__ import annotations

from collections import deque
from enum import Enum

from msgspec import Struct

VALUES = (str, bytes, int, float, type(None), Enum, Struct)


def memory(thing: object) -> object:
    """A copy that equals a later one unless something in `thing` has changed. The last turn's effects do not count."""
    if isinstance(thing, VALUES) or callable(thing):
        return thing
    if isinstance(thing, dict):
        return {key: memory(value) for key, value in thing.items()}
    if isinstance(thing, list | tuple | deque):
        return [memory(each) for each in thing]
    slots = [name for kind in type(thing).__mro__ for name in getattr(kind, "__slots__", ())]
    names = [*slots, *getattr(thing, "__dict__", ())]
    return {name: memory(getattr(thing, name)) for name in names if name not in ("effects", "_effects")}

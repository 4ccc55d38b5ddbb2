"""When two states of a machine count as the same.

To keep the number of states finite, the model stores the age of an event instead of its timestamp. Ages are capped at
the longest timeout.
"""

from collections import deque
from collections.abc import Hashable, Iterator
from operator import itemgetter
from typing import Any

from algorithms.machine import Machine, Record

OF_THE_TURN = ("effects", "_effects", "now", "_now", "_outbox")
"""Attributes that hold the last turn, under the names that all machines here use."""


def fingerprint_of(machine: Machine, without: tuple[str, ...] = ()) -> Hashable:
    """All attributes of a machine, and of the objects in it, as one value.

    The last turn's effects do not count, nor does the order of a dictionary, which is the order of arrival. A system
    can leave out more by name, such as counters of attempts: two states that differ only in what is left out must
    behave alike from then on.
    """
    return _value(machine, frozenset((*OF_THE_TURN, *without)))


def _value(thing: Any, without: frozenset[str]) -> Hashable:
    if thing is None or isinstance(thing, str | int | float | bytes | Record):
        return thing
    if isinstance(thing, dict):
        return tuple(sorted(((repr(key), _value(item, without)) for key, item in thing.items()), key=itemgetter(0)))
    if isinstance(thing, list | tuple | deque):
        return tuple(_value(item, without) for item in thing)
    if isinstance(thing, set | frozenset):
        return tuple(sorted(map(repr, thing)))
    if callable(thing):
        return getattr(thing, "__qualname__", "")
    return (
        type(thing).__name__,
        *(_value(attribute, without) for name, attribute in _attributes(thing) if name not in without),
    )


def _attributes(thing: object) -> Iterator[tuple[str, Any]]:
    """In the order of their names, from `__dict__` and from the slots of all classes."""
    slots = [name for kind in type(thing).__mro__ for name in _slots(kind)]
    names = sorted({*getattr(thing, "__dict__", ()), *slots})
    return ((name, getattr(thing, name)) for name in names if hasattr(thing, name))


def _slots(kind: type) -> tuple[str, ...]:
    slots = kind.__dict__.get("__mypyc_attrs__") or kind.__dict__.get("__slots__", ())  # The first if it is compiled.
    return (slots,) if isinstance(slots, str) else tuple(slots)

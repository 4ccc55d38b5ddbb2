"""Makes the hashes of plain objects the same in every process, and with them the order of sets.

`PYTHONHASHSEED` pins only the hashes of texts and bytes. An object without a `__hash__` of its own is hashed by its
address. A set of tasks or of connections would then be visited in another order in each process.

Python offers no switch for this, so `pin` changes a slot of the interpreter. It is only for the processes in which
simulated programs run, and must come before their other imports: a dictionary cannot find a key whose hash has changed.
"""

import ctypes
import gc
import sys
from _weakref import ref
from functools import partial
from itertools import count

SLOTS_SEARCHED = 32

_counter = count(1)


def pin() -> None:
    """From now on, instances of newly defined classes are numbered in the order in which they are first hashed."""
    if sys.implementation.name != "cpython":
        return
    by_address = object.__hash__
    earlier = _all_classes()
    numbers: dict[int, tuple[int, object]] = {}

    def by_number(self: object) -> int:
        address = by_address(self)  # `id` would call the audit hook, which is written in Python.
        if (known := numbers.get(address)) is not None:
            return known[0]
        if by_address(type(self)) in earlier or not type(self).__weakrefoffset__:
            # It may be a key already, or nothing would tell us when its address is given to another object.
            return address
        numbers[address] = known = next(_counter), ref(self, partial(numbers.pop, address))
        return known[0]

    _set_hash(object, by_number)


def count_anew() -> None:
    """Let the next numbers be independent of how many objects the start of this process has hashed."""
    global _counter
    _counter = count(1 << 20)


def _all_classes() -> dict[int, type]:
    """By their hashes as plain objects, which differ just as their addresses do."""
    found: dict[int, type] = {}
    waiting: list[type] = [object]
    while waiting:
        kind = waiting.pop()
        if object.__hash__(kind) not in found:
            found[object.__hash__(kind)] = kind
            waiting += type.__subclasses__(kind)
    return found


def _set_hash(kind: type, function: object) -> None:
    """Do what `kind.__hash__ = function` would, if built-in types allowed it."""

    class Model:
        def __hash__(self) -> int:
            return 0

    def slots(of: type) -> ctypes.Array[ctypes.c_void_p]:
        return (ctypes.c_void_p * SLOTS_SEARCHED).from_address(id(of))

    # A list is unhashable, so the slot in which it has this function is `tp_hash`.
    unhashable = ctypes.cast(ctypes.pythonapi.PyObject_HashNotImplemented, ctypes.c_void_p).value
    place = list(slots(list)).index(unhashable)
    gc.get_referents(vars(kind))[0]["__hash__"] = function
    slots(kind)[place] = slots(Model)[place]
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(kind))

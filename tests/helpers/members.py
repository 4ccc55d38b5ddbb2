"""Lists the names and members that the API reference and the guides show, and checks that such a list still holds.

`make promised-names` writes them to `tests/promised_names.txt`. Each line is one of:

    module:Class.name                  a constant, field, property or attribute
    module:Class.name(self, a, b=...)  a function, method or constructor
    async module:Class.name(self)      a coroutine function
"""

from __future__ import annotations

import dis
import enum
import inspect
import sys
from contextlib import suppress
from functools import cache
from importlib import import_module
from itertools import pairwise
from pathlib import Path

if __name__ == "__main__":
    sys.path.append(str(Path(__file__).parents[1]))
    import_module("helpers")
    sys.path.pop()  # Otherwise tests/playground would hide an editable install of the package.

import playground
from helpers.documented import Manual
from helpers.signatures import OURS, found_at, misfit, parameters_of

PLACEHOLDER_INIT = "_no_init_or_replace_init"
"""A subclass of `Protocol` has this constructor, which accepts any arguments, until its first instance is created."""
PROTOCOLS = ("__aenter__", "__aiter__", "__bool__", "__call__", "__enter__", "__getitem__", "__iter__", "__len__")


def _is_ours(value):
    return (getattr(value, "__module__", None) or "").partition(".")[0] in OURS


@cache
def attributes_of(kind):
    """Return the public names that a class and our base classes define, declare, or assign on `self`."""
    names = set()
    for base in filter(_is_ours, kind.__mro__):
        names.update(vars(base), inspect.get_annotations(base))
        methods = map(inspect.unwrap, filter(inspect.isfunction, vars(base).values()))
        for method in filter(inspect.isfunction, methods):
            names.update(_assigned_in(method))
    return {name for name in names if not name.startswith("_") or name in PROTOCOLS}


def _assigned_in(method):
    for load, store in pairwise(dis.get_instructions(method)):
        # One instruction can load two variables.
        target = load.argval[-1] if isinstance(load.argval, tuple) and load.argval else load.argval
        if store.opname == "STORE_ATTR" and target == "self":
            yield store.argval


def _line(place, value):
    if inspect.isclass(value) and value.__init__.__name__ == PLACEHOLDER_INIT:
        return place
    if callable(value) and _is_ours(value) and not isinstance(value, enum.EnumType):
        with suppress(NameError, TypeError, ValueError):  # Some classes have no signature.
            prefix = "async " if inspect.iscoroutinefunction(value) else ""
            return f"{prefix}{place}{parameters_of(value)}"
    return place


def promised_lines(root):
    """Return the sorted lines for the names that the manual of the source tree at `root` shows."""
    return lines_promised_by(Manual(root))


def lines_promised_by(manual):
    shown_members = {*manual.members(), *PROTOCOLS}
    return sorted({line for place in manual.places() for line in _lines_of(place, shown_members)})


def _lines_of(place, shown_members):
    """Yield the line of a documented name, and those of its documented members if it is a class."""
    module, name = place.split(":")
    if not hasattr(import_module(module), name):  # A submodule.
        return
    value = found_at(place)
    yield _line(place, value)
    if inspect.isclass(value):
        for member in attributes_of(value) & shown_members:
            yield _line(f"{place}.{member}", getattr(value, member, None))


def place_of(line):
    """Return the `module:name` or `module:Class.member` that a line is about."""
    return line.removeprefix("async ").partition("(")[0]


def breakage(line):
    """Return why code that relies on this line would fail now, or None if it still works."""
    call = line.removeprefix("async ")
    place, is_callable, _ = call.partition("(")
    if not is_callable:
        return _attribute_breakage(place)
    if reason := misfit(call):
        return reason
    if inspect.iscoroutinefunction(found_at(place)) != line.startswith("async "):
        return f"{line}: changed between async and sync"
    return None


def _attribute_breakage(place):
    module, path = place.split(":")
    name, _, member = path.partition(".")
    try:
        owner = getattr(import_module(module), name)
    except (AttributeError, ImportError) as error:
        return f"{place}: {error}"
    if not member:
        return None
    if _is_ours(method := inspect.getattr_static(owner, member, None)) and inspect.isfunction(method):
        return f"{place}: is now a method"
    if hasattr(owner, member) or member in attributes_of(owner):
        return None
    return f"{place}: no such attribute"


if __name__ == "__main__":
    print(*promised_lines(Path(playground.__file__).parents[1]), sep="\n")

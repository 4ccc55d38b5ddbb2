"""Lists the methods, fields and arguments of everything that the manual documents.

At a release, save them: `python -P tests/helpers/members.py > tests/surface/COMMIT.members`. Each line is one of:

    module:Class.name                  a constant, field, property or attribute
    module:Class.name(self, a, b=...)  a function, method or constructor
    async module:Class.name(self)      a coroutine function

With `--all`, it lists those of every public name, for `COMMIT.all-members.gz`.
"""

from __future__ import annotations

import dis
import enum
import inspect
import re
import sys
from collections import defaultdict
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
from helpers import public_names
from helpers.signatures import OURS, earlier_forms, found_at, misfit, offered, parameters_of

ROOT = Path(playground.__file__).parents[1]
TILES = "tui.tiles."
PASSED_TO_USERS = (
    "playground.testing.trial:CheckedCluster",
    "tui.drawing.canvas:Canvas",
    "tui.frame.moment:Moment",
    "tui.frame.scene:Scene",
)
"""The guides use instances of these classes without importing or naming the classes."""
PYTHON_PAGES = ("guide/system-as-a-plug-in", "guide/trio-programs", "guide/pytest-plugin", "guide/model-checking")
"""On these pages, a capitalized name in backticks is a class. Elsewhere, most such names are message types."""
PLACEHOLDER_INIT = "_no_init_or_replace_init"
"""A subclass of `Protocol` has this constructor, which accepts any arguments, until its first instance is created."""
PROTOCOLS = ("__aenter__", "__aiter__", "__bool__", "__call__", "__enter__", "__getitem__", "__iter__", "__len__")


def documented():
    """Yield the `module:name` of everything that the manual exports, imports or names, and of every tile part."""
    yield from offered()
    yield from PASSED_TO_USERS
    homes = defaultdict(list)
    for module, *names in map(str.split, public_names.lines_of(ROOT)):
        for name in names:
            homes[name].append(module)
            if module.startswith(TILES):
                yield f"{module}:{name}"
    for page in PYTHON_PAGES:
        yield from _classes_named_in((ROOT / "docs" / f"{page}.md").read_text("utf-8"), homes)


def public():
    """Yield the `module:name` of every public name, except in modules that need a browser or a missing library."""
    for module, *names in map(str.split, public_names.lines_of(ROOT)):
        with suppress(ModuleNotFoundError):
            import_module(module)
            yield from (f"{module}:{name}" for name in names)


def _classes_named_in(text, homes):
    """Yield the classes that a page names. An ambiguous name counts in the plug-in interface and in cited files."""
    for name in set(re.findall(r"`([A-Z][a-z]\w+)[`.(]", text)):
        for module in homes[name]:
            is_cited = f"{module.replace('.', '/')}.py" in text
            if len(homes[name]) == 1 or is_cited or module.startswith("playground.session.plugin."):
                yield f"{module}:{name}"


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
        # From Python 3.13 on, one instruction can load two variables.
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


def lines_of(place):
    """Yield the line of a documented name, and those of its members if it is a class."""
    module, name = place.split(":")
    if not hasattr(import_module(module), name):  # A submodule.
        return
    value = found_at(place)
    yield _line(place, value)
    if inspect.isclass(value):
        for member in attributes_of(value):
            yield _line(f"{place}.{member}", getattr(value, member, None))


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
    if any(hasattr(kind, member) or member in attributes_of(kind) for kind in (owner, *earlier_forms(owner))):
        return None
    return f"{place}: no such attribute"


if __name__ == "__main__":
    places = set(public() if "--all" in sys.argv else documented())
    print(*sorted({line for place in places for line in lines_of(place)}), sep="\n")

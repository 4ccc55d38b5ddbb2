"""How the functions and classes that a release offers are called: a line for each, with its parameters.

At a release, save them: `python -P tests/helpers/signatures.py > tests/surface/COMMIT.calls`. A release offers the
names of its API page and those that its manual, examples and labs import, each class with its public methods. Names
given as arguments, such as `module:name`, are listed too: a name that gets an entry in `moved.py` belongs in the list.
"""

from __future__ import annotations

import ast
import enum
import inspect
import re
import sys
from contextlib import suppress
from importlib import import_module
from operator import attrgetter
from pathlib import Path

import playground

OURS = ("algorithms", "cluster_playground", "nodes", "playground", "tui")
TEACHING = (
    "*.md",
    "docs/**/*.md",
    "examples/**/*.*",
    "playground/extras/labs/*/*.*",
    "tests/outside_system/*/**/*.py",
)
IMPORT = re.compile(rf"^ *from ((?:{'|'.join(OURS)})[\w.]*) import (\([^)]*\)|.*)", re.MULTILINE)


def offered():
    root = Path(playground.__file__).parents[1]
    yield from (f"playground:{name}" for name in getattr(playground, "__all__", ()))
    for path in (path for pattern in TEACHING for path in root.glob(pattern) if path.suffix in (".md", ".py")):
        for module, names in IMPORT.findall(path.read_text(encoding="utf-8")):
            yield from (f"{module}:{name}" for name in re.findall(r"(?:^|[(,])\s*(\w+)", names.partition("#")[0]))


def found_at(place):
    module, name = place.split(":")
    found = attrgetter(name)(import_module(module))
    if isinstance(found, property):  # The old name of a method.
        return found.fget(attrgetter(name.rpartition(".")[0])(import_module(module)))
    return found


def parameters_of(function):
    """As in a `def`, without types, and with `...` for each default."""
    plain = (each.replace(annotation=each.empty) for each in inspect.signature(function).parameters.values())
    shown = [each if each.default is each.empty else each.replace(default=...) for each in plain]
    return str(inspect.Signature(shown)).replace("Ellipsis", "...")


def lines_of(place):
    with suppress(AttributeError, ImportError):  # A module, or a name that only another release has.
        found = found_at(place)
        if isinstance(found, enum.EnumType) or getattr(found, "__module__", "").partition(".")[0] not in OURS:
            return
        with suppress(NameError, TypeError, ValueError):  # A constant, or a class that cannot tell its signature.
            yield place + parameters_of(found)
        for name, method in inspect.getmembers(found, inspect.isfunction) if inspect.isclass(found) else ():
            if name[0] != "_" and method.__module__.partition(".")[0] in OURS:
                yield f"{place}.{name}{parameters_of(method)}"


def earlier_forms(function):
    """Return the earlier functions or classes to which `compat` passes the calls that are written for them."""
    return getattr(function, "earlier_forms", ())


def misfit(line):
    """Why a call that this line allows would fail today; None if none would."""
    place, bracket, rest = line.partition("(")
    old = ast.parse(f"def _{bracket}{rest}: ...").body[0].args
    try:
        found = found_at(place)
    except (AttributeError, ImportError) as error:
        return f"{line}: {error}"
    reasons = [_misfit_of(function, old) for function in (found, *earlier_forms(found))]
    return f"{line}: {reasons[0]}" if all(reasons) else None


def _new_keywords(function):
    """Return the current names of the parameters that `compat` accepts under an old name, also for a constructor."""
    for wrapped in (function, function.__init__, function.__new__):
        if names := getattr(wrapped, "new_keywords", None):
            return names
    return {}


def _misfit_of(function, old):
    fixed = [each.arg for each in (*old.posonlyargs, *old.args) if each in old.posonlyargs or each.arg == "self"]
    places = [each.arg for each in (*old.posonlyargs, *old.args)]
    named = {each.arg: default for each, default in zip(old.kwonlyargs, old.kw_defaults, strict=True)}
    new = _new_keywords(function)
    try:
        today = inspect.signature(function)
        today.bind(*places[: len(places) - len(old.defaults)], **{key: 0 for key in named if named[key] is None})
        by_place = today.bind(*places, **named)
        today.bind(*fixed, **{new.get(name, name): name for name in places[len(fixed) :]}, **named)
    except TypeError as error:
        return str(error)

    kinds = {parameter.kind for parameter in today.parameters.values()}
    if old.vararg and inspect.Parameter.VAR_POSITIONAL not in kinds:
        return f"*{old.vararg.arg} is gone"
    if old.kwarg and inspect.Parameter.VAR_KEYWORD not in kinds:
        return f"**{old.kwarg.arg} is gone"
    for parameter, argument in by_place.arguments.items():
        if argument not in places[len(fixed) :] or parameter == new.get(argument, argument):
            continue
        # A record recognizes the value of its renamed field by type, in whichever position is the last.
        if argument != places[-1] or argument != getattr(function, "_old_field", None):
            return f"{argument} is in another place"
    return None


if __name__ == "__main__":
    print(*sorted({line for place in {*offered(), *sys.argv[1:]} for line in lines_of(place)}), sep="\n")

"""Writes a signature as a line, such as `module:name(a, b=...)`, and checks that the calls it allows still work."""

from __future__ import annotations

import ast
import inspect
from importlib import import_module
from operator import attrgetter

OURS = ("algorithms", "cluster_playground", "nodes", "playground", "tui")


def found_at(place):
    module, name = place.split(":")
    return attrgetter(name)(import_module(module))


def parameters_of(function):
    """As in a `def`, without types, and with `...` for each default."""
    plain = (each.replace(annotation=each.empty) for each in inspect.signature(function).parameters.values())
    shown = [each if each.default is each.empty else each.replace(default=...) for each in plain]
    return str(inspect.Signature(shown)).replace("Ellipsis", "...")


def misfit(line):
    """Why a call that this line allows would fail today; None if none would."""
    place, bracket, rest = line.partition("(")
    old = ast.parse(f"def _{bracket}{rest}: ...").body[0].args
    try:
        found = found_at(place)
    except (AttributeError, ImportError) as error:
        return f"{line}: {error}"
    reason = _misfit_of(found, old)
    return f"{line}: {reason}" if reason else None


def _misfit_of(function, old):
    fixed = [each.arg for each in (*old.posonlyargs, *old.args) if each in old.posonlyargs or each.arg == "self"]
    places = [each.arg for each in (*old.posonlyargs, *old.args)]
    named = {each.arg: default for each, default in zip(old.kwonlyargs, old.kw_defaults, strict=True)}
    try:
        today = inspect.signature(function)
        today.bind(*places[: len(places) - len(old.defaults)], **{key: 0 for key in named if named[key] is None})
        by_place = today.bind(*places, **named)
        today.bind(*fixed, **{name: name for name in places[len(fixed) :]}, **named)
    except TypeError as error:
        return str(error)

    kinds = {parameter.kind for parameter in today.parameters.values()}
    if old.vararg and inspect.Parameter.VAR_POSITIONAL not in kinds:
        return f"*{old.vararg.arg} is gone"
    if old.kwarg and inspect.Parameter.VAR_KEYWORD not in kinds:
        return f"**{old.kwarg.arg} is gone"
    for parameter, argument in by_place.arguments.items():
        if argument in places[len(fixed) :] and parameter != argument:
            return f"{argument} is in another place"
    return None

"""Puts simulated functions and classes in the place of real ones, also where a module has kept a real one."""

from __future__ import annotations

import errno
import os
import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from types import BuiltinFunctionType, FunctionType, ModuleType

OURS = ("playground.", "cluster_playground", "importlib._bootstrap", "_frozen_importlib", "zipimport")
"""These modules keep the real things."""
GAP = "_playground_gap"
"""The attribute of an `unsupported` error that says what the program does."""

_replaced: dict[int, tuple[object, object]] = {}
"""By the `id` of a real thing: that thing, and its stand-in."""
REMOVED: list[tuple[str, str]] = []
"""The module and the name of each thing that this platform has, and a simulation does not."""


def replace(owner: object, name: str, stand_in: object) -> None:
    """Replace an attribute of a module or a class, if this platform has it."""
    if not hasattr(owner, name):
        return
    real = getattr(owner, name)
    if isinstance(real, BuiltinFunctionType) and isinstance(stand_in, FunctionType):
        stand_in = staticmethod(stand_in)  # Like the real one, it must not become a method when a class keeps it.
    if callable(real) and not isinstance(owner, type):
        _replaced[id(real)] = real, stand_in
    setattr(owner, name, stand_in)


def remove(owner: ModuleType, *names: str) -> None:
    """Make it look as if this platform had no such functions. Libraries then do without them."""
    for name in names:
        if hasattr(owner, name):
            delattr(owner, name)
            REMOVED.append((owner.__name__, name))


def rebind() -> None:
    """Give the stand-ins to the modules that were imported earlier, and have kept real things, also as defaults."""
    for name, module in list(sys.modules.items()):
        if name.startswith(OURS) or not str(getattr(module, "__file__", "")).endswith(".py"):
            continue
        classes = [each for each in vars(module).values() if isinstance(each, type) and each.__module__ == name]
        for owner in (module, *classes):
            for attribute, value in list(vars(owner).items()):
                kept = value.__func__ if type(value) is staticmethod else value
                if id(kept) in _replaced:
                    setattr(owner, attribute, _stand_in_for(kept))
                elif isinstance(kept, FunctionType) and kept.__defaults__:
                    kept.__defaults__ = tuple(map(_stand_in_for, kept.__defaults__))


def _stand_in_for(thing: object) -> object:
    return _replaced[id(thing)][1] if id(thing) in _replaced else thing


def failure(number: int, *paths: object) -> OSError:
    """The exception that a system call raises for this `errno`."""
    return OSError(number, os.strerror(number), *paths)


def unsupported(number: int, action: str) -> OSError:
    """An error that Linux would not give. A program may do without; if it does not catch this, the run is refused."""
    error = failure(number)
    vars(error)[GAP] = action
    return error


def would_block() -> OSError:
    return failure(errno.EAGAIN)


_adaptations: dict[str, Callable[[ModuleType], None]] = {}


class Finder:
    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
        if name not in _adaptations or (spec := PathFinder.find_spec(name, path)) is None or spec.loader is None:
            return None
        load = spec.loader.exec_module

        def load_and_adapt(module: ModuleType) -> None:
            load(module)
            _adaptations[name](module)

        vars(spec.loader)["exec_module"] = load_and_adapt
        return spec


def after_import(name: str, adapt: Callable[[ModuleType], None]) -> None:
    """Change a library's module right after it is imported, which most programs never do."""
    if not _adaptations:
        sys.meta_path.insert(0, Finder)
    _adaptations[name] = adapt

"""Gives each server its own copy of every module of the user's, as a process of its own would have.

A server's modules are in `sys.modules` only during its turns, so an import inside a handler finds them too. Python's
library and installed packages are shared, because many of them cannot be imported twice.
"""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType

from cluster_playground.clashes import hidden_by, joint_packages
from playground.io import Source

RESERVED = sys.stdlib_module_names | {"playground", "cluster_playground", "msgspec"}
"""The playground itself needs these during a turn, so no file beside a class can replace them."""


class Folder:
    """Where a class finds its modules. `is_own` tells the user's files from others."""

    def __init__(self, path: str, sources: Sequence[Source], is_own: Callable[[str], bool]) -> None:
        self.path = path
        self.is_own = is_own
        self._sources = sources
        ours = hidden_by(path)
        imported = {name for source in sources for name in source.packages} - RESERVED - {*ours}
        taken = {name for name in imported & sys.modules.keys() if self._replaces(sys.modules[name], name)}
        self.hidden = [*ours, *(name for name in list(sys.modules) if name.partition(".")[0] in taken)]
        """What this process has imported under the names of the user's modules, such as the copies of a test."""

    def _replaces(self, loaded: ModuleType, name: str) -> bool:
        beside = self.find(name)
        return self.owns(loaded) or bool(beside and beside.origin and self.is_own(beside.origin))

    def content_of(self, file: str) -> bytes:
        """Empty if the class does not plainly import that file."""
        path = os.path.abspath(file)
        return next((source.content for source in self._sources if os.path.abspath(source.path) == path), b"")

    def find(self, name: str) -> ModuleSpec | None:
        """As for a script, its folder comes first, but a folder without `__init__.py` comes last."""
        spec = None if name in RESERVED else PathFinder.find_spec(name, [self.path])
        return spec if spec and (spec.has_location or not PathFinder.find_spec(name)) else None

    def owns(self, module: object) -> bool:
        names = getattr(module, "__dict__", {})
        if file := names.get("__file__"):
            return self.is_own(file)
        return any(self.is_own(f"{folder}/__init__.py") for folder in names.get("__path__", ()))


class OwnModules:
    """The modules of one execution of a file. The user's code runs inside a `with` block of this object."""

    def __init__(self, folder: Folder, main: ModuleType) -> None:
        self.folder = folder
        self.main = main
        self.by_name = {main.__name__: main}
        self.sought: list[str] = []
        """What Python has tried to import in this block."""
        self.has_files = False
        """Whether the code has created any `scratch_files`."""
        self._joint = joint_packages(folder.path) if folder.hidden else {}
        self._others: dict[str, ModuleType] = {}
        if _Finder not in sys.meta_path:
            sys.meta_path.insert(0, _Finder)

    def __enter__(self) -> None:
        if self.folder.hidden:
            self._others = {name: sys.modules.pop(name) for name in self.folder.hidden if name in sys.modules}
            sys.modules.update(self._joint)
        sys.modules.update(self.by_name)
        _current.modules = self

    def __exit__(self, *exception: object) -> None:
        _current.modules = None
        if self.sought:
            self.by_name |= {name: sys.modules[name] for name in self.sought if self.folder.owns(sys.modules.get(name))}
            self.sought.clear()
        for name in self.by_name:
            if name != self.main.__name__:  # Its name is ours, and a user's model may still need it.
                sys.modules.pop(name, None)
        if self._others:
            sys.modules.update(self._others)


_current = threading.local()


class _Finder:
    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
        if (modules := current_modules()) is None:
            return None
        modules.sought.append(name)
        return modules.folder.find(name) if path is None else None


def current_modules() -> OwnModules | None:
    """The modules of the server whose turn this thread is running; None outside the turns of classes."""
    return getattr(_current, "modules", None)

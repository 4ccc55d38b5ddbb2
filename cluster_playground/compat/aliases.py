"""Keeps the old import paths of `moved.MOVED` working, through a finder on `sys.meta_path`.

Nothing is imported before somebody uses an old path, and every other import costs a few look-ups in a dictionary.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import find_spec
from operator import attrgetter
from types import CodeType, ModuleType
from typing import Any

from cluster_playground.compat.moved import MOVED
from cluster_playground.compat.renamed_keywords import KEYWORDS, accept_old_keywords
from cluster_playground.compat.renamed_members import MEMBERS, add_old_members

ADAPTERS = {
    "playground.session.language.words": "cluster_playground.compat.earlier_terminals",
    "tui.tiles.band": "cluster_playground.compat.tiles.band_calls",
}
"""For a module whose classes or functions have changed: the module whose `adapt` restores the released calls."""


class Aliases:
    """The finder for one table, whose entries `moved.MOVED` describes.

    `members` is like `renamed_members.MEMBERS`, and `keywords` like `renamed_keywords.KEYWORDS`. If `owns` is given,
    a module for which it returns False is left alone, even if the tables have its name.
    """

    def __init__(
        self,
        table: Mapping[str, str],
        members: Mapping[str, str] | None = None,
        keywords: Mapping[str, str] | None = None,
        owns: Callable[[ModuleSpec], bool] | None = None,
    ) -> None:
        self._owns = owns
        self._homes: dict[str, list[str]] = {module: [] for module in ADAPTERS}
        """By old module: where its contents are now."""
        self._renamed: dict[str, dict[str, str]] = {}
        """By old module: the names that have an entry of their own."""
        for old, new in table.items():
            module, _, name = old.partition(":")
            homes = self._homes.setdefault(module, [])
            if name:
                self._renamed.setdefault(module, {})[name] = new
            else:
                homes += new.split()
        self._members = _by_module(members or {})
        """By today's module and class: the members that had other names."""
        self._keywords = _by_module(keywords or {})
        """By today's module and function: the parameters that had other names."""
        for module in (*self._members, *self._keywords):
            self._homes.setdefault(module, [])
        packages = {name.rpartition(".")[0] + "." for name in self._homes}  # Few, and this runs at every start.
        self._parents = {name[:end] for name in packages for end, char in enumerate(name) if char == "." and end}

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        """The import system calls this for each module that is not loaded yet."""
        parent, _, child = name.rpartition(".")
        # The table can concern a module in three ways: it has an entry, its package has moved and took it along, or it
        # is a package above an old path. All other imports are left to Python.
        is_listed = name in self._homes
        moved_along = self._homes_of(parent)
        if not parent or not (is_listed or moved_along or name in self._parents):
            return None
        # If the path still has a file, that file is loaded. Its loader is wrapped if names have left the module, or if
        # it was a package whose old submodules must still be found.
        if (found := _source_of(name, path)) is not None:
            was_package = name in self._parents and found.submodule_search_locations is None
            if not is_listed and not was_package:
                return found
            if self._owns is not None and not self._owns(found):
                return found
            members = self._members.get(name, {})
            keywords = self._keywords.get(name, {})
            loader: Any = _Extending(found.loader, partial(self._moved_name, name), was_package, members, keywords)
            found.loader = loader
            return found
        # There is no file. A module without a home of its own is looked for in the new homes of its package. It may
        # still be listed, for single names that had left it before the package moved.
        has_home = bool(self._homes_of(name))
        if not has_home and (homes := [candidate for home in moved_along if _exists(candidate := f"{home}.{child}")]):
            self._homes[name] = homes[:1]
        elif not is_listed and name not in self._parents:
            return None
        return self._spec_of_old_path(name)

    def _homes_of(self, module: str) -> list[str]:
        return self._homes.get(module, [])

    def _spec_of_old_path(self, name: str) -> ModuleSpec:
        homes = self._homes_of(name)
        specs = [spec for module_name in homes if (spec := find_spec(module_name)) is not None]
        is_package = name in self._parents or any(
            module_spec.submodule_search_locations is not None for module_spec in specs
        )
        # An old package is a module of its own. Were it the new package, importing one of its old submodules would
        # set an attribute there, and could replace a function of the same name.
        is_same = len(homes) == 1 and not is_package and name not in self._renamed
        loader: Any = _Forwarding(homes, partial(self._moved_name, name), is_same)
        return ModuleSpec(name, loader, origin=specs[0].origin if specs else None, is_package=is_package)

    def _moved_name(self, module: str, name: str) -> Any:
        """The `__getattr__` of a module in the table: it is asked for the names that the module lacks."""
        # An entry for the name itself comes first. Its target may have moved again; `getattr` then comes back here.
        if new := self._renamed.get(module, {}).get(name):
            home, _, new_name = new.partition(":")
            return attrgetter(new_name or name)(import_module(home or module))
        # `from package import name` asks here before it looks for a submodule, which must win.
        path = vars(sys.modules[module]).get("__path__")
        if not name.startswith("__") and not (path and _source_of(f"{module}.{name}", path)):
            for home in self._homes_of(module):
                if hasattr(import_module(home), name):
                    return getattr(import_module(home), name)
        raise AttributeError(f"module {module!r} has no attribute {name!r}")


def _by_module(table: Mapping[str, str]) -> dict[str, dict[str, str]]:
    """Group the entries of a table whose keys are `module:name`."""
    grouped: dict[str, dict[str, str]] = {}
    for place, pairs in table.items():
        module, _, name = place.partition(":")
        grouped.setdefault(module, {})[name] = pairs
    return grouped


def _source_of(module: str, path: Sequence[str] | None) -> ModuleSpec | None:
    """A folder without `__init__.py` does not count: `git pull` leaves that of a moved package, with its bytecode."""
    found = PathFinder.find_spec(module, path)
    return found if found is not None and found.loader is not None else None


def _is_ours(spec: ModuleSpec) -> bool:
    """Whether a module was installed beside this package. A user's code may have its own `nodes.world`, for example."""
    depth = spec.name.count(".") + (spec.submodule_search_locations is not None)
    root = os.path.dirname(spec.origin or "")
    for _ in range(depth):
        root = os.path.dirname(root)
    return os.path.isdir(os.path.join(root, "cluster_playground"))


def _exists(module: str) -> bool:
    try:
        return find_spec(module) is not None
    except ModuleNotFoundError:  # Its parent is not a package.
        return False


class _OldModule(ModuleType):
    """Stands for a package that has moved, or for a module whose contents went to several places."""

    def __setattr__(self, name: str, value: object) -> None:
        """Importing `old.write` must not hide a function `write` that the package exports."""
        if not isinstance(value, ModuleType) or isinstance(getattr(self, name, value), ModuleType):
            super().__setattr__(name, value)


class _Forwarding:
    """The loader of an old path that has no file any more. With `is_same`, it yields the new module itself."""

    def __init__(self, homes: list[str], look_up: Any, is_same: bool) -> None:
        self._homes = homes
        self._look_up = look_up
        self._is_same = is_same

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        return _OldModule(spec.name)

    def exec_module(self, module: ModuleType) -> None:
        homes = [import_module(module_name) for module_name in self._homes]
        if self._is_same:
            sys.modules[module.__name__] = homes[0]  # The import statement returns what it finds here.
            return
        # Names are fetched on demand, through `__getattr__`. `__all__` is for `from OLD import *`.
        public = (name for home in homes for name in getattr(home, "__all__", vars(home)) if name[0] != "_")
        vars(module).update(__getattr__=self._look_up, __all__=list(dict.fromkeys(public)))

    def get_code(self, name: str) -> CodeType | None:
        """For `python -m OLD`."""
        spec: Any = find_spec(self._homes[0]) if self._homes else None
        return spec.loader.get_code(spec.name) if spec else None


class _Extending:
    """The loader of a module that still has its file. It adds the look-up of the names that have left, and the
    old names of members and parameters."""

    def __init__(
        self, loader: Any, look_up: Any, was_package: bool, members: Mapping[str, str], keywords: Mapping[str, str]
    ) -> None:
        self._loader = loader
        self._look_up = look_up
        self._was_package = was_package
        self._members = members
        self._keywords = keywords

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        vars(module).setdefault("__getattr__", self._look_up)
        accept_old_keywords(module, self._keywords)
        add_old_members(module, self._members)
        if adapter := ADAPTERS.get(module.__name__):
            import_module(adapter).adapt(module)
        if self._was_package:  # Python looks for submodules only below a module with a path.
            module.__path__ = []
            module.__class__ = _OldModule


_ALIASES = Aliases(MOVED, MEMBERS, KEYWORDS, owns=_is_ours)


def keep_old_paths() -> None:
    """Install the finder for `MOVED`, once."""
    if _ALIASES not in sys.meta_path:
        sys.meta_path.insert(0, _ALIASES)


def spec_of_old_path(name: str, path: Sequence[str]) -> ModuleSpec | None:
    """Find a module for an import that has begun before the finder was installed."""
    keep_old_paths()
    return _ALIASES.find_spec(name, path)

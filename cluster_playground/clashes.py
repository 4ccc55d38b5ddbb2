"""Handles users' modules that have the name of one of our four packages, without importing them by accident."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import find_spec
from types import ModuleType

PACKAGES = ("playground", "nodes", "algorithms", "tui")
HEADLESS = PACKAGES[:3]
"""The packages that a run without the screen needs."""
REMEDY = "rename it, or move it into a package of your own"


def clash() -> str:
    """A sentence about a module that `import` would find in the place of one of ours; empty if there is none."""
    for name in HEADLESS:
        if path := _foreign_path(_imported_spec(name)):
            return f'{path} hides the package "{name}" of the cluster playground; {REMEDY}.'
    return ""


def hidden_modules() -> list[str]:
    """A sentence about each module of the user's that `import` does not find, because ours comes first."""
    sentences = []
    for name in PACKAGES:
        if _foreign_file(_imported_spec(name)):
            continue
        specs = [PathFinder.find_spec(name, [folder]) for folder in sys.path]
        # An editable install may bring a finder of its own, in place of a folder on the path.
        specs += [finder.find_spec(name, None) for finder in sys.meta_path if hasattr(finder, "find_spec")]
        if path := next(filter(None, map(_foreign_path, specs)), ""):
            sentences.append(f'The package "{name}" of the cluster playground hides {path}; {REMEDY}.')
    return sentences


def _imported_spec(name: str) -> ModuleSpec | None:
    """What `import` has found under this name, or would find."""
    loaded = sys.modules.get(name)
    return getattr(loaded, "__spec__", None) if loaded else find_spec(name)


def _foreign_path(spec: ModuleSpec | None) -> str:
    """Like `_foreign_file`, but a package is named by its folder."""
    file = _foreign_file(spec)
    return os.path.dirname(file) if spec and spec.submodule_search_locations is not None else file


def _foreign_file(spec: ModuleSpec | None) -> str:
    """The module's file, unless it is one of ours. Ours are known by lying side by side, wherever they were copied."""
    if spec is None or not spec.has_location or spec.origin is None:
        return ""
    root = os.path.dirname(os.path.dirname(spec.origin))
    is_package = spec.submodule_search_locations is not None
    is_ours = is_package and all(os.path.isfile(os.path.join(root, package, "py.typed")) for package in PACKAGES)
    return "" if is_ours else spec.origin


def require_ours(root: str) -> None:
    """Make sure that `playground`, which lies in the folder `root`, gets the packages beside it. Raises ImportError.

    The command has its process to itself, so there ours are simply preferred. A user's program may need its own module.
    """
    if _is_the_command():
        with _preferring(PACKAGES, root):
            for name in ("algorithms", "nodes"):
                import_module(name)
            if _foreign_file(PathFinder.find_spec("tui")):
                import_module("tui")
    elif sentence := clash():
        raise ImportError(sentence)


def _is_the_command() -> bool:
    """Whether this process is `playground`, `python -m playground`, or a worker of one of them."""
    program = sys.argv[0] if sys.argv else ""
    if program == "-m":  # Python is still looking for the module.
        return sys.orig_argv[-len(sys.argv)].removeprefix("-m").partition(".")[0] == "playground"
    return os.path.basename(program.removesuffix(f"{os.sep}__main__.py")) in ("playground", "playground.exe")


class _Preferring:
    """A finder that looks for some top-level modules in one folder first."""

    def __init__(self, names: Sequence[str], folder: str) -> None:
        self._names = names
        self._folder = folder

    def find_spec(self, name: str, path: object, target: object = None) -> ModuleSpec | None:
        return PathFinder.find_spec(name, [self._folder]) if name in self._names else None


@contextmanager
def _preferring(names: Sequence[str], folder: str) -> Iterator[None]:
    finder = _Preferring(names, folder)
    sys.meta_path.insert(0, finder)
    try:
        yield
    finally:
        sys.meta_path.remove(finder)


def namesakes_in(folder: str) -> list[str]:
    """The names under which a node may import a user's module in `folder`. `playground` always means our API."""
    return [name for name in PACKAGES[1:] if _foreign_file(PathFinder.find_spec(name, [folder]))]


def _plain_folders_in(folder: str) -> list[str]:
    """Like `namesakes_in`, for the user's folders that have no `__init__.py`."""
    specs = (PathFinder.find_spec(name, [folder]) for name in PACKAGES[1:])
    return [spec.name for spec in specs if spec and not spec.has_location]


def hidden_by(folder: str) -> list[str]:
    """Our modules that must leave `sys.modules` so that a script in `folder` can import its own of those names.

    The others stay importable by their full names, such as `algorithms.maelstrom`.
    """
    packages = [*namesakes_in(folder), *_plain_folders_in(folder)]
    if not packages:
        return []
    loaded = [name.split(".") for name in list(sys.modules) if "." in name and name.partition(".")[0] in packages]
    twins = (parts for parts in loaded if PathFinder.find_spec(parts[1], [os.path.join(folder, parts[0])]))
    return [*packages, *map(".".join, twins)]


def joint_packages(folder: str) -> dict[str, ModuleType]:
    """For each plain folder with the name of a package of ours: a package with the user's modules, and then ours."""
    found = {}
    hidden = hidden_by(folder)
    for name in _plain_folders_in(folder):
        ours = import_module(name)
        found[name] = ModuleType(name)
        vars(found[name]).update({key: value for key, value in vars(ours).items() if f"{name}.{key}" not in hidden})
        found[name].__path__ = [os.path.join(folder, name), *ours.__path__]
    return found


class _PlainFolders:
    """Finds `algorithms.sorting` in a user's folder `algorithms` that has no `__init__.py`.

    Python prefers an installed package to such a folder, so merely installing ours would break the user's imports.
    """

    def find_spec(self, name: str, path: object, target: object = None) -> ModuleSpec | None:
        parent = name.rpartition(".")[0]
        if parent not in PACKAGES:
            return None
        folders = (os.path.join(os.path.abspath(entry), parent) for entry in sys.path if isinstance(entry, str))
        return PathFinder.find_spec(name, [folder for folder in folders if not os.path.exists(f"{folder}/__init__.py")])


_PLAIN_FOLDERS = _PlainFolders()


def share_names() -> None:
    """Let users' plain folders of our packages' names supply the modules that ours lack."""
    if _PLAIN_FOLDERS not in sys.meta_path:
        sys.meta_path.append(_PLAIN_FOLDERS)

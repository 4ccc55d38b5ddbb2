"""The real files that a class may have under `playground test`, because no other server or run uses them.

These are what `tempfile` makes, and any new file or folder that a server creates in the folder for temporary files.
A life of a server is known by its `OwnModules`.
"""

from __future__ import annotations

import os
import tempfile
from typing import Any
from weakref import ref

from playground.io import remove_after_test
from playground.usercode.hosts.maelstrom.guests.own_modules import OwnModules

_random: set[str] = set()
"""The paths from `tempfile`. Nobody can guess them, and their finalizers may run in any server's turn."""
_named: dict[str, ref[OwnModules]] = {}
"""By a path that a class has chosen itself: the life that has created it last."""


class Shared(Exception):
    """Raised when a server uses the scratch file of another. Its argument is the path."""


def take_random(path: Any, life: OwnModules) -> None:
    """Note a path that `tempfile` is about to create."""
    _random.add(path := _absolute(path))
    _note(path, life)


def is_scratch(path: Any, life: OwnModules, is_created: bool = False) -> bool:
    """Whether this life may do with the path what it likes. Raises Shared."""
    path = root = _absolute(path)
    while root not in _random and root not in _named and root != os.path.dirname(root):
        root = os.path.dirname(root)
    if root in _random or (root in _named and _named[root]() is life):
        return True
    if root in _named and _exists(root):
        raise Shared(path)
    if is_created and _is_in_temporary_folder(path) and not _exists(path):
        _named[path] = ref(life)
        _note(path, life)
        return True
    return root in _named


def _note(path: str, life: OwnModules) -> None:
    life.has_files = True
    remove_after_test(path)


def _is_in_temporary_folder(path: str) -> bool:
    """The working folder never counts, since its files are the user's."""
    folder = os.path.dirname(path)
    return folder in (tempfile.gettempdir(), "/tmp") and folder != os.getcwd()


def _exists(path: str) -> bool:
    """`os.path.exists` would call the stand-in for `os.stat`."""
    return os.access(path, os.F_OK)


def _absolute(path: Any) -> str:
    return os.path.abspath(os.fsdecode(path))

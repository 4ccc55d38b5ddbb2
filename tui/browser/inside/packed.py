"""Imports modules from one table of bytecode. Finding and reading a file for each took a fifth of the start.

The page has this as the top-level module `packed`, since it must be in place before any package is imported.
"""

from __future__ import annotations

import marshal
import os
import sys
from importlib.machinery import EXTENSION_SUFFIXES, ExtensionFileLoader, FileFinder, ModuleSpec, SourceFileLoader
from types import CodeType, ModuleType

APP = "/app"
TABLE = f"{APP}/packed.marshal"

CODE: dict[str, bytes] = {}
"""By the path of the source, which need not exist."""


class PackedLoader(SourceFileLoader):
    """Sources and resources still come from files."""

    def get_code(self, fullname: str) -> CodeType:
        code: CodeType = marshal.loads(CODE[self.path])
        return code


class PackedFinder(FileFinder):
    """For one folder. It looks at files only for a module that the table lacks."""

    def __init__(self, folder: str) -> None:
        if not f"{folder}/".startswith(f"{APP}/"):
            raise ImportError("another hook is responsible", path=folder)
        super().__init__(folder, (ExtensionFileLoader, EXTENSION_SUFFIXES), (SourceFileLoader, [".py"]))

    def find_spec(self, fullname: str, target: ModuleType | None = None) -> ModuleSpec | None:
        stem = f"{self.path}/{fullname.rpartition('.')[2]}"
        is_package = f"{stem}/__init__.py" in CODE
        path = f"{stem}/__init__.py" if is_package else f"{stem}.py"
        if path not in CODE:
            return super().find_spec(fullname, target)
        spec = ModuleSpec(fullname, PackedLoader(fullname, path), origin=path)
        spec.has_location = True
        spec.submodule_search_locations = [stem] if is_package else None
        return spec


def install() -> None:
    """Read the table, and use it for all imports below `APP`."""
    with open(TABLE, "rb") as file:
        CODE.update(marshal.loads(file.read()))
    os.remove(TABLE)  # Files are in memory here.
    sys.path_hooks.insert(0, PackedFinder)
    sys.path_importer_cache.pop(APP, None)

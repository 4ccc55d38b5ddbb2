"""Decides which pinned names are exempt from the tests of releases, and which of the others are missing."""

from __future__ import annotations

import re
from collections.abc import Collection
from importlib import import_module
from pathlib import Path

from helpers.signatures import OURS

SURFACE = Path(__file__).parents[1] / "surface"
RETIRED = frozenset(re.findall(r"^[^#\s]+", (SURFACE / "retired.list").read_text("utf-8"), re.MULTILINE))
"""The internal modules, names and members whose code was deleted without a successor."""


def is_retired(place: str, retired: Collection[str] = RETIRED) -> bool:
    """Return whether `module`, `module:name` or `module:Class.member` is retired, by itself or with its owner."""
    module, _, path = place.partition(":")
    name = path.partition(".")[0]
    return any(entry in retired for entry in (module, f"{module}:{name}", place))


def has_its_libraries(module: str) -> bool:
    """Return False if a module needs a library that is optional, or belongs to another operating system."""
    try:
        import_module(module)
    except ModuleNotFoundError as error:
        return error.name.partition(".")[0] in OURS  # A lost module of ours must fail the tests.
    return True


def missing(module: str, *names: str) -> list[str]:
    """Return the `module:name` of each name that cannot be imported, or only the module if that is gone."""
    if not has_its_libraries(module):
        return []
    try:
        found = __import__(module, fromlist=[*names, "__name__"])  # As `from` does, which also finds submodules.
    except ModuleNotFoundError:
        return [module]
    return [f"{module}:{name}" for name in names if not hasattr(found, name)]


def place_of(line: str) -> str:
    """Return the `module:name` or `module:Class.member` that a line of a list of members or calls pins."""
    return line.removeprefix("async ").partition("(")[0]

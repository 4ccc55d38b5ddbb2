"""Decides which pinned names are exempt from the tests of releases."""

from __future__ import annotations

import re
from collections.abc import Collection
from pathlib import Path

SURFACE = Path(__file__).parents[1] / "surface"
RETIRED = frozenset(re.findall(r"^[^#\s]+", (SURFACE / "retired.list").read_text("utf-8"), re.MULTILINE))
"""The internal modules, names and members whose code was deleted without a successor."""


def is_retired(place: str, retired: Collection[str] = RETIRED) -> bool:
    """Return whether `module`, `module:name` or `module:Class.member` is retired, by itself or with its owner."""
    module, _, path = place.partition(":")
    name = path.partition(".")[0]
    return any(entry in retired for entry in (module, f"{module}:{name}", place))


def place_of(line: str) -> str:
    """Return the `module:name` or `module:Class.member` that a line of a list of members or calls pins."""
    return line.removeprefix("async ").partition("(")[0]

"""Holds the walks of the architecture page against the functions that are really called."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import FrameType

from nodes import is_compiled

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "contributing" / "architecture.md").read_text(encoding="utf-8")
OURS = tuple(str(ROOT / package) for package in ("algorithms", "nodes", "playground", "tui"))
WORLD_CLASSES = ("World.", "FaultInjector.", "Environment.")


def functions_named(heading: str) -> list[str]:
    """The functions in a section of the page, in order. The calls of a compiled world cannot be followed."""
    section = PAGE.partition(f"## {heading}\n")[2].partition("\n## ")[0]
    named = re.findall(r"`([\w.]+)\(\)`", section)
    return [name for name in named if not (is_compiled() and name.startswith(WORLD_CLASSES))]


@contextmanager
def calls() -> Iterator[list[str]]:
    """The names of the playground's functions that are called meanwhile."""
    names: list[str] = []

    def note(frame: FrameType, event: str, _: object) -> None:
        if event == "call" and frame.f_code.co_filename.startswith(OURS):
            names.append(frame.f_code.co_qualname)

    sys.setprofile(note)
    try:
        yield names
    finally:
        sys.setprofile(None)


def first_not_called(expected: list[str], called: list[str]) -> str | None:
    """The first of the expected functions that is not called after those before it."""
    rest = iter(called)
    return next((name for name in expected if name not in rest), None)

"""The built-in scenarios by name and title. Listing them parses no steps and loads no system."""

from __future__ import annotations

import tomllib
from functools import cache
from pathlib import Path

FOLDER = Path(__file__).parents[1] / "scenarios"
LABS = Path(__file__).parents[1] / "teaching" / "labs"
"""It has a folder for each built-in lab, whose tests are scenarios too."""
SUFFIX = ".toml"


@cache
def built_in() -> tuple[str, ...]:
    """The names of the built-in scenarios, sorted."""
    return tuple(sorted(each.stem for each in FOLDER.glob(f"*{SUFFIX}")))


def source_of(name: str) -> str:
    """The text of a built-in scenario."""
    return (FOLDER / f"{name}{SUFFIX}").read_text(encoding="utf-8")


def titles() -> dict[str, str]:
    """The title of each built-in scenario, by name."""
    return {name: tomllib.loads(source_of(name))["title"] for name in built_in()}

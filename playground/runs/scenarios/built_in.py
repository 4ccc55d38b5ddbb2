"""The built-in scenarios by name and title. Listing them parses no steps and loads no system."""

from __future__ import annotations

import re
import tomllib
from functools import cache
from pathlib import Path

from playground.io.input_file import read_text

FOLDER = Path(__file__).parents[2] / "scenarios"
LABS = Path(__file__).parents[2] / "extras" / "labs"
"""It has a folder for each built-in lab, whose tests are scenarios too."""
SUFFIX = ".toml"
HANDOUT, RULES = "README.md", "rules.py"
"""Files in the folder of a lab."""


@cache
def built_in() -> tuple[str, ...]:
    """The names of the built-in scenarios, sorted."""
    return tuple(sorted(each.stem for each in FOLDER.glob(f"*{SUFFIX}")))


def source_of(name: str) -> str:
    """The text of a built-in scenario."""
    return (FOLDER / f"{name}{SUFFIX}").read_text(encoding="utf-8")


def lab_rules(part: str) -> list[Path]:
    """The files with rules for the tests in the folder `part` of a lab: that of the whole lab, and then the part's own.

    `part` is an absolute path, or one among the built-in labs. There are none if it is empty, or no part of a lab.
    """
    folder = LABS / part
    if not part or not (folder.parent / HANDOUT).is_file():
        return []
    files = (path for path in (folder.parent / RULES, folder / RULES) if path.is_file())
    # Any project can have a README.md and a rules.py.
    return [
        path for path in files if re.search(r"^(from playground |import playground|workload *=)", read_text(path), re.M)
    ]


def titles() -> dict[str, str]:
    """The title of each built-in scenario, by name."""
    return {name: tomllib.loads(source_of(name))["title"] for name in built_in()}

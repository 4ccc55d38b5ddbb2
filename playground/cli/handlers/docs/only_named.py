"""The options and settings that the reference only names, because another page explains them or no user sets them.

Their own text stays where it is: an option's in `--help`, and a setting's in its docstring.
"""

from __future__ import annotations

import tomllib
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import NamedTuple


class Group(NamedTuple):
    """Names, with spaces between them, and the words that introduce them."""

    introduction: str
    names: str

    def sentence(self, written: Mapping[str, str]) -> str:
        """`written` has each name as the page shows it. Raises KeyError for a name that no longer exists."""
        return f"{self.introduction}: {', '.join(written[name] for name in self.names.split())}.\n"


def names_in(groups: Collection[Group]) -> set[str]:
    return {name for group in groups for name in group.names.split()}


def _read(part: str) -> Mapping[str, Collection[Group]]:
    tables = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))[part]
    return {key: [Group(*each) for each in groups.items()] for key, groups in tables.items()}


OPTIONS = _read("options")
"""By command."""
SETTINGS = _read("settings")
"""By their table below `cluster`."""

"""A lab is a folder: the handout `README.md`, one Python file as the skeleton, and a folder of scenarios for each part.

Parts and tests are in the order of their names, and every test is worth the same. `search.toml` may say how each part
is searched. A `rules.py` has rules, requests and a model for all tests, or in the folder of a part for those there.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import NamedTuple

from playground.io.errors import BadInput, nearest
from playground.io.escaping import visible
from playground.io.input_file import read_text
from playground.io.output_file import Output
from playground.io.ranges import Range
from playground.io.tables import Table, read_toml
from playground.runs.titles import HANDOUT, LABS, RULES

SEARCHES = "search.toml"
SERVERS = Range(1, 9)


class PartSearch(NamedTuple):
    """How a part is searched. Its last test gives the workload, and the `faults` and `servers` that are not stated."""

    steps: int = 5_000
    faults: str | None = None
    servers: tuple[int, ...] = ()
    full_marks_steps: int = 0
    """If more than `steps`: how long a part is searched that has passed every test."""


class Lab(NamedTuple):
    """A graded exercise. `name` is that of a built-in lab, or the path of a teacher's own."""

    name: str
    folder: Path

    @property
    def handout(self) -> str:
        """As Markdown."""
        return read_text(self.folder / HANDOUT)

    @property
    def title(self) -> str:
        """The handout's heading."""
        return visible(self.handout.partition("\n")[0].lstrip("# "))

    @property
    def skeleton(self) -> Path:
        """A submission is a file of this name."""
        return min(_skeletons(self.folder))

    def parts(self) -> dict[str, list[str]]:
        """By part, without the number before its name: its tests, as `playground run` finds them."""
        found: dict[str, list[str]] = {}
        for path in sorted(self.folder.glob("*/*.toml")):
            test = path.relative_to(LABS).with_suffix("").as_posix() if self.folder.parent == LABS else str(path)
            found.setdefault(path.parent.name.lstrip("0123456789-") or path.parent.name, []).append(test)
        return found

    def chosen(self, part: str | None) -> list[str]:
        """The names of all parts, or only this one. Raises BadInput."""
        parts = list(self.parts())
        if part is not None and part not in parts:
            hint = nearest(part, parts) or f"; it has {', '.join(parts)}"
            raise BadInput(f'{self.name} has no part "{visible(part)}"{hint}')
        return parts if part is None else [part]

    def search(self, part: str) -> PartSearch:
        """Raises BadInput if the file is wrong, for whichever part."""
        path = self.folder / SEARCHES
        file = read_toml(read_text(path) if path.exists() else "", visible(str(path)))
        found = {name: _search_in(file.table(name)) for name in self.parts()}
        file.finish()
        return found[part]

    def hand_out(self, folder: str) -> list[str]:
        """Copy the handout and the skeleton, and return their new paths. Raises BadInput if either exists."""
        copies = {os.path.join(folder, each.name): each for each in (self.folder / HANDOUT, self.skeleton)}
        if taken := next(filter(os.path.lexists, copies), None):
            raise BadInput(f"{visible(taken)} exists already; choose another folder")
        os.makedirs(folder or ".", exist_ok=True)
        for path, original in copies.items():
            Output("lab", path).write(original.read_bytes())
        return list(copies)


def _skeletons(folder: Path) -> list[Path]:
    """A lab whose only Python file is called like the rules has that as its skeleton."""
    files = list(folder.glob("*.py"))
    return [file for file in files if file.name != RULES] or files


def _search_in(table: Table) -> PartSearch:
    steps, faults = table.whole("steps", PartSearch().steps, Range(0, 10**9)), table.line("faults", "")
    servers, longer = _sizes_in(table), table.whole("full_marks_steps", 0, Range(0, 10**9))
    table.finish()
    return PartSearch(steps, faults or None, servers, longer)


def _sizes_in(table: Table) -> tuple[int, ...]:
    if not table.has("servers"):
        return ()
    sizes = table.values["servers"]
    if not isinstance(sizes, list):
        return (table.whole("servers", allowed=SERVERS),)
    if not sizes or not all(type(size) is int and size in SERVERS for size in sizes):
        raise table.wrong("servers", f'"servers" must be a number from 1 to {SERVERS.most}, or a list of such numbers')
    return tuple(sizes)


def built_in() -> list[Lab]:
    """In the order of the numbers in their titles."""
    return sorted((Lab(each.parent.name, each.parent) for each in LABS.glob(f"*/{HANDOUT}")), key=lambda lab: lab.title)


def is_lab(name: str) -> bool:
    """Whether this is meant as a lab, and not as a lesson."""
    return name.endswith("-lab") or os.path.isfile(os.path.join(name, HANDOUT))


def find(name: str) -> Lab:
    """The built-in lab of this name, or the lab in this folder. Raises BadInput."""
    known = {each.name: each for each in built_in()}
    if name in known:
        return known[name]
    if not os.path.isdir(name):
        raise BadInput(f'there is no lab "{visible(name)}"{nearest(name, known) or "; there are " + ", ".join(known)}')
    lab = Lab(visible(name), Path(name))
    if not (lab.parts() and len(_skeletons(lab.folder)) == 1 and (lab.folder / HANDOUT).exists()):
        contents = f"a {HANDOUT}, one Python file besides {RULES}, and folders of scenarios"
        raise BadInput(f"{lab.name} is not a lab, which has {contents}")
    return lab

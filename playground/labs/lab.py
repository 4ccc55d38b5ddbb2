"""A lab is a folder: the handout `README.md`, one Python file as the skeleton, and a folder of scenarios for each part.

Parts and tests are in the order of their names. `marks.toml` may say what they are worth, `search.toml` how each part
is searched, and `hints.toml` which rules guard each check. A `rules.py` has rules, requests and a model for all tests,
or in a part's folder for those there.
"""

import os
import re
from pathlib import Path
from typing import NamedTuple

from playground.experiments import RESTARTED
from playground.io import BadInput, Output, Range, Table, nearest, read_text, read_toml, visible
from playground.scripts.files import HANDOUT, LABS, RULES

SEARCHES = "search.toml"
MARKS = "marks.toml"
HINTS = "hints.toml"
HINTED = ("one-leader", "same-store", "consistency", "liveness", RESTARTED)
"""What can have a hint, besides the lab's rules. The last is no check, but says what must survive a restart."""
WEIGHTS = Range(1, 10_000)
SERVERS = Range(1, 9)


class PartSearch(NamedTuple):
    """How a part is searched. Its last test gives the workload, and the `faults` and `servers` that are not stated."""

    steps: int = 5_000
    faults: str | None = None
    servers: tuple[int, ...] = ()
    full_marks_steps: int = 0
    """If more than `steps`: how long a part is searched that has passed every test."""
    hint: str = ""
    """Shown with any failure that the search has found."""


class Marking(NamedTuple):
    """How a part is marked."""

    shares: tuple[float, ...]
    """For each test: its share of the whole lab's points."""
    goals: tuple[str, ...]
    """The checks of the rules whose failure does not make the part unsafe."""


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
            found.setdefault(short_name(path.parent.name), []).append(test)
        return found

    def chosen(self, part: str | None) -> list[str]:
        """The names of all parts, or only this one. Raises BadInput."""
        parts = list(self.parts())
        if part is not None and part not in parts:
            hint = nearest(part, parts) or f"; valid parts: {', '.join(parts)}"
            raise BadInput(f'{self.name} has no part "{visible(part)}"{hint}')
        return parts if part is None else [part]

    def search(self, part: str) -> PartSearch:
        """Raises BadInput if the file is wrong, for whichever part."""
        file = self._settings(SEARCHES)
        found = {name: _search_in(file.table(name)) for name in self.parts()}
        file.finish()
        return found[part]

    def marking(self, part: str) -> Marking:
        """A part without a weight has that of its tests together. Raises BadInput if the file is wrong."""
        file = self._settings(MARKS)
        weights = {}
        tests = {}
        is_weighted = any(file.table(name).has("weight") for name in self.parts())
        for name, paths in self.parts().items():
            table = file.table(name)
            own = table.table("tests")
            tests[name] = [own.whole(short_name(self.file_of(path).stem), 1, WEIGHTS) for path in paths]
            weights[name] = table.whole("weight", None if is_weighted else sum(tests[name]), WEIGHTS)
            own.finish()
            table.finish()
        goals = file.all_of("goals", self._functions(), ())
        file.finish()
        unit = weights[part] / sum(weights.values()) / sum(tests[part])
        return Marking(tuple(unit * weight for weight in tests[part]), tuple(goal.replace("_", "-") for goal in goals))

    def hints(self, part: str) -> dict[str, str]:
        """By check. A part keeps those of earlier parts that it does not replace. Raises BadInput for a wrong file."""
        file = self._settings(HINTS)
        checks = (*HINTED, *(name.replace("_", "-") for name in self._functions()))
        so_far: dict[str, str] = {}
        by_part = {}
        for name in self.parts():
            table = file.table(name)
            so_far = so_far | {check: _prose(table, check) for check in checks if table.has(check)}
            by_part[name] = so_far
            table.finish()
        file.finish()
        return by_part[part]

    def _functions(self) -> list[str]:
        """The names of the functions in the files of rules."""
        rules = "\n".join(map(read_text, (*self.folder.glob(RULES), *self.folder.glob(f"*/{RULES}"))))
        return re.findall(r"^def (\w+)", rules, re.MULTILINE)

    def _settings(self, name: str) -> Table:
        path = self.folder / name
        return read_toml(read_text(path) if path.exists() else "", visible(str(path)))

    def file_of(self, test: str) -> Path:
        """The file of one of the tests in `parts`."""
        return LABS / f"{test}.toml" if self.folder.parent == LABS else Path(test)

    def asks_for(self, attribute: str) -> bool:
        """Whether students can know that their servers need this attribute."""
        return attribute in re.findall(r"(?:`|self\.|def )(\w+)", f"{self.handout}\n{read_text(self.skeleton)}")

    def hand_out(self, folder: str) -> list[str]:
        """Copy the handout and the skeleton, and return their new paths. Raises BadInput if either exists."""
        copies = {os.path.join(folder, each.name): each for each in (self.folder / HANDOUT, self.skeleton)}
        if taken := next(filter(os.path.lexists, copies), None):
            raise BadInput(f"{visible(taken)} already exists; choose another directory")
        os.makedirs(folder or ".", exist_ok=True)
        for path, original in copies.items():
            Output("lab", path).write(original.read_bytes())
        return list(copies)


def short_name(name: str) -> str:
    """The name of a part or a test, without the number that puts it in order."""
    return name.lstrip("0123456789-") or name


def _skeletons(folder: Path) -> list[Path]:
    """A lab whose only Python file is called like the rules has that as its skeleton."""
    files = list(folder.glob("*.py"))
    return [file for file in files if file.name != RULES] or files


def _search_in(table: Table) -> PartSearch:
    steps = table.whole("steps", PartSearch().steps, Range(0, 10**9))
    faults = table.line("faults", "")
    servers = _sizes_in(table)
    longer = table.whole("full_marks_steps", 0, Range(0, 10**9))
    hint = _prose(table, "hint")
    table.finish()
    return PartSearch(steps, faults or None, servers, longer, hint)


def _prose(table: Table, key: str) -> str:
    """The text in one line; empty if there is none."""
    return visible(" ".join(table.text(key, "").split()))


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
        raise BadInput(f'unknown lab "{visible(name)}"{nearest(name, known) or "; valid labs: " + ", ".join(known)}')
    lab = Lab(visible(name), Path(name))
    if not (lab.parts() and len(_skeletons(lab.folder)) == 1 and (lab.folder / HANDOUT).exists()):
        contents = f"a {HANDOUT}, one Python file besides {RULES}, and folders of scenarios"
        raise BadInput(f"{lab.name} is not a lab; a lab must contain {contents}")
    return lab

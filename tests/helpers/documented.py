"""Finds the Python names that the API reference and the guides show. No others are promised."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from markdown_it import MarkdownIt

import playground
from cluster_playground import promises
from helpers.public_names import names_by_module
from helpers.signatures import OURS
from playground import plugin

API_REFERENCE = "docs/reference/api.md"
GUIDES = "docs/guide/*.md"
EXAMPLE_PLUG_INS = "tests/outside_system/*/*.py"
"""The guide to plug-ins omits its imports, and refers to these files for them."""
PYTHON_GUIDES = ("plug-ins.md", "trio-and-pytest.md", "rare-failures.md")
"""In these guides, a capitalized name in backticks is a class. Elsewhere, most such names are message types."""
PASSED_TO_USERS = (
    "playground.testing.trial:CheckedCluster",
    "tui.drawing.canvas:Canvas",
    "tui.frame.moment:Moment",
    "tui.frame.scene:Scene",
)
"""The guides use instances of these classes without importing or naming the classes."""
IMPORT = re.compile(rf"^ *from ((?:{'|'.join(OURS)})[\w.]*) import (\([^)]*\)|.*)", re.MULTILINE)


def imported_by(text: str) -> Iterator[str]:
    """Yield the `module:name` of everything that a page or a program imports from the project."""
    for module, names in IMPORT.findall(text):
        without_comments = re.sub("#.*", "", names)
        yield from (f"{module}:{name}" for name in re.findall(r"(?:^|[(,])\s*(\w+)", without_comments))


class Page:
    """A page of the manual. Only its inline code and its Python blocks can show a name, and its prose cannot."""

    def __init__(self, path: Path) -> None:
        self.name = path.name
        self.text = path.read_text("utf-8")
        self.inline: list[str] = []
        self.blocks: list[str] = []
        for token in MarkdownIt().enable("table").parse(self.text):
            if token.type == "fence" and token.info == "python":
                self.blocks.append(token.content)
            self.inline += [child.content for child in token.children or () if child.type == "code_inline"]

    def mentions(self) -> set[str]:
        """Return the names that start a piece of inline code, or end a dotted path in it."""
        first = (re.match(r"(?:await |async with |async for )?(\w+)(?:[.(]|$)", code) for code in self.inline)
        dotted = re.findall(r"\.(\w+)", " ".join(self.inline))
        return {*(found[1] for found in first if found), *dotted}

    def members(self) -> set[str]:
        """Return the names that the page mentions, or that its code reads as attributes, defines or assigns."""
        code = "\n".join((*self.inline, *self.blocks))
        used = re.findall(r"(?:\.|\bdef )(\w+)", code)
        assigned = re.findall(r"\b(\w+) ?=(?!=)", code)
        return {*self.mentions(), *used, *assigned}

    def cited_modules(self) -> set[str]:
        """Return the modules that the page names by file or in inline code. `a.b.c` may be the name `c` in `a.b`."""
        files = re.findall(r"([\w/]+?)(?:/__init__)?\.py\b", self.text)
        paths = re.findall(r"\w+(?:\.\w+)+", " ".join(self.inline))
        parents = [path.rpartition(".")[0] for path in paths]
        return {*(file.strip("/").replace("/", ".") for file in files), *paths, *parents}


class Manual:
    """The API reference and the guides of the source tree at `root`."""

    def __init__(self, root: Path) -> None:
        self._reference = Page(root / API_REFERENCE)
        self._guides = [Page(path) for path in sorted(root.glob(GUIDES))]
        self._plug_ins = [path.read_text("utf-8") for path in root.glob(EXAMPLE_PLUG_INS)]
        self._names = names_by_module(root)
        self._definitions = Counter(name for names in self._names.values() for name in names)

    def places(self) -> set[str]:
        """Return the `module:name` of each function, class and constant that is shown."""
        exported = {*re.findall(r"^### (\w+)$", self._reference.text, re.MULTILINE), *self._reference.mentions()}
        found = {f"playground:{name}" for name in playground.__all__ if name in exported}
        found.update(PASSED_TO_USERS)
        found.update(f"{module.__name__}:{name}" for module in (plugin, promises) for name in module.__all__)
        found.update(*map(imported_by, self._plug_ins))
        for guide in self._guides:
            found.update(imported_by(guide.text), self._named_in(guide))
        return found

    def members(self) -> set[str]:
        """Return the names that are shown as methods, fields or attributes. The text does not say of which class."""
        return {name for page in (self._reference, *self._guides) for name in page.members()}

    def _named_in(self, guide: Page) -> Iterator[str]:
        """Yield the names that a guide mentions together with their module, and the classes that need no module."""
        mentions = guide.mentions()
        cited = guide.cited_modules()
        for module, names in self._names.items():
            for name in mentions.intersection(names):
                if module in cited or self._needs_no_module(guide, module, name):
                    yield f"{module}:{name}"

    def _needs_no_module(self, guide: Page, module: str, name: str) -> bool:
        if guide.name not in PYTHON_GUIDES or not re.fullmatch(r"[A-Z][a-z]\w+", name):
            return False
        return self._definitions[name] == 1 and name not in (*plugin.__all__, *playground.__all__)

"""A Python name is promised only if the API reference or a guide shows it, and a promised name keeps working.

`promised_names.txt` lists the names. To remove or change one, add an upgrade step to the changelog, and run
`make promised-names`.
"""

import re
import sys
from pathlib import Path

import pytest
from helpers.documented import Manual, imported_by
from helpers.members import breakage, lines_promised_by, place_of, promised_lines

import nodes
import playground

ROOT = Path(__file__).parents[1]
NEW_MODULE = """
LIMIT = 3

def drain(node, timeout=1): ...

class Pump:
    rate = 1
    def start(self): ...
    def prime(self): ...
"""
GUIDE = "docs/guide/trio-and-pytest.md"
IMPORTS_DRAIN = "```python\nfrom nodes.novelty import drain\n```"
DRAIN = ["drain(node, timeout=...)"]
PAGES = {
    "no page": (GUIDE, "", []),
    "prose": (GUIDE, "A Pump can drain a node, see `nodes/novelty.py`.", []),
    "a word without its module": (GUIDE, "Type `drain`.", []),
    "a design document": ("docs/contributing/architecture.md", IMPORTS_DRAIN, []),
    "an example": ("examples/README.md", IMPORTS_DRAIN, []),
    "an import": (GUIDE, IMPORTS_DRAIN, DRAIN),
    "a dotted path": (GUIDE, "Call `nodes.novelty.drain`.", DRAIN),
    "a file": (GUIDE, "Call `drain(node)` from `nodes/novelty.py`.", DRAIN),
    "a table": (GUIDE, "| module | names |\n| --- | --- |\n| `nodes.novelty` | `LIMIT` |", ["LIMIT"]),
    "a class": (GUIDE, "Create a `Pump`.", ["Pump()"]),
    "a method": (GUIDE, "Create a `Pump`.\n```python\npump.start()\n```", ["Pump()", "Pump.start(self)"]),
    "a field": (GUIDE, "A `Pump` has a `rate`.", ["Pump()", "Pump.rate"]),
}
"""The path and the text of a page, and what it promises of the new module."""


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


@pytest.fixture
def tree(tmp_path, monkeypatch):
    """Return a source tree that has only a new module and an empty API reference."""
    write(tmp_path / "nodes" / "novelty.py", NEW_MODULE)
    write(tmp_path / "docs" / "reference" / "api.md", "")
    monkeypatch.setattr(nodes, "__path__", [*nodes.__path__, str(tmp_path / "nodes")])
    yield tmp_path
    sys.modules.pop("nodes.novelty", None)
    vars(nodes).pop("novelty", None)


def promised_in(module, root):
    return [line.partition(":")[2] for line in promised_lines(root) if place_of(line).startswith(f"{module}:")]


@pytest.mark.parametrize(("page", "text", "promised"), PAGES.values(), ids=PAGES)
def test_a_new_name_is_pinned_only_if_a_guide_shows_it(tree, page, text, promised):
    write(tree / page, text)
    assert promised_in("nodes.novelty", tree) == promised


def test_the_api_reference_pins_an_export_with_only_the_members_that_it_shows(tree):
    assert promised_in("playground", tree) == []
    write(tree / "docs" / "reference" / "api.md", "### EventStream\n\n- `drain() -> list[ClusterEvent]`: Take them.")
    pinned = {line.partition("(")[0] for line in promised_in("playground", tree)}
    assert "EventStream.drain" in pinned
    assert "EventStream.receive" not in pinned


@pytest.mark.slow
def test_every_promised_name_works_as_it_is_listed():
    lines = Path(__file__).with_name("promised_names.txt").read_text("utf-8").splitlines()
    assert lines
    assert [reason for reason in map(breakage, lines) if reason] == []


@pytest.mark.parametrize(
    ("line", "is_broken"),
    [
        ("drain(node)", False),
        ("drain(node, timeout=...)", False),
        ("Pump.rate", False),
        ("GONE", True),
        ("Pump.stop(self)", True),
        ("Pump.start", True),
        ("drain()", True),
        ("drain(server, timeout=...)", True),
        ("drain(timeout, node)", True),
        ("drain(node, timeout=..., force=...)", True),
    ],
)
def test_a_removed_name_or_a_changed_signature_is_a_break(tree, line, is_broken):
    assert (breakage(f"nodes.novelty:{line}") is not None) == is_broken


@pytest.fixture(scope="module")
def manual():
    return Manual(ROOT)


@pytest.fixture(scope="module")
def shown_places(manual):
    return {place_of(line) for line in lines_promised_by(manual)}


@pytest.mark.slow
def test_the_manual_shows_every_export(shown_places):
    assert {f"playground:{name}" for name in playground.__all__} - shown_places == set()


@pytest.mark.slow
def test_the_manual_shows_every_tile_part_in_the_guide(shown_places):
    guide = (ROOT / "docs" / "guide" / "plug-ins.md").read_text("utf-8")
    rows = re.findall(r"^\| `(tui\.tiles\.[\w.]+)` \| (.*?) \|", guide, re.MULTILINE)
    listed = {f"{module}:{name}" for module, names in rows for name in re.findall(r"`(\w+)`", names)}
    assert listed
    assert listed - shown_places == set()


COPIED_BY_USERS = (
    "README.md",
    "docs/**/*.md",
    "examples/**/*.md",
    "examples/**/*.py",
    "playground/labs/*/*.md",
    "playground/labs/*/*.py",
)


@pytest.mark.slow
def test_code_that_users_copy_imports_only_promised_names(manual):
    """Show a new name in a guide before an example, a lab or another page uses it."""
    promised = manual.places()
    modules = {place.partition(":")[0] for place in promised}
    promised.update(":".join(module.rsplit(".", 1)) for module in modules)  # As in `from package import module`.
    files = [path for pattern in COPIED_BY_USERS for path in ROOT.glob(pattern)]
    imported = {place for path in files for place in imported_by(path.read_text("utf-8"))}
    assert imported
    assert imported - promised == set()

"""Every public name of a release can still be imported from the module in which that release had it.

`tests/surface/VERSION.names` has a line for each module, with its names. Run this file with the folder of a release to
print them. The list of f575810 has only what outlived the rewrite that followed it.
"""

from __future__ import annotations

import ast
import sys
from importlib import import_module
from pathlib import Path

import pytest

import playground  # noqa: F401 (it installs the old import paths)

PACKAGES = ("algorithms", "nodes", "playground", "tui")
LISTS = sorted((Path(__file__).parent / "surface").glob("*.names"))


def public_names(root):
    for path in sorted(path for top in PACKAGES for path in (root / top).rglob("*.py")):
        parts = path.relative_to(root).with_suffix("").parts
        if all(map(str.isidentifier, parts)) and path.stem != "__main__":
            names = (name for each in ast.parse(path.read_bytes()).body for name in _defined(each) if name[0] != "_")
            yield ".".join(parts).removesuffix(".__init__"), *dict.fromkeys(names)


def _defined(statement):
    if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
        return [statement.name]
    targets = getattr(statement, "targets", [getattr(statement, "target", None)])
    return [each.id for each in targets if isinstance(each, ast.Name)]


def missing(module, *names):
    try:
        found = import_module(module)
    except ModuleNotFoundError as error:  # An optional library, or one of another operating system, may be absent.
        return [module] if error.name.partition(".")[0] in PACKAGES else []
    return [f"{module}:{name}" for name in names if not hasattr(found, name)]


@pytest.mark.parametrize("path", LISTS, ids=lambda path: path.stem)
def test_every_released_name_can_be_imported(path):
    lines = path.read_text(encoding="utf-8").splitlines()
    assert len(lines) > 100
    lost = [each for line in lines for each in missing(*line.split())]
    assert not lost, f"Add these to cluster_playground/moved.py: {' '.join(lost)}"


def test_a_lost_name_and_a_lost_module_are_noticed():
    assert missing("playground.scenario", "load", "unload") == ["playground.scenario:unload"]
    assert missing("playground.scenery", "load") == ["playground.scenery"]


if __name__ == "__main__":
    for line in public_names(Path(sys.argv[1])):
        print(*line)

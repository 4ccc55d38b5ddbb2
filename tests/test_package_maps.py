"""The docstring of each package is a map: more than a title, and about modules and functions that exist."""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
TOP = ("algorithms", "cluster_playground", "nodes", "playground", "tui")
PACKAGES = sorted(each.parent for top in TOP for each in (ROOT / top).rglob("__init__.py"))


@pytest.mark.parametrize("package", PACKAGES, ids=lambda package: package.relative_to(ROOT).as_posix())
def test_a_package_has_a_map_that_names_only_what_it_has(package):
    text = ast.get_docstring(ast.parse((package / "__init__.py").read_text(encoding="utf-8")))
    assert "\n\n" in text
    no_modules = set(re.findall(r"`([a-z_]+)`", text)) - {each.stem for each in package.iterdir()} - set(TOP)
    sources = (each.read_text(encoding="utf-8") for each in package.rglob("*.py") if no_modules)
    assert no_modules <= {name for source in sources for name in re.findall(r"^def (\w+)", source, re.MULTILINE)}

"""The docstring of each layer is a map: more than a title, and about modules that exist."""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
LAYERS = [ROOT / "algorithms", ROOT / "nodes", ROOT / "tui"]
LAYERS += sorted(each.parent for each in ROOT.glob("playground/*/__init__.py"))


@pytest.mark.parametrize("package", LAYERS, ids=lambda package: package.name)
def test_a_layer_has_a_map_that_names_its_own_modules(package):
    text = ast.get_docstring(ast.parse((package / "__init__.py").read_text(encoding="utf-8")))
    assert "\n\n" in text
    modules = {each.stem for each in package.iterdir()}
    assert set(re.findall(r"`([a-z_]+)`", text)) <= modules

"""What replaces `lazy from` on Python 3.14 loads the same modules, at the same moments, as Python's own statement."""

import ast
import subprocess
import sys
from pathlib import Path

import pytest

from tui.browser.inside import lazy_imports

FILES = {
    "__init__.py": '''"""A package."""

lazy from . import whole
lazy from .first import ONE, TWO
lazy from .inner import nested
lazy from .inner.second import (
    FOUR,
    THREE,
)
''',
    "first.py": "ONE, TWO, PRIVATE = 1, 2, 0",
    "whole.py": "",
    "inner/__init__.py": "",
    "inner/nested.py": "",
    "inner/second.py": "THREE, FOUR = 3, 4",
}
PROGRAM = """
import sys

def show(*values):
    print(*values, sorted(name for name in sys.modules if name.startswith("package.")))

import package
show(package.__doc__, hasattr(package, "PRIVATE"))
from package import TWO
show(TWO, package.ONE)
from package import FOUR, THREE
show(THREE, FOUR)
from package import nested, whole
show(nested.__name__, whole.__name__)
"""


def output_of(program: str, folder: Path) -> list[str]:
    command = [sys.executable, "-S", "-B", "-c", program]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True).stdout.splitlines()


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_an_export_is_imported_when_python_would_import_it(tmp_path: Path, newline: str) -> None:
    (tmp_path / "package" / "inner").mkdir(parents=True)
    for name, text in FILES.items():
        (tmp_path / "package" / name).write_text(text, encoding="utf-8", newline=newline)
    Path(lazy_imports.__file__).copy_into(tmp_path)
    expected = output_of(PROGRAM, tmp_path)
    assert expected[:2] == ["A package. False []", "2 1 ['package.first']"]

    installed = "import lazy_imports; lazy_imports.install()"
    was_replaced = "assert 'ONE' in vars(package) and '__getattr__' in vars(package)"
    assert output_of(f"{installed}{PROGRAM}{was_replaced}", tmp_path) == expected


def test_the_replacement_has_the_syntax_of_python_3_14() -> None:
    source = lazy_imports.without_lazy_imports(FILES["__init__.py"].encode())
    assert ast.get_docstring(ast.parse(source, feature_version=(3, 14))) == "A package."
    assert b"lazy from" not in source

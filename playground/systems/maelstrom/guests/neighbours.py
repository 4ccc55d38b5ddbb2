"""Finds the files that a node in Python is made of, so that an edit of any of them is noticed."""

from __future__ import annotations

import ast
import os
import sys
from collections.abc import Iterator
from pathlib import Path

from cluster_playground.clashes import PACKAGES, namesakes_in
from playground.io.errors import BadInput
from playground.io.input_file import read_text


def neighbours(path: Path) -> list[Path]:
    """The modules and packages beside a Python file that it imports, directly or through each other. Nothing runs."""
    found, folder = [path], path.parent
    ours = {*PACKAGES} - {*namesakes_in(str(folder))}
    for each in found:
        for name in _imported(each):
            files = () if name in ours else (folder / f"{name}.py", *sorted((folder / name).rglob("*.py")))
            found += [file for file in files if file not in found and file.is_file()]
    return found[1:]


def forget_neighbours(path: Path) -> None:
    """Make Python read them again when they are next imported."""
    files = {os.path.abspath(each) for each in neighbours(path)}
    for name, module in list(sys.modules.items()):
        if getattr(module, "__dict__", {}).get("__file__") in files:
            del sys.modules[name]


def _imported(path: Path) -> Iterator[str]:
    """The top-level names in the file's imports; none if it is not Python."""
    try:
        tree = ast.parse(read_text(path)) if path.suffix == ".py" else ast.parse("")
    except (BadInput, SyntaxError, ValueError, RecursionError):
        return
    for each in ast.walk(tree):
        if isinstance(each, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in each.names)
        elif isinstance(each, ast.ImportFrom) and each.module and not each.level:
            yield each.module.partition(".")[0]

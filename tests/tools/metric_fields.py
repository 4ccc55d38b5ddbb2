"""Gives each declared metric its field in `ServiceFigures` and in the Python API's `Figures`. `make tables` runs it.

Type checkers and editors need these fields written out. A field that exists is never changed or moved, because it may
have been released.
"""

import ast
from pathlib import Path

from playground.model.metrics import DECLARED, Unit

PLAYGROUND = Path(__file__).parents[2] / "playground"
RECORD = PLAYGROUND / "record" / "figures.py"
PYTHON_API = PLAYGROUND / "typed_clients" / "figures_in_seconds.py"
CLASSES = {RECORD: "ServiceFigures", PYTHON_API: "Figures"}


def field_line(path, figure):
    """Return the source of a metric's field in one of the two files."""
    if path == PYTHON_API:
        kind = "Counted" if figure.unit is Unit.COUNT else "Measured"
        return f"    {figure.field}: {kind} = None\n"
    kind = "int" if figure.unit is Unit.COUNT or figure.unit.is_time else "float"
    return f"    {figure.field}: {kind} | None = None\n"


def with_fields(path, figures):
    """Return the source of a file, with the missing fields after the last field of its class."""
    source = path.read_text(encoding="utf-8")
    classes = {node.name: node for node in ast.parse(source).body if isinstance(node, ast.ClassDef)}
    own = classes[CLASSES[path]]
    bases = [classes[base.id] for base in own.bases if base.id in classes]
    existing = {node.target.id for kind in (own, *bases) for node in kind.body if isinstance(node, ast.AnnAssign)}
    end_of_fields = max(node.end_lineno for node in own.body if not isinstance(node, ast.FunctionDef))

    added = [field_line(path, figure) for figure in figures if figure.field not in existing]
    lines = source.splitlines(keepends=True)
    return "".join([*lines[:end_of_fields], *added, *lines[end_of_fields:]])


def updated_sources(figures):
    """Return what each of the two files should contain for these metrics."""
    return {path: with_fields(path, figures) for path in CLASSES}


if __name__ == "__main__":
    for path, source in updated_sources(DECLARED).items():
        path.write_text(source, encoding="utf-8", newline="\n")

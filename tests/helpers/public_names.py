"""Lists the modules of a source tree with their public names, without importing them."""

import ast
from collections.abc import Iterator
from pathlib import Path

PACKAGES = ("algorithms", "nodes", "playground", "tui")


def files_of(package: Path) -> Iterator[Path]:
    """The modules of a package and of its subpackages. A folder without `__init__.py` holds data."""
    yield from (path for path in package.glob("*.py") if path.stem != "__main__")
    for inner in package.glob("*/__init__.py"):
        yield from files_of(inner.parent)


def defined_in(module: str, source: str) -> Iterator[str]:
    """What the module defines, and what a package takes over from its own modules."""
    for statement in ast.parse(source).body:
        match statement:
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
                yield name
            case ast.Assign([target, *_]) | ast.AnnAssign(target):
                names = (each for each in ast.walk(target) if isinstance(each, ast.Name))
                yield from (each.id for each in names if isinstance(each.ctx, ast.Store))
            case ast.ImportFrom(str(origin), aliases) if origin.startswith(f"{module}."):
                yield from (each.asname or each.name for each in aliases)


def names_by_module(root: Path) -> dict[str, list[str]]:
    found = {}
    for package in PACKAGES:
        for path in files_of(root / package):
            module = ".".join(path.relative_to(root).with_suffix("").parts).removesuffix(".__init__")
            names = dict.fromkeys(defined_in(module, path.read_text("utf-8")))
            found[module] = [name for name in names if not name.startswith("_")]
    return found

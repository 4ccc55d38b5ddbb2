"""Prints each module of the installed playground with its public names, for `tests/surface/COMMIT.names`."""

import ast
from collections.abc import Iterator
from pathlib import Path

import playground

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


def lines_of(root: Path) -> Iterator[str]:
    for package in PACKAGES:
        for path in files_of(root / package):
            module = ".".join(path.relative_to(root).with_suffix("").parts).removesuffix(".__init__")
            names = dict.fromkeys(defined_in(module, path.read_text("utf-8")))
            yield " ".join((module, *(name for name in names if not name.startswith("_"))))


if __name__ == "__main__":
    print(*sorted(lines_of(Path(playground.__file__).parents[1])), sep="\n")

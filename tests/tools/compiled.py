"""Makes the compiled build, `make fast`: a copy of the tree in build/fast, in which some modules are C extensions.

mypyc compiles the world and what else runs in every turn. The rules of the systems stay Python, because planted bugs,
lessons and tests replace them while the program runs.

The sources know nothing of this. mypyc reads a version of them that `Module` prepares, with every line in its place.
An argument names another folder than build.
"""

from __future__ import annotations

import ast
import os
import shlex
import shutil
import sys
from contextlib import chdir
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COMPILED = (
    "algorithms/channels/channels.py",
    "algorithms/channels/connection.py",
    "algorithms/replicated/window.py",
    "nodes/agenda.py",
    "nodes/clock.py",
    "nodes/random_streams.py",
    "nodes/disk.py",
    "nodes/environment.py",
    "nodes/injection.py",
    "nodes/network.py",
    "nodes/node.py",
    "nodes/observation.py",
    "nodes/traffic.py",
    "nodes/world.py",
    "playground/cluster/digest.py",
)
VALUES = ("Record", "NamedTuple", "Exception")
"""Classes with these bases stay Python. mypyc would lose a record's `frozen` and the types of its fields."""
BOXED = ("Entry",)
"""Types of tuples that mypyc must not know. It would take them apart and build them again for every comparison."""
HEADER = "from __future__ import annotations"
NOT_COPIED = (".git", ".venv", ".*_cache", ".hypothesis", "__pycache__", "build", "dist", "*.egg-info")


class Module:
    """One of `COMPILED`, as mypyc needs it.

    Its values are defined by `exec` when it is imported. mypy finds their types in a module beside it, which never
    runs.
    """

    def __init__(self, path: str) -> None:
        self.path = Path(path)
        self.types_path = self.path.with_stem(f"_{self.path.stem}")
        source = (ROOT / path).read_text(encoding="utf-8")
        self._lines = [*source.split("\n"), ""]
        self._types = ["# mypy: ignore-errors"]
        self._defined: set[str] = set()
        """Names other than values, so far."""
        self._values = set(VALUES)
        """With the module's own so far, since a subclass of a value is one too."""
        for statement in ast.parse(source).body:
            self._prepare(statement)
        self._lines[self._lines.index(HEADER)] += (
            "; from typing import TYPE_CHECKING, Any, TypeAlias; from mypy_extensions import mypyc_attr"
        )

    def write(self, tree: Path) -> None:
        """Write both files into this copy of the tree."""
        (tree / self.path).write_text("\n".join(self._lines), encoding="utf-8")
        (tree / self.types_path).write_text("\n".join(self._types), encoding="utf-8")

    def _prepare(self, statement: ast.stmt) -> None:
        match statement:
            case ast.Import() | ast.ImportFrom():
                self._types.append(ast.unparse(statement))
            case ast.ClassDef(name, bases=[ast.Name(base)]) if base in self._values:
                self._values.add(name)
                self._keep_in_python(statement)
            case ast.Assign([ast.Name(name)]) if name in BOXED:
                self._lines[statement.lineno - 1] = f"{name} = tuple[Any, ...]"
            case ast.Assign(
                value=ast.BinOp(op=ast.BitOr())
            ):  # In a cycle of imports mypy cannot see that it is a type.
                self._lines[statement.lineno - 1] = self._lines[statement.lineno - 1].replace(" =", ": TypeAlias =", 1)
            case ast.ClassDef(name) | ast.Assign([ast.Name(name)]):
                self._defined.add(name)
                if isinstance(statement, ast.ClassDef):
                    self._make_native(statement)

    def _keep_in_python(self, value: ast.ClassDef) -> None:
        first, end = _first_line(value), value.end_lineno
        source = HEADER + "\n" * first + "\n".join(self._lines[first:end])
        needed = self._defined & {each.id for each in ast.walk(value) if isinstance(each, ast.Name)}
        self._types += [*(f"from {_dotted(self.path)} import {name}" for name in sorted(needed)), ast.unparse(value)]
        self._lines[first:end] = [
            f"if TYPE_CHECKING: from {_dotted(self.types_path)} import {value.name}",
            f"exec(compile({source!r}, {str(self.path)!r}, 'exec'), globals())",
            *[""] * (end - first - 2),
        ]

    def _make_native(self, kind: ast.ClassDef) -> None:
        """What is added goes into the empty lines around the class.

        A class that allows subclasses can also be pickled, as forks and keyframes need. (So can a `serializable` one,
        but mypyc 2.4 does not call its `__init__`.)
        """
        self._lines[_first_line(kind) - 1] = "@mypyc_attr(allow_interpreted_subclasses=True)"
        if "msgspec.Struct" in map(ast.unparse, kind.bases):
            fields = [each for each in kind.body if isinstance(each, ast.AnnAssign)]
            body = "; ".join(f"self.{each.target.id} = {each.target.id}" for each in fields)
            self._lines[kind.lineno - 1] = f"class {kind.name}:"
            self._lines[kind.end_lineno] = f"    def __init__(self, {', '.join(map(ast.unparse, fields))}): {body}"


def _dotted(path: Path) -> str:
    return ".".join(path.with_suffix("").parts)


def _first_line(kind: ast.ClassDef) -> int:
    """With its decorators, counted from 0."""
    return min(each.lineno for each in (kind, *kind.decorator_list)) - 1


def copy_tree(target: Path) -> None:
    """Replace `target` by a copy of the sources."""
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(ROOT, target, ignore=shutil.ignore_patterns(*NOT_COPIED))


def build(folder: Path) -> Path:
    """Make the build in `folder`/fast, and return the command that runs it. Unchanged C is not compiled again."""
    from mypyc.build import mypycify
    from setuptools import setup

    fast, work = folder / "fast", folder / "mypyc"
    copy_tree(work / "sources")
    (work / "sources" / "pyproject.toml").unlink()  # It describes the pure package.
    for package in ("playground", "playground/cluster"):  # Their exports would make mypyc read the whole playground.
        (work / "sources" / package / "__init__.py").write_bytes(b"")
    for path in COMPILED:
        Module(path).write(work / "sources")
    with chdir(work / "sources"):
        arguments = ["--config-file=", f"--cache-dir={work / 'cache'}", *COMPILED]
        modules = mypycify(arguments, opt_level="2", debug_level="0", target_dir=str(work), group_name="nodes.all")
        options = ["--build-lib", str(work / "modules"), "--build-temp", str(work / "objects")]
        setup(ext_modules=modules, packages=[], script_args=["--quiet", "build_ext", *options])
    copy_tree(fast)
    shutil.copytree(work / "modules", fast, dirs_exist_ok=True)
    return _write_command(folder / "playground", fast)


def _write_command(command: Path, tree: Path) -> Path:
    """The path is set in the environment, so that the workers of a sweep are compiled, too."""
    path = f'PYTHONPATH={shlex.quote(str(tree))}"${{PYTHONPATH:+:$PYTHONPATH}}"'
    command.write_text(
        f'#!/bin/sh\n{path} exec {shlex.quote(sys.executable)} -P -m playground "$@"\n', encoding="utf-8"
    )
    command.chmod(0o755)
    return command


if __name__ == "__main__":
    print(os.path.relpath(build(Path(sys.argv[1]).resolve() if sys.argv[1:] else ROOT / "build")))

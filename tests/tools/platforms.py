"""Finds names that Windows or macOS lacks, in a small part of the time that a whole `mypy --platform` takes.

It checks only the modules that name something which differs between systems. Typeshed, which comes with mypy, says what
that is, so there is no list to keep. Our other modules and all libraries count as untyped here.
"""

from __future__ import annotations

import ast
import re
import subprocess
import sys
from functools import cache
from pathlib import Path

import mypy

ROOT = Path(__file__).parents[2]
PACKAGES = ("algorithms", "cluster_playground", "nodes", "playground", "tui")
STUBS = Path(mypy.__file__).parent / "typeshed" / "stdlib"
PLATFORMS = ("win32", "darwin")

OPTIONS = (
    "--config-file=",
    "--python-version=3.15",
    "--follow-imports=skip",
    "--no-site-packages",
    "--ignore-missing-imports",
)
MISSING = ("[attr-defined]", "[name-defined]")
"""Other errors may be due to the modules that are left out."""
IMPORT = re.compile(r"^\s*(?:from|import) (\w+)", re.MULTILINE)


@cache
def unportable(library: str) -> frozenset[str]:
    """The names that a part of the standard library defines under a condition on `sys.platform`."""
    stubs = [*STUBS.glob(f"{library}.pyi"), *STUBS.glob(f"_{library}.pyi"), *(STUBS / library).rglob("*.pyi")]
    texts = [text for each in stubs if "sys.platform" in (text := each.read_text(encoding="utf-8"))]
    conditions = (each for text in texts for each in ast.walk(ast.parse(text)) if isinstance(each, ast.If))
    inside = (node for each in conditions if "sys.platform" in ast.unparse(each.test) for node in ast.walk(each))
    return frozenset(filter(None, map(_defined, inside)))


def _defined(node: ast.AST) -> str:
    match node:
        case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name) | ast.alias(name):
            return name
        case ast.Name(name, ast.Store()):
            return name
    return ""


def touches_the_platform(source: str) -> bool:
    """Whether it asks for the platform, or takes such a name from a library that it imports."""
    taken = {*re.findall(r"\.(\w+)", source)}
    taken.update(re.findall(r"\w+", " ".join(re.findall(r"\bimport (\([^)]*|.*)", source))))
    libraries = sys.stdlib_module_names & {*IMPORT.findall(source)}
    return "sys.platform" in source or any(taken & unportable(each) for each in libraries)


def main() -> int:
    sources = (
        path for each in PACKAGES for path in sorted((ROOT / each).rglob("*.py")) if "-lab" not in path.parent.name
    )
    files = [each.relative_to(ROOT) for each in sources if touches_the_platform(each.read_text(encoding="utf-8"))]
    failed = 0
    for platform in PLATFORMS:
        own = (f"--platform={platform}", f"--cache-dir=.mypy_cache/{platform}")
        ran = subprocess.run([sys.executable, "-m", "mypy", *OPTIONS, *own, *files], cwd=ROOT, capture_output=True)
        lines = (ran.stdout + ran.stderr).decode(errors="replace").splitlines()
        has_checked = any(f"{len(files)} source files" in each for each in lines)
        errors = [each for each in lines if each.endswith(MISSING) or not has_checked]
        print(*errors, f"mypy for {platform}: {len(errors)} missing names in {len(files)} modules", sep="\n")
        failed |= bool(errors) or not has_checked
    return failed


if __name__ == "__main__":
    sys.exit(main())

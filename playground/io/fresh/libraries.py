"""Which libraries a warm parent can import ahead of a script."""

from __future__ import annotations

import ast
from contextlib import suppress
from pathlib import Path

HARMLESS = frozenset((
    "aiohttp", "aiokafka", "anyio", "fastapi", "flask", "httpx", "hypercorn", "kademlia", "kafka", "kazoo", "pydantic",
    "pysyncobj", "pytest", "redis", "requests", "starlette", "trio", "urllib3", "uvicorn",
))  # fmt: skip
"""Importing these only defines things. Any other package may be the user's application, which may connect or start a
thread when it is imported. That has to happen in the child, inside the simulation."""


def libraries_of(script: str) -> tuple[str, ...]:
    """The harmless modules that the script imports, directly or through the modules beside it."""
    folder, found = Path(script).parent, set[str]()
    waiting, seen = [Path(script)], set[Path]()
    while waiting:
        if (path := waiting.pop()) in seen:
            continue
        seen.add(path)
        for name in _imports(path):
            top = name.partition(".")[0]
            package = (folder / top).rglob("*.py") if (folder / top / "__init__.py").is_file() else ()
            if own := [*folder.glob(f"{top}.py"), *package]:
                waiting += own
            elif top in HARMLESS:
                found.add(name)
    return tuple(sorted(found))


_known: dict[tuple[Path, int, int], list[str]] = {}


def _imports(path: Path) -> list[str]:
    with suppress(OSError, SyntaxError, ValueError, RecursionError):  # Running the script reports these.
        status = path.stat()
        key = path.absolute(), status.st_mtime_ns, status.st_size
        if key not in _known:
            nodes = list(ast.walk(ast.parse(path.read_bytes())))
            whole = [alias.name for each in nodes if isinstance(each, ast.Import) for alias in each.names]
            parts = [each.module for each in nodes if isinstance(each, ast.ImportFrom) and not each.level]
            _known[key] = [*whole, *filter(None, parts)]
        return _known[key]
    return []

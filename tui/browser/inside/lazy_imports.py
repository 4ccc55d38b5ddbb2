"""Lets Python 3.14 import our packages, whose `__init__.py` lists their interface with `lazy from` (PEP 810).

Those lines are replaced by a module's `__getattr__` when the file is compiled. The file itself must not change, because
the hash of the release is made from it. Delete this module once Pyodide has Python 3.15.

The page and the tests under Wine have this as the top-level module `lazy_imports`, since it must be in place before any
package is imported.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from importlib.machinery import SourceFileLoader
from types import CodeType
from typing import Any

LAZY_IMPORT = re.compile(rb"^lazy from \.(\S*) import (\([^)]*\)|.*)", re.MULTILINE)


def without_lazy_imports(source: bytes) -> bytes:
    """Return the source for Python 3.14. Only relative imports at the top level, without `as`, are supported."""
    if b"\nlazy from ." not in source:
        return source
    modules: dict[str, str] = {}
    for module, names in LAZY_IMPORT.findall(source):
        if module:  # Python finds a package's submodules without help.
            modules |= dict.fromkeys(re.findall(r"\w+", names.decode()), module.decode())
    getter = f"\n__getattr__ = __import__({__name__!r}).importer(globals(), {modules!r})\n"
    return LAZY_IMPORT.sub(b"", source) + getter.encode()


def importer(package: dict[str, Any], modules: dict[str, str]) -> Callable[[str], object]:
    """Return the `__getattr__` for the package with these globals. `modules` has the submodule of each export."""

    def import_name(name: str) -> object:
        if name not in modules:
            raise AttributeError(f"module {package['__name__']!r} has no attribute {name!r}")
        module = __import__(modules[name], package, fromlist=[name], level=1)
        package[name] = getattr(module, name)
        return package[name]

    return import_name


def install() -> None:
    """Apply `without_lazy_imports` to every file that is imported from now on."""
    compile_source = SourceFileLoader.source_to_code

    def source_to_code(loader: SourceFileLoader, source: Any, *arguments: Any, **options: Any) -> CodeType:
        if isinstance(source, bytes):
            source = without_lazy_imports(source)
        return compile_source(loader, source, *arguments, **options)

    SourceFileLoader.source_to_code = source_to_code  # type: ignore[assignment, method-assign]

"""What a Python script consists of, as far as its source tells: its own files, and the libraries that they import."""

import ast
import os
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import NamedTuple

from playground.io.errors import BadInput
from playground.io.input_file import MB, read_bytes

MOST_FILES = 300
PACKAGES = ("playground", "nodes", "algorithms", "tui", "cluster_playground")
OURS = tuple(os.path.join(Path(__file__).parents[2], name, "") for name in PACKAGES)
STANDARD_LIBRARY = os.path.join(os.path.dirname(ast.__file__), "")


def is_own(file: str) -> bool:
    """Whether the file is the user's, and not part of Python, of an installed library or of the playground."""
    return not (is_ours(file) or is_installed(file) or file.startswith(STANDARD_LIBRARY))


def is_installed(file: str) -> bool:
    return "site-packages" in file or "dist-packages" in file


def is_ours(file: str) -> bool:
    """Whether the file is the playground's, or is generated code such as `<string>`."""
    return file.startswith(("<", *OURS))


class Import(NamedTuple):
    """As in `from ..module import names`. A plain `import` has no dots and no names."""

    dots: int
    module: str
    names: tuple[str, ...] = ()


class Source(NamedTuple):
    """One of a program's own files. `libraries` are the modules that it imports from elsewhere."""

    path: Path
    content: bytes
    libraries: tuple[str, ...]

    @property
    def packages(self) -> set[str]:
        """The top-level names of all that it imports."""
        return {statement.module.partition(".")[0] for statement in _imports(self.content) if not statement.dots}


def own_sources(
    scripts: Iterable[Path], contents: Mapping[Path, bytes] | None = None, unparsed: list[Path] | None = None
) -> list[Source]:
    """The scripts, and the modules beside them that they import directly or not.

    A file that cannot be read or parsed is left out, since running the program reports it. `contents` are those of
    files that have been read already. `unparsed` collects the files with a syntax error.
    """
    found: dict[Path, Source] = {}
    waiting = [(script, script.parent) for script in scripts]
    while waiting and len(found) < MOST_FILES:
        path, root = waiting.pop(0)
        if path in found:
            continue
        try:
            content = contents[path] if contents and path in contents else read_bytes(str(path), 10 * MB)
            imports = _imports(content)
        except (BadInput, SyntaxError, ValueError, RecursionError) as error:
            if unparsed is not None and isinstance(error, SyntaxError):
                unparsed.append(path)
            continue
        libraries = []
        for statement in imports:
            own = list(_own_files(statement, path, root))
            waiting += [(file, root) for file in own]
            if not own and not statement.dots:
                libraries.append(statement.module)
        found[path] = Source(path, content, tuple(libraries))
    return list(found.values())


@lru_cache(maxsize=MOST_FILES)
def _imports(content: bytes) -> tuple[Import, ...]:
    """Every run asks again, and parsing would be a good part of a short one."""
    found: list[Import] = []
    for node in ast.walk(ast.parse(content)):
        if isinstance(node, ast.Import):
            found += (Import(0, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            found.append(Import(node.level, node.module or "", tuple(alias.name for alias in node.names)))
    return tuple(found)


def _own_files(imported: Import, importer: Path, root: Path) -> Iterator[Path]:
    """The packages on the way are imported too, and a name after `from` may be a module."""
    base = Path(os.path.normpath(importer.joinpath(*[".."] * imported.dots))) if imported.dots else root
    if os.path.join(os.path.abspath(base), imported.module.partition(".")[0], "") in OURS:
        return  # The script lies in a clone of the playground.
    for part in filter(None, imported.module.split(".")):
        base /= part
        yield from _files_of(base)
    for name in imported.names:
        yield from _files_of(base / name)


def _files_of(module: Path) -> Iterator[Path]:
    return filter(os.path.isfile, (module / "__init__.py", module.with_name(f"{module.name}.py")))


def empty_module(name: str, path: str) -> ModuleType:
    """Create the module in which to execute a user's file. Without a loader, each traceback would cause a warning."""
    module = ModuleType(name)
    module.__file__ = path
    module.__spec__ = ModuleSpec(name, SourceFileLoader(name, path), origin=path)
    return module

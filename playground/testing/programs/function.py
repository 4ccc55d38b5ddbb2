"""The program that a simulated test is: it imports a test file and calls one function.

    python -m playground.testing.programs.function FILE MODULE NAME ARGUMENTS

MODULE is the file's name as a module, and NAME may be `Class.method`. ARGUMENTS is a dictionary in Python's notation,
quoted as in a URL.
"""

import ast
import asyncio
import inspect
import sys
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Any
from urllib.parse import unquote

from playground.io import empty_module

PATH = "<path>"
"""An argument that is a path is written as this word and its text."""


def load(file: str, name: str) -> ModuleType:
    """The module, with asserts that explain themselves as they do under pytest."""
    path = Path(file).absolute()
    source = path.read_bytes()
    tree = ast.parse(source, str(path))
    with suppress(ImportError):
        from _pytest.assertion.rewrite import rewrite_asserts

        rewrite_asserts(tree, source, str(path))
    module = sys.modules[name] = empty_module(name, str(path))
    module.__package__ = name.rpartition(".")[0]
    sys.path.insert(0, str(path.parents[min(name.count("."), len(path.parents) - 1)]))
    exec(compile(tree, str(path), "exec", dont_inherit=True), vars(module))
    return module


def main(file: str, module: str, name: str, arguments: str) -> None:
    test: Any = load(file, module)
    for part in name.split("."):
        test = getattr(test() if inspect.isclass(test) else test, part)
    given = ast.literal_eval(unquote(arguments))
    paths = {key: Path(value[1]) for key, value in given.items() if type(value) is tuple and value[:1] == (PATH,)}
    if "tmp_path" in paths:
        paths["tmp_path"].mkdir(parents=True, exist_ok=True)
    if any(mark.name == "trio" for mark in getattr(test, "pytestmark", ())):
        import trio

        trio.run(partial(test, **given | paths))
    elif inspect.iscoroutine(result := test(**given | paths)):
        asyncio.run(result)
    print(f"{name} has passed")


if __name__ == "__main__":
    main(*sys.argv[1:])

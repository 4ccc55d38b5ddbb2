"""Finds the Python code behind a command such as `celery`, without running anything."""

import os
import shutil
import sys
from contextlib import suppress
from functools import cache
from importlib.metadata import entry_points
from typing import NamedTuple

from playground.io.errors import BadInput


class Command(NamedTuple):
    """The `function` in a `module` of an installed package, or else the path of a `script`."""

    module: str = ""
    function: str = ""
    script: str = ""


@cache
def _installed(name: str, path: tuple[str, ...]) -> Command | None:
    """`path` is only for the cache: a project's libraries may have been added since the last call."""
    entry = next(iter(entry_points(group="console_scripts", name=name)), None)
    return None if entry is None else Command(entry.module, entry.attr or "")


def command_called(name: str) -> Command | None:
    """None if there is no such command. Raises BadInput if it is not written in Python.

    A package of this Python comes first, so its environment need not be activated.
    """
    if os.path.isfile(name.partition("::")[0]) or os.path.basename(name) != name:
        return None
    if (found := _installed(name, tuple(sys.path))) is not None or (path := shutil.which(name)) is None:
        return found
    with suppress(OSError), open(path, "rb") as file:
        if (line := file.readline(1_000)).startswith(b"#!") and b"python" in line:
            return Command(script=path)
    raise BadInput(f'{path} is not a Python program; to test it in real time, use "playground serve"')

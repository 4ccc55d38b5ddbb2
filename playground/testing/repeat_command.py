"""The command line that runs one test of pytest again."""

import os
from contextlib import suppress
from pathlib import Path

import pytest

from playground.io import as_argument


def repeat_command(item: pytest.Item, seed: int | str) -> str:
    """Return the command that repeats a test with one seed, from the directory in which pytest was started.

    `Config.cwd_relative_nodeid` does not serve, because its argument has different types in pytest 8 and 9.
    """
    path = item.path
    with suppress(ValueError):  # On Windows, no relative path leads to another drive.
        path = Path(os.path.relpath(path, item.config.invocation_params.dir))
    _, separator, names = item.nodeid.partition("::")
    return f"pytest {as_argument(path.as_posix() + separator + names)} --chaos-seed {seed}"

"""Coordinates the processes of pytest-xdist."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path


def is_worker() -> bool:
    return "PYTEST_XDIST_WORKER" in os.environ


@contextmanager
def one_worker_at_a_time(path: Path) -> Iterator[None]:
    """Let the workers take turns at this block. `path` is any existing file, and serves as their lock."""
    if not is_worker() or sys.platform == "win32":
        yield
        return
    import fcntl

    with path.open("rb") as file:
        with suppress(OSError):  # Some network file systems have no locks.
            fcntl.flock(file, fcntl.LOCK_EX)
        yield

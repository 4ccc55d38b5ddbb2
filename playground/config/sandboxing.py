"""Keeps a student's code confined, and the secret of the hidden seeds away from any code that is not."""

import os
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path

from playground.io import consent

SECRET = "PLAYGROUND_LAB_SECRET"
"""The environment variable from which labs derive their hidden seeds. Without it they are fixed."""
SANDBOX = "PLAYGROUND_SANDBOX"
"""The environment variable that is set within `sandboxed`, so that worker processes follow the same rule."""
UNFILTERED = "PLAYGROUND_UNFILTERED_SANDBOX"
"""The environment variable that records `allow_without_filter`, for the copies and workers that the command makes."""

_withheld = ContextVar("_withheld", default="")


@contextmanager
def sandboxed() -> Iterator[None]:
    """Within the block, a user's class runs only in the sandbox, and any other server code needs consent."""
    was_sandboxed = is_sandboxed()
    os.environ[SANDBOX] = "1"
    try:
        yield
    finally:
        if not was_sandboxed:
            del os.environ[SANDBOX]


def is_sandboxed() -> bool:
    """Return whether this process, or the command for which it works, is within `sandboxed`."""
    return os.environ.get(SANDBOX) == "1"


def allow_without_filter(name: str, files: Iterable[Path] = (), content: str = "") -> None:
    """Obtain consent for the code `name`, if this computer cannot filter system calls. Raises BadInput without it.

    Audit hooks alone do not confine code. The answer holds until the `files` or the `content` change.
    """
    from playground.io.sandbox import can_filter

    if not can_filter():
        where = "the sandbox needs Linux on x86-64 or ARM64 with seccomp, so this command"
        consent.allow([consent.Access("start", name, tuple(files))], where, content)
        os.environ[UNFILTERED] = "1"


def require_sandbox(path: str) -> None:
    """Raise BadInput unless the class in this file can be confined, or the user allows it to run nevertheless."""
    from playground.io import own_sources
    from playground.io.sandbox import can_filter

    if not (can_filter() or os.environ.get(UNFILTERED)):
        imported = [source.path for source in own_sources([Path(path)])]
        allow_without_filter(path, [Path(path), *imported])


def lab_secret() -> str:
    """Return the secret, also within `without_secret`; empty if there is none."""
    return os.environ.get(SECRET) or _withheld.get()


@contextmanager
def without_secret() -> Iterator[None]:
    """Remove the secret from the environment for the block, so that no program or worker inherits it.

    Every command runs within it. A worker that grades must get `lab_secret()` as an argument.
    """
    secret = os.environ.get(SECRET)
    if not secret:
        yield
        return

    _erase_original_value()
    del os.environ[SECRET]
    token = _withheld.set(secret)
    try:
        yield
    finally:
        _withheld.reset(token)
        os.environ[SECRET] = secret


def _erase_original_value() -> None:
    """Overwrite the value with which the process started, which `ps e` and /proc show even after `unsetenv`."""
    if os.name != "posix" or sys.platform == "emscripten":
        return
    import ctypes

    getenv = ctypes.CDLL(None).getenv
    getenv.restype = ctypes.c_void_p
    if address := getenv(SECRET.encode()):
        ctypes.memset(address, 0, len(ctypes.string_at(address)))

"""Keeps a student's code confined, and the secret of the hidden seeds away from any code that is not."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

SECRET = "PLAYGROUND_LAB_SECRET"
"""The environment variable from which labs derive their hidden seeds. Without it they are fixed."""
SANDBOX = "PLAYGROUND_SANDBOX"
"""The environment variable that is set within `sandboxed`, so that worker processes follow the same rule."""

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


def lab_secret() -> str:
    """Return the secret, also within `without_secret`; empty if there is none."""
    return os.environ.get(SECRET) or _withheld.get()


@contextmanager
def without_secret() -> Iterator[None]:
    """Remove the secret from the environment for the block, so that no program or worker inherits it."""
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

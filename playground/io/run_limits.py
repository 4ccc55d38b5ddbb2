"""The limits on users' code, and the failures that reports name when code exceeds one."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager

from playground.io.errors import BadInput
from playground.io.limits import size

MEMORY = 2**30
MEMORY_VARIABLE = "PLAYGROUND_MEMORY_GIB"
OUTPUT = 16_000_000
"""Bytes: of one turn of a class, or of one virtual second of a program."""
NO_REAL_IO = "PLAYGROUND_NO_REAL_IO"
"""In the environment, so that it reaches the workers."""


@contextmanager
def without_real_io() -> Iterator[None]:
    """Keep the classes that are loaded inside the block from real files, sockets and processes."""
    is_outermost = not is_guarded()
    os.environ[NO_REAL_IO] = "1"
    try:
        yield
    finally:
        if is_outermost:
            del os.environ[NO_REAL_IO]


def is_guarded() -> bool:
    return NO_REAL_IO in os.environ


def memory_limit() -> int:
    """Bytes. Raises BadInput."""
    stated = os.environ.get(MEMORY_VARIABLE)
    if stated and not (stated.isdecimal() and len(stated) < 10 and int(stated)):
        raise BadInput(f"{MEMORY_VARIABLE} must be a whole number above 0, such as 4")
    return int(stated) * 2**30 if stated else MEMORY


class OverLimit(BaseException):
    """Ends a user's code. `except Exception` does not catch it."""


class EndlessTurn(OverLimit):
    """The code has used too much processor time without returning or waiting."""


class TooMuchMemory(OverLimit):
    """Its argument is the limit in bytes."""

    def __str__(self) -> str:
        return f"it uses more than {size(self.args[0])}; {MEMORY_VARIABLE} raises this limit"


class TooMuchOutput(OverLimit):
    def __str__(self) -> str:
        return f"it printed more than {size(OUTPUT)} at once"


class TooManyMessages(OverLimit):
    """The messages between programs multiply."""


OVER_LIMIT = tuple(kind.__name__ for kind in OverLimit.__subclasses__())
"""As the field `exception` of a finding names them."""

"""The limits on users' code, and the failures that reports name when code exceeds one."""

import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from io import FileIO
from pathlib import Path

from playground.io.errors import BadInput
from playground.io.limits import size

MEMORY = 2**30
MEMORY_VARIABLE = "PLAYGROUND_MEMORY_GIB"
OUTPUT = 16_000_000
"""Bytes: of one turn of a class, or of one virtual second of a program."""
NO_REAL_IO = "PLAYGROUND_NO_REAL_IO"
"""In the environment, so that it reaches the workers. It names the file that lists the scratch files of classes."""


@contextmanager
def without_real_io() -> Iterator[None]:
    """Keep the classes that are loaded inside the block from shared files, sockets and processes."""
    if is_guarded():
        yield
        return
    with tempfile.TemporaryDirectory(prefix="playground-") as folder:
        scratch_files = Path(folder, "scratch-files")
        scratch_files.touch()
        os.environ[NO_REAL_IO] = str(scratch_files)
        try:
            yield
        finally:
            del os.environ[NO_REAL_IO]
            for path in scratch_files.read_bytes().split(b"\0")[:-1]:
                shutil.rmtree(path, ignore_errors=True)
                with suppress(OSError):
                    os.remove(path)


def remove_after_test(path: str) -> None:
    """A server is killed without a chance to tidy up, and a search starts thousands."""
    with suppress(OSError), FileIO(os.environ[NO_REAL_IO], "a") as scratch_files:
        scratch_files.write(os.fsencode(path) + b"\0")


def is_guarded() -> bool:
    return NO_REAL_IO in os.environ


def memory_limit() -> int:
    """Bytes. Raises BadInput."""
    return stated_number(MEMORY_VARIABLE, example=4) * 2**30 or MEMORY


def stated_number(variable: str, example: int) -> int:
    """The number in an environment variable; 0 if it is not set. Raises BadInput."""
    stated = os.environ.get(variable)
    if stated and not (stated.isdecimal() and len(stated) < 10 and int(stated)):
        raise BadInput(f"{variable} must be a positive integer, such as {example}")
    return int(stated or 0)


NO_RETURN = "did not return within"
NO_TIME_LEFT = "has used up its time"
"""How a sandbox says that it has ended a turn from outside. A gradebook looks for these words."""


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

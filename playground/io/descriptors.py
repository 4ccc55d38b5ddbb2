"""Finds the paths that stand for an open stream, such as `-`, /dev/stderr and /dev/fd/3.

Opening such a path by its name is not the same as writing to the stream: on Linux it truncates a redirected file.
"""

import os
import re
import stat
import sys
from contextlib import suppress
from typing import NamedTuple

STDOUT = 1
STDERR = 2
MOST_LINKS = 40
"""As on Linux."""

_NAMES = {"-": STDOUT, "/dev/stdout": STDOUT, "/dev/stderr": STDERR}
"""These also work on Windows, which has no such files."""
_DESCRIPTOR = re.compile(r"(?:/dev|/proc/([0-9]+)(?:/task/[0-9]+)?)/fd/([0-9]{1,9})")


class Descriptor(NamedTuple):
    """An open file of this process or, as /proc/1/fd/1 is in a container, of another."""

    number: int
    is_own: bool = True

    def is_writable(self) -> bool:
        """Return whether this process has it open for writing."""
        if sys.platform != "win32":
            import fcntl

            with suppress(OSError):
                return fcntl.fcntl(self.number, fcntl.F_GETFL) & os.O_ACCMODE != os.O_RDONLY
        return False


def descriptor_at(path: str) -> Descriptor | None:
    """Return the descriptor that the path names or links to, or the standard stream that is redirected to its file."""
    if path in _NAMES:
        return Descriptor(_NAMES[path])
    with suppress(OSError, ValueError):
        return _linked_descriptor(path) or _redirected_stream(path)
    return None


def _linked_descriptor(path: str) -> Descriptor | None:
    """Follow the links one by one, because `realpath` would go past the descriptor, to its file."""
    for _ in range(MOST_LINKS):
        folder, name = os.path.split(path)
        path = os.path.join(os.path.realpath(folder), name)
        if found := _DESCRIPTOR.fullmatch(path):
            return Descriptor(int(found[2]), is_own=found[1] in (None, str(os.getpid())))
        if not os.path.islink(path):
            break
        path = os.path.join(os.path.dirname(path), os.readlink(path))
    return None


def _redirected_stream(path: str) -> Descriptor | None:
    status = os.stat(path)
    for number in (STDOUT, STDERR):
        if stat.S_ISREG(status.st_mode) and os.path.samestat(status, os.fstat(number)):
            return Descriptor(number)
    return None

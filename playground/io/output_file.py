"""Writes the files that people name in options.

A file is written completely or not at all: the content goes to a temporary file next to it, which then replaces it in
one step. A file that the same option did not write is only overwritten with --force.
"""

from __future__ import annotations

import errno
import os
import stat
import sys
import tempfile
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress

from playground.io.errors import BadInput
from playground.io.escaping import visible
from playground.io.own_files import is_written_by

ATTEMPTS = 10
"""How often a file that is open elsewhere is tried on Windows."""
PAUSE = 0.1
"""The seconds between two attempts."""


class Output:
    """A file to be written at the end of a run. Raises BadInput at once if that would fail."""

    def __init__(self, option: str, path: str, force: bool = False, inputs: tuple[str, ...] = ()) -> None:
        self.option = option
        self.path = path
        name = visible(path)
        folder = os.path.dirname(path)
        if path == "-":
            instead = "" if sys.platform == "win32" else "; use /dev/stdout for standard output"
            raise BadInput(f"{option} requires a file path and does not accept -{instead}")
        for input_path in inputs:
            if _same(input_path, path):
                raise BadInput(f"{option} {name} would overwrite its own input")
        try:
            mode = os.stat(path).st_mode if path else 0
            self.is_device = not stat.S_ISREG(mode)
        except (OSError, ValueError):
            mode = 0
            self.is_device = False
        if not path or stat.S_ISDIR(mode):
            raise BadInput(f"{option} requires a file path{f', but {name} is a directory' if path else ''}")
        if folder and not os.path.isdir(folder):
            raise BadInput(f"{name} cannot be written: directory {visible(folder)} does not exist")
        if mode and not self.is_device and not force and not is_written_by(option, path):
            raise BadInput(f"{name} exists and was not written by {option}; use --force to overwrite it")

    def write(self, content: bytes | Iterable[bytes]) -> None:
        """Write the file, perhaps in pieces. Raises BadInput if that fails."""
        try:
            if self.is_device:  # A pipe or a device cannot be replaced by a file.
                with open(self.path, "wb") as file:
                    file.writelines((content,) if isinstance(content, bytes) else content)
            else:
                replace(self.path, content)
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", None) or error
            raise BadInput(f"{visible(self.path)} cannot be written: {reason}") from None


def outputs(paths: Mapping[str, str | None], force: bool = False, inputs: tuple[str, ...] = ()) -> dict[str, Output]:
    """By option: its file, unless its path is None. Raises BadInput if two options name the same file."""
    given = {option: path for option, path in paths.items() if path is not None}
    made = {option: Output(option, path, force, inputs) for option, path in given.items()}
    places = {os.path.realpath(path): option for option, path in given.items()}
    for option, path in given.items():
        other = places[os.path.realpath(path)]
        if other != option and not made[option].is_device:
            raise BadInput(f"{option} and {other} would write to the same file, {visible(path)}")
    return made


def replace(path: str, content: bytes | Iterable[bytes]) -> None:
    """Replace the file at `path` in one step, and keep its permissions."""
    target = os.path.realpath(path)
    number, beside = tempfile.mkstemp(prefix=".playground-", dir=os.path.dirname(target))
    try:
        with open(number, "wb") as file:
            file.writelines((content,) if isinstance(content, bytes) else content)
        if sys.platform == "win32":
            _replace_when_closed(beside, target)
        else:
            os.chmod(beside, _rights(target))
            os.replace(beside, target)
    except BaseException:
        with suppress(OSError):
            os.unlink(beside)
        raise


def _replace_when_closed(new: str, target: str) -> None:
    """Windows replaces no file that is open. A virus scanner soon lets go of one; a spreadsheet does not."""
    for _ in range(ATTEMPTS):
        with suppress(PermissionError):
            return os.replace(new, target)
        time.sleep(PAUSE)
    raise PermissionError(errno.EACCES, "it is open in another program, or read-only", target)


def _rights(path: str) -> int:
    with suppress(OSError):
        return stat.S_IMODE(os.stat(path).st_mode)
    mask = os.umask(0)
    os.umask(mask)
    return 0o666 & ~mask


def _same(one: str, other: str) -> bool:
    with suppress(OSError, ValueError):
        return os.path.samefile(one, other)
    return False

"""Writes files completely or not at all: the content goes to a temporary file, which then takes the name in one step.

- `Output` writes a file that the user named. Without --force, it replaces only the same command's unedited output.
- `create` saves a file that the user did not name. Only its owner can read it, and it never replaces another file.
  `playground.cluster.saved_files.keep_new` finds a free name for it.
- `replace` updates a file that only the playground edits, such as a cache.

An `Output` ends with a checksum of its content and of its *writer*, such as "run --json". The checksum is in the file,
and not in the user's state directory, because a CI job often keeps its workspace and gets a new home directory. It is
written as spaces and tabs at the end of the last line: JSON has no comments, and every format that the playground
writes permits whitespace there, so no reader needs to know about it.
"""

import errno
import mmap
import os
import stat
import sys
import tempfile
import time
import zlib
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from contextvars import ContextVar

from playground.io.consent import note_saved
from playground.io.errors import BadInput
from playground.io.escaping import visible
from playground.io.progress import LIVE_LINE

PRIVATE = 0o600
"""The permissions of a file that only its owner can read and write."""
ATTEMPTS = 10
"""How often a file that is open elsewhere is tried on Windows."""
PAUSE = 0.1
"""The seconds between two attempts."""

_COMMAND = ContextVar("command", default="")
_BITS = 32
_AS_WHITESPACE = bytes.maketrans(b"01", b" \t")


@contextmanager
def running_command(name: str) -> Iterator[None]:
    """Attribute the outputs that are declared inside the block to this command, such as "playground run"."""
    token = _COMMAND.set(name)
    try:
        yield
    finally:
        _COMMAND.reset(token)


class Output:
    """A file to be written at the end of a run. Raises BadInput at once if that would fail.

    `option` is the option that names the file, such as "--json". It is the name of an action, such as "save", if the
    file is a starting point for the user's own edits. Such a file never replaces another, and gets no checksum.
    """

    def __init__(self, option: str, path: str, force: bool = False, inputs: tuple[str, ...] = ()) -> None:
        self.option = option
        self.path = path
        self._force = force
        self._writer = f"{_COMMAND.get()} {option}".strip() if option.startswith("-") else None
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
        except OSError, ValueError:
            mode = 0
            self.is_device = False
        if not path or stat.S_ISDIR(mode):
            raise BadInput(f"{option} requires a file path{f', but {name} is a directory' if path else ''}")
        if folder and not os.path.isdir(folder):
            raise BadInput(f"{name} cannot be written: directory {visible(folder)} does not exist")
        self._protect_existing_file()

    def _protect_existing_file(self) -> None:
        if self._force or not os.path.isfile(self.path):
            return
        name = visible(self.path)
        if self._writer is None:
            raise BadInput(f"{name} already exists; choose another name")
        if not is_written_by(self._writer, self.path):
            reason = f'it was edited, or was not written by "{self._writer}"'
            raise BadInput(f"{name} already exists, and {reason}; use --force to overwrite it")

    def write(self, content: bytes | Iterable[bytes]) -> None:
        """Write the file, perhaps in pieces. Raises BadInput if that fails."""
        self._protect_existing_file()  # It may have been created or edited during the run.
        try:
            if self.is_device:  # A pipe or a device cannot be replaced by a file.
                LIVE_LINE.erase()
                with open(self.path, "wb") as file:
                    file.writelines(_pieces(content))
            elif self._writer is None:
                replace(self.path, content)
            else:
                replace(self.path, with_checksum(self._writer, _pieces(content)))
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", None) or error
            raise BadInput(f"{visible(self.path)} cannot be written: {reason}") from None
        if isinstance(content, bytes):
            note_saved(content)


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


def create(path: str, content: bytes) -> None:
    """Write a new file that only its owner can read. Raises OSError, which is FileExistsError if the name is taken."""
    with _beside(path, content) as temporary:
        # A hard link would claim the name and fill it in one step, but not every file system has them.
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, PRIVATE))
        try:
            _rename(temporary, path)
        except OSError:
            os.unlink(path)
            raise
    note_saved(content)


def replace(path: str, content: bytes | Iterable[bytes], private: bool = False) -> None:
    """Replace the file at `path` in one step. It keeps its permissions, unless it is `private` to its owner."""
    target = os.path.realpath(path)
    with _beside(target, content) as temporary:
        if not private and sys.platform != "win32":
            os.chmod(temporary, _rights(target))
        _rename(temporary, target)


@contextmanager
def _beside(target: str, content: bytes | Iterable[bytes]) -> Iterator[str]:
    """Yield the path of a private file with this content, in the directory of `target`. Remove it after an error."""
    number, temporary = tempfile.mkstemp(prefix=".playground-", dir=os.path.dirname(target) or ".")
    try:
        with open(number, "wb") as file:
            file.writelines(_pieces(content))
        yield temporary
    except BaseException:
        with suppress(OSError):
            os.unlink(temporary)
        raise


def _pieces(content: bytes | Iterable[bytes]) -> Iterable[bytes]:
    return (content,) if isinstance(content, bytes) else content


def _rename(new: str, target: str) -> None:
    if sys.platform != "win32":
        return os.replace(new, target)
    # Windows replaces no file that is open. A virus scanner soon closes one; a spreadsheet does not.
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


def with_checksum(writer: str, pieces: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the content with its checksum before the final line break. Empty content stays empty."""
    checksum = zlib.crc32(writer.encode())
    last = b""
    for piece in filter(None, pieces):
        yield last
        checksum = zlib.crc32(last, checksum)
        last = piece
    if last:
        last = last.removesuffix(b"\n")
        yield last + _ending(zlib.crc32(last, checksum))


def is_written_by(writer: str, path: str) -> bool:
    """Return whether the regular file at `path` is empty or is this writer's unedited output. False if unreadable."""
    with suppress(OSError, ValueError), open(path, "rb") as file:
        if not file.read(1):
            return True
        # The report of a sweep may be larger than the memory.
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as mapped, memoryview(mapped) as content:
            end = -len(_ending(0))
            return mapped[end:] == _ending(zlib.crc32(content[:end], zlib.crc32(writer.encode())))
    return False


def _ending(checksum: int) -> bytes:
    return f"{checksum:0{_BITS}b}\n".encode().translate(_AS_WHITESPACE)

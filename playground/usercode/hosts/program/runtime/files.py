"""Open files: `open`, `os.open`, the functions on their descriptors, and `mmap`."""

from __future__ import annotations

import _pyio
import builtins
import errno
import gc
import io
import mmap
import os
import stat
import sys
import tempfile
import traceback
from collections.abc import Callable
from contextlib import suppress
from itertools import count
from os import open as real_os_open
from typing import Any
from weakref import WeakValueDictionary

from playground.usercode.hosts.program.calls import FOLDER, NOTHING, Drain, Drained, Opened, Resized, Store, Wrote
from playground.usercode.hosts.program.runtime import descriptors
from playground.usercode.hosts.program.runtime.descriptors import (
    FIRST,
    READABLE,
    TABLE,
    WRITABLE,
    Description,
    for_descriptors,
)
from playground.usercode.hosts.program.runtime.ending import here, refuse
from playground.usercode.hosts.program.runtime.output import Null
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import failure, remove, replace
from playground.usercode.hosts.program.runtime.switches import at_io, without_switches
from playground.usercode.hosts.program.runtime.tree import REAL_FILE, REAL_FOLDER, TREE

WRITING = os.O_WRONLY | os.O_RDWR
SYNCED = getattr(os, "O_SYNC", 0) | getattr(os, "O_DSYNC", 0)
ONLY_FOLDER = getattr(os, "O_DIRECTORY", 0)
STANDARD_STREAMS = {"/dev/stdin": 0, "/dev/stdout": 1, "/dev/stderr": 2}
HEAPS = ("multiprocessing.heap", "billiard.heap")
"""These modules map a file only to share memory with other processes, of which there are none, and need a real
buffer."""
LOGGING_LIBRARIES = ("logging", "loguru", "logbook")
RANDOM_DEVICES = ("/dev/random", "/dev/urandom")

_real_open = open
_real_mmap = mmap.mmap
_opened: WeakValueDictionary[int, Any] = WeakValueDictionary()
_openings = count()


class OpenFile(Description):
    """A file of the node, with the position of the next read or write."""

    kind = stat.S_IFREG

    def __init__(self, file: int, flags: int) -> None:
        super().__init__()
        self.file = file
        self.is_synchronous = bool(flags & SYNCED)
        self._flags = flags
        self._position = 0
        self.events = READABLE | WRITABLE

    def read_at(self, size: int, offset: int) -> bytes:
        if self._flags & os.O_WRONLY:
            raise failure(errno.EBADF)
        return bytes(TREE.contents[self.file][offset : offset + size])

    def write_at(self, data: Any, offset: int) -> int:
        self._change(change := Wrote(self.file, offset, bytes(data)))
        return len(change.data)

    def resize(self, size: int) -> None:
        self._change(Resized(self.file, size))

    def _change(self, change: Wrote | Resized) -> None:
        if not self._flags & WRITING:
            raise failure(errno.EBADF)
        TREE.change(change)
        if self.is_synchronous:
            TREE.sync(self.file)

    def read(self, size: int) -> bytes:
        data = self.read_at(size, self._position)
        self._position += len(data)
        return data

    def write(self, data: bytes) -> int:
        offset = len(TREE.contents[self.file]) if self._flags & os.O_APPEND else self._position
        self._position = offset + len(data)
        return self.write_at(data, offset)

    def seek(self, offset: int, whence: int) -> int:
        if (position := offset + (0, self._position, len(TREE.contents[self.file]))[whence]) < 0:
            raise failure(errno.EINVAL)
        self._position = position
        return position

    def status(self) -> os.stat_result:
        return TREE.status(self.file)

    def change_mode(self, mode: int) -> None:
        TREE.describe(self.file, mode=self.kind | stat.S_IMODE(mode))


class OpenFolder(Description):
    """A folder, which is opened to sync it or to name the files in it."""

    def __init__(self, path: str) -> None:
        super().__init__()
        self.path = path

    def status(self) -> os.stat_result:
        return os.stat(self.path)


class RandomDevice(Null):
    def read(self, size: int) -> bytes:
        return os.urandom(size)


def located(path: Any, dir_fd: int | None = None) -> str:
    """The absolute path that a function of `os` means."""
    if isinstance(path, int):
        path, dir_fd = ".", path
    if dir_fd is None:
        return TREE.absolute(path)
    if not isinstance(folder := descriptors.find(dir_fd), OpenFolder):
        raise failure(errno.ENOTDIR, path)
    return TREE.absolute(path, folder.path)


def _device(path: str) -> Description | None:
    if path in STANDARD_STREAMS:
        return descriptors.find(STANDARD_STREAMS[path])
    return RandomDevice() if path in RANDOM_DEVICES else Null() if path == os.devnull else None


def _os_open(path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None) -> int:
    if (device := _device(os.fsdecode(path))) is not None:
        return descriptors.add(device)
    at_io()
    found = TREE.find(full := located(path, dir_fd))
    if flags & os.O_CREAT and (found == NOTHING or flags & os.O_EXCL):
        file = TREE.create(full, stat.S_IFREG | stat.S_IMODE(mode))
    elif found == NOTHING:
        raise failure(errno.ENOENT, path)
    elif found in (FOLDER, REAL_FOLDER) and not flags & WRITING:
        return descriptors.add(OpenFolder(full))
    elif flags & ONLY_FOLDER:
        raise failure(errno.ENOTDIR, path)
    elif found == REAL_FILE and not flags & WRITING:
        return real_os_open(full, flags & ~(os.O_CREAT | os.O_TRUNC))
    else:
        file = TREE.own(full)
    if flags & os.O_TRUNC and TREE.contents[file]:
        TREE.change(Resized(file, 0))
    reads = not flags & (os.O_WRONLY | os.O_TRUNC)
    writes = bool(flags & WRITING)
    place = here() if writes else ""
    SCHEDULER.calls.append(Opened(file, os.path.basename(full), place, reads, writes, writes and _is_logging()))
    return descriptors.add(OpenFile(file, flags))


def _is_logging() -> bool:
    """Return whether a logging library is among the callers."""
    modules = (str(frame.f_globals.get("__name__")) for frame, _ in traceback.walk_stack(sys._getframe()))
    return any(module.partition(".")[0] in LOGGING_LIBRARIES for module in modules)


def _switching(buffer: type, *methods: str) -> type:
    """A buffer in C at whose methods threads can switch, before it takes its real lock."""

    def with_switch(real: Callable[..., object]) -> Callable[..., object]:
        def method(self: object, *arguments: object) -> object:
            at_io()
            return real(self, *arguments)

        return method

    return type(buffer.__name__, (buffer,), {name: with_switch(getattr(buffer, name)) for name in methods})


BUFFERS = {
    "BufferedReader": _switching(io.BufferedReader, "close"),
    "BufferedWriter": _switching(io.BufferedWriter, "flush"),
    "BufferedRandom": _switching(io.BufferedRandom, "flush", "seek"),
}


def _is_real(file: Any, mode: str, opener: object) -> bool:
    if isinstance(file, int):
        return file < FIRST and file not in TABLE
    if opener is not None or set(mode) & set("wax+") or _device(os.fsdecode(file)) is not None:
        return False
    return TREE.is_real(TREE.absolute(file)) and TREE.is_as_given(file)


def _open(
    file: Any,
    mode: str = "r",
    buffering: int = -1,
    encoding: str | None = None,
    errors: str | None = None,
    newline: str | None = None,
    closefd: bool = True,
    opener: Any = None,
) -> Any:
    """The buffers are Python's usual ones, so bytes reach the node's disk exactly when they would reach a real one."""
    if _is_real(file, mode, opener):
        return _real_open(file, mode, buffering, encoding, errors, newline, closefd, opener)
    is_text = "b" not in mode
    if (is_text and buffering == 0) or (not is_text and (encoding, errors, newline) != (None, None, None)):
        raise ValueError("binary mode takes no encoding, errors or newline, and text mode needs a buffer")
    path = file if isinstance(file, int) else os.fspath(file)
    stream: Any = vars(_pyio)["FileIO"](path, mode.replace("t", ""), closefd, opener)
    if buffering != 0:
        buffers = vars(_pyio)  # A buffer in C holds a real lock, so it must not be used for what may have to wait.
        if isinstance(TABLE.get(stream.fileno()), OpenFile):
            buffers = BUFFERS
        kind = "BufferedRandom" if "+" in mode else "BufferedReader" if "r" in mode else "BufferedWriter"
        stream = buffers[kind](stream, buffering if buffering > 1 else io.DEFAULT_BUFFER_SIZE)
    if is_text:
        stream = io.TextIOWrapper(stream, encoding, errors, newline, line_buffering=buffering == 1)
        stream.mode = mode
    _opened[next(_openings)] = stream
    return stream


def flush_all() -> None:
    """Do what Python does at its exit with the files that are still open."""
    for each in list(_opened.values()):
        with suppress(OSError, ValueError):
            each.flush()


def _drain(question: Drain) -> Drained:
    """Flush the open files, and return the writes. No thread is running, so nothing here may wait."""
    first = len(SCHEDULER.calls)
    with without_switches():
        for stream in (*_gzip_streams(), *_opened.values()):
            with suppress(AttributeError, OSError, ValueError):  # A closed `GzipFile` raises the first.
                description = TABLE.get(stream.fileno())
                if isinstance(description, OpenFile) and not description.is_synchronous:
                    stream.flush()
    return Drained(tuple(call for call in SCHEDULER.calls[first:] if isinstance(call, Store)))


def _gzip_streams() -> list[Any]:
    """Return the program's gzip files and their text wrappers, which have buffers of their own."""
    kind = getattr(sys.modules.get("gzip"), "GzipFile", None)
    if kind is None:
        return []
    objects = gc.get_objects()
    wrappers = [found for found in objects if type(found) is io.TextIOWrapper and type(found.buffer) is kind]
    return wrappers + [found for found in objects if type(found) is kind]


def _file(description: Description) -> OpenFile:
    if not isinstance(description, OpenFile):
        raise failure(errno.ESPIPE)
    return description


def _fsync(file: Any) -> None:
    number = descriptors.number_of(file)
    description = descriptors.find(number) if number >= FIRST else None
    TREE.sync(*([description.file] if isinstance(description, OpenFile) else []))


def _read_into(description: Description, buffer: Any) -> int:
    with memoryview(buffer) as whole, whole.cast("B") as view:
        data = description.read(len(view))
        view[: len(data)] = data
    return len(data)


def _allocate(description: Description, offset: int, length: int) -> None:
    _file(description).resize(max(offset + length, description.status().st_size))


class FileMapping:
    """In place of an `mmap` of a file of the node. It has indexes and slices, but is not a buffer."""

    def __init__(self, file: OpenFile, length: int, offset: int) -> None:
        self._file = file
        self._offset = offset
        self.closed = False
        self._length = length or self.size() - offset
        if not 0 < self._length <= self.size() - offset:
            raise ValueError("cannot mmap an empty file, or more than a file has")

    def __len__(self) -> int:
        return self._length

    def __getitem__(self, where: int | slice) -> int | bytes:
        places = range(self._offset, self._offset + self._length)[where]
        content = TREE.contents[self._file.file]
        return content[places] if isinstance(places, int) else bytes(content[places.start : places.stop : places.step])

    def __setitem__(self, where: int | slice, value: Any) -> None:
        places = range(self._offset, self._offset + self._length)[where]
        if isinstance(places, int):
            self._file.write_at([value], places)
        elif places.step == 1 and len(places) == len(value):
            self._file.write_at(value, places.start)
        else:
            raise IndexError("mmap slice assignment is wrong size")

    def size(self) -> int:
        return len(TREE.contents[self._file.file])

    def resize(self, length: int) -> None:
        self._file.resize(self._offset + length)
        self._length = length

    def flush(self, *part: int) -> None:
        TREE.sync(self._file.file)

    def close(self, *exception: object) -> None:
        self.closed = True

    def __enter__(self) -> FileMapping:
        return self

    __exit__ = close

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or not hasattr(_real_mmap, name):
            raise AttributeError(name)
        refuse(f"uses mmap.{name} on a file of its node")


class Mmap(mmap.mmap):
    """In place of `mmap.mmap`."""

    def __new__(cls, fileno: int, length: int, *arguments: Any, **options: Any) -> Any:
        if fileno < FIRST:
            return super().__new__(cls, fileno, length, *arguments, **options)
        if sys._getframe(1).f_globals.get("__name__") in HEAPS:
            return super().__new__(cls, -1, length)
        return FileMapping(_file(descriptors.find(fileno)), length, options.get("offset", 0))


def install() -> None:
    stand_in = staticmethod(_open)
    replace(io, "open", stand_in)
    builtins.open = stand_in
    replace(io, "FileIO", vars(_pyio)["FileIO"])
    replace(_pyio, "_setmode", None)
    replace(os, "open", _os_open)
    remove(os, "O_TMPFILE", "readv", "preadv", "pwritev")
    for name in ("fsync", "fdatasync"):
        replace(os, name, _fsync)
    replace(os, "sync", lambda: TREE.sync(*TREE.contents))
    for_descriptors(os, "lseek", lambda description, offset, whence: _file(description).seek(offset, whence))
    for_descriptors(os, "pread", lambda description, size, offset: _file(description).read_at(size, offset))
    for_descriptors(os, "pwrite", lambda description, data, offset: _file(description).write_at(data, offset))
    for_descriptors(os, "ftruncate", lambda description, size: _file(description).resize(size))
    for_descriptors(os, "posix_fallocate", _allocate)
    for_descriptors(os, "readinto", _read_into)
    replace(mmap, "mmap", Mmap)
    SCHEDULER.asides[Drain] = _drain


def begin() -> None:
    vars(tempfile)["_O_TMPFILE_WORKS"] = False  # It has looked for the flag before `install` removed it.

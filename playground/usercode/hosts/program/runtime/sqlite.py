"""SQLite's files on the node's disk.

SQLite does its I/O in C, but through a table of functions that an application may replace (sqlite.org/vfs.html). Ours
use the node's files, clock and random numbers. So SQLite's own journal decides what survives a kill or a power loss.
All connections are in this process, which makes its locks and its shared memory plain Python objects.

A commit survives a kill. A power loss never leaves half a transaction, unless `synchronous` is `OFF`. It can undo a
recent commit, unless `synchronous` is `EXTRA`, or `FULL` with a write-ahead log.
"""

from __future__ import annotations

import ctypes
import os
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from ctypes import CFUNCTYPE, POINTER, c_char_p, c_double, c_int, c_int64, c_void_p
from functools import cache
from typing import Any

from playground.usercode.hosts.program.calls import NOTHING, Resized, Wrote
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.tree import REAL_FILE, TREE

OK = 0
BUSY = 5
IO_ERROR = 10
NOT_FOUND = 12
CANNOT_OPEN = 14
SHORT_READ = 522
OPEN_CREATE = 4
OPEN_DELETE_ON_CLOSE = 8
SHARED = 1
RESERVED = 2
PENDING = 3
EXCLUSIVE = 4
SHM_UNLOCK = 1
SHM_EXCLUSIVE = 8
POWERSAFE_OVERWRITE = 0x1000
UNIX_EPOCH = 210_866_760_000_000
"""In milliseconds of Julian days."""


class Database:
    """What the open files of one name share."""

    def __init__(self) -> None:
        self.levels: dict[int, int] = {}
        """By open file: its lock."""
        self.regions: list[ctypes.Array[ctypes.c_char]] = []
        """The index of the write-ahead log. A new process rebuilds it from that log."""
        self.mapped: set[int] = set()
        self.slots: defaultdict[int, dict[int, bool]] = defaultdict(dict)
        """By lock of that index and open file: whether it is held exclusively."""


_databases: defaultdict[int, Database] = defaultdict(Database)
"""By the number of the node's file."""
_files: dict[int, int] = {}
"""By the address of an open file: the number of the node's file."""


def _others(file: int) -> list[int]:
    return [level for other, level in _databases[_files[file]].levels.items() if other != file]


# ---------------------------------------------------------------- an open file


def _close(file: int) -> int:
    _databases[_files.pop(file)].levels.pop(file, None)
    return OK


def _read(file: int, buffer: int, size: int, offset: int) -> int:
    data = bytes(TREE.contents[_files[file]][offset : offset + size])
    ctypes.memmove(buffer, data.ljust(size, b"\0"), size)
    return OK if len(data) == size else SHORT_READ


def _write(file: int, buffer: int, size: int, offset: int) -> int:
    TREE.change(Wrote(_files[file], offset, ctypes.string_at(buffer, size)))
    return OK


def _truncate(file: int, size: int) -> int:
    TREE.change(Resized(_files[file], size))
    return OK


def _sync(file: int, flags: int) -> int:
    """SQLite holds the real mutex of the connection, on which another thread of the program would block for ever."""
    TREE.sync(_files[file], alone=True)
    return OK


def _lock(file: int, wanted: int) -> int:
    levels = _databases[_files[file]].levels
    highest = max(_others(file), default=0)
    if levels.get(file, 0) >= wanted:
        return OK
    if highest >= PENDING or (wanted == RESERVED and highest >= RESERVED):
        return BUSY
    if wanted == EXCLUSIVE and highest:
        levels[file] = PENDING  # No new reader gets in while the last ones finish.
        return BUSY
    levels[file] = wanted
    return OK


def _unlock(file: int, level: int) -> int:
    levels = _databases[_files[file]].levels
    levels[file] = min(level, levels.get(file, 0))
    return OK


def _map(file: int, region: int, size: int, may_extend: int, result: Any) -> int:
    database = _databases[_files[file]]
    database.mapped.add(file)
    while may_extend and len(database.regions) <= region:
        database.regions.append(ctypes.create_string_buffer(size))
    return _give(result, ctypes.addressof(database.regions[region]) if region < len(database.regions) else None)


def _lock_index(file: int, first: int, number: int, flags: int) -> int:
    slots = [_databases[_files[file]].slots[each] for each in range(first, first + number)]
    is_exclusive = bool(flags & SHM_EXCLUSIVE)
    rivals = (held for slot in slots for other, held in slot.items() if other != file)
    if not flags & SHM_UNLOCK and any(is_exclusive or rival_is_exclusive for rival_is_exclusive in rivals):
        return BUSY
    for slot in slots:
        if flags & SHM_UNLOCK:
            slot.pop(file, None)
        else:
            slot[file] = is_exclusive
    return OK


def _unmap(file: int, deletes: int) -> int:
    database = _databases[_files[file]]
    database.mapped.discard(file)
    for slot in database.slots.values():
        slot.pop(file, None)
    if not database.mapped:
        database.regions.clear()
    return OK


def _give(result: Any, value: object) -> int:
    result[0] = value
    return OK


# ---------------------------------------------------------------- the file system


def _open(system: int, name: bytes | None, file: int, flags: int, granted: Any) -> int:
    methods = ctypes.cast(file, POINTER(c_void_p))
    methods[0] = None
    try:
        if name is None or flags & OPEN_DELETE_ON_CLOSE:
            _files[file] = TREE.new_file()
        elif TREE.find(path := TREE.absolute(name)) == NOTHING and flags & OPEN_CREATE:
            _files[file] = TREE.create(path)
        else:
            _files[file] = TREE.own(path)
    except OSError:
        return CANNOT_OPEN
    methods[0] = ctypes.addressof(_METHODS)
    return _give(granted, flags) if granted else OK


def _delete(system: int, name: bytes, syncs: int) -> int:
    if TREE.find(path := TREE.absolute(name)) != NOTHING:
        TREE.remove(path)
    if syncs:
        TREE.sync(alone=True)
    return OK


def _exists(system: int, name: bytes, flags: int, result: Any) -> int:
    """As on Unix, an empty file does not count."""
    found = TREE.find(path := TREE.absolute(name))
    return _give(result, bool(os.path.getsize(path) if found == REAL_FILE else TREE.contents.get(found)))


def _full_path(system: int, name: bytes, room: int, result: int) -> int:
    if len(path := os.fsencode(TREE.absolute(name)) + b"\0") > room:
        return CANNOT_OPEN
    ctypes.memmove(result, path, len(path))
    return OK


def _randomness(system: int, size: int, buffer: int) -> int:
    ctypes.memmove(buffer, os.urandom(size), size)
    return size


def _sleep(system: int, microseconds: int) -> int:
    time.sleep(microseconds / 1e6)
    return microseconds


def _now() -> int:
    return UNIX_EPOCH + SCHEDULER.wall // 1_000


def _table(fields: list[tuple[Any, Any]]) -> ctypes.Structure:
    """A structure of C from types and values. A list of types stands for a function with such further arguments."""

    def guarded(function: Callable[..., int]) -> Callable[..., int]:
        def call(*arguments: Any) -> int:
            try:
                return function(*arguments)
            except OSError:  # ctypes would only print it, and tell SQLite that all is well.
                return IO_ERROR

        return call

    kinds = [CFUNCTYPE(c_int, c_void_p, *kind) if isinstance(kind, list) else kind for kind, _ in fields]
    values = [
        made(guarded(value)) if isinstance(kind, list) else value
        for made, (kind, value) in zip(kinds, fields, strict=True)
    ]
    layout = {"_fields_": [(f"field_{place}", kind) for place, kind in enumerate(kinds)]}
    table: ctypes.Structure = type("Table", (ctypes.Structure,), layout)(*values)
    return table


_METHODS = _table([
    (c_int, 2),  # The version of `sqlite3_io_methods`.
    ([], _close),
    ([c_void_p, c_int, c_int64], _read),
    ([c_void_p, c_int, c_int64], _write),
    ([c_int64], _truncate),
    ([c_int], _sync),
    ([POINTER(c_int64)], lambda file, result: _give(result, len(TREE.contents[_files[file]]))),
    ([c_int], _lock),
    ([c_int], _unlock),
    ([POINTER(c_int)], lambda file, result: _give(result, max(_databases[_files[file]].levels.values()) >= RESERVED)),
    ([c_int, c_void_p], lambda file, operation, argument: NOT_FOUND),
    ([], lambda file: 4_096),  # The size of a sector.
    ([], lambda file: POWERSAFE_OVERWRITE),
    ([c_int, c_int, c_int, POINTER(c_void_p)], _map),
    ([c_int, c_int, c_int], _lock_index),
    ([], lambda file: OK),  # A memory barrier.
    ([c_int], _unmap),
])  # fmt: skip

_SYSTEM = _table([
    (c_int, 2),  # The version of `sqlite3_vfs`.
    (c_int, ctypes.sizeof(c_void_p)),  # The size of an open file.
    (c_int, 4_096),  # The longest path.
    (c_void_p, None),
    (c_char_p, b"playground"),
    (c_void_p, None),
    ([c_char_p, c_void_p, c_int, POINTER(c_int)], _open),
    ([c_char_p, c_int], _delete),
    ([c_char_p, c_int, POINTER(c_int)], _exists),
    ([c_char_p, c_int, c_void_p], _full_path),
    (CFUNCTYPE(c_void_p, c_void_p, c_char_p), CFUNCTYPE(c_void_p, c_void_p, c_char_p)(lambda system, name: None)),
    ([c_int, c_void_p], lambda system, size, text: OK),  # No extension can be loaded.
    (c_void_p, None),
    (c_void_p, None),
    ([c_int, c_void_p], _randomness),
    ([c_int], _sleep),
    ([POINTER(c_double)], lambda system, result: _give(result, _now() / 86_400_000)),
    ([c_int, c_void_p], lambda system, size, text: OK),
    ([POINTER(c_int64)], lambda system, result: _give(result, _now())),
])  # fmt: skip


@cache
def take_over() -> bool:
    """Make these functions SQLite's default. Returns False if this Python hides the function that does it."""
    extension = getattr(sys.modules["_sqlite3"], "__file__", None)
    try:
        library = ctypes.CDLL("sqlite3.dll" if sys.platform == "win32" else extension)
        if library.sqlite3_vfs_register(ctypes.byref(_SYSTEM), 1) != OK:
            return False
        library.sqlite3_randomness(0, None)  # It takes a new seed when it next needs one.
    except OSError, AttributeError:
        return False
    return True

"""The functions of `os` that take a path, on the node's file system. `pathlib`, `shutil` and `tempfile` use them."""

from __future__ import annotations

import errno
import genericpath
import os
import shutil
import stat
from collections.abc import Callable, Iterable, Iterator
from os import access as real_access
from os import readlink as real_readlink
from os import stat as real_stat
from typing import Any, Self

from playground.usercode.hosts.program.calls import EPOCH, FOLDER, NOTHING, Resized
from playground.usercode.hosts.program.runtime.descriptors import TABLE
from playground.usercode.hosts.program.runtime.ending import refuse
from playground.usercode.hosts.program.runtime.files import OpenFile, located
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import failure, remove, replace
from playground.usercode.hosts.program.runtime.switches import at_io
from playground.usercode.hosts.program.runtime.tree import REAL_FOLDER, TREE, UMASK


def _stat(path: Any, *, dir_fd: int | None = None, follow_symlinks: bool = True) -> os.stat_result:
    if isinstance(path, int):
        return os.fstat(path)
    if TREE.is_real(full := located(path, dir_fd)):
        real = real_stat(path if dir_fd is None and TREE.is_as_given(path) else full, follow_symlinks=follow_symlinks)
        return _as_everywhere(real)
    return TREE.status(full if (file := TREE.existing(full)) == FOLDER else file)


def _as_everywhere(real: os.stat_result) -> os.stat_result:
    """Without what differs between two checkouts. A copy would carry that to the node's disk, and into the digest."""
    reduced: Any = real.__reduce__()
    fields, more = reduced[1]
    for name in ("st_atime", "st_mtime", "st_ctime"):
        more |= {name: EPOCH / 1e6, f"{name}_ns": EPOCH * 1_000}
    return os.stat_result((real.st_mode & ~UMASK, *fields[1:7], *[EPOCH // 1_000_000] * 3), more)


def _access(path: Any, mode: int, *, dir_fd: int | None = None, **options: bool) -> bool:
    """Everything may be written, because nothing real changes."""
    if TREE.is_real(full := located(path or os.devnull + "/none", dir_fd)):
        return real_access(full, mode & ~os.W_OK)
    return TREE.find(full) != NOTHING and (not mode & os.X_OK or bool(_stat(full).st_mode & 0o111))


def _readlink(path: Any, *, dir_fd: int | None = None) -> Any:
    if TREE.is_real(full := located(path, dir_fd)):
        return real_readlink(full) if isinstance(os.fspath(path), str) else real_readlink(os.fsencode(full))
    TREE.existing(full)
    raise failure(errno.EINVAL, path)


def _listdir(path: Any = None) -> list[Any]:
    names = TREE.entries(located("." if path is None else path))
    return [os.fsencode(name) for name in names] if isinstance(path, bytes) else names


class Entry:
    """In place of `os.DirEntry`."""

    def __init__(self, folder: Any, name: Any) -> None:
        self.name = name
        self.path = name if isinstance(folder, int) else os.path.join(folder, name)
        self._full = TREE.absolute(name, located(folder))

    def __fspath__(self) -> Any:
        return self.path

    def __repr__(self) -> str:
        return f"<DirEntry {self.name!r}>"

    def stat(self, *, follow_symlinks: bool = True) -> os.stat_result:
        return _stat(self._full, follow_symlinks=follow_symlinks)

    def inode(self) -> int:
        return self.stat(follow_symlinks=False).st_ino

    def is_symlink(self) -> bool:
        return os.path.islink(self._full)

    def is_junction(self) -> bool:
        return False

    def is_dir(self, *, follow_symlinks: bool = True) -> bool:
        return os.path.isdir(self._full) and (follow_symlinks or not self.is_symlink())

    def is_file(self, *, follow_symlinks: bool = True) -> bool:
        return os.path.isfile(self._full) and (follow_symlinks or not self.is_symlink())


class Entries:
    """In place of what `os.scandir` returns."""

    def __init__(self, entries: Iterable[Entry]) -> None:
        self._entries = iter(entries)

    def __iter__(self) -> Iterator[Entry]:
        return self

    def __next__(self) -> Entry:
        return next(self._entries)

    def __enter__(self) -> Self:
        return self

    def close(self, *exception: object) -> None:
        self._entries = iter(())

    __exit__ = close


def _scandir(path: Any = None) -> Entries:
    folder = "." if path is None else path if isinstance(path, int) else os.fspath(path)
    return Entries([Entry(folder, name) for name in _listdir(folder)])


def _chdir(path: Any) -> None:
    TREE.entries(full := located(path))
    TREE.current = full


def _truncate(path: Any, length: int) -> None:
    if isinstance(path, int):
        os.ftruncate(path, length)
    else:
        TREE.change(Resized(TREE.own(located(path)), length))


def _ignore(path: Any, *arguments: Any, dir_fd: int | None = None, **options: Any) -> None:
    """The node's files have one owner, and no flags."""
    _stat(path, dir_fd=dir_fd)


def _describe(path: Any, dir_fd: int | None, **fields: int) -> None:
    """Change the inode of a path or a descriptor. A real folder stays as it is."""
    if isinstance(path, int):
        if isinstance(opened := TABLE.get(path), OpenFile):
            TREE.describe(opened.file, **fields)
    elif (found := TREE.existing(full := located(path, dir_fd))) != REAL_FOLDER:
        TREE.describe(full if found == FOLDER else TREE.own(full), **fields)


def _chmod(path: Any, mode: int, *, dir_fd: int | None = None, follow_symlinks: bool = True) -> None:
    _describe(path, dir_fd, mode=stat.S_IFMT(_stat(path, dir_fd=dir_fd).st_mode) | stat.S_IMODE(mode))


def _utime(path: Any, times: Any = None, *, ns: Any = None, dir_fd: int | None = None, **options: bool) -> None:
    _describe(path, dir_fd, changed_at=ns[1] // 1_000 if ns else round(times[1] * 1e6) if times else SCHEDULER.wall)


def _mkdir(path: Any, mode: int = 0o777, *, dir_fd: int | None = None) -> None:
    at_io()
    TREE.make_folder(located(path, dir_fd), stat.S_IMODE(mode))


def _statvfs(path: Any) -> Any:
    """The disk has 64 GiB, half of which are free."""
    _stat(path)
    return os.statvfs_result((4_096, 4_096, 1 << 24, 1 << 23, 1 << 23, 1 << 20, 1 << 19, 1 << 19, 0, 255))


def _of_one(change: Callable[[str], None]) -> Callable[..., None]:
    def function(path: Any, *, dir_fd: int | None = None) -> None:
        at_io()
        change(located(path, dir_fd))

    return function


def _of_two(change: Callable[[str, str], None]) -> Callable[..., None]:
    def function(src: Any, dst: Any, *, src_dir_fd: Any = None, dst_dir_fd: Any = None, **options: bool) -> None:
        at_io()
        change(located(src, src_dir_fd), located(dst, dst_dir_fd))

    return function


def install() -> None:
    stand_ins: dict[str, Callable[..., Any]] = {
        "stat": _stat,
        "lstat": lambda path, *, dir_fd=None: _stat(path, dir_fd=dir_fd, follow_symlinks=False),
        "access": _access,
        "readlink": _readlink,
        "listdir": _listdir,
        "scandir": _scandir,
        "getcwd": lambda: TREE.current,
        "getcwdb": lambda: os.fsencode(TREE.current),
        "statvfs": _statvfs,
        "truncate": _truncate,
        "mkdir": _mkdir,
        "chmod": _chmod,
        "utime": _utime,
        "rmdir": _of_one(TREE.remove_folder),
        "link": _of_two(TREE.link),
        **dict.fromkeys(("chdir", "fchdir"), _chdir),
        **dict.fromkeys(("remove", "unlink"), _of_one(TREE.remove)),
        **dict.fromkeys(("rename", "replace"), _of_two(TREE.move)),
        **dict.fromkeys(("chown", "lchmod", "lchown", "chflags", "lchflags"), _ignore),
        **dict.fromkeys(("symlink", "mkfifo", "mknod"), lambda *_, **__: refuse("makes a link, a FIFO or a device")),
    }
    for name, function in stand_ins.items():
        replace(os, name, function)
    # Extended attributes and the shortcuts of `shutil` and of Windows would go to the real file system.
    remove(os, "listxattr", "getxattr", "setxattr", "removexattr")
    vars(shutil).update(_USE_CP_SENDFILE=False, _USE_CP_COPY_FILE_RANGE=False, _HAS_FCOPYFILE=False)
    vars(shutil)["_copyxattr"] = lambda *arguments, **options: None
    for name in ("exists", "isfile", "isdir"):
        replace(os.path, name, getattr(genericpath, name))

"""The file system of a node: what programs have written there, laid over the real one, which never changes.

Each change is also sent to the machine, which keeps it on the node's simulated disk.
"""

from __future__ import annotations

import errno
import os
import re
import stat
from itertools import count
from os import listdir as real_listdir
from os import stat as real_stat
from typing import Any

from msgspec.structs import replace

from playground.usercode.hosts.program.calls import (
    FOLDER,
    NOTHING,
    Files,
    Flushed,
    Inode,
    Renamed,
    Resized,
    Store,
    Sync,
    Wrote,
    change_content,
)
from playground.usercode.hosts.program.runtime.descriptors import status
from playground.usercode.hosts.program.runtime.ending import refuse
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import failure

DATA = os.path.abspath("/node-data")
"""The folder that `{folder}` stands for. Every node has it."""
LARGEST_FILE = 1 << 28

# What `Tree.find` returns for a path that only the real file system knows.
REAL_FILE = -2
REAL_FOLDER = -3

FIRST_FOLDER = 1 << 32
"""The inode of `DATA`. Those of other folders follow it, and those of files are their numbers."""
UMASK = 0o022
UNDECODABLE = re.compile(r"[\udc80-\udcff]")

_real_open = open


class Tree:
    """Paths are absolute and normalized. Errors are those of Linux."""

    def __init__(self) -> None:
        self.current = self._start = os.getcwd()
        """The working folder."""
        self.contents: dict[int, bytearray] = {}
        self._names: dict[str, int] = {DATA: FOLDER}
        self._inodes: dict[int | str, Inode] = {}
        """By the number of a file, or the path of a folder as it is stored."""
        self._folder_numbers = count(FIRST_FOLDER + 1)
        self._booted_at = SCHEDULER.wall
        self._numbers = count(1)
        self._syncs = 0
        self._synced = 0

    def begin(self, files: Files, folder: str) -> None:
        """Start in `folder`, with the files of earlier lives."""
        self.current = self._start = folder
        self._names = {DATA: FOLDER} | {self.absolute(path): file for path, file in files.names.items()}
        self.contents = files.contents
        self._booted_at = SCHEDULER.wall
        self._numbers = count(max(files.contents, default=0) + 1)
        self._inodes = dict(files.inodes)
        self._folder_numbers = count(max((FIRST_FOLDER, *(inode.number for inode in files.inodes.values()))) + 1)
        SCHEDULER.handlers[Sync] = self._on_sync

    def absolute(self, path: Any, folder: str = "") -> str:
        if not (text := os.fsdecode(path)):
            raise failure(errno.ENOENT, text)
        if text.startswith(own := f"/proc/{os.getpid()}"):  # psutil looks there.
            text = text.replace(own, "/proc/self", 1)
        return os.path.normpath(os.path.join(folder or self.current, text))

    # ------------------------------------------------------------ looking

    def is_as_given(self, path: Any) -> bool:
        """Whether the real process means the same by this path, which may be relative."""
        return not os.fsdecode(path).startswith("/proc/") if os.path.isabs(path) else self.current == self._start

    def is_real(self, path: str) -> bool:
        """Whether no program has touched the path."""
        return path not in self._names

    def find(self, path: str) -> int:
        """The number of the file at this path, `FOLDER`, `REAL_FILE`, `REAL_FOLDER` or `NOTHING`."""
        if path in self._names:
            return self._names[path]
        try:
            return REAL_FOLDER if stat.S_ISDIR(real_stat(path).st_mode) else REAL_FILE
        except OSError:
            return NOTHING

    def is_folder(self, path: str) -> bool:
        return self.find(path) in (FOLDER, REAL_FOLDER)

    def existing(self, path: str) -> int:
        if (found := self.find(path)) == NOTHING:
            raise failure(errno.ENOENT, path)
        return found

    def entries(self, folder: str) -> list[str]:
        """The names in a folder, sorted, because the real order differs between computers."""
        if self.existing(folder) not in (FOLDER, REAL_FOLDER):
            raise failure(errno.ENOTDIR, folder)
        real = real_listdir(folder) if self.is_real(folder) else []
        own = {os.path.basename(path): file for path, file in self._names.items() if os.path.dirname(path) == folder}
        return sorted(name for name in {*real, *own} if own.get(name) != NOTHING)

    def _stored(self, path: str) -> str:
        """The digest must not depend on where the project lies."""
        if UNDECODABLE.search(stored := path.removeprefix(os.path.join(self._start, ""))):
            refuse("makes a file whose name is not UTF-8")
        return stored

    # ------------------------------------------------------------ inodes
    # Their `subject` is the number of a file of the node, or the path of one of its folders.

    def _inode(self, subject: int | str) -> Inode:
        if isinstance(subject, int):
            return self._inodes.get(subject) or Inode(subject, subject, stat.S_IFREG | 0o644, self._booted_at)
        path = self._stored(subject)
        return self._inodes.get(path) or Inode(path, FIRST_FOLDER, stat.S_IFDIR | 0o755, self._booted_at)

    def status(self, subject: int | str) -> os.stat_result:
        inode = self._inode(subject)
        return status(inode.mode, inode.number, len(self.contents.get(inode.number, b"")), inode.changed_at)

    def describe(self, subject: int | str, **fields: int) -> None:
        """Change fields of an inode."""
        if (inode := replace(self._inode(subject), **fields)) != self._inodes.get(inode.of):
            self._inodes[inode.of] = inode
            SCHEDULER.calls.append(Store(inode))

    # ------------------------------------------------------------ names

    def _rename(self, names: dict[str, int]) -> None:
        self._names |= names
        SCHEDULER.calls.append(Store(Renamed(tuple((self._stored(path), file) for path, file in names.items()))))
        for folder in map(os.path.dirname, names):
            if self._names.get(folder) == FOLDER and folder not in names:
                self.describe(folder, changed_at=SCHEDULER.wall)

    def _must_have_folder(self, path: str) -> None:
        if not self.is_folder(folder := os.path.dirname(path)):
            raise failure(errno.ENOENT if self.find(folder) == NOTHING else errno.ENOTDIR, path)

    def _must_be_new(self, path: str) -> None:
        if self.find(path) != NOTHING:
            raise failure(errno.EEXIST, path)
        self._must_have_folder(path)

    def new_file(self, mode: int = stat.S_IFREG | 0o666) -> int:
        """A file without a name."""
        file = next(self._numbers)
        self.contents[file] = bytearray()
        self.describe(file, mode=mode & ~UMASK, changed_at=SCHEDULER.wall)
        return file

    def create(self, path: str, mode: int = stat.S_IFREG | 0o666) -> int:
        self._must_be_new(path)
        self._rename({path: (file := self.new_file(mode))})
        return file

    def own(self, path: str) -> int:
        """The number of the file at this path. A real one is copied to the node's disk first."""
        if (file := self.existing(path)) in (FOLDER, REAL_FOLDER):
            raise failure(errno.EISDIR, path)
        if file == REAL_FILE:
            with _real_open(path, "rb") as real:
                self.change(Wrote(file := self.new_file(), 0, real.read(LARGEST_FILE + 1)))
            SCHEDULER.calls.append(Store(Flushed(file)))
            self._rename({path: file})
        return file

    def make_folder(self, path: str, mode: int) -> None:
        self._must_be_new(path)
        number = next(self._folder_numbers)
        mode = stat.S_IFDIR | mode & ~UMASK
        self.describe(path, number=number, mode=mode, changed_at=SCHEDULER.wall)
        self._rename({path: FOLDER})

    def link(self, old: str, new: str) -> None:
        self._must_be_new(new)
        self._rename({new: self.own(old)})

    def remove(self, path: str) -> None:
        if self.existing(path) in (FOLDER, REAL_FOLDER):
            raise failure(errno.EISDIR, path)
        self._rename({path: NOTHING})

    def remove_folder(self, path: str) -> None:
        if self.entries(path):
            raise failure(errno.ENOTEMPTY, path)
        self._rename({path: NOTHING})

    def move(self, old: str, new: str) -> None:
        """Rename a file or a folder in one step."""
        found = self.existing(old)
        self._must_have_folder(new)
        if old == new:
            return
        if found == REAL_FOLDER:
            raise failure(errno.EXDEV, old)  # As on Linux's overlay file system. `shutil.move` then copies it.
        if found != FOLDER:
            if self.is_folder(new):
                raise failure(errno.EISDIR, new)
            self._rename({new: self.own(old), old: NOTHING})
            return
        if new.startswith(inside := os.path.join(old, "")):
            raise failure(errno.EINVAL, old)
        if self.find(new) != NOTHING and self.entries(new):
            raise failure(errno.ENOTEMPTY, new)
        moved = {path: file for path, file in self._names.items() if path == old or path.startswith(inside)}
        for folder in (path for path, file in moved.items() if file == FOLDER):
            inode = self._inode(folder)
            self.describe(new + folder[len(old) :], number=inode.number, mode=inode.mode, changed_at=inode.changed_at)
        self._rename(dict.fromkeys(moved, NOTHING) | {new + path[len(old) :]: file for path, file in moved.items()})

    # ------------------------------------------------------------ contents

    def change(self, change: Wrote | Resized) -> None:
        if (change.offset + len(change.data) if isinstance(change, Wrote) else change.size) > LARGEST_FILE:
            raise failure(errno.EFBIG)
        change_content(self.contents[change.file], change)
        self.describe(change.file, changed_at=SCHEDULER.wall)
        SCHEDULER.calls.append(Store(change))

    def sync(self, *files: int, alone: bool = False) -> None:
        """Wait until the disk has the contents of these files, and all names. `alone` stops the other threads too."""
        number = self._syncs = self._syncs + 1
        SCHEDULER.calls += [*(Store(Flushed(file)) for file in files), Sync(number)]
        (SCHEDULER.wait_alone if alone else SCHEDULER.wait)(lambda: self._synced >= number)

    @property
    def is_syncing(self) -> bool:
        return self._synced < self._syncs

    def _on_sync(self, news: Sync) -> None:
        self._synced = news.number


TREE = Tree()

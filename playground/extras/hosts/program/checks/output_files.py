"""Finds record ids in the files that a program has written during one incarnation of its node."""

from __future__ import annotations

import re
import zlib
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from fnmatch import fnmatchcase
from posixpath import basename
from typing import NamedTuple

from playground.extras.hosts.program.calls import Flushed, Renamed, Resized, Wrote
from playground.extras.hosts.program.disk import Journal

GZIP_MAGIC = b"\x1f\x8b\x08"
LARGEST_MEMBER = 64_000_000
"""The most bytes to decompress from one member of a gzip file."""


class OutputFile(NamedTuple):
    """A file under its latest path. It may have been deleted, in which case its `content` is empty."""

    path: str
    content: bytes
    written: bytes
    """Everything that the file has contained, including what the program has overwritten or deleted."""
    is_synced: bool
    """Whether the program has called `fsync` on it."""
    number: int
    paths: tuple[str, ...]
    """Every path that the file has had in this incarnation."""

    def contains(self, record: str) -> bool:
        return self._names(record, self.content)

    def has_contained(self, record: str) -> bool:
        return self._names(record, self.written)

    def matches(self, globs: Iterable[str]) -> bool:
        """Return whether the file's path or its name matches one of the patterns."""
        return path_matches(self.path, globs)

    def _names(self, record: str, data: bytes) -> bool:
        """A file that is named after a record counts too, unless it is empty."""
        return bool(data) and (mentions(data, record) or mentions(self.path.encode(), record))


def path_matches(path: str, globs: Iterable[str]) -> bool:
    path = path.replace("\\", "/")
    patterns = [glob.removeprefix("./") for glob in globs]
    return any(fnmatchcase(path, pattern) or fnmatchcase(basename(path), pattern) for pattern in patterns)


def mentions(data: bytes, record: str) -> bool:
    """Return whether the data contains this record id. In text, `record-12` does not count as `record-1`."""
    name = record.encode(errors="replace")
    if b"\0" in data:  # A binary format such as SQLite's has no delimiters, so any byte may follow the id.
        return name in data
    return name in data and re.search(rb"(?<![0-9])%s(?![0-9])" % re.escape(name), data) is not None


def _readable(data: bytes | bytearray) -> bytes:
    """Decompress a gzip file. Each member is read separately, because a crash leaves one unfinished."""
    if not data.startswith(GZIP_MAGIC):
        return bytes(data)
    members = []
    for member in data.split(GZIP_MAGIC)[1:]:
        with suppress(zlib.error):
            members.append(zlib.decompressobj(wbits=31).decompress(GZIP_MAGIC + member, LARGEST_MEMBER))
    return b"\n".join(members)


def output_files(journal: Journal, allows_truncation: bool = True) -> list[OutputFile]:
    """Return every file that has existed in this journal.

    Without `allows_truncation`, emptying a file that survived a restart does not count as deleting its content on
    purpose. That is what opening it with mode `w` instead of `a` does. A program that has read the file is exempt,
    because it may have archived the content elsewhere.
    """
    paths = defaultdict[int, list[str]](list)
    written = defaultdict[int, bytearray](bytearray)
    synced: set[int] = set()
    used = set(journal.read_files)
    for position, change in enumerate(journal.changes):
        match change:
            case Renamed(names):
                for path, number in names:
                    paths[number].append(path)
            # A file that is restored, or copied from the real disk, is synced before it gets its name.
            case Flushed(number) if number in paths and position not in journal.writebacks:
                synced.add(number)
            case Resized(number, 0) if number not in used and not allows_truncation:
                written[number].clear()
            case Wrote(number, offset, data):
                if not offset and written[number]:
                    written[number] += b"\n"  # Keeps the new content apart from the old.
                written[number] += data
                if position >= journal.restored:
                    used.add(number)
    current = journal.files()
    linked = set(current.names.values())
    files = []
    for number in (number for number in paths if number > 0):  # The others stand for directories and deletions.
        history = tuple(paths[number])
        content = current.contents[number] if number in linked else b""
        files.append(
            OutputFile(history[-1], _readable(content), _readable(written[number]), number in synced, number, history)
        )
    return files

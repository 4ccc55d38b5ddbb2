"""Finds record ids in the files that a program has written during one incarnation of its node."""

import zlib
from collections import defaultdict
from collections.abc import Collection, Iterable
from contextlib import suppress
from fnmatch import fnmatchcase
from posixpath import basename
from typing import NamedTuple

from playground.usercode.hosts.program.calls import Flushed, Renamed, Resized, Wrote
from playground.usercode.hosts.program.checks.databases import MAGIC, SUFFIXES, WAL, WAL_MAGIC, Database
from playground.usercode.hosts.program.checks.record_ids import has_id
from playground.usercode.hosts.program.disk import Journal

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
    database: Database | None = None
    """Set for a SQLite database, whose rows are searched instead of its bytes."""
    known_records: Collection[str] = ()
    """The ids of all records, which tell a longer id from a shorter one with something else after it."""

    def contains(self, record: str) -> bool:
        if not self.content:
            return False
        if self._is_named_after(record):
            return True
        if self.database is not None:
            return self.database.rows.mentions(record, self.known_records)
        return has_id(self.content, record, self.known_records)

    def has_contained(self, record: str) -> bool:
        if self._is_named_after(record) and self.written:
            return True
        if self.database is not None:
            is_current = self.database.rows.mentions(record, self.known_records)
            return is_current or self.database.earlier_rows.mentions(record, self.known_records)
        return has_id(self.written, record, self.known_records)

    def matches(self, globs: Iterable[str]) -> bool:
        """Return whether the file's path or its name matches one of the patterns."""
        return path_matches(self.path, globs)

    def _is_named_after(self, record: str) -> bool:
        return has_id(self.path.encode(), record, self.known_records)


def path_matches(path: str, globs: Iterable[str]) -> bool:
    path = path.replace("\\", "/")
    patterns = [glob.removeprefix("./") for glob in globs]
    return any(fnmatchcase(path, pattern) or fnmatchcase(basename(path), pattern) for pattern in patterns)


def mentions(data: bytes, record: str) -> bool:
    """Return whether the data contains this record id. In text, `record-12` does not count as `record-1`."""
    return has_id(data, record)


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
    """Return every file that has existed in this journal. A database's rollback journal and WAL are part of it.

    Without `allows_truncation`, emptying a file that survived a restart does not count as deleting its content on
    purpose. That is what opening it with mode `w` instead of `a` does. A program that has read the file is exempt,
    because it may have archived the content elsewhere.
    """
    paths = defaultdict[int, list[str]](list)
    written = defaultdict[int, bytearray](bytearray)
    synced: set[int] = set()
    used = set(journal.read_files)
    truncated_at: dict[int, int] = {}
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
                truncated_at[number] = position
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
    # After a power loss, only the WAL may be left to identify a database.
    wal_paths = {file.path for file in files if written[file.number].startswith(WAL_MAGIC)}
    for file in list(files):
        if written[file.number].startswith(MAGIC) or file.path + WAL in wal_paths:
            files = _as_database(files, file, Database(journal, file.number, since=truncated_at.get(file.number, 0)))
    return files


def _as_database(files: list[OutputFile], main: OutputFile, database: Database) -> list[OutputFile]:
    """Replace a database's main file, rollback journals and WALs with one file that reads its rows."""
    paths = {path + suffix for path in main.paths for suffix in SUFFIXES}
    parts = {file.number: file for file in files if file is main or not paths.isdisjoint(file.paths)}
    is_synced = any(part.is_synced for part in parts.values())
    others = [file for file in files if file.number not in parts]
    return [*others, main._replace(is_synced=is_synced, database=database)]

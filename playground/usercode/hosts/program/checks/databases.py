"""Reads the committed rows of the SQLite databases on a node's simulated disk.

The bytes of a database do not show what it contains. They include deleted rows, and those of a transaction that a hot
journal will roll back, and they omit whatever is still in the write-ahead log. So SQLite itself recovers a copy of the
files in a temporary directory, as it would after a restart. The simulated disk is never modified.

The file formats are those of sqlite.org/fileformat2.html.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import closing
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory
from weakref import WeakKeyDictionary

from playground.usercode.hosts.program.calls import Change, Renamed, Resized, Wrote, change_content
from playground.usercode.hosts.program.checks.record_ids import Searchable
from playground.usercode.hosts.program.disk import Journal

MAGIC = b"SQLite format 3\0"
WAL_MAGIC = b"\x37\x7f\x06"
WAL = "-wal"
SUFFIXES = ("-journal", WAL)
"""The endings of the names of a database's rollback journal and write-ahead log."""
FRAME_HEADER_SIZE = 24


class Database:
    """The database in the file `number` of a node's journal, at the journal's current end.

    `earlier_rows` ignores the changes before the position `since`.
    """

    def __init__(self, journal: Journal, number: int, since: int = 0) -> None:
        histories = _HISTORIES.setdefault(journal, {})
        self._history = histories.setdefault((number, since), _History(number, since))
        self._journal = journal
        self._number = number

    @cached_property
    def rows(self) -> Searchable:
        """The values that a program would read after a restart."""
        files = self._journal.files()
        return Searchable(_recovered_values(self._number, files.names, files.contents))

    @cached_property
    def earlier_rows(self) -> Searchable:
        """The values of all earlier commits. This is costly, so search `rows` first."""
        return Searchable(self._history.values(self._journal))


class _History:
    """Replays a node's journal, and collects the values of one database before each change that may replace them."""

    def __init__(self, number: int, since: int) -> None:
        self._number = number
        self._since = since
        self._position = 0
        self._names: dict[str, int] = {}
        self._contents = defaultdict[int, bytearray](bytearray)
        self._previous: Change | None = None
        self._values: dict[bytes, None] = {}

    def values(self, journal: Journal) -> list[bytes]:
        for change in journal.changes[self._position :]:
            if self._position > self._since and self._may_replace_rows(change):
                self._values |= dict.fromkeys(_recovered_values(self._number, self._names, self._contents))
            if isinstance(change, Renamed):
                self._names.update(change.names)
            elif isinstance(change, Wrote | Resized):
                change_content(self._contents[change.file], change)
            self._previous = change
            self._position += 1
        return list(self._values)

    def _may_replace_rows(self, change: Change) -> bool:
        """Return whether the change starts to write a commit, or truncates, moves or deletes the database."""
        match change:
            case Renamed(names):
                return any(self._names.get(path) == self._number for path, _ in names)
            case Resized(self._number):
                return True
            case Wrote(self._number, offset):  # A commit writes its pages in ascending order.
                previous = self._previous
                return not (isinstance(previous, Wrote) and previous.file == self._number and previous.offset < offset)
            case Wrote(number, _, data) if len(data) == FRAME_HEADER_SIZE:
                is_commit_frame = any(data[4:8])
                return is_commit_frame and self._contents[number].startswith(WAL_MAGIC)
        return False


_HISTORIES = WeakKeyDictionary[Journal, dict[tuple[int, int], _History]]()
"""A journal only grows, so each of its commits is recovered at most once."""


def _recovered_values(number: int, names: Mapping[str, int], contents: Mapping[int, bytes | bytearray]) -> list[bytes]:
    """Return the values in the database file `number`, or its raw bytes if SQLite cannot query it here."""
    import sqlite3  # Few runs need it, and some builds of Python do not have it.

    path = next((path for path, file in names.items() if file == number), None)
    if path is None:
        return []
    parts = {"": bytes(contents[number])}
    for suffix in SUFFIXES:
        if (file := names.get(path + suffix, 0)) > 0:
            parts[suffix] = bytes(contents[file])

    values: list[bytes] = []
    with TemporaryDirectory(prefix="playground-") as directory:
        for suffix, data in parts.items():
            Path(directory, f"copy{suffix}").write_bytes(data)
        try:
            for value in _values_in(Path(directory, "copy")):
                values.append(value)
        except sqlite3.Error as error:
            # The program could not read a corrupt table either. But it may define a collation or a function that a
            # table needs, or the file may only start like a database.
            if getattr(error, "sqlite_errorcode", None) != sqlite3.SQLITE_CORRUPT:
                return list(parts.values())
    return values


def _values_in(path: Path) -> Iterator[bytes]:
    """Yield the name of each table and every value in it, with numbers as text. Raises sqlite3.Error."""
    import sqlite3

    with closing(sqlite3.connect(path)) as connection:
        connection.text_factory = bytes
        connection.execute("PRAGMA synchronous = OFF")
        # A virtual table has no root page. It keeps its data in ordinary tables.
        tables = connection.execute("SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0").fetchall()
        for (name,) in tables:
            yield name
            quoted = name.decode(errors="replace").replace('"', '""')
            for row in connection.execute(f'SELECT * FROM "{quoted}"'):
                for value in row:
                    if isinstance(value, bytes):
                        yield value
                    elif value is not None:
                        yield str(value).encode()

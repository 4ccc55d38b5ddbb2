"""A program's files on its node's disk: a journal of their changes, and what a power loss leaves of them.

The simulated disk keeps a prefix of the unsynced changes, and one sync covers them all. That is right for names, which
a journaling file system such as ext4 commits in order. But there `fsync` covers the content of one file only. So after
a power loss, each file also loses some or all of the content that was written after its own last `fsync`.
"""

from collections import defaultdict
from collections.abc import Sequence

from algorithms.machine import Append, Effect, Erase, Record, Save, Saved
from nodes.random_streams import RandomStream
from playground.usercode.hosts.program.calls import (
    FOLDER,
    Change,
    Files,
    Flushed,
    Inode,
    Renamed,
    Resized,
    Wrote,
    change_content,
)

JOURNAL = "files"
POWER_LOSS = "power loss"
WRITEBACK_DELAY = 35_000_000
"""Microseconds. By default, Linux looks every 5 s for data that has been dirty for 30 s (mm/page-writeback.c)."""


class PowerLost(Record, frozen=True):
    """A cell that tells the next boot of a power loss. `seed` decides what it has spared."""

    seed: str


def power_loss(seed: str) -> Save:
    return Save(POWER_LOSS, PowerLost(seed))


class Journal:
    """The changes of one life, after those that restore the files of the earlier ones."""

    def __init__(self, saved: Saved) -> None:
        stored = saved.journal(JOURNAL)
        lost = saved.cell(POWER_LOSS)
        changes = [each for each in (stored.records if stored else ()) if isinstance(each, Change)]
        self._changes = _compacted(_files(_spared(changes, lost.seed) if isinstance(lost, PowerLost) else changes))
        self._written = self._written_back = len(self._changes)
        self.restored = len(self._changes)
        """How many of the first changes only restore the files that survived."""
        self.read_files: set[int] = set()
        """The files that the program has opened for reading. Only the checks use this."""
        self.writebacks: set[int] = set()
        """The positions of the syncs that the kernel has made by itself."""
        self._has_past = stored is not None or lost is not None

    def recover(self) -> list[Effect]:
        """The writes of a boot. They replace the journal in one step."""
        return [Append(JOURNAL, 0, tuple(self._changes)), Erase(POWER_LOSS)] if self._has_past else []

    def files(self) -> Files:
        """As a program that starts now finds them."""
        return _files(self._changes)

    @property
    def changes(self) -> Sequence[Change]:
        return self._changes

    def add(self, change: Change) -> None:
        self._changes.append(change)

    @property
    def has_news(self) -> bool:
        return self._written < len(self._changes)

    def write_back(self) -> Append:
        """Sync all files, as the kernel does by itself after a while."""
        recent = self._changes[self._written_back :]
        first = len(self._changes)
        self._changes += dict.fromkeys(Flushed(each.file) for each in recent if isinstance(each, Wrote | Resized))
        self._written_back = len(self._changes)
        self.writebacks.update(range(first, self._written_back))
        return self.write(sync=True)

    def write(self, sync: bool) -> Append:
        """Pass the new changes to the disk."""
        first = self._written
        self._written = len(self._changes)
        return Append(JOURNAL, first, tuple(self._changes[first:]), sync)


def _files(changes: Sequence[Change]) -> Files:
    names = dict[str, int]()
    contents = defaultdict[int, bytearray](bytearray)
    inodes: dict[int | str, Inode] = {}
    for each in changes:
        if isinstance(each, Renamed):
            names.update(each.names)
        elif isinstance(each, Inode):
            inodes[each.of] = each
        elif not isinstance(each, Flushed):
            change_content(contents[each.file], each)
    # A new file must not get the number of an unnamed one, whose changes are still in the journal.
    last = max((*contents, *names.values(), 0))
    return Files(names, {file: contents[file] for file in (*names.values(), last) if file > 0}, inodes)


def _compacted(files: Files) -> list[Change]:
    named = [file for file in dict.fromkeys(files.names.values()) if file > 0]
    contents = (each for file in named for each in (Wrote(file, 0, bytes(files.contents[file])), Flushed(file)))
    subjects = (path if file == FOLDER else file for path, file in files.names.items())
    inodes = (files.inodes[subject] for subject in subjects if subject in files.inodes)
    return [*contents, *inodes, Renamed(tuple(files.names.items()))] if files.names else []


def _spared(changes: Sequence[Change], seed: str) -> list[Change]:
    """The changes that survive. A file keeps none of its unsynced ones, or some, of which the last may be torn."""
    spared = list[Change]()
    unsynced = dict[int, list[Wrote | Resized]]()
    for each in changes:
        if isinstance(each, Renamed | Inode):
            spared.append(each)
        elif isinstance(each, Flushed):
            spared += unsynced.pop(each.file, ())
        else:
            unsynced.setdefault(each.file, []).append(each)
    for file, waiting in unsynced.items():
        rng = RandomStream(seed, file)
        if rng.random() < 0.5:
            kept = rng.below(len(waiting) + 1)
            spared += waiting[:kept]
            if kept < len(waiting) and isinstance(torn := waiting[kept], Wrote):
                spared.append(Wrote(file, torn.offset, torn.data[: rng.below(len(torn.data) + 1)]))
    return spared

"""A node's disk: cells and journals, some of whose writes may not be synced yet.

Synced writes survive crashes, but not a wipe or corruption. When a process is killed, nothing that it wrote is lost. A
power loss leaves a prefix of the unsynced writes, and the record after that may be torn. A lying disk reports a sync
that has not happened.

Each service has its own file and syncs only that. So one service does not slow the others down, and its syncs do not
make their writes durable.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple, assert_never

from algorithms.machine import Append, Cell, Erase, Journal, Record, Save, Saved, Torn, Trim
from nodes.faults import (
    CorruptDisk,
    DiskFault,
    FailDisk,
    FullDisk,
    LyingDisk,
    MendDisk,
    SlowDisk,
    UnreadableDisk,
    WipeDisk,
)
from nodes.random_streams import RandomStream

CACHE = 1_000
"""The most unsynced writes of a service. Beyond that the operating system writes the oldest ones back."""

Write = tuple[str, Save | Append | Trim | Erase]
"""A service and one of its writes."""

WRITE_FAILED = "writing to the disk failed"
"""How the reason of such a crash begins."""


class StoredJournal:
    """The records of one journal; `first` is the number of `records[0]`."""

    __slots__ = ("first", "records")

    def __init__(self, first: int, records: list[Record] | None = None) -> None:
        self.first = first
        self.records: list[Record] = records or []

    @property
    def end(self) -> int:
        """The number of the next record."""
        return self.first + len(self.records)

    def append(self, index: int, records: tuple[Record, ...]) -> None:
        """Write records from `index` on, replacing what is there. They must leave no gap."""
        kept = index - self.first
        if kept != len(self.records):
            assert 0 <= kept < len(self.records), (
                f"An append at {index} does not touch a journal of {self.first}..{self.end - 1}."
            )
            del self.records[kept:]
        self.records += records

    def trim(self, first: int) -> None:
        """Drop the records before `first`."""
        del self.records[: max(0, first - self.first)]
        self.first = max(first, self.first)


class Image:
    """The contents of a disk."""

    def __init__(self) -> None:
        self.cells: dict[tuple[str, str], Record] = {}
        self.journals: dict[tuple[str, str], StoredJournal] = {}

    def copy(self) -> Image:
        other = Image()
        other.cells = dict(self.cells)
        other.journals = {k: StoredJournal(j.first, list(j.records)) for k, j in self.journals.items()}
        return other

    def do(self, service: str, write: Save | Append | Trim | Erase) -> None:
        """Carry out one write."""
        if type(write) is Append:
            self._journal(service, write.journal, write.index).append(write.index, write.records)
        elif type(write) is Save:
            self.cells[service, write.cell] = write.value
        elif type(write) is Trim:
            self._journal(service, write.journal, write.first).trim(write.first)
        else:
            self.cells.pop((service, write.cell), None)

    def _journal(self, service: str, name: str, first: int) -> StoredJournal:
        found = self.journals.get((service, name))
        if found is None:
            found = self.journals[service, name] = StoredJournal(first)
        return found

    def records(self, word: str = "") -> list[Flipped]:
        """Every record with its place, sorted by service and name; with `word`, of that service, cell or journal."""
        cells = [Flipped(service, name, record) for (service, name), record in sorted(self.cells.items(), key=_by_name)]
        journals = sorted(self.journals.items(), key=_by_name)
        entries = [
            Flipped(service, f"{name} {journal.first + place}", record)
            for (service, name), journal in journals
            for place, record in enumerate(journal.records)
        ]
        return [entry for entry in cells + entries if word in ("", entry.service, entry.place) or word in entry.words]

    def saved(self, service: str) -> Saved:
        """The cells and journals of a service, sorted by name."""
        cells = sorted(self.cells.items(), key=_by_name)
        journals = sorted(self.journals.items(), key=_by_name)
        return Saved(
            tuple(Cell(name, value) for (owner, name), value in cells if owner == service),
            tuple(Journal(name, j.first, tuple(j.records)) for (owner, name), j in journals if owner == service),
        )


def _by_name(item: tuple[tuple[str, str], object]) -> tuple[str, str]:
    return item[0]


class File:
    """The writes of one service. The counters include all writes that it ever made."""

    __slots__ = ("blocked", "synced", "syncing", "unsynced", "written")

    def __init__(self) -> None:
        self.blocked: list[Save | Append | Trim | Erase] = []
        """Writes that a full disk has not taken. Only the process has them, and they do not count as `written`."""
        self.unsynced: list[Save | Append | Trim | Erase] = []
        self.written = 0
        self.synced = 0
        """How many writes the disk has reported as durable, truly or not."""
        self.syncing = False

    def until(self, writes: int) -> list[Save | Append | Trim | Erase]:
        """What the first `writes` writes have left that is not durable yet."""
        return self.unsynced[: writes - self.written or None]


class Flipped(NamedTuple):
    """A record with a flipped bit, and where it is: of which service, and its cell or journal."""

    service: str
    place: str
    record: Record

    @property
    def words(self) -> list[str]:
        """The words of the place: `zab log 7` and `hint/n2/x` have three."""
        return self.place.replace("/", " ").split()


class Disk:
    """What is durable, what is merely written, and how long a sync takes (us)."""

    def __init__(self, sync_latency: int) -> None:
        self.durable = Image()
        self.files: dict[str, File] = {}
        """By service, in the order of their first writes."""
        self.usual_latency = sync_latency
        self.mend()

    def mend(self) -> None:
        """End all faults of the disk, which then takes the writes that had no room."""
        self.latency = self.usual_latency
        self.lying = self.fails_next = self.full = self.unreadable = False
        self.flipped: list[Flipped] = []
        for service, file in self.files.items():
            blocked = file.blocked
            file.blocked = []
            for write in blocked:
                self.write(service, write)

    def disturb(self, fault: DiskFault, rng: RandomStream) -> None:
        """Carry out a fault. `rng` is for its random choices, such as the record whose bit flips."""
        match fault:
            case SlowDisk(_, latency):
                self.latency = self.usual_latency if latency is None else latency
            case FailDisk():
                self.fails_next = True
            case LyingDisk(_, lying):
                self.lying = lying
            case CorruptDisk(_, place):
                records = self.durable.records(place)
                self.flipped += [records[rng.below(len(records))]] if records else []
            case UnreadableDisk():
                self.unreadable = True
            case FullDisk():
                self.full = True
            case MendDisk():
                self.mend()
            case WipeDisk():
                self.wipe()
            case _:
                assert_never(fault)

    def has(self, fault: DiskFault) -> bool:
        """Whether the disk is already as this fault would leave it."""
        match fault:
            case SlowDisk(_, latency):
                return latency == self.latency
            case LyingDisk(_, lying):
                return lying == self.lying
            case FullDisk():
                return self.full
            case MendDisk():
                is_damaged = self.lying or self.fails_next or self.full or self.unreadable or self.flipped
                return not is_damaged and self.latency == self.usual_latency
        return False

    def file(self, service: str) -> File:
        """The file of a service. It is created when it is first needed."""
        found = self.files.get(service)
        if found is None:
            found = self.files[service] = File()
        return found

    def peek(self, service: str) -> File:
        """The file of a service, for an observer. It creates none, because faults go by the order of the files."""
        return self.files.get(service) or File()

    def unsynced(self) -> Iterator[Write]:
        """The writes that are not durable, in order for each service."""
        return ((service, write) for service, file in self.files.items() for write in file.unsynced)

    @property
    def waiting(self) -> int:
        """How many writes the disk has not reported as durable."""
        return sum(file.written + len(file.blocked) - file.synced for file in self.files.values())

    def attempt(self, service: str, write: Save | Append | Trim | Erase) -> int | str:
        """Decide what becomes of a machine's write.

        Returns how many of the service's writes must be synced before the effects after it may happen, 0 if they need
        not wait, or the reason why the write crashes the node.
        """
        if self.fails_next:
            self.fails_next = False
            return f"{WRITE_FAILED} ({type(write).__name__} of {service})"
        written = self.write(service, write)
        return written if write.sync or self.full else 0

    def write(self, service: str, write: Save | Append | Trim | Erase) -> int:
        """Pass a write to the operating system. Returns the number of writes that the service has made."""
        file = self.files.get(service) or self.file(service)
        if self.full:
            file.blocked.append(write)
            return file.written + len(file.blocked)
        file.written += 1
        file.unsynced.append(write)
        if len(file.unsynced) > CACHE:
            self.durable.do(service, file.unsynced.pop(0))
        return file.written

    def sync(self, service: str, writes: int) -> None:
        """Make the first `writes` writes of a service durable. A lying disk only reports that it has."""
        file = self.file(service)
        if not self.lying:
            done = file.until(writes)
            for write in done:
                self.durable.do(service, write)
            del file.unsynced[: len(done)]
        if writes > file.synced:
            file.synced = writes

    def lied_about(self) -> list[Write]:
        """The writes that the disk has reported as durable although they are not."""
        found: list[Write] = []
        for service, file in self.files.items():
            count = len(file.unsynced) - (file.written - file.synced)
            if count > 0:
                found += [(service, write) for write in file.unsynced[:count]]
        return found

    def lose_power(
        self,
        rng_of: Callable[[str], RandomStream],
        overrule: Callable[[str, int, int | None], tuple[int, int | None]] | None = None,
    ) -> None:
        """Keep a random prefix of each service's unsynced writes. The write after it may be torn.

        `rng_of` returns the stream of a service. `overrule` may replace what it decides: see `Draws.spared`.
        """
        for service, file in self.files.items():
            rng = rng_of(service)
            kept = rng.below(len(file.unsynced) + 1)
            torn = self._tearable(file, kept)
            whole = rng.below(len(torn.records)) if torn is not None and rng.random() < 0.5 else None
            if overrule is not None:
                kept, whole = overrule(service, kept, whole)
                torn = self._tearable(file, kept)
            for write in file.unsynced[:kept]:
                self.durable.do(service, write)
            if torn is not None and whole is not None and not self._replaces_all(service, torn):
                self.durable.do(service, Append(torn.journal, torn.index, (*torn.records[:whole], Torn())))
            file.unsynced.clear()
            file.synced = file.written

    def _replaces_all(self, service: str, write: Append) -> bool:
        """A write that replaces a whole journal, as a compaction does, is a new file that is renamed. It cannot be
        torn."""
        journal = self.durable.journals.get((service, write.journal))
        return journal is not None and journal.first == write.index < journal.end

    def _tearable(self, file: File, kept: int) -> Append | None:
        write = file.unsynced[kept] if kept < len(file.unsynced) else None
        return write if isinstance(write, Append) and write.records else None

    def recover(self) -> None:
        """Sync everything that was written. A booting system does this before it reads its files."""
        for service, file in self.files.items():
            file.syncing = False
            self.sync(service, file.written)

    def why_unusable(self, service: str = "") -> str:
        """Why the files of this service, or of any, cannot be read back; empty if they can.

        A flipped bit does no harm once its record has been replaced or dropped.
        """
        if self.unreadable:
            return "reading the disk failed"
        for bad in self.flipped:
            there = (entry.record for entry in self.durable.records(bad.place) if entry.service == bad.service)
            if service in ("", bad.service) and any(record is bad.record for record in there):
                return f"the checksum of {bad.place} of {bad.service} is wrong"
        return ""

    def saved(self, service: str) -> Saved:
        """What a service reads from the disk. That includes unsynced writes, which the operating system has."""
        image = self.durable
        file = self.files.get(service)
        if file is not None and file.unsynced:
            image = image.copy()
            for write in file.unsynced:
                image.do(service, write)
        return image.saved(service)

    def wipe(self) -> None:
        """Erase everything, which also makes room."""
        self.durable = Image()
        self.flipped = []
        self.full = False
        for file in self.files.values():
            file.unsynced.clear()

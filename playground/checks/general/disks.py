"""A server's disk as the server may believe it to be: what it read at its boot, and what it has written since.

The real disk may lie, fill up or fail. None of that is the server's fault, so none of it shows here.
"""

from algorithms.machine import Append, Erase, Record, Save, Saved, Trim
from nodes.disk import Image, StoredJournal

Write = Save | Append | Trim | Erase


class Held:
    """The cells and journals of one service, for reading."""

    __slots__ = ("image", "service")

    def __init__(self, image: Image, service: str) -> None:
        self.image = image
        self.service = service

    def cell(self, name: str) -> Record | None:
        """The value of a cell; None if there is none."""
        return self.image.cells.get((self.service, name))

    def record(self, journal: str, number: int) -> Record | None:
        """The record with this number; None if the journal does not have it, or no longer."""
        found = self.image.journals.get((self.service, journal))
        if found is None or not 0 <= number - found.first < len(found.records):
            return None
        return found.records[number - found.first]

    def last(self, journal: str) -> Record | None:
        """The last record of a journal; None if it is empty."""
        found = self.image.journals.get((self.service, journal))
        return found.records[-1] if found is not None and found.records else None


class BelievedDisk:
    """One life's disk. `synced` is what it holds once the syncs that the server has asked for are done."""

    __slots__ = ("_unsynced", "synced")

    def __init__(self, saved: Saved, service: str) -> None:
        image = Image()
        image.cells = {(service, cell.name): cell.value for cell in saved.cells}
        image.journals = {
            (service, journal.name): StoredJournal(journal.first, [*journal.records]) for journal in saved.journals
        }
        self.synced = Held(image, service)
        self._unsynced: list[Write] = []

    def write(self, write: Write, sync: bool) -> None:
        """Take a write. A sync covers all earlier writes too."""
        if not sync:
            self._unsynced.append(write)
            return
        image = self.synced.image
        service = self.synced.service
        if self._unsynced:
            for unsynced_write in self._unsynced:
                image.do(service, unsynced_write)
            self._unsynced.clear()
        image.do(service, write)

    def written(self) -> Saved:
        """What a boot would read if no write were lost."""
        image = self.synced.image.copy()
        service = self.synced.service
        for write in self._unsynced:
            image.do(service, write)
        return image.saved(service)

    def is_truncated_by(self, write: Append) -> bool:
        """Whether this write, which was not taken yet, cuts the end off a journal. A compaction does not count."""
        found = self.synced.image.journals.get((self.synced.service, write.journal))
        return (
            found is not None
            and write.index < found.first + len(found.records)
            and (found.first < write.index or len(write.records) < 2)
        )

    @property
    def size(self) -> int:
        """The number of records, roughly."""
        image = self.synced.image
        return len(image.cells) + len(self._unsynced) + sum(len(journal.records) for journal in image.journals.values())

"""The append-only file. It is never rewritten, so it is also the backlog from which replicas catch up."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import Append, Effect, Save, Saved, SetTimer
from algorithms.redis_server.messages import Entry, Synced
from algorithms.units import SECOND

JOURNAL = "appendonly"
"""The name of the journal."""
FSYNC = "fsync"
"""The name of the timer that syncs the journal."""
SYNC_AFTER = {"everysec": 1 * SECOND, "no": 30 * SECOND}
"""Linux writes a dirty page back after 30 s."""


class Log:
    """It adds to the list `effects`, which the machine empties."""

    def __init__(self, appendfsync: str, saved: Saved, effects: list[Effect]) -> None:
        journal = saved.journal(JOURNAL)
        # A torn last record is dropped, as with `aof-load-truncated yes`.
        self.entries = [record for record in (journal.records if journal else ()) if isinstance(record, Entry)]
        self.synced = len(self.entries)
        """How many entries the disk has been told to sync."""
        self.replacements = 0
        """How often all entries were replaced."""
        self._appendfsync = appendfsync
        self._effects = effects

    def __len__(self) -> int:
        return len(self.entries)

    def history_at(self, offset: int) -> str | None:
        """The history of the last of the first `offset` entries; None if there are fewer."""
        if offset > len(self.entries):
            return None
        return self.entries[offset - 1].history if offset else ""

    def append(self, entries: Sequence[Entry]) -> None:
        """With `always`, whatever the machine sends after this waits for the disk."""
        is_synced = self._appendfsync == "always"
        offset = len(self.entries)
        self._effects.append(Append(JOURNAL, offset, tuple(entries), is_synced))
        self.entries += entries
        if is_synced:
            self.synced = len(self.entries)
        elif self.synced == offset:
            wait = SYNC_AFTER[self._appendfsync]
            self._effects.append(SetTimer(FSYNC, wait, wait))

    def sync(self) -> None:
        self.synced = len(self.entries)
        self._effects.append(Save(FSYNC, Synced(self.synced)))

    def replace(self, entries: Sequence[Entry]) -> None:
        """Replace all entries in one step, as Redis does by renaming a new file."""
        self._effects.append(Append(JOURNAL, 0, tuple(entries)))
        self.entries = list(entries)
        self.synced = len(entries)
        self.replacements += 1

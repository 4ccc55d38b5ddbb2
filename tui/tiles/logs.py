"""The servers' copies of a replicated log, and where they conflict. `log_grid` draws them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from itertools import takewhile
from typing import NamedTuple


class Entry(NamedTuple):
    """An entry of one log. A final one can no longer be lost, whether its server knows it or not.

    `is_final` is None if nothing tells: a snapshot has replaced the log that would, or no server runs. A user's log
    may have no terms.
    """

    term: int | None
    is_final: bool | None
    payload: object
    is_orphan: bool = False
    """Whether the leader's log has gone on without it. Only Zab can leave an entry's index out."""


class Log(NamedTuple):
    """One server's copy. Its snapshot ends at `compacted`. It knows those up to `known` to be final."""

    entry: Callable[[int], Entry | None]
    last: int
    compacted: int
    known: int
    is_on_disk: Callable[[int], bool]

    @property
    def last_term(self) -> int:
        entry = self.entry(self.last)
        return (entry and entry.term) or 0

    @property
    def open_tail(self) -> int:
        """The number of entries at the end that are not final."""
        entries = map(self.entry, range(self.last, 0, -1))
        return sum(1 for _ in takewhile(lambda entry: entry is not None and entry.is_final is False, entries))


class Terms(NamedTuple):
    """A system's words: `index`, `term`, `committed`, `uncommitted`. `final` is empty if no server says what is."""

    place: str
    term: str
    final: str
    open: str


class Logs(NamedTuple):
    """The copies by server. One that is no member has none. `words` names a payload in at most so many cells."""

    copies: Mapping[str, Log]
    terms: Terms
    words: Callable[[object, int], str]
    leader: str
    compares_values: bool = False
    """Whether entries of different terms agree if their payloads do, as in Paxos."""
    label: Callable[[int], str] = str
    """The heading of an index."""
    index_of: Callable[[int], int] = int
    """The index of a followed request, from its `Followed.index`."""

    @property
    def last(self) -> int:
        """The end of the longest copy."""
        return max((log.last for log in self.copies.values()), default=0)

    def entries(self, index: int) -> dict[str, Entry]:
        """By server, for those that have an entry at this index."""
        return {name: entry for name, log in self.copies.items() if (entry := log.entry(index)) is not None}

    def conflicts(self, index: int) -> list[str]:
        """The servers whose entry at this index is not the leader's.

        Where no leader has an entry, the most common one stands in for it. In a tie, all are in conflict.
        """
        entries = self.entries(index)
        if orphans := [name for name, entry in entries.items() if entry.is_orphan]:
            return orphans
        marks = {
            name: entry.payload if self.compares_values or entry.term is None else entry.term
            for name, entry in entries.items()
        }
        if self.leader in marks:
            return [name for name, mark in marks.items() if mark != marks[self.leader]]
        counts = {name: list(marks.values()).count(mark) for name, mark in marks.items()}
        most = max(counts.values(), default=0)
        rare = [name for name, count in counts.items() if count < most]
        return rare if len(marks) - len(rare) == most else list(marks)

    def lag(self, name: str) -> int:
        """By how many entries a log is behind the newest. A deposed leader's can be longer, and is not the newest."""
        newest = max(self.copies.values(), key=lambda log: (log.last_term, log.last))
        return max(0, newest.last - self.copies[name].last)


def has_unsaved_entries(logs: Logs) -> bool:
    """Whether some entry is final, and not on its server's disk."""
    ends = ((log, log.last - log.open_tail) for log in logs.copies.values())
    return any(log.entry(last_final) and not log.is_on_disk(last_final) for log, last_final in ends)

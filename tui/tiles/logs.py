"""A system-independent description of the servers' replicas of a log, and of where they conflict.

The tile of a consensus system, such as Raft, Paxos or Zab, converts its servers' state into `Logs`, which holds one
`Log` of `Entry` items for each server. `log_grid` draws the result.

An entry is *final* when it can no longer be lost (Raft calls that committed), and *open* until then. Indexes start
at 1.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple


class Entry(NamedTuple):
    """One entry of one server's log."""

    term: int | None
    """None if the log has no terms, which is possible in a user's own system."""
    is_final: bool | None
    """Whether the entry can no longer be lost, even if its server does not know that yet.

    None if that is unknown, because a snapshot has replaced the log to compare with, or because no server is running.
    """
    payload: object
    is_orphan: bool = False
    """Whether the leader's log has continued without this entry. Only Zab can skip an entry's index."""


class Log(NamedTuple):
    """One server's replica of the log."""

    entry: Callable[[int], Entry | None]
    """Returns the entry at an index, or None if this replica has none there."""
    last: int
    """The index at which the log ends."""
    compacted: int
    """The last index that the server's snapshot covers."""
    known: int
    """The index up to which the server knows its entries to be final."""
    is_on_disk: Callable[[int], bool]
    """Returns whether the entry at an index has been written to disk."""

    @property
    def last_term(self) -> int:
        """The term of the last entry; 0 if there is no such entry, or if it has no term."""
        entry = self.entry(self.last)
        if entry is None or entry.term is None:
            return 0
        return entry.term

    @property
    def open_tail(self) -> int:
        """The number of consecutive entries at the end of the log that are known not to be final."""
        count = 0
        for index in range(self.last, 0, -1):
            entry = self.entry(index)
            if entry is None or entry.is_final is not False:
                break
            count += 1
        return count


class Terms(NamedTuple):
    """The terminology that a system uses for its log. The examples are Raft's."""

    place: str
    """The word for a position in the log: "index"."""
    term: str
    """The word for a period of leadership: "term"."""
    final: str
    """The word for a final entry: "committed". Empty if the servers do not report which entries are final."""
    open: str
    """The word for an entry that is not final: "uncommitted"."""


class Mark(NamedTuple):
    """An index at which a write of the user has been appended."""

    at: int
    term: int
    label: str
    struck_on: tuple[str, ...]
    """The servers that have discarded the write."""
    is_pinned: bool
    """Whether the index must stay in view."""


class Logs(NamedTuple):
    """All replicas of one log, and how to label them."""

    copies: Mapping[str, Log]
    """The replicas, by server. A server that is not a member has none."""
    terms: Terms
    words: Callable[[object, int], str]
    """Formats a payload in at most the given number of columns."""
    leader: str
    """The name of the server whose log is the reference for `conflicts`."""
    compares_values: bool = False
    """Whether entries of different terms agree if their payloads do, as in Paxos."""
    label: Callable[[int], str] = str
    """Formats an index as a column heading."""
    index_of: Callable[[int], int] = int
    """Converts the `Followed.index` of a request that the user is following into an index of the log.

    This default and that of `label` leave the number unchanged.
    """
    marks: Sequence[Mark] = ()
    """The user's writes, the most important first."""

    @property
    def last(self) -> int:
        """The last index of the longest replica."""
        return max((log.last for log in self.copies.values()), default=0)

    def entries(self, index: int) -> dict[str, Entry]:
        """Return the entries at `index`, by server. Servers without an entry there are omitted."""
        entries = {}
        for name, log in self.copies.items():
            entry = log.entry(index)
            if entry is not None:
                entries[name] = entry
        return entries

    def conflicts(self, index: int) -> list[str]:
        """Return the servers whose entry at `index` differs from the leader's.

        If the leader has no entry there, the most common entry is the reference. In a tie, all servers with an entry
        conflict. If any entry is an orphan (see `Entry.is_orphan`), only the servers with orphans are returned.
        """
        entries = self.entries(index)
        orphans = [name for name, entry in entries.items() if entry.is_orphan]
        if orphans:
            return orphans

        # Two entries agree if they have the same identity: the term where that is comparable, or else the payload.
        identities: dict[str, object] = {}
        for name, entry in entries.items():
            has_comparable_term = entry.term is not None and not self.compares_values
            identities[name] = entry.term if has_comparable_term else entry.payload
        if self.leader in identities:
            return [name for name, identity in identities.items() if identity != identities[self.leader]]
        return _outnumbered_servers(identities)

    def lag(self, name: str) -> int:
        """Return the number of entries by which a server's log is behind the most up-to-date log.

        Logs are ranked by their last term first, because a deposed leader's log can be longer without being newer.
        """
        newest = max(self.copies.values(), key=lambda log: (log.last_term, log.last))
        return max(0, newest.last - self.copies[name].last)


def _outnumbered_servers(identities: Mapping[str, object]) -> list[str]:
    """Return the servers outside the largest group of equal identities, or all servers if no group is the largest."""
    all_identities = list(identities.values())
    group_sizes = {name: all_identities.count(identity) for name, identity in identities.items()}
    largest_size = max(group_sizes.values(), default=0)
    outnumbered = [name for name, size in group_sizes.items() if size < largest_size]

    servers_in_largest_groups = len(identities) - len(outnumbered)
    is_tie = servers_in_largest_groups != largest_size
    return list(identities) if is_tie else outnumbered


def has_unsaved_entries(logs: Logs) -> bool:
    """Return whether some server has a final entry that is not yet on its disk.

    Only the last entry before each log's `open_tail` is examined. It counts even if its finality is unknown.
    """
    for log in logs.copies.values():
        last_final = log.last - log.open_tail
        if log.entry(last_final) and not log.is_on_disk(last_final):
            return True
    return False

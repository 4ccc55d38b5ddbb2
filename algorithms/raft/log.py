"""The log, the configuration that its last entries set, and what a majority of that configuration is.

Entries are numbered from 1, and the oldest may have been compacted into a snapshot. A configuration takes effect as
soon as it is appended (section 6), so `configuration` is read off the log and comes and goes with its entry. Nothing
here touches the disk.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache

from algorithms.machine import Words
from algorithms.raft import rules
from algorithms.raft.messages import Configuration, Entry


class Log:
    """Entries `first_index`..`last_index`. Of the entry before them, `base_index`, only the term is known."""

    __slots__ = (
        "_configurations",
        "base_index",
        "base_term",
        "configuration",
        "configuration_index",
        "entries",
        "last_index",
        "last_term",
    )

    def __init__(self, configuration: Configuration) -> None:
        self.reset(0, 0, configuration)

    def reset(self, index: int, term: int, configuration: Configuration) -> None:
        """Become empty after a snapshot that ends at `index`, where `configuration` was in effect."""
        self.base_index = index
        self.base_term = term
        self.entries: list[Entry] = []
        self._configurations = [(index, configuration)]
        self._refresh()

    @property
    def first_index(self) -> int:
        """The first entry still in the log; `last_index + 1` if the log is empty."""
        return self.base_index + 1

    def term_at(self, index: int) -> int:
        """The term of the entry at `index`; 0 if the log does not have it, or no longer."""
        if index > self.base_index:
            return self.entries[index - self.base_index - 1].term if index <= self.last_index else 0
        return self.base_term if index == self.base_index else 0

    def entry(self, index: int) -> Entry:
        """The entry at `index`, which must be in the log."""
        assert self.base_index < index <= self.last_index, f"the log has no entry {index}"
        return self.entries[index - self.base_index - 1]

    def slice(self, first: int, limit: int) -> tuple[Entry, ...]:
        """At most `limit` entries from `first` on."""
        position = first - self.base_index - 1
        return tuple(self.entries[position : position + limit])

    # ------------------------------------------------------------ changing it

    def append(self, entries: Sequence[Entry]) -> None:
        """Add `entries` at the end."""
        for entry in entries:
            self.entries.append(entry)
            if type(entry.payload) is Configuration:
                self._configurations.append((self.base_index + len(self.entries), entry.payload))
        self._refresh()

    def truncate(self, index: int) -> None:
        """Drop the entry at `index` and all that follow it, with the configurations among them."""
        del self.entries[index - self.base_index - 1 :]
        while self._configurations[-1][0] >= index and len(self._configurations) > 1:
            self._configurations.pop()
        self._refresh()

    def compact(self, index: int) -> None:
        """Drop the entries up to `index`, which a snapshot covers."""
        if index <= self.base_index:
            return
        dropped = index - self.base_index
        self.base_term = self.term_at(index)  # `term_at` counts from the old `base_index`.
        self.base_index = index
        del self.entries[:dropped]
        while len(self._configurations) > 1 and self._configurations[1][0] <= index:
            self._configurations.pop(0)
        self._refresh()

    def _refresh(self) -> None:
        self.last_index = self.base_index + len(self.entries)
        self.last_term = self.entries[-1].term if self.entries else self.base_term
        self.configuration_index, self.configuration = self._configurations[-1]

    # ------------------------------------------------------------ looking things up

    def configuration_at(self, index: int) -> Configuration:
        """The configuration in effect when `index` was the last entry."""
        if index >= self.configuration_index:
            return self.configuration
        return next(config for number, config in reversed(self._configurations) if number <= index)

    def configurations_since(self, index: int) -> tuple[Configuration, ...]:
        """The configuration in effect at `index`, and all later ones."""
        index = max(index, self._configurations[0][0])
        later = tuple(config for number, config in self._configurations if number > index)
        return (self.configuration_at(index), *later)

    def is_up_to_date(self, last_index: int, last_term: int) -> bool:
        """Whether a log with this last entry is at least as up to date as this one (section 5.4.1).

        The term counts before the length: a long log may consist of entries that no majority ever had.
        """
        return (last_term, last_index) >= (self.last_term, self.last_index)

    def first_of_term_at(self, index: int) -> int:
        """The first index of the run of entries that have the same term as the one at `index`."""
        term = self.term_at(index)
        while index > self.first_index and self.term_at(index - 1) == term:
            index -= 1
        return index

    def last_of_term(self, term: int, before: int) -> int | None:
        """The last index below `before` whose entry has `term`; None if there is none."""
        index = min(before - 1, self.last_index)
        while index > self.base_index and self.term_at(index) > term:
            index -= 1
        return index if term and self.term_at(index) == term else None


# ---------------------------------------------------------------- majorities


def agreed(configuration: Configuration, values: Mapping[str, int]) -> int:
    """The greatest number that a majority has reached; a server without a value has reached 0.

    While a configuration is joint, it takes a majority of the old voters and one of the new (section 6).
    """
    reached = _reached(configuration.voters, values)
    return min(reached, _reached(configuration.old_voters, values)) if configuration.old_voters else reached


def _reached(voters: tuple[str, ...], values: Mapping[str, int]) -> int:
    reached = []
    for name in voters:
        reached.append(values.get(name, 0))
    reached.sort()
    return reached[(len(voters) - 1) // 2]


def has_majority(configuration: Configuration, votes: Mapping[str, bool]) -> bool:
    """Whether a majority has voted True."""
    return agreed(configuration, votes) > 0


def is_voter(configuration: Configuration, name: str) -> bool:
    """Whether `name` votes, in either half of a joint configuration."""
    return name in configuration.voters or name in configuration.old_voters


@lru_cache(maxsize=32)
def members(configuration: Configuration) -> tuple[str, ...]:
    """All servers that receive the log, sorted."""
    return tuple(sorted(dict.fromkeys(configuration.voters + configuration.old_voters + configuration.learners)))


def describe(configuration: Configuration) -> str:
    """In words: `n1 n2 n3`, `n1 n2 and n3 n4 together`, `n1, with n2 learning`."""
    words = " ".join(configuration.voters)
    if configuration.old_voters:
        words = f"{' '.join(configuration.old_voters)} and {words} together"
    return f"{words}, with {' '.join(configuration.learners)} learning" if configuration.learners else words


def in_words(configuration: Configuration) -> Words:
    """The configuration as a clause of a note."""
    rule = rules.JOINT_VOTERS if configuration.old_voters else rules.VOTERS
    voters = rule.words(old=configuration.old_voters, voters=configuration.voters)
    if configuration.learners:
        return rules.WITH_LEARNERS.words(configuration=voters, learners=configuration.learners)
    return voters


def tally(configuration: Configuration, votes: Mapping[str, bool]) -> Words:
    """The votes, for a note: `3 of 5`, or in joint consensus those of both halves."""
    old = configuration.old_voters
    new = configuration.voters
    old_count, count = (sum(votes.get(name, False) for name in half) for half in (old, new))
    rule = rules.JOINT_TALLY if old else rules.TALLY
    return rule.words(old_count=old_count, old_voter_count=len(old), count=count, voter_count=len(new))

"""The queue of what a fault schedule has yet to do, such as ending the faults under way."""

from bisect import insort
from collections.abc import Callable, Iterator
from itertools import count
from typing import NamedTuple


class Entry[T](NamedTuple):
    """`ticket` keeps the entries of one instant in the order in which they were added."""

    at: int
    ticket: int
    what: T


class Timetable[T]:
    """Iterating yields the entries, the earliest first. Times are microseconds."""

    def __init__(self) -> None:
        self._entries: list[Entry[T]] = []
        self._tickets = count()

    def __iter__(self) -> Iterator[Entry[T]]:
        return iter(self._entries)

    def __len__(self) -> int:
        return len(self._entries)

    def first_time(self, default: int) -> int:
        return self._entries[0].at if self._entries else default

    def last_time(self, default: int) -> int:
        return self._entries[-1].at if self._entries else default

    def add(self, at: int, what: T) -> None:
        insort(self._entries, Entry(at, next(self._tickets), what))

    def take_due(self, until: int) -> Iterator[Entry[T]]:
        """Remove and yield the entries up to this time, including those that are added meanwhile."""
        while self._entries and self._entries[0].at <= until:
            yield self._entries.pop(0)

    def take(self, is_wanted: Callable[[T], bool]) -> list[T]:
        """Remove these entries, whenever they are due."""
        taken = [entry.what for entry in self._entries if is_wanted(entry.what)]
        self._entries = [entry for entry in self._entries if not is_wanted(entry.what)]
        return taken

    def move(self, to: int, is_wanted: Callable[[T], bool]) -> None:
        """Give these entries another time."""
        self._entries = sorted(entry._replace(at=to) if is_wanted(entry.what) else entry for entry in self._entries)

"""What a system with consumers says of the records that wait for them. Times are microseconds of true time."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Protocol

from msgspec.structs import replace

from algorithms.machine import Record
from nodes.observation import Turn

LONG_UNREAD = 1_000_000
"""A record that lies unread for this long is worth telling. A healthy group takes a fraction of that."""


class Unread(Record, frozen=True):
    """A time in which a group left a readable record of one shard unread. If it `is_open`, it has not ended."""

    group: str
    shard: str
    since: int
    until: int
    is_open: bool
    cause: str = ""
    """What kept the group from reading for most of that time, as a clause; empty if nothing was seen."""
    first_cause: str = ""
    """What kept it from reading at first. A backlog can outlast its trigger."""

    @property
    def length(self) -> int:
        return self.until - self.since


def time_behind(longest: Unread, waits: Sequence[Unread]) -> Unread:
    """The group's longest wait, extended by its other long waits that adjoin it without a break."""
    whole = longest
    others = [wait for wait in waits if wait.group == longest.group and wait.length >= LONG_UNREAD]
    for wait in sorted(others, key=lambda wait: -wait.since):
        if wait.since < whole.since <= wait.until:
            whole = replace(whole, since=wait.since, first_cause=wait.first_cause)
    for wait in sorted(others, key=lambda wait: wait.until):
        if wait.since <= whole.until < wait.until:
            whole = replace(whole, until=wait.until, is_open=wait.is_open)
    return whole


class Backlog(Protocol):
    """Follows the consumer groups of one service."""

    def observe(self, turn: Turn) -> None:
        """Take a turn of one of the service's clients."""

    def waits(self, now: int) -> list[Unread]:
        """The times of `LONG_UNREAD` or more, those that have not ended, and each group's longest."""

    @property
    def peak_lags(self) -> Mapping[str, int]:
        """By group: the most records that were unread at one moment."""

"""What a system with consumers says of the records that wait for them. Times are microseconds of true time."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Protocol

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
    behind_since: int
    """Since when the group has had unread records of the shard without a break."""
    cause: str = ""
    """What kept the group from reading for most of that time, as a clause; empty if nothing was seen."""

    @property
    def length(self) -> int:
        return self.until - self.since


class Backlog(Protocol):
    """Follows the consumer groups of one service."""

    def observe(self, turn: Turn) -> None:
        """Take a turn of one of the service's clients."""

    def waits(self, now: int) -> list[Unread]:
        """The times of `LONG_UNREAD` or more, those that have not ended, and each group's longest."""

    @property
    def peak_lags(self) -> Mapping[str, int]:
        """By group: the most records that were unread at one moment."""

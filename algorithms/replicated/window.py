"""A congestion window: how many bytes may be in flight to one server (as in TCP, RFC 5681).

A heartbeat waits on a link behind everything sent before it, and a follower that hears none in time starts an election.
So the window is as large as keeps that wait near one heartbeat interval. No setting says how fast a link is; the window
learns it from how long answers take (as in LEDBAT, RFC 6817). Times are local microseconds.
"""

from __future__ import annotations

from collections import deque

import msgspec

from algorithms.machine import Record

LEAST = 1_024
"""The smallest window in bytes. Smaller messages would be mostly headers."""

_encode = msgspec.msgpack.Encoder().encode


def size_of(record: Record) -> int:
    """About how many bytes the record takes on a link."""
    return len(_encode(record))


class Sent(Record, frozen=True):
    """A message that is not answered yet. Numbers increase."""

    number: int
    size: int
    at: int
    round: int
    """The latest heartbeat round when it was sent."""
    under_way: int
    """Bytes in flight when it was sent, its own included."""


class Window:
    """The unanswered messages to one server, and how many bytes they may have together."""

    __slots__ = ("_wait", "most", "sent", "size", "under_way", "usual")

    def __init__(self, wait: int, most: int) -> None:
        self._wait = wait
        """How much longer than usual an answer may take."""
        self.most = most
        self.size = LEAST
        self.under_way = 0
        self.sent: deque[Sent] = deque()
        self.usual = wait
        """How long an answer takes when nothing else is in flight."""

    @property
    def room(self) -> int:
        """How many bytes may be sent now."""
        return self.size - self.under_way if self.under_way < self.size else 0

    def room_for(self, wanted: int) -> int:
        """How many of `wanted` bytes may be sent now."""
        return wanted if self.under_way + wanted <= self.size else self.room

    def piece(self, left: int, limit: int) -> int:
        """How many of the `left` bytes to put into the next message, at most `limit`; 0 means wait."""
        size = left if left < limit else limit
        room = self.size - self.under_way
        if size <= room:
            return size
        return room if room >= LEAST else 0

    def add(self, number: int, size: int, now: int, round: int) -> None:
        """A message is sent. One larger than the window may be sent when nothing else is in flight."""
        self.under_way += size
        self.sent.append(Sent(number, size, now, round, self.under_way))

    def answered(self, number: int, now: int) -> None:
        """All messages up to this number have arrived."""
        newest = None
        before = self.under_way
        while self.sent and self.sent[0].number <= number:
            newest = self.sent.popleft()
            self.under_way -= newest.size
        if newest is not None:
            self._learn(newest, before - self.under_way, now - newest.at)

    def answered_alone(self, number: int, now: int) -> None:
        """This message has arrived, and perhaps not those before it."""
        for place, sent in enumerate(self.sent):
            if sent.number == number:
                del self.sent[place]
                self.under_way -= sent.size
                self._learn(sent, sent.size, now - sent.at)
                return

    def is_lost(self, round: int) -> bool:
        """Whether the oldest message was lost: a heartbeat sent later, in this round, has been answered."""
        return bool(self.sent) and self.sent[0].round < round

    def lose(self) -> None:
        """The messages in flight are lost: shrink the window and forget them."""
        if self.sent:
            self.shrink()
        self.clear()

    def shrink(self) -> None:
        """Halve the window, as a queue on the way may have been full."""
        self.size = max(LEAST, self.size // 2)

    def clear(self) -> None:
        """Forget the messages in flight."""
        self.sent.clear()
        self.under_way = 0

    def _learn(self, sent: Sent, arrived: int, took: int) -> None:
        """Adjust the window to the time an answer took.

        If it took longer than allowed, shrink to the size that would have been quick enough. Otherwise grow, the less
        the nearer the time was to the limit, and only if the window was in use.
        """
        if took < 0:
            return  # The clock was set back.
        if sent.under_way == sent.size:
            self.usual = took if sent.size <= LEAST else min(self.usual, took)
        allowed = self.usual + self._wait
        if took > allowed:
            self.size = max(LEAST, sent.under_way * allowed // took)
        elif 2 * sent.under_way >= self.size:
            gain = min(arrived, arrived * (allowed - took) // self._wait)
            self.size = min(self.most, self.size + gain)


class FixedWindow(Window):
    """A window that always has its greatest size, for a sender that leaves congestion to TCP."""

    __slots__ = ()

    def __init__(self, wait: int, most: int) -> None:
        super().__init__(wait, most)
        self.size = most

    def shrink(self) -> None:
        """A loss changes nothing."""

    def _learn(self, sent: Sent, arrived: int, took: int) -> None:
        """Nor does a late answer."""

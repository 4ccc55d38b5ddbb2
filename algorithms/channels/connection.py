"""One end of a connection: what waits to be sent or acknowledged, and what has arrived too early.

Payloads are delivered in the order of their sequence numbers, each once. Nothing here sends; `channels.py` does.
"""

from __future__ import annotations

from collections import deque

import msgspec

from algorithms.channels.segment import Fragment, Segment
from algorithms.machine import Record
from algorithms.replicated.window import Window

LARGEST = 1_400
"""Bytes of a payload in one segment, as on an Ethernet. A larger one might never pass a queue with little room."""

CHEAP = 512
"""Bytes that may be sent twice without a second thought, in total."""


class Queued(msgspec.Struct, eq=False, gc=False):
    """A payload that is not under way yet, or only in part. Sizes in bytes."""

    payload: Record
    at_once: bool
    size: int
    left: int


class Waiting(msgspec.Struct, eq=False, gc=False):
    """A payload or fragment that is under way. A copy leaves like the original: `at_once`, or after the disk."""

    sequence: int
    payload: Record
    at_once: bool
    size: int
    before: int
    at: int
    """When it was first sent."""
    number: int = 0
    """The `Segment.number` of its newest copy."""


class Connection:
    """`number` was chosen by the side that opened the connection; `opened` says whether that was this one."""

    __slots__ = (
        "acceptor", "asked", "counted", "early", "expected", "handle", "heard", "heard_number", "is_partial",
        "moved_at", "number", "opened", "owes", "peer", "progress_at", "queue", "resend_at", "retry", "sent", "waiting",
        "window",
    )  # fmt: skip

    def __init__(self, peer: str, number: int, opened: bool, retry: int, window: Window, acceptor: int = 0) -> None:
        self.peer = peer
        self.number = number
        self.opened = opened
        self.handle = number if opened else -number
        """The connection's number on this side, negative if the other side opened it, as both sides number theirs."""
        self.acceptor = acceptor
        """The life of the side that accepted the connection; 0 until it has been heard."""
        self.window = window
        self.heard = not opened
        self.sent = 0
        """The sequence number of the last payload or fragment sent."""
        self.asked = 0
        """How often in a row we have asked for the acknowledgement of something large."""
        self.counted = 0
        """Our last `Segment.number`."""
        self.heard_number = 0
        """The other side's highest one."""
        self.queue: deque[Queued] = deque()
        self.waiting: list[Waiting] = []
        self.expected = 1
        self.early: dict[int, Record] = {}
        self.owes = False
        """Whether something has arrived that we have not acknowledged."""
        self.retry = retry
        self.resend_at = 0
        self.progress_at = 0
        """When the other side last acknowledged something new, or when we started waiting for it."""
        self.is_partial = False
        """Whether the last thing that has arrived is a fragment."""
        self.moved_at = 0
        """When something new last arrived at either side."""

    def moved(self, now: int) -> int:
        """`moved_at`, corrected if the clock was set back."""
        self.moved_at = min(self.moved_at, now)
        return self.moved_at

    def silence(self, now: int) -> int:
        """How long ago something new was acknowledged. Starts again if the clock is set back."""
        self.progress_at = min(self.progress_at, now)
        return now - self.progress_at

    def is_due(self, now: int, longest: int) -> bool:
        """Whether it is time to send again. A `resend_at` in the far future means that the clock was set back."""
        return now >= self.resend_at or self.resend_at - now > longest

    # ------------------------------------------------------------ sending

    def put(self, payload: Record, at_once: bool, size: int, now: int) -> Waiting | None:
        """Add a payload of `size` bytes. Returns it if it may be sent now and in one piece; otherwise it is queued."""
        if self.queue or self.window.piece(size, LARGEST) < size:
            self.queue.append(Queued(payload, at_once, size, size))
            return None
        return self._start(payload, at_once, size, 0, now)

    def next(self, now: int) -> Waiting | None:
        """Take what may be sent now: the next payload, or as much of it as the window has room for."""
        if not self.queue:
            return None
        first = self.queue[0]
        size = self.window.piece(first.left, LARGEST)
        if not size:
            return None
        before = first.size - first.left
        first.left = first.left - size
        if first.left:
            return self._start(Fragment(size), first.at_once, size, 0, now)
        self.queue.popleft()
        return self._start(first.payload, first.at_once, size, before, now)

    def _start(self, payload: Record, at_once: bool, size: int, before: int, now: int) -> Waiting:
        self.sent += 1
        found = Waiting(self.sent, payload, at_once, size, before, now)
        self.waiting.append(found)
        self.window.add(self.sent, size, now, 0)
        return found

    def segment(self, waiting: Waiting | None, asks: bool = False) -> Segment:
        """The segment for a payload or fragment; None makes an acknowledgement alone."""
        if waiting is None:
            return self._segment(0, None, asks=asks)
        segment = self._segment(waiting.sequence, waiting.payload, waiting.at_once, waiting.before)
        waiting.number = segment.number
        return segment

    def probe(self, payload: Record) -> Segment:
        """The segment for a payload outside of the order."""
        return self._segment(0, payload)

    def _segment(
        self, sequence: int, payload: Record | None, at_once: bool = True, before: int = 0, asks: bool = False
    ) -> Segment:
        self.owes = False
        self.counted += at_once
        return Segment(
            self.number, self.opened, sequence, self.expected - 1, payload, self.opened and not self.heard,
            self.acceptor, False, self.counted if at_once else 0, self.heard_number, before, asks,
        )  # fmt: skip

    # ------------------------------------------------------------ receiving

    def is_of_another_life(self, segment: Segment) -> bool:
        """Whether the segment belongs to another life of the side that accepted the connection."""
        if self.opened and not self.acceptor:
            self.acceptor = segment.acceptor
        return segment.acceptor not in (0, self.acceptor)

    def acknowledged(self, sequence: int, now: int, shortest: int, longest: int) -> bool:
        """Everything up to `sequence` has arrived at the other side. Returns whether nothing is left to send.

        The time that this has taken decides when to send the next one again, between `shortest` and `longest` (us).
        """
        newest = None
        while self.waiting and self.waiting[0].sequence <= sequence:
            newest = self.waiting.pop(0)
        if newest is None:
            return False
        self.window.answered(sequence, now)
        self.asked = 0
        self.progress_at = self.moved_at = now
        twice = 2 * (now - newest.at)
        self.retry = shortest if twice <= shortest <= longest else min(max(shortest, twice), longest)
        self.resend_at = now + self.retry
        return not self.waiting and not self.queue

    def lost(self, heard: int, now: int) -> list[Waiting]:
        """What to send again because a later segment, up to number `heard`, has arrived without it.

        Only the first one is certainly missing; the next ones may have arrived and wait for it. So of those, no more is
        sent again than is cheap.
        """
        if not self.waiting or not 0 < self.waiting[0].number <= heard:
            return []
        self.window.lose()
        for segment in self.waiting:
            self.window.add(segment.sequence, segment.size, now, 0)
        rest = [segment for segment in self.waiting[1:] if 0 < segment.number <= heard]
        return [self.waiting[0], *cheap(rest)]

    def take(self, segment: Segment, now: int) -> list[Record]:
        """The payloads that this segment completes, in order."""
        self.heard = True
        if segment.number > self.heard_number:
            self.heard_number = segment.number
        self.owes = self.owes or segment.asks
        if segment.carried is None:
            return []
        if not segment.sequence:
            return [segment.carried]
        self.owes = True
        if segment.sequence > self.expected:
            self.early[segment.sequence] = segment.carried
        found = []
        payload = segment.carried if segment.sequence == self.expected else None
        while payload is not None:
            self.expected += 1
            self.moved_at = now
            self.is_partial = type(payload) is Fragment
            if not self.is_partial:
                found.append(payload)
            payload = self.early.pop(self.expected, None) if self.early else None
        return found


def cheap(waiting: list[Waiting]) -> list[Waiting]:
    """As many from the front as are `CHEAP` together."""
    found = []
    size = 0
    for segment in waiting:
        size += segment.size
        if size > CHEAP:
            break
        found.append(segment)
    return found

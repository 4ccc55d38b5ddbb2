"""Standard input as a terminal, a file or a pipe, and the output of a program whose messages are lines."""

from __future__ import annotations

import _pyio
import io
import sys
from typing import Any

from playground.usercode.hosts.program.calls import Launch, Piped, Reading, Unread
from playground.usercode.hosts.program.runtime.descriptors import READABLE, TABLE, WRITABLE, Description
from playground.usercode.hosts.program.runtime.output import Null, Raw, finish
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER

SHORT_WAIT = 20_000
"""The longest wait that counts as polling, in microseconds."""
IDLE_WAKE_UPS = 8
"""A program polls if it wakes up so many times in a row, after `SHORT_WAIT` at most, and writes nothing."""
SHORTEST_STRIDE = 5_000
"""The fewest microseconds between two turns of an idle program that polls."""
LONGEST_STRIDE = 100_000
"""The most. Between these bounds, the stride is an eighth of the silence so far."""
SPINNING_STEPS = 25
"""A main loop that never sleeps is common, and nearly all its rounds find nothing to do."""
LONGEST_NAP = 200_000
"""Microseconds. A program that leaves its input unread for longer is busy, and does not poll."""


class Incoming(Description):
    """As from a real pipe, a read takes all lines that have arrived. It never ends."""

    def __init__(self) -> None:
        super().__init__()
        self.unread = bytearray()
        self.has_news = False

    def take(self, news: Piped) -> None:
        self.unread += news.data
        self.events = READABLE
        self.has_news = True
        SCHEDULER.gains += 1

    def read(self, size: int) -> bytes:
        while size and not self.unread:  # Another thread may have taken what has woken this one.
            self.until(READABLE, None if self.is_blocking else 0)
        data = bytes(self.unread[:size])
        del self.unread[:size]
        self.events = READABLE if self.unread else 0
        return data


class Terminal(Incoming):
    """Tells the machine when the program wants a line. Both `read` and `select` look at `events` for that."""

    _events = 0
    _has_asked = False

    def take(self, news: Piped) -> None:
        finish()  # Enter ends the line of the prompt.
        super().take(news)

    @property
    def events(self) -> int:
        if not self._events and not self._has_asked:
            self._has_asked = True
            SCHEDULER.calls.append(Reading())
        return self._events

    @events.setter
    def events(self, events: int) -> None:
        self._events = events
        self._has_asked = False


class Outgoing(Description):
    """It is never full."""

    def __init__(self) -> None:
        super().__init__()
        self.events = WRITABLE
        self.has_news = False

    def write(self, data: bytes) -> int:
        self.has_news = True
        SCHEDULER.calls.append(Piped(data))
        return len(data)


class Pace:
    """Spares the machine the wake-ups of a program that polls.

    Nobody can know whether the next wake-up will be idle, and a process that has run ahead cannot go back for a line
    that comes earlier. So the program lags instead: it asks for a later turn, and goes through its wake-ups in that
    turn, each at its exact time. Only what it writes in them is late, by one stride at most.
    """

    def __init__(self, incoming: Incoming, outgoing: Outgoing) -> None:
        self._incoming = incoming
        self._outgoing = outgoing
        self._active_at = self._idle_wake_ups = 0

    def next_turn(self, due: int | None) -> int | None:
        """When to ask for a turn, if the next timeout runs out at `due`. Called once at the end of each turn."""
        now = SCHEDULER.now
        has_heard = self._incoming.has_news
        has_written = self._outgoing.has_news
        self._incoming.has_news = self._outgoing.has_news = False
        if has_heard or has_written:
            self._active_at = now
        if due is None:
            return None
        is_soon = due - now <= SHORT_WAIT
        polls = self._idle_wake_ups >= IDLE_WAKE_UPS
        if not polls and not has_heard:
            self._idle_wake_ups = self._idle_wake_ups + 1 if is_soon and not has_written else 0
        # One thread may have read the line, and put it into a queue that another one polls.
        may_be_queued = polls and is_soon and has_heard and not has_written
        if may_be_queued or (self._incoming.unread and due - now <= LONGEST_NAP):
            SCHEDULER.calls.append(Unread())
            return due
        stride = min(max(SHORTEST_STRIDE, (now - self._active_at) // 8), LONGEST_STRIDE)
        return max(due, now + stride) if polls and is_soon else due


def begin(launch: Launch) -> None:
    incoming = Terminal() if launch.has_terminal else Incoming()
    outgoing = Outgoing()
    if launch.is_piped or launch.has_terminal:
        TABLE[0] = incoming
        incoming.references = 1
        SCHEDULER.handlers[Piped] = incoming.take
    elif launch.input:
        TABLE[0] = Null(launch.input)
        TABLE[0].references = 1
    # The buffer in C holds a real lock while it reads. A second thread would block on it, and keep the baton.
    buffer: Any = vars(_pyio)["BufferedReader"](Raw(0, "<stdin>"))
    sys.stdin = io.TextIOWrapper(buffer, "utf-8", "surrogateescape", "\n")
    if launch.is_piped:
        TABLE[1] = outgoing
        outgoing.references = 1
        SCHEDULER.next_turn = Pace(incoming, outgoing).next_turn
        SCHEDULER.spinning_steps = SPINNING_STEPS

"""Limits the time, memory and output of users' code that runs in this process. A timer looks at all three."""

from __future__ import annotations

import gc
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from io import StringIO

from playground.io import (
    IN_BROWSER,
    OUTPUT,
    EndlessTurn,
    OverLimit,
    TimeLimit,
    TooMuchMemory,
    TooMuchOutput,
    memory_limit,
    peak_memory,
)
from playground.usercode.hosts.maelstrom.guests.long_turns import LongTurn, frames_of_class

TURN = 3.0
"""Processor seconds of one turn, unless it is a class's long computation: see `long_turns`."""
LOOK = 0.02
"""Processor seconds between two looks."""
SECOND_TRY = 0.5
"""Processor seconds until code is interrupted again that has caught the interruption."""
LEEWAY = 32 * 2**20
"""Bytes that the other servers may still take after one has exceeded the limit."""


class _Memory:
    """Adds up how much the peak memory of this process grows while users' code runs."""

    def __init__(self) -> None:
        self._peak = self._taken = self._collected_at = 0

    def resume(self) -> None:
        """What has grown since the last look belongs to the simulator."""
        self._peak = _peak()

    def look(self) -> None:
        """Raises TooMuchMemory."""
        before = self._peak
        self._peak = _peak()
        if self._peak == before:
            return
        self._taken += self._peak - before
        limit = memory_limit()
        if min(self._taken, self._peak) > limit:
            self._taken = limit - LEEWAY
            self._collected_at = 0
            raise TooMuchMemory(limit)
        if self._taken > self._collected_at + limit // 2:
            self._collected_at = self._taken
            gc.collect()  # The servers of earlier runs must not count.


def _peak() -> int:
    try:
        return 0 if IN_BROWSER else peak_memory()
    except OSError:  # The sandbox on Windows forbids the call, and has a limit of its own.
        return 0


class Supervisor(threading.local):
    """Watches the outermost `supervised` block of a thread. Only the main thread can be interrupted."""

    def __init__(self) -> None:
        self.printed: StringIO | None = None
        """None outside such a block."""
        self._memory = _Memory()
        self.allows_long_turns = True
        self._looked_at: float | None = None
        """The processor time at which the timer last ran out in this block. Most turns end before it does."""
        self._seconds = 0.0
        """The processor time since the first look, without that of `LongTurn`s."""
        self._turn: LongTurn | None = None

    def begin(self, printed: StringIO) -> None:
        self.printed = printed
        self._looked_at = None
        self._seconds = 0.0
        self._memory.resume()
        TURN_LIMIT.start(LOOK)

    def end(self) -> None:
        TURN_LIMIT.stop()
        self.printed = self._turn = None

    def renew(self) -> None:
        """Allow the time and the output of another turn, in a block whose output nobody reads."""
        self._seconds = 0.0
        if self.printed is not None:
            self.printed.seek(0)

    def look(self) -> None:
        """Raises OverLimit."""
        if self._seconds >= TURN:
            raise EndlessTurn(f"no return after {TURN:g} s of processor time")
        if self.printed is not None and self.printed.tell() > OUTPUT:
            raise TooMuchOutput
        self._memory.look()

    def on_timer(self) -> None:
        try:
            self._count_time()
            self.look()
        except OverLimit:
            TURN_LIMIT.start(SECOND_TRY)
            raise
        TURN_LIMIT.start(LOOK)

    def _count_time(self) -> None:
        """The time since the last look goes to the code that is running now. Raises EndlessTurn."""
        now = time.thread_time()
        seconds = now - (self._looked_at or now)
        self._looked_at = now
        if not self.allows_long_turns or not (frames := frames_of_class()):
            self._seconds += seconds
            return
        if self._turn is None or self._turn.frame is not frames[0]:
            self._turn = LongTurn(frames)
        self._turn.look(frames, seconds, TURN)


SUPERVISOR = Supervisor()
TURN_LIMIT = TimeLimit(SUPERVISOR.on_timer)


@contextmanager
def supervised() -> Iterator[StringIO]:
    """Collect what the block prints, and raise `OverLimit` in it if it exceeds a limit."""
    streams = (sys.stdout, sys.stderr)
    printed = StringIO()
    is_outermost = SUPERVISOR.printed is None
    if is_outermost:
        SUPERVISOR.begin(printed)
    sys.stdout = sys.stderr = printed
    try:
        yield printed
    finally:
        sys.stdout, sys.stderr = streams
        if is_outermost:
            SUPERVISOR.end()

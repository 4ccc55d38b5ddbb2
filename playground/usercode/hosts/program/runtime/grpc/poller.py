"""The one thread that does gRPC's I/O and keeps its timers, and the threads that run the program's callbacks.

Only the poller changes connections, and it runs no handler or callback of the program. So they need no locks, and a
deadline passes even while all of the program's threads are blocked, as with the real library.
"""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from heapq import heappop, heappush
from math import ceil

from playground.usercode.hosts.program.runtime.ending import described, refuse
from playground.usercode.hosts.program.runtime.grpc.status import LOG
from playground.usercode.hosts.program.runtime.polling import Selector
from playground.usercode.hosts.program.runtime.scheduler import LONGEST_WAIT, SCHEDULER
from playground.usercode.hosts.program.runtime.uncaught import note_uncaught

Work = Callable[[], object]


def time_after(seconds: float) -> int:
    """The scheduler's time (us) when so long has passed."""
    return SCHEDULER.shown + ceil(min(seconds, LONGEST_WAIT) * 1e6)


def seconds_until(due: int | None) -> float | None:
    return None if due is None else max(0, due - SCHEDULER.shown) / 1e6


@dataclass(order=True, slots=True)
class Timer:
    due: int = 0
    work: Work | None = field(default=None, compare=False)

    def cancel(self) -> None:
        self.work = None


class Poller:
    """Other threads may call only `soon`. The data of a socket in `selector` is the work to do when it is ready."""

    def __init__(self) -> None:
        self.selector = Selector()
        self._work = deque[Work]()
        self._timers: list[Timer] = []
        self._has_started = False

    def soon(self, work: Work) -> None:
        self._work.append(work)
        if not self._has_started:
            self._has_started = True
            threading.Thread(target=self._run, name="grpc", daemon=True).start()

    def at(self, due: int | None, work: Work) -> Timer:
        """Without a time, the timer never fires."""
        if due is None:
            return Timer()
        heappush(self._timers, timer := Timer(due, work))
        return timer

    def _run(self) -> None:
        try:
            while True:
                self._take_turn()
        except Exception as error:  # Otherwise every call would hang, and the program would get the blame.
            refuse(f"uses gRPC in a way that its stand-in answers with {described(error)}")

    def _take_turn(self) -> None:
        timers = self._timers
        while timers and timers[0].work is None:
            heappop(timers)
        timeout = seconds_until(timers[0].due if timers else None)
        SCHEDULER.wait(lambda: bool(self._work or self.selector.ready()), timeout, is_noted=True)
        for key, _ in self.selector.ready():
            key.data()
        while self._work:
            self._work.popleft()()
        while timers and timers[0].due <= SCHEDULER.shown:
            if (work := heappop(timers).work) is not None:
                work()


class Callbacks:
    """Runs the program's callbacks for one channel or server in turn, in a thread that ends when none is left."""

    def __init__(self) -> None:
        self._waiting = deque[Work]()

    def add(self, callback: Work) -> None:
        self._waiting.append(callback)
        if len(self._waiting) == 1:
            threading.Thread(target=self._run, name="grpc callbacks", daemon=True).start()

    def _run(self) -> None:
        while self._waiting:
            try:
                self._waiting[0]()
            except Exception as error:
                LOG.exception("Exception in callback")
                note_uncaught("gRPC callback", error)
            self._waiting.popleft()


POLLER = Poller()

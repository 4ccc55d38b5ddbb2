"""Runs Trio as a guest in the screen's thread, slice by slice.

Nothing runs between two slices. When a slice reports that it is done, the world has reached its horizon. `close()`
always gives the thread back, synchronously and after any failure. A thread can have one pump at a time.
"""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Awaitable, Callable
from time import perf_counter

import trio
from outcome import Error, Outcome

from nodes.host import SteppingClock, open_host
from nodes.world import World

LOOKS_AT_THE_WATCH = 16
"""A slice reads the real clock once every this many ticks of Trio's loop."""

QUIET_LOOKS = 2
"""The clock must report "idle" this many times in a row, because Trio's own wake-ups (entry queue, sockets, threads)
need one more poll.
"""

CLOSING_TICKS = 100_000
"""Ticks that the guest's `finally` blocks may take before `close` gives up."""

_busy = threading.local()


async def hosting(world: World) -> None:
    """The main task of a pump that runs this world."""
    async with open_host(world):
        await trio.sleep_forever()


class Pump:
    """One guest run with the main task `main`. `clock` needs a horizon, so that Trio never sleeps.

    `outcome` is None until `main` has ended.
    """

    def __init__(self, main: Callable[[], Awaitable[object]], clock: SteppingClock) -> None:
        assert not getattr(_busy, "pump", None), "This thread has a pump already: close that one first."
        self.clock = clock
        self.outcome: Outcome[None] | None = None
        self._queue: deque[Callable[[], object]] = deque()
        self._scope = trio.CancelScope()
        self._main = main
        self._start()

    def _start(self) -> None:
        trio.lowlevel.start_guest_run(
            self._guest,
            clock=self.clock,
            run_sync_soon_threadsafe=self._queue.append,
            run_sync_soon_not_threadsafe=self._queue.append,
            done_callback=self._done,
            host_uses_signal_set_wakeup_fd=True,
            restrict_keyboard_interrupt_to_checkpoints=True,
        )
        _busy.pump = self

    async def _guest(self) -> None:
        with self._scope:
            await self._main()

    def _done(self, outcome: Outcome[None]) -> None:
        self.outcome = outcome
        _busy.pump = None

    @property
    def failure(self) -> BaseException | None:
        """The exception that ended the guest, if one did."""
        return self.outcome.error if isinstance(self.outcome, Error) else None

    def _tick(self) -> None:
        """Run the guest's next step. Trio delivers Ctrl-C to the guest, but it is meant for the pump's caller."""
        self._queue.popleft()()
        if (failure := self.failure) and BaseExceptionGroup("", [failure]).subgroup(KeyboardInterrupt):
            raise KeyboardInterrupt from None

    def run(self, budget: float = float("inf")) -> bool:
        """Run the guest until everything up to the horizon is done (True), or for `budget` real seconds (False)."""
        end = perf_counter() + budget
        quiet = ticks = 0
        self.clock.idle = False
        while self._queue and self.outcome is None:
            self._tick()
            ticks += 1
            quiet = quiet + 1 if self.clock.idle else 0
            self.clock.idle = False
            if quiet >= QUIET_LOOKS:
                return True
            if ticks % LOOKS_AT_THE_WATCH == 0 and perf_counter() > end:
                return False
        return True

    def close(self) -> None:
        """Cancel the guest and run its `finally` blocks. Closing twice is fine; `outcome` says how it ended."""
        self._scope.cancel()
        for _ in range(CLOSING_TICKS):
            if self.outcome is not None or not self._queue:
                break
            self._tick()
        assert self.outcome is not None, "The guest would not leave: one of its tasks is shielded from being cancelled."

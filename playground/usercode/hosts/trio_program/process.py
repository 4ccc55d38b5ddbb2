"""A program that runs in step with virtual time: it continues when it is resumed, until all its tasks wait again.

Each process has a Trio of its own, and therefore a thread. So a node's pause stops its timeouts, its clock may drift,
and the world around it may be run by anything: a scenario, the screen, or a test under another Trio. Only one thread
runs at a time, the world's or one process's.
"""

import math
import threading
from collections import deque
from collections.abc import Awaitable, Callable
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import Any

import trio
from trio import run as run_trio

from nodes.host.clock import MICROSECONDS
from playground.usercode.hosts.program import Interface

WALL_TIME_LIMIT = 120.0
"""Wall seconds for which a program may run without waiting."""
CLEANUP_STEPS = 20
"""How many timeouts a cancelled program may wait for before it is abandoned."""


class Killed(BaseException):
    """Raised in a program's thread once its node's life has ended."""


class Process(trio.abc.Clock):
    """Calls `main` when it is first resumed. `now` and `due` are microseconds since then, on the node's clock."""

    def __init__(self, main: Callable[[], None], interface: Interface) -> None:
        self.interface = interface
        self.now = 0
        self.due: int | None = 0
        """When its next timeout runs out; None if it has none."""
        self.jobs: deque[Callable[[], Awaitable[None]]] = deque()
        """Functions that are to be started as tasks beside the program's own."""
        self.has_ended = self.is_in_trio = False
        self.thread = threading.Thread(target=self._live, args=(main,), name=f"program {interface.name}", daemon=True)
        self._resumed = SimpleQueue[None]()
        self._rested = SimpleQueue[None]()
        self._is_killed = self._is_blocked = False
        self._deadline = 0.0
        """The last deadline that was reached, exactly as Trio computed it."""

    # ------------------------------------------------------------ in the world's thread

    @property
    def can_continue(self) -> bool:
        """Whether `resume` would let anything happen."""
        is_due = self.due is not None and self.due <= self.now
        return not self.has_ended and (is_due or (not self._is_blocked and bool(self.interface.ready())))

    def resume(self) -> None:
        """Let it run until it waits or ends. Raises TimeoutError if it does neither."""
        self._resumed.put(None)
        if self.thread.ident is None:
            self.thread.start()
        try:
            self._rested.get(timeout=WALL_TIME_LIMIT)
        except BaseException as error:  # Also Ctrl-C. The thread is still running, so it cannot be resumed again.
            self.has_ended = self._is_killed = True
            if isinstance(error, Empty):
                raise TimeoutError(
                    f"it has not waited for a packet or a timeout for {WALL_TIME_LIMIT:g} real seconds"
                ) from None
            raise

    def kill(self) -> None:
        """Cancel the nursery of all its tasks, and let time pass for those that clean up."""
        self._is_killed = True
        for _ in range(CLEANUP_STEPS):
            if not self.has_ended:
                self.now = max(self.now, self.due or 0)
                with suppress(TimeoutError):
                    self.resume()

    # ------------------------------------------------------------ in its own thread

    def _live(self, main: Callable[[], None]) -> None:
        self._resumed.get()
        try:
            with suppress(Killed):
                main()
        finally:
            self.has_ended = True
            self.due = None
            self._rested.put(None)

    def _rest(self, due: int | None) -> None:
        self.due = due
        self._rested.put(None)
        self._resumed.get()

    def sleep(self, seconds: float) -> None:
        """In place of `time.sleep`: all tasks stand still."""
        self._is_blocked = True
        self._rest(self.now + math.ceil(seconds * MICROSECONDS))
        self._is_blocked = False
        if self._is_killed:
            raise Killed

    def run(self, main: Callable[..., Awaitable[Any]], *arguments: object, **options: Any) -> Any:
        """In place of `trio.run`: with the node's clock and network."""
        options["clock"] = self
        try:
            result = run_trio(self._supervise, main, arguments, **options)
        finally:
            self.is_in_trio = False
        if self._is_killed:
            raise Killed
        return result

    async def _supervise(self, main: Callable[..., Awaitable[Any]], arguments: tuple[object, ...]) -> Any:
        self.is_in_trio = True
        trio.socket.set_custom_socket_factory(self.interface)
        trio.socket.set_custom_hostname_resolver(self.interface)
        with trio.CancelScope() as life:
            trio.lowlevel.spawn_system_task(self._attend, life)
            return await main(*arguments)

    async def _attend(self, life: trio.CancelScope) -> None:
        """Start the jobs, and end the life. This is a system task, so that the program's exceptions stay unwrapped."""
        async with trio.open_nursery() as nursery:
            while not self._is_killed:
                await self.interface.until(lambda: self.jobs or self._is_killed)
                while self.jobs:
                    nursery.start_soon(self.jobs.popleft())
            life.cancel()

    # ------------------------------------------------------------ as Trio's clock

    def start_clock(self) -> None:
        """Do nothing: the node's clock is running."""

    def current_time(self) -> float:
        """Seconds since the program began."""
        return max(self.now / MICROSECONDS, self._deadline)

    def deadline_to_sleep_time(self, deadline: float) -> float:
        """Trio asks this exactly when no task can run, so this is where the world gets its turn."""
        is_pending = deadline <= self.current_time() or trio.lowlevel.current_statistics().run_sync_soon_queue_size
        if is_pending or self.interface.wake():
            return 0.0
        if trio.to_thread.current_default_thread_limiter().borrowed_tokens:
            return math.inf  # Work in a thread takes no virtual time. Its end wakes Trio.
        self._rest(None if deadline == math.inf else math.ceil(deadline * MICROSECONDS - 1e-3))
        if self.due is not None and self.due <= self.now:
            self._deadline = deadline
        return 0.0

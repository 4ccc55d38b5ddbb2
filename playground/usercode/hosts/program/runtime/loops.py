"""What asyncio and Trio need beyond simulated sockets, threads and clocks, and how a task is started in either."""

from __future__ import annotations

import asyncio
import socket
import sys
from collections.abc import Callable, Coroutine, Sequence
from importlib import import_module
from itertools import groupby
from typing import Any, NoReturn

from playground.usercode.hosts.program.calls import Launch, Refuse
from playground.usercode.hosts.program.failures import TESTED_TRIO
from playground.usercode.hosts.program.runtime import output
from playground.usercode.hosts.program.runtime.clocks import UPTIME, monotonic
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import after_import, replace
from playground.usercode.hosts.program.runtime.uncaught import note_uncaught

Job = Callable[[], Coroutine[Any, Any, None]]

RUNNING: list[Callable[[Job], object]] = []
"""For each event loop that is running, oldest first: the function with which another thread starts a task in it."""

_trio_clock_starts_at_0 = False


# ---------------------------------------------------------------- asyncio

_real_run_forever = asyncio.BaseEventLoop.run_forever
_real_handler = asyncio.BaseEventLoop.call_exception_handler
_tasks: set[asyncio.Task[None]] = set()
"""asyncio holds its tasks weakly."""


def _run_forever(loop: asyncio.BaseEventLoop) -> None:
    def create(job: Job) -> None:
        _tasks.add(task := loop.create_task(job()))
        task.add_done_callback(_tasks.discard)

    RUNNING.append(start := lambda job: loop.call_soon_threadsafe(create, job))
    try:
        _real_run_forever(loop)
    finally:
        RUNNING.remove(start)


def _call_exception_handler(loop: asyncio.BaseEventLoop, context: dict[str, Any]) -> None:
    _real_handler(loop, context)
    if isinstance(error := context.get("exception"), BaseException):
        note_uncaught("task", error, is_handled=loop.get_exception_handler() is not None)


async def _getaddrinfo(loop: asyncio.BaseEventLoop, host: Any, port: Any, **options: int) -> Any:
    """No look-up blocks, so it needs no thread. A program with only one thread runs faster."""
    await asyncio.sleep(0)
    return socket.getaddrinfo(host, port, **options)


def _time(loop: asyncio.BaseEventLoop) -> float:
    """The loop's own looks at its timers do not move the clock, so that `event_loop` can leave them out."""
    if sys._getframe(1).f_code.co_name == "_run_once":
        return (UPTIME + SCHEDULER.shown) / 1e6
    return monotonic()


def _is_step_of_a_task(handle: Any) -> bool:
    return isinstance(getattr(handle._callback, "__self__", None), asyncio.Task)


def _shuffle_tasks() -> None:
    """Only tasks that follow each other change places. Transports rely on the order of their plain callbacks."""
    real = vars(asyncio.BaseEventLoop)["_run_once"]

    def run_once(loop: Any) -> None:
        if len(loop._ready) > 1:
            runs = [(is_tasks, list(handles)) for is_tasks, handles in groupby(loop._ready, _is_step_of_a_task)]
            loop._ready.clear()
            for is_tasks, handles in runs:
                if is_tasks:
                    SCHEDULER.rng.shuffle(handles)
                loop._ready += handles
        real(loop)

    replace(asyncio.BaseEventLoop, "_run_once", run_once)


# ---------------------------------------------------------------- Trio


def _replace_trio_internals(trio: Any) -> bool:
    """Returns False if this version has other private members than those that must be replaced."""
    try:
        # It would pass a simulated thread's identity to the C library, as a pointer.
        replacements = [(trio._core._thread_cache, "set_os_thread_name", None)]
        if sys.platform == "win32":
            replacements.append((trio._core._run, "TheIOManager", import_module("trio._core._io_epoll").EpollIOManager))
    except AttributeError, ImportError:
        return False
    for module, name, stand_in in replacements:
        if not hasattr(module, name):
            return False
        setattr(module, name, stand_in)
    return True


def _refuse_trio(*arguments: object, **options: object) -> NoReturn:
    output.finish()
    version = sys.modules["trio"].__version__
    reason = f"cannot be simulated, because the playground does not support Trio {version} yet"
    SCHEDULER.finish(Refuse(f"{reason} ({TESTED_TRIO})"))  # A fallback to real time shows only the reason.


def _adapt_trio(trio: Any) -> None:
    if not _replace_trio_internals(trio):
        # The import itself must succeed, because libraries such as httpx import Trio without running it.
        trio.run = trio.lowlevel.start_guest_run = _refuse_trio
        return
    real_run = trio.run

    class Registration(trio.abc.Instrument):  # type: ignore[misc]
        def before_run(self) -> None:
            token = trio.lowlevel.current_trio_token()
            self._start = lambda job: token.run_sync_soon(trio.lowlevel.spawn_system_task, job)
            RUNNING.append(self._start)

        def after_run(self) -> None:
            RUNNING.remove(self._start)

    class FromZero(trio.abc.Clock):  # type: ignore[misc]
        def start_clock(self) -> None:
            pass

        def current_time(self) -> float:
            return SCHEDULER.now / 1e6

        def deadline_to_sleep_time(self, deadline: float) -> float:
            return deadline - self.current_time()

    def run(main: Any, *arguments: object, instruments: Sequence[object] = (), **options: Any) -> Any:
        if _trio_clock_starts_at_0:
            options["clock"] = FromZero()
        return real_run(main, *arguments, instruments=[*instruments, Registration()], **options)

    trio.run = run


def install() -> None:
    after_import("trio", _adapt_trio)
    replace(asyncio.BaseEventLoop, "run_forever", _run_forever)
    replace(asyncio.BaseEventLoop, "call_exception_handler", _call_exception_handler)
    replace(asyncio.BaseEventLoop, "getaddrinfo", _getaddrinfo)
    replace(asyncio.BaseEventLoop, "time", _time)
    if sys.platform == "win32":  # The usual loop there is built on completion ports.
        replace(asyncio, "ProactorEventLoop", asyncio.SelectorEventLoop)


def begin(launch: Launch) -> None:
    global _trio_clock_starts_at_0
    _trio_clock_starts_at_0 = launch.is_for_trio
    if launch.shuffle_tasks:
        _shuffle_tasks()

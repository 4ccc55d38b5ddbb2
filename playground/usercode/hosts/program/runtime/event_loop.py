"""Shorter ways through asyncio's usual event loop. Callbacks run in exactly the order in which asyncio would run them.

A program wakes up for a few callbacks at a time, and finds the processor's caches filled by other processes. The number
of functions on its way then counts for more than what they do. Whatever is unusual is left to asyncio's own code: debug
mode, a subclass of the loop, another selector, or a version of Python whose loop has not been compared with this one.
"""

from __future__ import annotations

import asyncio
import sys
from asyncio import Handle, TimerHandle
from collections.abc import Callable
from contextvars import Context, copy_context
from heapq import heappop, heappush
from math import ulp
from selectors import EVENT_READ
from typing import Any

from playground.usercode.hosts.program.runtime.clocks import UPTIME
from playground.usercode.hosts.program.runtime.polling import Selector
from playground.usercode.hosts.program.runtime.scheduler import LONGEST_WAIT, SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import replace

NEWEST_PYTHON = (3, 15)
MANY_TIMERS = 100
"""Above this number, asyncio rebuilds its heap of timers when most of them are cancelled."""
LONGEST_SELECT = 24 * 3_600
"""Seconds after which an idle loop looks at its timers again."""

_USUAL: type[Any] = asyncio.SelectorEventLoop
_real = dict(vars(asyncio.BaseEventLoop))
_allocate = object.__new__


def _call_soon(loop: Any, callback: Callable[..., object], *args: object, context: Context | None = None) -> Any:
    if loop._debug or loop._closed or type(loop) is not _USUAL:
        return _real["call_soon"](loop, callback, *args, context=context)
    handle: Any = _allocate(Handle)
    handle._callback = callback
    handle._args = args
    handle._loop = loop
    handle._context = copy_context() if context is None else context
    handle._cancelled = False
    handle._repr = None
    handle._source_traceback = None
    loop._ready.append(handle)
    return handle


def _call_at(
    loop: Any, when: float | None, callback: Callable[..., object], *args: object, context: Context | None = None
) -> Any:
    if loop._debug or loop._closed or type(loop) is not _USUAL or when is None:
        return _real["call_at"](loop, when, callback, *args, context=context)
    if 0 < (delay := when - (UPTIME + SCHEDULER.shown) / 1e6) < LONGEST_WAIT:
        SCHEDULER.note_timeout(round(delay * 1e6))
    timer: Any = _allocate(TimerHandle)
    timer._callback = callback
    timer._args = args
    timer._loop = loop
    timer._context = copy_context() if context is None else context
    timer._cancelled = False
    timer._repr = None
    timer._source_traceback = None
    timer._when = when
    timer._scheduled = True
    heappush(loop._scheduled, timer)
    return timer


def _run_once(loop: Any) -> None:
    timers = loop._scheduled
    ready = loop._ready
    is_usual = type(loop) is _USUAL and type(loop._selector) is Selector
    if not is_usual or loop._debug or 2 * loop._timer_cancelled_count > len(timers) > MANY_TIMERS:
        _real["_run_once"](loop)
        return
    while timers and timers[0]._cancelled:
        loop._timer_cancelled_count -= 1
        heappop(timers)._scheduled = False

    if ready or loop._stopping or (timers and (timeout := timers[0]._when - (UPTIME + SCHEDULER.shown) / 1e6) <= 0):
        found = SCHEDULER.poll(loop._selector.ready)
    else:
        found = SCHEDULER.wait(loop._selector.ready, min(timeout, LONGEST_SELECT) if timers else None, is_noted=True)
    for key, events in found:
        if events == EVENT_READ and (reader := key.data[0]) is not None and not reader._cancelled:
            ready.append(reader)
        else:
            loop._process_events([(key, events)])

    if timers:
        now = (UPTIME + SCHEDULER.shown) / 1e6
        end = now + max(loop._clock_resolution, ulp(now))
        while timers and timers[0]._when < end:
            ready.append(heappop(timers))
            ready[-1]._scheduled = False

    found = key = reader = None  # They would keep a transport alive after its callback has closed it.
    for _ in range(len(ready)):
        handle = ready.popleft()
        if not handle._cancelled:
            handle._run()
    handle = None  # The traceback of an exception has this frame.


def install() -> None:
    # Each step of a task looks up its loop in a dictionary, and the stable hash of a plain object is written in Python.
    replace(asyncio.BaseEventLoop, "__hash__", (1).__int__)
    if sys.version_info[:2] <= NEWEST_PYTHON:
        replace(asyncio.BaseEventLoop, "call_soon", _call_soon)
        replace(asyncio.BaseEventLoop, "call_at", _call_at)
        replace(asyncio.BaseEventLoop, "_run_once", _run_once)

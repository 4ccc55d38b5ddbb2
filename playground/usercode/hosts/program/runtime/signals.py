"""Signals: those that a program sends itself, its alarms, and the SIGTERM of the command `shut down`."""

from __future__ import annotations

import _thread
import errno
import os
import signal
import sys
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from typing import Any

from playground.usercode.hosts.program.calls import Terminated
from playground.usercode.hosts.program.runtime.ending import end, here, refuse
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import failure, remove, replace

HARMLESS = ("SIGCHLD", "SIGCONT", "SIGPIPE", "SIGURG", "SIGWINCH")
"""Without a handler these do nothing. Any other ends the program."""
UNCATCHABLE = {member for member in signal.Signals if member.name in ("SIGKILL", "SIGSTOP")}

_handlers: dict[int, Any] = {signal.SIGINT: signal.default_int_handler}
_wakeup = -1
_alarm: tuple[int, float] | None = None
"""When SIGALRM is due (us), and the seconds after which it is repeated."""
_is_terminated = False
"""Whether the scenario has sent SIGTERM. Servers such as uvicorn raise it again when they have cleaned up."""
_handled = 0
"""How many signals have been acted on."""
_blocked: set[int] = set()
"""The mask of the main thread, which handles all signals."""
_pending: set[int] = set()


def _must_be_main() -> None:
    if SCHEDULER.current is not SCHEDULER.main:
        raise ValueError("signal only works in main thread of the main interpreter")


def _get_handler(number: int) -> Any:
    return _handlers.get(number, signal.SIG_DFL)


def _set_handler(number: int, handler: Any) -> Any:
    _must_be_main()
    if number in UNCATCHABLE:
        raise failure(errno.EINVAL)
    before = _get_handler(number)
    _handlers[number] = handler
    return before


def _set_wakeup(number: int, *, warn_on_full_buffer: bool = True) -> int:
    global _wakeup
    _must_be_main()
    before = _wakeup
    _wakeup = number
    return before


def _handle(number: int) -> None:
    """Act on a signal, in the main thread. An end that the scenario has asked for is no failure."""
    global _handled
    if number in _blocked:
        _pending.add(number)
        return
    _handled += 1
    handler = _get_handler(number)
    name = signal.Signals(number).name
    if callable(handler):
        if _wakeup >= 0:
            with suppress(OSError):
                os.write(_wakeup, bytes([number]))
        handler(number, sys._getframe(1))
    elif handler == signal.SIG_DFL and name not in HARMLESS:
        end("" if name == "SIGTERM" and _is_terminated else f"{name} has ended it{here()}")


def _on_terminated(news: Terminated) -> None:
    global _is_terminated
    _is_terminated = True
    SCHEDULER.interrupts.append(partial(_handle, signal.SIGTERM))


def _raise(number: int) -> None:
    if SCHEDULER.current is SCHEDULER.main:
        _handle(number)
    else:
        SCHEDULER.interrupts.append(partial(_handle, number))


def _kill(pid: int, number: int) -> None:
    if pid == os.getpid() and number:
        _raise(number)
    elif pid != os.getpid() and number:
        refuse("sends a signal to another process", needs_another_process=True)
    elif pid != os.getpid():
        raise ProcessLookupError("No such process")  # Signal 0 asks whether the owner of a pid file still lives.


def _get_timer(which: int) -> tuple[float, float]:
    return ((_alarm[0] - SCHEDULER.now) / 1e6, _alarm[1]) if _alarm and which == 0 else (0.0, 0.0)


def _set_timer(which: int, seconds: float, interval: float = 0.0) -> tuple[float, float]:
    """Only the timer of real time runs, because computing takes no time."""
    global _alarm
    before = _get_timer(which)
    if which == 0:
        _alarm = alarm = (SCHEDULER.now + round(seconds * 1e6), interval) if seconds else None
        if alarm is not None:
            SCHEDULER.spawn(partial(_ring, alarm))
    return before


def _ring(alarm: tuple[int, float]) -> None:
    if not SCHEDULER.wait(lambda: _alarm is not alarm, (alarm[0] - SCHEDULER.now) / 1e6):
        _set_timer(0, alarm[1], alarm[1])
        if sys.platform != "win32":
            _raise(signal.SIGALRM)


def _pause() -> None:
    before = _handled
    SCHEDULER.wait(lambda: _handled != before)


def _set_mask(how: int, mask: Iterable[int]) -> set[int]:
    global _blocked
    before = set(_blocked)
    given = set(mask) - UNCATCHABLE
    if sys.platform != "win32" and SCHEDULER.current is SCHEDULER.main:
        _blocked = before | given if how == signal.SIG_BLOCK else before - given if how == signal.SIG_UNBLOCK else given
        for number in sorted(_pending - _blocked):
            _pending.discard(number)
            _handle(number)
    return before


def _wait_for(numbers: Iterable[int]) -> int:
    wanted = set(numbers)
    _blocked.update(added := wanted - _blocked)
    try:
        _pending.remove(number := min(SCHEDULER.wait(lambda: _pending & wanted)))
    finally:
        _blocked.difference_update(added)
    return signal.Signals(number)


def _interrupt_main(number: int = signal.SIGINT) -> None:
    if callable(_get_handler(signal.Signals(number))):
        _raise(number)


def install() -> None:
    replace(signal, "signal", _set_handler)
    replace(signal, "getsignal", _get_handler)
    replace(signal, "set_wakeup_fd", _set_wakeup)
    replace(signal, "siginterrupt", lambda number, flag: None)
    replace(signal, "raise_signal", _raise)
    replace(signal, "pthread_kill", lambda ident, number: _raise(number))
    replace(signal, "pthread_sigmask", _set_mask)
    replace(signal, "sigpending", lambda: set(_pending))
    replace(signal, "setitimer", _set_timer)
    replace(signal, "getitimer", _get_timer)
    replace(signal, "alarm", lambda seconds: round(_set_timer(0, seconds)[0]))
    replace(signal, "pause", _pause)
    remove(signal, "sigwait", "sigwaitinfo", "sigtimedwait", "pidfd_send_signal")
    replace(os, "kill", _kill)
    replace(os, "killpg", lambda group, number: refuse("sends a signal to a group of processes"))
    replace(os, "abort", lambda: end(f"os.abort has ended it{here()}"))
    replace(os, "_exit", lambda status: end(f"os._exit({status}){here()}" if status else ""))
    SCHEDULER.handlers[Terminated] = _on_terminated


def begin() -> None:
    vars(signal)["sigwait"] = _wait_for
    replace(_thread, "interrupt_main", _interrupt_main)

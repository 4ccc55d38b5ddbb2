"""Threads and locks on the scheduler. Conditions, events, queues and executors are Python code on top of these."""

from __future__ import annotations

import _multiprocessing
import _thread
import logging
import queue
import sys
import threading
import traceback
from collections.abc import Callable
from typing import Any

from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER, Strand
from playground.usercode.hosts.program.runtime.stand_ins import OURS, replace
from playground.usercode.hosts.program.runtime.uncaught import note_uncaught

# `threading` has no public way to tell it of a thread that it has not started itself.
_threading: Any = threading
_real_join = threading.Thread.join
_real_is_alive = threading.Thread.is_alive


class Lock:
    """In place of `threading.Lock`."""

    __slots__ = ("__weakref__", "_is_held", "_taker")

    def __init__(self) -> None:
        self._is_held = False
        self._taker = 0
        """The thread that has last acquired it."""

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if timeout != -1 and (timeout < 0 or not blocking):
            raise ValueError("timeout value must be a non-negative number, and is for blocking calls only")
        if not (self._is_held and blocking):
            SCHEDULER.preempt()
        if self._is_held and not (blocking and SCHEDULER.wait(self._is_free, None if timeout < 0 else timeout)):
            return False
        self._is_held = True
        self._taker = SCHEDULER.current.ident
        return True

    def _is_free(self) -> bool:
        return not self._is_held

    def release(self) -> None:
        if not self._is_held:
            raise RuntimeError("release unlocked lock")
        self._is_held = False

    def locked(self) -> bool:
        return self._is_held

    def __exit__(self, *exception: object) -> None:
        self.release()

    def __reduce__(self) -> Any:
        raise TypeError("cannot pickle '_thread.lock' object")

    def _at_fork_reinit(self) -> None:
        self._is_held = False

    __enter__ = acquire_lock = acquire
    release_lock = release
    locked_lock = locked


def waits_for_itself(strand: Strand) -> bool:
    """Whether the thread waits, without a timeout, for a lock that it has taken itself."""
    lock = getattr(strand.is_ready, "__self__", None)
    return type(lock) is Lock and lock._is_held and lock._taker == strand.ident and strand.due is None


class RLock(_threading._PyRLock):  # type: ignore[misc]
    """In place of `threading.RLock`."""

    # Trio insists on the class in C, which a signal cannot interrupt. Here signals come only where a thread waits.
    __module__ = "_thread"


class Semaphore:
    """In place of the one in C on which the locks, events and queues of `multiprocessing` are built."""

    SEM_VALUE_MAX = (1 << 31) - 1
    RECURSIVE = 0
    """The `kind` of a lock that its holder may take again."""
    handle = 0
    name = None

    def __init__(self, kind: int, value: int, maxvalue: int, name: str, unlink: bool) -> None:
        self.kind = kind
        self.maxvalue = maxvalue
        self._value = value
        self._taken = 0
        self._holder = 0

    def acquire(self, block: bool = True, timeout: float | None = None) -> bool:
        if not (self.kind == self.RECURSIVE and self._is_mine()):
            if not SCHEDULER.wait(self._get_value, timeout if block else 0):
                return False
            self._value = self._value - 1
            self._holder = get_ident()
        self._taken += 1
        return True

    def release(self) -> None:
        if self._value >= self.maxvalue:
            raise ValueError("semaphore or lock released too many times")
        self._taken -= 1
        self._value += self.kind != self.RECURSIVE or not self._taken

    def _get_value(self) -> int:
        return self._value

    def _is_zero(self) -> bool:
        return not self._value

    def _count(self) -> int:
        return self._taken

    def _is_mine(self) -> bool:
        return self._taken > 0 and self._holder == get_ident()

    def __exit__(self, *exception: object) -> None:
        self.release()

    __enter__ = acquire


def get_ident() -> int:
    """A real identity is an address in memory."""
    return SCHEDULER.current.ident


def start_new_thread(function: Callable[..., object], arguments: tuple[Any, ...], options: Any = None) -> int:
    def work() -> None:
        try:
            function(*arguments, **(options or {}))
        except SystemExit:
            pass
        except BaseException as error:
            traceback.print_exc()
            note_uncaught("thread", error)

    return SCHEDULER.spawn(work).ident


def _start(thread: Any) -> None:
    if not thread._initialized:
        raise RuntimeError("thread.__init__() not called")
    if thread._started.is_set() or "_strand" in vars(thread):
        raise RuntimeError("threads can only be started once")
    strand = thread._strand = SCHEDULER.spawn(lambda: _run(thread))
    thread._ident = thread._native_id = strand.ident
    _threading._active[strand.ident] = thread
    thread._started.set()


def _run(thread: Any) -> None:
    try:
        if thread._context is None:
            thread.run()
        else:
            thread._context.run(thread.run)
    except BaseException as error:
        thread._invoke_excepthook(thread)
        note_uncaught("thread", error)
    finally:
        del _threading._active[get_ident()]


def _strand_of(thread: threading.Thread) -> Strand | None:
    return vars(thread).get("_strand")


def _join(thread: threading.Thread, timeout: float | None = None) -> None:
    strand = _strand_of(thread)
    if strand is None or strand is SCHEDULER.current:
        _real_join(thread, timeout)  # It raises the usual error.
    else:
        SCHEDULER.wait(lambda: strand.has_ended, timeout)


def _is_alive(thread: threading.Thread) -> bool:
    strand = _strand_of(thread)
    if strand is None:
        return _real_is_alive(thread)
    return not SCHEDULER.poll(lambda: strand.has_ended)  # A loop may be waiting for the answer to change.


def join_all() -> None:
    """Do what Python does when the main thread has ended: stop the executors, and wait for all but the daemons."""
    SCHEDULER.main.has_ended = True
    for each in reversed(_threading._threading_atexits):
        each()
    main = threading.main_thread()
    while others := [each for each in threading.enumerate() if not each.daemon and each is not main]:
        others[0].join()


def _replace_earlier_locks() -> None:
    """A thread may lose the baton while it holds one of these. The next would block on it, and keep the baton."""
    for name, module in list(sys.modules.items()):
        for attribute, value in list(getattr(module, "__dict__", {}).items()) if not name.startswith(OURS) else ():
            if type(value) in _REAL_LOCKS:
                setattr(module, attribute, _REAL_LOCKS[type(value)]())
    for each in (logging.lastResort, *logging.root.handlers):
        vars(each)["lock"] = RLock()


_REAL_LOCKS: dict[type, type] = {_thread.LockType: Lock, type(threading.RLock()): RLock}


def install() -> None:
    _replace_earlier_locks()
    main: Any = threading.main_thread()
    _threading._active.clear()
    main._strand = SCHEDULER.main
    main._ident = get_ident()
    main._native_id = get_ident()
    _threading._active[get_ident()] = main
    for name in ("allocate_lock", "allocate", "LockType"):
        replace(_thread, name, Lock)
    replace(_thread, "RLock", RLock)
    for name in ("get_ident", "get_native_id"):
        replace(_thread, name, get_ident)
    for name in ("start_new_thread", "start_new"):
        replace(_thread, name, start_new_thread)
    replace(_multiprocessing, "SemLock", Semaphore)
    replace(queue, "SimpleQueue", vars(queue)["_PySimpleQueue"])
    replace(threading.Thread, "start", _start)
    replace(threading.Thread, "join", _join)
    replace(threading.Thread, "is_alive", _is_alive)
    # A child of the warm parent has one thread, which `threading` would look for under its real identity.
    _threading._after_fork.__code__ = (lambda: None).__code__

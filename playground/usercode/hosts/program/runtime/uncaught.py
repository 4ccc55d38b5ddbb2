"""Exceptions that do not end the program: those of its threads, and of tasks and futures that nobody asks.

Python logs some of them, and drops the others. Here the machine hears of each, and no traceback shows the runtime.

An exception in a thread counts at once, and one in a task when asyncio logs it. In a task or future that is kept and
never asked, a `NameError`, `TypeError` or the like counts at once, and any other after 2 s or when the program ends. It
does not count if the function that has created the task collects exceptions, or if an `except` around an `await task`
names the program's own class. Nor does what a peer's failure may explain: an `OSError` that names no file, an empty
JSON text, a library's own exception, or in a thread pool one of the program's own. Exceptions that pass only through
libraries are shown, and fail nothing.
"""

from __future__ import annotations

import asyncio
import queue
import sys
import threading
import traceback
from collections.abc import Iterable
from concurrent.futures import Future
from json import JSONDecodeError
from typing import Any
from weakref import ref

from playground.io import is_installed, is_own
from playground.usercode.hosts.program.calls import Casualty, Raised
from playground.usercode.hosts.program.failures import first_of
from playground.usercode.hosts.program.runtime.ending import described, end, frames_of, refuse_if_needed
from playground.usercode.hosts.program.runtime.expected import is_expected
from playground.usercode.hosts.program.runtime.scheduler import SCHEDULER
from playground.usercode.hosts.program.runtime.stand_ins import replace


class CallFailed(Exception):
    """The base of the errors with which the stand-in for a library says that a call of a peer has failed."""


SLIPS = (NameError, AttributeError, TypeError, ImportError, ZeroDivisionError, AssertionError)
"""No program expects these from a task that it will ask later."""
ABSENCES = (OSError, EOFError, queue.Empty, CallFailed)
"""What a program gets when a peer does not answer. A TimeoutError is an OSError."""
BAD_VALUES = (ValueError, LookupError, ArithmeticError, *SLIPS)
GRACE = 2_000_000
"""Microseconds in which a program may still ask a task or a future that it keeps for any other exception."""
RUNTIME = ("playground.", "cluster_playground")
TOLD = "_playground_told"
"""An attribute of an exception that the machine has heard of."""
READ = "_playground_read"
"""An attribute of a future."""
FIRST_FRAME = "_playground_first_frame"
"""Another attribute of a future."""
CREATED_AT = "_playground_created_at"
"""An attribute of a task: the file and line in the program."""

OWN_TASKS: list[ref[asyncio.Task[Any]]] = []
"""The unfinished tasks whose coroutine is the program's. A callback in each would change the order of a run."""
_failed: list[tuple[ref[Any], int]] = []
"""Tasks and futures with an exception, each with the time at which it counts as unread."""

_real_create_task = asyncio.BaseEventLoop.create_task
_real_set_exception = Future.set_exception
_real_exception = Future.exception
_real_get_snapshot = vars(Future)["_get_snapshot"]


def note_uncaught(what: Casualty, error: BaseException, is_handled: bool = False) -> None:
    """An `assert` of the program's own is a check, so it ends the program even if a handler of its own has taken it."""
    refuse_if_needed(error)
    frames = frames_of(first := first_of(error))
    if isinstance(first, AssertionError) and frames and is_own(frames[-1][0]):
        end(described(first))
    if not is_handled:
        _tell(what, error)


def _is_absence(error: BaseException | None) -> bool:
    """The error of a file is an OSError too, but it has the file's name."""
    return isinstance(error, ABSENCES) and getattr(error, "filename", None) is None


def _tell(what: Casualty, error: BaseException) -> None:
    first = first_of(error)
    if not isinstance(first, SystemExit | asyncio.CancelledError) and TOLD not in vars(error):
        vars(error)[TOLD] = True
        frames = ((frame.f_code, line) for frame, line in traceback.walk_tb(first.__traceback__))
        own_frames = tuple((code.co_filename, line, code.co_name) for code, line in frames if is_own(code.co_filename))
        reasons = (first,) if isinstance(first, SLIPS) else (first, first.__cause__, first.__context__)
        is_network = any(map(_is_absence, reasons))
        SCHEDULER.calls.append(Raised(what, described(first), bool(own_frames), is_network, own_frames))


# ---------------------------------------------------------------- tasks and futures


def _create_task(loop: asyncio.BaseEventLoop, coro: Any, **options: Any) -> asyncio.Task[Any]:
    task: asyncio.Task[Any] = _real_create_task(loop, coro, **options)
    if (code := getattr(coro, "cr_code", None)) is not None and is_own(code.co_filename):
        OWN_TASKS.append(ref(task))
        places = ((frame.f_code.co_filename, line) for frame, line in traceback.walk_stack(sys._getframe()))
        setattr(task, CREATED_AT, next((place for place in places if is_own(place[0])), None))
    return task


def _set_exception(future: Future[Any], error: BaseException | None) -> None:
    _real_set_exception(future, error)
    if error is not None and error.__traceback__ is not None:
        vars(future)[FIRST_FRAME] = id(error.__traceback__)
        _watch(future, error)


def _exception(future: Future[Any], timeout: float | None = None) -> BaseException | None:
    error = _real_exception(future, timeout)
    vars(future)[READ] = True
    return error


def _get_snapshot(future: Future[Any]) -> object:
    """asyncio reads the outcome of `run_in_executor` through this method, and passes it on to the awaiting task."""
    vars(future)[READ] = True
    return _real_get_snapshot(future)


def _watch(holder: object, error: BaseException) -> None:
    _failed.append((ref(holder), SCHEDULER.now + (0 if isinstance(error, SLIPS) else GRACE)))


def _tell_if_unread(holder: Any) -> None:
    """Programs ask several peers and ignore those that fail, so only a mistake in the code counts here."""
    error = holder._exception
    if isinstance(holder, Future):  # `result` raises the exception again, which lengthens its traceback.
        is_unread = error and READ not in vars(holder) and vars(holder).get(FIRST_FRAME) == id(error.__traceback__)
    else:
        is_unread = holder._log_traceback
    if is_unread and _is_mistake(error, is_task=not isinstance(holder, Future)) and not _is_expected(holder, error):
        _tell("task", error)


def _is_expected(holder: object, error: BaseException) -> bool:
    if isinstance(error, SLIPS):
        return False
    files = [file for file, _ in frames_of(error) if is_own(file)]
    return is_expected(error, getattr(holder, CREATED_AT, None), files)


def _is_mistake(error: BaseException, is_task: bool) -> bool:
    """Libraries report a peer's failure with exceptions of their own, and so do the calls that programs give a pool."""
    module = type(error).__module__
    if module == "builtins":
        return not _is_absence(error)
    is_empty_reply = isinstance(error, JSONDecodeError) and not error.doc
    if is_empty_reply or any(map(_is_absence, (error, error.__cause__, error.__context__))):
        return False
    is_of_a_library = is_installed(getattr(sys.modules.get(module), "__file__", None) or "")
    return isinstance(error, BAD_VALUES) or (is_task and not is_of_a_library)


def _look() -> None:
    """asyncio logs the exception of a task only when the task is dropped, and programs keep theirs."""
    if OWN_TASKS:
        running = []
        for reference in OWN_TASKS:
            task: Any = reference()
            if task is not None and not task.done():
                running.append(reference)
            elif task is not None and task._log_traceback:
                _watch(task, task._exception)
        OWN_TASKS[:] = running
    if _failed:
        for reference, deadline in _failed:
            if deadline <= SCHEDULER.now and (holder := reference()) is not None:
                _tell_if_unread(holder)
        _failed[:] = [entry for entry in _failed if entry[1] > SCHEDULER.now]


def begin() -> None:
    """Ask for a turn at the end of each grace period. The dead task may have been all that woke the program."""
    usual = SCHEDULER.next_turn

    def next_turn(due: int | None) -> int | None:
        due = usual(due) if usual else due
        for _, deadline in _failed:
            due = deadline if due is None else min(due, deadline)
        return due

    SCHEDULER.next_turn = next_turn


def finish() -> None:
    """A program that has ended will not ask any more."""
    _look()
    for reference, _ in _failed:
        if (holder := reference()) is not None:
            _tell_if_unread(holder)


# ---------------------------------------------------------------- tracebacks


def _hide_the_runtime() -> None:
    extract = vars(traceback.StackSummary)["_extract_from_extended_frame_gen"].__func__

    def without_ours(kind: type, /, frames: Iterable[Any], **options: Any) -> Any:
        shown = (pair for pair in frames if not str(pair[0].f_globals.get("__name__")).startswith(RUNTIME))
        return extract(kind, shown, **options)

    replace(traceback.StackSummary, "_extract_from_extended_frame_gen", classmethod(without_ours))


def _print_end_of_thread(ended: threading.ExceptHookArgs) -> None:
    """The usual hook is in C, and would show all frames."""
    if ended.exc_type is not SystemExit:
        print(f"Exception in thread {getattr(ended.thread, 'name', '')}:", file=sys.stderr)
        traceback.print_exception(ended.exc_type, ended.exc_value, ended.exc_traceback)


def install() -> None:
    _hide_the_runtime()
    replace(threading, "excepthook", _print_end_of_thread)
    replace(asyncio.BaseEventLoop, "create_task", _create_task)
    replace(Future, "set_exception", _set_exception)
    replace(Future, "exception", _exception)
    replace(Future, "_get_snapshot", _get_snapshot)
    setattr(Future, "__del__", _tell_if_unread)  # noqa: B010 - The class has no such method.
    SCHEDULER.at_each_rest = _look

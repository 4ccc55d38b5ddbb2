"""Shortens the traceback of a failing test to the user's own frames, unless ours show a bug of the playground."""

import inspect
from collections.abc import Callable
from types import TracebackType

import trio

from nodes.host import Stuck
from playground.io import BadInput
from playground.typed_clients import RequestError

OURS = ("playground", "nodes", "algorithms", "trio", "pytest_trio", "outcome", "contextlib")
"""The packages that run a test, or that it calls."""

EXPLAINED = (BadInput, RequestError, TimeoutError, Stuck, trio.TooSlowError, trio.Cancelled)
"""The errors whose message says it all, wherever in our code they were raised."""


def without_our_frames(error: BaseException) -> BaseException:
    """The same error with a shorter traceback. The errors that it groups or that led to it are shortened too."""
    waiting = [error]
    done: list[BaseException] = []
    while waiting:
        current = waiting.pop()
        if any(current is exception for exception in done):
            continue
        done.append(current)
        current.__traceback__ = _shortened(current)
        waiting += [cause for cause in (current.__cause__, current.__context__) if cause is not None]
        if isinstance(current, BaseExceptionGroup):
            waiting += current.exceptions
    return error


def from_call_of(test: Callable[..., object], error: BaseException) -> BaseException:
    """The same error without the frames that lead to the test, whoever has called it."""
    code = inspect.unwrap(test).__code__
    own = (entry for entry in _entries(error.__traceback__) if entry.tb_frame.f_code is code)
    if first := next(own, None):
        error.__traceback__ = first
    return error


def _shortened(error: BaseException) -> TracebackType | None:
    entries = _entries(error.__traceback__)
    if not entries:
        return None
    # A frame that hides itself from pytest raises on purpose, as for an unmet `expect`.
    is_deliberate = "__tracebackhide__" in entries[-1].tb_frame.f_locals
    if not (is_deliberate or isinstance(error, (*EXPLAINED, BaseExceptionGroup))):
        return next((entry for entry in entries if not _is_ours(entry)), entries[0])
    own = [entry for entry in entries if not _is_ours(entry)]
    shortened = None
    for entry in reversed(own):
        shortened = TracebackType(shortened, entry.tb_frame, entry.tb_lasti, entry.tb_lineno)
    return shortened


def _entries(entry: TracebackType | None) -> list[TracebackType]:
    entries = []
    while entry is not None:
        entries.append(entry)
        entry = entry.tb_next
    return entries


def _is_ours(entry: TracebackType) -> bool:
    return str(entry.tb_frame.f_globals.get("__name__")).partition(".")[0] in OURS

"""Work on a copy of a run that goes on in a thread, so that whoever waits for it can change their mind.

A thread cannot be stopped from outside. So the loops that play a run call `checkpoint`, which ends a cancelled job.
"""

from __future__ import annotations

from collections.abc import Callable
from contextvars import ContextVar, copy_context
from threading import Event, Thread
from time import monotonic
from typing import Any, Generic, TypeVar

T = TypeVar("T")

_JOB: ContextVar[Job[Any] | None] = ContextVar("job", default=None)


class Cancelled(BaseException):
    """Raised inside a job whose result is no longer wanted. It is not an `Exception`, since the run has not failed."""


def checkpoint(reached: int = 0) -> bool:
    """Whether the caller, which has `reached` this instant (us), is part of a job. Raises Cancelled."""
    if (job := _JOB.get()) is None:
        return False
    if job._cancelled.is_set():
        raise Cancelled
    job.reached = reached
    if (rest := job._rests_until - monotonic()) > 0:
        job._cancelled.wait(rest)
    return True


class Job(Generic[T]):
    """Starts `work` at once. Unlike an executor's thread, it does not keep the program from ending."""

    def __init__(self, work: Callable[[], T]) -> None:
        self._cancelled, self._ended = Event(), Event()
        self._error: BaseException | None = None
        self._rests_until = 0.0
        self.reached = 0
        """The instant that the work has reached in the run that it plays (us)."""
        Thread(target=copy_context().run, args=(self._run, work), name="job", daemon=True).start()

    def _run(self, work: Callable[[], T]) -> None:
        _JOB.set(self)
        try:
            self._value = work()
        except BaseException as error:
            self._error = error
        self._ended.set()

    def has_ended(self, within: float = 0.0) -> bool:
        """Whether it has ended, after waiting up to `within` real seconds for that."""
        return self._ended.wait(within)

    def result(self) -> T:
        """Wait for the end, and return what the work returned or raise what it raised."""
        self._ended.wait()
        if self._error is not None:
            raise self._error
        return self._value

    def rest(self, seconds: float) -> None:
        """Let the work wait at its next checkpoint, until these real seconds from now have passed."""
        self._rests_until = monotonic() + seconds

    def cancel(self) -> None:
        """End the work at its next checkpoint."""
        self._cancelled.set()

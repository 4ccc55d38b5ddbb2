"""Work on a copy of a run that goes on in a thread, so that whoever waits for it can change their mind.

A thread cannot be stopped from outside. So the loops that play a run call `checkpoint`, which ends a cancelled job.
"""

from collections.abc import Callable
from contextvars import ContextVar, copy_context
from functools import partial
from threading import Event, Thread
from time import monotonic
from typing import Any, ClassVar, Protocol

from playground.io.progress import note_reached

_JOB: ContextVar[Job[Any] | None] = ContextVar("job", default=None)


class Cancelled(BaseException):
    """Raised inside a job whose result is no longer wanted. It is not an `Exception`, since the run has not failed."""


def checkpoint(reached: int = 0) -> bool:
    """Report that the caller has `reached` this instant (us). Return whether a job or a terminal follows its progress.

    Raises Cancelled.
    """
    if (job := _JOB.get()) is None:
        return note_reached(reached)
    if job._cancelled.is_set():
        raise Cancelled
    job.reached = reached
    job._runner.give_way(job._rests_until - monotonic())
    return True


def measure_progress(share: Callable[[], float]) -> None:
    """Tell the caller's job, if it is part of one, how to find which share of its work is done, from 0 to 1.

    The first call counts, since a later one comes from a part of that work.
    """
    if (job := _JOB.get()) is not None and job.share is None:
        job.share = share


class Runner(Protocol):
    """How the work of a job goes on beside its caller."""

    def start(self, work: Callable[[], None]) -> None:
        """Begin, and return at once."""

    def has_ended(self, within: float | None) -> bool:
        """Whether the work has ended, after waiting up to `within` real seconds, or with None until it has."""

    def give_way(self, seconds: float) -> None:
        """The work calls this at each checkpoint. It should rest for these real seconds, if they are positive."""


class InThread:
    """Unlike an executor's thread, it does not keep the program from ending."""

    def __init__(self, cancelled: Event) -> None:
        self._cancelled = cancelled
        self._ended = Event()

    def start(self, work: Callable[[], None]) -> None:
        def run() -> None:
            work()
            self._ended.set()

        Thread(target=run, name="job", daemon=True).start()

    def has_ended(self, within: float | None) -> bool:
        return self._ended.wait(within)

    def give_way(self, seconds: float) -> None:
        if seconds > 0:
            self._cancelled.wait(seconds)


class Job[T]:
    """Starts `work` at once."""

    make_runner: ClassVar[Callable[[Event], Runner]] = InThread
    """It gets the event that cancels the job. A web page has no threads, and sets its own."""

    def __init__(self, work: Callable[[], T]) -> None:
        self._cancelled = Event()
        self._error: BaseException | None = None
        self._rests_until = 0.0
        self.reached = 0
        """The instant that the work has reached in the run that it plays (us)."""
        self.share: Callable[[], float] | None = None
        """Tells how much of the work is done, if the work knows its end."""
        self._runner = Job.make_runner(self._cancelled)
        self._runner.start(partial(copy_context().run, self._run, work))

    def _run(self, work: Callable[[], T]) -> None:
        _JOB.set(self)
        try:
            self._value = work()
            self._error = None
        except BaseException as error:
            self._error = error

    def has_ended(self, within: float = 0.0) -> bool:
        """Whether it has ended, after waiting up to `within` real seconds for that."""
        return self._runner.has_ended(within)

    def result(self) -> T:
        """Wait for the end, and return what the work returned or raise what it raised."""
        self._runner.has_ended(None)
        if self._error is not None:
            raise self._error
        return self._value

    def rest(self, seconds: float) -> None:
        """Let the work wait at its next checkpoint, until these real seconds from now have passed."""
        self._rests_until = monotonic() + seconds

    def cancel(self) -> None:
        """End the work at its next checkpoint."""
        self._cancelled.set()

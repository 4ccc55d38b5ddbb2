"""Work in several processes, which end when their parent does.

`spread` is a parallel `map`. A sweep, which must survive the death of a worker, submits to `Workers` itself: to this
process, a pool of processes, or a Dask cluster.

Only on Linux can a worker be a fork of this process. Elsewhere it starts from nothing, so the work must be a function
of a module, and its arguments must hold all that it needs.
"""

import os
import signal
import sys
import tempfile
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Executor, Future, wait
from concurrent.futures.process import BrokenProcessPool
from functools import partial
from multiprocessing import get_context, parent_process
from multiprocessing.context import BaseContext
from shutil import rmtree
from threading import Thread, active_count
from typing import Any

from playground.io.deadline import check_time, forget_deadline
from playground.io.errors import BadInput
from playground.io.process_pool import WatchedPool
from playground.io.ranges import MOST_JOBS
from playground.io.signals import interrupts_held

PULSE = 0.2
"""The most seconds of one wait."""


class Workers(Executor):
    """An executor that outlives its workers. This one has none, and does the work when it is submitted."""

    capacity = 1
    """How many batches keep all workers busy."""
    deaths: tuple[type[Exception], ...] = ()
    """What a future raises if its worker has died."""

    def __str__(self) -> str:
        return "1 process"

    def submit[Done](self, work: Callable[..., Done], /, *arguments: Any, **options: Any) -> Future[Done]:
        """As in `Executor`."""
        future = Future[Done]()
        future.set_result(work(*arguments, **options))
        return future

    def losses(self, is_last: bool = False) -> list[str]:
        """A sentence for each worker that has died. A death may be noticed late, but not after the last call."""
        return []


class Processes(Workers):
    """A pool of `jobs` processes. One death breaks a whole pool, so it is then replaced."""

    deaths = (BrokenProcessPool,)

    def __init__(self, jobs: int) -> None:
        self._jobs = jobs
        self.capacity = 2 * jobs
        self._scratch = tempfile.mkdtemp(prefix="playground-sweep-")
        self._pool = self._new_pool()
        self._losses: list[str] = []
        self._unfinished: set[Future[Any]] = set()

    def _new_pool(self) -> WatchedPool:
        return WatchedPool(self._jobs, _worker_context(), partial(begin_worker, self._scratch))

    def __str__(self) -> str:
        return f"{self._jobs} processes"

    def submit[Done](self, work: Callable[..., Done], /, *arguments: Any, **options: Any) -> Future[Done]:
        with interrupts_held():
            try:
                future = self._pool.submit(work, *arguments, **options)
            except BrokenProcessPool as death:
                self._replace_pool(death)
                future = self._pool.submit(work, *arguments, **options)
        self._unfinished.add(future)
        future.add_done_callback(self._unfinished.discard)
        return future

    def _replace_pool(self, death: BrokenProcessPool) -> None:
        self._losses.append("a sweep worker died, possibly because it ran out of memory")
        self._pool.end()
        self._pool.shutdown()
        while self._unfinished:  # A future that the broken pool has not completed would be awaited forever.
            self._unfinished.pop().set_exception(death)
        self._pool = self._new_pool()

    def losses(self, is_last: bool = False) -> list[str]:
        found = self._losses
        self._losses = []
        return found

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """End the processes, whatever they are doing."""
        self._pool.end()
        self._pool.shutdown(wait)
        rmtree(self._scratch, ignore_errors=True)


def _worker_context() -> BaseContext:
    """Choose how workers start, so that they need not import the project again where that is safe.

    On Linux, Python uses a fork server, because a fork would inherit the locks that other threads hold. macOS and
    Windows keep their own way: the system libraries of the one do not survive a fork, and the other has none.
    """
    context = get_context()
    if sys.platform == "linux" and context.get_start_method() == "forkserver":
        if active_count() == 1:
            return get_context("fork")
        loaded = [name for name in list(sys.modules) if name.startswith("playground.")]
        context.set_forkserver_preload(["__main__", *loaded])
    return context


def local_workers(jobs: int) -> Workers:
    """Workers on this machine. A single one is this process itself, where a debugger or a profiler can see it."""
    return Processes(pool_size(jobs)) if jobs > 1 else Workers()


def cores() -> int:
    """How many cores this process may use."""
    found = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count()
    return min(found or 1, MOST_JOBS)


def pool_size(jobs: int) -> int:
    """As many of `jobs` processes as a pool can have. Python refuses a larger one than 61 on Windows."""
    return min(jobs, 61) if sys.platform == "win32" else jobs


def spread[Task, Done](work: Callable[[Task], Done], tasks: Sequence[Task], jobs: int) -> Iterator[Done]:
    """Do `work` for every task in several processes, and yield the results in the order of the tasks. Closing the
    iterator ends the processes.

    Each process gets one task at a time: a run takes seconds, so a larger share would leave others idle at the end.
    """
    if jobs == 1:
        yield from map(work, tasks)
        return
    with local_workers(jobs) as workers:
        waiting = deque(workers.submit(work, task) for task in tasks)
        try:
            while waiting:
                yield result_of(waiting.popleft())
        except BrokenProcessPool:
            raise BadInput("a sweep worker was killed, possibly because it ran out of memory; try --jobs 1") from None


def result_of[Done](future: Future[Done]) -> Done:
    """Like `future.result()`, which Ctrl-C does not interrupt on Windows. Raises TimeIsUp."""
    while not future.done():
        check_time()
        wait([future], PULSE)
    return future.result()


def begin_worker(scratch: str | None = None) -> None:
    """A worker ends with its parent, however that ends. A terminal sends Ctrl-C to both, and the parent handles it.

    A worker is ended without notice, so its temporary files go to `scratch`, where the parent removes them.
    """
    forget_deadline()
    tempfile.tempdir = scratch or tempfile.tempdir
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    Thread(target=_end_with_parent, daemon=True).start()


def _end_with_parent() -> None:
    parent = parent_process()
    assert parent is not None, "Only workers have this thread."
    parent.join()
    os._exit(1)

"""Who runs the batches of a sweep: this process, a pool of processes, or a Dask cluster. Each is an `Executor`."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable
from concurrent.futures import Executor, Future, ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from multiprocessing import active_children
from shutil import rmtree
from typing import Any, TypeVar

from playground.io.processes import begin_worker, end_workers, pool_size
from playground.io.ranges import MOST_JOBS
from playground.io.signals import interrupts_held

T = TypeVar("T")


class Workers(Executor):
    """An executor that outlives its workers. This one has none, and does the work when it is submitted."""

    capacity = 1
    """How many batches keep all workers busy."""
    deaths: tuple[type[Exception], ...] = ()
    """What a future raises if its worker has died."""

    def __str__(self) -> str:
        return "1 process"

    def submit(self, work: Callable[..., T], /, *arguments: Any, **options: Any) -> Future[T]:
        """As in `Executor`."""
        future = Future[T]()
        future.set_result(work(*arguments, **options))
        return future

    def losses(self, is_last: bool = False) -> list[str]:
        """A sentence for each worker that has died. A death may be noticed late, but not after the last call."""
        return []


class Processes(Workers):
    """A pool of `jobs` processes. One death breaks a whole pool, so it is then replaced."""

    deaths = (BrokenProcessPool,)

    def __init__(self, jobs: int) -> None:
        self._jobs, self.capacity = jobs, 2 * jobs
        self._others = active_children()
        self._scratch = tempfile.mkdtemp(prefix="playground-sweep-")
        self._pool = self._new_pool()
        self._losses: list[str] = []
        self._futures: list[Future[Any]] = []

    def _new_pool(self) -> ProcessPoolExecutor:
        return ProcessPoolExecutor(self._jobs, initializer=_begin_worker_in, initargs=(self._scratch,))

    def __str__(self) -> str:
        return f"{self._jobs} processes"

    def submit(self, work: Callable[..., T], /, *arguments: Any, **options: Any) -> Future[T]:
        with interrupts_held():
            try:
                future = self._pool.submit(work, *arguments, **options)
            except BrokenProcessPool as death:
                self._replace_pool(death)
                future = self._pool.submit(work, *arguments, **options)
        self._futures = [*(each for each in self._futures if not each.done()), future]
        return future

    def _replace_pool(self, death: BrokenProcessPool) -> None:
        self._losses.append("a process of the sweep has died, perhaps because memory ran out")
        self._pool.shutdown()
        for each in self._futures:
            if not each.done():  # Before Python 3.12, a pool may lose what is submitted while it breaks.
                each.set_exception(death)
        self._pool = self._new_pool()

    def losses(self, is_last: bool = False) -> list[str]:
        found, self._losses = self._losses, []
        return found

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """End the processes, whatever they are doing."""
        end_workers(self._others)
        self._pool.shutdown(wait)
        rmtree(self._scratch, ignore_errors=True)


def _begin_worker_in(scratch: str) -> None:
    """A worker is ended without notice, so its temporary files go where the parent removes them."""
    begin_worker()
    tempfile.tempdir = scratch


def processes(jobs: int) -> Workers:
    """Workers on this machine. A single one is this process itself, where a debugger or a profiler can see it."""
    return Processes(pool_size(jobs)) if jobs > 1 else Workers()


def cores() -> int:
    """How many cores this process may use."""
    found = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count()
    return min(found or 1, MOST_JOBS)

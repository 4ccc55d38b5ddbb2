"""Work in several processes, which end when their parent does."""

from __future__ import annotations

import os
import signal
import sys
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from multiprocessing import active_children, parent_process
from multiprocessing.process import BaseProcess
from threading import Thread
from typing import TypeVar

from playground.io.errors import BadInput
from playground.io.signals import interrupts_held

Task = TypeVar("Task")
Done = TypeVar("Done")


def pool_size(jobs: int) -> int:
    """As many of `jobs` processes as a pool can have. Python refuses a larger one than 61 on Windows."""
    return min(jobs, 61) if sys.platform == "win32" else jobs


def spread(work: Callable[[Task], Done], tasks: Sequence[Task], jobs: int) -> Iterator[Done]:
    """Do `work` for every task in several processes, and yield the results in the order of the tasks. Closing the
    iterator ends the processes.

    Each process gets one task at a time: a run takes seconds, so a larger share would leave others idle at the end.
    """
    if jobs == 1:
        yield from map(work, tasks)
        return
    others = active_children()
    with ProcessPoolExecutor(pool_size(jobs), initializer=begin_worker) as pool:
        try:
            with interrupts_held():
                results = pool.map(work, tasks)
            yield from results
        except BrokenProcessPool:
            raise BadInput("a process of the sweep was killed, perhaps because memory ran out; try --jobs 1") from None
        except BaseException:
            end_workers(others)
            raise


def end_workers(others: Sequence[BaseProcess]) -> None:
    """End all child processes except the `others`."""
    for worker in active_children():
        if worker not in others:
            worker.terminate()


def begin_worker() -> None:
    """A worker ends with its parent, however that ends. A terminal sends Ctrl-C to both, and the parent handles it."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    Thread(target=_end_with_parent, daemon=True).start()


def _end_with_parent() -> None:
    parent = parent_process()
    assert parent is not None, "Only workers have this thread."
    parent.join()
    os._exit(1)

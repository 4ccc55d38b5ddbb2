"""A process pool that does not hang, at whichever moment its workers end.

All workers of a `ProcessPoolExecutor` send their results through one pipe. Once the pool's thread has started to read a
result, it waits for the rest or for the end of the file, and no longer notices that a worker has died. The end of the
file comes only when every worker and this process have closed the pipe.

The pool has no public access to its pipes, so this module uses private members.
"""

from collections.abc import Callable
from concurrent.futures import Future, ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from multiprocessing.connection import wait
from multiprocessing.context import BaseContext
from multiprocessing.process import BaseProcess
from threading import Event, Lock, Thread
from typing import Any

WATCH_INTERVAL = 0.2
"""The seconds between two checks for a dead worker."""


class WatchedPool(ProcessPoolExecutor):
    """A pool whose futures raise BrokenProcessPool if a worker dies, even partway through sending its result."""

    def __init__(self, jobs: int, context: BaseContext, initializer: Callable[[], None]) -> None:
        super().__init__(jobs, context, initializer)
        self._watcher: Thread | None = None
        self._stop_watching = Event()
        self._has_ended = False
        self._changing_workers = Lock()
        """Keeps `submit` from starting a worker while `end` terminates the others."""

    def submit[Done](self, work: Callable[..., Done], /, *arguments: Any, **options: Any) -> Future[Done]:
        """Schedule the work. Raises BrokenProcessPool if a worker has died."""
        with self._changing_workers:
            if self._has_ended:
                raise BrokenProcessPool("the workers of the pool have ended")
            future = super().submit(work, *arguments, **options)
        if self._watcher is None:  # The first call may fork the workers, which is safe only before a thread starts.
            self._watcher = Thread(target=self._watch, name="pool watcher", daemon=True)
            self._watcher.start()
        return future

    def _watch(self) -> None:
        while not self._stop_watching.wait(WATCH_INTERVAL):
            with self._changing_workers:
                sentinels = [worker.sentinel for worker in self._workers()]
            if wait(sentinels, timeout=0):
                self.end()
                return

    def _workers(self) -> list[BaseProcess]:
        workers = self._processes or {}  # It is None after a shutdown.
        return list(workers.values())

    def end(self) -> None:
        """Terminate the workers, whatever they are doing. The pending futures then raise BrokenProcessPool."""
        with self._changing_workers:
            self._has_ended = True
            for worker in self._workers():
                worker.terminate()
            close_result_pipe(self)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Shut down as any pool does. Call `end` first if work may still be in progress."""
        self._stop_watching.set()
        if self._watcher is not None:
            self._watcher.join()
        super().shutdown(wait, cancel_futures=cancel_futures)


def close_result_pipe(pool: ProcessPoolExecutor) -> None:
    """Close this process's writing end of the pipe for results. This is only a part of `WatchedPool.end`."""
    results = getattr(pool, "_result_queue", None)  # It is None after a shutdown.
    if writer := getattr(results, "_writer", None):
        writer.close()

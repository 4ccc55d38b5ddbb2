"""The workers of a Dask cluster. This module needs the extra `dask`, and takes a second to import."""

import logging
import os
import signal
import ssl
import time
import uuid
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import ExitStack, contextmanager, suppress
from functools import lru_cache
from importlib import metadata
from typing import Any

import dask
from distributed import Client, KilledWorker, LocalCluster, Security
from distributed.versions import VersionMismatchWarning

from algorithms.machine import counted
from playground.config import hosting
from playground.experiments.sweeps.batch import forget_scenarios, version
from playground.io import DEBUG, BadInput, Workers, brief

LOCAL = "local"
WORKER_TIMEOUT = 60.0
"""Seconds for which a cluster may be without workers."""
CONNECTING = 10.0
"""Seconds in which a scheduler must answer."""
ROLL_CALL = 1.0
"""Seconds between two looks at who the workers are."""
QUIET = {
    "distributed.worker.profile.enabled": False,
    "distributed.admin.tick.interval": "1s",
    "distributed.admin.system-monitor.interval": "10s",
}
"""For a local cluster: nobody looks at these measurements, and they take processor time from the runs."""
NO_PAGES = {"distributed.scheduler.http.routes": (), "distributed.worker.http.routes": ()}
"""For a local cluster: Dask's HTTP ports cannot be closed, and would show its tasks and logs to every local user."""


def versions() -> dict[str, str]:
    """What must be the same on every machine. Python's version may differ."""
    return {"the playground": version(), "Dask": metadata.version("distributed")}


def refuse_unfit(threads: dict[str, int], installed: dict[str, dict[str, str]]) -> None:
    """Raise BadInput if a worker has other `versions` or several threads. Both arguments are by worker."""
    for worker, theirs in installed.items():
        for name, ours in versions().items():
            if theirs.get(name) != ours:
                sentence = f"the worker {worker} has {name} {theirs.get(name)}, and this machine has {ours}"
                raise BadInput(f"{sentence}; install the same everywhere")
    for worker, count in threads.items():
        if count > 1:
            sentence = f"the worker {worker} has {count} threads, and a run needs a process to itself"
            raise BadInput(f'{sentence}; start it with "--nthreads 1 --nworkers {count}"')


def afresh[T](sweep: str, work: Callable[..., T], /, *arguments: Any, **options: Any) -> T:
    """Do the work on a worker. It outlives sweeps, and people edit their nodes between two of them."""
    _turn_to(sweep)
    return work(*arguments, **options)


@lru_cache(maxsize=1)
def _turn_to(sweep: str) -> None:
    """Runs whenever the sweep is another than that of the last batch."""
    forget_scenarios()
    hosting().dismiss()


class LocalSecurity(Security):  # type: ignore[misc]
    """Dask's TLS, in which one closed connection does not break the others.

    Dask closes a connection without a `close_notify`. By default, OpenSSL responds with an alert, whose write can fail
    with EPIPE. Python leaves that error in the thread's queue, and raises it for the next read of any connection, such
    as a worker's. A truncated message is still detected, because each starts with its length.
    """

    def get_connection_args(self, role: str) -> dict[str, Any]:
        return _without_alert_at_eof(super().get_connection_args(role))

    def get_listen_args(self, role: str) -> dict[str, Any]:
        return _without_alert_at_eof(super().get_listen_args(role))


def _without_alert_at_eof(arguments: dict[str, Any]) -> dict[str, Any]:
    arguments["ssl_context"].options |= ssl.OP_IGNORE_UNEXPECTED_EOF
    return arguments


class DaskWorkers(Workers):
    """The workers of the scheduler at `address`, or for `local`, `jobs` new ones on loopback. Raises BadInput."""

    deaths = (KilledWorker,)
    """Dask itself moves a batch from a dead worker to another one, and raises this after the third."""

    def __init__(self, address: str, jobs: int) -> None:
        self._address = address
        self._sweep = uuid.uuid4().hex
        with ExitStack() as stack:
            stack.enter_context(_silence())
            with self._asking("cannot be reached"):
                cluster = self._cluster(stack, jobs)
                timeout = WORKER_TIMEOUT if address == LOCAL else CONNECTING
                self._client = stack.enter_context(Client(cluster, timeout=timeout, set_as_default=False))
            with self._asking("has no workers"):
                self._client.wait_for_workers(1, WORKER_TIMEOUT)
            with self._asking("needs this playground installed on its scheduler and on all workers"):
                self._client.run_on_scheduler(versions)
                self._threads = self._client.nthreads()
                installed = self._client.run(versions)
            refuse_unfit(self._threads, installed)
            # Not pure, or Dask would hash every batch, and take a repeated one from its memory.
            self._executor = self._client.get_executor(pure=False)
            self._stack = stack.pop_all()
        self.capacity = 2 * len(self._threads)
        self._most_workers = len(self._threads)
        """The most workers at one time. The last count would omit one that is just restarting."""
        self._called_at = self._staffed_at = time.monotonic()

    def __str__(self) -> str:
        return counted(self._most_workers, "Dask worker")

    def _cluster(self, stack: ExitStack, jobs: int) -> Any:
        if self._address != LOCAL:
            return self._address
        stack.enter_context(dask.config.set(QUIET | NO_PAGES))
        return stack.enter_context(
            LocalCluster(
                n_workers=jobs,
                threads_per_worker=1,
                host="127.0.0.1",
                # Mutual TLS with a temporary key. Without it, any local user could submit code that runs as this one.
                security=LocalSecurity.temporary(),
                dashboard_address=None,
                scheduler_kwargs={"dashboard_address": "127.0.0.1:0"},  # It serves HTTP even without a dashboard.
                silence_logs=logging.CRITICAL,
                preload=__name__,
            )
        )

    @contextmanager
    def _asking(self, trouble: str) -> Iterator[None]:
        """Dask raises whatever its network, its parser of addresses or the other machine has raised."""
        try:
            yield
        except Exception as error:
            reason = brief(str(error).partition("\n")[0] or type(error).__name__, 200)
            raise BadInput(f'the Dask cluster "{brief(self._address)}" {trouble} ({reason})') from None

    def submit[T](self, work: Callable[..., T], /, *arguments: Any, **options: Any) -> Future[T]:
        with self._asking("is gone"):
            future: Future[T] = self._executor.submit(afresh, self._sweep, work, *arguments, **options)
        return future

    def losses(self, is_last: bool = False) -> list[str]:
        """Also takes on the workers that have joined."""
        if (now := time.monotonic()) < self._called_at + ROLL_CALL and not is_last:
            return []
        with self._asking("is gone"):
            before = self._threads
            self._threads = self._client.nthreads()
            self._called_at = now
        refuse_unfit(self._threads, {})
        self._most_workers = max(self._most_workers, len(self._threads))
        if self._threads:
            self.capacity = 2 * len(self._threads)
            self._staffed_at = now
        elif now > self._staffed_at + WORKER_TIMEOUT:
            raise BadInput(f'the Dask cluster "{brief(self._address)}" has had no workers for {WORKER_TIMEOUT:g} s')
        return [f"the worker {worker} has died or left" for worker in before if worker not in self._threads]

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Leave the cluster, which drops the batches that have not begun. A local one ends."""
        with suppress(Exception):  # Dask complains if a worker is busy or just restarting; the reports matter more.
            self._stack.close()


def dask_setup(worker: object) -> None:
    """Dask calls this in each local worker. A terminal sends Ctrl-C to all processes, and the parent handles it."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)


@contextmanager
def _silence() -> Iterator[None]:
    """Dask logs with tracebacks what a sweep reports in a sentence."""
    logging.disable(logging.NOTSET if os.environ.get(DEBUG) else logging.CRITICAL)
    try:
        with warnings.catch_warnings(action="ignore", category=VersionMismatchWarning):
            yield
    finally:
        logging.disable(logging.NOTSET)

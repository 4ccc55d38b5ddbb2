"""The way in which releases up to 1.3.0 ended the workers of a pool. Its successor is `WatchedPool.end`."""

from __future__ import annotations

from collections.abc import Sequence
from multiprocessing import active_children
from multiprocessing.process import BaseProcess


def end_workers(others: Sequence[BaseProcess]) -> None:
    """End all child processes except the `others`."""
    for worker in active_children():
        if worker not in others:
            worker.terminate()

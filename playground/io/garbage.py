"""Python's garbage collector, which is worth pausing for work that makes many objects and no cycles."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache


@contextmanager
def without_collector() -> Iterator[None]:
    """Pause it inside the block. It would visit everything that the process holds again and again, and find nothing."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


@contextmanager
def with_lazy_collector() -> Iterator[None]:
    """Run it inside the block, but a thirtieth as often, for work whose many objects are gone a moment later."""
    with _collecting(20_000, 3, 3):
        yield


@contextmanager
def with_short_collections() -> Iterator[None]:
    """Run it inside the block on few objects at a time, so that no key waits for it. A full collection stays rare."""
    with _collecting(3_000, 0, 60):
        yield


@contextmanager
def _collecting(*thresholds: int) -> Iterator[None]:
    usual = gc.get_threshold()
    was_enabled = gc.isenabled()
    gc.set_threshold(*thresholds)
    gc.enable()
    try:
        yield
    finally:
        gc.set_threshold(*usual)
        if not was_enabled:
            gc.disable()


@cache
def freeze_loaded_code() -> None:
    """Hide all that exists from it for good. Call this between the imports of a command and its first cluster.

    Modules and classes are never garbage, but each full collection would visit them, for a tenth of a second. Only the
    first call counts, because at a later one there may be clusters, which must still be freed.
    """
    gc.freeze()

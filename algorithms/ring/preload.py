"""The keys that a ring holds before its first boot (the settings `preloaded_keys` and `preloaded_names`).

They are as if a loader had written each key once, to all of its owners, and every client had read them since.
"""

from __future__ import annotations

from functools import lru_cache

from algorithms.ring.versions import Dot, VectorClock, Version, Versions, delta

LOADER = "loader"
"""The writer of the preloaded values. It is not a node."""
DOT = Dot(LOADER, 1)
VALUE_SIZE = 8
"""Bytes of each value."""


@lru_cache(maxsize=4)
def preloaded(count: int, names: tuple[str, ...] = ()) -> dict[str, Versions]:
    """Return the keys k1, k2, ..., which a workload uses, and then the named ones, each with its first value."""
    keys = (*(f"k{number}" for number in range(1, count + 1)), *names)
    values = ((key, f"v{number}".ljust(VALUE_SIZE, ".")) for number, key in enumerate(keys, 1))
    return {key: delta(VectorClock(), Version(DOT, value, 0)) for key, value in values}

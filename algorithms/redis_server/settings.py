"""What a Redis server may lose. The defaults lose nothing that was acknowledged."""

from __future__ import annotations

from typing import Literal

from algorithms.machine import Microseconds, Record
from algorithms.units import SECOND


class RedisSettings(Record, frozen=True):
    """The first server begins as the primary, and the others are its replicas."""

    appendfsync: Literal["always", "everysec", "no"] = "always"
    """When the append-only file is synced: before each reply, once a second, or when the kernel does it (30 s)."""
    failover: bool = False
    """Whether a replica replaces an unresponsive primary. Writes that it has not received are then lost."""
    down_after: Microseconds = 1 * SECOND
    """How long the primary must be unresponsive before a replica considers it failed."""
    min_replicas_to_write: int = 0
    """The primary rejects writes while fewer than this many replicas have responded within `down_after`."""

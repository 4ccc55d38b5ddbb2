"""The settings of a server that is the primary or a backup. Times are microseconds."""

from __future__ import annotations

from typing import Literal

from algorithms.machine import Microseconds, Record


class PrimaryBackupSettings(Record, frozen=True):
    """The defaults are the best that can be done without a quorum."""

    replication: Literal["synchronous", "asynchronous"] = "synchronous"
    """Whether a request is acknowledged after the backups have the primary's state or before. An asynchronous primary
    responds immediately, and its next heartbeat brings the backups up to date."""
    heartbeat_interval: Microseconds = 50_000
    """How often the primary sends its state to the backups, even when nothing has changed."""
    takeover_timeout: Microseconds = 150_000
    """How long the first server waits for a heartbeat before it takes over. The second waits twice as long, the third
    three times, so that they do not all take over at once. A synchronous primary stops waiting for a backup that has
    been unresponsive for this long."""

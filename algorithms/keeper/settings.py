"""The settings of a keeper server, with ZooKeeper's names where it has one. Times are microseconds.

Timeouts are a tenth of ZooKeeper's usual ones, so that a person need not wait for them.
"""

from __future__ import annotations

from algorithms.machine import Microseconds, Record


class KeeperSettings(Record, frozen=True):
    """The defaults elect a new leader within about a third of a second."""

    tick_time: Microseconds = 200_000
    """The unit of `init_limit` and `sync_limit` (tickTime)."""
    init_limit: int = 5
    """Ticks that a follower may take to connect, and then for each part of the history (initLimit)."""
    sync_limit: int = 2
    """Ticks that a follower may be unresponsive, or a leader may be out of contact with a quorum (syncLimit)."""
    notification_timeout_shortest: Microseconds = 20_000
    """How soon a server resends its vote during an election. The interval doubles each time."""
    notification_timeout_longest: Microseconds = 200_000
    """The maximum interval before a server resends its vote."""
    finalize_wait: Microseconds = 20_000
    """How long a server waits for a better vote once a quorum agrees (finalizeWait)."""
    min_session_timeout: Microseconds = 400_000
    """The minimum session timeout that a client gets, even if it requests less."""
    max_session_timeout: Microseconds = 4_000_000
    """The maximum session timeout that a client gets, even if it requests more."""
    snap_count: int = 1_000
    """Transactions in the log that trigger a snapshot (snapCount)."""
    keep_transactions: int = 200
    """Transactions kept after a snapshot, so that a follower that is slightly behind gets DIFF and not SNAP."""
    max_in_flight: int = 1_000
    """The maximum number of requests that a server processes concurrently, across all clients
    (globalOutstandingLimit)."""
    max_data: int = 1_048_576
    """The maximum size of a znode's data, in bytes (jute.maxbuffer)."""
    read_only_mode: bool = False
    """A server without a quorum serves reads to clients that allow it (readonlymode.enabled)."""
    observers: tuple[str, ...] = ()
    """Nodes that follow the leader and never vote."""
    container_interval: Microseconds = 500_000
    """How often the leader looks for empty containers and expired TTL nodes."""
    fencing: bool = True
    """Resources outside of the keeper reject a write whose token is older than one they have seen."""
    sync_is_quorum: bool = False
    """`sync` passes through the log. If off, as in ZooKeeper, a leader may respond to `sync` before it learns that it
    was deposed."""
    initial_zxid: int = 0
    """The counter that the first epoch starts with. Near 4294967294, a leader soon runs out of zxids and resigns
    (zookeeper.testingonly.initialZxid)."""
    truncate_on_sync: bool = True
    """A returning server drops the transactions that the leader has never seen (TRUNC). If off, servers deliver
    different transactions."""
    system_znodes: bool = False
    """The tree starts with `/zookeeper` and its children `config` and `quota`, as ZooKeeper's does."""
    kill_resets_connections: bool = True
    """The operating system resets the connections of a killed server, so its peers and clients do not wait for a
    timeout. If off, a kill looks to them like a power loss."""


def granted_timeout(settings: KeeperSettings, requested: int) -> int:
    """The session timeout nearest to the requested one that the settings permit."""
    return max(settings.min_session_timeout, min(settings.max_session_timeout, requested))

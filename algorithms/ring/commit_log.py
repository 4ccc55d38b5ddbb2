"""When a replica syncs its writes: Cassandra's `commitlog_sync` (`AbstractCommitLogService`).

With `batch`, a write is synced before it is acknowledged. With `periodic`, it is acknowledged as soon as the operating
system has it, and a timer syncs the log. The log is a memory-mapped file, so the unsynced writes survive the end of the
process, but not a power loss. Hints are not synced either. Streamed keys always are, because they arrive as SSTables.

A node has one file, so any sync makes all its earlier writes durable.
"""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.ring.messages import CommitLogSyncDue, CommitLogSynced
from algorithms.ring.state import State

TIMER = "commitlog"
LAG_BLOCK = 1.5
"""The number of periods after the last sync from which writes block (periodic_commitlog_sync_lag_block)."""


class SyncMarker(Record, frozen=True):
    """What a node writes in order to sync its earlier writes."""


def start(state: State, is_first_boot: bool) -> None:
    """Set the first timer. The nodes of a real cluster started at different times, so their syncs are not in step."""
    if state.settings.syncs_periodically:
        period = state.settings.commitlog_sync_period
        state.set_timer(TIMER, 0 if is_first_boot else period, period)


def on_timer(state: State) -> None:
    """Queue a sync behind the writes that are still waiting for the disk."""
    state.set_timer(TIMER, state.settings.commitlog_sync_period)
    state.send(state.name, CommitLogSyncDue())


def sync_due(state: State, source: str, message: CommitLogSyncDue) -> None:
    """Start the periodic sync, unless nothing has been written since the last one."""
    if not state.commit_log.has_unsynced:
        state.commit_log.synced_at = state.now
        return
    sync(state)
    state.commit_log.is_syncing = True
    state.send(state.name, CommitLogSynced(state.now))


def synced(state: State, source: str, message: CommitLogSynced) -> None:
    state.commit_log.synced_at = message.started_at
    state.commit_log.is_syncing = False


def sync(state: State) -> None:
    """Sync the unsynced writes, if there are any. Later messages wait until they are durable."""
    if state.commit_log.has_unsynced:
        state.save("commitlog", SyncMarker())


def blocks_reads(state: State) -> bool:
    """Return whether a response to a read must wait for the disk. It never waits for the periodic sync."""
    return not state.commit_log.is_syncing


def blocks_writes(state: State) -> bool:
    """Return whether an acknowledgement must wait for the disk. It waits for the periodic sync only if that lags."""
    lag = state.now - state.commit_log.synced_at
    return not state.commit_log.is_syncing or lag > LAG_BLOCK * state.settings.commitlog_sync_period

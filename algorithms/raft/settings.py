"""The settings of a Raft server. Times are microseconds. Every safety rule that can be switched off is on."""

from __future__ import annotations

from typing import Literal

from algorithms.machine import Microseconds, Record


class RaftSettings(Record, frozen=True):
    """The defaults are the paper's election timeouts (150 to 300 ms), with a heartbeat well below them."""

    election_timeout_shortest: Microseconds = 150_000
    """The minimum time that a follower waits for its leader before it starts an election (paper 5.2)."""
    election_timeout_longest: Microseconds = 300_000
    """The maximum election timeout. Each timeout is chosen at random between the minimum and the maximum."""
    heartbeat_interval: Microseconds = 50_000
    """How often a leader sends heartbeats."""
    pre_vote: bool = True
    """Request votes without incrementing the term first, so that a returning server does not depose the leader
    (dissertation 9.6)."""
    check_quorum: bool = True
    """A leader steps down if a majority has not responded within an election timeout (dissertation 6.2)."""
    leader_stickiness: bool = True
    """Ignore vote requests for the minimum election timeout after a message from a leader (dissertation 4.2.3)."""
    commit_only_current_term: bool = True
    """A leader counts replicas only to commit entries of its own term (paper 5.4.2). If off, Figure 8 loses data."""
    no_op_on_election: bool = True
    """A new leader appends a no-op, which commits the entries of earlier terms and lets reads start (dissertation
    6.4)."""
    fast_backup: bool = True
    """A rejected AppendEntries names the conflicting term, so that next_index skips all of it (paper 5.3). If off,
    next_index goes back one entry at a time."""
    reads: Literal["read_index", "lease", "log", "local"] = "read_index"
    """How a Get is served: after a round of heartbeats (`read_index`), by the leader's lease, as a command in the log,
    or from the server's own store (`local`), which may be stale (dissertation 6.4)."""
    lease_drift_bound: Microseconds = 20_000
    """How far clocks may drift apart during one lease; lease reads rely on it (dissertation 6.4.1)."""
    lease_clock: Literal["monotonic", "wall"] = "monotonic"
    """The clock that measures a lease. A wall clock that is set back revives an expired lease. For lessons."""
    heartbeat_channel: bool = False
    """Send heartbeats over a separate channel, so that an entry that saturates a link for longer than an election
    timeout does not unseat the leader."""
    sync_delays_heartbeats: bool = False
    """A leader sends nothing while its disk syncs earlier entries, as in etcd. A sync that takes longer than an
    election timeout then causes it to lose leadership."""
    max_batch: int = 64
    """The maximum number of entries in one AppendEntries."""
    max_in_flight: int = 8
    """The maximum number of non-empty AppendEntries in flight to each follower."""
    max_batch_bytes: int = 65_536
    """The maximum bytes of entries in one AppendEntries; a single entry may be larger."""
    max_in_flight_bytes: int = 1_048_576
    """The maximum bytes in flight to each follower. A leader sends less over a slow link, so that heartbeats are not
    delayed."""
    snapshot_after: int = 1_000
    """Applied entries in the log that trigger a snapshot; 0 disables snapshots."""
    keep_entries: int = 100
    """Entries that stay in the log after a snapshot, for followers that are only slightly behind."""
    max_kept_entries: int = 10_000
    """The maximum number of entries that a leader keeps for a follower that is catching up, including during a snapshot
    transfer."""
    snapshot_chunk: int = 4_096
    """Bytes of a snapshot in one InstallSnapshot; fewer over a slow link."""
    max_sessions: int = 1_000
    """Client sessions that the state machine keeps; the least recently used one expires first (dissertation 6.3)."""
    learner_rounds: int = 10
    """Replication rounds in which a new server must catch up, or the membership change is aborted (dissertation
    4.2.1)."""
    single_server_changes: bool = False
    """Add or remove one voter without a joint phase: any two majorities overlap then (dissertation 4.1)."""
    commit_before_change: bool = True
    """A leader changes the voters only after it has committed an entry of its own term. If off, two single-server
    changes of different leaders can lose committed entries (Ongaro on raft-dev, July 2015)."""
    forward_requests: bool = False
    """As in etcd, a follower forwards requests to its leader, and a server with no known leader holds them."""
    election_ticks: bool = False
    """Count timeouts in heartbeats, as etcd does. Election timeouts are then one heartbeat shorter, and `check_quorum`
    uses the minimum timeout instead of the maximum."""
    initial_tick_advance: bool = False
    """A server that has just started and reaches two others skips most of the minimum election timeout (etcd's
    --initial-election-tick-advance)."""
    kill_resets_connections: bool = False
    """Clients detect immediately that a server's process has exited, unless its node has lost power."""

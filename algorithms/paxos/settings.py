"""The settings of a Multi-Paxos server. Times are microseconds. The defaults are safe."""

from __future__ import annotations

from typing import Literal

from algorithms.machine import Microseconds, Record


class PaxosSettings(Record, frozen=True):
    """Times are Raft's (150 to 300 ms, with a heartbeat well below them), so that the two can be compared."""

    election_timeout_shortest: Microseconds = 150_000
    """The minimum time that a server waits for its leader before it tries to lead."""
    election_timeout_longest: Microseconds = 300_000
    """The maximum election timeout. Each timeout is chosen at random between the minimum and the maximum."""
    heartbeat_interval: Microseconds = 50_000
    """How often a leader sends heartbeats."""
    pre_prepare: bool = True
    """Check whether the other servers have also lost the leader before starting a new ballot, so that a returning
    server does not depose the leader. The idea is Raft's PreVote (Ongaro's dissertation 9.6)."""
    check_quorum: bool = True
    """A leader steps down if a phase 2 quorum has not responded within an election timeout (dissertation 6.2)."""
    leader_stickiness: bool = True
    """Ignore Prepare for the minimum election timeout after a message from a leader. Lease reads rely on it (Paxos Made
    Live 5.2)."""
    phase_1_quorum: int = 0
    """Promises required to become leader; 0 means a majority."""
    phase_2_quorum: int = 0
    """Acceptances required to choose a value; 0 means a majority. Any two sizes whose sum exceeds the number of
    acceptors are safe (Howard, Malkhi, Spiegelman 2016)."""
    allow_broken_quorums: bool = False
    """Accept quorum sizes whose sum is too small. Two values can then be chosen in one slot. For lessons."""
    alpha: int = 32
    """A configuration chosen in slot i takes effect in slot i + alpha, so at most alpha slots may be undecided (Paxos
    Made Simple 3). It must be the same on all servers."""
    reads: Literal["quorum", "lease", "log", "local"] = "quorum"
    """How a Get is served: after a round of heartbeats (`quorum`), by the leader's lease, as a command in the log, or
    from the server's own store (`local`), which may be stale."""
    lease_drift_bound: Microseconds = 20_000
    """How far clocks may drift apart during one lease; lease reads rely on it (Paxos Made Live 5.2)."""
    lease_clock: Literal["monotonic", "wall"] = "monotonic"
    """The clock that measures a lease. A wall clock that is set back revives an expired lease. For lessons."""
    heartbeat_channel: bool = False
    """Send heartbeats over a separate channel, so that an entry that saturates a link for longer than an election
    timeout does not unseat the leader."""
    max_batch: int = 64
    """The maximum number of slots in one message."""
    max_batch_bytes: int = 65_536
    """The maximum bytes of values in one message; a single value may be larger."""
    max_in_flight_bytes: int = 1_048_576
    """The maximum bytes in flight to each server. A leader sends less over a slow link, so that heartbeats are not
    delayed."""
    snapshot_after: int = 1_000
    """Slots applied since the last snapshot that trigger the next one; 0 disables snapshots."""
    keep_slots: int = 100
    """Slots that stay in the log after a snapshot, for servers that are only slightly behind."""
    max_kept_slots: int = 10_000
    """The maximum number of slots kept for a server that is catching up."""
    snapshot_chunk: int = 4_096
    """Bytes of a snapshot in one message."""
    max_sessions: int = 1_000
    """Client sessions that the state machine keeps; the least recently used one expires first (dissertation 6.3)."""

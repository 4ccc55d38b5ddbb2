"""Raft's messages, the entries of its log, and what servers keep on disk.

Names are those of the paper (Ongaro and Ousterhout 2014, Figures 2 and 13) and of Ongaro's dissertation (2014), which
adds PreVote, TimeoutNow and heartbeat rounds. Indexes begin at 1; index 0 with term 0 is the place before the first
entry.
"""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.replicated.messages import (
    Carried,
    ChangeConfiguration,
    ClientCommand,
    ClientRequest,
    ClientResponse,
    KeepAlive,
    NoOp,
    Publish,
    TransferLeadership,
)
from algorithms.replicated.state_machine import Contents

# ---------------------------------------------------------------- entries of the log


class Configuration(Record, frozen=True):
    """The servers that vote (dissertation 4.3). While the configuration is joint (C_old,new), `old_voters` is not
    empty.

    Learners receive the log and do not vote. All tuples are sorted.
    """

    voters: tuple[str, ...]
    old_voters: tuple[str, ...] = ()
    learners: tuple[str, ...] = ()
    joining: tuple[str, ...] = ()
    """The learners that are to become voters; the others stay learners."""


class AdmitLearner(Record, frozen=True):
    """Asked by the machine that carries this one: let `name` receive the log for good, without a vote."""

    name: str


class Entry(Record, frozen=True):
    """One entry of the log. Its index is its number in the journal."""

    term: int
    payload: ClientCommand | Configuration | NoOp | Carried | Publish


# ---------------------------------------------------------------- what is on disk


class HardState(Record, frozen=True):
    """Figure 2's persistent state apart from the log. Term and vote change together, so they are one record."""

    current_term: int = 0
    voted_for: str | None = None


class Snapshot(Record, frozen=True):
    """The state machine as of `last_included_index`, with the metadata of Figure 12."""

    last_included_index: int
    last_included_term: int
    configuration: Configuration
    contents: Contents


# ---------------------------------------------------------------- server to server


class RequestVote(Record, frozen=True):
    """Figure 2. With `pre_vote`, it only asks how the receiver would vote in `term` (dissertation 9.6).

    With `leadership_transfer`, servers that hear a leader answer too (dissertation 3.10, 4.2.3).
    """

    term: int
    candidate_id: str
    last_log_index: int
    last_log_term: int
    pre_vote: bool = False
    leadership_transfer: bool = False


class RequestVoteResponse(Record, frozen=True):
    """Figure 2. `term` is the voter's own; for a granted pre-vote it is the term that was asked about."""

    term: int
    vote_granted: bool
    pre_vote: bool = False


class AppendEntries(Record, frozen=True):
    """Figure 2. `round` is the leader's latest heartbeat round. A reply repeats it, which proves leadership for reads
    (dissertation 6.4)."""

    term: int
    leader_id: str
    prev_log_index: int
    prev_log_term: int
    entries: tuple[Entry, ...]
    leader_commit: int
    round: int


class AppendEntriesResponse(Record, frozen=True):
    """Figure 2, with the conflicting term that lets the leader go back quickly (section 5.3, end).

    On success, `match_index` is the last index known to agree with the leader's log. On refusal, it is the
    `prev_log_index` that was refused. The leader then continues after its own last entry of `conflict_term`, or, if it
    has none, at `conflict_index`. With `conflict_term` 0 the follower's log is too short. `round` is the request's.
    The refusal of an old term has 0 in every number but `term`.
    """

    term: int
    success: bool
    match_index: int
    round: int
    conflict_term: int = 0
    conflict_index: int = 0


class InstallSnapshot(Record, frozen=True):
    """Figure 13: one chunk of the leader's snapshot. `data` is its bytes from `offset` on, as latin-1 text."""

    term: int
    leader_id: str
    last_included_index: int
    last_included_term: int
    offset: int
    data: str
    done: bool
    round: int


class InstallSnapshotResponse(Record, frozen=True):
    """Figure 13. `next_offset` is where the next chunk should begin; 0 asks for the whole snapshot again."""

    term: int
    last_included_index: int
    next_offset: int
    installed: bool
    round: int


class TimeoutNow(Record, frozen=True):
    """A leadership transfer: the receiver campaigns at once, without PreVote (dissertation 3.10)."""

    term: int


class LogSaved(Record, frozen=True):
    """From a leader to itself: its own disk has the log up to `match_index`. It is sent after the write."""

    term: int
    match_index: int


Message = (
    RequestVote
    | RequestVoteResponse
    | AppendEntries
    | AppendEntriesResponse
    | InstallSnapshot
    | InstallSnapshotResponse
    | TimeoutNow
    | LogSaved
    | KeepAlive
    | ClientRequest
    | ChangeConfiguration
    | TransferLeadership
    | ClientResponse
)

"""The messages of Multi-Paxos, and what its servers keep on disk.

The log has slots, numbered from 1, and each slot is an instance of single-decree Paxos (Paxos Made Simple, section 3).
A ballot, and the promise of it, holds for all slots at once. Every message may arrive late, twice or never.
"""

from __future__ import annotations

from algorithms.ballots import NO_BALLOT, Ballot
from algorithms.machine import Microseconds, Record
from algorithms.replicated.messages import (
    Carried,
    ChangeConfiguration,
    ClientCommand,
    ClientRequest,
    ClientResponse,
    KeepAlive,
    NoOp,
    TransferLeadership,
)
from algorithms.replicated.state_machine import Contents
from algorithms.replicated.window import LEAST

# ---------------------------------------------------------------- what slots hold


class Configuration(Record, frozen=True):
    """The acceptors, sorted. Chosen in slot i, they count from slot i + alpha on (Paxos Made Simple, section 3)."""

    acceptors: tuple[str, ...]


Value = ClientCommand | Configuration | NoOp | Carried


class Proposal(Record, frozen=True):
    """A value proposed for a slot in a ballot. No slot ever has two values in one ballot."""

    slot: int
    ballot: Ballot
    value: Value


# ---------------------------------------------------------------- what is on disk


class AcceptorState(Record, frozen=True):
    """The cell `acceptor`. The accepted proposals are in the journal `log`, in the order in which they were
    accepted."""

    promised: Ballot = NO_BALLOT
    """The ballot below which nothing is accepted any more, in any slot."""
    commit_index: int = 0
    """The slots up to here were known to be chosen when this was written. The log has their values."""


class ConfigurationFrom(Record, frozen=True):
    """A configuration, and the first slot for which it counts."""

    slot: int
    configuration: Configuration


class Snapshot(Record, frozen=True):
    """The state machine as of `last_included_slot`. `configurations` count for the slots after it."""

    last_included_slot: int
    configurations: tuple[ConfigurationFrom, ...]
    contents: Contents


# ---------------------------------------------------------------- phase 1


class PrePrepare(Record, frozen=True):
    """Asks whether the receiver misses a leader too. The answer promises nothing. `attempt` numbers the sender's
    questions."""

    attempt: int


class PrePromise(Record, frozen=True):
    """The answer to PrePrepare. Ballots below `promised` are too low; `commit_index` is the sender's own."""

    attempt: int
    granted: bool
    promised: Ballot
    commit_index: int


class Prepare(Record, frozen=True):
    """1a: promise to accept nothing below `ballot`, and report what you have accepted from `first_slot` on.

    `handover` is the ballot of a leader that hands over. Its followers answer, although they hear a leader. With a
    `first_slot` of 0, the message asks for nothing: it tells an acceptor that has answered that phase 1 is going on.
    """

    ballot: Ballot
    first_slot: int
    handover: Ballot = NO_BALLOT


class Promise(Record, frozen=True):
    """1b: the sender will accept nothing below `ballot`, in any slot.

    `accepted` covers the slots from `first_slot` up to `next_slot`, without that one, or all of them if it is 0. Every
    slot up to `commit_index` is chosen; those among them that are not in `accepted` are in the sender's snapshot.
    """

    ballot: Ballot
    first_slot: int
    accepted: tuple[Proposal, ...]
    next_slot: int
    commit_index: int


class Refused(Record, frozen=True):
    """The sender has promised a higher ballot. Safety does not need this message; it saves a timeout."""

    ballot: Ballot
    promised: Ballot


# ---------------------------------------------------------------- phase 2


class Accept(Record, frozen=True):
    """2a: accept these values, in the slots from `first_slot` on. All slots up to `commit_index` are chosen."""

    ballot: Ballot
    first_slot: int
    values: tuple[Value, ...]
    commit_index: int


class Accepted(Record, frozen=True):
    """2b: the slots from `first_slot` to `last_slot` are accepted, and on disk."""

    ballot: Ballot
    first_slot: int
    last_slot: int


# ---------------------------------------------------------------- a leader in office


class Heartbeat(Record, frozen=True):
    """The leader is alive, and all slots up to `commit_index` are chosen. An answer repeats `round`, which proves that
    it still led when the round began."""

    ballot: Ballot
    commit_index: int
    round: int


class HeartbeatReply(Record, frozen=True):
    """The sender has promised no higher ballot. `commit_index` is its own."""

    ballot: Ballot
    commit_index: int
    round: int


class TakeOver(Record, frozen=True):
    """The leader of `ballot` hands over: the receiver prepares a ballot at once."""

    ballot: Ballot


# ---------------------------------------------------------------- learners


class CatchUp(Record, frozen=True):
    """A learner asks what is chosen from `first_slot` on.

    If it has received part of a snapshot, it asks for the rest: the bytes from `offset` on of the one up to
    `snapshot_slot`. The answer may have `most` bytes, and need not go beyond `last_slot`, unless that is 0. It repeats
    `asked_at`, the learner's own time, so that the learner can measure how long this copy took (as with TCP's
    timestamps, RFC 7323).
    """

    first_slot: int
    snapshot_slot: int = 0
    offset: int = 0
    most: int = LEAST
    last_slot: int = 0
    asked_at: Microseconds = 0


class Chosen(Record, frozen=True):
    """Chosen values, slot by slot without a gap. The sender knows all up to `commit_index`."""

    proposals: tuple[Proposal, ...]
    commit_index: int
    asked_at: Microseconds = 0


class InstallSnapshot(Record, frozen=True):
    """A part of the snapshot up to `last_included_slot`. `data` is its bytes from `offset` on, as latin-1 text."""

    last_included_slot: int
    offset: int
    data: str
    done: bool
    asked_at: Microseconds = 0


Message = (
    PrePrepare
    | PrePromise
    | Prepare
    | Promise
    | Refused
    | Accept
    | Accepted
    | Heartbeat
    | HeartbeatReply
    | TakeOver
    | CatchUp
    | Chosen
    | InstallSnapshot
    | KeepAlive
    | ClientRequest
    | ChangeConfiguration
    | TransferLeadership
    | ClientResponse
)

"""What Raft's messages look like, and what the event log learns from them."""

from __future__ import annotations

from algorithms.connections import Disconnected
from algorithms.machine import Record
from algorithms.raft.expiry import AnswerSent
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    InstallSnapshot,
    InstallSnapshotResponse,
    RequestVote,
    RequestVoteResponse,
    TimeoutNow,
)
from algorithms.raft.publishing import Published
from algorithms.raft.rafthttp import LinkHeartbeat, OpenStream
from algorithms.replicated.messages import Connect, Connected, GoAway, NotProposed, Publish, RequestTimedOut
from algorithms.without_tcp import ConnectionReset
from tui.drawing.glyphs import Kind
from tui.systems import replicated
from tui.systems.display import Label


def raft_kind(message: Record) -> Kind:
    """The kind of a message between servers."""
    match message:
        case AppendEntries(entries=entries):
            return Kind.APPEND if entries else Kind.BEAT
        case AppendEntriesResponse(success=success):
            return Kind.ACK if success else Kind.REFUSAL
        case RequestVote():
            return Kind.VOTE_REQUEST
        case RequestVoteResponse(vote_granted=granted):
            return Kind.VOTE if granted else Kind.NO_VOTE
        case InstallSnapshot():
            return Kind.SNAPSHOT
        case InstallSnapshotResponse():
            return Kind.ACK
        case _:
            return Kind.OTHER


def raft_words(message: Record) -> str:
    """A message between servers in a few words."""
    match message:
        case AppendEntries(prev_log_index=index, entries=entries):
            return _range("append", index + 1, index + len(entries)) if entries else f"beat({index})"
        case AppendEntriesResponse(term=term, success=False, match_index=0):
            return f"rejects: T{term}"
        case AppendEntriesResponse(success=success, match_index=index):
            return f"ack({index})" if success else f"refuses({index})"
        case RequestVote(term=term, pre_vote=pre_vote):
            return f"{'pre-vote?' if pre_vote else 'vote?'} T{term}"
        case RequestVoteResponse(term=term, vote_granted=granted, pre_vote=pre_vote):
            return f"{'' if granted else 'no '}{'pre-vote' if pre_vote else 'vote'} T{term}"
        case InstallSnapshot(last_included_index=index, offset=offset):
            return f"snapshot({index}) from {offset}"
        case InstallSnapshotResponse(last_included_index=index, installed=installed):
            return f"snapshot({index}) {'installed' if installed else 'continues'}"
        case TimeoutNow(term=term):
            return f"campaign now T{term}"
        case _:
            return ""


BETWEEN_SERVERS = (AppendEntries, AppendEntriesResponse, RequestVote, RequestVoteResponse, InstallSnapshot,
                   InstallSnapshotResponse, TimeoutNow)  # fmt: skip

MESSAGES: dict[type[Record], Label] = {
    **replicated.MESSAGES,
    **dict.fromkeys(BETWEEN_SERVERS, Label(raft_kind, raft_words, quiet=False)),  # Its heartbeats are worth watching.
    **dict.fromkeys((Connect, Connected, GoAway, OpenStream, Disconnected, ConnectionReset), Label(Kind.OTHER)),
    NotProposed: Label(Kind.ANSWER, lambda error: f"no leader {error.sequence}"),
    RequestTimedOut: Label(Kind.ANSWER, lambda error: f"timed out {error.sequence}"),
    AnswerSent: Label(Kind.BEAT, "response sent"),
    Publish: Label(Kind.OTHER, lambda proposal: f"publish {proposal.member}"),
    Published: Label(Kind.BEAT, "published"),
    LinkHeartbeat: Label(Kind.BEAT, "link alive"),
}


def _range(word: str, first: int, last: int) -> str:
    return f"{word}({first})" if first == last else f"{word}({first}-{last})"

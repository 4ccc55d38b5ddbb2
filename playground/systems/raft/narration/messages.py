"""What Raft's messages say. The brokers' controllers send them too."""

from algorithms import kv
from algorithms.raft import messages as raft
from algorithms.raft.expiry import AnswerSent
from algorithms.raft.publishing import Published
from algorithms.raft.rafthttp import LinkHeartbeat, OpenStream
from algorithms.replicated.client_view import words
from algorithms.replicated.messages import ClientCommand, NoOp, Publish
from playground.io import brief
from playground.system_api import Saying, Sayings, numbered
from playground.systems.replicated import REPLICATED
from playground.systems.servers import CONNECTIONS

LONGEST_ENTRY = 12
"""Characters of an entry in a lesson's picture."""


def _request_vote(request: raft.RequestVote) -> str:
    if request.pre_vote:
        return f"Would you vote for me in term {request.term}?"
    return f"Vote for me in term {request.term}."


def _vote(vote: raft.RequestVoteResponse) -> str:
    """A refusal has no reason, and its term is the voter's own."""
    if vote.vote_granted:
        return (
            f"I would vote for you in term {vote.term}." if vote.pre_vote else f"You have my vote in term {vote.term}."
        )
    return f"I would not. I am in term {vote.term}." if vote.pre_vote else f"No vote for you. I am in term {vote.term}."


def _append(request: raft.AppendEntries) -> str:
    """A leader begins its term with a no-op, so that entry also announces it."""
    claim = f"I lead term {request.term}."
    if not request.entries:
        return claim
    order = f"Store {numbered(request.prev_log_index + 1, len(request.entries), 'entry', 'entries')}."
    return f"{claim} {order}" if request.entries[0] == raft.Entry(request.term, NoOp()) else order


def _short_append(request: raft.AppendEntries) -> str:
    match [entry.payload for entry in request.entries]:
        case []:
            return "I still lead"
        case [ClientCommand(command=kv.Put(key, value))]:
            content = f"{key}={value}"
        case [ClientCommand(command=kv.Append(key, text))]:
            content = f"{key}+={text}"
        case [ClientCommand(command=kv.CompareAndSet(key, _, new))]:
            content = f"try {key}={new}"
        case [ClientCommand(command=command)]:
            content = words(command)
        case [Publish(member)]:
            content = f"publish {member}"
        case [payload]:
            content = "no-op" if isinstance(payload, NoOp) else "config"
        case payloads:
            return f"{len(payloads)} entries"
    return brief(content, LONGEST_ENTRY) + (f" after {request.prev_log_index}" if request.prev_log_index else "")


def _appended(response: raft.AppendEntriesResponse) -> str:
    index = response.match_index
    if response.success:
        return f"I have your log up to entry {index}." if index else "I follow you."
    if not index:
        return f"No: I am in term {response.term} already."
    if response.conflict_term:
        return f"No: my entry {index} is from term {response.conflict_term}."
    return f"No: I lack your entry {index}."


def _install(chunk: raft.InstallSnapshot) -> str:
    if chunk.offset:
        return f"Here is {'the end' if chunk.done else 'more'} of snapshot {chunk.last_included_index}."
    return f"Take my snapshot up to entry {chunk.last_included_index}."


def _installed(response: raft.InstallSnapshotResponse) -> str:
    if not response.last_included_index:
        return f"No: I am in term {response.term} already."
    if response.installed:
        return f"I have everything up to entry {response.last_included_index}."
    return f"Send the snapshot from byte {response.next_offset}."


SAYINGS: Sayings = {
    **CONNECTIONS,
    **REPLICATED,
    raft.RequestVote: Saying(
        _request_vote, asks=True, short=lambda it: "" if it.pre_vote else f"me for term {it.term}?"
    ),
    raft.RequestVoteResponse: Saying(_vote, answers=True, short=lambda it: "yes" if it.vote_granted else "no"),
    raft.AppendEntries: Saying(_append, asks=True, routine=lambda it: not it.entries, short=_short_append),
    raft.AppendEntriesResponse: Saying(
        _appended,
        answers=True,
        routine=lambda it: it.success,
        short=lambda it: f"I have entry {it.match_index}" if it.success else "no",
    ),
    raft.InstallSnapshot: Saying(_install, asks=True),
    raft.InstallSnapshotResponse: Saying(_installed, answers=True),
    raft.TimeoutNow: Saying("Take over: start an election now."),
    raft.LogSaved: Saying("My disk has the log up to entry {match_index}."),
    AnswerSent: Saying("My response has left.", routine=True),
    Publish: Saying("Put into the log that {member} has started."),
    Published: Saying("I have applied my publish entry.", routine=True),
    OpenStream: Saying("Send to me on this connection."),
    LinkHeartbeat: Saying("This connection works.", routine=True),
}

"""Messages between the clients and the servers of a replicated log, and what the log's entries hold.

Nothing here depends on the consensus, so the same client and the same store run on Raft and on Multi-Paxos (Ongaro's
dissertation, chapter 6; Paxos Made Simple, section 3).
"""

from __future__ import annotations

from typing import ClassVar, final

from algorithms import kv
from algorithms.machine import Record


class ClientCommand(Record, frozen=True):
    """A client's command, with the session data that make a retry harmless (dissertation 6.3).

    `client_id` identifies one life of a client, and `sequence` numbers its commands from 1. The client needs no answer
    to any sequence below `first_unanswered`, so those results can be dropped.
    """

    client_id: str
    sequence: int
    first_unanswered: int
    command: kv.Command


class NoOp(Record, frozen=True):
    """An entry that does nothing. A new Raft leader appends one (dissertation 6.4); in Multi-Paxos it fills slots in
    which nothing was proposed (Paxos Made Simple, section 3)."""


class Publish(Record, frozen=True):
    """The entry by which an etcd member announces its start, and the message that proposes it to the leader.

    `proposed_at` is a time on the member's wall clock. It distinguishes the attempts, as etcd's request ids do.
    """

    member: str
    proposed_at: int


class Carried(Record, frozen=True):
    """A record of the machine that carries this one, as the brokers' metadata are. The consensus does not look into
    it."""

    record: Record


class SavedResult(Record, frozen=True):
    """The result of one command, kept until the client reports that it has the answer."""

    sequence: int
    value: kv.Value


class Session(Record, frozen=True):
    """What the state machine keeps of one client (dissertation 6.3). `last_used` is a log index."""

    client_id: str
    first_unanswered: int
    results: tuple[SavedResult, ...]
    last_used: int


class ClientRequest(Record, frozen=True):
    """A client's command. A `kv.Get` need not pass through the log (dissertation 6.4)."""

    request: ClientCommand


@final
class ChangeConfiguration(Record, frozen=True):
    """An administrator's request: make these the voters (dissertation 4.2 and 4.3)."""

    sequence: int
    voters: tuple[str, ...]
    client_id: str = ""
    """The client whose sequence it is. The response repeats both."""
    force: bool = False
    """Do so even if the leader hears no majority of the new voters."""
    adds: str = ""
    """In place of `voters`: one server that is to vote too (etcd's `member add`)."""
    removes: str = ""
    """In place of `voters`: one that is to vote no more (`member remove`)."""

    def voters_after(self, present: tuple[str, ...]) -> tuple[str, ...]:
        """The sorted voters that it asks for, if these vote now."""
        names = self.voters or (*present, self.adds)
        return tuple(sorted(name for name in dict.fromkeys(names) if name and name != self.removes))


@final
class TransferLeadership(Record, frozen=True):
    """An administrator's request: let `target` lead (dissertation 3.10)."""

    sequence: int
    target: str
    client_id: str = ""
    """The client whose sequence it is. The response repeats both."""


class ClientResponse(Record, frozen=True):
    """The answer to a request. `status` is one of `ok`, `not_leader`, `session_expired`, `refused`, or
    `in_progress`, after which the real answer to a change of members is still to come.

    `value` is the result if it is `ok`. With `not_leader`, `leader_hint` is the server to ask instead. With `refused`
    the request was certainly not carried out, and `reason` is a sentence that says why. `client_id` is the request's: a
    client that restarts counts from 1 again, and must not take an answer to its last life's first command for a new
    one.
    """

    sequence: int
    status: str
    value: kv.Value = None
    leader_hint: str | None = None
    reason: str = ""
    client_id: str = ""
    retriable: bool = False
    """Whether the reason will pass, so that the same request may succeed a little later."""


class Connect(Record, frozen=True):
    """A client, or a server that has just started, opens a connection."""


class Connected(Record, frozen=True):
    """The answer to `Connect`, and news of a change of members: the `voters` as of the committed log entry `index`."""

    voters: tuple[str, ...]
    index: int = 0


class GoAway(Record, frozen=True):
    """A server is shutting down. It still answers the open requests, and the client is to send it no more (HTTP/2)."""


class RequestTimedOut(Record, frozen=True):
    """A server has given a request up (etcd's `ErrTimeout`). A write may still be committed."""

    client_id: str
    sequence: int


class NotProposed(Record, frozen=True):
    """A server has given up a write for which it never had a leader (gRPC's `DeadlineExceeded`)."""

    client_id: str
    sequence: int


class KeepAlive(Record, frozen=True):
    """With `heartbeat_channel`: a sign of life between a leader and a follower that does not queue behind entries.

    It overtakes them, so it says nothing about the log, and confirms no read. `term` is a term or a ballot's round.
    """

    has_own_channel: ClassVar[bool] = True

    term: int

"""A register on single-decree Paxos, with the rules and the clients of Stateright's example `paxos`.

Its state space is known: 16,668 unique states with 3 servers, 2 clients and a network that neither duplicates messages
nor keeps their order. The history of the clients' operations belongs to the state, as it does there.
"""

from functools import partial
from typing import NamedTuple

from algorithms.machine import Effect, Event, Received, Record, Send, Started
from playground.experiments.model_checking import Envelope, Model, Situation

SERVERS = ("0", "1", "2")
CLIENTS = ("3", "4")

Ballot = tuple[int, str]


class Proposal(Record, frozen=True, order=True):
    """The request of a client: write `value`."""

    request: int
    client: str
    value: str


class Vote(Record, frozen=True, order=True):
    """A proposal that was accepted in a ballot."""

    ballot: Ballot
    proposal: Proposal


class Prepare(Record, frozen=True):
    ballot: Ballot


class Prepared(Record, frozen=True):
    ballot: Ballot
    accepted: Vote | None


class Accept(Record, frozen=True):
    ballot: Ballot
    proposal: Proposal


class Accepted(Record, frozen=True):
    ballot: Ballot


class Decided(Record, frozen=True):
    ballot: Ballot
    proposal: Proposal


class Put(Record, frozen=True):
    request: int
    value: str


class PutOk(Record, frozen=True):
    request: int


class Get(Record, frozen=True):
    request: int


class GetOk(Record, frozen=True):
    request: int
    value: str


class Server:
    """Proposer, acceptor and learner in one, which treats its own messages as delivered."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.peers = [server for server in SERVERS if server != name]
        self.ballot: Ballot = (0, "0")
        self.proposal: Proposal | None = None
        self.prepares: dict[str, Vote | None] = {}
        self.accepts: dict[str, None] = {}
        self.accepted: Vote | None = None
        self.is_decided = False

    def handle(self, event: Event, now: int) -> list[Effect]:
        if not isinstance(event, Received):
            return []
        source = event.source
        message = event.message
        if self.is_decided:
            if isinstance(message, Get) and self.accepted is not None:
                return [Send(source, GetOk(message.request, self.accepted.proposal.value))]
            return []
        match message:
            case Put(request, value) if self.proposal is None:
                self.proposal = Proposal(request, source, value)
                self.ballot = (self.ballot[0] + 1, self.name)
                self.prepares = {self.name: self.accepted}
                self.accepts = {}
                return self.broadcast(Prepare(self.ballot))
            case Prepare(ballot) if self.ballot < ballot:
                self.ballot = ballot
                return [Send(source, Prepared(ballot, self.accepted))]
            case Prepared(ballot, accepted) if ballot == self.ballot:
                self.prepares[source] = accepted
                return self.propose() if len(self.prepares) == 2 else []
            case Accept(ballot, proposal) if self.ballot <= ballot:
                self.ballot = ballot
                self.accepted = Vote(ballot, proposal)
                return [Send(source, Accepted(ballot))]
            case Accepted(ballot) if ballot == self.ballot:
                self.accepts[source] = None
                return self.decide() if len(self.accepts) == 2 else []
            case Decided(ballot, proposal):
                self.ballot = ballot
                self.accepted = Vote(ballot, proposal)
                self.is_decided = True
        return []

    def propose(self) -> list[Effect]:
        newest = max((vote for vote in self.prepares.values() if vote is not None), default=None)
        self.proposal = newest.proposal if newest is not None else self.proposal
        assert self.proposal is not None
        self.accepted = Vote(self.ballot, self.proposal)
        self.accepts[self.name] = None
        return self.broadcast(Accept(self.ballot, self.proposal))

    def decide(self) -> list[Effect]:
        assert self.proposal is not None
        self.is_decided = True
        told = Send(self.proposal.client, PutOk(self.proposal.request))
        return [*self.broadcast(Decided(self.ballot, self.proposal)), told]

    def broadcast(self, message: Record) -> list[Effect]:
        return [Send(peer, message) for peer in self.peers]

    def view(self) -> Record:
        return Accepted(self.ballot)


class Client:
    """Writes a unique value, then reads from the next server."""

    def __init__(self, name: str) -> None:
        self.number = int(name)
        self.awaiting: int | None = None
        self.operations = 0

    def handle(self, event: Event, now: int) -> list[Effect]:
        match event:
            case Started():
                return self.ask(Put(self.number, "AB"[self.number - len(SERVERS)]))
            case Received(_, PutOk(request)) if request == self.awaiting:
                return self.ask(Get((self.operations + 1) * self.number))
            case Received(_, GetOk(request)) if request == self.awaiting:
                self.awaiting = None
                self.operations += 1
        return []

    def ask(self, message: Put | Get) -> list[Effect]:
        server = SERVERS[(self.number + self.operations) % len(SERVERS)]
        self.awaiting = message.request
        self.operations += 1
        return [Send(server, message)]

    def view(self) -> Record:
        return PutOk(self.operations)


# ---------------------------------------------------------------- the history

Operation = tuple[tuple[tuple[str, int], ...], str, str]
"""(operations of each other client that had ended when this one began, the request, the result)."""


class History(NamedTuple):
    """The completed operations of each client, and its current one."""

    ended: tuple[tuple[str, tuple[Operation, ...]], ...] = ()
    begun: tuple[tuple[str, Operation], ...] = ()


def sent(history: History, envelope: Envelope) -> History:
    if not isinstance(envelope.message, Put | Get):
        return history
    ended = dict(history.ended)
    before = tuple(
        (name, len(operations)) for name, operations in sorted(ended.items()) if operations and name != envelope.source
    )
    asked = f"write {envelope.message.value}" if isinstance(envelope.message, Put) else "read"
    ended.setdefault(envelope.source, ())
    begun = dict(history.begun) | {envelope.source: (before, asked, "")}
    return History(tuple(sorted(ended.items())), tuple(sorted(begun.items())))


def received(history: History, envelope: Envelope) -> History:
    if not isinstance(envelope.message, PutOk | GetOk):
        return history
    ended = dict(history.ended)
    begun = dict(history.begun)
    before, asked, _ = begun.pop(envelope.target)
    result = envelope.message.value if isinstance(envelope.message, GetOk) else "ok"
    ended[envelope.target] += ((before, asked, result),)
    return History(tuple(sorted(ended.items())), tuple(sorted(begun.items())))


def stale_read(situation: Situation) -> str:
    """One value is decided, so every read returns the same."""
    read = {result for _, operations in situation.history.ended for _, asked, result in operations if asked == "read"}
    return f"reads returned {' and '.join(sorted(read))}" if len(read) > 1 else ""


REGISTER = Model(
    title="Stateright's Paxos example with 3 servers and 2 clients (16,668 states)",
    machines={name: partial(Server, name) for name in SERVERS} | {name: partial(Client, name) for name in CLIENTS},
    violation=stale_read,
    duplicating=False,
    may_crash=False,
    history=History(),
    sent=sent,
    received=received,
)

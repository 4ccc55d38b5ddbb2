"""A machine: each request runs both phases of Paxos on the whole store (CASPaxos, Rystsov 2018)."""

import random

from algorithms import kv
from algorithms.machine import Answer, Asked, Ok, Received, Record, Save, Send, SetTimer, Started, TimerFired, Unknown


class Acceptor(Record, frozen=True):
    promised: tuple = (0, "")
    accepted: tuple = (0, "")
    pairs: tuple = ()


class Prepare(Record, frozen=True):
    ballot: tuple


class Promise(Record, frozen=True):
    ballot: tuple
    state: Acceptor


class Accept(Record, frozen=True):
    ballot: tuple
    pairs: tuple


class Accepted(Record, frozen=True):
    ballot: tuple


class Server:
    def __init__(self, name, nodes):
        self.name, self.nodes, self.state = name, nodes, Acceptor()
        self.ballot, self.asked, self.result, self.promises, self.votes = None, None, None, {}, set()

    def keep(self, promised, accepted, pairs):
        self.state = Acceptor(promised, accepted, pairs)
        return Save("state", self.state)

    def handle(self, event, now):
        state, majority = self.state, len(self.nodes) // 2 + 1
        match event:
            case Started(saved):
                self.state = saved.cell("state") or state
            case Asked():
                given_up = self.end(Unknown("another request came"))
                self.ballot, self.asked = (state.promised[0] + random.randint(1, 3), self.name), event
                self.promises, self.votes = {}, set()
                saving = self.keep(self.ballot, state.accepted, state.pairs)
                return [*given_up, saving, SetTimer("give up", 200_000, 200_000), *self.to_all(Prepare(self.ballot))]
            case TimerFired():
                return self.end(Unknown("no majority"))
            case Received(source, Prepare(ballot)) if ballot >= state.promised:
                return [self.keep(ballot, state.accepted, state.pairs), Send(source, Promise(ballot, state))]
            case Received(source, Promise(ballot, theirs)) if ballot == self.ballot and len(self.promises) < majority:
                self.promises[source] = theirs
                return self.propose() if len(self.promises) == majority else []
            case Received(source, Accept(ballot, pairs)) if ballot >= state.promised:
                return [self.keep(ballot, ballot, pairs), Send(source, Accepted(ballot))]
            case Received(source, Accepted(ballot)) if ballot == self.ballot:
                self.votes.add(source)
                return self.end(Ok(self.result)) if len(self.votes) == majority else []
        return []

    def propose(self):
        store = kv.Store()
        store.restore(kv.Pairs(max(self.promises.values(), key=lambda each: each.accepted).pairs))
        self.result = store.apply(self.asked.command)
        return self.to_all(Accept(self.ballot, store.snapshot().pairs))

    def to_all(self, message):
        return [Send(each, message) for each in self.nodes]

    def end(self, outcome):
        asked, self.asked, self.ballot = self.asked, None, None
        return [Answer(asked.request_id, outcome)] if asked else []

"""A third solution to the Paxos lab: each server has one attempt at a time, and saves its round apart."""

from dataclasses import dataclass, field

from playground import Node


@dataclass
class Attempt:
    slot: int
    ballot: int
    promises: dict = field(default_factory=dict)
    votes: set = field(default_factory=set)
    value: object = None
    asked: bool = False


class Paxos(Node):
    def on_start(self):
        disk = self.load("acceptor", {"promised": {}, "accepted": {}})
        self.promised = {int(s): b for s, b in disk["promised"].items()}
        self.accepted = {int(s): p for s, p in disk["accepted"].items()}
        self.round = self.load("round", 0)
        self.decided = {}
        self.waiting = []
        self.attempt = None
        self.quorum = len(self.nodes) // 2 + 1

    def persist(self):
        self.save("acceptor", {"promised": self.promised, "accepted": self.accepted})

    def everyone(self, kind, **fields):
        for node in self.nodes:
            self.send(node, kind, **fields)

    def on_propose(self, message):
        self.waiting.append(message)
        self.advance()

    on_append = on_propose

    def advance(self):
        where = {value: slot for slot, value in self.decided.items()}
        for request in list(self.waiting):
            if request["type"] == "propose" and 0 in self.decided:
                self.reply(request, value=self.decided[0])
            elif request["type"] == "append" and request["value"] in where:
                self.reply(request, slot=where[request["value"]])
            else:
                continue
            self.waiting.remove(request)
        if (self.attempt and self.attempt.slot in self.decided) or not self.waiting:
            self.attempt = None
        if self.waiting and not self.attempt:
            self.begin()

    def begin(self):
        slot = 0
        while slot in self.decided:
            slot += 1
        self.round += 1
        self.save("round", self.round)
        self.attempt = Attempt(slot, self.round * 100 + self.nodes.index(self.name))
        self.everyone("prepare", slot=slot, ballot=self.attempt.ballot)
        self.set_timer("retry", 0.05, 0.15)

    def on_timer(self, name):
        if self.waiting:
            self.begin()

    def current(self, m):
        a = self.attempt
        return a if a and (a.slot, a.ballot) == (m["slot"], m["ballot"]) else None

    def on_prepare(self, m):
        slot, ballot = m["slot"], m["ballot"]
        if slot in self.decided:
            self.send(m["src"], "learn", pairs=[[s, v] for s, v in self.decided.items() if s >= slot])
        elif ballot >= self.promised.get(slot, 0):
            self.promised[slot] = ballot
            self.persist()  # promise
            self.send(m["src"], "promise", slot=slot, ballot=ballot, last=self.accepted.get(slot))
        else:
            self.send(m["src"], "nack", promised=self.promised[slot])

    def on_nack(self, m):
        self.round = max(self.round, m["promised"] // 100)

    def on_promise(self, m):
        a = self.current(m)  # promise
        if not a or a.asked:
            return
        a.promises[m["src"]] = m["last"]
        if len(a.promises) >= self.quorum:
            seen = [p for p in a.promises.values() if p]
            a.value = max(seen)[1] if seen else self.waiting[0]["value"]
            a.asked = True
            self.everyone("accept", slot=a.slot, ballot=a.ballot, value=a.value)

    def on_accept(self, m):
        slot, ballot = m["slot"], m["ballot"]
        if ballot >= self.promised.get(slot, 0):
            self.promised[slot] = ballot  # accept
            self.accepted[slot] = [ballot, m["value"]]
            self.persist()  # accept
            self.send(m["src"], "voted", slot=slot, ballot=ballot)
        else:
            self.send(m["src"], "nack", promised=self.promised[slot])

    def on_voted(self, m):
        a = self.current(m)  # vote
        if a and a.asked:
            a.votes.add(m["src"])
            if len(a.votes) >= self.quorum:
                for peer in self.peers:
                    self.send(peer, "learn", pairs=[[a.slot, a.value]])
                self.on_learn({"pairs": [[a.slot, a.value]]})

    def on_learn(self, m):
        self.decided.update(dict(m["pairs"]))
        self.advance()

"""A Zab-like broadcast: discovery, synchronisation, broadcast. Reads go through the log too."""

import random
from typing import NamedTuple

from algorithms.maelstrom import ErrorCode, Node


def apply(store, request):
    key, kind = str(request["key"]), request["type"]
    if kind == "write":
        store[key] = request["value"]
        return {}
    if key not in store:
        return {"type": "error", "code": 20}
    if kind == "read":
        return {"value": store[key]}
    if store[key] != request["from"]:
        return {"type": "error", "code": 22}
    store[key] = request["to"]
    return {}


class Txn(NamedTuple):
    epoch: int
    counter: int
    request: dict


class Zab(Node):
    def on_start(self):
        self.accepted, self.current, history = self.restore()
        self.history = [Txn(*t) for t in history]
        self.phase, self.store, self.last_applied = "following", {}, 0
        self.quorum = len(self.nodes) // 2 + 1
        self.wait()

    def wait(self):
        self.set_timer("suspect", random.uniform(0.5, 1.0))

    def persist(self):
        self.save("state", [self.accepted, self.current, self.history])

    def restore(self):
        return self.load("state", [0, 0, []])

    def broadcast(self, kind, **fields):
        for peer in self.peers:
            self.send(peer, kind, epoch=self.accepted, **fields)

    def on_timer(self, name):
        if name == "suspect":
            self.accepted, self.phase = self.accepted + 1, "discovery"
            self.offers = {self.name: (self.current, list(self.history))}
            self.persist()
            self.broadcast("newepoch")
            self.wait()
        elif self.phase in ("sync", "broadcast"):
            self.broadcast("newleader", history=self.history, commit=self.last_applied)
            self.set_timer("ping", 0.15)

    def on_newepoch(self, m):
        if self.may_promise(m["epoch"]):
            self.accepted, self.phase = m["epoch"], "following"
            self.persist()
            self.send(m["src"], "ackepoch", epoch=m["epoch"], current=self.current, history=self.history)
            self.wait()

    def may_promise(self, epoch):
        return epoch > self.accepted

    def rank(self, offer):
        current, history = offer
        return current, len(history)

    def on_ackepoch(self, m):
        if self.phase == "discovery" and m["epoch"] == self.accepted:
            self.offers[m["src"]] = (m["current"], [Txn(*t) for t in m["history"]])
            if len(self.offers) >= self.quorum:
                self.history = max(self.offers.values(), key=self.rank)[1]
                self.current, self.phase, self.acks = self.accepted, "sync", {}
                self.persist()
                self.cancel_timer("suspect")
                self.on_timer("ping")

    def on_newleader(self, m):
        if m["epoch"] < self.accepted:
            return
        self.accepted, self.phase = m["epoch"], "following"
        if m["epoch"] > self.current or len(m["history"]) > len(self.history):
            self.adopt(m)
        self.follow(m)

    def adopt(self, m):
        self.current, self.history = m["epoch"], [Txn(*t) for t in m["history"]]
        self.persist()

    def on_propose(self, m):
        if m["epoch"] == self.accepted == self.current and m["txn"][1] == len(self.history):
            self.history.append(Txn(*m["txn"]))
            self.persist()
            self.follow(m)

    def follow(self, m):
        self.send(m["src"], "ack", epoch=m["epoch"], count=len(self.history))
        self.deliver(m["commit"])
        self.wait()

    def on_ack(self, m):
        if self.phase in ("sync", "broadcast") and m["epoch"] == self.accepted:
            self.acks[m["src"]] = max(m["count"], self.acks.get(m["src"], 0))
            counts = sorted([len(self.history), *self.acks.values()], reverse=True)
            if len(counts) >= self.quorum:
                self.phase = "broadcast"
                self.deliver(counts[self.quorum - 1])

    def deliver(self, count):
        for txn in self.history[self.last_applied : count]:
            result = apply(self.store, txn.request)
            self.last_applied += 1
            if self.phase == "broadcast" and txn.epoch == self.accepted:
                self.reply(txn.request, **result)

    def on_write(self, request):
        if self.phase != "broadcast":
            self.fail(request, ErrorCode.TEMPORARILY_UNAVAILABLE)
            return
        self.history.append(Txn(self.accepted, len(self.history), request))
        self.persist()
        self.broadcast("propose", txn=self.history[-1], commit=self.last_applied)

    on_read = on_cas = on_write

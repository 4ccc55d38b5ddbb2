"""A plain node for each workload. They run when no code of your own is given, and make no effort to be fast."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import LIN_KV, LIN_TSO, Body, ErrorCode

GOSSIP = 0.2
"""Seconds between two rounds of gossip."""


class Echo(Node):
    """Returns what it is sent."""

    def on_echo(self, message: Body) -> None:
        self.reply(message, echo=message["echo"])


class UniqueIds(Node):
    """Asks the timestamp service for every id."""

    def on_generate(self, message: Body) -> None:
        self.call(LIN_TSO, "ts", lambda reply: self.reply(message, id=reply["ts"]))


class Gossip(Node):
    """Each node numbers the values that it is given, and keeps sending all that it knows to all of its peers."""

    def on_start(self) -> None:
        self.values: dict[str, list[Any]] = {self.name: self.load("own", [])}
        self.set_timer("gossip", GOSSIP / 2, GOSSIP)

    def on_timer(self, name: str) -> None:
        for peer in self.peers:
            self.send(peer, "gossip", values=self.values)
        self.set_timer("gossip", GOSSIP)

    def on_gossip(self, message: Body) -> None:
        """A node's list only grows, so the longer of two is the newer."""
        for node, values in message["values"].items():
            self.values[node] = max(self.values.get(node, []), values, key=len)

    def accept(self, message: Body, field: str) -> None:
        self.values[self.name].append(message[field])
        self.save("own", self.values[self.name])
        self.reply(message)

    def everything(self) -> list[Any]:
        return [value for values in self.values.values() for value in values]


class GrowOnlySet(Gossip):
    """Broadcast is the same problem under other names."""

    def on_broadcast(self, message: Body) -> None:
        self.accept(message, "message")

    def on_add(self, message: Body) -> None:
        self.accept(message, "element")

    def on_read(self, message: Body) -> None:
        self.reply(message, value=self.everything(), messages=self.everything())


class Counter(Gossip):
    """The sum of everything that was added."""

    def on_add(self, message: Body) -> None:
        self.accept(message, "delta")

    def on_read(self, message: Body) -> None:
        self.reply(message, value=sum(self.everything()))


class Proxy(Node):
    """Leaves the work to the service `lin-kv`."""

    def on_message(self, message: Body) -> None:
        self.forward(message, LIN_KV)


class Central(Node):
    """The first node has all the state, and the others pass their requests on to it."""

    def on_start(self) -> None:
        self.state: dict[str, Any] = self.load("state", {})

    def on_message(self, message: Body) -> None:
        if self.name == self.nodes[0]:
            super().on_message(message)
        else:
            self.forward(message, self.nodes[0])

    def commit(self, message: Body, **fields: Any) -> None:
        self.save("state", self.state)
        self.reply(message, **fields)


class Logs(Central):
    """A list for each key."""

    def on_send(self, message: Body) -> None:
        log = self.state.setdefault(f"log {message['key']}", [])
        log.append([len(log), message["msg"]])
        self.commit(message, offset=len(log) - 1)

    def on_poll(self, message: Body) -> None:
        offsets = message["offsets"]
        self.reply(message, msgs={key: self.state.get(f"log {key}", [])[offsets[key] :] for key in offsets})

    def on_commit_offsets(self, message: Body) -> None:
        self.state.setdefault("committed", {}).update(message["offsets"])
        self.commit(message)

    def on_list_committed_offsets(self, message: Body) -> None:
        committed = self.state.get("committed", {})
        self.reply(message, offsets={key: committed[key] for key in message["keys"] if key in committed})


class Transactions(Central):
    """One transaction at a time, which is strictly serializable."""

    def on_txn(self, message: Body) -> None:
        done = []
        for action, key, value in message["txn"]:
            if action != "r":
                self.state[str(key)] = value if action == "w" else [*self.state.get(str(key), []), value]
            done.append([action, key, self.state.get(str(key)) if action == "r" else value])
        self.commit(message, txn=done)


class Lock(Central):
    """Remembers the holder, and counts the holders."""

    def on_acquire(self, message: Body) -> None:
        if self.state.get("holder"):
            self.fail(message, ErrorCode.PRECONDITION_FAILED, f"{self.state['holder']} holds the lock")
        else:
            self.state = {"holder": message["src"], "token": self.state.get("token", 0) + 1}
            self.commit(message, token=self.state["token"])

    def on_release(self, message: Body) -> None:
        if self.state.get("holder") == message["src"]:
            self.state["holder"] = None
        self.commit(message)


class Election(Node):
    """A node that hears no leader draws a term from the timestamp service, which gives each one out once."""

    def on_start(self) -> None:
        self.become("follower", {"ts": 0})

    def become(self, role: str, message: Body) -> None:
        self.role = role
        self.term = message["ts"]
        self.set_timer(role, *((0.05, 0.05) if role == "leader" else (0.15, 0.3)))

    def on_timer(self, name: str) -> None:
        if name == self.role == "leader":
            for peer in self.peers:
                self.send(peer, "heartbeat", ts=self.term)
        elif name == self.role:
            self.call(LIN_TSO, "ts", partial(self.become, "leader"))
        self.become(self.role, {"ts": self.term})

    def on_heartbeat(self, message: Body) -> None:
        if message["ts"] >= self.term:
            self.become("follower", message)


EXAMPLES: Mapping[str, type[Node]] = {
    "echo": Echo,
    "unique-ids": UniqueIds,
    "broadcast": GrowOnlySet,
    "g-set": GrowOnlySet,
    "g-counter": Counter,
    "pn-counter": Counter,
    "kafka": Logs,
    "lin-kv": Proxy,
    "txn-list-append": Transactions,
    "txn-rw-register": Transactions,
    "lock": Lock,
    "election": Election,
}
"""By workload."""

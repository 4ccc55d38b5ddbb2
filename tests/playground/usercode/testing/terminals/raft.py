"""A correct Raft as learners write it: `raft.py 0`, `raft.py 1` and `raft.py 2`, with UDP at localhost."""

import json
import os
import random
import socket
import sys
import threading
import time

PORTS = [7001, 7002, 7003]
TIMEOUT = float(os.environ.get("TIMEOUT", "0.3"))
me = int(sys.argv[1])
others = [peer for peer in range(len(PORTS)) if peer != me]
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sock.bind(("localhost", PORTS[me]))
lock = threading.Lock()


class Raft:
    def __init__(self):
        self.term, self.vote, self.log = 0, None, [[0, None]]
        if os.path.exists(f"state{me}"):
            with open(f"state{me}") as file:
                self.term, self.vote, self.log = json.load(file)
        self.role, self.votes, self.applied, self.store, self.waiting = "follower", set(), 0, {}, {}
        self.wait()

    def save(self):
        with open("new", "w") as file:
            json.dump([self.term, self.vote, self.log], file)
            file.flush()
            os.fsync(file.fileno())
            os.replace("new", f"state{me}")
            os.fsync(file.fileno())

    def wait(self):
        self.deadline = time.monotonic() + TIMEOUT * random.uniform(1, 2)

    def send(self, peer, kind, **body):
        sock.sendto(json.dumps({"kind": kind, "term": self.term, **body}).encode(), ("localhost", PORTS[peer]))

    def tick(self):
        if self.role == "leader":
            self.replicate()
        elif time.monotonic() > self.deadline:
            self.role, self.term, self.vote, self.votes = "candidate", self.term + 1, me, {me}
            self.save()
            self.wait()
            print(f"Node {me} starts an election for term {self.term}")
            for peer in others:
                self.send(peer, "ask", last=[self.log[-1][0], len(self.log)])

    def replicate(self):
        for peer in others:
            at = self.next[peer]
            self.send(peer, "append", at=at, before=self.log[at - 1][0], log=self.log[at:], commit=self.applied)

    def receive(self, message, address):
        if message["kind"] == "request":
            self.on_request(message, address)
            return
        if message["term"] > self.term:
            self.role, self.term, self.vote, self.waiting = "follower", message["term"], None, {}
            self.save()
        if message["term"] == self.term:
            getattr(self, f"on_{message['kind']}")(message, PORTS.index(address[1]))

    def on_request(self, message, address):
        if self.role != "leader":
            sock.sendto(b'{"ok": false}', address)
            return
        self.waiting[len(self.log)] = address
        self.log.append([self.term, [message["id"], message["key"], message["value"]]])
        self.save()
        self.replicate()

    def on_ask(self, message, peer):
        if self.vote in (None, peer) and message["last"] >= [self.log[-1][0], len(self.log)]:
            self.vote = peer
            self.save()
            self.wait()
            self.send(peer, "vote")

    def on_vote(self, message, peer):
        self.votes.add(peer)
        if self.role == "candidate" and len(self.votes) > len(PORTS) // 2:
            self.role, self.next, self.match = "leader", dict.fromkeys(others, len(self.log)), dict.fromkeys(others, 0)
            print(f"Node {me} became leader for term {self.term}")
            self.replicate()

    def on_append(self, message, peer):
        self.role, at = "follower", message["at"]
        self.wait()
        if at > len(self.log) or self.log[at - 1][0] != message["before"]:
            self.send(peer, "refused")
            return
        if self.log[at : at + len(message["log"])] != message["log"]:
            self.log[at:] = message["log"]
            self.save()
        match = at - 1 + len(message["log"])
        self.apply(min(match, message["commit"]))
        self.send(peer, "appended", match=match)

    def on_refused(self, message, peer):
        if self.role == "leader":
            self.next[peer] = self.match[peer] + 1

    def on_appended(self, message, peer):
        if self.role == "leader":
            self.match[peer] = max(self.match[peer], message["match"])
            self.next[peer] = self.match[peer] + 1
            if self.log[self.match[peer]][0] == self.term:
                self.apply(self.match[peer])

    def apply(self, commit):
        while self.applied < commit:
            self.applied += 1
            request, key, value = self.log[self.applied][1]
            if value is not None and request not in self.store:
                self.store[key] = self.store[request] = value
            if address := self.waiting.pop(self.applied, None):
                sock.sendto(json.dumps({"ok": True, "value": self.store.get(key)}).encode(), address)


def ticking():
    while True:
        time.sleep(TIMEOUT / 4)
        with lock:
            raft.tick()


raft = Raft()
threading.Thread(target=ticking, daemon=True).start()
while True:
    data, address = sock.recvfrom(65_000)
    with lock:
        raft.receive(json.loads(data), address)

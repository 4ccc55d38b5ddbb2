"""A Raft that prints nothing. Start `raft.py 0`, `raft.py 1` and `raft.py 2`, and then run `put.py KEY VALUE`."""

import asyncio
import json
import os
import random
import sys
import time
from dataclasses import dataclass
from enum import Enum

PORTS = [7000, 7001, 7002]
HEARTBEAT = 0.05
Role = Enum("Role", "FOLLOWER CANDIDATE LEADER")


@dataclass
class Entry:
    term: int
    command: str


class Server(asyncio.DatagramProtocol):
    def __init__(self, me):
        self.me, self.peers = me, [peer for peer in range(len(PORTS)) if peer != me]
        self.current_term, self.voted_for, self.log = 0, None, []
        if os.path.exists(f"state{me}.json"):
            with open(f"state{me}.json") as file:
                self.current_term, self.voted_for, entries = json.load(file)
            self.log = [Entry(**entry) for entry in entries]
        self.role, self.commit_index = Role.FOLLOWER, -1
        self.votes, self.next_index, self.match_index = set(), {}, {}
        self.reset_timer()

    def save(self):
        with open(f"state{self.me}.new", "w") as file:
            json.dump([self.current_term, self.voted_for, self.log], file, default=vars)
            file.flush()
            os.fsync(file)
            os.replace(file.name, f"state{self.me}.json")
            os.fsync(file)

    def reset_timer(self):
        self.deadline = time.monotonic() + random.uniform(0.15, 0.3)

    def term_at(self, index):
        return self.log[index].term if index >= 0 else 0

    def last_entry(self):
        return [self.term_at(len(self.log) - 1), len(self.log) - 1]

    def send(self, peer, kind, **fields):
        message = {"type": kind, "term": self.current_term, **fields}
        self.transport.sendto(json.dumps(message, default=vars).encode(), ("127.0.0.1", PORTS[peer]))

    def datagram_received(self, data, address):
        message = json.loads(data)
        if message["type"] == "put":
            self.append(message["command"])
            return
        if message["term"] > self.current_term:
            self.current_term, self.voted_for = message["term"], None
            self.save()
            self.role = Role.FOLLOWER
        if message["term"] == self.current_term:
            getattr(self, f"on_{message['type']}")(PORTS.index(address[1]), message)

    def start_election(self):
        self.current_term += 1
        self.role, self.voted_for, self.votes = Role.CANDIDATE, self.me, {self.me}
        self.save()
        self.reset_timer()
        for peer in self.peers:
            self.send(peer, "request_vote", last=self.last_entry())

    def on_request_vote(self, peer, message):
        if self.voted_for in (None, peer) and message["last"] >= self.last_entry():
            self.voted_for = peer
            self.save()
            self.reset_timer()
            self.send(peer, "vote")

    def on_vote(self, peer, message):
        self.votes.add(peer)
        if self.role is Role.CANDIDATE and len(self.votes) > len(PORTS) // 2:
            self.role = Role.LEADER
            self.next_index = dict.fromkeys(self.peers, len(self.log))
            self.match_index = dict.fromkeys(self.peers, -1)
            self.append("no-op")

    def append(self, command):
        if self.role is Role.LEADER:
            self.log.append(Entry(self.current_term, command))
            self.save()
            self.replicate()

    def replicate(self):
        for peer, start in self.next_index.items():
            previous = [start - 1, self.term_at(start - 1)]
            self.send(peer, "append", previous=previous, entries=self.log[start : start + 50], commit=self.commit_index)

    def on_append(self, peer, message):
        self.role = Role.FOLLOWER
        self.reset_timer()
        index, term = message["previous"]
        if index >= len(self.log) or self.term_at(index) != term:
            self.send(peer, "refused")
            return
        entries = [Entry(**entry) for entry in message["entries"]]
        last = index + len(entries)
        if self.log[index + 1 : last + 1] != entries:
            self.log[index + 1 :] = entries
            self.save()
        self.commit_index = max(self.commit_index, min(message["commit"], last))
        self.send(peer, "appended", last=last)

    def on_refused(self, peer, message):
        if self.role is Role.LEADER:
            self.next_index[peer] = self.match_index[peer] + 1

    def on_appended(self, peer, message):
        if self.role is Role.LEADER:
            self.match_index[peer] = max(self.match_index[peer], message["last"])
            self.next_index[peer] = self.match_index[peer] + 1
            on_majority = sorted([len(self.log) - 1, *self.match_index.values()])[len(PORTS) // 2]
            if on_majority > self.commit_index and self.term_at(on_majority) == self.current_term:
                self.commit_index = on_majority

    async def run(self):
        address = ("127.0.0.1", PORTS[self.me])
        self.transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(lambda: self, address)
        while True:
            await asyncio.sleep(HEARTBEAT)
            if self.role is Role.LEADER:
                self.replicate()
            elif time.monotonic() > self.deadline:
                self.start_election()


asyncio.run(Server(int(sys.argv[1])).run())

"""Connections to `redis_server` through its gateway, in virtual time and without sockets."""

from __future__ import annotations

import pickle
from collections import defaultdict

import hiredis

from algorithms.machine import Answer
from nodes.observation import Turn
from playground.cluster.session import Session
from playground.model.sockets import SocketClock, SocketData, SocketEnded, SocketOpened
from playground.protocols.redis_server.checks import LostWrites
from playground.protocols.redis_server.gateway import primary_of
from playground.serve.cluster import served_scenario
from playground.serve.gateway import HungUp, Written

SERVICE = "redis_server"
NOTHING = object()
"""In place of a reply that has not come."""


class Cluster:
    def __init__(self, nodes=1, seed=1, epoch=1_767_225_600_000, **settings):
        changes = [f"{SERVICE}.{key}={str(value).lower()}" for key, value in settings.items()]
        self.session = Session(served_scenario([SERVICE], nodes, changes, print).spec, seed)
        self.world = self.session.world
        self.received, self.closed, self.count = defaultdict(bytearray), set(), 0
        self.checker = LostWrites(self.world, SERVICE)
        self.world.add_observer(self.checker.observe)
        self.world.add_observer(self._observe)
        self.tell(SocketClock(epoch))

    def _observe(self, seen):
        for each in seen.effects if type(seen) is Turn else ():
            if type(each) is Answer and type(each.result) is Written:
                self.received[each.result.connection] += each.result.data
            elif type(each) is Answer and type(each.result) is HungUp:
                self.closed.add(each.result.connection)

    def tell(self, event):
        self.world.tell("app", SERVICE, event)

    def wait(self, seconds):
        self.world.run_until(self.world.now + round(seconds * 1e6))

    def do(self, *commands):
        for each in commands:
            self.session.do(each)

    def pickle(self):
        """Go on with a copy of the world, as time travel does."""
        self.world = pickle.loads(pickle.dumps(self.world))
        self.world.add_observer(self._observe)

    @property
    def primary(self):
        return primary_of(self.world, SERVICE)

    def connect(self, server=""):
        self.count += 1
        self.tell(SocketOpened(self.count, server or self.primary, "test"))
        self.wait(0.02)
        return Client(self, self.count)


class Client:
    """An error is returned as its text after a dash."""

    def __init__(self, cluster, number):
        self._cluster, self._number = cluster, number
        self._reader = hiredis.Reader(notEnoughData=NOTHING, replyError=lambda text: f"-{text}")

    def send(self, *words):
        self._cluster.tell(SocketData(self._number, hiredis.pack_command(words)))
        self._cluster.wait(0.02)

    def raw(self):
        return bytes(self._cluster.received.pop(self._number, b""))

    def reply(self):
        self._reader.feed(self.raw())
        return self._reader.gets()

    def __call__(self, *words):
        """A single text is split into words."""
        self.send(*(words[0].split() if len(words) == 1 else words))
        return self.reply()

    def close(self):
        self._cluster.tell(SocketEnded(self._number))
        self._cluster.wait(0.02)

    @property
    def is_closed(self):
        return self._number in self._cluster.closed

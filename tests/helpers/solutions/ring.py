"""A solution to the lab on consistent hashing: each server works through the epochs one at a time."""

from bisect import bisect_left
from functools import cache
from hashlib import sha256

from playground import Node

POINTS = 100


def position(text):
    return int.from_bytes(sha256(str(text).encode()).digest()[:8])


@cache
def ring_of(members):
    return sorted((position(f"{member}/{point}"), member) for member in members for point in range(POINTS))


def home(key, members):
    ring = ring_of(tuple(members))
    return ring[bisect_left(ring, (position(key), "")) % len(ring)][1]


class Ring(Node):
    def on_start(self):
        self.epoch, self.store, self.awaited, self.parcels = self.load("state", [0, {}, [], []])
        self.epochs = []
        self.on_timer("resend")

    def persist(self):
        self.save("state", [self.epoch, self.store, self.awaited, self.parcels])

    def on_read(self, request):
        key = str(request["key"])
        owner = home(key, self.epochs[self.epoch])
        if owner != self.name and not request.get("forwarded"):
            self.forward({**request, "forwarded": True}, owner)
        elif owner != self.name or self.awaited:
            self.fail(request, 11)
        elif request["type"] == "read":
            self.reply(request, value=self.store.get(key))
        elif request["type"] == "cas" and self.store.get(key) != request["from"]:
            self.fail(request, 22)
        else:
            self.store[key] = request.get("to", request.get("value"))
            self.persist()  # The write.
            self.reply(request)

    on_write = on_cas = on_read

    def on_members_changed(self, members, epoch):
        self.epochs.append(members)
        self.advance()

    def advance(self):
        while not self.awaited and self.epoch + 1 < len(self.epochs):
            old, new = self.epochs[self.epoch : self.epoch + 2]
            self.epoch += 1
            for member in new if self.name in old else ():
                if member != self.name:
                    keys = {key: self.store.pop(key) for key in list(self.store) if home(key, new) == member}
                    self.parcels.append({"to": member, "epoch": self.epoch, "keys": keys})
            self.awaited = [member for member in old if member != self.name] if self.name in new else []
            self.persist()  # The parcels.
            self.on_timer("resend")

    def on_timer(self, name):
        for parcel in self.parcels:
            self.send(parcel["to"], "parcel", epoch=parcel["epoch"], keys=parcel["keys"])
        if self.parcels:
            self.set_timer("resend", 0.03)

    def on_parcel(self, message):
        if message["epoch"] > self.epoch:
            return
        if message["epoch"] == self.epoch and message["src"] in self.awaited:
            self.store |= message["keys"]
            self.awaited.remove(message["src"])
            self.persist()  # The new keys.
        self.send(message["src"], "received", epoch=message["epoch"])
        self.advance()

    def on_received(self, message):
        done = message["src"], message["epoch"]
        self.parcels = [parcel for parcel in self.parcels if (parcel["to"], parcel["epoch"]) != done]

"""A third solution to the lab on consistent hashing: a timer that never stops sends what is in an outbox."""

from bisect import bisect_left
from functools import lru_cache
from hashlib import sha256

from playground import Node


def position(text):
    return int.from_bytes(sha256(str(text).encode()).digest()[:8])


@lru_cache(None)
def circle(members):
    return sorted((position(f"{m}#{i}"), m) for m in members for i in range(100))


def home(key, members):
    points = circle(tuple(members))
    return points[bisect_left(points, (position(key), "")) % len(points)][1]


class Ring(Node):
    workload = "lin-kv"

    def on_start(self):
        self.views = []
        self.at, self.store, self.awaited, self.outbox = self.load("all", [0, {}, [], {}])
        self.set_timer("resend", 0.05)

    def persist(self):
        self.save("all", [self.at, self.store, self.awaited, self.outbox])

    def on_members_changed(self, members, epoch):
        self.views.append(list(members))
        self.advance()

    def advance(self):
        while not self.awaited and self.at + 1 < len(self.views):
            old, new = self.views[self.at : self.at + 2]
            self.at += 1
            if self.name in old:
                for other in new:
                    if other != self.name:
                        keys = {k: self.store.pop(k) for k in list(self.store) if home(k, new) == other}
                        self.outbox[f"{self.at} {other}"] = keys
            if self.name in new:
                self.awaited = [m for m in old if m != self.name]
            self.persist()  # advance
            self.flush()

    def flush(self):
        for label, keys in self.outbox.items():
            epoch, other = label.split()
            self.send(other, "parcel", epoch=int(epoch), keys=keys)

    def on_timer(self, name):
        self.flush()
        self.set_timer("resend", 0.05)

    def on_parcel(self, m):
        if m["epoch"] > self.at:
            return
        if m["epoch"] == self.at and m["src"] in self.awaited:
            self.store.update(m["keys"])
            self.awaited.remove(m["src"])
            self.persist()  # parcel
        self.send(m["src"], "thanks", epoch=m["epoch"])
        self.advance()

    def on_thanks(self, m):
        if self.outbox.pop(f"{m['epoch']} {m['src']}", None) is not None:
            self.persist()

    def serve(self, m):
        key = str(m["key"])
        if self.at >= len(self.views):
            return self.fail(m, 11)
        owner = home(key, self.views[self.at])
        if owner != self.name:
            return self.fail(m, 11) if m.get("hop") else self.forward({**m, "hop": True}, owner)
        if self.awaited:
            return self.fail(m, 11)
        if m["type"] == "read":
            return self.reply(m, value=self.store.get(key))
        if m["type"] == "cas" and (key not in self.store or self.store[key] != m["from"]):
            return self.fail(m, 22)
        self.store[key] = m["value"] if m["type"] == "write" else m["to"]
        self.persist()  # write
        return self.reply(m)

    on_read = on_write = on_cas = serve

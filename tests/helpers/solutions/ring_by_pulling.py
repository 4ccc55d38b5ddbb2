"""Another solution to the lab on consistent hashing: new homes fetch their keys, and requests wait meanwhile."""

import zlib
from bisect import bisect
from hashlib import md5

from playground import Node


def position(text):
    return zlib.crc32(md5(text.encode()).digest())


class Circle:
    def __init__(self, members):
        self.members = members
        self.points = sorted((position(f"{point}@{member}"), member) for member in members for point in range(128))

    def home(self, key):
        return self.points[bisect(self.points, (position(key), "~")) % len(self.points)][1]


class Ring(Node):
    def on_start(self):
        self.epoch, self.store, self.sources, self.given_up = self.load("all", (0, {}, [], {}))
        self.circles, self.queue = {}, []
        self.set_timer("fetch", 0.02)

    def on_members_changed(self, members, epoch):
        self.circles[epoch] = Circle(members)
        self.go_on()

    def go_on(self):
        while not self.sources and self.epoch + 1 in self.circles:
            old, new = self.circles[self.epoch], self.circles[self.epoch + 1]
            self.epoch += 1
            self.given_up[str(self.epoch)] = {key: self.store[key] for key in self.store if new.home(key) != self.name}
            self.store = {key: value for key, value in self.store.items() if new.home(key) == self.name}
            self.sources = [name for name in old.members if name != self.name and self.name in new.members]
            self.write_down()
            self.on_timer("fetch")
        while self.queue and not self.sources:
            self.on_message(self.queue.pop(0))

    def write_down(self):
        self.save("all", (self.epoch, self.store, self.sources, self.given_up))

    def on_timer(self, name):
        for source in self.sources:
            self.send(source, "fetch", epoch=self.epoch)
            self.set_timer("fetch", 0.02)

    def on_message(self, message):
        epoch = message.get("epoch")
        if message["type"] == "fetch":
            if str(epoch) in self.given_up:
                self.send(message["src"], "keys", epoch=epoch, keys=self.given_up[str(epoch)])
        elif message["type"] != "keys":
            self.serve(message, str(message["key"]))
        elif epoch == self.epoch and message["src"] in self.sources:
            circle = self.circles[epoch]
            self.store |= {key: value for key, value in message["keys"].items() if circle.home(key) == self.name}
            self.sources.remove(message["src"])
            self.write_down()
            self.go_on()

    def serve(self, request, key):
        home, hops = self.circles[self.epoch].home(key), request.get("hops", 0)
        if self.sources:
            self.queue.append(request)
        elif home != self.name and hops < 3:
            self.forward(request | {"hops": hops + 1}, home)
        elif home != self.name:
            self.fail(request, 11)
        elif request["type"] == "cas" and self.store.get(key) != request["from"]:
            self.fail(request, 22)
        else:
            if request["type"] != "read":
                self.store[key] = request["to" if request["type"] == "cas" else "value"]
                self.write_down()
            self.reply(request, value=self.store.get(key))

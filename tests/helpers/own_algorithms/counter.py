"""A counter. Each server numbers its adds, and repeats each to every peer until that has confirmed it."""

from algorithms.maelstrom import Node


class Counter(Node):
    workload = "pn-counter"

    def on_start(self):
        self.own, self.total, self.counted = self.load("state", [[], 0, []])
        self.confirmed = set()
        self.set_timer("repeat", 0.2)

    def persist(self):
        self.save("state", [self.own, self.total, self.counted])

    def on_add(self, request):
        self.own.append(request["delta"])
        self.total += request["delta"]
        self.persist()
        self.reply(request)

    def on_timer(self, name):
        self.set_timer("repeat", 0.2)
        for number, delta in enumerate(self.own):
            for peer in self.peers:
                if (peer, number) not in self.confirmed:
                    self.send(peer, "delta", number=number, delta=delta)

    def on_delta(self, message):
        if [message["src"], message["number"]] not in self.counted:
            self.counted.append([message["src"], message["number"]])
            self.total += message["delta"]
            self.persist()
        self.reply(message, number=message["number"])

    def on_delta_ok(self, message):
        self.confirmed.add((message["src"], message["number"]))

    def on_read(self, request):
        self.reply(request, value=self.total)

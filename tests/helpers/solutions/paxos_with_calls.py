"""Another solution to the Paxos lab: numbers as ballots, a function for each reply, and a learner that never tells."""

from dataclasses import dataclass, field

from playground import Node


@dataclass
class Attempt:
    slot: str
    ballot: int
    value: int
    replies: list = field(default_factory=list)


class Paxos(Node):
    def on_start(self):
        disk = self.load("acceptor", {"promised": {}, "accepted": {}})
        self.promised, self.accepted = disk["promised"], disk["accepted"]
        self.log, self.queue, self.attempt = [], [], None
        self.highest = self.load("highest", 0)

    def on_message(self, message):
        if message["type"] in ("propose", "append"):
            self.queue.append(message)
            if self.attempt is None:
                self.on_timer("try")
        elif message["type"] in ("prepare", "accept"):
            self.act_as_acceptor(message, message["slot"], message["ballot"])

    def act_as_acceptor(self, message, slot, ballot):
        is_granted = ballot >= self.promised.get(slot, 0)
        if is_granted:
            self.promised[slot] = ballot
            if message["type"] == "accept":
                self.accepted[slot] = (ballot, message["value"])
            self.save("acceptor", {"promised": self.promised, "accepted": self.accepted})
        self.reply(message, granted=is_granted, promised=self.promised[slot], accepted=self.accepted.get(slot))

    def on_timer(self, name):
        self.attempt = None
        for request in [request for request in self.queue if request["type"] == "propose" and self.log]:
            self.queue.remove(request)
            self.reply(request, value=self.log[0])
        if self.queue:
            self.highest = (self.highest // 10 + 1) * 10 + self.nodes.index(self.name)
            self.save("highest", self.highest)
            self.set_timer("try", 0.04, 0.1)
            self.ask("prepare", Attempt(str(len(self.log)), self.highest, self.queue[0]["value"]))

    def ask(self, phase, attempt):
        self.attempt = attempt
        for node in self.nodes:
            fields = {"slot": attempt.slot, "ballot": attempt.ballot, "value": attempt.value}
            self.call(node, phase, lambda reply: self.count(phase, attempt, reply), **fields)

    def count(self, phase, attempt, reply):
        self.highest = max(self.highest, reply["promised"])
        attempt.replies += [reply] if reply["granted"] else []
        if attempt is not self.attempt or len(attempt.replies) <= len(self.nodes) // 2:
            return
        if phase == "prepare":
            earlier = [answer["accepted"] for answer in attempt.replies if answer["accepted"]]
            self.ask("accept", Attempt(attempt.slot, attempt.ballot, max(earlier, default=[0, attempt.value])[1]))
            return
        self.log.append(attempt.value)
        if self.queue[0]["type"] == "append" and self.queue[0]["value"] == attempt.value:
            self.reply(self.queue.pop(0), slot=len(self.log) - 1)
        self.on_timer("try")

"""A solution to the Paxos lab: both phases for every slot, and no leader."""

from playground import Node


class Paxos(Node):
    def on_start(self):
        promised, accepted, self.round = self.load("state", [[], [], 0])
        self.promised, self.accepted = dict(promised), dict(accepted)
        self.chosen, self.waiting, self.ballot = {}, [], None

    def persist(self):
        self.save("state", [list(self.promised.items()), list(self.accepted.items()), self.round])

    def broadcast(self, type, **fields):
        for node in self.nodes:
            self.send(node, type, **fields)

    def is_majority(self, servers):
        return 2 * len(servers) > len(self.nodes)

    # ------------------------------------------------------------ the proposer

    def on_propose(self, request):
        self.waiting.append(request)
        if self.ballot is None:
            self.begin()

    on_append = on_propose

    def on_timer(self, name):
        self.begin()

    def begin(self):
        self.ballot = None
        while self.waiting and self.waiting[0]["type"] == "propose" and 0 in self.chosen:
            self.reply(self.waiting.pop(0), value=self.chosen[0])
        if not self.waiting:
            return self.cancel_timer("retry")
        self.slot = next(slot for slot in range(len(self.chosen) + 1) if slot not in self.chosen)
        self.round += 1
        self.ballot, self.promises, self.votes = [self.round, self.name], {}, set()
        self.persist()
        self.broadcast("prepare", slot=self.slot, ballot=self.ballot)
        return self.set_timer("retry", 0.05, 0.15)

    def on_promise(self, message):
        if message["ballot"] == self.ballot and not self.is_majority(self.promises):
            self.promises[message["src"]] = message["accepted"]
            if self.is_majority(self.promises):
                earlier = [pair for pair in self.promises.values() if pair]
                self.value = max(earlier)[1] if earlier else self.waiting[0]["value"]
                self.broadcast("accept", slot=self.slot, ballot=self.ballot, value=self.value)

    def on_accepted(self, message):
        if message["ballot"] == self.ballot:
            self.votes.add(message["src"])
            if self.is_majority(self.votes):
                self.broadcast("decided", chosen=[[self.slot, self.value]])

    def on_refusal(self, message):
        self.round = max(self.round, message["promised"][0])

    def on_decided(self, message):
        self.chosen |= dict(message["chosen"])
        if self.ballot and self.slot in self.chosen:
            request = self.waiting[0]
            if request["type"] == "append" and request["value"] == self.chosen[self.slot]:
                self.reply(self.waiting.pop(0), slot=self.slot)
            self.begin()

    # ------------------------------------------------------------ the acceptor

    def takes(self, message):
        promised = self.promised.get(message["slot"], [])
        if message["ballot"] < promised:
            self.send(message["src"], "refusal", promised=promised)
            return False
        self.promised[message["slot"]] = message["ballot"]
        return True

    def on_prepare(self, message):
        slot = message["slot"]
        if slot in self.chosen:
            self.send(message["src"], "decided", chosen=[pair for pair in self.chosen.items() if pair[0] >= slot])
        elif self.takes(message):
            self.persist()  # The promise.
            self.send(message["src"], "promise", ballot=message["ballot"], accepted=self.accepted.get(slot))

    def on_accept(self, message):
        if self.takes(message):
            self.accepted[message["slot"]] = [message["ballot"], message["value"]]
            self.persist()  # The vote.
            self.send(message["src"], "accepted", ballot=message["ballot"])

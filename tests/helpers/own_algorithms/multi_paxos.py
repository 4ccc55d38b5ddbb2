"""Multi-Paxos. Every server is proposer, acceptor and learner, and sends its messages to itself too."""

from algorithms.maelstrom import ErrorCode, Node


class Paxos(Node):
    def on_start(self):
        self.promised, self.accepted = self.load("acceptor", [[0, ""], {}])
        self.ballot, self.is_active = None, False
        self.promises, self.proposals, self.votes, self.chosen = {}, {}, {}, {}
        self.store, self.last_applied = {}, 0
        self.set_timer("patience", 0.2, 0.4)

    def to_all(self, kind, **fields):
        for node in self.nodes:
            self.send(node, kind, **fields)

    def on_timer(self, name):
        if self.is_active:
            self.set_timer("patience", 0.05)
            self.to_all("alive", ballot=self.ballot, chosen=self.chosen)
            for slot in [each for each in self.proposals if each not in self.chosen]:
                self.propose(slot, self.proposals[slot])
            return
        self.set_timer("patience", 0.2, 0.4)
        self.promised = self.ballot = [self.promised[0] + 1, self.name]
        self.promises = {}
        self.save("acceptor", [self.promised, self.accepted])
        self.to_all("prepare", ballot=self.ballot)

    def on_message(self, message):
        if message["type"] not in ("read", "write", "cas"):
            super().on_message(message)
        elif self.is_active:
            self.propose(str(len(self.proposals)), message)
        else:
            self.fail(message, ErrorCode.TEMPORARILY_UNAVAILABLE)

    def admits(self, message):
        if message["ballot"] < self.promised:
            self.send(message["src"], "reject", ballot=self.promised)
            return False
        if message["src"] != self.name:
            self.is_active, self.ballot = False, None
            self.set_timer("patience", 0.2, 0.4)
        return True

    def on_reject(self, message):
        if message["ballot"] > self.promised:
            self.promised, self.is_active, self.ballot = message["ballot"], False, None

    def on_prepare(self, message):
        if self.admits(message):
            self.promised = message["ballot"]
            self.save("acceptor", [self.promised, self.accepted])
            self.send(message["src"], "promise", ballot=message["ballot"], accepted=self.accepted)

    def on_promise(self, message):
        if message["ballot"] != self.ballot or self.is_active:
            return
        self.promises[message["src"]] = message["accepted"]
        if len(self.promises) > len(self.nodes) // 2:
            self.is_active, self.proposals, self.votes = True, {}, {}
            self.set_timer("patience", 0.05)
            slots = [int(slot) for each in self.promises.values() for slot in each]
            for slot in map(str, range(max(slots, default=-1) + 1)):
                found = [each[slot] for each in self.promises.values() if slot in each]
                self.propose(slot, max(found, key=lambda each: each[0])[1] if found else None)

    def propose(self, slot, value):
        self.proposals[slot] = value
        self.to_all("accept", ballot=self.ballot, slot=slot, value=value)

    def on_accept(self, message):
        if self.admits(message):
            self.promised, self.accepted[message["slot"]] = message["ballot"], [message["ballot"], message["value"]]
            self.save("acceptor", [self.promised, self.accepted])
            self.send(message["src"], "accepted", ballot=message["ballot"], slot=message["slot"])

    def on_accepted(self, message):
        if self.is_active and message["ballot"] == self.ballot and message["slot"] in self.proposals:
            voters = self.votes.setdefault(message["slot"], set())
            voters.add(message["src"])
            if len(voters) > len(self.nodes) // 2:
                self.learn({message["slot"]: self.proposals[message["slot"]]})

    def on_alive(self, message):
        self.admits(message)
        self.learn(message["chosen"])

    def learn(self, chosen):
        self.chosen |= chosen
        while str(self.last_applied) in self.chosen:
            request = self.chosen[str(self.last_applied)]
            self.last_applied += 1
            if request is not None:
                self.apply(request)

    def apply(self, request):
        key, answer = str(request["key"]), {}
        if request["type"] == "read":
            answer = {"value": self.store.get(key)}
        elif request["type"] == "cas" and self.store.get(key) != request["from"]:
            answer = {"type": "error", "code": ErrorCode.PRECONDITION_FAILED}
        else:
            self.store[key] = request.get("to", request.get("value"))
        if self.is_active:
            self.reply(request, **answer)

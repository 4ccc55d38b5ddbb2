"""Two-phase commit with presumed abort. Each key has one owner, who locks it from the vote until the decision."""

from algorithms.maelstrom import ErrorCode, Node


class Shard(Node):
    workload = "txn-list-append"

    def on_start(self):
        self.lists, self.prepared, self.finished = self.load("shard", [{}, {}, []])
        self.committed, self.count = self.load("committed", []), self.load("count", 0)
        self.open = {}
        self.set_timer("inquire", 0.2)

    def owner(self, key):
        return self.nodes[key % len(self.nodes)]

    def persist(self):
        self.save("shard", [self.lists, self.prepared, self.finished])

    def on_timer(self, name):
        if name != "inquire":
            self.decide(name, False)
            return
        self.set_timer("inquire", 0.2)
        for txn in list(self.prepared):
            self.send(txn.partition("-")[0], "inquire", txn=txn)

    def on_txn(self, request):
        self.count += 1
        self.save("count", self.count)
        txn, owners = f"{self.name}-{self.count}", sorted({self.owner(key) for _, key, _ in request["txn"]})
        self.open[txn] = {"request": request, "owners": owners, "votes": {}}
        self.set_timer(txn, 0.1)
        for owner in owners:
            self.send(
                owner, "prepare", txn=txn, steps=[each for each in request["txn"] if self.owner(each[1]) == owner]
            )

    def on_prepare(self, message):
        txn, steps = message["txn"], message["steps"]
        if txn in self.prepared or txn in self.finished:
            return
        locked = {key for others in self.prepared.values() for _, key, _ in others}
        if any(key in locked for _, key, _ in steps):
            self.send(message["src"], "vote", txn=txn, lists=None)
            return
        self.prepared[txn] = steps
        self.persist()
        self.send(message["src"], "vote", txn=txn, lists={key: self.lists.get(str(key), []) for _, key, _ in steps})

    def on_vote(self, message):
        txn = message["txn"]
        if txn in self.open and message["lists"] is None:
            self.decide(txn, False)
        elif txn in self.open:
            self.open[txn]["votes"][message["src"]] = message["lists"]
            if len(self.open[txn]["votes"]) == len(self.open[txn]["owners"]):
                self.decide(txn, True)

    def decide(self, txn, commits):
        state = self.open.pop(txn)
        self.cancel_timer(txn)
        if commits:
            self.committed.append(txn)
            self.save("committed", self.committed)
            lists, done = {key: each for vote in state["votes"].values() for key, each in vote.items()}, []
            for f, key, value in state["request"]["txn"]:
                lists[str(key)] = lists[str(key)] + [value] * (f == "append")
                done.append([f, key, lists[str(key)] if f == "r" else value])
            self.reply(state["request"], txn=done)
        else:
            self.fail(state["request"], ErrorCode.TXN_CONFLICT)
        for owner in state["owners"]:
            self.send(owner, "decision", txn=txn, commits=commits)

    def on_inquire(self, message):
        if message["txn"] not in self.open:
            self.send(message["src"], "decision", txn=message["txn"], commits=message["txn"] in self.committed)

    def on_decision(self, message):
        if message["txn"] in self.prepared:
            for f, key, value in self.prepared.pop(message["txn"]):
                if f == "append" and message["commits"]:
                    self.lists.setdefault(str(key), []).append(value)
            self.finished.append(message["txn"])
            self.persist()

"""Viewstamped Replication (Liskov and Cowling 2012), with its state on disk in place of the recovery protocol."""

from algorithms.maelstrom import ErrorCode, Node


class Replica(Node):
    def on_start(self):
        self.view, self.status, self.normal_view, self.log = self.load("state", [0, "normal", 0, []])
        self.store, self.last_applied = {}, 0
        self.acks, self.reports = {}, {}
        self.set_timer("tick", 0.1)
        self.set_timer("suspect", 0.3, 0.5)

    @property
    def primary(self):
        return self.nodes[self.view % len(self.nodes)]

    @property
    def is_serving(self):
        return self.status == "normal" and self.primary == self.name

    def persist(self):
        self.save("state", [self.view, self.status, self.normal_view, self.log])

    def to_all(self, kind, **fields):
        for peer in self.peers:
            self.send(peer, kind, view=self.view, **fields)

    def on_timer(self, name):
        if name == "tick":
            self.set_timer("tick", 0.1)
            if self.is_serving:
                self.to_all("start_view", log=self.log, commit=self.last_applied)
        elif not self.is_serving:
            self.change_view(self.view + 1)

    def on_message(self, message):
        if message["type"] not in ("read", "write", "cas"):
            super().on_message(message)
        elif not self.is_serving:
            self.fail(message, ErrorCode.TEMPORARILY_UNAVAILABLE)
        else:
            self.log.append(message)
            self.persist()
            self.to_all("prepare", op=len(self.log), request=message, commit=self.last_applied)

    def on_prepare(self, message):
        if message["view"] != self.view or self.status != "normal":
            return
        self.set_timer("suspect", 0.3, 0.5)
        if message["op"] == len(self.log) + 1:
            self.log.append(message["request"])
            self.persist()
        self.send(self.primary, "prepare_ok", view=self.view, op=len(self.log))
        self.execute(message["commit"])

    def on_prepare_ok(self, message):
        if self.is_serving and message["view"] == self.view:
            self.acks[message["src"]] = max(message["op"], self.acks.get(message["src"], 0))
            counts = sorted(self.acks.values(), reverse=True)
            if len(counts) >= len(self.nodes) // 2:
                self.execute(counts[len(self.nodes) // 2 - 1])

    def change_view(self, view):
        self.view, self.status, self.reports = view, "changing", {}
        self.persist()
        self.set_timer("suspect", 0.3, 0.5)
        self.to_all("start_view_change")
        self.send(self.primary, "do_view_change", view=view, normal_view=self.normal_view, log=self.log)

    def on_start_view_change(self, message):
        if message["view"] > self.view:
            self.change_view(message["view"])

    def on_do_view_change(self, message):
        self.on_start_view_change(message)
        if message["view"] != self.view or self.status != "changing":
            return
        self.reports[message["src"]] = [message["normal_view"], message["log"]]
        if len(self.reports) > len(self.nodes) // 2:
            self.log = max(self.reports.values(), key=lambda each: (each[0], len(each[1])))[1]
            self.status, self.normal_view, self.acks = "normal", self.view, {}
            self.persist()
            self.to_all("start_view", log=self.log, commit=self.last_applied)

    def on_start_view(self, message):
        if message["view"] < self.view:
            return
        if message["view"] > self.normal_view or len(message["log"]) > len(self.log):
            self.view, self.status, self.normal_view = message["view"], "normal", message["view"]
            self.log = message["log"]
            self.persist()
        self.set_timer("suspect", 0.3, 0.5)
        self.send(self.primary, "prepare_ok", view=self.view, op=len(self.log))
        self.execute(message["commit"])

    def execute(self, commit):
        for request in self.log[self.last_applied : commit]:
            key, answer = str(request["key"]), {}
            if request["type"] == "read":
                answer = {"value": self.store.get(key)}
            elif request["type"] == "cas" and self.store.get(key) != request["from"]:
                answer = {"type": "error", "code": ErrorCode.PRECONDITION_FAILED}
            else:
                self.store[key] = request.get("to", request.get("value"))
            self.last_applied += 1
            if self.is_serving:
                self.reply(request, **answer)

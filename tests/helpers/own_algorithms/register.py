"""A register without a leader (Attiya, Bar-Noy and Dolev 1995), for many writers. It has no compare-and-set."""

from algorithms.maelstrom import Node


class Register(Node):
    def on_start(self):
        self.cells, self.issued = self.load("cells", {}), self.load("issued", 0)

    def on_get(self, message):
        self.reply(message, cell=self.cells.get(message["key"], [[0, ""], None]))

    def on_put(self, message):
        if message["cell"][0] > self.cells.get(message["key"], [[0, ""]])[0]:
            self.cells[message["key"]] = message["cell"]
            self.save("cells", self.cells)
        self.reply(message)

    def quorum(self, kind, then, **fields):
        replies = []

        def collect(reply):
            replies.append(reply)
            if len(replies) == len(self.nodes) // 2 + 1:
                then(replies)

        for node in self.nodes:
            self.call(node, kind, collect, **fields)

    def on_read(self, request):
        def write_back(replies):
            cell = max((each["cell"] for each in replies), key=lambda each: each[0])
            self.quorum("put", lambda _: self.reply(request, value=cell[1]), key=str(request["key"]), cell=cell)

        self.quorum("get", write_back, key=str(request["key"]))

    def on_write(self, request):
        def write(replies):
            self.issued = 1 + max(self.issued, *(each["cell"][0][0] for each in replies))
            self.save("issued", self.issued)
            cell = [[self.issued, self.name], request["value"]]
            self.quorum("put", lambda _: self.reply(request), key=str(request["key"]), cell=cell)

        self.quorum("get", write, key=str(request["key"]))
